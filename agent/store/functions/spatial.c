#include "agent/store/functions/spatial.h"

#include "agent/store/functions/argument.h"
#include "common/allowance.h"
#include "common/mysql/geometry.h"
#include "common/proto/wire.h"

#include <ctype.h>
#include <math.h>

#define DEFAULT_RADIUS_M 6370986.0 /* for SRID 0 */
#define MEAN_RADIUS_M(inverse_flattening) (6378137 * (1 - 1 / (inverse_flattening) / 3))
#define WGS_84 MEAN_RADIUS_M(298.257223563)
#define GRS_80 MEAN_RADIUS_M(298.257222101)
#define DISTANCE_STEPS 100

/* MySQL's errors for a longitude that is out of range. The next number is for a latitude. */
enum range_error { RANGE_OF_NEW = 3616, RANGE_OF_ARGUMENT = 3731 };

enum axis { LONGITUDE, LATITUDE };

/* By EPSG's numbers. The geographic ones are in degrees, and have the latitude first in WKT. */
static const struct system {
	uint32_t from, to;
	double radius_m; /* 0: it is not geographic */
} systems[] = {
	{0, 0, 0},
	{2000, 3816, 0},
	{3857, 3857, 0},
	{4258, 4258, GRS_80},
	{4269, 4269, GRS_80},
	{4283, 4283, GRS_80},
	{4326, 4326, WGS_84},
	{4490, 4490, GRS_80},
	{20004, 32766, 0},
};

static const char *name_of(sqlite3_context *c)
{
	return sqlite3_user_data(c);
}

static bool is_named(sqlite3_context *c, const char *name)
{
	return strcmp(name_of(c), name) == 0;
}

/* --- arguments; a function that returns false or NULL has set the error --- */

static bool check_valid(sqlite3_context *c, bool valid)
{
	if (!valid)
		result_error(c, 3037, "22023", "Invalid GIS data provided to function %s.",
			     name_of(c));
	return valid;
}

static bool check_kind(sqlite3_context *c, const struct geometry *g, enum geometry_kind wanted)
{
	if (geometry_is_a(g->kind, wanted))
		return true;
	result_error(c, 3516, "22S01", "%s needs a %s, but was given a %s", name_of(c),
		     geometry_name(wanted), geometry_name(g->kind));
	return false;
}

static bool fail_range(sqlite3_context *c, enum range_error error, enum axis axis, double v)
{
	result_error(c, error + axis, axis == LATITUDE ? "22S03" : "22S02",
		     "%s %g is out of range in function %s; check the order of the coordinates",
		     axis == LATITUDE ? "Latitude" : "Longitude", v, name_of(c));
	return false;
}

static bool check_range(sqlite3_context *c, const double point[2], enum range_error error)
{
	return (fabs(point[LONGITUDE]) <= 180 ||
		fail_range(c, error, LONGITUDE, point[LONGITUDE])) &&
	       (fabs(point[LATITUDE]) <= 90 || fail_range(c, error, LATITUDE, point[LATITUDE]));
}

static const struct system *system_of(sqlite3_context *c, int64_t srid)
{
	for (size_t i = 0; i < sizeof systems / sizeof systems[0]; i++)
		if (srid >= systems[i].from && srid <= systems[i].to)
			return &systems[i];
	if (srid < 0 || srid > UINT32_MAX)
		result_error(c, 1690, "22003", "SRID value is out of range in '%s'", name_of(c));
	else
		result_error(c, 3548, "SR001",
			     "drover knows no spatial reference system with SRID %u; "
			     "ST_SRID(value, 0) gives the coordinates as they are stored",
			     (unsigned)srid);
	return NULL;
}

/* The system of an argument, whose coordinates must lie in it. */
static const struct system *system_around(sqlite3_context *c, int64_t srid,
					  const struct geometry *g)
{
	const struct system *s = system_of(c, srid);

	return s && (!s->radius_m || check_range(c, g->extreme, RANGE_OF_ARGUMENT)) ? s : NULL;
}

static bool read_geometry(sqlite3_context *c, sqlite3_value *v, struct geometry *ret)
{
	const void *bytes = sqlite3_value_blob(v);

	return check_valid(c, geometry_read(slice_of(bytes, (size_t)sqlite3_value_bytes(v)), ret));
}

/* Finds out whether WKT or WKB has the latitude first. `options` may be NULL. */
static bool read_order(sqlite3_context *c, int64_t srid, sqlite3_value *options, bool *ret_swap)
{
	const struct system *s = system_of(c, srid);
	char space[NUMBER_TEXT_MAX];
	uint8_t letters[32];
	struct slice text = options ? argument_text(options, space) : slice_str("");
	size_t n = 0;

	if (!s)
		return false;
	for (size_t i = 0; i < text.n && n < sizeof letters; i++)
		if (!isspace(text.p[i]))
			letters[n++] = (uint8_t)tolower(text.p[i]);

	struct slice order = n ? slice_of(letters, n) : slice_str("axis-order=srid-defined");
	bool known = slice_take(&order, "axis-order="), as_stored = slice_is(order, "long-lat");
	if (known &&
	    (as_stored || slice_is(order, "lat-long") || slice_is(order, "srid-defined"))) {
		*ret_swap = s->radius_m && !as_stored;
		return true;
	}
	result_error(c, known ? 3559 : 3558, "22023",
		     "Invalid option in function %s; use axis-order=lat-long, long-lat or "
		     "srid-defined",
		     name_of(c));
	return false;
}

/* --- WKT and WKB --- */

/* (text or bytes[, srid[, options]], kind) */
static void from_well_known(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct buf parsed, result;
	struct geometry_output to = {.wkb = &result};
	char space[NUMBER_TEXT_MAX];
	struct geometry g = {0};

	if (argument_missing(c, n, 2) || argument_any_null(n, values))
		return;
	int64_t srid = n > 2 ? argument_int(values[1]) : 0;
	if (!read_order(c, srid, n > 3 ? values[2] : NULL, &to.swap))
		return;

	struct slice in = argument_text(values[0], space);
	result_init(c, &parsed);
	result_init(c, &result);
	if (is_named(c, "st_geomfromtext"))
		in = geometry_parse(in, &parsed) ? buf_slice(&parsed) : slice_str("");
	wire_u32(&result, (uint32_t)srid);
	bool valid = geometry_convert(in, to) && geometry_read(buf_slice(&result), &g);
	if (!buf_ok(&parsed) || !buf_ok(&result))
		sqlite3_result_error_toobig(c);
	else if (check_valid(c, valid && !g.open_ring) &&
		 check_kind(c, &g, argument_bits(values[n - 1]) % GEOMETRY_KINDS) &&
		 (!system_of(c, srid)->radius_m || check_range(c, g.extreme, RANGE_OF_NEW)))
		result_slice(c, buf_slice(&result), true);
	buf_done(&result);
	buf_done(&parsed);
}

/* (geometry[, options]) */
static void as_well_known(sqlite3_context *c, int n, sqlite3_value **values)
{
	bool text = is_named(c, "st_astext");
	struct buf result = {0};
	struct geometry_output to = {.wkt = text ? &result : NULL, .wkb = text ? NULL : &result};
	struct geometry g;

	if (argument_missing(c, n, 1) || argument_any_null(n, values) ||
	    !read_geometry(c, values[0], &g) ||
	    !read_order(c, g.srid, n > 1 ? values[1] : NULL, &to.swap))
		return;
	result_init(c, &result);
	if (check_valid(c, geometry_convert(g.wkb, to)))
		(text ? result_text : result_blob)(c, &result);
	else
		buf_done(&result);
}

/* --- coordinates --- */

static void result_point(sqlite3_context *c, uint32_t srid, double x, double y)
{
	struct buf result;

	result_init(c, &result);
	wire_u32(&result, srid);
	geometry_put_kind(&result, GEOMETRY_POINT);
	geometry_put_coordinate(&result, x);
	geometry_put_coordinate(&result, y);
	result_blob(c, &result);
}

static void make_point(sqlite3_context *c, int n, sqlite3_value **values)
{
	if (!argument_any_null(n, values))
		result_point(c, 0, argument_double(values[0]), argument_double(values[1]));
}

/* (point[, new value]) */
static void coordinate(sqlite3_context *c, int n, sqlite3_value **values)
{
	bool by_position = is_named(c, "st_x") || is_named(c, "st_y");
	bool first = is_named(c, "st_x") || is_named(c, "st_latitude");
	const struct system *s;
	struct geometry g;

	if (argument_missing(c, n, 1) || argument_any_null(n, values) ||
	    !read_geometry(c, values[0], &g) || !(s = system_around(c, g.srid, &g)) ||
	    !check_kind(c, &g, GEOMETRY_POINT))
		return;

	double *v = &g.extreme[s->radius_m ? first : !first];
	if (!by_position && !s->radius_m) {
		result_error(c, 3726, "22S00",
			     "%s needs a geographic SRID such as 4326, not %u; use ST_X or ST_Y",
			     name_of(c), g.srid);
	} else if (n == 1) {
		result_double(c, *v);
	} else {
		*v = argument_double(values[1]);
		if (!s->radius_m || check_range(c, g.extreme, RANGE_OF_NEW))
			result_point(c, g.srid, g.extreme[0], g.extreme[1]);
	}
}

/* (geometry[, new SRID]) */
static void reference_system(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct geometry g;
	struct buf result;

	if (argument_missing(c, n, 1) || argument_any_null(n, values) ||
	    !read_geometry(c, values[0], &g))
		return;
	if (n == 1) {
		sqlite3_result_int64(c, g.srid);
	} else if (system_around(c, argument_int(values[1]), &g)) {
		result_init(c, &result);
		wire_u32(&result, (uint32_t)argument_int(values[1]));
		buf_append(&result, g.wkb.p, g.wkb.n);
		result_blob(c, &result);
	}
}

/* --- distances --- */

static bool list_points(sqlite3_context *c, const struct geometry *g, struct buf *radians)
{
	geometry_convert(g->wkb, (struct geometry_output){.points = radians});
	if (!buf_ok(radians)) {
		sqlite3_result_error_nomem(c);
		return false;
	}

	double *v = (void *)radians->data;
	for (size_t i = 0; i < radians->len / sizeof *v; i += 2) {
		if (g->srid == 0 && v[i] == -180)
			return fail_range(c, RANGE_OF_NEW, LONGITUDE, v[i]);
		if (!check_range(c, &v[i], RANGE_OF_NEW))
			return false;
		v[i] *= M_PI / 180;
		v[i + 1] *= M_PI / 180;
	}
	return true;
}

static double haversine(double angle)
{
	return sin(angle / 2) * sin(angle / 2);
}

static double smallest_angle(const struct buf *from, const struct buf *to)
{
	const double *a = (const void *)from->data, *b = (const void *)to->data;
	double least = 1;

	for (size_t i = 0; i < from->len / sizeof *a; i += 2)
		for (size_t k = 0; k < to->len / sizeof *b && allowance_spend(DISTANCE_STEPS);
		     k += 2)
			least = fmin(least, haversine(b[k + 1] - a[i + 1]) +
						    cos(a[i + 1]) * cos(b[k + 1]) *
							    haversine(b[k] - a[i]));
	return 2 * asin(sqrt(least));
}

static bool has_only_points(const struct geometry *g)
{
	return g->kind == GEOMETRY_POINT || g->kind == GEOMETRY_MULTIPOINT;
}

/* (points, points[, radius]) */
static void distance_sphere(sqlite3_context *c, int n, sqlite3_value **values)
{
	const struct system *s;
	struct geometry a, b;
	struct buf from, to;

	if (argument_missing(c, n, 2) || argument_any_null(n, values) ||
	    !read_geometry(c, values[0], &a) || !(s = system_around(c, a.srid, &a)) ||
	    !read_geometry(c, values[1], &b) || !system_around(c, b.srid, &b))
		return;

	double radius = n > 2	      ? argument_double(values[2])
			: s->radius_m ? s->radius_m
				      : DEFAULT_RADIUS_M;
	result_init(c, &from);
	result_init(c, &to);
	if (a.srid != b.srid)
		result_error(c, 3033, "HY000",
			     "%s was given the SRIDs %u and %u; make them equal with ST_SRID",
			     name_of(c), a.srid, b.srid);
	else if (a.srid && !s->radius_m)
		result_error(c, 3705, "22S00", "%s needs SRID 0 or a geographic one, not %u",
			     name_of(c), a.srid);
	else if (radius <= 0)
		result_error(c, 3706, "22003", "%s needs a positive radius", name_of(c));
	else if (!has_only_points(&a) || !has_only_points(&b))
		result_error(c, a.srid ? 3618 : 3704, "22S00",
			     "%s takes only POINT and MULTIPOINT values", name_of(c));
	else if (list_points(c, &a, &from) && list_points(c, &b, &to))
		result_double(c, radius * smallest_angle(&from, &to));
	buf_done(&to);
	buf_done(&from);
}

const struct function_row spatial_functions[] = {
	{"my_point", 2, make_point, NULL, false},
	{"my_st_geomfromtext", -1, from_well_known, "st_geomfromtext", false},
	{"my_st_geomfromwkb", -1, from_well_known, "st_geomfromwkb", false},
	{"my_st_astext", -1, as_well_known, "st_astext", false},
	{"my_st_asbinary", -1, as_well_known, "st_asbinary", false},
	{"my_st_x", -1, coordinate, "st_x", false},
	{"my_st_y", -1, coordinate, "st_y", false},
	{"my_st_latitude", -1, coordinate, "st_latitude", false},
	{"my_st_longitude", -1, coordinate, "st_longitude", false},
	{"my_st_srid", -1, reference_system, "st_srid", false},
	{"my_st_distance_sphere", -1, distance_sphere, "st_distance_sphere", false},
	{0},
};
