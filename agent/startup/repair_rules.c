#include "agent/startup/repair_rules.h"

#include "common/json.h"
#include "common/proto/incarnation.h"

#include <string.h>

#define CHECKED_S 2.5 /* by then a node has looked for its problems (node/checkup.h) */

static const json_t *group_of(const struct repair_other *o, size_t group)
{
	return json_array_get(json_object_get(o->status, "groups"), group);
}

static int check_enough_voters(const struct repair_scene *s, struct err *e)
{
	unsigned others = 0;

	for (unsigned i = 0; i < s->others_n; i++)
		others += s->others[i].is_voter;
	if (others == 0)
		return err_set(e, ERR_NOT_FOUND, "there is no other voter");
	if (others <= s->voters_n / 2)
		return err_set(e, ERR_REFUSED, "the other voters alone are not a majority");
	return 0;
}

static bool casts_doubt_on_data(const char *problem)
{
	static const char *const kinds[] = {"emptied", "damaged", "log_damaged", "diverged",
					    "data_suspect"};

	for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
		if (strcmp(problem, kinds[i]) == 0)
			return true;
	return false;
}

static int check_intact(const struct repair_other *o, uint64_t incarnation, struct err *e)
{
	const json_t *problems = json_object_get(o->status, "problems");

	if (!o->status)
		return err_set(e, ERR_BUSY, "%s does not respond", o->name);
	if (json_is_true(json_object_get(o->status, "removed")))
		return err_set(e, ERR_BUSY, "%s says that this node has been removed", o->name);
	if (json_number_value(json_object_get(o->status, "uptime_s")) < CHECKED_S)
		return err_set(e, ERR_BUSY, "%s is starting", o->name);
	for (size_t i = 0; i < json_array_size(problems); i++) {
		const char *kind = json_field_text(json_array_get(problems, i), "kind");
		if (casts_doubt_on_data(kind))
			return err_set(e, ERR_BUSY, "%s reports the problem '%s'", o->name, kind);
	}
	if (json_field_count(group_of(o, 0), "last_index") == 0 ||
	    (incarnation && incarnation_of_status(o->status).id != incarnation))
		return err_set(e, ERR_BUSY, "%s does not have this cluster's data", o->name);
	return 0;
}

static bool has_leader(const struct repair_scene *s, size_t group)
{
	for (unsigned i = 0; i < s->others_n; i++) {
		const json_t *led = group_of(&s->others[i], group);
		unsigned followers = 0;
		if (strcmp(json_field_text(led, "role"), "leader") != 0)
			continue;
		for (unsigned k = 0; k < s->others_n; k++) {
			const json_t *its = group_of(&s->others[k], group);
			followers +=
				s->others[k].is_voter &&
				json_field_count(its, "term") == json_field_count(led, "term") &&
				json_field_count(its, "leader_id") == s->others[i].id;
		}
		if (followers > s->voters_n / 2)
			return true;
	}
	return false;
}

int repair_rules_judge(const struct repair_scene *s, enum repair_check check, struct err *e)
{
	int rc = check_enough_voters(s, e);

	if (rc < 0 || check == REPAIR_POSSIBLE)
		return rc;
	if (s->is_replica) {
		for (unsigned i = 0; i < s->others_n; i++)
			if (check_intact(&s->others[i], s->incarnation, e) == 0)
				return 0;
		return err_wrap(e, "no member can serve as a source");
	}
	for (unsigned i = 0; i < s->others_n && rc == 0; i++)
		if (s->others[i].is_voter)
			rc = check_intact(&s->others[i], s->incarnation, e);
	for (uint32_t g = 0; g < s->groups_n && rc == 0 && check == REPAIR_NOW; g++)
		if (!has_leader(s, g))
			rc = err_set(e, ERR_BUSY, "group %u has no leader among the other voters",
				     g);
	return rc;
}
