#include "agent/planner/expr/pattern.h"

#include "agent/planner/expr/call.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/parse/parse.h"
#include "agent/planner/query/range.h"
#include "agent/planner/query/spelling.h"

#include <stdio.h>
#include <string.h>

/* The pattern for SQLite's GLOB, which tells letters' case apart and uses indexes. */
static void glob(struct emit *m, struct slice pattern)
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
	emit_text(m, buf_slice(&b));
	buf_done(&b);
}

/* A column and a literal: SQLite's own operators. They use the column's index if the pattern begins
 * with letters. */
static bool plain_like(struct emit *m, const struct ast *x)
{
	struct slice pattern = x->first->next->text;
	size_t at = m->out->len;

	if (x->first->kind != AST_COLUMN || x->first->next->kind != AST_TEXT ||
	    x->first->next->next || m->modes & PARSE_NO_BACKSLASH_ESCAPES)
		return false;
	struct typed t = operand_raw(m, x->first), with = collate_text(m);
	if (!t.plain || !typed_is_text(t) || !t.type.legacy || collate_folds(t, with)) {
		buf_cut(m->out, at);
		return false;
	}
	emit_put(m, " GLOB ");
	glob(m, pattern);
	return true;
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

	return spelling_is_condition(m) && (!pattern->next || pattern->next->kind == AST_TEXT) &&
	       is_fixed(pattern) && start &&
	       (start->kind != AST_TEXT || (start->text.n && !strchr("%_", *start->text.p)));
}

/* A condition that holds for all strings that match, and that an index can serve. */
static void put_bound(struct emit *m, const struct ast *x, struct typed column, bool upper)
{
	const struct ast *pattern = x->first->next;
	bool pads = collate_by_weights(column.type) && my_type_weights(column.type) & WEIGHTS_PAD;

	emit_put(m, " AND ");
	operand_raw(m, x->first);
	emit_printf(m, "%s%smy_like_start(", collate_of(column, column), upper ? "<" : ">=");
	for (; pattern; pattern = pattern->next) {
		emit_shown(m, pattern);
		emit_put(m, pattern->next ? "," : ")");
	}
	emit_put(m, upper ? "||x'ff'" : pads ? "||x'fe'" : "");
}

static void like(struct emit *m, const struct ast *x)
{
	const struct ast *pattern = x->first->next;

	if (plain_like(m, x) || range_like(m, x))
		return;
	size_t at = m->out->len;
	struct typed text = emit_shown(m, x->first);
	emit_put(m, ",");
	struct typed t = emit_shown(m, pattern);
	if (pattern->next) {
		emit_put(m, ",");
		emit_shown(m, pattern->next);
	}
	collate_mix(m, text, t, "like");
	struct my_type by = collate_chosen(text, t);
	char before[32];
	snprintf(before, sizeof before, "my_like_by(%d,", my_type_weights(by));
	emit_wrap(m, at,
		  collate_by_weights(by)   ? before
		  : collate_folds(text, t) ? "my_like_ci("
					   : "my_like(",
		  ")");
	if (my_type_weights(text.type) && typed_is_kept(text) && collate_is_of(text, t) &&
	    has_prefix(m, pattern)) {
		put_bound(m, x, text, false);
		put_bound(m, x, text, true);
		emit_wrap(m, at, "(", ")");
	}
}

static void regexp(struct emit *m, const struct ast *x)
{
	emit_put(m, "my_regexp(");
	struct typed text = emit_shown(m, x->first);
	emit_put(m, ",");
	struct typed pattern = emit_shown(m, x->first->next);
	collate_mix(m, text, pattern, "regexp");
	emit_put(m, collate_folds(text, pattern) ? ",1)" : ",0)");
}

/* Writes a text and the pattern behind it, in the way that `how` (or NULL) tells: "m" for lines,
 * "n" for a dot that takes their ends, "c" and "i" for whether case matters, of which the last one
 * counts. Returns the text's type. */
static struct typed put_pair(struct emit *m, const struct ast *call, const struct ast *how,
			     bool *ret_folds)
{
	bool told = false, folds = false, lines = false, all = false;

	if (how && how->kind != AST_TEXT)
		emit_fail(m, 1235, "42000",
			  "This version of drover doesn't yet support 'a match type that is not a "
			  "literal'");
	for (size_t i = 0; how && i < how->text.n; i++) {
		uint8_t c = how->text.p[i];
		if (!c || !strchr("cimnu", c))
			emit_fail(m, 1210, "HY000", "Incorrect arguments to %.*s",
				  (int)call->text.n, (const char *)call->text.p);
		told = told || c == 'c' || c == 'i';
		folds = c == 'i' || (folds && c != 'c');
		lines = lines || c == 'm';
		all = all || c == 'n';
	}
	struct typed text = emit_shown(m, call->first);
	emit_put(m, lines ? ",'(?m)'||" : ",");
	emit_put(m, all ? "'(?s)'||" : "");
	size_t at = m->out->len;
	struct typed pattern = emit_shown(m, call->first->next);
	folds = told ? folds : collate_folds(text, pattern);
	if (ret_folds)
		*ret_folds = folds;
	else
		emit_wrap(m, at, folds ? "'(?i)'||(" : "(", ")");
	return text;
}

/* REGEXP_LIKE(text, pattern[, how]) */
struct typed pattern_regexp_like(struct emit *m, const struct ast *x)
{
	bool folds;

	emit_put(m, "my_regexp(");
	put_pair(m, x, x->first->next->next, &folds);
	emit_put(m, folds ? ",1)" : ",0)");
	return typed_truth();
}

bool pattern_regexp_told(struct emit *m, const struct ast *x, struct typed *ret)
{
	bool instr = call_is(x, "REGEXP_INSTR"), substr = call_is(x, "REGEXP_SUBSTR");
	const struct ast *how = instr || substr || call_is(x, "REGEXP_REPLACE") ? x->first : NULL;

	for (int i = substr ? 4 : 5; i > 0 && how; i--)
		how = how->next;
	if (!how || how->next)
		return false;
	emit_printf(m, "my_regexp_%s(", instr ? "instr" : substr ? "substr" : "replace");
	struct typed text = put_pair(m, x, how, NULL);
	for (const struct ast *a = x->first->next->next; a != how; a = a->next) {
		emit_put(m, ",");
		emit_shown(m, a);
	}
	emit_put(m, ")");
	*ret = typed_of(instr ? MY_INT : MY_VARCHAR);
	if (!instr)
		ret->type.length = PLAN_LENGTH_MAX;
	if (!instr && typed_is_text(text))
		collate_copy(ret, text);
	return true;
}

static void sounds(struct emit *m, const struct ast *x)
{
	emit_put(m, "(my_soundex(");
	emit_shown(m, x->first);
	emit_put(m, ")=my_soundex(");
	emit_shown(m, x->first->next);
	emit_put(m, "))");
}

/* a -> '$.b', a ->> '$.b' */
static struct typed json_part(struct emit *m, const struct ast *x)
{
	bool text = x->word == S_ARROW_TEXT;

	emit_put(m, text ? "my_json_unquote(my_json_extract(" : "my_json_extract(");
	operand_write(m, x->first);
	emit_put(m, ",");
	operand_write(m, x->first->next);
	emit_put(m, text ? "))" : ")");
	return typed_of(text ? MY_LONGTEXT : MY_JSON);
}

/* x MEMBER OF (array) */
static void member(struct emit *m, const struct ast *x)
{
	emit_put(m, "my_json_overlaps(");
	operand_write(m, x->first->next);
	emit_put(m, ",nullif(my_json_array(");
	struct typed t = call_put_json(m, x->first);
	emit_put(m, t.type.base == MY_JSON ? "),''))" : "),'[null]'))");
}

struct typed pattern_write(struct emit *m, const struct ast *x)
{
	if (x->word == S_ARROW || x->word == S_ARROW_TEXT)
		return json_part(m, x);
	emit_put(m, x->flags & AST_F_NOT ? "(NOT " : "(");
	if (x->word == W_LIKE)
		like(m, x);
	else if (x->word == W_REGEXP)
		regexp(m, x);
	else if (x->word == W_SOUNDS)
		sounds(m, x);
	else
		member(m, x);
	emit_put(m, ")");
	return typed_truth();
}
