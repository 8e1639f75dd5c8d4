/* How long a function's text may be, and whether it is bytes. Clients size their buffers
 * and choose their types by it, and CREATE TABLE … SELECT its columns. */
#include "agent/planner/expr/call/call.h"
#include "common/mysql/number.h"

#define LITERAL 4 /* its COERCIBILITY() */

/* The value of the argument at `place` (from 0) if it is a small integer; else PLAN_LENGTH_MAX. */
static uint64_t count_at(const struct ast *call, unsigned place)
{
	const struct ast *n = call->first;

	for (; n && place > 0; place--)
		n = n->next;
	return n && n->kind == AST_INTEGER && n->text.n < 8 ? (uint64_t)number_read_int(n->text)
							    : PLAN_LENGTH_MAX;
}

/* Of a call's arguments, as strings. */
struct call_lengths {
	uint32_t of[4], n;
	uint64_t sum;
	/* The highest collation precedence among the binary arguments, and among the text
	 * arguments: 1 for a literal, more for lower coercibility; 0: there is no such argument. */
	uint8_t bytes, letters;
};

static void add(struct call_lengths *l, struct typed t)
{
	uint32_t n = t.type.base == MY_UNKNOWN ? PLAN_LENGTH_MAX : typed_length(t);
	uint8_t firm = (uint8_t)(1 + (t.coercion < LITERAL ? LITERAL - t.coercion : 0));

	if (l->n < sizeof l->of / sizeof l->of[0])
		l->of[l->n] = n;
	l->n++;
	l->sum += n;
	if (my_type_binary(t.type) || (typed_is_text(t) && t.type.collation == COLLATION_BINARY))
		l->bytes = firm > l->bytes ? firm : l->bytes;
	else if (typed_is_text(t) || t.type.base == MY_UNKNOWN)
		l->letters = firm > l->letters ? firm : l->letters;
}

static uint64_t length_of(const struct ast *x, const struct call_lengths *l, uint64_t usual)
{
	uint64_t first = l->of[0];

	if (x->kind == AST_OP || call_is(x, "CONCAT"))
		return l->sum;
	if (call_is(x, "CONCAT_WS"))
		return l->sum - first + first * (l->n - 2);
	if (call_is(x, "UPPER UCASE LOWER LCASE REVERSE TRIM LTRIM RTRIM SUBSTRING_INDEX "
		       "REGEXP_SUBSTR"))
		return first;
	if (call_is(x, "LEFT RIGHT"))
		return count_at(x, 1) < first ? count_at(x, 1) : first;
	if (call_is(x, "SUBSTRING SUBSTR MID"))
		return count_at(x, 2) < first ? count_at(x, 2) : first;
	if (call_is(x, "SPACE"))
		return count_at(x, 0);
	if (call_is(x, "LPAD RPAD"))
		return count_at(x, 1);
	if (call_is(x, "REPEAT"))
		return first * count_at(x, 1);
	if (call_is(x, "REPLACE") && l->n > 3)
		return PLAN_LENGTH_MAX;
	if (call_is(x, "REPLACE") && l->of[1] > 0)
		return l->of[2] > l->of[1] ? first + first / l->of[1] * (l->of[2] - l->of[1])
					   : first;
	if (call_is(x, "INSERT"))
		return first + l->of[3];
	if (call_is(x, "QUOTE"))
		return first ? 2 * first + 2 : sizeof "NULL" - 1;
	if (call_is(x, "MD5 SHA SHA1 UUID"))
		return call_is(x, "MD5") ? 32 : call_is(x, "UUID") ? 36 : 40;
	if (call_is(x, "REGEXP_REPLACE UNCOMPRESS"))
		return PLAN_LENGTH_MAX;
	/* Any other function expands a character to at most eight, as HEX does. */
	return 8 * l->sum > usual && !call_is(x, "SHA2 PASSWORD") ? 8 * l->sum : usual;
}

/* Is the result made of its arguments' own characters? */
static bool passes_on(const struct ast *x)
{
	return x->kind == AST_OP ||
	       call_is(x, "CONCAT CONCAT_WS LEFT RIGHT SUBSTRING SUBSTR MID SUBSTRING_INDEX TRIM "
			  "LTRIM RTRIM REPLACE INSERT REPEAT LPAD RPAD UPPER UCASE LOWER LCASE "
			  "REVERSE QUOTE ELT MAKE_SET EXPORT_SET REGEXP_SUBSTR REGEXP_REPLACE");
}

static struct call_lengths measure(struct operands arguments)
{
	struct call_lengths l = {.n = 0};

	for (uint32_t i = 0; i < arguments.n; i++)
		add(&l, arguments.of[i]);
	return l;
}

bool call_makes_bytes(const struct ast *x, struct operands arguments)
{
	struct call_lengths l = measure(arguments);

	return l.bytes && l.bytes >= l.letters && passes_on(x);
}

struct typed call_length(struct emit *m, const struct ast *x, struct operands arguments,
			 struct typed t)
{
	if (t.type.base != MY_VARCHAR && t.type.base != MY_VARBINARY)
		return t;

	struct call_lengths l = measure(arguments);
	uint64_t n = length_of(x, &l, t.type.length);
	t.type.length = (uint32_t)(n < PLAN_LENGTH_MAX ? n : PLAN_LENGTH_MAX);
	if (!l.bytes || !call_makes_bytes(x, arguments))
		return t;

	t.type.base = MY_VARBINARY;
	t.type.collation = COLLATION_BINARY;
	t.coercion = (uint8_t)(LITERAL + 1 - l.bytes);
	/* CONCAT('a', CHAR(10)) stays TEXT: SQLite-dialect tables would store a blob
	 * unconverted. */
	if (t.coercion < LITERAL || !(l.letters || m->older || emit_is_legacy(m)))
		t.term = TERM(m, "CAST(% AS BLOB)", t);
	return t;
}
