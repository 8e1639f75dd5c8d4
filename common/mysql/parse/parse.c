#include "common/mysql/parse/parse.h"

#include "common/mysql/parse/parse_state.h"
#include "common/allowance.h"

#define NEAR_BYTES_MAX 80
#define TOKEN_STEPS 32

void parse_take(struct parser *p)
{
	if (p->rc)
		return;
	p->end = p->tok.at + p->tok.n;
	p->tok = my_lexer_next(&p->s);
	if (!allowance_spend(TOKEN_STEPS + p->tok.n) && p->s.o->interruptible)
		parse_too_much(p, "parsing was interrupted");
}

bool parse_take_if(struct parser *p, enum word word)
{
	if (p->tok.word != word)
		return false;
	parse_take(p);
	return true;
}

bool parse_take_both(struct parser *p, enum word first, enum word second)
{
	if (!parse_take_if(p, first))
		return false;
	parse_expect(p, second);
	return true;
}

void parse_expect(struct parser *p, enum word word)
{
	if (!parse_take_if(p, word))
		parse_wrong(p);
}

enum word parse_peek(const struct parser *p)
{
	struct my_lexer ahead = p->s;

	return my_lexer_next(&ahead).word;
}

static void fail(struct parser *p, int rc)
{
	p->rc = rc;
	p->tok = (struct my_token){.word = S_END, .at = p->end};
}

static bool is_blank(uint8_t c)
{
	return c == ' ' || (c >= '\t' && c <= '\r');
}

/* The text that a syntax error quotes after "near", as in MySQL: from `at` on, without trailing
 * semicolons and blanks, and truncated at a character boundary. */
static struct slice near_of(const struct parser *p, const uint8_t *at)
{
	const uint8_t *end = p->s.end;

	while (end > at && (end[-1] == ';' || is_blank(end[-1])))
		end--;
	if (end - at > NEAR_BYTES_MAX) {
		end = at + NEAR_BYTES_MAX;
		while (end > at && (*end & 0xc0) == 0x80)
			end--;
	}
	return slice_of(at, end > at ? (size_t)(end - at) : 0);
}

/* The line number of `at`, from the statement's start. Newlines inside quotes do not count. */
static unsigned line_of(const struct parser *p, uint32_t at)
{
	struct my_lexer s = {.begin = p->s.begin, .p = p->start, .end = p->s.end, .o = p->s.o};
	unsigned line = 1;

	while (is_blank(*s.p) && s.p < s.end)
		s.p++;
	for (const uint8_t *from = s.p; from < p->s.begin + at;) {
		struct my_token t = my_lexer_next(&s);
		for (; from < p->s.begin + t.at; from++)
			line += *from == '\n';
		from += t.n;
		if (t.word == S_END)
			break;
	}
	return line;
}

void parse_wrong(struct parser *p)
{
	if (p->rc)
		return;
	/* At an unexpected comma, MySQL quotes the text after it. */
	uint32_t at = p->tok.at + (p->tok.word == S_COMMA);
	struct slice text = near_of(p, p->s.begin + at);
	err_set(p->e, ERR_INVALID,
		"You have an error in your SQL syntax; check the manual that corresponds to your "
		"MySQL server version for the right syntax to use near '%.*s' at line %u",
		(int)text.n, (const char *)text.p, line_of(p, p->tok.at));
	fail(p, ERR_INVALID);
}

void parse_too_much(struct parser *p, const char *what)
{
	if (p->rc)
		return;
	err_set(p->e, ERR_LIMIT, "the statement is too complex: %s", what);
	fail(p, ERR_LIMIT);
}

bool parse_enter(struct parser *p)
{
	if (++p->depth > PARSE_DEPTH_MAX)
		parse_too_much(p, "it is nested too deeply");
	return !p->rc;
}

void parse_leave(struct parser *p)
{
	p->depth--;
}

struct verb {
	uint16_t word;
	struct ast *(*parse)(struct parser *p);
};

static struct ast *update(struct parser *p)
{
	return parse_update(p, NULL);
}

static struct ast *delete (struct parser *p)
{
	return parse_delete(p, NULL);
}

static const struct verb verbs[] = {
	{W_SELECT, parse_query},     {W_INSERT, parse_insert},	   {W_UPDATE, update},
	{W_DELETE, delete},	     {W_REPLACE, parse_insert},	   {W_SET, parse_set},
	{S_OPEN, parse_query},	     {W_WITH, parse_query},	   {W_VALUES, parse_query},
	{W_TABLE, parse_query},	     {W_CREATE, parse_create},	   {W_ALTER, parse_alter},
	{W_DROP, parse_drop},	     {W_RENAME, parse_rename},	   {W_TRUNCATE, parse_truncate},
	{W_SHOW, parse_show},	     {W_DESCRIBE, parse_describe}, {W_DESC, parse_describe},
	{W_EXPLAIN, parse_describe}, {W_LOAD, parse_load},
};

struct ast *parse_any(struct parser *p)
{
	for (size_t i = 0; i < sizeof verbs / sizeof verbs[0]; i++) {
		if (verbs[i].word == p->tok.word)
			return verbs[i].parse(p);
	}
	return parse_session(p);
}

int parse_statement(struct slice sql, const struct parse_options *o, size_t *at,
		    struct ast_memory *memory, struct ast **ret_statement, struct err *e)
{
	if (sql.n > PARSE_BYTES_MAX)
		return err_set(e, ERR_LIMIT, "the statement is too long");
	words_prepare();
	const uint8_t *start = sql.p + *at;
	struct parser p = {
		.s = {.begin = sql.p, .p = start, .end = sql.p + sql.n, .o = o},
		.start = start,
		.memory = memory,
		.e = e,
	};

	parse_take(&p);
	while (p.tok.word == S_SEMICOLON) {
		p.start = p.s.p;
		parse_take(&p);
	}
	if (p.tok.word == S_END) {
		*at = sql.n;
		return 0;
	}
	struct ast *statement = parse_at_compound(&p) ? parse_body(&p) : parse_any(&p);
	if (p.tok.word != S_SEMICOLON && p.tok.word != S_END)
		parse_wrong(&p);
	if (p.rc)
		return p.rc;
	*at = (size_t)(p.s.p - sql.p);
	*ret_statement = statement;
	return 1;
}
