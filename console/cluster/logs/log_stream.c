#include "console/cluster/logs/log_stream.h"

#include "common/array.h"
#include "common/clock.h"
#include "common/proto/event_line.h"
#include "console/cli/command.h"
#include "console/cli/timestamp.h"
#include "console/cluster/control/control.h"
#include "console/cluster/logs/log_older.h"

#include <ctype.h>
#include <errno.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define CHUNK_BYTES 65536
#define LINE_BYTES_MAX (CHUNK_BYTES - 1)
#define WHEN_BYTES 24
/* At this size the set of shown events is cleared, so an event may be shown again. */
#define EVENT_IDS_MAX 100000
#define LIVENESS_KEPT (2 * CONF_NODES_MAX)

struct log_source {
	const struct conf_node *node;
	int fd;
	off_t offset; /* read so far */
	char data[CHUNK_BYTES + 1];
	size_t at, end; /* not yet returned */
	bool older;	/* added by log_stream_add_older */
	bool skipping;	/* until the end of a line that was cut */
	bool event;	/* the newest line with a time is an event */
	char when[WHEN_BYTES + 1];
	enum log_level level;
	bool has_head;
	struct log_record head;
};

/* A line about another member's absence or return that was returned. */
struct liveness_shown {
	struct node_event event;
	const struct conf_node *witness;
	uint64_t at_us;
};

struct log_stream {
	struct log_filter filter;
	size_t n;
	struct log_source **sources;
	struct log_source *last; /* source of the last record */
	json_t *event_ids;	 /* set of the administrative events returned so far */
	struct liveness_shown shown[LIVENESS_KEPT]; /* a ring */
	size_t shown_n;
};

struct log_stream *log_stream_new(const struct log_filter *filter)
{
	struct log_stream *m = calloc(1, sizeof *m);

	if (m)
		m->filter = *filter;
	return m;
}

void log_stream_free(struct log_stream *m)
{
	if (!m)
		return;
	for (size_t i = 0; i < m->n; i++) {
		close(m->sources[i]->fd);
		free(m->sources[i]);
	}
	free(m->sources);
	json_decref(m->event_ids);
	free(m);
}

/* Returns the offset at which the last n lines of the file begin. */
static off_t offset_of_last(int fd, uint64_t n)
{
	char chunk[CHUNK_BYTES];
	struct stat st;
	/* lseek must not be used: the file position says how far the file has been read. */
	off_t end = fstat(fd, &st) ? 0 : st.st_size, at = end;
	uint64_t newlines = 0;

	if (n == 0 || end <= 0)
		return n == 0 && end > 0 ? end : 0;
	while (at > 0) {
		size_t want = at < CHUNK_BYTES ? (size_t)at : CHUNK_BYTES;
		if (pread(fd, chunk, want, at - (off_t)want) != (ssize_t)want)
			return 0;
		for (size_t i = want; i > 0; i--) {
			off_t place = at - (off_t)want + (off_t)i - 1;
			/* The newline at the end of the file ends the last line and does not
			 * separate two lines. */
			if (chunk[i - 1] == '\n' && place != end - 1 && ++newlines == n)
				return place + 1;
		}
		at -= (off_t)want;
	}
	return 0;
}

int log_stream_add_older(struct log_stream *m, const struct conf_node *node, int take_fd,
			 uint64_t last_lines, off_t from, struct err *e)
{
	int rc = log_stream_add(m, node, take_fd, last_lines, e);

	if (rc == 0) {
		struct log_source *s = m->sources[m->n - 1];
		s->older = true;
		s->offset = s->offset > from ? s->offset : from;
	}
	return rc;
}

int log_stream_add(struct log_stream *m, const struct conf_node *node, int take_fd,
		   uint64_t last_lines, struct err *e)
{
	struct log_source *s = ARRAY_GROW(m->sources, m->n) ? malloc(sizeof *s) : NULL;

	if (!s) {
		close(take_fd);
		return err_set(e, ERR_NOMEM, "no memory to read the log of %s", node->name);
	}
	s->node = node;
	s->fd = take_fd;
	s->offset = last_lines == UINT64_MAX ? 0 : offset_of_last(take_fd, last_lines);
	s->at = s->end = 0;
	s->older = s->skipping = s->event = false;
	s->when[0] = 0;
	s->level = LOG_INFO;
	s->has_head = false;
	m->sources[m->n++] = s;
	return 0;
}

/* Reads more data into the buffer; false: there is none. */
static bool fill(struct log_source *s)
{
	ssize_t n;

	memmove(s->data, s->data + s->at, s->end - s->at);
	s->end -= s->at;
	s->at = 0;
	do {
		n = pread(s->fd, s->data + s->end, CHUNK_BYTES - s->end, s->offset);
	} while (n < 0 && errno == EINTR);
	if (n <= 0)
		return false;
	s->end += (size_t)n;
	s->offset += n;
	/* For a log from another host, the file position tells its writer which part has been read
	 * and can be released. */
	lseek(s->fd, s->offset, SEEK_SET);
	return true;
}

/* Returns the next line, NUL-terminated in place; NULL: there is none yet. */
static char *next_line(struct log_source *s, bool following)
{
	for (;;) {
		char *start = s->data + s->at;
		char *newline = memchr(start, '\n', s->end - s->at);
		bool full = !newline && s->end - s->at >= LINE_BYTES_MAX;
		if (newline || full) {
			bool skip = s->skipping;
			size_t n = newline ? (size_t)(newline - start) : s->end - s->at;
			start[n] = 0;
			s->at += newline ? n + 1 : n;
			s->skipping = full;
			if (skip)
				continue;
			return start;
		}
		if (fill(s))
			continue;
		if (following || s->at == s->end || s->skipping)
			return NULL;
		s->data[s->end] = 0;
		start = s->data + s->at;
		s->at = s->end;
		return start;
	}
}

/* Matches "2026-01-31T23:59:59.123Z ". */
static bool begins_with_time(const char *line)
{
	static const char form[] = "dddd-dd-ddTdd:dd:dd.dddZ ";

	for (size_t i = 0; form[i]; i++) {
		if (form[i] == 'd' ? !isdigit((unsigned char)line[i]) : line[i] != form[i])
			return false;
	}
	return true;
}

bool log_parts_of(const char *line, struct log_parts *ret_parts)
{
	struct log_parts p = {.level = LOG_INFO, .part = "", .text = line};
	bool timed = begins_with_time(line);

	if (timed) {
		const char *at = line + WHEN_BYTES + 1;
		size_t n = strcspn(at, " ");
		char level[8];
		memcpy(p.when, line, WHEN_BYTES);
		snprintf(level, sizeof level, "%.*s", (int)(n < 7 ? n : 7), at);
		if (log_level_parse(level, &p.level)) {
			at += n + strspn(at + n, " ");
			p.part = at;
			p.part_n = strcspn(at, " ");
			at += p.part_n + strspn(at + p.part_n, " ");
		}
		p.text = at;
	}
	*ret_parts = p;
	return timed;
}

/* Injected faults count as events, because they often explain others. */
static bool is_event(const struct log_parts *p)
{
	return p->part_n == 5 &&
	       (memcmp(p->part, "event", 5) == 0 || memcmp(p->part, "fault", 5) == 0);
}

static void split(struct log_source *s, const char *line, struct log_record *ret_record)
{
	struct log_parts p;
	bool continued = !log_parts_of(line, &p);

	if (!continued) {
		memcpy(s->when, p.when, sizeof s->when);
		s->level = p.level;
		s->event = is_event(&p);
	}
	*ret_record = (struct log_record){
		.node = s->node,
		.level = s->level,
		.continued = continued,
		.is_event = is_event(&p),
		.line = line,
		.part = p.part,
		.part_n = p.part_n,
		.text = p.text,
	};
	memcpy(ret_record->when, s->when, sizeof ret_record->when);
}

static bool wanted(const struct log_filter *f, const struct log_source *s,
		   const struct log_record *r)
{
	if (r->level < f->least || (f->events && !s->event))
		return false;
	if (f->since[0] && strncmp(r->when, f->since, strlen(f->since)) < 0)
		return false;
	if (f->until[0] && strncmp(r->when, f->until, strlen(f->until)) > 0)
		return false;
	return !f->match || regexec(f->match, r->line, 0, NULL, 0) == 0;
}

static void load_head(struct log_stream *m, struct log_source *s, bool following)
{
	while (!s->has_head) {
		char *line = next_line(s, following);
		if (!line)
			return;
		split(s, line, &s->head);
		s->has_head = wanted(&m->filter, s, &s->head);
	}
}

static bool next_of_all(struct log_stream *m, bool following, struct log_record *ret_record)
{
	struct log_source *first = NULL;

	for (size_t i = 0; i < m->n; i++) {
		struct log_source *s = m->sources[i];
		load_head(m, s, following);
		if (!s->has_head)
			continue;
		/* Lines without a time must stay together with the line before them. */
		if (s == m->last && s->head.continued) {
			first = s;
			break;
		}
		if (!first || strcmp(s->head.when, first->head.when) < 0)
			first = s;
	}
	if (!first)
		return false;
	*ret_record = first->head;
	first->has_head = false;
	m->last = first;
	return true;
}

/* Every node logs a copy of an administrative event. */
static bool is_repeated(struct log_stream *m, const struct log_record *r)
{
	const char *id = event_line_action_id(slice_of(r->part, r->part_n), r->text);

	if (!id)
		return false;
	if (json_object_get(m->event_ids, id))
		return true;
	if (!m->event_ids)
		m->event_ids = json_object();
	if (json_object_size(m->event_ids) == EVENT_IDS_MAX)
		json_object_clear(m->event_ids);
	json_object_set_new(m->event_ids, id, json_true());
	return false;
}

/* Has another node just reported the same absence or return? */
static bool is_second_witness(struct log_stream *m, const struct log_record *r)
{
	struct liveness_shown now = {.witness = r->node};
	struct tm tm = {0};

	if (!event_line_read(slice_of(r->part, r->part_n), r->text, &now.event) ||
	    now.event.kind != LOGGED_LIVENESS || !strptime(r->when, "%FT%T", &tm))
		return false;
	now.at_us = (uint64_t)timegm(&tm) * 1000000;
	for (size_t i = 0; i < m->shown_n && i < LIVENESS_KEPT; i++) {
		const struct liveness_shown *p = &m->shown[i];
		if (p->witness != now.witness && strcmp(p->event.member, now.event.member) == 0 &&
		    liveness_is_absent(p->event.liveness) ==
			    liveness_is_absent(now.event.liveness) &&
		    liveness_coincides(p->at_us, p->event.lasted_ms, now.at_us,
				       now.event.lasted_ms))
			return true;
	}
	m->shown[m->shown_n++ % LIVENESS_KEPT] = now;
	return false;
}

bool log_stream_next(struct log_stream *m, bool following, struct log_record *ret_record)
{
	while (next_of_all(m, following, ret_record))
		if (!is_repeated(m, ret_record) &&
		    !(m->filter.events && is_second_witness(m, ret_record)))
			return true;
	return false;
}

bool log_stream_stale(struct log_stream *m, const struct conf_node *node, const char *path)
{
	struct stat now, then;

	for (size_t i = 0; i < m->n; i++) {
		struct log_source *s = m->sources[i];
		if (s->node != node || s->older)
			continue;
		if (stat(path, &now) || fstat(s->fd, &then))
			return false;
		if (now.st_ino == then.st_ino && now.st_dev == then.st_dev &&
		    now.st_size >= s->offset)
			return false;
		close(s->fd);
		free(s);
		m->sources[i] = m->sources[--m->n];
		m->last = NULL;
		return true;
	}
	/* There was no log before. There is one now if it can be opened. */
	return access(path, R_OK) == 0;
}

/* Returns how much of the node's log has been returned as records. */
static off_t given_to(const struct log_stream *m, const struct conf_node *node)
{
	for (size_t i = 0; i < m->n; i++) {
		const struct log_source *s = m->sources[i];
		if (s->node == node && !s->older)
			return s->offset - (off_t)(s->end - s->at);
	}
	return 0;
}

/* Removes older parts that have been returned completely. */
static void forget_older(struct log_stream *m, const struct conf_node *node)
{
	for (size_t i = m->n; i-- > 0;) {
		struct log_source *s = m->sources[i];
		if (s->node != node || !s->older || s->has_head)
			continue;
		close(s->fd);
		free(s);
		m->sources[i] = m->sources[--m->n];
		m->last = NULL;
	}
}

void log_stream_renew(struct log_stream *m, const struct conf_node *node)
{
	const struct control_log all = {.lines = UINT64_MAX};
	char path[CONF_PATH_MAX + 32];
	off_t read_to = given_to(m, node);
	int fd;

	if (!conf_is_here(node))
		return;
	control_path(node, CONTROL_LOG_FILE, path, sizeof path);
	if (!log_stream_stale(m, node, path))
		return;
	forget_older(m, node);
	if (read_to)
		log_older_rest(m, node, read_to);
	if (control_of(node)->open_log(node, &all, &fd, NULL) == 0)
		log_stream_add(m, node, fd, UINT64_MAX, NULL);
}

int log_time_parse(const char *flag, const char *text, uint64_t now_us, char *ret_time, size_t size,
		   struct err *e)
{
	char full[CLOCK_TEXT_BYTES] = "1970-01-01T00:00:00";
	size_t n = strlen(text);
	struct timestamp t;

	if (!timestamp_parse_argument(text, now_us, &t)) {
		/* Any beginning of a timestamp selects lines too, such as a month or an hour. */
		bool is_prefix = n > strlen("1970") && n < strlen(full);
		if (!is_prefix || !timestamp_parse(memcpy(full, text, n), &t))
			return err_set(e, ERR_INVALID, "--%s takes " TIMESTAMP_FORMS ", not '%s'",
				       flag, text);
		t.precision = (int)n;
	}
	clock_format_us(t.us, full);
	snprintf(ret_time, size, "%.*s", t.precision, full);
	return 0;
}
