#include "agent/request/events.h"

#include "agent/request/neighbours.h"
#include "agent/request/service.h"
#include "common/log.h"

#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>

#define LINE_BYTES (EVENT_TEXT_MAX + 384)

void events_record(struct service *svc, const char *user, const char *fmt, ...)
{
	char text[EVENT_TEXT_MAX], line[LINE_BYTES];
	unsigned long long id;
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	/* The log's escapes would make the line longer, and could push the id out of it. */
	for (char *c = text; *c; c++)
		if ((unsigned char)*c < ' ' || *c == 0x7f)
			*c = '?';
	randombytes_buf(&id, sizeof id);
	snprintf(line, sizeof line, "user '%.200s' %s [%s %012llx]", user, text, svc->conf->name,
		 id >> 16);
	log_info("event", "%s", line);
	neighbours_send(svc->neighbours, RPC_EVENT, slice_str(line));
}

void events_call(struct service *svc, struct rpc_call *take_call)
{
	const struct link_identity *who = rpc_call_peer(take_call);
	struct slice text = rpc_call_body(take_call);

	if (text.n == 0 || text.n >= LINE_BYTES) {
		rpc_reply(take_call, ERR_INVALID, slice_str("the event is empty or too long"));
		return;
	}
	if (who->role == LINK_ROLE_NODE)
		log_info("event", "%.*s", (int)text.n, (const char *)text.p);
	else
		events_record(svc, who->name, "%.*s", (int)text.n, (const char *)text.p);
	rpc_reply(take_call, 0, slice_str(""));
}
