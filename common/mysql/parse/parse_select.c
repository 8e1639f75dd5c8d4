/* Queries: SELECT, VALUES, TABLE, joined by UNION, EXCEPT and INTERSECT. */
#include "common/mysql/parse/parse_state.h"

#include <strings.h>

static struct ast *primary(struct parser *p, bool *ret_enclosed);

bool parse_at_query(const struct parser *p)
{
	switch (p->tok.word) {
	case W_SELECT:
	case W_WITH:
		return true;
	case W_VALUES: /* VALUES(a) is a function */
		return parse_peek(p) == W_ROW;
	case W_TABLE:
		return true;
	default:
		return false;
	}
}

bool parse_at_query_rest(const struct parser *p)
{
	switch (p->tok.word) {
	case W_UNION:
	case W_EXCEPT:
	case W_INTERSECT:
	case W_ORDER:
	case W_LIMIT:
	case W_OFFSET:
	case W_FETCH:
		return true;
	default:
		return false;
	}
}

struct ast *parse_where(struct parser *p)
{
	if (p->tok.word != W_WHERE)
		return NULL;
	struct builder b = parse_begin(p, AST_WHERE);
	parse_take(p);
	parse_add(p, &b, parse_expression(p));
	return parse_end(p, &b);
}

static struct ast *having(struct parser *p)
{
	if (p->tok.word != W_HAVING)
		return NULL;
	struct builder b = parse_begin(p, AST_HAVING);
	parse_take(p);
	parse_add(p, &b, parse_expression(p));
	return parse_end(p, &b);
}

static void sorted_by(struct parser *p, struct builder *b)
{
	do {
		struct builder by = parse_begin(p, AST_BY);
		parse_add(p, &by, parse_expression(p));
		if (parse_take_if(p, W_DESC))
			by.node->flags = AST_F_DESC;
		else
			parse_take_if(p, W_ASC);
		parse_add(p, b, parse_end(p, &by));
	} while (parse_take_if(p, S_COMMA));
}

struct ast *parse_order(struct parser *p)
{
	if (p->tok.word != W_ORDER)
		return NULL;
	struct builder b = parse_begin(p, AST_ORDER);
	parse_take(p);
	parse_expect(p, W_BY);
	sorted_by(p, &b);
	return parse_end(p, &b);
}

static struct ast *group(struct parser *p)
{
	if (p->tok.word != W_GROUP)
		return NULL;
	struct builder b = parse_begin(p, AST_GROUP);
	parse_take(p);
	parse_expect(p, W_BY);
	bool enclosed = parse_take_both(p, W_ROLLUP, S_OPEN);
	sorted_by(p, &b);
	if (enclosed)
		parse_expect(p, S_CLOSE);
	if (enclosed || parse_take_both(p, W_WITH, W_ROLLUP))
		b.node->flags = AST_F_ROLLUP;
	return parse_end(p, &b);
}

static struct ast *count(struct parser *p)
{
	if (p->tok.word != S_INTEGER && p->tok.word != S_PARAM && !parse_is_name(p))
		parse_wrong(p);
	return parse_operand(p);
}

/* [OFFSET n ROWS] [FETCH FIRST [n] ROWS {ONLY | WITH TIES}] */
static struct ast *fetch(struct parser *p)
{
	struct builder b = parse_begin(p, AST_LIMIT), one = parse_begin(p, AST_INTEGER);
	struct ast *offset = NULL, *first = NULL;

	if (parse_take_if(p, W_OFFSET)) {
		offset = count(p);
		if (!parse_take_if(p, W_ROW))
			parse_expect(p, W_ROWS);
	}
	if (parse_take_if(p, W_FETCH)) {
		if (!parse_take_if(p, W_FIRST))
			parse_expect(p, W_NEXT);
		one.node->text = slice_str("1");
		first = p->tok.word == W_ROW || p->tok.word == W_ROWS ? one.node : count(p);
		if (!parse_take_if(p, W_ROW))
			parse_expect(p, W_ROWS);
		if (parse_take_both(p, W_WITH, W_TIES))
			b.node->flags = AST_F_TIES;
		else
			parse_expect(p, W_ONLY);
	}
	if (!first)
		one.node->text = slice_str("18446744073709551615");
	parse_add(p, &b, first ? first : one.node);
	parse_add(p, &b, offset);
	return parse_end(p, &b);
}

/* Ignores MariaDB's LIMIT … ROWS EXAMINED n, since drover has its own limits on a query's work. */
static void skip_examined(struct parser *p)
{
	if (!parse_take_if(p, W_ROWS))
		return;
	struct slice name = parse_name(p);
	if (name.n != 8 || strncasecmp((const char *)name.p, "EXAMINED", 8) != 0)
		parse_wrong(p);
	count(p);
}

/* LIMIT count, LIMIT offset, count, LIMIT count OFFSET offset */
struct ast *parse_limit(struct parser *p)
{
	if (p->tok.word == W_FETCH || p->tok.word == W_OFFSET)
		return fetch(p);
	if (p->tok.word != W_LIMIT)
		return NULL;
	struct builder b = parse_begin(p, AST_LIMIT);
	parse_take(p);
	if (p->tok.word == W_ROWS) {
		skip_examined(p);
		return NULL;
	}
	struct ast *first = count(p), *second = NULL;
	if (parse_take_if(p, S_COMMA)) {
		second = first;
		first = count(p);
	} else if (parse_take_if(p, W_OFFSET)) {
		second = count(p);
	}
	skip_examined(p);
	parse_add(p, &b, first);
	parse_add(p, &b, second);
	return parse_end(p, &b);
}

static struct ast *lock(struct parser *p)
{
	struct builder b = parse_begin(p, AST_LOCK);

	if (parse_take_both(p, W_LOCK, W_IN)) {
		b.node->word = W_SHARE;
		parse_expect(p, W_SHARE);
		parse_expect(p, W_MODE);
	} else {
		parse_expect(p, W_FOR);
		b.node->word = p->tok.word;
		if (!parse_take_if(p, W_SHARE))
			parse_expect(p, W_UPDATE);
		if (p->tok.word == W_OF) {
			struct builder of = parse_begin(p, AST_NAMES);
			parse_take(p);
			do {
				parse_add(p, &of, parse_qualified(p, AST_NAME, false));
			} while (parse_take_if(p, S_COMMA));
			parse_add(p, &b, parse_end(p, &of));
		}
	}
	if (parse_take_if(p, W_NOWAIT)) {
		b.node->flags = AST_F_NOWAIT;
	} else if (parse_take_both(p, W_SKIP, W_LOCKED)) {
		b.node->flags = AST_F_SKIP_LOCKED;
	} else if (p->tok.word == W_WAIT) {
		struct builder w = parse_begin(p, AST_WAIT);
		parse_take(p);
		parse_add(p, &w, parse_operand(p));
		parse_add(p, &b, parse_end(p, &w));
	}
	return parse_end(p, &b);
}

/* INTO OUTFILE 'f' …, INTO DUMPFILE 'f', INTO @a, b */
static struct ast *into(struct parser *p)
{
	if (p->tok.word != W_INTO)
		return NULL;
	if (p->queries > 1)
		parse_wrong(p);
	struct builder b = parse_begin(p, AST_INTO);
	parse_take(p);
	if (p->tok.word == W_OUTFILE || p->tok.word == W_DUMPFILE) {
		b.node->word = p->tok.word;
		parse_take(p);
		b.node->text = parse_text(p);
		parse_add(p, &b, parse_file_format(p));
		return parse_end(p, &b);
	}
	do {
		if (p->tok.word == S_VARIABLE) {
			struct builder v = parse_begin(p, AST_VARIABLE);
			v.node->text = parse_content(p);
			parse_add(p, &b, parse_end(p, &v));
		} else {
			parse_add(p, &b, parse_named(p, AST_NAME));
		}
	} while (parse_take_if(p, S_COMMA));
	return parse_end(p, &b);
}

/* What may follow a query: it belongs to the whole of a UNION. */
static void rest(struct parser *p, struct builder *b)
{
	parse_add(p, b, parse_order(p));
	parse_add(p, b, parse_limit(p));
	parse_add(p, b, into(p));
	while (p->tok.word == W_FOR || p->tok.word == W_LOCK)
		parse_add(p, b, lock(p));
	parse_add(p, b, into(p));
}

static bool at_rest(const struct parser *p)
{
	return p->tok.word == W_ORDER || p->tok.word == W_LIMIT || p->tok.word == W_OFFSET ||
	       p->tok.word == W_FETCH || p->tok.word == W_INTO || p->tok.word == W_FOR ||
	       p->tok.word == W_LOCK;
}

static struct ast *item(struct parser *p)
{
	struct ast *x;

	if (p->tok.word == S_STAR)
		return parse_leaf(p, AST_STAR);
	if (parse_is_name(p) && parse_peek(p) == S_DOT) {
		x = parse_qualified(p, AST_COLUMN, true);
		if (x->kind == AST_STAR)
			return x;
		x = parse_expression_from(p, x);
	} else {
		x = parse_expression(p);
	}
	bool as = parse_take_if(p, W_AS);
	if (!as && p->tok.word != S_TEXT && (!parse_is_name(p) || word_ends_clause(p->tok.word)))
		return x;
	struct builder b = parse_begin_with(p, AST_ALIAS, x);
	b.node->text = parse_name_or_text(p);
	return parse_end(p, &b);
}

struct ast *parse_items(struct parser *p, enum ast_kind kind)
{
	struct builder b = parse_begin(p, kind);

	do {
		parse_add(p, &b, item(p));
	} while (parse_take_if(p, S_COMMA));
	return parse_end(p, &b);
}

static unsigned modifiers(struct parser *p)
{
	unsigned flags = 0;

	for (;; parse_take(p)) {
		switch (p->tok.word) {
		case W_DISTINCT:
		case W_DISTINCTROW:
			flags |= AST_F_DISTINCT;
			break;
		case W_ALL:
			flags |= AST_F_ALL;
			break;
		case W_SQL_CALC_FOUND_ROWS:
			flags |= AST_F_FOUND_ROWS;
			break;
		case W_STRAIGHT_JOIN:
			flags |= AST_F_STRAIGHT;
			break;
		case W_HIGH_PRIORITY:
		case W_SQL_SMALL_RESULT:
		case W_SQL_BIG_RESULT:
		case W_SQL_BUFFER_RESULT:
		case W_SQL_NO_CACHE:
		case W_SQL_CACHE:
			break;
		default:
			return flags;
		}
	}
}

static struct builder select(struct parser *p)
{
	struct builder b = parse_begin(p, AST_SELECT);

	parse_take(p);
	b.node->flags = modifiers(p);
	parse_add(p, &b, parse_items(p, AST_ITEMS));
	parse_add(p, &b, into(p));
	if (parse_take_if(p, W_FROM))
		parse_add(p, &b, parse_from(p));
	parse_add(p, &b, parse_where(p));
	parse_add(p, &b, group(p));
	parse_add(p, &b, having(p));
	if (parse_take_if(p, W_WINDOW)) {
		do {
			struct slice name = parse_name(p);
			parse_expect(p, W_AS);
			parse_add(p, &b, parse_window(p, name));
		} while (parse_take_if(p, S_COMMA));
	}
	return b;
}

static struct builder values(struct parser *p)
{
	struct builder b = parse_begin(p, AST_VALUES);

	parse_take(p);
	do {
		struct builder row = parse_begin(p, AST_ROW);
		if (parse_take_if(p, W_ROW))
			b.node->word = W_ROW;
		parse_expect(p, S_OPEN);
		do {
			parse_add(p, &row, parse_value(p));
		} while (parse_take_if(p, S_COMMA));
		parse_expect(p, S_CLOSE);
		parse_add(p, &b, parse_end(p, &row));
	} while (parse_take_if(p, S_COMMA));
	return b;
}

/* The query's clauses may still be added, unless it was in parentheses. */
static struct builder simple(struct parser *p, bool *ret_enclosed)
{
	*ret_enclosed = p->tok.word == S_OPEN;
	if (p->tok.word == W_SELECT)
		return select(p);
	if (p->tok.word == W_VALUES)
		return values(p);
	if (p->tok.word == W_TABLE) {
		struct builder b = parse_begin(p, AST_TABLE_QUERY);
		parse_take(p);
		parse_add(p, &b, parse_table(p));
		return b;
	}
	struct builder none = {&p->lost, &p->lost.first};
	if (p->tok.word != S_OPEN) {
		parse_wrong(p);
		return none;
	}
	parse_take(p);
	if (parse_enter(p))
		none.node = parse_query(p);
	parse_leave(p);
	parse_expect(p, S_CLOSE);
	none.last = NULL;
	return none;
}

static struct ast *branch(struct parser *p, struct ast *(*next)(struct parser *, bool *))
{
	struct builder b = parse_begin(p, AST_BRANCH);
	bool enclosed;

	b.node->word = p->tok.word;
	parse_take(p);
	if (parse_take_if(p, W_ALL))
		b.node->flags = AST_F_ALL;
	else
		parse_take_if(p, W_DISTINCT);
	parse_add(p, &b, next(p, &enclosed));
	return parse_end(p, &b);
}

static struct ast *finished(struct parser *p, bool *ret_enclosed)
{
	struct builder b = simple(p, ret_enclosed);

	return *ret_enclosed ? b.node : parse_end(p, &b);
}

/* INTERSECT binds more than UNION and EXCEPT. */
static struct ast *intersected(struct parser *p, struct ast *left)
{
	struct builder b = parse_begin_with(p, AST_COMPOUND, left);

	while (p->tok.word == W_INTERSECT)
		parse_add(p, &b, branch(p, finished));
	return parse_end(p, &b);
}

static struct ast *primary(struct parser *p, bool *ret_enclosed)
{
	struct ast *n = finished(p, ret_enclosed);

	return p->tok.word == W_INTERSECT ? intersected(p, n) : n;
}

struct ast *parse_query_rest(struct parser *p, struct ast *query)
{
	if (p->tok.word == W_INTERSECT)
		query = intersected(p, query);
	if (!at_rest(p) && p->tok.word != W_UNION && p->tok.word != W_EXCEPT)
		return query;
	struct builder b = parse_begin_with(p, AST_COMPOUND, query);
	while (p->tok.word == W_UNION || p->tok.word == W_EXCEPT)
		parse_add(p, &b, branch(p, primary));
	rest(p, &b);
	return parse_end(p, &b);
}

static struct ast *parse_with(struct parser *p)
{
	struct builder b = parse_begin(p, AST_WITH);

	parse_take(p);
	if (parse_take_if(p, W_RECURSIVE))
		b.node->flags = AST_F_RECURSIVE;
	do {
		struct builder cte = parse_begin(p, AST_CTE);
		cte.node->text = parse_name(p);
		if (p->tok.word == S_OPEN)
			parse_add(p, &cte, parse_names(p));
		parse_expect(p, W_AS);
		parse_expect(p, S_OPEN);
		if (parse_enter(p))
			parse_add(p, &cte, parse_query(p));
		parse_leave(p);
		parse_expect(p, S_CLOSE);
		parse_add(p, &b, parse_end(p, &cte));
	} while (parse_take_if(p, S_COMMA));
	return parse_end(p, &b);
}

/* WITH comes first in the query that it belongs to. */
static struct ast *prepend(struct parser *p, struct ast *with, struct ast *query)
{
	if (p->rc || !with)
		return query;
	query->n += query->at - with->at;
	query->at = with->at;
	with->next = query->first;
	query->first = with;
	if (query->height <= with->height)
		query->height = with->height + 1;
	return query;
}

static struct ast *query(struct parser *p)
{
	struct ast *with = p->tok.word == W_WITH ? parse_with(p) : NULL;
	bool enclosed;

	if (with && p->tok.word == W_UPDATE)
		return parse_update(p, with);
	if (with && p->tok.word == W_DELETE)
		return parse_delete(p, with);
	uint32_t at = p->tok.at;
	struct builder b = simple(p, &enclosed);
	if (!enclosed && at_rest(p)) {
		rest(p, &b);
		return prepend(p, with, parse_end(p, &b));
	}
	struct ast *n = enclosed ? b.node : parse_end(p, &b);
	struct ast *all = parse_query_rest(p, n);
	if (with && enclosed && all == n) {
		b = parse_begin_with(p, AST_COMPOUND, n);
		all = parse_end(p, &b);
	}
	if (all != n && !p->rc) { /* its text includes the parenthesis before its first part */
		all->at = at;
		all->n = p->end - at;
	}
	return prepend(p, with, all);
}

struct ast *parse_query(struct parser *p)
{
	p->queries++;
	struct ast *n = query(p);
	p->queries--;
	return n;
}
