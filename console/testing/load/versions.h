/* The last acknowledged write of each key: 4 bytes a key.
 *
 * In memory this is what the ledger (ledger.h) compares the data with. In a file it survives its
 * process, however that ends, and another process can compare with it: drover load verify.
 *
 * Writes of the load tester set one key each, to the values of a version, which counts up from 0.
 * Before it is sent, a write is noted here, and its outcome afterwards:
 *
 * - A key that one caller owns holds exactly its last acknowledged version, and while the
 * outcome of a write is unknown, that one or the next.
 * - A shared key is written by all callers at the same time. It holds the last acknowledged
 * version, or one that was under way together with it.
 *
 * A request that was lost can still take effect later, even after a newer write. So a key whose
 * request was ever lost is not written any more by its owner; of a shared one, every version since
 * then is possible.
 *
 * File: a header of VERSIONS_HEADER bytes or a multiple (magic, sizes, title), then the keys'
 * words, then the shared keys. It is mapped, so noting the first VERSIONS_MAPPED keys costs no
 * system call. The others are read and written in the file, so that the process's memory does not
 * grow with them. It survives its process, not the failure of the machine.
 *
 * Threads: any for different keys, also while others read. Of an owned key only its owner writes.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_VERSIONS_H
#define DROVER_CONSOLE_TESTING_LOAD_VERSIONS_H

#include "common/err.h"

#include <stdint.h>

#define VERSIONS_MAX ((1u << 30) - 1) /* of one key */
#define VERSIONS_HEADER 4096u
#define VERSIONS_MAPPED (1u << 19)
#define VERSIONS_TITLE_MAX (1u << 20)

struct versions;

int versions_new(struct versions **ret_versions, uint64_t keys, struct err *e);

struct versions_plan {
	const char *path;
	const char *title; /* what the keys are; for who opens the file later */
	uint64_t keys;
	uint32_t shared; /* number of shared keys, which are not among `keys` */
	uint32_t callers;
};
/* Makes the file, or goes on with it if it is there and has the same title and sizes. The disk
 * space is reserved now. ERR_EXISTS: the file is about other keys. */
int versions_keep(struct versions **ret_versions, const struct versions_plan *p, struct err *e);
/* Opens a file for reading only. ERR_INVALID: it is no such file. */
int versions_read(struct versions **ret_versions, const char *path, struct err *e);
void versions_free(struct versions *v);
const char *versions_title(const struct versions *v);
uint64_t versions_keys(const struct versions *v);

/* The last acknowledged version. */
uint32_t versions_get(const struct versions *v, uint64_t key);
void versions_set(struct versions *v, uint64_t key, uint32_t n);

enum versions_outcome {
	VERSIONS_DONE,
	VERSIONS_DONE_AFTER_LOSS, /* acknowledged; an earlier attempt was lost */
	VERSIONS_NOT_DONE,	  /* certainly without effect */
	VERSIONS_UNKNOWN,
};

/* Returns the version to write next, and notes that it is sent. 0: this key is not written any
 * more. */
uint32_t versions_begin(struct versions *v, uint64_t key);
void versions_end(struct versions *v, uint64_t key, uint32_t n, enum versions_outcome outcome);

/* The same for a shared key. Each caller (from 0) has at most one write under way. */
uint32_t versions_begin_shared(struct versions *v, uint32_t shared, uint32_t caller);
void versions_end_shared(struct versions *v, uint32_t caller, enum versions_outcome outcome);

/* Keys that were written anew, and hold version 0. */
void versions_clear(struct versions *v, uint64_t key, uint64_t n);
void versions_clear_shared(struct versions *v, uint32_t shared);

/* Which versions the data may hold now. */
struct versions_span {
	uint32_t least, most;
};
struct versions_span versions_span(const struct versions *v, uint64_t key);
struct versions_span versions_span_shared(const struct versions *v, uint32_t shared);

#endif
