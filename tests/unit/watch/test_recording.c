#include "console/watch/model/recording.h"

#include "tests/unit/kits/model_kit.h"

#include "console/text/words.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zstd.h>

static char directory[] = "/tmp/drover-recording-XXXXXX", path[64], other[64];

static int make_directory(void **state)
{
	(void)state;
	if (!mkdtemp(directory))
		return -1;
	snprintf(path, sizeof path, "%s/session", directory);
	snprintf(other, sizeof other, "%s/other", directory);
	return 0;
}

static int remove_dir(void **state)
{
	(void)state;
	return rmdir(directory);
}

static int remove_files(void **state)
{
	(void)state;
	unlink(path);
	unlink(other);
	return 0;
}

static void put(void *ctx, const struct news *r)
{
	assert_int_equal(recorder_put(ctx, r, NULL), 0);
}

static struct recorder *record(struct model_kit *k)
{
	struct recorder *r;

	assert_int_equal(recorder_new(&r, path, NULL), 0);
	*k = (struct model_kit){.put = put, .ctx = r};
	model_kit_begin(k, NULL, 3, 1);
	return r;
}

static void write_file(const char *to, const void *data, size_t size)
{
	FILE *f = fopen(to, "w");

	assert_non_null(f);
	assert_int_equal(fwrite(data, 1, size, f), size);
	assert_int_equal(fclose(f), 0);
}

static char *read_file(const char *from, size_t *ret_size)
{
	FILE *f = fopen(from, "r");
	struct stat st;

	assert_non_null(f);
	assert_int_equal(fstat(fileno(f), &st), 0);
	char *data = malloc((size_t)st.st_size + 1);
	*ret_size = fread(data, 1, (size_t)st.st_size, f);
	data[*ret_size] = 0;
	fclose(f);
	return data;
}

/* --- news --- */

static void news_come_back_from_their_line(void **state)
{
	struct news r = {1790000000000000, 2, NEWS_LOOK,
			 json_pack("{s:s,s:f,s:s%}", "state", "up", "share", 0.1, "odd", "a\0b",
				   (size_t)3)},
		    back;
	char *line = news_print(&r);

	(void)state;
	assert_string_equal(line, "{\"t\":1790000000000000,\"node\":2,\"is\":\"look\",\"of\":"
				  "{\"state\":\"up\",\"share\":0.1,\"odd\":\"a\\u0000b\"}}");
	assert_int_equal(news_parse(line, strlen(line), &back, NULL), 0);
	assert_int_equal(back.at_us, r.at_us);
	assert_int_equal(back.node, 2);
	assert_int_equal(back.kind, NEWS_LOOK);
	assert_true(json_equal(back.of, r.of));
	free(line);
	news_done(&r);
	news_done(&back);
}

static void what_is_no_record_is_refused(void **state)
{
	static const char *const lines[] = {"",
					    "7",
					    "{}",
					    "{\"t\":-1,\"is\":\"log\",\"of\":{}}",
					    "{\"t\":1,\"of\":{}}",
					    "{\"t\":1,\"is\":\"log\",\"of\":7}",
					    "{\"t\":1,\"is\":\"log\"}",
					    "{\"t\":1,\"node\":-2,\"is\":\"log\",\"of\":{}}",
					    "{\"t\":1,\"is\":\"log\",\"of\":{}} more"};
	struct news r;

	(void)state;
	for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++)
		assert_int_equal(news_parse(lines[i], strlen(lines[i]), &r, NULL), ERR_INVALID);
	const char *later = "{\"t\":1,\"is\":\"weather\",\"of\":\"rain\",\"new\":1}";
	assert_int_equal(news_parse(later, strlen(later), &r, NULL), 0);
	assert_int_equal(r.kind, NEWS_UNKNOWN);
	news_done(&r);
}

/* --- files --- */

static void a_replayed_session_shows_the_same(void **state)
{
	struct model *live = model_new(), *replayed = model_new();
	struct model_kit k;
	struct recorder *recorder = record(&k);
	struct player *player;
	struct news r;
	struct stat st;

	(void)state;
	model_kit_run(&k, 2000);
	model_kit_kill(&k, 1);
	model_kit_run(&k, 1000);
	assert_int_equal(recorder_end(recorder, NULL), 0);
	assert_int_equal(stat(path, &st), 0);
	assert_int_equal(st.st_mode & 0777, 0600);

	k = (struct model_kit){0};
	model_kit_begin(&k, live, 3, 1);
	model_kit_run(&k, 2000);
	model_kit_kill(&k, 1);
	model_kit_run(&k, 1000);
	assert_int_equal(player_new(&player, path, NULL), 0);
	while (player_next(player, &r, NULL) == 1) {
		model_take(replayed, &r);
		news_done(&r);
	}
	player_free(player);
	assert_int_equal(model_end_us(live), model_end_us(replayed));
	assert_int_equal(model_events(live), model_events(replayed));
	for (size_t i = 0; i < model_events(live); i++)
		assert_string_equal(model_event(live, i)->text, model_event(replayed, i)->text);
	for (size_t i = 0; i < 3; i++) {
		const struct sample *a = model_at(live, i, UINT64_MAX);
		const struct sample *b = model_at(replayed, i, UINT64_MAX);
		assert_int_equal(a->rss_bytes, b->rss_bytes);
		assert_int_equal(a->state, b->state);
	}
	model_free(live);
	model_free(replayed);
}

static void a_file_is_never_overwritten(void **state)
{
	struct recorder *r;
	struct err e;

	(void)state;
	write_file(path, "mine", 4);
	assert_int_equal(recorder_new(&r, path, &e), ERR_EXISTS);
	assert_non_null(strstr(e.text, path));
	assert_int_equal(recorder_new(&r, "/nowhere/at/all", &e), ERR_IO);
	assert_int_equal(recorder_end(NULL, NULL), 0);
}

/* Records up to the end; *ret_rc: how it ended. */
static unsigned play(const char *from, int *ret_rc, struct err *e)
{
	struct player *player;
	struct news r;
	unsigned n = 0;

	*ret_rc = player_new(&player, from, e);
	if (*ret_rc)
		return 0;
	while ((*ret_rc = player_next(player, &r, e)) == 1) {
		news_done(&r);
		n++;
	}
	player_free(player);
	return n;
}

static void a_file_that_was_cut_anywhere_is_read_up_to_there(void **state)
{
	struct model_kit k;
	struct recorder *recorder = record(&k);
	unsigned before = 0, all, steps = 0;
	size_t size, head = 40;
	int rc;

	(void)state;
	k.step_ms = 500;
	model_kit_run(&k, 60000);
	assert_int_equal(recorder_end(recorder, NULL), 0);
	all = play(path, &rc, NULL);
	assert_int_equal(rc, 0);
	assert_int_equal(all, 4 + 3 * 120);
	char *data = read_file(path, &size);
	/* The first line was flushed when the file was made. */
	for (size_t cut = head; cut < size; cut += 1 + size / 60) {
		write_file(other, data, cut);
		unsigned n = play(other, &rc, NULL);
		assert_int_equal(rc, 0);
		assert_true(n >= before && n <= all);
		steps += n > before;
		before = n;
	}
	assert_true(steps > 2);
	free(data);
}

static void compressed(const char *text)
{
	char data[4096];
	size_t size = ZSTD_compress(data, sizeof data, text, strlen(text), 3);

	assert_false(ZSTD_isError(size));
	write_file(other, data, size);
}

static void refused(const char *from, int code, unsigned n, const char *words)
{
	struct err e = {0};
	int rc;

	assert_int_equal(play(from, &rc, &e), n);
	assert_int_equal(rc, code);
	if (!strstr(e.text, words))
		fail_msg("'%s', wanted '%s'", e.text, words);
}

static void damage_is_told_with_its_place(void **state)
{
	(void)state;
	refused("/nowhere/at/all", ERR_NOT_FOUND, 0, "/nowhere/at/all");
	write_file(other, "text", 4);
	refused(other, ERR_INVALID, 0, "is not a drover recording");
	write_file(other, "", 0);
	refused(other, ERR_INVALID, 0, "is not a drover recording");
	compressed("{\"drover_recording\":2}\n");
	refused(other, ERR_INVALID, 0, "newer");
	/* What a later version tells is passed over. */
	compressed("{\"drover_recording\":1}\n"
		   "{\"t\":1,\"is\":\"log\",\"of\":{\"line\":\"a\"}}\n"
		   "{\"t\":2,\"is\":\"weather\",\"of\":{}}\n"
		   "{\"t\":3,\"is\":\"log\"\n");
	refused(other, ERR_INVALID, 1, "line 4");
}

/* --- commands --- */

static void begins(struct model_kit *k, int id, const char *text)
{
	model_kit_put(k, NEWS_COMMAND, 0, json_pack("{s:i,s:s}", "id", id, "text", text));
}

static void ends(struct model_kit *k, int id)
{
	model_kit_put(k, NEWS_COMMAND, 0, json_pack("{s:i,s:i}", "id", id, "code", 0));
}

static void commands_become_a_script_with_their_pauses(void **state)
{
	struct model_kit k;
	struct recorder *recorder = record(&k);
	char *script = NULL;
	size_t size;

	(void)state;
	k.at_us += 5000000;
	begins(&k, 1, "kill n2");
	k.at_us += 400000;
	ends(&k, 1);
	k.at_us += 2500000;
	begins(&k, 2, "stress  --duration 60s");
	k.at_us += 10000000;
	begins(&k, 3, "sql n1 -e \"insert into t values ('$(x)', \\\"y\\\")\"; reboot");
	ends(&k, 3);
	k.at_us += 1000000;
	ends(&k, 2);
	begins(&k, 4, "sql 'never closed");
	begins(&k, 5, "heal");
	assert_int_equal(recorder_end(recorder, NULL), 0);
	FILE *f = open_memstream(&script, &size);
	assert_int_equal(recording_script(path, f, NULL), 0);
	fclose(f);
	assert_string_equal(strchr(strchr(script, '\n') + 1, '\n') + 1,
			    "drover kill n2\n"
			    "sleep 2.5\n"
			    "drover stress --duration 60s &\n"
			    "sleep 10.0\n"
			    "drover sql n1 -e 'insert into t values ('\\''$(x)'\\'', \"y\");' "
			    "reboot\n"
			    "sleep 1.0\n"
			    "# an unreadable command was skipped\n"
			    "drover heal\n"
			    "wait\n");
	free(script);
}

static void words_are_cut_as_a_shell_does(void **state)
{
	char line[] = " a  'b c'd \"e\\\"f\\g\" h\\ i '' ", open[] = "a 'b", many[] = "a b c";
	char *words[8];

	(void)state;
	assert_int_equal(words_split(line, words, 8), 5);
	assert_string_equal(words[0], "a");
	assert_string_equal(words[1], "b cd");
	assert_string_equal(words[2], "e\"f\\g");
	assert_string_equal(words[3], "h i");
	assert_string_equal(words[4], "");
	assert_int_equal(words_split(open, words, 8), -1);
	assert_int_equal(words_split(many, words, 2), -1);
}

int main(void)
{
#define WITH_FILES(test) cmocka_unit_test_teardown(test, remove_files)
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(news_come_back_from_their_line),
		cmocka_unit_test(what_is_no_record_is_refused),
		WITH_FILES(a_replayed_session_shows_the_same),
		WITH_FILES(a_file_is_never_overwritten),
		WITH_FILES(a_file_that_was_cut_anywhere_is_read_up_to_there),
		WITH_FILES(damage_is_told_with_its_place),
		WITH_FILES(commands_become_a_script_with_their_pauses),
		cmocka_unit_test(words_are_cut_as_a_shell_does),
	};
	return cmocka_run_group_tests(tests, make_directory, remove_dir);
}
