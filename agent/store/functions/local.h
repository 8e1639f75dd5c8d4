/* The state of the statement that this thread executes, for triggers and the rules of tables.
 *
 * my_setting(name) is a string from common/mysql/session_notes.h, or NULL.
 * my_local(frame, i) reads a register, which is NULL at first. my_local(frame, i, value) sets it
 * and returns NULL. A frame is a name, such as a trigger's. my_found(frame, i, value) does the
 * same, except while the store repeats a statement to look for locks.
 * my_is_direct(change, rowid) is false if the row is being changed by the action of a foreign key,
 * and not by the statement itself (agent/planner/rules/cascade.h).
 *
 * Nothing outlives the statement. Bounds: 256 frames of 8192 registers; beyond them the call fails.
 */
#ifndef DROVER_AGENT_STORE_FUNCTIONS_LOCAL_H
#define DROVER_AGENT_STORE_FUNCTIONS_LOCAL_H

#include "agent/store/functions/functions.h"
#include "common/buf.h"
#include "common/err.h"

#include <sqlite3.h>

/* `sql` ends with the statement's notes, and is borrowed until the next call. .p NULL: there is no
 * statement, and all memory is freed. */
void local_begin(struct slice sql);
/* Unless it is empty, the account replaces the setting "user". It is borrowed until the next call.
 */
void local_set_user(struct slice account);
/* Sets the setting "replica". A note in the SQL text cannot: a client could forge one. */
void local_set_replicates(bool replicates);
void local_forget_registers(void);
/* The time and random seed that a request fixes, for replay (sql_request.time_us). */
struct local_given {
	uint64_t time_us, seed; /* 0: not given */
	uint64_t drawn_n;	/* random numbers so far */
};
/* Installs `next` and returns the previous values. */
struct local_given local_give(struct local_given next);
/* For RAND() and UUID(). */
uint64_t local_random(void);
/* The time since 1970, which is constant within a statement. */
uint64_t local_wall_us(void);
/* A setting as a number, or -1. */
int local_number(struct slice name);
/* NULL: beyond the bounds, or no memory. */
sqlite3_value **local_register(struct slice frame, unsigned i);
extern const struct function_row local_functions[];

#endif
