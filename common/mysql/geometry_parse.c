/* Translates WKT into WKB: geometry.h. */
#include "common/allowance.h"
#include "common/mysql/geometry.h"
#include "common/mysql/number.h"
#include "common/proto/wire.h"

#include <ctype.h>

#define NUMBER_STEPS 200

struct wkt_parser {
	struct slice rest; /* never begins with a space */
	struct buf *wkb;
};

static struct slice take(struct wkt_parser *p, size_t n)
{
	struct slice token = slice_of(p->rest.p, n);

	while (n < p->rest.n && isspace(p->rest.p[n]))
		n++;
	p->rest = slice_from(p->rest, n);
	return token;
}

static bool take_symbol(struct wkt_parser *p, const char *symbol)
{
	return slice_begins(p->rest, symbol) && take(p, 1).n;
}

static struct slice take_word(struct wkt_parser *p)
{
	size_t n = 0;

	while (n < p->rest.n && isalpha(p->rest.p[n]))
		n++;
	return take(p, n);
}

static bool parse_point(struct wkt_parser *p, bool enclosed)
{
	if (enclosed && !take_symbol(p, "("))
		return false;
	for (int i = 0; i < 2; i++) {
		struct slice number = take(p, number_length(p->rest));
		if (!number.n || !number_is_finite(number) || !allowance_spend(NUMBER_STEPS))
			return false;
		geometry_put_coordinate(p->wkb, number_of_text(number));
	}
	return !enclosed || take_symbol(p, ")");
}

static bool parse_geometry(struct wkt_parser *p, unsigned depth);

/* What follows the name of any kind but a point. */
static bool parse_list(struct wkt_parser *p, enum geometry_kind kind, unsigned depth)
{
	size_t count_at = p->wkb->len;
	uint32_t n = 0;
	bool ok;

	wire_u32(p->wkb, 0);
	if (!take_symbol(p, "("))
		return slice_is(take_word(p), "EMPTY");
	if (take_symbol(p, ")"))
		return true;

	bool enclosed = kind == GEOMETRY_MULTIPOINT && slice_begins(p->rest, "(");
	do {
		if (kind >= GEOMETRY_MULTIPOINT && kind != GEOMETRY_COLLECTION)
			geometry_put_kind(p->wkb, geometry_member(kind));
		if (kind == GEOMETRY_LINESTRING || kind == GEOMETRY_MULTIPOINT)
			ok = parse_point(p, enclosed);
		else if (kind == GEOMETRY_COLLECTION)
			ok = parse_geometry(p, depth + 1);
		else if (kind == GEOMETRY_POLYGON)
			ok = parse_list(p, GEOMETRY_LINESTRING, depth);
		else
			ok = parse_list(p, geometry_member(kind), depth);
		n++;
	} while (ok && take_symbol(p, ","));
	for (size_t i = 0; i < sizeof n && buf_ok(p->wkb); i++)
		p->wkb->data[count_at + i] = (uint8_t)(n >> 8 * i);
	return ok && take_symbol(p, ")");
}

static bool parse_geometry(struct wkt_parser *p, unsigned depth)
{
	enum geometry_kind kind = geometry_named(take_word(p));

	if (kind == GEOMETRY_ANY || depth > GEOMETRY_DEPTH_MAX)
		return false;
	geometry_put_kind(p->wkb, kind);
	return kind == GEOMETRY_POINT ? parse_point(p, true) : parse_list(p, kind, depth);
}

bool geometry_parse(struct slice wkt, struct buf *wkb)
{
	struct wkt_parser p = {wkt, wkb};

	take(&p, 0);
	return parse_geometry(&p, 0) && p.rest.n == 0;
}
