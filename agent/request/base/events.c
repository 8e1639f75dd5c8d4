#include "agent/request/base/events.h"

#include "agent/request/base/neighbours.h"
#include "agent/request/base/service.h"
#include "common/log.h"
#include "common/proto/event_line.h"

#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>

#define LINE_BYTES (EVENT_TEXT_MAX + 384)

void events_record_once(struct service *svc, const char *user, uint64_t client, uint64_t sequence,
			const char *text)
{
	uint64_t key[2] = {client, sequence}, id[2];
	char line[LINE_BYTES];
	size_t n = (size_t)snprintf(line, sizeof line, EVENT_LINE_USER "%.200s' %.*s", user,
				    EVENT_TEXT_MAX, text);

	/* The log's escapes would make the line longer, and could push the id out of it. */
	for (char *c = line; *c; c++)
		if ((unsigned char)*c < ' ' || *c == 0x7f)
			*c = '?';
	if (!client || !sequence)
		randombytes_buf(key, sizeof key);
	crypto_generichash((uint8_t *)id, sizeof id, (const uint8_t *)line, n, (const uint8_t *)key,
			   sizeof key);
	snprintf(line + n, sizeof line - n, " [%s %012llx]", svc->conf->name,
		 (unsigned long long)id[0] >> 16);
	log_action(line);
	neighbours_send(svc->neighbours, RPC_EVENT, slice_str(line));
}

void events_record(struct service *svc, const char *user, const char *fmt, ...)
{
	char text[EVENT_TEXT_MAX];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	events_record_once(svc, user, 0, 0, text);
}

void events_call(struct service *svc, struct rpc_call *take_call)
{
	const struct link_identity *who = rpc_call_peer(take_call);
	struct slice text = rpc_call_body(take_call);
	char line[LINE_BYTES];

	if (text.n == 0 || text.n >= LINE_BYTES) {
		rpc_reply(take_call, ERR_INVALID, slice_str("the event is empty or too long"));
		return;
	}
	slice_copy(text, line, sizeof line);
	if (who->role == LINK_ROLE_NODE)
		log_action(line);
	else
		events_record(svc, who->name, "%s", line);
	rpc_reply(take_call, 0, slice_str(""));
}
