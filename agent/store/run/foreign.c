#include "agent/store/run/foreign.h"

#include "agent/store/functions/functions.h"
#include "agent/store/functions/local.h"
#include "agent/store/functions/warned.h"
#include "agent/store/schema/references.h"
#include "agent/store/sqlite/own_sql.h"

#include <stdlib.h>
#include <string.h>

#define CHECKS_BYTES_MAX (64u << 20)
#define BYTES_MAX (1u << 30)
#define LOOK_EVERY 64 /* statements between clock checks */

/* In `checks` and `actions`, followed by the statement's parameters. */
struct note {
	struct reference *reference;
	uint64_t child; /* of an action: the hash of the reference and the row's identity */
	enum reference_query query;
	uint32_t values_n;
};

/* A child that was deleted or got another key. Its actions before `at` are void. */
struct departure {
	uint64_t child;
	size_t at;
};

struct foreign {
	struct run *run;
	struct buf checks, table_checks, actions, departures;
	bool collated;	 /* a table with a collated key was changed */
	bool doubted;	 /* SQLite may have missed a violation */
	bool incomplete; /* some change is not in `checks` */
	bool defers;	 /* SQLite's checks are off for this statement */
	bool saved;	 /* it runs under a savepoint */
	unsigned statements_n;
};

static int no_memory(struct err *e)
{
	return err_set(e, ERR_LIMIT,
		       "no memory to follow the statement's foreign keys; change fewer rows at a "
		       "time");
}

static bool applies(const struct run *run)
{
	const struct schema *s = &run->ns->schema;

	return s->references && s->collates && !(run->r->sql->flags & SQL_NO_FOREIGN_KEYS);
}

static bool has_deferred_violation(const struct run *run)
{
	int unresolved = 0, high = 0;

	sqlite3_db_status(run->c->db, SQLITE_DBSTATUS_DEFERRED_FKS, &unresolved, &high, 0);
	return unresolved;
}

static int begin(struct run *run, struct err *e)
{
	struct foreign *f = run->foreign;

	if (f)
		return 0;
	if (!(f = run->foreign = calloc(1, sizeof *f)))
		return no_memory(e);
	f->run = run;
	f->incomplete = has_deferred_violation(run);
	buf_init(&f->checks, BYTES_MAX);
	buf_init(&f->table_checks, BYTES_MAX);
	buf_init(&f->actions, BYTES_MAX);
	buf_init(&f->departures, BYTES_MAX);
	return 0;
}

/* --- in the hook --- */

static void put_key(struct buf *b, const struct reference *ref, struct hook_row *row)
{
	for (uint32_t i = 0; i < ref->parts_n; i++) {
		struct value v = relations_value(row, ref->parts[i].column);
		value_put(b, &v);
	}
}

static bool has_null(const struct reference *ref, struct hook_row *row)
{
	for (uint32_t i = 0; i < ref->parts_n; i++)
		if (relations_value(row, ref->parts[i].column).type == VALUE_NULL)
			return true;
	return false;
}

/* NOCASE stops comparing at a zero byte. */
static bool has_zero_byte(const struct reference *ref, struct hook_row *row)
{
	for (uint32_t i = 0; i < ref->parts_n; i++) {
		struct value v = relations_value(row, ref->parts[i].column);
		if (v.type == VALUE_TEXT && v.s.n && memchr(v.s.p, 0, v.s.n))
			return true;
	}
	return false;
}

static bool keeps_key(const struct reference *ref, struct hook_row *before, struct hook_row *after)
{
	for (uint32_t i = 0; i < ref->parts_n && after->op == SQLITE_UPDATE; i++) {
		struct value was = relations_value(before, ref->parts[i].column);
		struct value is = relations_value(after, ref->parts[i].column);
		if (!value_eq(&was, &is))
			return false;
	}
	return after->op == SQLITE_UPDATE;
}

static void add_check(struct foreign *f, struct reference *ref, struct hook_row *row)
{
	struct note note = {.reference = ref, .query = REFERENCE_ORPHAN, .values_n = ref->parts_n};

	if (has_null(ref, row))
		return;
	if (f->checks.len < CHECKS_BYTES_MAX) {
		buf_append(&f->checks, &note, sizeof note);
		put_key(&f->checks, ref, row);
		return;
	}
	note = (struct note){.reference = ref, .query = REFERENCE_ANY_ORPHAN};
	for (size_t at = 0; at < f->table_checks.len; at += sizeof note)
		if (((const struct note *)(f->table_checks.data + at))->reference == ref)
			return;
	buf_append(&f->table_checks, &note, sizeof note);
}

static void add_departure(struct foreign *f, const struct reference *ref, struct hook_row *row)
{
	const struct schema_table *t = row->table;
	struct departure d = {ref->id, f->actions.len};

	for (uint32_t i = 0; i < (t->rowid ? 1 : t->keys_n); i++) {
		struct value v = relations_value(row, t->rowid ? RELATIONS_ROWID : (int)t->keys[i]);
		d.child = relations_hash_value(&v, d.child);
	}
	buf_append(&f->departures, &d, sizeof d);
}

static void add_action(struct foreign *f, struct reference *ref, struct hook_row *before,
		       struct hook_row *after, sqlite3_stmt *child)
{
	bool deletes = after->op == SQLITE_DELETE;
	int n = sqlite3_column_count(child);
	struct note note = {ref, ref->id, deletes ? REFERENCE_ON_DELETE : REFERENCE_ON_UPDATE,
			    2 * ref->parts_n + (uint32_t)n};

	for (int i = 0; i < n; i++) {
		struct value v = value_of_column(child, i);
		note.child = relations_hash_value(&v, note.child);
	}
	buf_append(&f->actions, &note, sizeof note);
	put_key(&f->actions, ref, before);
	put_key(&f->actions, ref, deletes ? before : after);
	for (int i = 0; i < n; i++) {
		struct value v = value_of_column(child, i);
		value_put(&f->actions, &v);
	}
}

/* MySQL refuses any change of a key that has children. In SQLite's dialect they only need some
 * parent at the end, which the checks see to. */
static int find_children(struct foreign *f, struct reference *ref, struct hook_row *before,
			 struct hook_row *after, struct err *e)
{
	struct run *run = f->run;
	bool deletes = after->op == SQLITE_DELETE;
	bool restricts = (deletes ? ref->on_delete : ref->on_update) == FOREIGN_RESTRICT;
	sqlite3_stmt *stmt;

	if (restricts && !(run->r->sql->flags & SQL_COUNT_CHANGED))
		return 0;
	bool all = !deletes || (restricts && f->defers);
	int code = references_query(&run->ns->schema, ref,
				    all ? REFERENCE_CHILDREN : REFERENCE_OVERLOOKED, &stmt, e);
	if (code)
		return code;
	for (uint32_t i = 0; i < ref->parts_n; i++) {
		struct value v = relations_value(before, ref->parts[i].column);
		connection_bind(stmt, (int)i + 1, &v);
	}
	while ((code = own_sql_step(run->c, stmt, e)) == 1 && buf_ok(&f->actions))
		add_action(f, ref, before, after, stmt);
	sqlite3_reset(stmt);
	return code < 0 ? code : 0;
}

/* Called in the preupdate hook, with the rowids that SQLite reports. */
static int note_change(struct foreign *f, struct schema_table *t, struct hook_row *before,
		       struct hook_row *after, struct err *e)
{
	int op = after->op, code = references_load(&f->run->ns->schema, t, e);

	if (code)
		return code;
	for (struct reference *ref = t->references->to_parents; ref; ref = ref->next) {
		f->incomplete |= ref->incomplete;
		f->collated |= ref->collated;
		if (ref->incomplete || keeps_key(ref, before, after))
			continue;
		if (op != SQLITE_DELETE)
			add_check(f, ref, after);
		if (ref->collated)
			f->doubted |= op != SQLITE_INSERT || has_zero_byte(ref, after);
		if (ref->collated && op != SQLITE_INSERT && f->actions.len)
			add_departure(f, ref, before);
	}
	for (struct reference *ref = t->references->from_children; ref && !code; ref = ref->next) {
		f->incomplete |= ref->incomplete;
		f->collated |= ref->collated;
		if (ref->incomplete || op == SQLITE_INSERT || keeps_key(ref, before, after))
			continue;
		add_check(f, ref, before);
		f->doubted |= ref->collated;
		if (ref->collated)
			code = find_children(f, ref, before, after, e);
	}
	if (!code && (before->failed || after->failed || !buf_ok(&f->checks) ||
		      !buf_ok(&f->table_checks) || !buf_ok(&f->actions) || !buf_ok(&f->departures)))
		code = no_memory(e);
	return code;
}

/* --- a second attempt --- */

struct foreign_mark foreign_mark(const struct foreign *f)
{
	return f ? (struct foreign_mark){f->checks.len, f->actions.len, f->departures.len}
		 : (struct foreign_mark){0};
}

bool foreign_cut(struct foreign *f, const struct foreign_mark *mark, int result)
{
	if (!f)
		return true;
	buf_cut(&f->checks, mark->checks_len);
	buf_cut(&f->actions, mark->actions_len);
	buf_cut(&f->departures, mark->departures_len);
	return result != SQLITE_CONSTRAINT_FOREIGNKEY || !f->collated;
}

/* What a statement changes outside of SQLite. */
struct attempt {
	struct capture_mark records;
	struct warned_mark warnings;
	size_t results_len;
	struct foreign_mark notes;
	uint32_t results_n;
};

static struct attempt attempt_begin(const struct foreign *f)
{
	const struct run *run = f->run;

	variable_mark();
	return (struct attempt){capture_mark(&run->ns->capture), warned_mark(), run->r->results.len,
				foreign_mark(f), run->r->results_n};
}

static void attempt_undo(struct foreign *f, const struct attempt *a)
{
	struct run *run = f->run;

	capture_cut(&run->ns->capture, a->records);
	warned_cut(a->warnings);
	variable_undo();
	buf_cut(&run->r->results, a->results_len);
	run->r->results_n = a->results_n;
	foreign_cut(f, &a->notes, SQLITE_OK);
}

/* SQLite refuses the only row of an INSERT before the hook has seen it. */
static bool inserts_collated(struct foreign *f, const char *table)
{
	struct schema *s = &f->run->ns->schema;
	struct schema_table *t = NULL;
	struct err ignored;

	if (!table || schema_table(s, table, &t, &ignored) || !t || references_load(s, t, &ignored))
		return false;
	for (const struct reference *ref = t->references->to_parents; ref; ref = ref->next)
		if (ref->collated)
			return true;
	return false;
}

/* Whether to rerun a failed statement with SQLite's checks deferred; call it right after the
 * failure. Not if there are earlier deferred violations: ending the deferral would forget them. */
static bool may_be_wrongly_refused(struct foreign *f, int code, const char *inserts)
{
	struct run *run = f->run;

	return code == ERR_SQL && !f->defers && !run->deferred && !run->ns->capture.failed &&
	       sqlite3_extended_errcode(run->c->db) == SQLITE_CONSTRAINT_FOREIGNKEY &&
	       !has_deferred_violation(run) && (f->collated || inserts_collated(f, inserts));
}

static int set_deferral(struct foreign *f, bool on, struct err *e)
{
	f->defers = on;
	f->doubted |= on;
	/* SQLite would refuse the rows again when a transaction's records are applied. */
	if (f->run->ns->capture.write_set)
		f->run->ns->capture.write_set->fires = true;
	return own_sql_run(f->run->c, e, "PRAGMA defer_foreign_keys=%d", on);
}

/* --- after the statement --- */

static int violation(struct foreign *f, struct err *e)
{
	f->run->refusal = SQLITE_CONSTRAINT_FOREIGNKEY;
	return err_because(e, ERR_SQL, REASON_FOREIGN_KEY, NULL, "FOREIGN KEY constraint failed");
}

static struct note next_note(struct rd *r, struct rd *ret_values)
{
	struct note note;

	memcpy(&note, rd_take(r, sizeof note).p, sizeof note);
	*ret_values = *r;
	for (uint32_t i = 0; i < note.values_n; i++)
		value_get(r);
	return note;
}

/* A result row means a violation. */
static int run_note(struct foreign *f, struct note note, struct rd values, struct err *e)
{
	struct run *run = f->run;
	sqlite3_stmt *stmt;
	int code = references_query(&run->ns->schema, note.reference, note.query, &stmt, e);

	if (code)
		return code;
	for (uint32_t i = 0; i < note.values_n; i++) {
		struct value v = value_get(&values);
		connection_bind(stmt, (int)i + 1, &v);
	}
	code = references_run(run->c, stmt, e);
	if (code == 0 && ++f->statements_n % LOOK_EVERY == 0)
		return connection_check_time(run->c, e);
	return code == 1 ? violation(f, e) : code;
}

static int run_action(struct foreign *f, struct note note, struct rd values, struct err *e)
{
	struct attempt attempt = attempt_begin(f);
	int code = run_note(f, note, values, e);

	if (!may_be_wrongly_refused(f, code, NULL))
		return code;
	attempt_undo(f, &attempt);
	code = set_deferral(f, true, e);
	return code ? code : run_note(f, note, values, e);
}

static int by_child(const void *a, const void *b)
{
	const struct departure *x = a, *y = b;

	return (x->child > y->child) - (x->child < y->child);
}

/* Sorts the departures by child, and keeps only the latest of each. Returns how many remain. */
static size_t sort_departures(struct buf *b)
{
	struct departure *all = (struct departure *)b->data;
	size_t n = b->len / sizeof *all, kept = 0;

	if (n)
		qsort(all, n, sizeof *all, by_child);
	for (size_t i = 0; i < n; i++)
		if (kept == 0 || all[kept - 1].child != all[i].child)
			all[kept++] = all[i];
		else if (all[kept - 1].at < all[i].at)
			all[kept - 1].at = all[i].at;
	return kept;
}

/* Runs the actions that are known. They may add those of the next generation. */
static int run_actions(struct foreign *f, struct err *e)
{
	struct buf actions = f->actions, departures = f->departures;
	size_t departures_n = sort_departures(&departures);
	int code = 0;

	buf_init(&f->actions, BYTES_MAX);
	buf_init(&f->departures, BYTES_MAX);
	for (struct rd r = rd_of(buf_slice(&actions)), values; !code && rd_left(&r);) {
		size_t at = actions.len - rd_left(&r);
		struct note note = next_note(&r, &values);
		const struct departure *left =
			departures_n
				? bsearch(&(struct departure){.child = note.child}, departures.data,
					  departures_n, sizeof *left, by_child)
				: NULL;
		if (!left || left->at <= at)
			code = run_action(f, note, values, e);
	}
	buf_done(&actions);
	buf_done(&departures);
	return code;
}

static int run_notes(struct foreign *f, const struct buf *notes, struct err *e)
{
	int code = 0;

	for (struct rd r = rd_of(buf_slice(notes)), values; !code && rd_left(&r);) {
		struct note note = next_note(&r, &values);
		code = run_note(f, note, values, e);
	}
	return code;
}

static int run_checks(struct foreign *f, struct err *e)
{
	int code = run_notes(f, &f->checks, e);

	return code ? code : run_notes(f, &f->table_checks, e);
}

static void forget_checks(struct foreign *f)
{
	buf_clear(&f->checks);
	buf_clear(&f->table_checks);
}

/* May a later statement of the request repair a violation? */
static bool checks_late(const struct foreign *f)
{
	return f->run->deferred || f->run->ns->schema.deferrable;
}

static int complete(struct foreign *f, struct err *e)
{
	struct capture *k = &f->run->ns->capture;
	struct sql_effects tally = k->tally; /* it counts only the statement's own rows */
	int code = 0;

	while (!code && f->actions.len && !(code = capture_check(k, e)))
		code = run_actions(f, e);
	k->tally = tally;
	if (!code)
		code = capture_check(k, e);
	if (!code && f->defers && f->incomplete)
		code = violation(f, e);
	if (!code && (f->defers || (f->doubted && !checks_late(f))))
		code = run_checks(f, e);
	return code;
}

/* An error that is found here comes after SQLite has kept the statement's rows. That matters to
 * callers that go on: a script for each row, and run_hooks.reserve_insert(). */
static int save(struct foreign *f, struct err *e)
{
	int code = f->saved ? 0 : namespace_run(f->run->ns, SQL_STATEMENT, e);

	f->saved = !code;
	return code;
}

/* After an error other than ERR_SQL, the savepoint goes with the request's. */
static int release(struct foreign *f, int code, bool undoes, struct err *e)
{
	struct namespace *ns = f->run->ns;

	f->saved = false;
	if ((code && code != ERR_SQL) || sqlite3_get_autocommit(ns->connection.db))
		return code;
	int lost = undoes ? namespace_run(ns, SQL_STATEMENT_ROLLBACK_TO, e) : 0;
	if (!lost)
		lost = namespace_run(ns, SQL_STATEMENT_RELEASE, e);
	return lost ? lost : code;
}

static int write_and_complete(struct foreign *f, struct statement *st, run_step *step,
			      struct err *e)
{
	struct run *run = f->run;
	int code = run->each_row ? save(f, e) : 0;

	if (code)
		return code;
	struct attempt attempt = attempt_begin(f);
	code = step(run, st, e);
	if (may_be_wrongly_refused(f, code, st->inserts)) {
		sqlite3_reset(st->stmt);
		attempt_undo(f, &attempt);
		if (!run->each_row) /* a script's registers are not the statement's */
			local_forget_registers();
		if (!(code = save(f, e)) && !(code = set_deferral(f, true, e)))
			code = step(run, st, e);
	}
	bool written = !code;
	if (written && f->doubted)
		code = complete(f, e);
	variable_keep();
	if (f->saved) {
		sqlite3_reset(st->stmt);
		code = release(f, code, written && code, e);
	}
	int ended = f->defers ? set_deferral(f, false, code ? NULL : e) : 0;
	return code ? code : ended;
}

int foreign_write(struct run *run, struct statement *st, run_step *step, struct err *e)
{
	struct capture *k = &run->ns->capture;

	if (!applies(run))
		return step(run, st, e);
	/* Pending writes of full-text tables must not be rolled back with a first attempt. */
	int code = run_flush_virtual(run, e);
	if (code || (code = begin(run, e)))
		return code;
	struct foreign *f = k->foreign = run->foreign;
	k->foreign_note = note_change;
	k->mode = CAPTURE_ROWS;
	code = write_and_complete(f, st, step, e);
	k->foreign = NULL;
	buf_clear(&f->actions);
	buf_clear(&f->departures);
	if (!checks_late(f)) {
		forget_checks(f);
		f->collated = f->doubted = f->incomplete = false;
	}
	return code;
}

void foreign_schema_changed(struct foreign *f)
{
	if (!f)
		return;
	f->incomplete |= has_deferred_violation(f->run);
	forget_checks(f);
}

int foreign_end(struct run *run, int code, struct err *e)
{
	struct foreign *f = run->foreign;

	if (!f)
		return code;
	bool overrules = !code && run->deferred && f->collated && !f->incomplete &&
			 has_deferred_violation(run);
	if (!code && (f->doubted || overrules))
		code = run_checks(f, e);
	if (!code && overrules)
		code = set_deferral(f, false, e);
	buf_done(&f->checks);
	buf_done(&f->table_checks);
	buf_done(&f->actions);
	buf_done(&f->departures);
	free(f);
	run->foreign = NULL;
	return code;
}
