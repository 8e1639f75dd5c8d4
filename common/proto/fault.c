#include "common/proto/fault.h"

#include <inttypes.h>
#include <stdio.h>

#define HOUR_MS INT64_C(3600000)

const struct fault_form fault_forms[FAULT_KINDS] = {
	[FAULT_CUT] = {.name = "cut"},
	[FAULT_FLAP] = {"flap", FAULT_MS, 1, 600000, false, false, false, false},
	[FAULT_LOSS] = {"loss", FAULT_SHARE, 1, 1000, false, false, false, false},
	[FAULT_RATE] = {"rate", FAULT_BYTES_S, 100, INT64_C(1) << 40, false, true, false, false},
	[FAULT_DELAY] = {"delay", FAULT_MS, 1, 60000, false, true, false, false},
	[FAULT_STALL] = {"stall", FAULT_MS, 1, 60000, false, true, false, false},
	[FAULT_REORDER] = {"reorder", FAULT_SHARE, 1, 1000, false, true, false, false},
	[FAULT_DUPLICATE] = {"duplicate", FAULT_SHARE, 1, 1000, false, true, false, false},
	[FAULT_REPLAY] = {"replay", FAULT_SHARE, 1, 1000, false, true, false, false},
	[FAULT_DISK_FULL] = {.name = "disk-full", .is_node = true},
	[FAULT_DISK_SLOW] = {"disk-slow", FAULT_MS, 1, 60000, true, false, false, false},
	[FAULT_FSYNC_ERROR] = {.name = "fsync-error", .is_node = true},
	[FAULT_FSYNC_STALL] = {"fsync-stall", FAULT_MS, 1, 60000, true, false, false, false},
	[FAULT_CLOCK] = {"clock", FAULT_MS, -HOUR_MS, HOUR_MS, true, false, false, false},
	[FAULT_DRIFT] = {"drift", FAULT_PPM, -300000, 300000, true, false, false, false},
	[FAULT_DISK_HANG] = {.name = "disk-hang", .is_node = true},
	[FAULT_LOSE_WRITE] = {"lose-write", FAULT_COUNT, 1, FAULT_COUNT_MAX, true, false, true,
			      false},
	[FAULT_FLIP_BYTE] = {"flip-byte", FAULT_COUNT, 1, FAULT_COUNT_MAX, true, false, true, true},
	[FAULT_ZERO_PAGE] = {"zero-page", FAULT_COUNT, 1, FAULT_COUNT_MAX, true, false, true, true},
	[FAULT_MISPLACE_PAGE] = {"misplace-page", FAULT_COUNT, 1, FAULT_COUNT_MAX, true, false,
				 true, true},
};

const char *const fault_type_names[FAULT_TYPES] = {
	"append",   "heartbeat", "ack",	  "vote", "read",
	"transfer", "snapshot",	 "terms", "ping", "stream",
};

const char *fault_ways_name(unsigned ways)
{
	static const char *const names[] = {"none", "in", "out", "both"};

	return names[ways & FAULT_BOTH];
}

/* --- text --- */

static void put_amount(struct buf *b, enum fault_unit unit, const struct fault *f)
{
	switch (unit) {
	case FAULT_NO_UNIT:
		break;
	case FAULT_MS:
		buf_printf(b, f->kind == FAULT_CLOCK ? " %+" PRId64 : " %" PRId64, f->amount);
		if (f->spread)
			buf_printf(b, "±%" PRIu64, f->spread);
		buf_printf(b, "ms");
		break;
	case FAULT_SHARE:
		buf_printf(b, " %.4g%%", (double)f->amount / 10);
		break;
	case FAULT_BYTES_S:
		buf_printf(b, " %" PRId64 " bytes/s", f->amount);
		break;
	case FAULT_PPM:
		buf_printf(b, " %+" PRId64 " ppm", f->amount);
		break;
	case FAULT_COUNT:
		buf_printf(b, " %" PRId64 "%s", f->amount, f->in_log ? " in log" : "");
		break;
	}
}

static void put_when(struct buf *b, unsigned when)
{
	static const char *const words[] = {"it leads", "it does not lead", "the peer leads",
					    "the peer does not lead"};
	const char *between = " while";

	for (unsigned i = 0; i < sizeof words / sizeof words[0]; i++) {
		if (!(when >> i & 1))
			continue;
		buf_printf(b, "%s %s", between, words[i]);
		between = " and";
	}
}

int fault_describe(const struct fault *f, char *ret_text, size_t size)
{
	const char *between = " of ";
	struct buf b;

	buf_init(&b, 512);
	buf_printf(&b, "%s", fault_forms[f->kind].name);
	put_amount(&b, fault_forms[f->kind].unit, f);
	for (unsigned i = 0; i < FAULT_TYPES; i++) {
		if (!(f->types >> i & 1))
			continue;
		buf_printf(&b, "%s%s", between, fault_type_names[i]);
		between = ", ";
	}
	put_when(&b, f->when);
	int n = snprintf(ret_text, size, "%s", buf_str(&b));
	buf_done(&b);
	return n;
}

/* --- limits --- */

int fault_check(const struct fault *f, struct err *e)
{
	const struct fault_form *form = &fault_forms[f->kind];
	struct fault least = {.kind = f->kind, .amount = form->least};
	struct fault most = {.kind = f->kind, .amount = form->most};
	char from[80], to[80];

	if (f->for_ms > FAULT_LEASE_MAX_MS)
		return err_set(e, ERR_INVALID, "a fault can last at most %u s, not %.0f s",
			       FAULT_LEASE_MAX_MS / 1000, (double)f->for_ms / 1000);
	if (!form->is_node && (f->ways == 0 || f->ways > FAULT_BOTH))
		return err_set(e, ERR_INVALID, "a fault's direction must be in, out or both");
	/* If both ends delayed messages, the delay would be applied twice. */
	if (!form->is_node && f->kind != FAULT_CUT && f->ways != FAULT_OUT)
		return err_set(e, ERR_INVALID,
			       "%s applies only to outgoing messages; inject it at the other end",
			       form->name);
	if (f->types >> FAULT_TYPES || f->when > FAULT_WHEN_ALL)
		return err_set(e, ERR_INVALID, "unknown message type or condition");
	if (form->is_once && f->when)
		return err_set(e, ERR_INVALID,
			       "%s happens only once, so it cannot follow the leader", form->name);
	if (f->amount < form->least || f->amount > form->most) {
		fault_describe(&least, from, sizeof from);
		fault_describe(&most, to, sizeof to);
		return err_set(e, ERR_INVALID, "the limits are '%s' and '%s'", from, to);
	}
	if (f->spread > (f->kind == FAULT_DELAY ? (uint64_t)f->amount : 0))
		return err_set(
			e, ERR_INVALID,
			"only a delay can have jitter, and the jitter cannot exceed the delay");
	return 0;
}

/* --- wire format --- */

static void encode_fault(struct buf *b, const struct fault *f)
{
	wire_u8(b, (uint8_t)f->kind);
	wire_varint(b, f->peer);
	wire_u8(b, (uint8_t)f->ways);
	wire_varint(b, f->for_ms);
	if (f->kind == FAULT_CUT)
		return;
	wire_varint(b, f->types);
	wire_u8(b, (uint8_t)f->when);
	wire_svarint(b, f->amount);
	wire_varint(b, f->spread);
	wire_varint(b, f->seed);
	if (f->kind < FAULT_KINDS && fault_forms[f->kind].is_once)
		wire_u8(b, f->in_log);
}

void fault_request_encode(struct buf *b, const struct fault_request *r)
{
	wire_u8(b, (uint8_t)r->op);
	if (r->op == FAULT_SET) {
		wire_u8(b, r->replace);
		wire_varint(b, r->faults_n);
		for (uint32_t i = 0; i < r->faults_n; i++)
			encode_fault(b, &r->faults[i]);
	} else if (r->op == FAULT_CLEAR) {
		wire_varint(b, r->peers_n);
		for (uint32_t i = 0; i < r->peers_n; i++)
			wire_varint(b, r->peers[i]);
	}
}

static int malformed(struct err *e)
{
	return err_set(e, ERR_PROTOCOL, "the fault request is malformed");
}

static int decode_fault(struct fault *ret_fault, struct rd *r, struct err *e)
{
	unsigned kind = rd_u8(r);
	uint64_t peer = rd_varint(r), types = 0;
	struct fault f = {0};

	f.ways = rd_u8(r);
	f.for_ms = rd_varint(r);

	if (!rd_ok(r) || peer > UINT32_MAX)
		return malformed(e);
	if (kind == 0 || kind >= FAULT_KINDS)
		return err_set(e, ERR_UNSUPPORTED, "this agent does not know fault kind %u", kind);
	f.kind = (enum fault_kind)kind;
	f.peer = (uint32_t)peer;
	if (f.kind != FAULT_CUT) {
		types = rd_varint(r);
		f.when = rd_u8(r);
		f.amount = rd_svarint(r);
		f.spread = rd_varint(r);
		f.seed = rd_varint(r);
	}
	if (fault_forms[f.kind].is_once)
		f.in_log = rd_u8(r) != 0;
	if (!rd_ok(r) || types > UINT32_MAX)
		return malformed(e);
	f.types = (unsigned)types;
	if (f.for_ms == 0)
		f.for_ms = FAULT_LEASE_MS;
	int rc = fault_check(&f, e);
	if (rc == 0)
		*ret_fault = f;
	return rc;
}

int fault_request_decode(struct fault_request *ret_request, struct slice body, struct err *e)
{
	struct rd r = rd_of(body);
	struct fault_request *q = ret_request;
	uint64_t n = 0;
	int rc = 0;

	q->op = (enum fault_op)rd_u8(&r);
	q->faults_n = q->peers_n = 0;
	q->replace = false;
	if (q->op == FAULT_SET)
		q->replace = rd_u8(&r) != 0;
	if (q->op == FAULT_SET || q->op == FAULT_CLEAR)
		n = rd_count(&r, 1);
	else if (q->op != FAULT_LIST)
		return malformed(e);
	if (n > FAULTS_MAX)
		return err_set(e, ERR_LIMIT, "more than %d faults in one call", FAULTS_MAX);
	for (uint64_t i = 0; i < n && rc == 0; i++) {
		if (q->op == FAULT_SET)
			rc = decode_fault(&q->faults[q->faults_n++], &r, e);
		else
			q->peers[q->peers_n++] = (uint32_t)rd_varint(&r);
	}
	if (rc == 0 && !rd_end(&r))
		rc = malformed(e);
	return rc;
}
