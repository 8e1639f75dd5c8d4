#include "console/data/undo/show.h"

#include "common/clock.h"
#include "common/json.h"
#include "common/mysql/readable.h"
#include "common/mysql/schema/table.h"
#include "common/proto/user_shard.h"
#include "console/data/repository/own.h"
#include "console/text/cell.h"
#include "console/text/display.h"
#include "console/text/words.h"

#include <inttypes.h>

#define PENDING_SHOWN 10
#define LEFT_SHOWN 50
#define CELL_COLUMNS 60
#define LISTED_STATES (UNDO_OPEN_STATES | UNDO_LEFT_STATES)

static const char *const verbs[UNDO_VERBS] = {"update", "insert", "delete"};

static uint64_t left_of(const struct undo_counts *c)
{
	return c->states[UNDO_BLOCKED] + c->states[UNDO_CONFLICT];
}

/* --- a row, as JSON --- */

static void put_cell(struct buf *b, const struct undo_column *column, struct value stored)
{
	char digits[DECIMAL_TEXT_MAX];
	const struct value v = readable_number(slice_str(column->type), stored, digits);

	if (b->len && b->data[b->len - 1] != '{')
		buf_put_text(b, ",");
	json_put_text(b, slice_str(column->name));
	buf_put_text(b, ":");
	change_json_value(b, &v);
}

/* The key is the one from before the transaction, unless that has inserted the row. */
static void put_key(struct buf *b, const struct undo_row *row)
{
	const struct undo_table *t = row->table;
	const struct undo_key *key = t->primary.n ? &t->primary : &t->identity;
	const struct undo_cell *cells = row->verb == UNDO_DELETE ? t->new : t->old;

	buf_put_text(b, "{");
	for (uint32_t i = 0; i < key->n; i++)
		put_cell(b, &t->columns[key->columns[i]], cells[key->columns[i]].value);
	buf_put_text(b, "}");
}

static void put_values(struct buf *b, const struct undo_row *row, const struct undo_cell *cells)
{
	const struct undo_table *t = row->table;
	bool updates = row->verb == UNDO_UPDATE;

	buf_put_text(b, "{");
	for (uint32_t i = 0; i < (updates ? t->width : t->content.n); i++) {
		uint32_t column = updates ? i : t->content.columns[i];
		bool is_hidden = t->columns[column].kind == UNDO_COLUMN_COMPUTED &&
				 slice_begins(slice_str(t->columns[column].name), MY_HIDDEN_PREFIX);
		if ((updates ? t->new : cells)[column].known && !is_hidden)
			put_cell(b, &t->columns[column], cells[column].value);
	}
	buf_put_text(b, "}");
}

static void put_row(struct buf *b, const struct undo_row *row)
{
	undo_plan_cells(row);
	buf_clear(b);
	buf_put_text(b, "{\"table\":");
	json_put_text(b, slice_str(row->table->name));
	buf_printf(b, ",\"action\":\"%s\",\"key\":", verbs[row->verb]);
	put_key(b, row);
	buf_put_text(b, ",\"old\":");
	put_values(b, row, row->table->old);
	buf_put_text(b, ",\"written\":");
	put_values(b, row, row->table->new);
	if (row->state != UNDO_PENDING) {
		buf_put_text(b, ",\"left\":");
		json_put_text(b, row->reason);
	}
	buf_put_text(b, "}");
}

/* --- tables --- */

static void add_values(struct output_table *table, const json_t *values, enum output form,
		       struct buf *b)
{
	buf_clear(b);
	if (form == OUTPUT_TSV)
		json_put(b, values);
	else
		cell_put_row(b, values);
	size_t n = form == OUTPUT_TABLE && b->len > CELL_COLUMNS ? CELL_COLUMNS : b->len;
	while (n && n < b->len && (b->data[n] & 0xc0) == 0x80)
		n--;
	table_cell(table, TINT_PLAIN, "%.*s%s", (int)n, buf_str(b), n < b->len ? "..." : "");
}

static int add_row(struct output_table *table, const struct undo_row *row, bool with_reason,
		   enum output form, struct buf *b, struct err *e)
{
	put_row(b, row);
	json_t *fields = json_loads(buf_str(b), JSON_ALLOW_NUL, NULL);
	if (!fields)
		return err_set(e, ERR_NOMEM, "no memory to show a row");
	table_cell(table, TINT_PLAIN, "%s", row->table->name);
	table_cell(table, TINT_PLAIN, "%s", verbs[row->verb]);
	add_values(table, json_object_get(fields, "key"), form, b);
	add_values(table, json_object_get(fields, "old"), form, b);
	add_values(table, json_object_get(fields, "written"), form, b);
	if (with_reason)
		table_cell(table, TINT_WARN, "%s", json_field_text(fields, "left"));
	json_decref(fields);
	return 0;
}

/* Prints the first `limit` of the n rows in these states. */
static int print_rows(struct undo *u, FILE *f, enum output form, unsigned states, uint64_t n,
		      uint64_t limit, struct err *e)
{
	static const struct column columns[] = {
		{"table", "TABLE", ALIGN_LEFT},	    {"action", "ACTION", ALIGN_LEFT},
		{"key", "KEY", ALIGN_LEFT},	    {"old", "OLD VALUES", ALIGN_LEFT},
		{"written", "WRITTEN", ALIGN_LEFT}, {"left", "LEFT ALONE BECAUSE", ALIGN_LEFT}};
	bool with_reason = states & UNDO_LEFT_STATES;
	struct undo_row row = {0};
	int rc = 0;

	if (!n)
		return 0;
	struct output_table *table = table_new(columns, 5u + with_reason);
	if (!table)
		return err_set(e, ERR_NOMEM, "no memory to show rows");
	while (!rc && table_rows(table) < limit &&
	       (rc = undo_plan_next(u->plan, states, &row, e)) == 1)
		rc = add_row(table, &row, with_reason, form, &u->new, e);
	fputs(form == OUTPUT_TABLE ? "\n" : "", f);
	table_print(table, f, form, u->cli->color && f == stdout, "\n");
	table_free(table);
	if (n > limit)
		fprintf(f, "and %" PRIu64 " more; add -o tsv or -o json to list all\n", n - limit);
	return rc;
}

static int print_counts(struct undo *u, FILE *f, const struct undo_table *t, struct err *e)
{
	static const char *const labels[] = {"to update", "to insert", "to delete",
					     "to leave alone", "already undone"};
	const char *between = ": ";
	struct undo_counts c;

	if (undo_plan_count(u->plan, t, &c, e))
		return e->code;
	const uint64_t n[] = {c.verbs[UNDO_UPDATE], c.verbs[UNDO_INSERT], c.verbs[UNDO_DELETE],
			      left_of(&c), c.states[UNDO_NOT_NEEDED]};
	fputs("  ", f);
	display_put(f, slice_str(t->name), SIZE_MAX);
	if (strcmp(t->name, t->logged_name) != 0) {
		fputs(" (then ", f);
		display_put(f, slice_str(t->logged_name), SIZE_MAX);
		fputs(")", f);
	}
	for (size_t i = 0; i < sizeof n / sizeof n[0]; i++) {
		if (n[i]) {
			fprintf(f, "%s%" PRIu64 " row%s %s", between, n[i], n[i] == 1 ? "" : "s",
				labels[i]);
			between = ", ";
		}
	}
	if (between[0] == ':')
		fputs(t->dropped.len ? ": nothing that can be restored" : ": no net change", f);
	fputs("\n", f);
	for (struct rd r = rd_of(buf_slice(&t->dropped)); rd_left(&r);) {
		fputs("    column ", f);
		display_put(f, rd_bytes(&r), SIZE_MAX);
		fputs(" was dropped since, so its old values cannot be restored\n", f);
	}
	return 0;
}

static void warn_of_namesake(const struct undo_table *t)
{
	fputs("drover undo: warning: the transaction's table is now called ", stderr);
	display_put(stderr, slice_str(t->name), SIZE_MAX);
	fputs("; rows that were copied to the current ", stderr);
	display_put(stderr, slice_str(t->logged_name), SIZE_MAX);
	fputs(" are not undone\n", stderr);
}

static void warn_of_new_column(const struct undo_table *t, const struct undo_column *c)
{
	fputs("drover undo: warning: column ", stderr);
	display_put(stderr, slice_str(c->name), SIZE_MAX);
	fputs(" of ", stderr);
	display_put(stderr, slice_str(t->name), SIZE_MAX);
	fputs(" is newer than the deleted rows, which get its initial value; repeat any migration "
	      "that has filled it\n",
	      stderr);
}

void undo_show_warnings(const struct undo *u)
{
	for (uint32_t i = 0; i < u->tables.n; i++) {
		const struct undo_table *t = u->tables.all[i];
		if (t->has_namesake)
			warn_of_namesake(t);
		for (uint32_t k = 0; k < t->declared_n; k++)
			if (t->columns[k].is_new)
				warn_of_new_column(t, &t->columns[k]);
	}
}

int undo_show_plan(struct undo *u, FILE *f, struct err *e)
{
	char time[CLOCK_TEXT_BYTES];
	struct undo_counts c;
	int rc = undo_plan_count(u->plan, NULL, &c, e);

	clock_format_us(u->time_us, time);
	fprintf(f, "transaction %s in %s, at %s%s", tx_position_text(u->position).text,
		u->namespace, time, u->user[0] ? " by " : "");
	display_put(f, slice_str(u->user), SIZE_MAX);
	fputs(u->from_backup ? "; old values from the backup\n" : "\n", f);
	for (uint32_t i = 0; i < u->tables.n && !rc; i++)
		if (u->tables.all[i]->changed)
			rc = print_counts(u, f, u->tables.all[i], e);
	if (!rc)
		rc = print_rows(u, f, OUTPUT_TABLE, 1u << UNDO_PENDING, c.states[UNDO_PENDING],
				PENDING_SHOWN, e);
	if (!rc && u->merges && c.states[UNDO_PENDING])
		fputs("\nOffline writes that are still queued may lose to this undo; see "
		      "'drover offline list'.\n",
		      f);
	if (!rc && !u->atomic)
		fputs("\nThis undo is not atomic: clients will see it in parts, and constraints "
		      "may leave more rows alone.\nIf it is interrupted, repeat the command.\n",
		      f);
	return rc;
}

static json_t *dropped_columns(const struct undo_tables *ts)
{
	json_t *list = json_array();

	for (uint32_t i = 0; i < ts->n; i++) {
		for (struct rd r = rd_of(buf_slice(&ts->all[i]->dropped)); rd_left(&r);) {
			struct slice name = rd_bytes(&r);
			json_array_append_new(list,
					      json_pack("{s:s,s:s%}", "table", ts->all[i]->name,
							"column", name.p, name.n));
		}
	}
	return list;
}

static int print_json(struct undo *u, const struct undo_counts *c, struct err *e)
{
	char time[CLOCK_TEXT_BYTES];
	struct undo_row row = {0};
	int rc;

	clock_format_us(u->time_us, time);
	json_t *head =
		json_pack("{s:s,s:s,s:s,s:s?,s:s,s:b,s:b,s:I,s:I,s:I,s:I}", "position",
			  tx_position_text(u->position).text, "namespace", u->namespace, "time",
			  time, "user", u->user[0] ? u->user : NULL, "source",
			  u->from_backup ? "backup" : "log", "atomic", u->atomic, "dry_run",
			  u->cli->dry_run, "pending", (json_int_t)c->states[UNDO_PENDING], "undone",
			  (json_int_t)c->states[UNDO_DONE], "already_undone",
			  (json_int_t)c->states[UNDO_NOT_NEEDED], "left", (json_int_t)left_of(c));
	if (!head)
		return err_set(e, ERR_NOMEM, "no memory for the result");
	json_object_set_new(head, "dropped_columns", dropped_columns(&u->tables));
	fputs("{", stdout);
	json_dumpf(head, stdout, JSON_COMPACT | JSON_EMBED);
	json_decref(head);
	fputs(",\"rows\":[", stdout);
	for (size_t n = 0; (rc = undo_plan_next(u->plan, LISTED_STATES, &row, e)) == 1; n++) {
		put_row(&u->new, &row);
		printf("%s%s", n ? "," : "", buf_str(&u->new));
	}
	puts("]}");
	return rc;
}

int undo_show_outcome(struct undo *u, struct err *e)
{
	struct undo_counts c;

	if (undo_plan_count(u->plan, NULL, &c, e))
		return e->code;
	if (u->cli->output == OUTPUT_JSON)
		return print_json(u, &c, e);
	if (u->cli->output == OUTPUT_TSV)
		return print_rows(u, stdout, OUTPUT_TSV, LISTED_STATES, UINT64_MAX, UINT64_MAX, e);

	int rc = print_rows(u, stdout, OUTPUT_TABLE, UNDO_LEFT_STATES, left_of(&c), LEFT_SHOWN, e);
	uint64_t n = c.states[u->cli->dry_run ? UNDO_PENDING : UNDO_DONE];
	printf("\n%" PRIu64 " row%s %sundone, %" PRIu64 " left alone\n", n, n == 1 ? "" : "s",
	       u->cli->dry_run ? "would be " : "", left_of(&c));
	return rc;
}

static void print_flag(const char *flag, const char *value)
{
	fprintf(stderr, " %s ", flag);
	words_print(stderr, value);
}

/* User shards have a log each, so only a time names a point in all of them. */
static void print_restore(const struct undo *u)
{
	static const char *const passed_on[] = {"--key-file", "--credentials"};
	char time[CLOCK_TEXT_BYTES];

	clock_format_us(u->time_us, time);
	fputs("  drover restore", stderr);
	if (u->cli->config)
		print_flag("-c", u->cli->config);
	for (size_t i = 0; i < sizeof passed_on / sizeof passed_on[0]; i++)
		if (cli_given(u->cli, passed_on[i] + 2))
			print_flag(passed_on[i], cli_text(u->cli, passed_on[i] + 2));
	print_flag("--before", u->sharded ? time : tx_position_text(u->position).text);
}

/* A per-user table is dropped as `notes@`, and then `notes@alice` and so on, perhaps in other logs.
 * For a restore, `notes` names them all. */
static void print_dropped(const struct undo *u)
{
	const char *tables = (const char *)u->dropped.data, *definition = NULL;
	char name[LOGGED_NAME_BYTES];

	for (size_t at = 0; at < u->dropped.len; at += strlen(tables + at) + 1) {
		struct slice table = slice_str(tables + at);
		if (definition && slice_begins(table, definition))
			continue;
		if (slice_ends(table, "@")) {
			definition = tables + at;
			table.n--;
		}
		slice_copy(table, name, sizeof name);
		print_flag("--table", name);
	}
}

static bool is_backup_off(struct cli *cli)
{
	json_t *target = NULL;
	int rc = own_repository_target(cli, false, &target, &(struct err){0});

	json_decref(target);
	return rc == ERR_REFUSED;
}

void undo_show_restore(const struct undo *u)
{
	char name[SQL_NAMESPACE_MAX], copy[SQL_NAMESPACE_MAX];

	if ((u->dropped.len || u->alters) && is_backup_off(u->cli)) {
		fputs("The continuous backup is not enabled, so the earlier data can only come "
		      "from a "
		      "one-time backup; see 'drover restore --help'.\n",
		      stderr);
		return;
	}
	slice_copy(user_shard_parent(slice_str(u->namespace)), name, sizeof name);
	if (u->dropped.len) {
		fputs(u->recreated
			      ? "A table of that name exists again. This adds the dropped "
				"rows to it, if they fit:\n"
			      : "This restores what it has dropped from the continuous backup:\n",
		      stderr);
		print_restore(u);
		print_flag("--into", name);
		print_dropped(u);
		fputs("\n", stderr);
	}
	if (u->dropped.len ? u->recreated : u->alters) {
		snprintf(copy, sizeof copy, "%.30s_before_%" PRIu64, name, u->position.seq);
		fputs("This restores the earlier definitions and values from the continuous "
		      "backup, beside the database:\n",
		      stderr);
		print_restore(u);
		print_flag("--only", name);
		print_flag("-d", copy);
		fputs("\n", stderr);
	}
}
