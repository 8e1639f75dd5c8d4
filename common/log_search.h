/* Searches an agent's log from its end. Agents do this for the console, and the console itself for
 * nodes that are down.
 *
 * The query is {"level":"warn","events":true,"since":"2026-01-31T10:00","until":…,"words":["disk"],
 * "limit":100}; every field is optional. Times are prefixes of a line's timestamp. A line must
 * contain all words, in any case. A line without a timestamp, such as the output of a crash, gets
 * the time of the line before it and the level error.
 *
 * The result is {"lines":[…],"searched":1234,"oldest":"2026-…","complete":true}, with the newest
 * line first. It is complete if the search reached `since` or the beginning of the log, and
 * incomplete after `limit` lines, LOG_SEARCH_MS, or a file that cannot be read.
 *
 * Threads: any.
 */
#ifndef DROVER_COMMON_LOG_SEARCH_H
#define DROVER_COMMON_LOG_SEARCH_H

#include "common/buf.h"

#include <jansson.h>

#define LOG_SEARCH_LINES_MAX 10000
#define LOG_SEARCH_MS 3000

/* Searches the file and its rotated parts, PATH.1, PATH.2.gz or PATH-20260131. NULL: there are
 * none. */
json_t *log_search_files(const json_t *query, const char *path);
json_t *log_search_stream(const json_t *query, int take_fd);
json_t *log_search_text(const json_t *query, struct slice text);

/* Searches the records in a node's directory (common/log.h) instead of its log. Returns an object
 * that maps each matching log line to its record; it is empty if there is no such file. */
json_t *log_search_records(const json_t *query, const char *dir);
/* Adds a record line to such an object, unless it is damaged. */
void log_search_add_record(json_t *records, struct slice record_line);

#endif
