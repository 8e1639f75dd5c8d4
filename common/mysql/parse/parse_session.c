/* Transactions, locks, prepared statements, and what is known by its name only. */
#include "common/mysql/collation.h"
#include "common/mysql/parse/parse_state.h"

static struct ast *begin(struct parser *p)
{
	struct builder b = parse_begin(p, AST_BEGIN);

	parse_take(p);
	parse_take_if(p, W_WORK);
	return parse_end(p, &b);
}

/* START TRANSACTION [WITH CONSISTENT SNAPSHOT] [, READ ONLY] */
static struct ast *start(struct parser *p)
{
	struct builder b = parse_begin(p, AST_BEGIN);
	enum word next = parse_peek(p);

	if (next == W_SLAVE || next == W_REPLICA || next == W_GROUP_REPLICATION || next == W_ALL)
		return parse_other(p);
	parse_take(p);
	parse_expect(p, W_TRANSACTION);
	if (p->tok.word != W_WITH && p->tok.word != W_READ)
		return parse_end(p, &b);
	do {
		struct builder o = parse_begin(p, AST_OPTION);
		if (parse_take_both(p, W_WITH, W_CONSISTENT)) {
			parse_expect(p, W_SNAPSHOT);
			o.node->word = W_SNAPSHOT;
			parse_add(p, &b, parse_end(p, &o));
		} else {
			if (p->tok.word != W_READ)
				parse_wrong(p);
			parse_add(p, &b, parse_characteristic(p));
		}
	} while (parse_take_if(p, S_COMMA));
	return parse_end(p, &b);
}

static struct ast *savepoint(struct parser *p)
{
	struct builder b = parse_begin(p, AST_SAVEPOINT);

	b.node->word = p->tok.word;
	parse_take(p);
	if (b.node->word == W_RELEASE)
		parse_expect(p, W_SAVEPOINT);
	b.node->text = parse_name(p);
	return parse_end(p, &b);
}

/* COMMIT, ROLLBACK [WORK] [AND [NO] CHAIN] [[NO] RELEASE], ROLLBACK TO [SAVEPOINT] x */
static struct ast *end(struct parser *p)
{
	struct builder b = parse_begin(p, AST_END);

	b.node->word = p->tok.word;
	parse_take(p);
	parse_take_if(p, W_WORK);
	if (b.node->word == W_ROLLBACK && parse_take_if(p, W_TO)) {
		parse_take_if(p, W_SAVEPOINT);
		b.node->kind = AST_SAVEPOINT;
		b.node->text = parse_name(p);
		return parse_end(p, &b);
	}
	if (parse_take_if(p, W_AND)) {
		b.node->flags = parse_take_if(p, W_NO) ? AST_F_NO_CHAIN : AST_F_CHAIN;
		parse_expect(p, W_CHAIN);
	}
	if (parse_take_if(p, W_NO))
		parse_expect(p, W_RELEASE);
	else if (parse_take_if(p, W_RELEASE))
		b.node->flags |= AST_F_RELEASE;
	return parse_end(p, &b);
}

/* LOCK TABLES a AS b READ, c WRITE */
static struct ast *lock(struct parser *p)
{
	struct builder b = parse_begin(p, AST_LOCK_TABLES);
	enum word next = parse_peek(p);

	if (next != W_TABLES && next != W_TABLE)
		return parse_other(p);
	parse_take(p);
	parse_take(p);
	do {
		parse_add(p, &b, parse_aliased_table(p));
		parse_take_if(p, W_LOW_PRIORITY);
		if (p->tok.word != W_READ && p->tok.word != W_WRITE)
			parse_wrong(p);
		parse_add(p, &b, parse_word(p, AST_UNIT));
		if (!parse_take_if(p, W_LOCAL))
			parse_take_if(p, W_CONCURRENT);
	} while (parse_take_if(p, S_COMMA));
	return parse_end(p, &b);
}

/* Does the FLUSH end in WITH READ LOCK or FOR EXPORT? */
static bool flush_locks(const struct parser *p)
{
	struct parser ahead = *p;

	while (ahead.tok.word != S_SEMICOLON && ahead.tok.word != S_END &&
	       ahead.tok.word != S_BAD && ahead.tok.word != W_WITH && ahead.tok.word != W_FOR)
		parse_take(&ahead);
	return ahead.tok.word == W_WITH ||
	       (ahead.tok.word == W_FOR && parse_take_if(&ahead, W_FOR) &&
		my_name_eq(parse_content(&ahead), slice_str("EXPORT")));
}

/* FLUSH [LOCAL] TABLES [a, b] WITH READ LOCK [AND DISABLE CHECKPOINT], FLUSH TABLES a FOR EXPORT */
static struct ast *flush(struct parser *p)
{
	struct builder b = parse_begin(p, AST_LOCK_TABLES);

	b.node->word = W_FLUSH;
	parse_take(p);
	if (!parse_take_if(p, W_LOCAL))
		parse_take_if(p, W_NO_WRITE_TO_BINLOG);
	if (!parse_take_if(p, W_TABLES))
		parse_expect(p, W_TABLE);
	bool lists = p->tok.word != W_WITH;
	for (bool more = lists; more; more = parse_take_if(p, S_COMMA))
		parse_add(p, &b, parse_qualified(p, AST_TABLE, false));
	if (lists && parse_take_if(p, W_FOR)) {
		parse_name(p); /* EXPORT */
		return parse_end(p, &b);
	}
	parse_expect(p, W_WITH);
	parse_expect(p, W_READ);
	parse_expect(p, W_LOCK);
	if (parse_take_both(p, W_AND, W_DISABLE) &&
	    !my_name_eq(parse_name(p), slice_str("CHECKPOINT")))
		parse_wrong(p);
	return parse_end(p, &b);
}

static struct ast *unlock(struct parser *p)
{
	struct builder b = parse_begin(p, AST_UNLOCK);

	parse_take(p);
	if (!parse_take_if(p, W_TABLES) && !parse_take_if(p, W_INSTANCE))
		parse_expect(p, W_TABLE);
	return parse_end(p, &b);
}

static struct ast *use(struct parser *p)
{
	struct builder b = parse_begin(p, AST_USE);

	parse_take(p);
	b.node->text = parse_name(p);
	return parse_end(p, &b);
}

static struct ast *do_expressions(struct parser *p)
{
	uint32_t at = p->tok.at;

	parse_take(p);
	struct ast *n = parse_list(p, AST_DO);
	n->at = at;
	n->n = p->end - at;
	return n;
}

static struct ast *kill(struct parser *p)
{
	struct builder b = parse_begin(p, AST_KILL);

	parse_take(p);
	if (!parse_take_if(p, W_HARD))
		parse_take_if(p, W_SOFT);
	b.node->word = W_CONNECTION;
	if (parse_take_if(p, W_QUERY))
		b.node->word = W_QUERY;
	else
		parse_take_if(p, W_CONNECTION);
	parse_add(p, &b, parse_expression(p));
	return parse_end(p, &b);
}

/* ANALYZE [LOCAL] TABLE a, b [options] */
static struct ast *maintain(struct parser *p)
{
	struct builder b = parse_begin(p, AST_MAINTAIN);

	b.node->word = p->tok.word;
	parse_take(p);
	if (!parse_take_if(p, W_LOCAL))
		parse_take_if(p, W_NO_WRITE_TO_BINLOG);
	if (!parse_take_if(p, W_TABLES))
		parse_expect(p, W_TABLE);
	do {
		parse_add(p, &b, parse_table(p));
	} while (parse_take_if(p, S_COMMA));
	/* QUICK, FOR UPGRADE, UPDATE HISTOGRAM ON a, b … */
	while (p->tok.word != S_END && p->tok.word != S_SEMICOLON && p->tok.word != S_BAD)
		parse_take(p);
	return parse_end(p, &b);
}

static struct ast *prepare(struct parser *p)
{
	struct builder b = parse_begin(p, AST_PREPARE);

	parse_take(p);
	b.node->text = parse_name(p);
	parse_expect(p, W_FROM);
	parse_add(p, &b, parse_expression(p));
	return parse_end(p, &b);
}

static struct ast *execute(struct parser *p)
{
	struct builder b = parse_begin(p, AST_EXECUTE);

	parse_take(p);
	if (parse_take_if(p, W_IMMEDIATE))
		parse_add(p, &b, parse_expression(p));
	else
		b.node->text = parse_name(p);
	if (parse_take_if(p, W_USING)) {
		do {
			parse_add(p, &b, parse_expression(p));
		} while (parse_take_if(p, S_COMMA));
	}
	return parse_end(p, &b);
}

/* DEALLOCATE PREPARE s, DROP PREPARE s */
struct ast *parse_deallocate(struct parser *p)
{
	struct builder b = parse_begin(p, AST_DEALLOCATE);

	parse_take_if(p, W_DEALLOCATE);
	parse_expect(p, W_PREPARE);
	b.node->text = parse_name(p);
	return parse_end(p, &b);
}

/* RESET PERSIST [[IF EXISTS] name] */
static struct ast *reset_persist(struct parser *p)
{
	struct builder b = parse_begin(p, AST_OTHER);

	b.node->word = W_RESET;
	parse_take(p);
	parse_add(p, &b, parse_word(p, AST_UNIT));
	if (parse_take_if(p, W_IF)) {
		parse_expect(p, W_EXISTS);
		b.node->flags = AST_F_IF_EXISTS;
	}
	if (b.node->flags || (p->tok.word != S_SEMICOLON && p->tok.word != S_END)) {
		b.node->text = parse_name(p);
		if (!b.node->text.n) /* an empty name would reset all variables */
			parse_wrong(p);
	}
	return parse_end(p, &b);
}

struct ast *parse_session(struct parser *p)
{
	switch (p->tok.word) {
	case W_BEGIN:
		return begin(p);
	case W_START:
		return start(p);
	case W_COMMIT:
	case W_ROLLBACK:
		return end(p);
	case W_SAVEPOINT:
	case W_RELEASE:
		return savepoint(p);
	case W_LOCK:
		return lock(p);
	case W_UNLOCK:
		return unlock(p);
	case W_USE:
		return use(p);
	case W_DO:
		return do_expressions(p);
	case W_KILL:
		return kill(p);
	case W_ANALYZE: {
		enum word next = parse_peek(p);
		if (next != W_TABLE && next != W_TABLES && next != W_LOCAL &&
		    next != W_NO_WRITE_TO_BINLOG)
			return parse_explain(p);
		return maintain(p);
	}
	case W_OPTIMIZE:
	case W_CHECK:
	case W_REPAIR:
	case W_CHECKSUM:
		return maintain(p);
	case W_FLUSH:
		return flush_locks(p) ? flush(p) : parse_other(p);
	case W_PREPARE:
		return prepare(p);
	case W_EXECUTE:
		return execute(p);
	case W_DEALLOCATE:
		return parse_deallocate(p);
	case W_CALL:
		return parse_invoke(p);
	case W_RESET:
		return parse_peek(p) == W_PERSIST ? reset_persist(p) : parse_other(p);
	case W_HANDLER:
	case W_GRANT:
	case W_REVOKE:
	case W_PURGE:
	case W_INSTALL:
	case W_UNINSTALL:
	case W_XA:
	case W_CHANGE:
	case W_STOP:
	case W_SHUTDOWN:
	case W_RESTART:
	case W_BINLOG:
	case W_CACHE:
	case W_CLONE:
	case W_IMPORT:
	case W_HELP:
	case W_BACKUP:
		return parse_other(p);
	default:
		parse_wrong(p);
		return &p->lost;
	}
}
