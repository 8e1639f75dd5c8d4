#include "console/text/cell.h"

#include "common/proto/value.h"

#include <string.h>

/* Appends as much of the text as there is room for. */
static void put_text(struct buf *b, const char *text, size_t n)
{
	size_t room = b->max - b->len;

	buf_append(b, text, n < room ? n : room);
}

/* Values that JSON cannot express are objects with one key. */
static void put_object(struct buf *b, const json_t *value)
{
	const char *hex = json_string_value(json_object_get(value, "hex"));
	const char *text_hex = json_string_value(json_object_get(value, "text_hex"));
	const char *real = json_string_value(json_object_get(value, "real"));

	if (hex || text_hex) {
		put_text(b, "x'", 2);
		put_text(b, hex ? hex : text_hex, strlen(hex ? hex : text_hex));
		put_text(b, "'", 1);
	} else if (real) {
		put_text(b, real, strlen(real));
	} else {
		cell_put_row(b, value);
	}
}

void cell_put(struct buf *b, const json_t *value)
{
	char number[40];

	switch (value ? json_typeof(value) : JSON_NULL) {
	case JSON_NULL:
		put_text(b, "NULL", 4);
		break;
	case JSON_STRING:
		put_text(b, json_string_value(value), json_string_length(value));
		break;
	case JSON_INTEGER:
		snprintf(number, sizeof number, "%" JSON_INTEGER_FORMAT, json_integer_value(value));
		put_text(b, number, strlen(number));
		break;
	case JSON_REAL:
		value_real_text(json_real_value(value), number, sizeof number);
		put_text(b, number, strlen(number));
		break;
	case JSON_TRUE:
	case JSON_FALSE:
		put_text(b, json_is_true(value) ? "true" : "false", json_is_true(value) ? 4 : 5);
		break;
	case JSON_ARRAY:
		break;
	case JSON_OBJECT:
		put_object(b, value);
		break;
	}
}

void cell_put_row(struct buf *b, const json_t *row)
{
	/* jansson's iterators do not accept const, but they change nothing. */
	json_t *object = (json_t *)(uintptr_t)row;
	const char *name;
	json_t *value;
	bool first = true;

	if (!json_is_object(row))
		return;
	json_object_foreach(object, name, value)
	{
		put_text(b, " ", first ? 0 : 1);
		put_text(b, name, strlen(name));
		put_text(b, "=", 1);
		cell_put(b, value);
		first = false;
	}
}
