#include "agent/http/answer.h"

#include "common/json.h"
#include "common/mysql/readable.h"

#include <ctype.h>
#include <inttypes.h>
#include <math.h>
#include <string.h>
#include <strings.h>

/* --- types --- */

enum shape { SHAPE_LONG, SHAPE_SHORT, SHAPE_BOOLEAN, SHAPE_REAL };

struct type {
	const char *name;
	enum shape shape; /* for integers */
};

/* The first word of the declared type. SQLite keeps whatever type text was written. */
static struct type type_of(struct slice declared, const struct value *first)
{
	static const struct {
		const char *word;
		struct type type;
	} words[] = {
		{"INTEGER", {"BigInt", SHAPE_LONG}},	  {"BIGINT", {"BigInt", SHAPE_LONG}},
		{"INT8", {"BigInt", SHAPE_LONG}},	  {"INT", {"Int", SHAPE_SHORT}},
		{"MEDIUMINT", {"Int", SHAPE_SHORT}},	  {"INT4", {"Int", SHAPE_SHORT}},
		{"SMALLINT", {"SmallInt", SHAPE_SHORT}},  {"TINYINT", {"SmallInt", SHAPE_SHORT}},
		{"INT2", {"SmallInt", SHAPE_SHORT}},	  {"BOOLEAN", {"Boolean", SHAPE_BOOLEAN}},
		{"BOOL", {"Boolean", SHAPE_BOOLEAN}},	  {"REAL", {"Double", SHAPE_REAL}},
		{"DOUBLE", {"Double", SHAPE_REAL}},	  {"FLOAT", {"Double", SHAPE_REAL}},
		{"DECIMAL", {"Decimal", SHAPE_LONG}},	  {"NUMERIC", {"Decimal", SHAPE_LONG}},
		{"BLOB", {"Bytes", SHAPE_LONG}},	  {"DATE", {"Date", SHAPE_LONG}},
		{"TIME", {"Time", SHAPE_LONG}},		  {"DATETIME", {"Timestamp", SHAPE_LONG}},
		{"TIMESTAMP", {"Timestamp", SHAPE_LONG}}, {"JSON", {"Json", SHAPE_LONG}},
		{"UUID", {"Uuid", SHAPE_LONG}},
	};
	static const char *const of_value[] = {[VALUE_NULL] = "Text",
					       [VALUE_INT] = "BigInt",
					       [VALUE_REAL] = "Double",
					       [VALUE_TEXT] = "Text",
					       [VALUE_BLOB] = "Bytes"};
	size_t n = 0;

	while (n < declared.n && (isalnum(declared.p[n]) || declared.p[n] == '_'))
		n++;
	for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
		if (n == strlen(words[i].word) &&
		    strncasecmp((const char *)declared.p, words[i].word, n) == 0)
			return words[i].type;
	}
	return (struct type){n ? "Text" : of_value[first->type], SHAPE_LONG};
}

static void put_value(struct buf *b, const struct value *v, enum shape shape)
{
	char real[40];

	switch (v->type) {
	case VALUE_NULL:
		buf_append(b, "null", 4);
		break;
	case VALUE_INT:
		if (shape == SHAPE_BOOLEAN && (v->i == 0 || v->i == 1))
			buf_printf(b, "%s", v->i ? "true" : "false");
		else if (shape == SHAPE_SHORT && v->i >= INT32_MIN && v->i <= INT32_MAX)
			buf_printf(b, "%" PRId64, v->i);
		else if (shape == SHAPE_REAL)
			buf_printf(b, "%" PRId64 ".0", v->i);
		else
			buf_printf(b, "\"%" PRId64 "\"", v->i);
		break;
	case VALUE_REAL:
		value_real_text(v->r, real, sizeof real);
		if (isfinite(v->r))
			buf_printf(b, "%s", real);
		else
			buf_printf(b, "\"%s\"", v->r > 0 ? "Infinity" : "-Infinity");
		break;
	case VALUE_TEXT:
		json_put_text(b, v->s);
		break;
	case VALUE_BLOB:
		buf_append(b, "{\"hex\":\"", 8);
		buf_put_hex(b, v->s);
		buf_append(b, "\"}", 2);
		break;
	}
}

#define COLUMNS_KNOWN \
	256 /* the types of columns beyond this number are looked up again for each value */

static void put_schema(struct buf *b, const struct sql_result *r)
{
	struct rd names = r->names, values = r->values;

	buf_printf(b, "{\"schema\":[");
	for (uint32_t i = 0; i < r->columns_n; i++) {
		struct slice name = rd_bytes(&names), declared = rd_bytes(&names);
		struct value first = r->rows_n ? value_get(&values) : value_null();
		buf_printf(b, "%s{\"name\":", i ? "," : "");
		json_put_text(b, name);
		buf_printf(b, ",\"data_type\":\"%s\",\"index\":%u}", type_of(declared, &first).name,
			   i);
	}
	buf_printf(b, "]");
}

/* An array for each row. */
static void put_arrays(struct buf *b, const struct sql_result *r, char between)
{
	struct rd names = r->names, values = r->values;
	enum shape shapes[COLUMNS_KNOWN];
	char room[DECIMAL_TEXT_MAX];

	for (uint32_t i = 0; i < r->columns_n && i < COLUMNS_KNOWN; i++) {
		rd_bytes(&names);
		shapes[i] = type_of(rd_bytes(&names), &(struct value){.type = VALUE_NULL}).shape;
	}
	for (uint64_t row = 0; row < r->rows_n && rd_ok(&values); row++) {
		if (row)
			buf_append(b, &between, 1);
		buf_append(b, "[", 1);
		names = r->names;
		for (uint32_t i = 0; i < r->columns_n; i++) {
			rd_bytes(&names);
			struct value v =
				readable_number(rd_bytes(&names), value_get(&values), room);
			if (i)
				buf_append(b, ",", 1);
			put_value(b, &v, i < COLUMNS_KNOWN ? shapes[i] : SHAPE_LONG);
		}
		buf_append(b, "]", 1);
	}
}

static void put_rows(struct buf *b, const struct sql_result *r)
{
	put_schema(b, r);
	if (r->rows_n) {
		buf_put_text(b, ",\"rows\":[");
		put_arrays(b, r, ',');
	}
	buf_printf(b, "%s,\"row_count\":%" PRIu64 "%s}", r->rows_n ? "]" : "", r->rows_n,
		   r->truncated ? ",\"truncated\":true" : "");
}

void http_answer_lines(struct buf *b, const struct sql_result *r, bool first)
{
	if (first) {
		put_schema(b, r);
		buf_put_text(b, "}\n");
	}
	put_arrays(b, r, '\n');
	if (r->rows_n)
		buf_put_text(b, "\n");
}

static void put_done(struct buf *b, const struct sql_result *r, const struct http_statement *s)
{
	static const char *const changes[] = {"INSERT", "UPDATE", "DELETE", "REPLACE"};

	for (size_t i = 0; i < sizeof changes / sizeof changes[0]; i++) {
		if (!s || strcmp(s->verb, changes[i]) == 0) {
			buf_put_text(b, "{\"row_count\":");
			buf_put_number(b, (uint64_t)r->changes);
			buf_put_text(b, "}");
			return;
		}
	}
	buf_printf(b, "{\"row_count\":0,\"message\":\"%s%s%s done\"}", s->verb,
		   s->object[0] && s->writes ? " " : "", s->writes ? s->object : "");
}

bool http_answer_results(struct buf *b, const struct sql_answer *a,
			 const struct http_statement *statements, uint32_t n)
{
	struct sql_result_cursor cursor;
	struct sql_result r;
	uint32_t at = 0;
	int more;

	sql_result_cursor_init(&cursor, a);
	while ((more = sql_result_next(&cursor, &r)) == 1) {
		if (b->len)
			buf_append(b, ",", 1);
		if (r.kind == SQL_ROWS)
			put_rows(b, &r);
		else
			put_done(b, &r, at < n ? &statements[at] : NULL);
		at++;
	}
	return more == 0;
}

unsigned http_answer_code(int err, const char **ret_code)
{
	static const struct {
		int err;
		unsigned status;
		const char *code;
	} codes[] = {
		{ERR_SQL, 400, "INVALID_SQL"},
		{ERR_INVALID, 400, "INVALID_REQUEST"},
		{ERR_UNSUPPORTED, 400, "NOT_SUPPORTED"},
		{ERR_PROTOCOL, 400, "INVALID_REQUEST"},
		{ERR_REFUSED, 403, "REFUSED"},
		{ERR_AUTH, 403, "PERMISSION_DENIED"},
		{ERR_NOT_FOUND, 404, "NOT_FOUND"},
		{ERR_EXISTS, 409, "ALREADY_EXISTS"},
		{ERR_CONFLICT, 409, "CONFLICT"},
		{ERR_LOCKED, 409, "CONFLICT"},
		{ERR_OUTDATED, 409, "CONFLICT"},
		{ERR_LIMIT, 413, "LIMIT_EXCEEDED"},
		{ERR_BUSY, 429, "TOO_MANY_REQUESTS"},
		{ERR_UNKNOWN_OUTCOME, 503, "UNKNOWN_OUTCOME"},
		{ERR_TIMEOUT, 503, "TIMEOUT"},
		{ERR_DISK_FULL, 503, "DISK_FULL"},
		{ERR_NOT_LEADER, 503, "NO_LEADER"},
		{ERR_NO_QUORUM, 503, "NO_LEADER"},
		{ERR_UNREACHABLE, 503, "UNAVAILABLE"},
		{ERR_CLOSED, 503, "UNAVAILABLE"},
		{ERR_STALE, 503, "UNAVAILABLE"},
	};

	for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++) {
		if (codes[i].err == err) {
			*ret_code = codes[i].code;
			return codes[i].status;
		}
	}
	*ret_code = "INTERNAL_ERROR";
	return 500;
}
