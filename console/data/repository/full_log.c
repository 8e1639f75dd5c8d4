#include "console/data/repository/full_log.h"

#include "common/clock.h"
#include "console/cli/cli.h"
#include "console/data/repository/request.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>

#define WAIT_MS 200	  /* for a node that lags, before the next one is asked */
#define PATIENCE_MS 30000 /* without any entry */

struct full_log_span {
	uint64_t next, last;
	full_log_take *take;
	void *ctx;
};

int full_log_open(struct full_log *l, struct cli *cli, uint32_t group, const char *scratch,
		  struct err *e)
{
	const struct conf_node *nodes[CONF_NODES_MAX];
	struct log_page page;

	*l = (struct full_log){.cli = cli, .scratch = scratch};
	for (uint32_t i = 0; i < cli->conf->nodes_n; i++)
		nodes[i] = &cli->conf->nodes[i];
	log_reader_init(&l->nodes, cli->client, group, nodes, cli->conf->nodes_n);
	int rc = log_reader_fetch(&l->nodes, UINT64_MAX, 0, 0, &page, e);
	if (!rc)
		log_reader_renew(&l->nodes);
	return rc;
}

void full_log_done(struct full_log *l)
{
	log_reader_done(&l->nodes);
}

static int download(struct full_log *l, const char *path, uint64_t first, uint64_t last,
		    struct err *e)
{
	json_t *result = NULL;
	json_t *request =
		json_pack("{s:s,s:s,s:i,s:I,s:I,s:I}", "op", "log", "path", path, "group",
			  (int)l->nodes.group, "first", (json_int_t)first, "last", (json_int_t)last,
			  "incarnation", (json_int_t)l->nodes.incarnation);
	int rc = repository_request(l->cli, NULL, request, &result, e);

	json_decref(result);
	l->saved_first = first;
	l->saved_last = rc ? 0 : last;
	if (rc == ERR_NOT_FOUND)
		e->code = ERR_REFUSED;
	return rc ? err_wrap(e,
			     "the history has a gap: the nodes have discarded the entries up to "
			     "%" PRIu64 ", and no backup gives them",
			     last)
		  : 0;
}

static int pass_on(struct full_log_span *s, const struct log_entry *entry, struct err *e)
{
	if (entry->index != s->next)
		return err_set(e, ERR_PROTOCOL, "entry %" PRIu64 " is missing", s->next);
	s->next++;
	return s->take(s->ctx, entry, e);
}

/* The file's format is in agent/backup/repository/log_export.h. */
static int read_saved(struct full_log *l, const char *path, struct full_log_span *s, struct err *e)
{
	struct log_entry entry = {.index = l->saved_first, .kind = LOG_ENTRY_DATA};
	FILE *f = fopen(path, "re");
	struct buf payload;
	uint32_t size;
	int rc = 0;

	if (!f)
		return err_sys(e, ERR_IO, errno, "cannot open %s", path);
	buf_init(&payload, SIZE_MAX);
	for (; !rc && entry.index <= l->saved_last && entry.index <= s->last; entry.index++) {
		if (fread(&size, sizeof size, 1, f) != 1 || !buf_reserve(&payload, size + 1ul) ||
		    fread(payload.data, 1, size, f) != size)
			rc = err_set(e, ERR_IO, "cannot read %s", path);
		entry.payload = slice_of(payload.data, rc ? 0 : size);
		if (!rc && entry.index >= s->next)
			rc = pass_on(s, &entry, e);
	}
	buf_done(&payload);
	fclose(f);
	return rc;
}

static int read_some(struct full_log *l, struct full_log_span *s, struct err *e)
{
	char path[PATH_MAX];
	struct log_entry entry;
	struct log_page page;

	snprintf(path, sizeof path, "%s/log", l->scratch);
	if (s->next >= l->saved_first && s->next <= l->saved_last)
		return read_saved(l, path, s, e);
	int rc = log_reader_fetch(&l->nodes, s->next, s->last - s->next + 1, WAIT_MS, &page, e);
	if (rc)
		return rc;
	if (page.first_index > s->next)
		return download(l, path, s->next, page.first_index - 1, e)
			       ? e->code
			       : read_saved(l, path, s, e);
	if (page.count == 0)
		log_reader_skip(&l->nodes);
	while (!rc && s->next <= s->last && (rc = log_page_next(&page, &entry, e)) == 1)
		rc = pass_on(s, &entry, e);
	return rc;
}

int full_log_read(struct full_log *l, uint64_t first, uint64_t last, full_log_take *take, void *ctx,
		  struct err *e)
{
	struct full_log_span s = {first, last, take, ctx};
	int rc = 0;

	for (uint64_t read_ms = clock_mono_ms(); !rc && s.next <= last;) {
		uint64_t before = s.next;
		rc = cli_interrupted() ? err_set(e, ERR_CLOSED, "interrupted")
				       : read_some(l, &s, e);
		if (s.next != before)
			read_ms = clock_mono_ms();
		if (!rc && clock_mono_ms() > read_ms + PATIENCE_MS)
			rc = err_set(e, ERR_TIMEOUT, "no node has sent entry %" PRIu64, s.next);
	}
	return rc;
}
