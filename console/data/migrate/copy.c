#include "console/data/migrate/copy.h"

#include "common/clock.h"
#include "console/client/libmariadb.h"
#include "console/data/migrate/copy_source.h"
#include "console/data/migrate/copy_target.h"
#include "console/data/migrate/dictionary_text.h"
#include "console/text/output.h"

#include <inttypes.h>

/* From this size on, the cluster builds an index faster than it maintains one. */
#define LATE_KEYS_ROWS 100000
/* For the progress estimate: adding keys afterwards takes about a third as long as the rows. */
#define LATE_KEYS_SHARE 3
#define VALUE_BYTES_MAX (REMOTE_SQL_BYTES_MAX / 2)
#define LINE_MS 10000

struct migrate_copy {
	const struct migration *m;
	struct copy_source source;
	struct copy_target target;
	struct copy_result result;

	const char *activity;
	uint64_t start_ms, line_ms;
	uint64_t work, work_done;	  /* in the bytes that the source estimates */
	const struct source_table *table; /* is being read */
	uint64_t table_rows;
};

static void show_progress(void *ctx)
{
	struct migrate_copy *c = ctx;
	uint64_t now_ms = clock_mono_ms();
	double done = (double)c->work_done, seconds = (double)(now_ms - c->start_ms + 1) / 1000;
	char left[16] = "", line[160];

	if (c->table && c->table_rows >= c->table->rows)
		done += (double)c->table->bytes;
	else if (c->table)
		done += (double)c->table->bytes * (double)c->table_rows / (double)c->table->rows;
	double share = 0.99 * done / (double)(c->work + 1);

	if (share > 0.001)
		output_uptime(seconds / share - seconds + 1, left, sizeof left);
	snprintf(line, sizeof line, "%s: %.0f%%, %" PRIu64 " rows, %.1f MiB/s%s%s%s", c->activity,
		 100 * share, c->result.rows, (double)c->result.bytes / (1 << 20) / seconds,
		 left[0] ? ", about " : "", left, left[0] ? " left" : "");
	progress_tell(c->m->progress, "%s", line);
	if (!c->m->progress->shown && now_ms - c->line_ms >= LINE_MS) {
		fprintf(stderr, "%s\n", line);
		c->line_ms = now_ms;
	}
}

/* The part of the definition with the keys that are added after the rows. */
static struct slice late_keys(const struct migrate_copy *c, const struct source_table *t,
			      struct buf *alter)
{
	if (migration_exports(c->m) || t->rows < LATE_KEYS_ROWS)
		return slice_of(t->object->sql, 0);
	return dictionary_text_last_keys(t->object, alter);
}

static int create_table(struct migrate_copy *c, const struct source_table *t, struct err *e)
{
	struct slice keys = late_keys(c, t, NULL);
	struct stored_object o = *t->object;
	const char *sql = o.sql, *cut = (const char *)keys.p;

	if (asprintf(&o.sql, "%.*s%s", (int)(cut - sql), sql, cut + keys.n) < 0)
		return err_set(e, ERR_NOMEM, "no memory for a definition");
	c->target.fragile |= migration_exports(c->m) && !t->transactional;
	int rc = copy_target_create(&c->target, &o, e);

	free(o.sql);
	return rc;
}

/* Appends a SELECT item. LEFT() cuts values that are too large to copy anyway, because the client
 * library holds a whole row in memory. */
static void put_item(const struct relation_column *c, enum flavor flavor, struct buf *b)
{
	bool cuts = flavor != FLAVOR_DROVER &&
		    (c->form == FORM_JSON || strncmp(c->type, "long", 4) == 0);

	if (c->generated) {
		buf_put_text(b, "NULL");
	} else if (cuts) {
		buf_put_text(b, "LEFT(");
		relation_put_checked(c, flavor, b);
		buf_printf(b, ",%u)", VALUE_BYTES_MAX + 1);
	} else {
		relation_put_checked(c, flavor, b);
	}
}

static int check_value(const struct relation_column *c, struct slice value, struct err *e)
{
	if (value.n > VALUE_BYTES_MAX)
		return err_set(e, ERR_LIMIT, "%s has a value of more than %u MiB; shorten it",
			       c->name, VALUE_BYTES_MAX >> 20);
	if (c->form != FORM_TEXT || !slice_begins(value, RELATION_LOSSY))
		return 0;
	if (strcmp(c->type, "enum") == 0)
		return err_set(e, ERR_REFUSED,
			       "invalid ENUM values would become the member ''; correct the rows "
			       "where %s = 0",
			       c->name);
	return err_set(
		e, ERR_REFUSED,
		"%s has bytes that would change in Unicode; convert it to utf8mb4 or a binary type",
		c->name);
}

static int pass_rows(struct migrate_copy *c, struct remote *from, void *result, struct slice *row,
		     struct err *e)
{
	const struct relation *t = c->table->relation;
	unsigned long *lengths;
	char **values;

	while (mysql_next(&from->link, result, &values, &lengths, e) == 0) {
		if (!values)
			return copy_target_flush(&c->target, e);
		for (size_t i = 0; i < t->columns_n; i++) {
			row[i] = slice_of(values[i], lengths[i]);
			c->result.bytes += lengths[i];
			if (check_value(&t->columns[i], row[i], e))
				return e->code;
		}
		if (copy_target_add_row(&c->target, t, row, e))
			return e->code;
		c->result.rows++;
		c->table_rows++;
	}
	return remote_failed(from, e);
}

static int copy_rows(struct migrate_copy *c, struct remote *from, struct err *e)
{
	const struct relation *t = c->table->relation;
	struct slice *row = calloc(t->columns_n, sizeof *row);
	struct buf select;
	void *result;
	int rc;

	buf_init(&select, REMOTE_SQL_BYTES_MAX);
	for (size_t i = 0; i < t->columns_n; i++) {
		buf_put_text(&select, i ? "," : "SELECT ");
		put_item(&t->columns[i], from->side->flavor, &select);
	}
	remote_format(&select, " FROM %N", t->name);
	if (!row || !buf_ok(&select)) {
		rc = err_set(e, ERR_NOMEM, "no memory for a row");
	} else if (mysql_choose(&from->link, t->database, e) ||
		   mysql_ask(&from->link, buf_slice(&select), &result, e)) {
		rc = remote_failed(from, e);
	} else {
		rc = pass_rows(c, from, result, row, e);
		if (rc)
			mysql_link_cut(&from->link);
		maria.free_result(result);
	}
	buf_done(&select);
	free(row);
	return rc ? err_wrap(e, "cannot copy %s.%s", t->database, t->name) : 0;
}

/* Copies either the locked tables or the others, and then closes the connection that they were read
 * through, which releases their locks. */
static int copy_tables(struct migrate_copy *c, bool locked, struct err *e)
{
	struct remote *from = locked ? &c->source.locker : &c->source.reader;

	for (size_t i = 0; i < c->m->databases_n; i++) {
		const struct source_database *d = &c->source.databases[i];
		for (const struct source_table *t = d->tables; t < d->tables + d->tables_n; t++) {
			if (t->locked != locked)
				continue;
			copy_target_use(&c->target, i);
			c->table = t;
			c->table_rows = 0;
			if (create_table(c, t, e) || copy_rows(c, from, e))
				return e->code;
			c->table = NULL;
			c->work_done += t->bytes;
			c->result.tables++;
		}
	}
	remote_close(from);
	return 0;
}

static int add_keys(struct migrate_copy *c, const struct source_table *t, struct err *e)
{
	struct buf alter;
	int rc = 0;

	buf_init(&alter, REMOTE_SQL_BYTES_MAX);
	if (late_keys(c, t, &alter).n) {
		c->activity = "Building indexes";
		rc = copy_target_add_keys(&c->target, &alter, e);
		c->work_done += t->bytes / LATE_KEYS_SHARE;
	}
	buf_done(&alter);
	return rc ? err_wrap(e, "cannot index %s.%s", t->relation->database, t->relation->name) : 0;
}

/* A routine's variables have the collation that its database had when it was created. */
static int complete_database(struct migrate_copy *c, const struct source_database *d, struct err *e)
{
	const char *collation = "";

	for (size_t i = 0; i < d->tables_n; i++) {
		if (add_keys(c, &d->tables[i], e))
			return e->code;
	}
	c->activity = "Copying definitions";
	for (size_t i = d->tables_n; i < d->objects.n; i++, c->result.objects++) {
		const struct stored_object *o = &d->objects.all[i];
		const char *own = o->database_collation ? o->database_collation : d->collation;
		if ((strcmp(own, collation) != 0 && copy_target_collate(&c->target, own, e)) ||
		    copy_target_create(&c->target, o, e))
			return e->code;
		collation = own;
	}
	if (strcmp(d->collation, collation) != 0 &&
	    copy_target_collate(&c->target, d->collation, e))
		return e->code;
	return copy_target_finish(&c->target, &d->objects, e);
}

static int run(struct migrate_copy *c, struct err *e)
{
	progress_step(c->m->progress, "Taking a snapshot");
	if (copy_target_open(&c->target, e) || copy_source_open(&c->source, c->m, e))
		return e->code;
	for (size_t i = 0; i < c->m->databases_n; i++) {
		const struct source_database *d = &c->source.databases[i];
		for (const struct source_table *t = d->tables; t < d->tables + d->tables_n; t++)
			c->work += t->bytes +
				   (late_keys(c, t, NULL).n ? t->bytes / LATE_KEYS_SHARE : 0);
	}
	c->result.at = c->source.at;
	c->start_ms = c->line_ms = clock_mono_ms();
	if (copy_tables(c, true, e) || copy_tables(c, false, e))
		return e->code;
	for (size_t i = 0; i < c->m->databases_n; i++) {
		copy_target_use(&c->target, i);
		if (complete_database(c, &c->source.databases[i], e))
			return e->code;
	}
	return 0;
}

int copy_databases(const struct migration *m, struct copy_result *ret_result, struct err *e)
{
	struct migrate_copy c = {.m = m, .activity = "Copying rows"};

	c.target = (struct copy_target){.m = m, .waiting = show_progress, .ctx = &c};
	int rc = run(&c, e);

	progress_end(m->progress);
	copy_source_close(&c.source);
	copy_target_close(&c.target);
	if (rc == 0)
		*ret_result = c.result;
	return rc;
}
