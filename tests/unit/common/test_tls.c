/* Links over mutual TLS: who gets in, and who is told why not. */
#include "common/link/impl.h"
#include "common/tls/mbed.h"
#include "tests/unit/kits/tls_kit.h"

#include <errno.h>
#include <netinet/in.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

/* A listener that trusts everybody whom TLS and the hello let through. */
struct server {
	struct hub *hub;
	struct listener *listener;
	struct recorder recorder;
	char address[64];
};

static void server_start(struct server *s, struct hub *hub)
{
	struct err e = {0};

	s->hub = hub;
	recorder_init(&s->recorder);
	struct link_events ev = recorder_events(&s->recorder);
	if (link_listen(hub, "127.0.0.1:0", ~0u, &ev, &s->listener, &e))
		fail_msg("%s", e.text);
	fixture_address(listener_port(s->listener), s->address, sizeof s->address);
}

static void server_end(struct server *s)
{
	hub_free(s->hub);
	recorder_done(&s->recorder);
}

/* Dials, and waits until the link is open or gone. true: it is open. */
static bool dial(struct hub *hub, const char *address, struct recorder *r)
{
	struct link_events ev = recorder_events(r);
	struct link *l;
	struct err e = {0};

	if (link_dial(hub, address, LINK_RPC, NULL, &ev, &l, &e))
		fail_msg("%s", e.text);
	link_unref(l);
	for (unsigned ms = 0; ms < FIXTURE_WAIT_MS; ms += 5) {
		if (recorder_count(r, &r->opened))
			return true;
		if (recorder_count(r, &r->closed))
			return false;
		fixture_sleep_ms(5);
	}
	fail_msg("nothing came of dialing %s", address);
	return false;
}

static void frames_of_all_sizes_go_both_ways(void **state)
{
	static const size_t sizes[] = {1, 100, 16383, 16384, 70000, 5 << 20};
	struct tls_kit kit;
	struct server s;
	struct recorder r;

	(void)state;
	tls_kit_init(&kit);
	server_start(&s, tls_kit_hub(&kit, LINK_NODE, 1));
	s.recorder.echo = true;
	struct hub *hub = tls_kit_hub(&kit, LINK_USER, 2);
	recorder_init(&r);
	assert_true(dial(hub, s.address, &r));
	assert_string_equal(r.peer.name, "n1");
	struct link *l = recorder_link(&r);
	uint8_t *bytes = malloc(5 << 20);
	for (size_t i = 0; i < 5 << 20; i++)
		bytes[i] = (uint8_t)(i * 7 + i / 251);
	for (unsigned i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
		struct slice body = slice_of(bytes, sizes[i]);
		assert_int_equal(link_send(l, 7, &body, 1), 0);
		assert_true(recorder_wait(&r, &r.frames, i + 1));
		assert_int_equal(r.last.len, sizes[i]);
		assert_memory_equal(r.last.data, bytes, sizes[i]);
	}
	free(bytes);
	link_unref(l);
	hub_free(hub);
	recorder_done(&r);
	server_end(&s);
}

/* What the dialer is told when it shows this certificate. */
static void refused(const char *authority, const char *certificate, struct hub_options *o,
		    const char *why)
{
	struct tls_kit kit;
	struct server s;
	struct recorder r;
	struct hub *hub;
	struct err e = {0};

	tls_kit_init(&kit);
	server_start(&s, tls_kit_hub(&kit, LINK_NODE, 1));
	o->authority = authority ? authority : kit.authority;
	o->certificate = certificate;
	if (hub_new(&hub, o, &e))
		fail_msg("%s", e.text);
	recorder_init(&r);
	assert_false(dial(hub, s.address, &r));
	assert_int_equal(r.why.code, ERR_AUTH);
	if (!strstr(r.why.text, why))
		fail_msg("'%s' does not say '%s'", r.why.text, why);
	assert_int_equal(recorder_count(&s.recorder, &s.recorder.opened), 0);
	hub_free(hub);
	recorder_done(&r);
	server_end(&s);
}

static void a_certificate_of_another_authority_is_refused(void **state)
{
	struct tls_kit other;
	struct hub_options o;
	char pem[CERT_PEM_MAX];

	(void)state;
	tls_kit_init(&other);
	fixture_options(&o, LINK_USER, 2);
	tls_kit_issue(&other, &o, 3600, pem);
	refused(other.authority, pem, &o, "certificate");
}

static void an_ended_certificate_is_refused_before_it_is_used(void **state)
{
	struct tls_kit kit;
	struct hub_options o;
	char pem[CERT_PEM_MAX];
	struct hub *hub;
	struct err e = {0};

	(void)state;
	tls_kit_init(&kit);
	fixture_options(&o, LINK_USER, 2);
	tls_kit_issue(&kit, &o, 0, pem);
	fixture_sleep_ms(1100); /* certificates count in seconds */
	o.authority = kit.authority;
	o.certificate = pem;
	assert_int_equal(hub_new(&hub, &o, &e), ERR_AUTH);
	assert_non_null(strstr(e.text, "has expired"));
}

static void a_certificate_that_ends_while_in_use_is_refused_from_then_on(void **state)
{
	struct tls_kit kit;
	struct server s;
	struct recorder first, second;
	struct hub_options o;
	struct hub *hub;
	char pem[CERT_PEM_MAX];
	struct err e = {0};

	(void)state;
	tls_kit_init(&kit);
	server_start(&s, tls_kit_hub(&kit, LINK_NODE, 1));
	fixture_options(&o, LINK_USER, 2);
	tls_kit_issue(&kit, &o, 2, pem);
	o.authority = kit.authority;
	o.certificate = pem;
	assert_int_equal(hub_new(&hub, &o, &e), 0);
	struct cert_info info;
	assert_int_equal(cert_read(pem, &info, &e), 0);
	/* By time(), as the handshake sees it: it lags behind the finer clock by a tick. */
	while ((uint64_t)time(NULL) <= info.until_s)
		fixture_sleep_ms(50);
	/* It is refused each time. Why, is sometimes not heard: the server closes with the rest of
	 * our handshake unread, and the reset that this causes can outrun what it said. */
	recorder_init(&first);
	assert_false(dial(hub, s.address, &first));
	for (int i = 0; i < 50 && first.why.code == ERR_CLOSED; i++) {
		recorder_done(&first);
		recorder_init(&first);
		assert_false(dial(hub, s.address, &first));
	}
	assert_int_equal(first.why.code, ERR_AUTH);
	/* Renewed, the same process gets in. */
	tls_kit_issue(&kit, &o, 3600, pem);
	assert_int_equal(hub_renew(hub, o.secret, kit.authority, pem, &e), 0);
	recorder_init(&second);
	assert_true(dial(hub, s.address, &second));
	hub_free(hub);
	recorder_done(&first);
	recorder_done(&second);
	server_end(&s);
}

/* A certificate of this authority, but its holder says the hello of another. */
static void a_hello_cannot_be_passed_on(void **state)
{
	struct tls_kit kit;
	struct hub_options reader, admin;
	struct server s;
	struct recorder r;
	struct hub *hub;
	struct err e = {0};
	char pem[CERT_PEM_MAX];
	struct cert_request request = {.kind = LINK_USER, .name = "u3", .for_s = 3600};

	(void)state;
	tls_kit_init(&kit);
	server_start(&s, tls_kit_hub(&kit, LINK_NODE, 1));
	/* As if the reader had the admin's secret for the hello only: its TLS key is certified for
	 * the reader's identity. */
	fixture_options(&reader, LINK_USER, 2);
	fixture_options(&admin, LINK_USER, 3);
	memcpy(request.key, reader.self.key, LINK_KEY_BYTES);
	assert_int_equal(cert_tls_key(admin.secret, request.tls_key, &e), 0);
	assert_int_equal(cert_issue(FIXTURE_CLUSTER, kit.secret, &request, pem, &e), 0);
	admin.authority = kit.authority;
	admin.certificate = pem;
	assert_int_equal(hub_new(&hub, &admin, &e), 0);
	recorder_init(&r);
	assert_false(dial(hub, s.address, &r));
	assert_int_equal(r.why.code, ERR_AUTH);
	assert_non_null(strstr(r.why.text, "does not match"));
	assert_int_equal(recorder_count(&s.recorder, &s.recorder.opened), 0);
	hub_free(hub);
	recorder_done(&r);
	server_end(&s);
}

static atomic_bool trusted;

static bool trust_while_told(void *ctx, struct link_identity *claimed, enum link_purpose purpose)
{
	fixture_trust_all(ctx, claimed, purpose);
	return atomic_load(&trusted);
}

static void whose_key_is_revoked_is_out_at_once(void **state)
{
	struct tls_kit kit;
	struct hub_options o;
	struct server s;
	struct recorder r, again;
	struct hub *at_server;
	struct err e = {0};
	char pem[CERT_PEM_MAX];

	(void)state;
	tls_kit_init(&kit);
	fixture_options(&o, LINK_NODE, 1);
	tls_kit_issue(&kit, &o, 3600, pem);
	o.authority = kit.authority;
	o.certificate = pem;
	o.trust = trust_while_told;
	atomic_store(&trusted, true);
	assert_int_equal(hub_new(&at_server, &o, &e), 0);
	server_start(&s, at_server);
	struct hub *hub = tls_kit_hub(&kit, LINK_USER, 2);
	recorder_init(&r);
	recorder_init(&again);
	assert_true(dial(hub, s.address, &r));
	assert_true(recorder_wait(&s.recorder, &s.recorder.opened, 1));
	hub_judge_again(at_server);
	assert_int_equal(recorder_count(&r, &r.closed), 0);
	atomic_store(&trusted, false);
	hub_judge_again(at_server);
	assert_true(recorder_wait(&r, &r.closed, 1));
	assert_false(dial(hub, s.address, &again));
	assert_int_equal(again.why.code, ERR_AUTH);
	hub_free(hub);
	recorder_done(&r);
	recorder_done(&again);
	server_end(&s);
}

static void a_user_cannot_pass_for_a_node(void **state)
{
	struct tls_kit kit;
	struct hub_options o;
	struct server s;
	struct recorder r;
	struct hub *hub;
	struct err e = {0};
	char pem[CERT_PEM_MAX];

	(void)state;
	tls_kit_init(&kit);
	server_start(&s, tls_kit_hub(&kit, LINK_NODE, 1));
	fixture_options(&o, LINK_USER, 2);
	tls_kit_issue(&kit, &o, 3600, pem);
	o.authority = kit.authority;
	o.certificate = pem;
	o.self.kind = LINK_NODE;
	o.self.node_id = 2;
	assert_int_equal(hub_new(&hub, &o, &e), 0);
	recorder_init(&r);
	assert_false(dial(hub, s.address, &r));
	assert_int_equal(r.why.code, ERR_AUTH);
	hub_free(hub);
	recorder_done(&r);
	server_end(&s);
}

static void plain_and_encrypted_ends_tell_each_other_apart(void **state)
{
	struct tls_kit kit;
	struct server encrypted, plain;
	struct recorder a, b;

	(void)state;
	tls_kit_init(&kit);
	server_start(&encrypted, tls_kit_hub(&kit, LINK_NODE, 1));
	server_start(&plain, fixture_hub(LINK_NODE, 2));
	struct hub *with = tls_kit_hub(&kit, LINK_USER, 3), *without = fixture_hub(LINK_USER, 4);
	recorder_init(&a);
	recorder_init(&b);
	assert_false(dial(without, encrypted.address, &a));
	assert_false(dial(with, plain.address, &b));
	if (!strstr(a.why.text, "TLS") || !strstr(b.why.text, "TLS"))
		fail_msg("'%s', '%s'", a.why.text, b.why.text);
	hub_free(with);
	hub_free(without);
	recorder_done(&a);
	recorder_done(&b);
	server_end(&encrypted);
	server_end(&plain);
}

/* Bytes to a TLS port; then whether it still serves. */
static void endure(const uint8_t *bytes, size_t n)
{
	struct tls_kit kit;
	struct server s;
	struct recorder r;
	char answer[512];
	ssize_t got;

	tls_kit_init(&kit);
	server_start(&s, tls_kit_hub(&kit, LINK_NODE, 1));
	int fd = fixture_connect(listener_port(s.listener));
	assert_true(fd >= 0);
	if (send(fd, bytes, n, MSG_NOSIGNAL) < 0)
		assert_true(errno == EPIPE || errno == ECONNRESET);
	do
		got = recv(fd, answer, sizeof answer, 0);
	while (got > 0);
	assert_true(got == 0 || errno == ECONNRESET);
	close(fd);
	struct hub *hub = tls_kit_hub(&kit, LINK_USER, 2);
	recorder_init(&r);
	assert_true(dial(hub, s.address, &r));
	hub_free(hub);
	recorder_done(&r);
	server_end(&s);
}

static void garbage_is_closed(void **state)
{
	uint8_t bytes[4096];
	uint64_t seed = fixture_seed();

	(void)state;
	for (size_t i = 0; i < sizeof bytes; i++)
		bytes[i] = (uint8_t)fixture_random(&seed);
	bytes[0] &= 0x0f; /* no record has such a type */
	endure(bytes, sizeof bytes);
}

static void an_oversized_handshake_is_closed(void **state)
{
	/* A record of the greatest length, with a client hello that says it is 16 MB. */
	static uint8_t bytes[5 + 65535] = {0x16, 3, 1, 0xff, 0xff, 1, 0xff, 0xff, 0xff, 3, 3};

	(void)state;
	endure(bytes, sizeof bytes);
}

static void a_dialer_without_a_certificate_is_refused(void **state)
{
	static const char client_hello[] = "GET / HTTP/1.1\r\nHost: drover\r\n\r\n";

	(void)state;
	endure((const uint8_t *)client_hello, sizeof client_hello - 1);
}

static void certificates_tell_whose_they_are_and_how_long(void **state)
{
	struct tls_kit kit;
	struct hub_options o;
	struct cert_info info;
	char pem[CERT_PEM_MAX];

	(void)state;
	tls_kit_init(&kit);
	fixture_options(&o, LINK_NODE, 7);
	tls_kit_issue(&kit, &o, 10 * 86400 + 60, pem);
	assert_int_equal(cert_read(pem, &info, NULL), 0);
	assert_string_equal(info.name, "n7");
	assert_memory_equal(info.key, o.self.key, LINK_KEY_BYTES);
	assert_int_equal(cert_days_left(&info), 10);
	assert_false(info.authority);
	assert_int_equal(cert_read(kit.authority, &info, NULL), 0);
	assert_true(info.authority);
	assert_int_equal(cert_read("garbage", &info, NULL), ERR_INVALID);
}

static void parse(mbedtls_x509_crt *crt, const char *pem)
{
	mbedtls_x509_crt_init(crt);
	assert_int_equal(mbedtls_x509_crt_parse(crt, (const uint8_t *)pem, strlen(pem) + 1), 0);
}

static void a_remembered_signature_vouches_for_nothing_else(void **state)
{
	struct tls_kit kits[2];
	struct hub_options o;
	char pem[CERT_PEM_MAX];
	mbedtls_x509_crt authorities[2], crt;
	uint32_t flags;

	(void)state;
	for (int i = 0; i < 2; i++) {
		tls_kit_init(&kits[i]);
		parse(&authorities[i], kits[i].authority);
		mbed_remember_signatures(&authorities[i]);
	}
	fixture_options(&o, LINK_USER, 2);
	tls_kit_issue(&kits[0], &o, 3600, pem);
	parse(&crt, pem);
#define VERIFIES() (mbedtls_x509_crt_verify(&crt, authorities, NULL, NULL, &flags, NULL, NULL) == 0)
	/* The last bytes of the signed part and of the signature. */
	uint8_t *bytes[] = {crt.tbs.p + crt.tbs.len - 1, crt.raw.p + crt.raw.len - 1};
	for (int i = 0; i < 4; i++) {
		assert_true(VERIFIES());
		*bytes[i % 2] ^= 1;
		assert_false(VERIFIES());
		*bytes[i % 2] ^= 1;
	}
	/* An authority of the same name, with another key. */
	mbedtls_pk_context key = authorities[0].pk;
	authorities[0].pk = authorities[1].pk;
	assert_false(VERIFIES());
	authorities[0].pk = key;
	crt.valid_to.year = 2000;
	assert_false(VERIFIES());
#undef VERIFIES
	mbedtls_x509_crt_free(&crt);
	mbedtls_x509_crt_free(&authorities[0]);
	mbedtls_x509_crt_free(&authorities[1]);
}

static struct hub *impatient_hub(void)
{
	struct tls_kit kit;
	struct hub_options o;
	char pem[CERT_PEM_MAX];
	struct hub *hub;

	tls_kit_init(&kit);
	fixture_options(&o, LINK_NODE, 1);
	tls_kit_issue(&kit, &o, 3600, pem);
	o.authority = kit.authority;
	o.certificate = pem;
	o.hello_ms = 50;
	o.links_max = 16;
	assert_int_equal(hub_new(&hub, &o, &(struct err){0}), 0);
	return hub;
}

static void a_peer_waits_longer_for_a_handshake_than_a_client(void **state)
{
	struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	int silent = socket(AF_INET, SOCK_STREAM, 0);
	struct hub *hub = impatient_hub();
	struct recorder r[2];
	char address[64];

	(void)state;
	at.sin_port = htons(fixture_free_port());
	assert_false(bind(silent, (void *)&at, sizeof at) || listen(silent, 2));
	fixture_address(ntohs(at.sin_port), address, sizeof address);
	for (int i = 0; i < 2; i++) {
		struct link *l;
		recorder_init(&r[i]);
		struct link_events ev = recorder_events(&r[i]);
		assert_int_equal(link_dial(hub, address, i ? LINK_FAST : LINK_RPC, NULL, &ev, &l,
					   &(struct err){0}),
				 0);
		link_unref(l);
		assert_true(recorder_wait(&r[i], &r[i].closed, 1));
		assert_non_null(strstr(r[i].why.text, i ? "within 250 ms" : "within 50 ms"));
	}
	hub_free(hub);
	recorder_done(&r[0]);
	recorder_done(&r[1]);
	close(silent);
}

static void a_listener_extends_few_handshakes_and_ends_all(void **state)
{
	struct server s;
	struct hub_stats stats;
	int fds[4];
	char bytes[64];

	(void)state;
	server_start(&s, impatient_hub());
	for (int i = 0; i < 4; i++)
		fds[i] = fixture_connect(listener_port(s.listener));
	for (int i = 0; i < 4; i++) {
		while (read(fds[i], bytes, sizeof bytes) > 0)
			;
		close(fds[i]);
	}
	hub_stats(s.hub, &stats);
	assert_int_equal(stats.refused_hello, 4);
	assert_int_not_equal(s.hub->extensions_us[0], 0);
	assert_int_equal(s.hub->extensions_us[2], 0);
	server_end(&s);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(certificates_tell_whose_they_are_and_how_long),
		cmocka_unit_test(frames_of_all_sizes_go_both_ways),
		cmocka_unit_test(a_certificate_of_another_authority_is_refused),
		cmocka_unit_test(an_ended_certificate_is_refused_before_it_is_used),
		cmocka_unit_test(a_certificate_that_ends_while_in_use_is_refused_from_then_on),
		cmocka_unit_test(a_hello_cannot_be_passed_on),
		cmocka_unit_test(whose_key_is_revoked_is_out_at_once),
		cmocka_unit_test(a_user_cannot_pass_for_a_node),
		cmocka_unit_test(plain_and_encrypted_ends_tell_each_other_apart),
		cmocka_unit_test(garbage_is_closed),
		cmocka_unit_test(an_oversized_handshake_is_closed),
		cmocka_unit_test(a_dialer_without_a_certificate_is_refused),
		cmocka_unit_test(a_remembered_signature_vouches_for_nothing_else),
		cmocka_unit_test(a_peer_waits_longer_for_a_handshake_than_a_client),
		cmocka_unit_test(a_listener_extends_few_handshakes_and_ends_all),
	};

	link_exit(cmocka_run_group_tests(tests, NULL, NULL));
}
