#include "agent/store/undo/undo_batch.h"

#include "agent/store/merge/resolve.h"
#include "agent/store/namespace/state.h"
#include "agent/store/run/read_only.h"
#include "agent/store/transaction/transact.h"
#include "agent/store/undo/row_writer.h"
#include "common/array.h"
#include "common/mysql/schema/table.h"

#define SWEEPS_MAX 4 /* passes that try each change alone, in alternating directions */
/* Tries of the remaining changes together, each without those that have failed. */
#define ROUNDS_MAX 16

struct batch_item {
	struct row_write write;
	bool owns_writer;
	enum { ITEM_OPEN, ITEM_AWAITS_INSERT, ITEM_MADE, ITEM_LEFT_OUT } state;
	char *reason; /* of its last failure */
};

struct undo_batch {
	struct resolver resolver;
	struct namespace *ns;
	struct batch_item *items;
	size_t items_n, open_n;
	struct capture_mark mark;
};

static int no_memory(struct err *e)
{
	return err_set(e, ERR_NOMEM, "no memory for an undo");
}

static int find_writer(struct undo_batch *b, struct batch_item *it, struct err *e)
{
	struct slice table = it->write.change.table;
	struct target *s;

	for (size_t i = (size_t)(it - b->items); i-- > 0;) {
		if (slice_eq(b->items[i].write.change.table, table)) {
			it->write.writer = b->items[i].write.writer;
			return 0;
		}
	}
	if (targets_find(&b->resolver.targets, table, &s, e))
		return e->code;
	if (!s || s->refusal || slice_begins_nocase(table, "drover_") ||
	    slice_begins_nocase(table, "sqlite_"))
		return err_set(e, ERR_REFUSED, "changes of table %.*s cannot be undone: %s",
			       (int)table.n, (const char *)table.p,
			       s && s->refusal ? s->refusal : "there is no such table");
	it->owns_writer = true;
	int code = target_load_links(&b->resolver.targets, s, e);
	return code ? code : row_writer_new(&it->write.writer, s, e);
}

static int decode(struct undo_batch *b, struct slice changes, struct err *e)
{
	int code = 0;

	for (struct rd r = rd_of(changes); rd_left(&r) && !code;) {
		if (!ARRAY_GROW(b->items, b->items_n))
			return no_memory(e);
		struct batch_item *it = &b->items[b->items_n++];
		*it = (struct batch_item){0};
		buf_init(&it->write.before, SIZE_MAX);
		buf_init(&it->write.after, SIZE_MAX);
		code = b->items_n <= UNDO_CHANGES_MAX && undo_change_get(&r, &it->write.change)
			       ? find_writer(b, it, e)
			       : err_set(e, ERR_INVALID, "the undo request is malformed");
	}
	b->open_n = b->items_n;
	return code;
}

static int begin_attempt(struct undo_batch *b, struct err *e)
{
	b->mark = capture_mark(&b->ns->capture);
	return namespace_run(b->ns, SQL_MERGE, e);
}

static int end_attempt(struct undo_batch *b, bool keeps, struct err *e)
{
	if (!keeps)
		capture_cut(&b->ns->capture, b->mark);
	int code = keeps ? 0 : namespace_run(b->ns, SQL_MERGE_ROLLBACK_TO, e);
	return code ? code : namespace_run(b->ns, SQL_MERGE_RELEASE, e);
}

/* Returns 1 if `code` concerns only this change, and otherwise `code`. */
static int note_failure(struct batch_item *it, int code, struct err *e)
{
	if (code != ERR_SQL)
		return code;
	/* SQLite names the column that holds a key's expression, which users never see. */
	bool is_internal = e->detail.reason == REASON_DUPLICATE &&
			   strstr(e->detail.object, "." MY_HIDDEN_PREFIX);
	free(it->reason);
	it->reason =
		strdup(is_internal ? "another row has its value in a unique key on an expression"
				   : e->text);
	return it->reason ? 1 : no_memory(e);
}

static int try_alone(struct undo_batch *b, struct batch_item *it, struct err *e)
{
	int code = begin_attempt(b, e);

	if (code)
		return code;
	if (!(code = row_write_apply(&it->write, e)))
		code = row_write_check(&it->write, e);
	if (!code) {
		it->state = ITEM_MADE;
		b->open_n--;
	}
	return note_failure(it, code, e) < 0 ? e->code : end_attempt(b, !code, e);
}

static int sweep(struct undo_batch *b, struct err *e)
{
	size_t before = 0;
	int code = 0;

	for (int n = 0; n < SWEEPS_MAX && b->open_n != before; n++) {
		before = b->open_n;
		for (size_t i = 0; i < b->items_n && !code; i++) {
			struct batch_item *it = &b->items[n % 2 ? b->items_n - 1 - i : i];
			if (it->state == ITEM_OPEN)
				code = try_alone(b, it, e);
		}
	}
	return code;
}

/* SQLite checks unique keys immediately. So if a row's new key is still in use, the row is deleted
 * now and inserted again after the other changes. */
static int write_or_step_aside(struct undo_batch *b, struct batch_item *it, struct err *e)
{
	struct capture_mark mark = capture_mark(&b->ns->capture);
	int code = namespace_run(b->ns, SQL_PROBE, e);

	if (!code)
		code = row_write_apply(&it->write, e);
	if (code == ERR_SQL && e->detail.reason == REASON_DUPLICATE) {
		capture_cut(&b->ns->capture, mark);
		it->state = ITEM_AWAITS_INSERT;
		if (!(code = namespace_run(b->ns, SQL_PROBE_ROLLBACK_TO, e)))
			code = row_write_delete(&it->write, e);
	}
	if (code && code != ERR_SQL)
		return code;
	return namespace_run(b->ns, SQL_PROBE_RELEASE, e) ? e->code : code;
}

static int insert_again(struct undo_batch *b, struct batch_item *it, struct err *e)
{
	bool awaits = it->state == ITEM_AWAITS_INSERT;

	(void)b;
	it->state = ITEM_OPEN;
	return awaits ? row_write_insert(&it->write, e) : 0;
}

static int check(struct undo_batch *b, struct batch_item *it, struct err *e)
{
	(void)b;
	return row_write_check(&it->write, e);
}

typedef int phase(struct undo_batch *b, struct batch_item *it, struct err *e);

static int run_phase(struct undo_batch *b, phase *run, struct err *e)
{
	for (size_t i = 0; i < b->items_n; i++) {
		struct batch_item *it = &b->items[i];
		int failed = it->state < ITEM_MADE ? note_failure(it, run(b, it, e), e) : 0;
		if (failed < 0)
			return failed;
		if (failed) {
			it->state = ITEM_LEFT_OUT;
			b->open_n--;
			b->ns->capture.failed = 0; /* the round is rolled back */
		}
	}
	return 0;
}

static int try_together(struct undo_batch *b, struct err *e)
{
	size_t before = b->open_n;
	int code;

	if ((code = begin_attempt(b, e)) || (code = run_phase(b, write_or_step_aside, e)) ||
	    (code = run_phase(b, insert_again, e)) ||
	    (b->open_n == before && (code = run_phase(b, check, e))))
		return code;
	if (b->open_n != before)
		return end_attempt(b, false, e);
	for (size_t i = 0; i < b->items_n; i++)
		if (b->items[i].state == ITEM_OPEN)
			b->items[i].state = ITEM_MADE;
	b->open_n = 0;
	return end_attempt(b, true, e);
}

static void put_result(const struct undo_batch *b, struct run *run)
{
	struct sql_rows_writer w;
	size_t n = 0;

	sql_rows_begin(&w, &run->r->results, 2);
	sql_rows_column(&w, "change", NULL);
	sql_rows_column(&w, "reason", NULL);
	for (size_t i = 0; i < b->items_n; i++) {
		if (b->items[i].state == ITEM_MADE)
			continue;
		struct value number = value_int((int64_t)i);
		struct value reason = value_text(slice_str(b->items[i].reason));
		value_put(w.b, &number);
		value_put(w.b, &reason);
		n++;
	}
	sql_rows_end(&w, n, false);
	run->r->results_n++;
	run->changes = (int64_t)(b->items_n - n);
}

static int run_changes(struct run *run, struct slice changes, struct err *e)
{
	struct undo_batch b = {.ns = run->ns};
	int code;

	resolver_init(&b.resolver, run);
	if (!(code = run_write_ready(run, e)) && !(code = decode(&b, changes, e)) &&
	    !(code = resolver_begin(&b.resolver, e)))
		code = sweep(&b, e);
	for (int n = 0; n < ROUNDS_MAX && b.open_n > 1 && !code; n++)
		code = try_together(&b, e);
	if (!code)
		put_result(&b, run);
	for (size_t i = 0; i < b.items_n; i++) {
		struct batch_item *it = &b.items[i];
		row_writer_free(it->owns_writer ? it->write.writer : NULL);
		buf_done(&it->write.before);
		buf_done(&it->write.after);
		free(it->reason);
	}
	free(b.items);
	return resolver_done(&b.resolver, code, e);
}

static int admit(const struct run *run, struct value namespace, struct value changes, struct err *e)
{
	const struct sql_request *q = run->r->sql;

	if (!run->transaction || run->transaction->rows || q->flags & SQL_BRIEF ||
	    namespace.type != VALUE_INT || changes.type != VALUE_BLOB)
		return err_set(e, ERR_INVALID, "the undo request is malformed");
	if ((uint64_t) namespace.i != run->ns->id)
		return err_set(e, ERR_REFUSED, "the database was dropped and created again");
	if (run->ns->schema.files)
		return err_because(
			e, ERR_REFUSED, REASON_FILE_SYSTEM, NULL,
			"changes of a file system cannot be undone; use 'drover restore'");
	return run->r->read_only ? read_only_refuse(q->namespace, e) : 0;
}

int undo_batch_run(struct run *run, const struct sql_statement *q, struct err *e)
{
	struct rd params = q->params;
	struct value namespace = value_get(&params);
	struct value changes = value_get(&params);
	int code = admit(run, namespace, changes, e);

	if (code)
		return code;
	connection_limit(run->c, 0); /* it cannot be offloaded */
	/* If COMMIT applies the rows again, triggers and foreign keys must be off then too. */
	run->transaction->related = true;
	/* Two runs that insert the same rows without a key would have no other lock in common. */
	if (changes.s.n)
		write_set_add(run->ns->capture.write_set, WRITE_SET_ROW, table_hash(UNDO_STATEMENT),
			      table_hash("undo batch"));
	run->c->internal = true;
	code = run_changes(run, changes.s, e);
	run->c->internal = false;
	return code;
}
