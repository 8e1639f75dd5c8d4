#include "agent/store/namespace/state.h"

#include "agent/store/sqlite/vfs.h"
#include "common/array.h"

#include <stdlib.h>
#include <string.h>

size_t state_place_of(const struct store *s, uint64_t id)
{
	size_t low = 0, high = s->namespaces_n;

	while (low < high) {
		size_t middle = (low + high) / 2;
		if (s->namespaces[middle]->id < id)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static struct namespace *find_locked(const struct store *s, uint64_t id)
{
	size_t at = state_place_of(s, id);

	return at < s->namespaces_n && s->namespaces[at]->id == id ? s->namespaces[at] : NULL;
}

struct namespace *state_find(struct store *s, uint64_t id)
{
	pthread_mutex_lock(&s->lock);
	struct namespace *ns = find_locked(s, id);
	if (ns && ns->dropped)
		ns = NULL;
	pthread_mutex_unlock(&s->lock);
	return ns;
}

int state_obtain(struct store *s, uint64_t id, struct namespace **ret_ns, struct err *e)
{
	struct namespace *ns;
	int code = 0;

	pthread_mutex_lock(&s->lock);
	ns = find_locked(s, id);
	if (ns)
		goto out;
	ns = ARRAY_GROW(s->namespaces, s->namespaces_n) ? malloc(sizeof *ns) : NULL;
	if (!ns) {
		code = err_set(e, ERR_NOMEM, "no memory for a namespace");
		goto out;
	}
	namespace_init(ns, s, id);
	size_t at = state_place_of(s, id);
	memmove(s->namespaces + at + 1, s->namespaces + at,
		(s->namespaces_n - at) * sizeof *s->namespaces);
	s->namespaces[at] = ns;
	s->namespaces_n++;
out:
	pthread_mutex_unlock(&s->lock);
	if (!code)
		*ret_ns = ns;
	return code;
}

/* Closes the least recently used clean namespace if this store has many open, or the process has
 * too many open files. */
static void close_one(struct store *s)
{
	struct namespace *oldest = NULL;
	size_t open = 0;

	for (size_t i = 0; i < s->namespaces_n; i++) {
		struct namespace *ns = s->namespaces[i];
		open += ns->open;
		if (ns->open && !ns->in_transaction && (!oldest || ns->used < oldest->used))
			oldest = ns;
	}
	if (!oldest || (open < OPEN_MAX && !store_vfs_crowded()))
		return;
	/* SQLite would move the WAL into the file, sync both and delete the WAL, while the writer
	 * waits. The next checkpoint does it instead. */
	connection_keep_wal(&oldest->connection);
	namespace_close(oldest);
}

int state_open(struct store *s, struct namespace *ns, struct err *e)
{
	ns->used = ++s->uses;
	if (ns->open)
		return 0;
	if (ns->copy.stopped)
		return err_because(e, ERR_CORRUPT, REASON_DAMAGED, NULL,
				   "its database file is damaged on this node");
	close_one(s);
	int code = namespace_open(ns, e);
	if (code)
		damage_stop(ns, DAMAGE_LOST, e);
	return code;
}

void state_dirty(struct store *s, struct namespace *ns, uint64_t index)
{
	pthread_mutex_lock(&s->lock);
	if (index < ns->dirty_from)
		ns->dirty_from = index;
	pthread_mutex_unlock(&s->lock);
}

static uint64_t flushed_locked(const struct namespace *ns)
{
	return ns->dirty_from <= ns->store->applied ? ns->dirty_from - 1 : ns->store->applied;
}

uint64_t state_flushed(struct namespace *ns)
{
	pthread_mutex_lock(&ns->store->lock);
	uint64_t flushed = flushed_locked(ns);
	pthread_mutex_unlock(&ns->store->lock);
	return flushed;
}

uint64_t state_keep_log(struct namespace *ns, uint64_t index)
{
	struct store *s = ns->store;

	pthread_mutex_lock(&s->lock);
	uint64_t flushed = flushed_locked(ns);
	ns->log_kept = index < flushed ? index : flushed;
	pthread_mutex_unlock(&s->lock);
	return flushed;
}

void state_release_log(struct namespace *ns)
{
	pthread_mutex_lock(&ns->store->lock);
	ns->log_kept = UINT64_MAX;
	pthread_mutex_unlock(&ns->store->lock);
}

void state_init_locks(struct store *s)
{
	pthread_mutex_init(&s->lock, NULL);
	pthread_cond_init(&s->gate, NULL);
	pthread_mutex_init(&s->checkpointing, NULL);
	pthread_mutex_init(&s->saving, NULL);
	pthread_mutex_init(&s->pinning, NULL);
}

void state_done_locks(struct store *s)
{
	pthread_mutex_destroy(&s->lock);
	pthread_cond_destroy(&s->gate);
	pthread_mutex_destroy(&s->checkpointing);
	pthread_mutex_destroy(&s->saving);
	pthread_mutex_destroy(&s->pinning);
}

int state_open_private(struct store *s, struct namespace *ns, uint64_t id, const char *vfs,
		       struct err *e)
{
	static char nowhere[] = "private";

	s->dir = nowhere;
	s->vfs = (char *)vfs;
	s->o.busy_ms_max = s->o.online_rows = 0;
	state_init_locks(s);
	namespace_init(ns, s, id);
	if (namespace_open(ns, e) ||
	    connection_exec(&ns->connection, "PRAGMA journal_mode=MEMORY", e) ||
	    namespace_set_mode(ns, MODE_EXECUTE, e))
		return e->code;
	return schema_load(&ns->schema, e);
}

void state_defined(struct store *s, const struct namespace *ns, uint64_t index)
{
	atomic_uint_fast64_t *at = &s->defined[ns->id % DEFINED_SLOTS];

	if (atomic_load(at) < index)
		atomic_store(at, index);
}

uint64_t store_durable(struct store *s)
{
	pthread_mutex_lock(&s->lock);
	uint64_t durable = s->durable;
	pthread_mutex_unlock(&s->lock);
	return durable;
}

uint64_t store_applied(struct store *s)
{
	pthread_mutex_lock(&s->lock);
	uint64_t applied = s->applied;
	pthread_mutex_unlock(&s->lock);
	return applied;
}

size_t store_speculative(struct store *s)
{
	return s->speculative_n + (s->unproposed != NULL);
}

bool store_readable(struct store *s, uint64_t id, uint64_t index)
{
	pthread_mutex_lock(&s->lock);
	struct namespace *ns = find_locked(s, id);
	bool readable = s->applied >= index && (!ns || ns->dirty_from > index);
	pthread_mutex_unlock(&s->lock);
	return readable;
}

uint64_t store_defined(struct store *s, uint64_t ns)
{
	return atomic_load(&s->defined[ns % DEFINED_SLOTS]);
}

uint64_t store_clients_added(struct store *s)
{
	return atomic_load_explicit(&s->clients_added, memory_order_relaxed);
}

bool store_may_have_per_user(struct store *s, uint64_t ns)
{
	return atomic_load(&s->per_user[ns % DEFINED_SLOTS]);
}

int store_dir(struct store *s, char *ret_dir, size_t size, struct err *e)
{
	pthread_mutex_lock(&s->lock);
	size_t n = strlen(s->dir);
	if (n < size)
		memcpy(ret_dir, s->dir, n + 1);
	pthread_mutex_unlock(&s->lock);
	return n < size ? 0 : err_set(e, ERR_LIMIT, "the directory name is too long");
}

void store_stats(struct store *s, struct store_stats *ret_stats)
{
	pthread_mutex_lock(&s->lock);
	struct store_stats stats = s->stats;
	for (size_t i = 0; i < s->namespaces_n; i++) {
		const struct namespace *ns = s->namespaces[i];
		uint64_t growth =
			ns->pages_bytes > ns->data_bytes ? ns->pages_bytes - ns->data_bytes : 0;
		stats.sqlite_wal_bytes += ns->wal_bytes;
		stats.data_bytes += ns->data_bytes;
		stats.owed_bytes += growth < ns->wal_bytes ? growth : ns->wal_bytes;
	}
	pthread_mutex_unlock(&s->lock);
	*ret_stats = stats;
}

size_t store_namespaces(struct store *s, uint64_t *ret_ids, size_t max)
{
	size_t n = 0;

	pthread_mutex_lock(&s->lock);
	for (size_t i = 0; i < s->namespaces_n; i++) {
		if (!s->namespaces[i]->has_file)
			continue;
		if (n < max)
			ret_ids[n] = s->namespaces[i]->id;
		n++;
	}
	pthread_mutex_unlock(&s->lock);
	return n;
}

bool store_find_suspended(struct store *s, uint64_t *ret_namespace, char *ret_name)
{
	bool found = false;

	pthread_mutex_lock(&s->lock);
	for (size_t i = 0; i < s->namespaces_n && !found; i++) {
		const struct namespace *ns = s->namespaces[i];
		found = ns->has_file && ns->suspended[0];
		if (!found)
			continue;
		*ret_namespace = ns->id;
		strcpy(ret_name, ns->suspended);
	}
	pthread_mutex_unlock(&s->lock);
	return found;
}
