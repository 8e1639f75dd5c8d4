/* The cluster's feature level: which new data formats may be written because every node can read
 * them.
 *
 * While a cluster is upgraded node by node, its nodes run different versions. What all of them read
 * (log entries, the tables of group 0 and of namespaces, messages between nodes) therefore changes
 * only behind a feature of this list. Code that writes a new format checks first:
 *
 *     if (features_on(features, FEATURE_...))
 *             new form
 *     else
 *             the form of before
 *
 * Reading a new format needs no check: it may arrive as soon as the program knows it.
 *
 * The cluster's level is a row of group 0 (`secrets`, which every version has), kept by consensus.
 * It begins at VERSION_FEATURES_FIRST and never falls. The leader of group 0 raises it when every
 * member, learners and replicas included, is connected and announces that it understands the new
 * level. A member that is down, or whose version announces nothing, holds it back. On each node the
 * level takes effect once it is committed and recorded in the data directory (the file `features`),
 * so that a program that does not understand it refuses the directory and leaves it unchanged.
 *
 * Members announce what they understand first on every link (announcement.h). The others neither
 * send to nor accept messages from a node that does not understand the cluster's level, so that its
 * data does not change and nobody follows it; the log says what to do.
 *
 * To add a feature, add a line below. Its level is VERSION_FEATURES as long as that is unreleased,
 * else the next one (common/version.h).
 *
 * Threads: features_on, features_level and features_json: any; the others as noted.
 */
#ifndef DROVER_AGENT_MEMBERS_FEATURES_H
#define DROVER_AGENT_MEMBERS_FEATURES_H

#include "agent/base/environment.h"
#include "common/buf.h"
#include "common/config/conf.h"
#include "common/err.h"

#include <jansson.h>
#include <stdatomic.h>
#include <stdint.h>

enum feature {
	/* Members announce what they understand; a node that announces nothing is refused. */
	FEATURE_ANNOUNCED,
	/* Requests with operations on files (common/proto/fs.h). */
	FEATURE_FS,
	/* The store has MySQL's functions (agent/store/functions/functions.h), for statements that
	 * another node sends. */
	FEATURE_MYSQL_FUNCTIONS,
	/* Group 0 holds the id of the cluster's incarnation. */
	FEATURE_INCARNATION,
	/* Accounts have a host, and single privileges on each database. */
	FEATURE_PRIVILEGES,
	/* A schema change carries the time zone rules that it depends on. */
	FEATURE_ZONE_RULES,
	/* A hidden table can lock all tables of a database (FLUSH TABLES WITH READ LOCK). */
	FEATURE_READ_LOCK,
	/* Transactions may have isolation levels (common/proto/isolation.h). */
	FEATURE_ISOLATION,
	/* The file operations of fs_needs_level_3 (common/proto/fs.h). */
	FEATURE_FS_SHARING,
	/* Group 0 holds cluster-wide settings. */
	FEATURE_SETTINGS,
	/* Group 0 holds the target of a continuous backup, to which its leader ships. */
	FEATURE_BACKUP,
	/* MySQL tables have format 2 (common/mysql/schema/table.h), and the store has its
	   functions. */
	FEATURE_MYSQL_FORMAT_2,
	/* Leaders gather statistics by themselves, and all nodes load them without disturbing
	 * transactions or feeds. */
	FEATURE_STATISTICS,
	/* A namespace's file, and so a snapshot, may have hidden tables
	   (agent/store/online/tree.h). */
	FEATURE_ONLINE,
	/* Namespaces have options (namespace_options.h), and the formats that these need. */
	FEATURE_NAMESPACE_OPTIONS,
	/* Group 0 holds the nodes' priorities and zones, and pinned leaders. */
	FEATURE_PLACEMENT,
	/* Namespaces record which versions of SQLite they depend on. */
	FEATURE_SQLITE_VERSIONS,
	/* Triggers call my_duplicate() (agent/store/transaction/duplicates.h). */
	FEATURE_DUPLICATE_LOCKS,
	/* Requests need none of the texts of common/proto/legacy.h. */
	FEATURE_TYPED_REQUESTS,
	/* Leaders may request leases (agent/raft/lease.h). */
	FEATURE_LEASE,
	/* Users may have the role proxy, and clients can be fenced (REQUEST_FENCE). */
	FEATURE_PROXY,
	/* Table privileges, definers, events, geometry and the SQL functions that came with them.
	 */
	FEATURE_APPLICATIONS,
	/* Format 2 of offline queues, and of the tables with which they are merged. */
	FEATURE_MERGE_FORMAT_2,
	/* The log names the user of each transaction, group 0 holds the target of alerts, and
	 * backups may have the formats of 0.4.0. */
	FEATURE_OPERATIONS,
	/* The SQL functions that correct results of 0.4.0, and the setting mysql_checks. */
	FEATURE_CORRECTIONS,
	/* Offline queues mark assigned columns, and record how much of them is acknowledged. */
	FEATURE_MERGE_FORMAT_3,
	/* A forwarded request names the id of the namespace that it was planned for. */
	FEATURE_PLANNED_NAMESPACE,
	/* Database files have page checksums, and members give each other copies to repair them. */
	FEATURE_CHECKSUMS,
	/* Group 0 holds the values of MySQL's global variables. */
	FEATURE_GLOBAL_VARIABLES,
	/* An account may have a second password. */
	FEATURE_SECOND_PASSWORD,
	/* The log reserves ranges of AUTO_INCREMENT numbers. */
	FEATURE_ID_RANGES,
	/* A proxy may replay a transaction, with the values that were generated for it. */
	FEATURE_REPLAY,
	/* A proxy's session may have CLIENT_DEPRECATE_EOF, and nodes know of a proxy's TLS. */
	FEATURE_DEFAULT_CLIENTS,
	/* Results, also those in the log, may have effects (common/proto/effects.h). */
	FEATURE_EFFECTS,
	/* Log entries may have optional items (common/proto/record.h). */
	FEATURE_OPTIONAL_ITEMS,
	FEATURES_END
};

struct announced_fitness;
struct features;

/* Does every member understand it? Once true, it stays true. One atomic read. */
bool features_on(const struct features *f, enum feature feature);
/* Sets the error for a request that needs a feature that is not on. ERR_UNSUPPORTED: the text names
 * a member whose program is too old; ERR_BUSY: not all members have connected yet. `what` names the
 * feature in the plural: "file systems". Any thread. */
int features_missing(struct features *f, enum feature feature, const char *what, struct err *e);
/* Has every other member connected? Any thread. */
bool features_all_heard(struct features *f);
/* The level that enables a feature. */
unsigned features_level_of(enum feature feature);
/* The cluster's level, as far as this node knows. */
unsigned features_level(const struct features *f);
/* True while a member's last announcement has other libraries than this node (libraries.h). */
const atomic_bool *features_mixed_libraries(const struct features *f);
/* The members' SQLite libraries (sqlite_versions.h). They exist as long as the features. */
struct sqlite_versions *features_sqlite(const struct features *f);
/* {"level":1,"understands":2,"waits_for":"n3 (it says nothing: drover 0.1.0)"}; waits_for only on
 * group 0's leader while the level could be higher. */
json_t *features_json(struct features *f);

/* --- for the node itself --- */

/* The row's value is one byte, the level. */
#define FEATURES_SELECT "SELECT value FROM secrets WHERE name = 'features'"

#define FEATURES_WAITS_MAX 160

struct value;
struct peers;
struct member_list;
struct problems;
struct identity;

/* They must outlive the features. */
struct features_options {
	const struct agent_conf *conf;
	const struct environment *env;
	struct member_list *members;
	struct problems *problems;
	struct identity *identity; /* is announced too */
};

/* ERR_UNSUPPORTED: the data directory belongs to a later version; it was not changed. */
int features_new(struct features **ret_features, const struct features_options *o, struct err *e);
/* Call it once the links exist, before anything runs. */
void features_peers(struct features *f, struct peers *peers);

/* Takes a row of FEATURES_SELECT that group 0 has applied and committed; group 0's thread. ctx: the
 * features. It is a row callback for store_select. */
int features_row(void *ctx, const struct value *v, unsigned n);

/* The same, when a write by this node found the level committed. Any thread. */
void features_agreed(struct features *f, unsigned level);

/* features_announce writes this node's announcement. features_announced evaluates a peer's and
 * returns its standing (peers.h): the level it understands, or 0 when the two cannot work together.
 * Any thread. */
void features_announce(struct features *f, struct buf *b);
unsigned features_announced(struct features *f, uint32_t peer, struct slice body);
/* Sets the fitness for this node's next announcements. Returns whether it has changed. */
bool features_set_fitness(struct features *f, const struct announced_fitness *fitness);
/* As that peer last announced it; all zero if it never has. */
struct announced_fitness features_fitness_of(struct features *f, uint32_t id);
/* Appends the tokens of this node and its peers that are founders (identity.h). Any thread. */
void features_put_founders(struct features *f, struct buf *b);
/* Says which members hold back a higher level; "": none. Any thread. */
void features_wait_for(struct features *f, const char *whom);
/* Applies an agreed level, and logs which peers are refused. Called by the background thread about
 * once a second. */
void features_step(struct features *f, uint64_t now_ms);

#endif
