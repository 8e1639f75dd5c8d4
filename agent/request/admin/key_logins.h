/* RPC_LOGIN lets an admin who has proved a key log in to this node's MySQL port.
 *
 * The response has a random "user" and "password". They exist only in this process, and are good
 * for one attempt within KEY_LOGIN_MS. The session is the admin's own, and ends when that key or
 * role is revoked. The other members are:
 *
 *   id, rpc, mysql      this node, and its addresses as they are configured
 *   certificate_sha1    of the MySQL port; libmariadb before 3.4 can pin no other hash
 *   leader_id           of the namespace in the request, or else of `main`; 0: none is known
 *
 * It needs feature level 4. Bounds: a login is forgotten after KEY_LOGINS_MAX later ones.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_REQUEST_ADMIN_KEY_LOGINS_H
#define DROVER_AGENT_REQUEST_ADMIN_KEY_LOGINS_H

#include "agent/request/base/service.h"
#include "common/sha1.h"

#define KEY_LOGIN_MS 30000
#define KEY_LOGINS_MAX 256

struct key_login {
	char user[33];
	uint8_t native[SHA1_BYTES]; /* SHA1(SHA1(password)) */
	uint64_t until_ms;
	struct conf_user admin;
};

struct key_logins *key_logins_new(void); /* NULL: no memory */
void key_logins_set_certificate(struct key_logins *all, struct slice der);
void key_logins_call(struct service *svc, struct rpc_call *take_call);
/* Removes the login with this user name. false: there is none, or it has expired. */
bool key_logins_take(struct key_logins *all, const char *user, struct key_login *ret_login);

#endif
