#include "console/testing/load/run/prepare.h"

#include "console/testing/load/drivers/introspect/introspect.h"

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

static bool is_whole(const struct prepare *p, size_t range)
{
	const struct data_table *t = table_of(p, range);

	return p->ranges[range].n == schema_rows(t, p->options->rows_n);
}

/* Creates a range's table. Succeeds if it exists after an error: workers may race to create it. */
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

/* --- all tables of the run --- */

struct run_tables {
	const struct data_table *by_rank[DEAL_TABLES_MAX];
	struct data_table_list list;
	bool linked; /* the schema connects them by a foreign key, which the source enforces */
	struct found_database *found; /* NULL: it was not needed */
	struct replace_plan plan;
};

static void list_tables(const struct worker_options *o, struct run_tables *all)
{
	*all = (struct run_tables){.list = {all->by_rank, o->tables_n}};
	for (uint32_t i = 0, k; i < o->tables_n; i++) {
		const struct data_table *t = &o->schema->tables[o->tables[i]];
		for (k = i; k && all->by_rank[k - 1]->rank > t->rank; k--)
			all->by_rank[k] = all->by_rank[k - 1];
		all->by_rank[k] = t;
		all->linked |= t->foreigns_n && o->kind->sql;
	}
}

/* The second round closes cycles. */
static int create_all(const struct prepare *p, size_t unused, void *ctx, struct err *e)
{
	const struct run_tables *all = ctx;
	int rc = 0;

	(void)unused;
	for (uint32_t i = 0; i < 2 * all->list.n && !rc; i++) {
		const struct data_table *t = all->by_rank[i % all->list.n];
		bool cyclic = false;
		for (uint32_t k = 0; k < t->foreigns_n; k++)
			cyclic |= t->foreigns[k].always_null;
		if (i < all->list.n || cyclic)
			rc = p->session->kind->create(p->session->source, t, e);
	}
	return rc;
}

static bool is_listed(const struct run_tables *all, const struct data_table *t)
{
	for (uint32_t i = 0; i < all->list.n; i++) {
		if (all->by_rank[i] == t)
			return true;
	}
	return false;
}

/* --tables may leave out a parent that an earlier run has filled. */
static int check_parents(const struct prepare *p, const struct run_tables *all,
			 const struct data_table *t, struct err *e)
{
	for (const struct data_foreign *f = t->foreigns; f < t->foreigns + t->foreigns_n; f++) {
		uint64_t needed = f->always_null ? 0 : schema_rows(f->parent, p->options->rows_n);
		struct source_found found = {0};
		if (is_listed(all, f->parent))
			continue;
		int rc = p->session->kind->look(p->session->source, f->parent, &found, e);
		if (rc)
			return rc;
		if (!found.exists || found.rows < needed)
			return err_set(
				e, ERR_REFUSED,
				"table %s refers to %s, which is not filled; add it to --tables",
				t->name, f->parent->name);
	}
	return 0;
}

/* Whether a table whose columns do not match the schema may be dropped. Release 0.2.0 dropped every
 * table, so this stays allowed for schemas that it could read, unless foreign keys are involved. */
static bool may_drop_misfits(const struct data_schema *s, const struct run_tables *all)
{
	bool newer = s->plausible || all->plan.related;

	for (const struct data_table *t = s->tables; t < s->tables + s->tables_n; t++)
		newer |= sql_has_constraints(t) || t->keyless || t->primary.n > 1;
	return !newer;
}

static int check_columns(const struct prepare *p, const struct run_tables *all, struct err *e)
{
	for (uint32_t i = 0; i < all->list.n && !may_drop_misfits(p->options->schema, all); i++) {
		struct err why = {0};
		if (introspect_compare_columns(all->found, all->by_rank[i], &why))
			return err_set(e, why.code,
				       "%s; --replace keeps the definitions of an application's "
				       "tables, so change the schema, or drop the table yourself",
				       why.text);
	}
	return 0;
}

/* Every worker does this, so that all of them refuse if one does. Changes nothing. */
static int inspect(const struct prepare *p, size_t unused, void *ctx, struct err *e)
{
	struct run_tables *all = ctx;
	bool replaces = p->options->existing == TABLES_REPLACE, declares = all->linked;
	int rc = 0;

	(void)unused;
	for (uint32_t i = 0; i < all->list.n && !rc; i++) {
		declares |= all->by_rank[i]->indexes_n;
		rc = check_parents(p, all, all->by_rank[i], e);
	}
	if (rc || !(replaces || declares))
		return rc;
	introspect_free(all->found);
	all->found = NULL;
	rc = introspect_read(&all->found, p->session->source, e);
	if (!rc && replaces)
		rc = introspect_plan(all->found, p->session->source, all->list, &all->plan, e);
	all->plan.related |= replaces && all->linked;
	if (!rc && all->plan.keep)
		rc = check_columns(p, all, e);
	if (!rc && (!replaces || all->plan.keep))
		rc = introspect_compare(all->found, all->list, e);
	if (!rc && all->plan.related && p->options->workers > 1 && !p->options->coordinator)
		rc = err_set(
			e, ERR_INVALID,
			"foreign keys connect the tables, so one worker must replace them before "
			"the others begin; --replace needs --coordinator in this case");
	return rc;
}

static int replace_all(const struct prepare *p, size_t unused, void *ctx, struct err *e)
{
	const struct run_tables *all = ctx;

	(void)unused;
	return introspect_replace(all->found, p->session->source, all->list, &all->plan, e);
}

/* --- the worker's own tables --- */

static int replace(const struct prepare *p, size_t range, void *ctx, struct err *e)
{
	const struct run_tables *all = ctx;
	const struct data_table *t = table_of(p, range);
	struct err why = {0};

	if (all->plan.keep && introspect_compare_columns(all->found, t, &why))
		fprintf(p->options->log, "Dropping a table that does not fit: %s\n", why.text);
	if (!all->plan.keep || why.code)
		return p->session->kind->drop(p->session->source, t, e);
	return introspect_replace(all->found, p->session->source, (struct data_table_list){&t, 1},
				  &all->plan, e);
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
		/* This source cannot show which worker wrote the rows, so keep them all. */
		*ret_again = true;
		return 0;
	}
	if (!own)
		rc = insist(p, range, has_first_row, &first, e);
	if (!rc && (own || first))
		add_found(f, table_of(p, range)->name, found.rows);
	return rc;
}

/* Resumes an interrupted run. Tables that have lost their rows meanwhile are filled again. */
static int resume(const struct prepare *p, struct run_tables *all, struct err *e)
{
	int rc = all->linked ? insist(p, 0, create_all, all, e) : 0;

	for (size_t i = 0; i < p->ranges_n && !rc; i++) {
		struct source_found found = {0};
		rc = insist(p, i, look, &found, e);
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
	}
	return rc;
}

static int refuse(const struct tables_found *f, struct err *e)
{
	return err_set(e, ERR_EXISTS,
		       "%s already present: %s; --replace drops %s, --append keeps the "
		       "rows and writes those that are missing",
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

int prepare_look(const struct source_kind *kind, const struct connect_options *source,
		 const struct data_schema *s, const uint32_t *tables, uint32_t tables_n,
		 bool appends, struct err *e)
{
	struct tables_found have_rows = {0};
	struct source *connection;
	int rc = 0;

	for (uint32_t i = 0; i < tables_n && !rc; i++)
		rc = source_check(kind, &s->tables[tables[i]], 1, e);
	if (rc || (rc = kind->open(&connection, source, e)))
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

void prepare_announce(struct source *source, const struct data_schema *s, const uint32_t *tables,
		      uint32_t tables_n, FILE *out)
{
	struct worker_options o = {
		.schema = s, .tables = tables, .tables_n = tables_n, .kind = source->kind};
	struct run_tables all;
	struct err unseen = {0};

	list_tables(&o, &all);
	if (source->kind->sql && tables_n && introspect_read(&all.found, source, &unseen) == 0 &&
	    introspect_plan(all.found, source, all.list, &all.plan, &unseen) == 0 &&
	    all.plan.extended[0])
		fprintf(out,
			"--replace keeps the tables' definitions and deletes only their rows, "
			"because %s, which the schema does not declare\n",
			all.plan.extended);
	introspect_free(all.found);
}

/* The progress is noted last: a worker that is killed before begins here again. */
static int begin_anew(const struct prepare *p, struct run_tables *all, const bool *again,
		      struct err *e)
{
	bool together = all->linked || all->plan.related, first = p->options->worker == 1;
	int rc = 0;

	if (all->plan.keep)
		fprintf(p->options->log, "The tables are an application's: deleting their rows and "
					 "keeping their definitions\n");
	if (all->plan.related && first)
		rc = insist(p, 0, replace_all, all, e);
	if (!rc && together && first)
		rc = insist(p, 0, create_all, all, e);
	for (size_t i = 0; i < p->ranges_n && !together && !rc; i++) {
		bool own = is_own(p, i);
		if (own && p->options->existing == TABLES_REPLACE)
			rc = insist(p, i, replace, all, e);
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

static int prepare(const struct prepare *p, struct run_tables *all, struct err *e)
{
	bool again[DEAL_TABLES_MAX];
	struct tables_found found = {0};
	enum progress_state state = progress_state(p->progress);
	int rc = check_updates(p, e);

	if (rc)
		return rc;
	if (state == PROGRESS_UNFINISHED) {
		fprintf(p->options->log, "Resuming the interrupted run\n");
		return resume(p, all, e);
	}
	if (p->options->kind->sql && (rc = insist(p, 0, inspect, all, e)))
		return rc;
	if (state == PROGRESS_FINISHED && p->options->existing == TABLES_APPEND)
		return resume(p, all, e);
	for (size_t i = 0; i < p->ranges_n && !rc; i++)
		rc = survey(p, i, &found, &again[i], e);
	if (!rc && found.n)
		rc = refuse(&found, e);
	return rc ? rc : begin_anew(p, all, again, e);
}

int prepare_tables(const struct prepare *p, struct err *e)
{
	struct run_tables all;
	int rc = 0;

	list_tables(p->options, &all);
	for (uint32_t i = 0; i < all.list.n && !rc; i++)
		rc = source_check(p->options->kind, all.by_rank[i], p->options->batch, e);
	if (!rc)
		rc = prepare(p, &all, e);
	introspect_free(all.found);
	return rc;
}

int prepare_rest(const struct prepare *p, struct err *e)
{
	struct run_tables all;

	list_tables(p->options, &all);
	if (all.linked)
		return insist(p, 0, create_all, &all, e);
	for (size_t i = 0; i < p->ranges_n; i++) {
		int rc = is_own(p, i) ? 0 : insist(p, i, create, NULL, e);
		if (rc)
			return rc;
	}
	return 0;
}
