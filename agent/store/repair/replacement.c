#include "agent/store/repair/replacement.h"

#include "agent/store/namespace/state.h"

#include <string.h>

int store_repair_begin(struct store *s, uint64_t id, struct replacement *ret_replacement,
		       struct err *e)
{
	struct namespace *ns = state_find(s, id);
	struct replacement r = {.ns = id};

	if (!ns)
		return err_set(e, ERR_NOT_FOUND, "it has been dropped");
	pthread_mutex_lock(&s->lock);
	/* After a rewind the durable index may be the higher one. */
	r.min_index = s->applied > s->durable ? s->applied : s->durable;
	if (ns->durable > r.min_index) /* or the new file would seem to have lost entries */
		r.min_index = ns->durable;
	ns->log_kept_for_repair = r.min_index;
	namespace_path(s->dir, id, r.path, STORE_PATH_MAX);
	pthread_mutex_unlock(&s->lock);
	strcat(r.path, FILES_REPAIR_SUFFIX);
	s->disk->unlink(s->disk->ctx, r.path, NULL);
	*ret_replacement = r;
	return 0;
}

void store_repair_end(struct store *s, const struct replacement *r)
{
	struct namespace *ns = state_find(s, r->ns);

	s->disk->unlink(s->disk->ctx, r->path, NULL);
	if (!ns)
		return;
	pthread_mutex_lock(&s->lock);
	ns->log_kept_for_repair = UINT64_MAX;
	pthread_mutex_unlock(&s->lock);
}

/* The caller holds `checkpointing`, so the durable index stays. */
static int check(struct store *s, const struct namespace *ns, const struct replacement *r,
		 struct err *e)
{
	int code = 0;

	pthread_mutex_lock(&s->lock);
	if (!ns || ns->log_kept_for_repair != r->min_index || s->durable > r->index)
		code = err_set(e, ERR_STALE, "the node's own copy has changed meanwhile");
	else if (r->is_empty && (ns->durable || ns->committed))
		code = err_set(e, ERR_NOT_FOUND, "the source has no copy");
	else if (s->applied < r->index || s->unfinished)
		code = err_set(e, ERR_BUSY, "the node's log has not reached the copy yet");
	pthread_mutex_unlock(&s->lock);
	return code;
}

/* Until the entries after the durable index have been applied again, readers wait. */
static void start_over(struct namespace *ns)
{
	struct store *s = ns->store;

	ns->was_open = false;
	ns->defined = ns->defined_flushed = 0;
	ns->applied = ns->flushed = 0;
	pthread_mutex_lock(&s->lock);
	damage_forget(ns);
	ns->committed = 0;
	state_defined(s, ns, s->applied);
	journal_clear(&s->journal, s->applied);
	s->applied = s->durable;
	ns->dirty_from = UINT64_MAX;
	ns->has_file = true;
	pthread_mutex_unlock(&s->lock);
}

static int install(struct namespace *ns, const struct replacement *r, struct err *e)
{
	bool begun = false;

	namespace_hooks.stop_worker(ns);
	namespace_hooks.end_transactions(ns, "its database was damaged, and has been replaced");
	int code = files_replace(ns, r->path, r->keep_dir, &begun, e);
	if (code)
		return begun ? e->code = ERR_IO : code;
	namespace_rollback(ns);
	start_over(ns);
	namespace_hooks.stop_worker(ns); /* a worker started meanwhile has the old file open */
	code = state_open(ns->store, ns, e);
	return code && !ns->copy.stopped ? e->code = ERR_IO : 0;
}

int store_repair_finish(struct store *s, const struct replacement *r, struct err *e)
{
	struct namespace *ns = state_find(s, r->ns);

	if (pthread_mutex_trylock(&s->checkpointing) != 0)
		return err_set(e, ERR_BUSY, "a checkpoint is in progress");
	int code = check(s, ns, r, e);
	if (!code)
		code = install(ns, r, e);
	pthread_mutex_unlock(&s->checkpointing);
	return code;
}
