/* Measures single-row inserts over HTTP. Each connection waits for its answer before the next
 * request. */
#include "tests/bench/visitors.h"
#include "console/cli/cli.h"

#define CONNECTIONS 64

static int run(struct bench *b)
{
	struct figure f = {
		.name = "http_inserts",
		.what = "inserts/s over HTTP, 64 connections",
		.unit = "inserts/s",
		.goal = 30000,
		.method =
			"64 connections to the leader's node, each with one INSERT of a row under "
			"way, a transaction each",
	};
	uint32_t leader = 0;
	uint64_t done;

	if (!bench_wants(b, f.name))
		return 0;
	struct visitor *v = calloc(CONNECTIONS, sizeof *v);
	int rc = v ? bench_open(b, 1) : err_set(&b->err, ERR_NOMEM, "no memory");

	if (!rc)
		rc = testbed_sql(b->testbed, VISITORS_TABLE, 10000, &b->err);
	if (!rc)
		rc = testbed_leader(b->testbed, 30000, &leader, &b->err);
	/* A node's ports are consecutive: peer, RPC, HTTP, MySQL. */
	for (int i = 0; i < CONNECTIONS && !rc; i++)
		rc = visitor_dial(&v[i],
				  conf_address_port(testbed_node(b->testbed, leader)->peer) + 2,
				  &b->err);
	for (unsigned i = 0; !rc && i <= b->runs && !cli_interrupted(); i++) {
		uint64_t start_us = clock_mono_us();
		rc = visitors_run(v, CONNECTIONS, b->seconds * UINT64_C(1000000), &done, &b->err);
		if (i > 0 && !rc)
			figure_add(&f, (double)done * 1e6 / (double)(clock_mono_us() - start_us));
	}
	if (!rc)
		bench_tell(&f);
	for (int i = 0; v && i < CONNECTIONS; i++)
		if (v[i].fd > 0)
			close(v[i].fd);
	free(v);
	bench_close(b);
	return rc;
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_http"}, .runs = 3, .seconds = 5};

	return bench_main(&b, argc, argv, run);
}
