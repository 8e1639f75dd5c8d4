#include "agent/stream/replica_state.h"

#include "common/clock.h"
#include "common/log.h"

#include <string.h>

uint32_t replica_source_id(const struct replica *r)
{
	return r->sync.source < r->sources_n ? r->sources[r->sync.source].id : 0;
}

static bool passes(struct replica *r, enum fault_way way)
{
	return !faults_any(r->o.faults) ||
	       faults_passes(r->o.faults, way, replica_source_id(r), clock_mono_ms());
}

/* --- callbacks of the link: only post --- */

static void on_opened(void *ctx, struct link *l)
{
	replica_post(ctx, replica_mail_new(REPLICA_OPENED, l, 0, (struct slice){0}));
}

static void on_frame(void *ctx, struct link *l, uint8_t type, struct slice body)
{
	struct replica_mail *m = replica_mail_new(REPLICA_FRAME, l, type, body);

	/* If there is no memory, the frame is lost and shows as a gap. */
	if (m)
		replica_post(ctx, m);
}

static void on_closed(void *ctx, struct link *l, const struct err *why)
{
	replica_post(ctx, replica_mail_new(REPLICA_CLOSED, l, 0, slice_str(why->text)));
}

/* --- the replica's thread --- */

/* Updates the list of sources, and keeps the current one selected. */
static void look_up_sources(struct replica *r)
{
	uint32_t id = replica_source_id(r);

	r->sources_n = (uint32_t)r->o.sources(r->o.ctx, r->sources, REPLICA_SOURCES_MAX);
	r->sync.sources_n = r->sources_n ? r->sources_n : 1;
	for (uint32_t i = 0; i < r->sources_n; i++) {
		if (r->sources[i].id == id)
			r->sync.source = i;
	}
	r->sync.source %= r->sync.sources_n;
}

void replica_dial(struct replica *r, uint64_t now_ms)
{
	struct link_events ev = {
		.opened = on_opened, .frame = on_frame, .closed = on_closed, .ctx = r};
	struct err e;

	look_up_sources(r);
	sync_dialing(&r->sync, now_ms);
	if (r->sources_n == 0) {
		err_set(&e, ERR_CONFIG, "no source node is available");
		replica_hang_up(r, now_ms, &e, false);
		return;
	}
	const struct conf_node *to = &r->sources[r->sync.source];
	struct link_identity expect = {.kind = LINK_NODE, .node_id = to->id};
	memcpy(expect.key, to->key, sizeof expect.key);
	memcpy(expect.name, to->name, sizeof expect.name);
	if (link_dial(r->o.hub, to->peer, LINK_STREAM, &expect, &ev, &r->link, &e) < 0) {
		r->link = NULL;
		replica_hang_up(r, now_ms, &e, false);
	}
}

static void complain(struct replica *r, const char *name)
{
	if (!sync_gave_up(&r->sync)) {
		log_warn("stream", "%s: %s; attempt %u failed", name, r->why.text, r->sync.retries);
		return;
	}
	if (!r->loud)
		log_error("stream",
			  "THIS REPLICA HAS NO SOURCE: %u consecutive attempts failed, the last at "
			  "%s: %s; it keeps serving its current data and retries once a minute. "
			  "Check its sources and [replica] source",
			  r->sync.retries, name, r->why.text);
	r->loud = true;
}

void replica_hang_up(struct replica *r, uint64_t now_ms, const struct err *why, bool for_good)
{
	char name[LINK_NAME_MAX] = "nobody";

	if (r->sync.source < r->sources_n)
		memcpy(name, r->sources[r->sync.source].name, sizeof name);
	if (r->link) {
		link_close(r->link);
		link_unref(r->link);
	}
	r->link = NULL;
	r->open = false;
	r->why = *why;
	if (r->sync.state == SYNC_DISCONNECTED)
		return;
	if (for_good)
		sync_refused(&r->sync, now_ms);
	else
		sync_lost(&r->sync, now_ms);
	if (for_good)
		log_error("stream", "%s: %s", name, why->text);
	else
		complain(r, name);
}

void replica_send(struct replica *r, uint8_t type)
{
	if (!r->link || !r->open || !buf_ok(&r->out) || !passes(r, FAULT_OUT))
		return;
	link_send(r->link, type, &(struct slice){r->out.data, r->out.len}, 1);
}

void replica_subscribe(struct replica *r, uint32_t group)
{
	struct follow *f = &r->groups[group];
	uint64_t held = f->owed;

	/* Batches that are not applied yet still take their memory. */
	for (size_t i = 0; i < f->ring_n; i++)
		held += f->ring[(f->ring_first + i) & (f->ring_cap - 1)].cost;
	f->epoch = ++r->epoch;
	f->heard_ms = clock_mono_ms();
	f->credit = r->credit_bytes > held ? r->credit_bytes - held : 0;
	f->gone_first = 0;
	struct stream_subscribe want = {.group = group,
					.epoch = f->epoch,
					.from = f->next,
					.credit = f->credit,
					.compress = r->o.conf->replica_compress,
					.understands = VERSION_FEATURES};
	want.filter = r->filter;
	if (r->o.incarnation)
		want.incarnation = r->o.incarnation(r->o.ctx);
	buf_clear(&r->out);
	stream_put_subscribe(&r->out, &want);
	replica_send(r, STREAM_SUBSCRIBE);
}
