/* Forecasts when a disk will be full, from its free space during the last six hours.
 *
 * The rate is the lower of those in the two halves of that period, so a single large import is not
 * a trend. There is no forecast in the first half hour.
 *
 * Threads: pure.
 */
#ifndef DROVER_AGENT_NODE_DISK_TREND_H
#define DROVER_AGENT_NODE_DISK_TREND_H

#include <stdint.h>

#define DISK_TREND_SAMPLES 73 /* five minutes apart */

/* Initialize with zeros. */
struct disk_trend {
	unsigned n;
	struct disk_sample {
		uint64_t at_ms, free_bytes;
	} samples[DISK_TREND_SAMPLES];
};

/* Call it regularly. Returns the seconds until the disk is full; 0: it is not filling. */
uint64_t disk_trend_update(struct disk_trend *t, uint64_t now_ms, uint64_t free_bytes);

#endif
