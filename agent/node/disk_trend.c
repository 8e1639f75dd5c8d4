#include "agent/node/disk_trend.h"

#include <string.h>

#define SAMPLE_MS 300000
#define SAMPLES_MIN 7
#define HORIZON_S (365 * 86400.0) /* anything slower counts as not filling */

static double bytes_per_s(const struct disk_sample *from, const struct disk_sample *to)
{
	return ((double)from->free_bytes - (double)to->free_bytes) * 1000 /
	       (double)(to->at_ms - from->at_ms);
}

uint64_t disk_trend_update(struct disk_trend *t, uint64_t now_ms, uint64_t free_bytes)
{
	struct disk_sample *s = t->samples;

	if (t->n == 0 || now_ms >= s[t->n - 1].at_ms + SAMPLE_MS) {
		if (t->n == DISK_TREND_SAMPLES)
			memmove(s, s + 1, --t->n * sizeof *s);
		s[t->n++] = (struct disk_sample){now_ms, free_bytes};
	}
	if (t->n < SAMPLES_MIN)
		return 0;
	double early = bytes_per_s(s, s + t->n / 2), late = bytes_per_s(s + t->n / 2, s + t->n - 1);
	double rate = early < late ? early : late;
	return rate * HORIZON_S > (double)free_bytes ? 1 + (uint64_t)((double)free_bytes / rate)
						     : 0;
}
