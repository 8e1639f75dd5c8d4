#include "agent/planner/finish.h"

#include "common/mysql/number.h"
#include "common/sql_token.h"

#include <string.h>

/* SQLite searches a list for each numbered parameter, which takes seconds for the thousands of a
 * bulk INSERT. Beyond this number, ?N becomes ? wherever that means the same. */
#define NUMBERED_PARAMS_MAX 1000

void finish_params(struct plan *d)
{
	for (unsigned i = 0; i < d->statements_n; i++) {
		struct slice sql = plan_statement(d, i);
		int64_t highest = 0;
		struct token t;
		for (size_t at = 0; (t = token_next(sql, &at)).kind != TOKEN_END;) {
			int64_t number =
				t.kind == TOKEN_PARAM ? number_read_int(slice_from(t.text, 1)) : 0;
			if (number == highest + 1 && number > NUMBERED_PARAMS_MAX)
				memset(d->sql.data + (t.text.p - d->sql.data) + 1, ' ',
				       t.text.n - 1);
			highest = number > highest ? number : highest;
		}
		d->params_of[i] = (uint16_t)highest;
	}
}

bool finish_calls_ours(const struct plan *d)
{
	struct token t;

	for (size_t at = 0; (t = token_next(buf_slice(&d->sql), &at)).kind != TOKEN_END;)
		if (t.kind == TOKEN_WORD && slice_begins(t.text, "my_"))
			return true;
	return false;
}
