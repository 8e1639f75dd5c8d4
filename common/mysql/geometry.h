/* Geometry values in two dimensions, as well-known binary (WKB) and well-known text (WKT).
 *
 * MySQL's format, which columns store and clients receive, is an SRID of four bytes followed by
 * WKB, all little-endian. In a geographic system, its x is the longitude.
 *
 * The readers accept any bytes and take linear time. A valid line has at least two points, a ring
 * four, and only a collection may be empty. Collections nest at most GEOMETRY_DEPTH_MAX deep. After
 * a failure, the output is incomplete. Pure.
 */
#ifndef DROVER_COMMON_MYSQL_GEOMETRY_H
#define DROVER_COMMON_MYSQL_GEOMETRY_H

#include "common/buf.h"

#define GEOMETRY_DEPTH_MAX 32

/* The numbers are those of WKB. */
enum geometry_kind {
	GEOMETRY_ANY,
	GEOMETRY_POINT,
	GEOMETRY_LINESTRING,
	GEOMETRY_POLYGON,
	GEOMETRY_MULTIPOINT,
	GEOMETRY_MULTILINESTRING,
	GEOMETRY_MULTIPOLYGON,
	GEOMETRY_COLLECTION,
	GEOMETRY_KINDS
};

struct geometry {
	uint32_t srid;
	enum geometry_kind kind;
	struct slice wkb;
	double extreme[2]; /* the x and the y that are farthest from 0; a point's coordinates */
	bool open_ring;	   /* a ring does not end at its first point */
};

/* Where a reader appends what it reads. Each may be NULL. */
struct geometry_output {
	struct buf *wkb, *wkt;
	struct buf *points; /* pairs of doubles */
	bool swap;	    /* exchanges x and y */
};

/* These return false for invalid input. */
bool geometry_read(struct slice value, struct geometry *ret);	    /* MySQL's format */
bool geometry_convert(struct slice wkb, struct geometry_output to); /* of either byte order */
/* Checks only the syntax. Pass the result to geometry_convert() to check the numbers of points. */
bool geometry_parse(struct slice wkt, struct buf *wkb);

/* The parts of WKB. */
void geometry_put_kind(struct buf *wkb, enum geometry_kind kind);
void geometry_put_coordinate(struct buf *wkb, double v);

const char *geometry_name(enum geometry_kind kind);   /* as in WKT */
enum geometry_kind geometry_named(struct slice name); /* in any case; else GEOMETRY_ANY */
/* Whether a column of the type `wanted` accepts this kind. */
bool geometry_is_a(enum geometry_kind kind, enum geometry_kind wanted);
/* The kind of the members of a collection or of one of the MULTI kinds. */
enum geometry_kind geometry_member(enum geometry_kind kind);

#endif
