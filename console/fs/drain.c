#include "console/fs/drain_state.h"

#include "common/client_json.h"
#include "common/clock.h"
#include "common/proto/member.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PAGE 1024
#define ASK_MS 2000
#define ANSWER_BYTES_MAX (16u << 20)
#define LOST_BYTES_MAX (1u << 30)
#define LEVEL_WITH_FILES 2 /* the feature level that brought file systems */
#define GRACE_MS 2000	   /* for writers to name the chunks that they have stored on the node */
#define GRACE_STEP_MS 100

/* Takes a page of the chunks that the metadata place on the node. */
typedef int page_step(struct drain *d, struct volume *v, struct drain_volume *result,
		      struct slice page, struct err *e);

int drain_new(struct drain **ret_drain, const struct drain_options *o, struct err *e)
{
	struct drain *d = calloc(1, sizeof *d);

	if (!d)
		return err_set(e, ERR_NOMEM, "no memory to move chunks");
	d->o = *o;
	d->random = (struct prng){clock_wall_us()};
	d->ids[d->nodes_n++] = o->node;
	for (size_t i = 0; i < json_array_size(o->members); i++) {
		const json_t *m = json_array_get(o->members, i);
		const char *role = json_field_text(m, "role");
		uint32_t id = json_field_count32(m, "id");
		if (id == o->node || d->nodes_n == DISTRIBUTION_NODES_MAX ||
		    (strcmp(role, "voter") != 0 && strcmp(role, "learner") != 0))
			continue;
		d->nodes[d->nodes_n].zone = member_zone_number(json_field_text(m, "zone"));
		d->ids[d->nodes_n++] = id;
	}
	d->result.remaining = d->nodes_n - 1;
	*ret_drain = d;
	return 0;
}

/* --- the file systems --- */

static void forget_volumes(struct drain_result *r)
{
	for (size_t i = 0; i < r->volumes_n; i++)
		buf_done(&r->volumes[i].lost);
	free(r->volumes);
	r->volumes = NULL;
	r->volumes_n = 0;
}

/* Checks for LEVEL_WITH_FILES, below which the cluster rejects or delays requests about files. */
static bool may_have_files(const struct drain *d)
{
	bool asked = false, may = false;

	for (unsigned i = 0; i < d->nodes_n && !may; i++) {
		json_t *status;
		if (client_call_json(d->o.client, d->ids[i], RPC_STATUS, slice_str(""), ASK_MS,
				     &status, NULL))
			continue;
		may = json_field_int(json_object_get(status, "features"), "level") >=
		      LEVEL_WITH_FILES;
		asked = true;
		json_decref(status);
	}
	return may || !asked;
}

/* ERR_NOT_FOUND: the namespace is no file system, or was dropped. */
static int open_volume(struct drain *d, const char *name, struct volume **ret_volume, struct err *e)
{
	const struct volume_options o = {.client = d->o.client, .name = name};

	return volume_open(ret_volume, &o, e);
}

static int add_volume(struct drain *d, struct value name, struct err *e)
{
	struct drain_volume *to = &d->result.volumes[d->result.volumes_n];
	struct volume *v;

	if (name.type != VALUE_TEXT || name.s.n >= sizeof to->name)
		return err_set(e, ERR_PROTOCOL, "the list of namespaces is malformed");
	snprintf(to->name, sizeof to->name, "%.*s", (int)name.s.n, (const char *)name.s.p);
	int rc = open_volume(d, to->name, &v, e);
	if (rc)
		return rc == ERR_NOT_FOUND ? 0 : rc;
	to->copies = volume_copies(v);
	buf_init(&to->lost, LOST_BYTES_MAX);
	d->result.volumes_n++;
	volume_close(v, 0);
	return 0;
}

static int add_volumes(struct drain *d, struct sql_answer *answer, struct err *e)
{
	struct sql_result rows;
	int rc = 0;

	if (!sql_first_rows(answer, &rows) || rows.columns_n != 1 || rows.truncated)
		return err_set(e, ERR_PROTOCOL, "the list of namespaces is malformed");
	d->result.volumes = calloc(rows.rows_n + 1, sizeof *d->result.volumes);
	if (!d->result.volumes)
		return err_set(e, ERR_NOMEM, "no memory for the list of file systems");
	for (uint64_t i = 0; i < rows.rows_n && rc == 0; i++)
		rc = add_volume(d, value_get(&rows.values), e);
	return rc;
}

static int find_volumes(struct drain *d, struct err *e)
{
	const struct client_statement statement = {.text = slice_str("SHOW NAMESPACES")};
	const struct client_request request = {.level = SQL_LINEARIZABLE,
					       .max_rows = SQL_ALL_ROWS,
					       .mode = SQL_READ,
					       .statements = &statement,
					       .statements_n = 1};
	struct sql_answer answer;
	struct caller *caller;
	struct buf body;
	int rc = caller_new(&caller, d->o.client, e);

	if (rc)
		return rc;
	forget_volumes(&d->result);
	buf_init(&body, ANSWER_BYTES_MAX);
	rc = client_wait(caller, &request, &body, &answer, e);
	if (rc == 0)
		rc = add_volumes(d, &answer, e);
	buf_done(&body);
	caller_free(caller);
	return rc;
}

/* --- passes over the node's chunks --- */

static int tell(struct drain *d, struct err *e)
{
	if (d->o.progress(d->o.ctx, &d->result.progress))
		return 0;
	return err_set(e, ERR_CLOSED, "stopped before all chunks were moved");
}

static int pass_volume(struct drain *d, struct volume *v, struct drain_volume *result,
		       page_step *step, struct err *e)
{
	struct fs_op op = {.verb = FS_CHUNKS, .to = d->o.node, .length = PAGE};
	struct fs_reply reply = {.more = true};
	struct fs_chunk c;
	struct buf body;
	int rc = 0;

	buf_init(&body, ANSWER_BYTES_MAX);
	/* An empty write waits for the writes that were accepted before the announcement. */
	if (d->announce_to & ~(UINT64_C(1) << DRAIN_LEAVING))
		rc = drain_record(v, &body, 0, e);
	while (rc == 0 && reply.more) {
		buf_clear(&body);
		rc = volume_ask(v, &op, 1, VOLUME_NEWEST, &body, &reply, e);
		if (rc == 0 && reply.error)
			rc = err_sys(e, ERR_IO, reply.error, "cannot list the chunks");
		if (rc)
			break;
		struct rd rd = rd_of(reply.data);
		while (fs_chunk_next(&rd, &c)) {
			op.session = c.session;
			op.number = c.number;
		}
		rc = rd.bad ? err_set(e, ERR_PROTOCOL, "the list of chunks is malformed")
			    : step(d, v, result, reply.data, e);
	}
	buf_done(&body);
	return rc;
}

static int pass(struct drain *d, page_step *step, struct err *e)
{
	for (size_t i = 0; i < d->result.volumes_n; i++) {
		struct drain_volume *result = &d->result.volumes[i];
		struct volume *v = NULL;
		int rc = open_volume(d, result->name, &v, e);
		if (rc == 0)
			rc = pass_volume(d, v, result, step, e);
		volume_close(v, 0);
		if (rc && rc != ERR_NOT_FOUND)
			return err_wrap(e, "file system %s", result->name);
	}
	return 0;
}

static int count_page(struct drain *d, struct volume *v, struct drain_volume *result,
		      struct slice page, struct err *e)
{
	struct fs_chunk c;

	(void)v, (void)result, (void)e;
	for (struct rd rd = rd_of(page); fs_chunk_next(&rd, &c);)
		d->result.progress.all_chunks++;
	return 0;
}

static int move_page(struct drain *d, struct volume *v, struct drain_volume *result,
		     struct slice page, struct err *e)
{
	struct drain_progress *p = &d->result.progress;
	struct fs_chunk chunks[DRAIN_BATCH];
	struct rd rd = rd_of(page);
	int rc = 0;

	while (rc == 0 && rd_left(&rd) > 0) {
		size_t n = 0;
		while (n < DRAIN_BATCH && fs_chunk_next(&rd, &chunks[n]))
			n++;
		rc = drain_batch(d, v, result, chunks, n, e);
		p->chunks = p->chunks + n < p->all_chunks ? p->chunks + n : p->all_chunks;
		if (rc == 0)
			rc = tell(d, e);
	}
	return rc;
}

static int forget_page(struct drain *d, struct volume *v, struct drain_volume *result,
		       struct slice page, struct err *e)
{
	struct fs_chunk c;
	struct buf copies;

	(void)result;
	buf_init(&copies, FS_REQUEST_BYTES_MAX);
	for (struct rd rd = rd_of(page); fs_chunk_next(&rd, &c);)
		fs_copy_put(&copies,
			    &(struct fs_copy){c.session, c.number, d->o.node, FS_COPY_NONE});
	int rc = page.n ? drain_record(v, &copies, 0, e) : 0;
	buf_done(&copies);
	return rc;
}

/* --- the steps --- */

/* With a single copy, a write whose chunk is on the node is rejected after the final announcement.
 * Writes that are under way get a moment to finish. */
static int wait_for_writers(struct drain *d, uint64_t refuses_since_ms, struct err *e)
{
	bool single = false;
	int rc = 0;

	for (size_t i = 0; i < d->result.volumes_n; i++)
		single |= d->result.volumes[i].copies == 1;
	while (rc == 0 && single && d->nodes[DRAIN_LEAVING].up &&
	       clock_mono_ms() < refuses_since_ms + GRACE_MS) {
		usleep(GRACE_STEP_MS * 1000);
		rc = tell(d, e);
	}
	return rc;
}

/* Repeats until the nodes that received copies are all still staying. If another node's removal
 * begins after that last probe, it finds the copies that were recorded here, and moves them. */
static int move_rest(struct drain *d, struct err *e)
{
	struct drain_result *r = &d->result;

	d->announce_to = UINT64_MAX;
	drain_probe(d);
	for (unsigned round = 0; round < d->nodes_n; round++) {
		uint64_t relied_on = drain_staying(d);
		drain_announce(d, DRAIN_LEASE_MS);
		d->verifies = d->doubts;
		r->lost = r->unmoved = r->lost_trash = 0;
		r->why = (struct err){0};
		int rc = find_volumes(d, e);
		if (rc == 0)
			rc = pass(d, move_page, e);
		if (rc)
			return rc;
		drain_probe(d);
		if (!(relied_on & ~drain_staying(d)))
			return 0;
	}
	return err_set(e, ERR_BUSY, "other nodes keep failing; see 'drover status' and try again");
}

static int move_all(struct drain *d, struct err *e)
{
	d->announce_to = d->o.dry_run ? 0 : UINT64_C(1) << DRAIN_LEAVING;
	drain_probe(d);
	drain_announce(d, DRAIN_LEASE_MS);
	uint64_t refuses_since_ms = clock_mono_ms();
	d->verifies = !d->o.dry_run || !d->nodes[DRAIN_LEAVING].up;
	int rc = pass(d, count_page, e);
	if (rc == 0)
		rc = tell(d, e);
	if (rc == 0)
		rc = pass(d, move_page, e);
	if (rc || d->o.dry_run)
		return rc;
	rc = wait_for_writers(d, refuses_since_ms, e);
	return rc ? rc : move_rest(d, e);
}

int drain_run(struct drain *d, const struct drain_result **ret_result, struct err *e)
{
	/* The cluster refuses to remove its last member, and says why. */
	int rc = d->result.remaining > 0 && may_have_files(d) ? find_volumes(d, e) : 0;

	if (rc == 0 && d->result.volumes_n > 0)
		rc = move_all(d, e);
	if (rc == 0)
		*ret_result = &d->result;
	return rc;
}

static int compare_ids(const void *key, const void *row)
{
	const struct drain_id *a = key, *b = row;

	if (a->session != b->session)
		return a->session < b->session ? -1 : 1;
	return a->number < b->number ? -1 : a->number > b->number;
}

/* Chunks are listed in the order of their ids, and so the lost ones are sorted. */
bool drain_is_lost(const struct drain_volume *v, uint64_t session, uint64_t number)
{
	const struct drain_id key = {session, number};

	return v->lost.len &&
	       bsearch(&key, v->lost.data, v->lost.len / sizeof key, sizeof key, compare_ids);
}

int drain_forget(struct drain *d, struct err *e)
{
	return pass(d, forget_page, e);
}

void drain_free(struct drain *d, bool removed)
{
	if (!d)
		return;
	if (!removed)
		drain_announce(d, 0);
	forget_volumes(&d->result);
	free(d);
}
