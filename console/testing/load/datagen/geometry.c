#include "console/testing/load/datagen/geometry.h"

#include "console/testing/load/datagen/mix.h"
#include "console/testing/load/datagen/number.h"

#include <string.h>

#define PARTS 2 /* of the multi_ shapes */
#define LINE_POINTS 3
#define CORNERS 4

/* Degrees times 10^4: about 11 metres. */
struct place {
	int64_t longitude, latitude;
};

static char *put_position(char *to, struct place p)
{
	*to++ = '[';
	to = number_put_decimal(to, p.longitude, 4);
	*to++ = ',';
	to = number_put_decimal(to, p.latitude, 4);
	*to++ = ']';
	return to;
}

static struct place beside(struct place p, struct prng *random)
{
	return (struct place){p.longitude + prng_between(random, 10, 300),
			      p.latitude + prng_between(random, 10, 300)};
}

/* The outer ring goes round against the clock and ends where it began. */
static char *put_ring(char *to, struct place a, struct prng *random)
{
	struct place c = beside(a, random);
	struct place corners[CORNERS] = {
		a, {c.longitude, a.latitude}, c, {a.longitude, c.latitude}};

	to = stpcpy(to, "[[");
	for (int i = 0; i <= CORNERS; i++) {
		to = put_position(to, corners[i % CORNERS]);
		*to++ = ',';
	}
	return stpcpy(to - 1, "]]");
}

static char *put_line(char *to, struct place p, struct prng *random)
{
	*to++ = '[';
	for (int i = 0; i < LINE_POINTS; i++) {
		to = put_position(to, p);
		*to++ = ',';
		p = beside(p, random);
	}
	to[-1] = ']';
	return to;
}

static char *put_coordinates(char *to, enum data_geometry kind, struct prng *random)
{
	struct place p = {(int64_t)prng_below(random, 3500000) - 1750000,
			  (int64_t)prng_below(random, 1300000) - 600000};

	if (kind == GEOMETRY_POINT)
		return put_position(to, p);
	if (kind == GEOMETRY_LINE_STRING)
		return put_line(to, p, random);
	if (kind == GEOMETRY_POLYGON)
		return put_ring(to, p, random);
	*to++ = '[';
	for (int i = 0; i < PARTS; i++) {
		to = put_coordinates(to, (enum data_geometry)(kind - GEOMETRY_MULTI_POINT), random);
		*to++ = ',';
	}
	to[-1] = ']';
	return to;
}

static char *put(char *to, enum data_geometry kind, struct prng *random)
{
	static const char *const names[] = {"Point",	  "LineString",	     "Polygon",
					    "MultiPoint", "MultiLineString", "MultiPolygon"};

	if (kind == GEOMETRY_COLLECTION) {
		to = stpcpy(to, "{\"type\":\"GeometryCollection\",\"geometries\":[");
		to = put(to, GEOMETRY_POINT, random);
		*to++ = ',';
		to = put(to, GEOMETRY_LINE_STRING, random);
		return stpcpy(to, "]}");
	}
	to = stpcpy(stpcpy(to, "{\"type\":\""), names[kind]);
	to = put_coordinates(stpcpy(to, "\",\"coordinates\":"), kind, random);
	*to++ = '}';
	return to;
}

char *geometry_put(char *to, enum data_geometry kind, uint64_t random)
{
	struct prng p = {random};

	return put(to, kind, &p);
}
