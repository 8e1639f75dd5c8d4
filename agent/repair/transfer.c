#include "agent/repair/transfer.h"

#include "common/clock.h"
#include "common/json.h"
#include "common/log.h"
#include "common/proto/repair.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define PROBE_MS 2000
#define READ_MS 20000
#define INSTALL_AGAIN_MS 20
#define SPARE_BYTES (16u << 20) /* disk space that the copy must leave free */
#define PAGE_BYTES_MIN 512
#define PAGE_BYTES_MAX 65536

static struct executor *executor_of(const struct repair_transfer *t)
{
	return t->context->svc->executors->of[t->goal.group];
}

static const struct disk *disk_of(const struct repair_transfer *t)
{
	return t->context->svc->env->disk;
}

static int blame(const struct repair_transfer *t, uint32_t member, const struct err *why,
		 struct err *e)
{
	struct member_row row = {0};

	member_list_find(t->context->svc->members, member, &row);
	return err_set(e, why->code, "%s: %.200s", row.name, why->text);
}

bool transfer_is_idle(struct repair_transfer *t)
{
	if (t->state != TRANSFER_IDLE)
		return false;
	bool idle = member_call_reset(&t->control);
	for (unsigned i = 0; i < RAFT_PEERS_MAX; i++)
		idle &= member_call_reset(&t->probes[i]);
	for (unsigned i = 0; i < TRANSFER_WINDOW; i++)
		idle &= member_call_reset(&t->reads[i]);
	return idle;
}

/* --- choosing the source --- */

static json_t *open_request(const struct repair_transfer *t, const char *verb)
{
	return json_pack("{s:s,s:i,s:I,s:I,s:b}", "verb", verb, "group", (int)t->goal.group, "ns",
			 (json_int_t)t->goal.ns, "min_index",
			 (json_int_t)t->install.replacement.min_index, "forced", t->goal.from != 0);
}

int transfer_begin(struct repair_transfer *t, const struct repair_context *context,
		   const struct transfer_goal *goal, struct err *e)
{
	t->context = context;
	t->goal = *goal;
	t->voters_n = member_call_voters(context->svc, t->voters, &t->self_votes);
	if (goal->from) {
		t->voters[0] = goal->from;
		t->voters_n = 1;
	}
	if (t->voters_n == 0)
		return err_set(e, ERR_NOT_FOUND, "there is no other voter");
	if (store_repair_begin(executor_store(executor_of(t)), goal->ns, &t->install.replacement,
			       e))
		return e->code;
	t->state = TRANSFER_SURVEYING;
	t->began_ms = clock_mono_ms();
	t->source = t->asked = t->written = 0;
	t->token = t->again_ms = 0;
	t->keep_dir[0] = 0;
	for (unsigned i = 0; i < t->voters_n; i++)
		member_call_json(&t->probes[i], context, t->voters[i], open_request(t, "probe"),
				 PROBE_MS);
	return 0;
}

/* All have answered, and too few are intact. Names one that may be fit soon, if there is one. */
static int no_source(const struct repair_transfer *t, unsigned intact_n, struct err *e)
{
	unsigned named = 0;

	for (unsigned i = 0; i < t->voters_n; i++)
		if (t->probes[i].error.code && t->probes[named].error.code != ERR_STALE)
			named = i;
	if (!t->probes[named].error.code)
		return err_set(e, ERR_REFUSED,
			       "no majority has a copy that all voters once shared");
	int code = blame(t, t->voters[named], &t->probes[named].error, e);
	return code == ERR_STALE ? code : (e->code = intact_n ? ERR_REFUSED : ERR_NOT_FOUND);
}

/* Whether the probed voter's copy has agreed with all voters since it was last copied. If not, it
 * may have been copied from the one that is in question. */
static bool has_agreed(struct member_call *probe)
{
	json_t *response = member_call_response(probe);
	bool agreed = json_is_true(json_object_get(response, "agreed"));

	json_decref(response);
	return agreed;
}

static int survey(struct repair_transfer *t, struct err *e)
{
	unsigned needed = t->goal.needs_majority ? (t->voters_n + t->self_votes) / 2 + 1 : 1;
	unsigned intact_n = 0, witnesses_n = 0;
	uint32_t source = 0;
	struct core_view v;

	service_view(t->context->svc, t->goal.group, &v);
	for (unsigned i = 0; i < t->voters_n; i++) {
		if (t->probes[i].state == CALL_PENDING)
			return 1;
		if (t->probes[i].error.code)
			continue;
		intact_n++;
		witnesses_n += !t->goal.needs_majority || has_agreed(&t->probes[i]);
		if (!source || source == v.leader)
			source = t->voters[i];
	}
	if (witnesses_n < needed)
		return no_source(t, intact_n, e);
	t->source = source;
	t->state = TRANSFER_OPENING;
	member_call_json(&t->control, t->context, source, open_request(t, "open"), READ_MS);
	return 1;
}

/* --- fetching --- */

static uint32_t piece_pages(const struct repair_transfer *t, uint32_t before)
{
	uint32_t most = REPAIR_READ_BYTES_MAX / t->format.page_bytes;

	return t->pages - before < most ? t->pages - before : most;
}

/* The call for the piece that begins after `before` pages. Pieces use the calls round-robin, and
 * are written in order. */
static struct member_call *call_for(struct repair_transfer *t, uint32_t before)
{
	return &t->reads[before / (REPAIR_READ_BYTES_MAX / t->format.page_bytes) % TRANSFER_WINDOW];
}

static void request_pieces(struct repair_transfer *t)
{
	while (t->asked < t->pages && call_for(t, t->asked)->state == CALL_IDLE) {
		uint32_t n = piece_pages(t, t->asked);
		member_call_json(call_for(t, t->asked), t->context, t->source,
				 json_pack("{s:s,s:I,s:I,s:i}", "verb", "read", "token",
					   (json_int_t)t->token, "first", (json_int_t)t->asked + 1,
					   "n", (int)n),
				 READ_MS);
		t->asked += n;
	}
}

static int check_space(const struct repair_transfer *t, struct err *e)
{
	uint64_t needed = (uint64_t)t->pages * t->format.page_bytes + SPARE_BYTES;
	uint64_t free_bytes = disk_space(disk_of(t), t->context->svc->conf->data);

	return free_bytes >= needed ? 0
				    : err_set(e, ERR_DISK_FULL,
					      "the new copy needs %" PRIu64 " MiB more disk space",
					      ((needed - free_bytes) >> 20) + 1);
}

static int fetched(struct repair_transfer *t, struct err *e)
{
	int rc = disk_of(t)->sync(t->file, e);

	disk_of(t)->close(t->file);
	t->file = NULL;
	t->state = TRANSFER_FETCHED;
	t->context->wake(t->context->ctx);
	return rc ? rc : 1;
}

static int opened(struct repair_transfer *t, struct err *e)
{
	struct replacement *r = &t->install.replacement;
	const struct disk *d = disk_of(t);

	if (t->control.state == CALL_PENDING)
		return 1;
	json_t *response = member_call_response(&t->control);
	if (!response)
		return blame(t, t->source, &t->control.error, e);
	uint64_t page_bytes = json_field_count(response, "page_bytes");
	t->token = json_field_count(response, "token");
	t->pages = (uint32_t)json_field_count(response, "pages");
	r->index = json_field_count(response, "index");
	r->is_empty = json_is_true(json_object_get(response, "unwritten"));
	json_decref(response);
	if (r->is_empty && r->index >= r->min_index)
		return d->open(d->ctx, r->path, DISK_CREATE, &t->file, e) ? e->code : fetched(t, e);
	if (page_bytes < PAGE_BYTES_MIN || page_bytes > PAGE_BYTES_MAX || !t->pages ||
	    r->index < r->min_index)
		return err_set(e, ERR_PROTOCOL, "the source's response is malformed");
	t->format = checksum_file_of(r->path, (uint32_t)page_bytes);
	if (check_space(t, e) || d->open(d->ctx, r->path, DISK_CREATE, &t->file, e))
		return e->code;
	t->state = TRANSFER_READING;
	request_pieces(t);
	return 1;
}

static int write_piece(struct repair_transfer *t, const struct buf *piece, struct err *e)
{
	uint32_t n = piece_pages(t, t->written), bytes = t->format.page_bytes;
	uint64_t at = (uint64_t)t->written * bytes;

	if (piece->len != (size_t)n * bytes)
		return err_set(e, ERR_PROTOCOL, "the source's response is malformed");
	if (t->written == 0)
		t->has_checksums = checksum_is_expected(&t->format, piece->data);
	for (uint32_t i = 0; i < n && t->has_checksums; i++)
		if (!checksum_holds(&t->format, t->written + i + 1,
				    piece->data + (size_t)i * bytes))
			return err_set(e, ERR_IO, "page %u was damaged on its way",
				       t->written + i + 1);
	if (disk_pwrite(disk_of(t), t->file, piece->data, piece->len, at, e))
		return e->code;
	disk_of(t)->write_out(t->file, at, piece->len);
	t->written += n;
	return 0;
}

static void close_source(struct repair_transfer *t)
{
	if (t->token && t->control.state != CALL_PENDING)
		member_call_json(
			&t->control, t->context, t->source,
			json_pack("{s:s,s:I}", "verb", "close", "token", (json_int_t)t->token),
			PROBE_MS);
	t->token = 0;
}

static int receive(struct repair_transfer *t, struct err *e)
{
	struct member_call *c = call_for(t, t->written);

	if (c->state == CALL_PENDING)
		return 1;
	int rc = c->error.code ? blame(t, t->source, &c->error, e) : write_piece(t, &c->body, e);
	if (rc)
		return rc;
	member_call_reset(c);
	request_pieces(t);
	t->context->wake(t->context->ctx); /* one piece a step, so that other work gets its turn */
	if (t->written < t->pages)
		return 1;
	close_source(t);
	return fetched(t, e);
}

/* --- installing --- */

static void on_installed(struct executor_repair *r)
{
	struct repair_transfer *t = r->ctx;
	const struct repair_context *context = t->context;

	t->installed = true;
	context->wake(context->ctx);
}

static int install(struct repair_transfer *t, uint64_t *deadline_ms)
{
	const struct service *svc = t->context->svc;
	uint64_t now_ms = clock_mono_ms();
	char name[64];
	struct err e;

	if (now_ms < t->again_ms ||
	    executor_applied(executor_of(t)) < t->install.replacement.index) {
		*deadline_ms = now_ms + INSTALL_AGAIN_MS;
		return 1;
	}
	snprintf(name, sizeof name, "group-%u-ns-%" PRIu64 "%s", t->goal.group, t->goal.ns,
		 t->goal.seems_intact ? QUARANTINE_INTACT : "");
	if (!t->keep_dir[0] &&
	    quarantine_open(svc->conf, disk_of(t), name, t->goal.why, t->keep_dir, &e)) {
		log_warn("store", "cannot keep the damaged file: %s", e.text);
		t->keep_dir[0] = 0;
	}
	t->install.replacement.keep_dir = t->keep_dir[0] ? t->keep_dir : NULL;
	t->install.done = on_installed;
	t->install.ctx = t;
	t->installed = false;
	t->state = TRANSFER_INSTALLING;
	executor_repair(executor_of(t), &t->install);
	return 1;
}

static int installed(struct repair_transfer *t, uint64_t *deadline_ms, struct err *e)
{
	if (!t->installed)
		return 1;
	if (t->install.error.code != ERR_BUSY) {
		*e = t->install.error;
		return e->code;
	}
	t->state = TRANSFER_FETCHED;
	*deadline_ms = t->again_ms = clock_mono_ms() + INSTALL_AGAIN_MS;
	return 1;
}

static void end(struct repair_transfer *t)
{
	struct err e;

	close_source(t);
	disk_of(t)->close(t->file);
	t->file = NULL;
	store_repair_end(executor_store(executor_of(t)), &t->install.replacement);
	if (t->keep_dir[0] && quarantine_close(t->context->svc->conf, disk_of(t), t->keep_dir, &e))
		log_warn("store", "cannot keep the damaged file: %s", e.text);
	t->state = TRANSFER_IDLE;
}

int transfer_step(struct repair_transfer *t, uint64_t *deadline_ms, struct err *e)
{
	uint64_t due_ms = UINT64_MAX;
	int rc = t->state == TRANSFER_SURVEYING ? survey(t, e)
		 : t->state == TRANSFER_OPENING ? opened(t, e)
		 : t->state == TRANSFER_READING ? receive(t, e)
		 : t->state == TRANSFER_FETCHED ? install(t, &due_ms)
						: installed(t, &due_ms, e);

	if (due_ms < *deadline_ms)
		*deadline_ms = due_ms;
	if (rc != 1)
		end(t);
	return rc;
}
