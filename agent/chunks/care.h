/* Looks after this node's directory of chunks, in the background:
 *
 *   at once                 copies that somebody found damaged or missing (chunk_care_doubt)
 *   every files_away_s      what no file needs any more goes to the trash
 *   every few seconds       the same if space is needed sooner (reclaim.h)
 *   at the start, hourly    what the metadata say about this node's copies is compared
 *   all the time            a 256th of the chunks is read and checked, so that all have been within
 *                           files_scrub_days
 *
 * A volume that no namespace has is dropped once that has been so for files_away_s. The comparison
 * also runs when damage is found, and then at growing intervals while damaged copies remain.
 *
 * Bounds: DOUBTS_MAX chunks are in doubt at a time; the scrub waits for space, other reports are
 * dropped.
 *
 * Threads: "chunk-care" and "chunk-scrub"; the functions below: any.
 */
#ifndef DROVER_AGENT_CHUNKS_CARE_H
#define DROVER_AGENT_CHUNKS_CARE_H

#include "agent/chunks/cluster.h"
#include "agent/chunks/dir.h"

struct chunk_care;

/* Starts the thread, which runs until the process ends. */
int chunk_care_run(struct chunk_care **ret_care, struct service *service,
		   struct chunk_cluster *cluster, struct chunk_dir *directory, struct err *e);
/* This copy may be damaged or missing: it is checked and reported soon. Never blocks long. */
void chunk_care_doubt(struct chunk_care *c, const struct chunk_id *id);
/* The metadata may be wrong about any copy here: comparison and collection run soon. */
void chunk_care_compare(struct chunk_care *c);
/* CHUNK_RECLAIM; see reclaim.h. */
int chunk_care_reclaim(struct chunk_care *c, const struct chunk_request *r, struct err *e);
/* How many copies here are known to be damaged. */
uint64_t chunk_care_bad(struct chunk_care *c);

#endif
