#include "console/kubernetes/pod_scale.h"

#include <jansson.h>
#include <nng/nng.h>
#include <nng/supplemental/http/http.h>
#include <nng/supplemental/tls/tls.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#define ANSWER_MS 10000
#define TOKEN_MAX 16384
/* The server's certificate has its address too, but mbedTLS compares names only. */
#define SERVER_NAME "kubernetes.default.svc"

struct question {
	nng_url *url;
	nng_http_client *client;
	nng_tls_config *tls;
	nng_http_req *request;
	nng_http_res *answer;
	nng_aio *aio;
};

static int prepare(struct question *q, const char *url)
{
	int rv = nng_url_parse(&q->url, url);

	if (rv == 0)
		rv = nng_http_client_alloc(&q->client, q->url);
	if (rv == 0)
		rv = nng_tls_config_alloc(&q->tls, NNG_TLS_MODE_CLIENT);
	if (rv == 0)
		rv = nng_tls_config_ca_file(q->tls, POD_ACCOUNT "/ca.crt");
	if (rv == 0)
		rv = nng_tls_config_server_name(q->tls, SERVER_NAME);
	if (rv == 0)
		rv = nng_tls_config_auth_mode(q->tls, NNG_TLS_AUTH_MODE_REQUIRED);
	if (rv == 0)
		rv = nng_http_client_set_tls(q->client, q->tls);
	if (rv == 0)
		rv = nng_http_req_alloc(&q->request, q->url);
	if (rv == 0)
		rv = nng_http_res_alloc(&q->answer);
	return rv ? rv : nng_aio_alloc(&q->aio, NULL, NULL);
}

static void done(struct question *q)
{
	if (q->aio)
		nng_aio_free(q->aio);
	if (q->answer)
		nng_http_res_free(q->answer);
	if (q->request)
		nng_http_req_free(q->request);
	if (q->client)
		nng_http_client_free(q->client);
	if (q->tls)
		nng_tls_config_free(q->tls);
	if (q->url)
		nng_url_free(q->url);
}

/* The token is renewed while the Pod runs, so it is read each time. */
static int authorize(struct question *q, struct err *e)
{
	static const char begin[] = "Bearer ";
	char header[sizeof begin + TOKEN_MAX];
	FILE *f = fopen(POD_ACCOUNT "/token", "re");
	size_t n = strlen(begin);

	memcpy(header, begin, n);
	if (f) {
		n += fread(header + n, 1, TOKEN_MAX, f);
		fclose(f);
	}
	header[n] = 0;
	header[strcspn(header, "\r\n")] = 0;
	bool known = header[strlen(begin)] != 0;
	if (known && nng_http_req_set_header(q->request, "Authorization", header))
		known = false;
	explicit_bzero(header, sizeof header);
	return known ? 0
		     : err_set(e, ERR_AUTH,
			       "cannot read %s/token: the Pod needs its service account",
			       POD_ACCOUNT);
}

static int read_answer(struct question *q, const char *url, unsigned *ret_replicas, struct err *e)
{
	unsigned status = nng_http_res_get_status(q->answer);
	void *data = NULL;
	size_t n = 0;

	if (status != NNG_HTTP_STATUS_OK)
		return err_set(e, status == NNG_HTTP_STATUS_NOT_FOUND ? ERR_NOT_FOUND : ERR_REFUSED,
			       "%s: Kubernetes returned %u %s", url, status,
			       nng_http_res_get_reason(q->answer));
	nng_http_res_get_data(q->answer, &data, &n);
	json_t *root = json_loadb(data ? data : "", n, 0, NULL);
	/* 0 is left out. */
	const json_t *spec = json_object_get(root, "spec");
	const json_t *replicas = json_object_get(spec, "replicas");
	bool sound = json_is_object(spec) && (!replicas || json_is_integer(replicas));
	if (sound)
		*ret_replicas = (unsigned)json_integer_value(replicas);
	json_decref(root);
	return sound ? 0 : err_set(e, ERR_PROTOCOL, "%s: malformed response", url);
}

static int ask(const char *url, unsigned *ret_replicas, struct err *e)
{
	struct question q = {0};
	int rc = 0, rv = prepare(&q, url);

	if (rv == 0)
		rc = authorize(&q, e);
	if (rv == 0 && rc == 0) {
		nng_aio_set_timeout(q.aio, ANSWER_MS);
		nng_http_client_transact(q.client, q.request, q.answer, q.aio);
		nng_aio_wait(q.aio);
		rv = nng_aio_result(q.aio);
	}
	if (rv)
		rc = err_set(e, ERR_UNREACHABLE, "%s: %s", url, nng_strerror(rv));
	else if (rc == 0)
		rc = read_answer(&q, url, ret_replicas, e);
	done(&q);
	return rc;
}

int pod_scale(const struct pod *p, unsigned *ret_replicas, struct err *e)
{
	const char *host = getenv("KUBERNETES_SERVICE_HOST");
	const char *port = getenv("KUBERNETES_SERVICE_PORT");
	sigset_t all, before;
	char url[512];

	if (!host || !port || !p->namespace[0])
		return err_set(e, ERR_INVALID,
			       "not running in a Kubernetes Pod with a service account");
	bool v6 = strchr(host, ':') != NULL;
	snprintf(url, sizeof url,
		 "https://%s%.64s%s:%.8s/apis/apps/v1/namespaces/%s/statefulsets/%s/scale",
		 v6 ? "[" : "", host, v6 ? "]" : "", port, p->namespace, p->set);
	/* NNG starts its threads now, and they must not take the program's signals (link.h). */
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	int rc = ask(url, ret_replicas, e);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	return rc;
}
