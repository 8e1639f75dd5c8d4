/* What a node sends about itself, first on every link that it opens to another (peers.h): its
 * version, the feature level it understands, the settings that must be the same on every node, and
 * its fitness to lead.
 *
 * On the wire: varint understands, varint level, byte string version, varint n, then n times {byte
 * strings key, value}, then the incarnation (identity_put) if the node has one. Readers ignore what
 * follows and settings they do not know, so that later versions can add more.
 *
 * Threads: no state.
 */
#ifndef DROVER_AGENT_MEMBERS_ANNOUNCEMENT_H
#define DROVER_AGENT_MEMBERS_ANNOUNCEMENT_H

#include "common/config/conf.h"
#include "common/proto/incarnation.h"
#include "common/sqlite/need.h"
#include "common/version.h"
#include "common/proto/wire.h"

#define ANNOUNCEMENT_BYTES_MAX 1024

enum announced_setting {
	ANNOUNCED_SHARDS,   /* decides which group a namespace is in */
	ANNOUNCED_SESSIONS, /* decides which clients' last writes are remembered */
	ANNOUNCED_SETTINGS
};
/* The setting's name, as in "[node] shards" of agent.ini. */
extern const char *const announced_keys[ANNOUNCED_SETTINGS];

/* How fit a node is to lead (agent/consensus/fitness.h). All zero from releases up to 0.4.0. */
struct announced_fitness {
	uint32_t wait_ms;	    /* the longest recent wait for its disk */
	uint32_t rank;		    /* enum fitness, apart from the state of its copies */
	uint64_t damaged, unusable; /* a bit for each group with a damaged or unusable copy */
};

struct announcement {
	uint32_t understands; /* the highest feature level that its program knows */
	uint32_t level;	      /* the cluster's level, as far as this node knows */
	char version[VERSION_TEXT_MAX];
	uint64_t settings[ANNOUNCED_SETTINGS]; /* 0: not announced */
	struct incarnation incarnation;
	uint64_t founder;	      /* identity_founder; sent among the settings unless it is 0 */
	uint64_t libraries;	      /* libraries_fingerprint; sent in the same way */
	struct sqlite_library sqlite; /* sent in the same way */
	struct announced_fitness fitness; /* sent in the same way if wait_ms is not 0 */
	bool stranger;			  /* not sent: the receiver's identity_is_stranger */
};

void announcement_put(struct buf *b, const struct announcement *a);
/* false: malformed. */
bool announcement_get(struct announcement *ret_said, struct slice body);

/* What another node's announcement means for the node that announces `mine`, most severe first. */
enum announcement_verdict {
	ANNOUNCED_SELF_OLD, /* this node does not understand the cluster's feature level */
	ANNOUNCED_PEER_OLD, /* the other node does not */
	ANNOUNCED_FOREIGN,  /* the data of the two belong to different clusters */
	ANNOUNCED_APART,    /* a setting differs that must be equal for the two to work together */
	ANNOUNCED_DIFFERS,  /* another setting differs that should be equal */
	ANNOUNCED_MIXED,    /* only the versions differ: an upgrade is under way */
	ANNOUNCED_SAME
};
/* `name` is the other node's, for the texts: ret_detail says what is wrong, ret_remedy what to do.
 * Both may be NULL. */
enum announcement_verdict announcement_judge(const struct announcement *mine,
					     const struct announcement *theirs, const char *name,
					     char *ret_detail, char *ret_remedy, size_t size);
/* The release that introduced a feature level. */
const char *announcement_since(unsigned level);

#endif
