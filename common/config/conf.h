/* The ini files: cluster.ini, which the command line reads; agent.ini, which droverd reads; and a
 * user's own drover.ini (drover.ini(5)). They are parsed with inih against one table of keys:
 * section, key, type, range, default and a line of help each. The man page's table is checked
 * against it.
 *
 * Errors are ERR_CONFIG with file, line and what is allowed: an unknown section or key, a duplicate
 * key or section, a value of the wrong form or out of range, a missing key without default. On
 * failure the output is untouched. Relative paths are relative to the ini file's directory and are
 * returned as absolute ones. A line holds at most CONF_LINE_MAX bytes (inih's limit); ';' after a
 * space starts a comment. So does '#', and quotes are removed, except in paths, lists and free
 * text, which can contain both. Sections, keys and choices ignore case.
 */
#ifndef DROVER_COMMON_CONFIG_CONF_H
#define DROVER_COMMON_CONFIG_CONF_H

#include "common/err.h"
#include "common/link.h"
#include "common/log.h"

#include <stdio.h>

#define CONF_NODES_MAX 64
#define CONF_PROXIES_MAX 32
#define CONF_USERS_MAX 256
#define CONF_PATH_MAX 1024
#define CONF_ADDRESS_MAX 128
#define CONF_ID_MAX 64
#define CONF_LINE_MAX 198
#define CONF_LIST_MAX CONF_LINE_MAX
#define CONF_TEXT_MAX CONF_LINE_MAX
#define CONF_VOTERS_MAX 9
#define CONF_ROWS_MAX 128	      /* keys of one kind of file */
#define CONF_IMAGE "localhost/drover" /* if cluster.ini names no other */

enum conf_role { CONF_VOTER, CONF_LEARNER, CONF_REPLICA };

/* How the command line starts and signals a node. */
enum conf_control {
	CONF_CONTROL_LOCAL,	/* a process on this machine */
	CONF_CONTROL_SSH,	/* on another host, over ssh */
	CONF_CONTROL_NONE,	/* not at all: the node is only asked over RPC */
	CONF_CONTROL_CONTAINER, /* a container on this machine, by docker or podman */
};

enum conf_tls_use { CONF_TLS_AUTO, CONF_TLS_YES, CONF_TLS_NO };

/* [tls], the same in both files: where the certificates are, beside the keys. */
struct conf_tls {
	enum conf_tls_use use; /* auto: if there is a certificate */
	char ca[CONF_PATH_MAX];
	char cert[CONF_PATH_MAX];
	char ca_key[CONF_PATH_MAX]; /* if it exists, certificates can be issued */
	char names[CONF_LIST_MAX];  /* further DNS names and IP addresses in nodes' certificates */
};

/* [node N] of cluster.ini and [peer N] of agent.ini. */
struct conf_node {
	uint32_t id; /* 1..65535, from the section's name */
	char name[LINK_NAME_MAX];
	enum conf_role role;
	char peer[CONF_ADDRESS_MAX]; /* host:port other nodes dial */
	char rpc[CONF_ADDRESS_MAX];  /* host:port clients dial */
	uint8_t key[LINK_KEY_BYTES]; /* public; see conf_has_key */
	/* cluster.ini only: */
	/* The node's directory, holds agent.ini; with CONTROL_SSH a path on its host, as written.
	 */
	char dir[CONF_PATH_MAX];
	enum conf_control control;
	char ssh[CONF_TEXT_MAX];   /* [user@]host[:port]; "": the host of rpc */
	char agent[CONF_TEXT_MAX]; /* CONTROL_SSH: the program on that host; "": droverd */
	bool sudo;		   /* CONTROL_SSH: commands on that host run through sudo */
	/* CONTROL_CONTAINER: rpc is where the container's port is published on this machine; peer
	 * is its address in the network that the cluster's containers share. */
	char image[CONF_TEXT_MAX];
	char options[CONF_TEXT_MAX]; /* more of `docker run`, separated by spaces */
	char network[CONF_ID_MAX];   /* not from the file: the cluster's id */
	bool removed; /* not from the file: the cluster reports that it is no longer a member */
};

/* [proxy NAME] of cluster.ini. NAME is also the user as whom the proxy connects. */
struct conf_proxy {
	/* Where it runs: name, control, ssh, sudo, dir, image and network. The id is 0. */
	struct conf_node host;
	char listen[CONF_ADDRESS_MAX];	/* "off" */
	char metrics[CONF_ADDRESS_MAX]; /* "off" */
	char socket[CONF_TEXT_MAX];	/* "": none */
	bool insecure;			/* clients on other hosts need no TLS */
	enum conf_tls_use tls;		/* for clients */
	char tls_cert[CONF_TEXT_MAX], tls_key[CONF_TEXT_MAX]; /* paths on its host; "": none */
	bool no_replay;					      /* do not replay lost transactions */
	uint32_t drain_ms;
};

struct cluster_conf {
	char path[CONF_PATH_MAX]; /* the file itself */
	char dir[CONF_PATH_MAX];  /* its directory */
	char id[CONF_ID_MAX];
	uint32_t shards;
	bool initial_mysql_defaults, initial_mysql_compat;
	char user[LINK_NAME_MAX];     /* the user as whom the command line connects */
	char user_key[CONF_PATH_MAX]; /* that user's secret key file */
	struct conf_tls tls;	      /* that user's certificate */
	uint32_t nodes_n;
	struct conf_node nodes[CONF_NODES_MAX]; /* by rising id */
	uint32_t proxies_n;
	struct conf_proxy proxies[CONF_PROXIES_MAX];
};

struct conf_user {
	char name[LINK_NAME_MAX];
	enum link_role role; /* admin, writer, reader */
	uint8_t key[LINK_KEY_BYTES];
};

/* Limits that agent.ini or a cluster-wide setting sets explicitly, to any value. Only then do they
 * apply to a streamed result; their defaults do not. */
enum conf_chosen {
	CONF_CHOSEN_ROWS = 1,
	CONF_CHOSEN_ANSWER_MB = 2,
	CONF_CHOSEN_STATEMENT_MS = 4,
	CONF_CHOSEN_TOTAL_MS = 8,
};

/* The atomic fields and the log levels change while the agent runs (conf_setting.h). A setting's
 * comment usually begins with its default, after the name of its key if that differs. */
struct agent_conf {
	char path[CONF_PATH_MAX];
	char dir[CONF_PATH_MAX];
	/* [node] */
	uint32_t id;
	char name[LINK_NAME_MAX];
	char cluster_id[CONF_ID_MAX];
	uint32_t shards;	    /* data groups, 1..32 */
	char data[CONF_PATH_MAX];   /* default: the ini's directory /data */
	char secret[CONF_PATH_MAX]; /* default: node.key */
	bool core_dumps;	    /* default no: they would contain keys and data */
	bool damage_faults;	    /* default no: `drover fault` may change stored bytes */
	bool joined;		    /* added to a running cluster: [peer]s as of that time */
	/* A new cluster begins with these among its stored settings. */
	bool initial_mysql_defaults, initial_mysql_compat;
	/* [listen] */
	char peer[CONF_ADDRESS_MAX];
	char rpc[CONF_ADDRESS_MAX];
	char http[CONF_ADDRESS_MAX];	  /* the HTTP API; "off" */
	char mysql[CONF_ADDRESS_MAX];	  /* for clients of the MySQL protocol; "off" */
	char mysql_socket[CONF_PATH_MAX]; /* a Unix socket for them; "": none */
	bool anonymous_loopback;	  /* no: MySQL and HTTP clients here need a password too */
	bool insecure;			  /* listen beyond loopback without TLS; default no */
	struct conf_tls tls;
	/* [log] */
	enum log_level log_level;	 /* default info */
	uint32_t log_parts[LOG_PARTS_N]; /* 0: as log_level; else the part's own level plus one */
	/* [raft] */
	uint32_t heartbeat_ms;		    /* 50 */
	uint32_t election_ms;		    /* 300: timeouts are between this and twice this */
	_Atomic uint32_t lease_ms;	    /* 0: leaders have no lease */
	uint32_t inflight_messages;	    /* 32 */
	uint64_t inflight_bytes;	    /* inflight_mb, 32 */
	uint64_t append_bytes;		    /* append_kb, 1024: bytes in one append message */
	_Atomic bool balance;		    /* yes: leaders are spread, and follow priorities */
	_Atomic uint32_t balance_settle_ms; /* 5000 */
	_Atomic uint32_t balance_lag_ms;    /* 25 */
	_Atomic uint32_t balance_hold_s;    /* 600 */
	/* [wal] */
	uint64_t segment_bytes; /* segment_mb, 64 */
	uint64_t tail_bytes;	/* tail_mb, 16: newest entries kept in memory */
	_Atomic uint64_t
		wal_keep_entries; /* keep_entries, 100000: kept for a group when the log is cut */
	_Atomic uint64_t wal_keep_bytes; /* keep_mb, 256: for all groups; above it more is cut */
	/* unshipped_mb, 4096: further log that is kept until the continuous backup or an export has
	 * shipped it. */
	_Atomic uint64_t wal_unshipped_bytes;
	/* [store] */
	uint32_t cache_kib; /* cache_mb, 256: writer's page cache per namespace, used as needed */
	uint32_t reader_cache_kib;	  /* reader_cache_mb, 4 */
	uint32_t readers;		  /* threads; 0 until descriptors_share() has chosen */
	_Atomic uint32_t flush_ms;	  /* 1000: maximum delay of a lazy commit */
	_Atomic uint32_t verify_every_ms; /* a day between comparisons of data; 0: none */
	_Atomic bool auto_repair;	  /* yes: damaged files are replaced without being asked */
	_Atomic uint64_t scrub_bytes; /* scrub_mb, 2: bytes checked for damage per second; 0: off */
	uint64_t reserve_bytes;	      /* reserve_mb, 256: disk space kept for a full disk */
	_Atomic uint32_t flush_rows;  /* 400000 */
	_Atomic uint32_t online_rows; /* 20000: DDL on larger tables runs alongside writes */
	_Atomic bool statistics;      /* yes: gather index statistics without ANALYZE */
	_Atomic uint64_t compact_bytes; /* compact_mb, 16: unused space that triggers a rewrite */
	uint32_t batch_requests;	/* 512 requests in one entry */
	_Atomic uint32_t batches_inflight; /* 4 uncommitted entries per namespace */
	uint32_t statements;		   /* 256 prepared statements kept per connection */
	uint32_t sessions;		   /* 100000 clients remembered per namespace */
	/* Contents of files (agent/chunks/): */
	/* files_reserve_mb: disk space they leave free; 0: a share of the disk's size. */
	uint64_t files_reserve_bytes;
	/* files_heal_mb, 50: bytes per second for recreating missing copies. */
	_Atomic uint64_t files_heal_bytes;
	/* 600: after this downtime, a node's copies are recreated elsewhere. */
	uint32_t files_away_s;
	uint32_t files_scrub_days;	  /* 30: between two checks of a chunk; 0: none */
	_Atomic uint32_t files_compact_s; /* 300: between two passes of compaction; 0: none */
	/* [limits] */
	_Atomic uint32_t statement_ms;	  /* 10000 */
	_Atomic uint64_t statement_bytes; /* statement_mb, 1024 */
	/* 50: a write that blocks others for longer continues alongside them; 0: never. */
	_Atomic uint32_t busy_ms;
	_Atomic uint32_t write_ms;     /* 600000: highest time limit that a write may request */
	_Atomic uint64_t write_bytes;  /* write_mb, 4096: of the changes of one request */
	_Atomic uint32_t slow_ms;      /* 1000: statements that take longer are logged; 0: none */
	_Atomic uint32_t slow_link_ms; /* 250: longer round trips are reported; 0: never */
	_Atomic bool statement_stats;  /* yes */
	uint32_t request_ms;	       /* 10000: default deadline of a request */
	_Atomic uint32_t rows;	       /* 100000 rows in an answer */
	uint64_t answer_bytes;	       /* answer_mb, 32 */
	uint64_t request_bytes;	       /* request_mb, 16 */
	uint32_t connections;	       /* 1024 */
	uint32_t http_connections;     /* 1024 */
	uint32_t mysql_connections;    /* 4096 */
	uint32_t mysql_loops;	       /* 0 until descriptors_share() has chosen */
	uint32_t queued_requests;      /* 8192 requests waiting per group */
	uint32_t silence_ms;	       /* 10000: a silent link is closed after this */
	/* [transactions], those over several requests */
	_Atomic uint32_t transactions;	       /* open, 1000: of one group */
	_Atomic uint32_t transaction_idle_ms;  /* idle_ms, 60000 */
	_Atomic uint32_t transaction_total_ms; /* total_ms, 600000 */
	uint32_t transaction_rows;	       /* rows, 1000000: locked or watched in a namespace */
	uint64_t transaction_bytes;	       /* changes_mb, 256: of all open ones of a group */
	_Atomic uint32_t lock_wait_ms;	       /* 5000 */
	_Atomic bool mysql_defaults;	       /* no */
	_Atomic bool mysql_compat;	       /* no; true: 8.4 */
	_Atomic bool mysql_checks_warn;	       /* mysql_checks, reject; true: warn */
	/* [replica]: for a node whose own [peer N] says role = replica */
	char replica_source[CONF_LIST_MAX];	/* "any", or nodes' ids, the preferred first */
	char replica_namespaces[CONF_LIST_MAX]; /* "*": all */
	char replica_tables[CONF_LIST_MAX];	/* "*": all */
	uint64_t offline_bytes;			/* offline_mb, 64 */
	uint32_t replica_retries;		/* max_retries, 10 */
	bool replica_compress;			/* yes */
	bool replica_ack_only;			/* acknowledges without storing anything */
	/* [peer N], this node included; [user NAME] */
	uint32_t peers_n;
	struct conf_node peers[CONF_NODES_MAX];
	uint32_t users_n;
	struct conf_user users[CONF_USERS_MAX];
	/* For each row of the key table: the file sets this cluster-wide setting. */
	bool overrides[CONF_ROWS_MAX];
	_Atomic unsigned chosen; /* enum conf_chosen */
};

int cluster_conf_load(const char *path, struct cluster_conf *ret_conf, struct err *e);
int agent_conf_load(const char *path, struct agent_conf *ret_conf, struct err *e);
/* The same from an open file. `path` is its name in messages; its directory need not exist. */
int cluster_conf_read(FILE *f, const char *path, struct cluster_conf *ret_conf, struct err *e);
int agent_conf_read(FILE *f, const char *path, struct agent_conf *ret_conf, struct err *e);

/* Writes a file that cluster_conf_load / agent_conf_load read back unchanged, with a comment for
 * each key. Defaults are commented out, and paths below c->dir are relative to it. Used by `drover
 * init`. ERR_INVALID: a value could not be read back, such as a path that is too long for a line or
 * has unsupported characters. */
int cluster_conf_write(FILE *f, const struct cluster_conf *c, struct err *e);
int agent_conf_write(FILE *f, const struct agent_conf *c, struct err *e);

/* Sets the defaults above; everything else is empty. */
void agent_conf_defaults(struct agent_conf *c);
/* Checks the rules between the keys of [raft]. ERR_CONFIG. */
int agent_conf_check_raft(const struct agent_conf *c, struct err *e);

/* Finds the nearest cluster.ini in the directory `start` or its parents, like git finds its
 * directory. ERR_NOT_FOUND. */
int cluster_conf_find(const char *start, char *ret_path, size_t size, struct err *e);

/* $XDG_CONFIG_HOME/drover/drover.ini: a user's defaults for the command line. */
struct console_conf {
	enum { CONF_OUTPUT_TABLE, CONF_OUTPUT_JSON, CONF_OUTPUT_TSV } output;
	enum { CONF_COLOR_AUTO, CONF_COLOR_ALWAYS, CONF_COLOR_NEVER } color;
	/* State of the full-screen console when it was last closed: */
	uint32_t theme; /* position in the list of allowed words, from 0 */
	uint32_t view;	/* the same */
	bool vi_keys;
	char sort[CONF_LIST_MAX];
};
/* Returns the defaults if the file does not exist. */
int console_conf_load(const char *path, struct console_conf *ret_conf, struct err *e);

/* Returns a list's items one by one, without surrounding spaces. *at starts as the text and
 * advances. False: none is left. */
bool conf_list_next(const char **at, char *ret_item, size_t size);
/* This node's own row among the peers; NULL if the configuration was not checked. */
const struct conf_node *agent_conf_self(const struct agent_conf *c);
bool agent_conf_is_replica(const struct agent_conf *c);
/* The addresses at which other nodes and clients reach this node: its listening address, or the one
 * in its own [peer N] if it listens on a wildcard address. */
const char *agent_conf_peer(const struct agent_conf *c);
const char *agent_conf_rpc(const struct agent_conf *c);

/* Whether links are encrypted. For `auto`, checks whether the certificate exists. */
bool conf_tls_on(const struct conf_tls *tls);

/* Whether its directory, with agent.ini, data and log, is on this machine. */
bool conf_is_here(const struct conf_node *node);

/* False: cluster.ini has no key for this node, so the other nodes provide it (members.h). Until
 * then nobody can authenticate as this node. */
bool conf_has_key(const struct conf_node *node);

/* "127.0.0.1:7001" -> port; 0: not host:port. */
unsigned conf_address_port(const char *address);
bool conf_address_is_loopback(const char *address);
/* Whether it stands for every address of the machine: 0.0.0.0, [::]. */
bool conf_address_is_any(const char *address);
/* Whether an optional address is set. */
bool conf_address_is_on(const char *address);
/* Letters, digits, '.', '_', '-', starting with a letter, and no word that means several nodes. */
bool conf_name_is_valid(const char *name);
/* The same, but not "join". */
bool conf_user_is_valid(const char *name);
/* The format of a node's `ssh`: [user@]host[:port]. */
bool conf_ssh_is_valid(const char *text);

enum conf_type {
	CONF_NAME,
	CONF_PATH,
	CONF_PLACE, /* a path that may be on another host: see check_cluster */
	CONF_TEXT,  /* one word, unchanged; the default is stored as "" */
	CONF_ADDRESS,
	CONF_KEY,
	CONF_NUMBER,
	CONF_CHOICE,
	CONF_LIST
};

/* One row per key, for the man page check and `--help`. */
struct conf_key {
	const char *file;    /* "cluster.ini", "agent.ini", "drover.ini" */
	const char *section; /* "node", "peer *" */
	const char *key;
	const char *allowed;  /* "1..32", "host:port", "yes|no" */
	const char *fallback; /* default as text, NULL: required; <ID>: the section's or node's
				 id */
	const char *help;
	/* How the value is stored, for the parser and the writer. */
	enum conf_type type;
	size_t offset, size;
	uint64_t least, most, unit; /* NUMBER; CHOICE: least is the first word's value */
};
const struct conf_key *conf_keys(size_t *ret_n);

/* The console's views, in the order of their tabs. */
#define CONF_VIEWS \
	"nodes|dashboard|raft|latency|logs|wal|events|sql|load|files|sessions|statements|data"

#endif
