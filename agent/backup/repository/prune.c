#include "agent/backup/repository/prune.h"

#include "agent/backup/repository/name_set.h"
#include "agent/backup/repository/stored_chunks.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct prune {
	struct repository *repository;
	const atomic_bool *stop;
	uint64_t oldest_epoch, epoch;
	size_t bases_n;
	struct retained_epoch {
		uint64_t epoch, id;
		uint64_t unseen; /* chunks of the base copy not yet found in its epoch's refs/ */
	} bases[INVENTORY_BASES_MAX], *reading;
	struct name_set *settled; /* chunks that are needed, or already deleted */
	pthread_mutex_t lock;
	pthread_cond_t deleted;
	const char *deleting;
};

int prune_new(struct prune **ret_prune, struct repository *r, const struct inventory *v,
	      const char *dir, struct err *e)
{
	struct prune *p = calloc(1, sizeof *p);

	if (!p)
		return err_set(e, ERR_NOMEM, "no memory to delete old backups");
	p->repository = r;
	p->oldest_epoch = v->bases_n ? v->bases[0].epoch : 0;
	p->epoch = v->epoch;
	for (const struct inventory_base *b = v->bases; b < v->bases + v->bases_n; b++)
		p->bases[p->bases_n++] = (struct retained_epoch){b->epoch, b->id, b->chunks};
	pthread_mutex_init(&p->lock, NULL);
	pthread_cond_init(&p->deleted, NULL);
	int rc = name_set_new(&p->settled, dir, e);
	if (rc)
		prune_free(p);
	else
		*ret_prune = p;
	return rc;
}

void prune_free(struct prune *p)
{
	if (!p)
		return;
	name_set_free(p->settled);
	pthread_cond_destroy(&p->deleted);
	pthread_mutex_destroy(&p->lock);
	free(p);
}

/* UINT64_MAX for a name that drover does not write. */
static uint64_t epoch_of(const char *name)
{
	uint64_t epoch;

	return sscanf(name, "%*[a-z]/%" SCNu64, &epoch) == 1 ? epoch : UINT64_MAX;
}

static struct retained_epoch *base_of(struct prune *p, uint64_t epoch)
{
	for (size_t i = 0; i < p->bases_n; i++) {
		if (p->bases[i].epoch == epoch)
			return &p->bases[i];
	}
	return NULL;
}

static int delete_object(struct prune *p, const char *name, struct err *e)
{
	return *p->stop ? err_set(e, ERR_CLOSED, "interrupted")
			: objects_delete(p->repository->objects, name, e);
}

static int is_expired(void *ctx, const char *name, struct err *e)
{
	const struct prune *p = ctx;

	(void)e;
	return epoch_of(name) < p->oldest_epoch;
}

static int delete_expired(void *ctx, const char *name, struct err *e)
{
	return is_expired(ctx, name, e) ? delete_object(ctx, name, e) : 0;
}

static int delete_unlisted_base(void *ctx, const char *name, struct err *e)
{
	struct prune *p = ctx;
	uint64_t epoch, id;

	if (sscanf(name, "base/%" SCNu64 "-%" SCNx64, &epoch, &id) != 2 || epoch >= p->epoch)
		return 0;
	const struct retained_epoch *b = base_of(p, epoch);
	return b && b->id == id ? 0 : delete_object(p, name, e);
}

int prune_keep(struct prune *p, const char *name, struct err *e)
{
	int rc = name_set_add(p->settled, name, e);

	pthread_mutex_lock(&p->lock);
	while (p->deleting && strcmp(p->deleting, name) == 0)
		pthread_cond_wait(&p->deleted, &p->lock);
	pthread_mutex_unlock(&p->lock);
	return rc < 0 ? rc : 0;
}

static int mark_chunk(void *ctx, const char *name, struct err *e)
{
	struct prune *p = ctx;

	if (p->reading && p->reading->unseen)
		p->reading->unseen--;
	return *p->stop ? err_set(e, ERR_CLOSED, "interrupted") : prune_keep(p, name, e);
}

static int mark(void *ctx, const char *name, struct err *e)
{
	struct prune *p = ctx;

	p->reading = base_of(p, epoch_of(name));
	return is_expired(p, name, e)
		       ? 0
		       : stored_chunks_read_refs(p->repository, name, mark_chunk, p, e);
}

static void set_deleting(struct prune *p, const char *name)
{
	pthread_mutex_lock(&p->lock);
	p->deleting = name;
	pthread_cond_broadcast(&p->deleted);
	pthread_mutex_unlock(&p->lock);
}

static int sweep_chunk(void *ctx, const char *name, struct err *e)
{
	struct prune *p = ctx;

	set_deleting(p, name);
	int rc = name_set_add(p->settled, name, e);
	if (rc == 1)
		rc = delete_object(p, name, e);
	set_deleting(p, NULL);
	return rc;
}

static int sweep(void *ctx, const char *name, struct err *e)
{
	struct prune *p = ctx;

	if (!is_expired(p, name, e))
		return 0;
	int rc = stored_chunks_read_refs(p->repository, name, sweep_chunk, p, e);
	/* The chunks of a damaged list stay for ever, which costs only space. */
	return rc && !repository_is_damage(rc) ? rc : delete_object(p, name, e);
}

static int collect_chunks(struct prune *p, struct err *e)
{
	struct objects *objects = p->repository->objects;
	int rc = objects_list(objects, "refs/", is_expired, p, e);

	if (rc != 1)
		return rc;
	rc = objects_list(objects, "refs/", mark, p, e);
	for (size_t i = 0; i < p->bases_n && !rc; i++) {
		if (p->bases[i].unseen)
			rc = err_set(e, ERR_NOT_FOUND,
				     "objects are missing from refs/%" PRIu64
				     ", so old file contents are kept until that base copy expires",
				     p->bases[i].epoch);
	}
	return rc ? rc : objects_list(objects, "refs/", sweep, p, e);
}

int prune_run(struct prune *p, const atomic_bool *stop, struct err *e)
{
	struct objects *objects = p->repository->objects;

	p->stop = stop;
	int rc = objects_list(objects, "base/", delete_unlisted_base, p, e);
	if (!rc)
		rc = objects_list(objects, "log/", delete_expired, p, e);
	if (!rc)
		rc = objects_list(objects, "digests/", delete_expired, p, e);
	return rc ? rc : collect_chunks(p, e);
}
