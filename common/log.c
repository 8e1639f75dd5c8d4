#include "common/log.h"

#include "common/clock.h"

#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

#define LINE_MAX_BYTES 2048

static const char *const level_names[] = {"debug", "info", "warn", "error"};

static atomic_int log_fd = STDERR_FILENO, log_copy_fd = -1, log_records_fd = -1;
static atomic_bool log_priorities;
static atomic_int log_least = LOG_INFO;
static atomic_int log_lowest = LOG_INFO; /* of all parts: usually no other check is needed */

static const char *const part_names[] = {
#define X(id, name, help) name,
	LOG_PARTS(X)
#undef X
};
static atomic_int part_least[LOG_PARTS_N] = {
#define X(id, name, help) LOG_INFO,
	LOG_PARTS(X)
#undef X
};
static void (*_Atomic log_tap)(void *ctx, const char *line, const char *record_line);
static void *_Atomic log_tap_ctx;
static bool (*_Atomic log_queue)(enum log_level level, const char *line);

void log_init(int fd, enum log_level least)
{
	atomic_store(&log_fd, fd);
	log_set_level(least);
}

void log_set_level(enum log_level least)
{
	atomic_store(&log_lowest, (int)least);
	atomic_store(&log_least, (int)least);
	for (int i = 0; i < LOG_PARTS_N; i++)
		atomic_store(&part_least[i], (int)least);
}

void log_set_part(enum log_part part, enum log_level least)
{
	atomic_store(&part_least[part], (int)least);
	if ((int)least < atomic_load(&log_lowest))
		atomic_store(&log_lowest, (int)least);
}

static int least_of(const char *part)
{
	for (int i = 0; i < LOG_PARTS_N; i++) {
		if (strcmp(part, part_names[i]) == 0)
			return atomic_load_explicit(&part_least[i], memory_order_relaxed);
	}
	return atomic_load_explicit(&log_least, memory_order_relaxed);
}

bool log_enabled(enum log_level level, const char *part)
{
	return (int)level >= atomic_load_explicit(&log_lowest, memory_order_relaxed) &&
	       (int)level >= least_of(part);
}

const char *log_level_name(enum log_level level)
{
	return level_names[level];
}

bool log_level_parse(const char *text, enum log_level *ret_level)
{
	for (int i = LOG_DEBUG; i <= LOG_ERROR; i++) {
		if (strcmp(text, level_names[i]) == 0) {
			*ret_level = (enum log_level)i;
			return true;
		}
	}
	return false;
}

void log_set_tap(void (*tap)(void *ctx, const char *line, const char *record_line), void *ctx)
{
	atomic_store(&log_tap_ctx, ctx);
	atomic_store(&log_tap, tap);
}

/* Copies text with control characters made visible; returns the bytes written, < room. */
static size_t put_visible(char *to, size_t room, const char *text)
{
	size_t n = 0;

	for (; *text && n + 5 < room; text++) {
		unsigned char c = (unsigned char)*text;
		if (c < 0x20 || c == 0x7f)
			n += (size_t)snprintf(to + n, room - n, "\\x%02x", c);
		else
			to[n++] = (char)c;
	}
	to[n] = 0;
	return n;
}

void log_set_queue(bool (*take)(enum log_level level, const char *line))
{
	atomic_store(&log_queue, take);
}

/* There is nowhere to report that the log cannot be written. */
void log_write(enum log_level level, const char *line)
{
	static char priorities[][4] = {"<7>", "<6>", "<4>", "<3>"};
	size_t n = strlen(line);
	const struct iovec parts[] = {{priorities[level], 3}, {(void *)(uintptr_t)line, n}};
	int fd = atomic_load(&log_fd), copy = atomic_load(&log_copy_fd);
	ssize_t done = atomic_load(&log_priorities) ? writev(fd, parts, 2) : write(fd, line, n);

	if (copy >= 0)
		done = write(copy, line, n);
	(void)done;
}

void log_with_record(enum log_level level, const char *part, const char *text, const char *record)
{
	char line[LINE_MAX_BYTES], both[LINE_MAX_BYTES], when[25];

	clock_format(clock_wall_us(), when);
	size_t n = (size_t)snprintf(line, sizeof line, "%s %-5s %-5s ", when, level_names[level],
				    part);
	n += put_visible(line + n, sizeof line - n - 1, text);

	int size = record ? snprintf(both, sizeof both, "%s\t%s\n", line, record) : 0;
	bool has_record = size > 0 && size < LINE_MAX_BYTES;
	if (has_record) {
		ssize_t done = write(atomic_load(&log_records_fd), both, (size_t)size);
		(void)done;
		both[size - 1] = 0;
	}
	void (*tap)(void *, const char *, const char *) = atomic_load(&log_tap);
	if (tap)
		tap(atomic_load(&log_tap_ctx), line, has_record ? both : NULL);
	line[n++] = '\n';
	line[n] = 0;
	bool (*take)(enum log_level, const char *) = atomic_load(&log_queue);
	if (!take || !take(level, line))
		log_write(level, line);
}

void log_line(enum log_level level, const char *part, const char *fmt, ...)
{
	char text[LOG_TEXT_BYTES];
	va_list ap;

	if (!log_enabled(level, part))
		return;
	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	log_with_record(level, part, text, NULL);
}

void log_records_to(int fd)
{
	atomic_store(&log_records_fd, fd);
}

void log_set_priorities(bool on)
{
	atomic_store(&log_priorities, on);
}

void log_copy_to(int fd)
{
	atomic_store(&log_copy_fd, fd);
}

bool log_allowed(struct log_limit *limit, uint64_t *ret_left_out)
{
	return log_allowed_every(limit, 1000, ret_left_out);
}

bool log_allowed_every(struct log_limit *limit, uint32_t ms, uint64_t *ret_left_out)
{
	uint64_t now = clock_mono_ms();
	uint64_t next = atomic_load(&limit->next_ms);

	if (now < next || !atomic_compare_exchange_strong(&limit->next_ms, &next, now + ms)) {
		atomic_fetch_add(&limit->skipped, 1);
		return false;
	}
	*ret_left_out = atomic_exchange(&limit->skipped, 0);
	return true;
}
