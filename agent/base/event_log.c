#include "agent/base/event_log.h"

#include "common/thread.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdlib.h>
#include <unistd.h>

static int waiting[2]; /* a pipe with the records that wait to be stored */

static void *store_records(void *dir)
{
	static char lines[65536]; /* As large as the pipe, so that a read ends with a whole line. */
	char path[PATH_MAX], older[PATH_MAX];
	ssize_t n;

	snprintf(path, sizeof path, "%s/" LOG_RECORDS_FILE, (const char *)dir);
	snprintf(older, sizeof older, "%s/" LOG_RECORDS_FILE ".1", (const char *)dir);
	while ((n = TEMP_FAILURE_RETRY(read(waiting[0], lines, sizeof lines))) > 0) {
		int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0640);
		if (fd < 0)
			continue;
		if (write(fd, lines, (size_t)n) > 0 && lseek(fd, 0, SEEK_CUR) > EVENT_LOG_BYTES)
			rename(path, older);
		close(fd);
	}
	return NULL;
}

int event_log_start(const char *dir, struct err *e)
{
	if (pipe2(waiting, O_CLOEXEC) < 0 || fcntl(waiting[1], F_SETFL, O_NONBLOCK) < 0)
		return err_sys(e, ERR_IO, errno, "cannot create a pipe for the records of events");
	log_records_to(waiting[1]);
	return thread_spawn(NULL, "event-log", store_records, (void *)(uintptr_t)dir, e);
}

void event_log(enum log_level level, const struct node_event *e, const char *fmt, ...)
{
	bool is_fault = e->kind == LOGGED_FAULT || e->kind == LOGGED_FAULT_ENDED;
	const char *part = is_fault ? "fault" : "event";
	char text[LOG_TEXT_BYTES];
	va_list ap;

	if (!log_enabled(level, part) && e->kind != LOGGED_ACTION && e->kind != LOGGED_TRANSFER)
		return;
	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	json_t *json = node_event_json(e);
	char *record = json_dumps(json, JSON_COMPACT);
	log_with_record(level, part, text, record);
	free(record);
	json_decref(json);
}
