#include "agent/mysql/wire/timeouts.h"

#include "agent/mysql/wire/server_state.h"
#include "common/clock.h"
#include "common/proto/relay.h"

#include <limits.h>
#include <netinet/in.h>
#include <netinet/tcp.h>

#define LOGIN_MS 10000
#define DRAIN_MS 2000

/* The value of a variable that counts seconds. */
static uint64_t limit_ms(const struct mysql_conn *c, const char *variable)
{
	struct value limit_s;
	bool set = variables_get(&c->session.variables, slice_str(variable), &limit_s) &&
		   limit_s.type == VALUE_INT && limit_s.i > 0;

	return set ? (uint64_t)limit_s.i * 1000 : UINT64_MAX;
}

/* The kernel also gives up on a client that is alive but takes no data, so it must wait as long as
 * net_write_timeout allows. */
void timeouts_update_socket(struct mysql_conn *c)
{
	uint64_t ms = limit_ms(c, "net_write_timeout");
	int dead_ms = ms < SERVER_WRITE_MS ? SERVER_WRITE_MS : ms > INT_MAX ? INT_MAX : (int)ms;

	if (!c->session.lost && (dead_ms > SERVER_WRITE_MS || c->patient))
		setsockopt(c->fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &dead_ms, sizeof dead_ms);
	c->patient = dead_ms > SERVER_WRITE_MS;
}

const char *timeouts_exceeded(const struct mysql_conn *c, uint64_t now_ms)
{
	uint64_t waited_ms = session_waited_ms(&c->session, now_ms);
	uint64_t packet_ms = packet_time_limit_ms(c->in.payload.len);

	if (session_is_busy(&c->session) || c->session.lost)
		return NULL;
	if (c->phase == PHASE_SPARE)
		return clock_elapsed(c->login_since_ms, now_ms) > RELAY_SPARE_MS
			       ? "its proxy does not use it"
			       : NULL;
	if (c->phase != PHASE_READY && !c->drains)
		return clock_elapsed(c->login_since_ms, now_ms) > LOGIN_MS ? "login timed out"
									   : NULL;
	if (c->out.len > 0)
		return waited_ms > limit_ms(c, "net_write_timeout")
			       ? "the client is not reading its results (net_write_timeout)"
			       : NULL;
	if (c->drains)
		return waited_ms > DRAIN_MS ? "the client did not disconnect after an error" : NULL;
	if (c->packet_since_ms && clock_elapsed(c->packet_since_ms, now_ms) > packet_ms)
		return "timed out receiving a packet";
	if (waited_ms > limit_ms(c, "wait_timeout"))
		return "idle for longer than wait_timeout";
	return NULL;
}
