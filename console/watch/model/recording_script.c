/* Writes the commands of a recording as a script. If a command was still running when the next one
 * began, the script runs it in the background. */
#include "console/watch/model/recording.h"

#include "console/cluster/cluster.h"
#include "console/text/words.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define WORDS_MAX 256

/* The last command that was read. How it is written depends on the next one. */
struct pending {
	char *text; /* NULL: none */
	int64_t id;
	uint64_t begun_us;
	uint64_t free_us; /* when the command before it had ended; 0: there was none */
};

static void print_command(FILE *f, char *text, bool goes_on)
{
	char *words[WORDS_MAX];
	int n = words_split(text, words, WORDS_MAX);

	if (n <= 0) {
		fputs("# an unreadable command was skipped\n", f);
		return;
	}
	fputs("drover", f);
	for (int i = 0; i < n; i++) {
		fputc(' ', f);
		words_print(f, words[i]);
	}
	fputs(goes_on ? " &\n" : "\n", f);
}

static void print_pause(FILE *f, uint64_t from_us, uint64_t to_us)
{
	uint64_t pause_ms = to_us > from_us ? (to_us - from_us) / 1000 : 0;

	if (from_us && pause_ms >= 100)
		fprintf(f, "sleep %llu.%llu\n", (unsigned long long)(pause_ms / 1000),
			(unsigned long long)(pause_ms % 1000 / 100));
}

static void finish(struct pending *p, FILE *f, bool goes_on, uint64_t at_us)
{
	if (!p->text)
		return;
	print_command(f, p->text, goes_on);
	free(p->text);
	p->text = NULL;
	p->free_us = at_us;
}

static int take(struct pending *p, const struct news *r, FILE *f, struct err *e)
{
	const char *text = json_field_text(r->of, "text");
	int64_t id = json_field_int(r->of, "id");

	if (!text[0]) {
		if (p->text && p->id == id)
			finish(p, f, false, r->at_us);
		return 0;
	}
	/* A command in the background takes no time in the script, so the pause is counted from its
	 * start. */
	if (p->text)
		finish(p, f, true, p->begun_us);
	print_pause(f, p->free_us, r->at_us);
	p->text = strdup(text);
	p->id = id;
	p->begun_us = r->at_us;
	return p->text ? 0 : err_set(e, ERR_NOMEM, "no memory to read the commands");
}

int recording_script(const char *path, FILE *f, struct err *e)
{
	struct pending p = {0};
	struct player *player;
	struct news r;
	int rc = player_new(&player, path, e);

	if (rc)
		return rc;
	fputs("#!/bin/sh\n# The commands of a recorded session, with the same pauses.\n", f);
	while ((rc = player_next(player, &r, e)) == 1) {
		rc = r.kind == NEWS_COMMAND ? take(&p, &r, f, e) : 0;
		news_done(&r);
		if (rc)
			break;
	}
	finish(&p, f, false, 0);
	fputs("wait\n", f);
	player_free(player);
	if (rc == 0 && ferror(f))
		rc = err_sys(e, ERR_IO, errno, "cannot write the script");
	return rc;
}
