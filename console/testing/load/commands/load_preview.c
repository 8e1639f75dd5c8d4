/* drover load preview: the first rows that a schema gives. */
#include "common/utf8.h"
#include "console/cli/cli.h"
#include "console/testing/load/datagen/rows.h"
#include "console/testing/load/datagen/tree.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define SHOWN_ROWS 10
#define SHOWN_CHARACTERS 36 /* of a value, in the table for people */
#define CELL_BYTES_MAX (64u << 20)

static const char shop_yaml[] = {
#embed "ini/load/shop.yaml" suffix(, )
	0};

static const struct flag preview_flags[] = {
	{"schema", 0, FLAG_TEXT, "FILE", NULL, "table definitions (default: an example)"},
	{"table", 0, FLAG_TEXT, "TABLE", NULL, "show only this table"},
	{"row-count", 0, FLAG_NUMBER, "N", "10000", "rows per table, for references"},
	{"seed", 0, FLAG_NUMBER, "N", "42", "seed for the generated rows"},
	{0},
};

static uint64_t shown(const struct rows *r)
{
	return rows_count(r) < SHOWN_ROWS ? rows_count(r) : SHOWN_ROWS;
}

/* Long texts would move all other columns out of sight. */
static void cut(struct buf *text)
{
	struct slice all = buf_slice(text);
	size_t at = 0;
	uint32_t c;

	for (int i = 0; i < SHOWN_CHARACTERS && at < all.n; i++) {
		size_t n = utf8_next(slice_of(all.p + at, all.n - at), &c);
		at += n ? n : 1;
	}
	if (at == all.n)
		return;
	buf_cut(text, at);
	buf_append(text, "...", 3);
}

static int print_table(const struct cli *cli, struct rows *r, struct buf *text)
{
	const struct data_table *t = rows_table(r);
	struct column *columns = calloc(t->columns_n, sizeof *columns);
	struct output_table *out = NULL;

	for (uint32_t i = 0; columns && i < t->columns_n; i++) {
		enum cell_kind kind = cell_kind_of(t->columns[i].type.kind);
		bool number = kind == CELL_INT || kind == CELL_REAL || kind == CELL_DECIMAL;
		columns[i] = (struct column){t->columns[i].name, t->columns[i].name,
					     number ? ALIGN_RIGHT : ALIGN_LEFT};
	}
	if (columns)
		out = table_new(columns, t->columns_n);
	for (uint64_t row = 0; out && row < shown(r); row++) {
		const struct cell *cells = rows_make(r, row, 0);
		for (uint32_t i = 0; i < t->columns_n; i++) {
			buf_clear(text);
			cell_text(text, &t->columns[i].type, &cells[i]);
			if (cli->output == OUTPUT_TABLE)
				cut(text);
			bool null = cells[i].kind == CELL_NULL && cli->output == OUTPUT_TABLE;
			table_cell(out, null ? TINT_DIM : TINT_PLAIN, "%s",
				   null ? "null" : buf_str(text));
		}
	}
	if (out && cli->output == OUTPUT_TABLE)
		printf("%s%s%s: %" PRIu64 " of %" PRIu64 " rows\n", tint_on(cli->color, TINT_HEAD),
		       t->name, tint_off(cli->color, TINT_HEAD), shown(r), rows_count(r));
	if (out)
		table_print(out, stdout, cli->output, cli->color, "\n");
	table_free(out);
	free(columns);
	return out ? 0 : ERR_NOMEM;
}

static json_t *rows_json(struct rows *r, struct buf *text)
{
	const struct data_table *t = rows_table(r);
	json_t *list = json_array();

	for (uint64_t row = 0; row < shown(r); row++) {
		const struct cell *cells = rows_make(r, row, 0);
		json_t *object = json_object();
		for (uint32_t i = 0; i < t->columns_n; i++) {
			buf_clear(text);
			cell_json(text, &t->columns[i].type, &cells[i]);
			json_object_set_new(object, t->columns[i].name,
					    json_loadb((const char *)text->data, text->len,
						       JSON_DECODE_ANY, NULL));
		}
		json_array_append_new(list, object);
	}
	return list;
}

/* Prints a table, or adds it to `all`, which is only there for JSON. */
static int show(const struct cli *cli, const struct rows_options *o, uint32_t table, json_t *all,
		struct err *e)
{
	struct rows *r;
	struct buf text;
	int rc = rows_new(&r, o, table, e);

	if (rc)
		return rc;
	buf_init(&text, CELL_BYTES_MAX);
	if (all)
		json_object_set_new(all, rows_table(r)->name, rows_json(r, &text));
	else if (print_table(cli, r, &text))
		rc = err_set(e, ERR_NOMEM, "out of memory");
	buf_done(&text);
	rows_free(r);
	return rc;
}

static int refuse_table(const struct data_schema *s, const char *name, struct err *e)
{
	const char *names[SCHEMA_TABLES_MAX + 1];
	uint32_t i;

	for (i = 0; i < s->tables_n; i++)
		names[i] = s->tables[i].name;
	names[i] = NULL;
	const char *near = tree_nearest(name, names);
	return err_set(e, ERR_INVALID, "the schema has no table '%.64s'; %s %s", name,
		       near ? "perhaps" : "its first one is", near ? near : names[0]);
}

/* *ret_only: the table that was asked for, or -1. */
static int read_schema(const struct cli *cli, struct data_schema **ret_schema, int *ret_only,
		       struct err *e)
{
	const char *path = cli_text(cli, "schema"), *table = cli_text(cli, "table");
	struct data_schema *s = NULL;
	int rc = path ? schema_read(&s, path, e)
		      : schema_parse(&s, slice_str(shop_yaml), "shop.yaml", e);

	if (rc)
		return rc;
	*ret_only = table ? schema_find_table(s, table) : -1;
	if (table && *ret_only < 0) {
		rc = refuse_table(s, table, e);
		schema_free(s);
		return rc;
	}
	*ret_schema = s;
	return 0;
}

static int run_preview(struct cli *cli)
{
	struct err e = {0};
	struct data_schema *s = NULL;
	int only;
	int64_t rows_n = cli_number(cli, "row-count");

	if (rows_n < 1 || (uint64_t)rows_n > ROWS_MAX)
		return cli_usage(cli, "--row-count must be 1 to %" PRIu64, ROWS_MAX);
	int rc = read_schema(cli, &s, &only, &e);
	if (rc)
		return cli_fail(cli, &e);
	struct rows_options o = {s, (uint64_t)cli_number(cli, "seed"), (uint64_t)rows_n};
	json_t *all = cli->output == OUTPUT_JSON ? json_object() : NULL;
	for (uint32_t i = 0; i < s->tables_n && !rc; i++) {
		if (only >= 0 && i != (uint32_t)only)
			continue;
		if (i > 0 && only < 0 && !all)
			putchar('\n');
		rc = show(cli, &o, i, all, &e);
	}
	if (all && !rc)
		output_json(stdout, all);
	else
		json_decref(all);
	schema_free(s);
	return rc ? cli_fail(cli, &e) : EXIT_DONE;
}

const struct command command_load_preview = {
	.name = "load preview",
	.arguments = "",
	.arguments_max = 0,
	.traits = COMMAND_OUTPUT | COMMAND_READS,
	.help = "show the first rows that a schema generates",
	.details = "Writes nothing. 'drover load run' writes the same rows for the same schema, "
		   "seed and row count. Errors in the schema are reported with their line.\n\n"
		   "Without --schema it shows a small shop with users and orders. See "
		   "drover-load-schemas(7) for the syntax.",
	.flags = preview_flags,
	.run = run_preview,
};
