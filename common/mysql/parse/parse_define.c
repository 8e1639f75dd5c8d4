/* Definitions besides those of tables: CREATE, ALTER, DROP of views, indexes, databases … */
#include "common/mysql/parse/parse_state.h"

unsigned parse_if_exists(struct parser *p)
{
	if (p->tok.word != W_IF || parse_peek(p) == S_OPEN)
		return 0;
	parse_take(p);
	bool not = parse_take_if(p, W_NOT);
	parse_expect(p, W_EXISTS);
	return not ? AST_F_IF_NOT_EXISTS : AST_F_IF_EXISTS;
}

/* name, 'name'@'host', CURRENT_USER[()] */
static struct ast *user(struct parser *p)
{
	struct builder b = parse_begin(p, AST_NAME);

	if (p->tok.word == W_CURRENT_USER) {
		b.node->word = W_CURRENT_USER;
		b.node->text = parse_content(p);
		parse_take_both(p, S_OPEN, S_CLOSE);
	} else {
		b.node->text = parse_name_or_text(p);
	}
	if (p->tok.word == S_VARIABLE) {
		struct builder host = parse_begin(p, AST_QUALIFIER);
		host.node->text = parse_content(p);
		parse_add(p, &b, parse_end(p, &host));
	}
	return parse_end(p, &b);
}

static struct ast *definer(struct parser *p)
{
	if (p->tok.word != W_DEFINER)
		return NULL;
	struct builder b = parse_begin(p, AST_OPTION);
	b.node->word = W_DEFINER;
	parse_take(p);
	parse_expect(p, S_EQ);
	parse_add(p, &b, user(p));
	return parse_end(p, &b);
}

static struct ast *security(struct parser *p)
{
	if (p->tok.word != W_SQL)
		return NULL;
	struct builder b = parse_begin(p, AST_OPTION);
	b.node->word = W_SQL;
	parse_take(p);
	parse_expect(p, W_SECURITY);
	if (p->tok.word != W_DEFINER && p->tok.word != W_INVOKER)
		parse_wrong(p);
	parse_add(p, &b, parse_word(p, AST_UNIT));
	return parse_end(p, &b);
}

/* [WITH [CASCADED | LOCAL] CHECK OPTION] */
static struct ast *view_check(struct parser *p)
{
	if (p->tok.word != W_WITH)
		return NULL;
	struct builder b = parse_begin(p, AST_OPTION);
	b.node->word = W_CHECK;
	parse_take(p);
	if (p->tok.word == W_CASCADED || p->tok.word == W_LOCAL)
		parse_add(p, &b, parse_word(p, AST_UNIT));
	parse_expect(p, W_CHECK);
	parse_expect(p, W_OPTION);
	return parse_end(p, &b);
}

static struct ast *view(struct parser *p, unsigned flags, struct ast *algorithm, struct ast *by)
{
	struct builder b = parse_begin(p, AST_CREATE_VIEW);

	parse_add(p, &b, algorithm);
	parse_add(p, &b, by);
	parse_add(p, &b, security(p));
	parse_expect(p, W_VIEW);
	b.node->flags = flags | parse_if_exists(p);
	parse_add(p, &b, parse_table(p));
	if (p->tok.word == S_OPEN)
		parse_add(p, &b, parse_names(p));
	parse_expect(p, W_AS);
	parse_add(p, &b, parse_query(p));
	parse_add(p, &b, view_check(p));
	return parse_end(p, &b);
}

/* ALGORITHM = x, LOCK = x */
static void index_options(struct parser *p, struct builder *b)
{
	while (p->tok.word == W_ALGORITHM || p->tok.word == W_LOCK)
		parse_add(p, b, parse_option(p));
}

static struct ast *create_index(struct parser *p, unsigned flags)
{
	struct builder b = parse_begin(p, AST_CREATE_INDEX), key = parse_begin(p, AST_KEY);

	key.node->word = W_KEY;
	if (p->tok.word == W_UNIQUE || p->tok.word == W_FULLTEXT || p->tok.word == W_SPATIAL) {
		key.node->word = p->tok.word;
		parse_take(p);
	}
	parse_expect(p, W_INDEX);
	b.node->flags = flags | parse_if_exists(p);
	key.node->text = parse_name(p);
	struct ast *type = p->tok.word == W_USING ? parse_key_type(p) : NULL;
	parse_expect(p, W_ON);
	struct ast *table = parse_table(p);
	parse_key_rest(p, &key);
	parse_add(p, &key, type);
	parse_add(p, &b, parse_end(p, &key));
	parse_add(p, &b, table);
	index_options(p, &b);
	return parse_end(p, &b);
}

static struct ast *database(struct parser *p, enum ast_kind kind, unsigned flags)
{
	struct builder b = parse_begin(p, kind);

	parse_take(p);
	b.node->flags = flags | parse_if_exists(p);
	if (kind == AST_CREATE_DATABASE || parse_is_name(p))
		b.node->text = parse_name(p);
	while (p->tok.word == W_DEFAULT || p->tok.word == W_CHARSET || p->tok.word == W_CHARACTER ||
	       p->tok.word == W_CHAR || p->tok.word == W_COLLATE || p->tok.word == W_ENCRYPTION ||
	       p->tok.word == W_COMMENT)
		parse_add(p, &b, parse_option(p));
	return parse_end(p, &b);
}

/* Skips the rest of a statement whose first word, `first`, was taken, and returns an AST_OTHER. */
static struct ast *other_of(struct parser *p, enum word first)
{
	struct builder b = parse_begin(p, AST_OTHER);

	b.node->word = first;
	if (p->tok.word > S_LAST)
		parse_add(p, &b, parse_word(p, AST_UNIT));
	while (p->tok.word != S_SEMICOLON && p->tok.word != S_END) {
		if (p->tok.word == S_BAD)
			parse_wrong(p);
		parse_take(p);
	}
	return parse_end(p, &b);
}

struct ast *parse_other(struct parser *p)
{
	enum word first = p->tok.word;

	parse_take(p);
	return other_of(p, first);
}

static bool begins_block(const struct parser *p)
{
	switch (p->tok.word) {
	case W_BEGIN:
	case W_LOOP:
	case W_WHILE:
	case W_REPEAT:
	case W_CASE:
	case W_IF:
		return true;
	default:
		return parse_is_name(p) && parse_peek(p) == S_COLON;
	}
}

/* Skips a CREATE AGGREGATE as AST_OTHER. Its body is parsed only to find the statement's end, since
 * it may contain semicolons. */
static struct ast *aggregate(struct parser *p)
{
	struct builder b = parse_begin(p, AST_OTHER);
	unsigned open = 0;

	b.node->word = W_CREATE;
	parse_add(p, &b, parse_word(p, AST_UNIT));
	b.node->flags = parse_if_exists(p);
	while (p->tok.word != S_SEMICOLON && p->tok.word != S_END && (open || !begins_block(p))) {
		if (p->tok.word == S_BAD)
			parse_wrong(p);
		open += (p->tok.word == S_OPEN) - (p->tok.word == S_CLOSE && open > 0);
		parse_take(p);
	}
	if (p->tok.word != S_SEMICOLON && p->tok.word != S_END)
		parse_add(p, &b, parse_body(p));
	return parse_end(p, &b);
}

static struct ast *create(struct parser *p)
{
	unsigned flags = 0;

	parse_take(p);
	if (parse_take_both(p, W_OR, W_REPLACE))
		flags = AST_F_OR_REPLACE;
	struct ast *algorithm = p->tok.word == W_ALGORITHM ? parse_option(p) : NULL;
	struct ast *by = definer(p);
	if (algorithm || p->tok.word == W_SQL)
		return view(p, flags, algorithm, by);
	switch (p->tok.word) {
	case W_TEMPORARY:
		parse_take(p);
		return parse_create_table(p, flags | AST_F_TEMPORARY);
	case W_TABLE:
		return parse_create_table(p, flags);
	case W_UNIQUE:
	case W_FULLTEXT:
	case W_SPATIAL:
	case W_INDEX:
		return create_index(p, flags);
	case W_VIEW:
		return view(p, flags, NULL, by);
	case W_TRIGGER:
		return parse_create_trigger(p, flags, by);
	case W_DATABASE:
	case W_SCHEMA:
		return database(p, AST_CREATE_DATABASE, flags);
	case W_PROCEDURE:
	case W_FUNCTION:
		return parse_create_routine(p, flags, by);
	case W_AGGREGATE:
		return aggregate(p);
	case W_EVENT:
		return parse_event(p, W_CREATE, flags, by);
	case W_USER:
	case W_ROLE:
	case W_SERVER:
	case W_SEQUENCE:
	case W_TABLESPACE:
	case W_LOGFILE:
	case W_UNDO:
	case W_RESOURCE:
		return other_of(p, W_CREATE);
	default:
		parse_wrong(p);
		return &p->lost;
	}
}

static struct ast *from_here(struct parser *p, struct ast *(*parse)(struct parser *))
{
	uint32_t at = p->tok.at;
	struct ast *n = parse(p);

	n->at = at;
	n->n = p->end - at;
	return n;
}

struct ast *parse_create(struct parser *p)
{
	return from_here(p, create);
}

static struct ast *alter(struct parser *p)
{
	unsigned flags = 0;

	parse_take(p);
	if (parse_take_if(p, W_IGNORE))
		flags = AST_F_IGNORE;
	else
		parse_take_if(p, W_ONLINE);
	if (p->tok.word == W_TABLE || flags)
		return parse_alter_table(p, flags);
	struct ast *algorithm = p->tok.word == W_ALGORITHM ? parse_option(p) : NULL;
	struct ast *by = definer(p);
	if (algorithm || p->tok.word == W_SQL || p->tok.word == W_VIEW)
		return view(p, AST_F_ALTER, algorithm, by);
	if (p->tok.word == W_DATABASE || p->tok.word == W_SCHEMA)
		return database(p, AST_ALTER_DATABASE, 0);
	if (p->tok.word == W_EVENT)
		return parse_event(p, W_ALTER, 0, by);
	if (!by && (p->tok.word == W_PROCEDURE || p->tok.word == W_FUNCTION))
		return parse_alter_routine(p);
	if (!by && p->tok.word <= S_LAST)
		parse_wrong(p);
	return other_of(p, W_ALTER);
}

struct ast *parse_alter(struct parser *p)
{
	return from_here(p, alter);
}

static struct ast *drop_index(struct parser *p)
{
	struct builder b = parse_begin(p, AST_DROP_INDEX);

	parse_take(p);
	b.node->flags = parse_if_exists(p);
	b.node->text = p->tok.word == W_PRIMARY ? parse_content(p) : parse_name(p);
	parse_expect(p, W_ON);
	parse_add(p, &b, parse_table(p));
	index_options(p, &b);
	return parse_end(p, &b);
}

static struct ast *drop(struct parser *p)
{
	struct builder b = parse_begin(p, AST_DROP_OBJECTS);

	parse_take(p);
	bool temporary = parse_take_if(p, W_TEMPORARY);
	switch (p->tok.word) {
	case W_TABLE:
	case W_TABLES:
		b.node->word = W_TABLE;
		break;
	case W_DATABASE:
	case W_SCHEMA:
		b.node->word = W_DATABASE;
		break;
	case W_VIEW:
	case W_TRIGGER:
	case W_PROCEDURE:
	case W_FUNCTION:
	case W_EVENT:
		b.node->word = p->tok.word;
		break;
	case W_INDEX:
		return drop_index(p);
	case W_PREPARE:
		return parse_deallocate(p);
	default:
		if (p->tok.word <= S_LAST)
			parse_wrong(p);
		return other_of(p, W_DROP);
	}
	if (temporary && b.node->word != W_TABLE)
		parse_wrong(p);
	parse_take(p);
	b.node->flags = parse_if_exists(p) | (temporary ? AST_F_TEMPORARY : 0);
	do {
		parse_add(p, &b, parse_table(p));
	} while ((b.node->word == W_TABLE || b.node->word == W_VIEW) && parse_take_if(p, S_COMMA));
	if (parse_take_if(p, W_CASCADE))
		b.node->flags |= AST_F_CASCADE;
	else if (parse_take_if(p, W_RESTRICT))
		b.node->flags |= AST_F_RESTRICT;
	return parse_end(p, &b);
}

struct ast *parse_drop(struct parser *p)
{
	return from_here(p, drop);
}

struct ast *parse_rename(struct parser *p)
{
	struct builder b = parse_begin(p, AST_RENAME_TABLES);

	if (parse_peek(p) == W_USER)
		return parse_other(p);
	parse_take(p);
	if (!parse_take_if(p, W_TABLE))
		parse_expect(p, W_TABLES);
	b.node->flags = parse_if_exists(p);
	do {
		parse_add(p, &b, parse_table(p));
		parse_expect(p, W_TO);
		parse_add(p, &b, parse_table(p));
	} while (parse_take_if(p, S_COMMA));
	return parse_end(p, &b);
}

struct ast *parse_truncate(struct parser *p)
{
	struct builder b = parse_begin(p, AST_TRUNCATE);

	parse_take(p);
	parse_take_if(p, W_TABLE);
	parse_add(p, &b, parse_table(p));
	return parse_end(p, &b);
}
