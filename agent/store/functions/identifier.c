/* UUIDs between their text and their 16 bytes, and the casts to MariaDB's types UUID, INET4 and
 * INET6: functions.h. */
#include "agent/store/functions/argument.h"
#include "agent/store/functions/functions.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <string.h>

#define UUID_BYTES 16
#define SHOWN_MAX 128 /* of a text in an error */

/* Byte order for the swap flag: the high bits of the timestamp go first, so keys sort by time. */
static const uint8_t swapped[UUID_BYTES] = {6, 7, 4, 5, 0, 1, 2, 3, 8, 9, 10, 11, 12, 13, 14, 15};

static bool dash_before(size_t byte)
{
	return byte == 4 || byte == 6 || byte == 8 || byte == 10;
}

/* Accepts 32 hex digits, with all four dashes or none. The form with dashes may be in braces. */
static bool read_uuid(struct slice text, uint8_t *ret_bytes)
{
	if (text.n == 38 && text.p[0] == '{' && text.p[37] == '}')
		text = slice_of(text.p + 1, 36);
	if (text.n != 32 && text.n != 36)
		return false;
	const uint8_t *p = text.p;
	for (size_t i = 0; i < UUID_BYTES; i++, p += 2) {
		if (text.n == 36 && dash_before(i) && *p++ != '-')
			return false;
		if (!isxdigit(p[0]) || !isxdigit(p[1]))
			return false;
		ret_bytes[i] = (uint8_t)(hex_digit(p[0]) << 4 | hex_digit(p[1]));
	}
	return true;
}

static void result_uuid(sqlite3_context *c, const uint8_t *bytes)
{
	struct buf b;

	result_init(c, &b);
	for (size_t i = 0; i < UUID_BYTES; i++)
		buf_printf(&b, "%s%02x", dash_before(i) ? "-" : "", bytes[i]);
	result_text(c, &b);
}

static void refuse(sqlite3_context *c, struct slice text, const char *function)
{
	result_error(c, 1411, "HY000", "Incorrect string value: '%.*s' for function %s",
		     (int)(text.n < SHOWN_MAX ? text.n : SHOWN_MAX), (const char *)text.p,
		     function);
}

/* my_uuid_to_bin(text[, swaps]) */
static void to_bytes(sqlite3_context *c, int n, sqlite3_value **values)
{
	uint8_t read[UUID_BYTES], bytes[UUID_BYTES];
	bool swaps = n > 1 && argument_int(values[1]);
	char room[NUMBER_TEXT_MAX];

	if (argument_null(values[0]))
		return;
	struct slice text = argument_text(values[0], room);
	if (!read_uuid(text, read)) {
		refuse(c, text, "uuid_to_bin");
		return;
	}
	for (size_t i = 0; i < UUID_BYTES; i++)
		bytes[i] = read[swaps ? swapped[i] : i];
	result_slice(c, slice_of(bytes, sizeof bytes), true);
}

/* my_bin_to_uuid(bytes[, swaps]) */
static void to_text(sqlite3_context *c, int n, sqlite3_value **values)
{
	bool swaps = n > 1 && argument_int(values[1]);
	char room[NUMBER_TEXT_MAX];
	uint8_t bytes[UUID_BYTES];

	if (argument_null(values[0]))
		return;
	struct slice given = argument_text(values[0], room);
	if (given.n != UUID_BYTES) {
		refuse(c, given, "bin_to_uuid");
		return;
	}
	for (size_t i = 0; i < UUID_BYTES; i++)
		bytes[swaps ? swapped[i] : i] = given.p[i];
	result_uuid(c, bytes);
}

static void is_uuid(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];
	uint8_t bytes[UUID_BYTES];

	if (!argument_any_null(n, values))
		sqlite3_result_int(c, read_uuid(argument_text(values[0], room), bytes));
}

static void as_uuid(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];
	uint8_t bytes[UUID_BYTES];

	if (argument_any_null(n, values))
		return;
	struct slice given = argument_text(values[0], room);
	if (argument_is_binary(values[0]) && given.n == UUID_BYTES)
		result_uuid(c, given.p);
	else if (read_uuid(given, bytes))
		result_uuid(c, bytes);
}

/* my_as_inet4, my_as_inet6: of a text, or of the address's bytes */
static void as_address(sqlite3_context *c, int n, sqlite3_value **values)
{
	int family = sqlite3_user_data(c) ? AF_INET6 : AF_INET;
	char text[INET6_ADDRSTRLEN];
	uint8_t bytes[16];

	if (argument_any_null(n, values))
		return;
	if (argument_is_binary(values[0])) {
		if (sqlite3_value_bytes(values[0]) != (family == AF_INET6 ? 16 : 4))
			return;
		memcpy(bytes, sqlite3_value_blob(values[0]),
		       (size_t)sqlite3_value_bytes(values[0]));
	} else {
		const char *given = (const char *)sqlite3_value_text(values[0]);
		if (!given || inet_pton(family, given, bytes) != 1)
			return;
	}
	if (inet_ntop(family, bytes, text, sizeof text))
		result_slice(c, slice_str(text), false);
}

const struct function_row identifier_functions[] = {
	{"my_uuid_to_bin", 1, to_bytes, NULL, false},
	{"my_uuid_to_bin", 2, to_bytes, NULL, false},
	{"my_bin_to_uuid", 1, to_text, NULL, false},
	{"my_bin_to_uuid", 2, to_text, NULL, false},
	{"my_is_uuid", 1, is_uuid, NULL, false},
	{"my_as_uuid", 1, as_uuid, NULL, false},
	{"my_as_inet4", 1, as_address, NULL, false},
	{"my_as_inet6", 1, as_address, "6", false},
	{0},
};
