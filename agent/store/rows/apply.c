#include "agent/store/rows/apply.h"

#include "agent/store/derived/derived.h"
#include "agent/store/hints/word_index.h"
#include "agent/store/schema/alias.h"
#include "agent/store/schema/gate.h"
#include "agent/store/schema/listing.h"
#include "agent/store/schema/relations.h"
#include "agent/store/sqlite/object_ids.h"
#include "agent/store/schema/text.h"
#include "agent/store/sqlite/own_sql.h"
#include "agent/store/sqlite/prefetch.h"
#include "common/mysql/temporary.h"

#include <stdlib.h>
#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#define SLOTS 256
#define MASKED_MAX 32 /* statements with a column mask, per table */
#define TABLES_MAX 1024
#define FIND 0	     /* in place of a kind of record: the statement that only looks a row up */
#define NEAR_ROWS 64 /* the system reads ahead by itself where rows follow each other */
#define GROUPED 0x80 /* with RECORD_INSERT: the statement for GROUP_ROWS rows */
#define GROUP_ROWS 16
#define GROUP_COLUMNS_MAX 32

/* A statement for some of the columns. */
struct apply_masked {
	sqlite3_stmt *stmt;
	uint8_t kind; /* RECORD_INSERT, or RECORD_UPDATE | its flags */
	uint8_t *mask;
};

struct apply_table {
	uint64_t hash, bit;
	struct apply_table *chain;
	struct record_table def; /* slices point into `bytes` */
	uint8_t *bytes;
	size_t mask_n;
	sqlite3_stmt *insert, *insert_group, *delete, *find;
	struct apply_masked masked[MASKED_MAX];
	uint32_t masked_n, masked_last;
};

int applier_set_rules(struct connection *c, bool on, struct err *e)
{
	sqlite3_db_config(c->db, SQLITE_DBCONFIG_ENABLE_TRIGGER, on, NULL);
	connection_set_foreign_keys(c, on);
	sqlite3_db_config(c->db, SQLITE_DBCONFIG_DEFENSIVE, on, NULL);
	return connection_exec(c,
			       on ? "PRAGMA ignore_check_constraints=OFF"
				  : "PRAGMA ignore_check_constraints=ON",
			       e);
}

int applier_init(struct applier *a, struct connection *c, uint32_t statements_max, struct err *e)
{
	memset(a, 0, sizeof *a);
	a->connection = a->suppress.connection = c;
	a->statements_max = statements_max < 64 ? 64 : statements_max;
	a->slots = calloc(SLOTS, sizeof *a->slots);
	if (!a->slots)
		return err_set(e, ERR_NOMEM, "no memory for statements");
	return 0;
}

static void table_free(struct apply_table *t)
{
	sqlite3_finalize(t->insert);
	sqlite3_finalize(t->insert_group);
	sqlite3_finalize(t->delete);
	sqlite3_finalize(t->find);
	for (uint32_t i = 0; i < t->masked_n; i++) {
		sqlite3_finalize(t->masked[i].stmt);
		free(t->masked[i].mask);
	}
	free(t->bytes);
	free(t);
}

void applier_forget(struct applier *a)
{
	for (uint32_t i = 0; i < SLOTS && a->slots; i++) {
		while (a->slots[i]) {
			struct apply_table *t = a->slots[i];
			a->slots[i] = t->chain;
			table_free(t);
		}
	}
	memset(a->numbered, 0, sizeof a->numbered);
	sqlite3_finalize(a->sequence_delete);
	sqlite3_finalize(a->sequence_insert);
	sqlite3_finalize(a->sequence_grow);
	a->sequence_delete = a->sequence_insert = a->sequence_grow = NULL;
	a->tables_n = a->statements_n = 0;
}

void applier_done(struct applier *a)
{
	applier_forget(a);
	free(a->slots);
	a->slots = NULL;
}

static bool recompile(struct applier *a, sqlite3_stmt **stmt)
{
	sqlite3_stmt *old = *stmt;

	if (old && connection_prepare(a->connection, sqlite3_sql(old), stmt, NULL))
		return false;
	sqlite3_finalize(old);
	return true;
}

static void recompile_all(void *applier)
{
	struct applier *a = applier;
	bool ok = true;

	for (uint32_t i = 0; i < SLOTS; i++) {
		for (struct apply_table *t = a->slots[i]; t && ok; t = t->chain) {
			ok = recompile(a, &t->insert) && recompile(a, &t->insert_group) &&
			     recompile(a, &t->delete);
			for (uint32_t k = 0; k < t->masked_n && ok; k++)
				ok = recompile(a, &t->masked[k].stmt);
		}
	}
	if (!ok) /* a table has been dropped or altered */
		applier_forget(a);
}

int applier_prepare_suppress(struct applier *a, struct err *e)
{
	return suppress_prepare(&a->suppress, recompile_all, a, e);
}

/* The error for a record that SQLite refuses: this node's data differs from the log, unless disk or
 * memory failed. */
static int as_mismatch(int code, const struct record_table *def, struct err *e)
{
	if (code == ERR_NOMEM || code == ERR_IO || code == ERR_DISK_FULL || code == ERR_BUSY)
		return code;
	if (e) {
		e->code = ERR_CORRUPT;
		if (def)
			err_wrap(e, "table %.*s", (int)def->name.n, def->name.p);
	}
	return ERR_CORRUPT;
}

static int mismatch(struct applier *a, const struct record_table *def, struct err *e)
{
	return as_mismatch(connection_error(a->connection, e), def, e);
}

static bool can_force(struct applier *a)
{
	if (!a->forces || !derived_may_explain(a->connection))
		return false;
	a->schema_changed = LISTING_ANY;
	a->defines = true;
	return true;
}

/* Executes and resets a statement that changes one row of the table. */
static int step_row(struct applier *a, const struct record_table *def, sqlite3_stmt *stmt,
		    int *ret_changes, struct err *e)
{
	int rc = suppress_step(&a->suppress, stmt);

	sqlite3_reset(stmt);
	*ret_changes = sqlite3_changes(a->connection->db);
	if (rc == SQLITE_DONE)
		return 0;
	if (!can_force(a))
		return mismatch(a, def, e);
	char *table = strndup((const char *)def->name.p, def->name.n);
	int code = table ? derived_force_step(a->connection, table, stmt, ret_changes, e)
			 : err_set(e, ERR_NOMEM, "no memory for a table's name");
	free(table);
	return code ? as_mismatch(code, def, e) : 0;
}

static int find_table(struct applier *a, struct slice definition, struct apply_table **ret_table,
		      struct err *e)
{
	uint64_t hash = XXH3_64bits(definition.p, definition.n);
	struct apply_table **slot = &a->slots[hash % SLOTS];

	for (struct apply_table *t = *slot; t; t = t->chain) {
		if (t->hash == hash && slice_eq(t->def.definition, definition)) {
			*ret_table = t;
			return 0;
		}
	}
	struct apply_table *t = calloc(1, sizeof *t);
	if (!t || !(t->bytes = malloc(definition.n))) {
		free(t);
		return err_set(e, ERR_NOMEM, "no memory for a table's statements");
	}
	memcpy(t->bytes, definition.p, definition.n);
	if (!record_table_decode(slice_of(t->bytes, definition.n), &t->def)) {
		table_free(t);
		return err_set(e, ERR_CORRUPT, "cannot decode a table definition");
	}
	t->hash = hash;
	t->bit = table_bit(table_hash_slice(t->def.name));
	t->mask_n = (t->def.columns_n + 7) / 8;
	t->chain = *slot;
	*slot = t;
	a->tables_n++;
	*ret_table = t;
	return 0;
}

static bool in_mask(const uint8_t *mask, uint32_t column)
{
	return !mask || mask[column / 8] >> (column % 8) & 1;
}

static void append_table(sqlite3_str *sql, const struct record_table *def)
{
	sqlite3_str_appendf(sql, "main.\"%.*w\"", (int)def->name.n, (const char *)def->name.p);
}

/* Parameters in the record's order: the key's, the new rowid, then the columns'. */
static void append_where(sqlite3_str *sql, const struct record_table *def)
{
	struct rd keys = def->keys;

	sqlite3_str_appendall(sql, " WHERE ");
	if (def->keys_n == 0) {
		connection_append_name(sql, def->rowid_name);
		sqlite3_str_appendall(sql, "=?1");
	}
	for (uint32_t i = 0; i < def->keys_n; i++) {
		if (i)
			sqlite3_str_appendall(sql, " AND ");
		connection_append_name(sql, record_table_column(def, (uint32_t)rd_varint(&keys)));
		sqlite3_str_appendf(sql, "=?%u", i + 1);
	}
}

static void append_insert(sqlite3_str *sql, const struct record_table *def, const uint8_t *mask,
			  uint32_t rows)
{
	struct rd columns = def->columns;
	uint32_t n = 0;

	/* OR FAIL overrides the table's ON CONFLICT clauses, and needs no statement journal. */
	sqlite3_str_appendall(sql, "INSERT OR FAIL INTO ");
	append_table(sql, def);
	sqlite3_str_appendall(sql, "(");
	if (def->keys_n == 0) {
		connection_append_name(sql, def->rowid_name);
		n++;
	}
	for (uint32_t i = 0; i < def->columns_n; i++) {
		struct slice name = rd_bytes(&columns);
		if (!in_mask(mask, i))
			continue;
		if (n++)
			sqlite3_str_appendall(sql, ",");
		connection_append_name(sql, name);
	}
	sqlite3_str_appendall(sql, ")VALUES(?");
	for (uint32_t i = 1; i < n * rows; i++)
		sqlite3_str_appendall(sql, i % n ? ",?" : "),(?");
	sqlite3_str_appendall(sql, ")");
}

static void append_update(sqlite3_str *sql, const struct record_table *def, const uint8_t *mask,
			  bool moved)
{
	struct rd columns = def->columns;
	uint32_t at = def->keys_n ? def->keys_n : 1;
	bool first = true;

	sqlite3_str_appendall(sql, "UPDATE OR ABORT ");
	append_table(sql, def);
	sqlite3_str_appendall(sql, " SET ");
	if (moved) {
		connection_append_name(sql, def->rowid_name);
		sqlite3_str_appendf(sql, "=?%u", ++at);
		first = false;
	}
	for (uint32_t i = 0; i < def->columns_n; i++) {
		struct slice name = rd_bytes(&columns);
		if (!in_mask(mask, i))
			continue;
		if (!first)
			sqlite3_str_appendall(sql, ",");
		connection_append_name(sql, name);
		sqlite3_str_appendf(sql, "=?%u", ++at);
		first = false;
	}
	append_where(sql, def);
}

static int make(struct applier *a, struct apply_table *t, uint8_t kind, const uint8_t *mask,
		sqlite3_stmt **ret_stmt, struct err *e)
{
	sqlite3_str *str = sqlite3_str_new(NULL);

	switch (kind & 0x0f) {
	case RECORD_INSERT:
		append_insert(str, &t->def, mask, kind & GROUPED ? GROUP_ROWS : 1);
		break;
	case RECORD_UPDATE:
		append_update(str, &t->def, mask, kind & RECORD_MOVED);
		break;
	default:
		sqlite3_str_appendall(str, kind == FIND ? "SELECT 1 FROM " : "DELETE FROM ");
		append_table(str, &t->def);
		append_where(str, &t->def);
		break;
	}
	suppress_fall_back(&a->suppress);
	int code = own_sql_prepare_built(a->connection, str, ret_stmt, e);
	if (code)
		return code == ERR_NOMEM ? code : mismatch(a, &t->def, e);
	a->statements_n++;
	return 0;
}

static int find_masked(struct applier *a, struct apply_table *t, uint8_t kind, struct slice mask,
		       sqlite3_stmt **ret_stmt, struct err *e)
{
	for (uint32_t n = 0; n < t->masked_n; n++) {
		uint32_t i = (t->masked_last + n) % t->masked_n;
		struct apply_masked *m = &t->masked[i];
		if (m->kind == kind && memcmp(m->mask, mask.p, t->mask_n) == 0) {
			t->masked_last = i;
			*ret_stmt = m->stmt;
			return 0;
		}
	}
	uint8_t *copy = malloc(t->mask_n + 1);
	if (!copy)
		return err_set(e, ERR_NOMEM, "no memory for a statement");
	memcpy(copy, mask.p, t->mask_n);
	sqlite3_stmt *stmt = NULL;
	int code = make(a, t, kind, copy, &stmt, e);
	if (code) {
		free(copy);
		return code;
	}
	/* At the limit, the slot after the last used one is reused. */
	uint32_t at = t->masked_n < MASKED_MAX ? t->masked_n++ : (t->masked_last + 1) % MASKED_MAX;
	if (t->masked[at].stmt) {
		sqlite3_finalize(t->masked[at].stmt);
		free(t->masked[at].mask);
		a->statements_n--;
	}
	t->masked[at] = (struct apply_masked){stmt, kind, copy};
	t->masked_last = at;
	*ret_stmt = stmt;
	return 0;
}

static int find_statement(struct applier *a, struct apply_table *t, const struct record *rec,
			  sqlite3_stmt **ret_stmt, struct err *e)
{
	sqlite3_stmt **kept = rec->kind == RECORD_DELETE ? &t->delete
			      : rec->mask.p		 ? NULL
							 : &t->insert;
	if (!kept) {
		bool moved = rec->new_rowid != rec->rowid;
		return find_masked(a, t, (uint8_t)(rec->kind | (moved ? RECORD_MOVED : 0)),
				   rec->mask, ret_stmt, e);
	}
	int code = *kept ? 0 : make(a, t, (uint8_t)rec->kind, NULL, kept, e);
	if (!code)
		*ret_stmt = *kept;
	return code;
}

static int apply_row(struct applier *a, const struct record *rec, struct err *e)
{
	struct apply_table *t = a->numbered[rec->table_number];
	sqlite3_stmt *stmt = NULL;
	struct record_value v;
	int at = 0, changes = 0, rc = SQLITE_OK;
	int code = find_statement(a, t, rec, &stmt, e);

	if (code)
		return code;
	if (t->def.keys_n == 0)
		rc = sqlite3_bind_int64(stmt, ++at, rec->rowid);
	if (rec->kind == RECORD_UPDATE && rec->new_rowid != rec->rowid)
		rc = sqlite3_bind_int64(stmt, ++at, rec->new_rowid);
	while (rc == SQLITE_OK && record_value_next(&a->iter, &v))
		rc = connection_bind(stmt, ++at, &v.value);
	if (rc == SQLITE_OK && !rd_ok(&a->iter.rd))
		return err_set(e, ERR_CORRUPT, "cannot decode a row record");
	code = rc == SQLITE_OK ? step_row(a, &t->def, stmt, &changes, e) : mismatch(a, &t->def, e);
	if (code)
		return code;
	if (a->words && a->words->n &&
	    (rec->kind == RECORD_DELETE ||
	     (rec->kind == RECORD_UPDATE && rec->new_rowid != rec->rowid)))
		word_watch_row(a->words, table_hash_slice(t->def.name), rec->rowid);
	a->deleted += rec->kind == RECORD_DELETE;
	if (rec->kind != RECORD_INSERT && changes != 1)
		return err_set(e, ERR_CORRUPT, "table %.*s: the row to %s does not exist",
			       (int)t->def.name.n, (const char *)t->def.name.p,
			       rec->kind == RECORD_UPDATE ? "update" : "delete");
	return 0;
}

/* For a statement that this version of SQLite does not even prepare. */
static int run_refused(struct applier *a, struct slice text, struct err *e)
{
	struct slice name = alias_find(text);

	if (!name.n)
		return mismatch(a, NULL, e);
	int code = alias_apply(a->connection, text, name, e);
	return code ? as_mismatch(code, NULL, e) : 0;
}

static int run_text(struct applier *a, struct slice text, struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	int code = 0;

	if (sqlite3_prepare_v2(a->connection->db, (const char *)text.p, (int)text.n, &stmt, NULL) !=
	    SQLITE_OK)
		return run_refused(a, text, e);
	if (!stmt)
		return err_set(e, ERR_CORRUPT, "an empty statement");
	while (sqlite3_step(stmt) == SQLITE_ROW)
		;
	if (sqlite3_finalize(stmt) == SQLITE_OK)
		code = a->forces ? derived_after_text(a->connection, text, e) : 0;
	else if (can_force(a))
		code = derived_force_text(a->connection, text, e);
	else
		return mismatch(a, NULL, e);
	return code < 0 ? as_mismatch(code, NULL, e) : 0;
}

static int apply_text(struct applier *a, struct slice text, struct err *e)
{
	struct define_settings settings = define_settings_begin(a->connection, text);
	int code = a->before_text ? a->before_text(a->before_text_ctx, text, e) : 0;

	if (!code)
		code = run_text(a, text, e);
	if (!code)
		gate_used(a->gate, text);
	else if (code == ERR_CORRUPT)
		gate_explain(text, e);
	a->schema_changed |= listing_change_of(text);
	a->defines |= !temporary_is_defined(text);
	return define_settings_end(a->connection, &settings, code, e);
}

/* *ret_done: the table has a row, and its value is now at least the record's. */
static int grow_sequence(struct applier *a, const struct record *rec, bool *ret_done, struct err *e)
{
	struct value name = value_text(rec->text);
	int code = 0;

	if (!a->sequence_grow)
		code = connection_prepare(
			a->connection,
			"UPDATE main.sqlite_sequence SET seq=max(seq,?2) WHERE name=?1",
			&a->sequence_grow, e);
	if (code)
		return mismatch(a, NULL, e);
	connection_bind(a->sequence_grow, 1, &name);
	connection_bind(a->sequence_grow, 2, &rec->value);
	code = connection_finish(a->connection, a->sequence_grow, e);
	*ret_done = sqlite3_changes(a->connection->db) > 0;
	return code ? mismatch(a, NULL, e) : 0;
}

static int apply_sequence(struct applier *a, const struct record *rec, struct err *e)
{
	struct value name = value_text(rec->text);
	bool done = a->grows && !rec->present;
	int code = 0;

	if (a->grows && !done)
		code = grow_sequence(a, rec, &done, e);
	if (code || done)
		return code;
	if (!a->sequence_delete)
		code = connection_prepare(a->connection,
					  "DELETE FROM main.sqlite_sequence WHERE name=?1",
					  &a->sequence_delete, e);
	if (!code && !a->sequence_insert)
		code = connection_prepare(a->connection,
					  "INSERT INTO main.sqlite_sequence VALUES(?1,?2)",
					  &a->sequence_insert, e);
	if (code)
		return mismatch(a, NULL, e);
	connection_bind(a->sequence_delete, 1, &name);
	code = connection_finish(a->connection, a->sequence_delete, e);
	if (!code && rec->present) {
		connection_bind(a->sequence_insert, 1, &name);
		connection_bind(a->sequence_insert, 2, &rec->value);
		code = connection_finish(a->connection, a->sequence_insert, e);
	}
	return code ? mismatch(a, NULL, e) : 0;
}

/* A range is a row of drover_meta, with its ceiling in the column `applied`. */
static int apply_range(struct applier *a, struct rd r, struct err *e)
{
	unsigned long long key = rd_u64(&r);
	long long ceiling = (long long)rd_u64(&r);

	if (!rd_end(&r) || key < RECORD_RANGE_KEY_MIN || key > INT64_MAX)
		return err_set(e, ERR_CORRUPT, "cannot decode a range record");
	return ceiling ? own_sql_run(a->connection, e,
				     "REPLACE INTO main.drover_meta VALUES(%llu, %lld, 0, -2)", key,
				     ceiling)
		       : own_sql_run(a->connection, e, "DELETE FROM main.drover_meta WHERE id=%llu",
				     key);
}

static int apply_record(struct applier *a, const struct record *rec, struct err *e)
{
	switch (rec->kind) {
	case RECORD_TABLE:
		return find_table(a, rec->table->definition, &a->numbered[rec->table_number], e);
	case RECORD_INSERT:
	case RECORD_UPDATE:
	case RECORD_DELETE:
		return a->numbered[rec->table_number]->bit & a->skip_tables ? 0
									    : apply_row(a, rec, e);
	case RECORD_TEXT:
		suppress_fall_back(&a->suppress);
		return apply_text(a, rec->text, e);
	case RECORD_SEQUENCE:
		return apply_sequence(a, rec, e);
	case RECORD_SCHEMA:
		return object_ids_follow(a->connection, rec->text, a->hlc_us, e);
	default:
		return 0;
	}
}

/* Consecutive inserts into one table that have not been applied yet. */
struct group {
	struct apply_table *table;
	uint32_t rows, values_n;
	struct value values[GROUP_ROWS * (GROUP_COLUMNS_MAX + 1)];
};

/* Binds `rows` rows of the group, from row `first` on, to the statement for so many. */
static int group_bind(struct applier *a, struct group *g, uint32_t first, uint32_t rows,
		      sqlite3_stmt **ret_stmt, struct err *e)
{
	struct apply_table *t = g->table;
	sqlite3_stmt **stmt = rows > 1 ? &t->insert_group : &t->insert;
	uint32_t row_n = g->values_n / g->rows;
	int code = *stmt ? 0 : make(a, t, RECORD_INSERT | (rows > 1 ? GROUPED : 0), NULL, stmt, e);

	for (uint32_t i = 0; !code && i < rows * row_n; i++)
		if (connection_bind(*stmt, (int)i + 1, &g->values[first * row_n + i]) != SQLITE_OK)
			code = mismatch(a, &t->def, e);
	*ret_stmt = *stmt;
	return code;
}

/* If the statement for a full group fails, the rows that it has not inserted follow one by one. */
static int group_flush(struct applier *a, struct group *g, struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	uint32_t done = 0;
	int changes, code = 0;

	if (g->rows == GROUP_ROWS && !(code = group_bind(a, g, 0, GROUP_ROWS, &stmt, e))) {
		int rc = suppress_step(&a->suppress, stmt);
		sqlite3_reset(stmt);
		done = (uint32_t)sqlite3_changes(a->connection->db);
		if (rc != SQLITE_DONE && !can_force(a))
			code = mismatch(a, &g->table->def, e);
	}
	for (; !code && done < g->rows; done++)
		if (!(code = group_bind(a, g, done, 1, &stmt, e)))
			code = step_row(a, &g->table->def, stmt, &changes, e);
	g->rows = g->values_n = 0;
	return code;
}

/* Applies the record, or adds it to the group. */
static int group_take(struct applier *a, struct group *g, const struct record *rec, struct err *e)
{
	struct apply_table *t = rec->kind == RECORD_INSERT ? a->numbered[rec->table_number] : NULL;
	bool waits = t && !rec->mask.p && t->def.columns_n <= GROUP_COLUMNS_MAX &&
		     !(t->bit & a->skip_tables) && !a->reached;
	int code = waits && t == g->table && g->rows < GROUP_ROWS ? 0 : group_flush(a, g, e);
	struct record_value v;

	if (code || !waits)
		return code ? code : apply_record(a, rec, e);
	g->table = t;
	g->rows++;
	if (t->def.keys_n == 0)
		g->values[g->values_n++] = value_int(rec->rowid);
	while (record_value_next(&a->iter, &v))
		g->values[g->values_n++] = v.value;
	return rd_ok(&a->iter.rd) ? 0 : err_set(e, ERR_CORRUPT, "cannot decode a row record");
}

/* Returns true if the row's page was not in memory. */
static bool prefetch_row(struct applier *a, struct apply_table *t, const struct record *rec)
{
	struct record_value v;
	struct err ignored;
	int at = 0;

	if (!t->find && make(a, t, FIND, NULL, &t->find, &ignored))
		return false;
	if (t->def.keys_n == 0)
		sqlite3_bind_int64(t->find, 1, rec->rowid);
	while (t->def.keys_n && record_value_next(&a->iter, &v) && v.key)
		connection_bind(t->find, ++at, &v.value);
	prefetch_begin(true);
	sqlite3_step(t->find);
	bool missed = prefetch_end() == PREFETCH_REFUSED;
	sqlite3_reset(t->find);
	return missed;
}

/* Starts to read the pages of the payload's rows. Errors are left to the run itself. Returns true
 * if any were not in memory. */
static bool prefetch_rows(struct applier *a, struct slice payload)
{
	uint64_t last[RECORD_TABLES_MAX] = {0};
	struct record rec;
	struct err ignored;
	bool missed = false;

	if (!record_iter_init(&a->iter, payload))
		return false;
	while (record_next(&a->iter, &rec) == 1 && rec.kind != RECORD_TEXT) {
		if (rec.kind == RECORD_TABLE && apply_record(a, &rec, &ignored))
			break;
		if (rec.kind != RECORD_INSERT && rec.kind != RECORD_UPDATE &&
		    rec.kind != RECORD_DELETE)
			continue;
		struct apply_table *t = a->numbered[rec.table_number];
		bool near = (uint64_t)rec.rowid - last[rec.table_number] < NEAR_ROWS;
		last[rec.table_number] = (uint64_t)rec.rowid;
		if (t->def.keys_n ? rec.kind != RECORD_INSERT : !near)
			missed |= prefetch_row(a, t, &rec);
	}
	return missed;
}

int applier_run_prefetching(struct applier *a, struct slice payload, uint64_t index,
			    struct dedup *dedup, struct applied *ret_applied, struct err *e)
{
	bool before = a->connection->internal;

	a->connection->internal = true;
	a->cold = a->cold && prefetch_rows(a, payload);
	a->connection->internal = before;
	if (a->cold)
		return applier_run(a, payload, index, dedup, ret_applied, e);
	prefetch_begin(false);
	int code = applier_run(a, payload, index, dedup, ret_applied, e);
	a->cold = prefetch_end() == PREFETCH_WAITED;
	return code;
}

int applier_run(struct applier *a, struct slice payload, uint64_t index, struct dedup *dedup,
		struct applied *ret_applied, struct err *e)
{
	struct connection *c = a->connection;
	struct applied done = {.rows = a->before};
	struct record rec;
	struct group group;
	uint64_t client = 0, sequence = 0;
	uint32_t ordinal = 0;
	int got, code = 0;
	bool before = c->internal;

	a->schema_changed = a->defines = false;
	if (a->statements_n > a->statements_max || a->tables_n > TABLES_MAX)
		applier_forget(a);
	if (!record_iter_init(&a->iter, payload))
		return err_set(e, ERR_CORRUPT, "unknown payload format");
	group.table = NULL;
	group.rows = group.values_n = 0;
	c->internal = true;
	while ((got = record_next(&a->iter, &rec)) == 1 && !code) {
		if (rec.kind == RECORD_BEGIN) {
			client = rec.client;
			sequence = rec.sequence;
			a->hlc_us = done.hlc_us = rec.hlc_us;
		} else if (rec.kind == RECORD_END) {
			if (dedup && client && sequence && !record_continues(&a->iter.head))
				code = dedup_put(dedup, client, sequence, index, ordinal,
						 rec.answer, e);
			ordinal++;
		} else if (rec.kind == RECORD_TABLE) {
			code = apply_record(a, &rec, e);
		} else if (rec.kind == RECORD_RANGE) {
			code = apply_range(a, rd_of(rec.text), e);
		} else {
			code = a->reached ? a->reached(a->reached_ctx, done.rows, e) : 0;
			if (!code && done.rows++ >= a->skip)
				code = group_take(a, &group, &rec, e);
		}
	}
	if (!code)
		code = group_flush(a, &group, e);
	c->internal = before;
	if (!code && got < 0)
		code = err_set(e, ERR_CORRUPT, "cannot decode the payload");
	if (!code)
		*ret_applied = done;
	return code;
}
