#include "console/testing/load/workload/sql_workload_state.h"

#include "console/client/address.h"
#include "console/testing/load/drivers/drover_link.h"

#include <sodium.h>
#include <stdlib.h>
#include <strings.h>

#define TEXT_BYTES_MAX (1u << 20) /* of a statement */
#define WEIGHT_MAX 1e9

/* By enum sql_dialect. */
static const char *const dialects[] = {"mysql", "postgresql", "sqlite", "default", NULL};

static int check_list(struct sql_reading *r, const struct data_tree *t, const char *key,
		      uint32_t most)
{
	if (t->kind == TREE_LIST && t->n > 0 && t->n <= most)
		return 0;
	return schema_refuse(&r->file, t, "'%s' must be a list of 1 to %u entries", key, most);
}

/* Reads 5, {min: 5} or {min: 5, max: 15}. */
static int read_range(struct sql_reading *r, const struct data_tree *t, const char *what,
		      uint64_t limit, struct sql_range *range)
{
	static const char *const known[] = {"min", "max", NULL};
	const struct data_tree *min = t, *max = t;
	int rc = 0;

	*range = (struct sql_range){0, limit};
	if (t->kind == TREE_MAP && t->n) {
		min = tree_get(t, "min");
		max = tree_get(t, "max");
		rc = schema_check_keys(&r->file, t, known, what);
	}
	if (!rc && min)
		rc = schema_count(&r->file, min, what, 0, limit, &range->least);
	if (!rc && max)
		rc = schema_count(&r->file, max, what, range->least, limit, &range->most);
	return rc;
}

/* --- statements --- */

int sql_reading_add_query(struct sql_reading *r, const struct data_tree *at, struct buf *text,
			  struct sql_query **ret_query)
{
	struct sql_workload *w = r->w;

	if (w->queries_n == SQL_QUERIES_MAX)
		return schema_refuse(&r->file, at, "a workload has at most %d statements",
				     SQL_QUERIES_MAX);
	if (!buf_ok(text))
		return schema_refuse(&r->file, at, "a statement has at most %u MiB",
				     TEXT_BYTES_MAX >> 20);
	struct sql_query *q = &w->queries[w->queries_n];
	q->number = w->queries_n++;
	q->line = at->line;
	q->text = pool_copy(&w->pool, buf_str(text), text->len);
	*ret_query = q;
	return q->text ? 0 : schema_no_memory(&r->file);
}

static int choose_dialect(struct sql_reading *r, const struct data_tree **t)
{
	const char *dialect = dialects[r->w->dialect];
	const struct data_tree *map = *t, *chosen = tree_get(map, dialect);

	/* YAML reads "SELECT a: b" as a mapping. */
	if (map->n && strchr(map->keys[0]->text, ' '))
		return schema_refuse(&r->file, map, "put a statement that contains ': ' in quotes");
	int rc = schema_check_keys(&r->file, map, dialects, "a statement with variants");
	*t = chosen ? chosen : tree_get(map, "default");
	if (!rc && !*t)
		return schema_refuse(
			&r->file, map,
			"the statement has no variant for this target; add '%s' or 'default'",
			dialect);
	return rc;
}

static int read_query(struct sql_reading *r, const struct data_tree *t)
{
	struct sql_query *q = NULL;
	struct err e = {0};
	struct buf text;
	int rc = t->kind == TREE_MAP ? choose_dialect(r, &t) : 0;

	if (rc)
		return rc;
	if (t->kind != TREE_TEXT)
		return schema_refuse(&r->file, t,
				     "expected one statement; list several in 'transaction'");
	buf_init(&text, TEXT_BYTES_MAX);
	if (sql_template_parse(&r->template, &text, t->text, r->w->dialect, &e))
		rc = schema_refuse(&r->file, t, "%s", e.text);
	else
		rc = sql_reading_add_query(r, t, &text, &q);
	buf_done(&text);
	if (rc)
		return rc;
	uint32_t *inputs = pool_take(&r->w->pool, (r->template.names_n + 1) * sizeof *inputs);
	if (!inputs)
		return schema_no_memory(&r->file);
	q->inputs = inputs;
	q->inputs_n = r->template.names_n;
	q->writes = r->template.writes;
	q->calls = r->template.calls;
	for (uint32_t i = 0; i < q->inputs_n && !rc; i++)
		rc = sql_reading_resolve(r, t, r->template.names[i], &inputs[i]);
	return rc;
}

static int read_into(struct sql_reading *r, const struct data_tree *t, const struct sql_action *a)
{
	uint32_t n = t->kind == TREE_TEXT ? 1 : t->n, first = r->w->variables_n, variable;
	int rc = t->kind == TREE_TEXT ? 0 : check_list(r, t, "into", SQL_TEMPLATE_NAMES_MAX);

	for (uint32_t i = 0; i < n && !rc; i++)
		rc = sql_reading_declare(r, t->kind == TREE_TEXT ? t : t->items[i], &variable);
	for (uint32_t i = 0; i < a->queries_n; i++) {
		struct sql_query *q = &r->w->queries[a->queries[i].number];
		q->first_output = first;
		q->outputs_n = n;
	}
	return rc;
}

static int read_if_empty(struct sql_reading *r, const struct data_tree *t, struct sql_action *a)
{
	const char *word = t->kind == TREE_TEXT ? t->text : "";

	a->if_empty = !strcmp(word, "skip")	  ? IF_EMPTY_SKIP
		      : !strcmp(word, "rollback") ? IF_EMPTY_ROLLBACK
						  : IF_EMPTY_CONTINUE;
	return a->if_empty ? 0 : schema_refuse(&r->file, t, "'if_empty' must be skip or rollback");
}

/* Reads 'sql' or 'one_of' and what belongs to it, except for 'into'. */
static int read_statement(struct sql_reading *r, const struct data_tree *node, struct sql_action *a)
{
	const struct data_tree *one_of = tree_get(node, "one_of"),
			       *expect = tree_get(node, "expect");
	const struct data_tree *if_empty = tree_get(node, "if_empty"), *sql = tree_get(node, "sql");
	const struct data_tree *writes = tree_get(node, "writes");
	int rc = one_of ? check_list(r, one_of, "one_of", SQL_QUERIES_MAX) : 0;
	bool declared = false;

	if (!rc && writes)
		rc = schema_truth(&r->file, writes, "'writes'", &declared);
	a->queries = &r->w->queries[r->w->queries_n];
	a->queries_n = one_of ? one_of->n : 1;
	for (uint32_t i = 0; i < a->queries_n && !rc; i++) {
		rc = read_query(r, one_of ? one_of->items[i] : sql ? sql : node);
		if (rc)
			return rc;
		struct sql_query *q = &r->w->queries[r->w->queries_n - 1];
		if (writes && !declared && q->writes)
			return schema_refuse(&r->file, writes,
					     "'writes' cannot be false for this statement");
		q->writes |= declared;
		r->writes |= q->writes;
	}
	a->expect = (struct sql_range){0, INT64_MAX};
	if (!rc && expect)
		rc = read_range(r, expect, "'expect'", INT64_MAX, &a->expect);
	return !rc && if_empty ? read_if_empty(r, if_empty, a) : rc;
}

/* --- steps --- */

static int read_step(struct sql_reading *r, const struct data_tree *node, struct sql_action *a);

static int read_steps(struct sql_reading *r, const struct data_tree *node, const char *key,
		      struct sql_action *a)
{
	static const char *const of_statements[] = {"expect", "into", "if_empty", "writes", NULL};
	const struct data_tree *list = tree_get(node, key), *misplaced;
	int rc = check_list(r, list, key, SQL_QUERIES_MAX);

	for (const char *const *k = of_statements; *k && !rc; k++) {
		if ((misplaced = tree_get(node, *k)))
			rc = schema_refuse(&r->file, misplaced,
					   "'%s' belongs to a single statement, not to '%s'", *k,
					   key);
	}
	if (rc)
		return rc;
	a->steps_n = list->n;
	a->steps = pool_take(&r->w->pool, list->n * sizeof *a->steps);
	if (!a->steps)
		return schema_no_memory(&r->file);
	for (uint32_t i = 0; i < list->n && !rc; i++)
		rc = read_step(r, list->items[i], &a->steps[i]);
	return rc;
}

static int read_repeat(struct sql_reading *r, const struct data_tree *node, struct sql_action *a)
{
	const struct data_tree *repeat = tree_get(node, "repeat"), *index = tree_get(node, "index");
	int rc;

	if (!repeat)
		return index ? schema_refuse(&r->file, index, "'index' needs 'repeat'") : 0;
	if (tree_get(node, "into"))
		return schema_refuse(
			&r->file, repeat,
			"a repeated statement cannot have 'into'; repeat a list of 'steps'");
	if (repeat->kind == TREE_TEXT && !strchr("+-0123456789", repeat->text[0]))
		rc = sql_reading_resolve(r, repeat,
					 slice_str(repeat->text + (repeat->text[0] == ':')),
					 &a->repeat_variable);
	else if (repeat->kind == TREE_MAP && !tree_get(repeat, "max"))
		rc = schema_refuse(&r->file, repeat,
				   "'repeat' must be like 10 or {min: 5, max: 15}");
	else
		rc = read_range(r, repeat, "'repeat'", SQL_REPEAT_MAX, &a->repeat);
	return !rc && index ? sql_reading_declare(r, index, &a->index_variable) : rc;
}

/* Reads an operation or a step. `list` is the key of its steps. Only the names in its 'into' stay
 * visible afterwards. */
static int read_action(struct sql_reading *r, const struct data_tree *node, const char *list,
		       struct sql_action *a)
{
	const struct data_tree *parameters = tree_get(node, "parameters"),
			       *into = tree_get(node, "into");
	int bodies = !!tree_get(node, "sql") + !!tree_get(node, "one_of") + !!tree_get(node, list);
	uint32_t visible_n = r->visible_n;

	*a = (struct sql_action){.line = node->line,
				 .repeat = {1, 1},
				 .repeat_variable = SQL_NONE,
				 .index_variable = SQL_NONE};
	if (node->kind == TREE_MAP && bodies != 1)
		return schema_refuse(&r->file, node,
				     "exactly one of 'sql', 'one_of' and '%s' is needed", list);
	int rc = read_repeat(r, node, a);
	if (!rc && parameters)
		rc = sql_reading_parameters(r, parameters, a);
	if (!rc)
		rc = tree_get(node, list) ? read_steps(r, node, list, a)
					  : read_statement(r, node, a);
	r->visible_n = visible_n;
	return !rc && into ? read_into(r, into, a) : rc;
}

static int read_step(struct sql_reading *r, const struct data_tree *node, struct sql_action *a)
{
	static const char *const known[] = {"sql",	"one_of", "steps", "parameters",
					    "repeat",	"index",  "into",  "expect",
					    "if_empty", "writes", NULL};
	int rc = 0;

	if (node->kind == TREE_MAP && node->n && strchr(node->keys[0]->text, ' '))
		return choose_dialect(r, &node);
	if (node->kind == TREE_MAP)
		rc = schema_check_keys(&r->file, node, known, "a step");
	return rc ? rc : read_action(r, node, "steps", a);
}

/* --- operations --- */

static int read_name(struct sql_reading *r, const struct data_tree *t, struct sql_operation *o)
{
	int rc = schema_text(&r->file, t, "the name of an operation", &o->name);

	if (rc)
		return rc;
	bool plain = o->name[0] && strlen(o->name) < SQL_WORKLOAD_NAME_MAX;
	for (const char *c = o->name; *c; c++)
		plain &= (uint8_t)*c >= ' ' && *c != 127;
	if (!plain)
		return schema_refuse(
			&r->file, t,
			"the name of an operation has 1 to %d bytes and no control characters",
			SQL_WORKLOAD_NAME_MAX - 1);
	for (const struct sql_operation *other = r->w->operations; other < o; other++) {
		if (strcmp(other->name, o->name) == 0)
			return schema_refuse(&r->file, t,
					     "'%s' duplicates the operation in line %u", o->name,
					     other->action.line);
	}
	return 0;
}

static int read_operation(struct sql_reading *r, const struct data_tree *node,
			  struct sql_operation *o)
{
	static const char *const known[] = {"name",   "weight",	     "sql",
					    "one_of", "transaction", "parameters",
					    "expect", "writes",	     NULL};
	const struct data_tree *name = tree_get(node, "name"), *weight = tree_get(node, "weight");
	const struct data_tree *transaction = tree_get(node, "transaction");
	int rc = node->kind == TREE_MAP ? schema_check_keys(&r->file, node, known, "an operation")
					: 0;

	if (rc)
		return rc;
	if (!name)
		return schema_refuse(&r->file, node,
				     "an operation needs a name: {name: ping, sql: SELECT 1}");
	o->weight = 1;
	rc = read_name(r, name, o);
	if (!rc && weight)
		rc = schema_real(&r->file, weight, "'weight'", WEIGHT_MAX, &o->weight);
	o->weights = o->weight + (o > r->w->operations ? o[-1].weights : 0);
	if (!rc && transaction && r->w->over_http)
		rc = schema_refuse(
			&r->file, transaction,
			"'%s' is a transaction, which a workload cannot run over HTTP; use "
			"drover's MySQL port or its cluster.ini",
			o->name);
	r->writes = false;
	if (!rc)
		rc = read_action(r, node, "transaction", &o->action);
	o->writes = r->writes;
	return rc;
}

static int read_isolation(struct sql_reading *r, const struct data_tree *t)
{
	static const char *const levels[] = {"READ UNCOMMITTED", "READ COMMITTED",
					     "REPEATABLE READ", "SERIALIZABLE", NULL};

	if (r->w->dialect == SQL_OF_DROVER)
		return schema_refuse(
			&r->file, t,
			"drover has isolation levels only on its MySQL port; use that, or "
			"remove 'isolation'");
	r->w->isolation_line = t->line;
	for (const char *const *level = levels; *level && t->kind == TREE_TEXT; level++) {
		if (strcasecmp(*level, t->text) == 0) {
			r->w->isolation = *level;
			return 0;
		}
	}
	return schema_refuse(
		&r->file, t,
		"'isolation' must be read uncommitted, read committed, repeatable read or "
		"serializable");
}

static int read_top(struct sql_reading *r, const struct data_tree *top)
{
	static const char *const known[] = {"isolation", "operations", NULL};
	const struct data_tree *list = tree_get(top, "operations"),
			       *isolation = tree_get(top, "isolation");
	struct sql_workload *w = r->w;

	if (!top)
		return err_set(r->file.e, ERR_INVALID,
			       "%s is empty; a workload begins with 'operations:', see "
			       "drover-load-workloads(7)",
			       w->path);
	if (tree_get(top, "tables"))
		return schema_refuse(&r->file, top,
				     "this is a schema, not a workload; pass it to --schema");
	int rc = top->kind == TREE_MAP ? schema_check_keys(&r->file, top, known, "a workload") : 0;
	if (rc)
		return rc;
	if (!list)
		return schema_refuse(&r->file, top, "a workload begins with 'operations:'");
	rc = check_list(r, list, "operations", SQL_WORKLOAD_OPERATIONS_MAX);
	if (!rc && isolation)
		rc = read_isolation(r, isolation);
	for (uint32_t i = 0; i < list->n && !rc; i++)
		rc = read_operation(r, list->items[i], &w->operations[w->operations_n++]);
	if (!rc && w->operations[w->operations_n - 1].weights <= 0)
		rc = schema_refuse(&r->file, list, "at least one operation needs a weight above 0");
	return rc;
}

static int choose_source(struct sql_workload *w, const struct source_kind *target,
			 const char *address, struct err *e)
{
	if (strcmp(target->name, "postgresql") == 0) {
		w->source = &sql_link_postgresql;
		w->dialect = SQL_OF_POSTGRESQL;
	} else if (strcmp(target->name, "mysql") == 0) {
		w->source = &sql_link_mysql;
	} else if (strcmp(target->name, "drover") != 0) {
		return err_set(e, ERR_INVALID,
			       "a workload consists of SQL, which %s does not run; use MySQL, "
			       "PostgreSQL or drover, or omit --workload",
			       target->text);
	} else if (address_is(address, "mysql")) {
		w->source = &sql_link_drover_mysql;
	} else {
		w->source = &sql_link_drover;
		w->over_http = drover_link_is_http(address);
		w->dialect = SQL_OF_DROVER;
	}
	return 0;
}

int sql_workload_read(struct sql_workload **ret_workload, const char *path,
		      const struct data_schema *s, const struct source_kind *target,
		      const char *address, struct err *e)
{
	struct sql_workload *w = calloc(1, sizeof *w);
	struct sql_reading *r = calloc(1, sizeof *r);
	struct data_tree *top = NULL;
	int rc;

	if (!w || !r || !(w->path = pool_copy(&w->pool, path, strlen(path)))) {
		rc = err_set(e, ERR_NOMEM, "%s: out of memory", path);
		goto out;
	}
	w->schema = s;
	randombytes_buf(&w->random_seed, sizeof w->random_seed);
	w->random_row = ROWS_MAX / 4 + w->random_seed % (ROWS_MAX / 2);
	r->file = (struct schema_reading){.path = path, .e = e};
	r->w = w;
	rc = choose_source(w, target, address ? address : "", e);
	if (!rc)
		rc = tree_read(&top, &w->pool, path, "workload", e);
	if (!rc)
		rc = read_top(r, top);
	if (!rc)
		*ret_workload = w;
out:
	free(r);
	if (rc)
		sql_workload_free(w);
	return rc;
}

void sql_workload_free(struct sql_workload *w)
{
	if (!w)
		return;
	for (uint32_t i = 0; i < w->variables_n; i++)
		schema_free(w->variables[i].own);
	pool_done(&w->pool);
	free(w);
}

uint32_t sql_workload_operations(const struct sql_workload *w)
{
	return w->operations_n;
}

const char *sql_workload_name(const struct sql_workload *w, uint32_t operation)
{
	return w->operations[operation].name;
}

double sql_workload_weight(const struct sql_workload *w, uint32_t operation)
{
	return w->operations[operation].weight;
}

bool sql_workload_writes(const struct sql_workload *w, uint32_t operation)
{
	return w->operations[operation].writes;
}

const struct source_kind *sql_workload_source(const struct sql_workload *w)
{
	return w->source;
}
