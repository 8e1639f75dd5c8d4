#include "agent/planner/expr/call/call.h"

#include "agent/planner/expr/call/argument.h"
#include "agent/planner/expr/clock.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/function.h"
#include "agent/planner/expr/operator.h"
#include "agent/planner/expr/parameter.h"
#include "agent/planner/expr/pattern.h"
#include "agent/planner/expr/times.h"

#include <string.h>
#include <strings.h>

/* What a function does with its arguments. */
enum arguments {
	AS_THEY_ARE,
	AS_TEXT, /* numbers get the text that MySQL shows */
	AS_NUMBER,
	AS_BITS,
	AS_JSON, /* numbers stay numbers, and conditions become JSON's true and false */
};

struct call_mapping {
	const char *name, *becomes;
	int base; /* enum my_base, or: */
	enum arguments arguments;
	int least, most; /* arguments; -1: as many as SQLite takes, or: */
};

#define TRUTH -1
#define UNSIGNED -2
#define UNSIGNED_INT -3
#define MANY -2 /* more than that: call_many.c */

static const struct call_mapping calls[] = {
	{"SIGN", "my_sign", MY_INT, AS_NUMBER, 1, 1},
	{"SQRT", "my_sqrt", MY_DOUBLE, AS_NUMBER, 1, 1},
	{"EXP", "my_exp", MY_DOUBLE, AS_NUMBER, 1, 1},
	{"SIN", "my_sin", MY_DOUBLE, AS_NUMBER, 1, 1},
	{"COS", "my_cos", MY_DOUBLE, AS_NUMBER, 1, 1},
	{"TAN", "my_tan", MY_DOUBLE, AS_NUMBER, 1, 1},
	{"COT", "my_cot", MY_DOUBLE, AS_NUMBER, 1, 1},
	{"ASIN", "my_asin", MY_DOUBLE, AS_NUMBER, 1, 1},
	{"ACOS", "my_acos", MY_DOUBLE, AS_NUMBER, 1, 1},
	{"ATAN", "my_atan", MY_DOUBLE, AS_NUMBER, 1, 2},
	{"ATAN2", "my_atan", MY_DOUBLE, AS_NUMBER, 2, 2},
	{"DEGREES", "my_degrees", MY_DOUBLE, AS_NUMBER, 1, 1},
	{"RADIANS", "my_radians", MY_DOUBLE, AS_NUMBER, 1, 1},
	{"LN", "my_ln", MY_DOUBLE, AS_NUMBER, 1, 1},
	{"LOG", "my_log", MY_DOUBLE, AS_NUMBER, 1, 2},
	{"LOG2", "my_log2", MY_DOUBLE, AS_NUMBER, 1, 1},
	{"LOG10", "my_log10", MY_DOUBLE, AS_NUMBER, 1, 1},
	{"POW", "my_pow", MY_DOUBLE, AS_NUMBER, 2, 2},
	{"POWER", "my_pow", MY_DOUBLE, AS_NUMBER, 2, 2},
	{"PI", "pi", MY_DOUBLE, AS_THEY_ARE, 0, 0},
	{"CONV", "my_conv", MY_VARCHAR, AS_TEXT, 3, 3},
	{"BIN", "my_bin", MY_VARCHAR, AS_THEY_ARE, 1, 1},
	{"OCT", "my_oct", MY_VARCHAR, AS_THEY_ARE, 1, 1},
	{"HEX", "my_hex", MY_VARCHAR, AS_THEY_ARE, 1, 1},
	{"UNHEX", "my_unhex", MY_VARBINARY, AS_TEXT, 1, 1},
	{"CRC32", "my_crc32", UNSIGNED_INT, AS_TEXT, 1, 2},
	{"CRC32C", "my_crc32c", UNSIGNED_INT, AS_TEXT, 1, 2},
	{"UUID", "uuid", MY_VARCHAR, AS_THEY_ARE, 0, 0},
	{"UUID_SHORT", "uuid_short", UNSIGNED, AS_THEY_ARE, 0, 0},
	{"INTERVAL", "my_interval", MY_INT, AS_THEY_ARE, 2, MANY},
	{"ISNULL", "is_null", TRUTH, AS_THEY_ARE, 1, 1},
	{"CONCAT", "my_concat", MY_VARCHAR, AS_TEXT, 1, MANY},
	{"CONCAT_WS", "my_concat_ws", MY_VARCHAR, AS_TEXT, 2, MANY},
	{"LENGTH", "my_length", MY_INT, AS_TEXT, 1, 1},
	{"LENGTHB", "my_length", MY_INT, AS_TEXT, 1, 1},
	{"OCTET_LENGTH", "my_length", MY_INT, AS_TEXT, 1, 1},
	{"BIT_LENGTH", "my_bit_length", MY_BIGINT, AS_TEXT, 1, 1},
	{"CHAR_LENGTH", "my_char_length", MY_INT, AS_TEXT, 1, 1},
	{"CHARACTER_LENGTH", "my_char_length", MY_INT, AS_TEXT, 1, 1},
	{"LEFT", "my_left", MY_VARCHAR, AS_TEXT, 2, 2},
	{"RIGHT", "my_right", MY_VARCHAR, AS_TEXT, 2, 2},
	{"LOCATE", "my_locate", MY_INT, AS_TEXT, 2, 3},
	{"POSITION", "my_locate", MY_INT, AS_TEXT, 2, 2},
	{"INSTR", "my_instr", MY_INT, AS_TEXT, 2, 2},
	{"SUBSTRING_INDEX", "my_substring_index", MY_VARCHAR, AS_TEXT, 3, 3},
	{"LTRIM", "my_ltrim", MY_VARCHAR, AS_TEXT, 1, 1},
	{"RTRIM", "my_rtrim", MY_VARCHAR, AS_TEXT, 1, 1},
	{"REPLACE", "my_replace", MY_VARCHAR, AS_TEXT, 3, 3},
	{"INSERT", "my_insert", MY_VARCHAR, AS_TEXT, 4, 4},
	{"REPEAT", "my_repeat", MY_VARCHAR, AS_TEXT, 2, 2},
	{"SPACE", "my_space", MY_VARCHAR, AS_THEY_ARE, 1, 1},
	{"LPAD", "my_lpad", MY_VARCHAR, AS_TEXT, 2, 3},
	{"RPAD", "my_rpad", MY_VARCHAR, AS_TEXT, 2, 3},
	{"UPPER", "my_upper", MY_VARCHAR, AS_TEXT, 1, 1},
	{"UCASE", "my_upper", MY_VARCHAR, AS_TEXT, 1, 1},
	{"LOWER", "my_lower", MY_VARCHAR, AS_TEXT, 1, 1},
	{"LCASE", "my_lower", MY_VARCHAR, AS_TEXT, 1, 1},
	{"REVERSE", "my_reverse", MY_VARCHAR, AS_TEXT, 1, 1},
	{"SOUNDEX", "my_soundex", MY_VARCHAR, AS_TEXT, 1, 1},
	{"QUOTE", "my_quote", MY_VARCHAR, AS_TEXT, 1, 1},
	{"ASCII", "my_ascii", MY_INT, AS_TEXT, 1, 1},
	{"ORD", "my_ord", MY_INT, AS_TEXT, 1, 1},
	{"STRCMP", "my_strcmp", MY_INT, AS_TEXT, 2, 2},
	{"LOAD_FILE", "my_elt", MY_NULL, AS_TEXT, 1, 1},
	{"FIELD", "my_field", MY_INT, AS_THEY_ARE, 2, MANY},
	{"FIND_IN_SET", "my_find_in_set", MY_INT, AS_TEXT, 2, 2},
	{"ELT", "my_elt", MY_VARCHAR, AS_TEXT, 2, MANY},
	{"MAKE_SET", "my_make_set", MY_VARCHAR, AS_TEXT, 2, -1},
	{"EXPORT_SET", "my_export_set", MY_VARCHAR, AS_TEXT, 3, 5},
	{"REGEXP_INSTR", "my_regexp_instr", MY_INT, AS_TEXT, 2, 5},
	{"REGEXP_SUBSTR", "my_regexp_substr", MY_VARCHAR, AS_TEXT, 2, 4},
	{"REGEXP_REPLACE", "my_regexp_replace", MY_VARCHAR, AS_TEXT, 3, 5},
	{"MD5", "my_md5", MY_VARCHAR, AS_TEXT, 1, 1},
	{"SHA", "my_sha1", MY_VARCHAR, AS_TEXT, 1, 1},
	{"SHA1", "my_sha1", MY_VARCHAR, AS_TEXT, 1, 1},
	{"SHA2", "my_sha2", MY_VARCHAR, AS_TEXT, 2, 2},
	{"PASSWORD", "my_password", MY_VARCHAR, AS_TEXT, 1, 1},
	{"OLD_PASSWORD", "my_old_password", MY_VARCHAR, AS_TEXT, 1, 1},
	{"NATURAL_SORT_KEY", "my_natural_sort_key", MY_VARCHAR, AS_TEXT, 1, 1},
	{"AES_ENCRYPT", "my_aes_encrypt", MY_VARBINARY, AS_TEXT, 2, 4},
	{"AES_DECRYPT", "my_aes_decrypt", MY_VARBINARY, AS_TEXT, 2, 4},
	{"COMPRESS", "my_compress", MY_VARBINARY, AS_TEXT, 1, 1},
	{"UNCOMPRESS", "my_uncompress", MY_VARBINARY, AS_TEXT, 1, 1},
	{"UNCOMPRESSED_LENGTH", "my_uncompressed_length", MY_INT, AS_TEXT, 1, 1},
	{"TO_BASE64", "my_to_base64", MY_VARCHAR, AS_TEXT, 1, 1},
	{"FROM_BASE64", "my_from_base64", MY_VARBINARY, AS_TEXT, 1, 1},
	{"RANDOM_BYTES", "my_random_bytes", MY_VARBINARY, AS_THEY_ARE, 1, 1},
	{"INET_ATON", "my_inet_aton", UNSIGNED, AS_TEXT, 1, 1},
	{"INET_NTOA", "my_inet_ntoa", MY_VARCHAR, AS_THEY_ARE, 1, 1},
	{"INET6_ATON", "my_inet6_aton", MY_VARBINARY, AS_TEXT, 1, 1},
	{"INET6_NTOA", "my_inet6_ntoa", MY_VARCHAR, AS_THEY_ARE, 1, 1},
	{"IS_IPV4", "my_is_ipv4", TRUTH, AS_TEXT, 1, 1},
	{"IS_IPV6", "my_is_ipv6", TRUTH, AS_TEXT, 1, 1},
	{"IS_IPV4_COMPAT", "my_is_ipv4_compat", TRUTH, AS_THEY_ARE, 1, 1},
	{"IS_IPV4_MAPPED", "my_is_ipv4_mapped", TRUTH, AS_THEY_ARE, 1, 1},
	{"DATE", "my_date", MY_DATE, AS_THEY_ARE, 1, 1},
	{"TIME", "my_time", MY_TIME, AS_THEY_ARE, 1, 1},
	{"TIMESTAMP", "my_datetime", MY_DATETIME, AS_THEY_ARE, 1, 2},
	{"YEAR", "my_year", MY_INT, AS_THEY_ARE, 1, 1},
	{"QUARTER", "my_quarter", MY_INT, AS_THEY_ARE, 1, 1},
	{"MONTH", "my_month", MY_INT, AS_THEY_ARE, 1, 1},
	{"DAY", "my_day", MY_INT, AS_THEY_ARE, 1, 1},
	{"DAYOFMONTH", "my_day", MY_INT, AS_THEY_ARE, 1, 1},
	{"DAYOFYEAR", "my_dayofyear", MY_INT, AS_THEY_ARE, 1, 1},
	{"DAYOFWEEK", "my_dayofweek", MY_INT, AS_THEY_ARE, 1, 1},
	{"WEEKDAY", "my_weekday", MY_INT, AS_THEY_ARE, 1, 1},
	{"WEEKOFYEAR", "my_weekofyear", MY_INT, AS_THEY_ARE, 1, 1},
	{"WEEK", "my_week", MY_INT, AS_THEY_ARE, 1, 2},
	{"YEARWEEK", "my_yearweek", MY_INT, AS_THEY_ARE, 1, 2},
	{"HOUR", "my_hour", MY_INT, AS_THEY_ARE, 1, 1},
	{"MINUTE", "my_minute", MY_INT, AS_THEY_ARE, 1, 1},
	{"SECOND", "my_second", MY_INT, AS_THEY_ARE, 1, 1},
	{"MICROSECOND", "my_microsecond", MY_INT, AS_THEY_ARE, 1, 1},
	{"DAYNAME", "my_dayname", MY_VARCHAR, AS_THEY_ARE, 1, 1},
	{"MONTHNAME", "my_monthname", MY_VARCHAR, AS_THEY_ARE, 1, 1},
	{"DATE_FORMAT", "my_date_format", MY_VARCHAR, AS_THEY_ARE, 2, 3},
	{"TIME_FORMAT", "my_time_format", MY_VARCHAR, AS_THEY_ARE, 2, 2},
	{"STR_TO_DATE", "my_str_to_date", MY_DATETIME, AS_TEXT, 2, 2},
	{"LAST_DAY", "my_last_day", MY_DATE, AS_THEY_ARE, 1, 1},
	{"TO_DAYS", "my_to_days", MY_INT, AS_THEY_ARE, 1, 1},
	{"TO_SECONDS", "my_to_seconds", MY_BIGINT, AS_THEY_ARE, 1, 1},
	{"FROM_DAYS", "my_from_days", MY_DATE, AS_THEY_ARE, 1, 1},
	{"MAKEDATE", "my_makedate", MY_DATE, AS_THEY_ARE, 2, 2},
	{"MAKETIME", "my_maketime", MY_TIME, AS_THEY_ARE, 3, 3},
	{"SEC_TO_TIME", "my_sec_to_time", MY_TIME, AS_THEY_ARE, 1, 1},
	{"TIME_TO_SEC", "my_time_to_sec", MY_INT, AS_THEY_ARE, 1, 1},
	{"PERIOD_ADD", "my_period_add", MY_INT, AS_THEY_ARE, 2, 2},
	{"PERIOD_DIFF", "my_period_diff", MY_INT, AS_THEY_ARE, 2, 2},
	{"DATEDIFF", "my_datediff", MY_INT, AS_THEY_ARE, 2, 2},
	{"TIMEDIFF", "my_timediff", MY_TIME, AS_THEY_ARE, 2, 2},
	{"ADDTIME", "my_addtime", MY_DATETIME, AS_THEY_ARE, 2, 2},
	{"SUBTIME", "my_subtime", MY_DATETIME, AS_THEY_ARE, 2, 2},
	{"CONVERT_TZ", "my_convert_tz", MY_DATETIME, AS_THEY_ARE, 3, 3},
	{"JSON_ARRAY", "my_json_array", MY_JSON, AS_JSON, 0, MANY},
	{"JSON_OBJECT", "my_json_object", MY_JSON, AS_JSON, 0, MANY},
	{"JSON_QUOTE", "my_json_quote", MY_VARCHAR, AS_THEY_ARE, 1, 1},
	{"JSON_UNQUOTE", "my_json_unquote", MY_VARCHAR, AS_THEY_ARE, 1, 1},
	{"JSON_EXTRACT", "my_json_extract", MY_JSON, AS_THEY_ARE, 2, -1},
	{"JSON_VALUE", "my_json_value", MY_VARCHAR, AS_THEY_ARE, 2, 2},
	{"JSON_QUERY", "my_json_query", MY_JSON, AS_THEY_ARE, 2, 2},
	{"JSON_EXISTS", "my_json_exists", TRUTH, AS_THEY_ARE, 2, 2},
	{"JSON_TYPE", "my_json_type", MY_VARCHAR, AS_THEY_ARE, 1, 1},
	{"JSON_DEPTH", "my_json_depth", MY_INT, AS_THEY_ARE, 1, 1},
	{"JSON_LENGTH", "my_json_length", MY_INT, AS_THEY_ARE, 1, 2},
	{"JSON_KEYS", "my_json_keys", MY_JSON, AS_THEY_ARE, 1, 2},
	{"JSON_VALID", "my_json_valid", TRUTH, AS_THEY_ARE, 1, 1},
	{"JSON_CONTAINS", "my_json_contains", TRUTH, AS_THEY_ARE, 2, 3},
	{"JSON_OVERLAPS", "my_json_overlaps", TRUTH, AS_THEY_ARE, 2, 2},
	{"JSON_EQUALS", "my_json_equals", TRUTH, AS_THEY_ARE, 2, 2},
	{"JSON_CONTAINS_PATH", "my_json_contains_path", TRUTH, AS_THEY_ARE, 3, -1},
	{"JSON_SEARCH", "my_json_search", MY_JSON, AS_THEY_ARE, 3, -1},
	{"JSON_SET", "my_json_set", MY_JSON, AS_JSON, 3, MANY},
	{"JSON_INSERT", "my_json_insert", MY_JSON, AS_JSON, 3, MANY},
	{"JSON_REPLACE", "my_json_replace", MY_JSON, AS_JSON, 3, MANY},
	{"JSON_REMOVE", "my_json_remove", MY_JSON, AS_THEY_ARE, 2, -1},
	{"JSON_ARRAY_APPEND", "my_json_array_append", MY_JSON, AS_JSON, 3, -1},
	{"JSON_ARRAY_INSERT", "my_json_array_insert", MY_JSON, AS_JSON, 3, -1},
	{"JSON_MERGE", "my_json_merge_preserve", MY_JSON, AS_THEY_ARE, 2, -1},
	{"JSON_MERGE_PRESERVE", "my_json_merge_preserve", MY_JSON, AS_THEY_ARE, 2, -1},
	{"JSON_MERGE_PATCH", "my_json_merge_patch", MY_JSON, AS_THEY_ARE, 2, -1},
	{"JSON_COMPACT", "my_json_compact", MY_JSON, AS_THEY_ARE, 1, 1},
	{"JSON_LOOSE", "my_json_loose", MY_JSON, AS_THEY_ARE, 1, 1},
	{"JSON_DETAILED", "my_json_detailed", MY_JSON, AS_THEY_ARE, 1, 2},
	{"JSON_PRETTY", "my_json_detailed", MY_JSON, AS_THEY_ARE, 1, 2},
	{"JSON_NORMALIZE", "my_json_normalize", MY_JSON, AS_THEY_ARE, 1, 1},
	{"JSON_OBJECTAGG", "my_json_objectagg", MY_JSON, AS_JSON, 2, 2},
	{"BIT_AND", "my_bit_and_all", UNSIGNED, AS_BITS, 1, 1},
	{"BIT_OR", "my_bit_or_all", UNSIGNED, AS_BITS, 1, 1},
	{"BIT_XOR", "my_bit_xor_all", UNSIGNED, AS_BITS, 1, 1},
};

/* Functions of MySQL 8. MariaDB users have stored functions of these names, which take
 * precedence. */
static const struct call_mapping newer_calls[] = {
	{"UUID_TO_BIN", "my_uuid_to_bin", MY_VARBINARY, AS_TEXT, 1, 2},
	{"BIN_TO_UUID", "my_bin_to_uuid", MY_VARCHAR, AS_TEXT, 1, 2},
	{"IS_UUID", "my_is_uuid", TRUTH, AS_TEXT, 1, 1},
};

const struct term *call_arguments(struct emit *m, const struct ast *x, resolver *how)
{
	return operands_list(m, resolve_each(m, x->first, NULL, how));
}

static uint32_t length_of(int base)
{
	switch (base) {
	case MY_VARCHAR:
	case MY_VARBINARY:
		return 255;
	case MY_INT:
		return 10;
	case MY_BIGINT:
		return 21;
	case MY_DOUBLE:
		return 23;
	case MY_JSON:
	case MY_LONGTEXT:
		return my_type(base).length;
	default:
		return 0;
	}
}

static struct typed result_of(const struct emit *m, const struct call_mapping *c,
			      struct typed texts)
{
	if (c->base == TRUTH)
		return typed_truth(false);
	struct typed t = typed_of(c->base == UNSIGNED	    ? MY_BIGINT
				  : c->base == UNSIGNED_INT ? MY_INT
							    : (enum my_base)c->base);
	t.type.is_unsigned = c->base == UNSIGNED || c->base == UNSIGNED_INT;
	t.type.length = length_of(t.type.base);
	t.marked = c->base == MY_DOUBLE;
	if (c->most == 0 && t.marked) {
		t.type.scale = 6; /* PI() */
		t.marked = false;
		t.type.length = 8;
	}
	if (t.type.base == MY_JSON)
		t.coercion = 2;
	if (t.type.base != MY_VARCHAR)
		return t;
	if (strncmp(c->name, "JSON_", strlen("JSON_")) == 0)
		return t;
	collate_copy(&t, collate_text(m));
	if (call_is(&(struct ast){.text = slice_str(c->name)},
		    "HEX MD5 SHA SHA1 SHA2 TO_BASE64 CONV"))
		return t;
	if (typed_is_text(texts) && texts.coercion == t.coercion && collate_charset(texts.type))
		collate_copy(&t, texts);
	collate_join(&t, texts);
	return t;
}

/* SQLite's functions that MySQL lacks, or has with other arguments. */
struct sqlite_call {
	const char *names;
	int least, most;
};

static const struct sqlite_call sqlite_calls[] = {
	{"changes last_insert_rowid random sqlite_version", 0, 0},
	{"date datetime julianday time unixepoch", 0, -1},
	{"strftime", 1, -1},
	{"timediff", 2, 2},
	{"max min", 2, -1},
	{"char format json_array_length json_group_array json_patch json_error_position printf", 1,
	 -1},
	{"json_insert json_replace json_set", 3, -1},
	{"glob json_group_object nullif", 2, 2},
	{"hex json lower quote randomblob sign soundex total typeof unicode unlikely upper "
	 "zeroblob",
	 1, 1},
	{"iif", 2, -1},
	{"round", 1, 2},
	{"replace", 3, 3},
	{"json_type", 2, 2},
	{"ltrim rtrim substr trim", 1, 3},
};

bool call_of_sqlite(struct emit *m, const struct ast *x, struct typed *ret)
{
	int n = 0;

	for (const struct ast *a = x->first; a; a = a->next, n++)
		if (a->kind >= AST_SEPARATOR && a->kind != AST_SUBQUERY)
			return false;
	for (size_t i = 0; i < sizeof sqlite_calls / sizeof sqlite_calls[0]; i++) {
		const struct sqlite_call *c = &sqlite_calls[i];
		if (n < c->least || (c->most >= 0 && n > c->most) || !call_is(x, c->names))
			continue;
		m->undescribed = true; /* some are random, or read the clock */
		*ret = VALUE(m, typed_of(MY_UNKNOWN), "%(%%)", x->text,
			     x->flags & AST_F_DISTINCT ? "DISTINCT " : "",
			     call_arguments(m, x, resolve_value));
		return true;
	}
	return false;
}

/* What depends on a text's bytes, not on its letters. */
static const char of_bytes[] =
	"LENGTH LENGTHB OCTET_LENGTH BIT_LENGTH HEX ASCII ORD MD5 SHA SHA1 SHA2 "
	"CRC32 CRC32C TO_BASE64 AES_ENCRYPT COMPRESS";

/* The string that is searched or changed decides on the collation. */
static const char of_subject[] =
	"LOCATE POSITION INSTR REPLACE LPAD RPAD INSERT SUBSTRING_INDEX REPEAT REGEXP_REPLACE";

/* Binary strings among the arguments become a part of the result. */
static const char of_joins[] = "CONCAT CONCAT_WS REPLACE INSERT LPAD RPAD SUBSTRING_INDEX ELT";

static const char of_dates[] =
	"DATE YEAR QUARTER MONTH DAY DAYOFMONTH DAYOFYEAR DAYOFWEEK WEEKDAY WEEKOFYEAR WEEK "
	"YEARWEEK DAYNAME MONTHNAME LAST_DAY TO_DAYS TO_SECONDS DATEDIFF DATE_FORMAT";

/* DATE('now') is NULL for MySQL, and the current date for SQLite. */
static bool is_now(const struct ast *x)
{
	return call_is(x, "DATE TIME") && x->first && x->first->kind == AST_TEXT &&
	       !x->first->next && slice_is(x->first->text, "now");
}

/* Arguments that release 0.3.0 converted wrongly. false: it is none of them. */
static bool revised_argument(struct emit *m, const struct ast *x, const struct ast *a,
			     unsigned place, struct typed *ret)
{
	if ((place % 2 == 0 && call_is(x, "JSON_OBJECT JSON_OBJECTAGG")) ||
	    (place == 2 && call_is(x, "JSON_SEARCH")))
		*ret = resolve_shown(m, a);
	else if ((place == 4 && call_is(x, "EXPORT_SET")) || (place == 1 && call_is(x, "SHA2")))
		*ret = argument_amount(m, a);
	else
		return false;
	return true;
}

/* FIELD compares numbers if one of its arguments is a number. */
static void unite_numbers(struct emit *m, struct operands all)
{
	bool any = false;

	for (uint32_t i = 0; i < all.n; i++)
		any |= my_type_number(all.of[i].type);
	for (struct typed *t = all.of; any && t < all.of + all.n; t++)
		*t = argument_number(m, *t);
}

static struct typed argument(struct emit *m, const struct ast *x, const struct call_mapping *c,
			     const struct ast *a, unsigned place)
{
	struct typed t;

	if (emit_is_revised(m) && revised_argument(m, x, a, place, &t))
		return t;
	if (place == 0 && call_is(x, "CONV BIN OCT")) {
		t = resolve(m, a);
		if (typed_is_text(t) && emit_is_revised(m) && !call_is(x, "CONV"))
			return VALUE(m, t, "nullif(%||'','')", t);
		if (t.hex || t.type.base == MY_BIT)
			t = typed_with(typed_whole(21, true), convert_to_number(m, t).term);
		return call_is(x, "CONV") ? convert_to_text(m, t)
					  : convert_to_argument(m, convert_from_bytes(m, t));
	}
	if (place == 0 && call_is(x, "MAKE_SET EXPORT_SET"))
		return argument_mask(m, a);
	if (place == 1 && call_is(x, "DATE_FORMAT TIME_FORMAT"))
		return resolve_shown(m, a);

	t = argument_counts(x, place)	? argument_amount(m, a)
	    : c->arguments == AS_TEXT	? resolve_shown(m, a)
	    : c->arguments == AS_JSON	? resolve_json(m, a)
	    : c->arguments == AS_NUMBER ? resolve_number(m, a)
	    : c->arguments == AS_BITS	? operator_bits(m, a)
					: resolve_argument(m, a);

	if (t.type.base == MY_JSON && t.column && c->base == MY_JSON && c->arguments != AS_JSON &&
	    !t.type.legacy)
		return convert_to_json(m, t);
	if (typed_is_large(t) && call_is(x, "JSON_UNQUOTE"))
		return convert_to_text(m, t);
	if (slice_begins(slice_str(c->name), "JSON_"))
		return call_json_argument(m, x, place, parameter_as_string(m, t));
	if (m->strict && !emit_is_legacy(m) && call_is(x, "LN LOG LOG2 LOG10"))
		return VALUE(m, t, "my_positive(%)", t);
	if (place == 0 && call_is(x, "HOUR MINUTE SECOND MICROSECOND TIME_FORMAT"))
		return clock_time(m, t);
	if (place && call_is(x, "ELT") && /* it returns its argument as it is */
	    (typed_is_double(t) || (emit_may_correct(m) && (my_type_whole(t.type) || t.param))))
		return VALUE(m, t, "my_as_char(%)", t);
	if (!call_is(x, of_dates))
		return t;
	t = clock_date(m, argument_year(m, t));
	return place == 0 || call_is(x, "DATEDIFF") ? clock_sure(m, t, call_is(x, "DATE")) : t;
}

/* Calls whose SQL function alone does not give MySQL's result. `t` is the call with `list`. */
static struct typed corrected_call(struct emit *m, const struct ast *x,
				   const struct call_mapping *c, const struct term *list,
				   struct typed t)
{
	if (call_is(x, "IS_IPV4 IS_IPV6 IS_IPV4_COMPAT IS_IPV4_MAPPED") &&
	    m->c->session->variables->defaults.compat)
		return VALUE(m, t, "iif(% IS NULL,NULL,%)", list, t);
	if (call_is(x, "DEGREES RADIANS")) /* the order of operations decides the last bit */
		return VALUE(m, t, "my_multiply(%,%(1))", list, c->becomes);
	return t;
}

static struct typed by_table(struct emit *m, const struct ast *x, const struct call_mapping *c)
{
	struct typed texts = typed_of(MY_NULL), t = typed_of(MY_UNKNOWN);
	int n = (int)ast_count(x);

	if (n < c->least || (c->most >= 0 && n > c->most) || is_now(x)) {
		if (!call_of_sqlite(m, x, &t))
			call_wrong_count(m, x);
		return t;
	}

	struct operands given = operands_new(m, (uint32_t)n), passed = operands_new(m, given.n);
	const struct ast *a = x->first;
	for (uint32_t i = 0; i < passed.n; i++, a = a->next) {
		t = given.of[i] = argument(m, x, c, a, i);
		if ((c->arguments == AS_TEXT && t.type.collation == COLLATION_BINARY) ||
		    (i == 0 && call_is(x, of_bytes)) ||
		    (i == 1 && call_is(x, "AES_ENCRYPT AES_DECRYPT")))
			t = collate_bytes(m, t);
		passed.of[i] = t;
		if (typed_is_null(texts) && typed_is_text(t))
			texts = t;
		if (!call_is(x, of_subject))
			collate_join(&texts, t);
		else if (i == call_is(x, "LOCATE POSITION"))
			texts = typed_is_text(t) ? t : collate_text(m);
	}

	if (call_is(x, "FIELD") && emit_is_revised(m))
		unite_numbers(m, passed);
	bool bytes = call_makes_bytes(x, given);
	bool decodes = !bytes && typed_is_text(texts) && call_is(x, of_joins);
	for (struct typed *p = passed.of; (bytes || decodes) && p < passed.of + passed.n; p++)
		*p = bytes		       ? collate_bytes(m, *p)
		     : my_type_binary(p->type) ? collate_decode(m, *p, texts)
					       : *p;
	enum weights weights = collate_call(m, x, passed, texts);
	if (call_is(x, "REGEXP_INSTR REGEXP_SUBSTR REGEXP_REPLACE") && passed.n > 1)
		passed.of[1].term =
			pattern_regexp(m, passed.of[1].term, collate_folds(texts, texts));
	const struct term *list = c->most == MANY ? call_many(m, passed) : operands_list(m, passed);
	if (n == 1 && call_is(x, "WEEK"))
		list = TERM(m, "%,%", list, (unsigned)session_number(m, "default_week_format"));
	const struct my_collation *set = collation_of(texts.type.collation);
	if (call_is(x, "SUBSTRING_INDEX") && emit_is_revised(m) &&
	    (bytes || (set && set->bytes_max == 1)))
		list = TERM(m, "%,1", list);
	if (call_is(x, "JSON_SEARCH") && passed.n > 2)
		weights = call_json_search_weights(m, passed.of[2]);
	t = result_of(m, c, texts);
	t.term = weights ? TERM(m, "%_by(%,%)", c->becomes, weights, list)
			 : TERM(m, "%(%)", c->becomes, list);
	t = call_length(m, x, given, emit_may_correct(m) ? corrected_call(m, x, c, list, t) : t);
	const struct term *cases =
		call_is(x, "FIELD") && emit_may_correct(m) ? call_many_field(m, given) : NULL;
	t.term = cases ? cases : t.term;
	m->warns |= t.type.length == PLAN_LENGTH_MAX && call_is(x, "REPEAT SPACE LPAD RPAD");
	return t;
}

void call_wrong_count(struct emit *m, const struct ast *x)
{
	if (!emit_ok(m))
		return;
	emit_fail(m, 1582, "42000",
		  "Incorrect parameter count in the call to native function '%.*s'",
		  (int)(x->text.n < 64 ? x->text.n : 64), (const char *)x->text.p);
	err_about(m->e, x->text);
}

bool call_is(const struct ast *x, const char *names)
{
	for (const char *end, *at = names; at; at = end ? end + 1 : NULL) {
		end = strchr(at, ' ');
		size_t n = end ? (size_t)(end - at) : strlen(at);
		if (n == x->text.n && strncasecmp(at, (const char *)x->text.p, n) == 0)
			return true;
	}
	return false;
}

struct typed call_resolve(struct emit *m, const struct ast *x)
{
	static const struct call_mapping replaces = {"REPLACE", "my_replace", MY_VARCHAR, AS_TEXT,
						     3,		MANY};
	static const struct call_mapping pretty = {
		"JSON_PRETTY", "my_json_pretty", MY_LONGTEXT, AS_THEY_ARE, 1, 1};
	struct typed t = typed_of(MY_UNKNOWN);

	if (!x->text.n && x->first) /* a stored function's: function.c */
		return resolve(m, x->first);
	if (x->first && x->first->kind == AST_QUALIFIER) {
		if (!function_call(m, x, &t))
			emit_uncovered_at(m, x);
		return t;
	}
	m->undescribed |= call_is(x, "RAND RANDOM_BYTES UUID UUID_SHORT SYS_GUID") ||
			  (x->first && call_is(x, "LAST_INSERT_ID"));
	if ((!is_now(x) && times_call(m, x, &t)) || call_special(m, x, &t) ||
	    clock_call(m, x, &t) || group_call(m, x, &t) || call_session(m, x, &t) ||
	    call_rare(m, x, &t) || pattern_regexp_with_match_type(m, x, &t))
		return t;
	const struct ast *chain = call_many_replaces(m, x);
	if (chain)
		return by_table(m, chain, &replaces);
	if (call_is(x, pretty.name) && ast_count(x) == 1 && !emit_is_legacy(m))
		return by_table(m, x, &pretty);
	for (size_t i = 0; i < sizeof calls / sizeof calls[0]; i++)
		if (call_is(x, calls[i].name))
			return by_table(m, x, &calls[i]);
	if (call_of_sqlite(m, x, &t) || function_call(m, x, &t))
		return t;
	for (size_t i = 0; i < sizeof newer_calls / sizeof newer_calls[0]; i++)
		if (call_is(x, newer_calls[i].name))
			return by_table(m, x, &newer_calls[i]);
	if (!call_spatial(m, x, &t) && !call_lacks(m, x))
		emit_uncovered_at(m, x); /* an aggregate, or an unknown function */
	return t;
}
