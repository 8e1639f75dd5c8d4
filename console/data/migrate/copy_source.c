#include "console/data/migrate/copy_source.h"

#include "console/data/migrate/changes.h"
#include "console/data/migrate/dictionary_text.h"

#define ATTEMPTS 10
#define PAUSE_MS 100
/* The application's statements queue up behind a request for a lock. */
#define BRIEF_WAITS "SET lock_wait_timeout = 2"

static int changed(const char *database, struct err *e)
{
	return err_set(e, ERR_CONFLICT, "the definitions of %s changed while the copy began",
		       database);
}

static int check_dialect(const char *database, const struct stored_objects *objects, struct err *e)
{
	for (size_t i = 0; i < objects->n; i++) {
		const struct stored_object *o = &objects->all[i];
		if (dictionary_text_is_sqlite(o))
			return err_set(e, ERR_REFUSED, "the %s %s.%s is in SQLite's dialect; %s",
				       dictionary_kind_name(o->kind), database, o->name,
				       o->kind == STORED_TABLE
					       ? "convert it with ALTER TABLE ... FORCE"
					       : "create it again with a MySQL client");
	}
	return 0;
}

static int read_table(struct remote *r, const char *database, const struct remote_rows *list,
		      struct source_database *d, struct err *e)
{
	size_t i = d->tables_n++;
	struct source_table *t = &d->tables[i];

	if (i >= d->objects.n || d->objects.all[i].kind != STORED_TABLE ||
	    strcmp(d->objects.all[i].name, remote_text(list, i, LISTED_NAME)) != 0)
		return changed(database, e);
	t->object = &d->objects.all[i];
	t->transactional = slice_is(remote_cell(list, i, LISTED_ENGINE), "InnoDB");
	t->locked = !t->transactional && r->side->flavor != FLAVOR_DROVER;
	t->rows = remote_number(list, i, LISTED_ROWS) + 1;
	t->bytes = remote_number(list, i, LISTED_DATA_BYTES) + t->rows;
	return relation_read(r, database, t->object->name, &t->relation, e);
}

static int read_database(struct remote *r, const char *name, struct source_database *d,
			 struct err *e)
{
	struct remote_rows list;
	int rc = 0;

	if (dictionary_read_collation(r, name, d->collation, e) ||
	    dictionary_read(r, name, &d->objects, e) ||
	    dictionary_require_visible(r->side, &d->objects, e) ||
	    check_dialect(name, &d->objects, e) || relation_list(r, name, &list, e))
		return e->code;
	if (!(d->tables = calloc(list.n + 1, sizeof *d->tables)))
		rc = err_set(e, ERR_NOMEM, "no memory for a list of tables");
	else if (list.n < d->objects.n && d->objects.all[list.n].kind == STORED_TABLE)
		rc = changed(name, e);
	while (d->tables_n < list.n && rc == 0)
		rc = read_table(r, name, &list, d, e);
	remote_rows_done(&list);
	return rc;
}

static int take_snapshot(struct copy_source *s, const struct migration *m, struct err *e)
{
	struct migration locking = *m;
	struct buf sql;
	int rc = 0;

	buf_init(&sql, REMOTE_SQL_BYTES_MAX);
	for (size_t i = 0; i < m->databases_n; i++) {
		for (size_t k = 0; k < s->databases[i].tables_n; k++) {
			const struct source_table *t = &s->databases[i].tables[k];
			if (t->locked)
				remote_format(&sql, "%s %N.%N READ",
					      sql.len ? "," : BRIEF_WAITS "; LOCK TABLES",
					      m->databases[i], t->object->name);
		}
	}
	if (sql.len || !buf_ok(&sql)) {
		rc = remote_open(&s->locker, m->source, NULL, e);
		locking.locker = &s->locker;
		locking.lock_sql = buf_str(&sql);
	}
	if (rc == 0)
		rc = changes_of(m->source)->snapshot(&locking, &s->reader, &s->at, e);
	buf_done(&sql);
	return rc;
}

/* Takes the metadata locks. It fails for a table that was rebuilt after the snapshot. */
static int touch_tables(struct remote *r, const char *name, const struct source_database *d,
			struct err *e)
{
	for (size_t i = 0; i < d->tables_n && r->side->flavor != FLAVOR_DROVER; i++) {
		if (!d->tables[i].locked && remote_run(r, e, "SELECT 1 FROM %N.%N LIMIT 1", name,
						       d->tables[i].object->name))
			return e->code;
	}
	return 0;
}

/* Reads the definitions again, and fails if they have changed. Keeps the new copies, because their
 * AUTO_INCREMENT counters are at least as recent as the snapshot. */
static int read_again(struct remote *r, const char *name, struct source_database *d, struct err *e)
{
	char collation[DICTIONARY_COLLATION_SIZE];
	struct stored_objects now;

	if (dictionary_read_collation(r, name, collation, e) || dictionary_read(r, name, &now, e))
		return e->code;
	bool same = now.n == d->objects.n && strcmp(collation, d->collation) == 0;

	for (size_t i = 0; i < now.n && same; i++) {
		struct stored_object before = d->objects.all[i];
		same = now.all[i].sql && dictionary_text_is_same(before.sql, now.all[i].sql);
		d->objects.all[i] = now.all[i];
		now.all[i] = before;
	}
	dictionary_done(&now);
	return same ? 0 : changed(name, e);
}

static int check_change(void *ctx, const struct source_change *c, struct err *e)
{
	const struct migration *const *m = ctx;

	return c->kind == SOURCE_SCHEMA ? changed((*m)->databases[c->database], e) : 0;
}

/* Only the log shows changes that leave the same definitions, as when two tables exchange their
 * names. A log that cannot be read does not prevent a copy. */
static int check_log(const struct migration *m, const struct positions *at, struct err *e)
{
	struct positions from = *at, end;
	struct remote r;
	int rc = remote_open(&r, m->source, NULL, e);

	if (rc == 0)
		rc = changes_of(m->source)->end(m, &r, &end, e);
	remote_close(&r);
	if (rc == 0)
		rc = changes_scan(m, &from, &end, NULL, check_change, &m, e);
	return rc && remote_may_retry(e) ? rc : 0;
}

static int try_open(struct copy_source *s, const struct migration *m, struct err *e)
{
	struct remote *r = &s->reader;
	int rc = remote_open(r, m->source, m->databases[0], e);

	if (rc == 0)
		rc = remote_run(r, e, BRIEF_WAITS);
	for (size_t i = 0; i < m->databases_n && rc == 0; i++) {
		struct source_database *d = &s->databases[i];
		rc = read_database(r, m->databases[i], d, e);
		for (size_t k = 0; k < d->tables_n && rc == 0; k++)
			relation_set_target(d->tables[k].relation, m->target->flavor);
	}
	if (rc == 0)
		rc = take_snapshot(s, m, e);
	for (size_t i = 0; i < m->databases_n && rc == 0; i++)
		rc = touch_tables(r, m->databases[i], &s->databases[i], e);
	for (size_t i = 0; i < m->databases_n && rc == 0; i++)
		rc = read_again(r, m->databases[i], &s->databases[i], e);
	if (rc == 0 && s->at.of[0].offset)
		rc = check_log(m, &s->at, e);
	return rc ? rc : remote_run(r, e, "SET lock_wait_timeout = 3600");
}

int copy_source_open(struct copy_source *s, const struct migration *m, struct err *e)
{
	*s = (struct copy_source){0};
	for (unsigned attempt = 1;; attempt++) {
		int rc = try_open(s, m, e);
		if ((rc != ERR_CONFLICT && rc != ERR_NOT_FOUND) || attempt == ATTEMPTS ||
		    cli_interrupted())
			return rc;
		copy_source_close(s);
		cli_sleep_ms(PAUSE_MS);
	}
}

void copy_source_close(struct copy_source *s)
{
	remote_close(&s->reader);
	remote_close(&s->locker);
	for (size_t i = 0; i < MIGRATION_DATABASES_MAX; i++) {
		struct source_database *d = &s->databases[i];
		for (size_t k = 0; k < d->tables_n; k++)
			relation_free(d->tables[k].relation);
		free(d->tables);
		dictionary_done(&d->objects);
	}
	*s = (struct copy_source){0};
}
