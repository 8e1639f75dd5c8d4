/* Shows on a terminal how far a long command has come, in a line that is overwritten. Does nothing
 * without a terminal.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_TEXT_PROGRESS_H
#define DROVER_CONSOLE_TEXT_PROGRESS_H

#include <stdint.h>

struct progress {
	bool shown; /* stderr is a terminal on which a line can be overwritten */
	uint64_t next_ms;
	bool line; /* the line is not empty */
};

void progress_init(struct progress *p);
/* Updates the line, at most a few times a second. */
void progress_tell(struct progress *p, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Shows at once that a new step has begun, because it may take long before the next update. */
void progress_step(struct progress *p, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Clears the line. */
void progress_end(struct progress *p);

#endif
