#include "agent/store/lock/history.h"

#include "common/invariant.h"

#include <stdlib.h>
#include <string.h>

#define SLOTS_MIN 64
#define NAMES_KEPT 8192 /* names per generation, unless open transactions need more */

struct history_slot {
	uint64_t name, stamp; /* stamp 0: free */
};

static uint64_t definition_of(uint64_t table)
{
	return table + 2;
}

static void forget(struct history_map *m, uint64_t floor)
{
	free(m->young.slots);
	free(m->old.slots);
	*m = (struct history_map){.floor = floor};
}

void history_setup(struct row_history *h, size_t names_max)
{
	*h = (struct row_history){.names_max = names_max, .oldest = UINT64_MAX};
}

void history_add_everything(struct row_history *h)
{
	forget(&h->rows, h->newest);
	forget(&h->tables, h->newest);
	memset(h->series, 0, sizeof h->series);
	h->inexact = h->newest;
}

void history_restart(struct row_history *h, uint64_t index)
{
	h->newest = h->committed = index;
	history_add_everything(h);
}

/* The number of slots is a power of two, and half of them are free. */
static struct history_slot *find(const struct history_generation *g, uint64_t name)
{
	size_t at = name & (g->slots_n - 1);

	while (g->slots[at].stamp && g->slots[at].name != name)
		at = (at + 1) & (g->slots_n - 1);
	return &g->slots[at];
}

static bool resize(struct history_generation *g, size_t slots_n)
{
	struct history_generation larger = *g;

	larger.slots_n = slots_n;
	larger.slots = calloc(slots_n, sizeof *larger.slots);
	if (!larger.slots)
		return false;
	for (size_t i = 0; i < g->slots_n; i++)
		if (g->slots[i].stamp)
			*find(&larger, g->slots[i].name) = g->slots[i];
	free(g->slots);
	*g = larger;
	return true;
}

static bool make_room(const struct row_history *h, struct history_map *m)
{
	size_t used = m->young.used;

	if (used * 2 < m->young.slots_n)
		return true;
	if (used < h->names_max && (used < NAMES_KEPT || m->old.newest > h->oldest))
		return resize(&m->young, used ? used * 4 : SLOTS_MIN);
	if (m->floor < m->old.newest)
		m->floor = m->old.newest;
	free(m->old.slots);
	m->old = m->young;
	m->young = (struct history_generation){0};
	return resize(&m->young, used < NAMES_KEPT ? SLOTS_MIN : 2 * NAMES_KEPT);
}

static void add(const struct row_history *h, struct history_map *m, uint64_t name)
{
	/* A stamp of 0 marks a free slot, and a lower one would hide a change. */
	INVARIANT(h->newest > 0 && h->newest >= m->young.newest);
	if (!make_room(h, m)) {
		forget(m, h->newest);
		return;
	}
	struct history_slot *slot = find(&m->young, name);
	m->young.used += slot->stamp == 0;
	m->young.newest = h->newest;
	*slot = (struct history_slot){name, h->newest};
}

void history_add_row(struct row_history *h, uint64_t name)
{
	if (h->series[name % HISTORY_SERIES].row == name)
		h->series[name % HISTORY_SERIES].row = 0;
	add(h, &h->rows, name);
}

struct history_series history_series_of(const struct row_history *h, uint64_t row, uint64_t request)
{
	struct history_series known = h->series[row % HISTORY_SERIES];

	return known.row == row && known.request == request
		       ? known
		       : (struct history_series){row, request, h->newest};
}

void history_continue(struct row_history *h, struct history_series series)
{
	if (series.row)
		h->series[series.row % HISTORY_SERIES] = series;
}

void history_add_table(struct row_history *h, uint64_t name)
{
	add(h, &h->tables, name);
}

void history_add(struct row_history *h, const struct write_set *t)
{
	uint64_t table = 0;

	if (t->all)
		history_add_everything(h);
	if (t->alone || t->defines)
		h->inexact = h->newest;
	for (size_t i = 0; i < t->n && !t->all; i++) {
		const struct write_set_item *item = &t->items[i];
		switch (item->kind) {
		case WRITE_SET_ROW:
		case WRITE_SET_NEW_ROW:
		case WRITE_SET_KEY:
			history_add_row(h, item->name);
			if (table != item->table)
				history_add_table(h, item->table);
			table = item->table;
			break;
		case WRITE_SET_SAME_ROW:
			history_add_row(h, history_released(item->name));
			break;
		case WRITE_SET_REMOVES_KEYS:
			history_add_table(h, item->name);
			break;
		case WRITE_SET_DEFINES:
			history_add_table(h, item->table);
			history_add_table(h, write_set_keys_of(item->table));
			history_add_table(h, definition_of(item->table));
			break;
		default:
			break;
		}
	}
}

static enum history_verdict look_up(const struct history_map *m, uint64_t name, uint64_t since)
{
	if ((m->young.newest > since && find(&m->young, name)->stamp > since) ||
	    (m->old.newest > since && find(&m->old, name)->stamp > since))
		return HISTORY_CHANGED;
	return m->floor > since ? HISTORY_UNKNOWN : HISTORY_UNCHANGED;
}

bool history_table_changed(const struct row_history *h, uint64_t name, uint64_t since)
{
	return look_up(&h->tables, name, since) != HISTORY_UNCHANGED;
}

enum history_verdict history_of_definition(const struct row_history *h, uint64_t table,
					   uint64_t since)
{
	return look_up(&h->tables, definition_of(table), since);
}

enum history_verdict history_of_row(const struct row_history *h, uint64_t table, uint64_t name,
				    uint64_t since)
{
	if (!history_table_changed(h, table, since))
		return HISTORY_UNCHANGED;
	enum history_verdict verdict = look_up(&h->rows, name, since);
	if (verdict == HISTORY_UNCHANGED &&
	    history_of_definition(h, table, since) != HISTORY_UNCHANGED)
		return HISTORY_UNKNOWN;
	return verdict;
}

static bool row_was_used(const struct row_history *h, const struct write_set_item *row,
			 uint64_t since)
{
	return history_of_row(h, row->table, row->name, since) != HISTORY_UNCHANGED ||
	       look_up(&h->rows, history_released(row->name), since) != HISTORY_UNCHANGED;
}

bool history_overwrites(const struct row_history *h, const struct write_set_item *row,
			uint64_t since)
{
	if (row->kind == WRITE_SET_WRITES_TABLE)
		return history_table_changed(h, row->table, since);
	return row->kind <= WRITE_SET_SAME_ROW && row_was_used(h, row, since);
}

bool history_affects(const struct row_history *h, const struct write_set *t, uint64_t since)
{
	bool affects = t->all || h->inexact > since;

	if (h->newest <= since)
		return false;
	for (size_t i = 0; i < t->n && !affects; i++) {
		const struct write_set_item *item = &t->items[i];
		if (item->kind <= WRITE_SET_PARENT)
			affects = row_was_used(h, item, since);
		else if (item->kind != WRITE_SET_USES && item->kind != WRITE_SET_GUARDS &&
			 item->kind != WRITE_SET_REMOVES_KEYS)
			affects = history_table_changed(h, item->table, since);
	}
	return affects;
}
