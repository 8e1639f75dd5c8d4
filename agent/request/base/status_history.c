#include "agent/request/base/status_history.h"

#include "common/json.h"

#include <inttypes.h>
#include <math.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>
#include <zstd.h>

#define NODES_MAX 20 /* more than are polled */
#define GAP_MS 3500  /* members are polled every two or three seconds */
#define LAST_MS 1000 /* what the last sample before a gap covers */
#define MERGE_EVERY 64

struct period {
	uint64_t from_ms, to_ms;
	uint64_t state; /* a hash of what must not change within it */
	double worst_ms;
	double writes_per_s, reads_per_s;
	uint64_t sent_bytes, received_bytes; /* at from_ms */
	struct blob *status;		     /* compressed JSON */
};

struct periods {
	uint32_t node;
	uint64_t added_ms;
	size_t n, room, bytes;
	struct period *all;
};

struct status_history {
	pthread_mutex_t lock;
	ZSTD_CCtx *zstd;
	size_t n;
	struct periods nodes[NODES_MAX];
};

static size_t bytes_of(const struct period *p)
{
	return sizeof *p + sizeof *p->status + p->status->size_bytes;
}

static void release(struct periods *list, const struct period *p)
{
	list->bytes -= bytes_of(p);
	blob_unref(p->status);
}

static void clear(struct periods *list)
{
	for (size_t i = 0; i < list->n; i++)
		release(list, &list->all[i]);
	free(list->all);
	*list = (struct periods){0};
}

struct status_history *status_history_new(void)
{
	struct status_history *h = calloc(1, sizeof *h);

	if (!h || !(h->zstd = ZSTD_createCCtx())) {
		free(h);
		return NULL;
	}

	pthread_mutex_init(&h->lock, NULL);
	return h;
}

void status_history_free(struct status_history *h)
{
	if (!h)
		return;
	for (size_t i = 0; i < h->n; i++)
		clear(&h->nodes[i]);
	ZSTD_freeCCtx(h->zstd);
	pthread_mutex_destroy(&h->lock);
	free(h);
}

static void absorb(struct periods *list, struct period *into, const struct period *next)
{
	double share =
		(double)(next->to_ms - next->from_ms) / (double)(next->to_ms - into->from_ms);

	into->writes_per_s += (next->writes_per_s - into->writes_per_s) * share;
	into->reads_per_s += (next->reads_per_s - into->reads_per_s) * share;
	into->to_ms = next->to_ms;
	release(list, next->worst_ms > into->worst_ms ? into : next);
	if (next->worst_ms > into->worst_ms) {
		into->worst_ms = next->worst_ms;
		into->status = next->status;
	}
}

/* Drops the periods that ended more than span_ms ago, and merges the others. */
static void thin(struct periods *list, uint64_t span_ms, uint32_t detail, uint64_t now_ms)
{
	size_t kept = 0;

	for (size_t i = 0; i < list->n; i++) {
		struct period *p = &list->all[i], *last = kept ? &list->all[kept - 1] : NULL;
		uint64_t age_ms = now_ms > p->to_ms ? now_ms - p->to_ms : 0;
		if (age_ms > span_ms)
			release(list, p);
		else if (last && last->state == p->state && last->to_ms == p->from_ms &&
			 (p->to_ms - last->from_ms) * detail <= age_ms)
			absorb(list, last, p);
		else
			list->all[kept++] = *p;
	}

	list->n = kept;
}

static void fit(struct periods *list, size_t bytes_max, uint64_t now_ms)
{
	for (uint32_t detail = STATUS_HISTORY_DETAIL; list->bytes > bytes_max && detail > 4;
	     detail /= 2)
		thin(list, STATUS_HISTORY_MS, detail, now_ms);
	for (uint64_t span_ms = STATUS_HISTORY_MS; list->bytes > bytes_max && span_ms > 0;
	     span_ms = span_ms * 7 / 8)
		thin(list, span_ms, STATUS_HISTORY_DETAIL, now_ms);
}

static struct period summarize(const json_t *status, uint64_t now_ms)
{
	static const char *const states[][2] = {{"groups", "role"},	 {"groups", "term"},
						{"groups", "leader_id"}, {"peers", "up"},
						{"faults", "kind"},	 {"problems", "kind"}};
	const json_t *counters = json_object_get(status, "counters"),
		     *groups = json_object_get(status, "groups");
	struct period p = {.from_ms = now_ms,
			   .to_ms = now_ms + LAST_MS,
			   .state = json_field_count(status, "pid"),
			   .writes_per_s = json_field_real(status, "writes_per_s"),
			   .reads_per_s = json_field_real(status, "reads_per_s"),
			   .sent_bytes = json_field_count(counters, "sent_bytes"),
			   .received_bytes = json_field_count(counters, "received_bytes")};

	for (size_t i = 0; i < sizeof states / sizeof states[0]; i++) {
		const json_t *list = json_object_get(status, states[i][0]);
		for (size_t k = 0; k < json_array_size(list); k++) {
			const json_t *v = json_object_get(json_array_get(list, k), states[i][1]);
			p.state = XXH3_64bits_withSeed(json_string_value(v), json_string_length(v),
						       p.state + (uint64_t)json_integer_value(v) +
							       json_is_true(v));
		}
	}

	p.worst_ms = fmax(json_field_real(json_object_get(status, "commit_us"), "p99"),
			  json_field_real(json_object_get(status, "log"), "sync_us_p99")) /
		     1e3;
	for (size_t i = 0; i < json_array_size(groups); i++)
		p.worst_ms = fmax(p.worst_ms, json_field_real(json_array_get(groups, i), "lag_ms"));
	return p;
}

/* Keeps the fields that the console's samples are made of. */
static struct blob *pack(struct status_history *h, json_t *status)
{
	static const char *const keys[] = {"uptime_s",	  "rss_bytes", "sync_state", "groups",
					   "log",	  "commit_us", "peers",	     "faults",
					   "replication", "problems"};
	json_t *part = json_object();

	for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++)
		json_object_set(part, keys[i], json_object_get(status, keys[i]));
	char *text = json_dumps(part, JSON_COMPACT | JSON_REAL_PRECISION(6));
	size_t room = text ? ZSTD_compressBound(strlen(text)) : 0;
	void *packed = text ? malloc(room) : NULL;
	size_t n = packed ? ZSTD_compressCCtx(h->zstd, packed, room, text, strlen(text), 1) : 0;
	struct blob *b = n && !ZSTD_isError(n) ? blob_new(packed, (uint32_t)n) : NULL;
	free(packed);
	free(text);
	json_decref(part);
	return b;
}

/* A new node may take the place of the one that has been silent longest. */
static struct periods *periods_of(struct status_history *h, uint32_t node)
{
	struct periods *oldest = h->nodes;

	for (struct periods *list = h->nodes; list < h->nodes + h->n; list++) {
		if (list->node == node)
			return list;
		if (list->added_ms < oldest->added_ms)
			oldest = list;
	}

	if (h->n < NODES_MAX)
		oldest = &h->nodes[h->n++];
	clear(oldest);
	oldest->node = node;
	return oldest;
}

static bool make_room(struct periods *list, uint64_t now_ms)
{
	if (list->n < list->room)
		return true;
	thin(list, STATUS_HISTORY_MS, STATUS_HISTORY_DETAIL, now_ms);
	struct period *all = reallocarray(list->all, list->n + MERGE_EVERY, sizeof *all);
	if (!all)
		return false;
	list->all = all;
	list->room = list->n + MERGE_EVERY;
	return true;
}

void status_history_add(struct status_history *h, json_t *status, uint64_t now_ms)
{
	struct period p = summarize(status, now_ms);

	pthread_mutex_lock(&h->lock);
	struct periods *list = periods_of(h, json_field_count32(status, "id"));
	if (now_ms > list->added_ms && make_room(list, now_ms) && (p.status = pack(h, status))) {
		if (list->n > 0 && now_ms - list->added_ms <= GAP_MS)
			list->all[list->n - 1].to_ms = now_ms;
		list->all[list->n++] = p;
		list->bytes += bytes_of(&p);
		list->added_ms = now_ms;
	}

	for (size_t i = 0; i < h->n; i++)
		fit(&h->nodes[i], STATUS_HISTORY_BYTES_MAX / h->n, now_ms);
	pthread_mutex_unlock(&h->lock);
}

static void put_period(const struct period *p, uint64_t now_ms, struct buf *b)
{
	size_t n = (size_t)ZSTD_getFrameContentSize(p->status->data, p->status->size_bytes);

	buf_printf(b,
		   "{\"age_ms\":%" PRIu64 ",\"for_ms\":%" PRIu64
		   ",\"writes_per_s\":%.1f,\"reads_per_s\":%.1f,\"sent_bytes\":%" PRIu64
		   ",\"received_bytes\":%" PRIu64 ",\"status\":",
		   now_ms > p->from_ms ? now_ms - p->from_ms : 0, p->to_ms - p->from_ms,
		   p->writes_per_s, p->reads_per_s, p->sent_bytes, p->received_bytes);
	uint8_t *room = buf_reserve(b, n);
	if (room && ZSTD_decompress(room, n, p->status->data, p->status->size_bytes) == n)
		b->len += n;
	else
		b->failed = true;
	buf_put_text(b, "}");
}

void status_history_put(struct status_history *h, uint32_t node, uint64_t span_ms, uint32_t detail,
			uint64_t now_ms, struct buf *b)
{
	struct periods copy = {0};

	pthread_mutex_lock(&h->lock);
	const struct periods *list = h->nodes;
	while (list < h->nodes + h->n && list->node != node)
		list++;
	if (list < h->nodes + h->n) {
		copy.all = calloc(list->n + 1, sizeof *copy.all);
		copy.bytes = list->bytes;
		b->failed |= !copy.all;
	}

	for (; copy.all && copy.n < list->n; copy.n++) {
		copy.all[copy.n] = list->all[copy.n];
		blob_ref(copy.all[copy.n].status);
	}

	pthread_mutex_unlock(&h->lock);
	thin(&copy, span_ms, detail, now_ms);
	buf_put_text(b, "[");
	for (size_t i = 0; i < copy.n; i++) {
		buf_put_text(b, i ? "," : "");
		put_period(&copy.all[i], now_ms, b);
	}

	buf_put_text(b, "]");
	clear(&copy);
}
