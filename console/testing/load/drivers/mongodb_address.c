#include "console/testing/load/drivers/mongodb_address.h"

#include "common/url.h"

#include <stdio.h>
#include <string.h>

static const struct address_form form = {
	.schemes = {"mongodb", "mongodb+srv"},
	.example = "mongodb://127.0.0.1:27017/loadtest",
};

/* The address as the library wants it: with its scheme, the password to use, and a slash. */
static void put_uri(struct buf *b, const struct address *url, const char *password)
{
	size_t hosts_n = strcspn(url->location, "/?");

	buf_printf(b, "%s://", url->scheme);
	url_encode(b, url->user);
	if (url->user[0] && password[0]) {
		buf_put_text(b, ":");
		url_encode(b, password);
	}
	buf_printf(b, "%s%.*s%s%s", url->user[0] ? "@" : "", (int)hosts_n, url->location,
		   url->location[hosts_n] == '?' ? "/" : "", url->location + hosts_n);
}

static bool has_hosts(const char *location)
{
	for (const char *c = location; !strchr(":,/?", *c); c++) {
		c += strcspn(c, ",/?");
		if (*c != ',')
			return true;
	}
	return false;
}

static int parse(struct mongodb_address *a, const struct connect_options *o, void **ret_uri,
		 struct err *e)
{
	struct mongo_error error = {0};
	struct address url;
	struct buf text;
	int rc = address_split(&url, o->address, &form, e);

	if (rc == 0)
		rc = has_hosts(url.location) ? mongo_library_load(e) : address_no_host(&form, e);
	if (rc)
		return rc;
	snprintf(a->place, sizeof(a->place), "%.*s", (int)strcspn(url.location, "/?"),
		 url.location);
	buf_init(&text, 16384);
	put_uri(&text, &url, o->password ? o->password : url.password);
	mongo_warning[0] = 0;
	void *uri = mongo.uri_new_with_error(buf_str(&text), &error);
	buf_done(&text);
	explicit_bzero(url.password, sizeof(url.password));
	if (uri && !mongo_warning[0]) {
		*ret_uri = uri;
		return 0;
	}
	if (uri)
		mongo.uri_destroy(uri);
	return address_rejected(o->address, uri ? mongo_warning : error.text, e);
}

int mongodb_address_open(struct mongodb_address *a, const struct connect_options *o,
			 struct mongo_client **ret_client, struct err *e)
{
	static const char *const timeouts[] = {"connectTimeoutMS", "socketTimeoutMS",
					       "serverSelectionTimeoutMS"};
	struct mongo_error error = {0};
	void *uri = NULL;
	int rc = parse(a, o, &uri, e);

	if (rc)
		return rc;
	for (size_t i = 0; i < sizeof(timeouts) / sizeof(*timeouts); i++) {
		if (mongo.uri_number(uri, timeouts[i], 0) == 0)
			mongo.uri_set_number(uri, timeouts[i], (int32_t)o->timeout_ms);
	}
	const char *database = mongo.uri_database(uri);
	snprintf(a->database, sizeof(a->database), "%s",
		 database && database[0] ? database : "loadtest");
	struct mongo_client *client = mongo.client_new(uri, &error);
	mongo.uri_destroy(uri);
	if (!client)
		return err_set(e, error.domain == MONGO_STREAM ? ERR_UNREACHABLE : ERR_INVALID,
			       "MongoDB at %s: %s", a->place, error.text);
	mongo.client_set_error_api(client, 2);
	mongo.client_set_appname(client, "drover"); /* fails if the address has an appName */
	*ret_client = client;
	return 0;
}
