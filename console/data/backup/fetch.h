/* Fetches one namespace's file of a fresh snapshot from a node (drover-formats(7), "Snapshots").
 * Several chunks are requested at once; each is verified, and at the end the whole file. A chunk
 * that is lost with its connection is requested again. If the node no longer has the snapshot
 * because it was restarted, the transfer starts again with a new one.
 *
 * Threads: one (answers arrive on the client's own thread).
 */
#ifndef DROVER_CONSOLE_DATA_BACKUP_FETCH_H
#define DROVER_CONSOLE_DATA_BACKUP_FETCH_H

#include "common/client.h"

struct fetch_options {
	struct client *client;
	uint32_t node;
	uint32_t group;
	uint64_t ns;
	uint64_t min_index; /* the copy must hold at least this entry */
	const char *path;   /* file to write to; it exists, and only the caller uses it */
	bool (*interrupted)(void);
	void (*on_progress)(void *ctx, uint64_t done_bytes, uint64_t bytes); /* may be NULL */
	void *ctx;
};

struct fetched {
	uint64_t index, term; /* the last entry that the copy contains */
	uint64_t made_us;     /* when the node made the copy, by its clock; 0: unknown */
	uint64_t bytes;	      /* 0: the group has no file for this namespace yet, so it is empty */
};

/* ERR_UNREACHABLE, ERR_CLOSED, ERR_TIMEOUT (nothing arrived for FETCH_SILENCE_MS): another node may
 * succeed. Errors that the node itself reports keep their code. */
int fetch_namespace(const struct fetch_options *o, struct fetched *ret_fetched, struct err *e);

#define FETCH_SILENCE_MS 20000

/* The parts of a manifest that are needed here. Decoding fails with ERR_PROTOCOL. */
struct fetch_manifest {
	char id[24];
	uint64_t index, term, made_us;
	bool found;	/* the manifest lists the namespace, and then: */
	uint64_t file;	/* its position in the manifest */
	uint64_t bytes; /* its size */
	char digest[33];
};
int fetch_manifest_parse(struct slice json, uint64_t ns, struct fetch_manifest *ret_manifest,
			 struct err *e);

#endif
