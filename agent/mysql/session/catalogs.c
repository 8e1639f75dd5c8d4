#include "agent/mysql/session/catalogs.h"

#include "agent/mysql/session/access.h"
#include "agent/mysql/session/session.h"
#include "agent/mysql/session/submit.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

static void take_out(struct catalogs *all, unsigned i)
{
	catalog_free(all->rows[i].catalog);
	all->n--;
	memmove(&all->rows[i], &all->rows[i + 1], (all->n - i) * sizeof all->rows[0]);
}

static struct catalogs_row *find(struct catalogs *all, const char *database)
{
	for (unsigned i = 0; i < all->n; i++)
		if (strcasecmp(all->rows[i].database, database) == 0)
			return &all->rows[i];
	return NULL;
}

static struct catalogs_row *obtain(struct catalogs *all, const char *database)
{
	struct catalogs_row *row = find(all, database);

	if (row)
		return row;
	if (all->n == CATALOGS_MAX)
		take_out(all, 0);
	row = &all->rows[all->n++];
	*row = (struct catalogs_row){0};
	snprintf(row->database, sizeof row->database, "%s", database);
	return row;
}

/* all->n: there is none. */
static unsigned find_change(const struct schema_changes *all, const char *database)
{
	unsigned i = 0;

	while (i < all->n && strcasecmp(all->rows[i].database, database) != 0)
		i++;
	return i;
}

/* The newest schema change acknowledged to a client; another database of the same name may be in
 * another group, with other indexes. */
static uint64_t answered(struct shared_loop *l, const char *database, uint64_t group)
{
	if (l->changes_version != l->shared->changes_version) {
		pthread_mutex_lock(&l->shared->lock);
		l->changes = l->shared->changes;
		l->changes_version = l->shared->changes_version;
		pthread_mutex_unlock(&l->shared->lock);
	}
	unsigned i = find_change(&l->changes, database);
	return i < l->changes.n && l->changes.rows[i].group == group ? l->changes.rows[i].index : 0;
}

static struct catalog *catalogs_find(struct catalogs *all, struct shared_loop *l,
				     const char *database)
{
	struct service *svc = l->shared->service;
	struct catalogs_row *row = find(all, database);
	struct catalog *c = row ? row->catalog : NULL;
	uint64_t id = 0;
	uint32_t group;

	if (!c || c->index < answered(l, database, c->group))
		return NULL;
	local_namespace(svc, slice_str(database), &id, &group);
	return id == c->namespace && c->index >= local_defined(svc, slice_str(database)) ? c : NULL;
}

/* The answer that a catalog is read from must include entry ret_index. */
static void ask(struct shared_loop *l, const char *database, uint64_t *ret_namespace,
		uint64_t *ret_index)
{
	struct service *svc = l->shared->service;
	uint64_t defined = local_defined(svc, slice_str(database)), reported = 0;
	uint32_t group = 0;

	*ret_namespace = 0;
	if (local_namespace(svc, slice_str(database), ret_namespace, &group))
		reported = answered(l, database, group);
	*ret_index = defined > reported ? defined : reported;
}

static void keep(struct catalogs *all, struct catalog *take_catalog)
{
	struct catalogs_row *row = obtain(all, take_catalog->database);

	catalog_free(row->catalog);
	row->catalog = take_catalog;
	row->lags = false;
}

static void note_change(struct schema_changes *all, const char *database, uint64_t group,
			uint64_t index)
{
	unsigned i = find_change(all, database);

	if (i < all->n && all->rows[i].group == group && all->rows[i].index >= index)
		return;
	if (i == CATALOGS_MAX)
		i = 0;
	else if (i == all->n)
		all->n++;
	memmove(&all->rows[i], &all->rows[i + 1], (all->n - 1 - i) * sizeof all->rows[0]);
	struct schema_change *newest = &all->rows[all->n - 1];
	*newest = (struct schema_change){.group = group, .index = index};
	snprintf(newest->database, sizeof newest->database, "%s", database);
}

/* Brings the catalog to the newest entry that this node has applied. false: it must be read. */
static bool update(struct catalogs_row *row, struct service *svc)
{
	struct catalog *c = row ? row->catalog : NULL;
	uint64_t id = 0, index = 0;
	uint32_t group = 0;
	struct buf changes;
	struct err e;

	if (!c || row->lags || !catalog_may_update(c) ||
	    !local_namespace(svc, slice_str(row->database), &id, &group) || id != c->namespace ||
	    group != c->group)
		return false;
	buf_init(&changes, SQL_ANSWER_BYTES_MAX);
	bool done = local_changed_definitions(svc, group, id, c->index, &changes, &index);
	if (done && catalog_update(c, buf_slice(&changes), &e) < 0) {
		catalog_free(c);
		row->catalog = NULL;
		done = false;
	}
	if (done)
		c->index = index;
	buf_done(&changes);
	return done;
}

/* --- for a session's statement --- */

void catalogs_defined(struct mysql_session *s, const struct sql_answer *a)
{
	pthread_mutex_lock(&s->shared->lock);
	note_change(&s->shared->changes, s->run.database, a->group, a->index);
	s->shared->changes_version++;
	pthread_mutex_unlock(&s->shared->lock);
}

bool catalogs_are_filtered(const struct mysql_session *s)
{
	return s->variables.defaults.replica && strcmp(s->shared->conf->replica_tables, "*") != 0;
}

void catalogs_choose(struct mysql_session *s)
{
	struct lexer ahead = s->run.at;

	if (!catalogs_are_filtered(s))
		return;
	struct lexeme verb = lexer_next(&ahead);
	while (lexeme_is_symbol(&verb, ";"))
		verb = lexer_next(&ahead);
	/* WITH and SET may be followed by a write verb later in the statement. */
	bool prefix = lexeme_in(&verb, "WITH SET");
	while (!(s->run.plans_whole = lexeme_in(
			 &verb,
			 "INSERT REPLACE UPDATE DELETE LOAD TRUNCATE CREATE ALTER DROP RENAME")) &&
	       prefix && verb.kind != LEXEME_END && verb.kind != LEXEME_BAD &&
	       !lexeme_is_symbol(&verb, ";"))
		verb = lexer_next(&ahead);
}

static struct catalogs *cache_of(const struct mysql_session *s)
{
	return s->run.plans_whole ? &s->loop->whole_catalogs : &s->loop->catalogs;
}

uint64_t catalogs_newest(const struct mysql_session *s, const char *database)
{
	uint64_t namespace, index;

	ask(s->loop, database, &namespace, &index);
	return index;
}

/* A loop's sessions share the catalog, so each call attaches the caller's temporary tables. */
struct catalog *catalogs_known(struct mysql_session *s, const char *database)
{
	struct catalog *found = catalogs_find(cache_of(s), s->loop, database);
	const struct temporary_database *own = temporaries_in(&s->temporaries, database);

	if (found)
		found->temporary = own ? own->tables : NULL;
	return found;
}

const struct catalog *catalogs_for_plan(void *session, const char *database)
{
	struct mysql_session *s = session;
	const struct temporary_database *own = temporaries_in(&s->temporaries, database);
	const struct read_view *snapshot = read_views_for_plan(s, database);
	struct catalog *found = snapshot	    ? snapshot->catalog
				: own && own->stale ? NULL
						    : catalogs_known(s, database);

	/* The catalog may be cached for another user. Without privileges, this user must request
	 * it, and is then refused. */
	if (!found || !access_privileges(s, database))
		return NULL;
	catalog_set_default(found, variables_default_collation(&s->variables));
	s->run.d.schema = found->index;
	return found;
}

/* Adds a query of a per-user table to the request, so that the node creates the caller's table
 * before it reads the definitions (agent/request/per_user/route.h). */
static void add_first_use(struct plan *d, struct slice table)
{
	buf_printf(&d->sql, "SELECT 1 FROM ");
	my_name_print(table, &d->sql);
	buf_printf(&d->sql, " WHERE 0");
	plan_end_statement(d);
}

static bool has_all_tables(const struct mysql_session *s)
{
	return !catalogs_are_filtered(s) && (!s->variables.defaults.replica ||
					     strcmp(s->shared->conf->replica_namespaces, "*") == 0);
}

static bool update_shared(struct mysql_session *s)
{
	return has_all_tables(s) &&
	       update(find(&s->loop->catalogs, s->run.database), s->shared->service);
}

void catalogs_read(struct mysql_session *s)
{
	struct query_run *run = &s->run;
	char first_use[256];

	if (++run->tries > QUERY_TRIES_MAX) {
		query_fail(s, ERR_CONFLICT,
			   "the schema kept changing while the statement was being planned");
		return;
	}
	run->waits = run->purpose;
	run->waits_prepared = run->prepared;
	run->purpose = FOR_CATALOG;
	run->prepared = NULL;
	snprintf(run->database, sizeof run->database, "%s", run->d.database);
	slice_copy(run->d.first_use, first_use, sizeof first_use);
	plan_clear(&run->d);
	query_replace(s, CATALOG_SQL);
	ask(s->loop, run->database, &run->waits_namespace, &run->least);
	run->waits_index = run->least;
	if (!run->least) /* with index 0, the leader could not tell that a plan is outdated */
		run->least = 1;
	run->waits_temporary = temporaries_ask(s);
	run->plans_newest |= first_use[0] != 0; /* no snapshot has the table that this creates */
	const struct read_view *snapshot = read_views_for_plan(s, run->database);
	run->snapshot_client = snapshot ? snapshot->client : 0;
	run->step = snapshot ? SQL_STEP_NEXT : SQL_STEP_NONE;
	/* A user without privileges must send the real query, which is refused. */
	run->waits_changes = !run->waits_temporary && !snapshot &&
			     access_privileges(s, run->database) && update_shared(s);
	if (run->waits_changes)
		query_replace(s, "SELECT 1");
	if (first_use[0])
		add_first_use(&run->d, slice_str(first_use));
	submit_query(s, 0);
	run->least = 0;
}

/* If the journal does not reach the answer's entry, the statement's next try reads the catalog. */
static void take_changes(struct mysql_session *s, const struct sql_answer *a)
{
	struct catalogs_row *row = obtain(&s->loop->catalogs, s->run.database);

	if (update_shared(s) && row->catalog->group == a->group && row->catalog->index >= a->index)
		return;
	row->lags = true;
	catalogs_defined(s, a);
}

/* A replica that is cut off answers with what it has (agent/request/offline/offline.h), and cannot
 * get a change that it has only heard of. It hears of it again if the leader rejects a plan. */
static void forget_unreachable(struct mysql_session *s, const struct sql_answer *a)
{
	struct schema_changes *all = &s->shared->changes;

	if (!s->variables.defaults.replica || s->run.snapshot_client ||
	    a->index >= s->run.waits_index)
		return;
	pthread_mutex_lock(&s->shared->lock);
	unsigned i = find_change(all, s->run.database);
	if (i < all->n && all->rows[i].group == a->group &&
	    all->rows[i].index == s->run.waits_index) {
		all->rows[i].index = a->index;
		s->shared->changes_version++;
	}
	pthread_mutex_unlock(&s->shared->lock);
}

int catalogs_take(struct mysql_session *s, const struct sql_answer *a, struct err *e)
{
	struct query_run *run = &s->run;
	struct catalog *catalog;

	forget_unreachable(s, a);
	if (run->waits_changes) {
		take_changes(s, a);
		return 0;
	}
	int rc = catalog_new(&catalog, run->database, a, e);
	if (rc < 0)
		return rc;
	s->loop->counters.opened_tables += catalog->tables_n;
	catalog->namespace = run->waits_namespace;
	catalog->user_shards = local_user_shards(s->shared->service, slice_str(run->database));
	struct read_view *snapshot = read_views_for_plan(s, run->database);
	if (snapshot && run->snapshot_client)
		read_views_take_catalog(snapshot, catalog);
	else if (run->waits_temporary)
		temporaries_take(&s->temporaries, catalog);
	else
		keep(cache_of(s), catalog);
	return 0;
}
