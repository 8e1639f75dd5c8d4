#include "common/json.h"

#include "common/utf8.h"

#include <string.h>

int64_t json_field_int(const json_t *object, const char *key)
{
	return json_integer_value(json_object_get(object, key));
}

bool json_field_flag(const json_t *object, const char *key)
{
	return json_is_true(json_object_get(object, key));
}

double json_field_real(const json_t *object, const char *key)
{
	return json_number_value(json_object_get(object, key));
}

const char *json_field_text(const json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(object, key));

	return text ? text : "";
}

bool json_field_copy(const json_t *object, const char *key, char *ret_text, size_t size)
{
	const char *text = json_string_value(json_object_get(object, key));

	if (!text || strlen(text) >= size)
		return false;
	strcpy(ret_text, text);
	return true;
}

const json_t *json_find(const json_t *array, const char *key, int64_t value)
{
	for (size_t i = 0; i < json_array_size(array); i++)
		if (json_field_int(json_array_get(array, i), key) == value)
			return json_array_get(array, i);
	return NULL;
}

uint64_t json_field_count(const json_t *object, const char *key)
{
	int64_t number = json_field_int(object, key);

	return number > 0 ? (uint64_t)number : 0;
}

uint32_t json_field_count32(const json_t *object, const char *key)
{
	uint64_t number = json_field_count(object, key);

	return number < UINT32_MAX ? (uint32_t)number : UINT32_MAX;
}

/* Appends `s`, which must be valid UTF-8, as a JSON string. */
static void put_string(struct buf *b, struct slice s)
{
	size_t from = 0;

	buf_append(b, "\"", 1);
	for (size_t i = 0; i < s.n; i++) {
		uint8_t c = s.p[i];
		if (c >= 0x20 && c != '"' && c != '\\')
			continue;
		buf_append(b, s.p + from, i - from);
		from = i + 1;
		if (c == '"' || c == '\\')
			buf_printf(b, "\\%c", c);
		else if (c == '\n')
			buf_append(b, "\\n", 2);
		else if (c == '\t')
			buf_append(b, "\\t", 2);
		else
			buf_printf(b, "\\u%04x", c);
	}
	buf_append(b, s.p + from, s.n - from);
	buf_append(b, "\"", 1);
}

void json_put_text(struct buf *b, struct slice text)
{
	struct buf repaired;

	if (utf8_sound(text) == text.n) {
		put_string(b, text);
		return;
	}
	buf_init(&repaired, 3 * text.n + 1);
	utf8_repair(&repaired, text);
	put_string(b, buf_slice(&repaired));
	buf_done(&repaired);
}

static int append(const char *text, size_t n, void *b)
{
	buf_append(b, text, n);
	return 0;
}

void json_put(struct buf *b, const json_t *json)
{
	if (json_dump_callback(json, append, b, JSON_COMPACT) != 0)
		b->failed = true;
}

json_t *json_text(struct slice text)
{
	struct buf b;

	buf_init(&b, 3 * text.n + 1);
	utf8_repair(&b, text);
	json_t *string =
		buf_ok(&b) ? json_stringn_nocheck(b.len ? (const char *)b.data : "", b.len) : NULL;
	buf_done(&b);
	return string;
}
