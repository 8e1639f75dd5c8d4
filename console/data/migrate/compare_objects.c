/* Pairs the objects of both sides, and compares their facts. */
#include "console/data/migrate/compare_state.h"

#include "common/array.h"
#include "common/json.h"
#include "console/data/migrate/dictionary_text.h"
#include "common/mysql/json_tree.h"

#define EXPANDED "\"expanded_query\": \""
#define EXCERPT_BYTES 120
#define CONTEXT_BYTES 40

struct object_pair {
	struct comparison_pair *p;
	size_t database;
	const struct stored_object *source;
	json_t *facts[SIDES]; /* that have no equal yet */
};

/* --- expressions --- */

/* MariaDB does not escape the strings of a trace, so that is read by lines. */
static void put_expanded(const struct side *server, const char *trace, struct buf *b)
{
	struct buf sql;

	buf_init(&sql, REMOTE_SQL_BYTES_MAX);
	for (const char *end; (trace = strstr(trace, EXPANDED)) && (end = strstr(trace, "\"\n"));
	     trace = end) {
		struct slice text = slice_of(trace, (size_t)(end - trace));
		slice_take(&text, EXPANDED);
		if (server->flavor == FLAVOR_MYSQL) {
			buf_clear(&sql);
			json_unescape_content(text, &sql);
			text = slice_str(buf_str(&sql));
		}
		compare_put_tokens(text, NULL, server, true, b);
		buf_put_text(b, ";");
	}
	buf_done(&sql);
}

/* Adds "rewritten": the query as the server prints it, or "" if it does not. It comes from the
 * optimizer trace, because the text in EXPLAIN's note can depend on the tables' rows. */
static int rewrite(struct remote *server, json_t *fact, struct err *e)
{
	const char *query = json_field_text(fact, "query");
	struct remote_rows trace = {0};
	struct buf text;

	if (!*query || json_object_get(fact, "rewritten"))
		return 0;
	if ((remote_run(
		     server, e,
		     "SET optimizer_trace = 'enabled=on', optimizer_switch = 'derived_merge=off'; "
		     "EXPLAIN %s",
		     query) ||
	     remote_query(server, &trace, e,
			  "SELECT trace FROM information_schema.optimizer_trace")) &&
	    remote_may_retry(e))
		return e->code;
	buf_init(&text, REMOTE_SQL_BYTES_MAX);
	put_expanded(server->side, remote_text(&trace, 0, 0), &text);
	json_object_set_new(fact, "rewritten", json_text(slice_str(buf_str(&text))));
	buf_done(&text);
	remote_rows_done(&trace);
	return remote_run(server, e, "SET optimizer_trace = 'enabled=off'");
}

/* --- facts --- */

static size_t find_fact(const json_t *facts, size_t from, const char *name)
{
	while (from < json_array_size(facts) &&
	       strcasecmp(json_field_text(json_array_get(facts, from), "name"), name) != 0)
		from++;
	return from;
}

static bool are_equal(const json_t *a, const json_t *b)
{
	const char *rewritten = json_field_text(a, "rewritten");

	return strcmp(json_field_text(a, "text"), json_field_text(b, "text")) == 0 ||
	       (*rewritten && strcmp(rewritten, json_field_text(b, "rewritten")) == 0);
}

static void remove_equal(json_t *facts[SIDES])
{
	for (size_t i = json_array_size(facts[SOURCE]); i-- > 0;) {
		const json_t *fact = json_array_get(facts[SOURCE], i), *other;
		const char *name = json_field_text(fact, "name");
		size_t k = find_fact(facts[TARGET], 0, name);
		while ((other = json_array_get(facts[TARGET], k)) && !are_equal(fact, other))
			k = find_fact(facts[TARGET], k + 1, name);
		if (other) {
			json_array_remove(facts[SOURCE], i);
			json_array_remove(facts[TARGET], k);
		}
	}
}

/* "..." and the part of a long text from `from` on. */
static void put_excerpt(const char *text, size_t from, struct buf *b)
{
	buf_printf(b, "\"%s%.*s%s\"", from ? "..." : "", EXCERPT_BYTES, text + from,
		   strlen(text + from) > EXCERPT_BYTES ? "..." : "");
}

/* One of the facts may be NULL. */
static void report_fact(const struct object_pair *o, const json_t *source, const json_t *target)
{
	bool rewritten =
		*json_field_text(source, "rewritten") && *json_field_text(target, "rewritten");
	const char *a = json_field_text(source, rewritten ? "rewritten" : "text");
	const char *b = json_field_text(target, rewritten ? "rewritten" : "text");
	const char *name = json_field_text(source ? source : target, "name");
	size_t same = 0;
	struct buf text;

	/* In the cluster an object may have no definer. A server then gives it one. */
	if (!source && strcmp(name, FACT_DEFINER) == 0)
		return;
	while (a[same] && a[same] == b[same])
		same++;
	size_t from = same > EXCERPT_BYTES - CONTEXT_BYTES ? same - CONTEXT_BYTES : 0;

	buf_init(&text, 8 * EXCERPT_BYTES + 2 * ADDRESS_PLACE_MAX);
	for (int side = 0; side < SIDES; side++) {
		if (side == SOURCE ? source : target)
			put_excerpt(side == SOURCE ? a : b, from, &text);
		else
			buf_put_text(&text, "missing");
		buf_printf(&text, " in %s%s", o->p->remotes[side].side->name,
			   side == SOURCE ? ", but " : "");
	}
	compare_report(o->p, o->database, o->source->name, "different_definition", NULL,
		       "in this %s, %s is %s", dictionary_kind_name(o->source->kind), name,
		       buf_str(&text));
	buf_done(&text);
}

static int compare_pair(struct object_pair *o, struct err *e)
{
	json_t **facts = o->facts;

	remove_equal(facts);
	for (int side = 0; side < SIDES; side++) {
		for (size_t i = 0; i < json_array_size(facts[side]); i++) {
			if (rewrite(o->p->server, json_array_get(facts[side], i), e))
				return e->code;
		}
	}
	remove_equal(facts);
	for (size_t i = 0; i < json_array_size(facts[SOURCE]); i++) {
		const json_t *fact = json_array_get(facts[SOURCE], i);
		size_t k = find_fact(facts[TARGET], 0, json_field_text(fact, "name"));
		report_fact(o, fact, json_array_get(facts[TARGET], k));
		json_array_remove(facts[TARGET], k);
	}
	for (size_t k = 0; k < json_array_size(facts[TARGET]); k++)
		report_fact(o, NULL, json_array_get(facts[TARGET], k));
	return 0;
}

/* --- objects --- */

/* The facts of an object. A trigger gets an extra fact that names the trigger which runs before it:
 * the previous object, if their first facts (the timing) are equal. */
static json_t *facts_of(const struct stored_objects *objects, size_t i, const struct side *server)
{
	const struct stored_object *o = &objects->all[i];
	json_t *facts = compare_facts(o, server);

	if (facts && i > 0 && o->kind == STORED_TRIGGER && o[-1].kind == STORED_TRIGGER) {
		json_t *previous = compare_facts(o - 1, server);
		if (json_equal(json_array_get(facts, 0), json_array_get(previous, 0)))
			json_array_append_new(facts,
					      json_pack("{s:s,s:s}", "name", "the predecessor",
							"text", o[-1].name));
		json_decref(previous);
	}
	return facts;
}

/* A replica or Galera node does not show whether an event of another server is enabled. */
static void compare_status(struct comparison_pair *p, size_t database, const size_t at[SIDES])
{
	const struct stored_objects *objects = p->databases[database].objects;
	enum schedule_status status[SIDES];

	for (int side = 0; side < SIDES; side++)
		status[side] = dictionary_text_status(&objects[side].all[at[side]]);
	bool in_source = status[SOURCE] == SCHEDULE_ON, in_target = status[TARGET] == SCHEDULE_ON;

	if (in_source != in_target && status[p->server - p->remotes] != SCHEDULE_OF_REPLICA)
		compare_report(p, database, objects[SOURCE].all[at[SOURCE]].name,
			       "different_definition", NULL, "the event is enabled only in %s",
			       in_source ? p->m->source->name : p->m->target->name);
}

static int compare_object(struct comparison_pair *p, size_t database, const size_t at[SIDES],
			  struct err *e)
{
	const struct stored_objects *objects = p->databases[database].objects;
	struct object_pair o = {
		.p = p, .database = database, .source = &objects[SOURCE].all[at[SOURCE]]};

	if (o.source->kind == STORED_EVENT)
		compare_status(p, database, at);
	if (o.source->kind != STORED_TABLE)
		p->result.objects++;
	else if (!ARRAY_GROW(p->tables, p->tables_n))
		return compare_no_memory(e);
	else
		p->tables[p->tables_n++] = (struct table_pair){
			.database = database,
			.definitions = {o.source, &objects[TARGET].all[at[TARGET]]},
			.whole = true};
	for (int side = 0; side < SIDES; side++)
		o.facts[side] = facts_of(&objects[side], at[side], p->server->side);
	int rc = o.facts[SOURCE] && o.facts[TARGET] ? compare_pair(&o, e) : compare_no_memory(e);

	json_decref(o.facts[SOURCE]);
	json_decref(o.facts[TARGET]);
	return rc;
}

/* A server with lower_case_table_names changes a name's case. objects->n: there is none. */
static size_t find_object(const struct stored_objects *objects, const struct stored_object *o)
{
	size_t found = objects->n;

	for (size_t i = 0; i < objects->n; i++) {
		if (objects->all[i].kind != o->kind ||
		    strcasecmp(objects->all[i].name, o->name) != 0)
			continue;
		found = i;
		if (strcmp(objects->all[i].name, o->name) == 0)
			break;
	}
	return found;
}

int compare_objects(struct comparison_pair *p, size_t database, struct err *e)
{
	const struct database_pair *d = &p->databases[database];
	const char *target = p->m->target->name;

	if (strcmp(dictionary_collation(p->server->side, d->collations[SOURCE]),
		   dictionary_collation(p->server->side, d->collations[TARGET])) != 0)
		compare_report(p, database, "", "different_definition", NULL,
			       "the database's collation is %s in %s, but %s in %s",
			       d->collations[SOURCE], p->m->source->name, d->collations[TARGET],
			       target);
	for (int side = 0; side < SIDES; side++) {
		const struct stored_objects *own = &d->objects[side], *others = &d->objects[!side];
		for (size_t i = 0; i < own->n; i++) {
			const struct stored_object *o = &own->all[i];
			size_t k = find_object(others, o);
			if (k == others->n || find_object(own, &others->all[k]) != i)
				compare_report(p, database, o->name,
					       side == SOURCE ? "missing_object" : "extra_object",
					       NULL, "the %s is %s in %s",
					       dictionary_kind_name(o->kind),
					       side == SOURCE ? "missing" : "only", target);
			else if (side == SOURCE &&
				 compare_object(p, database, (const size_t[]){i, k}, e))
				return e->code;
		}
	}
	return 0;
}
