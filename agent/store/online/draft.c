#include "agent/store/online/draft.h"

#include "agent/store/run/portable.h"
#include "agent/store/schema/text.h"
#include "agent/store/sqlite/own_sql.h"

#define SCRATCH_CACHE_KIB (32u << 10)
#define STOP_OPS 1000

static int open_private(struct connection *c, const char *path, const char *vfs, struct err *e)
{
	struct connection_options o = {
		.path = path, .vfs = vfs, .cache_kib = SCRATCH_CACHE_KIB, .statements_max = 8};
	int code = connection_open(c, &o, e);

	return code ? code
		    : connection_exec(c,
				      "PRAGMA foreign_keys=OFF; PRAGMA secure_delete=OFF; PRAGMA "
				      "ignore_check_constraints=ON",
				      e);
}

static int run_text(struct connection *c, struct slice text, struct err *e)
{
	struct define_settings settings = define_settings_begin(c, text);
	int code = own_sql_run(c, e, "%.*s", (int)text.n, text.p);

	if (!code)
		code = portable_check_zones(text, e);
	return define_settings_end(c, &settings, code, e);
}

/* Returns 1 if the index is simple, and so is left out of the temporary database. Never if the
 * script has checks, which might need the index there. */
static int read_key(struct draft *d, const char *index, struct err *e)
{
	index_key_done(&d->key);
	if (d->script->copies || d->script->has_checks || !index[0])
		return 0;
	return index_key_read(&d->key, &d->indexer, d->result.name, index, d->result.rowid, e);
}

static int create_index(struct draft *d, struct connection *c, struct slice text, const char *name,
			struct err *e)
{
	int code = c == &d->scratch ? read_key(d, name, e) : 0;

	return code == 0 ? run_text(c, text, e) : code < 0 ? code : 0;
}

/* CHECK constraints are off while existing rows are copied to the worker's file, and on here, so
 * that the converted rows must satisfy those of the new table. */
static int run_script(struct draft *d, struct connection *c, struct err *e)
{
	struct logged_sql s;
	int code = connection_exec(c, "PRAGMA ignore_check_constraints=OFF", e);

	if (!code && d->script->keeps_indexes && d->source.indexes)
		code = connection_exec(c, d->source.indexes, e);
	for (struct rd r = rd_of(d->script->statements); !code && rd_left(&r);) {
		struct slice text = rd_bytes(&r);
		logged_sql_read(text, &s);
		if (s.verb == VERB_CREATE_INDEX)
			code = create_index(d, c, text, s.object, e);
		else if (d->script->copies || s.verb == VERB_SELECT)
			code = run_text(c, text, e);
	}
	return code ? code : connection_exec(c, "PRAGMA ignore_check_constraints=ON", e);
}

/* The converter is empty between uses. */
static int begin_converting(struct draft *d, struct err *e)
{
	return own_sql_run(&d->converter, e, "BEGIN; %s", d->source.table);
}

static int read_result(struct draft *d, struct connection *c, struct err *e)
{
	char *name = NULL;
	int code =
		own_sql_string(c, &name, e,
			       "SELECT iif(count(*) = 1, name, '') FROM sqlite_schema WHERE type = "
			       "'table' AND name <> 'sqlite_sequence'");

	if (!code)
		code = table_shape_read(&d->result, c, name, NULL, e);
	if (!code)
		code = trees_of_table(c, name, &d->trees, e);
	sqlite3_free(name);
	return code;
}

int draft_init(struct draft *d, const struct script *script, struct connection *file,
	       const char *vfs, struct err *e)
{
	*d = (struct draft){.script = script, .file = file, .vfs = vfs, .storing = !script->copies};
	int code = table_shape_read(&d->source, file, script->table, script->copies ? NULL : script,
				    e);

	if (!code)
		code = open_private(&d->converter, ":memory:", NULL, e);
	if (!code)
		code = begin_converting(d, e);
	if (!code)
		code = run_script(d, &d->converter, e);
	if (!code)
		code = read_result(d, &d->converter, e);
	return code ? code : connection_exec(&d->converter, "ROLLBACK", e);
}

static void close_tree(struct draft *d)
{
	sqlite3_finalize(d->cursor);
	sorter_free(d->sorter);
	index_key_done(&d->key);
	d->cursor = NULL;
	d->sorter = NULL;
}

void draft_done(struct draft *d)
{
	close_tree(d);
	connection_close(&d->scratch);
	connection_close(&d->converter);
	connection_close(&d->indexer);
	trees_done(&d->trees);
	table_shape_done(&d->source);
	table_shape_done(&d->result);
	*d = (struct draft){0};
}

/* Executes `to` for each row of `from`, and counts them in *n. */
static int pass_all(struct connection *from_c, sqlite3_stmt *from, struct connection *to_c,
		    sqlite3_stmt *to, uint64_t *n, struct err *e)
{
	int code = 0;

	while (!code && (code = own_sql_step(from_c, from, e)) == 1) {
		code = tree_pass(from, to_c, to, e);
		++*n;
	}
	sqlite3_reset(from);
	return code;
}

struct rows {
	const int64_t *rowids;
	size_t n;
};

static int copy_rows(const struct table_shape *s, struct connection *from, struct connection *to,
		     struct rows rows, uint64_t *copied, struct err *e)
{
	sqlite3_stmt *select = NULL, *insert = NULL;
	int code = table_shape_select(s, from, s->columns, true, &select, e);

	if (!code)
		code = table_shape_insert(s, to, &insert, e);
	for (size_t i = 0; i < rows.n && !code; i++) {
		sqlite3_bind_int64(select, 1, rows.rowids[i]);
		code = pass_all(from, select, to, insert, copied, e);
	}
	sqlite3_finalize(select);
	sqlite3_finalize(insert);
	return code;
}

static int copy_table(struct draft *d, struct err *e)
{
	const struct table_shape *s = &d->source;
	sqlite3_stmt *select = NULL;
	int code = table_shape_select(s, d->file, s->columns, false, &select, e);

	if (code)
		return code;
	struct row_source rows = append_source_of(d->file, select);
	code = append_rows(&d->scratch, sqlite3_mprintf("\"%w\"(%s)", s->name, s->columns), &rows,
			   UINT64_MAX, &d->rows, e);
	sqlite3_finalize(select);
	return code < 0 ? code : 0;
}

int draft_build(struct draft *d, const struct draft_watch *watch, struct err *e)
{
	int code = open_private(&d->scratch, "", d->vfs, e);

	if (!code) {
		sqlite3_progress_handler(d->scratch.db, STOP_OPS, watch->stop, watch->ctx);
		code = own_sql_run(&d->scratch, e, "PRAGMA journal_mode=OFF; BEGIN; %s",
				   d->source.table);
	}
	if (!code)
		code = copy_table(d, e);
	watch->has_read(watch->ctx);
	if (!code)
		code = open_private(&d->indexer, ":memory:", NULL, e);
	if (!code)
		code = own_sql_run(&d->indexer, e, "%s\n;%s", d->result.table,
				   d->result.indexes ? d->result.indexes : "");
	if (!code)
		code = run_script(d, &d->scratch, e);
	if (d->scratch.db)
		sqlite3_progress_handler(d->scratch.db, 0, NULL, NULL);
	return code;
}

/* A table is read through its columns, since a record may lack those that were added later. */
static int select_entries(const struct draft *d, struct connection *c, const struct tree *t,
			  sqlite3_stmt **ret_stmt, struct err *e)
{
	return t->index ? tree_prepare(c, t, t->name, TREE_SELECT, ret_stmt, e)
			: table_shape_select(&d->result, c, d->result.stored, false, ret_stmt, e);
}

static int sort_entries(struct draft *d, const struct draft_watch *watch, struct err *e)
{
	int code = table_shape_select(&d->result, &d->scratch, d->key.values, false, &d->cursor, e);

	if (code)
		return code;
	struct row_source entries = append_source_of(&d->scratch, d->cursor);
	sqlite3_progress_handler(d->scratch.db, STOP_OPS, watch->stop, watch->ctx);
	code = sorter_new(&d->sorter, &d->scratch, &d->key, &entries, e);
	sqlite3_progress_handler(d->scratch.db, 0, NULL, NULL);
	return code;
}

int draft_next_tree(struct draft *d, const struct draft_watch *watch, struct err *e)
{
	close_tree(d);
	if (d->storing == d->trees.n)
		return 0;
	const struct tree *t = &d->trees.of[d->storing];
	int code = read_key(d, t->name, e);
	if (code == 1)
		code = sort_entries(d, watch, e);
	else if (code == 0)
		code = select_entries(d, &d->scratch, t, &d->cursor, e);
	return code ? code : 1;
}

int draft_store(struct draft *d, uint64_t until_us, struct err *e)
{
	struct tree *t = &d->trees.of[d->storing];
	struct row_source entries =
		d->sorter ? sorter_output(d->sorter) : append_source_of(&d->scratch, d->cursor);
	int code = t->hidden[0] ? 0 : tree_add_hidden(d->file, t, e);

	if (!code)
		code = tree_append(d->file, t, &entries, until_us, &d->stored, e);
	d->storing += code == 1;
	return code;
}

/* Inserts or deletes, in the hidden tables, the entries that these rows of the temporary database
 * have. The indexer computes their keys. */
static int mirror(struct draft *d, struct rows rows, enum tree_access access, uint64_t *found,
		  struct err *e)
{
	uint64_t entries = 0;
	int code = connection_exec(&d->indexer, "BEGIN", e);

	if (!code)
		code = copy_rows(&d->result, &d->scratch, &d->indexer, rows, found, e);
	for (size_t i = !d->script->copies; i < d->trees.n && !code; i++) {
		const struct tree *t = &d->trees.of[i];
		sqlite3_stmt *select = NULL, *write = NULL;
		code = select_entries(d, &d->indexer, t, &select, e);
		if (!code)
			code = tree_prepare(d->file, t, t->hidden, access, &write, e);
		if (!code)
			code = pass_all(&d->indexer, select, d->file, write, &entries, e);
		sqlite3_finalize(select);
		sqlite3_finalize(write);
	}
	return code ? code : connection_exec(&d->indexer, "ROLLBACK", e);
}

int draft_remove(struct draft *d, const int64_t *rowids, size_t n, struct err *e)
{
	sqlite3_stmt *delete = NULL;
	uint64_t found = 0;
	int code = mirror(d, (struct rows){rowids, n}, TREE_DELETE, &found, e);

	if (!code)
		code = own_sql_prepare(&d->scratch, &delete, e, "DELETE FROM \"%w\" WHERE %s = ?",
				       d->result.name, d->result.rowid);
	for (size_t i = 0; i < n && !code; i++) {
		sqlite3_bind_int64(delete, 1, rowids[i]);
		code = connection_finish(&d->scratch, delete, e);
	}
	sqlite3_finalize(delete);
	d->rows -= found;
	return code;
}

int draft_add(struct draft *d, const int64_t *rowids, size_t n, struct err *e)
{
	const struct rows rows = {rowids, n};
	uint64_t found = 0, converted = 0, mirrored = 0;
	int code = begin_converting(d, e);

	if (!code)
		code = copy_rows(&d->source, d->file, &d->converter, rows, &found, e);
	if (!code)
		code = run_script(d, &d->converter, e);
	if (!code)
		code = copy_rows(&d->result, &d->converter, &d->scratch, rows, &converted, e);
	if (!code && converted != found)
		code = err_set(e, ERR_UNSUPPORTED, "the change gives the rows of %s other rowids",
			       d->source.name);
	if (!code)
		code = connection_exec(&d->converter, "ROLLBACK", e);
	d->rows += found;
	return code ? code : mirror(d, rows, TREE_INSERT, &mirrored, e);
}
