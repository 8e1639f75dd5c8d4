#include "agent/store/online/convert.h"

#include "agent/store/namespace/state.h"
#include "agent/store/online/compact.h"
#include "agent/store/snapshot/snapshot.h"
#include "agent/store/sqlite/integrity.h"
#include "agent/store/sqlite/own_sql.h"

#define STOP_OPS 1000

void store_convert_begin(struct store *s, uint64_t id)
{
	struct namespace *ns = state_find(s, id);

	if (!ns)
		return;
	pthread_mutex_lock(&ns->online.lock);
	ns->online.converts = true;
	err_set(&ns->online.converted, ERR_CLOSED, "it was interrupted");
	pthread_mutex_unlock(&ns->online.lock);
	online_tidy(ns);
}

int store_convert_outcome(struct store *s, uint64_t id, struct err *e)
{
	struct namespace *ns = state_find(s, id);

	if (!ns)
		return 0;
	struct online *o = &ns->online;
	pthread_mutex_lock(&o->lock);
	o->converts &= o->works;
	*e = o->converted;
	int code = o->converts ? 1 : e->code;
	pthread_mutex_unlock(&o->lock);
	return code;
}

static int is_over(void *worker)
{
	return worker_is_over(worker);
}

static int check(struct worker *w, struct err *e)
{
	state_pin(w->ns);
	sqlite3_progress_handler(w->file.db, STOP_OPS, is_over, w);
	int code = integrity_check_file(&w->file, TREE_PREFIX, e);
	sqlite3_progress_handler(w->file.db, 0, NULL, NULL);
	state_unpin(w->ns);
	return code;
}

static int convert(struct worker *w, struct err *e)
{
	int64_t used_bytes = 0;

	if (worker_open_file(w, e) ||
	    own_sql_int(&w->file, &used_bytes, e,
			"SELECT (page_count - freelist_count) * page_size FROM pragma_page_count, "
			"pragma_freelist_count, pragma_page_size") ||
	    compact_check_space(w, (uint64_t)used_bytes, e) || check(w, e))
		return e->code;
	return compact_file(w, (uint64_t)used_bytes, true, e);
}

void convert_if_wanted(struct worker *w)
{
	struct online *o = &w->ns->online;
	struct err e = {0};

	pthread_mutex_lock(&o->lock);
	bool wanted = o->converts;
	pthread_mutex_unlock(&o->lock);
	if (!wanted)
		return;
	e.code = convert(w, &e);
	if (e.code && worker_is_over(w))
		err_set(&e, ERR_CLOSED, "it was interrupted");
	pthread_mutex_lock(&o->lock);
	o->converted = e;
	o->converts = false;
	pthread_mutex_unlock(&o->lock);
}
