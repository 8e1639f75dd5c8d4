/* SHOW, DESCRIBE, EXPLAIN. */
#include "common/mysql/parse/parse_state.h"

/* LIKE 'x', WHERE x */
static void filter(struct parser *p, struct builder *b)
{
	if (p->tok.word != W_LIKE) {
		parse_add(p, b, parse_where(p));
		return;
	}
	struct builder like = parse_begin(p, AST_LIKE);
	parse_take(p);
	if (p->tok.word != S_TEXT)
		parse_wrong(p);
	parse_add(p, &like, parse_operand(p));
	parse_add(p, b, parse_end(p, &like));
}

static bool take_from(struct parser *p)
{
	return parse_take_if(p, W_FROM) || parse_take_if(p, W_IN);
}

/* FROM t [FROM db]: the table, with its database as its QUALIFIER */
static struct ast *table_from(struct parser *p)
{
	if (!take_from(p))
		parse_wrong(p);
	struct ast *table = parse_table(p);
	if (!take_from(p))
		return table;
	struct builder b = parse_begin(p, AST_TABLE);
	b.node->at = table->at;
	b.node->text = table->text;
	parse_add(p, &b, parse_named(p, AST_QUALIFIER));
	return parse_end(p, &b);
}

static void create(struct parser *p, struct builder *b)
{
	struct ast *what = parse_word(p, AST_UNIT);

	switch (what->word) {
	case W_SCHEMA:
		what->word = W_DATABASE;
		break;
	case W_TABLE:
	case W_VIEW:
	case W_DATABASE:
	case W_TRIGGER:
	case W_PROCEDURE:
	case W_FUNCTION:
	case W_EVENT:
	case W_SEQUENCE:
		break;
	case W_USER:
		parse_add(p, b, what);
		while (p->tok.word != S_END && p->tok.word != S_SEMICOLON)
			parse_take(p);
		return;
	default:
		p->tok.at = what->at; /* report the error at the word just consumed */
		parse_wrong(p);
	}
	parse_add(p, b, what);
	b->node->flags |= parse_if_exists(p);
	parse_add(p, b, parse_table(p));
}

/* Whether this kind of SHOW has no arguments, or only ones that are ignored. */
static bool is_plain(enum word word)
{
	switch (word) {
	case W_ENGINES:
	case W_PLUGINS:
	case W_PRIVILEGES:
	case W_PROCESSLIST:
	case W_PROFILES:
	case W_PROFILE:
	case W_GRANTS:
	case W_ENGINE:
	case W_MASTER:
	case W_SLAVE:
	case W_REPLICA:
	case W_REPLICAS:
	case W_BINLOG:
	case W_BINARY:
	case W_RELAYLOG:
	case W_AUTHORS:
	case W_CONTRIBUTORS:
	case W_EXPLAIN:
		return true;
	default:
		return false;
	}
}

static bool takes_database(enum word word)
{
	return word == W_TABLES || word == W_TRIGGERS || word == W_EVENTS || word == W_OPEN ||
	       word == W_TABLE;
}

static void diagnostics(struct parser *p, struct builder *b)
{
	if (parse_take_both(p, W_COUNT, S_OPEN)) {
		parse_expect(p, S_STAR);
		parse_expect(p, S_CLOSE);
		b->node->flags = AST_F_ALL; /* only the count is wanted */
		b->node->word = p->tok.word;
		if (!parse_take_if(p, W_WARNINGS))
			parse_expect(p, W_ERRORS);
		return;
	}
	parse_take(p);
	parse_add(p, b, parse_limit(p));
}

static void listing(struct parser *p, struct builder *b, enum word word)
{
	parse_take(p);
	if (word == W_CHARACTER || word == W_CHAR) {
		parse_expect(p, W_SET);
		b->node->word = W_CHARSET;
	} else if (word == W_TABLE || word == W_PROCEDURE || word == W_FUNCTION) {
		if (word == W_TABLE || !parse_take_if(p, W_CODE))
			parse_expect(p, W_STATUS);
	} else if (word == W_OPEN) {
		parse_expect(p, W_TABLES);
	} else if (word == W_STORAGE) {
		parse_expect(p, W_ENGINES);
		b->node->word = W_ENGINES;
	} else if (word == W_SCHEMAS) {
		b->node->word = W_DATABASES;
	}
	if (takes_database(word) && take_from(p))
		parse_add(p, b, parse_named(p, AST_NAME));
	filter(p, b);
}

static void subject(struct parser *p, struct builder *b)
{
	enum word word = b->node->word = p->tok.word;

	switch (word) {
	case W_CREATE:
		parse_take(p);
		create(p, b);
		break;
	case W_COLUMNS:
	case W_FIELDS:
	case W_INDEX:
	case W_INDEXES:
	case W_KEYS:
		b->node->word = word == W_COLUMNS || word == W_FIELDS ? W_COLUMNS : W_KEY;
		parse_take(p);
		parse_add(p, b, table_from(p));
		filter(p, b);
		break;
	case W_WARNINGS:
	case W_ERRORS:
	case W_COUNT:
		diagnostics(p, b);
		break;
	case W_TABLES:
	case W_DATABASES:
	case W_SCHEMAS:
	case W_VARIABLES:
	case W_STATUS:
	case W_TABLE:
	case W_OPEN:
	case W_TRIGGERS:
	case W_EVENTS:
	case W_CHARSET:
	case W_CHARACTER:
	case W_CHAR:
	case W_COLLATION:
	case W_STORAGE:
	case W_PROCEDURE:
	case W_FUNCTION:
	case W_PACKAGE:
		listing(p, b, word);
		break;
	default:
		if (!is_plain(word))
			parse_wrong(p);
		while (p->tok.word != S_END && p->tok.word != S_SEMICOLON)
			parse_take(p);
	}
}

struct ast *parse_show(struct parser *p)
{
	struct builder b = parse_begin(p, AST_SHOW);
	unsigned flags = 0;

	parse_take(p);
	for (;; parse_take(p)) {
		if (p->tok.word == W_FULL)
			flags |= AST_F_FULL;
		else if (p->tok.word == W_GLOBAL)
			flags |= AST_F_GLOBAL;
		else if (p->tok.word != W_SESSION && p->tok.word != W_LOCAL &&
			 p->tok.word != W_EXTENDED && p->tok.word != W_ALL)
			break;
	}
	subject(p, &b);
	b.node->flags |= flags;
	return parse_end(p, &b);
}

/* Also MariaDB's ANALYZE SELECT …, which is EXPLAIN ANALYZE. */
struct ast *parse_explain(struct parser *p)
{
	struct builder b = parse_begin(p, AST_EXPLAIN);

	if (p->tok.word != W_ANALYZE)
		parse_take(p);
	for (;;) {
		if (parse_take_if(p, W_EXTENDED)) {
			b.node->flags |= AST_F_EXTENDED;
		} else if (parse_take_if(p, W_ANALYZE)) {
			b.node->flags |= AST_F_ANALYZE;
		} else if (p->tok.word == W_FORMAT) {
			struct builder o = parse_begin(p, AST_OPTION);
			o.node->word = W_FORMAT;
			parse_take(p);
			parse_expect(p, S_EQ);
			struct builder name = parse_begin(p, AST_NAME);
			name.node->text = parse_name_or_text(p);
			parse_add(p, &o, parse_end(p, &name));
			parse_add(p, &b, parse_end(p, &o));
		} else if (!parse_take_if(p, W_PARTITIONS)) {
			break;
		}
	}
	switch (p->tok.word) {
	case W_SELECT:
	case W_INSERT:
	case W_REPLACE:
	case W_UPDATE:
	case W_DELETE:
	case W_WITH:
	case W_VALUES:
	case W_TABLE:
	case S_OPEN:
		if (parse_enter(p))
			parse_add(p, &b, parse_any(p));
		parse_leave(p);
		break;
	case W_FOR:
		parse_take(p);
		parse_expect(p, W_CONNECTION);
		parse_add(p, &b, parse_operand(p));
		break;
	default:
		parse_wrong(p);
	}
	return parse_end(p, &b);
}

/* DESCRIBE t [column | 'pattern'], or EXPLAIN of a statement: all three words do both. */
struct ast *parse_describe(struct parser *p)
{
	struct parser ahead = *p;

	parse_take(&ahead);
	enum word next = parse_peek(&ahead);
	bool table = parse_is_name(&ahead) &&
		     (next == S_END || next == S_SEMICOLON || next == S_DOT || next == S_TEXT ||
		      next == S_NAME || next == S_QUOTED) &&
		     ahead.tok.word != W_FORMAT;
	if (!table)
		return parse_explain(p);
	struct builder b = parse_begin(p, AST_DESCRIBE);
	parse_take(p);
	parse_add(p, &b, parse_table(p));
	if (p->tok.word == S_TEXT)
		parse_add(p, &b, parse_operand(p));
	else if (parse_is_name(p))
		parse_add(p, &b, parse_named(p, AST_NAME));
	return parse_end(p, &b);
}
