/* One end of a stream's link for tests: it records received frames and sends others. Also a log on
 * a disk in memory for the other end. */
#ifndef DROVER_TESTS_UNIT_KITS_STREAM_EAR_H
#define DROVER_TESTS_UNIT_KITS_STREAM_EAR_H

#include "agent/wal/wal.h"

#include "tests/unit/kits/disk_faulty.h"
#include "tests/unit/kits/link_fixture.h"

#define EAR_FRAMES_MAX 4096

struct ear {
	pthread_mutex_t lock;
	pthread_cond_t heard;
	struct link *link; /* the last one opened */
	unsigned opened, closed, n, taken;
	struct {
		uint8_t type;
		struct blob *body;
	} frames[EAR_FRAMES_MAX];
};

struct link_events ear_events(struct ear *ear); /* resets the ear */
void ear_done(struct ear *ear);
/* Waits until *what, one of the ear's counts, is at least n. Fails after FIXTURE_WAIT_MS. */
void ear_wait_for(struct ear *ear, const unsigned *what, unsigned n);
/* Waits for the next frame and returns it. The ear owns the body. */
struct slice ear_next(struct ear *ear, uint8_t *ret_type);
/* Sends *b and empties it. */
void ear_say(struct ear *ear, uint8_t type, struct buf *b);

struct wal *ear_open_log(struct faulty *d);
void ear_sync_log(struct wal *w, struct wal_synced *rows, size_t *n);

#endif
