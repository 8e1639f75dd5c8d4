#include "agent/store/schema/suspend.h"

#include "common/mysql/marks.h"
#include "common/sql_token.h"

#include <string.h>
#include <strings.h>

#define WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})
#define NAME_BYTES 1024

/* --- reading --- */

static struct slice between(const uint8_t *from, const uint8_t *to)
{
	return slice_of(from, (size_t)(to - from));
}

static const uint8_t *end_of(struct slice s)
{
	return s.p + s.n;
}

/* Takes a token from the front; a group in parentheses counts as one, of kind TOKEN_OTHER. */
static struct token take(struct slice *s)
{
	size_t at = 0;
	struct token first = token_next(*s, &at);

	if (token_is_char(first, '('))
		first.text.n += token_take_group(*s, &at).n;
	*s = slice_of(s->p + at, s->n - at);
	return first;
}

static bool is_group(struct token t)
{
	return t.kind == TOKEN_OTHER && t.text.n >= 2 && t.text.p[0] == '(';
}

/* Takes everything up to the first group and that group, and returns what is inside it. */
static struct slice take_group(struct slice *s)
{
	for (struct token t; (t = take(s)).kind != TOKEN_END;)
		if (is_group(t))
			return slice_of(t.text.p + 1, t.text.n - 2);
	return slice_of(s->p, 0);
}

/* Takes a list's next item, from its first token to its last; or an empty slice. */
static struct slice take_item(struct slice *list, const char *const *omitted)
{
	struct slice item = slice_of(list->p, 0);
	struct token t;

	while ((t = take(list)).kind != TOKEN_END && !token_is_char(t, ',') &&
	       !token_is_char(t, ';'))
		if (!omitted || !item.n || !token_is_any(t, omitted))
			item = between(item.n ? item.p : t.text.p, end_of(t.text));
	return item;
}

struct slice suspend_next_term(struct slice *terms)
{
	return take_item(terms, WORDS("ASC", "DESC"));
}

static bool is_constraint(struct slice item)
{
	return token_is_any(take(&item),
			    WORDS("CONSTRAINT", "PRIMARY", "UNIQUE", "CHECK", "FOREIGN"));
}

/* The expression of a generated column; else an empty slice. */
static struct slice expression_of(struct slice item)
{
	for (struct token t; (t = take(&item)).kind != TOKEN_END;)
		if (token_is_word(t, "AS"))
			return take_group(&item);
	return slice_of(item.p, 0);
}

static bool same_name(struct token a, struct token b)
{
	char x[NAME_BYTES], y[NAME_BYTES];

	return token_name(a, true, x, sizeof x) && token_name(b, true, y, sizeof y) &&
	       strcasecmp(x, y) == 0;
}

static bool mentions(struct slice text, struct token name)
{
	size_t at = 0;

	for (struct token t; (t = token_next(text, &at)).kind != TOKEN_END;)
		if (same_name(t, name))
			return true;
	return false;
}

/* `items` is the list of a table's columns and constraints. */
static bool mentions_generated(struct slice text, struct slice items)
{
	for (struct slice item; (item = take_item(&items, NULL)).n;)
		if (expression_of(item).n && mentions(text, take(&item)))
			return true;
	return false;
}

bool suspend_has_generated(struct slice table_sql)
{
	struct slice items = take_group(&table_sql);

	for (struct slice item; (item = take_item(&items, NULL)).n;)
		if (expression_of(item).n)
			return true;
	return false;
}

/* Calls found() for the UNIQUE constraints in one item that have a generated column. */
static void keys_of_item(struct slice item, struct slice items, suspend_key_found *found, void *ctx)
{
	bool constraint = is_constraint(item), generated = expression_of(item).n;
	struct slice none = slice_of(item.p, 0), rest = item, name = take(&item).text;

	for (struct token t; (t = take(&rest)).kind != TOKEN_END;) {
		if (!token_is_word(t, "UNIQUE"))
			continue;
		struct slice terms = constraint ? take_group(&rest) : name;
		if (constraint ? mentions_generated(terms, items) : generated)
			found(ctx, terms, none);
	}
}

struct index {
	struct token unique; /* its kind is TOKEN_END if the index is not UNIQUE */
	struct slice terms, where;
};

/* false: the statement is not CREATE INDEX. */
static bool read_index(struct slice sql, struct index *x)
{
	bool creates = token_is_word(take(&sql), "CREATE");
	struct token t = take(&sql);

	*x = (struct index){.unique.kind = TOKEN_END};
	if (token_is_word(t, "UNIQUE")) {
		x->unique = t;
		t = take(&sql);
	}
	x->terms = take_group(&sql);
	take(&sql);
	x->where = take_item(&sql, NULL);
	return creates && token_is_word(t, "INDEX") && x->terms.n;
}

void suspend_unique_keys(struct slice sql, suspend_key_found *found, void *ctx)
{
	struct index x;

	if (read_index(sql, &x)) {
		if (x.unique.kind != TOKEN_END)
			found(ctx, x.terms, x.where);
		return;
	}
	struct slice items = take_group(&sql), rest = items;
	for (struct slice item; (item = take_item(&rest, NULL)).n;)
		keys_of_item(item, items, found, ctx);
}

/* --- editing --- */

/* Edits are made from left to right. */
struct editor {
	struct buf *b;
	size_t start; /* of the definition in b */
	struct slice sql;
	const uint8_t *copied; /* up to here */
	struct slice items;    /* of a table */
	unsigned flags;
};

static void put(struct editor *d, struct slice s)
{
	buf_append(d->b, s.p, s.n);
}

static void copy_to(struct editor *d, const uint8_t *to)
{
	put(d, between(d->copied, to));
	d->copied = to;
}

static void open_edit(struct editor *d, struct slice removed)
{
	copy_to(d, removed.p);
	buf_put_text(d->b, SUSPENDED_OPEN);
	put(d, removed);
	buf_put_text(d->b, "*/");
	d->copied = end_of(removed);
}

static void replace(struct editor *d, struct slice removed, const char *added)
{
	open_edit(d, removed);
	buf_printf(d->b, "%s" SUSPENDED_CLOSE, added);
}

static void insert(struct editor *d, const uint8_t *at, const char *added)
{
	replace(d, slice_of(at, 0), added);
}

static void finish(struct editor *d)
{
	bool edited = d->copied != d->sql.p;

	copy_to(d, end_of(d->sql));
	if (edited && buf_ok(d->b))
		memcpy(d->b->data + d->start, SUSPENDED_VERB, strlen(SUSPENDED_VERB));
}

static void empty_index(struct editor *d, const struct index *x)
{
	if (x->where.n) {
		insert(d, x->where.p, "0 AND (");
		insert(d, end_of(x->where), ")");
	} else {
		insert(d, end_of(x->terms) + 1, "WHERE 0");
	}
}

void suspend_index(struct buf *b, struct slice sql, unsigned flags)
{
	struct editor d = {.b = b, .start = b->len, .sql = sql, .copied = sql.p};
	struct index x;

	if (!read_index(sql, &x))
		flags = 0;
	if (flags & SUSPEND_UNIQUE && x.unique.kind != TOKEN_END)
		replace(&d, x.unique.text, "");
	if (flags & SUSPEND_VALUES)
		empty_index(&d, &x);
	finish(&d);
}

bool suspend_new_index(struct buf *b, struct slice statement)
{
	struct editor d = {.b = b, .sql = statement, .copied = statement.p};
	struct index x;

	if (!read_index(statement, &x))
		return false;
	empty_index(&d, &x);
	copy_to(&d, end_of(statement));
	return true;
}

/* Whether the expression passes the column to a JSON function or operator. */
static bool reads_json(struct slice expression, struct token column)
{
	struct token t[3] = {0};
	size_t at = 0;

	while ((t[2] = token_next(expression, &at)).kind != TOKEN_END) {
		if (t[0].kind == TOKEN_WORD && t[0].text.n >= 4 &&
		    strncasecmp((const char *)t[0].text.p, "json", 4) == 0 &&
		    token_is_char(t[1], '(') && same_name(t[2], column))
			return true;
		if (token_is_char(t[1], '-') && token_is_char(t[2], '>') && same_name(t[0], column))
			return true;
		t[0] = t[1];
		t[1] = t[2];
	}
	return false;
}

static void guard_expression(struct editor *d, struct slice expression)
{
	struct slice items = d->items;
	bool guarded = d->flags & SUSPEND_VALUES;

	if (guarded)
		insert(d, expression.p, "CASE WHEN 0 THEN ");
	for (struct slice item; d->flags & SUSPEND_JSON && (item = take_item(&items, NULL)).n;) {
		struct token name = take(&item);
		if (!reads_json(expression, name))
			continue;
		open_edit(d, slice_of(expression.p, 0));
		buf_printf(d->b, "%s WHEN %.*s IS NOT NULL AND NOT json_valid(%.*s) THEN NULL ",
			   guarded ? "" : "CASE", (int)name.text.n, (const char *)name.text.p,
			   (int)name.text.n, (const char *)name.text.p);
		buf_put_text(d->b, SUSPENDED_CLOSE);
		guarded = true;
	}
	if (guarded && d->flags & SUSPEND_JSON)
		insert(d, expression.p, "ELSE ");
	if (guarded)
		insert(d, end_of(expression), " END");
}

/* The constraint NULL does nothing, but takes the ON CONFLICT clause that may follow. */
static void edit_generated(struct editor *d, struct slice item)
{
	struct token name = take(&item);

	for (struct token t; (t = take(&item)).kind != TOKEN_END;) {
		struct token next = token_peek(item, 0);
		if (token_is_word(t, "AS")) {
			guard_expression(d, take_group(&item));
		} else if (token_is_word(t, "UNIQUE") && d->flags & SUSPEND_UNIQUE) {
			replace(d, t.text, "NULL");
		} else if (token_is_word(t, "NOT") && token_is_word(next, "NULL") &&
			   d->flags & SUSPEND_NOT_NULL) {
			open_edit(d, t.text);
			buf_printf(d->b, "CHECK(%.*s IS NOT NULL)" SUSPENDED_CLOSE,
				   (int)name.text.n, (const char *)name.text.p);
		}
	}
}

/* Appends ", NAME" for each ordinary column that a generated column is computed from. */
static void put_inputs(struct editor *d)
{
	struct slice columns = d->items;

	for (struct slice column; (column = take_item(&columns, NULL)).n;) {
		struct slice items = d->items, item;
		if (is_constraint(column) || expression_of(column).n)
			continue;
		struct token name = take(&column);
		while ((item = take_item(&items, NULL)).n && !mentions(expression_of(item), name))
			;
		if (item.n)
			buf_printf(d->b, ", %.*s", (int)name.text.n, (const char *)name.text.p);
	}
}

static void widen_key(void *editor, struct slice terms, struct slice where)
{
	struct editor *d = editor;

	(void)where;
	open_edit(d, slice_of(end_of(terms), 0));
	put_inputs(d);
	buf_put_text(d->b, SUSPENDED_CLOSE);
}

static void add_wide_key(void *editor, struct slice name, struct slice where)
{
	struct editor *d = editor;

	(void)where;
	buf_put_text(d->b, "," SUSPENDED_COMMA "UNIQUE(");
	put(d, name);
	put_inputs(d);
	buf_put_text(d->b, ")" SUSPENDED_CLOSE);
}

/* A column's own constraint cannot name other columns, so it becomes one of the table. `at` is
 * where ADD COLUMN puts its text: before the comma or parenthesis that follows the last column. */
static void move_column_keys(struct editor *d, const uint8_t *at)
{
	struct slice items = d->items;

	copy_to(d, at);
	for (struct slice item; (item = take_item(&items, NULL)).n && !is_constraint(item);)
		keys_of_item(item, d->items, add_wide_key, d);
}

void suspend_table(struct buf *b, struct slice sql, unsigned flags)
{
	struct editor d = {.b = b, .start = b->len, .sql = sql, .copied = sql.p, .flags = flags};
	struct slice items = d.items = take_group(&sql), item;
	const uint8_t *columns_end = end_of(items), *before = items.p;

	for (; (item = take_item(&items, NULL)).n && !is_constraint(item); before = items.p)
		if (expression_of(item).n)
			edit_generated(&d, item);
	if (item.n)
		columns_end = before - 1;
	if (flags & SUSPEND_UNIQUE && d.copied != d.sql.p)
		move_column_keys(&d, columns_end);
	for (; flags & SUSPEND_UNIQUE && item.n; item = take_item(&items, NULL))
		keys_of_item(item, d.items, widen_key, &d);
	finish(&d);
}
