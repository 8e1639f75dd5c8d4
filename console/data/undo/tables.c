#include "console/data/undo/tables.h"

#include "common/array.h"
#include "common/mysql/schema/table.h"
#include "common/sqlite/column.h"
#include "console/data/backup/ask.h"

#include <math.h>
#include <xxhash.h>

/* Selects a table's SQL, whether it is a shadow table, and whether its primary key's index includes
 * a rowid. The last is NULL without such an index, as when the primary key is the rowid. */
static const char table_query[] =
	"SELECT sql, (SELECT type = 'shadow' FROM pragma_table_list(m.name)), "
	"(SELECT min(x.cid) < 0 FROM pragma_index_list(m.name) i, pragma_index_xinfo(i.name) x "
	"WHERE i.origin = 'pk') FROM sqlite_schema m WHERE type = 'table' AND name = ?1 "
	"COLLATE NOCASE";
static const char columns_query[] =
	"SELECT name, pk, hidden, type, 'SELECT CASE WHEN ?1 IS NULL THEN ' || dflt_value || "
	"' ELSE ?1 END' FROM pragma_table_xinfo(?1) ORDER BY cid";
static const char foreign_query[] =
	"SELECT seq, \"table\", \"from\", coalesce(\"to\", (SELECT name FROM "
	"pragma_table_xinfo(f.\"table\") WHERE pk = f.seq + 1), '') FROM "
	"pragma_foreign_key_list(?1) f ORDER BY id, seq";

static int no_memory(struct err *e)
{
	return err_set(e, ERR_NOMEM, "no memory for a table's definition");
}

static void keys_free(struct undo_key *keys, uint32_t n)
{
	for (uint32_t i = 0; i < n; i++)
		free(keys[i].columns);
	free(keys);
}

static void free_table(struct undo_table *t)
{
	for (uint32_t i = 0; i < t->width; i++) {
		free(t->columns[i].name);
		free(t->columns[i].type);
		free(t->columns[i].default_query);
	}
	leader_conversion_done(&t->conversion);
	buf_done(&t->dropped);
	free(t->logged_name);
	keys_free(t->foreign, t->foreign_n);
	keys_free(t->referenced, t->referenced_n);
	buf_done(&t->timestamps);
	buf_done(&t->definition);
	free(t->identity.columns);
	free(t->primary.columns);
	free(t->content.columns);
	free(t->columns);
	free(t->before);
	free(t->places);
	free(t->cells);
	free(t->name);
	free(t);
}

void undo_tables_done(struct undo_tables *ts)
{
	for (uint32_t i = 0; i < ts->n; i++)
		free_table(ts->all[i]);
	free(ts->all);
}

struct undo_table *undo_tables_find(const struct undo_tables *ts, struct slice name)
{
	for (uint32_t i = 0; i < ts->n; i++)
		if (slice_is(name, ts->all[i]->name))
			return ts->all[i];
	return NULL;
}

uint32_t undo_table_column(const struct undo_table *t, struct slice name)
{
	for (uint32_t i = 0; i < t->width; i++)
		if (slice_is(name, t->columns[i].name))
			return i;
	return UNDO_NO_COLUMN;
}

static char *copy_of(struct slice s)
{
	return strndup(s.n ? (const char *)s.p : "", s.n);
}

static bool add_column(struct undo_table *t, struct slice name, struct slice type,
		       struct value default_query, enum undo_column_kind kind)
{
	bool has_default = default_query.type == VALUE_TEXT;
	const struct undo_column c = {.name = copy_of(name),
				      .type = copy_of(type),
				      .default_query =
					      has_default ? copy_of(default_query.s) : NULL,
				      .kind = kind};

	t->columns[t->width++] = c;
	return c.name && c.type && (c.default_query || !has_default);
}

static bool key_add(struct undo_key *k, uint32_t column)
{
	if (!ARRAY_GROW(k->columns, k->n))
		return false;
	k->columns[k->n++] = column;
	return true;
}

typedef int take_rows(struct undo_tables *ts, struct undo_table *t, struct sql_result *rows,
		      struct err *e);

static int query(struct undo_tables *ts, struct undo_table *t, const char *sql, take_rows *take,
		 struct err *e)
{
	const struct value name = value_text(slice_str(t->name));
	const struct client_statement statement = {slice_str(sql), &name, 1};
	struct sql_result rows;
	struct buf body;

	buf_init(&body, SQL_ANSWER_BYTES_MAX);
	int rc = ask_rows(ts->caller, ts->namespace, &statement, &body, &rows, e);
	if (!rc && rows.rows_n)
		rc = take(ts, t, &rows, e);
	buf_done(&body);
	return rc;
}

static int take_columns(struct undo_tables *ts, struct undo_table *t, struct sql_result *rows,
			struct err *e)
{
	size_t n = rows->rows_n + 1;

	t->primary = (struct undo_key){.columns = calloc(n, sizeof(uint32_t)), .seed = ++ts->seeds};
	t->identity.seed = ++ts->seeds;
	t->content.seed = ++ts->seeds;
	t->columns = calloc(n, sizeof *t->columns);
	t->before = calloc(6 * n, sizeof *t->before);
	if (!t->primary.columns || !t->columns || !t->before)
		return no_memory(e);
	t->after = t->before + n;
	t->written = t->after + n;
	t->old = t->written + n;
	t->new = t->old + n;
	t->scratch = t->new + n;
	for (uint32_t i = 0; i < rows->rows_n; i++) {
		struct slice name = value_get(&rows->values).s;
		uint64_t place = (uint64_t)value_get(&rows->values).i;
		bool generated = value_get(&rows->values).i;
		struct slice type = value_get(&rows->values).s;
		if (place && place < n) {
			t->primary.columns[place - 1] = i;
			t->primary.n++;
		}
		if (!add_column(t, name, type, value_get(&rows->values),
				generated ? UNDO_COLUMN_GENERATED : UNDO_COLUMN_ORDINARY))
			return no_memory(e);
	}
	t->declared_n = t->width;
	return 0;
}

static int read_mysql_columns(struct undo_table *t, struct slice sql, struct err *e)
{
	struct ast_memory memory = {0};
	struct my_table table;

	int found = my_table_of_note(sql, slice_str(t->name), NULL, 0, &memory, &table, e);
	for (uint32_t i = 0; found == 1 && i < table.columns_n; i++) {
		uint32_t column = undo_table_column(t, table.columns[i].name);
		if (column == UNDO_NO_COLUMN || t->columns[column].kind != UNDO_COLUMN_ORDINARY)
			continue;
		t->columns[column].not_null = table.columns[i].flags & MY_NOT_NULL;
		if (table.columns[i].flags & (MY_STORED | MY_VIRTUAL)) {
			t->columns[column].kind = UNDO_COLUMN_COMPUTED;
		} else if (table.columns[i].flags & MY_NOW_ON_UPDATE) {
			t->columns[column].kind = UNDO_COLUMN_TIMESTAMP;
			wire_varint(&t->timestamps, column);
		}
	}
	ast_release(&memory);
	return found < 0 ? found : 0;
}

static bool add_hidden_rowid(struct undo_table *t)
{
	size_t i = 0;

	while (i + 1 < ROWID_NAMES_N &&
	       undo_table_column(t, slice_str(rowid_names[i])) != UNDO_NO_COLUMN)
		i++;
	return key_add(&t->identity, t->width) &&
	       add_column(t, slice_str(rowid_names[i]), slice_str(""), value_null(),
			  UNDO_COLUMN_ORDINARY);
}

static int take_table(struct undo_tables *ts, struct undo_table *t, struct sql_result *rows,
		      struct err *e)
{
	struct slice sql = value_get(&rows->values).s;
	struct value shadow = value_get(&rows->values), hidden = value_get(&rows->values);
	int rc = query(ts, t, columns_query, take_columns, e);

	if (rc || !t->width || (rc = read_mysql_columns(t, sql, e)))
		return rc;
	bool ok = buf_ok(&t->timestamps);
	t->exists = true;
	t->is_shadow = shadow.type == VALUE_INT && shadow.i;
	for (uint32_t i = 0; i < t->width; i++)
		if (t->columns[i].kind <= UNDO_COLUMN_TIMESTAMP)
			ok &= key_add(&t->content, i);
	if (!t->primary.n || (hidden.type == VALUE_INT && hidden.i))
		ok &= add_hidden_rowid(t);
	else
		for (uint32_t i = 0; i < t->primary.n; i++)
			ok &= key_add(&t->identity, t->primary.columns[i]);
	return ok ? 0 : no_memory(e);
}

static int load(struct undo_tables *ts, struct slice name, struct undo_table **ret_table,
		struct err *e)
{
	struct undo_table *t = *ret_table = undo_tables_find(ts, name);

	if (t)
		return 0;
	if (!ARRAY_GROW(ts->all, ts->n) || !(t = calloc(1, sizeof *t)))
		return no_memory(e);
	t->all = ts;
	t->number = ts->n;
	*ret_table = ts->all[ts->n++] = t;
	buf_init(&t->timestamps, SIZE_MAX);
	buf_init(&t->definition, SIZE_MAX);
	buf_init(&t->dropped, SIZE_MAX);
	t->name = copy_of(name);
	return t->name ? query(ts, t, table_query, take_table, e) : no_memory(e);
}

static bool begin_key(struct undo_key **keys, uint32_t *n, uint64_t seed)
{
	if (!ARRAY_GROW(*keys, *n))
		return false;
	(*keys)[(*n)++] = (struct undo_key){.seed = seed};
	return true;
}

static int take_foreign_keys(struct undo_tables *ts, struct undo_table *t, struct sql_result *rows,
			     struct err *e)
{
	for (uint64_t i = 0; i < rows->rows_n; i++) {
		bool first = value_get(&rows->values).i == 0;
		struct undo_table *parent;
		if (load(ts, value_get(&rows->values).s, &parent, e))
			return e->code;
		uint32_t from = undo_table_column(t, value_get(&rows->values).s);
		uint32_t to = undo_table_column(parent, value_get(&rows->values).s);
		if (from == UNDO_NO_COLUMN || to == UNDO_NO_COLUMN)
			return err_set(
				e, ERR_REFUSED,
				"table %s has a foreign key to %s, which is missing or lacks "
				"that key; restore %s first",
				t->name, parent->name, parent->name);
		if (first && !(begin_key(&t->foreign, &t->foreign_n, ++ts->seeds) &&
			       begin_key(&parent->referenced, &parent->referenced_n, ts->seeds)))
			return no_memory(e);
		if (!key_add(&t->foreign[t->foreign_n - 1], from) ||
		    !key_add(&parent->referenced[parent->referenced_n - 1], to))
			return no_memory(e);
	}
	return 0;
}

int undo_tables_add(struct undo_tables *ts, struct slice name, struct undo_table **ret_table,
		    struct err *e)
{
	int rc = load(ts, name, ret_table, e);

	if (rc || (*ret_table)->changed)
		return rc;
	(*ret_table)->changed = true;
	return query(ts, *ret_table, foreign_query, take_foreign_keys, e);
}

int undo_table_set_logged_name(struct undo_table *t, struct slice name, struct err *e)
{
	const struct value parameter = value_text(name);
	const struct client_statement statement = {slice_str(table_query), &parameter, 1};
	struct sql_result rows;
	struct buf body;

	if (!(t->logged_name = copy_of(name)))
		return no_memory(e);
	if (slice_is(name, t->name))
		return 0;
	buf_init(&body, SQL_ANSWER_BYTES_MAX);
	int rc = ask_rows(t->all->caller, t->all->namespace, &statement, &body, &rows, e);
	t->has_namesake = !rc && rows.rows_n;
	buf_done(&body);
	return rc;
}

bool undo_key_overlaps(const struct undo_key *k, const struct undo_cell *row)
{
	for (uint32_t i = 0; i < k->n; i++)
		if (row[k->columns[i]].known)
			return true;
	return false;
}

bool undo_key_is_complete(const struct undo_key *k, const struct undo_cell *row)
{
	for (uint32_t i = 0; i < k->n; i++)
		if (!row[k->columns[i]].known || row[k->columns[i]].value.type == VALUE_NULL)
			return false;
	return true;
}

static struct value normalized(struct value v)
{
	bool whole = v.type == VALUE_REAL && fabs(v.r) < 0x1p63 && v.r == trunc(v.r);

	return whole ? value_int((int64_t)v.r) : v;
}

struct slice undo_key_encode(const struct undo_key *k, const struct undo_cell *row, struct buf *b)
{
	buf_clear(b);
	for (uint32_t i = 0; i < k->n; i++) {
		struct value v = normalized(row[k->columns[i]].value);
		value_put(b, &v);
	}
	return buf_slice(b);
}

uint64_t undo_key_hash(const struct undo_key *k, const struct undo_cell *row)
{
	uint64_t hash = k->seed;

	for (uint32_t i = 0; i < k->n; i++) {
		struct value v = normalized(row[k->columns[i]].value);
		struct slice bytes =
			v.type >= VALUE_TEXT ? v.s : slice_of(&v.i, v.type ? sizeof v.i : 0);
		hash = XXH64(bytes.p, bytes.n, XXH64(&hash, sizeof hash, v.type));
	}
	return hash;
}

bool undo_cells_equal(const struct undo_cell *a, const struct undo_cell *b)
{
	struct value x = normalized(a->value), y = normalized(b->value);

	return a->known && b->known && value_eq(&x, &y);
}
