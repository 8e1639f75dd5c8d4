#include "agent/backup/repository/inventory.h"

#include "common/clock.h"
#include "common/proto/wire.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>
#include <xxhash.h>

/* One description of the format serves both directions. */
struct codec {
	struct buf *out; /* NULL: decodes */
	struct rd in;
	bool omits_clocks;
};

static void numbers(struct codec *c, uint64_t *list, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		if (c->out)
			wire_varint(c->out, list[i]);
		else
			list[i] = rd_varint(&c->in);
	}
}

static void fields(struct codec *c, uint64_t *const *list)
{
	for (; *list; list++)
		numbers(c, *list, 1);
}
#define FIELDS(c, ...) fields(c, (uint64_t *const[]){__VA_ARGS__, NULL})

static bool transcode(struct codec *c, struct inventory *v)
{
	FIELDS(c, &v->groups_n, &v->epoch, &v->incarnation, &v->bases_n, &v->ranges_n,
	       &v->volumes.n, &v->max_lag_ms, &v->retain_ms, &v->base_every_ms);
	if (!c->omits_clocks)
		FIELDS(c, &v->running_ms);
	if (v->groups_n > INVENTORY_GROUPS_MAX || v->bases_n > INVENTORY_BASES_MAX ||
	    v->ranges_n > v->bases_n + 1 || v->volumes.n > INVENTORY_VOLUMES_MAX)
		return false;
	numbers(c, v->sums, v->groups_n);
	for (struct inventory_base *b = v->bases; b < v->bases + v->bases_n; b++) {
		FIELDS(c, &b->epoch, &b->id, &b->begun_us, &b->time_us, &b->added_ms, &b->bytes,
		       &b->chunks, &b->log_bytes, &b->missing, &b->sessions);
		numbers(c, b->index, v->groups_n);
	}
	for (struct inventory_range *r = v->ranges; r < v->ranges + v->ranges_n; r++) {
		FIELDS(c, &r->first_epoch, &r->last_epoch, &r->incarnation);
		if (!c->omits_clocks)
			FIELDS(c, &r->until_us, &r->cut_us);
		numbers(c, r->confirmed, v->groups_n);
		numbers(c, r->shipped, v->groups_n);
		if (c->out)
			wire_str(c->out, r->ended);
		else
			rd_text(&c->in, r->ended, sizeof r->ended);
	}
	for (size_t i = 0; i < v->volumes.n; i++)
		FIELDS(c, &v->volumes.list[i].ns, &v->volumes.list[i].volume);
	return true;
}

void inventory_encode(struct inventory *v, struct buf *b)
{
	b->failed |= !transcode(&(struct codec){.out = b}, v);
}

uint64_t inventory_checksum(struct inventory *v)
{
	struct buf b;

	buf_init(&b, 2 * sizeof *v);
	bool encoded = transcode(&(struct codec){.out = &b, .omits_clocks = true}, v) && buf_ok(&b);
	uint64_t sum = encoded ? XXH3_64bits(b.data, b.len) | 1 : 0;
	buf_done(&b);
	return sum;
}

bool inventory_decode(struct inventory *v, struct slice bytes)
{
	struct codec c = {.in = rd_of(bytes)};

	if (transcode(&c, v) && rd_end(&c.in))
		return true;
	v->groups_n = v->bases_n = v->ranges_n = v->volumes.n = 0;
	return false;
}

const struct inventory_range *inventory_range_of(const struct inventory *v,
						 const struct inventory_base *b)
{
	for (const struct inventory_range *r = v->ranges; r < v->ranges + v->ranges_n; r++) {
		bool reached =
			r->first_epoch <= b->epoch && b->epoch <= r->last_epoch && r->until_us;
		for (size_t g = 0; g < v->groups_n && reached; g++)
			reached = r->shipped[g] >= b->index[g];
		if (reached)
			return r;
	}
	return NULL;
}

const struct inventory_base *inventory_newest(const struct inventory *v)
{
	for (size_t i = v->bases_n; i-- > 0;) {
		if (inventory_range_of(v, &v->bases[i]))
			return &v->bases[i];
	}
	return NULL;
}

static int out_of_range(uint64_t time_us, const struct inventory_range *before,
			const struct inventory_base *after, struct err *e)
{
	char time[CLOCK_TEXT_BYTES], ends[CLOCK_TEXT_BYTES], begins[CLOCK_TEXT_BYTES];

	clock_format_us(time_us, time);
	clock_format_us(before ? before->until_us : 0, ends);
	clock_format_us(after ? after->time_us : 0, begins);
	if (before && after)
		return err_set(e, ERR_REFUSED,
			       "cannot restore %s: the changes between %s and %s are missing (%s); "
			       "choose a time outside this gap",
			       time, ends, begins, before->ended);
	if (before)
		return err_set(e, ERR_REFUSED,
			       "cannot restore %s: the changes after %s are missing, if there were "
			       "any (an idle cluster records the time only every 10 minutes); omit "
			       "--until to restore everything that was shipped, or run 'drover "
			       "backup now' if the cluster still runs",
			       time, ends);
	if (after)
		return err_set(e, ERR_REFUSED,
			       "cannot restore %s: the oldest base copy is from %s; see 'drover "
			       "backup list'",
			       time, begins);
	return err_set(e, ERR_REFUSED,
		       "the repository has no complete base copy yet; see 'drover backup status'");
}

static const struct inventory_base *
closest_base(const struct inventory *v, const struct inventory_base *last, uint64_t time_us)
{
	const struct inventory_base *closest = last;

	for (const struct inventory_base *b = v->bases; b < last; b++) {
		if (closest->time_us < b->time_us && b->time_us <= time_us &&
		    inventory_range_of(v, b) == inventory_range_of(v, last))
			closest = b;
	}
	return closest;
}

int inventory_find(const struct inventory *v, uint64_t time_us,
		   const struct inventory_base **ret_base, struct err *e)
{
	const struct inventory_base *after = NULL;

	for (size_t i = v->bases_n; i-- > 0;) {
		const struct inventory_base *b = &v->bases[i];
		const struct inventory_range *r = inventory_range_of(v, b);
		if (!r)
			continue;
		if (time_us > r->until_us)
			return out_of_range(time_us, r, after, e);
		if (!time_us || time_us >= b->time_us) {
			*ret_base = closest_base(v, b, time_us);
			return 0;
		}
		after = b;
	}
	return out_of_range(time_us, NULL, after, e);
}

static json_t *time_json(uint64_t time_us)
{
	char text[CLOCK_TEXT_BYTES];

	clock_format_us(time_us, text);
	return json_string(text);
}

json_t *inventory_json(const struct inventory *v)
{
	json_t *ranges = json_array(), *bases = json_array();
	const struct inventory_base *b = v->bases, *end = b + v->bases_n;

	for (const struct inventory_range *r; b < end && (r = inventory_range_of(v, b));) {
		const struct inventory_base *first = b;
		uint64_t missing = 0;
		for (; b < end && inventory_range_of(v, b) == r; b++) {
			missing += b->missing;
			json_array_append_new(
				bases,
				json_pack("{s:o,s:I,s:I,s:I,s:I,s:I}", "time",
					  time_json(b->time_us), "time_us", (json_int_t)b->time_us,
					  "bytes", (json_int_t)b->bytes, "log_bytes",
					  (json_int_t)b->log_bytes, "chunks", (json_int_t)b->chunks,
					  "missing_chunks", (json_int_t)b->missing));
		}
		json_array_append_new(ranges, json_pack("{s:o,s:o,s:I,s:I,s:I,s:I,s:s?}", "from",
							time_json(first->time_us), "until",
							time_json(r->until_us), "from_us",
							(json_int_t)first->time_us, "until_us",
							(json_int_t)r->until_us, "bases",
							(json_int_t)(b - first), "missing_chunks",
							(json_int_t)missing, "ended",
							r->ended[0] ? r->ended : NULL));
	}
	return json_pack("{s:o,s:o}", "ranges", ranges, "bases", bases);
}

struct inventory_range *inventory_open_range(struct inventory *v)
{
	struct inventory_range *last = v->ranges_n ? &v->ranges[v->ranges_n - 1] : NULL;

	return last && !last->ended[0] ? last : NULL;
}

void inventory_begin_epoch(struct inventory *v)
{
	struct inventory_range *r = inventory_open_range(v);

	v->epoch++;
	if (r)
		r->last_epoch = v->epoch;
}

void inventory_begin_range(struct inventory *v, const struct inventory_base *b)
{
	assert(v->ranges_n <= v->bases_n);
	struct inventory_range *r = &v->ranges[v->ranges_n++];
	*r = (struct inventory_range){
		.first_epoch = v->epoch, .last_epoch = v->epoch, .incarnation = v->incarnation};
	memcpy(r->shipped, b->index, sizeof r->shipped);
	memset(v->sums, 0, sizeof v->sums);
}

void inventory_end_range(struct inventory *v, const char *why)
{
	struct inventory_range *r = inventory_open_range(v);
	const struct inventory_base *newest = inventory_newest(v);

	if (!r)
		return;
	snprintf(r->ended, sizeof r->ended, "%s", why);
	v->bases_n = newest ? (uint64_t)(newest - v->bases) + 1 : 0;
	if (!newest || newest->epoch < r->first_epoch)
		v->ranges_n--;
}

static void drop_base(struct inventory *v, size_t i)
{
	memmove(&v->bases[i], &v->bases[i + 1], (--v->bases_n - i) * sizeof v->bases[0]);
	if (v->bases[0].epoch > v->ranges[0].last_epoch)
		memmove(&v->ranges[0], &v->ranges[1], --v->ranges_n * sizeof v->ranges[0]);
}

static void make_space(struct inventory *v)
{
	for (size_t i = 1; i < v->bases_n; i++) {
		struct inventory_base *b = &v->bases[i], *previous = b - 1;
		if (inventory_range_of(v, b) != inventory_range_of(v, previous))
			continue;
		previous->log_bytes += b->log_bytes;
		previous->missing += b->missing;
		drop_base(v, i);
		return;
	}
	drop_base(v, 0);
}

void inventory_add_base(struct inventory *v, const struct inventory_base *b)
{
	if (v->bases_n == INVENTORY_BASES_MAX)
		make_space(v);
	v->bases[v->bases_n] = *b;
	v->bases[v->bases_n++].added_ms = v->running_ms;
}

bool inventory_expire(struct inventory *v)
{
	uint64_t before = v->bases_n;

	while (v->bases_n > 1 && inventory_range_of(v, &v->bases[1]) &&
	       v->running_ms - v->bases[1].added_ms > v->retain_ms)
		drop_base(v, 0);
	return v->bases_n < before;
}

static size_t volume_position(const struct inventory_volumes *all, uint64_t ns)
{
	size_t i = 0;

	while (i < all->n && all->list[i].ns != ns)
		i++;
	return i;
}

uint64_t inventory_volume(const struct inventory_volumes *all, uint64_t ns)
{
	size_t i = volume_position(all, ns);

	return i < all->n ? all->list[i].volume : 0;
}

int inventory_set_volume(struct inventory_volumes *all, uint64_t ns, uint64_t volume, struct err *e)
{
	size_t i = volume_position(all, ns);

	if (i == INVENTORY_VOLUMES_MAX)
		return err_set(e, ERR_LIMIT, "a backup holds at most %d file systems",
			       INVENTORY_VOLUMES_MAX);
	all->n += i == all->n;
	all->list[i] = (struct inventory_volume){ns, volume};
	return 0;
}
