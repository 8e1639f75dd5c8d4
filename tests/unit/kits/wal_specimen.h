/* Small logs to be damaged, and what recovery must do for each kind of damage.
 *
 * A specimen is the files of a log at one moment (closed, killed, after a power cut, while starting
 * a new segment …) with a model of every change in it, one per frame. specimen_expect() tells for
 * any damage to one file what recovery must do, by the argument at the top of agent/wal/segment.c:
 *
 *   - Bytes outside the log (after its end, after a seal, in the spare) have no effect.
 *   - Damage to a sealed segment, to a header page, or to anything that a later valid frame records
 *     as synced is refused, with the offset of the first damaged frame.
 *   - What remains are the frames of the last batch, if no record says that they were synced. The
 *     log is truncated at the first damaged one. The format cannot distinguish rot from a torn
 *     write there, so acknowledged entries may be lost. That is why an idle or closed log records
 *     that its last batch was synced. Recovery may lose exactly these frames and nothing else.
 *
 * Threads: one.
 */
#ifndef DROVER_TESTS_UNIT_KITS_WAL_SPECIMEN_H
#define DROVER_TESTS_UNIT_KITS_WAL_SPECIMEN_H

#include "tests/unit/kits/disk_faulty.h"
#include "tests/unit/kits/wal_model.h"

#define SPECIMEN_SEGMENT_BYTES (64u << 10)
#define SPECIMEN_SEGMENTS_MAX 6
#define SPECIMEN_EARLIER_MAX 400
#define SPECIMEN_FRAMES_MAX 4000

struct specimen_frame {
	uint32_t at, end;
	uint32_t synced;
	bool change; /* in the model; false for STATE, SEAL and SYNCED */
};

struct specimen_segment {
	char path[64];
	uint8_t *bytes; /* of SPECIMEN_SEGMENT_BYTES */
	uint32_t header_synced;
	uint32_t end; /* end of the valid log in this segment */
	bool sealed;
	struct specimen_frame *frames; /* those of the log, then valid ones after a torn write */
	size_t frames_n;	       /* number that belong to the log */
	size_t sound_n;		       /* number of all */
};

struct specimen {
	const char *name;
	struct faulty *disk;
	struct wal_model *model; /* all changes in the log, as if staged but not yet durable */
	struct specimen_segment segments[SPECIMEN_SEGMENTS_MAX];
	unsigned segments_n;
	char spare[64];		 /* path; empty: none */
	struct faulty **earlier; /* copies of the disk after each sync */
	unsigned earlier_n;
	bool compacted; /* segments deleted; truncation below the compaction marks is refused */
	bool thorough;	/* damage every byte of the first segment; of other sealed ones every 7th */
};

/* What recovery must do with a damaged log. */
struct specimen_outcome {
	bool refused;
	uint32_t offset; /* the offset that the error names */
	size_t lost;	 /* number of changes truncated at the end */
};

unsigned specimen_kinds(void);
void specimen_make(struct specimen *s, unsigned kind);
void specimen_done(struct specimen *s);

/* `bytes` is the damaged content of segment `i`. */
struct specimen_outcome specimen_expect(const struct specimen *s, unsigned i, const uint8_t *bytes);

int specimen_open(struct faulty *d, struct wal **ret_wal, struct err *e);
/* Checks that the log holds exactly the model's changes except the last `lost`. `go_on`: also
 * appends more, reopens the log and checks again. Frees w. */
bool specimen_holds(const struct specimen *s, struct faulty *d, struct wal *w, size_t lost,
		    bool go_on);

#endif
