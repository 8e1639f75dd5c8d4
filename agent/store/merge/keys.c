#include "agent/store/merge/keys.h"

#include "agent/store/namespace/state.h"
#include "agent/store/run/numbering.h"
#include "agent/store/schema/text.h"
#include "agent/store/sqlite/own_sql.h"
#include "agent/store/transaction/claims.h"
#include "common/mysql/marks.h"
#include "common/proto/merge.h"
#include "common/sql_token.h"

#define CYCLE 10000000000
#define CLUSTER_KEYS 5000000000
#define CLUSTER_SPARE 500000000
#define REPLICA_KEYS 10000000
#define REPLICA_SPARE 5000000

/* Tables whose rowid is a column, and has no counter. */
#define UNCOUNTED                                                                                 \
	"SELECT name, sql FROM sqlite_schema m WHERE type = 'table' AND name = ifnull(%Q, name) " \
	"AND name NOT GLOB 'drover_*' AND NOT " MARKS_HAS_NOTE " AND (SELECT type FROM "          \
	"pragma_table_list(m.name)) = 'table' AND EXISTS(SELECT 1 FROM pragma_table_xinfo("       \
	"m.name) WHERE pk) AND NOT EXISTS(SELECT 1 FROM pragma_index_list(m.name) WHERE origin "  \
	"= 'pk')"

static int64_t first_of(uint32_t node)
{
	return node ? CLUSTER_KEYS + (int64_t)node * REPLICA_KEYS : 0;
}

int64_t keys_counter(int64_t used, uint32_t node)
{
	int64_t usable = node ? REPLICA_KEYS - REPLICA_SPARE : CLUSTER_KEYS - CLUSTER_SPARE;

	if (used > INT64_MAX - 2 * CYCLE)
		return used;
	if (used < 0)
		return node ? first_of(node) : used;
	int64_t first = used - used % CYCLE + first_of(node);
	return used < first ? first : used < first + usable ? used : first + CYCLE;
}

bool keys_are_from(int64_t key, uint32_t node)
{
	if (node == 0)
		return key % CYCLE > CLUSTER_KEYS;
	return key % CYCLE > first_of(node) && key % CYCLE < first_of(node) + REPLICA_KEYS;
}

int keys_skip(struct run *run, struct err *e)
{
	const struct sequences *q = &run->ns->sequences;
	int code = 0;

	for (const struct sequence_row *row = q->known.rows;
	     row < q->known.rows + q->known.n && !code; row++)
		if (strcmp(row->table, MERGE_CONFLICTS) != 0)
			code = numbering_skip(
				run, row->table,
				keys_counter(row->value, run->ns->store->offline_node), e);
	return code;
}

/* Where AUTOINCREMENT belongs: after PRIMARY KEY [ASC] [ON CONFLICT x], or at the end of PRIMARY
 * KEY(id). 0: the table has it already. */
static size_t place_of_word(struct slice sql)
{
	size_t at = 0;
	struct token t;

	token_seek(sql, &at, "PRIMARY KEY");
	if (token_follows(sql, at, "(")) {
		while ((t = token_peek(sql, at)).kind != TOKEN_END && !token_is_char(t, ')') &&
		       !token_is_word(t, "autoincrement"))
			token_next(sql, &at);
	} else {
		token_take(sql, &at, "ASC");
		token_take(sql, &at, "ON CONFLICT _");
	}
	return token_is_word(token_peek(sql, at), "autoincrement") ? 0 : at;
}

/* Appends a statement for each table, each with its NUL. */
static int list_edits(struct run *run, const char *only, struct buf *edits, struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	int code = own_sql_prepare(run->c, &stmt, e, UNCOUNTED, only);

	while (code >= 0 && (code = own_sql_step(run->c, stmt, e)) == 1) {
		const char *name = (const char *)sqlite3_column_text(stmt, 0);
		const char *sql = (const char *)sqlite3_column_text(stmt, 1);
		size_t at = place_of_word(slice_str(sql));
		char *edit = sqlite3_mprintf(DEFINE_REPLACE
					     "'%.*q AUTOINCREMENT%q'" DEFINE_REPLACE_WHERE "%Q",
					     (int)at, sql, sql + at, name);
		if (edit && at)
			buf_append(edits, edit, strlen(edit) + 1);
		edits->failed |= !edit;
		sqlite3_free(edit);
	}
	sqlite3_finalize(stmt);
	return code || buf_ok(edits) ? code : err_set(e, ERR_NOMEM, "no memory for a definition");
}

static int edit(struct run *run, const char *text, struct err *e)
{
	struct define_settings settings = define_settings_begin(run->c, slice_str(text));
	int code = define_settings_end(run->c, &settings, connection_exec(run->c, text, e), e);

	if (!code)
		capture_text(&run->ns->capture, slice_str(text));
	run_schema_changed(run, slice_str(text));
	return code ? code : schema_load(&run->ns->schema, e);
}

int keys_add_counter(struct run *run, const char *table, struct err *e)
{
	struct buf edits;

	buf_init(&edits, SIZE_MAX);
	int code = list_edits(run, table, &edits, e);
	if (!code && edits.len)
		code = claims_define(run, slice_str(DEFINE_REPLACE),
				     &(struct statement_tables){{table_hash(table)}, 1}, e);
	if (!code && edits.len)
		code = edit(run, (const char *)edits.data, e);
	buf_done(&edits);
	return code;
}

static int start_counters(struct run *run, struct err *e)
{
	const struct schema *s = &run->ns->schema;
	int code = 0;

	for (size_t i = 0; i < s->autoincrement_n && !code; i++) {
		const char *name = s->autoincrement[i];
		struct table_description d;
		code = own_sql_describe(run->c, name, DESCRIBE_ROWID, &d, e);
		if (d.alias) /* there is none if the word is only in a comment */
			code = own_sql_run(
				run->c, e,
				"INSERT INTO sqlite_sequence SELECT %Q, (SELECT ifnull(max("
				"\"%w\"), 0) FROM \"%w\") WHERE %Q NOT IN (SELECT name FROM "
				"sqlite_sequence)",
				name, d.alias->name, name, name);
		describe_done(&d);
	}
	sequences_forget(&run->ns->sequences);
	return code;
}

/* All edits run as one text, so that SQLite reads the schema again only once. */
int keys_add_counters(struct run *run, struct err *e)
{
	struct buf edits;

	buf_init(&edits, SIZE_MAX);
	int code = list_edits(run, NULL, &edits, e);
	for (size_t i = 0; i + 1 < edits.len; i++)
		if (edits.data[i] == 0)
			edits.data[i] = ';';
	if (!code && edits.len)
		code = edit(run, (const char *)edits.data, e);
	buf_done(&edits);
	return code ? code : start_counters(run, e);
}
