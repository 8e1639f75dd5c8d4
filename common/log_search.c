#include "common/log_search.h"

#include "common/clock.h"
#include "common/json.h"
#include "common/log.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

#define TIME_BYTES 24
#define LINE_BYTES_MAX 2048
#define CHUNK_BYTES (256u << 10)
#define STREAM_BYTES_MAX (32u << 20) /* of a longer stream, only the end is searched */
#define FILES_MAX 256

struct log_search_state {
	enum log_level least;
	bool events;
	const char *since, *until;
	const json_t *words;
	size_t limit;
	uint64_t deadline_ms, searched;
	json_t *lines;
	char oldest[TIME_BYTES + 1];
	enum { SEARCHING, REACHED_SINCE, GAVE_UP } state;
};

static struct log_search_state begin(const json_t *query)
{
	struct log_search_state s = {.events = json_is_true(json_object_get(query, "events")),
				     .since = json_field_text(query, "since"),
				     .until = json_field_text(query, "until"),
				     .words = json_object_get(query, "words"),
				     .limit = json_field_count32(query, "limit"),
				     .deadline_ms = clock_mono_ms() + LOG_SEARCH_MS,
				     .lines = json_array()};

	if (s.limit == 0 || s.limit > LOG_SEARCH_LINES_MAX)
		s.limit = LOG_SEARCH_LINES_MAX;
	log_level_parse(json_field_text(query, "level"), &s.least);
	return s;
}

static json_t *result(const struct log_search_state *s)
{
	return json_pack("{s:o,s:I,s:o,s:b}", "lines", s->lines, "searched",
			 (json_int_t)s->searched, "oldest", json_text(slice_str(s->oldest)),
			 "complete", s->state != GAVE_UP);
}

static bool has_time(const char *line, const char *end)
{
	return end - line > TIME_BYTES + 6 && line[4] == '-' && line[10] == 'T' &&
	       line[TIME_BYTES - 1] == 'Z';
}

static bool matches(const struct log_search_state *s, const char *line)
{
	const char *level = line + TIME_BYTES + 1, *part = level + 6;
	bool match = false;

	for (enum log_level l = s->least; l <= LOG_ERROR; l++)
		match |= strncmp(level, log_level_name(l), 4) == 0;
	if (s->events)
		match &= strncmp(part, "event ", 6) == 0 || strncmp(part, "fault ", 6) == 0;
	for (size_t i = 0; match && i < json_array_size(s->words); i++) {
		const char *word = json_string_value(json_array_get(s->words, i));
		match = word && strcasestr(level, word);
	}

	return match && strncmp(line, s->until, strlen(s->until)) <= 0;
}

static void search_line(struct log_search_state *s, const char *time, const char *from,
			const char *to)
{
	char line[LINE_BYTES_MAX];

	if (from == time)
		snprintf(line, sizeof line, "%.*s", (int)(to - from), from);
	else
		snprintf(line, sizeof line, "%.*s error crash %.*s", TIME_BYTES, time,
			 (int)(to - from), from);
	if (strncmp(line, s->since, strlen(s->since)) < 0) {
		s->state = REACHED_SINCE;
	} else if (json_array_size(s->lines) == s->limit || clock_mono_ms() > s->deadline_ms) {
		s->state = GAVE_UP;
	} else if (has_time(line, line + strlen(line))) {
		s->searched++;
		memcpy(s->oldest, time, TIME_BYTES);
		if (matches(s, line))
			json_array_append_new(s->lines, json_text(slice_str(line)));
	}
}

static const char *line_start(const char *text, const char *end)
{
	const char *newline = memrchr(text, '\n', (size_t)(end - text));

	return newline ? newline + 1 : text;
}

/* Returns how many bytes precede the first timestamp. Unless the text is `whole`, its first line
 * may be partial. */
static size_t search_text(struct log_search_state *s, const char *text, size_t n, bool whole)
{
	const char *done = text + n, *end = done;

	while (s->state == SEARCHING && end > text) {
		const char *start = line_start(text, end);
		while (has_time(start, end) && (whole || start > text) && done > start &&
		       s->state == SEARCHING) {
			const char *from = line_start(start, done);
			if (from < done)
				search_line(s, start, from, done);
			done = from > text ? from - 1 : text;
		}

		end = start > text ? start - 1 : text;
	}

	return (size_t)(done - text);
}

/* zlib passes data through that is not compressed. */
static void search_stream(struct log_search_state *s, int take_fd)
{
	gzFile f = gzdopen(take_fd, "r");
	bool whole = true;
	struct buf text;
	uint8_t *room;
	int n = -1;

	buf_init(&text, STREAM_BYTES_MAX + CHUNK_BYTES);
	while (f && (room = buf_reserve(&text, CHUNK_BYTES)) &&
	       (n = gzread(f, room, CHUNK_BYTES)) > 0) {
		text.len += (size_t)n;
		if (text.len <= STREAM_BYTES_MAX)
			continue;
		text.len -= STREAM_BYTES_MAX / 2;
		memmove(text.data, text.data + STREAM_BYTES_MAX / 2, text.len);
		whole = false;
	}

	if (text.len)
		search_text(s, (const char *)text.data, text.len, whole);
	int rc = f ? gzclose(f) : close(take_fd);
	if (s->state == SEARCHING && (rc != 0 || n != 0 || !whole))
		s->state = GAVE_UP;
	buf_done(&text);
}

static void search_file(struct log_search_state *s, int take_fd)
{
	char *chunk = malloc(CHUNK_BYTES);
	off_t end = lseek(take_fd, 0, SEEK_END);

	while (s->state == SEARCHING && end > 0) {
		size_t n = end < CHUNK_BYTES ? (size_t)end : CHUNK_BYTES;
		end -= (off_t)n;
		if (!chunk || pread(take_fd, chunk, n, end) != (ssize_t)n) {
			s->state = GAVE_UP;
			break;
		}

		size_t left = search_text(s, chunk, n, end == 0);
		if (end > 0 && left < n)
			end += (off_t)left;
	}

	free(chunk);
	close(take_fd);
}

struct log_file_part {
	char suffix[32];
	double modified_s;
};

static int newest_first(const void *a, const void *b)
{
	const struct log_file_part *x = a, *y = b;

	if (x->modified_s == y->modified_s || !x->suffix[0] || !y->suffix[0])
		return strverscmp(x->suffix, y->suffix);
	return x->modified_s < y->modified_s ? 1 : -1;
}

static size_t list_parts(const char *path, struct log_file_part *ret_parts)
{
	const char *name = basename(path);
	char directory[PATH_MAX];
	const struct dirent *d;
	struct stat st;
	size_t n = 0;

	snprintf(directory, sizeof directory, "%.*s.", (int)(name - path), path);
	DIR *dir = opendir(directory);
	while (dir && n < FILES_MAX && (d = readdir(dir))) {
		if (!slice_begins(slice_str(d->d_name), name))
			continue;
		const char *suffix = d->d_name + strlen(name);
		if ((suffix[0] && strspn(suffix, ".-0123456789") < 2) ||
		    fstatat(dirfd(dir), d->d_name, &st, 0) < 0 || !S_ISREG(st.st_mode))
			continue;
		snprintf(ret_parts[n].suffix, sizeof ret_parts[n].suffix, "%.31s", suffix);
		ret_parts[n++].modified_s =
			(double)st.st_mtim.tv_sec + (double)st.st_mtim.tv_nsec / 1e9;
	}

	if (dir)
		closedir(dir);
	qsort(ret_parts, n, sizeof *ret_parts, newest_first);
	return n;
}

json_t *log_search_files(const json_t *query, const char *path)
{
	struct log_file_part parts[FILES_MAX];
	size_t n = list_parts(path, parts);

	if (n == 0)
		return NULL;
	struct log_search_state s = begin(query);
	for (size_t i = 0; i < n && s.state == SEARCHING; i++) {
		const char *format = parts[i].suffix + strspn(parts[i].suffix, ".-0123456789");
		bool gzip = strcmp(format, "gz") == 0;
		char name[PATH_MAX];
		snprintf(name, sizeof name, "%s%.31s", path, parts[i].suffix);
		int fd = gzip || !format[0] ? open(name, O_RDONLY | O_CLOEXEC) : -1;
		if (fd < 0)
			s.state = GAVE_UP;
		else if (gzip)
			search_stream(&s, fd);
		else
			search_file(&s, fd);
	}

	return result(&s);
}

json_t *log_search_stream(const json_t *query, int take_fd)
{
	struct log_search_state s = begin(query);

	search_stream(&s, take_fd);
	return result(&s);
}

json_t *log_search_text(const json_t *query, struct slice text)
{
	struct log_search_state s = begin(query);

	if (text.n)
		search_text(&s, (const char *)text.p, text.n, true);
	return result(&s);
}

void log_search_add_record(json_t *records, struct slice record_line)
{
	const uint8_t *tab = memchr(record_line.p, '\t', record_line.n);
	size_t n = tab ? (size_t)(tab - record_line.p) : 0;
	json_t *line = json_text(slice_of(record_line.p, n));

	json_object_set_new(records, json_string_value(line),
			    json_loadb((const char *)tab, record_line.n - n, 0, NULL));
	json_decref(line);
}

json_t *log_search_records(const json_t *query, const char *dir)
{
	char path[PATH_MAX];

	snprintf(path, sizeof path, "%s/" LOG_RECORDS_FILE, dir);
	json_t *found = log_search_files(query, path), *records = json_object();
	const json_t *lines = json_object_get(found, "lines");
	for (size_t i = 0; i < json_array_size(lines); i++)
		log_search_add_record(records,
				      slice_str(json_string_value(json_array_get(lines, i))));
	json_decref(found);
	return records;
}
