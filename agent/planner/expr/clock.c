#include "agent/planner/expr/clock.h"

#include "agent/planner/expr/call/argument.h"
#include "agent/planner/expr/call/call.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/times.h"
#include "common/clock.h"
#include "common/mysql/moment.h"
#include "common/mysql/number.h"
#include "common/mysql/stored.h"
#include "common/mysql/zone.h"

#include <string.h>

/* Safe to put between quotes: variables.c accepts only zone names that need no escaping. */
struct slice clock_zone(const struct emit *m)
{
	return m->c->session->variables->zone;
}

bool clock_has_zone(const struct emit *m)
{
	return m->stored || clock_zone(m).n;
}

static const struct term *zone(struct emit *m)
{
	return m->stored ? term_word(m, "ifnull(my_setting('time_zone'),'+00:00')")
			 : term_text(m, emit_keep(m, clock_zone(m)));
}

bool clock_is_fixed(const struct emit *m)
{
	return !m->stored && clock_zone(m).n && !zone_needs_file(clock_zone(m));
}

const struct term *clock_reach(struct emit *m, const struct term *utc, bool before)
{
	return TERM(m, "my_zone_reach(%,%,%)", utc, zone(m), before ? -1 : 1);
}

struct typed clock_local(struct emit *m, struct typed t)
{
	if (!t.utc)
		return t;
	t.utc = t.bare = false;
	return VALUE(m, t, "my_shift_tz(%,'+00:00',%)", t, zone(m));
}

struct typed clock_utc(struct emit *m, struct typed t)
{
	return VALUE(m, t, "my_shift_tz(%,%,'+00:00'%)", t, zone(m), emit_is_legacy(m) ? "" : ",1");
}

void clock_to_utc(const struct emit *m, struct moment *v)
{
	struct zone *z = moment_days(v) < MOMENT_EPOCH_DAYS ? NULL : zone_find(clock_zone(m));
	int digits = v->digits;

	if (!z)
		return;
	int64_t second = (moment_us(v) - MOMENT_EPOCH_DAYS * MOMENT_DAY_US) / MOMENT_SECOND_US;
	*v = moment_of_us(moment_us(v) +
			  ((emit_is_legacy(m) ? zone_to_utc : zone_skip_gap)(z, second) - second) *
				  MOMENT_SECOND_US);
	v->digits = digits;
	zone_free(z);
}

bool clock_shifts(const struct emit *m, const struct my_column *to)
{
	return to->type.base == MY_TIMESTAMP && clock_has_zone(m);
}

/* The time to which SET timestamp has fixed the session's clock; 0: the clock is running. */
static double stopped(const struct emit *m)
{
	struct value v;

	if (!variables_get(m->c->session->variables, slice_str("@@timestamp"), &v))
		return 0;
	return v.type == VALUE_INT    ? (double)v.i
	       : v.type == VALUE_REAL ? v.r
	       : v.type == VALUE_TEXT ? number_of_text(v.s)
				      : 0;
}

struct slice clock_stopped(struct emit *m, int digits)
{
	char text[MOMENT_TEXT_MAX];
	double at = stopped(m);

	if (at <= 0)
		return slice_str("");
	struct moment v =
		moment_of_us((int64_t)(at * 1e6 + 0.5) + MOMENT_EPOCH_DAYS * MOMENT_DAY_US);
	v.digits = digits;
	return emit_keep(m, slice_of(text, moment_text(&v, text)));
}

uint64_t clock_of_definition_us(struct emit *m)
{
	double at = stopped(m);

	if (!m->origin.time_us)
		m->origin.time_us = at > 0 ? (uint64_t)(at * 1e6 + 0.5) : clock_wall_us();
	return m->origin.time_us;
}

const struct term *clock_now(struct emit *m, int digits)
{
	const struct term *now =
		digits ? TERM(m, "my_now(%)", digits) : term_word(m, "CURRENT_TIMESTAMP");

	m->next.traits |= TRAIT_TIMED;
	if (m->stored)
		return TERM(m, "ifnull(substr(my_setting('timestamp'),1,%),%)",
			    digits ? 20 + digits : 19, now);
	return stopped(m) > 0 ? term_text(m, clock_stopped(m, digits)) : now;
}

/* NOW([digits]) and its other names. */
static struct typed now(struct emit *m, const struct ast *x)
{
	bool date = call_is(x, "CURDATE CURRENT_DATE UTC_DATE");
	bool time = call_is(x, "CURTIME CURRENT_TIME UTC_TIME");
	int64_t digits = x->first ? number_read_int(x->first->text) : 0;
	struct typed t = typed_of(date ? MY_DATE : time ? MY_TIME : MY_DATETIME);

	if (digits < 0 || digits > 6) {
		emit_fail(m, 1426, "42000", "Too big precision specified for '%.*s'. Maximum is 6",
			  (int)x->text.n, (const char *)x->text.p);
		return t;
	}
	m->next.traits |= TRAIT_TIMED;
	t.not_null = true;
	t.type.scale = (uint8_t)digits;
	t.utc = !call_is(x, "UTC_DATE UTC_TIME UTC_TIMESTAMP") && clock_has_zone(m);
	if ((date || time) && !t.utc && !digits && !m->stored && stopped(m) <= 0)
		return typed_with(t, term_word(m, date ? "CURRENT_DATE" : "CURRENT_TIME"));
	bool goes_on = call_is(x, "SYSDATE") && !emit_is_legacy(m);
	t = clock_local(m, goes_on ? VALUE(m, t, "my_sysdate(%)", digits)
				   : typed_with(t, clock_now(m, (int)digits)));
	return date || time ? VALUE(m, t, date ? "my_date(%)" : "my_time(%)", t) : t;
}

const struct term *clock_as(struct emit *m, struct typed t, struct my_type to)
{
	if (to.base == MY_DATE)
		return TERM(m, "my_date(%)", t);
	return TERM(m, to.base == MY_TIME ? "my_time(%,%)" : "my_datetime(%,%)", t, to.scale);
}

struct typed clock_date(struct emit *m, struct typed t)
{
	if (t.type.base != MY_TIME)
		return t;

	struct typed today = now(m, &(struct ast){.kind = AST_CALL, .text = slice_str("CURDATE")});
	struct typed r = VALUE(m, typed_of(MY_DATETIME), "my_timestamp(%,%)", today, t);
	r.type.scale = t.type.scale;
	return r;
}

bool clock_moves(const struct emit *m, const struct ast *x)
{
	return (x->kind == AST_TEXT || x->kind == AST_MOMENT) && clock_has_zone(m) &&
	       !emit_is_legacy(m) && moment_without_offset(x->text).n < x->text.n;
}

unsigned clock_rules(const struct emit *m)
{
	if (!emit_is_revised(m))
		return 0;
	return MOMENT_REVISED |
	       (emit_has_mode(m, MODE_TIME_TRUNCATE_FRACTIONAL) ? 0 : MOMENT_ROUNDS);
}

struct typed clock_in_zone(struct emit *m, struct typed t)
{
	if (typed_is_json(m, t))
		t.term = TERM(m, "my_json_unquote(%)", t);
	if ((typed_is_text(t) || t.param) && clock_has_zone(m) && !emit_is_legacy(m))
		t.term = TERM(m, "my_in_zone(%,%%)", t, zone(m),
			      clock_rules(m) ? TERM(m, ",%", clock_rules(m)) : NULL);
	return t;
}

struct typed clock_read(struct emit *m, struct typed t, bool time)
{
	unsigned rules = clock_rules(m) | (time ? MOMENT_TIME : 0);

	/* A strict write checks the suffix by itself. */
	if (!time && !m->strict && !m->in_rule && emit_is_corrected(m) &&
	    emit_follows_quirk(m, NULL))
		rules |= MOMENT_WHOLE;
	t = clock_in_zone(m, t);
	if (!(rules & MOMENT_REVISED) || t.dated ||
	    (t.literal && t.node && t.node->kind == AST_TEXT &&
	     !moment_is_misread(t.node->text, rules)))
		return t;
	if (t.type.base == MY_DECIMAL && t.type.scale && (t.type.scale > 6 || t.type.length > 15)) {
		t = convert_to_text(m, convert_from_key(m, t));
		t.type = my_type(MY_VARCHAR);
		rules |= MOMENT_NUMBER;
	}
	return typed_is_text(t) || t.param ? VALUE(m, t, "my_reread(%,%,%)", t, rules, m->strict)
					   : t;
}

struct typed clock_argument(struct emit *m, struct typed t, bool time)
{
	t = clock_read(m, t, time);
	return time ? argument_require(m, t, "time") : argument_require_date(m, t);
}

struct typed clock_time(struct emit *m, struct typed t)
{
	t = clock_argument(m, t, true);
	return typed_is_text(t) && t.type.base != MY_JSON && !emit_is_legacy(m)
		       ? VALUE(m, t, "my_as_time(%)", t)
		       : t;
}

unsigned clock_unwanted(const struct emit *m)
{
	return (emit_has_mode(m, MODE_NO_ZERO_DATE) ? STORED_NO_ZERO_DATE : 0) |
	       (emit_has_mode(m, MODE_NO_ZERO_IN_DATE) ? STORED_NO_ZERO_IN_DATE : 0);
}

static struct typed forbid_zeros(struct emit *m, struct typed t, unsigned unwanted)
{
	if (!unwanted || emit_is_legacy(m))
		return t;
	return VALUE(m, t, "my_nonzero(%,%%)", t, unwanted, m->strict ? ",1" : "");
}

struct typed clock_sure(struct emit *m, struct typed t, bool whole)
{
	/* In MariaDB and up to release 0.4.0, a literal in WHERE is no error. */
	enum clause clause = scope_clause(m);
	bool tests = scope_in_condition(m) || clause == CLAUSE_HAVING || clause == CLAUSE_ORDER;

	t = clock_read(m, t, false);
	if (m->strict && typed_is_text(t) && !(t.literal && tests))
		t.term = TERM(m, "my_sure_date(%)", t);
	t = argument_require_date(m, t);
	if (typed_is_text(t) || t.param || (whole && t.type.base == MY_TIMESTAMP))
		t = forbid_zeros(m, t, clock_unwanted(m) & (whole ? ~0u : STORED_NO_ZERO_DATE));
	return t;
}

/* FROM_UNIXTIME(x[, format]) */
static struct typed from_unix(struct emit *m, const struct ast *x)
{
	const struct ast *format = x->first->next;
	struct typed a = convert_settle(m, argument_amount(m, x->first));
	int digits = argument_digits(x->first, a, false);
	bool rounds = digits && clock_rules(m) & MOMENT_ROUNDS;

	if (rounds && a.type.base == MY_DECIMAL && a.type.scale > 6) /* a double lacks the digits */
		a.term = TERM(m, "my_round(%,6)", a);
	struct typed t =
		VALUE(m, typed_of(MY_DATETIME), "my_from_unixtime(%%)", a, rounds ? ",1" : "");

	t.type.scale = (uint8_t)(digits > 0 ? digits : 0);
	if (digits > 0 && my_type_number(a.type) && a.type.scale != MY_SCALE_NONE)
		t = argument_show_digits(m, t, digits);
	if (clock_has_zone(m)) /* 1: also after 2038 */
		t.term = TERM(m, "my_shift_tz(%,'+00:00',%%)", t, zone(m),
			      emit_is_legacy(m) ? "" : ",1");
	return format ? VALUE(m, collate_text(m), "my_date_format(%,%)", t,
			      resolve_shown(m, format))
		      : t;
}

/* UNIX_TIMESTAMP([x]) */
static struct typed to_unix(struct emit *m, const struct ast *x)
{
	if (!x->first)
		return VALUE(m, typed_of(MY_BIGINT), "my_unix_timestamp(%)", clock_now(m, 0));

	struct typed a = clock_sure(m, clock_date(m, resolve_raw(m, x->first)), false);
	const uint8_t *point = a.literal && a.bare && x->first->text.p
				       ? memchr(x->first->text.p, '.', x->first->text.n)
				       : NULL;
	struct moment moment;
	size_t digits = a.literal ? 0 : a.type.scale;
	if (x->first->kind == AST_TEXT ? !moment_read(x->first->text, &moment)
				       : !a.literal && (typed_is_text(a) || my_type_binary(a.type)))
		digits = 6;
	else if (x->first->kind == AST_TEXT && emit_is_revised(m))
		digits = (size_t)moment.digits;
	else if (point)
		digits = (size_t)(x->first->text.p + x->first->text.n - point) - 1;

	struct typed t = typed_of(digits ? MY_DECIMAL : MY_BIGINT);
	t.type.scale = digits < 6 ? (uint8_t)digits : 6;
	/* 1: a TIMESTAMP of zeros is second 0. */
	return VALUE(m, t, "my_unix_timestamp(%%)",
		     !a.utc && clock_has_zone(m) ? clock_utc(m, a) : a,
		     a.type.base == MY_TIMESTAMP ? ",1" : "");
}

/* Has a format a % with one of these letters? */
static bool has_specifier(struct slice format, const char *letters)
{
	for (size_t i = 0; i + 1 < format.n; i++)
		if (format.p[i] == '%' && format.p[++i] && strchr(letters, format.p[i]))
			return true;
	return false;
}

static struct my_type type_of_format(const struct emit *m, const struct ast *format)
{
	struct my_type t = my_type(MY_DATETIME);

	if (format->kind == AST_CALL && call_is(format, "GET_FORMAT") && format->first)
		return my_type(format->first->word == W_DATE   ? MY_DATE
			       : format->first->word == W_TIME ? MY_TIME
							       : MY_DATETIME);
	if (format->kind != AST_TEXT) {
		t.scale = m->c->session->applications && format->kind != AST_CALL ? 6 : 0;
		return t;
	}
	if (!has_specifier(format->text, "fHhIiklprSsT"))
		return my_type(MY_DATE);
	/* Days without a month count as hours, unless sql_mode rejects such a date. */
	bool counts_days = m->c->session->applications && !clock_unwanted(m);
	if (!has_specifier(format->text, "YymcMbjWawXxUuVv") &&
	    (counts_days || !has_specifier(format->text, "deD")))
		t = my_type(MY_TIME);
	t.scale = has_specifier(format->text, "f") ? 6 : 0;
	return t;
}

/* STR_TO_DATE(x, format): the format decides whether it is a date, a time or both. */
static struct typed from_text(struct emit *m, const struct ast *x)
{
	struct typed t = typed_of(MY_DATETIME);

	t.type = type_of_format(m, x->first->next);
	bool time = t.type.base == MY_TIME;
	const char *function = !m->c->session->applications ? "date"
			       : time			    ? "time"
			       : t.type.scale		    ? "datetime"
							    : "date";
	t.term = TERM(m, "my_str_to_%(%%)", function, call_arguments(m, x, resolve_shown),
		      m->strict ? ",1" : "");
	if (t.type.scale) /* also if the text has no fraction */
		t.term = TERM(m, "my_fit(%,'%',6)", t, time ? "t" : "s");
	return time ? t : forbid_zeros(m, t, clock_unwanted(m));
}

/* How many digits of the second a value shows. */
static unsigned digits_of(const struct ast *x, struct typed t)
{
	const uint8_t *point =
		x->kind == AST_TEXT && x->text.n ? memchr(x->text.p, '.', x->text.n) : NULL;
	size_t n = x->kind == AST_TEXT ? point ? (size_t)(x->text.p + x->text.n - point) - 1 : 0
		   : my_type_moment(t.type) ? t.type.scale
		   : my_type_whole(t.type)  ? 0
					    : 6;

	return n < 6 ? (unsigned)n : 6;
}

/* ADDTIME(x, time), SUBTIME: a TIME or DATETIME if x is a date or time, otherwise a string. */
static struct typed add_time(struct emit *m, const struct ast *x)
{
	struct typed a = clock_time(m, resolve(m, x->first));
	struct typed b = clock_time(m, resolve(m, x->first->next));
	const struct term *sum =
		TERM(m, call_is(x, "ADDTIME") ? "my_addtime(%,%)" : "my_subtime(%,%)", a, b);

	if (!my_type_moment(a.type)) {
		struct typed text = typed_with(collate_text(m), sum);
		text.dated = true;
		return text;
	}

	struct typed t = typed_with(typed_of(a.type.base == MY_TIME ? MY_TIME : MY_DATETIME), sum);
	unsigned x_digits = digits_of(x->first, a), y_digits = digits_of(x->first->next, b);
	unsigned digits = x_digits > y_digits ? x_digits : y_digits;
	t = times_require_range(m, t);
	return digits ? argument_show_digits(m, t, (int)digits) : t;
}

bool clock_call(struct emit *m, const struct ast *x, struct typed *ret)
{
	bool from = call_is(x, "FROM_UNIXTIME"), to = call_is(x, "UNIX_TIMESTAMP");
	bool date = call_is(x, "CURDATE CURRENT_DATE UTC_DATE"), text = call_is(x, "STR_TO_DATE");
	unsigned n = ast_count(x);

	if (text && x->first && x->first->next && !x->first->next->next) {
		*ret = from_text(m, x);
		return true;
	}
	if (call_is(x, "ADDTIME SUBTIME") && x->first && x->first->next && !x->first->next->next) {
		*ret = add_time(m, x);
		return true;
	}
	if (!from && !to && !date &&
	    !call_is(x, "NOW CURRENT_TIMESTAMP LOCALTIME LOCALTIMESTAMP UTC_TIMESTAMP SYSDATE "
			"CURTIME CURRENT_TIME UTC_TIME"))
		return false;
	if (n > (from ? 2 : !date) || (from && n == 0))
		call_wrong_count(m, x);
	else
		*ret = from ? from_unix(m, x) : to ? to_unix(m, x) : now(m, x);
	return true;
}
