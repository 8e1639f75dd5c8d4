/* Stores log lines and log entries in rings. */
#include "console/watch/model/model_state.h"

#include "console/cluster/logs/log_stream.h"
#include "console/data/feed/moment.h"

#include <stdlib.h>
#include <string.h>

void lines_take(struct model *m, uint32_t node, const json_t *log, bool keep)
{
	const json_t *text = json_object_get(log, "line");
	size_t size = json_string_length(text) + 1;
	struct log_line *l = json_is_string(text) ? malloc(sizeof *l + size) : NULL;
	struct log_parts parts;

	if (!l)
		return;
	char *line = memcpy(l + 1, json_string_value(text), size);
	*l = (struct log_line){.at_us = m->end_us, .node = node, .level = LOG_INFO};
	if (!log_parts_of(line, &parts) || moment_parse(parts.when, &l->at_us, NULL)) {
		/* The line belongs to the previous line of the same node. */
		for (size_t i = m->lines.n; i > 0 && i + 100 > m->lines.n; i--) {
			const struct log_line *before = ring_item(&m->lines, i - 1);
			if (before->node != node)
				continue;
			l->at_us = before->at_us;
			l->level = before->level;
			break;
		}
	} else {
		l->level = parts.level;
	}
	l->line = line;
	l->part = parts.part;
	l->part_n = parts.part_n;
	l->text = parts.text;
	logged_events_take(m, l, json_object_get(log, "event"));
	if (!keep) {
		free(l);
		return;
	}
	bool past = l->at_us < m->opened_us;
	m->past_version += past;
	ring_insert(&m->lines, past ? l->at_us : m->end_us, l, sizeof *l + size);
}

uint64_t model_lines_first(const struct model *m)
{
	return m->lines.n ? m->lines.pushed - m->lines.n + 1 : 0;
}

uint64_t model_lines_last(const struct model *m)
{
	return m->lines.pushed;
}

const struct log_line *model_line(const struct model *m, uint64_t number)
{
	uint64_t first = model_lines_first(m);

	if (first == 0 || number < first || number > m->lines.pushed)
		return NULL;
	return ring_item(&m->lines, (size_t)(number - first));
}

uint64_t model_lines_until(const struct model *m, uint64_t at_us)
{
	size_t n = ring_until(&m->lines, at_us);

	return n ? model_lines_first(m) + n - 1 : 0;
}

void entry_free(void *item)
{
	struct entry_line *entry = item;

	json_decref((json_t *)(uintptr_t)entry->change);
	free(entry);
}

void entries_take(struct model *m, json_t *change)
{
	struct entry_line *entry = malloc(sizeof *entry);

	if (!entry)
		return;
	*entry = (struct entry_line){
		.at_us = m->end_us,
		.group = (unsigned)json_field_count(change, "group"),
		.index = json_field_count(change, "seq"),
		.term = json_field_count(change, "term"),
		.change = json_incref(change),
	};
	ring_push(&m->entries, m->end_us, entry,
		  sizeof *entry + json_dumpb(change, NULL, 0, JSON_COMPACT));
}

size_t model_entries(const struct model *m)
{
	return m->entries.n;
}

const struct entry_line *model_entry(const struct model *m, size_t i)
{
	return ring_item(&m->entries, i);
}

uint64_t model_entries_gone(const struct model *m)
{
	return m->entries.pushed - m->entries.n;
}

size_t model_entries_until(const struct model *m, uint64_t at_us)
{
	return ring_until(&m->entries, at_us);
}
