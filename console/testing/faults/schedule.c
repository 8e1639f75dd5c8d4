#include "console/testing/faults/schedule.h"

#include "common/config/conf_line.h"
#include "console/cli/command.h"
#include "console/text/words.h"

#include <assert.h>
#include <errno.h>
#include <ini.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

static const char *const verbs[] = {"do", "fails", "expect"};
static const char *const states[EXPECT_STATES] = {"leader",    "another-leader", "quorum",
						  "no-quorum", "healthy",	 "verify"};
/* Commands that affect the cluster or report its state. */
static const char *const actions[] = {"fault",	 "heal",     "kill",  "partition", "pause",
				      "restart", "resume",   "sql",   "start",	   "stop",
				      "stress",	 "transfer", "verify"};

struct schedule_reading {
	struct schedule *s;
	FILE *f;
	const char *name;
	int line; /* of the file */
	char section[64];
	uint64_t at_ms;
	int rc; /* code of the first error */
	struct err *e;
};

const char *schedule_verb_name(enum schedule_verb verb)
{
	return verbs[verb];
}

static void wrong(struct schedule_reading *r, const char *fmt, ...)
	__attribute__((format(printf, 2, 3)));

static void wrong(struct schedule_reading *r, const char *fmt, ...)
{
	char text[400];
	va_list ap;

	if (r->rc)
		return;
	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	r->rc = err_set(r->e, ERR_CONFIG, "%s:%d: %s", r->name, r->line, text);
}

/* "a, b, c" */
static const char *list_of(const char *const *words, size_t n, char *ret_text, size_t size)
{
	size_t at = 0;

	ret_text[0] = 0;
	for (size_t i = 0; i < n && at < size; i++)
		at += (size_t)snprintf(ret_text + at, size - at, "%s%s", i ? ", " : "", words[i]);
	return ret_text;
}

static size_t place_of(const char *word, const char *const *words, size_t n)
{
	size_t i = 0;

	while (i < n && strcmp(words[i], word) != 0)
		i++;
	return i;
}

/* Checks the command's words by its own rules, so that errors are found before anything is
 * broken. */
static void check_command(struct schedule_reading *r, const char *text)
{
	size_t n = sizeof actions / sizeof actions[0];
	char line[CONF_LINE_MAX + 2], *words[SCHEDULE_WORDS_MAX], known[200];
	struct cli cli = {0};
	struct err e = {0};

	snprintf(line, sizeof line, "%s", text);
	int count = words_split(line, words, SCHEDULE_WORDS_MAX);
	if (count <= 0)
		wrong(r, "the command is missing or has an unterminated quote");
	else if (place_of(words[0], actions, n) == n)
		wrong(r, "unknown action '%s'; the actions are %s", words[0],
		      list_of(actions, n, known, sizeof known));
	else if (cli_parse(&cli, command_find(words[0]), count, words, &e))
		wrong(r, "%s: %s", words[0], e.text);
}

/* Parses "another-leader within 10s". */
static void read_expectation(struct schedule_reading *r, struct schedule_step *step)
{
	char line[CONF_LINE_MAX + 2], *words[3], known[200];

	snprintf(line, sizeof line, "%s", step->text);
	int n = words_split(line, words, 3);
	size_t state = n > 0 ? place_of(words[0], states, EXPECT_STATES) : EXPECT_STATES;
	step->within_ms = SCHEDULE_WITHIN_MS;
	if (state == EXPECT_STATES)
		wrong(r, "unknown state '%s' to expect; the states are %s", step->text,
		      list_of(states, EXPECT_STATES, known, sizeof known));
	else if (n != 1 && (n != 3 || strcmp(words[1], "within") != 0 ||
			    !duration_parse(words[2], &step->within_ms)))
		wrong(r, "%s may be followed only by 'within' and a duration: within 10s",
		      words[0]);
	step->state = (enum schedule_state)state;
}

static void begin_section(struct schedule_reading *r, const char *section)
{
	uint64_t at_ms;

	snprintf(r->section, sizeof r->section, "%s", section);
	if (strcmp(section, "chaos") == 0)
		return;
	if (!duration_parse(section, &at_ms))
		wrong(r,
		      "[%s] is not a time; sections are [chaos], or times such as [0s] and [1m30s]",
		      section);
	else if (at_ms < r->at_ms)
		wrong(r, "[%s] comes after a later time", section);
	r->at_ms = at_ms;
}

static void take_step(struct schedule_reading *r, const char *key, const char *value)
{
	size_t n = sizeof verbs / sizeof verbs[0], verb = place_of(key, verbs, n);
	struct schedule *s = r->s;

	if (verb == n) {
		wrong(r, "unknown key '%s'; the keys here are do, fails and expect", key);
		return;
	}
	if (s->n == SCHEDULE_STEPS_MAX) {
		wrong(r, "more than %d steps", SCHEDULE_STEPS_MAX);
		return;
	}
	struct schedule_step *step = &s->steps[s->n++];
	*step = (struct schedule_step){
		.at_ms = r->at_ms, .line = r->line, .verb = (enum schedule_verb)verb};
	snprintf(step->text, sizeof step->text, "%s", value);
	if (step->verb == SCHEDULE_EXPECT)
		read_expectation(r, step);
	else
		check_command(r, value);
}

static int on_key(void *user, const char *section, const char *key, const char *value)
{
	struct schedule_reading *r = user;

	if (r->rc)
		return 1;
	if (strcmp(section, r->section) != 0)
		begin_section(r, section);
	if (!section[0])
		wrong(r, "'%s' comes before the first section", key);
	else if (strcmp(section, "chaos") != 0)
		take_step(r, key, value);
	else if (strcmp(key, "title") == 0)
		snprintf(r->s->title, sizeof r->s->title, "%s", value);
	else
		wrong(r, "unknown key '%s'; the only key here is title", key);
	return 1;
}

/* Reads lines for inih, which would join an indented line to the previous one, and split a long
 * one. */
static char *next_line(char *ret_line, int size, void *stream)
{
	struct schedule_reading *r = stream;
	const char *refused = NULL;

	assert(size >= CONF_LINE_MAX + 2);
	if (r->rc)
		return NULL;
	r->line++;
	int n = conf_line_read(r->f, r->line == 1, ret_line, &refused);
	if (refused)
		wrong(r, "%s", refused);
	if (n < 0)
		return NULL;
	ret_line[n] = '\n';
	ret_line[n + 1] = 0;
	return ret_line;
}

int schedule_parse(struct schedule **ret_schedule, FILE *f, const char *name, struct err *e)
{
	struct schedule *s = calloc(1, sizeof *s);
	struct schedule_reading r = {.s = s, .f = f, .name = name, .e = e};

	if (!s)
		return err_set(e, ERR_NOMEM, "no memory to read %s", name);
	int bad_line = ini_parse_stream(next_line, &r, on_key, &r);
	if (bad_line > 0 && !r.rc) {
		r.line = bad_line;
		wrong(&r, "expected 'key = value', '[section]' or a '#' comment");
	}
	if (!r.rc && ferror(f))
		r.rc = err_set(e, ERR_IO, "cannot read %s", name);
	if (!r.rc && s->n == 0)
		r.rc = err_set(e, ERR_CONFIG,
			       "%s: no steps; add one, such as [0s], do = kill leader", name);
	if (r.rc)
		schedule_free(s);
	else
		*ret_schedule = s;
	return r.rc;
}

int schedule_load(struct schedule **ret_schedule, const char *path, struct err *e)
{
	FILE *f = fopen(path, "re");

	if (!f)
		return err_sys(e, errno == ENOENT ? ERR_NOT_FOUND : ERR_IO, errno, "%s", path);
	int rc = schedule_parse(ret_schedule, f, path, e);
	fclose(f);
	return rc;
}

void schedule_free(struct schedule *s)
{
	free(s);
}
