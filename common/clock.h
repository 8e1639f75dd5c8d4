/* Time. Intervals and deadlines use the monotonic clock, which starts at an arbitrary point. Only
 * times for human readers and the hybrid logical clock use the wall clock. Threads: any. */
#ifndef DROVER_COMMON_CLOCK_H
#define DROVER_COMMON_CLOCK_H

#include <stdint.h>

uint64_t clock_mono_us(void);
uint64_t clock_mono_ms(void);
uint64_t clock_boot_ms(void); /* monotonic, and also runs while the machine is suspended */
uint64_t clock_wall_us(void); /* since 1970-01-01 UTC */
/* The same for records that are kept in time order: if the wall clock is set back, this one
 * continues from where it was; if it is set ahead by more than a second, this one follows. */
uint64_t clock_steady_us(void);

/* now - since, or 0 if `since` is later: another thread may have set it after `now` was read. */
static inline uint64_t clock_elapsed(uint64_t since, uint64_t now)
{
	return now > since ? now - since : 0;
}

/* Shifts this process's wall clock by so much, for fault injection; 0: no shift. The monotonic
 * clock, on which correctness depends, cannot be shifted. */
void clock_bend_wall(int64_t by_us);

/* Writes "2026-01-31T23:59:59.123Z" to ret_text (at least 25 bytes). */
void clock_format(uint64_t wall_us, char *ret_text);
/* "2026-01-31T23:59:59.123456Z" into CLOCK_TEXT_BYTES. */
#define CLOCK_TEXT_BYTES 32
void clock_format_us(uint64_t wall_us, char *ret_text);

#endif
