#include "agent/alerts/webhook.h"

#include "common/libcurl.h"
#include "common/version.h"

#include <stdio.h>

#define LINE_BYTES_MAX 4096
#define BODY_BYTES_MAX 65536

static const struct {
	const char *key, *name;
} urls[WEBHOOK_URLS] = {{"url", "webhook"}, {"heartbeat", "heartbeat"}};

static bool is_line(struct slice s)
{
	for (size_t i = 0; i < s.n; i++) {
		if (s.p[i] < ' ' || s.p[i] > '~')
			return false;
	}
	return s.n > 0 && s.n <= LINE_BYTES_MAX;
}

static int check_url(const json_t *target, enum webhook_url which, struct err *e)
{
	struct slice url = slice_str(json_field_text(target, urls[which].key));

	if ((slice_take(&url, "http://") || slice_take(&url, "https://")) && is_line(url) &&
	    !slice_has(url, " ") && !strchr("/?#:", url.p[0]))
		return 0;
	return err_set(e, ERR_INVALID,
		       "the %s URL must be http://HOST/... or https://HOST/..., in up to %d ASCII "
		       "characters without spaces",
		       urls[which].name, LINE_BYTES_MAX);
}

bool webhook_has(const json_t *target, enum webhook_url which)
{
	return json_object_get(target, urls[which].key) != NULL;
}

int webhook_check(const json_t *target, struct err *e)
{
	if (check_url(target, WEBHOOK_ALERTS, e) ||
	    (webhook_has(target, WEBHOOK_HEARTBEAT) && check_url(target, WEBHOOK_HEARTBEAT, e)))
		return e->code;
	if (json_object_get(target, "authorization") &&
	    !is_line(slice_str(json_field_text(target, "authorization"))))
		return err_set(
			e, ERR_INVALID,
			"the authorization must be one line of ASCII, such as 'Bearer TOKEN'");
	if (json_object_get(target, "ca") &&
	    !strstr(json_field_text(target, "ca"), "CERTIFICATE-----"))
		return err_set(e, ERR_INVALID, "the CA file contains no PEM certificate");
	return libcurl_load(e);
}

static size_t discard(const char *data, size_t size, size_t n, void *ctx)
{
	(void)data, (void)ctx;
	return size * n;
}

/* NULL: no memory. */
static void *make_headers(const char *authorization)
{
	char line[LINE_BYTES_MAX + 32];
	void *list = curl.slist_append(NULL, "Content-Type: application/json");

	snprintf(line, sizeof line, "Authorization: %s", authorization);
	if (list && curl.slist_append(list, "User-Agent: drover/" DROVER_VERSION) &&
	    (!authorization[0] || curl.slist_append(list, line)))
		return list;
	curl.slist_free_all(list);
	return NULL;
}

static int perform(void *easy, struct err *e)
{
	long status = 0;

	curl.easy_setopt(easy, OPT_TIMEOUT_MS, (long)WEBHOOK_TIMEOUT_MS);
	curl.easy_setopt(easy, OPT_WRITEFUNCTION, discard);
	int code = curl.easy_perform(easy);
	curl.easy_getinfo(easy, INFO_RESPONSE_CODE, &status);
	if (status / 100 == 2)
		return 0;
	if (status)
		return err_set(e, ERR_IO, "HTTP status %ld%s", status,
			       status / 100 == 3 ? " (redirects are not followed)" : "");
	if (code == CURL_PEER_FAILED_VERIFICATION || code == CURL_BAD_CA_FILE)
		return err_set(e, ERR_IO,
			       "its certificate is not trusted, or is for another name (install "
			       "ca-certificates, or use --ca-file)");
	return err_set(e, ERR_IO, "%s", curl.easy_strerror(code));
}

static int post(const json_t *target, enum webhook_url which, struct buf *body, struct err *e)
{
	struct libcurl_trust trust;

	/* The webhook and heartbeat URLs may need different CAs, so the system's CAs stay
	 * trusted. */
	if (libcurl_load(e) || libcurl_trust_init(&trust, json_field_text(target, "ca"), true, e))
		return e->code;
	/* The heartbeat usually goes to another service, which must not get the credentials. */
	void *headers = make_headers(
		which == WEBHOOK_ALERTS ? json_field_text(target, "authorization") : "");
	void *easy = headers && buf_ok(body) ? curl.easy_init() : NULL;
	int rc = easy ? 0 : err_set(e, ERR_NOMEM, "no memory for a request");
	if (easy) {
		libcurl_configure(easy, &trust);
		curl.easy_setopt(easy, OPT_URL, json_field_text(target, urls[which].key));
		curl.easy_setopt(easy, OPT_HTTPHEADER, headers);
		curl.easy_setopt(easy, OPT_POSTFIELDS, buf_str(body));
		rc = perform(easy, e);
		curl.easy_cleanup(easy);
	}
	curl.slist_free_all(headers);
	libcurl_trust_done(&trust);
	return rc;
}

int webhook_post(const json_t *target, enum webhook_url which, json_t *take_body, struct err *e)
{
	struct buf body;

	buf_init(&body, BODY_BYTES_MAX);
	json_put(&body, take_body);
	json_decref(take_body);
	int rc = post(target, which, &body, e);
	buf_done(&body);
	return rc ? err_wrap(e, "cannot post to the %s URL", urls[which].name) : 0;
}
