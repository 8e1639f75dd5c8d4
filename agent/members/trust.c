#include "agent/members/trust.h"

#include "agent/base/problems.h"
#include "agent/members/member_list.h"
#include "agent/members/regain.h"
#include "agent/members/roles.h"
#include "agent/members/users.h"
#include "common/tls/cert_renewal.h"
#include "common/tls/former.h"
#include "common/clock.h"
#include "common/link/rekey.h"
#include "common/log.h"
#include "common/proto/member.h"
#include "common/strand.h"

#include <pthread.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

/* Minimum time between log lines about rejected nodes or users; a node retries every second. */
#define TURNED_AWAY_MS 10000
/* Renews a day before the warning is due, so that nobody is warned of an automatic renewal. */
#define RENEW_DAYS (CERT_WARN_DAYS + 1)
#define WARN_MS 3600000
#define RETRY_MS 10000 /* between attempts to renew */
#define READERS 4      /* threads for links; all but one may be busy with what they have read */
/* How long a wrong key is reported as a problem after the last attempt to connect with it. */
#define WRONG_KEY_MS 15000
#define FILES 4

struct trust {
	struct trust_options o;
	struct hub *hub;
	struct regain *regain;
	pthread_mutex_t lock; /* guards all fields; the texts are set only at the start */
	struct timespec stamps[FILES];
	bool tls;
	uint64_t until_s, authority_until_s;
	struct cert_info former;		  /* zeroes: there is none */
	char tls_key[2 * CERT_TLS_KEY_BYTES + 1]; /* public, hex */
	uint64_t renew_at_ms;
	uint64_t member_list_version;
	char authority[CERT_CHAIN_MAX], certificate[CERT_CHAIN_MAX];
};

/* --- identities of others --- */

/* A stranger that claims the name of a connected member is not a problem of that member. */
static void tell_wrong_key(const struct trust *t, const struct link_identity *claimed)
{
	struct member_row row;

	if (!member_list_find(t->o.members, claimed->node_id, &row) ||
	    t->o.is_up(t->o.ctx, claimed->node_id))
		return;
	problem_found(t->o.problems, PROBLEM_KEY, row.id, WRONG_KEY_MS,
		      "restore its key ('node.key' next to its agent.ini; 'drover member list -o "
		      "json' shows the public key), or remove the node and add it again",
		      "rejects %s: its key differs from the one in the member list", row.name);
}

/* A removed node is accepted until every group has removed it. A node that was recovered as a
 * cluster of its own accepts nobody until its member list names it alone: the others still consider
 * it a member, and a leader with a later term would make it follow them again. Former
 * members get RPC links without a role, on which they learn only of their removal. */
static bool trust_node(const struct trust *t, struct link_identity *claimed,
		       enum link_purpose purpose)
{
	static struct log_limit limit, limit_recovered;
	uint64_t left_out;
	bool removed;

	claimed->role = LINK_ROLE_NODE;
	if (atomic_load(t->o.recovered)) {
		if (log_allowed_every(&limit_recovered, TURNED_AWAY_MS, &left_out))
			log_warn("net",
				 "rejected node %u (%s): this node was recovered as a separate "
				 "cluster (recover --force-new-cluster); stop the other agents "
				 "(%llu similar suppressed)",
				 claimed->node_id, claimed->name, (unsigned long long)left_out);
		return false;
	}
	if (regain_judge(t->regain, claimed) == REGAIN_ACCEPT ||
	    member_list_trust(t->o.members, claimed->node_id, claimed->key, &removed)) {
		problem_gone(t->o.problems, PROBLEM_KEY, claimed->node_id);
		return true;
	}
	if (removed && t->o.is_in_use(t->o.ctx, claimed->node_id))
		return true;
	if (log_allowed_every(&limit, TURNED_AWAY_MS, &left_out))
		log_warn("net", "rejected node %u (%s): %s (%llu similar suppressed)",
			 claimed->node_id, claimed->name,
			 removed ? "it was removed from the cluster; stop its agent"
				 : "no member has this id and key; drover member list shows them",
			 (unsigned long long)left_out);
	if (!removed)
		tell_wrong_key(t, claimed);
	claimed->role = 0;
	return removed && purpose == LINK_RPC;
}

static bool trust_user(const struct trust *t, struct link_identity *claimed)
{
	static struct log_limit limit;
	struct conf_user user;
	uint64_t left_out;
	bool known = users_find(t->o.users, claimed->name, &user);

	if (known && sodium_memcmp(user.key, claimed->key, LINK_KEY_BYTES) == 0) {
		claimed->role = user.role;
		return true;
	}
	if (log_allowed_every(&limit, TURNED_AWAY_MS, &left_out))
		log_warn("net", "rejected user '%s': %s (%llu similar suppressed)", claimed->name,
			 known ? "wrong key for that user"
			       : "there is no such user; drover user list shows them",
			 (unsigned long long)left_out);
	return false;
}

static bool judge(void *ctx, struct link_identity *claimed, enum link_purpose purpose)
{
	const struct trust *t = ctx;
	struct token_row token;

	if (regain_judge(t->regain, claimed) == REGAIN_REFUSE)
		return false;
	if (claimed->kind == LINK_NODE)
		return trust_node(t, claimed, purpose);
	if (purpose != LINK_RPC)
		return false;
	if (strcmp(claimed->name, MEMBER_JOIN_USER) == 0) {
		claimed->role = LINK_ROLE_JOIN;
		return member_list_token(t->o.members, claimed->key, &token);
	}
	return trust_user(t, claimed);
}

bool trust_may_watch(const struct link_identity *who, const char *topic)
{
	static struct log_limit limit;
	uint64_t left_out;

	if (roles_may_watch(who->role, topic))
		return true;
	if (log_allowed(&limit, &left_out))
		log_warn("net", "'%s' is a %s and may not watch '%s'", who->name,
			 roles_name(who->role), topic);
	return false;
}

/* --- identity of this node --- */

static void stamp(const struct agent_conf *conf, struct timespec *ret_stamps)
{
	const struct former_paths former = former_paths_of(conf);
	const char *const paths[FILES] = {conf->secret, conf->tls.cert, conf->tls.ca, former.cert};
	struct stat st;

	for (unsigned i = 0; i < FILES; i++)
		ret_stamps[i] = stat(paths[i], &st) == 0 ? st.st_mtim : (struct timespec){0};
}

/* Reads the texts into t. The caller holds the lock. */
static int read_certificates(struct trust *t, const struct agent_conf *conf, struct err *e)
{
	struct cert_info info;
	int rc = cert_load(conf->tls.ca, t->authority, e);

	if (rc == 0)
		rc = cert_read(t->authority, &info, e);
	if (rc == 0) {
		t->authority_until_s = info.until_s;
		rc = cert_load(conf->tls.cert, t->certificate, e);
	}
	if (rc == 0)
		rc = cert_read(t->certificate, &info, e);
	if (rc == 0)
		t->until_s = info.until_s;
	return rc;
}

static int note_tls_key(struct trust *t, const uint8_t *secret, struct err *e)
{
	uint8_t key[CERT_TLS_KEY_BYTES];
	int rc = cert_tls_key(secret, key, e);

	if (rc == 0)
		sodium_bin2hex(t->tls_key, sizeof t->tls_key, key, sizeof key);
	return rc;
}

/* For a node's certificate, sets r->hosts to the member's addresses, which point into *ret_row. */
static void say_hosts(const struct trust *t, struct cert_request *r, struct member_row *ret_row)
{
	if (r->kind == LINK_NODE && member_list_find_name(t->o.members, r->name, ret_row)) {
		r->hosts[0] = ret_row->peer;
		r->hosts[1] = ret_row->rpc;
	}
}

/* Certificates that this node signs inherit the additional names in its own certificate. ret_names
 * has CERT_NAMES_MAX bytes. */
static void inherit_names(const struct trust *t, struct cert_request *r, char *ret_names)
{
	char pem[CERT_CHAIN_MAX];

	cert_read_names(cert_load(t->o.conf->tls.cert, pem, NULL) ? "" : pem, ret_names);
	r->names = ret_names;
}

static int sign_own(const struct trust *t)
{
	const struct agent_conf *conf = t->o.conf;
	struct cert_request r = {.kind = LINK_NODE,
				 .for_s = CERT_S,
				 .hosts = {[2] = agent_conf_peer(conf),
					   agent_conf_rpc(conf),
					   conf->http,
					   conf->mysql}};
	struct member_row self;
	char names[CERT_NAMES_MAX];

	memcpy(r.name, conf->name, sizeof r.name);
	say_hosts(t, &r, &self);
	inherit_names(t, &r, names);
	return cert_issue_file(conf->cluster_id, conf->tls.ca_key, &r, conf->secret, conf->tls.cert,
			       NULL);
}

static int take_renewal(const struct trust *t, bool dry_run)
{
	const struct agent_conf *conf = t->o.conf;
	uint8_t secret[LINK_SECRET_BYTES], key[LINK_KEY_BYTES];
	const struct cert_demand d = {
		.authorities = t->authority, .key = key, .at_s = clock_wall_us() / 1000000};
	char pem[CERT_PEM_MAX];
	struct err e = {0};
	int rc = key_load(conf->secret, secret, key, &e);

	sodium_memzero(secret, sizeof secret);
	if (rc == 0)
		rc = cert_renewals_pick(conf->tls.cert, &d, t->until_s, pem, &e);
	if (rc == 0 && !dry_run)
		rc = cert_save(conf->tls.cert, pem, &e);
	if (rc && rc != ERR_NOT_FOUND)
		log_warn("net", "the certificate cannot be renewed: %s", e.text);
	return rc;
}

/* Replaces the certificate's file with a newer one, if that is possible without another node. */
static bool renew_file(const struct trust *t)
{
	if (sign_own(t) && take_renewal(t, false))
		return false;
	int64_t days = cert_days_left(&(struct cert_info){.until_s = t->until_s});
	if (days < 0)
		log_info("net", "renewed the expired certificate");
	else
		log_info("net", "renewed the certificate, which had %lld days left",
			 (long long)days);
	return true;
}

static bool could_renew(const struct trust *t)
{
	uint8_t secret[LINK_SECRET_BYTES], key[LINK_KEY_BYTES];
	int rc = key_load(t->o.conf->tls.ca_key, secret, key, NULL);

	sodium_memzero(secret, sizeof secret);
	return rc == 0 || take_renewal(t, true) == 0;
}

/* The node works without its former identity, so a failure is only logged. */
static void load_former(struct trust *t)
{
	const struct former_paths paths = former_paths_of(t->o.conf);
	uint8_t secret[LINK_SECRET_BYTES], key[LINK_KEY_BYTES];
	char pem[CERT_CHAIN_MAX];
	struct err e;

	t->former = (struct cert_info){0};
	if (!paths.overlaps)
		hub_set_former(t->hub, NULL, NULL, NULL, NULL);
	else if (key_load(paths.key, secret, key, &e) || cert_load(paths.cert, pem, &e) ||
		 cert_read(pem, &t->former, &e) ||
		 hub_set_former(t->hub, secret, t->authority, pem, &e))
		log_warn("net", "cannot serve clients of the old CA with %s: %s", paths.cert,
			 e.text);
	sodium_memzero(secret, sizeof secret);
}

static void renew_former(const struct trust *t)
{
	static struct log_limit limit;
	const struct former_paths paths = former_paths_of(t->o.conf);
	const struct cert_demand d = {.authorities = t->authority,
				      .key = t->former.key,
				      .at_s = clock_wall_us() / 1000000};
	char pem[CERT_PEM_MAX];
	uint64_t left_out;
	struct err e;

	if (paths.overlaps && cert_days_left(&t->former) < RENEW_DAYS &&
	    log_allowed_every(&limit, WARN_MS, &left_out) &&
	    (cert_renewals_pick(paths.cert, &d, t->former.until_s, pem, &e) ||
	     cert_save(paths.cert, pem, &e)))
		log_warn("net", "%s expires in %lld days (%s); run 'drover cert retire' before",
			 paths.cert, (long long)cert_days_left(&t->former), e.text);
}

static int open_hub(struct trust **ret_trust, struct hub **ret_hub,
		    const struct trust_options *options, bool dry_run, struct err *e)
{
	const struct agent_conf *conf = options->conf;
	struct trust *t = calloc(1, sizeof *t);
	struct hub_options o = {
		.cluster_id = conf->cluster_id,
		.self = {.kind = LINK_NODE, .node_id = conf->id},
		.trust = judge,
		.trust_ctx = t,
		.silence_ms = conf->silence_ms,
		.links_max = conf->connections,
		/* The thread that reads a request or an acknowledgement also runs the resulting
		 * work (common/strand.h). */
		.readers = READERS,
		.input_begins = strand_gather,
		.input_ended = strand_help,
	};
	int rc = 0;

	if (!t)
		return err_set(e, ERR_NOMEM, "no memory for certificates");
	t->o = *options;
	*ret_trust = t;
	t->regain = regain_new(conf, options->members);
	if (!t->regain)
		return err_set(e, ERR_NOMEM, "no memory for keys");
	if (!dry_run)
		regain_look(t->regain);
	pthread_mutex_init(&t->lock, NULL);
	snprintf(o.self.name, sizeof o.self.name, "%s", conf->name);
	stamp(conf, t->stamps);
	t->tls = conf_tls_on(&conf->tls);
	if (t->tls) {
		rc = read_certificates(t, conf, e);
		/* It may have expired while the node was down. */
		bool due =
			rc == 0 && cert_days_left(&(struct cert_info){.until_s = t->until_s}) < 1;
		if (due && !dry_run && renew_file(t))
			rc = read_certificates(t, conf, e);
		/* A dry run does not judge a certificate that a start would replace. */
		if (!(due && dry_run && could_renew(t))) {
			o.authority = t->authority;
			o.certificate = t->certificate;
		}
	}
	if (rc == 0)
		rc = key_load(conf->secret, o.secret, o.self.key, e);
	if (rc == 0)
		rc = hub_new(&t->hub, &o, e);
	if (rc == 0 && t->tls)
		rc = note_tls_key(t, o.secret, e);
	sodium_memzero(o.secret, sizeof o.secret);
	*ret_hub = t->hub;
	if (rc == 0 && t->tls)
		load_former(t);
	if (rc == 0 && t->tls)
		log_info("net", "links are encrypted; the certificate is valid for %lld days",
			 (long long)cert_days_left(&(struct cert_info){.until_s = t->until_s}));
	return rc;
}

int trust_open(struct trust **ret_trust, struct hub **ret_hub, const struct trust_options *options,
	       struct err *e)
{
	return open_hub(ret_trust, ret_hub, options, false, e);
}

int trust_check(const struct trust_options *options, struct err *e)
{
	struct trust *t;
	struct hub *hub;

	return open_hub(&t, &hub, options, true, e);
}

static int renew(struct trust *t, struct err *e)
{
	const struct agent_conf *conf = t->o.conf;
	uint8_t secret[LINK_SECRET_BYTES], key[LINK_KEY_BYTES];
	int rc = key_load(conf->secret, secret, key, e);

	if (rc == 0 && t->tls)
		rc = read_certificates(t, conf, e);
	if (rc == 0 && t->tls)
		load_former(t);
	if (rc == 0)
		rc = hub_renew(t->hub, secret, t->authority, t->certificate, e);
	if (rc == 0 && t->tls)
		rc = note_tls_key(t, secret, e);
	sodium_memzero(secret, sizeof secret);
	return rc;
}

bool trust_wants_certificate(struct trust *t, struct buf *request)
{
	uint8_t secret[LINK_SECRET_BYTES];
	struct cert_request r = {.kind = LINK_NODE};
	const struct cert_info info = {.until_s = t->until_s};

	if (!t->tls || cert_days_left(&info) >= RENEW_DAYS)
		return false;
	memcpy(r.name, t->o.conf->name, sizeof r.name);
	bool ok = key_load(t->o.conf->secret, secret, r.key, NULL) == 0 &&
		  cert_tls_key(secret, r.tls_key, NULL) == 0;
	sodium_memzero(secret, sizeof secret);
	if (ok)
		cert_ask_encode(request, &r);
	return ok;
}

void trust_take_certificate(struct trust *t, struct slice pem)
{
	char text[CERT_PEM_MAX];
	struct cert_info info;
	struct err e = {0};

	snprintf(text, sizeof text, "%.*s", (int)pem.n, (const char *)pem.p);
	if (cert_read(text, &info, &e) == 0 && cert_save(t->o.conf->tls.cert, text, &e) == 0)
		log_info("net", "a member renewed the certificate for %lld days",
			 (long long)cert_days_left(&info));
	else
		log_warn("net", "the renewed certificate cannot be used: %s", e.text);
}

static void read_if_changed(struct trust *t, bool always)
{
	struct timespec stamps[FILES];
	uint64_t until_s = t->until_s;
	struct err e = {0};

	stamp(t->o.conf, stamps);
	if (!always && memcmp(stamps, t->stamps, sizeof stamps) == 0)
		return;
	memcpy(t->stamps, stamps, sizeof stamps);
	if (renew(t, &e) == 0)
		log_info("net", "reloaded the key%s", t->tls ? " and certificate" : "");
	else
		log_error("net", "keeping the current key and certificate: %s", e.text);
	if (t->until_s != until_s)
		t->renew_at_ms = 0;
}

/* Renews the certificate in time, or warns. */
static void watch_end(struct trust *t)
{
	static struct log_limit warned;
	int64_t days = cert_days_left(&(struct cert_info){.until_s = t->until_s});
	uint64_t left_out;

	if (days >= RENEW_DAYS || clock_mono_ms() < t->renew_at_ms)
		return;
	t->renew_at_ms = clock_mono_ms() + RETRY_MS;
	if (renew_file(t))
		read_if_changed(t, true);
	else if (days < CERT_WARN_DAYS && log_allowed_every(&warned, WARN_MS, &left_out))
		log_warn("net",
			 "the certificate %s expires in %lld days, and connections will then fail: "
			 "drover cert renew %s",
			 t->o.conf->tls.cert, (long long)days, t->o.conf->name);
}

void trust_look(struct trust *t, bool now)
{
	pthread_mutex_lock(&t->lock);
	/* Read the plan before ca.crt, so a node that reports a plan also trusts its authority. */
	bool replanned = regain_look(t->regain);
	/* Read first, so that a certificate that has just arrived is not replaced. */
	read_if_changed(t, now);
	if (t->tls)
		watch_end(t);
	if (t->former.until_s)
		renew_former(t);
	uint64_t members = member_list_version(t->o.members);
	bool changed = members != t->member_list_version;
	t->member_list_version = members;
	pthread_mutex_unlock(&t->lock);
	if (replanned)
		hub_judge_all(t->hub);
	else if (changed)
		hub_judge_again(t->hub);
}

struct regain *trust_regain(struct trust *t)
{
	return t ? t->regain : NULL;
}

json_t *trust_json(struct trust *t)
{
	if (!t || !t->tls)
		return json_pack("{s:b,s:n,s:n,s:n,s:n,s:n,s:b,s:I}", "tls", 0, "days_left",
				 "until_s", "tls_key", "authority_days_left", "authority_until_s",
				 "overlap", 0, "regain",
				 (json_int_t)(t ? regain_seen(t->regain) : 0));
	pthread_mutex_lock(&t->lock);
	struct cert_info info = {.until_s = t->until_s};
	const struct cert_info authority = {.until_s = t->authority_until_s};
	json_t *o = json_pack("{s:b,s:I,s:I,s:s,s:I,s:I,s:b,s:I}", "tls", 1, "days_left",
			      (json_int_t)cert_days_left(&info), "until_s",
			      (json_int_t)info.until_s, "tls_key", t->tls_key,
			      "authority_days_left", (json_int_t)cert_days_left(&authority),
			      "authority_until_s", (json_int_t)authority.until_s, "overlap",
			      t->former.until_s != 0, "regain", (json_int_t)regain_seen(t->regain));
	pthread_mutex_unlock(&t->lock);
	return o;
}

/* --- certificates for others --- */

/* Everybody may have a certificate for their own key, admins for any; a joining node for the name
 * that its token was used for. */
static bool may_have(const struct trust *t, const struct link_identity *who,
		     const struct cert_request *r)
{
	struct token_row token;
	struct member_row row;

	if (who->role == LINK_ROLE_ADMIN)
		return true;
	if (who->role != LINK_ROLE_JOIN)
		return who->kind == r->kind && strcmp(who->name, r->name) == 0 &&
		       memcmp(who->key, r->key, LINK_KEY_BYTES) == 0;
	return r->kind == LINK_NODE && member_list_token(t->o.members, who->key, &token) &&
	       token.name[0] && strcasecmp(token.name, r->name) == 0 &&
	       member_list_find_name(t->o.members, token.name, &row) &&
	       memcmp(row.key, r->key, LINK_KEY_BYTES) == 0;
}

int trust_issue(struct trust *t, const struct link_identity *who, struct slice request,
		char *ret_pem, struct err *e)
{
	uint8_t authority[LINK_SECRET_BYTES], key[LINK_KEY_BYTES];
	struct member_row row;
	struct cert_request r;
	char names[CERT_NAMES_MAX];
	int rc = cert_ask_decode(&r, request, e);

	/* Check this first: a joining node uses the error to find a member that can sign
	 * (join.c). */
	if (rc == 0 && key_load(t->o.conf->tls.ca_key, authority, key, e) != 0)
		rc = err_set(e, ERR_NOT_FOUND, "%s does not have the CA key", t->o.conf->name);
	if (rc == 0 && !may_have(t, who, &r))
		rc = err_set(e, ERR_AUTH, "'%s' may not request a certificate for '%s'", who->name,
			     r.name);
	if (rc == 0) {
		r.for_s = CERT_S;
		say_hosts(t, &r, &row);
		inherit_names(t, &r, names);
		rc = cert_issue(t->o.conf->cluster_id, authority, &r, ret_pem, e);
	}
	sodium_memzero(authority, sizeof authority);
	if (rc == 0)
		log_info("net", "issued a certificate for '%s', requested by '%s'", r.name,
			 who->name);
	return rc;
}

/* Certificates are verified when they are about to be used; until then the old one is in use. */
int trust_replace(struct trust *t, struct slice pem, struct err *e)
{
	const struct agent_conf *conf = t->o.conf;
	uint8_t secret[LINK_SECRET_BYTES], key[LINK_KEY_BYTES];
	struct cert_info info = {0};

	if (pem.n == 0 || pem.n > CERT_RENEWALS_BYTES_MAX || !t->tls)
		return err_set(e, ERR_INVALID, "no certificate given, or TLS is off on this node");
	char *text = strndup((const char *)pem.p, pem.n);
	if (!text)
		return err_set(e, ERR_NOMEM, "no memory for certificates");
	int rc = key_load(conf->secret, secret, key, e);
	sodium_memzero(secret, sizeof secret);
	if (rc == 0)
		rc = cert_read(text, &info, e);
	if (rc == 0 && memcmp(info.key, key, sizeof key) != 0)
		rc = err_set(e, ERR_INVALID, "the certificate does not match the key of %s",
			     conf->name);
	if (rc == 0)
		rc = pem.n < CERT_PEM_MAX ? cert_save(conf->tls.cert, text, e)
					  : cert_renewals_save(conf->tls.cert, text, e);
	free(text);
	return rc;
}
