#include "console/watch/ui/sql_history.h"

#include "console/data/sql/prompt.h"

#include <histedit.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>

/* Opens the history in libedit's own format, which only libedit reads and writes. NULL: there is no
 * history. */
static History *open_history(char *ret_path, size_t size)
{
	History *history_of = prompt_history_path(ret_path, size) ? history_init() : NULL;
	HistEvent event;

	if (!history_of)
		return NULL;
	history(history_of, &event, H_SETSIZE, PROMPT_HISTORY_MAX);
	history(history_of, &event, H_SETUNIQUE, 1);
	history(history_of, &event, H_LOAD, ret_path);
	return history_of;
}

void sql_history_load(struct edit_history *h)
{
	char path[PATH_MAX], line[EDIT_BYTES_MAX];
	History *all = open_history(path, sizeof path);
	HistEvent event;

	if (!all)
		return;
	for (int rc = history(all, &event, H_LAST); rc >= 0; rc = history(all, &event, H_PREV)) {
		snprintf(line, sizeof line, "%.*s", (int)strcspn(event.str, "\n"), event.str);
		edit_history_add(h, line);
	}
	history_end(all);
}

void sql_history_keep(const char *line)
{
	char path[PATH_MAX], whole[EDIT_BYTES_MAX + 1];
	History *all = open_history(path, sizeof path);
	HistEvent event;

	if (!all)
		return;
	snprintf(whole, sizeof whole, "%s\n", line);
	history(all, &event, H_ENTER, whole);
	/* The typed lines may contain secrets. */
	mode_t before = umask(077);
	history(all, &event, H_SAVE, path);
	umask(before);
	history_end(all);
}
