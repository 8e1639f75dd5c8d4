#include "common/mysql/schema/catalog.h"

#include "common/array.h"
#include "common/mysql/schema/catalog_added.h"
#include "common/mysql/schema/catalog_older.h"
#include "common/mysql/temporary.h"
#include "common/sql_object.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define COLUMNS_MAX 4096		/* of a table; SQLite has at most 2000 */
#define REPLACED_BYTES_MIN (256u << 10) /* least replaced SQL that justifies a full reload */

static struct slice keep(struct ast_memory *m, struct slice text)
{
	uint8_t *p = text.n ? ast_allocate(m, text.n) : NULL;

	if (p)
		memcpy(p, text.p, text.n);
	return slice_of(p, p ? text.n : 0);
}

/* The rows of one table, view or trigger. */
struct catalog_object {
	struct slice kind;
	struct catalog_table t;
	struct rd rows;
	uint32_t rows_n;
	struct slice *names; /* COLUMNS_MAX */
	uint32_t names_n;
	int64_t rowid; /* of a trigger */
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
	char name[64];
	size_t at = 0;
	bool named = token_seek(sql, &at, "SELECT") &&
		     token_name(token_next(sql, &at), true, name, sizeof name);
	const struct my_collation *found = named ? collation_named(slice_str(name)) : NULL;

	if (found)
		c->collation = found->id;
	c->has_collation = found != NULL;
}

static void set_collations(struct catalog *c)
{
	for (uint32_t i = 0; i < c->routines_n; i++)
		c->routines[i].collation = c->routines[i].attributes.database
						   ? c->routines[i].attributes.database
						   : c->collation;
}

void catalog_set_default(struct catalog *c, uint16_t collation)
{
	if (c->has_collation || c->collation == collation)
		return;
	c->collation = collation;
	set_collations(c);
}

static int no_memory(struct err *e)
{
	return err_set(e, ERR_NOMEM, "no memory for the table definitions");
}

static int add_trigger(struct catalog *c, const struct catalog_object *p, struct err *e)
{
	struct attributes a;

	if (!attributes_read(p->t.sql, &c->memory, &a) || !ARRAY_GROW(c->triggers, c->triggers_n))
		return no_memory(e);
	c->triggers[c->triggers_n++] = (struct catalog_trigger){
		p->t.table.name, p->names[0], p->t.sql, p->rowid, marks_is_rule(p->t.sql), a};
	return 0;
}

static int add_index(struct catalog *c, const struct catalog_object *p, struct err *e)
{
	if (!ARRAY_GROW(c->indexes, c->indexes_n))
		return no_memory(e);
	c->indexes[c->indexes_n++] = (struct catalog_index){p->t.table.name, p->names[0], p->t.sql};
	return 0;
}

static int add_routine(struct catalog *c, struct definition *d, const struct catalog_table *view,
		       struct err *e)
{
	if (!attributes_read(view->sql, &c->memory, &d->attributes) ||
	    !ARRAY_GROW(c->routines, c->routines_n))
		return no_memory(e);
	d->view = view->table.name;
	c->routines[c->routines_n++] = *d;
	return 0;
}

static int add(struct catalog *c, const struct catalog_object *p, struct err *e)
{
	struct catalog_table t = p->t;
	struct slice name = t.table.name;
	struct definition routine;

	c->read_bytes += t.sql.n;
	c->memory.nodes_n = 0; /* the parser's limit is for one definition */
	if (slice_eq(p->kind, slice_str("trigger")))
		return add_trigger(c, p, e);
	if (slice_eq(p->kind, slice_str("index")))
		return add_index(c, p, e);
	bool view = slice_eq(p->kind, slice_str("view"));
	if (view && definition_read(name, t.sql, &c->memory, &routine))
		return add_routine(c, &routine, &t, e);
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
	if ((view && !attributes_read(t.sql, &c->memory, &t.table.attributes)) ||
	    !ARRAY_GROW(c->tables, c->tables_n))
		return no_memory(e);
	c->tables[c->tables_n++] = t;
	return 0;
}

/* The rows come sorted by table. */
static int take_rows(struct catalog *c, struct rd values, uint64_t rows_n, struct err *e)
{
	struct catalog_object p = {.names = malloc(COLUMNS_MAX * sizeof *p.names)};
	int rc = p.names ? 0 : no_memory(e);

	for (uint64_t i = 0; i <= rows_n && !rc; i++) {
		struct value v[CATALOG_COLUMNS] = {0};
		struct rd row = values;
		for (uint32_t k = 0; k < CATALOG_COLUMNS && i < rows_n; k++)
			v[k] = value_get(&values);
		if (i == rows_n || !slice_eq(v[1].s, p.t.table.name) || !slice_eq(v[0].s, p.kind)) {
			if (p.t.table.name.n)
				rc = add(c, &p, e);
			p.t = (struct catalog_table){.table.name = keep(&c->memory, v[1].s),
						     .sql = keep(&c->memory, v[2].s)};
			p.kind = v[0].s;
			p.rows = row;
			p.rowid = v[CATALOG_COLUMNS - 1].i;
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

/* Whether the next token is a string like 'UPDATE `t`,' with this table: rules/cascade.h. */
static bool names_change_of(struct slice sql, size_t at, struct slice table)
{
	char change[2 * SQL_OBJECT_NAME_BYTES];
	size_t name_at = 0;

	return token_name(token_next(sql, &at), true, change, sizeof change) &&
	       token_take(slice_str(change), &name_at, "_") &&
	       token_is_name(token_peek(slice_str(change), name_at), false, table);
}

/* Whether statements should list their direct changes for my_is_direct() (rules/cascade.h): some
 * trigger calls it, and all triggers support it. One whose table SQLite's own ALTER TABLE has
 * renamed does not, since it still passes the old name. */
static bool tells_cascades(const struct catalog *c)
{
	bool asks = false;

	for (const struct catalog_trigger *t = c->triggers; t < c->triggers + c->triggers_n; t++) {
		size_t at = 0;
		bool calls = token_seek_text(t->sql, &at, slice_str("my_is_direct("));
		if ((!t->is_rule && !marks_trigger_settings(t->sql).p) ||
		    (calls && !names_change_of(t->sql, at, t->table)))
			return false;
		asks |= calls;
	}
	return asks;
}

/* In a table without a MySQL definition, only the trigger `table.column.touch` shows that a column
 * has ON UPDATE CURRENT_TIMESTAMP. The table part is ignored, since it may be an old name. */
static void take_touch(struct catalog *c, const struct catalog_trigger *trigger)
{
	const struct catalog_table *found = catalog_table(c, trigger->table);
	struct slice name = trigger->name;

	if (!found || found->ours || !trigger->is_rule || !slice_ends(name, MARK_RULE))
		return;
	name.n -= strlen(MARK_RULE);
	for (uint32_t i = 0; i < found->table.columns_n; i++) {
		struct my_column *column = &found->table.columns[i];
		size_t at = name.n > column->name.n ? name.n - column->name.n : 0;
		if (at && name.p[at - 1] == '.' && my_name_eq(slice_from(name, at), column->name))
			column->flags |= MY_NOW_ON_UPDATE;
	}
}

static void summarize_triggers(struct catalog *c)
{
	c->reads_user = c->reads_variables = false;
	for (const struct catalog_trigger *t = c->triggers; t < c->triggers + c->triggers_n; t++) {
		c->reads_user |=
			token_seek_text(t->sql, &(size_t){0}, slice_str("my_setting('user"));
		c->reads_variables |=
			token_seek_text(t->sql, &(size_t){0}, slice_str("my_variable('"));
	}
	c->tells_cascades = tells_cascades(c);
}

static struct slice referenced(const struct catalog *c, const struct my_foreign *f, uint32_t i)
{
	const struct catalog_table *parent = catalog_table(c, f->table);
	const struct my_key *key = parent && parent->table.keys_n ? parent->table.keys : NULL;

	if (!key || key->kind != MY_PRIMARY || key->parts_n != f->columns_n)
		return slice_str("id");
	return parent->table.columns[key->parts[i].column].name;
}

/* A foreign key without a column list means its parent's primary key. Copies of the catalog share
 * the old arrays, so changed ones are replaced. */
static int follow_primary_keys(struct catalog *c, struct my_table *t, struct err *e)
{
	for (uint32_t i = 0; i < t->foreigns_n; i++) {
		const struct my_foreign *f = &t->foreigns[i];
		bool same = true;
		for (uint32_t k = 0; k < f->columns_n && f->to_primary; k++)
			same &= slice_eq(f->to[k], referenced(c, f, k));
		if (same)
			continue;
		struct my_foreign *all = ast_allocate(&c->memory, t->foreigns_n * sizeof *all);
		struct slice *to = ast_allocate(&c->memory, f->columns_n * sizeof *to);
		if (!all || !to)
			return no_memory(e);
		for (uint32_t k = 0; k < f->columns_n; k++)
			to[k] = referenced(c, f, k);
		t->foreigns = memcpy(all, t->foreigns, t->foreigns_n * sizeof *all);
		all[i].to = to;
	}
	return 0;
}

static int resolve_references(struct catalog *c, struct err *e)
{
	int rc = 0;

	for (uint32_t i = 0; i < c->tables_n && !rc; i++)
		if (!c->tables[i].ours)
			rc = follow_primary_keys(c, &c->tables[i].table, e);
	return rc;
}

int catalog_new(struct catalog **ret_catalog, const char *database, const struct sql_answer *answer,
		struct err *e)
{
	struct catalog *c = calloc(1, sizeof *c);
	struct sql_result r;

	if (!c)
		return no_memory(e);
	strncpy(c->database, database, sizeof c->database - 1);
	c->collation = COLLATION_UTF8MB4_BIN;
	c->group = answer->group;
	c->index = answer->index;
	c->tables = malloc(sizeof *c->tables);
	int rc = !c->tables ? no_memory(e)
		 : sql_first_rows(answer, &r) && r.columns_n == CATALOG_COLUMNS
			 ? take_rows(c, r.values, r.rows_n, e)
			 : err_set(e, ERR_PROTOCOL, "the table definitions cannot be read");
	if (rc == 0) {
		catalog_sort(c);
		rc = resolve_references(c, e);
	}
	if (rc < 0) {
		catalog_free(c);
		return rc;
	}
	c->partial = r.truncated;
	for (uint32_t i = 0; i < c->triggers_n; i++)
		take_touch(c, &c->triggers[i]);
	summarize_triggers(c);
	set_collations(c);
	*ret_catalog = c;
	return 0;
}

/* --- updates --- */

static void take_out(void *array, uint32_t *n, uint32_t at, size_t size)
{
	--*n;
	memmove((char *)array + at * size, (char *)array + (at + 1) * size, (*n - at) * size);
}

/* Removes a table or view with all that belongs to it. */
static void remove_table(struct catalog *c, struct slice name)
{
	const struct catalog_table key = {.table.name = name};
	const struct catalog_table *t = bsearch(&key, c->tables, c->tables_n, sizeof key, by_name);

	if (t) {
		c->replaced_bytes += t->sql.n;
		take_out(c->tables, &c->tables_n, (uint32_t)(t - c->tables), sizeof *t);
	}
	for (uint32_t i = c->triggers_n; i-- > 0;)
		if (slice_eq_nocase(c->triggers[i].table, name)) {
			c->replaced_bytes += c->triggers[i].sql.n;
			take_out(c->triggers, &c->triggers_n, i, sizeof *c->triggers);
		}
	for (uint32_t i = c->indexes_n; i-- > 0;)
		if (slice_eq_nocase(c->indexes[i].table, name)) {
			c->replaced_bytes += c->indexes[i].sql.n;
			take_out(c->indexes, &c->indexes_n, i, sizeof *c->indexes);
		}
	for (uint32_t i = c->routines_n; i-- > 0;)
		if (slice_eq_nocase(c->routines[i].view, name)) {
			c->replaced_bytes += c->routines[i].sql.n;
			take_out(c->routines, &c->routines_n, i, sizeof *c->routines);
		}
	if (slice_eq_nocase(name, slice_str(CATALOG_DEFAULTS))) {
		c->collation = COLLATION_UTF8MB4_BIN;
		c->has_collation = false;
	}
}

static int by_rowid(const void *a, const void *b)
{
	const struct catalog_trigger *x = a, *y = b;

	return (x->rowid > y->rowid) - (x->rowid < y->rowid);
}

static int by_index_name(const void *a, const void *b)
{
	const struct catalog_index *x = a, *y = b;

	return slice_compare(x->name, y->name);
}

static int by_view(const void *a, const void *b)
{
	const struct definition *x = a, *y = b;

	return slice_compare(x->view, y->view);
}

/* Sorts an array whose first `sorted` elements are in order. */
static void sort_in(void *array, uint32_t sorted, uint32_t n, size_t size,
		    int (*compare)(const void *, const void *))
{
	char *base = array, element[sizeof(struct catalog_table)];

	assert(size <= sizeof element);
	for (; sorted < n; sorted++) {
		uint32_t from = 0, to = sorted;
		while (from < to) {
			uint32_t middle = from + (to - from) / 2;
			if (compare(base + middle * size, base + sorted * size) < 0)
				from = middle + 1;
			else
				to = middle;
		}
		memcpy(element, base + sorted * size, size);
		memmove(base + (from + 1) * size, base + from * size, (sorted - from) * size);
		memcpy(base + from * size, element, size);
	}
}

static int apply_change(struct catalog *c, struct rd *change, bool *triggers_differ, struct err *e)
{
	uint32_t triggers_before = c->triggers_n;

	for (uint64_t n = rd_count(change, 1); n > 0; n--)
		remove_table(c, rd_bytes(change));
	const struct catalog kept = *c;
	uint64_t rows_n = rd_varint(change);
	struct slice values = rd_bytes(change);
	if (!rd_ok(change))
		return err_set(e, ERR_PROTOCOL, "the changed definitions cannot be read");
	int rc = take_rows(c, rd_of(values), rows_n, e);
	if (rc < 0)
		return rc;
	sort_in(c->tables, kept.tables_n, c->tables_n, sizeof *c->tables, by_name);
	for (uint32_t i = kept.triggers_n; i < c->triggers_n; i++)
		take_touch(c, &c->triggers[i]);
	sort_in(c->triggers, kept.triggers_n, c->triggers_n, sizeof *c->triggers, by_rowid);
	sort_in(c->indexes, kept.indexes_n, c->indexes_n, sizeof *c->indexes, by_index_name);
	sort_in(c->routines, kept.routines_n, c->routines_n, sizeof *c->routines, by_view);
	*triggers_differ |= kept.triggers_n != triggers_before || kept.triggers_n != c->triggers_n;
	return 0;
}

int catalog_update(struct catalog *c, struct slice changes, struct err *e)
{
	struct rd all = rd_of(changes);
	bool triggers_differ = false;

	c->temporary = NULL;
	while (rd_left(&all)) {
		int rc = apply_change(c, &all, &triggers_differ, e);
		if (rc < 0)
			return rc;
	}
	if (triggers_differ)
		summarize_triggers(c);
	set_collations(c);
	return resolve_references(c, e);
}

bool catalog_may_update(const struct catalog *c)
{
	return !c->partial && c->replaced_bytes < c->read_bytes / 2 + REPLACED_BYTES_MIN;
}

static void *copy_of(const void *array, uint32_t n, size_t size)
{
	void *copy = malloc((n + 1) * size);

	return copy && n ? memcpy(copy, array, n * size) : copy;
}

struct catalog *catalog_copy(struct catalog *c)
{
	struct catalog *copy = malloc(sizeof *copy);

	if (!copy)
		return NULL;
	*copy = *c;
	copy->memory = (struct ast_memory){0};
	copy->original = c;
	copy->copies_n = 0;
	c->copies_n++;
	copy->tables = copy_of(c->tables, c->tables_n, sizeof *c->tables);
	copy->triggers = copy_of(c->triggers, c->triggers_n, sizeof *c->triggers);
	copy->indexes = copy_of(c->indexes, c->indexes_n, sizeof *c->indexes);
	copy->routines = copy_of(c->routines, c->routines_n, sizeof *c->routines);
	if (copy->tables && copy->triggers && copy->indexes && copy->routines)
		return copy;
	catalog_free(copy);
	return NULL;
}

void catalog_free(struct catalog *c)
{
	if (!c || c->copies_n-- > 0)
		return;
	catalog_free(c->original);
	ast_release(&c->memory);
	free(c->tables);
	free(c->triggers);
	free(c->indexes);
	free(c->routines);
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
