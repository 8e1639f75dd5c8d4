/* Functions that programs seldom call, and those that drover lacks. */
#include "agent/planner/expr/alike.h"
#include "agent/planner/expr/call.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/compare.h"
#include "agent/planner/query/select.h"

#define HEIGHT_MAX 4 /* of what may be written several times */

/* MySQL evaluates all arguments, for the variables that they assign. */
static struct typed last_value(struct emit *m, const struct ast *x)
{
	const struct ast *a = x->first;
	unsigned n = 0;

	for (; a->next; a = a->next, n++) {
		emit_put(m, "iif(typeof(");
		emit_value(m, a);
		emit_put(m, ")='',NULL,");
	}
	struct typed t = emit_value(m, a);
	while (n-- > 0)
		emit_put(m, ")");
	return typed_result(t);
}

/* The expression is evaluated once: nobody is to keep a node busy with it. */
static struct typed benchmark(struct emit *m, const struct ast *x)
{
	emit_put(m, "iif(typeof(");
	emit_value(m, x->first->next);
	emit_put(m, ")<>'' AND ");
	call_put_number(m, x->first);
	emit_put(m, ">=0,0,NULL)");
	return typed_whole(1, false);
}

/* TO_CHAR(x[, format]) */
static struct typed to_char(struct emit *m, const struct ast *x)
{
	size_t at = m->out->len;
	struct typed t = call_put_value(m, x->first);

	if (typed_is_text(t))
		emit_wrap(m, at, "my_as_date(", ")");
	else if (!my_type_moment(t.type) && t.type.base != MY_UNKNOWN)
		emit_fail(m, 3047, "HY000",
			  "Invalid argument error: data type of first argument must be type "
			  "date/datetime/time or string in function to_char.");
	emit_wrap(m, at, "my_to_char(", ",");
	if (x->first->next)
		emit_shown(m, x->first->next);
	else
		emit_put(m, "'YYYY-MM-DD HH24:MI:SS'");
	emit_put(m, ")");
	return collate_text(m);
}

/* SFORMAT(format, x…): decimals are doubles to it, and all that is no number a text. */
static struct typed sformat(struct emit *m, const struct ast *x)
{
	struct typed all = collate_text(m);

	emit_put(m, "my_sformat(");
	for (const struct ast *a = x->first; a; a = a->next) {
		size_t at = m->out->len;
		struct typed t = emit_value(m, a);
		if (t.type.base == MY_DECIMAL || typed_is_double(t))
			emit_wrap(m, at, "my_double(", ")");
		else if (typed_is_large(t))
			typed_as_text(m, at, &t);
		collate_join(&all, t);
		emit_put(m, a->next ? "," : ")");
	}
	all.type.length = PLAN_LENGTH_MAX;
	return all;
}

/* DECODE_ORACLE(x, a, b, …[, c]) is a CASE for which NULL equals NULL. */
static struct typed decode(struct emit *m, const struct ast *x)
{
	struct alike values = {0};
	bool otherwise = false;

	if (x->first->height > HEIGHT_MAX)
		emit_uncovered(m);
	emit_put(m, "CASE");
	for (const struct ast *a = x->first->next; a; a = a->next) {
		otherwise = !a->next;
		emit_put(m, otherwise ? " ELSE " : " WHEN ");
		if (!otherwise) {
			compare_pair(m, S_NULL_SAFE, x->first, a);
			emit_put(m, " THEN ");
			a = a->next;
		}
		size_t at = m->out->len;
		struct typed t = emit_value(m, a);
		alike_add(m, &values, at, t);
	}
	emit_put(m, " END");
	struct typed all = alike_end(m, &values);
	all.not_null &= otherwise;
	return all;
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
		emit_put(m, "replace(uuid(),'-','')");
		*ret = typed_of(MY_VARCHAR);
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
		"FORMAT_PICO_TIME GEOMETRYCOLLECTION GEOMFROMTEXT GEOMFROMWKB JSON_SCHEMA_VALID "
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
