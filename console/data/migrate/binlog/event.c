#include "console/data/migrate/binlog/event.h"

#include "common/mysql/packet.h"

#define ZLIB_CONST
#include <zlib.h>
#include <zstd.h>

#define CHECKSUM_BYTES 4
#define FORMAT_VERSION 4

uint64_t binlog_little_endian(struct rd *r, size_t bytes)
{
	struct slice s = rd_take(r, bytes);
	uint64_t v = 0;

	while (s.n)
		v = v << 8 | s.p[--s.n];
	return v;
}

uint64_t binlog_big_endian(struct rd *r, size_t bytes)
{
	uint64_t v = 0;

	while (bytes--)
		v = v << 8 | rd_u8(r);
	return v;
}

uint64_t binlog_file_number(struct slice name)
{
	uint64_t number = 0;

	for (size_t i = 0; i < name.n; i++)
		number = name.p[i] >= '0' && name.p[i] <= '9' ? number * 10 + name.p[i] - '0' : 0;
	return number;
}

int binlog_malformed(const char *what, struct err *e)
{
	return err_set(e, ERR_REFUSED, "%s is damaged or has an unknown format", what);
}

int binlog_too_large(struct err *e)
{
	return err_set(e, ERR_REFUSED, "a change needs more than %u MiB", BINLOG_BYTES_MAX >> 20);
}

/* The first byte has the method, whether zlib's header is left out, and the size of the length. */
int binlog_inflate(struct slice packed, struct buf *to, struct err *e)
{
	struct rd r = rd_of(packed);
	uint8_t header = rd_u8(&r);
	uint64_t n = binlog_big_endian(&r, header & 7);
	z_stream z = {.next_in = r.p, .avail_in = (uInt)rd_left(&r), .avail_out = (uInt)n};

	buf_trim(to, BINLOG_KEEP_BYTES);
	if (!rd_ok(&r) || header >> 4 != Z_DEFLATED)
		return binlog_malformed("compressed data", e);
	if (n > BINLOG_BYTES_MAX || !(z.next_out = buf_reserve(to, n + 1)))
		return binlog_too_large(e);
	if (inflateInit2(&z, header & 8 ? -MAX_WBITS : MAX_WBITS) != Z_OK)
		return err_set(e, ERR_NOMEM, "no memory to decompress an event");
	bool whole = inflate(&z, Z_FINISH) == Z_STREAM_END && z.avail_out == 0;
	inflateEnd(&z);
	to->len = z.total_out;
	return whole ? 0 : binlog_malformed("compressed data", e);
}

/* Returns the size that the event claims. */
static uint32_t read_header(struct slice bytes, struct binlog_event *v, uint32_t *ret_end)
{
	v->body = rd_of(bytes);
	v->time_s = rd_u32(&v->body);
	v->type = rd_u8(&v->body);
	rd_u32(&v->body); /* the server */
	uint32_t size = rd_u32(&v->body);
	*ret_end = rd_u32(&v->body);
	v->flags = rd_u16(&v->body);
	return size;
}

static int open_payload(struct binlog_events *s, struct rd *r, struct err *e)
{
	enum { COMPRESSION = 2, UNCOMPRESSED_SIZE = 3, ZSTD = 0 };

	for (uint64_t field; (field = packet_get_lenenc(r));) {
		struct rd value = rd_of(packet_get_string(r));
		if (field == UNCOMPRESSED_SIZE)
			s->payload_left_bytes = packet_get_lenenc(&value);
		else if (field == COMPRESSION && packet_get_lenenc(&value) != ZSTD)
			r->bad = true;
	}
	s->payload = rd_take(r, rd_left(r));
	if (!rd_ok(r) || !s->payload_left_bytes)
		return binlog_malformed("a compressed transaction", e);
	if (!s->zstd) {
		buf_init(&s->inner, BINLOG_BYTES_MAX);
		if (!(s->zstd = ZSTD_createDCtx()))
			return err_set(e, ERR_NOMEM, "no memory to decompress a transaction");
	}
	ZSTD_DCtx_reset(s->zstd, ZSTD_reset_session_only);
	return 0;
}

static int decompress(struct binlog_events *s, size_t n, struct err *e)
{
	if (n > s->payload_left_bytes)
		return binlog_malformed("a compressed transaction", e);
	ZSTD_outBuffer out = {buf_reserve(&s->inner, n), n, 0};
	if (!out.dst)
		return binlog_too_large(e);
	while (out.pos < n) {
		ZSTD_inBuffer in = {s->payload.p, s->payload.n, 0};
		size_t had = out.pos;
		if (ZSTD_isError(ZSTD_decompressStream(s->zstd, &out, &in)) ||
		    (!in.pos && out.pos == had))
			return binlog_malformed("a compressed transaction", e);
		s->payload = slice_from(s->payload, in.pos);
	}
	s->inner.len += n;
	s->payload_left_bytes -= n;
	return 0;
}

static int next_in_payload(struct binlog_events *s, struct binlog_event *v, struct err *e)
{
	uint32_t end;

	buf_trim(&s->inner, BINLOG_KEEP_BYTES);
	if (decompress(s, BINLOG_HEADER_BYTES, e) ||
	    decompress(s, read_header(buf_slice(&s->inner), v, &end) - BINLOG_HEADER_BYTES, e))
		return e->code;
	read_header(buf_slice(&s->inner), v, &end);
	return 1;
}

static bool remove_checksum(struct slice bytes, struct rd *body)
{
	if (rd_left(body) < CHECKSUM_BYTES)
		return false;
	body->end -= CHECKSUM_BYTES;
	struct rd sum = rd_of(slice_of(body->end, CHECKSUM_BYTES));
	return rd_u32(&sum) == crc32_z(0, bytes.p, bytes.n - CHECKSUM_BYTES);
}

/* Reads a format description, which ends with the checksum algorithm and space for a checksum. */
static bool read_format(struct binlog_events *s, struct binlog_event *v)
{
	if (rd_u16(&v->body) != FORMAT_VERSION || rd_left(&v->body) <= CHECKSUM_BYTES)
		return false;
	s->checksums = v->body.end[-CHECKSUM_BYTES - 1];
	s->after.stamp = v->time_s;
	return true;
}

int binlog_events_next(struct binlog_events *s, struct binlog_event *v, struct err *e)
{
	struct slice bytes = s->input;
	uint32_t end;

	if (s->payload_left_bytes)
		return next_in_payload(s, v, e);
	if (!bytes.p)
		return 0;
	s->input.p = NULL;
	s->before = s->after;
	if (read_header(bytes, v, &end) != bytes.n || !rd_ok(&v->body) ||
	    (v->type == BINLOG_FORMAT && !read_format(s, v)))
		return binlog_malformed("an event", e);
	if (v->type == BINLOG_HEARTBEAT || v->type == BINLOG_HEARTBEAT_V2)
		return 0;
	/* The server modifies FORMAT and START_ENCRYPTION events as it sends them, so their
	 * checksums are not verified. */
	if (s->checksums && v->type != BINLOG_FORMAT && v->type != BINLOG_START_ENCRYPTION &&
	    !remove_checksum(bytes, &v->body))
		return err_set(e, ERR_REFUSED, "an event has a wrong checksum");
	if (v->type == BINLOG_ROTATE && v->flags & BINLOG_ARTIFICIAL) { /* precedes each file */
		s->after.offset = rd_u64(&v->body);
		s->after.file = binlog_file_number(rd_take(&v->body, rd_left(&v->body)));
	} else if (end && !(v->flags & BINLOG_ARTIFICIAL)) {
		s->after.offset += end - (uint32_t)s->after.offset; /* `end` wraps at 4 GiB */
	}
	if (v->type != BINLOG_PAYLOAD)
		return 1;
	return open_payload(s, &v->body, e) ? e->code : next_in_payload(s, v, e);
}

void binlog_events_done(struct binlog_events *s)
{
	ZSTD_freeDCtx(s->zstd);
	buf_done(&s->inner);
	*s = (struct binlog_events){0};
}
