#include "console/cli/event.h"

#include "console/cli/cli.h"

#include <stdarg.h>

#define CONNECT_MS 1000
#define ANSWER_MS 1000

/* A client that has no connection yet would use the first node, which may be down. */
static bool await_connection(struct cli *cli)
{
	for (unsigned ms = 0; ms < CONNECT_MS && !cli_interrupted(); ms += 5) {
		for (uint32_t i = 0; i < cli->conf->nodes_n; i++) {
			const struct rpc_conn *c = client_conn(cli->client, cli->conf->nodes[i].id);
			if (c && rpc_conn_is_up(c))
				return true;
		}
		cli_sleep_ms(5);
	}
	return false;
}

void event_record(struct cli *cli, const char *fmt, ...)
{
	struct buf answer;
	char text[512];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	buf_init(&answer, ERR_TEXT_MAX);
	if (cli_connect(cli) == 0 && await_connection(cli))
		client_rpc(cli->client, 0, RPC_EVENT, slice_str(text), ANSWER_MS, &answer, NULL);
	buf_done(&answer);
}
