#include "console/load/run/prepare.h"

#include <inttypes.h>
#include <string.h>

static const struct data_table *table_of(const struct prepare *p, size_t range)
{
	return &p->options->schema->tables[p->ranges[range].table];
}

static int new_rows(const struct prepare *p, size_t range, struct rows **ret_rows, struct err *e)
{
	const struct worker_options *o = p->options;
	struct rows_options ro = {.schema = o->schema, .seed = o->seed, .rows_n = o->rows_n};

	return rows_new(ret_rows, &ro, p->ranges[range].table, e);
}

/* Repeats what is safe to do twice. */
static int insist(const struct prepare *p, size_t range,
		  int (*what)(const struct prepare *p, size_t range, void *ctx, struct err *e),
		  void *ctx, struct err *e)
{
	struct err why;
	int rc;

	do {
		why = (struct err){0};
		rc = session_ready(p->session, &why);
		if (!rc)
			rc = what(p, range, ctx, &why);
	} while (rc && session_retry(p->session, rc));
	if (!rc)
		session_succeeded(p->session);
	else if (e)
		*e = why;
	return rc;
}

static int look(const struct prepare *p, size_t range, void *ctx, struct err *e)
{
	return p->session->kind->look(p->session->source, table_of(p, range), ctx, e);
}

static int drop(const struct prepare *p, size_t range, void *ctx, struct err *e)
{
	(void)ctx;
	return p->session->kind->drop(p->session->source, table_of(p, range), e);
}

static bool is_whole(const struct prepare *p, size_t range)
{
	const struct data_table *t = table_of(p, range);

	return p->ranges[range].n == (t->rows ? t->rows : p->options->rows_n);
}

/* Two workers may do it at the same time, and a server then refuses one of them. */
static int create(const struct prepare *p, size_t range, void *ctx, struct err *e)
{
	const struct source_kind *kind = p->session->kind;
	bool alone = kind->create_alone && is_whole(p, range);
	struct source_found found = {0};
	struct err unseen = {0};
	int rc = (alone ? kind->create_alone : kind->create)(p->session->source, table_of(p, range),
							     e);

	(void)ctx;
	if (rc && kind->look(p->session->source, table_of(p, range), &found, &unseen) == 0 &&
	    found.exists)
		return 0;
	return rc;
}

static int has_first_row(const struct prepare *p, size_t range, void *ctx, struct err *e)
{
	struct rows *rows;
	int rc = new_rows(p, range, &rows, e);

	if (rc)
		return rc;
	rc = p->session->kind->get(p->session->source, rows, p->ranges[range].first, e);
	rows_free(rows);
	*(bool *)ctx = rc == 0;
	return rc == ERR_NOT_FOUND ? 0 : rc;
}

/* Whether this worker drops and makes the table before all begin. */
static bool is_own(const struct prepare *p, size_t range)
{
	return p->ranges[range].first == 0 && (p->options->coordinator || is_whole(p, range));
}

struct tables_found {
	char text[300]; /* "users (1000 rows), orders (20 rows)" */
	size_t n;
};

static void add_found(struct tables_found *f, const char *name, uint64_t rows)
{
	size_t at = strlen(f->text);

	f->n++;
	if (at < sizeof f->text - 100)
		snprintf(f->text + at, sizeof f->text - at, "%s%s (%" PRIu64 " rows)",
			 at ? ", " : "", name, rows);
	else if (strcmp(f->text + at - 3, "…") != 0)
		snprintf(f->text + at, sizeof f->text - at, ", …");
}

/* Notes what must be refused, and which rows may be there. Changes nothing in the source. */
static int survey(const struct prepare *p, size_t range, struct tables_found *f, bool *ret_again,
		  struct err *e)
{
	enum worker_tables existing = p->options->existing;
	struct source_found found = {0};
	bool own = is_own(p, range), first = false;

	*ret_again = existing == TABLES_APPEND;
	if (!own && existing == TABLES_REPLACE && !p->options->coordinator)
		return err_set(
			e, ERR_INVALID,
			"table %s is shared by several workers, and one would drop rows that "
			"another has written; --replace needs --coordinator in this case",
			table_of(p, range)->name);
	if (existing != TABLES_NEW)
		return 0;
	int rc = insist(p, range, look, &found, e);
	if (rc || found.rows == 0)
		return rc;
	own |= p->options->coordinator != NULL;
	if (!own && !(p->session->kind->traits & SOURCE_SINGLE_ROWS)) {
		/* Whose rows they are cannot be seen: whatever is there already stays. */
		*ret_again = true;
		return 0;
	}
	if (!own)
		rc = insist(p, range, has_first_row, &first, e);
	if (!rc && (own || first))
		add_found(f, table_of(p, range)->name, found.rows);
	return rc;
}

/* A worker goes on. Tables that have lost their rows meanwhile begin anew. */
static int resume(const struct prepare *p, struct err *e)
{
	for (size_t i = 0; i < p->ranges_n; i++) {
		struct source_found found = {0};
		int rc = insist(p, i, look, &found, e);
		if (!rc && found.rows == 0 && progress_rows(p->progress, i)) {
			fprintf(p->options->log,
				"Table %s has lost its rows since the last run: refilling it from "
				"the beginning\n",
				table_of(p, i)->name);
			p->lost[i] = true;
			rc = progress_reset(p->progress, i, false, e);
		}
		if (!rc)
			rc = insist(p, i, create, NULL, e);
		if (rc)
			return rc;
	}
	return 0;
}

static int refuse(const struct tables_found *f, struct err *e)
{
	return err_set(e, ERR_EXISTS,
		       "%s already present: %s; --replace drops %s, --append keeps the rows and "
		       "writes those that are missing",
		       f->n == 1 ? "a table is" : "tables are", f->text, f->n == 1 ? "it" : "them");
}

static int refuse_updates(const struct tables_found *f, struct err *e)
{
	return err_set(e, ERR_EXISTS,
		       "--append keeps the rows of %s, but --duration would overwrite them with "
		       "generated values; omit --duration, or allow it with --update-existing",
		       f->text);
}

/* Refuses a mixed phase that could overwrite rows which this run has not written. */
static int check_updates(const struct prepare *p, struct err *e)
{
	const struct worker_options *o = p->options;
	struct tables_found have_rows = {0};
	bool appends = progress_state(p->progress) == PROGRESS_UNFINISHED
			       ? progress_is_appending(p->progress)
			       : o->existing == TABLES_APPEND;

	if (!appends || !o->mix.duration_ms || o->update_existing)
		return 0;
	for (size_t i = 0; i < p->ranges_n; i++) {
		struct source_found found = {0};
		int rc = insist(p, i, look, &found, e);
		if (rc)
			return rc;
		if (found.rows)
			add_found(&have_rows, table_of(p, i)->name, found.rows);
	}
	return have_rows.n ? refuse_updates(&have_rows, e) : 0;
}

/* Whether the tables may hold older rows, given that check_updates has passed. */
static bool may_have_older_rows(const struct worker_options *o)
{
	return o->existing == TABLES_APPEND && (!o->mix.duration_ms || o->update_existing);
}

int prepare_look(const struct source_kind *kind, const struct source_options *source,
		 const struct schema *s, const uint32_t *tables, uint32_t tables_n, bool appends,
		 struct err *e)
{
	struct tables_found have_rows = {0};
	struct source *connection;
	int rc = kind->open(&connection, source, e);

	if (rc)
		return rc;
	for (uint32_t i = 0; i < tables_n && !rc; i++) {
		struct source_found found = {0};
		rc = kind->look(connection, &s->tables[tables[i]], &found, e);
		if (!rc && found.rows)
			add_found(&have_rows, s->tables[tables[i]].name, found.rows);
	}
	kind->close(connection);
	if (rc || !have_rows.n)
		return rc;
	return appends ? refuse_updates(&have_rows, e) : refuse(&have_rows, e);
}

/* The progress is noted last: a worker that is killed before begins here again. */
static int begin_anew(const struct prepare *p, const bool *again, struct err *e)
{
	int rc = 0;

	for (size_t i = 0; i < p->ranges_n && !rc; i++) {
		bool own = is_own(p, i);
		if (own && p->options->existing == TABLES_REPLACE)
			rc = insist(p, i, drop, NULL, e);
		if (!rc && own)
			rc = insist(p, i, create, NULL, e);
	}
	if (!rc)
		rc = progress_begin(p->progress, e);
	if (!rc && may_have_older_rows(p->options))
		rc = progress_note_appending(p->progress, e);
	for (size_t i = 0; i < p->ranges_n && !rc; i++) {
		if (again[i])
			rc = progress_reset(p->progress, i, true, e);
	}
	return rc;
}

int prepare_tables(const struct prepare *p, struct err *e)
{
	bool again[DEAL_TABLES_MAX];
	struct tables_found found = {0};
	enum progress_state state = progress_state(p->progress);
	int rc = check_updates(p, e);

	if (rc)
		return rc;
	if (state == PROGRESS_UNFINISHED) {
		fprintf(p->options->log, "Resuming the interrupted run\n");
		return resume(p, e);
	}
	if (state == PROGRESS_FINISHED && p->options->existing == TABLES_APPEND)
		return resume(p, e);
	for (size_t i = 0; i < p->ranges_n && !rc; i++)
		rc = survey(p, i, &found, &again[i], e);
	if (!rc && found.n)
		rc = refuse(&found, e);
	return rc ? rc : begin_anew(p, again, e);
}

int prepare_rest(const struct prepare *p, struct err *e)
{
	for (size_t i = 0; i < p->ranges_n; i++) {
		int rc = is_own(p, i) ? 0 : insist(p, i, create, NULL, e);
		if (rc)
			return rc;
	}
	return 0;
}
