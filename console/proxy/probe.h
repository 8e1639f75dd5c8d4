/* Tests a proxy on this host as a client would. Threads: any. */
#ifndef DROVER_CONSOLE_PROXY_PROBE_H
#define DROVER_CONSOLE_PROXY_PROBE_H

#include "common/config/conf.h"

/* Waits up to timeout_ms for a MySQL greeting, at its address and its socket. ERR_UNREACHABLE. */
int probe_proxy(const struct conf_proxy *p, uint64_t timeout_ms, struct err *e);

#endif
