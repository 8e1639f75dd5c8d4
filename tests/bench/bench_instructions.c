/* Counts the instructions that an agent executes for the insert of one row, as leader and as
 * follower. They are nearly the same on a busy machine, where rates and times mean nothing. The
 * kernel's are not among them.
 *
 * One agent runs under callgrind, the other two do not. DROVER_CALLGRIND names a directory that
 * gets its profiles, for callgrind_annotate. */
#include "tests/bench/sysbench.h"
#include "tests/bench/visitors.h"
#include "console/cli/cli.h"

#define CLIENTS 16
#define IDLE_MS 4000
#define COUNTED 1 /* the node under callgrind */
#define SETTINGS "[raft]\nelection_ms = 10000\n"

enum protocol { PROTOCOL_HTTP, PROTOCOL_MYSQL, PROTOCOL_NATIVE };

struct counting {
	struct bench *bench;
	struct load *load;
	struct visitor visitors[CLIENTS];
	char directory[CONF_PATH_MAX]; /* of callgrind's files */
	int pid;
};

struct part {
	struct figure figure;
	enum protocol protocol;
	uint32_t leader;
};

#define METHOD                                                                              \
	"callgrind counts one agent of three while 16 clients insert single rows; what it " \
	"executes in the same time without requests is not among it"
#define PART(name_, what_, protocol_, leader_)                 \
	{                                                      \
		{.name = "instructions_" name_,                \
		 .what = "instructions for an insert, " what_, \
		 .unit = "instructions",                       \
		 .at_most = true,                              \
		 .no_goal = true,                              \
		 .method = METHOD},                            \
			protocol_, leader_                     \
	}

static struct part parts[] = {
	PART("http", "HTTP, leader", PROTOCOL_HTTP, COUNTED),
	PART("mysql", "MySQL protocol, leader", PROTOCOL_MYSQL, COUNTED),
	PART("native", "own protocol, leader", PROTOCOL_NATIVE, COUNTED),
	PART("http_follower", "HTTP, follower", PROTOCOL_HTTP, COUNTED + 1),
	PART("mysql_follower", "MySQL protocol, follower", PROTOCOL_MYSQL, COUNTED + 1),
	PART("native_follower", "own protocol, follower", PROTOCOL_NATIVE, COUNTED + 1),
};
#define PARTS (sizeof parts / sizeof parts[0])

/* Restarts the node with a program that runs the agent under callgrind. */
static int start_counted(struct counting *c, struct err *e)
{
	struct testbed *t = c->bench->testbed;
	const char *agent = getenv("DROVER_AGENT"), *directory = getenv("DROVER_CALLGRIND");
	char program[CONF_PATH_MAX + 16], pid_path[CONF_PATH_MAX + 32];

	snprintf(c->directory, sizeof c->directory, "%s", directory ? directory : t->dir);
	snprintf(program, sizeof program, "%s/counted", t->dir);
	FILE *f = fopen(program, "we");
	if (!f || !agent)
		return err_set(e, ERR_IO, "cannot write %s, or DROVER_AGENT is not set", program);
	fprintf(f,
		"#!/bin/sh\nexec valgrind --quiet --tool=callgrind --instr-atstart=no "
		"--callgrind-out-file='%s/callgrind' '%s' \"$@\"\n",
		c->directory, agent);
	fclose(f);
	chmod(program, 0700);
	int rc = testbed_stop(t, 1u << COUNTED, e);
	setenv("DROVER_AGENT", program, 1);
	if (!rc)
		rc = testbed_start(t, 1u << COUNTED, e);
	snprintf(pid_path, sizeof pid_path, "%s/droverd.pid", testbed_node(t, COUNTED)->dir);
	f = rc ? NULL : fopen(pid_path, "re");
	if (!rc && (!f || fscanf(f, "%d", &c->pid) != 1))
		rc = err_set(e, ERR_IO, "cannot read %s", pid_path);
	if (f)
		fclose(f);
	return rc;
}

static int control(const struct counting *c, const char *what, struct err *e)
{
	char line[128], text[1024];

	snprintf(line, sizeof line, "callgrind_control %s %d 2>&1", what, c->pid);
	return galera_shell(line, text, sizeof text, e);
}

/* Lets callgrind write its counters; they begin anew. */
static int take_count(const struct counting *c, const char *name, double *ret_count, struct err *e)
{
	char line[3 * CONF_PATH_MAX + 300], text[256];
	int rc = control(c, "--dump", e);

	snprintf(line, sizeof line,
		 "cd '%s' && sleep 1 && mv \"$(ls -t callgrind.* | head -n 1)\" %s.callgrind && "
		 "sed -n 's/^\\(summary\\|totals\\): *//p' %s.callgrind | head -n 1",
		 c->directory, name, name);
	if (!rc)
		rc = galera_shell(line, text, sizeof text, e);
	*ret_count = rc ? 0 : strtod(text, NULL);
	return rc || *ret_count > 0 ? rc : err_set(e, ERR_IO, "callgrind has counted nothing");
}

static int lead(struct counting *c, uint32_t node)
{
	struct bench *b = c->bench;
	char name[16];
	const char *const arguments[] = {"transfer", name, NULL};
	uint32_t leader = 0;
	int rc = 0;

	snprintf(name, sizeof name, "%u", node);
	for (int i = 0; i < 10 && !rc && leader != node; i++) {
		pid_t pid;
		rc = bench_drover(b, arguments, &pid);
		while (!rc && bench_over(b, pid) == 0)
			cli_sleep_ms(100);
		if (!rc)
			rc = testbed_leader(b->testbed, 60000, &leader, &b->err);
	}
	return rc || leader == node ? rc : err_set(&b->err, ERR_TIMEOUT, "%s does not lead", name);
}

static int insert(struct counting *c, const struct part *p, double *ret_done)
{
	struct bench *b = c->bench;
	/* A node's ports are consecutive: peer, RPC, HTTP, MySQL. */
	unsigned port = conf_address_port(testbed_node(b->testbed, p->leader)->peer) + 2u;
	const struct sysbench s = {"--db-ps-mode=disable oltp_insert", CLIENTS, b->seconds};
	const struct load_mix mix = {.batch = 1, .duration_ms = b->seconds * UINT64_C(1000)};
	struct sysbench_counts counts = {0};
	struct load_counts writes = {0};
	uint64_t done = 0;
	int rc = 0;

	if (p->protocol == PROTOCOL_MYSQL) {
		rc = sysbench_call(&s, port + 1, "run", &counts, &b->err);
		*ret_done = counts.transactions;
	} else if (p->protocol == PROTOCOL_NATIVE) {
		rc = bench_run_load(b, c->load, &mix, &writes);
		*ret_done = (double)writes.ok;
	} else {
		for (int i = 0; i < CLIENTS && !rc; i++)
			rc = visitor_dial(&c->visitors[i], port, &b->err);
		if (!rc)
			rc = visitors_run(c->visitors, CLIENTS, b->seconds * UINT64_C(1000000),
					  &done, &b->err);
		for (int i = 0; i < CLIENTS; i++)
			close(c->visitors[i].fd);
		*ret_done = (double)done;
	}
	return rc;
}

/* Work that the agent does by the clock would weigh more on a slow machine. */
static int count_idle(const struct counting *c, double *ret_per_us, struct err *e)
{
	double count = 0;
	int rc = control(c, "--zero", e);
	uint64_t began_us = clock_mono_us();

	cli_sleep_ms(IDLE_MS);
	uint64_t took_us = clock_mono_us() - began_us;
	if (!rc)
		rc = take_count(c, "idle", &count, e);
	*ret_per_us = count / (double)took_us;
	return rc;
}

static int measure(struct counting *c, struct part *p)
{
	struct err *e = &c->bench->err;
	double done = 0, count = 0, idle_per_us = 0;
	int rc = lead(c, p->leader);

	/* The first inserts fill caches. */
	if (!rc)
		rc = insert(c, p, &done);
	if (!rc)
		rc = control(c, "--instr=on", e);
	if (!rc)
		rc = count_idle(c, &idle_per_us, e);
	for (unsigned i = 0; !rc && i < c->bench->runs; i++) {
		rc = control(c, "--zero", e);
		uint64_t began_us = clock_mono_us();
		if (!rc)
			rc = insert(c, p, &done);
		double took_us = (double)(clock_mono_us() - began_us);
		if (!rc)
			rc = take_count(c, p->figure.name, &count, e);
		if (!rc)
			figure_add(&p->figure, (count - idle_per_us * took_us) / done);
	}
	if (!rc)
		rc = control(c, "--instr=off", e);
	if (!rc)
		bench_tell(&p->figure);
	return rc;
}

static int run(struct bench *b)
{
	static struct counting c;
	const struct sysbench s = {"oltp_insert", 1, 1};
	unsigned port = 0;
	bool any = false;

	c.bench = b;
	for (size_t i = 0; i < PARTS; i++)
		any |= bench_wants(b, parts[i].figure.name);
	if (!any)
		return 0;
	int rc = bench_open_with(b, 2, 0, SETTINGS);
	if (!rc)
		rc = testbed_sql(b->testbed, VISITORS_TABLE, 10000, &b->err);
	if (!rc)
		rc = bench_fill(b, CLIENTS, 10000, 100, &c.load);
	if (!rc)
		rc = sysbench_leader(b, &port);
	if (!rc)
		rc = sysbench_call(&s, port, "prepare", NULL, &b->err);
	if (!rc)
		rc = start_counted(&c, &b->err);
	for (size_t i = 0; i < PARTS && !rc; i++)
		if (bench_wants(b, parts[i].figure.name))
			rc = measure(&c, &parts[i]);
	load_free(c.load);
	return rc;
}

int main(int argc, char **argv)
{
	static struct bench b = {
		.command = {.name = "bench_instructions"}, .runs = 3, .seconds = 4};

	return bench_main(&b, argc, argv, run);
}
