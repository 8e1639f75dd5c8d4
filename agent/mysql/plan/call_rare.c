/* Functions that programs seldom call, and those that drover lacks: operand.h. */
#include "agent/mysql/plan/operand.h"

#include <strings.h>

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

bool call_rare(struct emit *m, const struct ast *x, struct typed *ret)
{
	const struct ast *second = x->first ? x->first->next : NULL;

	if (call_is(x, "LAST_VALUE") && x->first) {
		*ret = last_value(m, x);
	} else if (call_is(x, "BENCHMARK") && second && !second->next) {
		*ret = benchmark(m, x);
	} else if (call_is(x, "SYS_GUID") && !x->first) {
		emit_put(m, "replace(uuid(),'-','')");
		*ret = typed_of(MY_VARCHAR);
		ret->type.length = 32;
	} else {
		return false;
	}
	return true;
}

static bool begins_with(struct slice name, const char *with)
{
	size_t n = slice_str(with).n;

	return name.n > n && strncasecmp((const char *)name.p, with, n) == 0;
}

bool call_lacks(struct emit *m, const struct ast *x)
{
	static const char names[] =
		"ASTEXT ASWKB ASWKT COLUMN_CHECK COLUMN_CREATE COLUMN_DELETE COLUMN_EXISTS "
		"COLUMN_JSON COLUMN_LIST CRC32C DECODE DECODE_ORACLE DES_DECRYPT DES_ENCRYPT "
		"ENCODE ENCRYPT EXTRACTVALUE GEOMETRYCOLLECTION GEOMFROMTEXT GEOMFROMWKB "
		"LASTVAL LINESTRING MASTER_POS_WAIT MEDIAN MULTILINESTRING MULTIPOINT "
		"MULTIPOLYGON NATURAL_SORT_KEY NEXTVAL OLD_PASSWORD POINT POINTFROMTEXT POLYGON "
		"ROWNUM SETVAL SFORMAT TO_CHAR UPDATEXML WEIGHT_STRING";

	if (!call_is(x, names) && !begins_with(x->text, "ST_") && !begins_with(x->text, "MBR"))
		return false;
	emit_fail(m, 1235, "42000", "This version of drover doesn't yet support '%.*s()'",
		  (int)(x->text.n < 64 ? x->text.n : 64), (const char *)x->text.p);
	return true;
}
