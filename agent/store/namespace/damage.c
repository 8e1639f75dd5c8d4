#include "agent/store/namespace/damage.h"

#include "agent/store/namespace/state.h"
#include "agent/store/sqlite/layer.h"
#include "common/array.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

bool store_is_damaged(struct store *s)
{
	return atomic_load_explicit(&s->damaged_n, memory_order_acquire) > 0;
}

uint64_t store_findings(struct store *s)
{
	return atomic_load(&s->findings);
}

/* The caller holds the lock. */
static bool has_copy(const struct namespace *ns)
{
	return !ns->dropped && (ns->has_file || ns->copy.stopped);
}

bool store_copy_status(struct store *s, uint64_t id, struct copy_status *ret_status)
{
	struct copy_status c = {.ns = id - 1};

	if (!store_next_copy(s, &c) || c.ns != id)
		return false;
	*ret_status = c;
	return true;
}

bool store_next_copy(struct store *s, struct copy_status *c)
{
	pthread_mutex_lock(&s->lock);
	size_t at = state_place_of(s, c->ns + 1);
	while (at < s->namespaces_n && !has_copy(s->namespaces[at]))
		at++;
	bool found = at < s->namespaces_n;
	if (found)
		*c = s->namespaces[at]->copy;
	pthread_mutex_unlock(&s->lock);
	return found;
}

/* The caller holds the lock. */
static void set_damage(struct namespace *ns, const struct damage *d)
{
	atomic_fetch_add(&ns->store->damaged_n,
			 (d->kind != DAMAGE_NONE) - (ns->copy.damage.kind != DAMAGE_NONE));
	ns->store->findings += d->kind != DAMAGE_NONE;
	ns->has_finding = d->kind != DAMAGE_NONE;
	ns->copy.damage = *d;
	ns->unsaved = true;
}

static void notify(struct store *s)
{
	if (s->node.damaged)
		s->node.damaged(s->node.ctx);
}

void store_note_damage(struct store *s, uint64_t id, const struct damage *d)
{
	struct namespace *ns = state_find(s, id);

	if (!ns)
		return;
	pthread_mutex_lock(&s->lock);
	const struct damage *known = &ns->copy.damage;
	bool graver = !ns->dropped && (d->kind > known->kind ||
				       (d->kind == known->kind && d->proven > known->proven));
	if (graver)
		set_damage(ns, d);
	pthread_mutex_unlock(&s->lock);
	if (graver)
		notify(s);
}

static struct damage damage_of(enum damage_kind kind, const struct err *e)
{
	struct damage d = {.kind = kind};
	size_t n = strlen(e->text);

	/* If the message is too long, keep its end: the context comes first, the cause last. */
	snprintf(d.text, sizeof d.text, "%s",
		 e->text + (n < sizeof d.text ? 0 : n - sizeof d.text + 1));
	return d;
}

/* Whether the error names a damaged page. The VFS layer (layer.h) has already reported such a page,
 * unless its file has been replaced since. */
static bool is_about_page(const struct err *e)
{
	return e->detail.reason == REASON_DAMAGED && e->detail.id != 0;
}

void store_note_error(struct store *s, uint64_t id, const struct err *e)
{
	if (e->detail.reason != REASON_DAMAGED || is_about_page(e))
		return;
	const struct damage d = damage_of(DAMAGE_MALFORMED, e);
	store_note_damage(s, id, &d);
}

/* SQLite has made the path absolute, and the store's directory may not be. */
static bool is_in_store(struct store *s, const char *path, const char *name)
{
	pthread_mutex_lock(&s->lock);
	const char *slash = strrchr(s->dir, '/'), *dir = slash ? slash + 1 : s->dir;
	size_t n = strlen(dir), end = (size_t)(name - path) - 1;
	bool is = end >= n && memcmp(path + end - n, dir, n) == 0 &&
		  (end == n || path[end - n - 1] == '/');
	pthread_mutex_unlock(&s->lock);
	return is;
}

bool store_note_damaged_page(struct store *s, const struct layer_damage *found)
{
	const char *slash = strrchr(found->path, '/');
	uint64_t id;

	if (!slash || !namespace_of_name(slash + 1, &id) || !is_in_store(s, found->path, slash + 1))
		return false;
	const struct damage d = damage_of(
		is_about_page(found->error) ? DAMAGE_PAGE : DAMAGE_MALFORMED, found->error);
	store_note_damage(s, id, &d);
	return true;
}

int damage_check_applied(struct namespace *ns, uint64_t applied, struct err *e)
{
	pthread_mutex_lock(&ns->store->lock);
	uint64_t durable = ns->durable;
	pthread_mutex_unlock(&ns->store->lock);
	if (applied >= durable)
		return 0;
	return err_because(e, ERR_CORRUPT, REASON_DAMAGED, NULL,
			   "it had entry %llu, but now ends at %llu: it or its WAL has lost data",
			   (unsigned long long)durable, (unsigned long long)applied);
}

int store_check_applied(struct store *s, uint64_t id, uint64_t applied, struct err *e)
{
	struct namespace *ns = state_find(s, id);

	if (!ns || damage_check_applied(ns, applied, e) == 0)
		return 0;
	const struct damage d = damage_of(DAMAGE_LOST, e);
	store_note_damage(s, id, &d);
	return ERR_CORRUPT;
}

void store_clear_damage(struct store *s, uint64_t id, enum damage_kind kind)
{
	struct namespace *ns = state_find(s, id);

	if (!ns)
		return;
	pthread_mutex_lock(&s->lock);
	bool ends = ns->copy.damage.kind == kind && !ns->copy.stopped;
	if (ends)
		set_damage(ns, &(struct damage){0});
	pthread_mutex_unlock(&s->lock);
	if (ends)
		notify(s);
}

void store_note_compared(struct store *s, uint64_t id, uint64_t agreed)
{
	struct namespace *ns = state_find(s, id);

	if (!ns)
		return;
	pthread_mutex_lock(&s->lock);
	ns->copy.compared = true;
	if (agreed && ns->copy.agreed != agreed) {
		ns->copy.agreed = agreed;
		ns->unsaved = true;
	}
	pthread_mutex_unlock(&s->lock);
}

bool store_take_finding(struct store *s, uint64_t id)
{
	struct namespace *ns = state_find(s, id);

	pthread_mutex_lock(&s->lock);
	bool has = ns && ns->has_finding;
	if (has)
		ns->has_finding = false;
	pthread_mutex_unlock(&s->lock);
	return has;
}

void damage_forget(struct namespace *ns)
{
	set_damage(ns, &(struct damage){0});
	ns->copy = (struct copy_status){.ns = ns->id, .replaced_at = ns->store->applied};
	ns->log_kept_for_repair = UINT64_MAX;
}

int damage_explain_rollback(struct namespace *ns, struct err *e)
{
	struct copy_status c;

	if (store_copy_status(ns->store, ns->id, &c) &&
	    (c.damage.kind == DAMAGE_PAGE || c.damage.kind == DAMAGE_MALFORMED))
		return err_because(e, ERR_CORRUPT, REASON_DAMAGED, NULL, "%s", c.damage.text);
	return err_set(e, ERR_NOMEM, "SQLite rolled back more than requested");
}

bool damage_stop(struct namespace *ns, enum damage_kind kind, const struct err *e)
{
	struct store *s = ns->store;
	bool is_damage = e->detail.reason == REASON_DAMAGED ||
			 (kind == DAMAGE_MISMATCH && e->code == ERR_CORRUPT);

	if (!is_damage || !s->node.damaged || s->first_schema || ns->speculative)
		return false;
	struct damage d = damage_of(kind, e);
	if (kind != DAMAGE_LOST && e->detail.reason == REASON_DAMAGED)
		d.kind = is_about_page(e) ? DAMAGE_PAGE : DAMAGE_MALFORMED;
	if (s->unfinished == ns)
		s->unfinished = NULL;
	namespace_rollback(ns);
	connection_keep_wal(&ns->connection);
	namespace_close(ns);
	pthread_mutex_lock(&s->lock);
	d.entry = s->applied + 1;
	if (d.kind > ns->copy.damage.kind)
		set_damage(ns, &d);
	ns->copy.stopped = true;
	if (ns->dirty_from > d.entry) /* blocks readers, and retains the log from here on */
		ns->dirty_from = d.entry;
	pthread_mutex_unlock(&s->lock);
	namespace_hooks.stop_worker(ns);
	notify(s);
	return true;
}

/* --- group.db --- */

static int take_record(void *store, const struct copy_record *r, struct err *e)
{
	struct store *s = store;
	struct namespace *ns;

	if (group_meta_is_dropped(&s->meta, r->ns))
		return 0;
	int code = state_obtain(s, r->ns, &ns, e);
	if (code)
		return code;
	ns->durable = r->applied;
	ns->copy.agreed = r->agreed;
	set_damage(ns, &r->damage);
	ns->unsaved = false;
	if (ns->has_file || (!r->applied && !r->damage.kind))
		return 0;
	code = err_because(e, ERR_CORRUPT, REASON_DAMAGED, NULL, "ns-%llu.db is missing",
			   (unsigned long long)r->ns);
	return damage_stop(ns, DAMAGE_LOST, e) ? 0 : err_wrap(e, "%s", s->dir);
}

int damage_load(struct store *s, struct err *e)
{
	return group_meta_copies(&s->meta, take_record, s, e);
}

static struct copy_record record_of(const struct namespace *ns)
{
	struct copy_record r = {.ns = ns->id, .applied = ns->durable, .agreed = ns->copy.agreed};

	if (ns->copy.damage.kind != DAMAGE_LOST)
		r.damage = ns->copy.damage;
	return r;
}

static int take_unsaved(struct store *s, struct copy_record **records, size_t *n, struct err *e)
{
	int code = 0;

	pthread_mutex_lock(&s->lock);
	for (size_t i = 0; i < s->namespaces_n && !code; i++) {
		struct namespace *ns = s->namespaces[i];
		if (!ns->unsaved)
			continue;
		if (ARRAY_GROW(*records, *n))
			(*records)[(*n)++] = record_of(ns);
		else
			code = err_set(e, ERR_NOMEM, "no memory for the state of the databases");
		ns->unsaved = code != 0;
	}
	pthread_mutex_unlock(&s->lock);
	return code;
}

int damage_save(struct store *s, uint64_t durable, struct err *e)
{
	struct copy_record *records = NULL;
	size_t n = 0;

	pthread_mutex_lock(&s->saving);
	int code = take_unsaved(s, &records, &n, e);
	if (!code && (n || durable))
		code = group_meta_save(&s->meta, durable, records, n, e);
	pthread_mutex_lock(&s->lock);
	for (size_t i = 0; code && i < n; i++)
		s->namespaces[state_place_of(s, records[i].ns)]->unsaved = true;
	pthread_mutex_unlock(&s->lock);
	pthread_mutex_unlock(&s->saving);
	free(records);
	return code;
}

int store_save_copies(struct store *s, struct err *e)
{
	return damage_save(s, 0, e);
}
