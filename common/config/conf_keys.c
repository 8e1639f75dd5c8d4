/* The table of keys: what the parser accepts, the writer explains and the man page lists. */
#include "common/config/conf.h"

#include <stddef.h>

#define FIELD(st, field) offsetof(struct st, field), sizeof(((struct st *)0)->field)

#define NAME(file, section, key, st, field, fallback, help)                                  \
	{                                                                                    \
		file, section, key,                                                          \
			"up to 63 letters, digits, '.', '_' or '-', starting with a letter", \
			fallback, help, CONF_NAME, FIELD(st, field), 0, 0, 0                 \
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
/* An optional public key. If it is missing, it is learned from the other nodes. */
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

#define TLS(file, st, cert_file, authority_file, key_file)                               \
	CHOICE(file, "tls", "tls", st, tls.use, "auto|yes|no", CONF_TLS_AUTO, "auto",    \
	       "Whether all connections are encrypted; auto: if a certificate exists."), \
		PATH(file, "tls", "ca", st, tls.ca, authority_file,                      \
		     "CA certificate of the cluster; the file may hold several."),       \
		PATH(file, "tls", "cert", st, tls.cert, cert_file,                       \
		     "Certificate for the secret key."),                                 \
		PATH(file, "tls", "ca_key", st, tls.ca_key, key_file,                    \
		     "Secret key of the CA; needed only to issue certificates.")

/* A row, comma included, for each of LOG_PARTS. */
#define LOG_PART(id, name, help)                                               \
	CHOICE("agent.ini", "log", name, agent_conf, log_parts[LOG_PART_##id], \
	       "as_level|debug|info|warn|error", 0, "as_level", help),

#define MIB 1048576

static const struct conf_key keys[] = {
#define C "cluster.ini"
	NAME(C, "cluster", "id", cluster_conf, id, NULL,
	     "Cluster name; nodes and users of other clusters are rejected."),
	NUMBER(C, "cluster", "shards", cluster_conf, shards, 1, 32, 1, "1",
	       "Number of data groups; fixed once there is data."),
	CHOICE(C, "cluster", "initial_mysql_defaults", cluster_conf, initial_mysql_defaults,
	       "no|yes", 0, "no", "yes: created with --mysql-defaults."),
	CHOICE(C, "cluster", "initial_mysql_compat", cluster_conf, initial_mysql_compat, "no|8.4",
	       0, "no", "8.4: created with --mysql-compat 8.4."),
	NAME(C, "cluster", "user", cluster_conf, user, "admin", "User that drover connects as."),
	PATH(C, "cluster", "user_key", cluster_conf, user_key, "keys/admin.key",
	     "That user's secret key, readable by its owner only."),
	TLS(C, cluster_conf, "keys/admin.crt", "keys/ca.crt", "keys/ca.key"),
	TEXT(C, "tls", "names", cluster_conf, tls.names,
	     "comma-separated DNS names and IP addresses", "none",
	     "Further names in every node's certificate, such as a load balancer's; 'drover cert "
	     "renew all' applies them."),
	NAME(C, "node *", "name", conf_node, name, "n<ID>", "Node name."),
	CHOICE(C, "node *", "role", conf_node, role, "voter|learner|replica", CONF_VOTER, "voter",
	       "Only voters elect leaders and commit; at most 9 nodes are voters."),
	ADDRESS(C, "node *", "peer", conf_node, peer, "Address for other nodes."),
	ADDRESS(C, "node *", "rpc", conf_node, rpc, "Address for clients."),
	MAYBE_KEY(C, "node *", "key", conf_node, key, "from the other nodes", "Public key."),
	PLACE(C, "node *", "dir", conf_node, dir, "node<ID>",
	      "Directory with agent.ini, log and pid file; with ssh, on the node's host."),
	CHOICE(C, "node *", "control", conf_node, control, "local|ssh|none|container",
	       CONF_CONTROL_LOCAL, "local",
	       "How the node is started and signalled: as a local process, over ssh, not at all "
	       "(it is only queried), or as a local container."),
	TEXT(C, "node *", "ssh", conf_node, ssh, "[user@]host[:port]", "host of rpc",
	     "With control = ssh: the destination; your ssh configuration applies."),
	CHOICE(C, "node *", "sudo", conf_node, sudo, "no|yes", 0, "no",
	       "With control = ssh: become root with sudo, which must need no password."),
	TEXT(C, "node *", "agent", conf_node, agent, "a program on its host", "droverd",
	     "With control = ssh: the agent program; droverd is searched for in dir, then in "
	     "PATH."),
	TEXT(C, "node *", "image", conf_node, image, "an image name", CONF_IMAGE,
	     "With control = container: the image."),
	TEXT(C, "node *", "options", conf_node, options, "options of 'docker run'", "none",
	     "With control = container: extra options, such as --memory=512m."),
	MAYBE_ADDRESS(C, "proxy *", "listen", conf_proxy, listen,
		      "Listen address for MySQL clients."),
	TEXT(C, "proxy *", "socket", conf_proxy, socket, "a path on its host", "off",
	     "Unix socket for MySQL clients."),
	MAYBE_ADDRESS(C, "proxy *", "metrics", conf_proxy, metrics,
		      "Listen address for metrics over HTTP."),
	CHOICE(C, "proxy *", "insecure", conf_proxy, insecure, "no|yes", 0, "no",
	       "yes: accept clients from other hosts without TLS."),
	CHOICE(C, "proxy *", "tls", conf_proxy, tls, "auto|yes|no", CONF_TLS_AUTO, "auto",
	       "Whether clients are offered TLS; auto: with tls_cert, or if an account needs it."),
	TEXT(C, "proxy *", "tls_cert", conf_proxy, tls_cert, "a path on its host", "off",
	     "Certificate for clients, in PEM; off: a self-signed one."),
	TEXT(C, "proxy *", "tls_key", conf_proxy, tls_key, "a path on its host", "off",
	     "The key of tls_cert."),
	CHOICE(C, "proxy *", "replay", conf_proxy, no_replay, "yes|no", 0, "yes",
	       "no: a transaction that loses its node or leader fails, and is not run again."),
	NUMBER(C, "proxy *", "drain_ms", conf_proxy, drain_ms, 0, 3600000, 1, "30000",
	       "How long clients may stay when the proxy stops or is replaced."),
	CHOICE(C, "proxy *", "control", conf_proxy, host.control, "ssh|none|container",
	       CONF_CONTROL_SSH, "none",
	       "How drover installs and upgrades it: over ssh, not at all, or as a local "
	       "container."),
	TEXT(C, "proxy *", "ssh", conf_proxy, host.ssh, "[user@]host[:port]", "none",
	     "With control = ssh: the destination."),
	CHOICE(C, "proxy *", "sudo", conf_proxy, host.sudo, "no|yes", 0, "no",
	       "With control = ssh: become root with sudo, which must need no password."),
	TEXT(C, "proxy *", "dir", conf_proxy, host.dir, "a path on its host", "none",
	     "With control = ssh: the directory with its program and files."),
	TEXT(C, "proxy *", "image", conf_proxy, host.image, "an image name", CONF_IMAGE,
	     "With control = container: the image."),
	MAYBE_ADDRESS(C, "proxy *", "address", conf_proxy, host.peer,
		      "With control = container: its address in the containers' network."),
#undef C
#define A "agent.ini"
	NUMBER(A, "node", "id", agent_conf, id, 1, 65535, 1, NULL, "Node id; it never changes."),
	NAME(A, "node", "name", agent_conf, name, "n<ID>", "Node name."),
	NAME(A, "node", "cluster", agent_conf, cluster_id, NULL, "The cluster's id."),
	NUMBER(A, "node", "shards", agent_conf, shards, 1, 32, 1, "1",
	       "Number of data groups, the same on every node; fixed once there is data."),
	PATH(A, "node", "data", agent_conf, data, "data", "Directory for log and databases."),
	PATH(A, "node", "secret", agent_conf, secret, "node.key",
	     "This node's secret key, readable by its owner only."),
	CHOICE(A, "node", "core_dumps", agent_conf, core_dumps, "no|yes", 0, "no",
	       "yes: allow core dumps, which contain secret keys and data."),
	CHOICE(A, "node", "damage_faults", agent_conf, damage_faults, "no|yes", 0, "no",
	       "whether drover fault may damage this node's files, for tests."),
	CHOICE(A, "node", "joined", agent_conf, joined, "no|yes", 0, "no",
	       "yes: added to a running cluster, whose log decides whether it is a member."),
	CHOICE(A, "node", "initial_mysql_defaults", agent_conf, initial_mysql_defaults, "no|yes", 0,
	       "no", "yes: a new cluster stores the setting mysql_defaults = yes."),
	CHOICE(A, "node", "initial_mysql_compat", agent_conf, initial_mysql_compat, "no|8.4", 0,
	       "no", "8.4: a new cluster stores the setting mysql_compat = 8.4."),
	ADDRESS(A, "listen", "peer", agent_conf, peer,
		"Listen address for other nodes. With 0.0.0.0 or [::], they connect to the address "
		"in [peer N]."),
	ADDRESS(A, "listen", "rpc", agent_conf, rpc, "Listen address for clients."),
	MAYBE_ADDRESS(A, "listen", "http", agent_conf, http,
		      "Listen address for the HTTP API, health checks and metrics."),
	MAYBE_ADDRESS(A, "listen", "mysql", agent_conf, mysql,
		      "Listen address for MySQL clients, which may use TLS."),
	PATH(A, "listen", "mysql_socket", agent_conf, mysql_socket, "off",
	     "Unix socket for MySQL clients on this host, in addition to mysql."),
	CHOICE(A, "listen", "anonymous_loopback", agent_conf, anonymous_loopback, "no|yes", 0, "no",
	       "yes: local HTTP and MySQL clients are admins without a password."),
	CHOICE(A, "listen", "insecure", agent_conf, insecure, "no|yes", 0, "no",
	       "yes: allow unencrypted connections from other hosts, including MySQL clients "
	       "without TLS."),
	TLS(A, agent_conf, "node.crt", "ca.crt", "ca.key"),
	CHOICE(A, "log", "level", agent_conf, log_level, "debug|info|warn|error", LOG_DEBUG, "info",
	       "Lowest level that is logged. SIGHUP reloads this section."),
	/* clang-format off: a list without commas of its own */
	LOG_PARTS(LOG_PART)
	/* clang-format on */
	NUMBER(A, "raft", "heartbeat_ms", agent_conf, heartbeat_ms, 5, 10000, 1, "50",
	       "Interval between the leader's heartbeats."),
	NUMBER(A, "raft", "election_ms", agent_conf, election_ms, 20, 60000, 1, "300",
	       "A voter starts an election after one to two times this long without a leader. At "
	       "least twice heartbeat_ms."),
	NUMBER(A, "raft", "lease_ms", agent_conf, lease_ms, 0, 10000, 1, "0",
	       "Leader lease: linearizable reads at the leader rely on clocks instead of a round "
	       "trip, "
	       "and failover takes at least this long. 0: none; else at least twice heartbeat_ms."),
	NUMBER(A, "raft", "inflight_messages", agent_conf, inflight_messages, 1, 64, 1, "32",
	       "AppendEntries messages in flight to one peer."),
	NUMBER(A, "raft", "inflight_mb", agent_conf, inflight_bytes, 1, 1024, MIB, "32",
	       "Total size of those messages, MiB."),
	NUMBER(A, "raft", "append_kb", agent_conf, append_bytes, 4, 16384, 1024, "1024",
	       "Size of one AppendEntries message, KiB."),
	CHOICE(A, "raft", "balance", agent_conf, balance, "no|yes", 0, "yes",
	       "Spread leaders over the voters with the highest priority; no: follow only pins."),
	NUMBER(A, "raft", "balance_settle_ms", agent_conf, balance_settle_ms, 100, 3600000, 1,
	       "5000", "How long a node must be healthy before leadership is moved to it."),
	NUMBER(A, "raft", "balance_lag_ms", agent_conf, balance_lag_ms, 1, 10000, 1, "25",
	       "Leadership is not moved to a node that lags the majority by more than this."),
	NUMBER(A, "raft", "balance_hold_s", agent_conf, balance_hold_s, 0, 31536000, 1, "600",
	       "How long a node keeps its groups after a manual transfer to it."),
	NUMBER(A, "wal", "segment_mb", agent_conf, segment_bytes, 1, 1024, MIB, "64",
	       "Size of one log segment file, MiB."),
	NUMBER(A, "wal", "tail_mb", agent_conf, tail_bytes, 1, 4096, MIB, "16",
	       "Cache of the newest entries for slower peers, MiB."),
	NUMBER(A, "wal", "keep_entries", agent_conf, wal_keep_entries, 0, 1000000000, 1, "100000",
	       "Entries kept for each group when the log is compacted."),
	NUMBER(A, "wal", "keep_mb", agent_conf, wal_keep_bytes, 1, 1048576, MIB, "256",
	       "Log size above which fewer entries are kept, MiB."),
	NUMBER(A, "wal", "unshipped_mb", agent_conf, wal_unshipped_bytes, 0, 1048576, MIB, "4096",
	       "Additional log kept until the continuous backup or an export has shipped it, MiB."),
	NUMBER(A, "store", "cache_mb", agent_conf, cache_kib, 1, 65536, 1024, "256",
	       "Page cache of a namespace's writer, allocated as needed, MiB."),
	NUMBER(A, "store", "reader_cache_mb", agent_conf, reader_cache_kib, 1, 4096, 1024, "4",
	       "Page cache of a reader connection, MiB."),
	NUMBER(A, "store", "readers", agent_conf, readers, 0, 64, 1, "0",
	       "Reader threads; 0: according to the number of processors."),
	NUMBER(A, "store", "flush_ms", agent_conf, flush_ms, 1, 60000, 1, "8000",
	       "Longest time between SQLite commits."),
	NUMBER(A, "store", "verify_every_ms", agent_conf, verify_every_ms, 0, 2592000000, 1,
	       "86400000", "Time between comparisons of the nodes' data; 0: none."),
	CHOICE(A, "store", "auto_repair", agent_conf, auto_repair, "no|yes", 0, "yes",
	       "Replace a damaged database or log with a copy from another node."),
	NUMBER(A, "store", "scrub_mb", agent_conf, scrub_bytes, 0, 100000, MIB, "2",
	       "Rate at which databases and the log are read to find damage, MiB/s; 0: never."),
	NUMBER(A, "store", "reserve_mb", agent_conf, reserve_bytes, 0, 1048576, MIB, "256",
	       "Disk space kept so that data can be deleted from a full disk."),
	NUMBER(A, "store", "flush_rows", agent_conf, flush_rows, 1, 10000000, 1, "400000",
	       "Most rows written between SQLite commits."),
	NUMBER(A, "store", "online_rows", agent_conf, online_rows, 0, 1000000, 1, "20000",
	       "Tables of this size are indexed, converted and dropped beside writes; 0: none."),
	CHOICE(A, "store", "statistics", agent_conf, statistics, "no|yes", 0, "yes",
	       "Gather the statistics by which indexes are chosen without being asked to."),
	NUMBER(A, "store", "compact_mb", agent_conf, compact_bytes, 0, 1048576, MIB, "16",
	       "Least unused space for which a database is rewritten by itself, MiB; 0: never."),
	NUMBER(A, "store", "batch_requests", agent_conf, batch_requests, 1, 512, 1, "512",
	       "Write requests per log entry."),
	NUMBER(A, "store", "batches_inflight", agent_conf, batches_inflight, 1, 64, 1, "4",
	       "Uncommitted entries per group; 4 times as many for a contended row."),
	NUMBER(A, "store", "statements", agent_conf, statements, 16, 65536, 1, "256",
	       "Prepared statements cached per connection."),
	NUMBER(A, "store", "sessions", agent_conf, sessions, 100, 10000000, 1, "100000",
	       "Clients whose last write a namespace remembers."),
	NUMBER(A, "store", "files_reserve_mb", agent_conf, files_reserve_bytes, 0, 1000000000, MIB,
	       "0",
	       "Disk space that drover fs leaves free, MiB; 0: 5 %, at least 1 GiB, at most a "
	       "quarter of the disk."),
	NUMBER(A, "store", "files_heal_mb", agent_conf, files_heal_bytes, 1, 100000, MIB, "50",
	       "Rate at which missing copies of files are recreated, MiB/s."),
	NUMBER(A, "store", "files_away_s", agent_conf, files_away_s, 1, 8640000, 1, "600",
	       "Downtime after which a node's copies of files are recreated elsewhere."),
	NUMBER(A, "store", "files_scrub_days", agent_conf, files_scrub_days, 0, 3650, 1, "30",
	       "Interval at which each copy of a file is verified; 0: never."),
	NUMBER(A, "store", "files_compact_s", agent_conf, files_compact_s, 0, 86400, 1, "300",
	       "Interval at which fragmented files are compacted; 0: never."),
	NUMBER(A, "limits", "statement_ms", agent_conf, statement_ms, 1, 3600000, 1, "10000",
	       "Time limit of one statement."),
	NUMBER(A, "limits", "statement_mb", agent_conf, statement_bytes, 32, 1048576, MIB, "1024",
	       "Memory limit of one statement, MiB; larger sorts use the disk."),
	NUMBER(A, "limits", "write_ms", agent_conf, write_ms, 0, 86400000, 1, "600000",
	       "Time limit to which a client may raise that of a write."),
	NUMBER(A, "limits", "write_mb", agent_conf, write_bytes, 0, 1048576, MIB, "4096",
	       "Most changes of a write or a transaction, MiB; one log entry is always allowed."),
	NUMBER(A, "limits", "busy_ms", agent_conf, busy_ms, 0, 3600000, 1, "50",
	       "A write that blocks others for longer continues alongside them; 0: never."),
	NUMBER(A, "limits", "slow_ms", agent_conf, slow_ms, 0, 3600000, 1, "1000",
	       "Statements that take longer are logged; 0: none."),
	NUMBER(A, "limits", "slow_link_ms", agent_conf, slow_link_ms, 0, 3600000, 1, "250",
	       "A link with a longer round trip is reported as slow; 0: never."),
	CHOICE(A, "limits", "statement_stats", agent_conf, statement_stats, "no|yes", 0, "yes",
	       "Collect the statistics that drover top shows."),
	NUMBER(A, "limits", "request_ms", agent_conf, request_ms, 1, 3600000, 1, "10000",
	       "Default timeout of a request."),
	NUMBER(A, "limits", "rows", agent_conf, rows, 1, 100000000, 1, "100000",
	       "Most rows in one result; in a streamed one only if this is set."),
	NUMBER(A, "limits", "answer_mb", agent_conf, answer_bytes, 1, 64, MIB, "32",
	       "Largest response, MiB; of a streamed result only if this is set."),
	NUMBER(A, "limits", "request_mb", agent_conf, request_bytes, 1, 16, MIB, "16",
	       "Largest request, MiB."),
	NUMBER(A, "limits", "connections", agent_conf, connections, 8, 65536, 1, "1024",
	       "Most connections of peers and native clients."),
	NUMBER(A, "limits", "http_connections", agent_conf, http_connections, 1, 65536, 1, "1024",
	       "Most HTTP connections."),
	NUMBER(A, "limits", "mysql_connections", agent_conf, mysql_connections, 1, 65536, 1, "4096",
	       "Most MySQL connections."),
	NUMBER(A, "limits", "mysql_loops", agent_conf, mysql_loops, 0, 64, 1, "0",
	       "Event loops for MySQL clients; 0: according to the number of processors."),
	NUMBER(A, "limits", "queued_requests", agent_conf, queued_requests, 1, 1000000, 1, "8192",
	       "Most queued requests per group; more are refused as busy."),
	NUMBER(A, "limits", "silence_ms", agent_conf, silence_ms, 100, 600000, 1, "10000",
	       "A connection that is silent for this long is closed."),
	NUMBER(A, "transactions", "open", agent_conf, transactions, 1, 100000, 1, "5000",
	       "Most open interactive transactions per group."),
	NUMBER(A, "transactions", "idle_ms", agent_conf, transaction_idle_ms, 100, 86400000, 1,
	       "60000", "Idle time after which a transaction is rolled back."),
	NUMBER(A, "transactions", "total_ms", agent_conf, transaction_total_ms, 100, 86400000, 1,
	       "600000", "Age at which a transaction is rolled back."),
	NUMBER(A, "transactions", "lock_wait_ms", agent_conf, lock_wait_ms, 0, 3600000, 1, "5000",
	       "How long a write waits for a row locked by an open transaction."),
	NUMBER(A, "transactions", "rows", agent_conf, transaction_rows, 1000, 100000000, 1,
	       "1000000", "Most row locks in one namespace; then transactions lock tables."),
	NUMBER(A, "transactions", "changes_mb", agent_conf, transaction_bytes, 1, 65536, MIB, "256",
	       "Memory for the changes of one group's open transactions, MiB."),
	CHOICE(A, "transactions", "mysql_defaults", agent_conf, mysql_defaults, "no|yes", 0, "no",
	       "yes: MySQL sessions get the defaults that MySQL applications expect."),
	CHOICE(A, "transactions", "mysql_compat", agent_conf, mysql_compat, "no|8.4", 0, "no",
	       "8.4: metadata, result types and error numbers are those of MySQL 8.4. Implies "
	       "mysql_defaults."),
	CHOICE(A, "transactions", "mysql_checks", agent_conf, mysql_checks_warn, "reject|warn", 0,
	       "reject", "warn: statements that only 0.4.0 and earlier accepted get a warning."),
	LIST(A, "replica", "source", agent_conf, replica_source, "any, or comma-separated node ids",
	     "any",
	     "Nodes to follow: any voter, or these in order of preference. They may be replicas."),
	LIST(A, "replica", "namespaces", agent_conf, replica_namespaces,
	     "comma-separated names, or *", "*", "Namespaces to replicate; *: all."),
	LIST(A, "replica", "tables", agent_conf, replica_tables, "comma-separated names, or *", "*",
	     "Tables to replicate in each namespace; *: all."),
	NUMBER(A, "replica", "max_retries", agent_conf, replica_retries, 1, 1000, 1, "10",
	       "After this many failed attempts, log an error and retry once a minute."),
	NUMBER(A, "replica", "offline_mb", agent_conf, offline_bytes, 1, 1024, MIB, "64",
	       "Largest queue of offline writes for one namespace, MiB."),
	CHOICE(A, "replica", "compress", agent_conf, replica_compress, "no|yes", 0, "yes",
	       "Whether the source may compress the stream (zstd)."),
	CHOICE(A, "replica", "ack_only", agent_conf, replica_ack_only, "no|yes", 0, "no",
	       "yes: acknowledge entries without storing them; only to benchmark a source."),
	NAME(A, "peer *", "name", conf_node, name, "n<ID>", "Node name."),
	CHOICE(A, "peer *", "role", conf_node, role, "voter|learner|replica", CONF_VOTER, "voter",
	       "As in cluster.ini."),
	ADDRESS(A, "peer *", "peer", conf_node, peer, "Address for other nodes."),
	ADDRESS(A, "peer *", "rpc", conf_node, rpc, "Address for clients."),
	KEY(A, "peer *", "key", conf_node, key, "Public key."),
	CHOICE(A, "user *", "role", conf_user, role, "admin|writer|reader", LINK_ROLE_ADMIN, NULL,
	       "What this user may do."),
	KEY(A, "user *", "key", conf_user, key, "The user's public key."),
#undef A
#define D "drover.ini"
	CHOICE(D, "console", "output", console_conf, output, "table|json|tsv", 0, "table",
	       "Output format."),
	CHOICE(D, "console", "color", console_conf, color, "auto|always|never", 0, "auto",
	       "Colour output; auto: on a terminal."),
	CHOICE(D, "console", "theme", console_conf, theme, "dark|light|contrast|mono", 0, "dark",
	       "Colour theme of the console."),
	CHOICE(D, "console", "view", console_conf, view, CONF_VIEWS, 0, "nodes",
	       "Initial view of the console."),
	CHOICE(D, "console", "keys", console_conf, vi_keys, "default|vi", 0, "default",
	       "With vi, h, j, k, l, g and G move the cursor, and K kills."),
	LIST(D, "console", "sort", console_conf, sort, "a column, optionally with ', falling'",
	     "id", "Sort order of the console's nodes."),
#undef D
};

const struct conf_key *conf_keys(size_t *ret_n)
{
	*ret_n = sizeof keys / sizeof keys[0];
	return keys;
}
