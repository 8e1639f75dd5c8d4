#include "console/testing/load/report/grid.h"

#include "console/testing/load/report/html.h"
#include "console/text/display.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define CELL_COLUMNS_MAX 60 /* on a terminal, except in the last column */
#define GRID_BYTES_MAX (16u << 20)

struct report_grid {
	const struct column *columns;
	size_t columns_n;
	struct buf text;   /* each cell with its NUL */
	struct buf starts; /* size_t: where each cell begins in `text` */
	struct buf rules;  /* size_t: rows above which there is a rule */
};

struct report_grid *grid_new(const struct column *columns, size_t n)
{
	struct report_grid *g = malloc(sizeof *g);

	assert(n > 0 && n <= GRID_COLUMNS_MAX);
	if (!g)
		return NULL;
	g->columns = columns;
	g->columns_n = n;
	buf_init(&g->text, GRID_BYTES_MAX);
	buf_init(&g->starts, GRID_BYTES_MAX);
	buf_init(&g->rules, GRID_BYTES_MAX);
	return g;
}

void grid_free(struct report_grid *g)
{
	if (!g)
		return;
	buf_done(&g->text);
	buf_done(&g->starts);
	buf_done(&g->rules);
	free(g);
}

void grid_cell(struct report_grid *g, const char *fmt, ...)
{
	va_list ap;

	if (!g)
		return;
	size_t at = g->text.len;
	va_start(ap, fmt);
	buf_vprintf(&g->text, fmt, ap);
	va_end(ap);
	buf_append(&g->text, "", 1);
	if (buf_ok(&g->text))
		buf_append(&g->starts, &at, sizeof at);
}

size_t grid_rows(const struct report_grid *g)
{
	return g->starts.len / sizeof(size_t) / g->columns_n;
}

void grid_rule(struct report_grid *g)
{
	size_t row = g ? grid_rows(g) : 0;

	if (g)
		buf_append(&g->rules, &row, sizeof row);
}

static const char *cell(const struct report_grid *g, size_t row, size_t column)
{
	size_t at;

	memcpy(&at, g->starts.data + (row * g->columns_n + column) * sizeof at, sizeof at);
	return (const char *)g->text.data + at;
}

static bool ruled(const struct report_grid *g, size_t row)
{
	for (size_t i = 0; i + sizeof row <= g->rules.len; i += sizeof row) {
		if (memcmp(g->rules.data + i, &row, sizeof row) == 0)
			return true;
	}
	return false;
}

/* --- for people --- */

static void put_rule(const struct report_grid *g, FILE *f, const size_t *widths)
{
	const char *dash = output_utf8() ? "─" : "-";

	for (size_t i = 0; i < g->columns_n; i++) {
		for (size_t k = 0; k < widths[i] + (i + 1 < g->columns_n ? 2 : 0); k++)
			fputs(dash, f);
	}
	fputs("\n", f);
}

static void put_padded(const struct report_grid *g, FILE *f, const char *text, size_t column,
		       size_t width)
{
	struct slice s = slice_str(text);
	size_t have = display_width(s);
	int pad = have < width ? (int)(width - have) : 0;
	bool last = column + 1 == g->columns_n;

	if (g->columns[column].align == ALIGN_RIGHT)
		fprintf(f, "%*s", pad, "");
	display_put(f, s, last ? 4 * s.n : CELL_COLUMNS_MAX);
	if (g->columns[column].align == ALIGN_LEFT && !last)
		fprintf(f, "%*s", pad, "");
	fputs(last ? "\n" : "  ", f);
}

static size_t wider(size_t width, const char *text)
{
	size_t w = display_width(slice_str(text));

	w = w > CELL_COLUMNS_MAX ? CELL_COLUMNS_MAX : w;
	return w > width ? w : width;
}

static void print_ruled(const struct report_grid *g, FILE *f)
{
	size_t widths[GRID_COLUMNS_MAX] = {0};

	for (size_t i = 0; i < g->columns_n; i++) {
		widths[i] = wider(0, g->columns[i].title);
		for (size_t row = 0; row < grid_rows(g); row++)
			widths[i] = wider(widths[i], cell(g, row, i));
	}
	for (size_t i = 0; i < g->columns_n; i++)
		put_padded(g, f, g->columns[i].title, i, widths[i]);
	put_rule(g, f, widths);
	for (size_t row = 0; row < grid_rows(g); row++) {
		if (ruled(g, row))
			put_rule(g, f, widths);
		for (size_t i = 0; i < g->columns_n; i++)
			put_padded(g, f, cell(g, row, i), i, widths[i]);
	}
}

/* --- for programs --- */

static void put_markdown(FILE *f, const char *text)
{
	for (; *text; text++) {
		if (*text == '\n' || *text == '\r')
			fputs("<br>", f);
		else if (*text == '<')
			fputs("&lt;", f);
		else if (*text == '&')
			fputs("&amp;", f);
		else if (strchr("\\`*_|[]~", *text))
			fprintf(f, "\\%c", *text);
		else
			fputc(*text, f);
	}
}

static void print_markdown(const struct report_grid *g, FILE *f)
{
	for (size_t i = 0; i < g->columns_n; i++)
		fprintf(f, "| %s ", g->columns[i].title);
	fputs("|\n", f);
	for (size_t i = 0; i < g->columns_n; i++)
		fputs(g->columns[i].align == ALIGN_RIGHT ? "| ---: " : "| --- ", f);
	fputs("|\n", f);
	for (size_t row = 0; row < grid_rows(g); row++) {
		for (size_t i = 0; i < g->columns_n; i++) {
			fputs("| ", f);
			put_markdown(f, cell(g, row, i));
			fputs(" ", f);
		}
		fputs("|\n", f);
	}
}

static void print_tsv(const struct report_grid *g, FILE *f)
{
	struct output_table *t = table_new(g->columns, g->columns_n);

	for (size_t i = 0; t && i < grid_rows(g) * g->columns_n; i++)
		table_cell(t, TINT_PLAIN, "%s", cell(g, i / g->columns_n, i % g->columns_n));
	if (t)
		table_print(t, f, OUTPUT_TSV, false, "\n");
	table_free(t);
}

static bool is_whole(const struct report_grid *g)
{
	return g && buf_ok(&g->text) && buf_ok(&g->starts) && buf_ok(&g->rules);
}

static void put_html(const struct report_grid *g, struct buf *b, const char *tag, size_t column,
		     const char *text)
{
	buf_printf(b, "%s<%s%s>", column ? "" : "<tr>", tag,
		   g->columns[column].align == ALIGN_RIGHT ? " class=n" : "");
	html_text(b, text);
	buf_printf(b, "</%s>", tag);
}

void grid_html(const struct report_grid *g, struct buf *b)
{
	if (!is_whole(g)) {
		b->failed = true;
		return;
	}
	buf_printf(b, "<div class=wide><table><thead>");
	for (size_t i = 0; i < g->columns_n; i++)
		put_html(g, b, "th", i, g->columns[i].title);
	buf_printf(b, "</thead>");
	for (size_t row = 0; row < grid_rows(g); row++) {
		for (size_t i = 0; i < g->columns_n; i++)
			put_html(g, b, "td", i, cell(g, row, i));
	}
	buf_printf(b, "</table></div>");
}

void grid_print(const struct report_grid *g, FILE *f, enum grid_form form)
{
	if (!is_whole(g)) {
		fprintf(stderr, "drover: no memory for a table of the report\n");
		return;
	}
	if (form == GRID_RULED)
		print_ruled(g, f);
	else if (form == GRID_MARKDOWN)
		print_markdown(g, f);
	else
		print_tsv(g, f);
}
