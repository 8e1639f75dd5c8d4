#include "agent/backup/repository/offline.h"

#include "agent/backup/repository/extract.h"
#include "agent/backup/repository/log_export.h"
#include "agent/backup/repository/stored_base.h"
#include "agent/backup/repository/stored_log.h"
#include "agent/backup/repository/stored_search.h"
#include "agent/backup/repository/stored_state.h"
#include "agent/backup/repository/verification.h"
#include "common/clock.h"

#include <stdlib.h>
#include <string.h>

#define VERIFY_TRIES 5

/* Loads the inventory. If the state is missing or damaged, uses `state-copy` instead, provided that
 * it covers until_us. */
static int load(struct repository *r, struct inventory *v, uint64_t until_us, struct err *e)
{
	struct state_version version;
	char time[CLOCK_TEXT_BYTES];
	int rc = stored_state_load(r, v, &version, e);

	if (!repository_is_damage(rc) || stored_state_load_copy(r, v, NULL) || !inventory_newest(v))
		return rc;
	uint64_t covered_us = inventory_range_of(v, inventory_newest(v))->until_us;
	if (until_us && until_us <= covered_us)
		return 0;
	clock_format_us(covered_us, time);
	return err_wrap(e, "only a restore with --until %s or earlier is possible", time);
}

/* Starts again if the cluster has meanwhile deleted what was being read. */
static int verify_retained(struct repository *r, struct inventory *v, const json_t *q,
			   json_t **ret_result, struct err *e)
{
	bool latest = json_is_true(json_object_get(q, "latest"));
	int rc = load(r, v, 0, e);

	for (int tries = 0; !rc && tries < VERIFY_TRIES; tries++) {
		uint64_t oldest = v->bases[0].epoch;
		int outcome =
			verification_run(r, v, json_field_text(q, "dir"), latest, ret_result, e);
		struct err why;
		if (outcome != ERR_NOT_FOUND || load(r, v, 0, &why) || v->bases[0].epoch == oldest)
			return outcome;
	}
	return rc ? rc
		  : err_set(e, ERR_BUSY,
			    "base copies expire faster than they can be verified; use --latest");
}

static int verify(struct repository *r, struct inventory *v, const json_t *q, json_t **ret_result,
		  struct err *e)
{
	struct err why;
	int rc = verify_retained(r, v, q, ret_result, e);

	if (rc && !repository_is_damage(rc))
		return rc;
	json_t *outcome = json_pack("{s:I,s:s}", "time_us", (json_int_t)clock_wall_us(), "error",
				    rc ? e->text : "");
	if (repository_put_json(r, REPOSITORY_VERIFIED, outcome, &why) && !rc)
		json_object_set_new(*ret_result, "not_recorded", json_string(why.text));
	return rc;
}

/* Looks for a base copy and the log up to the next one, without downloading them. */
static int probe(struct repository *r, const struct inventory *v, const struct inventory_base *base,
		 struct err *e)
{
	char time[CLOCK_TEXT_BYTES];
	int rc = stored_base_probe(r, v, base, e);

	for (uint32_t g = 0; g < v->groups_n && !rc; g++) {
		const struct log_span span = stored_log_segment(v, base, g);
		rc = stored_log_read(r, &span, NULL, NULL, e);
	}
	clock_format_us(base->time_us, time);
	return rc ? err_wrap(e, "the base copy of %s or its log", time) : 0;
}

/* Adds to inventory_json(), which lists the first base copies. Only verify reports a damaged
 * record, since a restore does not need it. */
static int list_voters(struct repository *r, const struct inventory *v, json_t *list, struct err *e)
{
	json_t *bases = json_object_get(list, "bases"), *range;
	size_t i, at = 0;

	json_array_foreach(json_object_get(list, "ranges"), i, range)
	{
		json_int_t not_compared = 0;
		for (size_t end = at + json_field_count(range, "bases"); at < end; at++) {
			json_t *voters = NULL;
			int rc = stored_base_voters(r, &v->bases[at], &voters, e);
			if (rc && rc != ERR_CORRUPT)
				return rc;
			not_compared += !json_array_size(voters);
			json_object_set_new(json_array_get(bases, at), "compared_with",
					    rc ? json_array() : voters);
		}
		json_object_set_new(range, "not_compared", json_integer(not_compared));
	}
	return 0;
}

/* Reports the newest damage, unless what is missing has expired meanwhile. */
static int list(struct repository *r, struct inventory *v, json_t **ret_result, struct err *e)
{
	struct err damage = {0};
	uint64_t epoch = 0;

	for (size_t i = v->bases_n; i-- > 0 && !damage.code;) {
		epoch = v->bases[i].epoch;
		if (inventory_range_of(v, &v->bases[i]))
			damage.code = probe(r, v, &v->bases[i], &damage);
	}
	if (damage.code && !repository_is_damage(damage.code))
		return err_set(e, damage.code, "%s", damage.text);
	int rc = damage.code ? load(r, v, 0, e) : 0;
	if (rc)
		return rc;
	*ret_result = inventory_json(v);
	json_object_set_new(*ret_result, "cluster_id", json_string(r->owner.cluster_id));
	if (damage.code && v->bases[0].epoch <= epoch)
		json_object_set_new(*ret_result, "damage", json_string(damage.text));
	return list_voters(r, v, *ret_result, e);
}

static int extract(struct repository *r, struct inventory *v, const struct extract_options *o,
		   json_t **ret_result, struct err *e)
{
	const struct inventory_base *base = NULL;
	struct err ignored;
	int rc = inventory_find(v, o->until_us, &base, e);

	if (rc)
		return rc;
	uint64_t epoch = base->epoch;
	rc = extract_run(r, v, o, ret_result, e);
	if (rc == ERR_NOT_FOUND && load(r, v, 0, &ignored) == 0 && v->bases[0].epoch > epoch)
		err_wrap(e, "the base copy expired during the download; raise --retain of 'drover "
			    "backup enable', and restore a later time");
	return rc;
}

static int run(struct repository *r, struct inventory *v, const json_t *q, json_t **ret_result,
	       struct err *e)
{
	const char *op = json_field_text(q, "op");
	const struct extract_options o = {
		.dir = json_field_text(q, "dir"),
		.until_us = json_field_count(q, "until_us"),
		.by_timestamp = json_is_true(json_object_get(q, "by_timestamp")),
		.only = json_string_value(json_object_get(q, "only")),
		.allow_missing = json_is_true(json_object_get(q, "allow_missing")),
		.position = {json_field_count(q, "seq"), json_field_count(q, "tx")},
		.before = json_is_true(json_object_get(q, "before")),
		.incarnation = json_field_count(q, "incarnation"),
		.namespace_id = json_field_count(q, "namespace_id"),
	};

	if (strcmp(op, "verify") == 0)
		return verify(r, v, q, ret_result, e);
	int rc = load(r, v, o.until_us, e);
	if (rc)
		return rc;
	if (strcmp(op, "search") == 0)
		return stored_search(r, v, json_object_get(q, "query"), ret_result, e);
	if (strcmp(op, "extract") == 0)
		return extract(r, v, &o, ret_result, e);
	if (strcmp(op, "log") == 0) {
		*ret_result = json_object();
		return log_export(r, v, q, e);
	}
	if (strcmp(op, "list") != 0)
		return err_set(e, ERR_PROTOCOL, "drover and droverd are different versions");
	return list(r, v, ret_result, e);
}

int offline_serve(struct slice request, struct buf *response, struct err *e)
{
	json_t *q = json_loadb((const char *)request.p, request.n, 0, NULL), *result = NULL;
	const struct repository_options o = {.target = json_object_get(q, "target")};
	struct inventory *v = calloc(1, sizeof *v);
	struct repository *r = NULL;
	int rc = v ? repository_open(&r, &o, e)
		   : err_set(e, ERR_NOMEM, "no memory to read a repository");

	if (!rc)
		rc = run(r, v, q, &result, e);
	if (!rc)
		json_put(response, result);
	json_decref(result);
	repository_free(r);
	free(v);
	json_decref(q);
	return rc;
}
