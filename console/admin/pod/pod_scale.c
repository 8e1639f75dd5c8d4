#include "console/admin/pod/pod_scale.h"

#include "common/file.h"
#include "common/libcurl.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#define RESPONSE_MS 10000L
#define RESPONSE_BYTES_MAX (1u << 20)
#define TOKEN_MAX 16384

/* The token is renewed while the Pod runs, so it is read each time. */
static int authorize(void **ret_headers, struct err *e)
{
	static const char begin[] = "Authorization: Bearer ";
	char header[sizeof begin + TOKEN_MAX];
	size_t n = strlen(begin);

	memcpy(header, begin, n);
	file_read_text(POD_ACCOUNT "/token", header + n, sizeof header - n);
	header[strcspn(header, "\r\n")] = 0;
	*ret_headers = header[strlen(begin)] ? curl.slist_append(NULL, header) : NULL;
	explicit_bzero(header, sizeof header);
	return *ret_headers ? 0
			    : err_set(e, ERR_AUTH,
				      "cannot read %s/token: the Pod needs its service account",
				      POD_ACCOUNT);
}

static size_t append_response(char *p, size_t size, size_t n, void *body)
{
	buf_append(body, p, size * n);
	return buf_ok(body) ? size * n : 0;
}

static int get(const char *url, void *headers, struct buf *body, struct err *e)
{
	char why[CURL_ERROR_SIZE] = "";
	void *easy = curl.easy_init();
	long status = 0;

	if (!easy)
		return err_set(e, ERR_NOMEM, "no memory for the request to Kubernetes");
	curl.easy_setopt(easy, OPT_URL, url);
	curl.easy_setopt(easy, OPT_HTTPHEADER, headers);
	curl.easy_setopt(easy, OPT_CAINFO, POD_ACCOUNT "/ca.crt");
	curl.easy_setopt(easy, OPT_CAPATH, NULL);
	curl.easy_setopt(easy, OPT_PROXY, "");
	curl.easy_setopt(easy, OPT_NOSIGNAL, 1L);
	curl.easy_setopt(easy, OPT_TIMEOUT_MS, RESPONSE_MS);
	curl.easy_setopt(easy, OPT_ERRORBUFFER, why);
	curl.easy_setopt(easy, OPT_WRITEFUNCTION, append_response);
	curl.easy_setopt(easy, OPT_WRITEDATA, body);
	int failed = curl.easy_perform(easy);
	curl.easy_getinfo(easy, INFO_RESPONSE_CODE, &status);
	curl.easy_cleanup(easy);
	if (failed)
		return err_set(e, ERR_UNREACHABLE, "%s: %s", url,
			       why[0] ? why : curl.easy_strerror(failed));
	if (status != 200)
		return err_set(e, status == 404 ? ERR_NOT_FOUND : ERR_REFUSED,
			       "%s: Kubernetes returned status %ld", url, status);
	return 0;
}

static int read_replicas(struct buf *body, const char *url, unsigned *ret_replicas, struct err *e)
{
	json_t *root = json_loadb(buf_str(body), body->len, 0, NULL);
	/* Kubernetes omits "replicas" if it is 0. */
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
	void *headers = NULL;
	struct buf body;

	/* Not ERR_NOT_FOUND, which would mean that the StatefulSet is gone. */
	if (libcurl_load(e))
		return e->code = ERR_UNSUPPORTED;
	buf_init(&body, RESPONSE_BYTES_MAX);
	int rc = authorize(&headers, e);
	if (rc == 0)
		rc = get(url, headers, &body, e);
	if (rc == 0)
		rc = read_replicas(&body, url, ret_replicas, e);
	curl.slist_free_all(headers);
	buf_done(&body);
	return rc;
}

int pod_scale(const struct pod *p, unsigned *ret_replicas, struct err *e)
{
	const char *host = getenv("KUBERNETES_SERVICE_HOST");
	const char *port = getenv("KUBERNETES_SERVICE_PORT");
	char url[512];

	if (!host || !port || !p->namespace[0])
		return err_set(e, ERR_INVALID,
			       "not running in a Kubernetes Pod with a service account");
	bool v6 = strchr(host, ':') != NULL;
	snprintf(url, sizeof url,
		 "https://%s%.64s%s:%.8s/apis/apps/v1/namespaces/%s/statefulsets/%s/scale",
		 v6 ? "[" : "", host, v6 ? "]" : "", port, p->namespace, p->set);
	return ask(url, ret_replicas, e);
}
