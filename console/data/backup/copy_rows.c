#include "console/data/backup/copy_rows.h"

#include "console/data/backup/copy_rows_rules.h"
#include "console/data/backup/sender.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define WINDOW 4
#define TIMEOUT_MS 60000
#define SQL_BYTES_MAX (4u << 20)
#define TELL_ROWS 1000

static void tell(const struct copy_rows *m, const char *what, const char *name, uint64_t rows)
{
	if (m->o.on_progress)
		m->o.on_progress(m->o.ctx, what, name, rows);
}

static int count_row(void *ctx, struct copy_rows_table *t, enum copy_rows_state state,
		     struct slice row, struct err *e)
{
	const struct copy_rows *m = ctx;

	(void)e;
	t->rows++;
	t->missing += state == COPY_ROWS_MISSING;
	t->different += state == COPY_ROWS_DIFFERENT;
	if (state == COPY_ROWS_MISSING || (state == COPY_ROWS_DIFFERENT && m->o.overwrite))
		t->bytes += row.n + t->filled_values.len;
	if (t->rows % TELL_ROWS == 0)
		tell(m, "comparing rows of", t->name, t->rows);
	return 0;
}

int copy_rows_compare(struct copy_rows *m, struct err *e)
{
	int rc = 0;

	for (size_t i = 0; i < m->tables_n && !rc; i++) {
		struct copy_rows_table *t = &m->tables[i];
		t->rows = t->missing = t->different = t->bytes = 0;
		tell(m, "comparing", t->name, 0);
		rc = copy_rows_look(m, t, count_row, m, e);
	}
	return rc;
}

struct writing {
	struct copy_rows *m;
	struct sender *sender;
	bool once;
	struct buf insert, update; /* for the current table */
	struct unique_values *unique;
	struct value *values;
	uint64_t rows;
};

/* Appends "?3 IS NULL OR EXISTS(SELECT 1 FROM parent WHERE id=?3)", which is false for a row whose
 * referenced row is missing. */
static void put_reference(struct buf *b, const struct copy_rows_table *t,
			  const struct copy_rows_reference *r)
{
	bool own = strcasecmp(r->parent, t->name) == 0;

	for (size_t i = 0; i < r->from.n; i++) {
		if (texts_find(&t->columns, r->from.at[i]) == t->columns.n)
			return;
		own = own && texts_find(&t->columns, r->to.at[i]) < t->columns.n;
	}
	buf_printf(b, " AND (");
	for (size_t i = 0; i < r->from.n; i++)
		buf_printf(b, "?%zu IS NULL OR ", texts_find(&t->columns, r->from.at[i]) + 1);
	if (own) {
		for (size_t i = 0; i < r->from.n; i++)
			buf_printf(b, "%s?%zu IS ?%zu", i ? " AND " : "",
				   texts_find(&t->columns, r->from.at[i]) + 1,
				   texts_find(&t->columns, r->to.at[i]) + 1);
		buf_printf(b, " OR ");
	}
	buf_printf(b, "EXISTS(SELECT 1 FROM ");
	db_quote(b, r->parent);
	for (size_t i = 0; i < r->from.n; i++) {
		buf_printf(b, i ? " AND " : " WHERE ");
		db_quote(b, r->to.at[i]);
		buf_printf(b, "=?%zu", texts_find(&t->columns, r->from.at[i]) + 1);
	}
	buf_printf(b, "))");
}

/* Within one transaction, rows that form a cycle may refer to one another, because foreign keys are
 * checked at its end. */
static void put_references(struct buf *b, const struct copy_rows_table *t, bool once)
{
	for (size_t i = 0; i < t->references_n; i++) {
		if (!once || !t->references[i].cyclic)
			put_reference(b, t, &t->references[i]);
	}
}

static void put_statements(struct writing *w, const struct copy_rows_table *t)
{
	buf_clear(&w->insert);
	buf_printf(&w->insert, "INSERT INTO ");
	db_quote(&w->insert, t->name);
	for (size_t i = 0; i < t->columns.n; i++) {
		buf_printf(&w->insert, i ? "," : "(");
		db_quote(&w->insert, t->columns.at[i]);
	}
	for (size_t i = 0; i < t->filled.n; i++) {
		buf_printf(&w->insert, ",");
		db_quote(&w->insert, t->filled.at[i]);
	}
	buf_printf(&w->insert, ") SELECT ");
	for (size_t i = 0; i < t->columns.n + t->filled.n; i++)
		buf_printf(&w->insert, i ? ",?%zu" : "?%zu", i + 1);
	buf_printf(&w->insert, " WHERE true");
	put_references(&w->insert, t, w->once);
	buf_printf(&w->insert, " ON CONFLICT DO NOTHING");

	buf_clear(&w->update);
	buf_printf(&w->update, "UPDATE OR IGNORE ");
	db_quote(&w->update, t->name);
	for (size_t i = 0; i < t->columns.n; i++) {
		buf_printf(&w->update, i ? "," : " SET ");
		db_quote(&w->update, t->columns.at[i]);
		buf_printf(&w->update, "=?%zu", i + 1);
	}
	buf_printf(&w->update, " WHERE true");
	for (size_t i = 0; i < t->keys_n; i++) {
		buf_printf(&w->update, " AND ");
		db_quote(&w->update, t->columns.at[t->keys[i]]);
		buf_printf(&w->update, " IS ?%zu", t->keys[i] + 1);
	}
	put_references(&w->update, t, w->once);
}

static int write_row(void *ctx, struct copy_rows_table *t, enum copy_rows_state state,
		     struct slice row, struct err *e)
{
	struct writing *w = ctx;
	struct rd rd = rd_of(row);

	if (state == COPY_ROWS_SAME || (state == COPY_ROWS_DIFFERENT && !w->m->o.overwrite))
		return 0;
	int claimed = unique_values_claim(w->unique, row, e);
	if (claimed <= 0)
		return claimed;
	for (size_t i = 0; i < t->columns.n; i++)
		w->values[i] = value_get(&rd);
	if (++w->rows % TELL_ROWS == 0)
		tell(w->m, "rows restored to", t->name, w->rows);
	if (state == COPY_ROWS_DIFFERENT)
		return sender_add(w->sender, buf_slice(&w->update), w->values,
				  (uint32_t)t->columns.n, e);
	return sender_add(w->sender, buf_slice(&w->insert), w->values,
			  (uint32_t)(t->columns.n + t->filled.n), e);
}

/* Statement texts, which must stay valid until everything has been written. */
struct request_frame {
	struct texts before, after;
};

static int put_text(struct texts *t, const char *verb, const char *name, struct err *e)
{
	struct buf b;

	buf_init(&b, SQL_BYTES_MAX);
	buf_printf(&b, "%s", verb);
	if (name)
		db_quote(&b, name);
	int rc = texts_add(t, buf_str(&b), b.len, e);
	buf_done(&b);
	return rc;
}

/* Restores the AUTOINCREMENT counter of a dropped table, because it may be higher than the ids of
 * its rows. */
static int put_sequence(const struct copy_rows *m, const struct copy_rows_table *t,
			struct request_frame *f, struct err *e)
{
	char *text, *name = sqlite3_mprintf("%Q", t->name);
	int64_t there = 0, seq = -1;
	int rc = name ? db_int(m->o.db,
			       "SELECT count(*) FROM sqlite_schema WHERE name = 'sqlite_sequence'",
			       &there, e)
		      : err_set(e, ERR_NOMEM, "no memory");

	if (!rc && there) {
		text = sqlite3_mprintf("SELECT seq FROM sqlite_sequence WHERE name = %s", name);
		rc = text ? db_int(m->o.db, text, &seq, e) : err_set(e, ERR_NOMEM, "no memory");
		sqlite3_free(text);
	}
	if (!rc && seq >= 0) {
		text = sqlite3_mprintf("INSERT INTO sqlite_sequence(name, seq) VALUES(%s, %lld)",
				       name, (long long)seq);
		rc = text ? put_text(&f->before, text, NULL, e)
			  : err_set(e, ERR_NOMEM, "no memory");
		sqlite3_free(text);
	}
	sqlite3_free(name);
	return rc;
}

/* Makes the statements before and after a table's rows: they create a dropped table, and drop and
 * recreate triggers. */
static int frame_table(const struct copy_rows *m, const struct copy_rows_table *t,
		       struct request_frame *f, struct err *e)
{
	bool off = t->is_gone || !m->o.run_triggers, counters = false;
	int rc = 0;

	for (size_t i = 0; t->is_gone && i < t->makes.n && !rc; i++)
		rc = put_text(&f->before, t->makes.at[i], NULL, e);
	for (size_t i = 0; !t->is_gone && off && i < t->triggers.n && !rc; i++)
		rc = put_text(&f->before, "DROP TRIGGER ", t->trigger_names.at[i], e);
	for (size_t i = 0; t->is_gone && i < t->triggers.n; i++)
		counters |= layout_needs_counters(t->triggers.at[i]);
	for (size_t i = 0; counters && i < LAYOUT_MAKE_COUNTERS_N && !rc; i++)
		rc = put_text(&f->before, layout_make_counters[i], NULL, e);
	if (!rc && t->is_gone)
		rc = put_sequence(m, t, f, e);
	for (size_t i = 0; off && i < t->triggers.n && !rc; i++)
		rc = put_text(&f->after, t->triggers.at[i], NULL, e);
	return rc;
}

static void frame_done(struct request_frame *f)
{
	texts_done(&f->before);
	texts_done(&f->after);
}

static bool is_needed(const struct copy_rows *m, const struct copy_rows_table *t)
{
	return t->is_gone || t->missing || (m->o.overwrite && t->different);
}

static int write_table(struct writing *w, struct copy_rows_table *t, struct err *e)
{
	struct value *values =
		realloc(w->values, (t->columns.n + t->filled.n + 1) * sizeof *values);
	struct rd filled = rd_of(buf_slice(&t->filled_values));

	if (!values)
		return err_set(e, ERR_NOMEM, "no memory to write table %s", t->name);
	for (size_t i = 0; i < t->filled.n; i++)
		values[t->columns.n + i] = value_get(&filled);
	w->values = values;
	w->rows = 0;
	put_statements(w, t);
	int rc = buf_ok(&w->insert) && buf_ok(&w->update)
			 ? unique_values_new(&w->unique, w->m, t, e)
			 : err_set(e, ERR_NOMEM, "no memory to write table %s", t->name);
	if (rc)
		return rc;
	rc = copy_rows_look(w->m, t, write_row, w, e);
	unique_values_free(w->unique);
	return rc;
}

static int add_texts(struct sender *s, const struct texts *t, struct err *e)
{
	int rc = 0;

	for (size_t i = 0; i < t->n && !rc; i++)
		rc = sender_add(s, slice_str(t->at[i]), NULL, 0, e);
	return rc;
}

/* Writes everything in one request. The statement texts of all tables must stay valid until it is
 * sent. */
static int write_once(struct writing *w, struct err *e)
{
	static const char defer[] = "PRAGMA defer_foreign_keys = ON";
	struct copy_rows *m = w->m;
	struct buf *texts = calloc(2 * m->tables_n + 1, sizeof *texts);
	struct request_frame f = {0};
	int rc = texts ? 0 : err_set(e, ERR_NOMEM, "no memory to write");

	for (size_t i = 0; i < m->tables_n && !rc; i++) {
		if (is_needed(m, &m->tables[i]))
			rc = frame_table(m, &m->tables[i], &f, e);
	}
	sender_hold(w->sender);
	if (!rc)
		rc = sender_add(w->sender, slice_str(defer), NULL, 0, e);
	if (!rc)
		rc = add_texts(w->sender, &f.before, e);
	for (size_t i = 0; i < m->tables_n && !rc; i++) {
		if (!is_needed(m, &m->tables[i]))
			continue;
		rc = write_table(w, &m->tables[i], e);
		texts[2 * i] = w->insert;
		texts[2 * i + 1] = w->update;
		buf_init(&w->insert, SQL_BYTES_MAX);
		buf_init(&w->update, SQL_BYTES_MAX);
	}
	if (!rc)
		rc = add_texts(w->sender, &f.after, e);
	if (!rc)
		rc = sender_release(w->sender, e);
	if (!rc)
		rc = sender_finish(w->sender, e);
	for (size_t i = 0; texts && i < 2 * m->tables_n; i++)
		buf_done(&texts[i]);
	free(texts);
	frame_done(&f);
	return rc;
}

static int run(struct sender *s, const struct texts *t, struct err *e)
{
	return t->n ? sender_run(s, (const char *const *)t->at, t->n, e) : 0;
}

/* Creates the table with its indexes and triggers in one request, so that an interruption leaves a
 * complete table. */
static int make_table(struct writing *w, struct copy_rows_table *t, struct err *e)
{
	struct request_frame f = {0};
	int rc = frame_table(w->m, t, &f, e);

	if (!rc)
		rc = run(w->sender, &f.before, e);
	if (!rc)
		rc = run(w->sender, &f.after, e);
	frame_done(&f);
	t->is_gone = t->is_gone && rc;
	return rc;
}

/* Writes a table in several requests. Each of them drops the triggers and creates them again. */
static int write_parts(struct writing *w, struct copy_rows_table *t, struct err *e)
{
	struct request_frame f = {0};
	int rc = t->is_gone ? make_table(w, t, e) : 0;

	if (!rc)
		rc = frame_table(w->m, t, &f, e);
	const struct sender_frame around = {
		.before = (const char *const *)f.before.at,
		.before_n = f.before.n,
		.after = (const char *const *)f.after.at,
		.after_n = f.after.n,
	};
	if (!rc) {
		sender_set_frame(w->sender, &around);
		rc = write_table(w, t, e);
	}
	if (!rc)
		rc = sender_finish(w->sender, e);
	if (!rc)
		sender_set_frame(w->sender, NULL);
	frame_done(&f);
	return rc;
}

static bool is_cyclic(const struct copy_rows_table *t)
{
	for (size_t i = 0; i < t->references_n; i++) {
		if (t->references[i].cyclic)
			return true;
	}
	return false;
}

/* Writes the tables of one reference cycle. Their rows come in any order, so a row may come before
 * the row that it refers to. This is repeated as long as a round restores any rows. */
static int write_rounds(struct writing *w, struct copy_rows_table *t, struct err *e)
{
	uint64_t before;
	int rc = 0;

	do {
		before = t->missing;
		rc = write_parts(w, t, e);
		t->rows = t->missing = t->different = t->bytes = 0;
		if (rc || !is_cyclic(t))
			return rc;
		rc = copy_rows_look(w->m, t, count_row, w->m, e);
	} while (!rc && t->missing && t->missing < before);
	return rc;
}

static int write_all(struct copy_rows *m, bool once, struct err *e)
{
	struct sender_options so = {
		.client = m->o.client,
		.namespace = m->o.namespace,
		.window = WINDOW,
		.timeout_ms = TIMEOUT_MS,
		.interrupted = m->o.interrupted,
	};
	struct writing w = {.m = m, .once = once};

	buf_init(&w.insert, SQL_BYTES_MAX);
	buf_init(&w.update, SQL_BYTES_MAX);
	int rc = sender_new(&w.sender, &so, e);
	if (!rc && once)
		rc = write_once(&w, e);
	for (size_t i = 0; i < m->tables_n && !rc && !once; i++) {
		if (is_needed(m, &m->tables[i]))
			rc = write_rounds(&w, &m->tables[i], e);
	}
	sender_free(w.sender);
	buf_done(&w.insert);
	buf_done(&w.update);
	free(w.values);
	return rc;
}

/* Size of the rows to be written, including the overhead of each row. */
static uint64_t bytes_of(const struct copy_rows *m)
{
	uint64_t bytes = 0;

	for (size_t i = 0; i < m->tables_n; i++) {
		const struct copy_rows_table *t = &m->tables[i];
		bytes += t->bytes + 16 * (t->missing + (m->o.overwrite ? t->different : 0));
	}
	return bytes;
}

int copy_rows_write(struct copy_rows *m, bool *ret_once, struct err *e)
{
	struct err why = {0};

	*ret_once = bytes_of(m) <= COPY_ROWS_ONE_BYTES;
	int rc = write_all(m, *ret_once, &why);
	/* A row in a reference cycle refers to a row that could not be restored, so the transaction
	 * was rolled back. Separate requests leave out only that row. */
	bool again = rc && *ret_once && why.detail.reason == REASON_FOREIGN_KEY;
	if (again) {
		*ret_once = false;
		rc = write_all(m, false, &why);
	}
	/* The remaining rows may refer to one another, in which case they can only be written
	 * together. */
	uint64_t left = rc || *ret_once || again ? 0 : bytes_of(m);
	if (left && left <= COPY_ROWS_ONE_BYTES) {
		rc = write_all(m, true, &why);
		rc = rc && why.detail.reason == REASON_FOREIGN_KEY ? 0 : rc;
	}
	if (rc && e)
		*e = why;
	if (rc == ERR_SQL)
		err_wrap(e,
			 "%s rows were restored, because the namespace rejects one (-d restores "
			 "the file in another namespace, where you can correct it)",
			 *ret_once ? "no" : "not all");
	for (size_t i = 0; i < m->tables_n && !rc; i++)
		m->tables[i].is_gone = false;
	return rc;
}
