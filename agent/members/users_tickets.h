/* The secret with which nodes seal (sign) the tickets that let a proxy move a session to another
 * node (agent/mysql/wire/ticket.h). It is also the key that signs HTTP tokens.
 *
 * When that is replaced, sessions must still be able to move. So a node seals with the previous
 * secret until the others have had time to apply the new one, and accepts both until all sessions
 * have had time to get new seals.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_MEMBERS_USERS_TICKETS_H
#define DROVER_AGENT_MEMBERS_USERS_TICKETS_H

#include "agent/members/users.h"

#define USERS_TICKETS_SWITCH_MS 3000
#define USERS_TICKETS_GRACE_MS 30000

enum ticket_secret { TICKET_SEALING, TICKET_ALSO_VALID, TICKET_SECRETS };
/* ret_secret: LOGIN_TOKEN_KEY_BYTES. false: there is none. */
bool users_ticket_secret(struct users *u, enum ticket_secret which, uint8_t *ret_secret);
/* Returns the number of valid secrets, and copies them in the order of the enum. Two calls of the
 * function above could return the same one, since the node may switch in between. */
unsigned users_ticket_secrets(struct users *u,
			      uint8_t ret_secrets[TICKET_SECRETS][LOGIN_TOKEN_KEY_BYTES]);
/* Seals with the new secret from now on, because another node already does. A node that applied it
 * late would otherwise give sessions seals that the others no longer accept. */
void users_ticket_switch(struct users *u);

#endif
