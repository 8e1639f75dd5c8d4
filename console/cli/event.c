#include "console/cli/event.h"

#include "console/cli/cli.h"

#include <stdarg.h>

#define ANSWER_MS 1000

void event_record(struct cli *cli, const char *fmt, ...)
{
	struct buf answer;
	char text[512];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	buf_init(&answer, ERR_TEXT_MAX);
	if (cli_connect_any(cli))
		client_rpc(cli->client, 0, RPC_EVENT, slice_str(text), ANSWER_MS, &answer, NULL);
	buf_done(&answer);
}
