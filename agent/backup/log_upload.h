/* Uploads log objects concurrently, to hide an object store's latency.
 *
 * Objects are reported as stored in the order in which they were added, and none is after one has
 * failed. So the caller's position never passes a hole.
 *
 * At most LOG_UPLOAD_MAX objects and LOG_UPLOAD_BYTES_MAX are in flight, or one object of any size;
 * each is in memory twice. A directory gets one at a time.
 *
 * Threads: one for each queue, which also runs stored(). Each object has a thread "backup-put".
 */
#ifndef DROVER_AGENT_BACKUP_LOG_UPLOAD_H
#define DROVER_AGENT_BACKUP_LOG_UPLOAD_H

#include "agent/backup/repository/stored_log.h"

#include <pthread.h>

#define LOG_UPLOAD_MAX 16
#define LOG_UPLOAD_BYTES_MAX (24u << 20)

struct log_object {
	struct log_span span;
	uint64_t committed_us;
	struct buf entries;
	/* Only passed on to stored(): */
	uint64_t sum;	  /* checksum of the last entry; 0: not known */
	uint64_t barrier; /* index of the last barrier entry; 0: none */
	uint64_t missing; /* number of chunks that no node could deliver */
};

struct log_upload {
	/* Set by the caller, with the rest zero. */
	struct repository *repository;
	void (*stored)(void *ctx, const struct log_object *object);
	void *ctx;

	size_t started, ended, bytes;
	struct err error; /* the first upload error */
	struct log_upload_slot {
		struct repository *repository;
		struct log_object object;
		pthread_t thread;
		struct err error;
	} slots[LOG_UPLOAD_MAX];
};

/* Waits for space, and starts the upload. It frees the entries, also after an error, which may be
 * that of an earlier object. */
int log_upload_add(struct log_upload *u, struct log_object *take_object, struct err *e);
/* Waits for all objects. Call it also after an error. */
int log_upload_finish(struct log_upload *u, struct err *e);

#endif
