#include "agent/members/member_list.h"

#include "common/container_address.h"

#include <pthread.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

struct member_list {
	pthread_mutex_t lock; /* guards all */
	uint64_t version;
	uint64_t seen;	/* group 0's index at the last update */
	uint64_t index; /* group 0's index at the last change of the rows */
	bool kept;
	size_t n;
	struct member_row *rows;
	size_t tokens_n;
	struct token_row tokens[MEMBER_TOKENS_MAX];
};

static const char *const role_names[] = {
	[MEMBER_VOTER] = "voter",
	[MEMBER_LEARNER] = "learner",
	[MEMBER_REPLICA] = "replica",
	[MEMBER_REMOVED] = "removed",
};

const char *member_role_name(enum member_role role)
{
	return role_names[role];
}

bool member_role_parse(struct slice name, enum member_role *ret_role)
{
	for (int i = MEMBER_VOTER; i <= MEMBER_REMOVED; i++) {
		if (slice_eq(name, slice_str(role_names[i]))) {
			*ret_role = (enum member_role)i;
			return true;
		}
	}
	return false;
}

static_assert((int)CONF_VOTER == (int)MEMBER_VOTER && (int)CONF_LEARNER == (int)MEMBER_LEARNER &&
		      (int)CONF_REPLICA == (int)MEMBER_REPLICA,
	      "agent.ini's roles are the member list's");

int member_list_new(struct member_list **ret_members, const struct agent_conf *conf, struct err *e)
{
	struct member_list *r = calloc(1, sizeof *r);

	if (r)
		r->rows = calloc(conf->peers_n + 1, sizeof *r->rows);
	if (!r || !r->rows) {
		free(r);
		return err_set(e, ERR_NOMEM, "no memory for the list of members");
	}
	pthread_mutex_init(&r->lock, NULL);
	for (uint32_t i = 0; i < conf->peers_n; i++) {
		const struct conf_node *from = &conf->peers[i];
		struct member_row *to = &r->rows[r->n++];
		to->id = from->id;
		to->role = (enum member_role)from->role;
		memcpy(to->name, from->name, sizeof to->name);
		memcpy(to->peer, from->peer, sizeof to->peer);
		memcpy(to->rpc, from->rpc, sizeof to->rpc);
		memcpy(to->key, from->key, sizeof to->key);
		container_address_add(to->name, to->peer);
	}
	r->version = 1;
	*ret_members = r;
	return 0;
}

void member_list_free(struct member_list *r)
{
	if (!r)
		return;
	pthread_mutex_destroy(&r->lock);
	free(r->rows);
	free(r);
}

static bool row_eq(const struct member_row *a, const struct member_row *b)
{
	return a->id == b->id && a->role == b->role && a->since_us == b->since_us &&
	       strcmp(a->name, b->name) == 0 && strcmp(a->peer, b->peer) == 0 &&
	       strcmp(a->rpc, b->rpc) == 0 && memcmp(a->key, b->key, LINK_KEY_BYTES) == 0;
}

static bool rows_eq(const struct member_list *r, const struct member_row *rows, size_t n)
{
	if (!r->kept || n != r->n)
		return false;
	for (size_t i = 0; i < n; i++) {
		if (!row_eq(&r->rows[i], &rows[i]))
			return false;
	}
	return true;
}

int member_list_set(struct member_list *r, const struct member_row *rows, size_t n,
		    const struct token_row *tokens, size_t tokens_n, uint64_t index,
		    bool *ret_changed, struct err *e)
{
	struct member_row *copy = calloc(n + 1, sizeof *copy);
	struct member_row *old = NULL;
	bool changed = false;

	if (!copy)
		return err_set(e, ERR_NOMEM, "no memory for %zu members", n);
	if (n > 0)
		memcpy(copy, rows, n * sizeof *copy);
	if (tokens_n > MEMBER_TOKENS_MAX)
		tokens_n = MEMBER_TOKENS_MAX;
	pthread_mutex_lock(&r->lock);
	if (index >= r->seen) {
		r->seen = index;
		if (tokens_n > 0)
			memcpy(r->tokens, tokens, tokens_n * sizeof *tokens);
		r->tokens_n = tokens_n;
		changed = n > 0 && !rows_eq(r, rows, n);
	}
	if (changed) {
		old = r->rows;
		r->rows = copy;
		r->n = n;
		r->kept = true;
		r->index = index;
		r->version++;
		copy = NULL;
		for (size_t i = 0; i < n; i++) {
			if (rows[i].role != MEMBER_REMOVED)
				container_address_add(rows[i].name, rows[i].peer);
		}
	}
	pthread_mutex_unlock(&r->lock);
	free(copy);
	free(old);
	if (ret_changed)
		*ret_changed = changed;
	return 0;
}

uint64_t member_list_version(struct member_list *r)
{
	pthread_mutex_lock(&r->lock);
	uint64_t version = r->version;
	pthread_mutex_unlock(&r->lock);
	return version;
}

uint64_t member_list_index(struct member_list *r)
{
	pthread_mutex_lock(&r->lock);
	uint64_t index = r->index;
	pthread_mutex_unlock(&r->lock);
	return index;
}

bool member_list_is_kept(struct member_list *r)
{
	pthread_mutex_lock(&r->lock);
	bool kept = r->kept;
	pthread_mutex_unlock(&r->lock);
	return kept;
}

/* The caller holds the lock. */
static const struct member_row *by_id(const struct member_list *r, uint32_t id)
{
	for (size_t i = 0; i < r->n; i++) {
		if (r->rows[i].id == id)
			return &r->rows[i];
	}
	return NULL;
}

bool member_list_find(struct member_list *r, uint32_t id, struct member_row *ret_row)
{
	pthread_mutex_lock(&r->lock);
	const struct member_row *row = by_id(r, id);
	if (row)
		*ret_row = *row;
	pthread_mutex_unlock(&r->lock);
	return row != NULL;
}

bool member_list_find_name(struct member_list *r, const char *name, struct member_row *ret_row)
{
	bool found = false;

	pthread_mutex_lock(&r->lock);
	for (size_t i = 0; i < r->n && !found; i++) {
		if (strcasecmp(r->rows[i].name, name) == 0) {
			*ret_row = r->rows[i];
			found = true;
		}
	}
	pthread_mutex_unlock(&r->lock);
	return found;
}

int member_list_all(struct member_list *r, struct member_row **ret_rows, size_t *ret_n)
{
	pthread_mutex_lock(&r->lock);
	struct member_row *copy = calloc(r->n + 1, sizeof *copy);
	if (copy) {
		memcpy(copy, r->rows, r->n * sizeof *copy);
		*ret_rows = copy;
		*ret_n = r->n;
	}
	pthread_mutex_unlock(&r->lock);
	return copy ? 0 : ERR_NOMEM;
}

bool member_list_trust(struct member_list *r, uint32_t id, const uint8_t *key, bool *ret_removed)
{
	bool trusted = false, removed = false;

	pthread_mutex_lock(&r->lock);
	const struct member_row *row = by_id(r, id);
	if (row && sodium_memcmp(row->key, key, LINK_KEY_BYTES) == 0) {
		removed = row->role == MEMBER_REMOVED;
		trusted = !removed;
	}
	pthread_mutex_unlock(&r->lock);
	*ret_removed = removed;
	return trusted;
}

bool member_list_token(struct member_list *r, const uint8_t *key, struct token_row *ret_token)
{
	bool found = false;

	pthread_mutex_lock(&r->lock);
	for (size_t i = 0; i < r->tokens_n && !found; i++) {
		if (sodium_memcmp(r->tokens[i].key, key, LINK_KEY_BYTES) == 0) {
			*ret_token = r->tokens[i];
			found = true;
		}
	}
	pthread_mutex_unlock(&r->lock);
	return found;
}

void member_list_put(struct buf *b, struct member_list *r)
{
	pthread_mutex_lock(&r->lock);
	wire_varint(b, r->index);
	wire_varint(b, r->kept ? r->n : 0);
	for (size_t i = 0; i < r->n && r->kept; i++) {
		const struct member_row *row = &r->rows[i];
		wire_varint(b, row->id);
		wire_u8(b, (uint8_t)row->role);
		wire_str(b, row->name);
		wire_str(b, row->peer);
		wire_str(b, row->rpc);
		buf_append(b, row->key, sizeof row->key);
		wire_varint(b, row->since_us);
	}
	pthread_mutex_unlock(&r->lock);
}

static bool row_get(struct rd *rd, struct member_row *row)
{
	uint64_t id = rd_varint(rd);
	uint8_t role = rd_u8(rd);

	rd_text(rd, row->name, sizeof row->name);
	rd_text(rd, row->peer, sizeof row->peer);
	rd_text(rd, row->rpc, sizeof row->rpc);
	struct slice key = rd_take(rd, sizeof row->key);
	row->since_us = rd_varint(rd);
	if (!rd_ok(rd) || id == 0 || id > UINT16_MAX || role > MEMBER_REMOVED)
		return false;
	row->id = (uint32_t)id;
	row->role = (enum member_role)role;
	memcpy(row->key, key.p, sizeof row->key);
	return true;
}

bool member_list_take(struct member_list *r, struct rd *rd)
{
	uint64_t index = rd_varint(rd);
	uint64_t n = rd_count(rd, 6 + LINK_KEY_BYTES);

	if (n > MEMBER_ROWS_MAX || !rd_ok(rd))
		return false;
	struct member_row *rows = calloc(n + 1, sizeof *rows);
	bool ok = rows != NULL;
	for (uint64_t i = 0; i < n && ok; i++)
		ok = row_get(rd, &rows[i]);
	if (ok && n > 0 && index > member_list_index(r)) {
		ok = member_list_set(r, rows, n, NULL, 0, index, NULL, NULL) == 0;
	}
	free(rows);
	return ok;
}
