/* A history: the requests that programs sent to a database, and their results, in the order of
 * time. verdict.h judges it. Fault runs and the simulator record histories, and other programs can
 * too.
 *
 * A history file (drover-formats(7)) consists of JSON lines. The first
 * line is the head and names the kind; every other line is an event. The order of the lines is the
 * order in time: an operation whose completion is above another's invocation was over before the
 * other began. A recorder must therefore write the invocation before it sends a request, and the
 * completion after the answer has arrived.
 *
 *   {"history":"register","version":1,"initial":null}
 *   {"type":"invoke","process":3,"op":"write","key":"x","value":1}
 *   {"type":"invoke","process":4,"op":"read","key":"x","level":"linearizable"}
 *   {"type":"ok","process":4,"value":1}
 *   {"type":"unknown","process":3}
 *
 * A process is a number and has one operation open at a time. Completions are
 *
 *   ok       it was done; carries the result
 *   fail     it certainly was not done and never will be
 *   unknown  it may have been done, may be done at any later time, or never
 *
 * After any of them the process may start its next operation. An operation without a completion is
 * unknown. Events may have the fields "time_us" and "note", which are ignored. Other unknown fields
 * are an error, so that a misspelt field cannot make a history pass.
 *
 * kind      invocation                                      result of "ok"
 * register  read key                                        value
 *           write key value                                 -
 *           cas key expected value                          "done":false: it found another value
 * append    txn value: [["append",k,v],["r",k,null],…]      value: the same with the lists read
 * bank      transfer from to amount                         "done":false: refused, nothing moved
 *           read                                            value: {"account":balance,…}, all
 * set       add value (in one set a value is added once)    -
 *           read                                            value: [v,…]
 * counter   add amount                                      -
 *           read                                            value: the count
 *
 * Keys are strings or whole numbers; values can also be null. Operations of set and counter may
 * have a "key"; without it they refer to one unnamed set or counter. The "level" of a read, or of a
 * txn that only reads, says what it may miss: "linearizable" (the default) nothing that was done
 * before it began; "session" nothing that its own process has done or seen; "stale" anything, but
 * it must return a state that existed.
 *
 * Fields of the head: register "initial" (default null) and counter "initial" (default 0) apply to
 * every key. bank requires "accounts": {"a":100,…}, and "overdraft": false means that no balance is
 * ever negative (default true). append may have "isolation": "read-committed", "repeatable-read" or
 * "serializable" (isolation.h). Besides "r", its reads can be "r+" and "r-lock".
 *
 * Exceeding one of the limits below is ERR_LIMIT. Memory: about 100 bytes for each operation and 4
 * for each list element.
 *
 * Threads: any threads may call invoke and complete at the same time; the order of the calls is the
 * order of the history. All other functions: one thread, while nobody records.
 */
#ifndef DROVER_CONSOLE_TESTING_HISTORY_HISTORY_H
#define DROVER_CONSOLE_TESTING_HISTORY_HISTORY_H

#include "common/err.h"

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#define HISTORY_LINE_MAX (16u << 20)		 /* bytes of one line */
#define HISTORY_EVENTS_MAX 10000000u		 /* of one history, by default */
#define HISTORY_SYMBOLS_MAX 10000000u		 /* different keys and values together */
#define HISTORY_LISTED_MAX 100000000u		 /* elements in all lists together */
#define HISTORY_TEXT_MAX 1024u			 /* bytes of one key or value */
#define HISTORY_MICROS_MAX 256u			 /* steps of one txn */
#define HISTORY_ACCOUNTS_MAX 256u		 /* of a bank */
#define HISTORY_AMOUNT_MAX INT64_C(100000000000) /* amounts, balances and counts, either sign */

enum history_kind {
	HISTORY_REGISTER,
	HISTORY_APPEND,
	HISTORY_BANK,
	HISTORY_SET,
	HISTORY_COUNTER,
	HISTORY_KINDS
};
const char *history_kind_name(enum history_kind kind); /* "register" … */

enum history_op {
	HISTORY_READ,
	HISTORY_WRITE,
	HISTORY_CAS,
	HISTORY_TXN,
	HISTORY_TRANSFER,
	HISTORY_ADD,
	HISTORY_OPS
};
const char *history_op_name(enum history_op op);

enum history_outcome { HISTORY_UNKNOWN, HISTORY_OK, HISTORY_FAIL };

enum history_level { HISTORY_LINEARIZABLE, HISTORY_SESSION, HISTORY_STALE };

enum history_isolation {
	HISTORY_NO_ISOLATION, /* none is named */
	HISTORY_READ_COMMITTED,
	HISTORY_REPEATABLE_READ,
	HISTORY_SERIALIZABLE
};
#define HISTORY_ISOLATION_NAMES "read-committed, repeatable-read or serializable"
/* HISTORY_NO_ISOLATION has the name NULL, and is the result for NULL or an unknown name. */
const char *history_isolation_name(enum history_isolation isolation);
enum history_isolation history_isolation_find(const char *name);

enum history_read_mode {
	HISTORY_NONLOCKING, /* "r" */
	HISTORY_CONTINUED,  /* "r+": plain, by the same statement as the previous step */
	HISTORY_LOCKING,    /* "r-lock" */
	HISTORY_READ_MODES
};
const char *history_read_mode_name(enum history_read_mode mode);

/* A key or a value. All zero: null. Text is borrowed during the call; it is UTF-8, without a NUL at
 * the end. */
enum history_value_type { HISTORY_NULL, HISTORY_INT, HISTORY_TEXT };
struct history_value {
	enum history_value_type type;
	int64_t i;
	const char *text;
	size_t text_n;
};
struct history_value history_int(int64_t i);
struct history_value history_text(const char *text);

/* One step of a txn. */
struct history_micro {
	bool append; /* otherwise a read */
	enum history_read_mode mode;
	struct history_value key;
	struct history_value value;	  /* append */
	const struct history_value *list; /* read, in a result: the elements */
	size_t list_n;
	/* Optional, in a result: the number of events recorded before the step was sent. In a file
	 * it is the step's fourth element. */
	uint64_t sent_after;
};

struct history_balance {
	struct history_value account;
	int64_t balance;
};

/* The request of an operation: the fields of its kind are set, the others are zero. */
struct history_call {
	enum history_op op;
	enum history_level level;      /* read, txn */
	struct history_value key;      /* register; set and counter: null for the unnamed one */
	struct history_value value;    /* write, cas: the new value; set's add */
	struct history_value expected; /* cas */
	struct history_value from, to; /* transfer */
	int64_t amount;		       /* transfer, counter's add */
	const struct history_micro *micros; /* txn */
	size_t micros_n;
};

/* The result of an operation; NULL or zeroed if it has none. */
struct history_result {
	bool not_done;			    /* cas: found another value; transfer: refused */
	struct history_value value;	    /* register's read */
	int64_t count;			    /* counter's read */
	const struct history_micro *micros; /* txn: the same number as in the call */
	size_t micros_n;
	const struct history_value *list; /* set's read */
	size_t list_n;
	const struct history_balance *balances; /* bank's read */
	size_t balances_n;
};

struct history_options {
	enum history_kind kind;
	/* Every line is also written here and flushed before the call returns. Borrowed. NULL: the
	 * history is only in memory. */
	FILE *sink;
	/* For "time_us"; NULL: events have no time. */
	uint64_t (*now_us)(void *ctx);
	void *ctx;
	struct history_value initial;		/* register; counter: an integer, or null for 0 */
	const struct history_balance *accounts; /* bank: initial balances */
	size_t accounts_n;
	enum history_isolation isolation; /* append */
	bool no_overdraft;		  /* bank */
	uint32_t events_max;		  /* 0: HISTORY_EVENTS_MAX */
};

struct history;

int history_new(struct history **ret_history, const struct history_options *o, struct err *e);
void history_free(struct history *h);

/* ERR_INVALID: the operation does not belong to this kind, the process already has an open one or
 * has none to complete, or the result does not fit the call. ERR_LIMIT, ERR_NOMEM. ERR_IO,
 * ERR_DISK_FULL: from the sink. After an error nothing was recorded in memory. The sink may have
 * received part of a line, and is not written to any more. */
int history_invoke(struct history *h, uint32_t process, const struct history_call *call,
		   struct err *e);
int history_complete(struct history *h, uint32_t process, enum history_outcome outcome,
		     const struct history_result *r, struct err *e);

/* Reads a file to its end. `name` is for messages: "NAME:LINE: what was expected". ERR_INVALID,
 * ERR_LIMIT, ERR_IO, ERR_NOMEM. If the last line has no newline and is not JSON, the recorder has
 * crashed while writing it: that event is ignored. */
int history_read(struct history **ret_history, FILE *f, const char *name, struct err *e);

/* Writes the whole history as a file. ERR_IO, ERR_DISK_FULL. */
int history_write(const struct history *h, FILE *f, struct err *e);

enum history_kind history_kind(const struct history *h);

struct history_counts {
	uint64_t events, operations, ok, failed, unknown;
};
void history_counts(struct history *h, struct history_counts *ret_counts); /* while recording too */

#endif
