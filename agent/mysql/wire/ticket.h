/* What a node entrusts to a proxy: a session's ticket and other items, and log positions
 * (common/proto/relay.h). The proxy can read and return them, but not change or invent them.
 *
 * Their seals are keyed hashes. The keys derive from the secret that all nodes have for HTTP
 * tokens, and from the cluster's incarnation. The key for items also depends on the proxy's user
 * name and the connection id, so they are of no use to another proxy.
 *
 * Threads: pure.
 */
#ifndef DROVER_AGENT_MYSQL_WIRE_TICKET_H
#define DROVER_AGENT_MYSQL_WIRE_TICKET_H

#include "common/proto/account.h"
#include "common/proto/relay.h"

#define TICKET_VALID_S 3600
#define TICKET_RENEW_S 300

struct ticket_keys {
	uint64_t incarnation; /* 0: there are no keys yet */
	uint8_t items[32], positions[16], values[16];
};
void ticket_derive_keys(struct slice secret, uint64_t incarnation, const char *proxy,
			uint32_t connection, struct ticket_keys *ret_keys);

/* Appends an item with its seal. An empty value stays empty. */
void ticket_seal_item(const struct ticket_keys *k, uint64_t key, struct slice value, struct buf *b);
/* Removes the seal from *value. false: it is not valid. */
bool ticket_open_item(const struct ticket_keys *k, uint64_t key, struct slice *value);
/* The same for a command's generated values, which are in *values. Every command of a transaction
 * needs this, so it is a shorter and faster hash. */
void ticket_seal_values(const struct ticket_keys *k, struct buf *values);
bool ticket_open_values(const struct ticket_keys *k, struct slice *values);
uint64_t ticket_seal_position(const struct ticket_keys *k, uint8_t group, uint64_t index);

/* Proves a session's login to another node. Until the client has logged in, it has only the
 * greeting's salt and capabilities, so that the login can be repeated at another node. */
struct ticket {
	uint64_t until_s; /* wall time */
	uint8_t salt[PACKET_SALT_BYTES];
	char account[ACCOUNT_MAX]; /* empty: not logged in */
	char name[LINK_NAME_MAX];  /* as the client has spelled it */
	uint64_t version;	   /* of the account's password and role */
	uint64_t client;	   /* the id of the session's requests */
	uint32_t capabilities;
	uint16_t collation;
};
void ticket_put(const struct ticket *t, struct buf *b);
bool ticket_get(struct slice value, struct ticket *ret_ticket);

#endif
