#include "agent/store/run/nested.h"

#include "agent/store/run/foreign.h"
#include "agent/store/run/read_only.h"

struct nested_mark {
	struct capture_mark records;
	struct foreign_mark keys;
	size_t unchecked_len;
};

/* Returns false if the whole statement has to fail. */
static bool undo(struct namespace *ns, const struct statement *st, const struct nested_mark *mark,
		 int result)
{
	struct capture *k = &ns->capture;
	struct buf unchecked = k->unchecked;
	bool wrote = k->records != mark->records.records;

	/* Full-text tables write out earlier rows when a statement begins. */
	if (k->failed || k->touched_n ||
	    (wrote && (st->keeps || ns->schema.keeps || ns->schema.virtual_tables)) ||
	    !foreign_cut(k->foreign, &mark->keys, result))
		return false;
	if (wrote) {
		ns->sequences.undone |= st->sequence;
		k->unchecked = (struct buf){0};
		capture_cut(k, mark->records);
		k->unchecked = unchecked;
		buf_cut(&k->unchecked, mark->unchecked_len);
	}
	/* A handler may act on the duplicate-key error, but the conflicting row is not known. So
	 * protect all keys of the table against removal. */
	if (k->write_set && k->write_set->step &&
	    (result == SQLITE_CONSTRAINT_UNIQUE || result == SQLITE_CONSTRAINT_PRIMARYKEY))
		write_set_table(k->write_set, WRITE_SET_KEEPS_KEYS, st->changes.tables[0]);
	return true;
}

int nested_run(void *namespace, struct statement *st, struct nested_write *ret, struct err *e)
{
	struct namespace *ns = namespace;
	struct connection *c = &ns->connection;
	struct capture *k = &ns->capture;

	if (k->mode == CAPTURE_OFF || k->mode == CAPTURE_WATCH)
		return err_set(e, ERR_UNSUPPORTED,
			       "a trigger can only write as a part of an INSERT, UPDATE or DELETE");
	int code = capture_check(k, e);
	if (!code && c->request)
		code = read_only_check(c->request, st, e);
	if (!code && st->sequence)
		code = sequences_before_nested(&ns->sequences, c, &st->counters, e);
	if (code)
		return code;

	const struct nested_mark mark = {capture_mark(k), foreign_mark(k->foreign),
					 k->unchecked.len};
	const struct sql_effects outer = k->tally;
	int64_t last_rowid = sqlite3_last_insert_rowid(c->db);
	k->tally = (struct sql_effects){0};
	while ((ret->result = sqlite3_step(st->stmt)) == SQLITE_ROW)
		;
	if (ret->result != SQLITE_DONE) {
		code = connection_error(c, e);
		ret->recoverable = code == ERR_SQL && undo(ns, st, &mark, ret->result);
	}
	ret->changed =
		tally_changes(&k->tally, st->is_insert, c->request ? c->request->sql->flags : 0);
	ret->first_id = k->tally.first_id;
	if (k->mode == CAPTURE_NAMES) { /* in this mode the capture does not count rows */
		ret->changed = sqlite3_changes64(c->db);
		ret->first_id = sqlite3_last_insert_rowid(c->db);
	}
	k->tally = outer;
	sqlite3_set_last_insert_rowid(c->db, last_rowid);
	return code;
}
