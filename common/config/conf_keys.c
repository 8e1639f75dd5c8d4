/* The table of keys: what the parser accepts, the writer explains and the man page lists. */
#include "common/config/conf.h"

#include <stddef.h>

#define FIELD(st, field) offsetof(struct st, field), sizeof(((struct st *)0)->field)

#define NAME(file, section, key, st, field, fallback, help)                                       \
	{                                                                                         \
		file, section, key, "letters, digits, '.', '_', '-'; a letter first; 63 at most", \
			fallback, help, CONF_NAME, FIELD(st, field), 0, 0, 0                      \
	}
#define PATH(file, section, key, st, field, fallback, help)                                        \
	{                                                                                          \
		file, section, key, "a path", fallback, help, CONF_PATH, FIELD(st, field), 0, 0, 0 \
	}
#define PLACE(file, section, key, st, field, fallback, help)                                      \
	{                                                                                         \
		file, section, key, "a path", fallback, help, CONF_PLACE, FIELD(st, field), 0, 0, \
			0                                                                         \
	}
#define TEXT(file, section, key, st, field, allowed, fallback, help)                              \
	{                                                                                         \
		file, section, key, allowed, fallback, help, CONF_TEXT, FIELD(st, field), 0, 0, 0 \
	}
#define ADDRESS(file, section, key, st, field, help)                                               \
	{                                                                                          \
		file, section, key, "host:port", NULL, help, CONF_ADDRESS, FIELD(st, field), 0, 0, \
			0                                                                          \
	}
/* An optional address. */
#define MAYBE_ADDRESS(file, section, key, st, field, help)                          \
	{                                                                           \
		file, section, key, "host:port, or off", "off", help, CONF_ADDRESS, \
			FIELD(st, field), 0, 0, 0                                   \
	}
#define KEY(file, section, key, st, field, help)                                                   \
	{                                                                                          \
		file, section, key, "64 hex digits", NULL, help, CONF_KEY, FIELD(st, field), 0, 0, \
			0                                                                          \
	}
/* An optional key; without it the other nodes provide it. */
#define MAYBE_KEY(file, section, key, st, field, fallback, help)                                 \
	{                                                                                        \
		file, section, key, "64 hex digits", fallback, help, CONF_KEY, FIELD(st, field), \
			0, 0, 0                                                                  \
	}
#define NUMBER(file, section, key, st, field, lo, hi, unit, fallback, help)                      \
	{                                                                                        \
		file, section, key, #lo ".." #hi, fallback, help, CONF_NUMBER, FIELD(st, field), \
			lo, hi, unit                                                             \
	}
#define CHOICE(file, section, key, st, field, words, first, fallback, help)                      \
	{                                                                                        \
		file, section, key, words, fallback, help, CONF_CHOICE, FIELD(st, field), first, \
			0, 0                                                                     \
	}

#define LIST(file, section, key, st, field, allowed, fallback, help)                              \
	{                                                                                         \
		file, section, key, allowed, fallback, help, CONF_LIST, FIELD(st, field), 0, 0, 0 \
	}

#define TLS(file, st, cert_file, authority_file, key_file)                                    \
	CHOICE(file, "tls", "tls", st, tls.use, "auto|yes|no", CONF_TLS_AUTO, "auto",         \
	       "Whether connections are encrypted, all or none; auto: if there is a "         \
	       "certificate."),                                                               \
		PATH(file, "tls", "ca", st, tls.ca, authority_file,                           \
		     "The cluster's certificate authority; one after the other if there are " \
		     "two."),                                                                 \
		PATH(file, "tls", "cert", st, tls.cert, cert_file,                            \
		     "The certificate of the secret key."),                                   \
		PATH(file, "tls", "ca_key", st, tls.ca_key, key_file,                         \
		     "The authority's secret key. Where it is, certificates can be issued.")

/* A row, comma included, for each of LOG_PARTS. */
#define LOG_PART(id, name, help)                                               \
	CHOICE("agent.ini", "log", name, agent_conf, log_parts[LOG_PART_##id], \
	       "as_level|debug|info|warn|error", 0, "as_level", help),

#define MIB 1048576

static const struct conf_key keys[] = {
#define C "cluster.ini"
	NAME(C, "cluster", "id", cluster_conf, id, NULL,
	     "Part of every greeting: nodes and users of another cluster are turned away."),
	NUMBER(C, "cluster", "shards", cluster_conf, shards, 1, 32, 1, "1",
	       "Data groups. Fixed once there is data."),
	NAME(C, "cluster", "user", cluster_conf, user, "admin", "Who the command line is."),
	PATH(C, "cluster", "user_key", cluster_conf, user_key, "keys/admin.key",
	     "That user's secret key, readable by its owner only."),
	TLS(C, cluster_conf, "keys/admin.crt", "keys/ca.crt", "keys/ca.key"),
	NAME(C, "node *", "name", conf_node, name, "n<ID>", "What people call it."),
	CHOICE(C, "node *", "role", conf_node, role, "voter|learner|replica", CONF_VOTER, "voter",
	       "Voters elect and commit; at most 9 of them."),
	ADDRESS(C, "node *", "peer", conf_node, peer, "Where the other nodes reach it."),
	ADDRESS(C, "node *", "rpc", conf_node, rpc, "Where clients reach it."),
	MAYBE_KEY(C, "node *", "key", conf_node, key, "as the other nodes say", "Its public key."),
	PLACE(C, "node *", "dir", conf_node, dir, "node<ID>",
	      "Its folder, with agent.ini, log and pid file; with ssh a path on its host."),
	CHOICE(C, "node *", "control", conf_node, control, "local|ssh|none|container",
	       CONF_CONTROL_LOCAL, "local",
	       "How it is started and signalled: here, over ssh, not at all (only asked over the "
	       "network), or as a container here."),
	TEXT(C, "node *", "ssh", conf_node, ssh, "[user@]host[:port]", "host of rpc",
	     "With control = ssh: where to; your ssh configuration holds."),
	TEXT(C, "node *", "agent", conf_node, agent, "a program on its host", "droverd",
	     "With control = ssh: the agent's program; droverd is looked for in dir, then in "
	     "PATH."),
	TEXT(C, "node *", "image", conf_node, image, "an image", CONF_IMAGE,
	     "With control = container: its image."),
	TEXT(C, "node *", "options", conf_node, options, "options of 'docker run'", "none",
	     "With control = container: what else it is run with, such as --memory=512m."),
#undef C
#define A "agent.ini"
	NUMBER(A, "node", "id", agent_conf, id, 1, 65535, 1, NULL,
	       "This node's number; it never changes."),
	NAME(A, "node", "name", agent_conf, name, "n<ID>", "What people call it."),
	NAME(A, "node", "cluster", agent_conf, cluster_id, NULL, "The cluster's id."),
	NUMBER(A, "node", "shards", agent_conf, shards, 1, 32, 1, "1",
	       "Data groups, the same on every node. Fixed once there is data."),
	PATH(A, "node", "data", agent_conf, data, "data", "The folder of log and databases."),
	PATH(A, "node", "secret", agent_conf, secret, "node.key",
	     "This node's secret key, readable by its owner only."),
	CHOICE(A, "node", "core_dumps", agent_conf, core_dumps, "no|yes", 0, "no",
	       "yes: a crash may leave a core file, which holds secret keys and data."),
	CHOICE(A, "node", "joined", agent_conf, joined, "no|yes", 0, "no",
	       "yes: it was added to a running cluster, and is no member by its own say."),
	ADDRESS(A, "listen", "peer", agent_conf, peer,
		"Where it listens for the other nodes. With 0.0.0.0 or [::], [peer N] says where "
		"they "
		"reach it."),
	ADDRESS(A, "listen", "rpc", agent_conf, rpc, "Where it listens for clients."),
	MAYBE_ADDRESS(A, "listen", "http", agent_conf, http,
		      "Where it serves the HTTP API, health and metrics; off: nowhere."),
	MAYBE_ADDRESS(A, "listen", "mysql", agent_conf, mysql,
		      "Where it listens for clients of the MySQL protocol, who may use TLS."),
	CHOICE(A, "listen", "anonymous_loopback", agent_conf, anonymous_loopback, "no|yes", 0, "no",
	       "yes: HTTP and MySQL clients of this machine need no password, and are admins."),
	CHOICE(A, "listen", "insecure", agent_conf, insecure, "no|yes", 0, "no",
	       "yes: listen beyond this machine although nothing is encrypted; MySQL clients of "
	       "other machines may do without TLS."),
	TLS(A, agent_conf, "node.crt", "ca.crt", "ca.key"),
	CHOICE(A, "log", "level", agent_conf, log_level, "debug|info|warn|error", LOG_DEBUG, "info",
	       "The least of what is logged. SIGHUP reads this section again."),
	/* clang-format off: a list without commas of its own */
	LOG_PARTS(LOG_PART)
	/* clang-format on */
	NUMBER(A, "raft", "heartbeat_ms", agent_conf, heartbeat_ms, 5, 10000, 1, "50",
	       "A leader says this often that it lives."),
	NUMBER(A, "raft", "election_ms", agent_conf, election_ms, 20, 60000, 1, "300",
	       "Without a leader for this to twice this long, a voter stands for election. At "
	       "least "
	       "twice heartbeat_ms."),
	NUMBER(A, "raft", "inflight_messages", agent_conf, inflight_messages, 1, 64, 1, "32",
	       "Appends under way to one peer."),
	NUMBER(A, "raft", "inflight_mb", agent_conf, inflight_bytes, 1, 1024, MIB, "32",
	       "Their size together, MiB."),
	NUMBER(A, "raft", "append_kb", agent_conf, append_bytes, 4, 16384, 1024, "1024",
	       "Entries in one append, KiB."),
	NUMBER(A, "wal", "segment_mb", agent_conf, segment_bytes, 1, 1024, MIB, "64",
	       "One file of the log, MiB."),
	NUMBER(A, "wal", "tail_mb", agent_conf, tail_bytes, 1, 4096, MIB, "16",
	       "The newest entries, kept in memory for slower peers, MiB."),
	NUMBER(A, "wal", "keep_entries", agent_conf, wal_keep_entries, 0, 1000000000, 1, "100000",
	       "Entries of each group that stay when the log is cut behind the data."),
	NUMBER(A, "wal", "keep_mb", agent_conf, wal_keep_bytes, 1, 1048576, MIB, "256",
	       "The log's size beyond which it is cut further than that, MiB."),
	NUMBER(A, "store", "cache_mb", agent_conf, cache_kib, 1, 65536, 1024, "256",
	       "Page cache of a namespace's writer, taken as needed, MiB."),
	NUMBER(A, "store", "reader_cache_mb", agent_conf, reader_cache_kib, 1, 4096, 1024, "4",
	       "Page cache of a reader's connection, MiB."),
	NUMBER(A, "store", "readers", agent_conf, readers, 1, 64, 1, "2", "Threads that read."),
	NUMBER(A, "store", "flush_ms", agent_conf, flush_ms, 1, 60000, 1, "8000",
	       "SQLite commits at the latest after this."),
	NUMBER(A, "store", "flush_rows", agent_conf, flush_rows, 1, 10000000, 1, "400000",
	       "SQLite commits at the latest after this many rows."),
	NUMBER(A, "store", "batch_requests", agent_conf, batch_requests, 1, 512, 1, "512",
	       "Requests in one entry."),
	NUMBER(A, "store", "batches_inflight", agent_conf, batches_inflight, 1, 64, 1, "4",
	       "Entries under way for one namespace."),
	NUMBER(A, "store", "statements", agent_conf, statements, 16, 65536, 1, "256",
	       "Prepared statements kept by a connection."),
	NUMBER(A, "store", "sessions", agent_conf, sessions, 100, 10000000, 1, "100000",
	       "Clients whose last write a namespace remembers."),
	NUMBER(A, "store", "files_reserve_mb", agent_conf, files_reserve_bytes, 0, 1000000000, MIB,
	       "0",
	       "Disk space that drover fs leaves free, MiB; 0: 5 %, at least 1 GiB, at most a "
	       "quarter."),
	NUMBER(A, "store", "files_heal_mb", agent_conf, files_heal_bytes, 1, 100000, MIB, "50",
	       "Missing copies of files are made at this speed, MiB a second."),
	NUMBER(A, "store", "files_away_s", agent_conf, files_away_s, 1, 8640000, 1, "600",
	       "A node's copies of files are replaced when it has been away for so long."),
	NUMBER(A, "store", "files_scrub_days", agent_conf, files_scrub_days, 0, 3650, 1, "30",
	       "Each copy of a file is read and checked once in so many days; 0: never."),
	NUMBER(A, "limits", "statement_ms", agent_conf, statement_ms, 1, 3600000, 1, "10000",
	       "Time of one statement."),
	NUMBER(A, "limits", "busy_ms", agent_conf, busy_ms, 0, 3600000, 1, "50",
	       "A write that keeps others waiting longer goes on beside them; 0: none."),
	NUMBER(A, "limits", "slow_ms", agent_conf, slow_ms, 0, 3600000, 1, "1000",
	       "The log names statements that take longer; 0: none."),
	NUMBER(A, "limits", "request_ms", agent_conf, request_ms, 1, 3600000, 1, "10000",
	       "Deadline of a request that names none."),
	NUMBER(A, "limits", "rows", agent_conf, rows, 1, 100000000, 1, "100000",
	       "Rows in one answer."),
	NUMBER(A, "limits", "answer_mb", agent_conf, answer_bytes, 1, 64, MIB, "32",
	       "One answer, MiB."),
	NUMBER(A, "limits", "request_mb", agent_conf, request_bytes, 1, 16, MIB, "16",
	       "One request, MiB."),
	NUMBER(A, "limits", "connections", agent_conf, connections, 8, 65536, 1, "1024",
	       "Connections at once."),
	NUMBER(A, "limits", "http_connections", agent_conf, http_connections, 1, 65536, 1, "1024",
	       "Connections of HTTP clients at once."),
	NUMBER(A, "limits", "mysql_connections", agent_conf, mysql_connections, 1, 65536, 1, "4096",
	       "Connections of MySQL clients at once."),
	NUMBER(A, "limits", "queued_requests", agent_conf, queued_requests, 1, 1000000, 1, "8192",
	       "Requests that wait in one group; more are refused as busy."),
	NUMBER(A, "limits", "silence_ms", agent_conf, silence_ms, 100, 600000, 1, "10000",
	       "A connection that says nothing for this long is closed."),
	NUMBER(A, "transactions", "open", agent_conf, transactions, 1, 100000, 1, "1000",
	       "Transactions over several requests that are open in one group at once."),
	NUMBER(A, "transactions", "idle_ms", agent_conf, transaction_idle_ms, 100, 86400000, 1,
	       "60000", "One whose client is silent for this long is rolled back."),
	NUMBER(A, "transactions", "total_ms", agent_conf, transaction_total_ms, 100, 86400000, 1,
	       "600000", "One that is not over after this is rolled back."),
	NUMBER(A, "transactions", "lock_wait_ms", agent_conf, lock_wait_ms, 0, 3600000, 1, "5000",
	       "A write waits this long for a row that an open transaction has changed."),
	NUMBER(A, "transactions", "rows", agent_conf, transaction_rows, 1000, 100000000, 1,
	       "1000000", "Rows that open transactions may have changed in one namespace."),
	NUMBER(A, "transactions", "changes_mb", agent_conf, transaction_bytes, 1, 65536, MIB, "256",
	       "Memory for the changes of one group's open transactions, MiB."),
	LIST(A, "replica", "source", agent_conf, replica_source,
	     "any, or nodes' ids with commas between", "any",
	     "Whom a replica follows: any voter, or these nodes, the first one first. Another "
	     "replica may be one."),
	LIST(A, "replica", "namespaces", agent_conf, replica_namespaces,
	     "names with commas between, or *", "*", "The namespaces that it holds; *: all."),
	LIST(A, "replica", "tables", agent_conf, replica_tables, "names with commas between, or *",
	     "*", "The tables that it holds, in each namespace; *: all."),
	NUMBER(A, "replica", "max_retries", agent_conf, replica_retries, 1, 1000, 1, "10",
	       "After this many attempts in a row it says so as an error, and tries once a "
	       "minute."),
	CHOICE(A, "replica", "compress", agent_conf, replica_compress, "no|yes", 0, "yes",
	       "Whether its source may compress what it sends (zstd)."),
	CHOICE(A, "replica", "ack_only", agent_conf, replica_ack_only, "no|yes", 0, "no",
	       "yes: acknowledges without keeping anything; only for measuring a source."),
	NAME(A, "peer *", "name", conf_node, name, "n<ID>", "What people call it."),
	CHOICE(A, "peer *", "role", conf_node, role, "voter|learner|replica", CONF_VOTER, "voter",
	       "As in cluster.ini."),
	ADDRESS(A, "peer *", "peer", conf_node, peer, "Where the other nodes reach it."),
	ADDRESS(A, "peer *", "rpc", conf_node, rpc, "Where clients reach it."),
	KEY(A, "peer *", "key", conf_node, key, "Its public key."),
	CHOICE(A, "user *", "role", conf_user, role, "admin|writer|reader", LINK_ROLE_ADMIN, NULL,
	       "What this user may do."),
	KEY(A, "user *", "key", conf_user, key, "The user's public key."),
#undef A
#define D "drover.ini"
	CHOICE(D, "console", "output", console_conf, output, "table|json|tsv", 0, "table",
	       "The form of results."),
	CHOICE(D, "console", "color", console_conf, color, "auto|always|never", 0, "auto",
	       "Colour: auto is on a terminal."),
	CHOICE(D, "console", "theme", console_conf, theme, "dark|light|contrast|mono", 0, "dark",
	       "The full-screen console's colours."),
	CHOICE(D, "console", "view", console_conf, view,
	       "nodes|dashboard|raft|latency|logs|wal|events|sql|load|files", 0, "nodes",
	       "What it shows first."),
	LIST(D, "console", "sort", console_conf, sort, "a column, and falling", "id",
	     "The order of its nodes."),
#undef D
};

const struct conf_key *conf_keys(size_t *ret_n)
{
	*ret_n = sizeof keys / sizeof keys[0];
	return keys;
}
