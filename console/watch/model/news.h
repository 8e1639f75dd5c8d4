/* News: everything that the console learns, in the order in which it learns it.
 *
 * The feeds of a live session and a recording produce the same news, and the model (model.h) uses
 * nothing else. Whatever a session has shown can therefore be shown again.
 *
 * In a recording, a piece of news is one line of JSON:
 * {"t":1790000000000000,"node":2,"is":"status","of":{…}}. `t` is the console's wall clock in us;
 * `node` is missing if the news is not about a node. The payloads:
 *
 *   cluster   {"id":"demo","shards":1,"nodes":[{"id":1,"name":"n1","role":"voter","peer":"…",
 *             "rpc":"…"}]}: the members; this is the first news, and is repeated when it changes
 *   status    the status of an agent, drover-formats(7): a complete one or live statistics
 *   look      {"state":"up|down|paused|unreachable","pid":4711,"why":"…"}: its process, seen from
 *             here; "cut_off":true if it is a container without the cluster's network,
 *             "no_host":true if ssh does not reach its host
 *   past      from before the console was opened (past.h): {"line":"…"}, an event in a log, or
 *             {"samples":[…]}, newest first, as in the agent's history but with "at_us"
 *   log       {"line":"2026-01-31T23:59:59.123Z info  raft  …"}: a line of an agent's log;
 *             here and in `past`, "event" is its record, if known (common/proto/node_event.h)
 *   entry     a change in a log, in the format of the change feed: drover-change-data-capture(7)
 *   command   a command of the operator: {"id":7,"text":"kill n2"} when it begins,
 *             {"id":7,"code":0,"ms":31,"says":"…"} when it ends
 *   load      how fast each worker of a load test on this machine is: {"phase":"populate|mixed",
 *             "workers":[{"name":"worker-1","state":"running","rows":9000,"requests":18,"errors":0,
 *             "per_s":4500.0,"p50_ms":1.2,"p99_ms":8.1}]}. per_s counts rows while tables are
 *             filled, and requests later; it and the latencies are missing for an idle worker
 *
 * Unknown kinds and fields are skipped, so that an older console can read a newer recording.
 */
#ifndef DROVER_CONSOLE_WATCH_MODEL_NEWS_H
#define DROVER_CONSOLE_WATCH_MODEL_NEWS_H

#include "common/config/conf.h"
#include "common/err.h"

#include <jansson.h>
#include <stdint.h>

enum news_kind {
	NEWS_UNKNOWN,
	NEWS_CLUSTER,
	NEWS_STATUS,
	NEWS_LOOK,
	NEWS_LOG,
	NEWS_ENTRY,
	NEWS_COMMAND,
	NEWS_LOAD,
	NEWS_PAST,
};

struct news {
	uint64_t at_us;
	uint32_t node; /* id; 0: none */
	enum news_kind kind;
	json_t *of; /* an object; the news owns a reference */
};

const char *news_kind_name(enum news_kind kind);

/* Returns one line without its newline, which the caller frees; NULL: no memory. */
char *news_print(const struct news *r);
/* ERR_INVALID: it is not news. An unknown kind is no error; it becomes NEWS_UNKNOWN. */
int news_parse(const char *line, size_t size, struct news *ret_news, struct err *e);
void news_done(struct news *r);

/* The payload of `cluster`. */
json_t *news_cluster(const struct cluster_conf *conf);

#endif
