/* ALTER TABLE. */
#include "common/mysql/parse/parse_state.h"

static struct ast *place(struct parser *p)
{
	if (p->tok.word != W_FIRST && p->tok.word != W_AFTER)
		return NULL;
	struct builder b = parse_begin(p, AST_PLACE);
	b.node->word = p->tok.word;
	parse_take(p);
	if (b.node->word == W_AFTER)
		b.node->text = parse_name(p);
	return parse_end(p, &b);
}

static struct ast *placed_column(struct parser *p)
{
	struct ast *column = parse_column(p), *where = place(p);

	if (!where || p->rc)
		return column;
	struct ast **last = &column->first;
	while (*last)
		last = &(*last)->next;
	*last = where;
	column->n = p->end - column->at;
	return column;
}

static void add_partitions(struct parser *p, struct builder *b)
{
	parse_take(p);
	b->node->flags |= parse_if_exists(p);
	if (p->tok.word == W_PARTITIONS) {
		struct builder o = parse_begin(p, AST_OPTION);
		o.node->word = W_PARTITIONS;
		parse_take(p);
		parse_add(p, &o, parse_operand(p));
		parse_add(p, b, parse_end(p, &o));
		return;
	}
	parse_expect(p, S_OPEN);
	do {
		parse_add(p, b, parse_share(p));
	} while (parse_take_if(p, S_COMMA));
	parse_expect(p, S_CLOSE);
}

static struct ast *add(struct parser *p)
{
	struct builder b = parse_begin(p, AST_ADD);

	parse_take(p);
	if (parse_at_key(p)) {
		parse_add(p, &b, parse_key(p));
	} else if (p->tok.word == W_PARTITION) {
		add_partitions(p, &b);
	} else {
		parse_take_if(p, W_COLUMN);
		b.node->flags = parse_if_exists(p);
		if (!parse_take_if(p, S_OPEN)) {
			parse_add(p, &b, placed_column(p));
			return parse_end(p, &b);
		}
		do {
			parse_add(p, &b, parse_at_key(p) ? parse_key(p) : parse_column(p));
		} while (parse_take_if(p, S_COMMA));
		parse_expect(p, S_CLOSE);
	}
	return parse_end(p, &b);
}

static struct ast *drop(struct parser *p)
{
	struct builder b = parse_begin(p, AST_DROP);

	parse_take(p);
	b.node->word = p->tok.word == W_INDEX ? W_KEY : p->tok.word;
	switch (p->tok.word) {
	case W_PRIMARY:
		parse_take(p);
		parse_expect(p, W_KEY);
		return parse_end(p, &b);
	case W_FOREIGN:
		parse_take(p);
		parse_expect(p, W_KEY);
		break;
	case W_INDEX:
	case W_KEY:
	case W_CHECK:
	case W_CONSTRAINT:
	case W_COLUMN:
	case W_PARTITION:
		parse_take(p);
		break;
	default:
		b.node->word = W_COLUMN;
	}
	b.node->flags = parse_if_exists(p);
	b.node->text = b.node->word == W_KEY && p->tok.word == W_PRIMARY ? parse_content(p)
									 : parse_name(p);
	while (b.node->word == W_PARTITION && parse_take_if(p, S_COMMA))
		parse_add(p, &b, parse_named(p, AST_NAME));
	if (b.node->word == W_COLUMN && !parse_take_if(p, W_RESTRICT))
		parse_take_if(p, W_CASCADE);
	return parse_end(p, &b);
}

static struct ast *modify(struct parser *p)
{
	bool changes = p->tok.word == W_CHANGE;
	struct builder b = parse_begin(p, changes ? AST_CHANGE : AST_MODIFY);

	parse_take(p);
	parse_take_if(p, W_COLUMN);
	b.node->flags = parse_if_exists(p);
	if (changes)
		b.node->text = parse_name(p);
	parse_add(p, &b, placed_column(p));
	return parse_end(p, &b);
}

/* ALTER a SET DEFAULT 1, ALTER a DROP DEFAULT, ALTER INDEX i INVISIBLE, ALTER CHECK c ENFORCED */
static struct ast *alter(struct parser *p)
{
	struct builder b = parse_begin(p, AST_ALTER_PART);

	parse_take(p);
	b.node->word = W_COLUMN;
	if (p->tok.word == W_INDEX || p->tok.word == W_KEY || p->tok.word == W_CHECK ||
	    p->tok.word == W_CONSTRAINT) {
		b.node->word = p->tok.word == W_INDEX ? W_KEY : p->tok.word;
		parse_take(p);
	} else {
		parse_take_if(p, W_COLUMN);
	}
	b.node->flags = parse_if_exists(p);
	b.node->text = parse_name(p);
	struct builder o = parse_begin(p, AST_OPTION);
	if (b.node->word != W_COLUMN) {
		if (parse_take_if(p, W_NOT))
			o.node->flags = AST_F_NOT;
		o.node->word = p->tok.word;
		if (!parse_take_if(p, W_VISIBLE) && !parse_take_if(p, W_INVISIBLE) &&
		    !parse_take_if(p, W_IGNORED))
			parse_expect(p, W_ENFORCED);
	} else if (parse_take_both(p, W_DROP, W_DEFAULT)) {
		o.node->word = W_DEFAULT;
		o.node->flags = AST_F_NOT;
	} else {
		parse_expect(p, W_SET);
		o.node->word = p->tok.word;
		if (parse_take_if(p, W_DEFAULT))
			parse_add(p, &o, parse_operand(p));
		else if (!parse_take_if(p, W_VISIBLE))
			parse_expect(p, W_INVISIBLE);
	}
	parse_add(p, &b, parse_end(p, &o));
	return parse_end(p, &b);
}

/* RENAME [TO | AS] t, RENAME COLUMN a TO b, RENAME INDEX a TO b */
static struct ast *rename_part(struct parser *p)
{
	struct builder b = parse_begin(p, AST_RENAME);

	parse_take(p);
	b.node->word = p->tok.word == W_INDEX ? W_KEY : p->tok.word;
	if (parse_take_if(p, W_COLUMN) || parse_take_if(p, W_INDEX) || parse_take_if(p, W_KEY)) {
		b.node->flags = parse_if_exists(p);
		b.node->text = parse_name(p);
		parse_expect(p, W_TO);
		parse_add(p, &b, parse_named(p, AST_NAME));
		return parse_end(p, &b);
	}
	b.node->word = W_TABLE;
	if (!parse_take_if(p, W_TO) && !parse_take_if(p, W_AS))
		parse_take_if(p, S_EQ);
	parse_add(p, &b, parse_table(p));
	return parse_end(p, &b);
}

/* CONVERT TO CHARACTER SET x [COLLATE y] */
static struct ast *convert(struct parser *p)
{
	struct builder b = parse_begin(p, AST_OPTION);

	parse_take(p);
	parse_expect(p, W_TO);
	b.node->word = W_CONVERT;
	if (p->tok.word != W_CHARSET && p->tok.word != W_CHARACTER && p->tok.word != W_CHAR)
		parse_wrong(p);
	parse_add(p, &b, parse_option(p));
	if (p->tok.word == W_COLLATE)
		parse_add(p, &b, parse_option(p));
	return parse_end(p, &b);
}

/* Parses an action on partitions: TRUNCATE PARTITION p0, REORGANIZE PARTITION p0 INTO (…) */
static struct ast *partition_part(struct parser *p)
{
	struct builder b = parse_begin(p, AST_OPTION);

	b.node->word = p->tok.word;
	parse_take(p);
	if (b.node->word == W_REMOVE) {
		parse_expect(p, W_PARTITIONING);
		return parse_end(p, &b);
	}
	parse_expect(p, W_PARTITION);
	if (b.node->word == W_COALESCE) {
		parse_add(p, &b, parse_operand(p));
		return parse_end(p, &b);
	}
	if (parse_take_if(p, W_ALL))
		return parse_end(p, &b);
	if (p->tok.word != W_INTO) {
		do {
			parse_add(p, &b, parse_named(p, AST_NAME));
		} while (parse_take_if(p, S_COMMA));
	}
	if (b.node->word == W_REORGANIZE && parse_take_both(p, W_INTO, S_OPEN)) {
		do {
			parse_add(p, &b, parse_share(p));
		} while (parse_take_if(p, S_COMMA));
		parse_expect(p, S_CLOSE);
	} else if (b.node->word == W_EXCHANGE) {
		parse_expect(p, W_WITH);
		parse_expect(p, W_TABLE);
		parse_add(p, &b, parse_table(p));
		if (parse_take_if(p, W_WITHOUT) || parse_take_if(p, W_WITH))
			parse_expect(p, W_VALIDATION);
	}
	return parse_end(p, &b);
}

static struct ast *action(struct parser *p)
{
	struct builder b;

	switch (p->tok.word) {
	case W_ADD:
		return add(p);
	case W_DROP:
		return drop(p);
	case W_MODIFY:
	case W_CHANGE:
		return modify(p);
	case W_ALTER:
		return alter(p);
	case W_RENAME:
		return rename_part(p);
	case W_CONVERT:
		return convert(p);
	case W_TRUNCATE:
	case W_REORGANIZE:
	case W_COALESCE:
	case W_EXCHANGE:
	case W_REMOVE:
	case W_ANALYZE:
	case W_OPTIMIZE:
	case W_REBUILD:
	case W_REPAIR:
	case W_CHECK:
		return partition_part(p);
	case W_ORDER:
		return parse_order(p);
	case W_FORCE:
		return parse_word(p, AST_OPTION);
	case W_ENABLE:
	case W_DISABLE: /* KEYS */
	case W_DISCARD:
	case W_IMPORT: /* TABLESPACE */
		b = parse_begin(p, AST_OPTION);
		b.node->word = p->tok.word;
		parse_take(p);
		if (!parse_take_if(p, W_KEYS))
			parse_expect(p, W_TABLESPACE);
		return parse_end(p, &b);
	case W_LOCK:
	case W_ALGORITHM:
		return parse_option(p);
	case W_WITH:
	case W_WITHOUT:
		b = parse_begin(p, AST_OPTION);
		b.node->word = p->tok.word;
		parse_take(p);
		parse_expect(p, W_VALIDATION);
		return parse_end(p, &b);
	default:
		return NULL;
	}
}

struct ast *parse_alter_table(struct parser *p, unsigned flags)
{
	struct builder b = parse_begin(p, AST_ALTER_TABLE);

	parse_expect(p, W_TABLE);
	b.node->flags = flags | parse_if_exists(p);
	parse_add(p, &b, parse_table(p));
	if (parse_take_if(p, W_WAIT))
		parse_operand(p);
	else
		parse_take_if(p, W_NOWAIT);
	if (p->tok.word == S_END || p->tok.word == S_SEMICOLON)
		return parse_end(p, &b);
	do {
		if (p->tok.word == W_PARTITION) {
			parse_add(p, &b, parse_partitions(p));
			break;
		}
		struct ast *a = action(p), *last = b.node->first;
		if (a) {
			parse_add(p, &b, a);
			continue;
		}
		uint32_t at = p->tok.at;
		parse_table_options(p, &b);
		if (p->tok.at == at && last)
			parse_wrong(p);
	} while (parse_take_if(p, S_COMMA));
	if (p->tok.word == W_PARTITION)
		parse_add(p, &b, parse_partitions(p));
	else if (p->tok.word == W_REMOVE)
		parse_add(p, &b, partition_part(p));
	return parse_end(p, &b);
}
