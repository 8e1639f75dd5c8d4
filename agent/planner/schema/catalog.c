#include "agent/planner/schema/catalog.h"

#include "agent/planner/schema/catalog_added.h"
#include "agent/planner/schema/catalog_older.h"
#include "common/mysql/temporary.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define COLUMNS_MAX 4096 /* of a table; SQLite has at most 2000 */

static struct slice keep(struct ast_memory *m, struct slice text)
{
	uint8_t *p = text.n ? ast_allocate(m, text.n) : NULL;

	if (p)
		memcpy(p, text.p, text.n);
	return slice_of(p, p ? text.n : 0);
}

/* The rows of one table, view or trigger. */
struct part {
	struct slice kind;
	struct catalog_table t;
	struct rd rows;
	uint32_t rows_n;
	struct slice *names; /* COLUMNS_MAX */
	uint32_t names_n;
};

struct catalog_defaults catalog_defaults(uint16_t collation)
{
	const struct my_collation *c = collation_of(collation ? collation : COLLATION_UTF8MB4_BIN);
	struct catalog_defaults made;

	snprintf(made.text, sizeof made.text,
		 "CREATE VIEW `" CATALOG_DEFAULTS "` AS SELECT '%s' AS collation", c->name);
	return made;
}

static void take_defaults(struct catalog *c, struct slice sql)
{
	const uint8_t *begin = memchr(sql.p, '\'', sql.n);
	size_t n = begin ? sql.n - (size_t)(begin + 1 - sql.p) : 0;
	const uint8_t *end = n ? memchr(begin + 1, '\'', n) : NULL;
	const struct my_collation *found =
		end ? collation_named(slice_of(begin + 1, (size_t)(end - begin - 1))) : NULL;

	if (found)
		c->collation = found->id;
	c->has_collation = found != NULL;
}

void catalog_set_default(struct catalog *c, uint16_t collation)
{
	if (c->has_collation || c->collation == collation)
		return;
	c->collation = collation;
	for (uint32_t i = 0; i < c->routines_n; i++)
		c->routines[i].collation = collation;
}

static bool contains(struct slice sql, const char *text)
{
	return sql.n && memmem(sql.p, sql.n, text, strlen(text));
}

static int add(struct catalog *c, const struct part *p, struct err *e)
{
	struct catalog_table t = p->t;
	struct slice name = t.table.name;

	if (slice_eq(p->kind, slice_str("trigger"))) {
		c->reads_user |= contains(t.sql, "my_setting('user");
		c->reads_variables |= contains(t.sql, "my_variable('");
		c->triggers[c->triggers_n++] = (struct catalog_trigger){name, p->names[0], t.sql};
		return 0;
	}
	if (slice_eq(p->kind, slice_str("index"))) {
		c->indexes[c->indexes_n++] = (struct catalog_index){name, p->names[0], t.sql};
		return 0;
	}
	bool view = slice_eq(p->kind, slice_str("view"));
	if (view && definition_read(name, t.sql, &c->memory, &c->routines[c->routines_n])) {
		c->routines_n++;
		return 0;
	}
	if (view && slice_eq(name, slice_str(CATALOG_DEFAULTS))) {
		take_defaults(c, t.sql);
		return 0;
	}
	int rc = my_table_of_note(t.sql, name, view ? NULL : p->names, p->names_n, &c->memory,
				  &t.table, e);

	t.ours = rc == 1;
	if (t.ours && !view)
		catalog_added_find(&t);
	if (rc == 0 && !view)
		rc = catalog_older(&t, p->rows, p->rows_n, &c->memory, e);
	if (rc < 0)
		return rc;
	my_table_set_legacy(&t.table, !t.ours || t.table.legacy);
	t.table.name = name;
	t.table.is_view = view;
	c->tables[c->tables_n++] = t;
	return 0;
}

/* The rows come sorted by table. */
static int take_rows(struct catalog *c, const struct sql_result *r, struct err *e)
{
	struct part p = {.names = malloc(COLUMNS_MAX * sizeof *p.names)};
	struct rd values = r->values;
	int rc = 0;

	c->partial = r->truncated;
	c->tables = ast_allocate(&c->memory, (size_t)(r->rows_n + 1) * sizeof *c->tables);
	c->triggers = ast_allocate(&c->memory, (size_t)(r->rows_n + 1) * sizeof *c->triggers);
	c->routines = ast_allocate(&c->memory, (size_t)(r->rows_n + 1) * sizeof *c->routines);
	c->indexes = ast_allocate(&c->memory, (size_t)(r->rows_n + 1) * sizeof *c->indexes);
	if (!p.names || !c->tables || !c->indexes || !c->triggers || !c->routines) {
		free(p.names);
		return err_set(e, ERR_NOMEM, "no memory for the table definitions");
	}
	for (uint64_t i = 0; i <= r->rows_n && !rc; i++) {
		struct value v[CATALOG_COLUMNS] = {0};
		struct rd row = values;
		for (uint32_t k = 0; k < CATALOG_COLUMNS && i < r->rows_n; k++)
			v[k] = value_get(&values);
		if (i == r->rows_n || !slice_eq(v[1].s, p.t.table.name) ||
		    !slice_eq(v[0].s, p.kind)) {
			if (p.t.table.name.n)
				rc = add(c, &p, e);
			p.t = (struct catalog_table){.table.name = keep(&c->memory, v[1].s),
						     .sql = keep(&c->memory, v[2].s)};
			p.kind = v[0].s;
			p.rows = row;
			p.rows_n = p.names_n = 0;
		}
		p.rows_n++;
		if (v[2].type == VALUE_TEXT && v[3].type == VALUE_TEXT && p.names_n < COLUMNS_MAX)
			p.names[p.names_n++] = keep(&c->memory, v[3].s);
	}
	free(p.names);
	return rc;
}

static int by_name(const void *a, const void *b)
{
	const struct slice *x = &((const struct catalog_table *)a)->table.name,
			   *y = &((const struct catalog_table *)b)->table.name;
	int order = strncasecmp((const char *)x->p, (const char *)y->p, x->n < y->n ? x->n : y->n);

	return order ? order : (x->n > y->n) - (x->n < y->n);
}

void catalog_sort(struct catalog *c)
{
	qsort(c->tables, c->tables_n, sizeof *c->tables, by_name);
}

/* A trigger still asks for its table's old name after SQLite's own ALTER TABLE has renamed it. */
static bool tells_cascades(const struct catalog *c)
{
	bool asks = false;

	for (const struct catalog_trigger *t = c->triggers; t < c->triggers + c->triggers_n; t++) {
		bool calls = contains(t->sql, "my_is_direct(");
		char name[300];
		snprintf(name, sizeof name, " `%.*s`,'", (int)t->table.n, (const char *)t->table.p);
		if ((!contains(t->name, ".touch") && !contains(t->sql, "/*my2 ")) ||
		    (calls && !contains(t->sql, name)))
			return false;
		asks |= calls;
	}
	return asks;
}

/* ON UPDATE CURRENT_TIMESTAMP in a table without MySQL's definition is known by the trigger
 * `table.column.touch` alone, where the table may have had another name. */
static void take_touch(struct catalog *c, const struct catalog_trigger *trigger)
{
	static const char end[] = ".touch";
	const struct catalog_table *found = catalog_table(c, trigger->table);
	size_t n = sizeof end - 1;
	struct slice name = trigger->name;

	if (!found || found->ours || name.n <= n || memcmp(name.p + name.n - n, end, n) != 0)
		return;
	name.n -= n;
	for (uint32_t i = 0; i < found->table.columns_n; i++) {
		struct my_column *column = &found->table.columns[i];
		size_t at = name.n > column->name.n ? name.n - column->name.n : 0;
		if (at && name.p[at - 1] == '.' &&
		    my_name_eq(slice_of(name.p + at, name.n - at), column->name))
			column->flags |= MY_NOW_ON_UPDATE;
	}
}

int catalog_new(struct catalog **ret_catalog, const char *database, const struct sql_answer *answer,
		struct err *e)
{
	struct catalog *c = calloc(1, sizeof *c);
	struct sql_result_cursor cursor;
	struct sql_result r;

	if (!c)
		return err_set(e, ERR_NOMEM, "no memory for the table definitions");
	strncpy(c->database, database, sizeof c->database - 1);
	c->collation = COLLATION_UTF8MB4_BIN;
	c->group = answer->group;
	c->index = answer->index;
	sql_result_cursor_init(&cursor, answer);
	int rc = sql_result_next(&cursor, &r) == 1 && r.kind == SQL_ROWS &&
				 r.columns_n == CATALOG_COLUMNS
			 ? take_rows(c, &r, e)
			 : err_set(e, ERR_PROTOCOL, "the table definitions cannot be read");
	if (rc < 0) {
		catalog_free(c);
		return rc;
	}
	catalog_sort(c);
	for (uint32_t i = 0; i < c->triggers_n; i++)
		take_touch(c, &c->triggers[i]);
	c->tells_cascades = tells_cascades(c);
	for (uint32_t i = 0; i < c->routines_n; i++)
		c->routines[i].collation = c->collation;
	*ret_catalog = c;
	return 0;
}

void catalog_free(struct catalog *c)
{
	if (!c)
		return;
	ast_release(&c->memory);
	free(c);
}

const struct definition *catalog_routine(const struct catalog *c, enum word word, struct slice name)
{
	for (uint32_t i = 0; i < c->routines_n; i++)
		if (c->routines[i].word == word && my_name_eq(c->routines[i].name, name))
			return &c->routines[i];
	return NULL;
}

const struct catalog_index *catalog_index(const struct catalog *c, struct slice name)
{
	for (uint32_t i = 0; i < c->indexes_n; i++)
		if (my_name_eq(c->indexes[i].name, name))
			return &c->indexes[i];
	return NULL;
}

const struct catalog *catalog_with(const struct catalog *c, struct slice name)
{
	return c->temporary && temporary_is(name) ? c->temporary : c;
}

const struct catalog_table *catalog_table(const struct catalog *c, struct slice name)
{
	struct catalog_table key = {.table.name = name};

	c = catalog_with(c, name);
	return c->tables_n ? bsearch(&key, c->tables, c->tables_n, sizeof *c->tables, by_name)
			   : NULL;
}
