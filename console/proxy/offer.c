#include "console/proxy/offer.h"

#include "common/clock.h"
#include "common/log.h"

#include <pthread.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define RETRY_MS 1000
/* Failed reloads before a warning. A few are normal, because the key and the certificate are not
 * replaced at the same moment. */
#define FAILURES_BEFORE_WARNING 3

struct offer {
	const struct conf_proxy *settings;
	struct timespec stamps[2]; /* of the files in use */
	uint64_t retry_ms;
	unsigned failures;
	pthread_mutex_t lock;	/* guards `now` */
	struct tls_server *now; /* NULL: TLS is off */
};

static void stamp(const struct conf_proxy *p, struct timespec ret_stamps[2])
{
	struct stat st;

	ret_stamps[0] = stat(p->tls_cert, &st) == 0 ? st.st_ctim : (struct timespec){0};
	ret_stamps[1] = stat(p->tls_key, &st) == 0 ? st.st_ctim : (struct timespec){0};
}

static int self_sign(struct offer *o, const char *cluster_id, struct err *e)
{
	const char *listen = o->settings->listen;
	struct cert_request r = {.name = "proxy",
				 .hosts = {conf_address_is_on(listen) ? listen : NULL}};
	uint8_t secret[LINK_SECRET_BYTES];

	crypto_sign_keypair(r.key, secret);
	int rc = tls_server_self_sign(&o->now, cluster_id, secret, r, e);
	sodium_memzero(secret, sizeof secret);
	return rc;
}

int offer_open(struct offer **ret_offer, const char *cluster_id, const struct conf_proxy *settings,
	       struct err *e)
{
	struct offer *o = calloc(1, sizeof *o);
	int rc = 0;

	if (!o)
		return err_set(e, ERR_NOMEM, "no memory for TLS");
	o->settings = settings;
	pthread_mutex_init(&o->lock, NULL);
	stamp(settings, o->stamps);
	if (settings->tls_cert[0])
		rc = tls_server_load(&o->now, settings->tls_cert, settings->tls_key, e);
	else if (settings->tls != CONF_TLS_NO)
		rc = self_sign(o, cluster_id, e);
	if (rc) {
		free(o);
		return err_wrap(e, "TLS for clients");
	}
	*ret_offer = o;
	return 0;
}

void offer_refresh(struct offer *o)
{
	const struct conf_proxy *p = o->settings;
	struct timespec stamps[2];
	struct tls_server *next;
	struct err e;

	if (!p->tls_cert[0] || clock_mono_ms() < o->retry_ms)
		return;
	stamp(p, stamps);
	if (memcmp(stamps, o->stamps, sizeof stamps) == 0)
		return;
	if (tls_server_load(&next, p->tls_cert, p->tls_key, &e)) {
		o->retry_ms = clock_mono_ms() + RETRY_MS;
		if (++o->failures == FAILURES_BEFORE_WARNING)
			log_warn("proxy", "keeping the previous certificate for clients: %s",
				 e.text);
		return;
	}
	memcpy(o->stamps, stamps, sizeof stamps);
	o->failures = 0;
	pthread_mutex_lock(&o->lock);
	tls_server_unref(o->now);
	o->now = next;
	pthread_mutex_unlock(&o->lock);
	log_info("proxy", "reloaded the certificate for clients");
}

struct tls_server *offer_take(struct offer *o, enum offer_peer peer, bool needed)
{
	const struct conf_proxy *p = o->settings;
	bool always = p->tls_cert[0] || p->tls == CONF_TLS_YES;

	if (p->tls == CONF_TLS_NO || !(always || (needed && peer != OFFER_UNIX)))
		return NULL;
	pthread_mutex_lock(&o->lock);
	struct tls_server *server = tls_server_ref(o->now);
	pthread_mutex_unlock(&o->lock);
	return server;
}

uint64_t offer_until_s(struct offer *o)
{
	pthread_mutex_lock(&o->lock);
	uint64_t until_s = o->now ? o->now->until_s : 0;
	pthread_mutex_unlock(&o->lock);
	return until_s;
}

bool offer_is_binding(const struct offer *o, enum offer_peer peer)
{
	return peer == OFFER_REMOTE && o->settings->tls_cert[0] && !o->settings->insecure;
}
