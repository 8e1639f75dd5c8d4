/* What a node needs from its surroundings besides the network: disk, SQLite's VFS, random numbers
 * and time. droverd passes the machine's, the simulator its own. */
#ifndef DROVER_AGENT_BASE_ENVIRONMENT_H
#define DROVER_AGENT_BASE_ENVIRONMENT_H

#include "common/disk.h"

#include <stdint.h>

struct settings;

struct environment {
	const struct disk *disk; /* for the log and the flag files */
	const char *vfs;	 /* for SQLite; NULL: its default */
	uint64_t (*random)(void *ctx);
	void *random_ctx;
	/* Has a write occupied its group's writer thread for too long? NULL: decided by the
	 * clock. */
	bool (*late)(void *ctx);
	void *late_ctx;
	uint32_t checkpoint_ms;		   /* 0: the default for a real disk */
	uint64_t checkpoint_restart_bytes; /* 0: the default for a real disk */
	uint64_t snapshot_chunk_bytes;	   /* 0: the largest allowed */
	uint64_t stream_credit_bytes;	   /* per group, as a replica; 0: the network default */
	unsigned features;	   /* fixed feature level from the start; 0: as group 0 says */
	struct settings *settings; /* cluster-wide settings; NULL in a simulated node */
};

#endif
