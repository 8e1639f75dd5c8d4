/* HTTP requests to databases, against a server that does what a test tells it to.
 * Needs: curl */
#include "common/url.h"
#include "console/client/http.h"
#include "console/testing/load/drivers/drover_link.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

/* One connection after the other, until its script ends. */
static struct server {
	int listener;
	char url[64];
	const char *const *answers; /* one for each request; "": closes the connection instead */
	char requests[4][1024];	    /* what came */
	unsigned requests_n;
	pthread_t thread;
} server;

static bool has_all(const char *request)
{
	const char *body = strstr(request, "\r\n\r\n");
	const char *length = strstr(request, "Content-Length: ");

	return body && (!length || strlen(body + 4) >= (size_t)atoi(length + 16));
}

static void *serve(void *arg)
{
	int connection = -1;

	(void)arg;
	for (const char *const *answer = server.answers; *answer; answer++) {
		char *request = server.requests[server.requests_n++];
		size_t n = 0;
		while (!has_all(request)) {
			if (connection < 0)
				connection = accept(server.listener, NULL, NULL);
			ssize_t got =
				read(connection, request + n, sizeof server.requests[0] - 1 - n);
			if (got <= 0) { /* the client has begun another one */
				close(connection);
				connection = -1;
				got = 0;
			}
			n += (size_t)got;
		}
		if ((*answer)[0]) {
			dprintf(connection, "%s", *answer);
		} else {
			close(connection);
			connection = -1;
		}
	}
	if (connection >= 0)
		close(connection);
	return NULL;
}

static void start(const char *const *answers)
{
	struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	socklen_t at_n = sizeof at;

	memset(&server, 0, sizeof server);
	server.answers = answers;
	server.listener = socket(AF_INET, SOCK_STREAM, 0);
	assert_int_equal(bind(server.listener, (struct sockaddr *)&at, sizeof at), 0);
	assert_int_equal(listen(server.listener, 4), 0);
	assert_int_equal(getsockname(server.listener, (struct sockaddr *)&at, &at_n), 0);
	snprintf(server.url, sizeof server.url, "http://127.0.0.1:%u", ntohs(at.sin_port));
	assert_int_equal(pthread_create(&server.thread, NULL, serve, NULL), 0);
}

static void stop(void)
{
	pthread_join(server.thread, NULL);
	close(server.listener);
}

static struct http *connect_as(const char *user, const char *password)
{
	struct http_options o = {server.url, user, password, 5000, NULL};
	struct http *h;

	assert_int_equal(http_open(&h, &o, NULL), 0);
	return h;
}

static void requests_and_answers_arrive_whole(void **state)
{
	static const char *const answers[] = {
		"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n{\"a\":[1]}",
		"HTTP/1.1 404 Not Found\r\nContent-Length: 2\r\n\r\nno",
		NULL,
	};
	struct http_client_request post = {
		"/some/path?a=b", slice_str("{\"b\":\"c\"}"), {"X-Key: seven"}};
	struct http_client_request get = {.path = "/"};
	struct buf body;
	unsigned status = 0;
	uint64_t sent = 0;

	(void)state;
	/* A proxy that the environment names would see the password. */
	setenv("http_proxy", "http://127.0.0.1:9", 1);
	start(answers);
	buf_init(&body, 100);
	struct http *h = connect_as("ann", "s:cret");
	assert_int_equal(http_ask(h, &post, &body, &status, &sent, NULL), 0);
	assert_int_equal(status, 200);
	assert_string_equal(buf_str(&body), "{\"a\":[1]}");
	assert_int_equal(http_ask(h, &get, &body, &status, NULL, NULL), 0);
	assert_int_equal(status, 404);
	assert_string_equal(buf_str(&body), "no");
	http_close(h);
	stop();
	assert_int_equal(sent, strlen(server.requests[0]));
	assert_ptr_equal(strstr(server.requests[0], "POST /some/path?a=b HTTP/1.1\r\n"),
			 server.requests[0]);
	assert_non_null(strstr(server.requests[0], "Authorization: Basic YW5uOnM6Y3JldA==\r\n"));
	assert_non_null(strstr(server.requests[0], "Content-Type: application/json\r\n"));
	assert_non_null(strstr(server.requests[0], "X-Key: seven\r\n"));
	assert_non_null(strstr(server.requests[0], "\r\n\r\n{\"b\":\"c\"}"));
	assert_ptr_equal(strstr(server.requests[1], "GET / HTTP/1.1\r\n"), server.requests[1]);
	buf_done(&body);
}

static void a_request_is_never_sent_twice(void **state)
{
	static const char *const answers[] = {
		"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok",
		"",
		"HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nthird",
		NULL,
	};
	struct http_client_request post = {"/", slice_str("{}"), {0}};
	struct buf body;
	struct err e = {0};
	unsigned status;

	(void)state;
	start(answers);
	buf_init(&body, 100);
	struct http *h = connect_as(NULL, NULL);
	assert_int_equal(http_ask(h, &post, &body, &status, NULL, &e), 0);
	/* The kept connection ends before the answer. */
	assert_int_equal(http_ask(h, &post, &body, &status, NULL, &e), ERR_UNKNOWN_OUTCOME);
	assert_int_equal(http_ask(h, &post, &body, &status, NULL, &e), 0);
	assert_string_equal(buf_str(&body), "third");
	http_close(h);
	stop();
	assert_int_equal(server.requests_n, 3);
	buf_done(&body);
}

static void failures_say_whether_it_was_sent(void **state)
{
	static const char *const answers[] = {
		"HTTP/1.1 200 OK\r\nContent-Length: 12\r\n\r\nmore than 10",
		NULL,
	};
	struct http_client_request post = {"/", slice_str("{}"), {0}};
	struct buf body;
	struct err e = {0};
	unsigned status;

	(void)state;
	start(answers);
	buf_init(&body, 10);
	struct http *h = connect_as(NULL, NULL);
	assert_int_equal(http_ask(h, &post, &body, &status, NULL, &e), ERR_LIMIT);
	stop(); /* nobody listens there any more */
	assert_int_equal(http_ask(h, &post, &body, &status, NULL, &e), ERR_UNREACHABLE);
	assert_non_null(strstr(e.text, server.url));
	http_close(h);
	buf_done(&body);
}

#define RESPONSE(status, rest) "HTTP/1.1 " status " X\r\nContent-Length: " rest
#define HEALTHY RESPONSE("200", "27\r\n\r\n{\"node_id\":1,\"version\":\"1\"}")

/* Returns what the load tester makes of a response to a statement, or else to its first contact. */
static int load_gets(const char *first, const char *second, bool writes)
{
	const char *const answers[] = {first, second, NULL};
	struct drover_link *link;
	struct drover_answer answer;
	struct err e = {0};

	start(answers);
	const struct connect_options o = {.address = server.url, .timeout_ms = 5000};
	int rc = drover_link_open(&link, &o, &e);
	if (rc == 0) {
		const struct drover_statement s = {.text = "S", .writes = writes};
		rc = drover_link_run(link, &s, &answer, NULL, &e);
		drover_link_close(link);
	}
	stop();
	return rc;
}

/* source.h says which errors make it connect again. */
static void load_outlasts_an_unavailable_node_or_proxy(void **state)
{
	static const char unavailable[] =
		RESPONSE("503", "32\r\n\r\n{\"error\":{\"code\":\"UNAVAILABLE\"}}");
	static const char gateway[] = RESPONSE("502", "11\r\n\r\nBad Gateway");
	static const char json_gateway[] = RESPONSE("504", "15\r\n\r\n{\"message\":\"x\"}");
	static const char other_server[] = RESPONSE("404", "2\r\n\r\nno");

	(void)state;
	assert_int_equal(load_gets(HEALTHY, unavailable, true), ERR_UNREACHABLE);
	assert_int_equal(load_gets(HEALTHY, unavailable, false), ERR_UNREACHABLE);
	assert_int_equal(load_gets(HEALTHY, gateway, true), ERR_UNKNOWN_OUTCOME);
	assert_int_equal(load_gets(HEALTHY, gateway, false), ERR_CLOSED);
	assert_int_equal(load_gets(HEALTHY, json_gateway, true), ERR_UNKNOWN_OUTCOME);
	assert_int_equal(load_gets(HEALTHY, json_gateway, false), ERR_CLOSED);
	assert_int_equal(load_gets(gateway, NULL, false), ERR_UNREACHABLE);
	assert_int_equal(load_gets(other_server, NULL, false), ERR_PROTOCOL);
	assert_int_equal(load_gets(HEALTHY, other_server, false), ERR_PROTOCOL);
}

static void names_are_encoded(void **state)
{
	struct buf b;

	(void)state;
	buf_init(&b, 100);
	url_encode(&b, "a b/\xc3\xa4-1%");
	assert_string_equal(buf_str(&b), "a%20b%2F%C3%A4-1%25");
	buf_done(&b);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(requests_and_answers_arrive_whole),
		cmocka_unit_test(a_request_is_never_sent_twice),
		cmocka_unit_test(failures_say_whether_it_was_sent),
		cmocka_unit_test(load_outlasts_an_unavailable_node_or_proxy),
		cmocka_unit_test(names_are_encoded),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
