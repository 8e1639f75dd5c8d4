#include "common/proto/incarnation.h"

#include "common/json.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define ID_MIN UINT64_C(100000000000000000)
#define ID_END (10 * ID_MIN)

static bool is_id(uint64_t id)
{
	return id >= ID_MIN && id < ID_END;
}

struct incarnation incarnation_next(const struct incarnation *before, uint64_t random)
{
	uint64_t id = ID_MIN + random % (ID_END - ID_MIN);

	return (struct incarnation){.id = id,
				    .origin = before->id ? before->origin : id,
				    .generation = before->generation + 1};
}

bool incarnation_is_valid(const struct incarnation *i)
{
	return is_id(i->id) && is_id(i->origin) && i->generation > 0 && i->generation <= UINT32_MAX;
}

bool incarnation_is_foreign(const struct incarnation *a, const struct incarnation *b)
{
	if (!a->id || !b->id)
		return false;
	return a->origin != b->origin || (a->generation == b->generation && a->id != b->id);
}

uint64_t incarnation_parse_id(const char *text)
{
	if (strspn(text, "0123456789") != INCARNATION_DIGITS || text[INCARNATION_DIGITS])
		return 0;
	uint64_t id = strtoull(text, NULL, 10);
	return is_id(id) ? id : 0;
}

json_t *incarnation_json(const struct incarnation *i)
{
	if (!i->id)
		return json_null();
	return json_pack("{s:o,s:o,s:I}", "id", json_sprintf("%" PRIu64, i->id), "origin",
			 json_sprintf("%" PRIu64, i->origin), "generation",
			 (json_int_t)i->generation);
}

struct incarnation incarnation_of_status(const json_t *status)
{
	const json_t *o = json_object_get(status, "incarnation");
	struct incarnation i = {.id = incarnation_parse_id(json_field_text(o, "id")),
				.origin = incarnation_parse_id(json_field_text(o, "origin")),
				.generation = json_field_count(o, "generation")};

	return incarnation_is_valid(&i) ? i : (struct incarnation){0};
}
