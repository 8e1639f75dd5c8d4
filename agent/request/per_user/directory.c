#include "agent/request/per_user/directory.h"

#include "agent/request/base/service.h"
#include "agent/sql/own_names.h"
#include "agent/sql/shard_route.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DEFINITIONS_SQL                                                                       \
	"SELECT tbl_name, name, sql FROM sqlite_schema WHERE tbl_name GLOB '*@' AND type IN " \
	"('table', 'index') AND sql NOT NULL ORDER BY type DESC"

struct directories {
	pthread_mutex_t lock;
	struct user_directory *slots[DIRECTORIES_MAX];
};

struct directory_fetch {
	struct user_lookup lookup;
	char namespace[SQL_NAMESPACE_MAX];
	uint64_t id;
	directory_done *done;
	void *ctx;
};

struct directories *directories_new(void)
{
	struct directories *all = calloc(1, sizeof *all);

	if (all)
		pthread_mutex_init(&all->lock, NULL);
	return all;
}

static int compare_names(const void *left, const void *right)
{
	const struct slice *a = left, *b = right;
	int order = strncasecmp((const char *)a->p, (const char *)b->p, a->n < b->n ? a->n : b->n);

	return order ? order : (a->n > b->n) - (a->n < b->n);
}

bool directory_has(const struct user_directory *d, const char *name, const char *user)
{
	char stored[SHARD_ROUTE_NAME_BYTES + LINK_NAME_MAX];

	snprintf(stored, sizeof stored, "%s@%s", name, user);
	struct slice key = slice_str(stored);
	return bsearch(&key, d->tables, d->tables_n, sizeof key, compare_names);
}

void directory_release(struct user_directory *d)
{
	if (!d || atomic_fetch_sub(&d->references, 1) > 1)
		return;
	buf_done(&d->answer);
	free(d);
}

struct user_directory *directory_cached(struct service *svc, const char *namespace)
{
	struct directories *all = svc->directories;
	uint64_t id = 0, defined = local_defined(svc, slice_str(namespace));
	uint32_t group;

	local_namespace(svc, slice_str(namespace), &id, &group);
	pthread_mutex_lock(&all->lock);
	struct user_directory *d = all->slots[id % DIRECTORIES_MAX];
	if (d && d->namespace == id && d->index >= defined)
		atomic_fetch_add(&d->references, 1);
	else
		d = NULL;
	pthread_mutex_unlock(&all->lock);
	return d;
}

static void cache(struct directories *all, struct user_directory *d)
{
	atomic_fetch_add(&d->references, 1);
	pthread_mutex_lock(&all->lock);
	struct user_directory *old = all->slots[d->namespace % DIRECTORIES_MAX];
	all->slots[d->namespace % DIRECTORIES_MAX] = d;
	pthread_mutex_unlock(&all->lock);
	directory_release(old);
}

/* Takes the lookup's response, whose first result has names_n rows. */
static struct user_directory *directory_new(struct directory_fetch *r, uint64_t names_n)
{
	struct user_directory *d = calloc(1, sizeof *d + names_n * sizeof *d->tables);
	struct sql_answer a = sql_answer_of(0, buf_slice(&r->lookup.answer));
	struct sql_result_cursor cursor;

	if (!d)
		return NULL;
	d->references = 1;
	d->namespace = r->id;
	d->index = a.index;
	d->answer = r->lookup.answer;
	buf_init(&r->lookup.answer, 0);
	sql_result_cursor_init(&cursor, &a);
	sql_result_next(&cursor, &d->names);
	sql_result_next(&cursor, &d->objects);
	sql_result_next(&cursor, &d->definitions);
	for (struct rd values = d->names.values; names_n > 0; names_n--) {
		bool is_table = value_get(&values).i;
		struct slice name = value_get(&values).s;
		if (is_table && name.n && memchr(name.p, '@', name.n))
			d->tables[d->tables_n++] = name;
	}
	qsort(d->tables, d->tables_n, sizeof *d->tables, compare_names);
	return d;
}

static void finish(struct directory_fetch *r, struct user_directory *d, const struct err *e)
{
	r->done(r->ctx, d, e);
	lookup_done(&r->lookup);
	free(r);
}

static void loaded(void *ctx, int status, struct slice body)
{
	struct directory_fetch *r = ctx;
	struct user_directory *d = NULL;
	struct sql_result names;
	uint64_t index;
	struct err e;

	if (lookup_take(&r->lookup, status, body, &names, &index, &e) == 0 &&
	    !(d = directory_new(r, names.rows_n)))
		err_set(&e, ERR_NOMEM, "no memory for a list of tables");
	if (d && d->namespace)
		cache(r->lookup.service->directories, d);
	finish(r, d, &e);
}

static void ask(struct directory_fetch *r, enum sql_level level, const char *sql, rpc_done *done)
{
	struct slice name = slice_str(r->namespace);
	uint32_t group;

	local_namespace(r->lookup.service, name, &r->id, &group);
	lookup_send(&r->lookup,
		    &(struct sql_request){.namespace = name,
					  .mode = SQL_READ,
					  .level = level,
					  .flags = SQL_FRESH,
					  .min_index = local_defined(r->lookup.service, name)},
		    slice_str(sql), done, r);
}

static void load(struct directory_fetch *r, enum sql_level level)
{
	ask(r, level, SHARD_ROUTE_SQL ";" OWN_NAMES_SQL ";" DEFINITIONS_SQL, loaded);
}

/* After an empty linearizable read: if this node has served it, the cache has seen every change. */
static void caught_up(void *ctx, int status, struct slice body)
{
	struct directory_fetch *r = ctx;
	struct sql_answer a = sql_answer_of(status, body);
	struct user_directory *d = NULL;
	struct err e;

	if (sql_answer_error(&a, &e) ||
	    (!r->lookup.node && (d = directory_cached(r->lookup.service, r->namespace))))
		finish(r, d, &e);
	else
		load(r, SQL_LINEARIZABLE);
}

void directory_read(struct service *svc, const char *namespace, bool current, uint64_t deadline_ms,
		    directory_done *done, void *ctx)
{
	struct directory_fetch *r = malloc(sizeof *r);
	struct err e;

	if (!r) {
		err_set(&e, ERR_NOMEM, "no memory for a list of tables");
		done(ctx, NULL, &e);
		return;
	}
	*r = (struct directory_fetch){.done = done, .ctx = ctx};
	snprintf(r->namespace, sizeof r->namespace, "%s", namespace);
	lookup_init(&r->lookup, svc, deadline_ms);
	if (current && !svc->replica)
		ask(r, SQL_LINEARIZABLE, "SELECT 1", caught_up);
	else
		load(r, current ? SQL_LINEARIZABLE : SQL_STALE);
}
