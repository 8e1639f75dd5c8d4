#include "agent/startup/descriptors.h"

#include "agent/store/sqlite/vfs.h"
#include "common/file.h"
#include "common/log.h"

#include <sched.h>
#include <sys/resource.h>

/* For eventfds, the log's files, the internals of NNG and libmicrohttpd, and files that are open
 * only briefly. */
#define OWN 72u
/* Descriptors per link: its own, and NNG's for the same socket. With TLS it has only NNG's. */
#define A_LINK 2u
/* Two links each way, and two for forwarded requests. */
#define A_PEER 8u
#define PEERS_LEAST 4u /* members may be added later */
/* group.db, and three files for each of the writer's two namespaces. */
#define A_GROUP 9u
#define A_READER 4u	   /* two namespaces, each a database and its WAL */
#define A_LOOP 2u	   /* per MySQL loop, besides its reader; OWN includes the first loop */
#define PROCESSORS_MAX 32u /* default thread counts use at most this many processors */
#define DATABASES_LEAST 32u
#define CLIENTS_LEAST 32u
#define DATABASES_MOST 65536u

/* The number of peers for which own_need() reserves descriptors. Their links also count towards
 * conf->connections, so descriptors_share() adds them to that limit. */
static unsigned peers_of(const struct agent_conf *conf)
{
	return conf->peers_n > PEERS_LEAST ? conf->peers_n : PEERS_LEAST;
}

static unsigned own_need(const struct agent_conf *conf)
{
	unsigned groups = conf->shards + 1;

	return OWN + A_LINK * A_PEER * peers_of(conf) + groups * A_GROUP +
	       groups * (conf->readers + conf->mysql_loops) * A_READER +
	       (conf->mysql_loops - 1) * A_LOOP;
}

/* A container sees all processors of its host, but may have a quota. */
static unsigned count_processors(void)
{
	unsigned long long n = PROCESSORS_MAX, quota_us, period_us;
	cpu_set_t allowed;
	char text[64];

	if (sched_getaffinity(0, sizeof allowed, &allowed) == 0 &&
	    (unsigned)CPU_COUNT(&allowed) < n)
		n = (unsigned)CPU_COUNT(&allowed);
	file_read_text("/sys/fs/cgroup/cpu.max", text, sizeof text);
	if (sscanf(text, "%llu %llu", &quota_us, &period_us) == 2 && quota_us < n * period_us)
		n = (quota_us + period_us - 1) / period_us;
	return (unsigned)n;
}

/* The loops leave a quarter of the processors to the writer, consensus and the log. */
static void choose_threads(struct agent_conf *conf, uint64_t limit)
{
	uint32_t readers = conf->readers, loops = conf->mysql_loops;

	for (unsigned n = count_processors();; n--) {
		conf->readers = readers ? readers : n > 2 ? n : 2;
		conf->mysql_loops = loops ? loops : n > 2 ? n * 3 / 4 : 1;
		if (n <= 2 || own_need(conf) <= limit / 8)
			return;
	}
}

uint64_t descriptors_raise_limit(void)
{
	struct rlimit limit;

	if (getrlimit(RLIMIT_NOFILE, &limit) < 0)
		return 1024;
	rlim_t before = limit.rlim_cur;
	limit.rlim_cur = limit.rlim_max;
	return setrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_max : before;
}

/* The share of what is available, in proportion to what was asked for. */
static uint32_t part(uint32_t wanted, uint64_t all, uint64_t there)
{
	uint64_t n = wanted * there / all;

	return n > 0 ? (uint32_t)n : 1;
}

int descriptors_share(struct agent_conf *conf, struct err *e)
{
	uint64_t limit = descriptors_raise_limit();

	choose_threads(conf, limit);
	uint64_t own = own_need(conf), least = own + DATABASES_LEAST + CLIENTS_LEAST;
	if (limit < least)
		return err_set(e, ERR_LIMIT,
			       "the open file limit is %llu, but at least %llu is required: raise "
			       "it (ulimit -n 4096, or LimitNOFILE=4096 in a systemd unit)",
			       (unsigned long long)limit, (unsigned long long)least);
	uint64_t rest = limit - own;
	uint64_t databases = rest / 2 < DATABASES_MOST ? rest / 2 : DATABASES_MOST;
	uint64_t clients = rest - databases;
	uint64_t wanted = (uint64_t)A_LINK * conf->connections + conf->http_connections +
			  conf->mysql_connections;
	store_vfs_files_max((unsigned)databases);
	if (wanted <= clients)
		return 0;
	conf->connections = part(conf->connections, wanted, clients) + A_PEER / 2 * peers_of(conf);
	conf->http_connections = part(conf->http_connections, wanted, clients);
	conf->mysql_connections = part(conf->mysql_connections, wanted, clients);
	log_warn("main",
		 "the open file limit of %llu allows %u native, %u HTTP and %u MySQL connections; "
		 "raise it for more (ulimit -n, LimitNOFILE=)",
		 (unsigned long long)limit, conf->connections, conf->http_connections,
		 conf->mysql_connections);
	return 0;
}
