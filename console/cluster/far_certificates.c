#include "console/cluster/far_certificates.h"

#include "common/tls/cert_renewal.h"
#include "common/clock.h"
#include "console/cluster/make_node.h"
#include "console/cluster/members.h"
#include "console/cluster/control/ssh.h"

#include <errno.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define ASK_MS 2000
#define RENEWALS_FILE "node.crt" CERT_RENEWALS_SUFFIX

/* Texts are empty for files that are missing. */
struct cert_files {
	char ca[CERT_CHAIN_MAX], cert[CERT_CHAIN_MAX];
};

struct cert_job {
	const struct cluster_conf *conf;
	const struct conf_node *node;
	struct agent_conf agent; /* nodeN/agent.ini */
	bool has_key;		 /* nodeN exists; the request is for its key */
	struct cert_files local, host;
	char last_renewal[CERT_CHAIN_MAX]; /* on the host */
	struct make_hosts hosts;
	struct cert_request request;
	bool can_sign;
	uint8_t authority[LINK_SECRET_BYTES];
	/* What the host is to have. */
	const char *ca, *cert;
	char fresh[CERT_PEM_MAX];
	struct buf renewals; /* empty: keep the renewals that the host has */
};

/* Orders two versions of ca.crt. A change of authority first adds the new certificate, then
 * removes the old one. */
static bool is_newer_ca(const char *a, const char *b)
{
	struct cert_bundle x = cert_bundle_read(a), y = cert_bundle_read(b);

	return x.newest_from_s != y.newest_from_s ? x.newest_from_s > y.newest_from_s : x.n < y.n;
}

static void load_or_empty(const char *path, char *ret_pem)
{
	if (cert_load(path, ret_pem, NULL))
		ret_pem[0] = 0;
}

static void read_local(struct cert_job *j)
{
	char path[CONF_PATH_MAX + 32], ca[CERT_CHAIN_MAX];
	uint8_t secret[LINK_SECRET_BYTES], key[LINK_KEY_BYTES];

	j->can_sign = key_load(j->conf->tls.ca_key, j->authority, key, NULL) == 0;
	load_or_empty(j->conf->tls.ca, j->local.ca);
	snprintf(path, sizeof path, "%.1000s/node%u/" CONTROL_INI_FILE, j->conf->dir, j->node->id);
	bool has_dir = agent_conf_load(path, &j->agent, NULL) == 0;
	make_node_request(j->node, has_dir ? &j->agent : NULL, &j->hosts, &j->request);
	j->request.names = j->conf->tls.names;
	if (!has_dir)
		return;
	j->has_key = key_load(j->agent.secret, secret, j->request.key, NULL) == 0 &&
		     cert_tls_key(secret, j->request.tls_key, NULL) == 0;
	explicit_bzero(secret, sizeof secret);
	load_or_empty(j->agent.tls.cert, j->local.cert);
	load_or_empty(j->agent.tls.ca, ca);
	if (!is_newer_ca(j->local.ca, ca))
		memcpy(j->local.ca, ca, sizeof ca);
}

static int job_new(struct cert_job **ret_job, const struct cluster_conf *conf,
		   const struct conf_node *node, struct err *e)
{
	struct cert_job *j = calloc(1, sizeof *j);

	*ret_job = j;
	if (!j)
		return err_set(e, ERR_NOMEM, "no memory for certificates");
	j->conf = conf;
	j->node = node;
	j->ca = j->local.ca;
	buf_init(&j->renewals, CERT_RENEWALS_BYTES_MAX);
	read_local(j);
	return 0;
}

static void job_free(struct cert_job *j)
{
	if (!j)
		return;
	explicit_bzero(j->authority, sizeof j->authority);
	buf_done(&j->renewals);
	free(j);
}

/* --- signing --- */

static struct cert_demand demand_of(const struct cert_job *j)
{
	return (struct cert_demand){.authorities = j->ca,
				    .key = j->request.key,
				    .hosts = j->request.hosts,
				    .names = j->request.names,
				    .at_s = clock_wall_us() / 1000000};
}

static int sign_certificate(struct cert_job *j, uint64_t for_s, struct err *e)
{
	if (!j->can_sign)
		return err_set(e, ERR_REFUSED, "cannot read the CA key %s", j->conf->tls.ca_key);
	j->request.for_s = for_s;
	int rc = cert_issue(j->conf->id, j->authority, &j->request, j->fresh, e);
	const struct cert_demand d = demand_of(j);
	if (rc == 0 && !cert_meets(j->fresh, &d))
		rc = err_set(
			e, ERR_REFUSED,
			"%s trusts a CA other than that of %s; copy the current ca.key and ca.crt "
			"to this machine",
			j->node->name, j->conf->tls.ca_key);
	return rc;
}

static int sign_renewals(struct cert_job *j, struct err *e)
{
	return cert_renewals_issue(j->conf->id, j->authority, j->ca, &j->request, &j->renewals, e);
}

/* Signs a certificate and its renewals. A short-lived one gets no renewals, which would extend it
 * by years. */
static int sign_all(struct cert_job *j, uint64_t for_s, struct err *e)
{
	int rc = sign_certificate(j, for_s, e);

	j->cert = j->fresh;
	return rc || for_s < CERT_S ? rc : sign_renewals(j, e);
}

static int save_local(const struct cert_job *j, struct err *e)
{
	int rc = cert_save(j->agent.tls.ca, j->ca, e);

	if (rc == 0 && j->cert == j->fresh)
		rc = cert_save(j->agent.tls.cert, j->fresh, e);
	return rc;
}

int far_certificates_stage(const struct cluster_conf *conf, const struct conf_node *node,
			   uint64_t for_s, struct err *e)
{
	struct cert_job *j;
	int rc = job_new(&j, conf, node, e);

	if (rc == 0 && !(j->has_key && memcmp(j->request.key, node->key, LINK_KEY_BYTES) == 0))
		rc = err_set(e, ERR_NOT_FOUND, "the key of %s is not on this machine", node->name);
	if (rc == 0)
		rc = sign_all(j, for_s, e);
	if (rc == 0)
		rc = save_local(j, e);
	if (rc == 0 && j->renewals.len)
		rc = cert_renewals_save(j->agent.tls.cert, buf_str(&j->renewals), e);
	job_free(j);
	return rc;
}

/* --- over ssh --- */

/* Copies the text up to the next '%', and moves *at past it. */
static void take_part(const char **at, char *ret_text)
{
	size_t n = strcspn(*at, "%");

	snprintf(ret_text, CERT_CHAIN_MAX, "%.*s", (int)n, *at);
	*at += n + ((*at)[n] == '%');
}

static int read_host(struct cert_job *j, struct err *e)
{
	static const char script[] =
		"for f in ca.crt node.crt; do [ ! -e $f ] || cat $f || exit 1; printf %%; done\n"
		"[ ! -e " RENEWALS_FILE " ] || sed -n '/BEGIN/h; /BEGIN/!H; ${x;p;}' " RENEWALS_FILE
		"\n";
	struct buf said;

	buf_init(&said, 4 * CERT_CHAIN_MAX);
	int rc = ssh_run(j->node, script, &said, e);
	if (rc == 0) {
		const char *at = buf_str(&said);
		take_part(&at, j->host.ca);
		take_part(&at, j->host.cert);
		take_part(&at, j->last_renewal);
	}
	buf_done(&said);
	return rc;
}

/* Finds the keys to certify. A node that joined by itself, or whose key was changed on its host,
 * has them in its certificate only. */
static int identify(struct cert_job *j, struct err *e)
{
	const struct conf_node *node = j->node;
	struct cert_info shown;

	if (cert_read(j->host.cert, &shown, NULL)) {
		if (j->has_key && memcmp(j->request.key, node->key, LINK_KEY_BYTES) == 0)
			return 0;
		return err_set(e, ERR_REFUSED,
			       "%s has no node.crt in %s, and its key is not on this machine",
			       node->name, node->dir);
	}
	if (j->has_key && memcmp(shown.key, j->request.key, LINK_KEY_BYTES) == 0)
		return 0;
	if (shown.kind != LINK_NODE || memcmp(shown.key, node->key, LINK_KEY_BYTES) != 0)
		return err_set(e, ERR_REFUSED,
			       "the certificate in %s on the host of %s does not match the key in "
			       "cluster.ini; 'drover member list -o json' shows the current key",
			       node->dir, node->name);
	j->has_key = false;
	memcpy(j->request.key, shown.key, LINK_KEY_BYTES);
	return cert_read_tls_key(j->host.cert, j->request.tls_key, e);
}

/* Chooses between the host's certificate and the local one, without signing. */
static const char *best_certificate(const struct cert_job *j)
{
	struct cert_bundle host = cert_bundle_read(j->host.cert);
	struct cert_bundle local = cert_bundle_read(j->local.cert);
	struct cert_demand d = demand_of(j);

	d.hosts = NULL;
	d.names = NULL;
	d.at_s = 0;
	if (!cert_meets(j->host.cert, &d))
		return !host.n || cert_meets(j->local.cert, &d) ? j->local.cert : j->host.cert;
	bool newer =
		local.newest_from_s >= host.newest_from_s && local.last_until_s > host.last_until_s;
	return newer && cert_meets(j->local.cert, &d) ? j->local.cert : j->host.cert;
}

/* Signs what the host needs, if this machine can. */
static int sign_missing(struct cert_job *j, struct err *e)
{
	struct cert_demand d = demand_of(j);

	j->cert = best_certificate(j);
	uint64_t until_s = cert_bundle_read(j->cert).last_until_s;
	if (sign_certificate(j, until_s > d.at_s + CERT_S ? until_s - d.at_s : CERT_S, NULL))
		return 0;
	if (!cert_meets(j->cert, &d))
		j->cert = j->fresh;
	d.at_s = cert_bundle_read(j->ca).last_until_s;
	return cert_meets(j->last_renewal, &d) ? 0 : sign_renewals(j, e);
}

/* The renewals are too long to be part of a script. */
static int put(const struct conf_node *node, const char *name, const char *text, struct err *e)
{
	int fd = memfd_create(name, MFD_CLOEXEC);
	size_t n = strlen(text);
	bool changed;
	int rc;

	if (fd < 0 || write(fd, text, n) != (ssize_t)n)
		rc = err_sys(e, ERR_IO, errno, "cannot prepare %s", name);
	else if (n < CERT_CHAIN_MAX)
		rc = ssh_put_text(node, fd, name, 0644, false, &changed, e);
	else
		rc = ssh_put(node, fd, name, 0644, "sync $f 2>/dev/null; exit 0\n", e);
	if (fd >= 0)
		close(fd);
	return rc;
}

/* The renewals go before the certificate: an agent that gets a short one renews it at once. */
static int install(struct cert_job *j, struct err *e)
{
	int rc = j->has_key ? save_local(j, e) : 0;

	if (rc == 0 && j->ca != j->host.ca)
		rc = put(j->node, "ca.crt", j->ca, e);
	if (rc == 0 && j->renewals.len)
		rc = put(j->node, RENEWALS_FILE, buf_str(&j->renewals), e);
	if (rc == 0 && j->cert != j->host.cert)
		rc = put(j->node, "node.crt", j->cert, e);
	return rc;
}

/* The host's ca.crt counts only if it belongs to this node: another may have left it there. */
static const char *best_ca(const struct cert_job *j)
{
	const struct cert_demand d = {.authorities = j->host.ca, .key = j->request.key};

	if (strcmp(j->local.ca, j->host.ca) == 0)
		return j->host.ca;
	return cert_meets(j->host.cert, &d) && !is_newer_ca(j->local.ca, j->host.ca) ? j->host.ca
										     : j->local.ca;
}

static int update(struct cert_job *j, const struct far_update *u, bool *ret_changed, struct err *e)
{
	int rc = read_host(j, e);

	if (rc || (u->purpose == FAR_UPGRADE && !j->host.cert[0]))
		return rc;
	if (u->purpose != FAR_DEPLOY)
		rc = identify(j, e);
	if (rc)
		return rc;
	j->ca = best_ca(j);
	rc = u->purpose == FAR_RENEW ? sign_all(j, u->for_s, e) : sign_missing(j, e);
	if (rc == 0 && !(j->ca[0] && j->cert[0]))
		rc = err_set(e, ERR_CONFIG, "%s has no certificate: drover cert issue %s",
			     j->node->name, j->node->name);
	*ret_changed = j->ca != j->host.ca || j->cert != j->host.cert || j->renewals.len;
	return rc || u->dry_run || !*ret_changed ? rc : install(j, e);
}

int far_certificates_update(const struct cluster_conf *conf, const struct conf_node *node,
			    const struct far_update *u, bool *ret_changed, struct err *e)
{
	struct cert_job *j;
	int rc = job_new(&j, conf, node, e);

	*ret_changed = false;
	if (rc == 0)
		rc = update(j, u, ret_changed, e);
	job_free(j);
	return rc;
}

int far_certificates_offer(const struct cluster_conf *conf, const struct conf_node *node,
			   const char *key_path, struct err *e)
{
	uint8_t secret[LINK_SECRET_BYTES];
	struct cert_job *j;
	int rc = job_new(&j, conf, node, e);

	if (rc == 0)
		rc = read_host(j, e);
	if (rc == 0)
		rc = key_load(key_path, secret, j->request.key, e);
	if (rc == 0)
		rc = cert_tls_key(secret, j->request.tls_key, e);
	explicit_bzero(secret, sizeof secret);
	if (rc == 0) {
		j->ca = j->host.ca;
		rc = sign_all(j, CERT_S, e);
	}
	if (rc == 0 && j->renewals.len)
		rc = put(node, RENEWALS_FILE ".next", buf_str(&j->renewals), e);
	if (rc == 0)
		rc = put(node, "node.crt.next", j->fresh, e);
	job_free(j);
	return rc;
}

/* --- by way of the agent --- */

static int ask_tls_key(struct cli *cli, struct cert_job *j, struct err *e)
{
	uint8_t *key = j->request.tls_key;
	char why[1][160];
	json_t *status = NULL;
	size_t got = 0;
	int rc = cluster_ask_nodes(cli, &j->node, 1, ASK_MS, &status, why, e);

	if (rc)
		return rc;
	const char *hex = json_field_text(json_object_get(status, "certificate"), "tls_key");
	if (!status)
		rc = err_set(e, ERR_UNREACHABLE, "%s is not responding: %s", j->node->name, why[0]);
	else if (sodium_hex2bin(key, CERT_TLS_KEY_BYTES, hex, strlen(hex), NULL, &got, NULL) ||
		 got != CERT_TLS_KEY_BYTES)
		rc = err_set(e, ERR_REFUSED, "%s does not use TLS (drover-security(7))",
			     j->node->name);
	json_decref(status);
	j->has_key &= memcmp(j->request.key, j->node->key, LINK_KEY_BYTES) == 0;
	memcpy(j->request.key, j->node->key, LINK_KEY_BYTES);
	return rc;
}

static int send_text(struct cli *cli, const struct cert_job *j, struct slice pem, struct err *e)
{
	struct buf answer;

	buf_init(&answer, 4096);
	int rc = client_rpc(cli->client, j->node->id, RPC_CERT_SET, pem, ASK_MS, &answer, e);
	buf_done(&answer);
	return rc;
}

/* An agent before 0.3.0 rejects renewals because of their size, but would mistake a short series
 * for its certificate. There is little to renew in that case. */
static int send_renewals(struct cli *cli, struct cert_job *j, struct err *e)
{
	if (j->renewals.len < CERT_PEM_MAX)
		return 0;
	int rc = send_text(cli, j, buf_slice(&j->renewals), e);
	if (rc != ERR_INVALID)
		return rc;
	fprintf(stderr,
		"drover %s: the agent of %s is too old to renew its own certificate; repeat this "
		"command after upgrading it\n",
		cli->command->name, j->node->name);
	return 0;
}

int far_certificates_send(struct cli *cli, const struct conf_node *node, uint64_t for_s,
			  struct err *e)
{
	struct cert_job *j;
	int rc = job_new(&j, cli->conf, node, e);

	if (rc == 0)
		rc = ask_tls_key(cli, j, e);
	if (rc == 0)
		rc = sign_all(j, for_s, e);
	if (rc == 0 && j->has_key)
		rc = save_local(j, e);
	if (rc == 0)
		rc = send_renewals(cli, j, e);
	if (rc == 0)
		rc = send_text(cli, j, slice_str(j->fresh), e);
	job_free(j);
	return rc;
}
