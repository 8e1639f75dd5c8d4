#include "console/data/migrate/compare_state.h"

#include "common/json.h"
#include "console/data/migrate/changes.h"
#include "console/text/display.h"

#include <sodium.h>

#define LISTED_MAX 200
#define MESSAGE_COLUMNS_MAX 1000

int compare_no_memory(struct err *e)
{
	return err_set(e, ERR_NOMEM, "no memory for the comparison");
}

void compare_report(struct comparison_pair *p, size_t database, const char *object,
		    const char *kind, json_t *take_fields, const char *format, ...)
{
	char text[4 * MESSAGE_COLUMNS_MAX], shown[2 * sizeof text] = "";
	const char *name = p->m->databases[database];
	int n = snprintf(text, sizeof text, "%s%s%s: ", name, *object ? "." : "", object);
	FILE *f = fmemopen(shown, sizeof shown, "w");
	va_list ap;

	va_start(ap, format);
	vsnprintf(text + n, sizeof text - (size_t)n, format, ap);
	va_end(ap);
	if (f) {
		display_put(f, slice_str(text), MESSAGE_COLUMNS_MAX);
		fclose(f);
	}
	json_t *difference = json_pack("{s:s,s:s,s:s,s:s}", "database", name, "object", object,
				       "kind", kind, "message", shown);
	json_object_update_new(difference, take_fields);
	if (json_array_size(p->result.differences) < LISTED_MAX)
		json_array_append(p->result.differences, difference);
	json_decref(difference);
	p->result.differences_n++;
}

int compare_use(struct comparison_pair *p, size_t database, struct err *e)
{
	int rc = 0;

	for (int side = 0; side < SIDES && rc == 0; side++)
		rc = remote_run(&p->remotes[side], e, "USE %N", p->m->databases[database]);
	return rc;
}

int compare_describe(struct comparison_pair *p, struct table_pair *t, struct err *e)
{
	if (t->relation)
		return 0;
	return relation_read(&p->remotes[SOURCE], p->m->databases[t->database],
			     t->definitions[SOURCE]->name, &t->relation, e);
}

/* Releases the metadata locks of the tables read so far. They would block a schema change, which in
 * turn would block all queries on its table. */
static int unlock_tables(struct comparison_pair *p, struct err *e)
{
	return remote_run(p->server, e, "ROLLBACK TO SAVEPOINT unlocked");
}

static int open_target(struct comparison_pair *p, struct err *e)
{
	struct remote *target = &p->remotes[TARGET];
	const struct migration reverse = migration_reversed(*p->m);
	struct positions unused;

	if (remote_open(target, p->m->target, NULL, e))
		return e->code;
	if (target == p->server)
		return remote_run(target, e,
				  "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; "
				  "START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY");
	return feed_changes.snapshot(&reverse, target, &unused, e);
}

/* A server's snapshot does not cover definitions, so they are read while no changes are being
 * applied to the target. */
static int read_definitions(struct comparison_pair *p, int side, struct err *e)
{
	struct remote *r = &p->remotes[side];

	for (size_t i = 0; i < p->m->databases_n; i++) {
		struct database_pair *d = &p->databases[i];
		if (dictionary_read_collation(r, p->m->databases[i], d->collations[side], e) ||
		    dictionary_read(r, p->m->databases[i], &d->objects[side], e) ||
		    dictionary_require_visible(r->side, &d->objects[side], e) ||
		    unlock_tables(p, e))
			return e->code;
	}
	return 0;
}

int compare_open(const struct migration *m, struct remote *take_source, const struct positions *at,
		 struct comparison_pair **ret_pair, struct err *e)
{
	struct comparison_pair *p = calloc(1, sizeof *p);

	if (!p) {
		remote_close(take_source);
		return compare_no_memory(e);
	}
	p->m = m;
	p->at = p->ahead = *at;
	p->lacks_log = at->of[0].offset == 0;
	p->remotes[SOURCE] = *take_source;
	*take_source = (struct remote){0};
	p->server = &p->remotes[migration_exports(m) ? TARGET : SOURCE];
	randombytes_buf(p->hash_key, sizeof p->hash_key);
	if (open_target(p, e) || remote_run(p->server, e, "SAVEPOINT unlocked") ||
	    read_definitions(p, SOURCE, e) || read_definitions(p, TARGET, e)) {
		compare_close(p);
		return e->code;
	}
	*ret_pair = p;
	return 0;
}

void compare_close(struct comparison_pair *p)
{
	if (!p)
		return;
	for (int side = 0; side < SIDES; side++) {
		remote_close(&p->remotes[side]);
		for (size_t i = 0; i < p->m->databases_n; i++)
			dictionary_done(&p->databases[i].objects[side]);
	}
	for (size_t i = 0; i < p->tables_n; i++) {
		relation_free(p->tables[i].relation);
		relation_free(p->tables[i].target_relation);
		buf_done(&p->tables[i].conditions);
	}
	remote_close(&p->watcher);
	free(p->tables);
	json_decref(p->result.differences);
	json_decref(p->result.postponed);
	free(p);
}

static int spoiled(const struct side *side, struct err *e)
{
	return err_set(e, ERR_CONFLICT, "the schema of %s changed during the comparison",
		       side->name);
}

/* Sets has_snapshot and estimated_rows of p->tables, from index `first` on. */
static int read_engines(struct comparison_pair *p, size_t database, size_t first, struct err *e)
{
	struct remote_rows list;
	int rc = relation_list(p->server, p->m->databases[database], &list, e);

	for (size_t i = first; i < p->tables_n; i++) {
		struct table_pair *t = &p->tables[i];
		const char *name = t->definitions[p->server - p->remotes]->name;
		size_t row = 0;
		while (row < list.n && strcmp(remote_text(&list, row, LISTED_NAME), name) != 0)
			row++;
		t->has_snapshot = strcmp(remote_text(&list, row, LISTED_ENGINE), "InnoDB") == 0;
		t->estimated_rows = remote_number(&list, row, LISTED_ROWS);
	}
	remote_rows_done(&list);
	return rc;
}

static int compare_definitions(struct comparison_pair *p, struct err *e)
{
	progress_step(p->m->progress, "Comparing the definitions");
	for (size_t i = 0; i < p->m->databases_n; i++) {
		size_t first = p->tables_n;
		if (compare_use(p, i, e) || compare_objects(p, i, e) ||
		    read_engines(p, i, first, e) || unlock_tables(p, e))
			return e->code;
	}
	if (p->result.differences_n && compare_log_ahead(p, e))
		return e->code;
	return p->schema_changed ? spoiled(p->m->source, e) : 0;
}

static int compare_table(struct comparison_pair *p, struct table_pair *t, struct err *e)
{
	const struct compared before = p->result;
	size_t listed = json_array_size(before.differences);
	int rc = compare_rows(p, t, e);

	t->suspect = rc || p->result.differences_n > before.differences_n;
	if (rc || unlock_tables(p, e) ||
	    ((t->suspect || !t->has_snapshot) && compare_log_ahead(p, e)))
		return e->code;
	if (t->altered && (t->suspect || !t->has_snapshot))
		return spoiled(p->m->source, e);
	if (t->has_snapshot || !t->written) {
		p->result.tables++;
		return 0;
	}
	/* The sides were read at different positions, so the result means nothing. */
	p->result = before;
	while (json_array_size(before.differences) > listed)
		json_array_remove(before.differences, listed);
	t->suspect = false;
	json_t *table = json_pack("{s:s,s:s}", "database", t->relation->database, "object",
				  t->relation->name);
	return json_array_append_new(p->result.postponed, table) ? compare_no_memory(e) : 0;
}

static int compare_tables(struct comparison_pair *p, bool with_snapshot, struct err *e)
{
	size_t selected = SIZE_MAX;

	for (size_t i = 0; i < p->tables_n; i++) {
		struct table_pair *t = &p->tables[i];
		if (t->has_snapshot != with_snapshot || !(t->whole || t->conditions_n))
			continue;
		if ((selected != t->database && compare_use(p, t->database, e)) ||
		    compare_table(p, t, e))
			return e->code;
		selected = t->database;
	}
	return 0;
}

static bool has_same(const struct stored_objects *now, const struct stored_object *table,
		     const struct side *server)
{
	for (size_t i = 0; i < now->n; i++) {
		const struct stored_object *o = &now->all[i];
		if (o->kind != STORED_TABLE || !o->sql || strcmp(o->name, table->name) != 0)
			continue;
		json_t *a = compare_facts(table, server), *b = compare_facts(o, server);
		bool same = json_equal(a, b);
		json_decref(a);
		json_decref(b);
		return same;
	}
	return false;
}

/* Finds the schema changes of suspect tables that the log does not show. */
static int check_unaltered(struct comparison_pair *p, int side, struct err *e)
{
	const struct side *place = side == SOURCE ? p->m->source : p->m->target;
	struct stored_objects now = {0};
	struct remote r;
	int rc = 0;

	for (size_t i = 0, read = SIZE_MAX; i < p->tables_n && rc == 0; i++) {
		const struct table_pair *t = &p->tables[i];
		if (t->suspect && read != t->database) {
			read = t->database;
			dictionary_done(&now);
			if (remote_open(&r, place, NULL, e) ||
			    dictionary_read(&r, p->m->databases[read], &now, e))
				rc = e->code;
			remote_close(&r);
		}
		if (rc == 0 && t->suspect && !has_same(&now, t->definitions[side], p->server->side))
			rc = spoiled(place, e);
	}
	dictionary_done(&now);
	return rc;
}

int compare_run(struct comparison_pair *p, const struct compared_before *since,
		struct compared *ret_result, struct err *e)
{
	int rc = 0;

	if (!(p->result.differences = json_array()) || !(p->result.postponed = json_array()))
		return compare_no_memory(e);
	/* Tables without a snapshot come first, when they are least likely to have changed. */
	if (compare_definitions(p, e) || (since && compare_log_since(p, since, e)) ||
	    compare_tables(p, false, e) || compare_tables(p, true, e))
		rc = e->code;
	progress_end(p->m->progress);
	if (rc == ERR_NOT_FOUND) /* a table that was there at the beginning */
		rc = e->code = ERR_CONFLICT;
	if (rc && (remote_may_retry(e) || cli_interrupted()))
		return rc;

	struct err later;
	if (check_unaltered(p, SOURCE, &later) || check_unaltered(p, TARGET, &later)) {
		*e = later;
		return e->code;
	}
	if (rc == 0) {
		*ret_result = p->result;
		p->result = (struct compared){0};
	}
	return rc;
}
