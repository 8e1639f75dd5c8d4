/* The agent's log lines, for people and for `drover logs`.
 *
 * One line per event: "2026-01-31T23:59:59.123Z info raft group=1 became leader term=3": time,
 * level, part, text. Each line is one write to one file descriptor, so lines of several threads
 * never mix, and nothing is lost when the process dies. Control characters in the text are written
 * as \xNN.
 *
 * Code that has a caller to report to returns its errors, and leaves the logging to that caller.
 *
 * Each line belongs to a part of the program (LOG_PARTS). A part may have its own level, above or
 * below the general one: raft at debug logs every vote and every append, without affecting other
 * parts.
 *
 * Threads: any, after log_init; levels may be changed at any time.
 */
#ifndef DROVER_COMMON_LOG_H
#define DROVER_COMMON_LOG_H

#include <stdint.h>

#define LOG_TEXT_BYTES 1024 /* longer texts are truncated */
/* In the node's directory. Each line is a record line: a copy of a log line, a tab and JSON. */
#define LOG_RECORDS_FILE "droverd.events"

enum log_level { LOG_DEBUG, LOG_INFO, LOG_WARN, LOG_ERROR };

/* Name as in a line and as a key of agent.ini's [log], and what its lines report. */
#define LOG_PARTS(X)                                                                         \
	X(EVENT, "event", "Elections, pauses, starts, stops and faults, with their causes.") \
	X(RAFT, "raft", "Elections, votes and log replication.")                             \
	X(MEMBERS, "members", "Cluster membership.")                                         \
	X(NET, "net", "Connections to other nodes, keys, certificates.")                     \
	X(LOG, "log", "The log on disk.")                                                    \
	X(STORE, "store", "The databases.")                                                  \
	X(SNAPSHOT, "snapshot", "Snapshots created, sent and received.")                     \
	X(STREAM, "stream", "Replicas.")                                                     \
	X(FILES, "files", "File contents and their copies on the nodes.")                    \
	X(HTTP, "http", "Clients of the HTTP API.")                                          \
	X(MYSQL, "mysql", "Clients of the MySQL protocol.")
enum log_part {
#define X(id, name, help) LOG_PART_##id,
	LOG_PARTS(X)
#undef X
		LOG_PARTS_N
};

/* The caller keeps fd. Before the first call lines go to stderr. */
void log_init(int fd, enum log_level least);
/* Also writes each line to this descriptor, which the caller keeps; -1: to none. */
void log_copy_to(int fd);
/* Writes record lines to this descriptor, which the caller keeps and which must not block. */
void log_records_to(int fd);
/* Prefixes each line with its syslog priority, "<4>", for the journal; the copy gets none. */
void log_set_priorities(bool on);
/* Sets the level of all parts. */
void log_set_level(enum log_level least);
/* Valid until the next log_set_level. */
void log_set_part(enum log_part part, enum log_level least);
/* Parts that are not in LOG_PARTS use the general level. */
bool log_enabled(enum log_level level, const char *part);
const char *log_level_name(enum log_level level);
/* false: the text is not the name of a level */
bool log_level_parse(const char *text, enum log_level *ret_level);

/* Also passes each line and its record line or NULL (without newlines) to `tap`, e.g. for the log
 * feed. It is called on the logging thread, and must neither block nor log. */
void log_set_tap(void (*tap)(void *ctx, const char *line, const char *record_line), void *ctx);

/* Offers each line (with newline) to `take`. If that returns true, it calls log_write later. */
void log_set_queue(bool (*take)(enum log_level level, const char *line));
void log_write(enum log_level level, const char *line);

void log_line(enum log_level level, const char *part, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

/* Writes the line whatever the log level is. `record` is JSON on one line, or NULL. */
void log_with_record(enum log_level level, const char *part, const char *text, const char *record);

#define log_debug(part, ...)                                    \
	do {                                                    \
		if (log_enabled(LOG_DEBUG, part))               \
			log_line(LOG_DEBUG, part, __VA_ARGS__); \
	} while (0)
#define log_info(part, ...) log_line(LOG_INFO, part, __VA_ARGS__)
#define log_warn(part, ...) log_line(LOG_WARN, part, __VA_ARGS__)
#define log_error(part, ...) log_line(LOG_ERROR, part, __VA_ARGS__)

/* At most one line a second from one place, with the number left out:
 *   static struct log_limit limit;
 *   uint64_t left_out;
 *   if (log_allowed(&limit, &left_out)) log_warn(…); */
struct log_limit {
	uint64_t _Atomic next_ms;
	uint64_t _Atomic skipped;
};
bool log_allowed(struct log_limit *limit, uint64_t *ret_left_out);
/* At most one line in so many milliseconds, for conditions that may last for hours. */
bool log_allowed_every(struct log_limit *limit, uint32_t ms, uint64_t *ret_left_out);

#endif
