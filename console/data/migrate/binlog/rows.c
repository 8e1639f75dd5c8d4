#include "console/data/migrate/binlog/rows.h"

#include "common/mysql/packet.h"
#include "common/mysql/parse/lexeme.h"
#include "common/utf8.h"
#include "console/data/migrate/binlog/json.h"

enum { INSERT, UPDATE, DELETE };

/* Placeholder pointer for a value in binlog_image.text, which may be reallocated until the whole
 * row is read. */
static const uint8_t in_text[1];

void binlog_rows_init(struct binlog_rows *r, struct binlog_charsets *charsets)
{
	r->charsets = charsets;
	buf_init(&r->before.text, BINLOG_BYTES_MAX);
	r->after.text = r->inflated_event = r->inflated_value = r->before.text;
}

void binlog_rows_done(struct binlog_rows *r)
{
	buf_done(&r->before.text);
	buf_done(&r->after.text);
	buf_done(&r->inflated_event);
	buf_done(&r->inflated_value);
}

/* Returns the event type of an insert in the same row format as `type`; 0: not a row event. */
static unsigned format_of(unsigned type)
{
	static const unsigned formats[] = {BINLOG_ROWS_V1, BINLOG_ROWS_V2,
					   BINLOG_COMPRESSED_ROWS_V1, BINLOG_COMPRESSED_ROWS_V2};

	for (size_t i = 0; i < sizeof formats / sizeof formats[0]; i++) {
		if (type - formats[i] <= DELETE)
			return formats[i];
	}
	return type == BINLOG_PARTIAL_UPDATE ? BINLOG_ROWS_V2 : 0;
}

bool binlog_is_row_event(unsigned type)
{
	return format_of(type);
}

static struct slice take_bits(struct rd *r, size_t n)
{
	return rd_take(r, (n + 7) / 8);
}

static bool has_bit(struct slice bits, size_t i)
{
	return i / 8 < bits.n && bits.p[i / 8] >> i % 8 & 1;
}

static int incomplete(struct err *e)
{
	return err_set(e, ERR_REFUSED,
		       "a row was logged without all its columns; set binlog_row_image = FULL for "
		       "all sessions");
}

int binlog_rows_begin(struct binlog_rows *r, const struct binlog_table *t, struct binlog_event *v,
		      struct err *e)
{
	unsigned format = format_of(v->type);
	struct rd *body = &v->body;

	r->partial_json = v->type == BINLOG_PARTIAL_UPDATE;
	unsigned operation = r->partial_json ? UPDATE : v->type - format;
	if (format == BINLOG_ROWS_V2 || format == BINLOG_COMPRESSED_ROWS_V2)
		rd_take(body, rd_u16(body) - 2u); /* the partition */
	uint64_t n = packet_get_lenenc(body);
	r->before.present = operation == INSERT ? slice_of(NULL, 0) : take_bits(body, n);
	r->after.present = operation == DELETE ? slice_of(NULL, 0) : take_bits(body, n);
	if (!rd_ok(body) || n != t->columns_n)
		return binlog_malformed("a row event", e);
	r->unread = *body;
	if (format >= BINLOG_COMPRESSED_ROWS_V1) {
		if (binlog_inflate(rd_take(body, rd_left(body)), &r->inflated_event, e))
			return e->code;
		r->unread = rd_of(buf_slice(&r->inflated_event));
	}
	return rd_left(&r->unread) ? 0 : incomplete(e);
}

/* `v` is the number of an ENUM's member, or has a bit for each one of a SET. */
static bool put_members(const char *full_type, bool set, uint64_t v, struct buf *b)
{
	struct lexer l = lexer_of(slice_str(full_type), false);
	size_t start = b->len;

	while (v) {
		struct lexeme member = lexer_next(&l);
		if (member.kind == LEXEME_END || member.kind == LEXEME_BINARY)
			return false;
		if (member.kind != LEXEME_TEXT)
			continue;
		if (set ? v & 1 : v == 1) {
			if (b->len > start)
				buf_put_text(b, ",");
			lexeme_value(&member, false, b);
		}
		v = set ? v >> 1 : v - 1;
	}
	return true;
}

static void put_inet4(const uint8_t *p, struct buf *b)
{
	buf_printf(b, "%u.%u.%u.%u", p[0], p[1], p[2], p[3]);
}

/* Unlike inet_ntop(), MariaDB also abbreviates a single group of zeros. */
static void put_inet6(const uint8_t *p, struct buf *b)
{
	unsigned groups[8], gap = 8, gap_n = 0;

	for (unsigned i = 0, zeros = 0; i < 8; i++) {
		groups[i] = (unsigned)p[2 * i] << 8 | p[2 * i + 1];
		zeros = groups[i] ? 0 : zeros + 1;
		if (zeros > gap_n) {
			gap_n = zeros;
			gap = i + 1 - zeros;
		}
	}
	if (gap == 0 && (gap_n == 6 || (gap_n == 5 && groups[5] == 0xffff))) {
		buf_put_text(b, gap_n == 6 ? "::" : "::ffff:");
		put_inet4(p + 12, b);
		return;
	}
	for (unsigned i = 0; i < 8; i += i == gap ? gap_n : 1) {
		if (i == gap)
			buf_put_text(b, "::");
		else
			buf_printf(b, i && i != gap + gap_n ? ":%x" : "%x", groups[i]);
	}
}

static void put_notation(const struct binlog_column *c, struct slice stored, struct buf *b)
{
	uint8_t bytes[16] = {0};

	memcpy(bytes, stored.p, stored.n);
	if (c->notation == NOTATION_UUID) {
		for (size_t i = 0; i < sizeof bytes; i++)
			buf_printf(b, i >= 4 && i <= 10 && i % 2 == 0 ? "-%02x" : "%02x", bytes[i]);
	} else if (c->bytes == 4) {
		put_inet4(bytes, b);
	} else {
		put_inet6(bytes, b);
	}
}

static bool put_scalar(const struct binlog_column *c, const struct relation_column *as,
		       struct slice stored, struct buf *b)
{
	struct rd r = rd_of(stored);

	if (c->type == TYPE_ENUM || c->type == TYPE_SET)
		return put_members(as->full_type, c->type == TYPE_SET,
				   binlog_little_endian(&r, c->bytes), b);
	if (c->type == TYPE_NEWDECIMAL)
		binlog_put_decimal(&r, c->precision, c->scale, b);
	else if (c->type == TYPE_BIT)
		buf_put_number(b, binlog_big_endian(&r, c->bytes));
	else if (c->type == TYPE_YEAR)
		buf_put_number(b, stored.p[0] ? 1900u + stored.p[0] : 0);
	else if (as->form == FORM_TIME)
		binlog_put_time(&r, c->type, c->precision, b);
	else if (as->form == FORM_REAL)
		binlog_put_real(&r, c->bytes, b);
	else
		binlog_put_integer(&r, c->bytes, c->is_unsigned, b);
	return rd_ok(&r);
}

/* Returns 1, and appends nothing, if the stored bytes are the value. */
static int put_string(struct binlog_rows *r, const struct binlog_column *c,
		      const struct relation_column *as, struct slice stored, struct buf *b,
		      struct err *e)
{
	const char *charset = as->charset[0] ? as->charset : "utf8mb4";
	bool padded = c->type == TYPE_STRING && as->form == FORM_BYTES;

	if (c->type == TYPE_STRING && stored.n > c->bytes)
		return binlog_malformed("its value", e);
	if (c->notation) {
		put_notation(c, stored, b);
		return 0;
	}
	if (c->compressed && stored.n) {
		if (stored.p[0] && binlog_inflate(stored, &r->inflated_value, e))
			return e->code;
		stored = stored.p[0] ? buf_slice(&r->inflated_value) : slice_from(stored, 1);
	}
	if (as->form != FORM_BYTES &&
	    (strncmp(charset, "utf8", 4) || utf8_sound(stored) < stored.n)) {
		int lost = binlog_to_utf8(r->charsets, charset, stored, b, e);
		return lost <= 0 ? lost
				 : err_set(e, ERR_REFUSED,
					   "its %s text has bytes without a Unicode equivalent; "
					   "correct the value",
					   charset);
	}
	if (!c->compressed && !padded)
		return 1;
	buf_append(b, stored.p, stored.n);
	for (size_t i = stored.n; padded && i < c->bytes; i++)
		buf_append(b, "", 1);
	return 0;
}

static int decode_value(struct binlog_rows *r, const struct binlog_table *t, size_t i,
			struct slice stored, bool partial, struct binlog_image *image,
			struct err *e)
{
	const struct relation_column *as = &t->relation->columns[i];
	const struct binlog_column *c = &t->columns[i];
	struct buf *b = &image->text;
	size_t start = b->len;
	bool ok = true;
	int rc = 0;

	if (partial)
		ok = binlog_put_changed_json(r->before.values[i], stored, b);
	else if (c->type == TYPE_JSON)
		ok = binlog_put_json(stored, b);
	else if (c->length_bytes)
		rc = put_string(r, c, as, stored, b, e);
	else
		ok = put_scalar(c, as, stored, b);
	if (!buf_ok(b))
		rc = binlog_too_large(e);
	else if (!ok)
		rc = binlog_malformed("its value", e);
	image->values[i] = rc == 1 ? stored : slice_of(in_text, b->len - start);
	return rc < 0 ? err_wrap(e, "column %s", as->name) : 0;
}

/* `partial` has a bit for each JSON column. */
static int read_image(struct binlog_rows *r, const struct binlog_table *t, struct slice partial,
		      struct binlog_image *image, struct err *e)
{
	size_t present_n = 0, described_n = t->relation ? t->relation->columns_n : 0;
	struct rd *in = &r->unread;

	buf_trim(&image->text, BINLOG_KEEP_BYTES);
	if (!image->present.p)
		return 0;
	for (size_t i = 0; i < t->columns_n; i++)
		present_n += has_bit(image->present, i);
	struct slice nulls = take_bits(in, present_n);
	for (size_t i = 0, at = 0, json_at = 0; i < t->columns_n; i++) {
		const struct binlog_column *c = &t->columns[i];
		bool needed = i < described_n && !t->relation->columns[i].generated;
		bool is_partial = c->type == TYPE_JSON && has_bit(partial, json_at++);
		bool present = has_bit(image->present, i);

		image->values[i] = slice_of(NULL, 0);
		if (!present_n || (needed && !present))
			return incomplete(e);
		if (!present || has_bit(nulls, at++))
			continue;
		struct slice stored = rd_take(
			in, c->length_bytes ? binlog_little_endian(in, c->length_bytes) : c->bytes);
		if (!rd_ok(in))
			return binlog_malformed("a row", e);
		if (needed && decode_value(r, t, i, stored, is_partial, image, e))
			return e->code;
	}
	for (size_t i = 0, at = 0; i < described_n; i++) {
		if (image->values[i].p == in_text && image->values[i].n) {
			image->values[i].p = image->text.data + at;
			at += image->values[i].n;
		}
	}
	return 0;
}

int binlog_rows_next(struct binlog_rows *r, const struct binlog_table *t,
		     struct source_change *change, struct err *e)
{
	struct slice partial = {0};

	change->relation = t->relation;
	change->before = r->before.present.p ? r->before.values : NULL;
	change->after = r->after.present.p ? r->after.values : NULL;
	if (read_image(r, t, partial, &r->before, e))
		return e->code;
	if (r->partial_json && packet_get_lenenc(&r->unread))
		partial = take_bits(&r->unread, t->json_n);
	return read_image(r, t, partial, &r->after, e);
}
