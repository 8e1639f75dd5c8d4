#include "common/mysql/schema/catalog_older.h"

#include "common/mysql/parse/parse.h"
#include "common/mysql/schema/sqlite_text.h"
#include "common/sql_token.h"

#include <string.h>

#define TEXT_BYTES_MAX (1u << 20) /* of a column */
#define CHECKS_MAX 64

/* One row of CATALOG_SQL behind its kind, name and text. */
struct catalog_older_row {
	int64_t part; /* 0: a column, 1: of a key, 2: of a foreign key */
	struct value v[CATALOG_COLUMNS - 3];
};

static struct catalog_older_row read_row(struct rd *rows)
{
	struct catalog_older_row r = {0};

	value_get(rows);
	value_get(rows);
	struct value part = value_get(rows); /* of a column: SQLite's text of the table */
	r.part = part.type == VALUE_INT ? part.i : 0;
	for (int i = 0; i < CATALOG_COLUMNS - 3; i++)
		r.v[i] = value_get(rows);
	return r;
}

/* After an opening parenthesis: the text before the closing one. */
static struct slice take_inside(struct slice sql, size_t *at)
{
	struct slice text = token_take_group(sql, at);

	return slice_of(text.p, text.n - slice_ends(text, ")"));
}

/* --- columns --- */

/* Returns an ENUM's value list from the column's check, or an empty slice. The check has the older
 * form CHECK( `a` IN ('x','y') ), or the current one CHECK(`a` IN ('','x','y')). */
static struct slice choices(struct slice sql, struct slice name)
{
	static const char *const forms[][2] = {{"CHECK( `", "` IN ("}, {"CHECK(`", "` IN ('',"}};
	bool found = false;
	size_t at = 0;
	struct buf b;

	buf_init(&b, TEXT_BYTES_MAX);
	for (size_t i = 0; i < 2 && !found; i++) {
		buf_clear(&b);
		buf_printf(&b, "%s%.*s%s", forms[i][0], (int)name.n, (const char *)name.p,
			   forms[i][1]);
		at = 0;
		found = buf_ok(&b) && token_seek_text(sql, &at, buf_slice(&b));
	}
	buf_done(&b);
	return found ? take_inside(sql, &at) : (struct slice){0};
}

/* The type that SQLite's own rules make of a declaration that MySQL does not know. */
static const char *by_affinity(struct slice type)
{
	static const char *const types[][2] = {
		{"int", "bigint"},    {"char", "longtext"}, {"clob", "longtext"},
		{"text", "longtext"}, {"blob", "longblob"}, {"real", "double"},
		{"floa", "double"},   {"doub", "double"},
	};

	for (size_t i = 0; i < sizeof types / sizeof types[0]; i++)
		if (type.n && memmem(type.p, type.n, types[i][0], strlen(types[i][0])))
			return types[i][1];
	return "longtext";
}

/* These names set no limit in SQLite, but a narrow one in MySQL. Returns the type to report. */
static struct slice widened(struct slice type)
{
	static const char *const types[][2] = {
		{"int(11)", "bigint(20)"}, {"text", "longtext"}, {"float", "double"},
		{"decimal", "double"},	   {"dec", "double"},
	};

	for (size_t i = 0; i < sizeof types / sizeof types[0]; i++)
		if (slice_eq(type, slice_str(types[i][0])))
			return slice_str(types[i][1]);
	if (slice_eq(type, slice_str("text COLLATE utf8mb4_general_ci")))
		return slice_str("longtext COLLATE utf8mb4_general_ci");
	return type;
}

/* SQLite's names may be longer than MySQL's, empty, or end with a blank. */
static int define(struct slice name, struct slice type, const char *type_word, struct slice value,
		  struct ast_memory *memory, struct my_column *ret_column)
{
	static const struct parse_options options = {.version = LEXER_VERSION,
						     .modes = PARSE_NO_BACKSLASH_ESCAPES};
	struct ast *create = NULL;
	struct my_table t;
	struct err e;
	struct buf b;
	size_t at = 0;

	buf_init(&b, TEXT_BYTES_MAX);
	buf_printf(&b, "CREATE TABLE t(c %s", type_word);
	buf_append(&b, type.p, type.n);
	if (value.n) {
		buf_printf(&b, " DEFAULT ");
		buf_append(&b, value.p, value.n);
	}
	buf_printf(&b, ")");
	struct slice text = ast_keep(memory, buf_slice(&b));
	int rc = !buf_ok(&b) ? ERR_LIMIT
		 : !text.p   ? ERR_NOMEM
			     : parse_statement(text, &options, &at, memory, &create, &e);
	buf_done(&b);
	if (rc == 1)
		rc = create->kind == AST_CREATE_TABLE
			     ? my_table_create(create, text, COLLATION_UTF8MB4_BIN, memory, &t, &e)
			     : ERR_INVALID;
	if (rc == 0) {
		*ret_column = t.columns[0];
		ret_column->name = ast_keep(memory, name);
	}
	return rc;
}

/* v: name, type, hidden, NOT NULL, default, place in the primary key, AUTOINCREMENT */
static int read_column(const struct catalog_older_row *r, const struct catalog_table *t,
		       struct ast_memory *memory, struct my_column *ret_column)
{
	struct slice name = r->v[0].s, none = {0};
	struct slice type = t->first_release ? r->v[1].s : widened(r->v[1].s);
	struct slice value = r->v[4].type == VALUE_TEXT ? r->v[4].s : none,
		     values = choices(t->sql, name);
	struct buf b;
	int rc = ERR_INVALID;

	if (values.n) {
		buf_init(&b, TEXT_BYTES_MAX);
		buf_append(&b, values.p, values.n);
		buf_append(&b, ")", 1);
		rc = define(name, buf_slice(&b), "enum(", value, memory, ret_column);
		buf_done(&b);
	}
	if (rc)
		rc = define(name, type, "", value, memory, ret_column);
	if (rc && rc != ERR_NOMEM)
		rc = define(name, type, "", none, memory, ret_column);
	if (rc && rc != ERR_NOMEM)
		rc = define(name, none, by_affinity(type), none, memory, ret_column);
	if (rc)
		return rc;
	struct my_column *c = ret_column;
	/* An ENUM is not MY_FREE, since its check enforces the same values as in MySQL. */
	c->flags |= (c->type.base == MY_ENUM ? 0 : MY_FREE) | (r->v[3].i ? MY_NOT_NULL : 0) |
		    (t->first_release ? MY_FIRST_RELEASE : 0) |
		    (r->v[2].i == 2   ? MY_VIRTUAL
		     : r->v[2].i == 3 ? MY_STORED
		     : r->v[2].i == 1 ? MY_INVISIBLE /* of a virtual table */
				      : 0);
	if (c->flags & MY_NOT_NULL && !c->value.p)
		c->flags &= ~(unsigned)MY_HAS_DEFAULT;
	return 0;
}

/* --- keys --- */

#define KEY_CHARS_MAX 768 /* 3072 bytes, as in MySQL */

/* SQLite's names of indexes are unique in a database: "table.name". */
struct slice catalog_older_key_name(const struct my_table *t, struct slice name)
{
	const uint8_t *at = memrchr(t->name.p, '@', t->name.n);
	size_t owner_n = at ? (size_t)(t->name.p + t->name.n - at) : 0;

	/* i@bob on notes@bob: agent/sql/own_names.h */
	if (owner_n > 1 && name.n > owner_n &&
	    my_name_eq(slice_of(name.p + name.n - owner_n, owner_n), slice_of(at, owner_n)))
		name.n -= owner_n;
	if (name.n > t->name.n + 1 && name.p[t->name.n] == '.' &&
	    my_name_eq(slice_of(name.p, t->name.n), t->name))
		return slice_of(name.p + t->name.n + 1, name.n - t->name.n - 1);
	return name;
}

static struct my_part *add_part(struct my_key *key, uint32_t column)
{
	struct my_part *part = &key->parts[key->parts_n++];

	*part = (struct my_part){.column = column};
	return part;
}

/* The primary key's columns may stand in another order than the table's. */
static void add_primary(struct my_table *t, struct rd rows, uint32_t n, struct my_part *parts)
{
	struct my_key *key = &t->keys[t->keys_n];

	*key = (struct my_key){.kind = MY_PRIMARY, .parts = parts};
	for (uint32_t place = 1; place <= t->columns_n && key->parts_n == place - 1; place++) {
		struct rd again = rows;
		for (uint32_t i = 0; i < n; i++) {
			struct catalog_older_row r = read_row(&again);
			if (r.part == 0 && r.v[5].i == place)
				add_part(key, my_table_column(t, r.v[0].s));
		}
	}
	t->keys_n += key->parts_n > 0;
}

static bool is_primary(const struct catalog_older_row *r)
{
	return r->part == 1 && slice_eq(r->v[3].s, slice_str("pk"));
}

/* v: column, descending, unique, origin, name, place, partial */
static void add_key(struct my_table *t, const struct catalog_older_row *r, struct my_part *parts,
		    struct ast_memory *memory)
{
	struct my_key *key = &t->keys[t->keys_n];

	if (r->v[5].i == 0) {
		*key = (struct my_key){.kind = r->v[2].i ? MY_UNIQUE : MY_KEY, .parts = parts};
		if (!slice_eq(r->v[3].s, slice_str("u"))) /* "u": an unnamed UNIQUE constraint */
			key->name = ast_keep(memory, catalog_older_key_name(t, r->v[4].s));
		t->keys_n++;
	} else {
		key--;
	}
	bool odd = r->v[0].type != VALUE_TEXT || r->v[6].i;
	add_part(key, odd ? UINT32_MAX : my_table_column(t, r->v[0].s))->desc = r->v[1].i;
}

static enum my_action action_of(struct slice text)
{
	return slice_eq(text, slice_str("CASCADE"))	  ? MY_CASCADE
	       : slice_eq(text, slice_str("SET NULL"))	  ? MY_SET_NULL
	       : slice_eq(text, slice_str("SET DEFAULT")) ? MY_SET_DEFAULT
							  : MY_RESTRICT;
}

/* v: column, the other table, its column or NULL, ON DELETE, ON UPDATE, place */
static void add_foreign(struct my_table *t, const struct catalog_older_row *r, uint32_t *columns,
			struct slice *to, struct ast_memory *memory)
{
	struct my_foreign *f = &t->foreigns[t->foreigns_n];

	if (r->v[5].i == 0) {
		*f = (struct my_foreign){.columns = columns,
					 .to = to,
					 .table = ast_keep(memory, r->v[1].s),
					 .on_delete = action_of(r->v[3].s),
					 .on_update = action_of(r->v[4].s),
					 .to_primary = r->v[2].type != VALUE_TEXT};
		t->foreigns_n++;
	} else {
		f--;
	}
	f->columns[f->columns_n] = my_table_column(t, r->v[0].s);
	f->to[f->columns_n++] = ast_keep(memory, f->to_primary ? slice_str("id") : r->v[2].s);
}

static bool is_long(struct my_type t)
{
	return (t.base >= MY_TINYTEXT && t.base <= MY_LONGTEXT) || t.base >= MY_TINYBLOB;
}

/* Adapts keys on long strings to MySQL's key length limit, and leaves out expression indexes and
 * partial indexes. */
static void fit_keys(struct catalog_table *c)
{
	struct my_table *t = &c->table;
	uint32_t n = 0;

	for (uint32_t i = 0; i < t->keys_n; i++) {
		struct my_key *key = &t->keys[i];
		bool odd = false;
		for (uint32_t k = 0; k < key->parts_n && !odd; k++) {
			struct my_part *part = &key->parts[k];
			odd = part->column == UINT32_MAX;
			struct my_type *type = odd ? NULL : &t->columns[part->column].type;
			if (odd || !is_long(*type))
				continue;
			if (key->kind == MY_PRIMARY) {
				uint16_t collation = type->collation;
				*type = my_type(my_type_text(*type) ? MY_VARCHAR : MY_VARBINARY);
				type->length = KEY_CHARS_MAX / key->parts_n;
				type->collation = collation;
			} else if (key->kind == MY_UNIQUE) {
				key->hash = true;
			} else {
				part->length = KEY_CHARS_MAX / key->parts_n;
			}
		}
		if (odd)
			c->lacks = "an expression index or a partial index";
		else
			t->keys[n++] = *key;
	}
	t->keys_n = n;
}

/* --- checks --- */

static bool parses(struct slice expression, struct ast_memory *memory)
{
	static const struct parse_options options = {.version = LEXER_VERSION,
						     .modes = PARSE_NO_BACKSLASH_ESCAPES};
	struct ast *x = NULL;
	struct err ignored;
	struct buf b;
	size_t at = 0;

	if (memchr(expression.p, '"', expression.n) || memchr(expression.p, '[', expression.n))
		return false; /* "name" and [name] are SQLite's quoting */
	if (!sqlite_text_lexes_alike(expression))
		return false;
	buf_init(&b, TEXT_BYTES_MAX);
	buf_printf(&b, "SELECT ");
	buf_append(&b, expression.p, expression.n);
	bool ok = parse_statement(buf_slice(&b), &options, &at, memory, &x, &ignored) == 1;
	buf_done(&b);
	return ok;
}

/* .p NULL: it cannot be translated. */
static struct slice as_in_mysql(struct slice expression, struct ast_memory *memory)
{
	struct buf b;

	buf_init(&b, TEXT_BYTES_MAX);
	bool same = sqlite_text_put_condition(expression, &b) && buf_ok(&b);
	struct slice text = same ? ast_keep(memory, buf_slice(&b)) : (struct slice){0};
	buf_done(&b);
	return text;
}

/* Whether it is the check "a IN (…)" of an ENUM column, which its type already implies. */
static bool is_of_enum(const struct my_table *t, struct slice expression)
{
	char text[SQL_NAMESPACE_MAX];
	size_t at = 0;

	if (!token_name(token_next(expression, &at), false, text, sizeof text) ||
	    !token_follows(expression, at, "IN"))
		return false;
	uint32_t i = my_table_column(t, slice_str(text));
	return i != UINT32_MAX && t->columns[i].type.base == MY_ENUM;
}

/* What stands in parentheses behind the word CHECK. */
static void add_checks(struct catalog_table *c, struct ast_memory *memory)
{
	struct my_table *t = &c->table;

	t->checks = ast_allocate(memory, CHECKS_MAX * sizeof *t->checks);
	for (size_t at = 0; t->checks && token_seek(c->sql, &at, "CHECK (");) {
		struct slice text = take_inside(c->sql, &at);
		if (is_of_enum(t, text))
			continue;
		if (!c->first_release)
			text = as_in_mysql(text, memory);
		if (t->checks_n == CHECKS_MAX || !text.p || !parses(text, memory))
			c->lacks =
				"a CHECK that is not valid in MySQL, or means something else there";
		else
			t->checks[t->checks_n++] = (struct my_check){.expression = text};
	}
}

/* --- all of it --- */

enum { COUNTS = 1, KEYED = 2, VIRTUAL = 4 }; /* v[6] of a column */

static int read_columns(struct catalog_table *c, struct rd rows, uint32_t n,
			struct ast_memory *memory)
{
	struct my_table *t = &c->table;
	bool indexed = false;
	int64_t about = 0;

	for (uint32_t i = 0; i < n; i++) {
		struct catalog_older_row r = read_row(&rows);
		indexed |= is_primary(&r);
		if (r.part != 0 || r.v[0].type != VALUE_TEXT)
			continue;
		struct my_column *column = &t->columns[t->columns_n++];
		if (read_column(&r, c, memory, column))
			return ERR_NOMEM;
		about = r.v[6].i;
		if (column->flags & (MY_VIRTUAL | MY_STORED))
			c->lacks = "generated columns";
		else if (r.v[4].type == VALUE_TEXT && !(column->flags & MY_HAS_DEFAULT) &&
			 !my_name_eq(r.v[4].s, slice_str("NULL")))
			c->lacks = "a default value that is not valid in MySQL";
	}
	c->is_virtual = about & VIRTUAL;
	if (c->is_virtual)
		c->lacks = "a virtual table module";
	c->keyed = about & KEYED;
	c->numbers = !indexed && !c->keyed;
	return about & COUNTS ? 1 : 0;
}

int catalog_older(struct catalog_table *c, struct rd rows, uint32_t n, struct ast_memory *memory,
		  struct err *e)
{
	struct my_part *parts = ast_allocate(memory, (2 * n + 1) * sizeof *parts);
	uint32_t *columns = ast_allocate(memory, (n + 1) * sizeof *columns);
	struct slice *to = ast_allocate(memory, (n + 1) * sizeof *to);
	struct my_table *t = &c->table;

	*t = (struct my_table){.name = t->name, .collation = COLLATION_UTF8MB4_BIN};
	c->first_release = sqlite_text_is_first_release(c->sql);
	t->columns = ast_allocate(memory, (n + 1) * sizeof *t->columns);
	t->keys = ast_allocate(memory, (n + 2) * sizeof *t->keys);
	t->foreigns = ast_allocate(memory, (n + 1) * sizeof *t->foreigns);
	bool room = parts && columns && to && t->columns && t->keys && t->foreigns;
	int counts = room ? read_columns(c, rows, n, memory) : ERR_NOMEM;
	if (counts < 0)
		return err_set(e, ERR_NOMEM, "no memory for the table definitions");
	add_primary(t, rows, n, parts);
	c->numbers = c->numbers && t->keys_n && t->keys[0].parts_n == 1;
	if (counts && c->numbers)
		t->columns[t->keys[0].parts[0].column].flags |= MY_AUTO_INCREMENT;
	parts += n;
	for (uint32_t i = 0; i < n; i++) {
		struct catalog_older_row r = read_row(&rows);
		if (r.part == 1 && !is_primary(&r))
			add_key(t, &r, parts++, memory);
		else if (r.part == 2)
			add_foreign(t, &r, columns++, to++, memory);
	}
	fit_keys(c);
	add_checks(c, memory);
	int rc = my_table_finish(t, memory, e);
	if (rc && rc != ERR_NOMEM) {
		c->lacks = "duplicate names that MySQL does not allow";
		t->keys_n = t->foreigns_n = t->checks_n = 0;
		rc = my_table_finish(t, memory, e);
	}
	return rc == ERR_NOMEM ? rc : 0;
}
