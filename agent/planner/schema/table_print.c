/* SHOW CREATE TABLE. */
#include "agent/planner/schema/table.h"
#include "common/mysql/number.h"

static void put(struct buf *b, const char *s)
{
	buf_printf(b, "%s", s);
}

static void put_slice(struct buf *b, struct slice s)
{
	buf_append(b, s.p, s.n);
}

static void put_collation(struct buf *b, const struct my_table *t, struct my_type type)
{
	const struct my_collation *c = collation_of(type.collation);

	if (c && my_type_text(type) && type.base != MY_JSON && type.collation != t->collation)
		buf_printf(b, " CHARACTER SET %s COLLATE %s", c->charset, c->name);
}

/* A number's digits, filled up with zeros to the column's width. */
static void put_number(struct buf *b, struct my_type t, struct slice value)
{
	size_t width = t.length + (t.base == MY_DECIMAL && t.scale ? 1 : 0);

	for (size_t i = value.n; t.zerofill && i < width; i++)
		put(b, "0");
	put_slice(b, value);
}

bool my_default_is_hex(const struct my_column *c)
{
	for (size_t i = 0; i < c->value.n && my_type_binary(c->type) && !c->type.legacy; i++)
		if (c->value.p[i] >= 0x80)
			return true;
	return false;
}

void my_default_print(const struct my_column *c, struct buf *b)
{
	char bits[NUMBER_DIGITS_MAX];
	bool negative;

	if (!c->value.p) {
		put(b, "NULL");
	} else if (c->flags & MY_DEFAULT_IS_SQL) {
		put_slice(b, c->value);
	} else if (c->type.base == MY_BIT) {
		size_t n = number_in_base(number_from_base(c->value, 10, &negative), 2, bits);
		buf_printf(b, "b'%.*s'", (int)n, bits);
	} else if (my_type_number(c->type)) {
		put_number(b, c->type, c->value);
	} else if (my_default_is_hex(c)) {
		put(b, "0x");
		for (size_t i = 0; i < c->value.n; i++)
			buf_printf(b, "%02X", c->value.p[i]);
	} else {
		my_text_print(c->value, b);
	}
}

static void put_column(struct buf *b, const struct my_table *t, const struct my_column *c)
{
	put(b, "  ");
	my_name_print(c->name, b);
	put(b, " ");
	my_type_print(c->type, b);
	put_collation(b, t, c->type);
	if (c->generated.p) {
		put(b, " GENERATED ALWAYS AS (");
		put_slice(b, c->generated);
		put(b, c->flags & MY_STORED ? ") STORED" : ") VIRTUAL");
		put(b, c->flags & MY_NOT_NULL && !t->legacy ? " NOT NULL" : "");
	} else if (c->flags & MY_NOT_NULL) {
		put(b, " NOT NULL");
	} else if (c->type.base == MY_TIMESTAMP) {
		put(b, " NULL");
	}
	if (c->flags & MY_INVISIBLE)
		put(b, " INVISIBLE");
	if (c->flags & MY_HAS_DEFAULT && !c->generated.p) {
		put(b, " DEFAULT ");
		my_default_print(c, b);
	}
	if (c->flags & MY_NOW_ON_UPDATE) {
		put(b, " ON UPDATE current_timestamp(");
		if (c->type.scale)
			buf_printf(b, "%u", c->type.scale);
		put(b, ")");
	}
	if (c->flags & MY_AUTO_INCREMENT)
		put(b, " AUTO_INCREMENT");
	if (c->comment.n) {
		put(b, " COMMENT ");
		my_text_print(c->comment, b);
	}
	if (c->check.p) {
		put(b, " CHECK (");
		put_slice(b, c->check);
		put(b, ")");
	}
}

bool my_column_is_hidden(const struct my_column *c)
{
	return c->flags & MY_INVISIBLE && c->generated.p &&
	       slice_continues_nocase(c->name, MY_HIDDEN_PREFIX);
}

static void put_key(struct buf *b, const struct my_table *t, const struct my_key *key, bool hides)
{
	static const char *const kinds[] = {[MY_PRIMARY] = "PRIMARY KEY",
					    [MY_UNIQUE] = "UNIQUE KEY ",
					    [MY_KEY] = "KEY ",
					    [MY_FULLTEXT] = "FULLTEXT KEY ",
					    [MY_SPATIAL] = "SPATIAL KEY "};

	buf_printf(b, ",\n  %s", kinds[key->kind]);
	if (key->kind != MY_PRIMARY)
		my_name_print(key->name, b);
	put(b, " (");
	for (uint32_t i = 0; i < key->parts_n; i++) {
		const struct my_part *p = &key->parts[i];
		put(b, i ? "," : "");
		const struct my_column *c =
			p->column < t->columns_n ? &t->columns[p->column] : NULL;
		if (c && hides && my_column_is_hidden(c))
			buf_printf(b, "(%.*s)", (int)c->generated.n, (const char *)c->generated.p);
		else if (c)
			my_name_print(c->name, b);
		else
			put_slice(b, p->expression);
		if (p->length)
			buf_printf(b, "(%u)", p->length);
		put(b, p->desc ? " DESC" : "");
	}
	put(b, key->hash ? ") USING HASH" : key->btree ? ") USING BTREE" : ")");
	if (key->comment.n) {
		put(b, " COMMENT ");
		my_text_print(key->comment, b);
	}
	put(b, key->invisible ? " IGNORED" : "");
}

void my_foreign_print(const struct my_table *t, const struct my_foreign *f, struct buf *b)
{
	static const char *const actions[] = {[MY_NO_ACTION] = "NO ACTION",
					      [MY_CASCADE] = "CASCADE",
					      [MY_SET_NULL] = "SET NULL",
					      [MY_SET_DEFAULT] = "SET DEFAULT"};

	put(b, "CONSTRAINT ");
	my_name_print(f->name, b);
	put(b, " FOREIGN KEY (");
	for (uint32_t i = 0; i < f->columns_n; i++) {
		put(b, i ? ", " : "");
		my_name_print(t->columns[f->columns[i]].name, b);
	}
	put(b, ") REFERENCES ");
	if (f->database.p) {
		my_name_print(f->database, b);
		put(b, ".");
	}
	my_name_print(f->table, b);
	put(b, " (");
	for (uint32_t i = 0; i < f->columns_n; i++) {
		put(b, i ? ", " : "");
		my_name_print(f->to[i], b);
	}
	put(b, ")");
	if (f->on_delete != MY_RESTRICT)
		buf_printf(b, " ON DELETE %s", actions[f->on_delete]);
	if (f->on_update != MY_RESTRICT)
		buf_printf(b, " ON UPDATE %s", actions[f->on_update]);
}

static void put_options(struct buf *b, const struct my_table *t)
{
	const struct my_collation *c = collation_of(t->collation);

	put(b, "\n) ENGINE=");
	if (t->engine.n)
		put_slice(b, t->engine);
	else
		put(b, "InnoDB");
	if (t->auto_increment > 1 && my_table_numbered(t) != UINT32_MAX)
		buf_printf(b, " AUTO_INCREMENT=%llu", (unsigned long long)t->auto_increment);
	if (c && c->id == COLLATION_BINARY)
		put(b, " DEFAULT CHARSET=binary");
	else if (c)
		buf_printf(b, " DEFAULT CHARSET=%s COLLATE=%s", c->charset, c->name);
	if (t->options.n) {
		put(b, " ");
		put_slice(b, t->options);
	}
	if (t->comment.n) {
		put(b, " COMMENT=");
		my_text_print(t->comment, b);
	}
}

static void put_table(const struct my_table *t, struct buf *b, bool hides)
{
	put(b, "CREATE TABLE ");
	my_name_print(t->name, b);
	put(b, " (\n");
	for (uint32_t i = 0; i < t->columns_n; i++) {
		if (hides && my_column_is_hidden(&t->columns[i]))
			continue;
		put(b, i ? ",\n" : "");
		put_column(b, t, &t->columns[i]);
	}
	for (uint32_t i = 0; i < t->keys_n; i++)
		put_key(b, t, &t->keys[i], hides);
	for (uint32_t i = 0; i < t->foreigns_n; i++) {
		put(b, ",\n  ");
		my_foreign_print(t, &t->foreigns[i], b);
	}
	for (uint32_t i = 0; i < t->checks_n; i++) {
		put(b, ",\n  CONSTRAINT ");
		my_name_print(t->checks[i].name, b);
		put(b, " CHECK (");
		put_slice(b, t->checks[i].expression);
		put(b, t->checks[i].ignored ? ") /*!80016 NOT ENFORCED */" : ")");
	}
	put_options(b, t);
}

void my_table_print(const struct my_table *t, struct buf *b)
{
	put_table(t, b, true);
}

void my_table_print_stored(const struct my_table *t, struct buf *b)
{
	put_table(t, b, false);
}
