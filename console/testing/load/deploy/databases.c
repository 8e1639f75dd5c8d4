#include "console/testing/load/deploy/databases.h"

#include "console/testing/load/drivers/kafka_proto.h"

#include <strings.h>

#define MIB (UINT64_C(1) << 20)
#define GIB (UINT64_C(1) << 30)

static uint64_t between(uint64_t least, uint64_t n, uint64_t most)
{
	return n < least ? least : n > most ? most : n;
}

static unsigned long long mib(uint64_t bytes)
{
	return bytes / MIB;
}

/* The server's connection limit, which allows for the connections of every worker. */
static unsigned connections(const struct deploy_plan *p)
{
	return 200 + 16 * p->options.workers;
}

/* Whole processors, at least one. */
static unsigned processors(const struct deploy_plan *p)
{
	return (p->options.cpu_milli + 999) / 1000;
}

/* Size of the database's redo log or WAL, limited so that space remains for the data. */
static uint64_t log_bytes(const struct deploy_plan *p, uint64_t least)
{
	const struct plan_options *o = &p->options;

	return between(least, o->tmpfs ? o->tmpfs_bytes / 8 : o->memory_bytes, 4 * GIB);
}

/* While the image initializes its data, a temporary server listens on the Unix socket only, and is
 * then restarted. So health checks use TCP. */

static void fill_mysql(struct deploy_plan *p, struct plan_service *s, uint64_t memory)
{
	plan_set(p, s, "MYSQL_ROOT_PASSWORD_FILE", PLAN_PASSWORD);
	plan_set(p, s, "MYSQL_DATABASE", PLAN_NAME);
	plan_word(p, &s->command, "--max-connections=%u", connections(p));
	plan_word(p, &s->command, "--innodb-buffer-pool-size=%lluM",
		  mib(memory < GIB ? memory / 4 : memory / 2));
	plan_word(p, &s->command, "--innodb-redo-log-capacity=%lluM", mib(log_bytes(p, 16 * MIB)));
	plan_word(p, &s->command, "--innodb-flush-log-at-trx-commit=2");
	plan_word(p, &s->command, "--skip-log-bin");
	/* MySQL's default plugin needs TLS or the server's RSA key, which some clients lack. */
	plan_word(p, &s->command, "--default-authentication-plugin=mysql_native_password");
	if (memory < GIB)
		plan_word(p, &s->command, "--performance-schema=OFF");
	plan_word(p, &s->health, "mysqladmin");
	plan_word(p, &s->health, "ping");
	plan_word(p, &s->health, "--host=127.0.0.1");
	plan_word(p, &s->health, "--silent");
}

static void fill_postgresql(struct deploy_plan *p, struct plan_service *s, uint64_t memory)
{
	static const char *const fixed[] = {"--wal_level=minimal",	"--max_wal_senders=0",
					    "--synchronous_commit=off", "--fsync=off",
					    "--full_page_writes=off",	"--min_wal_size=32MB"};

	plan_set(p, s, "POSTGRES_PASSWORD_FILE", PLAN_PASSWORD);
	plan_set(p, s, "POSTGRES_DB", PLAN_NAME);
	/* A new volume is not always empty: lost+found. */
	plan_set(p, s, "PGDATA", "/var/lib/postgresql/data/pgdata");
	plan_word(p, &s->command, "postgres");
	plan_word(p, &s->command, "--max_connections=%u", connections(p));
	plan_word(p, &s->command, "--shared_buffers=%lluMB", mib(memory / 4));
	plan_word(p, &s->command, "--maintenance_work_mem=%lluMB", mib(memory / 16));
	plan_word(p, &s->command, "--max_wal_size=%lluMB", mib(log_bytes(p, 32 * MIB)));
	plan_word(p, &s->command, "--max_parallel_workers=%u", processors(p));
	for (size_t i = 0; i < sizeof fixed / sizeof fixed[0]; i++)
		plan_word(p, &s->command, "%s", fixed[i]);
	plan_word(p, &s->health, "pg_isready");
	plan_word(p, &s->health, "--host=127.0.0.1");
	plan_word(p, &s->health, "--username=postgres");
}

/* Runs the image's own entrypoint with the password in an environment variable. The image cannot be
 * given the file: it would read it as a user without permission, or some versions would not read
 * it. */
static void enter_with_password(struct deploy_plan *p, struct plan_service *s, const char *variable,
				const char *entrypoint)
{
	plan_word(p, &s->entrypoint, "bash");
	plan_word(p, &s->entrypoint, "-c");
	plan_word(p, &s->entrypoint, "export %s$(cat " PLAN_PASSWORD ") && exec %s \"$@\"",
		  variable, entrypoint);
	plan_word(p, &s->entrypoint, "%s", s->name);
}

/* A health check that only opens a TCP connection. The tools of Neo4j and Kafka would start a whole
 * Java runtime, on the CPU under test. */
static void check_connection(struct deploy_plan *p, struct plan_service *s)
{
	plan_word(p, &s->health, "bash");
	plan_word(p, &s->health, "-c");
	plan_word(p, &s->health, ": </dev/tcp/127.0.0.1/%u", s->ports[0]);
}

static void check_file(struct deploy_plan *p, struct plan_service *s, const char *path)
{
	plan_word(p, &s->health, "test");
	plan_word(p, &s->health, "-e");
	plan_word(p, &s->health, "%s", path);
}

/* A replica set of one member, which with passwords needs a key file. The member calls itself
 * localhost, because on Kubernetes its Service leads nowhere until it is ready; workers therefore
 * connect directly. */
static void fill_mongodb(struct deploy_plan *p, struct plan_service *s, uint64_t memory)
{
	static const char script[] =
		"set -e\n"
		"rm -f /tmp/ready /tmp/key\n"
		"(umask 077; head -c 48 /dev/urandom | base64 >/tmp/key)\n"
		"[ $UID != 0 ] || chown mongodb /tmp/key\n"
		"initiate='db.auth(\"root\", process.env.MONGO_INITDB_ROOT_PASSWORD);\n"
		"  if (!db.hello().setName)\n"
		"    rs.initiate({_id: \"rs0\", members: [{_id: 0, host: \"localhost:27017\"}]});\n"
		"  quit(db.hello().isWritablePrimary ? 0 : 1)'\n"
		"(until (: </dev/tcp/$HOSTNAME/27017) 2>/dev/null &&\n"
		"  HOME=/tmp mongosh --quiet --eval \"$initiate\" admin; do sleep 1; done\n"
		"touch /tmp/ready) &\n"
		"exec docker-entrypoint.sh \"$@\"\n";
	uint64_t cache = between(GIB / 4, memory * 2 / 5, UINT64_MAX);

	plan_set(p, s, "MONGO_INITDB_ROOT_USERNAME", "root");
	enter_with_password(p, s, "MONGO_INITDB_ROOT_PASSWORD=", "bash -c");
	plan_word(p, &s->command, "%s", script);
	plan_word(p, &s->command, "%s", s->name); /* the script's $0 */
	plan_word(p, &s->command, "mongod");
	plan_word(p, &s->command, "--replSet=rs0");
	plan_word(p, &s->command, "--keyFile=/tmp/key");
	plan_word(p, &s->command, "--oplogSize=%llu", mib(log_bytes(p, 32 * MIB)));
	plan_word(p, &s->command, "--wiredTigerCacheSizeGB=%.2f", (double)cache / (double)GIB);
	check_file(p, s, "/tmp/ready");
}

static void fill_neo4j(struct deploy_plan *p, struct plan_service *s, uint64_t memory)
{
	enter_with_password(p, s, "NEO4J_AUTH=neo4j/", "tini -g -- /startup/docker-entrypoint.sh");
	plan_word(p, &s->command, "neo4j");
	/* The image includes this plugin, so nothing is downloaded. */
	plan_set(p, s, "NEO4J_PLUGINS", "[\"apoc\"]");
	plan_set(p, s, "NEO4J_server_memory_heap_initial__size", "%llum", mib(memory * 2 / 5));
	plan_set(p, s, "NEO4J_server_memory_heap_max__size", "%llum", mib(memory * 2 / 5));
	plan_set(p, s, "NEO4J_server_memory_pagecache_size", "%llum", mib(memory * 3 / 10));
	/* Without this each of its two databases takes 256 MB at once. */
	plan_set(p, s, "NEO4J_db_tx__log_preallocate", "false");
	plan_set(p, s, "NEO4J_dbms_usage__report_enabled", "false");
	check_connection(p, s);
}

/* One node that is broker and controller. What it tells clients to connect to is the name of its
 * service. */
static void fill_kafka(struct deploy_plan *p, struct plan_service *s, uint64_t memory)
{
	static const struct plan_pair fixed[] = {
		{"KAFKA_NODE_ID", "1"},
		{"KAFKA_PROCESS_ROLES", "broker,controller"},
		{"KAFKA_LISTENERS", "PLAINTEXT://:9092,CONTROLLER://localhost:9093"},
		{"KAFKA_LISTENER_SECURITY_PROTOCOL_MAP",
		 "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT"},
		{"KAFKA_CONTROLLER_LISTENER_NAMES", "CONTROLLER"},
		{"KAFKA_CONTROLLER_QUORUM_VOTERS", "1@localhost:9093"},
		{"KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR", "1"},
		{"KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR", "1"},
		{"KAFKA_TRANSACTION_STATE_LOG_MIN_ISR", "1"},
		{"KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS", "0"},
		{"KAFKA_NUM_PARTITIONS", "8"},
		/* Messages never expire, so that they can be read back at any time. */
		{"KAFKA_LOG_RETENTION_MS", "-1"},
		{"KAFKA_LOG_DIRS", "/var/lib/kafka/data/log"},
	};

	for (size_t i = 0; i < sizeof fixed / sizeof fixed[0]; i++)
		plan_set(p, s, fixed[i].name, "%s", fixed[i].value);
	plan_set(p, s, "KAFKA_ADVERTISED_LISTENERS", "PLAINTEXT://%s:9092", s->host);
	plan_set(p, s, "KAFKA_NUM_IO_THREADS", "%u", 2 * processors(p));
	plan_set(p, s, "KAFKA_HEAP_OPTS", "-Xms%llum -Xmx%llum", mib(memory / 2), mib(memory / 2));
	check_connection(p, s);
}

/* A cluster of one node, which others reach by MySQL's protocol only. */
static void fill_drover(struct deploy_plan *p, struct plan_service *s, uint64_t memory)
{
	static const char script[] = "set -e\n"
				     "if [ ! -e c/cluster.ini ]; then\n"
				     "  drover init c --nodes 1 --base-port 9090\n"
				     "  sed -i 's/^mysql = .*/mysql = 0.0.0.0:9093\\ninsecure = "
				     "yes/' c/node1/agent.ini\n"
				     "fi\n"
				     "rm -f c/ready\n"
				     "(until drover -c c/cluster.ini user passwd admin "
				     "<<<\"$PASSWORD\"; do sleep 1; done\n"
				     "touch c/ready) &\n"
				     "unset PASSWORD\n"
				     "exec droverd -c c/node1/agent.ini\n";

	(void)memory; /* drover needs little memory itself and relies on the page cache */
	s->image = p->options.image;
	s->root = true;
	enter_with_password(
		p, s, "PASSWORD=",
		"$([ $UID != 0 ] || echo setpriv --reuid=drover --regid=drover --clear-groups)");
	plan_word(p, &s->command, "bash");
	plan_word(p, &s->command, "-c");
	plan_word(p, &s->command, "%s", script);
	check_file(p, s, "/var/lib/drover/c/ready");
}

const struct database databases[] = {
	{
		.name = "mysql",
		.other = "mariadb",
		.image = "docker.io/library/mysql:8.0",
		.port = 3306,
		.address = "mysql://root@mysql:3306/" PLAN_NAME,
		.user = 999,
		.data = "/var/lib/mysql",
		.memory_min = 512 * MIB,
		.tmpfs_min = 256 * MIB,
		.password = true,
		.fill = fill_mysql,
	},
	{
		.name = "postgresql",
		.other = "postgres",
		.image = "docker.io/library/postgres:16",
		.port = 5432,
		.address = "postgresql://postgres@postgresql:5432/" PLAN_NAME,
		.user = 999,
		.data = "/var/lib/postgresql/data",
		.memory_min = 128 * MIB,
		.tmpfs_min = 128 * MIB,
		.password = true,
		.fill = fill_postgresql,
	},
	{
		.name = "mongodb",
		.other = "mongo",
		.image = "docker.io/library/mongo:7",
		.port = 27017,
		.address = "mongodb://root@mongodb:27017/" PLAN_NAME
			   "?authSource=admin&directConnection=true",
		.user = 999,
		.data = "/data/db",
		.memory_min = 512 * MIB,
		.tmpfs_min = 512 * MIB,
		.password = true,
		.fill = fill_mongodb,
	},
	{
		.name = "neo4j",
		.image = "docker.io/library/neo4j:5",
		.port = 7474,
		.address = "http://neo4j@neo4j:7474/neo4j",
		.user = 7474,
		.data = "/data",
		.memory_min = GIB,
		.tmpfs_min = 256 * MIB,
		.password = true,
		.fill = fill_neo4j,
	},
	{
		.name = "kafka",
		.image = "docker.io/apache/kafka:3.9.0",
		.port = 9092,
		.address = "kafka://kafka:9092",
		.user = 1000,
		.data = "/var/lib/kafka/data",
		.memory_min = GIB,
		.tmpfs_min = 256 * MIB,
		.group = 1000,
		.fill = fill_kafka,
		.describe = kafka_proto,
		.extension = "proto",
	},
	{.name = "csv", .address = "/data", .data = "/data"},
	{.name = "jsonl", .other = "json", .address = "/data", .data = "/data"},
	{
		.name = "drover",
		.image = "",
		.port = 9093,
		.address = "mysql://admin@drover:9093/main",
		.user = PLAN_USER,
		.data = "/var/lib/drover",
		.memory_min = 64 * MIB,
		.tmpfs_min = 256 * MIB,
		.group = PLAN_USER,
		.password = true,
		.fill = fill_drover,
	},
	{0},
};

const struct database *database_find(const char *name)
{
	for (const struct database *d = databases; d->name; d++) {
		if (strcasecmp(d->name, name) == 0 || (d->other && strcasecmp(d->other, name) == 0))
			return d;
	}
	return NULL;
}
