/* Functions that programs seldom call, and those that drover lacks. */
#include "agent/planner/expr/alike.h"
#include "agent/planner/expr/call/call.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/compare.h"
#include "agent/planner/query/select.h"

/* MySQL evaluates all arguments, for the variables that they assign. */
static struct typed last_value(struct emit *m, const struct ast *x)
{
	struct typed t = resolve_value(m, x->first);
	struct term *before = term_list(m, "");

	for (const struct ast *a = x->first->next; a; a = a->next) {
		term_add(m, before, TERM(m, " WHEN typeof(%)='' THEN NULL", t));
		t = resolve_value(m, a);
	}
	return typed_result(x->first->next ? VALUE(m, t, "CASE% ELSE % END", before, t) : t);
}

/* The expression is evaluated once: nobody is to keep a node busy with it. */
static struct typed benchmark(struct emit *m, const struct ast *x)
{
	return VALUE(m, typed_whole(1, false), "iif(typeof(%)<>'' AND %>=0,0,NULL)",
		     resolve_value(m, x->first->next), resolve_number(m, x->first));
}

/* TO_CHAR(x[, format]) */
static struct typed to_char(struct emit *m, const struct ast *x)
{
	struct typed t = resolve_argument(m, x->first);

	if (typed_is_text(t))
		t.term = TERM(m, "my_as_date(%)", t);
	else if (!my_type_moment(t.type) && t.type.base != MY_UNKNOWN)
		emit_fail(m, 3047, "HY000",
			  "Invalid argument error: data type of first argument must be type "
			  "date/datetime/time or string in function to_char.");
	return VALUE(m, collate_text(m), "my_to_char(%,%)", t,
		     x->first->next ? resolve_shown(m, x->first->next).term
				    : term_word(m, "'YYYY-MM-DD HH24:MI:SS'"));
}

/* SFORMAT(format, x…) formats decimals as doubles, and all non-numeric arguments as strings. */
static struct typed sformat(struct emit *m, const struct ast *x)
{
	struct operands arguments = resolve_each(m, x->first, NULL, resolve_value);
	struct typed all = collate_text(m);

	for (struct typed *t = arguments.of; t < arguments.of + arguments.n; t++) {
		if (t->type.base == MY_DECIMAL || typed_is_double(*t))
			t->term = TERM(m, "my_double(%)", *t);
		else if (typed_is_large(*t))
			*t = convert_to_text(m, *t);
		collate_join(&all, *t);
	}
	all.type.length = PLAN_LENGTH_MAX;
	return VALUE(m, all, "my_sformat(%)", operands_list(m, arguments));
}

/* DECODE_ORACLE(x, a, b, …[, c]) is a CASE for which NULL equals NULL. */
static struct typed decode(struct emit *m, const struct ast *x)
{
	struct typed subject = resolve_raw(m, x->first);
	const struct ast *a = x->first->next;
	struct alike results = {0};

	if (!resolve_repeats(x->first))
		emit_uncovered(m);
	for (; a && a->next; a = a->next->next) {
		struct typed test = compare_pair(m, S_NULL_SAFE, subject, resolve_raw(m, a));
		alike_when(m, &results, test, resolve_value(m, a->next));
	}
	if (a)
		alike_else(m, &results, resolve_value(m, a));

	struct typed t = alike_end(m, &results);
	t.not_null &= a != NULL;
	return VALUE(m, t, "CASE% END", t);
}

bool call_rare(struct emit *m, const struct ast *x, struct typed *ret)
{
	const struct ast *second = x->first ? x->first->next : NULL;

	if (call_is(x, "LAST_VALUE") && x->first) {
		*ret = last_value(m, x);
	} else if (call_is(x, "BENCHMARK") && second && !second->next) {
		*ret = benchmark(m, x);
	} else if (call_is(x, "TO_CHAR") && x->first && !(second && second->next)) {
		*ret = to_char(m, x);
	} else if (call_is(x, "SFORMAT") && x->first) {
		*ret = sformat(m, x);
	} else if (call_is(x, "DECODE_ORACLE") && second && second->next) {
		*ret = decode(m, x);
	} else if (call_is(x, "TO_CHAR SFORMAT DECODE_ORACLE")) {
		call_wrong_count(m, x);
	} else if (call_is(x, "GROUPING") && x->first && m->scope && m->scope->grouped) {
		*ret = rollup_grouping(m, x);
	} else if (call_is(x, "SYS_GUID") && !x->first) {
		*ret = typed_with(typed_of(MY_VARCHAR), term_word(m, "replace(uuid(),'-','')"));
		ret->type.length = 32;
	} else {
		return false;
	}
	return true;
}

bool call_lacks(struct emit *m, const struct ast *x)
{
	static const char names[] =
		"ASTEXT ASWKB ASWKT BINLOG_GTID_POS COLUMN_CHECK COLUMN_CREATE COLUMN_DELETE "
		"COLUMN_EXISTS COLUMN_JSON COLUMN_LIST CONCAT_OPERATOR_ORACLE DECODE "
		"DECODE_HISTOGRAM DES_DECRYPT DES_ENCRYPT ENCODE ENCRYPT EXTRACTVALUE FORMAT_BYTES "
		"FORMAT_PICO_TIME GEOMCOLLECTION GEOMETRYCOLLECTION GEOMFROMTEXT GEOMFROMWKB "
		"JSON_SCHEMA_VALID "
		"JSON_STORAGE_FREE JSON_STORAGE_SIZE LASTVAL LINESTRING LPAD_ORACLE LTRIM_ORACLE "
		"MASTER_GTID_WAIT MASTER_POS_WAIT MULTILINESTRING MULTIPOINT MULTIPOLYGON NEXTVAL "
		"POINT POINTFROMTEXT POLYGON REPLACE_ORACLE ROWNUM RPAD_ORACLE RTRIM_ORACLE SETVAL "
		"SUBSTR_ORACLE TRIM_ORACLE UPDATEXML WEIGHT_STRING";

	if (!call_is(x, names) && !slice_continues_nocase(x->text, "ST_") &&
	    !slice_continues_nocase(x->text, "MBR"))
		return false;
	emit_fail(m, 1235, "42000", "This version of drover doesn't yet support '%.*s()'",
		  (int)(x->text.n < 64 ? x->text.n : 64), (const char *)x->text.p);
	return true;
}
