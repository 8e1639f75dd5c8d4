#include "agent/request/report/change_search.h"

#include "agent/request/base/local_api.h"
#include "agent/request/base/service.h"
#include "agent/wal/wal.h"
#include "common/clock.h"
#include "common/json.h"
#include "common/proto/change_finder.h"

#include <string.h>

#define SEARCH_MS 1000
#define LIMIT_MAX 10000
#define FOUND_BYTES_MAX (4u << 20)

struct change_search {
	const struct visibility *who;
	struct change_finder finder;
	uint32_t group;
	uint64_t before; /* the last entry that was searched */
	char namespace[SQL_NAMESPACE_MAX];
	struct buf scratch;
};

static const char *namespace_name(void *ctx, uint64_t id)
{
	struct change_search *s = ctx;

	if (s->group == 0)
		return "(meta)";
	return local_namespace_name(s->who->service, id, s->namespace) ? s->namespace : NULL;
}

static int search_entry(struct change_search *s, uint64_t index, struct err *e)
{
	struct wal_entry stored;
	size_t n = 0;
	int rc = executor_read_log(s->who->service->executors->of[s->group], index, 1,
				   VISIBILITY_BYTES_MAX, &stored, &n, e);

	if (rc || n == 0)
		return rc;
	struct log_entry entry = {stored.index, stored.term, stored.kind, blob_slice(stored.data)};
	rc = visibility_entry(s->who, s->group, &entry, &s->scratch, e);
	if (rc == 0)
		rc = change_finder_add(&s->finder, &entry, e);
	wal_entries_unref(&stored, 1);
	return rc;
}

static int search_entries(struct change_search *s, json_t **ret_result, struct err *e)
{
	uint64_t deadline_ms = clock_mono_ms() + SEARCH_MS, end = s->before;
	char oldest[CLOCK_TEXT_BYTES] = "";
	const struct change_finder *f = &s->finder;
	bool complete = false;

	while (json_array_size(f->changes) < f->limit && f->found_bytes < FOUND_BYTES_MAX &&
	       clock_mono_ms() < deadline_ms) {
		struct wal_group_state log;
		wal_group(s->who->service->wal, s->group, &log);
		complete = s->before <= log.first_index ||
			   (oldest[0] &&
			    strncmp(oldest, f->terms.since, strcspn(f->terms.since, "Z")) < 0);
		if (complete)
			break;
		if (search_entry(s, --s->before, e))
			return e->code;
		if (f->oldest_us)
			clock_format_us(f->oldest_us, oldest);
	}
	*ret_result = json_pack("{s:O,s:I,s:s,s:I,s:b,s:b}", "changes", f->changes, "searched",
				(json_int_t)(end - s->before), "oldest", oldest, "before",
				(json_int_t)s->before, "complete", complete, "restricted",
				!visibility_all(s->who->role));
	change_finder_explain(f, *ret_result);
	return 0;
}

int change_search(const struct visibility *who, const json_t *query, json_t **ret_result,
		  struct err *e)
{
	struct change_search s = {.who = who,
				  .group = json_field_count32(query, "group"),
				  .before = json_field_count(query, "before")};
	uint32_t limit = json_field_count32(query, "limit");

	if (s.group >= who->service->groups_n || limit == 0 || limit > LIMIT_MAX)
		return err_set(e, ERR_INVALID, "no such group, or the limit is not 1 to %d",
			       LIMIT_MAX);
	uint64_t applied = local_applied(who->service, s.group);
	if (s.before == 0 || s.before > applied)
		s.before = applied + 1;
	int rc = change_finder_init(&s.finder, query, namespace_name, &s, e);
	if (rc)
		return rc;
	buf_init(&s.scratch, VISIBILITY_BYTES_MAX);
	rc = search_entries(&s, ret_result, e);
	buf_done(&s.scratch);
	change_finder_done(&s.finder);
	return rc;
}
