/* The flags that `proxy` and its subcommands share. */
#ifndef DROVER_CONSOLE_PROXY_PROXY_COMMAND_H
#define DROVER_CONSOLE_PROXY_PROXY_COMMAND_H

#include "common/config/conf_proxy.h"
#include "console/cli/command.h"

/* clang-format off */
#define PROXY_ADDRESS_FLAGS \
	{"listen", 0, FLAG_TEXT, "HOST:PORT", NULL, \
	 "address for MySQL clients, or off (default: " CONF_PROXY_LISTEN " without --socket)"}, \
	{"socket", 0, FLAG_TEXT, "PATH", NULL, "Unix socket for MySQL clients, or off"}

#define PROXY_FLAGS \
	PROXY_ADDRESS_FLAGS, \
	{"metrics", 0, FLAG_TEXT, "HOST:PORT", NULL, "address for metrics over HTTP, or off"}, \
	{"insecure", 0, FLAG_BOOL, NULL, NULL, \
	 "accept clients from other hosts without TLS"}, \
	{"tls", 0, FLAG_TEXT, "MODE", "auto", \
	 "offer clients TLS: yes, no, or auto (with --tls-cert, or if an account needs it)"}, \
	{"tls-cert", 0, FLAG_TEXT, "FILE", NULL, \
	 "certificate for clients, on the proxy's host, or off (default: a self-signed one)"}, \
	{"tls-key", 0, FLAG_TEXT, "FILE", NULL, "the key of --tls-cert, or off"}, \
	{"no-replay", 0, FLAG_BOOL, NULL, NULL, \
	 "fail a transaction that loses its node or leader, instead of running it again"}, \
	{"drain", 0, FLAG_DURATION, "TIME", "30s", \
	 "how long clients may stay when the proxy stops or is replaced"}
/* clang-format on */

/* Applies PROXY_FLAGS to the section [proxy NAME], or to the defaults if there is none. */
int proxy_settings(const struct cli *cli, const char *name, struct conf_proxy *ret_proxy,
		   struct err *e);

#endif
