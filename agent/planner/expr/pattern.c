#include "agent/planner/expr/pattern.h"

#include "agent/planner/expr/call/call.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/query/range.h"
#include "agent/planner/query/spelling.h"
#include "common/mysql/parse/parse.h"

#include <string.h>

/* The pattern for SQLite's GLOB, which tells letters' case apart and uses indexes. */
static const struct term *glob(struct emit *m, struct slice pattern)
{
	struct buf b;

	buf_init(&b, 4 * pattern.n + 1);
	for (size_t i = 0; i < pattern.n; i++) {
		uint8_t c = pattern.p[i];
		bool plain = c == '\\' && i + 1 < pattern.n;
		if (plain)
			c = pattern.p[++i];
		if (!plain && (c == '%' || c == '_'))
			buf_append(&b, c == '%' ? "*" : "?", 1);
		else if (c == '*' || c == '?' || c == '[')
			buf_printf(&b, "[%c]", c);
		else
			buf_append(&b, &c, 1);
	}
	struct slice text = emit_keep(m, buf_slice(&b));
	buf_done(&b);
	return term_text(m, text);
}

/* A column and a literal: SQLite's own operators. They use the column's index if the pattern begins
 * with letters. */
static bool is_glob(const struct emit *m, const struct ast *x, struct typed text)
{
	return x->first->kind == AST_COLUMN && x->first->next->kind == AST_TEXT &&
	       !x->first->next->next && !(m->modes & PARSE_NO_BACKSLASH_ESCAPES) && text.bare &&
	       typed_is_text(text) && text.type.legacy && !collate_folds(text, collate_text(m));
}

static bool is_fixed(const struct ast *x)
{
	if (x->kind != AST_CALL || !call_is(x, "CONCAT"))
		return x->kind == AST_PARAM || x->kind == AST_TEXT;
	for (x = x->first; x; x = x->next)
		if (!is_fixed(x))
			return false;
	return true;
}

static bool has_prefix(const struct emit *m, const struct ast *pattern)
{
	const struct ast *start = pattern->kind == AST_CALL ? pattern->first : pattern;

	return scope_in_condition(m) && (!pattern->next || pattern->next->kind == AST_TEXT) &&
	       is_fixed(pattern) && start &&
	       (start->kind != AST_TEXT || (start->text.n && !strchr("%_", *start->text.p)));
}

/* `rest` has the pattern and its escape. */
static const struct term *like(struct emit *m, const struct ast *x, struct typed text,
			       struct typed pattern, const struct term *rest)
{
	if (is_glob(m, x, text))
		return TERM(m, "% GLOB %", text, glob(m, x->first->next->text));
	const struct term *match = m->modes & PARSE_NO_BACKSLASH_ESCAPES ? NULL : range_like(m, x);
	if (match)
		return match;

	struct my_type by = collate_chosen(text, pattern);
	collate_mix(m, text, pattern, "like");
	if (collate_by_weights(by))
		match = TERM(m, "my_like_by(%,%,%)", my_type_weights(by), text, rest);
	else
		match = TERM(m, collate_folds(text, pattern) ? "my_like_ci(%,%)" : "my_like(%,%)",
			     text, rest);
	if (!my_type_weights(text.type) || !typed_is_kept(text) || !collate_is_of(text, pattern) ||
	    !has_prefix(m, x->first->next))
		return match;

	/* Bounds that hold for all strings that match, and that an index can serve. */
	const struct term *column = TERM(m, "%%", text, collate_of(text, text));
	const struct term *start = TERM(m, "my_like_start(%)", rest);
	if (my_type_weights(text.type) >= WEIGHTS_TAILORED)
		start = TERM(m, "my_stable_prefix(%,%)", my_type_weights(text.type), start);
	bool pads = collate_by_weights(text.type) && my_type_weights(text.type) & WEIGHTS_PAD;
	return TERM(m, "(% AND %>=%% AND %<%||x'ff')", match, column, start, pads ? "||x'fe'" : "",
		    column, start);
}

const struct term *pattern_regexp(struct emit *m, const struct term *pattern, bool folds)
{
	return emit_follows_quirk(m, NULL) ? TERM(m, "my_icu_pattern(%,%)", pattern, folds)
					   : pattern;
}

/* The first two arguments of a function of regular expressions. */
struct regexp_operands {
	struct typed text, pattern;
	const char *flags; /* to put before the pattern */
	bool folds;
};

/* `how`, which may be NULL, has "m" for lines, "n" for a dot that matches their ends, and "c" and
 * "i" for whether case matters, of which the last one counts. */
static struct regexp_operands search_of(struct emit *m, const struct ast *call,
					const struct ast *how)
{
	static const char *const flags[] = {"", "'(?m)'||", "'(?s)'||", "'(?m)'||'(?s)'||"};
	struct regexp_operands s = {.text = resolve_shown(m, call->first)};
	unsigned modes = 0;

	s.pattern = resolve_shown(m, call->first->next);
	s.folds = collate_folds(s.text, s.pattern);
	if (how && how->kind != AST_TEXT)
		emit_fail(m, 1235, "42000",
			  "This version of drover doesn't yet support 'a match type that is not a "
			  "literal'");
	for (size_t i = 0; how && i < how->text.n && emit_ok(m); i++) {
		uint8_t c = how->text.p[i];
		if (!c || !strchr("cimnu", c))
			emit_fail(m, 1210, "HY000", "Incorrect arguments to %.*s",
				  (int)call->text.n, (const char *)call->text.p);
		s.folds = c == 'i' || (s.folds && c != 'c');
		modes |= c == 'm' ? 1 : c == 'n' ? 2 : 0;
	}
	s.flags = flags[modes];
	return s;
}

/* REGEXP_LIKE(text, pattern[, how]) */
struct typed pattern_regexp_like(struct emit *m, const struct ast *x)
{
	struct regexp_operands s = search_of(m, x, x->first->next->next);

	return VALUE(m, typed_truth(false), "my_regexp(%,%,%)", s.text,
		     pattern_regexp(m, TERM(m, "%%", s.flags, s.pattern), s.folds), s.folds);
}

bool pattern_regexp_with_match_type(struct emit *m, const struct ast *x, struct typed *ret)
{
	bool instr = call_is(x, "REGEXP_INSTR"), substr = call_is(x, "REGEXP_SUBSTR");
	const struct ast *how = instr || substr || call_is(x, "REGEXP_REPLACE") ? x->first : NULL;

	for (int i = substr ? 4 : 5; i > 0 && how; i--)
		how = how->next;
	if (!how || how->next)
		return false;

	struct regexp_operands s = search_of(m, x, how);
	const struct term *pattern =
		TERM(m, "%%(%)", s.flags, s.folds ? "'(?i)'||" : "", s.pattern);
	*ret = VALUE(m, typed_of(instr ? MY_INT : MY_VARCHAR), "my_regexp_%(%,%,%)",
		     instr    ? "instr"
		     : substr ? "substr"
			      : "replace",
		     s.text, pattern_regexp(m, pattern, s.folds),
		     operands_list(m, resolve_each(m, x->first->next->next, how, resolve_shown)));
	if (!instr)
		ret->type.length = PLAN_LENGTH_MAX;
	if (!instr && typed_is_text(s.text)) {
		collate_copy(ret, s.text);
		if (emit_may_correct(m))
			ret->coercion = s.text.coercion;
	}
	return true;
}

/* a -> '$.b', a ->> '$.b' */
static struct typed json_part(struct emit *m, const struct ast *x)
{
	struct typed document = call_json_sure(m, resolve(m, x->first), "d");
	struct typed path = call_json_sure(m, resolve(m, x->first->next), "p");
	struct typed t = VALUE(m, typed_of(MY_JSON), "my_json_extract(%,%)", document, path);

	return x->word == S_ARROW ? t : VALUE(m, typed_of(MY_LONGTEXT), "my_json_unquote(%)", t);
}

/* x MEMBER OF (array) */
static struct typed member(struct emit *m, const struct ast *x)
{
	struct typed t = resolve_json(m, x->first);

	return VALUE(m, typed_truth(false), "my_json_overlaps(%,nullif(my_json_array(%),%))",
		     call_json_sure(m, resolve(m, x->first->next), "d"), t,
		     t.type.base == MY_JSON ? "''" : "'[null]'");
}

/* Does `t` force a match by bytes? A binary string does, unless it is made of literals and `other`
 * is a string whose collation takes precedence, such as a column. */
static bool decides(struct typed t, struct typed other)
{
	return (my_type_binary(t.type) ||
		(typed_is_text(t) && t.type.collation == COLLATION_BINARY)) &&
	       (t.coercion != 4 || !typed_is_text(other) || other.coercion >= 4);
}

/* Makes a character of each byte, so that _ matches one byte. */
static struct typed byte_letters(struct emit *m, struct typed t)
{
	struct typed letters = typed_of(MY_VARCHAR);

	letters.type.collation = COLLATION_BINARY;
	letters.coercion = 0;
	return VALUE(m, letters, "my_decode(%,'latin1')", collate_bytes(m, t));
}

/* LIKE, REGEXP, SOUNDS LIKE */
static struct typed of_strings(struct emit *m, const struct ast *x)
{
	const struct ast *escape = x->first->next->next;
	struct typed text = resolve_shown(m, x->first);
	struct typed pattern = resolve_shown(m, x->first->next);
	struct typed t = typed_truth(text.not_null && pattern.not_null);

	if (collate_charset(text.type) && my_type_binary(pattern.type) &&
	    pattern.coercion > text.coercion)
		pattern = typed_with(collate_text(m), collate_decode(m, pattern, text).term);
	if (x->word == W_SOUNDS)
		return VALUE(m, t, "(my_soundex(%)=my_soundex(%))", text, pattern);
	if (x->word == W_REGEXP) {
		collate_mix(m, text, pattern, "regexp");
		bool folds = collate_folds(text, pattern);
		return VALUE(m, t, "my_regexp(%,%,%)", text, pattern_regexp(m, pattern.term, folds),
			     folds);
	}
	if ((decides(text, pattern) || (pattern.coercion < 4 && decides(pattern, text))) &&
	    !m->function_limit) {
		text = byte_letters(m, text);
		pattern = byte_letters(m, pattern);
	}
	t.not_null &= !escape || escape->kind == AST_TEXT;
	const struct term *rest = escape ? TERM(m, "%,%", pattern, resolve_shown(m, escape))
				  : m->modes & PARSE_NO_BACKSLASH_ESCAPES ? TERM(m, "%,''", pattern)
									  : pattern.term;
	return typed_with(t, like(m, x, text, pattern, rest));
}

struct typed pattern_resolve(struct emit *m, const struct ast *x)
{
	if (x->word == S_ARROW || x->word == S_ARROW_TEXT)
		return json_part(m, x);

	struct typed t = x->word == W_MEMBER ? member(m, x) : of_strings(m, x);
	return VALUE(m, t, x->flags & AST_F_NOT ? "(NOT %)" : "(%)", t);
}
