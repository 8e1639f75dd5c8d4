#include "agent/repair/donor.h"

#include "common/clock.h"
#include "common/json.h"
#include "common/proto/repair.h"

#include <inttypes.h>
#include <string.h>

static struct store *store_of(const struct service *svc, uint32_t group)
{
	return executor_store(svc->executors->of[group]);
}

static int check_copy(struct store *store, uint64_t ns, bool forced, struct err *e)
{
	struct copy_status c;

	if (!store_copy_status(store, ns, &c))
		return err_set(e, ERR_NOT_FOUND, "it has no copy");
	if (c.damage.kind == DAMAGE_MISMATCH)
		return err_set(
			e, ERR_CORRUPT,
			"its copy ends before an entry that does not fit it; to go back to that "
			"state, see 'Damaged databases' in droverd(8)");
	if (c.stopped || (c.damage.kind && !(forced && c.damage.kind == DAMAGE_DIFFERS)))
		return err_set(e, ERR_CORRUPT, "its copy is damaged too");
	if (c.lacks_checksums && !c.agreed && !forced)
		return err_set(e, ERR_CORRUPT,
			       "its copy has no checksums, and has never been compared");
	return 0;
}

/* The requesting node may have a file for an unwritten namespace, from a write that was never
 * committed. */
static bool is_unwritten(struct store *store, uint64_t ns)
{
	struct copy_status c;

	return !store_copy_status(store, ns, &c) && !store_is_dropped(store, ns);
}

static void end_session(struct donor_session *s)
{
	page_view_close(&s->view);
	s->token = 0;
}

void donor_expire(struct donor *d, uint64_t now_ms)
{
	for (struct donor_session *s = d->sessions; s < d->sessions + DONOR_SESSIONS_MAX; s++)
		if (s->token && now_ms - s->read_ms >= REPAIR_IDLE_MS)
			end_session(s);
}

static struct donor_session *find_session(struct donor *d, uint64_t token)
{
	for (struct donor_session *s = d->sessions; s < d->sessions + DONOR_SESSIONS_MAX; s++)
		if (s->token == token)
			return s;
	return NULL;
}

static int behind(struct err *e)
{
	return err_set(e, ERR_STALE, "it has not applied as much as this node");
}

static int begin_session(struct donor_session *s, struct service *svc, uint64_t min_index,
			 struct buf *response, struct err *e)
{
	const struct page_view *v = &s->view;
	int rc = page_view_open(&s->view, store_of(svc, s->group), s->ns, e);

	if (!rc)
		rc = page_view_fix(&s->view, e);
	if (!rc && v->index < min_index) {
		executor_flush_soon(svc->executors->of[s->group]);
		rc = behind(e);
	}
	if (rc) {
		end_session(s);
		return rc;
	}
	s->token = svc->env->random(svc->env->random_ctx) >> 12 | 1;
	s->read_ms = clock_mono_ms();
	buf_printf(response,
		   "{\"token\":%" PRIu64 ",\"index\":%" PRIu64 ",\"pages\":%u,\"page_bytes\":%u}",
		   s->token, v->index, v->frames.pages, v->frames.page_bytes);
	return 0;
}

static int open_copy(struct donor *d, struct service *svc, const json_t *request, bool only_probe,
		     struct buf *response, struct err *e)
{
	uint64_t group = json_field_count(request, "group"), ns = json_field_count(request, "ns");
	uint64_t min_index = json_field_count(request, "min_index");
	bool forced = json_is_true(json_object_get(request, "forced"));

	if (group >= svc->groups_n || !ns)
		return err_set(e, ERR_INVALID, "there is no such group or namespace");
	uint64_t applied = executor_applied(svc->executors->of[group]);
	if (applied < min_index)
		return behind(e);
	if (is_unwritten(store_of(svc, (uint32_t)group), ns)) {
		buf_printf(response, "{\"unwritten\":true,\"index\":%" PRIu64 "}", applied);
		return 0;
	}
	if (check_copy(store_of(svc, (uint32_t)group), ns, forced, e))
		return e->code;
	if (only_probe) {
		executor_flush_soon(svc->executors->of[group]);
		struct copy_status c = {0};
		store_copy_status(store_of(svc, (uint32_t)group), ns, &c);
		buf_printf(response, "{\"agreed\":%s}", c.agreed ? "true" : "false");
		return 0;
	}
	struct donor_session *s = find_session(d, 0);
	if (!s)
		return err_set(e, ERR_BUSY, "it is giving copies to other nodes");
	*s = (struct donor_session){.group = (uint32_t)group, .ns = ns, .forced = forced};
	return begin_session(s, svc, min_index, response, e);
}

static int read_pages(struct donor_session *s, struct service *svc, const json_t *request,
		      struct buf *response, struct err *e)
{
	uint64_t first = json_field_count(request, "first"), n = json_field_count(request, "n");
	const struct frames *f = &s->view.frames;

	if (!first || first > f->pages || n > f->pages - first + 1 ||
	    n > REPAIR_READ_BYTES_MAX / f->page_bytes)
		return err_set(e, ERR_INVALID, "the file has no such pages");
	uint8_t *to = buf_reserve(response, n * f->page_bytes);
	int rc = to ? check_copy(store_of(svc, s->group), s->ns, s->forced, e)
		    : err_set(e, ERR_NOMEM, "no memory for the pages");
	for (uint64_t i = 0; i < n && !rc; i++)
		rc = frames_read(f, (uint32_t)(first + i), to + i * f->page_bytes, e);
	response->len += rc ? 0 : n * f->page_bytes;
	s->read_ms = clock_mono_ms();
	return rc;
}

int donor_serve(struct donor *d, struct service *svc, const char *verb, const json_t *request,
		struct buf *response, struct err *e)
{
	bool probes = strcmp(verb, "probe") == 0, reads = strcmp(verb, "read") == 0;
	uint64_t token = json_field_count(request, "token");

	if (probes || strcmp(verb, "open") == 0)
		return open_copy(d, svc, request, probes, response, e);
	if (!reads && strcmp(verb, "close") != 0)
		return err_set(e, ERR_PROTOCOL, "the request is malformed");
	struct donor_session *s = token ? find_session(d, token) : NULL;
	if (!s)
		return err_set(e, ERR_CLOSED, "it has given up the transfer");
	int rc = reads ? read_pages(s, svc, request, response, e) : 0;
	if (rc || !reads)
		end_session(s);
	if (!reads)
		buf_put_text(response, "{}");
	return rc;
}
