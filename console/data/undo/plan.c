#include "console/data/undo/plan.h"

#include "console/data/backup/db.h"

#include <stdlib.h>

static const char schema[] =
	"PRAGMA journal_mode = OFF; PRAGMA cache_size = -65536; BEGIN;"
	"CREATE TABLE plan(id INTEGER PRIMARY KEY, tbl, verb, state, key, old, new, later, "
	"obstacles, reason);"
	"CREATE INDEX followed ON plan(tbl, key) WHERE key NOT NULL;"
	"CREATE TABLE claims(kind, hash, id, PRIMARY KEY(hash, kind, id)) WITHOUT ROWID";

enum query {
	FIND,
	NEXT,
	PREVIOUS,
	CLAIMANT,
	PASSED,
	STORE,
	REMOVE,
	SETTLE,
	CLAIM,
	UNCLAIM,
	COUNT,
	QUERIES
};

static const char *const texts[QUERIES] = {
	[FIND] = "SELECT * FROM plan WHERE tbl = ? AND key = ?",
	[NEXT] = "SELECT * FROM plan WHERE id > ? AND (1 << state) & ? ORDER BY id",
	[PREVIOUS] = "SELECT * FROM plan WHERE id < ? AND (1 << state) & ? ORDER BY id DESC",
	[CLAIMANT] = "SELECT plan.* FROM claims JOIN plan USING(id) WHERE kind = ? AND hash = ?",
	[PASSED] = "SELECT plan.* FROM claims a JOIN plan USING(id) WHERE kind = ?1 AND EXISTS("
		   "SELECT 1 FROM claims JOIN plan USING(id) WHERE hash = a.hash AND "
		   "kind IN (?1, ?2) AND id <> a.id)",
	[STORE] = "REPLACE INTO plan VALUES(nullif(?, 0), ?, ?, ?, nullif(?, x''), ?, ?, ?, ?, ?)",
	[REMOVE] = "DELETE FROM plan WHERE id = ?",
	[SETTLE] = "UPDATE plan SET state = ?, reason = ?, key = iif(?, key, NULL) WHERE id = ?",
	[CLAIM] = "INSERT OR IGNORE INTO claims VALUES(?, ?, ?)",
	[UNCLAIM] = "DELETE FROM claims WHERE kind = ? AND hash = ? AND id = ?",
	[COUNT] = "SELECT state, verb, length(old) + coalesce(length(key), 0) FROM plan "
		  "WHERE tbl = coalesce(?, tbl)",
};

struct undo_plan {
	const struct undo_tables *tables;
	sqlite3 *db;
	sqlite3_stmt *statements[QUERIES];
	struct buf row;
};

#define PARAMS(...) ((const struct value[]){__VA_ARGS__})

int undo_plan_new(struct undo_plan **ret_plan, const struct undo_tables *tables, struct err *e)
{
	struct undo_plan *p = calloc(1, sizeof *p);

	if (!p)
		return err_set(e, ERR_NOMEM, "no memory for an undo");
	p->tables = tables;
	buf_init(&p->row, SIZE_MAX);
	int rc = db_open_write("", &p->db, e);
	if (!rc)
		rc = db_exec(p->db, schema, e);
	for (int i = 0; i < QUERIES && !rc; i++)
		rc = db_prepare(p->db, texts[i], &p->statements[i], e);
	if (rc)
		undo_plan_free(p);
	else
		*ret_plan = p;
	return rc;
}

void undo_plan_free(struct undo_plan *p)
{
	if (!p)
		return;
	for (int i = 0; i < QUERIES; i++)
		sqlite3_finalize(p->statements[i]);
	sqlite3_close(p->db);
	buf_done(&p->row);
	free(p);
}

/* Returns 1 if the statement is at its first row. */
static int start(struct undo_plan *p, enum query q, const struct value *params, struct err *e)
{
	sqlite3_stmt *stmt = p->statements[q];
	int rc = 0;

	sqlite3_reset(stmt);
	for (int i = 0; i < sqlite3_bind_parameter_count(stmt) && !rc; i++)
		rc = db_bind(stmt, i + 1, &params[i], e);
	if (!rc)
		rc = db_step(stmt, e);
	return rc < 0 ? err_set(e, rc, "cannot use a temporary file in TMPDIR: %s",
				sqlite3_errmsg(p->db))
		      : rc;
}

static int read_row(struct undo_plan *p, enum query q, const struct value *params,
		    struct undo_row *row, struct err *e)
{
	struct slice *const slices[] = {&row->key,	 &row->old,    &row->new, &row->later,
					&row->obstacles, &row->reason, NULL};
	sqlite3_stmt *stmt = p->statements[q];
	int found = start(p, q, params, e);

	if (found != 1)
		return found;
	row->id = sqlite3_column_int64(stmt, 0);
	row->table = p->tables->all[sqlite3_column_int(stmt, 1)];
	row->verb = sqlite3_column_int(stmt, 2);
	row->state = sqlite3_column_int(stmt, 3);
	buf_clear(&p->row);
	for (int i = 0; slices[i]; i++) {
		struct value v = db_column(stmt, 4 + i);
		wire_bytes(&p->row, v.type == VALUE_BLOB ? v.s : slice_str(""));
	}
	sqlite3_reset(stmt);

	struct rd copies = rd_of(buf_slice(&p->row));
	for (int i = 0; slices[i]; i++)
		*slices[i] = rd_bytes(&copies);
	return buf_ok(&p->row) ? 1 : err_set(e, ERR_NOMEM, "no memory for a row");
}

int undo_plan_find(struct undo_plan *p, const struct undo_table *t, struct slice key,
		   struct undo_row *ret_row, struct err *e)
{
	return read_row(p, FIND, PARAMS(value_int(t->number), value_blob(key)), ret_row, e);
}

int undo_plan_next(struct undo_plan *p, unsigned states, struct undo_row *row, struct err *e)
{
	return read_row(p, NEXT, PARAMS(value_int(row->id), value_int(states)), row, e);
}

int undo_plan_previous(struct undo_plan *p, unsigned states, struct undo_row *row, struct err *e)
{
	return read_row(p, PREVIOUS, PARAMS(value_int(row->id), value_int(states)), row, e);
}

int undo_plan_take_claim(struct undo_plan *p, enum undo_claim kind, uint64_t hash,
			 struct undo_row *ret_row, struct err *e)
{
	struct value params[3] = {value_int(kind), value_int((int64_t)hash)};
	int found = read_row(p, CLAIMANT, params, ret_row, e);

	if (found != 1)
		return found;
	params[2] = value_int(ret_row->id);
	return start(p, UNCLAIM, params, e) ? e->code : 1;
}

int undo_plan_find_passed_key(struct undo_plan *p, struct undo_row *ret_row, struct err *e)
{
	return read_row(p, PASSED, PARAMS(value_int(UNDO_CLAIM_MOVED), value_int(UNDO_CLAIM_HELD)),
			ret_row, e);
}

void undo_plan_cells(const struct undo_row *row)
{
	undo_cells_get(row->old, row->table->old, row->table->width);
	undo_cells_get(row->new, row->table->new, row->table->width);
}

int undo_plan_store(struct undo_plan *p, const struct undo_row *row, struct err *e)
{
	return start(p, STORE,
		     PARAMS(value_int(row->id), value_int(row->table->number), value_int(row->verb),
			    value_int(row->state), value_blob(row->key), value_blob(row->old),
			    value_blob(row->new), value_blob(row->later),
			    value_blob(row->obstacles), value_blob(row->reason)),
		     e);
}

int undo_plan_remove(struct undo_plan *p, int64_t id, struct err *e)
{
	return start(p, REMOVE, PARAMS(value_int(id)), e);
}

int undo_plan_settle(struct undo_plan *p, int64_t id, enum undo_state state, struct slice reason,
		     struct err *e)
{
	return start(p, SETTLE,
		     PARAMS(value_int(state), value_blob(reason), value_int(state == UNDO_BLOCKED),
			    value_int(id)),
		     e);
}

int undo_plan_claim(struct undo_plan *p, enum undo_claim kind, uint64_t hash, int64_t id,
		    struct err *e)
{
	return start(p, CLAIM, PARAMS(value_int(kind), value_int((int64_t)hash), value_int(id)), e);
}

int undo_plan_count(struct undo_plan *p, const struct undo_table *t, struct undo_counts *ret_counts,
		    struct err *e)
{
	sqlite3_stmt *stmt = p->statements[COUNT];
	int rc = start(p, COUNT, PARAMS(t ? value_int(t->number) : value_null()), e);

	for (*ret_counts = (struct undo_counts){0}; rc == 1; rc = db_step(stmt, e)) {
		enum undo_state state = sqlite3_column_int(stmt, 0);
		ret_counts->states[state]++;
		if (state == UNDO_PENDING || state == UNDO_DONE)
			ret_counts->verbs[sqlite3_column_int(stmt, 1)]++;
		if (state == UNDO_PENDING)
			ret_counts->bytes += (uint64_t)sqlite3_column_int64(stmt, 2);
	}
	return rc;
}
