#include "console/load/datagen/schema.h"

#include "common/encoding.h"
#include "common/utf8.h"
#include "console/load/datagen/rows.h"
#include "console/load/datagen/schema_reading.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

int schema_find_table(const struct schema *s, const char *name)
{
	for (uint32_t i = 0; i < s->tables_n; i++) {
		if (strcmp(s->tables[i].name, name) == 0)
			return (int)i;
	}
	return -1;
}

void schema_free(struct schema *s)
{
	if (!s)
		return;
	pool_done(s->pool);
	free(s->pool);
	free(s);
}

/* Databases take nearly any text as a name, but these cannot be seen or not be told apart. */
static int read_name(const struct schema_reading *r, const struct tree *t, const char *what,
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

static int read_flags(const struct schema_reading *r, const struct tree *node,
		      struct data_column *c, struct draft *d, bool *ret_key)
{
	const struct tree *nullable = tree_get(node, "nullable"),
			  *unique = tree_get(node, "unique");
	const struct tree *key = tree_get(node, "primary_key"), *nulls = tree_get(node, "nulls");
	const struct tree *references = tree_get(node, "references");
	const struct tree *skew = tree_get(node, "skew");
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

/* Reads a column from its mapping, or from a type alone if its name stands before it. */
static int read_column(const struct schema_reading *r, const struct tree *name,
		       const struct tree *node, struct data_column *c, struct draft *d,
		       bool *ret_key)
{
	static const char *const known[] = {
		"name",	      "type",  "data_type", "generator",    "nullable",	     "unique",
		"references", "nulls", "skew",	    "primary_key",  "length",	     "width",
		"precision",  "scale", "values",    "element_type", "geometry_type", NULL};
	const struct tree *type = tree_get(node, "data_type"), *other = tree_get(node, "type");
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
		return schema_read_type(r, type, node, 0, &c->type, &d->hint);
	return d->references
		       ? 0
		       : schema_refuse(r, node, "'%s' needs a type: 'data_type: integer'", c->name);
}

/* Finds the key among the columns that were read. `marked`: the column with 'primary_key: true' or
 * the one from 'id:'; -1: none. */
static int find_key(const struct schema_reading *r, const struct tree *node, struct data_table *t,
		    int marked)
{
	const struct tree *named = tree_get(node, "primary_key");
	const char *names[SCHEMA_COLUMNS_MAX + 1];
	const char *name = "id";
	uint32_t i;
	int rc = 0;

	if (named && named->kind == TREE_LIST && named->n == 1)
		named = named->items[0];
	if (named && named->kind != TREE_TEXT)
		return schema_refuse(r, named, "the primary key must be one column");
	if (named)
		rc = schema_text(r, named, "'primary_key'", &name);
	if (rc)
		return rc;
	for (i = 0; i < t->columns_n; i++) {
		if (strcmp(t->columns[i].name, name) == 0)
			break;
		names[i] = t->columns[i].name;
	}
	if (marked >= 0 && named && (uint32_t)marked != i)
		return schema_refuse(r, named, "'%s' is already marked as the primary key",
				     t->columns[marked].name);
	if (marked >= 0)
		i = (uint32_t)marked;
	if (i < t->columns_n) {
		t->key = i;
		return 0;
	}
	names[i] = NULL;
	const char *near = named ? tree_nearest(name, names) : NULL;
	return named ? schema_refuse(r, named, "'%s' has no column '%.64s'%s%s", t->name, name,
				     near ? "; perhaps " : "", near ? near : "")
		     : schema_refuse(
			       r, node,
			       "'%s' needs a primary key: add 'primary_key: true' to a column",
			       t->name);
}

static int read_columns(const struct schema_reading *r, const struct tree *node,
			const struct tree *id, const struct tree *columns, struct data_table *t,
			struct draft **ret_drafts)
{
	uint32_t n = (columns ? columns->n : 0) + (id != NULL);
	int marked = -1, rc = 0;

	if (n == 0 || n > SCHEMA_COLUMNS_MAX)
		return schema_refuse(r, node, "a table must have 1 to %d columns; '%s' has %u",
				     SCHEMA_COLUMNS_MAX, t->name, n);
	t->columns = pool_take(r->pool, n * sizeof *t->columns);
	*ret_drafts = pool_take(r->pool, n * sizeof **ret_drafts);
	if (!t->columns || !*ret_drafts)
		return schema_no_memory(r);
	for (uint32_t i = 0; i < n && !rc; i++) {
		static const struct tree id_name = {.text = "id"};
		struct data_column *c = &t->columns[i];
		bool is_id = id && i == 0, key = is_id;
		uint32_t at = i - (id != NULL);
		const struct tree *name = is_id			      ? &id_name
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
		if (!rc && key && marked >= 0)
			rc = schema_refuse(
				r, (*ret_drafts)[i].node,
				"the primary key must be one column, and '%s' is already marked",
				t->columns[marked].name);
		if (key)
			marked = (int)i;
		t->columns_n = i + 1;
	}
	return rc ? rc : find_key(r, node, t, marked);
}

static int read_table(struct schema_reading *r, const struct tree *node, uint32_t at)
{
	static const char *const known[] = {"name", "primary_key", "columns", "fields",
					    "id",   "rows",	   NULL};
	struct data_table *t = &r->schema->tables[at];
	const struct tree *name = tree_get(node, "name"), *columns = tree_get(node, "columns");
	const struct tree *fields = tree_get(node, "fields"), *rows = tree_get(node, "rows");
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
	if (!rc && rows)
		rc = schema_count(r, rows, "'rows'", 1, ROWS_MAX, &t->rows);
	r->schema->tables_n = at + 1;
	return rc ? rc : read_columns(r, node, tree_get(node, "id"), columns, t, &r->drafts[at]);
}

static int read_top(struct schema_reading *r, const struct tree *top)
{
	static const char *const known[] = {"version", "tables", NULL};
	const struct tree *tables = tree_get(top, "tables"), *version = tree_get(top, "version");
	uint64_t number;
	int rc = 0;

	if (!top)
		return err_set(r->e, ERR_INVALID,
			       "%s is empty; a schema begins with 'tables:', see drover-schema(7)",
			       r->path);
	if (top->kind != TREE_MAP)
		return schema_refuse(r, top, "a schema begins with 'tables:'");
	rc = schema_check_keys(r, top, known, "a schema");
	if (!rc && version)
		rc = schema_count(r, version, "'version'", 1, 1, &number);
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
	return rc ? rc : schema_relate(r);
}

/* Makes UTF-8 of what other programs save, or says how to. */
static int decode(struct buf *text, const char *path, struct err *e)
{
	size_t mark, sound;
	unsigned line = 1;

	if (encoding_mark(buf_slice(text), &mark))
		return encoding_to_utf8(text, NULL, path, e);
	if (text->len >= 2 && (!text->data[0] || !text->data[1]))
		return err_set(e, ERR_INVALID,
			       "%s seems to be UTF-16 without a byte order mark; save it as UTF-8",
			       path);
	sound = utf8_sound(buf_slice(text));
	if (sound == text->len)
		return 0;
	for (size_t i = 0; i < sound; i++)
		line += text->data[i] == '\n';
	return err_set(e, ERR_INVALID,
		       "%s:%u: this is not UTF-8; if the file was saved as Windows-1252, 'iconv -f "
		       "WINDOWS-1252 -t UTF-8' converts it",
		       path, line);
}

int schema_parse(struct schema **ret_schema, struct slice text, const char *path, struct err *e)
{
	struct schema *s = calloc(1, sizeof *s);
	struct tree *top = NULL;
	struct buf utf8;
	int rc;

	if (!s || !(s->pool = calloc(1, sizeof *s->pool))) {
		free(s);
		return err_set(e, ERR_NOMEM, "%s: out of memory", path);
	}
	buf_init(&utf8, 2 * SCHEMA_BYTES_MAX);
	buf_append(&utf8, text.p, text.n);
	rc = buf_ok(&utf8) ? decode(&utf8, path, e)
			   : err_set(e, ERR_LIMIT, "%s is larger than %u MiB", path,
				     SCHEMA_BYTES_MAX >> 20);
	/* Values and patterns stay in the tree's memory. */
	if (!rc)
		rc = tree_parse(&top, s->pool, buf_slice(&utf8), path, e);
	if (!rc) {
		struct schema_reading r = {.path = path, .pool = s->pool, .schema = s, .e = e};
		rc = read_top(&r, top);
	}
	buf_done(&utf8);
	if (rc) {
		schema_free(s);
		return rc;
	}
	*ret_schema = s;
	return 0;
}

int schema_read(struct schema **ret_schema, const char *path, struct err *e)
{
	FILE *f = fopen(path, "re");
	struct buf text;
	size_t n = 1;

	if (!f)
		return err_sys(e, errno == ENOENT ? ERR_NOT_FOUND : ERR_IO, errno,
			       "cannot read the schema %s", path);
	buf_init(&text, SCHEMA_BYTES_MAX + 1);
	while (n > 0 && text.len <= SCHEMA_BYTES_MAX) {
		size_t room = SCHEMA_BYTES_MAX + 1 - text.len;
		room = room < 65536 ? room : 65536;
		uint8_t *to = buf_reserve(&text, room);
		n = to ? fread(to, 1, room, f) : 0;
		text.len += n;
	}
	int rc = 0;
	if (ferror(f))
		rc = err_sys(e, ERR_IO, errno, "cannot read the schema %s", path);
	else if (!buf_ok(&text) || text.len > SCHEMA_BYTES_MAX)
		rc = err_set(e, ERR_LIMIT, "%s is larger than %u MiB, the limit for a schema", path,
			     SCHEMA_BYTES_MAX >> 20);
	fclose(f);
	if (!rc)
		rc = schema_parse(ret_schema, buf_slice(&text), path, e);
	buf_done(&text);
	return rc;
}
