#include "agent/mysql/wire/charset.h"

#include "common/mysql/collation.h"
#include "common/utf8.h"

#include <string.h>
#include <strings.h>

#define PART_BYTES 4096 /* spare bytes reserved for each converted parameter */
#define NAME_BYTES_MAX 4096

void charset_choose(struct charsets *ret_sets, const struct variables *v, uint16_t login)
{
	const struct my_collation *named = collation_of(login);
	struct value client, results;

	*ret_sets = (struct charsets){0};
	if (variables_get(v, slice_str("character_set_client"), &client))
		encoding_named(client.s, &ret_sets->client);
	if (!variables_get(v, slice_str("character_set_results"), &results))
		return;
	encoding_named(results.s, &ret_sets->results);
	/* Clients of utf8mb3 get all characters, so they must be told of utf8mb4. */
	if (slice_eq(results.s, slice_str("utf8mb3")))
		return;
	/* MySQL reports the connection's collation. */
	if (v->defaults.compat && variables_is_set(v, "collation_connection"))
		named = collation_of(v->collation);
	ret_sets->reported = named && slice_eq(results.s, slice_str(named->charset))
				     ? named
				     : collation_of_charset(results.s, false);
}

void charset_login(struct variables *v, uint16_t collation)
{
	static const char *const names[] = {"character_set_client", "character_set_results",
					    "character_set_connection"};
	const struct my_collation *c = collation_of(collation);
	const char *encoding;
	/* Many drivers send utf8mb4_general_ci when the application has named no collation. */
	bool named = c && v->defaults.mysql && !c->is_default && strcmp(c->charset, "utf8mb4") == 0;

	if (!c || !encoding_named(slice_str(c->charset), &encoding) ||
	    (!encoding && c->id != COLLATION_BINARY && !named))
		return;
	struct value charset = value_text(slice_str(c->charset)),
		     name = value_text(slice_str(c->name));
	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
		variables_set(v, slice_str(names[i]), &charset, NULL);
	variables_set(v, slice_str("collation_connection"), &name, NULL);
	if (!named)
		variables_disown_collation(v);
}

/* The end of the literal in quotes at the beginning of the text. */
static size_t literal_end(struct slice text)
{
	size_t i = 1;

	for (; i < text.n && text.p[i] != text.p[0]; i++)
		i += text.p[i] == '\\';
	return i < text.n ? i + 1 : text.n;
}

/* Where the next _binary'…' has its quote; text.n: there is none. */
static size_t binary_literal(struct slice text)
{
	static const char word[] = "_binary";

	for (size_t i = 0; i + sizeof word < text.n; i++) {
		const uint8_t *at = memchr(text.p + i, '_', text.n - i);
		if (!at)
			break;
		i = (size_t)(at - text.p);
		size_t k = i + sizeof word - 1;
		if (k >= text.n || strncasecmp((const char *)at, word, sizeof word - 1) != 0)
			continue;
		while (k < text.n && text.p[k] == ' ')
			k++;
		if (k < text.n && (text.p[k] == '\'' || text.p[k] == '"'))
			return k;
	}
	return text.n;
}

void charset_read(const char *encoding, struct slice text, struct buf *to)
{
	if (slice_is_ascii(text)) {
		buf_append(to, text.p, text.n);
		return;
	}
	while (text.n > 0) {
		size_t quote = binary_literal(text);
		encoding_read(encoding, slice_of(text.p, quote), to);
		text = slice_from(text, quote);
		size_t end = text.n ? literal_end(text) : 0;
		buf_append(to, text.p, end);
		text = slice_from(text, end);
	}
}

static bool is_letters(const struct param *p)
{
	unsigned type = p->type & 0xff;

	return !p->long_data && (p->value.type == VALUE_TEXT || p->value.type == VALUE_BLOB) &&
	       (type == TYPE_VARCHAR || type == TYPE_VAR_STRING || type == TYPE_STRING) &&
	       !slice_is_ascii(p->value.s);
}

void charset_read_params(const char *encoding, struct param *params, uint32_t n, struct buf *to)
{
	size_t bytes = 0;

	/* The buffer must not move: a byte becomes three at most. */
	for (uint32_t i = 0; i < n; i++)
		bytes += is_letters(&params[i]) ? 3 * params[i].value.s.n + PART_BYTES : 0;
	if (bytes == 0 || !buf_reserve(to, bytes))
		return;
	for (uint32_t i = 0; i < n; i++) {
		if (!is_letters(&params[i]))
			continue;
		size_t from = to->len;
		encoding_read(encoding, params[i].value.s, to);
		params[i].value = value_text(slice_of(to->data + from, to->len - from));
	}
}

void charset_write_rows(const char *encoding, struct sql_result *r, struct buf *to)
{
	struct rd names = r->names, values = r->values;
	struct buf letters;
	size_t at = to->len;

	buf_init(&letters, to->max);
	for (uint32_t i = 0; i < 2 * r->columns_n; i++)
		wire_bytes(to, rd_bytes(&names));
	size_t middle = to->len;
	for (uint64_t i = 0; i < r->rows_n * r->columns_n && buf_ok(to); i++) {
		struct value v = value_get(&values);
		if (v.type == VALUE_TEXT) {
			buf_clear(&letters);
			encoding_write(encoding, v.s, &letters);
			v.s = buf_slice(&letters);
		}
		value_put(to, &v);
	}
	to->failed |= !buf_ok(&letters);
	buf_done(&letters);
	r->names = rd_of(slice_of(to->data + at, middle - at));
	r->values = rd_of(slice_of(to->data + middle, to->len - middle));
}

/* A literal's name may be any bytes, and drivers give up on a name that they cannot decode. */
static void write_name(const char *encoding, struct slice name, struct buf *to)
{
	while (name.n > 0) {
		size_t n = utf8_sound(name);
		if (encoding)
			encoding_write(encoding, slice_of(name.p, n), to);
		else
			buf_append(to, name.p, n);
		if (n < name.n)
			buf_printf(to, "\\x%02X", name.p[n++]);
		name = slice_from(name, n);
	}
}

void charset_write_column(const struct charsets *sets, struct packet_column column,
			  struct packet_out *o, bool with_default)
{
	struct slice *names[] = {&column.name, &column.original, &column.table,
				 &column.original_table, &column.database};
	struct buf written[sizeof names / sizeof names[0]];
	size_t n = 0;

	if (sets->reported && column.charset == CHARSET_UTF8MB4) {
		column.charset = sets->reported->id;
		if (column.length != UINT32_MAX)
			column.length = column.length / 4 * sets->reported->bytes_max;
	}
	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
		if (slice_is_ascii(*names[i]))
			continue;
		buf_init(&written[n], NAME_BYTES_MAX);
		write_name(sets->results, *names[i], &written[n]);
		*names[i] = buf_slice(&written[n++]);
	}
	packet_column(o, &column, with_default);
	while (n > 0)
		buf_done(&written[--n]);
}
