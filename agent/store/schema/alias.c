#include "agent/store/schema/alias.h"

#include "agent/store/schema/text.h"
#include "agent/store/sqlite/own_sql.h"
#include "common/sql_token.h"
#include "common/sqlite/column.h"

#include <inttypes.h>
#include <stdio.h>

#define SLICE(s) (int)(s).n, (const char *)(s).p

static bool is_alias(struct token t)
{
	char name[16];

	return token_name(t, true, name, sizeof name) && column_rowid_name(slice_str(name));
}

struct slice alias_find(struct slice text)
{
	struct token earlier = {0}, before = {0}, t;
	size_t at = 0;
	bool alters = token_is_word(token_next(text, &at), "ALTER");

	for (; alters && (t = token_next(text, &at)).kind != TOKEN_END;
	     earlier = before, before = t) {
		bool names = token_is_word(before, "ADD") ||
			     (token_is_word(earlier, "ADD") && token_is_word(before, "COLUMN")) ||
			     (token_is_word(before, "TO") && !token_is_word(earlier, "RENAME"));
		if (names && is_alias(t))
			return t.kind == TOKEN_WORD ? t.text : slice_of(t.text.p + 1, t.text.n - 2);
	}
	return slice_str("");
}

int alias_apply(struct connection *c, struct slice text, struct slice name, struct err *e)
{
	struct slice head = slice_of(text.p, (size_t)(name.p - text.p));
	struct slice tail = slice_of(name.p + name.n, text.n - head.n - name.n);
	char other[32];
	uint64_t number;

	sqlite3_randomness(sizeof number, &number);
	snprintf(other, sizeof other, "column_%016" PRIx64, number);
	int code = own_sql_run(c, e, "%.*s%s%.*s", SLICE(head), other, SLICE(tail));
	if (code)
		return code;
	int defensive = define_unlock_schema(c);
	code = own_sql_run(
		c, e,
		"UPDATE sqlite_schema SET sql = replace(sql, %Q, '%.*s') WHERE instr(sql, %Q)",
		other, SLICE(name), other);
	if (!code)
		code = define_raise_version(c, e);
	define_lock_schema(c, defensive);
	return code ? code : connection_exec(c, "SELECT 1 FROM sqlite_schema LIMIT 1", e);
}
