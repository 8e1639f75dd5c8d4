#include "agent/store/functions/functions.h"

#include "agent/store/functions/argument.h"
#include "agent/store/functions/local.h"
#include "common/mysql/text.h"

#include <math.h>
#include <regex.h>
#include <sodium.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

int functions_add(sqlite3 *db, const struct function_row *rows, struct err *e)
{
	for (size_t i = 0; rows[i].name; i++) {
		int flags = SQLITE_UTF8 | SQLITE_INNOCUOUS | SQLITE_SUBTYPE |
			    SQLITE_RESULT_SUBTYPE | (rows[i].changes ? 0 : SQLITE_DETERMINISTIC);
		void *word = (void *)(uintptr_t)rows[i].word;
		if (sqlite3_create_function_v2(db, rows[i].name, rows[i].arguments, flags, word,
					       rows[i].call, NULL, NULL, NULL) != SQLITE_OK)
			return err_set(e, ERR_NOMEM, "no memory for SQL functions");
	}
	return 0;
}

static const char *text_of(sqlite3_value *v)
{
	const unsigned char *text = sqlite3_value_text(v);

	return text ? (const char *)text : "";
}

static void answer(sqlite3_context *c, sqlite3_str *s)
{
	int n = sqlite3_str_length(s);
	char *text = sqlite3_str_finish(s);

	if (text)
		sqlite3_result_text(c, text, n, sqlite3_free);
	else
		sqlite3_result_text(c, "", 0, SQLITE_STATIC);
}

static void append(sqlite3_str *s, sqlite3_value *v)
{
	const char *text = text_of(v);

	sqlite3_str_append(s, text, sqlite3_value_bytes(v));
}

/* Length in bytes of the first `chars` characters. */
static size_t bytes_of(const char *text, sqlite3_int64 chars)
{
	const char *p = text;

	while (chars > 0 && *p) {
		p++;
		while ((*p & 0xc0) == 0x80)
			p++;
		chars--;
	}
	return (size_t)(p - text);
}

static sqlite3_int64 chars_of(const char *text)
{
	sqlite3_int64 n = 0;

	for (; *text; text++)
		n += (*text & 0xc0) != 0x80;
	return n;
}

static void concat(sqlite3_context *c, int n, sqlite3_value **values)
{
	if (argument_any_null(n, values))
		return;
	sqlite3_str *s = sqlite3_str_new(sqlite3_context_db_handle(c));
	for (int i = 0; i < n; i++)
		append(s, values[i]);
	answer(c, s);
}

static void concat_ws(sqlite3_context *c, int n, sqlite3_value **values)
{
	bool first = true;

	if (n < 1 || argument_any_null(1, values))
		return;
	sqlite3_str *s = sqlite3_str_new(sqlite3_context_db_handle(c));
	for (int i = 1; i < n; i++) {
		if (sqlite3_value_type(values[i]) == SQLITE_NULL)
			continue;
		if (!first)
			append(s, values[0]);
		first = false;
		append(s, values[i]);
	}
	answer(c, s);
}

static void left_part(sqlite3_context *c, int n, sqlite3_value **values)
{
	if (argument_any_null(n, values))
		return;
	const char *text = text_of(values[0]);
	size_t bytes = bytes_of(text, sqlite3_value_int64(values[1]));
	sqlite3_result_text(c, text, (int)bytes, SQLITE_TRANSIENT);
}

static void right_part(sqlite3_context *c, int n, sqlite3_value **values)
{
	if (argument_any_null(n, values))
		return;
	const char *text = text_of(values[0]);
	sqlite3_int64 keep = sqlite3_value_int64(values[1]);
	size_t skip = bytes_of(text, chars_of(text) - (keep > 0 ? keep : 0));
	sqlite3_result_text(c, text + skip, -1, SQLITE_TRANSIENT);
}

static void is_null(sqlite3_context *c, int n, sqlite3_value **values)
{
	sqlite3_result_int(c, argument_any_null(n, values));
}

static void repeat(sqlite3_context *c, int n, sqlite3_value **values)
{
	if (argument_any_null(n, values))
		return;
	sqlite3 *db = sqlite3_context_db_handle(c);
	sqlite3_int64 times = sqlite3_value_int64(values[n - 1]);
	const char *text = n == 1 ? " " : text_of(values[0]);
	sqlite3_int64 bytes = n == 1 ? 1 : sqlite3_value_bytes(values[0]);
	if (times > 0 && bytes > 0 && times > sqlite3_limit(db, SQLITE_LIMIT_LENGTH, -1) / bytes) {
		sqlite3_result_error_toobig(c);
		return;
	}
	sqlite3_str *s = sqlite3_str_new(db);
	for (; times > 0 && bytes > 0; times--)
		sqlite3_str_append(s, text, (int)bytes);
	answer(c, s);
}

static void pad(sqlite3_context *c, int n, sqlite3_value **values)
{
	bool left = strcmp(sqlite3_user_data(c), "left") == 0;

	if (argument_any_null(n, values))
		return;
	sqlite3 *db = sqlite3_context_db_handle(c);
	const char *text = text_of(values[0]), *with = n > 2 ? text_of(values[2]) : " ";
	sqlite3_int64 length = sqlite3_value_int64(values[1]), have = chars_of(text);
	sqlite3_int64 unit = chars_of(with);
	if (length < 0 || (length > have && unit == 0))
		return;
	if (length > sqlite3_limit(db, SQLITE_LIMIT_LENGTH, -1) / 4) {
		sqlite3_result_error_toobig(c);
		return;
	}
	sqlite3_str *s = sqlite3_str_new(db);
	if (!left || length <= have)
		sqlite3_str_append(s, text, (int)bytes_of(text, length));
	for (sqlite3_int64 missing = length - have; missing > 0; missing -= unit)
		sqlite3_str_append(s, with, (int)bytes_of(with, missing));
	if (left && length > have)
		sqlite3_str_appendall(s, text);
	answer(c, s);
}

static void reverse(sqlite3_context *c, int n, sqlite3_value **values)
{
	if (argument_any_null(n, values))
		return;
	sqlite3_str *s = sqlite3_str_new(sqlite3_context_db_handle(c));
	const char *text = text_of(values[0]), *end = text + sqlite3_value_bytes(values[0]);
	while (end > text) {
		const char *last = end;
		do {
			last--;
		} while (last > text && (*last & 0xc0) == 0x80);
		sqlite3_str_append(s, last, (int)(end - last));
		end = last;
	}
	answer(c, s);
}

/* locate(what, in[, from]) */
static void locate(sqlite3_context *c, int n, sqlite3_value **values)
{
	if (argument_any_null(n, values))
		return;
	const char *what = text_of(values[0]), *in = text_of(values[1]);
	sqlite3_int64 from = n > 2 ? sqlite3_value_int64(values[2]) : 1;
	if (from < 1 || from > chars_of(in) + 1) {
		sqlite3_result_int(c, 0);
		return;
	}
	const char *found = strcasestr(in + bytes_of(in, from - 1), what);
	sqlite3_int64 at = 0;
	for (const char *p = in; found && p < found; p++)
		at += (*p & 0xc0) != 0x80;
	sqlite3_result_int64(c, found ? at + 1 : 0);
}

/* substring_index(text, separator, count): the text before the count-th separator; a negative count
 * counts from the end. */
static void substring_index(sqlite3_context *c, int n, sqlite3_value **values)
{
	if (argument_any_null(n, values))
		return;
	struct slice text = slice_str(text_of(values[0])),
		     separator = slice_str(text_of(values[1]));
	result_slice(c, text_before(text, separator, sqlite3_value_int64(values[2])), false);
}

static void find_in_set(sqlite3_context *c, int n, sqlite3_value **values)
{
	if (argument_any_null(n, values))
		return;
	const char *what = text_of(values[0]), *set = text_of(values[1]);
	size_t width = strlen(what);
	int found = 0;
	for (int at = 1; *set; at++) {
		size_t len = strcspn(set, ",");
		if (len == width && memcmp(set, what, len) == 0) {
			found = at;
			break;
		}
		set += len + (set[len] == ',');
	}
	sqlite3_result_int(c, found);
}

static void field(sqlite3_context *c, int n, sqlite3_value **values)
{
	int found = 0;

	for (int i = 1; i < n && !found; i++)
		if (!argument_any_null(1, values) && !argument_any_null(1, values + i) &&
		    strcasecmp(text_of(values[0]), text_of(values[i])) == 0)
			found = i;
	sqlite3_result_int(c, found);
}

static void elt(sqlite3_context *c, int n, sqlite3_value **values)
{
	sqlite3_int64 at = n > 0 ? sqlite3_value_int64(values[0]) : 0;

	if (at >= 1 && at < n)
		sqlite3_result_value(c, values[at]);
}

static void ascii(sqlite3_context *c, int n, sqlite3_value **values)
{
	if (!argument_any_null(n, values))
		sqlite3_result_int(c, (unsigned char)text_of(values[0])[0]);
}

static void octets(sqlite3_context *c, int n, sqlite3_value **values)
{
	if (!argument_any_null(n, values))
		sqlite3_result_int(c,
				   (sqlite3_value_blob(values[0]), sqlite3_value_bytes(values[0])));
}

static void unhex(sqlite3_context *c, int n, sqlite3_value **values)
{
	if (argument_any_null(n, values))
		return;
	const char *text = text_of(values[0]);
	size_t length = strlen(text);
	unsigned char *bytes = sqlite3_malloc64(length / 2 + 1);
	size_t used = 0;
	if (!bytes) {
		sqlite3_result_error_nomem(c);
	} else if (length % 2 ||
		   sodium_hex2bin(bytes, length / 2 + 1, text, length, NULL, &used, NULL) != 0 ||
		   used != length / 2) {
		sqlite3_free(bytes);
	} else {
		sqlite3_result_blob(c, bytes, (int)used, sqlite3_free);
	}
}

static void truncate_number(sqlite3_context *c, int n, sqlite3_value **values)
{
	if (argument_any_null(n, values))
		return;
	double unit = pow(10, sqlite3_value_double(values[1]));
	sqlite3_result_double(c, trunc(sqlite3_value_double(values[0]) * unit) / unit);
}

static void random_number(sqlite3_context *c, int n, sqlite3_value **values)
{
	(void)n;
	(void)values;
	sqlite3_result_double(c, (double)(local_random() >> 11) * 0x1p-53);
}

static void uuid(sqlite3_context *c, int n, sqlite3_value **values)
{
	uint8_t b[16];
	char text[40];

	(void)n;
	(void)values;
	for (size_t at = 0; at < sizeof b; at += sizeof(uint64_t))
		memcpy(b + at, &(uint64_t){local_random()}, sizeof(uint64_t));
	b[6] = (uint8_t)((b[6] & 0x0f) | 0x40);
	b[8] = (uint8_t)((b[8] & 0x3f) | 0x80);
	snprintf(text, sizeof text,
		 "%02x%02x%02x%02x-%02x%02x-%02x%02x-%02x%02x-%02x%02x%02x%02x%02x%02x", b[0], b[1],
		 b[2], b[3], b[4], b[5], b[6], b[7], b[8], b[9], b[10], b[11], b[12], b[13], b[14],
		 b[15]);
	sqlite3_result_text(c, text, 36, SQLITE_TRANSIENT);
}

/* Microseconds plus a random part, since all nodes generate them: values are unique, and increase
 * on each node. 63 bits last until 2041. */
static void uuid_short(sqlite3_context *c, int n, sqlite3_value **values)
{
	static atomic_uint_fast64_t last;
	struct timespec now;
	uint16_t random;

	(void)n;
	(void)values;
	sqlite3_randomness(sizeof random, &random);
	clock_gettime(CLOCK_REALTIME, &now);
	uint64_t us = (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000;
	uint64_t next = us << 12 | (random & 0xfff), before = atomic_load(&last);
	do
		next = next > before ? next : (before | 0xfff) + 1 + (random & 0xfff);
	while (!atomic_compare_exchange_weak(&last, &before, next));
	sqlite3_result_int64(c, (int64_t)next);
}

static void sha2(sqlite3_context *c, int n, sqlite3_value **values)
{
	unsigned char hash[crypto_hash_sha512_BYTES];
	char hex[2 * sizeof hash + 1];

	if (argument_any_null(n, values))
		return;
	int bits = sqlite3_value_int(values[1]);
	const void *text = sqlite3_value_blob(values[0]);
	size_t length = (size_t)sqlite3_value_bytes(values[0]);
	if (bits == 512)
		crypto_hash_sha512(hash, text, length);
	else if (bits == 256 || bits == 0)
		crypto_hash_sha256(hash, text, length);
	else
		return;
	sodium_bin2hex(hex, sizeof hex, hash,
		       bits == 512 ? crypto_hash_sha512_BYTES : crypto_hash_sha256_BYTES);
	sqlite3_result_text(c, hex, -1, SQLITE_TRANSIENT);
}

static void free_regex(void *p)
{
	regfree(p);
	free(p);
}

/* Whether a pattern's repetitions are small enough. They are expanded when it is compiled, so
 * {1000}{1000} would take all memory. */
static bool is_modest(const char *pattern)
{
	double product = 1;

	for (const char *p = strchr(pattern, '{'); p; p = strchr(p + 1, '{')) {
		double least = strtod(p + 1, NULL);
		const char *comma = p + 1 + strspn(p + 1, "0123456789");
		double most = *comma == ',' ? strtod(comma + 1, NULL) : 0;
		product *= 1 + (most > least ? most : least);
	}
	return product <= 10000 && strlen(pattern) <= 4096;
}

/* text REGEXP pattern calls regexp(pattern, text). Its patterns are POSIX's, to which PCRE2 gives
 * other meanings (\<, a+?, [\]) and which it may reject or give up on, so it cannot take over. */
static void regexp(sqlite3_context *c, int n, sqlite3_value **values)
{
	if (argument_any_null(n, values))
		return;
	regex_t *compiled = sqlite3_get_auxdata(c, 0);
	regex_t *made = compiled ? NULL : malloc(sizeof *made);
	if (!compiled && !made) {
		sqlite3_result_error_nomem(c);
		return;
	}
	if (made && !is_modest(text_of(values[0]))) {
		free(made);
		sqlite3_result_error(c, "the regular expression is too large", -1);
		return;
	}
	if (made && regcomp(made, text_of(values[0]), REG_EXTENDED | REG_ICASE | REG_NOSUB) != 0) {
		free(made);
		sqlite3_result_error(c, "the regular expression is invalid", -1);
		return;
	}
	const regex_t *use = compiled ? compiled : made;
	sqlite3_result_int(c, regexec(use, text_of(values[1]), 0, NULL, 0) == 0);
	if (made)
		sqlite3_set_auxdata(c, 0, made, free_regex);
}

static void compare(sqlite3_context *c, int n, sqlite3_value **values)
{
	if (argument_any_null(n, values))
		return;
	int order = strcmp(text_of(values[0]), text_of(values[1]));
	sqlite3_result_int(c, (order > 0) - (order < 0));
}

const struct function_row released_functions[] = {
	{"concat", -1, concat, NULL, false},
	{"concat_ws", -1, concat_ws, NULL, false},
	{"text_left", 2, left_part, NULL, false},
	{"text_right", 2, right_part, NULL, false},
	{"is_null", 1, is_null, NULL, false},
	{"repeat", 2, repeat, NULL, false},
	{"space", 1, repeat, NULL, false},
	{"lpad", 3, pad, "left", false},
	{"rpad", 3, pad, "right", false},
	{"reverse", 1, reverse, NULL, false},
	{"locate", 2, locate, NULL, false},
	{"locate", 3, locate, NULL, false},
	{"substring_index", 3, substring_index, NULL, false},
	{"find_in_set", 2, find_in_set, NULL, false},
	{"field", -1, field, NULL, false},
	{"elt", -1, elt, NULL, false},
	{"ascii", 1, ascii, NULL, false},
	{"octet_length", 1, octets, NULL, false},
	{"unhex", 1, unhex, NULL, false},
	{"truncate", 2, truncate_number, NULL, false},
	{"strcmp", 2, compare, NULL, false},
	{"regexp", 2, regexp, NULL, false},
	{"sha2", 2, sha2, NULL, false},
	{"rand", 0, random_number, NULL, true},
	{"rand", 1, random_number, NULL, true},
	{"uuid", 0, uuid, NULL, true},
	{"uuid_short", 0, uuid_short, NULL, true},
	{0},
};
