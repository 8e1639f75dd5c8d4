#include "agent/members/users_state.h"

#include "agent/members/roles.h"
#include "agent/members/users_tickets.h"
#include "common/array.h"
#include "common/clock.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

static void content_done(struct users_content *c)
{
	if (c->rows)
		sodium_memzero(c->rows, c->rows_n * sizeof *c->rows);
	free(c->rows);
	free(c->grants);
	free(c->dropped);
	memset(c, 0, sizeof *c);
}

int users_new(struct users **ret_users, const struct agent_conf *conf, struct err *e)
{
	struct users *u = calloc(1, sizeof *u);

	if (!u)
		return err_set(e, ERR_NOMEM, "no memory for the list of users");
	pthread_mutex_init(&u->lock, NULL);
	randombytes_buf(u->key, sizeof u->key);
	u->conf = conf;
	u->version = 1;
	u->now.keyed_n = conf->users_n;
	memcpy(u->now.keyed, conf->users, conf->users_n * sizeof conf->users[0]);
	*ret_users = u;
	return 0;
}

void users_free(struct users *u)
{
	if (!u)
		return;
	content_done(&u->now);
	content_done(&u->next);
	pthread_mutex_destroy(&u->lock);
	free(u);
}

void users_begin(struct users *u)
{
	content_done(&u->next);
}

static bool copy_name(char *to, size_t size, const struct value *v)
{
	if (v->type != VALUE_TEXT || v->s.n == 0 || v->s.n >= size)
		return false;
	memcpy(to, v->s.p, v->s.n);
	to[v->s.n] = 0;
	return true;
}

struct user_row *users_row_of(struct users_content *c, struct slice name)
{
	for (size_t i = 0; i < c->rows_n; i++) {
		const char *known = c->rows[i].login.account;
		if (strlen(known) == name.n &&
		    strncasecmp(known, (const char *)name.p, name.n) == 0)
			return &c->rows[i];
	}
	return NULL;
}

static int add_user(struct users_content *c, const struct value *v)
{
	struct user_row row = {0};
	bool known;

	if (c->rows_n == USERS_MAX)
		return 0;
	row.login.role = roles_parse(v[2].s, &known);
	/* A proxy has no password; this row comes from a race with a change of role. */
	if (row.login.role == LINK_ROLE_PROXY)
		return 0;
	if (!known || !copy_name(row.login.account, sizeof row.login.account, &v[1]) ||
	    !users_take_secret(&row, v[3].s))
		return ERR_CORRUPT;
	snprintf(row.login.name, sizeof row.login.name, "%.*s",
		 (int)account_name(row.login.account).n, row.login.account);
	row.login.version = (row.lineage + row.login.role) & INT64_MAX;
	if (!ARRAY_RESERVE(c->rows, c->rows_max, c->rows_n + 1))
		return ERR_NOMEM;
	c->rows[c->rows_n++] = row;
	return 0;
}

static int add_keyed(struct users_content *c, const struct value *v)
{
	struct conf_user user = {0};
	bool known;

	if (c->keyed_n == CONF_USERS_MAX)
		return 0;
	user.role = roles_parse(v[2].s, &known);
	if (!user.role || !copy_name(user.name, sizeof user.name, &v[1]) ||
	    v[3].s.n != sizeof user.key)
		return ERR_CORRUPT;
	memcpy(user.key, v[3].s.p, sizeof user.key);
	c->keyed[c->keyed_n++] = user;
	return 0;
}

static int add_grant(struct users_content *c, const struct value *v)
{
	struct grant g = {0};

	if (c->grants_n == USERS_MAX)
		return 0;
	if (!privileges_load(v[2].s, &g.set) || !copy_name(g.user, sizeof g.user, &v[1]) ||
	    !copy_name(g.place, sizeof g.place, &v[4]))
		return ERR_CORRUPT;
	if (!ARRAY_RESERVE(c->grants, c->grants_max, c->grants_n + 1))
		return ERR_NOMEM;
	c->grants[c->grants_n++] = g;
	return 0;
}

static int add_dropped(struct users_content *c, const struct value *v)
{
	if (!ARRAY_RESERVE(c->dropped, c->dropped_max, c->dropped_n + 1))
		return ERR_NOMEM;
	return copy_name(c->dropped[c->dropped_n++], ACCOUNT_MAX, &v[1]) ? 0 : ERR_CORRUPT;
}

int users_row(void *users, const struct value *v, unsigned n)
{
	struct users_content *c = &((struct users *)users)->next;

	if (n != 5)
		return ERR_CORRUPT;
	if (v[0].i == 0)
		return add_user(c, v);
	if (v[0].i == 1)
		return add_grant(c, v);
	if (v[0].i == 3)
		return add_keyed(c, v);
	if (v[0].i == 4)
		return add_dropped(c, v);
	if (v[3].s.n != sizeof c->token_key)
		return ERR_CORRUPT;
	memcpy(c->token_key, v[3].s.p, sizeof c->token_key);
	c->has_token_key = true;
	return 0;
}

uint32_t users_granted_in(const struct users_content *c, const char *account, const char *place)
{
	for (size_t i = 0; i < c->grants_n; i++) {
		const struct grant *g = &c->grants[i];
		if (strcasecmp(g->user, account) == 0 && strcasecmp(g->place, place) == 0)
			return g->set;
	}
	return 0;
}

/* Has the user lost a right? */
static bool has_lost(const struct users_content *before, const struct users_content *now,
		     const char *name)
{
	for (size_t i = 0; i < before->grants_n; i++) {
		const struct grant *g = &before->grants[i];
		if (strcasecmp(g->user, name) == 0 &&
		    privileges_effective(g->set) &
			    ~privileges_effective(users_granted_in(now, name, g->place)))
			return true;
	}
	return false;
}

static bool same_grants(const struct users_content *a, const struct users_content *b)
{
	return a->grants_n == b->grants_n &&
	       (a->grants_n == 0 ||
		memcmp(a->grants, b->grants, a->grants_n * sizeof *a->grants) == 0);
}

static void swap(struct users_content *a, struct users_content *b)
{
	struct users_content c = *a;

	*a = *b;
	*b = c;
}

static bool same_key(const struct conf_user *a, const struct conf_user *b)
{
	return a->role == b->role && strcmp(a->name, b->name) == 0 &&
	       memcmp(a->key, b->key, LINK_KEY_BYTES) == 0;
}

static int by_name(const void *a, const void *b)
{
	return strcasecmp(((const struct conf_user *)a)->name, ((const struct conf_user *)b)->name);
}

/* Applies the users with keys in `next`. If the table has none, agent.ini's stay; and a store that
 * was rewound shows an old state, which is ignored. */
static void settle_keys(struct users *u, uint64_t index)
{
	struct users_content *now = &u->now, *next = &u->next;
	bool same = next->keyed_n == now->keyed_n;

	qsort(next->keyed, next->keyed_n, sizeof next->keyed[0], by_name);
	if (next->keyed_n == 0 || index < u->index) {
		next->keyed_n = now->keyed_n;
		memcpy(next->keyed, now->keyed, sizeof now->keyed);
		return;
	}
	u->index = index;
	for (size_t i = 0; i < next->keyed_n && same; i++)
		same = same_key(&next->keyed[i], &now->keyed[i]);
	u->version += !same;
}

void users_end(struct users *u, uint64_t index)
{
	size_t kept = 0;

	pthread_mutex_lock(&u->lock);
	settle_keys(u, index);
	if (u->now.has_token_key && u->next.has_token_key &&
	    memcmp(u->now.token_key, u->next.token_key, LOGIN_TOKEN_KEY_BYTES) != 0) {
		memcpy(u->previous_token_key, u->now.token_key, LOGIN_TOKEN_KEY_BYTES);
		u->token_key_replaced_ms = clock_mono_ms();
		u->seals_previous = true;
	}
	bool granted_as_before = same_grants(&u->now, &u->next);
	for (size_t i = 0; i < u->next.rows_n; i++) {
		struct user_row *row = &u->next.rows[i];
		const struct user_row *old = users_row_of(&u->now, slice_str(row->login.account));
		bool same = old && old->login.version == row->login.version;
		if (old)
			users_keep_remembered(row, old);
		if (same &&
		    (granted_as_before || !has_lost(&u->now, &u->next, row->login.account))) {
			row->stamp = old->stamp;
			kept++;
		} else {
			row->stamp = ++u->stamps;
		}
	}
	if (kept < u->now.rows_n)
		atomic_fetch_add(&u->changes, 1);
	struct users_content *old = &u->next;
	swap(&u->now, &u->next);
	atomic_store(&u->any_grants, u->now.grants_n > 0);
	pthread_mutex_unlock(&u->lock);
	content_done(old);
}

uint64_t users_stamp(struct users *u, const char *name)
{
	pthread_mutex_lock(&u->lock);
	const struct user_row *row = users_row_of(&u->now, slice_str(name));
	uint64_t stamp = row ? row->stamp : 0;
	pthread_mutex_unlock(&u->lock);
	return stamp;
}

uint64_t users_changes(struct users *u)
{
	return atomic_load(&u->changes);
}

bool users_match(struct users *u, const char *name, const char *address, char *ret_account)
{
	unsigned best = 0;
	bool named = false;

	ret_account[0] = 0;
	pthread_mutex_lock(&u->lock);
	for (size_t i = 0; i < u->now.rows_n; i++) {
		const struct login *who = &u->now.rows[i].login;
		if (strcasecmp(who->name, name) != 0)
			continue;
		named = true;
		unsigned rank = account_rank(who->account, address);
		/* All nodes must choose the same one, whatever the order of their rows. */
		if (rank > best ||
		    (rank && rank == best && strcasecmp(who->account, ret_account) < 0)) {
			best = rank;
			memcpy(ret_account, who->account, ACCOUNT_MAX);
		}
	}
	pthread_mutex_unlock(&u->lock);
	return named;
}

bool users_any_needs_password(struct users *u)
{
	bool any = false;

	pthread_mutex_lock(&u->lock);
	for (size_t i = 0; i < u->now.rows_n && !any; i++) {
		const struct login *who = &u->now.rows[i].login;
		bool lacks = !who->hashes[0].has_native ||
			     (who->passwords_n > 1 && !who->hashes[1].has_native);
		any = lacks && strcasecmp(account_host(who->account), "localhost") != 0;
	}
	pthread_mutex_unlock(&u->lock);
	return any;
}

bool users_login(struct users *u, struct slice name, struct login *ret_login)
{
	pthread_mutex_lock(&u->lock);
	const struct user_row *row = users_row_of(&u->now, name);
	if (row)
		*ret_login = row->login;
	pthread_mutex_unlock(&u->lock);
	return row != NULL;
}

void users_secret(struct users *u, const char *account, struct login_secret *ret_secret)
{
	pthread_mutex_lock(&u->lock);
	const struct user_row *row = users_row_of(&u->now, slice_str(account));
	*ret_secret = row ? row->secret : (struct login_secret){0};
	pthread_mutex_unlock(&u->lock);
}

uint64_t users_version(struct users *u)
{
	pthread_mutex_lock(&u->lock);
	uint64_t version = u->version;
	pthread_mutex_unlock(&u->lock);
	return version;
}

bool users_find(struct users *u, const char *name, struct conf_user *ret_user)
{
	bool found = false;

	pthread_mutex_lock(&u->lock);
	for (size_t i = 0; i < u->now.keyed_n && !found; i++) {
		found = strcasecmp(u->now.keyed[i].name, name) == 0;
		if (found)
			*ret_user = u->now.keyed[i];
	}
	pthread_mutex_unlock(&u->lock);
	return found;
}

size_t users_list(struct users *u, struct conf_user *ret_rows)
{
	pthread_mutex_lock(&u->lock);
	size_t n = u->now.keyed_n;
	memcpy(ret_rows, u->now.keyed, n * sizeof *ret_rows);
	pthread_mutex_unlock(&u->lock);
	return n;
}

bool users_token_key(struct users *u, uint8_t *ret_key)
{
	pthread_mutex_lock(&u->lock);
	bool has = u->now.has_token_key;
	memcpy(ret_key, u->now.token_key, sizeof u->now.token_key);
	pthread_mutex_unlock(&u->lock);
	return has;
}

/* The caller holds the lock. */
static bool copy_ticket_secret(const struct users *u, enum ticket_secret which, uint64_t now_ms,
			       uint8_t *ret_secret)
{
	uint64_t age_ms = u->token_key_replaced_ms ? now_ms - u->token_key_replaced_ms : UINT64_MAX;
	bool has = u->now.has_token_key &&
		   (which == TICKET_SEALING || age_ms < USERS_TICKETS_GRACE_MS);
	bool previous = (which == TICKET_SEALING) ==
			(u->seals_previous && age_ms < USERS_TICKETS_SWITCH_MS);
	if (has)
		memcpy(ret_secret, previous ? u->previous_token_key : u->now.token_key,
		       LOGIN_TOKEN_KEY_BYTES);
	return has;
}

bool users_ticket_secret(struct users *u, enum ticket_secret which, uint8_t *ret_secret)
{
	pthread_mutex_lock(&u->lock);
	bool has = copy_ticket_secret(u, which, clock_mono_ms(), ret_secret);
	pthread_mutex_unlock(&u->lock);
	return has;
}

unsigned users_ticket_secrets(struct users *u,
			      uint8_t ret_secrets[TICKET_SECRETS][LOGIN_TOKEN_KEY_BYTES])
{
	unsigned n = 0;

	pthread_mutex_lock(&u->lock);
	uint64_t now_ms = clock_mono_ms();
	while (n < TICKET_SECRETS && copy_ticket_secret(u, n, now_ms, ret_secrets[n]))
		n++;
	pthread_mutex_unlock(&u->lock);
	return n;
}

void users_ticket_switch(struct users *u)
{
	pthread_mutex_lock(&u->lock);
	u->seals_previous = false;
	pthread_mutex_unlock(&u->lock);
}

json_t *users_json(struct users *u, const char *only)
{
	json_t *list = json_array();
	struct buf grants;

	buf_init(&grants, 1u << 20);
	pthread_mutex_lock(&u->lock);
	for (size_t i = 0; i < u->now.rows_n; i++) {
		const struct login *who = &u->now.rows[i].login;
		if (only && strcasecmp(only, who->account) != 0)
			continue;
		buf_clear(&grants);
		for (size_t k = 0; k < u->now.grants_n; k++) {
			const struct grant *g = &u->now.grants[k];
			if (strcasecmp(g->user, who->account) != 0)
				continue;
			buf_printf(&grants, "%s%s=", grants.len ? " " : "", g->place);
			if (privileges_role(g->set))
				buf_printf(&grants, "%s", privileges_role(g->set));
			else
				privileges_print(g->set, ",", &grants);
		}
		json_array_append_new(
			list, json_pack("{s:s,s:s,s:s,s:i,s:i,s:s}", "name", who->name, "host",
					account_host(who->account), "role", roles_name(who->role),
					"has_password", 1, "has_second_password",
					who->passwords_n > 1, "grants", buf_str(&grants)));
	}
	pthread_mutex_unlock(&u->lock);
	buf_done(&grants);
	return list;
}
