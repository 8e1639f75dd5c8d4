#include "console/testing/load/run/deal.h"

#include <assert.h>
#include <string.h>

/* Index of the largest table that nobody has yet. */
static uint32_t largest_left(const uint64_t *rows_n, uint32_t tables_n, const uint32_t *owner)
{
	uint32_t best = tables_n;

	for (uint32_t i = 0; i < tables_n; i++) {
		if (!owner[i] && (best == tables_n || rows_n[i] > rows_n[best]))
			best = i;
	}
	return best;
}

/* The largest table goes to the worker that has the fewest rows so far, and so on. */
static size_t whole_tables(const uint64_t *rows_n, uint32_t tables_n, uint32_t worker,
			   uint32_t workers, struct deal_range *ret_ranges)
{
	uint64_t load[DEAL_TABLES_MAX] = {0};
	uint32_t owner[DEAL_TABLES_MAX] = {0};
	size_t n = 0;

	for (uint32_t i = 0; i < tables_n; i++) {
		uint32_t table = largest_left(rows_n, tables_n, owner), least = 0;
		for (uint32_t w = 1; w < workers; w++) {
			if (load[w] < load[least])
				least = w;
		}
		owner[table] = least + 1;
		load[least] += rows_n[table] + 1;
	}
	for (uint32_t i = 0; i < tables_n; i++) {
		if (owner[i] != worker || !rows_n[i])
			continue;
		ret_ranges[n] = (struct deal_range){.table = i, .n = rows_n[i]};
		n++;
	}
	return n;
}

/* First row of a part, with the rows of all tables numbered consecutively: total * part / parts,
 * without overflow. */
static uint64_t cut(uint64_t total, uint64_t part, uint64_t parts)
{
	return total / parts * part + total % parts * part / parts;
}

size_t deal_out(const uint64_t *rows_n, uint32_t tables_n, uint32_t worker, uint32_t workers,
		struct deal_range *ret_ranges)
{
	uint64_t total = 0, from, to, at = 0;
	size_t n = 0;

	assert(worker >= 1 && worker <= workers && workers <= DEAL_WORKERS_MAX);
	assert(tables_n <= DEAL_TABLES_MAX);
	if (workers <= tables_n)
		return whole_tables(rows_n, tables_n, worker, workers, ret_ranges);
	for (uint32_t i = 0; i < tables_n; i++)
		total += rows_n[i];
	from = cut(total, worker - 1, workers);
	to = cut(total, worker, workers);
	for (uint32_t i = 0; i < tables_n; at += rows_n[i++]) {
		uint64_t first = from > at ? from - at : 0;
		uint64_t end = to < at ? 0 : to - at < rows_n[i] ? to - at : rows_n[i];
		if (first >= end)
			continue;
		ret_ranges[n] = (struct deal_range){.table = i, .first = first, .n = end - first};
		n++;
	}
	return n;
}
