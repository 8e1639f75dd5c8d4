/* Functions that choose from lists or make them, and FORMAT, by MySQL's rules: functions.h. */
#include "agent/store/functions/argument.h"
#include "agent/store/functions/functions.h"
#include "agent/store/functions/many.h"
#include "agent/store/functions/warned.h"
#include "common/mysql/collation.h"
#include "common/mysql/text.h"

#include <math.h>
#include <string.h>

#define BITS 64

static bool is_text(sqlite3_value *v)
{
	int type = sqlite3_value_type(v);

	return type == SQLITE_TEXT || type == SQLITE_BLOB;
}

static struct slice without_blanks(struct slice s)
{
	while (s.n > 0 && s.p[s.n - 1] == ' ')
		s.n--;
	return s;
}

/* my_field(x, a, b …): compares numbers unless all are texts */
static void field(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX], other[NUMBER_TEXT_MAX];
	bool texts = true;
	int found = 0;

	if (many_spread(c, n, values, field))
		return;
	if (n < 2) {
		result_wrong_arguments(c, "field");
		return;
	}
	for (int i = 0; i < n; i++)
		texts &= is_text(values[i]) || argument_null(values[i]);
	for (int i = 1; i < n && !found && !argument_null(values[0]); i++) {
		if (argument_null(values[i]))
			continue;
		if (texts ? slice_eq(without_blanks(argument_text(values[0], room)),
				     without_blanks(argument_text(values[i], other)))
			  : argument_double(values[0]) == argument_double(values[i]))
			found = i;
	}
	sqlite3_result_int(c, found);
}

static void find_in_set(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX], other[NUMBER_TEXT_MAX];

	if (!argument_any_null(n, values))
		sqlite3_result_int64(c, text_in_list(argument_text(values[0], room),
						     argument_text(values[1], other)));
}

static void elt(sqlite3_context *c, int n, sqlite3_value **values)
{
	int64_t at = n > 0 ? argument_int(values[0]) : 0;

	if (many_spread(c, n, values, elt))
		return;
	if (at >= 1 && at < n)
		sqlite3_result_value(c, values[at]);
}

/* my_set_bits(x, a, b …): the number of a SET with these members */
static void set_bits(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX], other[NUMBER_TEXT_MAX];
	uint64_t bits = 0;

	if (n < 1 || argument_null(values[0]))
		return;
	struct slice members = argument_text(values[0], room);
	for (int i = 1; i < n && i <= 64; i++)
		if (text_in_list(argument_text(values[i], other), members) > 0)
			bits |= 1ull << (i - 1);
	sqlite3_result_int64(c, (int64_t)bits);
}

/* my_make_set(bits, a, b …): those whose bit is set */
static void make_set(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];
	bool any = false;
	struct buf b;

	if (n < 1 || argument_any_null(1, values))
		return;
	uint64_t bits = (uint64_t)argument_int(values[0]);
	result_init(c, &b);
	for (int i = 1; i < n && i <= BITS; i++) {
		if (!(bits >> (i - 1) & 1) || argument_null(values[i]))
			continue;
		struct slice text = argument_text(values[i], room);
		if (any)
			buf_append(&b, ",", 1);
		buf_append(&b, text.p, text.n);
		any = true;
	}
	result_text(c, &b);
}

/* my_export_set(bits, on, off[, separator[, number]]) */
static void export_set(sqlite3_context *c, int n, sqlite3_value **values)
{
	char rooms[3][NUMBER_TEXT_MAX];
	struct buf b;

	if (argument_any_null(n, values))
		return;
	uint64_t bits = (uint64_t)argument_int(values[0]);
	struct slice on = argument_text(values[1], rooms[0]);
	struct slice off = argument_text(values[2], rooms[1]);
	struct slice between = n > 3 ? argument_text(values[3], rooms[2]) : slice_str(",");
	int64_t count = n > 4 ? argument_int(values[4]) : BITS;
	result_init(c, &b);
	for (int i = 0; i < BITS && (i < count || count < 0); i++) {
		struct slice text = bits >> i & 1 ? on : off;
		if (i > 0)
			buf_append(&b, between.p, between.n);
		buf_append(&b, text.p, text.n);
	}
	result_text(c, &b);
}

/* --- FORMAT --- */

struct grouping {
	const char *locales;
	const char *between, *point;
	unsigned digits; /* of each group but the last */
};

static const struct grouping groupings[] = {
	{"be_BY da_DK de_BE de_DE de_LU es_AR es_BO es_CL es_CO es_EC es_ES es_PY es_UY es_VE "
	 "fo_FO hu_HU id_ID is_IS lt_LT mn_MN nb_NO no_NO ro_RO ru_UA sq_AL tr_TR uk_UA vi_VN",
	 ".", ",", 3},
	{"ca_ES de_AT el_GR eu_ES fr_BE fr_CA fr_CH fr_FR fr_LU gl_ES hr_HR it_IT nl_BE nl_NL "
	 "pl_PL pt_BR pt_PT sl_SI",
	 "", ",", 3},
	{"cs_CZ es_CR et_EE fi_FI lv_LV mk_MK ru_RU sk_SK sv_FI sv_SE", " ", ",", 3},
	{"bg_BG", "\u00a0", ",", 3},
	{"ar_SA sr_RS sr_YU", "", ".", 3},
	{"de_CH", "'", ".", 3},
	{"it_CH rm_CH", "'", ",", 3},
	{"en_IN ta_IN te_IN", ",", ".", 2},
	{"ar_AE ar_BH ar_DZ ar_EG ar_IN ar_IQ ar_JO ar_KW ar_LB ar_LY ar_MA ar_OM ar_QA ar_SD "
	 "ar_SY ar_TN ar_YE en_AU en_CA en_GB en_NZ en_PH en_US en_ZA en_ZW es_DO es_GT es_HN "
	 "es_MX es_NI es_PA es_PE es_PR es_SV es_US gu_IN he_IL hi_IN ja_JP ko_KR ms_MY th_TH "
	 "ur_PK zh_CN zh_HK zh_TW",
	 ",", ".", 3},
};

static const struct grouping english = {"", ",", ".", 3};

static const struct grouping *grouping_of(sqlite3_value *name)
{
	char room[NUMBER_TEXT_MAX];
	struct slice locale = argument_null(name) ? slice_str("NULL") : argument_text(name, room);

	for (size_t i = 0; i < sizeof groupings / sizeof groupings[0]; i++) {
		for (const char *p = groupings[i].locales; *p;) {
			size_t n = strcspn(p, " ");
			if (my_name_eq(locale, slice_of(p, n)))
				return &groupings[i];
			p += n + (p[n] == ' ');
		}
	}
	warned_add(1649, "Unknown locale: '%.*s'", (int)(locale.n < 64 ? locale.n : 64),
		   (const char *)locale.p);
	return &english;
}

/* my_format(x, digits[, locale]) */
static void format(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX], text[DECIMAL_TEXT_MAX];
	struct decimal d = decimal_of_int(0), r;
	struct buf b;
	bool capped = false;

	if (argument_any_null(2, values))
		return;
	if (!argument_decimal(values[0], &d) &&
	    !decimal_read_capped(argument_text(values[0], room), &d, &capped))
		d = decimal_of_int(0);
	if (capped) {
		result_error(c, 1690, "22003", "FORMAT takes numbers of at most 65 digits");
		return;
	}
	int64_t digits = argument_int(values[1]);
	digits = digits < 0 ? 0 : digits > DECIMAL_SCALE_MAX ? DECIMAL_SCALE_MAX : digits;
	/* Doubles round half to even. */
	double scaled = argument_double(values[0]) * pow(10, (double)digits);
	if (sqlite3_value_subtype(values[0]) == SUBTYPE_DOUBLE && fabs(scaled) < 1e15) {
		d = decimal_of_int((int64_t)nearbyint(scaled));
		d.scale = (unsigned)digits;
	}
	if (!decimal_rescale(&d, (int)digits, DECIMAL_ROUND, &r))
		return;
	const struct grouping *g = n > 2 ? grouping_of(values[2]) : &english;
	size_t length = decimal_text(&r, text);
	size_t whole = digits ? length - (size_t)digits - 1 : length, at = 0;
	result_init(c, &b);
	for (; at < whole; at++) {
		buf_append(&b, text + at, 1);
		if (text[at] != '-' && at + 3 < whole && (whole - at - 4) % g->digits == 0)
			buf_append(&b, g->between, strlen(g->between));
	}
	if (digits) {
		buf_append(&b, g->point, 1);
		buf_append(&b, text + at + 1, (size_t)digits);
	}
	result_text(c, &b);
}

const struct function_row list_functions[] = {
	{"my_field", -1, field, NULL, false},
	{"my_find_in_set", 2, find_in_set, NULL, false},
	{"my_elt", -1, elt, NULL, false},
	{"my_set_bits", -1, set_bits, NULL, false},
	{"my_make_set", -1, make_set, NULL, false},
	{"my_export_set", 3, export_set, NULL, false},
	{"my_export_set", 4, export_set, NULL, false},
	{"my_export_set", 5, export_set, NULL, false},
	{"my_format", 2, format, NULL, false},
	{"my_format", 3, format, NULL, false},
	{0},
};
