/* Checks of the arguments of JSON functions, which by themselves return NULL for invalid ones.
 *
 * A strict write checks them, so that it does not store that NULL. With MySQL's defaults, a query
 * checks its paths. SQLite can evaluate the right side of JSON_VALID(x) AND JSON_LENGTH(x) even if
 * the left one is false, so documents are not checked there, nor in queries, which it reorders.
 */
#include "agent/planner/expr/call/call.h"
#include "agent/planner/expr/collate.h"

#include <string.h>

/* The letters are those of my_sure_json(); - is not checked. */
static const struct {
	const char *names, *first, *repeated;
} signatures[] = {
	{"JSON_EXTRACT JSON_LENGTH JSON_TYPE JSON_DEPTH JSON_PRETTY", "d", "p"},
	{"JSON_CONTAINS JSON_OVERLAPS", "dd", "1"},
	{"JSON_KEYS", "d", "1"},
	{"JSON_CONTAINS_PATH", "dm", "p"},
	{"JSON_SEARCH", "dm--", "p"},
	{"JSON_SET JSON_INSERT JSON_REPLACE JSON_ARRAY_APPEND", "d", "1-"},
	{"JSON_ARRAY_INSERT", "d", "i-"},
	{"JSON_REMOVE", "d", "r"},
	{"JSON_MERGE JSON_MERGE_PRESERVE JSON_MERGE_PATCH", "", "d"},
};

struct typed call_json_sure(struct emit *m, struct typed t, const char *role)
{
	bool wanted = *role == 'd' ? m->strict && !m->guarded && !typed_is_json(m, t)
				   : m->strict || m->c->session->variables->defaults.mysql;

	if (!wanted || *role == '-' || emit_is_legacy(m))
		return t;
	return VALUE(m, t, "my_sure_json(%,'%')", t, slice_of(role, 1));
}

struct typed call_json_argument(struct emit *m, const struct ast *x, unsigned place, struct typed t)
{
	if (call_is(x, "JSON_VALID") && my_type_number(t.type) && !t.param && !emit_is_legacy(m))
		return VALUE(m, t, "ifnull(substr(%,1,0),'')", t); /* only a string can be valid */
	for (size_t i = 0; i < sizeof signatures / sizeof signatures[0]; i++) {
		const char *first = signatures[i].first, *repeated = signatures[i].repeated;
		size_t n = strlen(first);
		if (call_is(x, signatures[i].names))
			return call_json_sure(m, t,
					      place < n
						      ? first + place
						      : repeated + (place - n) % strlen(repeated));
	}
	return t;
}

enum weights call_json_search_weights(const struct emit *m, struct typed pattern)
{
	/* The document's strings are as coercible as a literal, and their binary collation wins. */
	bool decides = typed_is_text(pattern) && pattern.coercion < 4 && emit_is_corrected(m);

	return decides && collate_by_weights(pattern.type) ? my_type_weights(pattern.type)
							   : WEIGHTS_NONE;
}
