#include "common/sqlite/describe.h"

#include <stdlib.h>

/* One allocation of a description. */
struct described_memory {
	struct described_memory *next;
	max_align_t bytes[];
};

struct reading {
	sqlite3 *db;
	struct table_description *d;
	int rc; /* the first error; later steps do nothing */
};

void describe_done(struct table_description *d)
{
	for (struct described_memory *m; (m = d->memory);) {
		d->memory = m->next;
		free(m);
	}
	*d = (struct table_description){0};
}

/* Returns a block of size_bytes that begins with a copy of `from`; NULL without memory. */
static void *keep(struct reading *r, struct slice from, size_t size_bytes)
{
	struct described_memory *m = malloc(sizeof *m + size_bytes);

	if (!m) {
		r->rc = SQLITE_NOMEM;
		return NULL;
	}
	m->next = r->d->memory;
	r->d->memory = m;
	return from.n ? memcpy(m->bytes, from.p, from.n) : m->bytes;
}

/* Makes space for array[n], doubling the array as ARRAY_GROW does. */
#define GROW(r, array, n)                                                            \
	((n) & ((n)-1) || ((array) = keep(r, slice_of(array, (n) * sizeof *(array)), \
					  ((n) ? 2 * (n) : 1) * sizeof *(array))))

static const char *keep_text(struct reading *r, const char *text)
{
	size_t size_bytes = strlen(text) + 1;
	const char *copy = keep(r, slice_of(text, size_bytes), size_bytes);

	return copy ? copy : "";
}

/* Returns a copy of the value, or NULL for NULL. */
static const char *text_at(struct reading *r, sqlite3_stmt *row, int column)
{
	if (sqlite3_column_type(row, column) == SQLITE_NULL)
		return NULL;
	const char *text = (const char *)sqlite3_column_text(row, column);
	if (!text)
		r->rc = SQLITE_NOMEM;
	return text ? keep_text(r, text) : "";
}

static bool is_at(struct reading *r, sqlite3_stmt *row, int column, const char *word)
{
	const char *text = (const char *)sqlite3_column_text(row, column);

	if (!text)
		r->rc = SQLITE_NOMEM;
	return text && strcmp(text, word) == 0;
}

static sqlite3_stmt *pragma(struct reading *r, const char *name, const char *argument)
{
	sqlite3_stmt *stmt = NULL;

	if (r->rc)
		return NULL;
	char *sql = sqlite3_mprintf("PRAGMA main.%s(%Q)", name, argument);
	r->rc = sql ? sqlite3_prepare_v2(r->db, sql, -1, &stmt, NULL) : SQLITE_NOMEM;
	sqlite3_free(sql);
	return stmt;
}

/* Steps to the next row. At the end, or after any error, it finalizes the statement. No two
 * statements are open at once, since finalizing one would clear the other's error message. */
static bool next_row(struct reading *r, sqlite3_stmt *stmt)
{
	if (!r->rc && sqlite3_step(stmt) == SQLITE_ROW)
		return true;
	int rc = sqlite3_finalize(stmt);
	r->rc = r->rc ? r->rc : rc;
	return false;
}

/* SQLite reports the positions 1 and 3 for PRIMARY KEY(a, a, b). */
static void close_key_gaps(struct table_description *d)
{
	for (uint32_t key = 1; key <= d->keys_n; key++) {
		struct described_column *next = NULL;
		for (struct described_column *c = d->columns; c < d->columns + d->columns_n; c++)
			if (c->key >= key && (!next || c->key < next->key))
				next = c;
		if (next)
			next->key = key;
	}
}

static void read_columns(struct reading *r, const char *table)
{
	enum { NAME = 1, TYPE, NOT_NULL, DEFAULT, KEY, STORAGE };
	struct table_description *d = r->d;
	uint32_t stored_n = 0;

	for (sqlite3_stmt *row = pragma(r, "table_xinfo", table); next_row(r, row);) {
		if (!GROW(r, d->columns, d->columns_n))
			continue;
		struct described_column *c = &d->columns[d->columns_n++];
		*c = (struct described_column){.name = text_at(r, row, NAME),
					       .type = text_at(r, row, TYPE),
					       .default_sql = text_at(r, row, DEFAULT),
					       .storage = sqlite3_column_int(row, STORAGE),
					       .not_null = sqlite3_column_int(row, NOT_NULL),
					       .key = (uint32_t)sqlite3_column_int(row, KEY),
					       .stored_at = stored_n};
		c->affinity = column_affinity(c->type);
		stored_n += c->storage != COLUMN_VIRTUAL;
		d->keys_n += c->key > 0;
	}
	if (r->rc)
		return;
	close_key_gaps(d);
	for (size_t i = 0; i < ROWID_NAMES_N && !d->rowid_name; i++)
		d->rowid_name = describe_column(d, rowid_names[i]) ? NULL : rowid_names[i];
}

static void read_indexed_columns(struct reading *r, struct described_index *x)
{
	enum { COLUMN = 1, NAME, DESCENDING, COLLATION, IS_KEY };

	for (sqlite3_stmt *row = pragma(r, "index_xinfo", x->name); next_row(r, row);) {
		if (!GROW(r, x->columns, x->columns_n))
			continue;
		int column = sqlite3_column_int(row, COLUMN);
		x->columns[x->columns_n++] =
			(struct indexed_column){.column = column,
						.name = text_at(r, row, NAME),
						.collation = text_at(r, row, COLLATION),
						.descending = sqlite3_column_int(row, DESCENDING)};
		x->keys_n += sqlite3_column_int(row, IS_KEY) != 0;
		x->has_expression |= column == INDEXED_EXPRESSION;
	}
}

static void read_indexes(struct reading *r, const char *table, bool only_primary)
{
	enum { NAME = 1, UNIQUE, ORIGIN, PARTIAL };
	struct table_description *d = r->d;

	for (sqlite3_stmt *row = pragma(r, "index_list", table); next_row(r, row);) {
		bool primary = is_at(r, row, ORIGIN, "pk");
		if ((primary || !only_primary) && GROW(r, d->indexes, d->indexes_n))
			d->indexes[d->indexes_n++] = (struct described_index){
				.name = text_at(r, row, NAME),
				.unique = sqlite3_column_int(row, UNIQUE),
				.partial = sqlite3_column_int(row, PARTIAL),
				.primary = primary,
				.constraint = !is_at(r, row, ORIGIN, "c")};
	}
	for (uint32_t i = 0; i < d->indexes_n && !r->rc; i++)
		read_indexed_columns(r, &d->indexes[i]);
}

static const struct described_column *key_column(const struct table_description *d, uint32_t key)
{
	for (uint32_t i = 0; i < d->columns_n; i++)
		if (d->columns[i].key == key)
			return &d->columns[i];
	return NULL;
}

/* If the primary key's index does not lead to a rowid, the table has none. A primary key without an
 * index is the rowid. (INTEGER PRIMARY KEY DESC has an index, because of an old bug in SQLite.) */
static void find_rowid(struct table_description *d)
{
	const struct described_index *x = describe_primary_index(d);

	d->without_rowid =
		x && x->columns_n && x->columns[x->columns_n - 1].column != INDEXED_ROWID;
	d->alias = x ? NULL : key_column(d, 1);
}

static enum foreign_action action_at(struct reading *r, sqlite3_stmt *row, int column)
{
	return is_at(r, row, column, "CASCADE")	      ? FOREIGN_CASCADE
	       : is_at(r, row, column, "SET NULL")    ? FOREIGN_SET_NULL
	       : is_at(r, row, column, "SET DEFAULT") ? FOREIGN_SET_DEFAULT
						      : FOREIGN_RESTRICT;
}

static void read_foreign_keys(struct reading *r, const char *table)
{
	enum { POSITION = 1, PARENT, FROM, TO, ON_UPDATE, ON_DELETE };
	struct table_description *d = r->d;

	for (sqlite3_stmt *row = pragma(r, "foreign_key_list", table); next_row(r, row);) {
		if (sqlite3_column_int(row, POSITION) == 0) {
			if (!GROW(r, d->foreign_keys, d->foreign_keys_n))
				continue;
			d->foreign_keys[d->foreign_keys_n++] = (struct described_foreign_key){
				.parent = text_at(r, row, PARENT),
				.on_delete = action_at(r, row, ON_DELETE),
				.on_update = action_at(r, row, ON_UPDATE)};
		}
		struct described_foreign_key *f = &d->foreign_keys[d->foreign_keys_n - 1];
		if (GROW(r, f->columns, f->columns_n))
			f->columns[f->columns_n++] =
				(struct foreign_column){text_at(r, row, FROM), text_at(r, row, TO)};
	}
}

static void name_parent_key(struct reading *r, struct described_foreign_key *f)
{
	struct table_description parent;
	int rc = describe_table(r->db, f->parent, DESCRIBE_COLUMNS, &parent);

	/* SQLITE_ERROR: the parent is a view or virtual table that cannot be used, so has no key.
	 */
	r->rc = rc == SQLITE_ERROR ? SQLITE_OK : rc;
	for (uint32_t i = 0; i < f->columns_n; i++) {
		const struct described_column *c = key_column(&parent, i + 1);
		f->columns[i].to = c ? keep_text(r, c->name) : "";
	}
	describe_done(&parent);
}

static void read_kind(struct reading *r, const char *table)
{
	enum { TYPE = 2, IS_STRICT = 5 };

	for (sqlite3_stmt *row = pragma(r, "table_list", table); next_row(r, row);) {
		r->d->kind = is_at(r, row, TYPE, "view")      ? DESCRIBED_VIEW
			     : is_at(r, row, TYPE, "virtual") ? DESCRIBED_VIRTUAL
			     : is_at(r, row, TYPE, "shadow")  ? DESCRIBED_SHADOW
							      : DESCRIBED_TABLE;
		r->d->strict = sqlite3_column_int(row, IS_STRICT);
	}
}

static bool has(unsigned parts, enum describe_part part)
{
	return (parts & part) == part;
}

int describe_table(sqlite3 *db, const char *table, unsigned parts, struct table_description *d)
{
	struct reading r = {.db = db, .d = d};

	*d = (struct table_description){0};
	if (has(parts, DESCRIBE_COLUMNS))
		read_columns(&r, table);
	if (has(parts, DESCRIBE_INDEXES) || (has(parts, DESCRIBE_ROWID) && d->keys_n))
		read_indexes(&r, table, !has(parts, DESCRIBE_INDEXES));
	if (has(parts, DESCRIBE_ROWID) && !r.rc)
		find_rowid(d);
	if (has(parts, DESCRIBE_FOREIGN_KEYS))
		read_foreign_keys(&r, table);
	for (uint32_t i = 0; has(parts, DESCRIBE_PARENT_KEYS) && i < d->foreign_keys_n && !r.rc;
	     i++)
		if (!d->foreign_keys[i].columns[0].to)
			name_parent_key(&r, &d->foreign_keys[i]);
	if (has(parts, DESCRIBE_KIND))
		read_kind(&r, table);
	if (r.rc)
		describe_done(d);
	return r.rc;
}

const struct described_column *describe_column(const struct table_description *d, const char *name)
{
	for (uint32_t i = 0; i < d->columns_n; i++)
		if (sqlite3_stricmp(d->columns[i].name, name) == 0)
			return &d->columns[i];
	return NULL;
}

const struct described_index *describe_index(const struct table_description *d, const char *name)
{
	for (uint32_t i = 0; i < d->indexes_n; i++)
		if (sqlite3_stricmp(d->indexes[i].name, name) == 0)
			return &d->indexes[i];
	return NULL;
}

const struct described_index *describe_primary_index(const struct table_description *d)
{
	for (uint32_t i = 0; i < d->indexes_n; i++)
		if (d->indexes[i].primary)
			return &d->indexes[i];
	return NULL;
}

const char *describe_collation(sqlite3 *db, const char *table, const char *column)
{
	const char *collation = NULL;

	sqlite3_table_column_metadata(db, "main", table, column, NULL, &collation, NULL, NULL,
				      NULL);
	return collation;
}
