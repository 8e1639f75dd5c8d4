/* CREATE TABLE: keys, constraints and options, which ALTER TABLE has, too. */
#include "common/mysql/parse/parse_state.h"

bool parse_at_key(const struct parser *p)
{
	switch (p->tok.word) {
	case W_PRIMARY:
	case W_UNIQUE:
	case W_KEY:
	case W_INDEX:
	case W_FULLTEXT:
	case W_SPATIAL:
	case W_CONSTRAINT:
	case W_FOREIGN:
	case W_CHECK:
		return true;
	default:
		return false;
	}
}

/* a(10) DESC, (a + 1) */
static struct ast *part(struct parser *p)
{
	struct builder b = parse_begin(p, AST_PART);

	if (p->tok.word == S_OPEN) {
		parse_add(p, &b, parse_operand(p));
	} else {
		parse_add(p, &b, parse_named(p, AST_COLUMN));
		if (parse_take_if(p, S_OPEN)) {
			if (p->tok.word != S_INTEGER)
				parse_wrong(p);
			parse_add(p, &b, parse_operand(p));
			parse_expect(p, S_CLOSE);
		}
	}
	if (parse_take_if(p, W_DESC))
		b.node->flags = AST_F_DESC;
	else
		parse_take_if(p, W_ASC);
	return parse_end(p, &b);
}

struct ast *parse_key_type(struct parser *p)
{
	struct builder b = parse_begin(p, AST_OPTION);

	b.node->word = W_USING;
	parse_take(p); /* USING or TYPE */
	if (p->tok.word != W_BTREE && p->tok.word != W_HASH && p->tok.word != W_RTREE)
		parse_wrong(p);
	parse_add(p, &b, parse_word(p, AST_UNIT));
	return parse_end(p, &b);
}

static struct ast *key_option(struct parser *p)
{
	struct builder b = parse_begin(p, AST_OPTION);

	b.node->word = p->tok.word;
	switch (p->tok.word) {
	case W_USING:
	case W_TYPE:
		return parse_key_type(p);
	case W_KEY_BLOCK_SIZE:
		return parse_option(p);
	case W_COMMENT:
		return parse_option(p);
	case W_GENERATED: /* only in stored definitions */
	case W_VISIBLE:
	case W_INVISIBLE:
	case W_IGNORED:
		return parse_word(p, AST_OPTION);
	case W_NOT:
		if (parse_peek(p) != W_IGNORED)
			return NULL;
		parse_take(p);
		parse_take(p);
		b.node->word = W_IGNORED;
		b.node->flags = AST_F_NOT;
		return parse_end(p, &b);
	case W_WITH:
		parse_take(p);
		parse_expect(p, W_PARSER);
		b.node->word = W_PARSER;
		parse_add(p, &b, parse_named(p, AST_NAME));
		return parse_end(p, &b);
	default:
		return NULL;
	}
}

/* [USING BTREE] (a, b) [COMMENT 'x' …] */
void parse_key_rest(struct parser *p, struct builder *b)
{
	struct ast *type =
		p->tok.word == W_USING || p->tok.word == W_TYPE ? parse_key_type(p) : NULL;

	parse_expect(p, S_OPEN);
	do {
		parse_add(p, b, part(p));
	} while (parse_take_if(p, S_COMMA));
	parse_expect(p, S_CLOSE);
	parse_add(p, b, type);
	for (struct ast *o; !p->rc && (o = key_option(p));)
		parse_add(p, b, o);
}

static struct ast *foreign(struct parser *p, uint32_t at, struct slice name)
{
	struct builder b = parse_begin(p, AST_FOREIGN);

	b.node->at = at;
	parse_expect(p, W_FOREIGN);
	parse_expect(p, W_KEY);
	b.node->flags = parse_if_exists(p);
	if (p->tok.word != S_OPEN) {
		struct slice key = parse_name(p);
		b.node->flags |= name.p ? 0 : AST_F_KEY_NAME;
		name = name.p ? name : key;
	}
	b.node->text = name;
	parse_add(p, &b, parse_names(p));
	parse_add(p, &b, parse_references(p));
	return parse_end(p, &b);
}

struct ast *parse_key(struct parser *p)
{
	struct builder b = parse_begin(p, AST_KEY);
	struct slice name = {0};

	if (parse_take_if(p, W_CONSTRAINT)) {
		b.node->flags = parse_if_exists(p);
		if (parse_is_name(p))
			name = parse_name(p);
		if (p->tok.word != W_PRIMARY && p->tok.word != W_UNIQUE &&
		    p->tok.word != W_FOREIGN && p->tok.word != W_CHECK)
			parse_wrong(p);
	}
	if (p->tok.word == W_FOREIGN || p->tok.word == W_CHECK) {
		struct ast *x = p->tok.word == W_CHECK ? parse_check(p, name)
						       : foreign(p, b.node->at, name);
		x->flags |= b.node->flags;
		return x;
	}
	b.node->word = p->tok.word == W_INDEX ? W_KEY : p->tok.word;
	parse_take(p);
	if (b.node->word == W_PRIMARY)
		parse_expect(p, W_KEY);
	else if (b.node->word != W_KEY && !parse_take_if(p, W_KEY))
		parse_take_if(p, W_INDEX);
	b.node->flags |= parse_if_exists(p);
	if (parse_is_name(p) && !(p->tok.word == W_TYPE && parse_peek(p) != S_OPEN)) {
		struct slice own = parse_name(p);
		name = b.node->word == W_PRIMARY && name.p ? name : own;
	}
	b.node->text = name;
	parse_key_rest(p, &b);
	return parse_end(p, &b);
}

/* MariaDB shows the options of its engines as quoted names. */
static enum word option_word(const struct parser *p)
{
	struct parser ahead = *p;

	if (p->tok.word != S_QUOTED || parse_peek(p) != S_EQ)
		return p->tok.word;
	struct slice name = parse_content(&ahead);
	return word_of(name.p, name.n);
}

static bool at_option(struct parser *p)
{
	static const uint16_t words[] = {W_ENGINE,
					 W_AUTO_INCREMENT,
					 W_COMMENT,
					 W_COLLATE,
					 W_ROW_FORMAT,
					 W_AVG_ROW_LENGTH,
					 W_CHECKSUM,
					 W_COMPRESSION,
					 W_CONNECTION,
					 W_DELAY_KEY_WRITE,
					 W_ENCRYPTION,
					 W_INSERT_METHOD,
					 W_KEY_BLOCK_SIZE,
					 W_MAX_ROWS,
					 W_MIN_ROWS,
					 W_PACK_KEYS,
					 W_PASSWORD,
					 W_STATS_AUTO_RECALC,
					 W_STATS_PERSISTENT,
					 W_STATS_SAMPLE_PAGES,
					 W_TABLESPACE,
					 W_TRANSACTIONAL,
					 W_PAGE_CHECKSUM,
					 W_PAGE_COMPRESSED,
					 W_ENCRYPTED,
					 W_SEQUENCE,
					 W_ENGINE_ATTRIBUTE,
					 W_SECONDARY_ENGINE,
					 W_PAGE_COMPRESSION_LEVEL,
					 W_ENCRYPTION_KEY_ID,
					 W_TYPE,
					 W_AUTOEXTEND_SIZE,
					 W_DATA,
					 W_INDEX,
					 W_DEFAULT,
					 W_CHARSET,
					 W_UNION,
					 W_CHARACTER,
					 W_CHAR};
	enum word word = option_word(p);

	for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
		if (words[i] == word)
			return true;
	}
	return word == W_WITH && parse_peek(p) == W_SYSTEM; /* otherwise a query begins */
}

static struct ast *option_value(struct parser *p)
{
	struct builder name = parse_begin(p, AST_NAME);

	switch (p->tok.word) {
	case S_INTEGER:
	case S_DECIMAL:
	case S_TEXT:
	case S_HEX:
		return parse_literal(p); /* a COLLATE after it is the next option */
	case W_DEFAULT:
	case W_BINARY:
		name.node->text = parse_content(p);
		return parse_end(p, &name);
	default:
		return parse_named(p, AST_NAME);
	}
}

/* UNION = (a, db.b) */
static struct ast *merged(struct parser *p)
{
	struct builder b = parse_begin(p, AST_TARGETS);

	parse_expect(p, S_OPEN);
	do {
		parse_add(p, &b, parse_table(p));
	} while (parse_take_if(p, S_COMMA));
	parse_expect(p, S_CLOSE);
	return parse_end(p, &b);
}

struct ast *parse_option(struct parser *p)
{
	struct builder b = parse_begin(p, AST_OPTION);

	if (parse_take_if(p, W_DEFAULT) && p->tok.word != W_COLLATE && p->tok.word != W_CHARSET &&
	    p->tok.word != W_CHARACTER && p->tok.word != W_CHAR && p->tok.word != W_ENCRYPTION)
		parse_wrong(p);
	b.node->word = option_word(p);
	if (parse_take_charset(p)) {
		b.node->word = W_CHARSET;
	} else {
		parse_take(p);
		if (b.node->word == W_DATA || b.node->word == W_INDEX)
			parse_expect(p, W_DIRECTORY);
		if (b.node->word == W_TYPE)
			b.node->word = W_ENGINE;
	}
	if (b.node->word == W_WITH) { /* SYSTEM VERSIONING */
		parse_expect(p, W_SYSTEM);
		parse_expect(p, W_VERSIONING);
		b.node->word = W_SYSTEM;
		return parse_end(p, &b);
	}
	parse_take_if(p, S_EQ);
	parse_add(p, &b, b.node->word == W_UNION ? merged(p) : option_value(p));
	return parse_end(p, &b);
}

void parse_table_options(struct parser *p, struct builder *b)
{
	while (at_option(p)) {
		parse_add(p, b, parse_option(p));
		if (p->tok.word == S_COMMA) {
			/* Only between options: in ALTER TABLE a comma may begin another action. */
			struct parser before = *p;
			parse_take(p);
			if (!at_option(p) || p->tok.word == W_INDEX)
				*p = before;
			if (p->tok.word == S_COMMA)
				return;
		}
	}
}

static struct ast *like_table(struct parser *p)
{
	struct builder b = parse_begin(p, AST_LIKE_TABLE);

	parse_expect(p, W_LIKE);
	parse_add(p, &b, parse_table(p));
	return parse_end(p, &b);
}

/* [IGNORE | REPLACE] [AS] SELECT … */
static void content(struct parser *p, struct builder *b)
{
	if (parse_take_if(p, W_IGNORE))
		b->node->flags |= AST_F_IGNORE;
	else if (parse_take_if(p, W_REPLACE))
		b->node->flags |= AST_F_REPLACE;
	bool as = parse_take_if(p, W_AS);
	if (as || parse_at_query(p) || p->tok.word == S_OPEN)
		parse_add(p, b, parse_query(p));
}

struct ast *parse_create_table(struct parser *p, unsigned flags)
{
	struct builder b = parse_begin(p, AST_CREATE_TABLE);

	parse_expect(p, W_TABLE);
	b.node->flags = flags | parse_if_exists(p);
	parse_add(p, &b, parse_table(p));
	if (p->tok.word == W_LIKE) {
		parse_add(p, &b, like_table(p));
		return parse_end(p, &b);
	}
	enum word next = p->tok.word == S_OPEN ? parse_peek(p) : 0;
	if (next == W_LIKE) {
		parse_take(p);
		parse_add(p, &b, like_table(p));
		parse_expect(p, S_CLOSE);
		return parse_end(p, &b);
	}
	if (p->tok.word == S_OPEN && next != W_SELECT && next != W_WITH && next != S_OPEN) {
		parse_take(p);
		do {
			parse_add(p, &b, parse_at_key(p) ? parse_key(p) : parse_column(p));
		} while (parse_take_if(p, S_COMMA));
		parse_expect(p, S_CLOSE);
	}
	parse_table_options(p, &b);
	if (p->tok.word == W_PARTITION)
		parse_add(p, &b, parse_partitions(p));
	content(p, &b);
	return parse_end(p, &b);
}
