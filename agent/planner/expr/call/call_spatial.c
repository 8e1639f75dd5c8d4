/* The spatial functions: agent/store/functions/spatial.h. As in MariaDB, ST_ may be left out. */
#include "agent/planner/expr/call/call.h"
#include "agent/planner/expr/collate.h"
#include "common/mysql/geometry.h"

static const struct spatial {
	const char *names, *becomes;
	const char *arguments; /* s: a string or geometry; n: a number */
	uint32_t least;
	enum my_base base; /* of the result */
	bool sets;	   /* with a second argument, it returns a changed geometry */
} functions[] = {
	{"POINT", "my_point", "nn", 2, MY_GEOMETRY, false},
	{"FROMTEXT", "my_st_geomfromtext", "sns", 1, MY_GEOMETRY, false},
	{"FROMWKB", "my_st_geomfromwkb", "sns", 1, MY_GEOMETRY, false},
	{"ASTEXT ASWKT", "my_st_astext", "ss", 1, MY_LONGTEXT, false},
	{"ASBINARY ASWKB", "my_st_asbinary", "ss", 1, MY_LONGBLOB, false},
	{"X", "my_st_x", "sn", 1, MY_DOUBLE, true},
	{"Y", "my_st_y", "sn", 1, MY_DOUBLE, true},
	{"LATITUDE", "my_st_latitude", "sn", 1, MY_DOUBLE, true},
	{"LONGITUDE", "my_st_longitude", "sn", 1, MY_DOUBLE, true},
	{"SRID", "my_st_srid", "sn", 1, MY_BIGINT, true},
	{"DISTANCE_SPHERE", "my_st_distance_sphere", "ssn", 2, MY_DOUBLE, false},
};

/* Removes the kind from a name such as PolyFromText. GEOMETRY_KINDS: it is no such name. */
static enum geometry_kind take_kind(struct slice *name)
{
	static const char *const short_names[GEOMETRY_KINDS] = {
		"GEOM", "POINT", "LINE", "POLY", "MPOINT", "MLINE", "MPOLY", "GEOMCOLL"};

	for (enum geometry_kind kind = 0; kind < GEOMETRY_KINDS; kind++) {
		for (int full = 0; full < 2; full++) {
			const char *prefix = full ? geometry_name(kind) : short_names[kind];
			if (slice_begins_nocase(*name, prefix) &&
			    slice_begins_nocase(slice_from(*name, strlen(prefix)), "FROM")) {
				*name = slice_from(*name, strlen(prefix));
				return kind;
			}
		}
	}
	return GEOMETRY_KINDS;
}

static struct typed resolve_call(struct emit *m, const struct ast *x, const struct spatial *f,
				 enum geometry_kind kind)
{
	uint32_t n = ast_count(x);
	struct typed t = typed_of(f->sets && n == 2 ? MY_GEOMETRY : f->base);
	struct term *list = term_list(m, ",");
	const char *how = f->arguments;

	if (n < f->least || n > strlen(how)) {
		call_wrong_count(m, x);
		return t;
	}
	for (const struct ast *a = x->first; a; a = a->next)
		term_add(m, list, (*how++ == 'n' ? resolve_number : resolve_shown)(m, a).term);
	if (kind != GEOMETRY_KINDS)
		term_add(m, list, term_number(m, kind));
	t.type = my_type(t.type.base);
	t.type.validated = t.type.base == MY_GEOMETRY;
	t.marked = t.type.base == MY_DOUBLE;
	if (call_is(x, "POINT"))
		t.type.length = GEOMETRY_POINT;
	if (typed_is_text(t))
		collate_copy(&t, collate_text(m));
	return VALUE(m, t, "%(%)", f->becomes, list);
}

bool call_spatial(struct emit *m, const struct ast *x, struct typed *ret)
{
	struct ast name = {
		.text = slice_from(x->text, slice_begins_nocase(x->text, "ST_") ? 3 : 0)};

	if (!m->c->session->applications || slice_begins_nocase(name.text, "FROM"))
		return false;

	enum geometry_kind kind = take_kind(&name.text);
	for (size_t i = 0; i < sizeof functions / sizeof functions[0]; i++) {
		if (call_is(&name, functions[i].names)) {
			*ret = resolve_call(m, x, &functions[i], kind);
			return true;
		}
	}
	return false;
}
