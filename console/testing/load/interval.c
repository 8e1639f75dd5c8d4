#include "console/testing/load/interval.h"

#include <inttypes.h>

void report_intervals_init(struct report_intervals *r, uint64_t every_ms)
{
	*r = (struct report_intervals){.every_us = every_ms * 1000, .next_us = every_ms * 1000};
}

bool report_interval_over(struct report_intervals *r, const struct load_counts *now, bool ended,
			  struct load_counts *ret_before)
{
	if (now->elapsed_us < r->next_us &&
	    !(ended && now->elapsed_us - r->before.elapsed_us > r->every_us / 10))
		return false;
	*ret_before = r->before;
	r->before = *now;
	r->next_us = (now->elapsed_us / r->every_us + 1) * r->every_us;
	return true;
}

/* An interval in which nothing ended has no latency, which is not the same as 0 ms. */
static void end_line(FILE *f, const struct load_counts *before, const struct load_counts *now,
		     const struct hist *h)
{
	if (h && h->count)
		fprintf(f, " | p50: %.2fms | p99: %.2fms | Max: %.2fms",
			(double)hist_percentile(h, 50) / 1000,
			(double)hist_percentile(h, 99) / 1000, (double)h->max / 1000);
	if (now->ok == before->ok && now->silent_us)
		fprintf(f, " | No success for %.1fs", (double)now->silent_us / 1e6);
	if (now->behind)
		fprintf(f, " | Waiting to start: %" PRIu64, now->behind);
	if (now->missed > before->missed)
		fprintf(f, " | Not started: %" PRIu64, now->missed - before->missed);
	fputs("\n", f);
	fflush(f);
}

void report_fill_interval(FILE *f, const struct load_counts *before, const struct load_counts *now,
			  const struct hist *latency, uint64_t rows_n)
{
	uint64_t us = now->elapsed_us - before->elapsed_us, rows = now->rows - before->rows;

	fprintf(f,
		"[%6.1fs] Rows: %" PRIu64 " (%.1f/s) | Total: %" PRIu64 " of %" PRIu64
		" (%.1f%%) | Bytes: %.2f MB/s | Batches: %" PRIu64 " | Failed: %" PRIu64,
		(double)now->elapsed_us / 1e6, rows, per_second(rows, us), now->rows, rows_n,
		percent(now->rows, rows_n), per_second(now->bytes - before->bytes, us) / 1e6,
		now->writes - before->writes, now->failed - before->failed);
	end_line(f, before, now, latency);
}

void report_interval(FILE *f, const struct load_counts *before, const struct load_counts *now,
		     const struct hist *latency)
{
	uint64_t ops = now->ops - before->ops, ok = now->ok - before->ok,
		 unknown = now->unknown - before->unknown;
	uint64_t ended = ops - (now->retries - before->retries);
	uint64_t latency_us = now->latency_us_sum - before->latency_us_sum;

	fprintf(f,
		"[%6.1fs] Ops: %" PRIu64 " (%.1f/s) | Success: %" PRIu64 " (%.1f%%) | Failed: "
		"%" PRIu64 " | Conflicts: %" PRIu64 " | Reads: %" PRIu64 " | Writes: %" PRIu64,
		(double)now->elapsed_us / 1e6, ops,
		per_second(ops, now->elapsed_us - before->elapsed_us), ok, percent(ok, ops),
		now->failed - before->failed, now->conflicts - before->conflicts,
		now->reads - before->reads, now->writes - before->writes);
	if (ended)
		fprintf(f, " | Avg Latency: %.2fms", (double)latency_us / (double)ended / 1000);
	else
		fputs(" | Avg Latency: -", f);
	if (unknown)
		fprintf(f, " | Unknown: %" PRIu64, unknown);
	end_line(f, before, now, latency);
}
