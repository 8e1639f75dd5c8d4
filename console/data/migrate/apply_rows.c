#include "console/data/migrate/apply_rows.h"

#include "common/array.h"
#include "common/clock.h"
#include "common/mysql/collation.h"
#include "console/data/migrate/apply.h"
#include "console/data/migrate/dictionary.h"

#include <inttypes.h>

#define SCRIPT_BYTES (256u << 10)
#define SCRIPT_STATEMENTS 256
#define BATCH_MS 1000 /* then the target commits at the next end of a source transaction */
#define KEPT_BYTES (8u << 20)
#define KEY_BYTES 80 /* in a message */

enum queued_kind { QUEUED_NOTHING, QUEUED_INSERT, QUEUED_BY_KEY, QUEUED_SAVEPOINT, QUEUED_COMMIT };

struct queued_change {
	enum queued_kind kind;
	uint32_t at; /* in the queue's text: a name, or a key and SQL */
	uint64_t databases;
	union {
		struct source_position position;
		struct {
			const struct relation *relation;
			uint64_t part;
			uint32_t text_bytes; /* after the key */
			uint8_t key_bytes;
			bool lax, checks_foreign_keys;
		};
	};
};

int destination_open(struct destination *d, const struct migration *m, size_t database,
		     struct err *e)
{
	/* A cascade can take longer than the cluster allows by default. */
	const char *own = migration_exports(m) ? DICTIONARY_GUARD " = 1, completion_type = 0"
					       : "max_statement_time = 600";
	struct bookmark b;

	*d = (struct destination){.m = m, .name = m->databases[database]};
	if (remote_open(&d->remote, m->target, d->name, e) ||
	    remote_run(&d->remote, e, "SET foreign_key_checks = 0, %s", own) ||
	    bookmark_read(&d->remote, d->name, &b, e))
		return e->code;
	d->stored = d->applied = b.applied;
	/* Not for an export: a server that logs statements rejects writes at READ COMMITTED. */
	if (migration_exports(m))
		return 0;
	return remote_run(&d->remote, e, "SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED");
}

static int put_bookmark(struct destination *d, const struct applied_position *applied,
			struct err *e)
{
	struct buf sql;

	buf_init(&sql, SCRIPT_BYTES);
	bookmark_put_applied(d->m->token, applied, &sql);
	int rc = remote_script(&d->remote, slice_str(buf_str(&sql)), NULL, NULL, e);

	buf_done(&sql);
	if (rc == 0 && d->remote.changes != 1)
		return err_set(e, ERR_CONFLICT, "another command has taken over %s", d->name);
	d->stored_ms = clock_mono_ms();
	return rc;
}

int destination_store(struct destination *d, struct err *e)
{
	if (put_bookmark(d, &d->applied, e))
		return e->code;
	d->stored = d->applied;
	return 0;
}

/* --- queueing --- */

void row_queue_init(struct row_queue *q)
{
	*q = (struct row_queue){0};
	buf_init(&q->text, APPLY_ATOMIC_BYTES + REMOTE_SQL_BYTES_MAX);
}

void row_queue_done(struct row_queue *q)
{
	free(q->all);
	buf_done(&q->text);
}

static struct slice text_of(const struct row_queue *q, const struct queued_change *c)
{
	return slice_of(q->text.data + c->at + c->key_bytes, c->text_bytes);
}

static uint8_t put_key(const struct relation *t, const struct slice *row, struct buf *b)
{
	size_t start = b->len, n = t->key_n ? t->key_n : t->columns_n;

	for (size_t k = 0; k < n && b->len - start < KEY_BYTES; k++) {
		size_t i = t->key_n ? t->key[k] : k;
		struct slice value = row[i].p ? row[i] : slice_str("NULL");
		value.n = value.n < KEY_BYTES ? value.n : KEY_BYTES;
		buf_put_text(b, k ? ", " : "");
		if (row[i].p && t->columns[i].form == FORM_BYTES)
			buf_put_hex(b, value);
		else
			buf_append(b, value.p, value.n);
	}
	return (uint8_t)(b->len - start);
}

/* Assigns what has changed, and what ON UPDATE might change. false: there is no such column. */
static bool put_update(const struct source_change *c, struct buf *b)
{
	const struct relation *t = c->relation;
	size_t n = 0;

	remote_format(b, "UPDATE %N SET ", t->name);
	for (size_t i = 0; i < t->columns_n; i++) {
		const struct relation_column *column = &t->columns[i];
		bool same =
			!c->before[i].p == !c->after[i].p && slice_eq(c->before[i], c->after[i]);
		if (column->generated || (same && strcmp(column->type, "timestamp") != 0 &&
					  strcmp(column->type, "datetime") != 0))
			continue;
		remote_format(b, n++ ? ",%N=" : "%N=", column->name);
		relation_put_value(column, c->after[i], b);
	}
	return n > 0;
}

static enum queued_kind put_change(const struct source_change *c, struct buf *b)
{
	if (!c->before) {
		relation_put_row(c->relation, c->after, b);
		return QUEUED_INSERT;
	}
	if (!c->after)
		remote_format(b, "DELETE FROM %N", c->relation->name);
	else if (!put_update(c, b))
		return QUEUED_NOTHING;
	buf_put_text(b, " WHERE ");
	relation_put_match(c->relation, c->before, b);
	buf_put_text(b, c->relation->key_n ? "" : " LIMIT 1");
	return QUEUED_BY_KEY;
}

int row_queue_add(struct row_queue *q, const struct source_change *c, uint64_t part, struct err *e)
{
	struct queued_change added = {.at = (uint32_t)q->text.len};

	if (c->kind == SOURCE_COMMIT) {
		added.kind = QUEUED_COMMIT;
		added.databases = c->databases;
		added.position = c->position;
		q->ended_n = q->n + 1;
	} else if (c->kind == SOURCE_SAVEPOINT) {
		added.kind = QUEUED_SAVEPOINT;
		added.text_bytes = (uint32_t)c->sql.n;
		buf_append(&q->text, c->sql.p, c->sql.n);
	} else {
		const struct relation *t = added.relation = c->relation;
		added.databases = UINT64_C(1) << c->database;
		added.part = part;
		added.checks_foreign_keys = c->checks_foreign_keys;
		added.lax = (c->after && relation_needs_lax_mode(t, c->after)) ||
			    (c->before && relation_needs_lax_mode(t, c->before));
		added.key_bytes = put_key(t, c->before ? c->before : c->after, &q->text);
		added.kind = put_change(c, &q->text);
		added.text_bytes = (uint32_t)q->text.len - added.at - added.key_bytes;
	}
	if (!buf_ok(&q->text) || !ARRAY_GROW(q->all, q->n))
		return err_set(e, ERR_LIMIT, "a row is too large for the command's memory");
	q->all[q->n++] = added;
	return 0;
}

bool row_queue_roll_back(struct row_queue *q, struct slice savepoint)
{
	size_t n = savepoint.n ? q->n : q->ended_n;

	while (n > q->ended_n && !(q->all[n - 1].kind == QUEUED_SAVEPOINT &&
				   my_name_eq(text_of(q, &q->all[n - 1]), savepoint)))
		n--;
	if (savepoint.n && n == q->ended_n)
		return false;
	if (n < q->n)
		buf_cut(&q->text, q->all[n].at);
	q->n = n;
	return true;
}

void row_queue_forget_savepoints(struct row_queue *q)
{
	for (size_t i = q->ended_n; i < q->n; i++) {
		if (q->all[i].kind == QUEUED_SAVEPOINT)
			q->all[i].kind = QUEUED_NOTHING;
	}
}

/* --- writing --- */

struct row_writer {
	const struct row_queue *q;
	struct destination *d;
	bool singly; /* each row has its own statement, so that an error names it */
	struct applied_position applied; /* after the script */
	uint64_t began_ms;		 /* 0: no transaction is open */
	struct buf script;
	/* The first row of each statement, or NULL. A row adds at most three statements. */
	const struct queued_change *rows[SCRIPT_STATEMENTS + 3];
	size_t statements_n, done_n;
	const struct queued_change *missing;
};

static int refuse_row(const struct row_writer *w, const struct queued_change *c, struct err *e)
{
	e->code = ERR_REFUSED;
	return err_wrap(e, "cannot apply the transaction after %s to the row (%.*s) of %s.%s",
			bookmark_position_text(w->applied.position).text, c->key_bytes,
			(const char *)w->q->text.data + c->at, w->d->name, c->relation->name);
}

static void check_count(void *ctx, uint64_t changes)
{
	struct row_writer *w = ctx;
	const struct queued_change *c = w->done_n < w->statements_n ? w->rows[w->done_n++] : NULL;

	if (c && c->kind == QUEUED_BY_KEY && changes != 1 && !w->missing)
		w->missing = c;
}

static int send_script(struct row_writer *w, struct err *e)
{
	struct remote *r = &w->d->remote;
	size_t n = w->statements_n;

	if (n == 0)
		return 0;
	if (!buf_ok(&w->script) || w->script.len + 1 >= r->link.packet_bytes) {
		err_set(e, ERR_LIMIT,
			"its statement exceeds max_allowed_packet of %s (%" PRIu64 ")",
			r->side->name, r->link.packet_bytes);
		return refuse_row(w, w->rows[n - 1], e);
	}
	int rc = remote_script(r, buf_slice(&w->script), check_count, w, e);
	const struct queued_change *failed = w->done_n < n ? w->rows[w->done_n] : NULL;

	buf_clear(&w->script);
	w->statements_n = w->done_n = 0;
	if (rc && (remote_may_retry(e) || !failed))
		return rc;
	if (w->missing || rc == ERR_EXISTS)
		err_set(e, ERR_REFUSED,
			"%s %s, so the sides differ; repair that, or copy again with --restart",
			r->side->name,
			w->missing ? "has no such row" : "already has one of its unique values");
	return w->missing || rc ? refuse_row(w, w->missing ? w->missing : failed, e) : 0;
}

static struct buf *begin_statement(struct row_writer *w, const struct queued_change *row)
{
	buf_put_text(&w->script, w->statements_n ? ";" : "");
	w->rows[w->statements_n++] = row;
	return &w->script;
}

static int commit(struct row_writer *w, struct err *e)
{
	struct destination *d = w->d;

	if (w->began_ms) {
		if (send_script(w, e) || put_bookmark(d, &w->applied, e) ||
		    remote_run(&d->remote, e, "COMMIT"))
			return e->code;
		d->stored = w->applied;
	}
	d->applied = w->applied;
	w->began_ms = 0;
	return 0;
}

static int write_row(struct row_writer *w, const struct queued_change *c, struct err *e)
{
	struct destination *d = w->d;
	size_t bytes = w->script.len + c->text_bytes;

	if ((w->statements_n >= SCRIPT_STATEMENTS || bytes > SCRIPT_BYTES ||
	     bytes > d->remote.link.packet_bytes / 2) &&
	    send_script(w, e))
		return e->code;
	bool begins = !w->began_ms;
	/* A row-by-row retry always repeats the SET, which the failed script may not have
	 * reached. */
	if ((begins && w->singly) || c->lax != d->lax ||
	    c->checks_foreign_keys != d->checks_foreign_keys)
		remote_format(begin_statement(w, NULL),
			      "SET foreign_key_checks = %U, sql_mode = %Q",
			      (uint64_t)c->checks_foreign_keys,
			      c->lax ? REMOTE_LAX_MODE : REMOTE_SQL_MODE);
	d->lax = c->lax;
	d->checks_foreign_keys = c->checks_foreign_keys;
	if (begins) {
		buf_put_text(begin_statement(w, NULL), "BEGIN");
		w->began_ms = clock_mono_ms();
	}
	const struct queued_change *last = w->statements_n ? w->rows[w->statements_n - 1] : NULL;

	if (c->kind != QUEUED_INSERT)
		begin_statement(w, c);
	else if (!w->singly && last && last->kind == QUEUED_INSERT && last->relation == c->relation)
		buf_put_text(&w->script, ",");
	else
		relation_put_insert(c->relation, begin_statement(w, c));
	buf_append(&w->script, text_of(w->q, c).p, c->text_bytes);
	w->applied.parts = c->part;
	return 0;
}

/* Writes a database's changes from *next to `end`, and moves *next past those that it commits. */
static int write_database(struct row_writer *w, size_t database, size_t *next, size_t end,
			  struct err *e)
{
	for (size_t i = *next; i < end; i++) {
		const struct queued_change *c = &w->q->all[i];
		uint64_t limit_ms = c->kind == QUEUED_COMMIT ? BATCH_MS : APPLY_ATOMIC_MS;
		if (!(c->databases >> database & 1) || c->kind == QUEUED_NOTHING)
			continue;
		if (c->kind == QUEUED_COMMIT && w->singly && send_script(w, e))
			return e->code;
		if (c->kind == QUEUED_COMMIT)
			w->applied = (struct applied_position){.position = c->position};
		else if (write_row(w, c, e))
			return e->code;
		if (w->began_ms && clock_mono_ms() - w->began_ms > limit_ms) {
			if (commit(w, e))
				return e->code;
			*next = i + 1;
		}
	}
	if (commit(w, e))
		return e->code;
	*next = end > *next ? end : *next;
	return 0;
}

static int write_all(const struct row_queue *q, struct destination *all, size_t *next, size_t end,
		     bool singly, struct err *e)
{
	int rc = 0;

	for (size_t i = 0; i < all->m->databases_n && rc == 0; i++) {
		struct row_writer w = {
			.q = q, .d = &all[i], .singly = singly, .applied = all[i].applied};
		buf_init(&w.script, REMOTE_SQL_BYTES_MAX);
		rc = write_database(&w, i, &next[i], end, e);
		buf_done(&w.script);
		if (rc == ERR_REFUSED && remote_run(&all[i].remote, e, "ROLLBACK"))
			rc = e->code = ERR_CLOSED;
	}
	return rc;
}

static void remove_first(struct row_queue *q, size_t n)
{
	q->n -= n;
	q->ended_n = 0;
	if (q->n == 0) {
		buf_trim(&q->text, KEPT_BYTES);
	} else if (n > 0) {
		uint32_t bytes = q->all[n].at;
		memmove(q->all, q->all + n, q->n * sizeof *q->all);
		for (size_t i = 0; i < q->n; i++)
			q->all[i].at -= bytes;
		q->text.len -= bytes;
		if (bytes)
			memmove(q->text.data, q->text.data + bytes, q->text.len);
	}
}

int row_queue_write(struct row_queue *q, size_t n, struct destination *all, uint64_t *rows,
		    struct err *e)
{
	size_t next[MIGRATION_DATABASES_MAX] = {0};
	int rc = write_all(q, all, next, n, false, e);

	if (rc && rc != ERR_REFUSED)
		return rc;
	for (size_t i = 0; i < n; i++) {
		enum queued_kind kind = q->all[i].kind;
		/* A batch that was refused is written again, one transaction at a time. */
		if (rc && (kind == QUEUED_COMMIT || i + 1 == n) &&
		    write_all(q, all, next, i + 1, true, e))
			return e->code;
		*rows += kind == QUEUED_INSERT || kind == QUEUED_BY_KEY;
	}
	remove_first(q, n);
	return 0;
}
