/* Interleaves the nodes' log files into one stream in time order, for `logs`.
 *
 * A source is one node's file. Lines begin with their time ("2026-01-31T23:59:59.123Z info  raft
 * text"); lines without one (such as the output of a crash) belong to the line before them. Files
 * are read forward with one buffer each; a line longer than that buffer is cut. While following, an
 * unfinished last line is kept until its end arrives. */
#ifndef DROVER_CONSOLE_CLUSTER_LOGS_LOG_STREAM_H
#define DROVER_CONSOLE_CLUSTER_LOGS_LOG_STREAM_H

#include "common/config/conf.h"

#include <regex.h>

#define LOG_TIME_BYTES 24 /* for the precision of log lines, which is milliseconds */

struct log_filter {
	enum log_level least;
	char since[32];	      /* a time or the beginning of one; "" for all */
	char until[32];	      /* the last time wanted, in the same form */
	bool events;	      /* show only what happened and why: the parts `event` and `fault` */
	const regex_t *match; /* NULL: all */
};

struct log_record {
	const struct conf_node *node;
	char when[25];	      /* "" before the first line with a time */
	enum log_level level; /* level of the line that it belongs to */
	bool continued;	      /* a line without a time of its own */
	bool is_event;	      /* its part is `event` or `fault` */
	const char *line;     /* the whole line, without newline */
	const char *part;     /* "raft"; points into line, part_n bytes; "" when continued */
	size_t part_n;
	const char *text; /* the rest, after time, level and part */
};

/* The parts of a single line. */
struct log_parts {
	char when[25];	      /* "" if there is none */
	enum log_level level; /* info if the line names none */
	const char *part;     /* points into the line, part_n bytes; "" if there is none */
	size_t part_n;
	const char *text;
};
/* Returns false if the line has no time. Then it belongs to the line before it, and all of it is
 * text. */
bool log_parts_of(const char *line, struct log_parts *ret_parts);

struct log_stream;
struct log_stream *log_stream_new(const struct log_filter *filter);
void log_stream_free(struct log_stream *m);
/* Takes ownership of the file. last_lines: how many lines before the end to start; UINT64_MAX:
 * start at the beginning. */
int log_stream_add(struct log_stream *m, const struct conf_node *node, int take_fd,
		   uint64_t last_lines, struct err *e);
/* The same for an older part of the node's log, which logrotate has renamed. It is read from byte
 * `from` on, and never renewed. */
int log_stream_add_older(struct log_stream *m, const struct conf_node *node, int take_fd,
			 uint64_t last_lines, off_t from, struct err *e);
/* Returns the next record of all sources, valid until the next call; false: all files are at their
 * end. `following`: an unfinished last line is kept for later. */
bool log_stream_next(struct log_stream *m, bool following, struct log_record *ret_record);
/* Returns true if the file at `path` is new, or was truncated or replaced after it was opened. Its
 * old source is then removed, and the caller must add the new file from its beginning. */
bool log_stream_stale(struct log_stream *m, const struct conf_node *node, const char *path);
/* Checks the log in the directory of a node on this machine in the same way, and adds a new one
 * itself. Lines that were written to the old file after the last read come first, from the file
 * that logrotate has renamed. */
void log_stream_renew(struct log_stream *m, const struct conf_node *node);

/* Converts an argument (console/cli/timestamp.h) to the beginning of a timestamp, cut to `size`.
 * flag: the option that it belongs to, such as "since". */
int log_time_parse(const char *flag, const char *text, uint64_t now_us, char *ret_time, size_t size,
		   struct err *e);

#endif
