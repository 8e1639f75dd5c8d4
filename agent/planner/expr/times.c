#include "agent/planner/expr/times.h"

#include "agent/planner/expr/argument.h"
#include "agent/planner/expr/call.h"
#include "agent/planner/expr/clock.h"

#include <string.h>

static int more_digits(int a, int b)
{
	return a < 0 || b < 0 ? -1 : a > b ? a : b;
}

struct typed times_shift(struct emit *m, const struct ast *x, const struct ast *by, unsigned unit,
			 bool back)
{
	size_t start = m->out->len;

	emit_put(m, back ? "my_date_sub(" : "my_date_add(");
	size_t at = m->out->len;
	struct typed from = call_put_value(m, x);
	argument_year(m, at, &from);
	clock_sure(m, at, from, false);
	if (typed_is_text(from)) /* only a TIME is one: '10:11:12' is a day in 2010 */
		emit_wrap(m, at, "my_as_date(", ")");
	emit_put(m, ",");
	at = m->out->len;
	struct typed n = argument_amount(m, by);
	if (strchr(word_text((enum word)unit), '_')) /* 1.50 MINUTE_SECOND has 50 seconds */
		typed_as_text(m, at, &n);
	emit_printf(m, m->strict && !emit_is_legacy(m) ? ",'%s',1)" : ",'%s')",
		    word_text((enum word)unit));

	struct typed t = typed_shifted(from, unit);
	int digits = unit == W_SECOND ? argument_digits(by, n, false) : 0;
	if (digits > 0 && my_type_moment(t.type))
		t.type.scale = (uint8_t)more_digits(digits, t.type.scale);
	if (t.type.scale > 0)
		argument_show_digits(m, start, &t, t.type.scale);
	return t;
}

struct typed times_round(struct emit *m, size_t at, struct typed t, const char *how, int64_t digits)
{
	struct typed r = typed_of(t.type.base == MY_TIME ? MY_TIME : MY_DATETIME);

	r.type.scale = (uint8_t)(digits < 0 ? 0 : digits > 6 ? 6 : digits);
	emit_insert(m, at, "my_round_moment(");
	emit_printf(m, ",'%s',%u)", how, r.type.scale);
	return r;
}

void times_require_range(struct emit *m, size_t at, struct typed t)
{
	if (t.type.base == MY_TIME && m->strict && !emit_is_legacy(m))
		emit_wrap(m, at, "my_uncut(", ")");
}

void times_to_seconds(struct emit *m, size_t at, struct typed *t)
{
	if (my_type_moment(t->type) && t->type.scale)
		*t = times_round(m, at, *t, "round", 0);
}

bool times_write(struct emit *m, const struct ast *x, struct typed *ret)
{
	/* A letter for each argument: m a date or time, s seconds, n a count, t a text. */
	static const struct {
		const char *name, *becomes, *arguments;
		enum my_base base;
	} all[] = {
		{"TIME", "my_time(", "m", MY_TIME},
		{"TIMEDIFF", "my_timediff(", "mm", MY_TIME},
		{"SEC_TO_TIME", "my_sec_to_time(", "s", MY_TIME},
		{"MAKETIME", "my_maketime(", "nns", MY_TIME},
		{"TIME_TO_SEC", "my_time_to_sec(", "m", MY_BIGINT},
		{"TIMESTAMP", "my_datetime(", "m", MY_DATETIME},
		{"TIMESTAMP", "my_timestamp(", "mm", MY_DATETIME},
		{"CONVERT_TZ", "my_convert_tz(", "mtt", MY_DATETIME},
	};
	size_t n = ast_count(x), i = 0, start = m->out->len;
	int digits = 0;

	while (i < sizeof all / sizeof all[0] &&
	       !(strlen(all[i].arguments) == n && call_is(x, all[i].name)))
		i++;
	if (i == sizeof all / sizeof all[0])
		return false;

	emit_put(m, all[i].becomes);
	const char *kind = all[i].arguments;
	for (const struct ast *a = x->first; a; a = a->next, kind++) {
		size_t at = m->out->len;
		struct typed t = *kind == 'm'	? argument_moment(m, a)
				 : *kind == 't' ? emit_shown(m, a)
						: argument_amount(m, a);
		typed_settle(m, at, &t);
		if (*kind == 'm' || *kind == 's')
			digits = more_digits(digits, argument_digits(a, t, *kind == 'm'));
		if (a == x->first && all[i].base == MY_DATETIME)
			clock_date(m, at, &t);
		if (a == x->first && call_is(x, "TIMESTAMP") && t.type.base != MY_JSON)
			clock_sure(m, at, t, true);
		emit_put(m, a->next ? "," : ")");
	}
	*ret = typed_of(all[i].base);
	if (all[i].base == MY_BIGINT && digits)
		emit_wrap(m, start, "my_truncate(", ",0)");
	if (!call_is(x, "TIME"))
		times_require_range(m, start, *ret);
	argument_show_digits(m, start, ret, digits);
	return true;
}
