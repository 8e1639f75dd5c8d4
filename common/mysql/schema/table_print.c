/* SHOW CREATE TABLE. */
#include "common/mysql/geometry.h"
#include "common/mysql/number.h"
#include "common/mysql/parse/parse.h"
#include "common/mysql/schema/draft.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

static void put(struct buf *b, const char *s)
{
	buf_printf(b, "%s", s);
}

static void put_slice(struct buf *b, struct slice s)
{
	buf_append(b, s.p, s.n);
}

bool my_name_needs_quotes(struct slice name)
{
	for (size_t i = 0; i < name.n; i++)
		if (!isalpha(name.p[i]) && name.p[i] != '_' && !(i && isdigit(name.p[i])))
			return true;
	return !name.n || name.p[0] == '_' || word_of(name.p, name.n) > S_LAST;
}

void my_expression_show(struct slice text, unsigned form, struct buf *b)
{
	static const struct parse_options options = {.version = LEXER_VERSION};
	struct ast_memory memory = {0};
	uint8_t *sql = form & MY_FORM_MYSQL && text.n ? ast_allocate(&memory, text.n + 3) : NULL;
	size_t before = b->len, at = 0;
	struct ast *x = NULL;
	struct err ignored;

	if (sql)
		memcpy(mempcpy(sql, "DO ", 3), text.p, text.n);
	if (!sql ||
	    parse_statement(slice_of(sql, text.n + 3), &options, &at, &memory, &x, &ignored) != 1 ||
	    !draft_show_expression(x->first, form, b)) {
		buf_cut(b, before);
		put_slice(b, text);
	}
	ast_release(&memory);
}

void my_collation_show(const struct my_collation *c, unsigned form, struct buf *b)
{
	const char *other = form & MY_FORM_DUMP ? collation_for_mysql(c)->name : c->name;

	if (other == c->name)
		put(b, c->name);
	else
		buf_printf(b, LEXER_ONLY_MYSQL "%s */ " LEXER_NOT_MYSQL "%s */", other, c->name);
}

/* Is it MySQL's default for its character set? */
static bool is_implied(const struct my_collation *c)
{
	return strcmp(c->charset, "utf8mb4") == 0 ? strcmp(c->name, "utf8mb4_0900_ai_ci") == 0
						  : c->is_default;
}

static void put_collation(struct buf *b, const struct my_table *t, const struct my_column *column,
			  unsigned form)
{
	const struct my_collation *c = collation_of(column->type.collation);
	bool own = c != collation_of(t->collation) ||
		   (column->flags & MY_OWN_COLLATION && form & (MY_FORM_MYSQL | MY_FORM_STORED));

	if (!c || !my_type_text(column->type) || column->type.base == MY_JSON)
		return;
	if (own && !column->mariadb_type)
		buf_printf(b, " CHARACTER SET %s", c->charset);
	if (own || (form & MY_FORM_MYSQL && !is_implied(c))) {
		put(b, " COLLATE ");
		my_collation_show(c, form, b);
	}
}

void my_type_show(struct my_type t, bool mysql, struct buf *b)
{
	bool boolean = t.base == MY_TINYINT && t.length == 1 && !t.is_unsigned;

	if (mysql && my_type_whole(t) && t.base != MY_BIT && !t.zerofill && !boolean)
		buf_printf(b, "%s%s", my_type_name(t), t.is_unsigned ? " unsigned" : "");
	else if (mysql && t.base == MY_GEOMETRY && t.length == GEOMETRY_COLLECTION)
		put(b, "geomcollection");
	else
		my_type_print(t, b);
}

/* A dump keeps an unusual display width, and the name geometrycollection, for MariaDB. */
static void put_type(struct buf *b, const struct my_table *t, const struct my_column *c,
		     unsigned form)
{
	uint32_t width =
		my_type(c->type.base).length - (c->type.is_unsigned && c->type.base < MY_BIGINT);
	bool two = c->mariadb_type && form & MY_FORM_DUMP;

	put(b, two ? LEXER_ONLY_MYSQL : "");
	if (c->mariadb_type && form == MY_FORM_STORED && my_type_text(c->type))
		put(b, word_text(c->mariadb_type));
	else
		my_type_show(c->type,
			     form & MY_FORM_MYSQL &&
				     (!(form & MY_FORM_DUMP) || c->type.length == width),
			     b);
	if (two)
		buf_printf(b, " */ " LEXER_NOT_MYSQL "%s */", word_text(c->mariadb_type));
	else
		put_collation(b, t, c, form);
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

static void put_hex(struct buf *b, struct slice bytes)
{
	put(b, "0x");
	for (size_t i = 0; i < bytes.n; i++)
		buf_printf(b, "%02X", bytes.p[i]);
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
		put_hex(b, c->value);
	} else {
		my_text_print(c->value, b);
	}
}

static bool is_large(struct my_type t)
{
	return (t.base >= MY_TINYTEXT && t.base <= MY_LONGTEXT) ||
	       (t.base >= MY_TINYBLOB && t.base <= MY_LONGBLOB);
}

static bool defaults_to_now(const struct my_column *c)
{
	return c->flags & MY_DEFAULT_IS_SQL && !c->enclosed.p &&
	       slice_begins(c->value, "current_timestamp(") &&
	       (c->type.base == MY_DATETIME || c->type.base == MY_TIMESTAMP);
}

bool my_default_is_generated(const struct my_column *c)
{
	return c->flags & MY_HAS_DEFAULT &&
	       (c->enclosed.p || c->flags & MY_DEFAULT_IS_SQL ||
		(c->value.p &&
		 (is_large(c->type) || c->type.base == MY_JSON || c->type.base == MY_GEOMETRY)));
}

static void put_now(struct buf *b, struct my_type t, unsigned form)
{
	put(b, form & MY_FORM_MYSQL ? "CURRENT_TIMESTAMP" : "current_timestamp");
	if (t.scale)
		buf_printf(b, "(%u)", t.scale);
	else
		put(b, form & MY_FORM_MYSQL ? "" : "()");
}

static void put_generated_default(struct buf *b, const struct my_column *c, unsigned form)
{
	if (c->enclosed.p || c->flags & MY_DEFAULT_IS_SQL)
		my_expression_show(c->enclosed.p ? c->enclosed : c->value, form | MY_FORM_MYSQL, b);
	else
		my_default_print(c, b);
}

void my_default_show(const struct my_column *c, struct buf *b)
{
	if (defaults_to_now(c))
		put_now(b, c->type, MY_FORM_MYSQL);
	else if (my_default_is_generated(c))
		put_generated_default(b, c, MY_FORM_MYSQL);
	else if (my_type_number(c->type))
		my_default_print(c, b);
	else if (my_type_binary(c->type) && c->value.n)
		put_hex(b, slice_of(c->value.p, strnlen((const char *)c->value.p, c->value.n)));
	else
		put_slice(b, c->value);
}

static void put_default(struct buf *b, const struct my_column *c, unsigned form)
{
	bool mysql = form & MY_FORM_MYSQL;
	bool quoted = mysql && c->value.p && my_type_number(c->type) && c->type.base != MY_BIT;

	if (mysql && is_large(c->type) && !my_default_is_generated(c))
		return;
	put(b, " DEFAULT ");
	if (form == MY_FORM_STORED && c->enclosed.p) {
		put_slice(b, c->enclosed);
	} else if (mysql && defaults_to_now(c)) {
		put_now(b, c->type, form);
	} else if (form & (MY_FORM_MYSQL | MY_FORM_DUMP) && my_default_is_generated(c) &&
		   !defaults_to_now(c)) {
		put(b, "(");
		put_generated_default(b, c, form);
		put(b, ")");
	} else {
		put(b, quoted ? "'" : "");
		my_default_print(c, b);
		put(b, quoted ? "'" : "");
	}
}

static void put_condition(struct buf *b, struct slice expression, unsigned form)
{
	put(b, " CHECK (");
	my_expression_show(expression, form, b);
	put(b, ")");
}

/* The check of the table that is printed in a column, as MariaDB needs it for JSON; or NULL. */
static const struct my_check *check_in(const struct my_table *t, struct slice column, unsigned form)
{
	uint32_t at = column.n && t->checks_n ? my_table_column(t, column) : UINT32_MAX;

	if (at == UINT32_MAX || t->columns[at].check.p || !(form & (MY_FORM_DUMP | MY_FORM_STORED)))
		return NULL;
	for (uint32_t i = 0; i < t->checks_n; i++)
		if (my_name_eq(t->checks[i].column, column) && !t->checks[i].ignored)
			return &t->checks[i];
	return NULL;
}

static void put_column_check(struct buf *b, const struct my_table *t, const struct my_column *c,
			     unsigned form)
{
	const struct my_check *check = check_in(t, c->name, form);

	if (check && !check->shares_name) {
		put(b, form & MY_FORM_DUMP ? " /*!80016 CONSTRAINT " : " CONSTRAINT ");
		my_name_print(check->name, b);
		put(b, form & MY_FORM_DUMP ? " */" : "");
	}
	if (check || c->check.p)
		put_condition(b, check ? check->expression : c->check, form);
}

static void put_column(struct buf *b, const struct my_table *t, const struct my_column *c,
		       unsigned form)
{
	put(b, "  ");
	my_name_print(c->name, b);
	put(b, " ");
	put_type(b, t, c, form);
	if (c->generated.p) {
		put(b, " GENERATED ALWAYS AS (");
		my_expression_show(c->generated, form, b);
		put(b, c->flags & MY_STORED ? ") STORED" : ") VIRTUAL");
		put(b, c->flags & MY_NOT_NULL && !t->legacy ? " NOT NULL" : "");
	} else if (c->flags & MY_NOT_NULL) {
		put(b, " NOT NULL");
	} else if (c->type.base == MY_TIMESTAMP) {
		put(b, " NULL");
	}
	if (c->type.has_srid)
		buf_printf(b, form == MY_FORM_STORED ? " SRID %u" : " /*!80003 SRID %u */",
			   c->type.srid);
	else if (c->type.validated && form == MY_FORM_STORED)
		put(b, " SRID NULL");
	if (c->flags & MY_INVISIBLE && !(form & MY_FORM_MYSQL))
		put(b, " INVISIBLE");
	if (c->flags & MY_HAS_DEFAULT && !c->generated.p)
		put_default(b, c, form);
	if (c->flags & MY_NOW_ON_UPDATE) {
		put(b, " ON UPDATE ");
		put_now(b, c->type, form);
	}
	if (c->flags & MY_AUTO_INCREMENT)
		put(b, " AUTO_INCREMENT");
	if (c->flags & MY_INVISIBLE && form & MY_FORM_MYSQL)
		put(b, form & MY_FORM_DUMP ? " INVISIBLE" : " /*!80023 INVISIBLE */");
	if (c->comment.n) {
		put(b, " COMMENT ");
		my_text_print(c->comment, b);
	}
	put_column_check(b, t, c, form);
}

bool my_column_is_hidden(const struct my_column *c)
{
	return c->flags & MY_INVISIBLE && c->generated.p &&
	       slice_continues_nocase(c->name, MY_HIDDEN_PREFIX);
}

static void put_key(struct buf *b, const struct my_table *t, const struct my_key *key,
		    unsigned form)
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
		if (c && form != MY_FORM_STORED && my_column_is_hidden(c)) {
			put(b, "(");
			my_expression_show(c->generated, form, b);
			put(b, ")");
		} else if (c) {
			my_name_print(c->name, b);
		} else {
			put_slice(b, p->expression);
		}
		if (p->length)
			buf_printf(b, "(%u)", p->length);
		put(b, p->desc ? " DESC" : "");
	}
	bool hash = key->hash && (form != MY_FORM_MYSQL || slice_is(t->engine, "MEMORY"));
	put(b, hash ? ") USING HASH" : key->btree ? ") USING BTREE" : ")");
	if (key->comment.n) {
		put(b, " COMMENT ");
		my_text_print(key->comment, b);
	}
	if (key->for_foreign && form == MY_FORM_STORED)
		put(b, " GENERATED");
	if (key->invisible)
		put(b, form & MY_FORM_DUMP    ? " /*!80000 INVISIBLE */ /*M!100600 IGNORED */"
		       : form & MY_FORM_MYSQL ? " /*!80000 INVISIBLE */"
					      : " IGNORED");
}

static void put_foreign(struct buf *b, const struct my_table *t, const struct my_foreign *f,
			unsigned form)
{
	static const char *const actions[] = {[MY_RESTRICT] = "RESTRICT",
					      [MY_NO_ACTION] = "NO ACTION",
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
	/* Omit the default action: RESTRICT in MariaDB's format, NO ACTION in MySQL's. */
	for (int i = 0; i < 2; i++) {
		enum my_action action = i ? f->on_update : f->on_delete;
		if (action == MY_RESTRICT ? form && f->says_restrict[i]
					  : action != MY_NO_ACTION || form != MY_FORM_MYSQL)
			buf_printf(b, " ON %s %s", i ? "UPDATE" : "DELETE", actions[action]);
	}
}

void my_foreign_print(const struct my_table *t, const struct my_foreign *f, struct buf *b)
{
	put_foreign(b, t, f, 0);
}

static void put_option_list(struct buf *b, struct slice list, unsigned form)
{
	static const char *const mariadb[] = {"PAGE_", "TRANSACTIONAL", "ENCRYPTED", "ENCRYPTION_",
					      "ROW_FORMAT=PAGE"};

	while (list.n) {
		const uint8_t *end = memchr(list.p, ' ', list.n);
		struct slice one = slice_of(list.p, end ? (size_t)(end - list.p) : list.n);
		bool hidden = false;
		for (size_t i = 0; form & (MY_FORM_DUMP | MY_FORM_MYSQL) &&
				   i < sizeof mariadb / sizeof mariadb[0];
		     i++)
			hidden |= slice_begins(one, mariadb[i]);
		buf_printf(b, hidden ? " " LEXER_NOT_MYSQL "%.*s */" : " %.*s", (int)one.n,
			   (const char *)one.p);
		list = slice_from(list, one.n + (end != NULL));
	}
}

static void put_options(struct buf *b, const struct my_table *t, unsigned form)
{
	const struct my_collation *c = collation_of(t->collation);

	put(b, "\n) ENGINE=");
	if (t->engine.n)
		put_slice(b, t->engine);
	else
		put(b, "InnoDB");
	if (t->auto_increment > 1 && my_table_numbered(t) != UINT32_MAX)
		buf_printf(b, " AUTO_INCREMENT=%llu", (unsigned long long)t->auto_increment);
	if (c)
		buf_printf(b, " DEFAULT CHARSET=%s", c->charset);
	if (c && c->id != COLLATION_BINARY &&
	    !(form & MY_FORM_MYSQL && c->is_default && is_implied(c))) {
		put(b, " COLLATE=");
		my_collation_show(c, form, b);
	}
	put_option_list(b, t->options, form);
	if (form)
		put_option_list(b, t->engine_options, form);
	if (t->comment.n) {
		put(b, " COMMENT=");
		my_text_print(t->comment, b);
	}
	if (t->partitions.n && form) {
		put(b, form == MY_FORM_STORED	  ? "\n"
		       : t->partitions_by_columns ? "\n/*!50500 "
						  : "\n/*!50100 ");
		put_slice(b, t->partitions);
		put(b, form == MY_FORM_STORED ? "" : " */");
	}
}

/* In MySQL a check's name must be unique in the database. For a shared name, a dump gives MySQL the
 * name with the table's as a prefix, or no name, so that MySQL generates one. */
static void put_check(struct buf *b, const struct my_table *t, const struct my_check *check,
		      unsigned form)
{
	bool hides = check->shares_name && !slice_has(check->name, "*/");
	char name[64 + 1];

	put(b, ",\n  CONSTRAINT ");
	if (hides &&
	    snprintf(name, sizeof name, "%.*s_%.*s", (int)t->name.n, (const char *)t->name.p,
		     (int)check->name.n, (const char *)check->name.p) < (int)sizeof name &&
	    !strstr(name, "*/")) {
		put(b, LEXER_ONLY_MYSQL);
		my_name_print(slice_str(name), b);
		put(b, " */ ");
	}
	put(b, hides ? LEXER_NOT_MYSQL : "");
	my_name_print(check->name, b);
	put(b, hides ? " */" : "");
	put_condition(b, check->expression, form);
	put(b, check->ignored ? " /*!80016 NOT ENFORCED */" : "");
}

void my_table_print(const struct my_table *t, unsigned form, struct buf *b)
{
	put(b, "CREATE TABLE ");
	my_name_print(t->name, b);
	put(b, " (\n");
	for (uint32_t i = 0; i < t->columns_n; i++) {
		if (form != MY_FORM_STORED && my_column_is_hidden(&t->columns[i]))
			continue;
		put(b, i ? ",\n" : "");
		put_column(b, t, &t->columns[i], form);
	}
	for (uint32_t i = 0; i < t->keys_n; i++)
		put_key(b, t, &t->keys[i], form);
	for (uint32_t i = 0; i < t->foreigns_n; i++) {
		put(b, ",\n  ");
		put_foreign(b, t, &t->foreigns[i], form);
	}
	for (uint32_t i = 0; i < t->checks_n; i++)
		if (check_in(t, t->checks[i].column, form) != &t->checks[i])
			put_check(b, t, &t->checks[i], form);
	put_options(b, t, form);
}
