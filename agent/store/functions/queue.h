/* The queue of rows for a script that runs once for each of them (agent/store/run/each_row.h).
 *
 * The statement before the script fills it:
 *   my_queue_begin(width)  empties it
 *   my_queue(value)        appends a value; `width` of them are a row
 * The script's statements call:
 *   my_queued(i)           a value of the current row, from 0
 *   my_skip([n])           the next n statements, or all, do not run for this row
 *   my_counted(n [, number, text]…)
 *                          Marks the statement as the client's and not a trigger's. A row that it
 *                          updates counts n times. An error that matches `text`, a message of
 *                          SQLite's, only undoes this statement, raises the warning `number` and
 *                          skips the row.
 * my_counted is true; the others, except my_queued, are NULL.
 *
 * The clock is frozen from my_queue_begin to queue_end, as it is within one statement.
 *
 * Bounds: QUEUE_BYTES_MAX; beyond it my_queue fails. Threads: each has its own queue.
 */
#ifndef DROVER_AGENT_STORE_FUNCTIONS_QUEUE_H
#define DROVER_AGENT_STORE_FUNCTIONS_QUEUE_H

#include "agent/store/functions/functions.h"
#include "common/err.h"

#include <sqlite3.h>
#include <stdint.h>

#define QUEUE_BYTES_MAX (256u << 20)

bool queue_is_open(void);
/* Moves to the next row. Returns false after the last. */
bool queue_next(void);
void queue_skip(void);
/* How many statements to skip after the one that has just run. */
size_t queue_take_skipped(void);
/* Call before each statement of the script. */
void queue_forget_counted(void);
/* my_counted's n, or 0 if the statement has not called it. */
int queue_counted(void);
/* The number of the warning that stands for this error, or 0. */
unsigned queue_ignored(const struct err_detail *error);
/* Frees the queue. Call it after the script, and at the end of every request. */
void queue_end(void);

/* The time for SQL functions, since 1970. */
uint64_t queue_wall_us(void);

extern const struct function_row queue_functions[];

#endif
