#include "common/mysql/zone.h"

#include "common/file.h"
#include "common/gregorian.h"
#include "common/mysql/moment.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#define DIRECTORY "/usr/share/zoneinfo/"
#define FILE_MAX 65536
#define HEADER_BYTES 44

/* "The last Sunday of March at 2": how summer time begins and ends after the last transition. */
struct switch_day {
	int month, week, weekday;
	int32_t second;
};

struct zone {
	int32_t standard, summer; /* after the last transition */
	bool has_summer;
	struct switch_day begin, end;
	int32_t first; /* before the first transition */
	uint32_t n;
	struct transition {
		int64_t utc;
		int32_t offset;
	} transitions[];
};

/* --- the rule for later years, as in the environment variable TZ --- */

static int32_t take_number(const char **p)
{
	int32_t v = 0;

	while (isdigit((unsigned char)**p))
		v = v < 10000 ? v * 10 + (*(*p)++ - '0') : ((*p)++, v);
	return v;
}

/* "-5", "3:30", "+02:00:00" as seconds */
static int32_t take_clock(const char **p)
{
	bool minus = **p == '-';

	*p += **p == '-' || **p == '+';
	int32_t v = take_number(p) * 3600;
	for (int32_t unit = 60; unit > 0 && **p == ':'; unit /= 60) {
		(*p)++;
		v += take_number(p) * unit;
	}
	return minus ? -v : v;
}

static void skip_name(const char **p)
{
	bool quoted = **p == '<';

	while (**p && (quoted ? **p != '>' : isalpha((unsigned char)**p)))
		(*p)++;
	*p += quoted && **p;
}

/* ",M3.5.0/2" */
static bool take_switch(const char **p, struct switch_day *ret)
{
	if (strncmp(*p, ",M", 2) != 0)
		return false;
	*p += 2;
	ret->month = take_number(p);
	*p += **p == '.';
	ret->week = take_number(p);
	*p += **p == '.';
	ret->weekday = take_number(p);
	ret->second = 7200;
	if (**p == '/') {
		(*p)++;
		ret->second = take_clock(p);
	}
	return ret->month >= 1 && ret->month <= 12 && ret->week >= 1 && ret->week <= 5 &&
	       ret->weekday <= 6;
}

static void read_rule(const char *p, struct zone *z)
{
	skip_name(&p);
	z->standard = -take_clock(&p);
	if (!*p)
		return;
	skip_name(&p);
	z->summer = *p && *p != ',' ? -take_clock(&p) : z->standard + 3600;
	z->has_summer = take_switch(&p, &z->begin) && take_switch(&p, &z->end);
}

/* The local time of a daylight saving transition in that year, by the offset before it. */
static int64_t second_of(const struct switch_day *s, int year)
{
	struct moment m = {.date = true, .year = year, .month = s->month, .day = 1};
	int day = 1 + (s->weekday - moment_weekday(&m) + 7) % 7 + (s->week - 1) * 7;

	while (day > gregorian_month_days(year, s->month))
		day -= 7;
	return (moment_days(&m) - MOMENT_EPOCH_DAYS + day - 1) * 86400 + s->second;
}

static int32_t offset_by_rule(const struct zone *z, int64_t utc)
{
	if (!z->has_summer)
		return z->standard;
	int64_t local = utc + z->standard;
	int year = moment_of_days(local / 86400 + MOMENT_EPOCH_DAYS).year;
	int64_t begin = second_of(&z->begin, year) - z->standard;
	int64_t end = second_of(&z->end, year) - z->summer;
	bool summer = begin < end ? utc >= begin && utc < end : utc >= begin || utc < end;
	return summer ? z->summer : z->standard;
}

/* --- the file (RFC 8536) --- */

struct header {
	uint32_t utc_marks, standard_marks, leaps, transitions, types, letters;
};

static uint64_t big_endian(const uint8_t *p, int bytes)
{
	uint64_t v = 0;

	while (bytes-- > 0)
		v = v << 8 | *p++;
	return v;
}

static bool read_header(const uint8_t *p, size_t n, struct header *ret)
{
	uint32_t *const counts[] = {&ret->utc_marks,   &ret->standard_marks, &ret->leaps,
				    &ret->transitions, &ret->types,	     &ret->letters};

	if (n < HEADER_BYTES || memcmp(p, "TZif", 4) != 0 || p[4] < '2')
		return false;
	for (int i = 0; i < 6; i++) {
		*counts[i] = (uint32_t)big_endian(p + 20 + 4 * i, 4);
		if (*counts[i] > FILE_MAX)
			return false;
	}
	return ret->types > 0;
}

static size_t body_bytes(const struct header *h, size_t time_bytes)
{
	return h->transitions * (time_bytes + 1) + h->types * 6 + h->letters +
	       h->leaps * (time_bytes + 4) + h->standard_marks + h->utc_marks;
}

/* The file has everything twice: first with 32 bits, which is skipped. */
static struct zone *decode(const uint8_t *p, size_t n)
{
	struct header h;

	if (!read_header(p, n, &h) || n < HEADER_BYTES + body_bytes(&h, 4))
		return NULL;
	p += HEADER_BYTES + body_bytes(&h, 4);
	n -= HEADER_BYTES + body_bytes(&h, 4);
	if (!read_header(p, n, &h) || n < HEADER_BYTES + body_bytes(&h, 8))
		return NULL;
	const uint8_t *times = p + HEADER_BYTES, *kinds = times + 8 * h.transitions;
	const uint8_t *types = kinds + h.transitions;
	struct zone *z = calloc(1, sizeof *z + h.transitions * sizeof z->transitions[0]);
	if (!z)
		return NULL;
	z->n = h.transitions;
	z->first = z->standard = (int32_t)big_endian(types, 4);
	for (uint32_t i = 0; i < z->n; i++) {
		unsigned type = kinds[i] < h.types ? kinds[i] : 0;
		z->transitions[i].utc = (int64_t)big_endian(times + 8 * i, 8);
		z->transitions[i].offset = (int32_t)big_endian(types + 6 * type, 4);
		z->standard = z->transitions[i].offset;
	}
	const uint8_t *footer = p + HEADER_BYTES + body_bytes(&h, 8);
	size_t length = n - HEADER_BYTES - body_bytes(&h, 8);
	char rule[128];
	if (length > 2 && length < sizeof rule && footer[0] == '\n') {
		memcpy(rule, footer + 1, length - 2);
		rule[length - 2] = 0;
		read_rule(rule, z);
	}
	return z;
}

static struct zone *read_file(const char *path)
{
	char *data = malloc(FILE_MAX + 1);
	ssize_t n = data ? file_read_text(path, data, FILE_MAX + 1) : 0;
	struct zone *z = n > 0 ? decode((const uint8_t *)data, (size_t)n) : NULL;

	free(data);
	return z;
}

static struct zone *fixed(int32_t offset)
{
	struct zone *z = calloc(1, sizeof *z);

	if (z)
		z->first = z->standard = offset;
	return z;
}

bool zone_needs_file(struct slice name)
{
	return name.n && name.p[0] != '+' && name.p[0] != '-' && !slice_is(name, "SYSTEM") &&
	       !slice_is(name, "UTC");
}

struct zone *zone_find(struct slice name)
{
	char path[sizeof DIRECTORY + ZONE_NAME_MAX] = DIRECTORY, *text = path + strlen(DIRECTORY);

	if (name.n == 0 || name.n >= ZONE_NAME_MAX)
		return NULL;
	memcpy(text, name.p, name.n);
	text[name.n] = 0;
	if (*text == '+' || *text == '-') {
		const char *p = text;
		int32_t offset = take_clock(&p);
		bool sound = !*p && strchr(text, ':') && offset > -14 * 3600 && offset <= 14 * 3600;
		return sound ? fixed(offset) : NULL;
	}
	if (!zone_needs_file(name))
		return fixed(0);
	/* Allow no dots or absolute paths, so that a name cannot escape the directory. */
	for (const char *p = text; *p; p++)
		if (!isalnum((unsigned char)*p) && !strchr("_+-/", *p))
			return NULL;
	return *text == '/' ? NULL : read_file(path);
}

void zone_free(struct zone *z)
{
	free(z);
}

int32_t zone_offset(const struct zone *z, int64_t utc)
{
	uint32_t from = 0, to = z->n;

	while (from < to) {
		uint32_t middle = from + (to - from) / 2;
		if (z->transitions[middle].utc <= utc)
			from = middle + 1;
		else
			to = middle;
	}
	if (from == z->n)
		return offset_by_rule(z, utc);
	return from ? z->transitions[from - 1].offset : z->first;
}

int64_t zone_skip_gap(const struct zone *z, int64_t local)
{
	int64_t early = zone_to_utc(z, local), shown = early + zone_offset(z, early);
	int64_t late = early + (local - shown);

	while (shown < local && late - early > 1) {
		int64_t middle = early + (late - early) / 2;
		*(middle + zone_offset(z, middle) < local ? &early : &late) = middle;
	}
	return late;
}

int64_t zone_to_utc(const struct zone *z, int64_t local)
{
	/* The offsets on both sides of a nearby transition, if there is one. */
	int32_t before = zone_offset(z, local - 86400), after = zone_offset(z, local + 86400);

	if (zone_offset(z, local - before) == before)
		return local - before;
	return local - after;
}

/* --- rules as text --- */

#define HEAD_NUMBERS 11
#define EARLIEST (-3 * 86400) /* conversions begin with 1970, in any zone */
#define OFFSET_MAX (2 * 86400)
#define SWITCH_MAX (7 * 86400) /* RFC 8536, 3.3.1 */

/* Does the rule for later years produce this transition, and none since the one before it? */
static bool follows_rule(const struct zone *z, const struct transition *t)
{
	return t->utc - t[-1].utc < 360 * 86400 && t->offset != t[-1].offset &&
	       offset_by_rule(z, t[-1].utc) == t[-1].offset &&
	       offset_by_rule(z, t->utc - 1) == t[-1].offset &&
	       offset_by_rule(z, t->utc) == t->offset;
}

void zone_write(const struct zone *z, struct buf *out)
{
	const struct switch_day none = {0};
	uint32_t from = 0, to = z->n;
	int64_t previous = 0;

	while (from < to && z->transitions[from].utc < EARLIEST)
		from++;
	/* Many files end with an entry at the limit of 32 bits that changes nothing. */
	if (to > from + 1 && z->transitions[to - 1].utc == INT32_MAX &&
	    z->transitions[to - 1].offset == z->transitions[to - 2].offset)
		to--;
	while (to > from + 1 && follows_rule(z, &z->transitions[to - 1]))
		to--;
	buf_printf(out, "%d,%d,%d", from ? z->transitions[from - 1].offset : z->first, z->standard,
		   z->summer);
	for (int i = 0; i < 2; i++) {
		const struct switch_day *s = !z->has_summer ? &none : i ? &z->end : &z->begin;
		buf_printf(out, ",%d,%d,%d,%d", s->month, s->week, s->weekday, s->second);
	}
	for (uint32_t i = from; i < to; previous = z->transitions[i++].utc)
		buf_printf(out, ",%lld,%d", (long long)(z->transitions[i].utc - previous),
			   z->transitions[i].offset);
}

struct zone_parser {
	struct slice text;
	size_t at;
	bool bad;
};

static int64_t next_number(struct zone_parser *r, int64_t least, int64_t most)
{
	bool minus = r->at < r->text.n && r->text.p[r->at] == '-';
	size_t from = r->at += minus;
	int64_t v = 0;

	while (r->at < r->text.n && r->at - from < 12 && isdigit(r->text.p[r->at]))
		v = v * 10 + (r->text.p[r->at++] - '0');
	v = minus ? -v : v;
	r->bad |= r->at == from || v < least || v > most ||
		  (r->at < r->text.n && r->text.p[r->at++] != ',');
	return r->bad ? 0 : v;
}

static int32_t next_offset(struct zone_parser *r)
{
	return (int32_t)next_number(r, -OFFSET_MAX, OFFSET_MAX);
}

static bool next_switch(struct zone_parser *r, struct switch_day *ret)
{
	ret->month = (int)next_number(r, 0, 12);
	ret->week = (int)next_number(r, 0, 5);
	ret->weekday = (int)next_number(r, 0, 6);
	ret->second = (int32_t)next_number(r, -SWITCH_MAX, SWITCH_MAX);
	return ret->month && ret->week;
}

struct zone *zone_read(struct slice rules)
{
	struct zone_parser r = {.text = rules};
	size_t n = 1;
	int64_t utc = 0;

	for (size_t i = 0; i < rules.n; i++)
		n += rules.p[i] == ',';
	if (n < HEAD_NUMBERS || n > FILE_MAX || (n - HEAD_NUMBERS) % 2)
		return NULL;
	n = (n - HEAD_NUMBERS) / 2;
	struct zone *z = calloc(1, sizeof *z + n * sizeof z->transitions[0]);
	if (!z)
		return NULL;
	z->n = (uint32_t)n;
	z->first = next_offset(&r);
	z->standard = next_offset(&r);
	z->summer = next_offset(&r);
	z->has_summer = next_switch(&r, &z->begin);
	z->has_summer &= next_switch(&r, &z->end);
	for (size_t i = 0; i < n; i++) {
		utc += next_number(&r, i ? 0 : EARLIEST, INT64_MAX);
		z->transitions[i] = (struct transition){utc, next_offset(&r)};
	}
	if (!r.bad)
		return z;
	free(z);
	return NULL;
}

void zone_list(void (*visit)(void *ctx, const char *name), void *ctx)
{
	FILE *index = fopen(DIRECTORY "tzdata.zi", "re");
	char path[sizeof DIRECTORY + ZONE_NAME_MAX] = DIRECTORY, *name = path + strlen(DIRECTORY);
	char line[256];

	if (!index)
		return;
	while (fgets(line, sizeof line, index))
		if ((sscanf(line, "Z %63s", name) == 1 || sscanf(line, "L %*s %63s", name) == 1) &&
		    access(path, R_OK) == 0)
			visit(ctx, name);
	fclose(index);
}
