/* Errors: what every fallible function of drover returns.
 *
 * A function that can fail returns 0 or one of the negative codes below and takes, as its last
 * parameter, a `struct err *e` that it fills on failure and leaves unchanged on success. `e` may be
 * NULL where the caller only wants the code. The text is one sentence without a trailing period or
 * newline, written for the person who has to act on it: what happened, where, what to do.
 * Code never looks into that text. What it needs to know is in `detail`.
 *
 * Libraries return errors; only the top of a program logs or prints them. Threads: a `struct err`
 * belongs to its caller; err_name() is pure.
 */
#ifndef DROVER_COMMON_ERR_H
#define DROVER_COMMON_ERR_H

#include "common/buf.h"
#include "common/reason.h"

#include <stdarg.h>

/* name, what it means to the caller */
#define ERR_TABLE(X)                                                                   \
	X(NOMEM, "out of memory")                                                      \
	X(IO, "the operating system refused an I/O operation")                         \
	X(DISK_FULL, "no space left for the log or the data")                          \
	X(CORRUPT, "stored data is corrupt")                                           \
	X(INVALID, "invalid input")                                                    \
	X(LIMIT, "a configured limit would be exceeded")                               \
	X(BUSY, "a queue is full; try again")                                          \
	X(NOT_FOUND, "not found")                                                      \
	X(EXISTS, "already exists")                                                    \
	X(CONFIG, "a configuration file is invalid")                                   \
	X(SQL, "SQLite rejected or failed a statement")                                \
	X(UNSUPPORTED, "not supported")                                                \
	X(CONFLICT, "conflict with another writer; retry the transaction")             \
	X(NOT_LEADER, "this node is not the leader; the response may name the leader") \
	X(UNKNOWN_OUTCOME, "the outcome is unknown; retry with the same sequence")     \
	X(NO_QUORUM, "no majority of the voters is reachable")                         \
	X(TIMEOUT, "timed out")                                                        \
	X(CLOSED, "the connection was closed")                                         \
	X(UNREACHABLE, "cannot connect")                                               \
	X(AUTH, "authentication failed or permission denied")                          \
	X(PROTOCOL, "the peer violated drover's protocol")                             \
	X(REFUSED, "refused; the message gives the reason")                            \
	X(STALE, "this node's data is older than the caller has already seen")         \
	X(LOCKED, "an open transaction holds a row that this would change; try again") \
	X(OUTDATED, "the schema changed after the request was planned")

enum err_code {
	ERR_OK_ = 0,
#define X(name, meaning) ERR_PLUS_##name,
	ERR_TABLE(X)
#undef X
		ERR_COUNT_
};

enum {
#define X(name, meaning) ERR_##name = -ERR_PLUS_##name,
	ERR_TABLE(X)
#undef X
};

#define ERR_TEXT_MAX 512

/* All zero if the code says enough. */
struct err_detail {
	enum reason reason;
	/* Set if the text is one of MySQL's messages (common/mysql/condition.h). */
	uint16_t number;
	char state[6];
	uint64_t id;	  /* as the reason says; otherwise a row of the statement, from 1 */
	char object[384]; /* the name of what the error concerns */
	char value[72];	  /* the beginning of a duplicate key */
};

struct err {
	int code;      /* ERR_*, 0 while unset */
	int sys_errno; /* the errno that caused it, 0 if none */
	char text[ERR_TEXT_MAX];
	struct err_detail detail;
};

/* Fills *e (if not NULL) and returns `code`, so that `return err_set(e, …)` reads well. */
int err_set(struct err *e, int code, const char *fmt, ...) __attribute__((format(printf, 3, 4)));

int err_vset(struct err *e, int code, const char *fmt, va_list ap)
	__attribute__((format(printf, 3, 0)));

/* The same with a reason, and the name of an object or NULL. */
int err_because(struct err *e, int code, enum reason reason, const char *object, const char *fmt,
		...) __attribute__((format(printf, 5, 6)));

/* The same for a message that was written elsewhere: by SQLite, a user or another process. */
int err_quote(struct err *e, int code, struct slice text);

/* Sets the object of *e, if e is not NULL. */
void err_about(struct err *e, struct slice object);

/* As err_set, with errno's text appended after ": ". ENOSPC and EDQUOT turn the code ERR_IO into
 * ERR_DISK_FULL, ENOMEM into ERR_NOMEM. */
int err_sys(struct err *e, int code, int sys_errno, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));

/* Prepends "context: " to the text of *e; returns e->code. e must be set. */
int err_wrap(struct err *e, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* "NOT_LEADER" for ERR_NOT_LEADER; "OK" for 0; "UNKNOWN" for an unknown code. */
const char *err_name(int code);

/* The code's one-line meaning from the table. */
const char *err_meaning(int code);

#endif
