#include "common/mysql/geometry.h"

#include "common/allowance.h"
#include "common/mysql/number.h"
#include "common/proto/wire.h"

#include <byteswap.h>
#include <math.h>

#define NUMBER_STEPS 500 /* to print a coordinate */

static const char *const names[GEOMETRY_KINDS] = {
	"GEOMETRY",   "POINT",		 "LINESTRING",	 "POLYGON",
	"MULTIPOINT", "MULTILINESTRING", "MULTIPOLYGON", "GEOMETRYCOLLECTION"};

const char *geometry_name(enum geometry_kind kind)
{
	return names[kind];
}

enum geometry_kind geometry_named(struct slice name)
{
	enum geometry_kind kind = GEOMETRY_COLLECTION;

	while (kind != GEOMETRY_ANY && !slice_is(name, names[kind]))
		kind--;
	return kind;
}

bool geometry_is_a(enum geometry_kind kind, enum geometry_kind wanted)
{
	return wanted == GEOMETRY_ANY || wanted == kind ||
	       (wanted == GEOMETRY_COLLECTION && kind >= GEOMETRY_MULTIPOINT);
}

enum geometry_kind geometry_member(enum geometry_kind kind)
{
	return kind == GEOMETRY_COLLECTION ? GEOMETRY_ANY
					   : kind - GEOMETRY_MULTIPOINT + GEOMETRY_POINT;
}

void geometry_put_kind(struct buf *wkb, enum geometry_kind kind)
{
	wire_u8(wkb, 1);
	wire_u32(wkb, kind);
}

void geometry_put_coordinate(struct buf *wkb, double v)
{
	uint64_t bits;

	memcpy(&bits, &v, sizeof bits);
	wire_u64(wkb, bits);
}

struct wkb_reader {
	struct rd rd;
	struct geometry_output to;
	struct geometry found;
	bool any_order, big_endian;
};

static void print(struct wkb_reader *r, const char *text)
{
	if (r->to.wkt)
		buf_put_text(r->to.wkt, text);
}

static void print_coordinate(struct wkb_reader *r, double v)
{
	char text[NUMBER_TEXT_MAX];

	r->rd.bad |= !isfinite(v) || !allowance_spend(NUMBER_STEPS);
	print(r, signbit(v) ? "-" : "");
	buf_append(r->to.wkt, text, number_text(fabs(v), text));
}

static uint32_t read_number(struct wkb_reader *r)
{
	uint32_t n = rd_u32(&r->rd);

	return r->big_endian ? bswap_32(n) : n;
}

static uint32_t read_count(struct wkb_reader *r, uint32_t least)
{
	uint32_t n = read_number(r);

	r->rd.bad |= n < least;
	if (r->to.wkb)
		wire_u32(r->to.wkb, n);
	return n;
}

static void read_point(struct wkb_reader *r, double ret[2])
{
	for (int i = 0; i < 2; i++) {
		uint64_t bits = rd_u64(&r->rd);
		bits = r->big_endian ? bswap_64(bits) : bits;
		memcpy(&ret[i ^ r->to.swap], &bits, sizeof bits);
	}
	for (int i = 0; i < 2; i++) {
		if (isnan(ret[i]) || fabs(ret[i]) >= fabs(r->found.extreme[i]))
			r->found.extreme[i] = ret[i];
		if (r->to.wkb)
			geometry_put_coordinate(r->to.wkb, ret[i]);
		if (r->to.points)
			buf_append(r->to.points, &ret[i], sizeof ret[i]);
		print(r, i ? " " : "");
		if (r->to.wkt)
			print_coordinate(r, ret[i]);
	}
}

/* Returns whether the last point is the first one again. */
static bool read_points(struct wkb_reader *r, uint32_t n)
{
	double first[2] = {0}, last[2] = {0};

	for (uint32_t i = 0; i < n && rd_ok(&r->rd); i++) {
		print(r, i ? "," : "(");
		read_point(r, i ? last : first);
	}
	print(r, ")");
	return first[0] == last[0] && first[1] == last[1];
}

static enum geometry_kind read_geometry(struct wkb_reader *r, enum geometry_kind wanted,
					unsigned depth)
{
	uint8_t order = rd_u8(&r->rd);

	r->big_endian = order == 0 && r->any_order;
	uint32_t kind = read_number(r);
	if ((order != 1 && !r->big_endian) || kind == GEOMETRY_ANY || kind >= GEOMETRY_KINDS ||
	    !geometry_is_a(kind, wanted) || depth > GEOMETRY_DEPTH_MAX) {
		r->rd.bad = true;
		return GEOMETRY_ANY;
	}
	if (r->to.wkb)
		geometry_put_kind(r->to.wkb, kind);
	print(r, wanted == GEOMETRY_ANY ? names[kind] : "");
	if (kind <= GEOMETRY_LINESTRING) {
		read_points(r, kind == GEOMETRY_POINT ? 1 : read_count(r, 2));
		return kind;
	}

	uint32_t n = read_count(r, kind != GEOMETRY_COLLECTION);
	for (uint32_t i = 0; i < n && rd_ok(&r->rd); i++) {
		print(r, i ? "," : "(");
		if (kind != GEOMETRY_POLYGON)
			read_geometry(r, geometry_member(kind), depth + 1);
		else if (!read_points(r, read_count(r, 4)))
			r->found.open_ring = true;
	}
	print(r, n ? ")" : " EMPTY");
	return kind;
}

bool geometry_read(struct slice value, struct geometry *ret)
{
	struct wkb_reader r = {.rd = rd_of(value)};

	r.found.srid = rd_u32(&r.rd);
	r.found.wkb = slice_of(r.rd.p, rd_left(&r.rd));
	r.found.kind = read_geometry(&r, GEOMETRY_ANY, 0);
	if (!rd_end(&r.rd))
		return false;
	*ret = r.found;
	return true;
}

bool geometry_convert(struct slice wkb, struct geometry_output to)
{
	struct wkb_reader r = {.rd = rd_of(wkb), .to = to, .any_order = true};

	read_geometry(&r, GEOMETRY_ANY, 0);
	return rd_end(&r.rd);
}
