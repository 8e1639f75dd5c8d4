#include "agent/executor/executor_state.h"

#include "agent/members/namespace_list.h"
#include "agent/members/features.h"
#include "agent/members/identity.h"
#include "agent/members/preferences.h"
#include "agent/members/settings.h"
#include "agent/members/sqlite_versions.h"
#include "common/log.h"
#include "agent/base/fatal.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

static int namespace_list_add(void *ctx, const struct value *values, unsigned n)
{
	struct namespace_list_row *rows = ((void **)ctx)[0];
	size_t *count = ((void **)ctx)[1];
	struct executor *s = ((void **)ctx)[2];

	assert(n == 4);
	if (*count == NAMESPACE_LIST_MAX || values[1].s.n >= SQL_NAMESPACE_MAX)
		return ERR_LIMIT;
	struct namespace_list_row *row = &rows[(*count)++];
	row->id = (uint64_t)values[0].i;
	row->group = namespace_list_group(s->all->namespace_list, row->id);
	memcpy(row->name, values[1].s.p, values[1].s.n);
	row->name[values[1].s.n] = 0;
	row->options = namespace_options_decode(values[2].s);
	row->options.is_new = values[3].type == VALUE_INT && values[3].i;
	return 0;
}

static void gone(void *ctx, const struct namespace_list_row *row)
{
	struct executor *s = ctx;
	struct store *store = s->all->of[row->group]->store;
	struct err e;

	/* The store has already recorded this drop. */
	if (store_is_dropped(store, row->id))
		return;
	if (row->name[0])
		log_info("store", "namespace %s was dropped", row->name);
	/* Mark the drop in the data group's store before group 0's files record it. In the other
	 * order, a crash in between would make this node miss the drop. */
	if (store_mark_dropped(store, row->id, &e) < 0)
		log_warn("store", "cannot record yet that namespace %llu was dropped: %s",
			 (unsigned long long)row->id, e.text);
	executor_drop(s->all->of[row->group], row->id);
}

/* The table is missing: the data are from a version that did not have it. */
[[noreturn]] static void cannot_read(struct executor *s, const struct err *why)
{
	struct err e = *why;

	if (why->code == ERR_SQL)
		err_set(&e, ERR_SQL,
			"%.200s: this data was written by an older version of drover and cannot be "
			"read. Nothing was changed. Start the old version and stop it cleanly, "
			"then restore its files into a new cluster: drover restore "
			"%s/group-N/ns-N.db -d NAMESPACE",
			why->text, s->all->conf->data);
	agent_fatal("meta", &e);
}

static void load_namespace_list(struct executor *s)
{
	struct namespace_list_row *rows = calloc(NAMESPACE_LIST_MAX, sizeof *rows);
	size_t n = 0;
	void *ctx[] = {rows, &n, s};
	struct err e = {0};

	int rc = rows ? 0 : err_set(&e, ERR_NOMEM, "no memory for the namespace list");
	if (rc == 0)
		rc = store_select(s->store, META_NS, NAMESPACE_LIST_SELECT, namespace_list_add, ctx,
				  &e);
	if (rc == 0)
		/* Take the highest id from the rows, not from SQLite's counter: ids that it
		 * assigned may be rolled back and assigned again. */
		rc = namespace_list_set(s->all->namespace_list, rows, n, n > 0 ? rows[n - 1].id : 0,
					s->applied, gone, s, &e);
	free(rows);
	if (rc < 0)
		cannot_read(s, &e);
}

static int options_version_row(void *ctx, const struct value *v, unsigned n)
{
	struct executor *s = ctx;

	assert(n == 1);
	executor_options_loaded(s->all, (uint64_t)v->i);
	return 0;
}

static void load_options_version(struct executor *s)
{
	struct err e = {0};

	if (store_select(s->store, META_NS, EXECUTOR_OPTIONS_SELECT, options_version_row, s, &e) <
	    0)
		cannot_read(s, &e);
}

struct members_read {
	struct member_row *rows;
	size_t n;
	struct token_row tokens[MEMBER_TOKENS_MAX];
	size_t tokens_n;
};

static bool copy_text(char *to, size_t size, const struct value *v)
{
	if (v->type != VALUE_TEXT || v->s.n >= size)
		return false;
	memcpy(to, v->s.p, v->s.n);
	to[v->s.n] = 0;
	return true;
}

static int member_add(void *ctx, const struct value *v, unsigned n)
{
	struct members_read *m = ctx;

	assert(n == 7);
	if (m->n == MEMBER_ROWS_MAX)
		return ERR_LIMIT;
	struct member_row *row = &m->rows[m->n++];
	row->id = (uint32_t)v[0].i;
	row->since_us = (uint64_t)v[6].i;
	bool sound = copy_text(row->name, sizeof row->name, &v[1]) &&
		     member_role_parse(v[2].s, &row->role) &&
		     copy_text(row->peer, sizeof row->peer, &v[3]) &&
		     copy_text(row->rpc, sizeof row->rpc, &v[4]) && v[5].s.n == sizeof row->key;
	if (!sound)
		return ERR_CORRUPT;
	memcpy(row->key, v[5].s.p, sizeof row->key);
	return 0;
}

static int token_add(void *ctx, const struct value *v, unsigned n)
{
	struct members_read *m = ctx;

	assert(n == 3);
	if (m->tokens_n == MEMBER_TOKENS_MAX)
		return 0;
	struct token_row *t = &m->tokens[m->tokens_n];
	t->expires_us = (uint64_t)v[1].i;
	if (v[0].s.n != sizeof t->key || !copy_text(t->name, sizeof t->name, &v[2]))
		return ERR_CORRUPT;
	memcpy(t->key, v[0].s.p, sizeof t->key);
	m->tokens_n++;
	return 0;
}

static void load_members(struct executor *s)
{
	struct members_read *m = calloc(1, sizeof *m);
	bool changed = false;
	struct err e = {0};
	int rc = 0;

	if (m)
		m->rows = calloc(MEMBER_ROWS_MAX, sizeof *m->rows);
	if (!m || !m->rows)
		rc = err_set(&e, ERR_NOMEM, "no memory for the list of members");
	if (rc == 0)
		rc = store_select(s->store, META_NS, MEMBERS_SELECT, member_add, m, &e);
	if (rc == 0)
		rc = store_select(s->store, META_NS, MEMBERS_SELECT_TOKENS, token_add, m, &e);
	if (rc == 0)
		rc = member_list_set(s->all->members, m->rows, m->n, m->tokens, m->tokens_n,
				     s->applied, &changed, &e);
	if (m)
		free(m->rows);
	free(m);
	if (rc < 0)
		cannot_read(s, &e);
	if (changed)
		log_info("members", "the list of members has changed");
}

static void load_users(struct executor *s)
{
	struct users *u = s->all->users;
	struct err e = {0};

	users_begin(u);
	if (store_select(s->store, META_NS, USERS_SELECT, users_row, u, &e) < 0)
		cannot_read(s, &e);
	users_end(u, s->applied);
}

/* Does the store contain uncommitted changes? */
static bool speculates(const struct executor *s)
{
	return !s->taken_back &&
	       (s->proposing ||
		(s->inflight && (s->inflight->next || s->inflight->index > s->applied)));
}

/* The incarnation is permanent, so only a committed value may be read. On a leader with speculative
 * batches, it is read after the last of them is committed. */
static void load_identity(struct executor *s)
{
	struct err e = {0};

	if (!speculates(s) && store_select(s->store, META_NS, IDENTITY_SELECT, identity_row,
					   s->all->identity, &e) < 0)
		cannot_read(s, &e);
}

/* The feature level is permanent too, so only a committed value may be read. features_agreed also
 * reports it, when the leader's own request to raise it is answered. */
static void load_level(struct executor *s)
{
	struct err e = {0};

	if (!speculates(s) && store_select(s->store, META_NS, FEATURES_SELECT, features_row,
					   s->all->features, &e) < 0)
		cannot_read(s, &e);
}

static int comparison_row(void *ctx, const struct value *v, unsigned n)
{
	struct executor *s = ctx;
	char *text = n == 1 && v->type == VALUE_TEXT ? strndup((const char *)v->s.p, v->s.n) : NULL;

	pthread_mutex_lock(&s->digest_lock);
	free(s->comparison);
	s->comparison = text;
	pthread_mutex_unlock(&s->digest_lock);
	return 0;
}

static void load_comparison(struct executor *s)
{
	struct err e = {0};

	if (store_select(s->store, META_NS, "SELECT value FROM secrets WHERE name = 'comparison'",
			 comparison_row, s, &e) < 0)
		cannot_read(s, &e);
}

char *executor_comparison(struct executor *s)
{
	pthread_mutex_lock(&s->digest_lock);
	char *text = s->comparison ? strdup(s->comparison) : NULL;
	pthread_mutex_unlock(&s->digest_lock);
	return text;
}

static int settings_row(void *ctx, const struct value *v, unsigned n)
{
	struct executor *s = ctx;

	assert(n == 2);
	settings_commit(s->all->env->settings, v[0].s, v[1].s, identity_get(s->all->identity).id,
			s->applied);
	return 0;
}

static void load_settings(struct executor *s)
{
	struct err e = {0};

	if (s->all->env->settings && !speculates(s) &&
	    store_select(s->store, META_NS,
			 "SELECT (" SETTINGS_SELECT "), (" SETTINGS_VERSIONS_SELECT ")",
			 settings_row, s, &e) < 0)
		cannot_read(s, &e);
}

static int preferences_row(void *ctx, const struct value *v, unsigned n)
{
	struct executor *s = ctx;

	assert(n == 1);
	preferences_set(s->all->preferences, v->s, s->applied);
	return 0;
}

static void load_preferences(struct executor *s)
{
	struct err e = {0};

	if (!speculates(s) &&
	    store_select(s->store, META_NS, PREFERENCES_SELECT, preferences_row, s, &e) < 0)
		cannot_read(s, &e);
}

static void load_event_summary(struct executor *s)
{
	struct err e = {0};

	if (store_select(s->store, META_NS, EVENT_SUMMARY_SELECT, event_summary_row,
			 &s->all->events, &e) < 0)
		cannot_read(s, &e);
}

/* A node that could not ask the others before its start learns here that it must not run. */
static void load_sqlite_versions(struct executor *s)
{
	struct sqlite_versions *v = features_sqlite(s->all->features);
	struct err e = {0};

	if (speculates(s))
		return;
	if (store_select(s->store, META_NS, SQLITE_VERSIONS_SELECT, sqlite_versions_row, v, &e) < 0)
		cannot_read(s, &e);
	if (sqlite_versions_check(v, &e) < 0)
		agent_fatal("members", &e);
}

void executor_load_namespace_list(struct executor *s)
{
	load_namespace_list(s);
	load_options_version(s);
	load_members(s);
	load_users(s);
	load_comparison(s);
	load_sqlite_versions(s);
	load_identity(s);
	load_settings(s);
	load_level(s); /* after the settings that were stored with it, such as mysql_checks */
	load_preferences(s);
	load_event_summary(s);
}

void executor_namespace_list_first(struct executor *s)
{
	executor_load_namespace_list(s);
}
