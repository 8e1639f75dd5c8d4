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
#include "common/sqlite/column.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#define SLOTS 256
#define DEFINITION_BYTES_MAX (8u << 20)

/* A column as reported by PRAGMA table_xinfo. */
struct declared {
	char *name;
	char *declaration; /* of a column with a default */
	bool has_default;
	bool real;  /* SQLite's affinity */
	int pk;	    /* position in the primary key from 1, or 0 */
	int hidden; /* 0, or 2 VIRTUAL, 3 STORED */
	char type;  /* the declared type's first letter, or 0 */
};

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

/* Runs a pragma with a table's name as argument. */
static int pragma_prepare(struct schema *s, const char *pragma, const char *name,
			  sqlite3_stmt **ret_stmt, struct err *e)
{
	return own_sql_prepare(s->connection, ret_stmt, e, "PRAGMA main.%s(%Q)", pragma, name);
}

static void declared_free(struct declared *d, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		free(d[i].name);
		sqlite3_free(d[i].declaration);
	}
	free(d);
}

static char first_letter(const char *type)
{
	return type ? (char)toupper((unsigned char)*type) : 0;
}

static int read_columns(struct schema *s, const char *name, struct declared **ret_columns,
			size_t *ret_n, struct err *e)
{
	struct declared *d = NULL;
	size_t n = 0;
	sqlite3_stmt *stmt;
	int code = pragma_prepare(s, "table_xinfo", name, &stmt, e);

	if (code)
		return code;
	while (own_sql_next(s->connection, stmt, &code, e)) {
		char *column = ARRAY_GROW(d, n) ? strdup((const char *)sqlite3_column_text(stmt, 1))
						: NULL;
		if (!column) {
			code = err_set(e, ERR_NOMEM, "no memory for the columns of %s", name);
			break;
		}
		d[n++] = (struct declared){
			.name = column,
			.real = column_affinity((const char *)sqlite3_column_text(stmt, 2)) ==
				AFFINITY_REAL,
			.has_default = sqlite3_column_type(stmt, 4) != SQLITE_NULL,
			.pk = sqlite3_column_int(stmt, 5),
			.hidden = sqlite3_column_int(stmt, 6),
			.type = first_letter((const char *)sqlite3_column_text(stmt, 2)),
		};
		if (d[n - 1].has_default)
			d[n - 1].declaration =
				sqlite3_mprintf("%s DEFAULT (%s)", sqlite3_column_text(stmt, 2),
						sqlite3_column_text(stmt, 4));
	}
	sqlite3_finalize(stmt);
	if (code) {
		declared_free(d, n);
		return code;
	}
	*ret_columns = d;
	*ret_n = n;
	return 0;
}

/* Returns the name of the index that SQLite keeps for the primary key; NULL if it needs none. */
static int find_key_index(struct schema *s, const char *name, char **ret_index, struct err *e)
{
	sqlite3_stmt *stmt;
	char *index = NULL;
	int code = pragma_prepare(s, "index_list", name, &stmt, e);

	if (code)
		return code;
	while (own_sql_next(s->connection, stmt, &code, e)) {
		if (strcmp((const char *)sqlite3_column_text(stmt, 3), "pk") == 0 && !index)
			index = strdup((const char *)sqlite3_column_text(stmt, 1));
	}
	sqlite3_finalize(stmt);
	if (code)
		free(index);
	else
		*ret_index = index;
	return code;
}

/* Finds out how rows are identified. If the primary key's index does not lead to a rowid, the table
 * has none. An INTEGER PRIMARY KEY without an index is another name of the rowid: *ret_alias, else
 * -1. (INTEGER PRIMARY KEY DESC has an index, because of an old bug in SQLite.) */
static int find_naming(struct schema *s, const char *name, const struct declared *d, size_t n,
		       bool *ret_rowid, int *ret_alias, struct err *e)
{
	sqlite3_stmt *stmt;
	char *index = NULL;
	int code = find_key_index(s, name, &index, e);

	if (code)
		return code;
	*ret_alias = -1;
	*ret_rowid = true;
	if (!index) {
		for (size_t i = 0; i < n; i++)
			if (d[i].pk > 0)
				*ret_alias = (int)i;
		return 0;
	}
	code = pragma_prepare(s, "index_xinfo", index, &stmt, e);
	free(index);
	if (code)
		return code;
	*ret_rowid = false;
	while (own_sql_next(s->connection, stmt, &code, e))
		if (sqlite3_column_int(stmt, 1) == -1)
			*ret_rowid = true;
	sqlite3_finalize(stmt);
	return code;
}

static const char *rowid_name(const struct declared *d, size_t n, int alias)
{
	if (alias >= 0)
		return d[alias].name;
	for (size_t k = 0; k < ROWID_NAMES_N; k++) {
		bool taken = false;
		for (size_t i = 0; i < n; i++)
			taken |= strcasecmp(d[i].name, rowid_names[k]) == 0;
		if (!taken)
			return rowid_names[k];
	}
	return NULL;
}

static void check_offered(struct schema_table *t, const struct declared *d, int alias,
			  const char *rowid)
{
	if (t->rowid && !rowid)
		t->refusal = strdup("its columns hide rowid, oid and _rowid_, so its rows cannot "
				    "be identified; add an INTEGER PRIMARY KEY");
	else if (!t->name[0] || (rowid && !rowid[0])) /* record.h cannot express that */
		t->refusal =
			strdup("its name or that of its INTEGER PRIMARY KEY is empty; rename it");
	for (int i = 0; i < alias && !t->refusal; i++)
		if (d[i].hidden == 2)
			t->refusal = strdup("a VIRTUAL column precedes the INTEGER PRIMARY KEY; "
					    "put the key first");
}

/* Position of a column in the index that stores a table without rowid: first the key's columns,
 * then the other stored ones. */
static size_t place_in_index(const struct declared *d, size_t n, size_t column)
{
	size_t keys = 0, before = 0;

	if (d[column].pk)
		return (size_t)d[column].pk - 1;
	for (size_t i = 0; i < n; i++) {
		keys += d[i].pk > 0;
		before += i < column && !d[i].pk && d[i].hidden != 2;
	}
	return keys + before;
}

/* `at`: its position among the stored columns. */
static struct schema_column column_of(const struct schema_table *t, const struct declared *d,
				      size_t n, size_t i, uint16_t at)
{
	size_t stands = t->rowid ? at : place_in_index(d, n, i);

	return (struct schema_column){
		.at = {hook_columns_number(HOOK_OLD, t->rowid, (uint16_t)i, at),
		       hook_columns_number(HOOK_INSERTED, t->rowid, (uint16_t)i, at),
		       hook_columns_number(HOOK_UPDATED, t->rowid, (uint16_t)i, at)},
		.has_default = d[i].has_default,
		.declaration = d[i].declaration ? sqlite3_mprintf("%s", d[i].declaration) : NULL,
		.mistyped = stands != i && stands < n && d[stands].real && !d[i].real,
		.real = d[i].real,
		.key = !t->rowid && d[i].pk > 0,
	};
}

static void describe_generated(struct schema_table *t, const struct declared *d, size_t n)
{
	uint16_t at = 0;

	for (size_t i = 0; i < n; i++) {
		if (d[i].hidden == 3)
			t->columns[t->columns_n + t->generated_n++] = column_of(t, d, n, i, at);
		at = (uint16_t)(at + (d[i].hidden != 2));
	}
	wire_varint(&t->generated, t->generated_n);
	for (size_t i = 0; i < n; i++)
		if (d[i].hidden == 3)
			wire_str(&t->generated, d[i].name);
}

/* Sets the table's columns, keys and definition from the declared columns. */
static int describe(struct schema_table *t, const struct declared *d, size_t n, int alias,
		    struct err *e)
{
	const char **names = calloc(n + 1, sizeof *names);
	const char *rowid = t->rowid ? rowid_name(d, n, alias) : NULL;
	uint16_t stored = 0;
	int code = 0;

	t->columns = calloc(n + 1, sizeof *t->columns);
	t->keys = calloc(n + 1, sizeof *t->keys);
	if (!names || !t->columns || !t->keys) {
		code = err_set(e, ERR_NOMEM, "no memory for the columns of %s", t->name);
		goto out;
	}
	for (size_t i = 0; i < n; i++) {
		uint16_t at = stored;
		stored = (uint16_t)(stored + (d[i].hidden != 2));
		if (d[i].hidden || (t->rowid && (int)i == alias))
			continue;
		uint32_t column = t->columns_n++;
		names[column] = d[i].name;
		t->columns[column] = column_of(t, d, n, i, at);
		if (!t->rowid && d[i].pk > 0) {
			t->keys[d[i].pk - 1] = column;
			t->keys_n++;
		}
	}
	t->hidden_rowid = alias < 0 ? rowid : NULL;
	describe_generated(t, d, n);
	check_offered(t, d, alias, rowid);
	if (!t->refusal) {
		record_definition_put(&t->definition, t->name, names, t->columns_n, rowid, t->keys,
				      t->keys_n);
		if (!buf_ok(&t->definition) || !buf_ok(&t->generated))
			code = err_set(e, ERR_NOMEM, "no memory for the columns of %s", t->name);
	}
out:
	free(names);
	return code;
}

static int is_strict(struct schema *s, const char *name, bool *ret_strict, struct err *e)
{
	sqlite3_stmt *stmt;
	int code = pragma_prepare(s, "table_list", name, &stmt, e);

	if (code)
		return code;
	*ret_strict = sqlite3_step(stmt) == SQLITE_ROW && sqlite3_column_int(stmt, 5);
	sqlite3_finalize(stmt);
	return 0;
}

/* In a STRICT table the type ANY keeps a default as it is, like no type. Elsewhere it makes '5' a
 * number. */
static int declare_any(struct schema *s, const char *name, struct declared *d, size_t n,
		       struct err *e)
{
	for (size_t i = 0; i < n; i++) {
		bool strict = false;
		if (!d[i].declaration || d[i].type != 'A')
			continue;
		int code = is_strict(s, name, &strict, e);
		if (code || !strict)
			return code;
		memset(d[i].declaration, ' ', strlen("ANY"));
	}
	return 0;
}

static int find_typed(struct schema *s, struct schema_table *t, const struct declared *d, size_t n,
		      struct err *e)
{
	uint32_t stored_n = 0;
	bool strict = false;

	for (size_t i = 0; i < n; i++)
		stored_n += d[i].hidden == 3;
	int code = stored_n ? is_strict(s, t->name, &strict, e) : 0;
	if (code || !stored_n)
		return code;
	t->typed = strict ? calloc(stored_n, sizeof *t->typed) : NULL;
	if (strict && !t->typed)
		return err_set(e, ERR_NOMEM, "no memory for the columns of %s", t->name);
	uint16_t at = 0;
	for (size_t i = 0; strict && i < n; i++) {
		if (d[i].hidden == 3 && d[i].type != 'A')
			t->typed[t->typed_n++] = (struct schema_typed){
				hook_columns_number(HOOK_UPDATED, t->rowid, (uint16_t)i, at),
				d[i].type};
		at = (uint16_t)(at + (d[i].hidden != 2));
	}
	return 0;
}

static int table_read(struct schema *s, const char *name, struct schema_table **ret_table,
		      struct err *e)
{
	struct declared *d = NULL;
	size_t n = 0;
	int alias = -1;
	bool rowid = true;
	struct schema_table *t = NULL;
	int code = read_columns(s, name, &d, &n, e);

	if (code || n == 0)
		return code;
	code = find_naming(s, name, d, n, &rowid, &alias, e);
	if (!code)
		code = declare_any(s, name, d, n, e);
	if (code)
		goto out;
	t = calloc(1, sizeof *t);
	if (!t || !(t->name = strdup(name))) {
		code = err_set(e, ERR_NOMEM, "no memory for table %s", name);
		goto out;
	}
	buf_init(&t->definition, DEFINITION_BYTES_MAX);
	buf_init(&t->generated, DEFINITION_BYTES_MAX);
	t->rowid = rowid;
	t->aliased = rowid && alias >= 0;
	t->autoincrement = schema_autoincrements(s, name);
	code = describe(t, d, n, alias, e);
	if (!code)
		code = find_typed(s, t, d, n, e);
	if (!code && s->listing.flags & LISTED_SUSPENDED && !t->refusal)
		code = duplicates_prepare(s->connection, t, e);
out:
	declared_free(d, n);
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
