/* Requests to change the cluster's members: bodies of RPC_MEMBER and RPC_JOIN, and join tokens
 * (drover-formats(7), "Members").
 *
 * A join token is one line of text that allows its holder to make one node a member. It consists of
 * the cluster's id, a dot, and 64 hex digits, the seed of an Ed25519 key. The holder connects to a
 * member as the user MEMBER_JOIN_USER with that key; the cluster keeps the public half until the
 * token expires. In a cluster with TLS two certificates follow, separated by dots, each as the text
 * of its PEM block: the authority's, and one for this key, which expires with the token. If no
 * member can sign the new node's own certificate, that follows as a third one. It is issued for the
 * keys that the node has announced before (cert_wish), so nobody else can use it.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_PROTO_MEMBER_H
#define DROVER_COMMON_PROTO_MEMBER_H

#include "common/sqlite/need.h"
#include "common/tls/cert.h"
#include "common/config/conf.h"
#include "common/proto/wire.h"

#define MEMBER_JOIN_USER "join" /* no user may have this name */
#define MEMBER_REQUEST_BYTES_MAX 1024
#define MEMBER_TOKEN_TEXT_MAX (CONF_ID_MAX + 1 + 2 * 32 + 1 + 3 * CERT_PEM_MAX)
#define MEMBER_TOKEN_S_MAX (30u * 24 * 3600)
#define MEMBER_FORCE 1 /* remove the node even if files are lost */

enum member_op {
	MEMBER_LIST = 1,  /* any node answers with what it knows */
	MEMBER_ADD,	  /* key, peer, rpc, role; optionally id and name */
	MEMBER_PROMOTE,	  /* id */
	MEMBER_DEMOTE,	  /* id */
	MEMBER_REMOVE,	  /* id, for_s (0 or MEMBER_FORCE): by an admin, or by that node itself */
	MEMBER_ADDRESS,	  /* id, peer, rpc: by an admin, or by that node itself */
	MEMBER_TOKEN,	  /* key, for_s: the public key of a join token */
	MEMBER_KEY,	  /* id, key: that node has a new key */
	MEMBER_USERS,	  /* any node answers: [{name, role, key}] */
	MEMBER_USER_SET,  /* name, user_role, key: adds or changes a user */
	MEMBER_USER_DROP, /* name */
	MEMBER_SQLITE,	  /* id, sqlite: by that node itself, from feature level 4 on */
	MEMBER_OPS_END
};

/* A member's SQLite library, or the least one that the cluster's data need. */
struct member_sqlite {
	uint32_t id; /* of the member; 0: it is a requirement */
	struct sqlite_library library;
	char what[SQLITE_WHAT_MAX]; /* of a requirement: the construct */
};
/* Varints id, version and options; byte string what. */
void member_sqlite_put(struct buf *b, const struct member_sqlite *s);
bool member_sqlite_take(struct rd *rd, struct member_sqlite *ret_sqlite);

/* One struct for all operations; fields that an operation does not use are 0 or empty. */
struct member_request {
	enum member_op op;
	uint32_t id; /* ADD: 0: the next free id */
	enum conf_role role;
	char name[LINK_NAME_MAX]; /* ADD: empty: n<id> */
	char peer[CONF_ADDRESS_MAX];
	char rpc[CONF_ADDRESS_MAX];
	uint8_t key[LINK_KEY_BYTES];
	uint32_t for_s;
	/* ADD: the feature level of the requesting program, set by the encoder; 0: the first
	 * release, which does not send it. */
	uint32_t understands;
	enum link_role user_role; /* admin, writer, reader; 0 otherwise */
	struct member_sqlite sqlite;
};

/* u8 op, varint id, u8 role, byte strings name, peer, rpc, 32 bytes key, varint for_s (ADD:
 * understands), u8 user_role; for MEMBER_SQLITE then member_sqlite_put(). */
void member_request_encode(struct buf *b, const struct member_request *r);
/* ERR_PROTOCOL; ERR_INVALID with the reason. */
int member_request_decode(struct member_request *ret_request, struct slice body, struct err *e);

/* Reads the answer to ADD and JOIN, which tells a new node about the cluster: JSON with cluster_id,
 * shards, id, name, role, nodes [{id, name, role, peer, rpc, key}], users [{name, role, key}].
 * Fills in these parts of an agent's configuration; addresses, directories and the rest are up to
 * the caller. ERR_PROTOCOL. */
int member_welcome(struct slice json, struct agent_conf *conf, struct err *e);

struct member_token {
	char cluster_id[CONF_ID_MAX];
	uint8_t secret[LINK_SECRET_BYTES], key[LINK_KEY_BYTES];
	char ca[CERT_PEM_MAX], cert[CERT_PEM_MAX]; /* empty: no TLS */
	char node_cert[CERT_PEM_MAX];		   /* the new node's; empty: a member signs it */
};
/* ret_text: MEMBER_TOKEN_TEXT_MAX. The key is derived from the secret. */
void member_token_format(const struct member_token *t, char *ret_text);
/* Ignores surrounding white space. ERR_INVALID: the text is not a token. */
int member_token_parse(const char *text, struct member_token *ret_token, struct err *e);

/* A node's two public keys as one word for a command line, to have its certificate signed. */
#define CERT_WISH_TEXT_MAX 160
void cert_wish_format(const struct cert_request *r, char *ret_text);
/* ERR_INVALID: the text is invalid. Fills in kind, key and tls_key. */
int cert_wish_parse(const char *text, struct cert_request *ret_request, struct err *e);

/* RPC_CERT's body, which asks for a certificate: u8 kind, byte string name, 32 bytes key, 65 bytes
 * TLS key. */
void cert_ask_encode(struct buf *b, const struct cert_request *r);
int cert_ask_decode(struct cert_request *ret_request, struct slice body, struct err *e);

#define MEMBER_PRIORITY_DEFAULT 1
#define MEMBER_PRIORITY_MAX 100
#define MEMBER_ZONE_MAX 64
#define MEMBER_ZONE_RULE "a zone has up to 63 letters, digits, '.', '_' or '-'"

/* The empty name is valid, and means no zone. */
bool member_zone_is_valid(const char *zone);
/* A hash by which zones are compared; 0 only for the empty name. */
uint32_t member_zone_number(const char *zone);

#endif
