#include "console/proxy/credentials.h"

#include "common/clock.h"
#include "common/tls/cert_renewal.h"

#include <pthread.h>
#include <stdlib.h>
#include <sys/stat.h>

#define RENEW_DAYS (CERT_WARN_DAYS + 1)
#define RETRY_MS 10000
#define WARN_MS 3600000
#define FRAME_BYTES_MAX (2u << 20)

struct credential_files {
	uint8_t secret[LINK_SECRET_BYTES], key[LINK_KEY_BYTES];
	char authority[CERT_CHAIN_MAX], certificate[CERT_CHAIN_MAX];
	struct cert_info info;
};

struct credentials {
	const struct cluster_conf *conf;
	struct hub *hub;
	bool tls;
	struct timespec stamps[4];
	uint64_t retry_ms; /* when the files are read even if they have not changed */
	_Atomic uint64_t until_s;
	pthread_mutex_t lock; /* for the rest */
	struct former_issuer issuer;
	uint8_t secret[LINK_SECRET_BYTES];
};

static bool files_changed(struct credentials *c)
{
	char renewals[CONF_PATH_MAX + sizeof CERT_RENEWALS_SUFFIX];
	const char *const paths[] = {c->conf->user_key, c->conf->tls.cert, c->conf->tls.ca,
				     renewals};
	bool changed = false;
	struct stat st;

	snprintf(renewals, sizeof renewals, "%s" CERT_RENEWALS_SUFFIX, c->conf->tls.cert);
	for (size_t i = 0; i < sizeof paths / sizeof *paths; i++) {
		struct timespec now = stat(paths[i], &st) == 0 ? st.st_ctim : (struct timespec){0};
		changed |= memcmp(&now, &c->stamps[i], sizeof now) != 0;
		c->stamps[i] = now;
	}
	return changed;
}

static int read_files(const struct credentials *c, struct credential_files *f, struct err *e)
{
	int rc = key_load(c->conf->user_key, f->secret, f->key, e);

	if (rc || !c->tls)
		return rc;
	rc = cert_load(c->conf->tls.ca, f->authority, e);
	if (rc == 0)
		rc = cert_load(c->conf->tls.cert, f->certificate, e);
	return rc ? rc : cert_read(f->certificate, &f->info, e);
}

static int issue(const struct cluster_conf *conf, const struct credential_files *f, char *ret_pem)
{
	struct cert_request r = {.kind = LINK_USER, .for_s = CERT_S};
	uint8_t authority[LINK_SECRET_BYTES], key[LINK_KEY_BYTES];
	int rc = key_load(conf->tls.ca_key, authority, key, NULL);

	memcpy(r.name, conf->user, sizeof r.name);
	memcpy(r.key, f->key, sizeof r.key);
	if (rc == 0)
		rc = cert_tls_key(f->secret, r.tls_key, NULL);
	if (rc == 0)
		rc = cert_issue(conf->id, authority, &r, ret_pem, NULL);
	explicit_bzero(authority, sizeof authority);
	return rc;
}

/* Replaces the certificate in *f, or warns. Its file may be read-only, as in Kubernetes. */
static void renew(const struct cluster_conf *conf, struct credential_files *f)
{
	static struct log_limit warned;
	const struct cert_demand d = {.authorities = f->authority,
				      .key = f->key,
				      .at_s = clock_wall_us() / 1000000,
				      .user = true};
	char pem[CERT_PEM_MAX];
	uint64_t left_out;
	struct err e;

	if ((issue(conf, f, pem) || !cert_meets(pem, &d)) &&
	    cert_renewals_pick(conf->tls.cert, &d, f->info.until_s, pem, &e)) {
		if (log_allowed_every(&warned, WARN_MS, &left_out))
			log_warn("proxy",
				 "the certificate has %lld days left and cannot be renewed here "
				 "(%s); run 'drover cert renew %s'",
				 (long long)cert_days_left(&f->info), e.text, conf->user);
		return;
	}
	memcpy(f->certificate, pem, sizeof pem);
	f->info.until_s = cert_until_s(pem);
	if (cert_save(conf->tls.cert, pem, &e))
		log_info("proxy", "renewed the certificate, but only in memory: %s", e.text);
	else
		log_info("proxy", "renewed the certificate");
}

static bool trust_nobody(void *ctx, struct link_identity *claimed, enum link_purpose purpose)
{
	(void)ctx, (void)claimed, (void)purpose;
	return false;
}

static int use(struct credentials *c, const struct credential_files *f, struct err *e)
{
	struct hub_options o = {.cluster_id = c->conf->id,
				.self.kind = LINK_USER,
				.authority = c->tls ? f->authority : NULL,
				.certificate = c->tls ? f->certificate : NULL,
				.trust = trust_nobody,
				.frame_bytes_max = FRAME_BYTES_MAX};

	if (c->hub)
		return hub_renew(c->hub, f->secret, o.authority, o.certificate, e);
	memcpy(o.self.name, c->conf->user, sizeof o.self.name);
	memcpy(o.self.key, f->key, sizeof o.self.key);
	memcpy(o.secret, f->secret, sizeof o.secret);
	int rc = hub_new(&c->hub, &o, e);
	explicit_bzero(o.secret, sizeof o.secret);
	return rc;
}

static bool is_due(uint64_t until_s)
{
	return until_s && cert_days_left(&(struct cert_info){.until_s = until_s}) < RENEW_DAYS;
}

static int load(struct credentials *c, struct err *e)
{
	struct credential_files f = {0};
	int rc = read_files(c, &f, e);

	c->retry_ms = clock_mono_ms() + RETRY_MS;
	if (rc == 0 && is_due(f.info.until_s))
		renew(c->conf, &f);
	if (rc == 0)
		rc = use(c, &f, e);
	if (rc == 0) {
		c->until_s = f.info.until_s;
		pthread_mutex_lock(&c->lock);
		c->issuer = former_issuer_of(f.certificate);
		memcpy(c->secret, f.secret, sizeof c->secret);
		pthread_mutex_unlock(&c->lock);
	}
	explicit_bzero(f.secret, sizeof f.secret);
	return rc;
}

int credentials_open(struct credentials **ret_credentials, const struct cluster_conf *conf,
		     struct err *e)
{
	struct credentials *c = calloc(1, sizeof *c);

	if (!c)
		return err_set(e, ERR_NOMEM, "no memory for the proxy's key");
	c->conf = conf;
	c->tls = conf_tls_on(&conf->tls);
	pthread_mutex_init(&c->lock, NULL);
	files_changed(c);
	if (load(c, e)) {
		free(c);
		return err_wrap(e, "user %s", conf->user);
	}
	*ret_credentials = c;
	return 0;
}

void credentials_refresh(struct credentials *c)
{
	const char *what = c->tls ? "key and certificate" : "key";
	bool changed = files_changed(c);
	struct err e;

	if (!changed && !(is_due(c->until_s) && clock_mono_ms() >= c->retry_ms))
		return;
	if (load(c, &e))
		log_warn("proxy", "keeping the current %s: %s", what, e.text);
	else if (changed)
		log_info("proxy", "reloaded the %s", what);
}

struct hub *credentials_hub(const struct credentials *c)
{
	return c->hub;
}

void credentials_secret(struct credentials *c, uint8_t *ret_secret)
{
	pthread_mutex_lock(&c->lock);
	memcpy(ret_secret, c->secret, sizeof c->secret);
	pthread_mutex_unlock(&c->lock);
}

struct former_issuer credentials_issuer(struct credentials *c)
{
	pthread_mutex_lock(&c->lock);
	struct former_issuer issuer = c->issuer;
	pthread_mutex_unlock(&c->lock);
	return issuer;
}

uint64_t credentials_until_s(const struct credentials *c)
{
	return c->until_s;
}
