#include "agent/planner/expr/times.h"

#include "agent/planner/expr/call/argument.h"
#include "agent/planner/expr/call/call.h"
#include "agent/planner/expr/clock.h"
#include "agent/planner/expr/collate.h"
#include "common/mysql/moment.h"

#include <string.h>

static int more_digits(int a, int b)
{
	return a < 0 || b < 0 ? -1 : a > b ? a : b;
}

struct typed times_shift(struct emit *m, const struct ast *x, const struct ast *by, unsigned unit,
			 bool back)
{
	const char *name = word_text((enum word)unit);
	struct typed from = clock_sure(m, argument_year(m, resolve_argument(m, x)), false);
	/* 1.50 MINUTE_SECOND has 50 seconds. */
	struct typed n = (strchr(name, '_') ? resolve_shown : argument_amount)(m, by);
	struct typed t = typed_shifted(from, unit);
	int digits = unit == W_SECOND ? argument_digits(by, n, false) : 0;

	if (typed_is_text(t))
		collate_copy(&t, collate_text(m));
	if (typed_is_text(from)) /* a string is a date here: '10:11:12' is a day in 2010 */
		from.term = TERM(m, "my_as_date(%)", from);
	/* my_date_add misplaces the digits of a longer fraction. */
	if (unit == W_SECOND && (digits < 0 || digits == 6) && emit_is_revised(m))
		n.term = TERM(m, "my_seconds(%)", n);
	t.term = TERM(m, "my_date_%(%,%,'%'%)", back ? "sub" : "add", from, n, name,
		      m->strict && !emit_is_legacy(m) ? ",1" : "");
	digits = digits > t.type.scale ? digits : t.type.scale;
	return digits ? argument_show_digits(m, t, digits) : t;
}

struct typed times_round(struct emit *m, struct typed t, const char *how, int64_t digits)
{
	struct typed r = typed_of(t.type.base == MY_TIME ? MY_TIME : MY_DATETIME);

	r.type.scale = (uint8_t)(digits < 0 ? 0 : digits > 6 ? 6 : digits);
	return VALUE(m, r, "my_round_moment(%,'%',%)", t, how, r.type.scale);
}

struct typed times_require_range(struct emit *m, struct typed t)
{
	bool checks = t.type.base == MY_TIME && m->strict && !emit_is_legacy(m);

	return checks ? VALUE(m, t, "my_uncut(%)", t) : t;
}

struct typed times_to_seconds(struct emit *m, struct typed t)
{
	return my_type_moment(t.type) && t.type.scale ? times_round(m, t, "round", 0) : t;
}

static const struct function {
	const char *name, *form;
	const char
		*arguments; /* m: a date or time; c: a time; s: seconds; n: a count; t: a string */
	enum my_base base;
} functions[] = {
	{"TIME", "my_time(%)", "c", MY_TIME},
	{"TIMEDIFF", "my_timediff(%)", "cc", MY_TIME},
	{"SEC_TO_TIME", "my_sec_to_time(%)", "s", MY_TIME},
	{"MAKETIME", "my_maketime(%)", "nns", MY_TIME},
	{"TIME_TO_SEC", "my_time_to_sec(%)", "c", MY_BIGINT},
	{"TIMESTAMP", "my_datetime(%)", "m", MY_DATETIME},
	{"TIMESTAMP", "my_timestamp(%)", "mc", MY_DATETIME},
	{"CONVERT_TZ", "my_convert_tz(%)", "mtt", MY_DATETIME},
};

static struct typed argument_time(struct emit *m, const struct ast *x)
{
	return clock_time(m, argument_year(m, resolve_argument(m, x)));
}

static struct typed call(struct emit *m, const struct ast *x, const struct function *f)
{
	struct term *arguments = term_list(m, ",");
	const char *kind = f->arguments;
	int digits = 0;

	for (const struct ast *a = x->first; a; a = a->next, kind++) {
		resolver *how = *kind == 'c'   ? argument_time
				: *kind == 'm' ? argument_moment
				: *kind == 't' ? resolve_shown
					       : argument_amount;
		struct typed t = convert_settle(m, how(m, a));
		if (*kind != 'n' && *kind != 't')
			digits = more_digits(digits, argument_digits(a, t, *kind != 's'));
		if (a == x->first && f->base == MY_DATETIME)
			t = clock_date(m, t);
		if (a == x->first && call_is(x, "TIMESTAMP") && t.type.base != MY_JSON)
			t = clock_sure(m, t, true);
		term_add(m, arguments, t.term);
	}
	if (call_is(x, "MAKETIME") && digits && clock_rules(m) & MOMENT_ROUNDS)
		term_add(m, arguments, term_number(m, 1));

	struct typed t = VALUE(m, typed_of(f->base), f->form, arguments);
	if (f->base == MY_BIGINT && digits)
		t.term = TERM(m, "my_truncate(%,0)", t);
	return argument_show_digits(m, call_is(x, "TIME") ? t : times_require_range(m, t), digits);
}

bool times_call(struct emit *m, const struct ast *x, struct typed *ret)
{
	for (const struct function *f = functions; f < functions + sizeof functions / sizeof *f;
	     f++) {
		if (call_is(x, f->name) && strlen(f->arguments) == ast_count(x)) {
			*ret = call(m, x, f);
			return true;
		}
	}
	return false;
}
