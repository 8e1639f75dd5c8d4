#include "common/sqlite/nesting.h"

#include "common/sql_token.h"

#include <string.h>

#define STACK_MAX 100
#define AROUND 16 /* entries for the statement around an expression, and for its last operand */

/* An open parenthesis or CASE, or an operator that waits for its right operand. */
struct open {
	uint8_t precedence; /* of an operator; 0: a parenthesis or CASE */
	uint8_t entries;
	uint8_t clause; /* more entries: for the current clause of a query or CASE, */
	uint8_t list;	/* for earlier items of its list, */
	uint8_t query;	/* and for WITH and earlier parts of a compound query */
	bool is_case, between;
};

struct stack {
	struct open open[STACK_MAX + 1]; /* each takes at least one entry, except the first */
	unsigned n;
	bool operand; /* the last token ended an operand */
	bool name;    /* it may have been a function's name */
};

enum { OR = 1, AND, NOT, EQUAL, LESS, BITS, SUM, PRODUCT, CONCAT, UNARY };

static const struct {
	const char *word;
	uint8_t entries;
} clauses[] = {
	{"SELECT", 4}, {"FROM", 5},	 {"JOIN", 5},	{"ON", 10},   {"WHERE", 7},
	{"GROUP", 7},  {"HAVING", 7},	 {"WINDOW", 9}, {"ORDER", 9}, {"LIMIT", 12},
	{"VALUES", 3}, {"SET", 5},	 {"WITH", 4},	{"WHEN", 2},  {"THEN", 4},
	{"ELSE", 2},   {"PARTITION", 5}, {"ROWS", 9},	{"RANGE", 9}, {"GROUPS", 9},
};

static struct open *top(struct stack *s)
{
	return &s->open[s->n - 1];
}

static void push(struct stack *s, uint8_t precedence, uint8_t entries)
{
	s->open[s->n++] = (struct open){.precedence = precedence, .entries = entries};
}

/* Ends the operators that bind at least as tightly. */
static void reduce(struct stack *s, uint8_t precedence)
{
	while (top(s)->precedence >= precedence && !(precedence > OR && top(s)->between))
		s->n--;
}

static void binary(struct stack *s, uint8_t precedence, uint8_t entries)
{
	reduce(s, precedence);
	push(s, precedence, entries);
}

static void close_group(struct stack *s)
{
	reduce(s, OR);
	s->n -= s->n > 1;
}

static uint8_t precedence_of(struct token t, struct slice rest)
{
	uint8_t c = t.text.p[0], next = rest.n ? rest.p[0] : 0;

	if ((c == '|' && next == '|') || (c == '-' && next == '>'))
		return CONCAT;
	if (c == '<' || c == '>')
		return next == c ? BITS : next == '>' ? EQUAL : LESS;
	return c == '=' || c == '!'   ? EQUAL
	       : c == '&' || c == '|' ? BITS
	       : c == '+' || c == '-' ? SUM
				      : PRODUCT;
}

/* Returns whether the character ends an operand. */
static bool take_character(struct stack *s, struct token t, struct slice rest)
{
	char c = (char)t.text.p[0];

	if (c == '(') {
		push(s, 0, s->name ? 3 : 1);
	} else if (c == ')') {
		close_group(s);
	} else if (c == ',' || c == ';') {
		reduce(s, OR);
		top(s)->list = 2;
	} else if (!s->operand) { /* a sign, a star, or the second character of an operator */
		if (c == '-' || c == '+' || c == '~')
			push(s, UNARY, 1);
		return c == '*';
	} else if (c != '.') {
		binary(s, precedence_of(t, rest), 2);
	}
	return c == ')';
}

static bool take_clause(struct stack *s, struct token t)
{
	static const char *const joins[] = {"UNION", "INTERSECT", "EXCEPT", NULL};

	if (token_is_any(t, joins)) {
		reduce(s, OR);
		top(s)->query = 5;
		return true;
	}
	for (size_t i = 0; i < sizeof clauses / sizeof clauses[0]; i++) {
		if (!token_is_word(t, clauses[i].word))
			continue;
		reduce(s, OR);
		/* No list of earlier branches precedes the first WHEN. */
		bool first = top(s)->is_case && top(s)->clause < 2 && !token_is_word(t, "ELSE");
		top(s)->clause = (uint8_t)(clauses[i].entries - first);
		top(s)->list = 0;
		if (token_is_word(t, "WITH") && !top(s)->query)
			top(s)->query = 3;
		return true;
	}
	return false;
}

/* Returns whether the word ends an operand. */
static bool take_word(struct stack *s, struct token t, struct token before)
{
	static const char *const comparisons[] = {"IS",	    "IN",    "LIKE",	"GLOB",
						  "REGEXP", "MATCH", "BETWEEN", NULL};
	static const char *const fillers[] = {"BY", "ALL", "AS", NULL};

	if (token_is_word(t, "AND")) {
		reduce(s, AND);
		if (top(s)->between)
			*top(s) = (struct open){.precedence = EQUAL, .entries = 4};
		else
			push(s, AND, 2);
	} else if (token_is_word(t, "OR")) {
		binary(s, OR, 2);
	} else if (token_is_word(t, "NOT")) {
		if (s->operand) /* NOT IN, NOT NULL and the like */
			return true;
		push(s, token_is_word(before, "IS") ? EQUAL : NOT, 1);
	} else if (s->operand && token_is_any(t, comparisons)) {
		binary(s, EQUAL, 2);
		top(s)->between = token_is_word(t, "BETWEEN");
	} else if (token_is_word(t, "ESCAPE") ||
		   (token_is_word(t, "FROM") && token_is_word(before, "DISTINCT"))) {
		push(s, EQUAL, 2);
	} else if (token_is_word(t, "EXISTS") || token_is_word(t, "CAST") ||
		   token_is_word(t, "FILTER")) {
		push(s, UNARY, 1);
	} else if (token_is_word(t, "OVER")) {
		push(s, UNARY, 4);
	} else if (token_is_word(t, "CASE")) {
		push(s, 0, 2);
		top(s)->is_case = true;
	} else if (token_is_word(t, "END") && s->operand) {
		reduce(s, OR);
		s->n -= top(s)->is_case;
		return true;
	} else if (!take_clause(s, t) && !token_is_any(t, fillers) &&
		   !token_is_word(t, "DISTINCT")) {
		return true;
	}
	return false;
}

static unsigned entries(const struct stack *s)
{
	unsigned sum = AROUND;

	for (const struct open *o = s->open; o < s->open + s->n; o++)
		sum += (unsigned)(o->entries + o->clause + o->list + o->query);
	return sum;
}

bool nesting_is_deep(struct slice sql)
{
	struct stack s = {.n = 1};
	struct token t, before = {0};

	for (size_t at = 0; (t = token_next(sql, &at)).kind != TOKEN_END; before = t) {
		if (t.kind == TOKEN_WORD)
			s.operand = take_word(&s, t, before);
		else if (t.kind == TOKEN_OTHER && strchr("(),;.+-*/%|&<>=!~", t.text.p[0]))
			s.operand = take_character(&s, t, slice_from(sql, at));
		else
			s.operand = true;
		s.name = s.operand && t.kind != TOKEN_OTHER;
		if (entries(&s) > STACK_MAX)
			return true;
	}
	return false;
}
