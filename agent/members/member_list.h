/* Who belongs to the cluster, and at which addresses: this node's copy of group 0's table
 * `members`.
 *
 * The table is empty until the membership first changes; until then the [peer]s of agent.ini apply.
 * The first change writes all rows. Rows are never deleted: a former member gets the role
 * `removed`, so that its id, name and key are never given to another node. The rows say what is
 * wanted; each group's leader then changes the group's Raft configuration to match (reconcile.h).
 *
 * The copy is rebuilt whenever group 0 has applied a change, and never goes back to an older state,
 * which a store that was rewound would show.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_MEMBERS_MEMBER_LIST_H
#define DROVER_AGENT_MEMBERS_MEMBER_LIST_H

#include "common/config/conf.h"
#include "common/proto/wire.h"

#define MEMBER_ROWS_MAX 1024 /* removed ones included */
#define MEMBER_TOKENS_MAX 64

/* Part of NAMESPACE_LIST_SCHEMA. `tokens`: the public keys of join tokens, each valid for one node
 * until it expires; `name` is that node's, empty while the token is unused. */
#define MEMBERS_SCHEMA                                                                     \
	"CREATE TABLE members(id INTEGER PRIMARY KEY, name TEXT NOT NULL UNIQUE COLLATE "  \
	"NOCASE, role TEXT NOT NULL, peer TEXT NOT NULL, rpc TEXT NOT NULL, key BLOB NOT " \
	"NULL UNIQUE, since_us INTEGER NOT NULL);"                                         \
	"CREATE TABLE tokens(key BLOB PRIMARY KEY, expires_us INTEGER NOT NULL, name "     \
	"TEXT NOT NULL);"
#define MEMBERS_SELECT "SELECT id, name, role, peer, rpc, key, since_us FROM members ORDER BY id"
#define MEMBERS_SELECT_TOKENS "SELECT key, expires_us, name FROM tokens"

enum member_role { MEMBER_VOTER, MEMBER_LEARNER, MEMBER_REPLICA, MEMBER_REMOVED };
const char *member_role_name(enum member_role role); /* "voter" …, as in the table */
bool member_role_parse(struct slice name, enum member_role *ret_role);

struct member_row {
	uint32_t id;
	char name[LINK_NAME_MAX];
	enum member_role role; /* the role it should have */
	char peer[CONF_ADDRESS_MAX];
	char rpc[CONF_ADDRESS_MAX];
	uint8_t key[LINK_KEY_BYTES];
	uint64_t since_us; /* wall time of the last change; 0: from agent.ini */
};

struct token_row {
	uint8_t key[LINK_KEY_BYTES];
	uint64_t expires_us;	  /* wall time */
	char name[LINK_NAME_MAX]; /* the node that used it; empty: unused */
};

struct member_list;

/* Starts with the [peer]s of conf. */
int member_list_new(struct member_list **ret_members, const struct agent_conf *conf, struct err *e);
void member_list_free(struct member_list *r);

/* Takes the table's content after group 0 has applied up to `index`: rows sorted by id, none if the
 * table is empty. Ignored if index is lower than before. *ret_changed (may be NULL): whether
 * anything differs. */
int member_list_set(struct member_list *r, const struct member_row *rows, size_t n,
		    const struct token_row *tokens, size_t tokens_n, uint64_t index,
		    bool *ret_changed, struct err *e);

/* Rises with each change, so that other parts can skip an unchanged list. */
uint64_t member_list_version(struct member_list *r);
/* Group 0's index at the last change of the rows; 0: they come from agent.ini. */
uint64_t member_list_index(struct member_list *r);
/* Does the table have rows? Then agent.ini's [peer]s are ignored. */
bool member_list_is_kept(struct member_list *r);

/* Both also find removed members. */
bool member_list_find(struct member_list *r, uint32_t id, struct member_row *ret_row);
bool member_list_find_name(struct member_list *r, const char *name, struct member_row *ret_row);
/* A copy of all rows sorted by id, removed ones included; the caller frees *ret_rows. */
int member_list_all(struct member_list *r, struct member_row **ret_rows, size_t *ret_n);

/* Is there a node with this id and key? A removed one is not trusted, and *ret_removed is set. */
bool member_list_trust(struct member_list *r, uint32_t id, const uint8_t *key, bool *ret_removed);
/* Encodes the list for a node that has lost it: varint index (member_list_index), varint n, then n
 * times {varint id, u8 role, name, peer, rpc as byte strings, 32 bytes key, varint since_us}. */
void member_list_put(struct buf *b, struct member_list *r);
/* Takes over such a list if it is newer than the known one. false: malformed. */
bool member_list_take(struct member_list *r, struct rd *rd);

/* The file `members` beside agent.ini keeps the last known members. It is needed when the data
 * directory was emptied and no [peer] of agent.ini is a member any more. Load it at the start; an
 * unreadable file is ignored with a line in the log. Only one thread may save. */
void member_list_load(struct member_list *r, const struct agent_conf *conf);
int member_list_save(struct member_list *r, const struct agent_conf *conf, struct err *e);

/* Finds a join token by its public key, also a used or expired one. */
bool member_list_token(struct member_list *r, const uint8_t *key, struct token_row *ret_token);

#endif
