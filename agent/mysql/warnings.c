#include "agent/mysql/warnings.h"

#include "common/err.h"
#include "common/proto/wire.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

void warnings_init(struct warnings *w)
{
	*w = (struct warnings){.n = 0};
	buf_init(&w->kept, WARNINGS_BYTES_MAX);
}

void warnings_done(struct warnings *w)
{
	buf_done(&w->kept);
}

void warnings_clear(struct warnings *w)
{
	buf_clear(&w->kept);
	w->n = w->errors_n = 0;
	w->old = false;
}

/* "… at row 7" counts from the file's first row. */
static struct slice placed(const struct warnings *w, struct slice text, char *ret_room, size_t size)
{
	static const char place[] = " at row ";
	size_t n = sizeof place - 1, head = text.n;
	uint64_t row = 0;

	while (head > 0 && isdigit(text.p[head - 1]))
		head--;
	for (size_t i = head; i < text.n; i++)
		row = row * 10 + text.p[i] - '0';
	if (!w->rows_before || head == text.n || text.n - head > 9 || head < n ||
	    head + 21 > size || memcmp(text.p + head - n, place, n) != 0)
		return text;
	snprintf(ret_room, size, "%.*s%" PRIu64, (int)head, (const char *)text.p,
		 w->rows_before + row);
	return slice_str(ret_room);
}

void warnings_add(struct warnings *w, enum warning_level level, unsigned number, struct slice text)
{
	char room[ERR_TEXT_MAX];

	text = placed(w, text, room, sizeof room);
	if (w->old)
		warnings_clear(w);
	w->n++;
	w->errors_n += level == WARNING_ERROR;
	if (w->n > WARNINGS_MAX || w->kept.len + text.n + 16 > WARNINGS_BYTES_MAX)
		return;
	wire_u8(&w->kept, (uint8_t)level);
	wire_u16(&w->kept, (uint16_t)number);
	wire_bytes(&w->kept, text);
}

void warnings_take(struct warnings *w, const struct sql_effects *x)
{
	uint32_t taken = 0;

	for (struct rd list = rd_of(x->warnings); rd_left(&list) > 0 && rd_ok(&list); taken++) {
		uint8_t level = rd_u8(&list);
		uint16_t number = rd_u16(&list);
		struct slice text = rd_bytes(&list);
		if (rd_ok(&list) && level <= WARNING_ERROR)
			warnings_add(w, level, number, text);
	}
	w->n += x->warnings_n > taken ? x->warnings_n - taken : 0;
}

bool warnings_first(const struct warnings *w, unsigned *ret_number, struct slice *ret_text)
{
	struct rd r = rd_of(buf_slice(&w->kept));

	while (rd_left(&r) > 0) {
		uint8_t level = rd_u8(&r);
		*ret_number = rd_u16(&r);
		*ret_text = rd_bytes(&r);
		if (level != WARNING_NOTE)
			return true;
	}
	return false;
}

/* Functions tell their warnings by number only. */
const char *warnings_state_of(unsigned number)
{
	static const struct {
		unsigned number;
		char state[6];
	} states[] = {{1048, "23000"}, {1050, "42S01"}, {1051, "42S02"}, {1054, "42S22"},
		      {1060, "42S21"}, {1061, "42000"}, {1062, "23000"}, {1091, "42000"},
		      {1146, "42S02"}, {1264, "22003"}, {1265, "01000"}, {1292, "22007"},
		      {1304, "42000"}, {1305, "42000"}, {1329, "02000"}, {1365, "22012"},
		      {1366, "22007"}, {1452, "23000"}, {1642, "01000"}, {4025, "23000"}};

	for (size_t i = 0; i < sizeof states / sizeof states[0]; i++)
		if (states[i].number == number)
			return states[i].state;
	return "HY000";
}

bool warnings_at(const struct warnings *w, uint64_t place, unsigned *ret_number,
		 const char **ret_state, struct slice *ret_text)
{
	struct rd r = rd_of(buf_slice(&w->kept));

	while (rd_left(&r) > 0) {
		uint8_t level = rd_u8(&r);
		uint16_t number = rd_u16(&r);
		struct slice text = rd_bytes(&r);
		if (place-- > 0)
			continue;
		*ret_number = number;
		*ret_state = level == WARNING_ERROR ? w->error_state : warnings_state_of(number);
		*ret_text = text;
		return true;
	}
	return false;
}

void warnings_select(const struct warnings *w, bool only_errors, uint64_t offset, uint64_t limit,
		     struct buf *ret_sql)
{
	static const char *const levels[] = {"Note", "Warning", "Error"};
	struct rd r = rd_of(buf_slice(&w->kept));
	const char *between = "";
	uint64_t at = 0;

	buf_printf(ret_sql, "SELECT column1 AS Level,column2 AS Code,column3 AS Message FROM "
			    "(VALUES ");
	while (rd_left(&r) > 0) {
		uint8_t level = rd_u8(&r);
		uint16_t number = rd_u16(&r);
		struct slice text = rd_bytes(&r);
		if ((only_errors && level != WARNING_ERROR) || at++ < offset || at - offset > limit)
			continue;
		buf_printf(ret_sql, "%s('%s',%u,", between, levels[level], number);
		buf_put_quoted(ret_sql, '\'', text);
		buf_append(ret_sql, ")", 1);
		between = ",";
	}
	buf_printf(ret_sql, "%s", between[0] ? ")" : "('',0,'')) WHERE 0");
}
