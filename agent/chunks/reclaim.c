#include "agent/chunks/reclaim.h"

#include "agent/chunks/decide.h"
#include "common/clock.h"

#include <string.h>

#define VOLUMES_MAX 4096
#define EVERY_MS 2000
#define BACKUP_WAIT_MS 30000	   /* how long a request waits for chunks that the backup needs */
#define REST 2			   /* after a check, pause for this multiple of its duration */
#define EXCESS_BYTES (64ull << 20) /* above the quota, on one node: collect at once */

void reclaim_init(struct reclaim *r)
{
	*r = (struct reclaim){0};
	pthread_mutex_init(&r->lock, NULL);
}

/* --- requests --- */

int reclaim_request(struct reclaim *r, const struct chunk_request *request, struct err *e)
{
	int rc = err_set(e, ERR_BUSY, "this node is still removing chunks");

	pthread_mutex_lock(&r->lock);
	uint64_t i = r->received > RECLAIM_REQUESTS_MAX ? r->received - RECLAIM_REQUESTS_MAX : 0;
	while (i < r->received &&
	       memcmp(&r->requests[i % RECLAIM_REQUESTS_MAX].id, &request->id, sizeof request->id))
		i++;
	struct reclaim_request *at = &r->requests[i % RECLAIM_REQUESTS_MAX];
	if (i < r->finished) {
		*e = at->result;
		rc = e->code;
	} else if (i == r->received && i - r->finished < RECLAIM_REQUESTS_MAX) {
		*at = (struct reclaim_request){.id = request->id,
					       .received_ms = clock_mono_ms(),
					       .deletes = request->offset == CHUNK_RECLAIM_DELETE};
		r->received++;
	}
	pthread_mutex_unlock(&r->lock);
	return rc;
}

/* Moves a volume's unreferenced chunks to the trash. If it has no namespace, that is done only with
 * `dropped` (an explicit request), since it might otherwise be in the middle of a restore. */
static int collect(struct tidy *t, uint64_t volume, bool dropped, struct err *e)
{
	size_t at = 0;
	int rc = chunk_owners_find(&t->owners, t->asker, e);

	if (rc == 0 && !t->owners.all)
		rc = err_set(e, ERR_UNREACHABLE,
			     "a namespace does not respond, or is being restored");
	if (rc < 0)
		return rc;
	if (chunk_owners_next(&t->owners, volume, &at))
		return tidy_volume(t, volume, e);
	return dropped ? tidy_forgotten(t, volume, e) : 0;
}

static void serve(struct reclaim *r, struct tidy *t)
{
	pthread_mutex_lock(&r->lock);
	for (; r->finished < r->received; r->finished++) {
		struct reclaim_request *q = &r->requests[r->finished % RECLAIM_REQUESTS_MAX];
		struct err e = {0};
		pthread_mutex_unlock(&r->lock);
		int rc = collect(t, q->id.volume, true, &e);
		if (rc == 0 && (q->deletes || chunk_dir_is_short(t->directory)))
			rc = chunk_dir_purge(t->directory, q->id.volume, &e);
		pthread_mutex_lock(&r->lock);
		if (rc == ERR_LOCKED && clock_mono_ms() < q->received_ms + BACKUP_WAIT_MS)
			break;
		q->result = rc ? e : (struct err){0};
	}
	pthread_mutex_unlock(&r->lock);
}

/* --- without being asked --- */

/* The combined quotas and trash settings of all namespaces that share a volume. */
struct policy {
	bool owned, keeps_trash, unlimited;
	uint64_t allowed_bytes;
	uint64_t gone; /* chunks awaiting deletion; known only for owners without a trash period */
};

static struct policy policy_of(const struct chunk_owners *owners, uint64_t volume)
{
	struct policy p = {0};
	size_t at = 0;

	for (const struct chunk_owner *o; (o = chunk_owners_next(owners, volume, &at));) {
		const struct fs_info *i = &o->info;
		p.owned = true;
		p.keeps_trash |= i->trash_hours > 0;
		p.unlimited |= i->quota_bytes == 0;
		p.allowed_bytes += i->quota_bytes > i->used_bytes ? i->quota_bytes : i->used_bytes;
		p.gone += i->gone;
	}
	p.unlimited |= !p.owned;
	return p;
}

/* The limit has slack for writes in progress, and for chunks overwritten between two checks. */
static void set_limit(struct chunk_dir *f, uint64_t volume, struct policy p)
{
	struct chunk_space space;

	chunk_dir_space(f, &space);
	chunk_dir_limit(f, volume,
			p.unlimited ? 0 : p.allowed_bytes + decide_reserve(space.disk_bytes));
}

static int look_at_volume(struct tidy *t, uint64_t volume, struct policy p, bool is_short,
			  struct err *e)
{
	struct chunk_usage usage = chunk_dir_usage(t->directory, volume);
	bool no_trash = p.owned && !p.keeps_trash;
	bool excess =
		!p.unlimited && usage.bytes + usage.trash_bytes > p.allowed_bytes + EXCESS_BYTES;
	int rc = 0;

	if (p.owned && usage.bytes > 0 && (is_short || excess || (no_trash && p.gone > 0)))
		rc = collect(t, volume, false, e);
	if (rc == 0 && (no_trash || excess) && chunk_dir_usage(t->directory, volume).trash_bytes)
		rc = chunk_dir_purge(t->directory, volume, e);
	return rc == ERR_LOCKED ? 0 : rc;
}

static int look(struct reclaim *r, struct tidy *t, struct err *e)
{
	uint64_t volumes[VOLUMES_MAX];
	bool is_short = chunk_dir_is_short(t->directory);
	size_t n = 0;
	/* This needs no response from the cluster, which may itself be waiting for space. */
	int rc = is_short ? chunk_dir_purge(t->directory, 0, e) : 0;

	if (rc == 0)
		rc = chunk_dir_volumes(t->directory, volumes, VOLUMES_MAX, &n, e);
	if (rc < 0 || n == 0)
		return rc;
	/* Listing the owners opens every namespace, so it is done only after a change. */
	if (n != r->volumes_n || !t->owners.all ||
	    chunk_owners_update(&t->owners, t->asker, NULL) < 0)
		rc = chunk_owners_find(&t->owners, t->asker, e);
	r->volumes_n = n;
	for (size_t i = 0; i < n && rc == 0 && t->owners.all; i++) {
		struct policy p = policy_of(&t->owners, volumes[i]);
		set_limit(t->directory, volumes[i], p);
		rc = look_at_volume(t, volumes[i], p, is_short, e);
	}
	return rc == 0 && is_short ? chunk_dir_purge(t->directory, 0, e) : rc;
}

int reclaim_step(struct reclaim *r, struct tidy *t, struct err *e)
{
	serve(r, t);
	uint64_t begun_ms = clock_mono_ms();
	if (begun_ms < r->due_ms)
		return 0;
	int rc = look(r, t, e);
	uint64_t rest_ms = (clock_mono_ms() - begun_ms) * REST;
	r->due_ms = clock_mono_ms() + (rest_ms > EVERY_MS ? rest_ms : EVERY_MS);
	return rc;
}
