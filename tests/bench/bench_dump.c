/* Measures mariadb-dump of one large table, from the leader of three nodes and from a single
 * MariaDB server in alternating runs, both at their default limits. The dumps must have the same
 * rows.
 *
 * DUMP_ROWS sets the number of rows (10 million, which need about 8 GiB of disk). */
#include "tests/bench/agents.h"
#include "tests/bench/mariadb.h"
#include "tests/bench/node_figures.h"

#include <inttypes.h>
#include <math.h>

#define ROWS 10000000
#define ROWS_AT_ONCE 50000
#define METHOD                                                                                 \
	"mariadb-dump of a table with integers, strings, a decimal and a time, which MariaDB " \
	"has in its buffer pool; default options, but without TLS, which only drover offers"

struct server {
	unsigned port;
	int pid;
};

static int ask(struct bench *b, const struct server *s, const char *sql)
{
	return mariadb_query(s->port, sql, NULL, &b->err);
}

static int fill(struct bench *b, const struct server *s, uint64_t rows)
{
	char sql[768];
	int rc =
		ask(b, s,
		    "CREATE DATABASE IF NOT EXISTS main; USE main; CREATE TABLE d (i INT); "
		    "INSERT INTO d VALUES (0),(1),(2),(3),(4),(5),(6),(7),(8),(9); "
		    "CREATE TABLE n (i INT PRIMARY KEY); INSERT INTO n SELECT 1 + a.i + 10 * b.i + "
		    "100 * c.i + 1000 * e.i + 10000 * f.i FROM d a, d b, d c, d e, d f; "
		    "CREATE TABLE orders (id BIGINT PRIMARY KEY, customer INT NOT NULL, "
		    "status VARCHAR(16) NOT NULL, total DECIMAL(10,2) NOT NULL, "
		    "created DATETIME NOT NULL, note VARCHAR(100))");

	for (uint64_t at = 0; !rc && at < rows; at += ROWS_AT_ONCE) {
		snprintf(sql, sizeof sql,
			 "INSERT INTO main.orders SELECT k, k * 7919 %% 1000000, "
			 "ELT(1 + k %% 3, 'open', 'paid', 'shipped'), k * 31 %% 100000 / 100, "
			 "TIMESTAMP '2024-01-01 00:00:00' + INTERVAL k SECOND, "
			 "IF(k %% 10, CONCAT('order ', MD5(k)), NULL) FROM (SELECT i + %" PRIu64
			 " AS k FROM main.n WHERE i <= %" PRIu64 ") AS x",
			 at, rows - at < ROWS_AT_ONCE ? rows - at : ROWS_AT_ONCE);
		rc = ask(b, s, sql);
	}
	return rc;
}

static int find_leader(struct bench *b, struct server *ret_server)
{
	uint32_t id;
	int rc = testbed_leader(b->testbed, 30000, &id, &b->err);

	if (rc)
		return rc;
	ret_server->port = ntohs(node_address(b, id, PORT_MYSQL).sin_port);
	return agent_pid(b, id, &ret_server->pid);
}

struct dump {
	double seconds, server_s, extra_mib;
	char said[128]; /* by the command that the dump went to */
};

/* `rest` ends the command line. */
static int dump(struct bench *b, const struct server *s, const char *rest, struct dump *ret_dump)
{
	char line[256];
	int rc = cli_interrupted() ? err_set(&b->err, ERR_REFUSED, "interrupted")
				   : reset_peak(s->pid, &b->err);
	double before_s = process_s(s->pid), before_mib = memory_mib(s->pid, "VmRSS:");
	uint64_t begun_us = clock_mono_us();

	snprintf(line, sizeof line, "mariadb-dump " MARIADB_CLIENT "%u main orders 2>&1 %s",
		 s->port, rest);
	if (!rc)
		rc = galera_shell(line, ret_dump->said, sizeof ret_dump->said, &b->err);
	ret_dump->seconds = (double)(clock_mono_us() - begun_us) / 1e6;
	ret_dump->server_s = process_s(s->pid) - before_s;
	ret_dump->extra_mib = memory_mib(s->pid, "VmHWM:") - before_mib;
	return rc;
}

/* The first pair of dumps warms the caches and is compared. It counts for memory only. */
static int compare(struct bench *b, const struct server servers[2], uint64_t rows)
{
	char what[96];
	struct figure all[] = {
		{"dump_ratio", what, "x", 1.2, .at_most = true},
		{"dump_drover", "  drover", "s", .at_most = true, .no_goal = true},
		{"dump_peer", "  MariaDB", "s", .at_most = true, .no_goal = true},
		{"dump_drover_cpu", "  drover's processor time", "s", .at_most = true,
		 .no_goal = true},
		{"dump_peer_cpu", "  MariaDB's processor time", "s", .at_most = true,
		 .no_goal = true},
		{"dump_drover_tls", "  drover with TLS", "s", .at_most = true, .no_goal = true},
		{"dump_memory", "largest extra memory of the agent", "MiB", 64, .at_most = true},
	};
	double most_mib = 0;

	snprintf(what, sizeof what, "dump of %" PRIu64 " rows, time against MariaDB", rows);
	for (unsigned run = 0; run <= b->runs; run++) {
		const char *rest =
			run ? "--skip-ssl >/dev/null" : "| grep -a '^(\\|^INSERT' | cksum";
		struct dump d[3];
		int rc = dump(b, &servers[0], rest, &d[0]);
		if (rc || (rc = dump(b, &servers[1], rest, &d[1])) ||
		    (rc = dump(b, &servers[0], "--ssl >/dev/null", &d[2])))
			return rc;
		if (strcmp(d[0].said, d[1].said) != 0)
			return err_set(&b->err, ERR_CORRUPT, "the dumps differ");
		most_mib = fmax(most_mib, fmax(d[0].extra_mib, d[2].extra_mib));
		double values[] = {d[0].seconds / d[1].seconds,
				   d[0].seconds,
				   d[1].seconds,
				   d[0].server_s,
				   d[1].server_s,
				   d[2].seconds};
		for (size_t i = 0; run && i < sizeof values / sizeof *values; i++)
			figure_add(&all[i], values[i]);
	}
	figure_add(&all[6], most_mib);
	for (size_t i = 0; i < sizeof all / sizeof *all; i++) {
		all[i].method = METHOD;
		bench_tell(&all[i]);
	}
	return 0;
}

static int run(struct bench *b)
{
	const char *set = getenv("DUMP_ROWS");
	uint64_t rows = set ? strtoull(set, NULL, 10) : ROWS;
	struct server servers[2] = {0};
	struct galera mariadb = {0};

	if (!bench_wants(b, "dump"))
		return 0;
	int rc = mariadb_start(&mariadb, &b->err);
	servers[1] = (struct server){mariadb.nodes[0].sql, mariadb.nodes[0].pid};
	if (!rc)
		rc = bench_open(b, 1);
	if (!rc)
		rc = find_leader(b, &servers[0]);
	for (int i = 0; i < 2 && !rc; i++)
		rc = fill(b, &servers[i], rows);
	if (!rc) {
		agents_rest(b, AGENTS_CHECKPOINT_MS);
		rc = compare(b, servers, rows);
	}
	galera_stop(&mariadb);
	return rc;
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_dump"}, .runs = 5};

	return bench_main(&b, argc, argv, run);
}
