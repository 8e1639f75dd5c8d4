#include "console/testing/load/datagen/cell.h"

#include "console/testing/load/datagen/calendar.h"
#include "console/testing/load/datagen/ids.h"
#include "console/testing/load/datagen/number.h"
#include "console/testing/load/datagen/type_words.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define SHOWN_MAX 40 /* bytes of a value in a message */

static int refuse(const struct data_type *type, struct slice text, struct err *e)
{
	char shown[SHOWN_MAX + 1];
	size_t n = text.n < SHOWN_MAX ? text.n : SHOWN_MAX;

	for (size_t i = 0; i < n; i++)
		shown[i] = text.p[i] < ' ' || text.p[i] == 127 ? '?' : (char)text.p[i];
	/* Not through the middle of a character. */
	while (n < text.n && n > 0 && (text.p[n] & 0xc0) == 0x80)
		n--;
	shown[n] = 0;
	return err_set(e, ERR_INVALID, "'%s%s' is not a value of type %s", shown,
		       n < text.n ? "..." : "", data_kind_name(type->kind));
}

static int no_memory(struct err *e)
{
	return err_set(e, ERR_NOMEM, "out of memory for a value");
}

static bool parse_bool(struct slice text, int64_t *ret_value)
{
	static const char *const words[] = {"true", "t", "1", "false", "f", "0"};

	/* MySQL's BIT(1) */
	if (text.n == 1 && text.p[0] <= 1) {
		*ret_value = text.p[0];
		return true;
	}
	for (int i = 0; i < 6; i++) {
		if (slice_is(text, words[i])) {
			*ret_value = i < 3;
			return true;
		}
	}
	return false;
}

static bool parse_hex(struct slice text, uint8_t *to)
{
	if (text.n % 2)
		return false;
	for (size_t i = 0; i < text.n; i += 2) {
		int high = hex_digit(text.p[i]), low = hex_digit(text.p[i + 1]);
		if (high < 0 || low < 0)
			return false;
		*to++ = (uint8_t)(high << 4 | low);
	}
	return true;
}

static int digit64(uint8_t c)
{
	if (c >= 'A' && c <= 'Z')
		return c - 'A';
	if (c >= 'a' && c <= 'z')
		return c - 'a' + 26;
	if (c >= '0' && c <= '9')
		return c - '0' + 52;
	return c == '+' || c == '-' ? 62 : c == '/' || c == '_' ? 63 : -1;
}

static bool parse_base64(struct slice text, uint8_t *to, size_t *ret_n)
{
	uint32_t bits = 0, have = 0;
	size_t n = 0;

	while (text.n && text.p[text.n - 1] == '=')
		text.n--;
	for (size_t i = 0; i < text.n; i++) {
		int digit = digit64(text.p[i]);
		if (digit < 0)
			return false;
		bits = bits << 6 | (uint32_t)digit;
		have += 6;
		if (have >= 8) {
			have -= 8;
			to[n++] = (uint8_t)(bits >> have);
		}
	}
	*ret_n = n;
	return have < 6;
}

/* Hexadecimal digits need a mark, as they could also be base64. */
static int parse_bytes(const struct data_type *type, struct slice text, struct pool *space,
		       struct cell *ret_cell, struct err *e)
{
	uint8_t *to = pool_take(space, text.n + 1);
	bool marked =
		text.n >= 2 && (memcmp(text.p, "\\x", 2) == 0 || memcmp(text.p, "0x", 2) == 0);
	size_t n;

	if (!to)
		return no_memory(e);
	if (marked && parse_hex(slice_of(text.p + 2, text.n - 2), to))
		n = text.n / 2 - 1;
	else if (!parse_base64(text, to, &n))
		return refuse(type, text, e);
	*ret_cell = (struct cell){.kind = CELL_BYTES, .s = {to, n}};
	return 0;
}

static json_t *load_json(struct slice text)
{
	size_t flags = JSON_DECODE_ANY | JSON_ALLOW_NUL;
	json_t *value = json_loadb((const char *)text.p, text.n, flags, NULL);

	/* Integers of more than 64 bits fail to parse, so retry with integers read as reals. */
	return value ? value
		     : json_loadb((const char *)text.p, text.n, flags | JSON_DECODE_INT_AS_REAL,
				  NULL);
}

/* Copies JSON without the spaces between its parts. */
static int parse_json(const struct data_type *type, struct slice text, struct pool *space,
		      struct cell *ret_cell, struct err *e)
{
	json_t *value = load_json(text);
	uint8_t *to = pool_take(space, text.n + 1);
	bool in_text = false;
	size_t n = 0;

	if (!value)
		return refuse(type, text, e);
	json_decref(value);
	if (!to)
		return no_memory(e);
	for (size_t i = 0; i < text.n; i++) {
		uint8_t c = text.p[i];
		if (!in_text && (c == ' ' || c == '\t' || c == '\n' || c == '\r'))
			continue;
		to[n++] = c;
		if (c == '"')
			in_text = !in_text;
		else if (c == '\\' && i + 1 < text.n)
			to[n++] = text.p[++i];
	}
	*ret_cell = (struct cell){.kind = CELL_JSON, .s = {to, n}};
	return 0;
}

/* A list being parsed. It has at most one more element than the text has commas. */
struct list_elements {
	const struct data_type *element;
	struct pool *space;
	struct cell *cells;
	size_t n;
	struct err *e;
};

static int add_part(struct list_elements *p, struct slice text)
{
	return cell_parse(p->element, text, p->space, &p->cells[p->n++], p->e);
}

static int add_json(struct list_elements *p, const json_t *value)
{
	char text[NUMBER_TEXT_MAX];

	if (json_is_null(value))
		return add_part(p, (struct slice){0});
	if (json_is_string(value) && cell_kind_of(p->element->kind) != CELL_JSON)
		return add_part(p, slice_of(json_string_value(value), json_string_length(value)));
	if (json_is_boolean(value))
		return add_part(p, slice_str(json_is_true(value) ? "true" : "false"));
	if (json_is_number(value)) {
		char *end = json_is_integer(value) ? number_put(text, json_integer_value(value))
						   : number_put_real(text, json_real_value(value));
		return add_part(p, slice_of(text, (size_t)(end - text)));
	}
	char *all = json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);
	int rc = all ? add_part(p, slice_str(all)) : err_set(p->e, ERR_NOMEM, "out of memory");
	free(all);
	return rc;
}

static int parse_json_list(struct list_elements *p, const struct data_type *type, struct slice text)
{
	json_t *list = load_json(text);
	int rc = json_is_array(list) ? 0 : refuse(type, text, p->e);

	for (size_t i = 0; i < json_array_size(list) && !rc; i++)
		rc = add_json(p, json_array_get(list, i));
	json_decref(list);
	return rc;
}

/* Reads one part of a list as PostgreSQL writes it, from *at on: a word, a text in quotes, or a
 * list in braces. *at is behind it then. */
static int parse_braced_part(struct list_elements *p, struct slice text, size_t *at)
{
	uint8_t *to = pool_take(p->space, text.n - *at + 1);
	bool quoted = text.p[*at] == '"', in_text = false;
	size_t n = 0, depth = 0;

	if (!to)
		return no_memory(p->e);
	for (; *at < text.n; ++*at) {
		uint8_t c = text.p[*at];
		if (!in_text && depth == 0 && (c == ',' || c == '}'))
			break;
		if (!in_text)
			depth += (size_t)(c == '{') - (size_t)(c == '}');
		if (c == '"')
			in_text = !in_text;
		/* A nested list keeps its quotes and backslashes, since it is parsed again. */
		if (c == '"' && quoted)
			continue;
		if (c == '\\' && *at + 1 < text.n) {
			if (!quoted)
				to[n++] = c;
			c = text.p[++*at];
		}
		to[n++] = c;
	}
	struct slice part = {to, n};
	if (!quoted && slice_is(part, "NULL"))
		part.p = NULL;
	return add_part(p, part);
}

static int parse_braced_list(struct list_elements *p, const struct data_type *type,
			     struct slice text)
{
	size_t at = 1;

	if (text.p[text.n - 1] != '}')
		return refuse(type, text, p->e);
	while (at < text.n - 1) {
		int rc = parse_braced_part(p, text, &at);
		if (rc)
			return rc;
		if (at < text.n - 1 && text.p[at] != ',')
			return refuse(type, text, p->e);
		at++;
	}
	return 0;
}

static int parse_commas(struct list_elements *p, struct slice text)
{
	while (text.n > 0) {
		const uint8_t *comma = memchr(text.p, ',', text.n);
		size_t n = comma ? (size_t)(comma - text.p) : text.n;
		int rc = add_part(p, slice_of(text.p, n));
		if (rc)
			return rc;
		n += comma != NULL;
		text = slice_of(text.p + n, text.n - n);
	}
	return 0;
}

static int parse_list(const struct data_type *type, struct slice text, struct pool *space,
		      struct cell *ret_cell, struct err *e)
{
	static const struct data_type word = {.kind = DATA_TEXT};
	struct list_elements p = {type->element ? type->element : &word, space, NULL, 0, e};
	size_t most = 1;
	int rc;

	for (size_t i = 0; i < text.n; i++)
		most += text.p[i] == ',';
	p.cells = pool_take(space, most * sizeof *p.cells);
	if (!p.cells)
		return no_memory(e);
	if (text.n && text.p[0] == '{')
		rc = parse_braced_list(&p, type, text);
	else if (type->kind == DATA_SET && (text.n == 0 || text.p[0] != '['))
		rc = parse_commas(&p, text);
	else
		rc = parse_json_list(&p, type, text);
	if (!rc)
		*ret_cell = (struct cell){.kind = CELL_LIST, .list = {p.cells, p.n}};
	return rc;
}

static bool parse_time(enum data_kind kind, struct slice text, int64_t *ret_us)
{
	if (kind == DATA_TIME || kind == DATA_TIME_TZ)
		return calendar_read_time(text, ret_us);
	if (!calendar_read(text, ret_us))
		return false;
	if (kind == DATA_DATE) {
		int64_t of_day = *ret_us % DAY_US;
		*ret_us -= of_day < 0 ? of_day + DAY_US : of_day;
	}
	return true;
}

static int parse_copy(struct slice text, enum cell_kind kind, struct pool *space,
		      struct cell *ret_cell, struct err *e)
{
	const char *copy = pool_copy(space, text.p, text.n);

	if (!copy)
		return no_memory(e);
	*ret_cell = (struct cell){.kind = kind, .s = slice_of(copy, text.n)};
	return 0;
}

int cell_parse(const struct data_type *type, struct slice text, struct pool *space,
	       struct cell *ret_cell, struct err *e)
{
	struct cell c = {.kind = cell_kind_of(type->kind)};
	uint8_t id[16];
	bool right = false;
	int cut = 0;

	if (!text.p) {
		*ret_cell = (struct cell){.kind = CELL_NULL};
		return 0;
	}
	switch (c.kind) {
	case CELL_BOOL:
		right = parse_bool(text, &c.i);
		break;
	case CELL_INT:
		right = number_read(text, 0, &c.i, &cut) && cut == 0;
		break;
	case CELL_DECIMAL:
		right = number_read(text, type->scale, &c.i, &cut) && cut == 0;
		break;
	case CELL_REAL:
		right = number_read_real(text, &c.r);
		if (type->kind == DATA_FLOAT)
			c.r = (double)(float)c.r;
		break;
	case CELL_TIME:
		right = parse_time(type->kind, text, &c.i);
		break;
	case CELL_UUID:
		if (!uuid_read(text, id))
			break;
		return parse_copy(slice_of(id, 16), CELL_UUID, space, ret_cell, e);
	case CELL_BYTES:
		return parse_bytes(type, text, space, ret_cell, e);
	case CELL_JSON:
		return parse_json(type, text, space, ret_cell, e);
	case CELL_LIST:
		return parse_list(type, text, space, ret_cell, e);
	default:
		return parse_copy(text, CELL_TEXT, space, ret_cell, e);
	}
	if (!right)
		return refuse(type, text, e);
	*ret_cell = c;
	return 0;
}
