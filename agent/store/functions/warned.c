#include "agent/store/functions/warned.h"

#include "agent/store/functions/functions.h"
#include "common/mysql/condition.h"
#include "common/proto/wire.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* enum warning_level of agent/mysql/warnings.h */
#define LEVEL_NOTE 0
#define LEVEL_WARNING 1

static thread_local struct {
	uint32_t n;
	bool muted;
	size_t bytes_n;
	int64_t tally[3];
	uint8_t bytes[WARNED_BYTES_MAX];
} recorded;

void warned_forget(void)
{
	recorded.n = 0;
	recorded.bytes_n = 0;
}

struct warned_mark warned_mark(void)
{
	return (struct warned_mark){recorded.n, recorded.bytes_n};
}

void warned_cut(struct warned_mark mark)
{
	recorded.n = mark.n;
	recorded.bytes_n = mark.bytes_n;
}

uint32_t warned_list(struct warned_mark mark, struct slice *ret_list)
{
	*ret_list = slice_of(recorded.bytes + mark.bytes_n,
			     recorded.bytes_n > mark.bytes_n ? recorded.bytes_n - mark.bytes_n : 0);
	return recorded.n > mark.n ? recorded.n - mark.n : 0;
}

bool warned_since(struct warned_mark mark, struct err *ret)
{
	struct slice list;

	warned_list(mark, &list);
	for (struct rd r = rd_of(list); rd_ok(&r) && rd_left(&r);) {
		unsigned level = rd_u8(&r), number = rd_u16(&r);
		struct slice text = rd_bytes(&r);
		if (level == LEVEL_WARNING)
			return my_refuse(ret, number, "01000", "%.*s", (int)text.n,
					 (const char *)text.p);
	}
	return false;
}

void warned_mute(bool muted)
{
	recorded.muted = muted;
}

bool warned_is_muted(void)
{
	return recorded.muted;
}

static void add(uint8_t level, unsigned number, const char *fmt, va_list ap)
{
	char text[ERR_TEXT_MAX];
	struct buf b;

	if (recorded.muted || ++recorded.n > WARNED_MAX)
		return;
	vsnprintf(text, sizeof text, fmt, ap);
	buf_init(&b, 2 * sizeof text);
	wire_u8(&b, level);
	wire_u16(&b, (uint16_t)number);
	wire_str(&b, text);
	if (buf_ok(&b) && b.len <= sizeof recorded.bytes - recorded.bytes_n) {
		memcpy(recorded.bytes + recorded.bytes_n, b.data, b.len);
		recorded.bytes_n += b.len;
	}
	buf_done(&b);
}

void warned_add(unsigned number, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	add(LEVEL_WARNING, number, fmt, ap);
	va_end(ap);
}

void warned_note(unsigned number, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	add(LEVEL_NOTE, number, fmt, ap);
	va_end(ap);
}

/* my_warned(…): the arguments are ignored */
static void warned(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct buf b;

	(void)n;
	(void)values;
	if (!recorded.n)
		return;
	buf_init(&b, sizeof recorded.bytes + sizeof recorded.n);
	wire_u32(&b, recorded.n);
	buf_append(&b, recorded.bytes, recorded.bytes_n);
	sqlite3_result_blob64(c, b.data, buf_ok(&b) ? b.len : 0, SQLITE_TRANSIENT);
	buf_done(&b);
	warned_forget();
}

void warned_tally(int64_t inserted, int64_t changed, int64_t same)
{
	recorded.tally[0] = inserted;
	recorded.tally[1] = changed;
	recorded.tally[2] = same;
}

static void tally(sqlite3_context *c, int n, sqlite3_value **values)
{
	(void)n;
	sqlite3_result_int64(c, recorded.tally[(uint64_t)sqlite3_value_int64(values[0]) % 3]);
}

const struct function_row warned_functions[] = {
	{"my_warned", -1, warned, NULL, true}, {"my_tally", 1, tally, NULL, true}, {0}};
