/* Serves RPC_HEALTH (common/proto/health.h), and remembers what the proxies report with it.
 *
 * Reports are only displayed. The last one of each process is kept in memory for PROXIES_KEEP_MS;
 * beyond PROXIES_MAX processes, the oldest report is replaced.
 *
 * Threads: any. Nothing here waits for consensus, a store or the pool.
 */
#ifndef DROVER_AGENT_REQUEST_REPORT_PROXIES_H
#define DROVER_AGENT_REQUEST_REPORT_PROXIES_H

#include <jansson.h>
#include <stdint.h>

#define PROXIES_MAX 128
#define PROXIES_KEEP_MS 600000
#define PROXIES_RESERVED_MAX 32

struct agent_conf;
struct rpc_call;
struct service;

struct proxies *proxies_new(void); /* NULL: no memory */
void proxies_call(struct service *svc, struct rpc_call *take_call);
/* While a node has so many MySQL connections, it accepts no more from proxies. An eighth of
 * mysql_connections, from 1 to PROXIES_RESERVED_MAX, is left for an administrator. */
uint32_t proxies_connections_max(const struct agent_conf *conf);
/* Adds "proxies" to a status, if there are any: the reports of users that still exist, each with
 * the user's "name" and its "age_ms". */
void proxies_add_status(struct service *svc, json_t *status);

#endif
