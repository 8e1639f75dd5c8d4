/* Establishes this node's identity to others, and checks theirs (drover-security(7)).
 *
 * Key and certificate are read again whenever one of their files has changed, and at SIGHUP. New
 * connections use the new ones; open connections stay. The node renews its own certificate in time,
 * and at its start if it has expired: with the authority's key, from the renewals beside it
 * (cert_renewal.h), or by asking members that have the key (registration.h). If all fail, it warns.
 *
 * When the members have changed, every open link is checked again, and closed if its key is no
 * longer trusted or has another role. For changes of users, revoke.h does the same.
 *
 * Threads: any; concurrent calls of trust_look run one after another.
 */
#ifndef DROVER_AGENT_MEMBERS_TRUST_H
#define DROVER_AGENT_MEMBERS_TRUST_H

#include "common/config/conf.h"
#include "common/link.h"

#include <jansson.h>
#include <stdatomic.h>

struct trust;
struct member_list;
struct users;
struct problems;

/* All except ctx must outlive the trust. */
struct trust_options {
	const struct agent_conf *conf;
	struct member_list *members;
	struct users *users;
	struct problems *problems;
	/* Set after a forced recovery (recover.h), until the member list names only this node. */
	const atomic_bool *recovered;
	/* Called on any thread, from the first link on. is_up: is this peer connected? is_in_use:
	 * is it still a member of some group, although the list says it was removed? */
	bool (*is_up)(void *ctx, uint32_t id);
	bool (*is_in_use)(void *ctx, uint32_t id);
	void *ctx;
};

/* Also makes the node's hub, with the node's own key and certificate. */
int trust_open(struct trust **ret_trust, struct hub **ret_hub, const struct trust_options *o,
	       struct err *e);
/* Checks for the changes described above. now: reads the files even if they look unchanged. */
void trust_look(struct trust *t, bool now);
/* {"tls":true,"days_left":300,"until_s":…,"tls_key":"04…","authority_days_left":3000,
 * "authority_until_s":…,"overlap":false,"regain":0}; most fields are null without TLS or without a
 * trust (NULL). "overlap": see common/tls/former.h; "regain": regain_seen(). */
json_t *trust_json(struct trust *t);
/* NULL if t is. */
struct regain *trust_regain(struct trust *t);

/* Does the certificate need renewal by another node? Then fills `request` for RPC_CERT. */
bool trust_wants_certificate(struct trust *t, struct buf *request);
/* Takes the certificate that this request returned. */
void trust_take_certificate(struct trust *t, struct slice pem);

/* RPC_CERT: signs, if this node has the authority's key and `who` may have the certificate. ret_pem
 * has CERT_PEM_MAX bytes. */
int trust_issue(struct trust *t, const struct link_identity *who, struct slice request,
		char *ret_pem, struct err *e);
/* RPC_CERT_SET: installs a certificate that was signed elsewhere, or several as its renewals. */
int trust_replace(struct trust *t, struct slice pem, struct err *e);

/* Implements rpc_guard. */
bool trust_may_watch(const struct link_identity *who, const char *topic);

/* Fails as trust_open would, but renews no certificate. The process should end afterwards. */
int trust_check(const struct trust_options *options, struct err *e);

#endif
