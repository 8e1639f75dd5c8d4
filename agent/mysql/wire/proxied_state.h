/* What the two halves of proxied.h share: proxied.c takes the proxy's messages, and
 * proxied_report.c makes the node's. */
#ifndef DROVER_AGENT_MYSQL_WIRE_PROXIED_STATE_H
#define DROVER_AGENT_MYSQL_WIRE_PROXIED_STATE_H

#include "agent/members/users_tickets.h"
#include "agent/mysql/session/failover.h"
#include "agent/mysql/session/saved.h"
#include "agent/mysql/wire/login.h"
#include "agent/mysql/wire/proxied.h"
#include "agent/mysql/wire/server_state.h"
#include "agent/request/base/service.h"

#define PROXIED_KEEP_BYTES 1024
#define PROXIED_KEY_CHECK_MS 1000

struct proxied {
	struct conf_user proxy;
	uint64_t key_valid_ms;		     /* when its key was last found to be a user's */
	struct buf items, positions, values; /* of the next message */

	/* end_session() clears everything from here on. */
	struct ticket_keys keys;
	uint8_t secret[LOGIN_TOKEN_KEY_BYTES]; /* from which they derive */
	uint64_t secret_checked_ms;
	struct ticket ticket;		  /* the one that the proxy has */
	uint64_t ticket_ms;		  /* when this node issued it; 0: it did not */
	uint64_t known[RELAY_GROUPS_MAX]; /* the positions that the proxy has */
	uint8_t flags;			  /* of the last RELAY_DONE */
	bool responds;			  /* the end of a response is yet to be reported */
	bool notified;			  /* the session waits for RELAY_ACKNOWLEDGE */
	struct relay_message resume;	  /* points into c->relay */
	char database[SQL_NAMESPACE_MAX];
	uint32_t group; /* of that database */
	/* The session's sequence number, and the node's count of new clients, when the record's
	 * log indexes were last advanced. */
	uint64_t advanced_sequence, advanced_clients;
	struct failover failover;
	struct saved saved;
};

void proxied_derive_keys(struct mysql_conn *c, const uint8_t *secret);
/* Derives them if the session has none. false: the node does not know the secret yet. */
bool proxied_has_keys(struct mysql_conn *c);
bool proxied_has_tickets(struct mysql_conn *c); /* the same, and all nodes accept tickets */
bool proxied_is_pinned(struct mysql_conn *c);

/* Adds to the items of the next message. */
void proxied_put_item(struct mysql_session *s, uint64_t key, struct slice value);
/* Queues a message with those items. Drops the connection if memory is lacking. */
void proxied_put_message(struct mysql_conn *c, struct relay_message m);
/* The same for RELAY_DONE, with whatever has changed in the session. */
void proxied_put_done(struct mysql_conn *c);

#endif
