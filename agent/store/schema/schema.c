#include "agent/store/schema/schema.h"

#include "agent/store/schema/absent.h"
#include "agent/store/schema/conform.h"
#include "agent/store/schema/gate_rows.h"
#include "agent/store/schema/held.h"
#include "agent/store/schema/references.h"
#include "agent/store/schema/relations.h"
#include "agent/store/schema/suspended_keys.h"
#include "agent/store/sqlite/connection.h"
#include "agent/store/sqlite/own_sql.h"
#include "common/array.h"
#include "common/proto/record.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#define SLOTS 256
#define DEFINITION_BYTES_MAX (8u << 20)

void schema_init(struct schema *s, struct connection *c)
{
	*s = (struct schema){.connection = c};
}

static void table_free(struct schema_table *t)
{
	if (!t)
		return;
	free(t->name);
	free(t->refusal);
	describe_done(&t->described);
	for (uint32_t i = 0; i < t->columns_n; i++) {
		sqlite3_free(t->columns[i].declaration);
		sqlite3_value_free(t->columns[i].absent);
	}
	free(t->columns);
	free(t->keys);
	free(t->typed);
	relations_free(t->relations);
	conform_types_free(t->types);
	gate_rows_free(t->gated);
	references_free(t->references);
	buf_done(&t->definition);
	buf_done(&t->generated);
	sqlite3_finalize(t->reread);
	sqlite3_finalize(t->duplicates);
	free(t);
}

static void forget_names(const char ***names, size_t *n)
{
	free(*names);
	*names = NULL;
	*n = 0;
}

void schema_forget(struct schema *s)
{
	schema_changed(s, LISTING_ANY);
}

void schema_changed(struct schema *s, unsigned change)
{
	listing_outdate(&s->listing, change);
	for (uint32_t i = 0; i < s->slots_n; i++) {
		while (s->slots[i]) {
			struct schema_table *t = s->slots[i];
			s->slots[i] = t->chain;
			table_free(t);
		}
	}
	forget_names(&s->autoincrement, &s->autoincrement_n);
	forget_names(&s->fts4, &s->fts4_n);
	schema_forget_objects(s);
	s->tables_n = 0;
	s->loaded = s->virtual_tables = s->keeps = s->deferrable = false;
	s->triggers = s->references = s->collates = s->replaces = s->files = false;
}

void schema_done(struct schema *s)
{
	schema_forget(s);
	held_forget(s);
	listing_done(&s->listing);
	free(s->slots);
	s->slots = NULL;
	s->slots_n = 0;
}

sqlite3_value *schema_value(struct schema_column *c, sqlite3_value *v)
{
	if (!absent_is(v))
		return v;
	if (c->declaration) {
		c->absent = absent_default(c->declaration);
		sqlite3_free(c->declaration);
		c->declaration = NULL;
	}
	return c->absent ? c->absent : v;
}

bool schema_autoincrements(const struct schema *s, const char *table)
{
	return s->autoincrement_n && listing_find(&s->listing, LISTED_AUTOINCREMENT, table);
}

/* The text of another kind of virtual table may also contain "fts4". */
static bool has_segments(const struct listing *l, const char *table)
{
	char *name = sqlite3_mprintf("%s_segdir", table);
	bool has = !name || listing_find(l, LISTED_TABLE, name);

	sqlite3_free(name);
	return has;
}

static int list_names(const struct listing *l, uint32_t flag, const char ***ret_names,
		      size_t *ret_n, struct err *e)
{
	size_t n = 0;

	if (!(l->flags & flag))
		return 0;
	const char **names = malloc(l->n * sizeof *names);
	if (!names)
		return err_set(e, ERR_NOMEM, "no memory for table names");
	for (const struct listed *row = l->rows; row < l->rows + l->n; row++)
		if (row->flags & flag && (flag != LISTED_FTS4 || has_segments(l, row->name)))
			names[n++] = row->name;
	*ret_names = names;
	*ret_n = n;
	return 0;
}

int schema_load(struct schema *s, struct err *e)
{
	struct listing *l = &s->listing;

	if (s->loaded)
		return 0;
	if (!s->slots) {
		s->slots = calloc(SLOTS, sizeof *s->slots);
		if (!s->slots)
			return err_set(e, ERR_NOMEM, "no memory for table descriptions");
		s->slots_n = SLOTS;
	}
	int code = listing_update(l, s->connection, e);
	s->virtual_tables = l->flags & LISTED_VIRTUAL;
	s->keeps = l->flags & LISTED_FAIL;
	s->deferrable = l->flags & LISTED_DEFER;
	s->triggers = l->flags & LISTED_TRIGGER;
	s->references = l->flags & LISTED_REFERENCES;
	s->collates = l->flags & LISTED_COLLATE;
	s->replaces = l->flags & LISTED_REPLACE;
	s->files = l->flags & LISTED_FILES;
	if (!code)
		code = list_names(l, LISTED_AUTOINCREMENT, &s->autoincrement, &s->autoincrement_n,
				  e);
	if (!code)
		code = list_names(l, LISTED_FTS4, &s->fts4, &s->fts4_n, e);
	if (!code)
		code = held_load(s, e);
	s->loaded = code == 0;
	if (code)
		schema_forget(s);
	return code;
}

static int no_memory(const char *table, struct err *e)
{
	return err_set(e, ERR_NOMEM, "no memory for the columns of %s", table);
}

static char type_letter(const struct described_column *c)
{
	return (char)toupper((unsigned char)c->type[0]);
}

static void check_offered(struct schema_table *t, const char *rowid)
{
	const struct table_description *d = &t->described;

	if (t->rowid && !rowid)
		t->refusal = strdup("its columns hide rowid, oid and _rowid_, so its rows cannot "
				    "be identified; add an INTEGER PRIMARY KEY");
	else if (!t->name[0] || (rowid && !rowid[0])) /* record.h cannot express that */
		t->refusal =
			strdup("its name or that of its INTEGER PRIMARY KEY is empty; rename it");
	else if (d->alias && d->alias->stored_at != d->alias - d->columns)
		t->refusal = strdup("a VIRTUAL column precedes the INTEGER PRIMARY KEY; "
				    "put the key first");
}

/* Position of a column in the index that stores a table without rowid: first the key's columns,
 * then the other stored ones. */
static uint32_t place_in_index(const struct table_description *d, uint32_t column)
{
	uint32_t place = d->keys_n;

	if (d->columns[column].key)
		return d->columns[column].key - 1;
	for (uint32_t i = 0; i < column; i++)
		place += !d->columns[i].key && d->columns[i].storage != COLUMN_VIRTUAL;
	return place;
}

static struct schema_column column_of(const struct schema_table *t, uint16_t i, bool strict)
{
	const struct table_description *d = &t->described;
	const struct described_column *c = &d->columns[i];
	uint16_t at = (uint16_t)c->stored_at;
	uint32_t stands = t->rowid ? at : place_in_index(d, i);
	/* In a STRICT table the type ANY keeps a default as it is, like no type. Elsewhere it makes
	 * '5' a number. */
	const char *type = strict && type_letter(c) == 'A' ? "" : c->type;
	bool real = c->affinity == AFFINITY_REAL;

	return (struct schema_column){
		.at = {hook_columns_number(HOOK_OLD, t->rowid, i, at),
		       hook_columns_number(HOOK_INSERTED, t->rowid, i, at),
		       hook_columns_number(HOOK_UPDATED, t->rowid, i, at)},
		.has_default = c->default_sql,
		.declaration = c->default_sql
				       ? sqlite3_mprintf("%s DEFAULT (%s)", type, c->default_sql)
				       : NULL,
		.mistyped = !real && stands < d->columns_n &&
			    d->columns[stands].affinity == AFFINITY_REAL,
		.real = real,
		.key = !t->rowid && c->key > 0,
	};
}

static int add_generated(struct schema_table *t, bool strict, struct err *e)
{
	const struct table_description *d = &t->described;

	for (uint16_t i = 0; i < d->columns_n; i++) {
		if (d->columns[i].storage != COLUMN_STORED)
			continue;
		struct schema_column *c = &t->columns[t->columns_n + t->generated_n++];
		char type = type_letter(&d->columns[i]);
		*c = column_of(t, i, strict);
		if (!strict || type == 'A')
			continue;
		if (!ARRAY_GROW(t->typed, t->typed_n))
			return no_memory(t->name, e);
		t->typed[t->typed_n++] = (struct schema_typed){c->at[HOOK_UPDATED], type};
	}
	wire_varint(&t->generated, t->generated_n);
	for (uint32_t i = 0; i < d->columns_n; i++)
		if (d->columns[i].storage == COLUMN_STORED)
			wire_str(&t->generated, d->columns[i].name);
	return 0;
}

/* Sets the table's columns, keys and definition from its description. */
static int add_columns(struct schema_table *t, bool strict, struct err *e)
{
	const struct table_description *d = &t->described;
	const char **names = calloc(d->columns_n + 1, sizeof *names);
	const char *rowid = d->alias ? d->alias->name : t->hidden_rowid;
	int code = 0;

	t->columns = calloc(d->columns_n + 1, sizeof *t->columns);
	t->keys = calloc(d->columns_n + 1, sizeof *t->keys);
	if (!names || !t->columns || !t->keys) {
		code = no_memory(t->name, e);
		goto out;
	}
	for (uint16_t i = 0; i < d->columns_n; i++) {
		const struct described_column *c = &d->columns[i];
		if (c->storage != COLUMN_ORDINARY || c == d->alias)
			continue;
		uint32_t column = t->columns_n++;
		names[column] = c->name;
		t->columns[column] = column_of(t, i, strict);
		if (t->columns[column].key) {
			t->keys[c->key - 1] = column;
			t->keys_n++;
		}
	}
	code = add_generated(t, strict, e);
	check_offered(t, rowid);
	if (!code && !t->refusal) {
		record_definition_put(&t->definition, t->name, names, t->columns_n, rowid, t->keys,
				      t->keys_n);
		if (!buf_ok(&t->definition) || !buf_ok(&t->generated))
			code = no_memory(t->name, e);
	}
out:
	free(names);
	return code;
}

/* Finding out whether a table is STRICT is slow, and matters only for some columns. */
static unsigned kind_if_needed(const struct table_description *d)
{
	for (const struct described_column *c = d->columns; c < d->columns + d->columns_n; c++)
		if (c->storage == COLUMN_STORED || (c->default_sql && type_letter(c) == 'A'))
			return DESCRIBE_KIND;
	return 0;
}

static int table_read(struct schema *s, const char *name, struct schema_table **ret_table,
		      struct err *e)
{
	struct table_description d, kind;
	int code = own_sql_describe(s->connection, name, DESCRIBE_ROWID, &d, e);

	if (code || d.columns_n == 0)
		return code;
	struct schema_table *t = malloc(sizeof *t);
	if (!t) {
		describe_done(&d);
		return no_memory(name, e);
	}
	*t = (struct schema_table){.name = strdup(name),
				   .described = d,
				   .rowid = !d.without_rowid,
				   .hidden_rowid = d.without_rowid || d.alias ? NULL : d.rowid_name,
				   .aliased = d.alias,
				   .autoincrement = schema_autoincrements(s, name)};
	buf_init(&t->definition, DEFINITION_BYTES_MAX);
	buf_init(&t->generated, DEFINITION_BYTES_MAX);
	code = own_sql_describe(s->connection, name, kind_if_needed(&d), &kind, e);
	if (!code)
		code = t->name ? add_columns(t, kind.strict, e) : no_memory(name, e);
	describe_done(&kind);
	if (!code && s->listing.flags & LISTED_SUSPENDED && !t->refusal)
		code = duplicates_prepare(s->connection, t, e);
	if (code)
		table_free(t);
	else
		*ret_table = t;
	return code;
}

struct schema_table *schema_table_in_use(const struct schema *s, const char *name)
{
	uint64_t hash = XXH3_64bits(name, strlen(name));
	struct schema_table *t = s->slots ? s->slots[hash & (s->slots_n - 1)] : NULL;

	while (t && (t->hash != hash || strcmp(t->name, name) != 0))
		t = t->chain;
	return t;
}

int schema_table(struct schema *s, const char *name, struct schema_table **ret_table, struct err *e)
{
	struct connection *c = s->connection;
	bool before = c->internal;
	int code = schema_load(s, e);

	if (code)
		return code;
	struct schema_table *t = schema_table_in_use(s, name);
	if (t) {
		*ret_table = t;
		return 0;
	}
	c->internal = true;
	code = table_read(s, name, &t, e);
	c->internal = before;
	if (code)
		return code;
	if (t) {
		t->hash = XXH3_64bits(name, strlen(name));
		struct schema_table **slot = &s->slots[t->hash & (s->slots_n - 1)];
		t->chain = *slot;
		*slot = t;
		s->tables_n++;
	}
	*ret_table = t;
	return 0;
}
