#include "console/watch/ui/list_keys.h"

#include "console/text/cell.h"
#include "console/text/fields.h"
#include "console/text/json_print.h"
#include "console/text/save.h"
#include "console/watch/ui/input.h"

#include <stdlib.h>
#include <string.h>

#define CELL_BYTES_MAX (16u << 20)

bool list_keys_match(const char *filter, const char *text)
{
	char word[UI_FILTER_MAX];

	for (size_t n; *filter; filter += n + (filter[n] != 0)) {
		n = strcspn(filter, " ");
		snprintf(word, sizeof word, "%.*s", (int)n, filter);
		if (!strcasestr(text, word))
			return false;
	}

	return true;
}

void list_keys_filter(struct ui *ui, void *state)
{
	const struct view *view = ui_topmost(ui, &state);
	struct input in = {.label = "filter",
			   .help = "Enter keeps the filter, Esc shows all",
			   .filter = ui_filter(ui, state)};

	in.text = in.filter;
	if (view->search && ui->jobs && !ui->replay) {
		in.label = "search";
		in.help = view->search_help;
		in.done = view->search;
	}

	ui_open(ui, &view_input, &in);
}

static bool looks_like_formula(const char *text)
{
	const char *digits = text + (*text == '-' || *text == '+');

	return *text && strchr("=+-@\"", *text) && digits[strspn(digits, "0123456789.")];
}

static void put_cell(FILE *f, struct slice text, bool guard)
{
	if (guard)
		fputc('\'', f);
	for (const uint8_t *c = text.p; c && c < text.p + text.n; c++) {
		if (*c == '\t' || *c == '\n' || *c == '\\')
			fprintf(f, "\\%c", *c == '\t' ? 't' : *c == '\n' ? 'n' : '\\');
		else if (*c < ' ' || *c == 0x7f)
			fprintf(f, "\\x%02x", *c);
		else
			fputc(*c, f);
	}
}

/* Writes a row's values or its keys. A row that is a string is a line of text. */
static void put_line(FILE *f, json_t *row, bool keys)
{
	struct buf cell;

	if (json_is_string(row))
		fputs(json_string_value(row), f);
	buf_init(&cell, CELL_BYTES_MAX);
	for (void *at = json_object_iter(row); at; at = json_object_iter_next(row, at)) {
		const json_t *v = json_object_iter_value(at);
		buf_clear(&cell);
		if (keys)
			buf_put_text(&cell, json_object_iter_key(at));
		else
			cell_put(&cell, v);
		if (at != json_object_iter(row))
			fputc('\t', f);
		bool guard = (keys || json_is_string(v)) && looks_like_formula(buf_str(&cell));
		if (!keys && json_is_null(v))
			fputs("\\N", f);
		else
			put_cell(f, buf_slice(&cell), guard);
	}

	buf_done(&cell);
}

static void put_lines(FILE *f, const json_t *rows)
{
	if (json_is_object(json_array_get(rows, 0))) {
		put_line(f, json_array_get(rows, 0), true);
		fputc('\n', f);
	}

	for (size_t i = 0; i < json_array_size(rows); i++) {
		put_line(f, json_array_get(rows, i), false);
		fputc('\n', f);
	}
}

/* NULL, with a message: there are none. */
static json_t *shown_rows(struct ui *ui, size_t *ret_cursor)
{
	void *state;
	const struct view *view = ui_topmost(ui, &state);

	*ret_cursor = SIZE_MAX;
	json_t *rows = view->rows(ui, state, ret_cursor);
	if (json_array_size(rows) > 0)
		return rows;
	ui_say(ui, STYLE_WARN, "there are no rows");
	json_decref(rows);
	return NULL;
}

static void copy(struct ui *ui, bool all)
{
	size_t cursor, size = 0;
	json_t *rows = shown_rows(ui, &cursor), *row = all ? NULL : json_array_get(rows, cursor);
	size_t n = row ? 1 : json_array_size(rows);
	struct err e = {.text = "cannot copy to the clipboard"};
	char *text = NULL;

	if (!rows)
		return;
	FILE *f = open_memstream(&text, &size);
	if (f && row)
		put_line(f, row, false);
	else if (f)
		put_lines(f, rows);
	if (!f || fclose(f) || !ui->copy || ui->copy(slice_of(text, size), &e))
		ui_say(ui, STYLE_BAD, "%s", e.text);
	else
		ui_say(ui, STYLE_GOOD, "sent %zu %s to the terminal's clipboard", n,
		       n == 1 ? "row" : "rows");
	free(text);
	json_decref(rows);
}

void list_keys_copy(struct ui *ui, void *state)
{
	(void)state;
	copy(ui, false);
}

void list_keys_copy_all(struct ui *ui, void *state)
{
	(void)state;
	copy(ui, true);
}

static int write_file(const char *path, json_t *rows, struct err *e)
{
	const char *format = strrchr(path, '.') ? strrchr(path, '.') : "";
	char *json = NULL;
	FILE *f;

	if (strcasecmp(format, ".csv") == 0)
		return err_set(e, ERR_INVALID, "CSV is not supported; use .tsv, .json or .txt");
	if (strcasecmp(format, ".json") == 0 && !(json = json_print(rows, JSON_INDENT(1))))
		return err_set(e, ERR_NOMEM, "no memory to save the rows");
	if (save_begin(path, &f, e)) {
		free(json);
		return e->code;
	}
	if (json) {
		fprintf(f, "%s\n", json);
		free(json);
	} else if (strcasecmp(format, ".tsv") == 0 || json_is_string(json_array_get(rows, 0))) {
		put_lines(f, rows);
	} else {
		fields_print(f, NULL, rows, OUTPUT_TABLE, false);
	}

	return save_end(path, f, e);
}

static void save(struct ui *ui, const char *path)
{
	size_t cursor;
	json_t *rows = shown_rows(ui, &cursor);
	size_t n = json_array_size(rows);
	struct err e;

	if (rows && write_file(path, rows, &e))
		ui_say(ui, STYLE_BAD, "%s", e.text);
	else if (rows)
		ui_say(ui, STYLE_GOOD, "saved %zu %s to %s", n, n == 1 ? "row" : "rows", path);
	json_decref(rows);
}

void list_keys_save(struct ui *ui, void *state)
{
	(void)state;
	ui_open(ui, &view_input,
		&(struct input){.label = "save as",
				.help = "a new file: NAME.tsv, NAME.json or NAME.txt",
				.text = "",
				.done = save});
}
