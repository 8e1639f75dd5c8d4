#include "console/testing/load/datagen/schema.h"

#include "console/testing/load/datagen/schema_reading.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

int schema_find_table(const struct data_schema *s, const char *name)
{
	for (uint32_t i = 0; i < s->tables_n; i++) {
		if (strcmp(s->tables[i].name, name) == 0)
			return (int)i;
	}
	return -1;
}

void schema_free(struct data_schema *s)
{
	if (!s)
		return;
	pool_done(s->pool);
	free(s->pool);
	free(s);
}

/* Databases accept nearly any name. This rejects names that are too long, invisible or easily
 * confused: empty, with a space at either end, or with control characters. */
static int read_name(const struct schema_reading *r, const struct data_tree *t, const char *what,
		     char *ret_name)
{
	const char *name;
	int rc = schema_text(r, t, what, &name);

	if (rc)
		return rc;
	size_t n = strlen(name);
	if (n == 0 || name[0] == ' ' || name[n - 1] == ' ')
		return schema_refuse(r, t, "%s may not be empty, nor begin or end with a space",
				     what);
	if (n >= SCHEMA_NAME_MAX)
		return schema_refuse(r, t, "%s may have at most %d bytes; this one has %zu", what,
				     SCHEMA_NAME_MAX - 1, n);
	for (size_t i = 0; i < n; i++) {
		if ((unsigned char)name[i] < ' ' || name[i] == 127)
			return schema_refuse(r, t, "%s has a control character at byte %zu", what,
					     i + 1);
	}
	memcpy(ret_name, name, n + 1);
	return 0;
}

static int read_flags(const struct schema_reading *r, const struct data_tree *node,
		      struct data_column *c, struct column_draft *d, bool *ret_key)
{
	const struct data_tree *nullable = tree_get(node, "nullable"),
			       *unique = tree_get(node, "unique");
	const struct data_tree *key = tree_get(node, "primary_key"),
			       *nulls = tree_get(node, "nulls");
	const struct data_tree *references = tree_get(node, "references");
	const struct data_tree *skew = tree_get(node, "skew");
	double share = 0;
	int rc = 0;

	c->nullable = true;
	if (nullable)
		rc = schema_truth(r, nullable, "'nullable'", &c->nullable);
	if (!rc && unique)
		rc = schema_truth(r, unique, "'unique'", &c->unique);
	if (!rc && key)
		rc = schema_truth(r, key, "'primary_key'", ret_key);
	if (!rc && nulls)
		rc = schema_real(r, nulls, "'nulls', the fraction of nulls,", 1, &share);
	if (!rc && share > 0 && !c->nullable)
		rc = schema_refuse(r, nulls,
				   "'nullable: false' and 'nulls' are mutually exclusive");
	if (!rc && skew)
		rc = schema_real(r, skew, "'skew'", ZIPF_SKEW_MAX, &c->generator->skew);
	if (!rc && references)
		rc = schema_text(r, references, "'references'", &d->references);
	c->generator->nulls = (uint64_t)(share * 0x1p53);
	return rc;
}

static int read_unsigned(const struct schema_reading *r, const struct data_tree *node,
			 const struct column_draft *d, struct data_type *type)
{
	if (node && (!d->typed || cell_kind_of(type->kind) != CELL_INT))
		return schema_refuse(r, node, "'unsigned' needs an integer type");
	return node ? schema_truth(r, node, "'unsigned'", &type->is_unsigned) : 0;
}

/* Reads a column from its mapping, or from a type alone if its name stands before it. */
static int read_column(const struct schema_reading *r, const struct data_tree *name,
		       const struct data_tree *node, struct data_column *c, struct column_draft *d,
		       bool *ret_key)
{
	static const char *const known[] = {
		"name",		"type",		 "data_type", "generator", "nullable",
		"unique",	"references",	 "nulls",     "skew",	   "primary_key",
		"length",	"width",	 "precision", "scale",	   "values",
		"element_type", "geometry_type", "unsigned",  NULL};
	const struct data_tree *type = tree_get(node, "data_type"), *other = tree_get(node, "type");
	int rc = 0;

	if (node->kind == TREE_LIST || (node->kind == TREE_TEXT && !name))
		return schema_refuse(r, node,
				     "a column must be like {name: id, data_type: integer}");
	c->line = node->line;
	c->references = -1;
	d->node = node;
	c->generator = pool_take(r->pool, sizeof *c->generator);
	if (!c->generator)
		return schema_no_memory(r);
	if (node->kind == TREE_MAP)
		rc = schema_check_keys(r, node, known, "a column");
	if (!rc && tree_get(node, "name"))
		name = tree_get(node, "name");
	if (!rc && !name)
		rc = schema_refuse(r, node, "a column needs a name");
	if (!rc)
		rc = read_name(r, name, "the name of a column", c->name);
	if (!rc && type && other)
		rc = schema_refuse(r, other, "'type' and 'data_type' are the same; keep one");
	if (!rc)
		rc = read_flags(r, node, c, d, ret_key);
	if (rc)
		return rc;
	type = node->kind == TREE_TEXT ? node : type ? type : other;
	d->typed = type != NULL;
	d->generator = tree_get(node, "generator");
	if (type)
		rc = schema_read_type(r, type, node, 0, &c->type, &d->hint);
	return rc ? rc : read_unsigned(r, tree_get(node, "unsigned"), d, &c->type);
}

/* Finds the key among the columns that were read. Those with 'primary_key: true' and the one from
 * 'id:' are in t->primary already. */
static int find_key(const struct schema_reading *r, const struct data_tree *node,
		    struct data_table *t)
{
	const struct data_tree *named = tree_get(node, "primary_key");
	struct data_columns marked = t->primary;
	int rc = 0;

	t->keyless = named && named->kind == TREE_LIST && named->n == 0;
	if (t->keyless)
		t->primary.n = 0;
	else if (named)
		rc = schema_read_columns(r, t, named, &t->primary);
	if (!rc && !schema_columns_within(&marked, &t->primary))
		rc = schema_refuse(r, named, "'%s' is already marked as the primary key",
				   t->columns[marked.at[0]].name);
	for (uint32_t i = 0; i < t->columns_n && !named && !marked.n; i++) {
		if (strcmp(t->columns[i].name, "id") == 0)
			t->primary = (struct data_columns){1, {i}};
	}
	t->key = t->primary.at[0];
	if (rc || t->primary.n || t->keyless)
		return rc;
	return schema_refuse(r, node,
			     "'%s' needs a primary key: add 'primary_key: true' to a column, or "
			     "'primary_key: []' to a table that has none",
			     t->name);
}

static int read_columns(const struct schema_reading *r, const struct data_tree *node,
			const struct data_tree *id, const struct data_tree *columns,
			struct data_table *t, struct column_draft **ret_drafts)
{
	uint32_t n = (columns ? columns->n : 0) + (id != NULL);
	int rc = 0;

	if (n == 0 || n > SCHEMA_COLUMNS_MAX)
		return schema_refuse(r, node, "a table must have 1 to %d columns; '%s' has %u",
				     SCHEMA_COLUMNS_MAX, t->name, n);
	t->columns = pool_take(r->pool, n * sizeof *t->columns);
	*ret_drafts = pool_take(r->pool, n * sizeof **ret_drafts);
	if (!t->columns || !*ret_drafts)
		return schema_no_memory(r);
	for (uint32_t i = 0; i < n && !rc; i++) {
		static const struct data_tree id_name = {.text = "id"};
		struct data_column *c = &t->columns[i];
		bool is_id = id && i == 0, key = is_id;
		uint32_t at = i - (id != NULL);
		const struct data_tree *name = is_id			   ? &id_name
					       : columns->kind == TREE_MAP ? columns->keys[at]
									   : NULL;
		rc = read_column(r, name, is_id ? id : columns->items[at], c, &(*ret_drafts)[i],
				 &key);
		for (uint32_t k = 0; k < i && !rc; k++) {
			if (strcasecmp(t->columns[k].name, c->name) == 0)
				rc = schema_refuse(r, (*ret_drafts)[i].node,
						   "'%s' duplicates the column name in line %u",
						   c->name, t->columns[k].line);
		}
		if (!rc && key && t->primary.n)
			rc = schema_refuse(
				r, (*ret_drafts)[i].node,
				"'%s' is already marked as the primary key; for a "
				"composite key, write 'primary_key: [a, b]' in the table",
				t->columns[t->primary.at[0]].name);
		if (key)
			t->primary = (struct data_columns){1, {i}};
		t->columns_n = i + 1;
	}
	return rc ? rc : find_key(r, node, t);
}

static int read_table(struct schema_reading *r, const struct data_tree *node, uint32_t at)
{
	static const char *const known[] = {"name", "primary_key", "columns",	   "fields", "id",
					    "rows", "indexes",	   "foreign_keys", NULL};
	struct data_table *t = &r->schema->tables[at];
	const struct data_tree *name = tree_get(node, "name"), *columns = tree_get(node, "columns");
	const struct data_tree *fields = tree_get(node, "fields");
	int rc;

	if (node->kind != TREE_MAP)
		return schema_refuse(r, node, "a table must be like 'name: users' with 'columns:'");
	t->line = node->line;
	rc = schema_check_keys(r, node, known, "a table");
	if (!rc && !name)
		rc = schema_refuse(r, node, "a table needs a name");
	if (!rc)
		rc = read_name(r, name, "the name of a table", t->name);
	for (uint32_t i = 0; i < at && !rc; i++) {
		if (strcasecmp(r->schema->tables[i].name, t->name) == 0)
			rc = schema_refuse(r, name, "'%s' duplicates the table name in line %u",
					   t->name, r->schema->tables[i].line);
	}
	if (!rc && columns && fields)
		rc = schema_refuse(r, fields, "'fields' and 'columns' are the same; keep one");
	columns = columns ? columns : fields;
	if (!rc && columns && columns->kind == TREE_TEXT && !tree_is_null(columns))
		rc = schema_refuse(r, columns,
				   "'columns' must be a list: '- {name: id, data_type: "
				   "integer}'");
	r->schema->tables_n = at + 1;
	return rc ? rc : read_columns(r, node, tree_get(node, "id"), columns, t, &r->drafts[at]);
}

static int read_top(struct schema_reading *r, const struct data_tree *top)
{
	static const char *const known[] = {"version", "plausible", "tables", NULL};
	const struct data_tree *tables = tree_get(top, "tables"),
			       *version = tree_get(top, "version");
	const struct data_tree *plausible = tree_get(top, "plausible");
	uint64_t number;
	int rc = 0;

	if (!top)
		return err_set(
			r->e, ERR_INVALID,
			"%s is empty; a schema begins with 'tables:', see drover-load-schemas(7)",
			r->path);
	if (top->kind != TREE_MAP)
		return schema_refuse(r, top, "a schema begins with 'tables:'");
	rc = schema_check_keys(r, top, known, "a schema");
	if (!rc && version)
		rc = schema_count(r, version, "'version'", 1, 1, &number);
	if (!rc && plausible)
		rc = schema_truth(r, plausible, "'plausible'", &r->schema->plausible);
	if (!rc && (!tables || tables->kind != TREE_LIST || tables->n == 0))
		rc = schema_refuse(r, tables ? tables : top,
				   "'tables' must be a list: '- name: users' and so on");
	if (!rc && tables->n > SCHEMA_TABLES_MAX)
		rc = schema_refuse(r, tables, "more than %d tables", SCHEMA_TABLES_MAX);
	if (rc)
		return rc;
	r->schema->tables = pool_take(r->pool, tables->n * sizeof *r->schema->tables);
	r->drafts = pool_take(r->pool, tables->n * sizeof *r->drafts);
	if (!r->schema->tables || !r->drafts)
		return schema_no_memory(r);
	for (uint32_t i = 0; i < tables->n && !rc; i++)
		rc = read_table(r, tables->items[i], i);
	if (!rc)
		rc = schema_read_keys(r, tables);
	return rc ? rc : schema_relate(r);
}

static struct data_schema *new_schema(void)
{
	struct data_schema *s = calloc(1, sizeof *s);

	if (s && (s->pool = calloc(1, sizeof *s->pool)))
		return s;
	free(s);
	return NULL;
}

/* Hands over the schema, or frees it if `rc` or the tree is wrong. Values and patterns stay in the
 * tree's memory. */
static int complete(struct data_schema **ret_schema, struct data_schema *take_s, int rc,
		    const struct data_tree *top, const char *path, struct err *e)
{
	if (!take_s)
		return err_set(e, ERR_NOMEM, "%s: out of memory", path);
	struct schema_reading r = {.path = path, .pool = take_s->pool, .schema = take_s, .e = e};
	if (!rc)
		rc = read_top(&r, top);
	if (rc)
		schema_free(take_s);
	else
		*ret_schema = take_s;
	return rc;
}

int schema_from_tree(struct data_schema **ret_schema, const struct data_tree *top, const char *path,
		     struct err *e)
{
	return complete(ret_schema, new_schema(), 0, top, path, e);
}

int schema_parse(struct data_schema **ret_schema, struct slice text, const char *path,
		 struct err *e)
{
	struct data_schema *s = new_schema();
	struct data_tree *top = NULL;
	int rc = s ? tree_decode(&top, s->pool, text, path, e) : 0;

	return complete(ret_schema, s, rc, top, path, e);
}

int schema_read(struct data_schema **ret_schema, const char *path, struct err *e)
{
	struct data_schema *s = new_schema();
	struct data_tree *top = NULL;
	int rc = s ? tree_read(&top, s->pool, path, "schema", e) : 0;

	return complete(ret_schema, s, rc, top, path, e);
}
