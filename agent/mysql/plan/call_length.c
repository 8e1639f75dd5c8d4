/* How long a function's text may be: operand.h. Clients size their buffers by it, and
 * CREATE TABLE … SELECT its columns. */
#include "agent/mysql/plan/operand.h"

#include "common/mysql/number.h"

/* The count that is the second argument. */
static uint64_t second_count(const struct ast *call)
{
	const struct ast *n = call->first->next;

	return n && n->kind == AST_INTEGER && n->text.n < 8 ? (uint64_t)number_read_int(n->text)
							    : CALL_LENGTH_MAX;
}

void call_length_add(struct call_lengths *l, struct typed t)
{
	uint32_t n = t.type.base == MY_UNKNOWN ? CALL_LENGTH_MAX : typed_length(t);

	if (l->n < sizeof l->of / sizeof l->of[0])
		l->of[l->n] = n;
	l->n++;
	l->sum += n;
}

static uint64_t length_of(const struct ast *x, const struct call_lengths *l, uint64_t usual)
{
	uint64_t first = l->of[0];

	if (call_is(x, "CONCAT"))
		return l->sum;
	if (call_is(x, "CONCAT_WS"))
		return l->sum - first + first * (l->n - 2);
	if (call_is(x, "UPPER UCASE LOWER LCASE REVERSE LTRIM RTRIM SUBSTRING_INDEX"))
		return first;
	if (call_is(x, "LEFT RIGHT"))
		return second_count(x) < first ? second_count(x) : first;
	if (call_is(x, "LPAD RPAD"))
		return second_count(x);
	if (call_is(x, "REPEAT"))
		return first * second_count(x);
	if (call_is(x, "REPLACE") && l->of[1] > 0)
		return l->of[2] > l->of[1] ? first + first / l->of[1] * (l->of[2] - l->of[1])
					   : first;
	if (call_is(x, "INSERT"))
		return first + l->of[3];
	if (call_is(x, "QUOTE"))
		return 2 * first + 2;
	if (call_is(x, "MD5 SHA SHA1 UUID"))
		return call_is(x, "MD5") ? 32 : call_is(x, "UUID") ? 36 : 40;
	if (call_is(x, "REGEXP_REPLACE SPACE UNCOMPRESS"))
		return CALL_LENGTH_MAX;
	/* No other makes more than eight characters of one: HEX does. */
	return 8 * l->sum > usual && !call_is(x, "SHA2 PASSWORD") ? 8 * l->sum : usual;
}

void call_length(const struct ast *x, const struct call_lengths *l, struct typed *result)
{
	if (result->type.base != MY_VARCHAR && result->type.base != MY_VARBINARY)
		return;
	uint64_t n = length_of(x, l, result->type.length);
	result->type.length = (uint32_t)(n < CALL_LENGTH_MAX ? n : CALL_LENGTH_MAX);
}
