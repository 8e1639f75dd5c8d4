#include "agent/request/base/events.h"

#include "agent/base/event_log.h"
#include "agent/request/base/neighbours.h"
#include "agent/request/base/service.h"
#include "common/log.h"

#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>

#define LINE_BYTES (EVENT_TEXT_MAX + 384)

/* Releases up to 0.4.0 ignore what follows the NUL. */
static void send_copies(struct service *svc, const struct node_event *e, const char *line)
{
	json_t *record = node_event_json(e);
	struct buf b;

	buf_init(&b, LINE_BYTES);
	buf_append(&b, line, strlen(line) + 1);
	json_put(&b, record);
	neighbours_send(svc->neighbours, RPC_EVENT, b.failed ? slice_str(line) : buf_slice(&b));
	buf_done(&b);
	json_decref(record);
}

static void log_copy(const char *line, size_t size)
{
	size_t n = strlen(line) + 1;
	json_t *record = n < size ? json_loads(line + n, 0, NULL) : NULL;
	struct node_event e;

	if (node_event_read(record, &e))
		event_log(LOG_INFO, &e, "%s", line);
	else
		log_with_record(LOG_INFO, "event", line, NULL);
	json_decref(record);
}

void events_record_once(struct service *svc, const char *user, uint64_t client, uint64_t sequence,
			const struct node_event *e, const char *text)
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
	event_log(LOG_INFO, e, "%s", line);
	send_copies(svc, e, line);
}

void events_record(struct service *svc, const char *user, const char *fmt, ...)
{
	char text[EVENT_TEXT_MAX];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	events_record_once(svc, user, 0, 0, EVENT_OF(ACTION), text);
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
		log_copy(line, text.n);
	else
		events_record(svc, who->name, "%s", line);
	rpc_reply(take_call, 0, slice_str(""));
}
