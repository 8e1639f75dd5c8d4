#include "console/fs/commands/fs_complete.h"

#include "common/json.h"
#include "console/fs/commands/fs_place.h"
#include "console/data/feed/namespaces.h"
#include "console/fs/volume.h"
#include "console/text/words.h"
#include "console/cli/cli.h"

#include <string.h>
#include <sys/stat.h>

#define ANSWER_MS 1000
#define ENTRIES_MAX 200

struct typed_prefix {
	char text[FS_PATH_MAX]; /* "docs:/directory/beg", without quotes */
	size_t hidden;		/* length of "docs:" if the shell has split that off, else 0 */
};

/* Rejoins "docs", ":" and "/path", which Bash splits into separate words at the colon. */
static bool join(int n, char **words, struct typed_prefix *t)
{
	char last[FS_PATH_MAX], *plain[2] = {last};
	const char *name = "", *path = n > 0 ? words[n - 1] : "";

	if (n > 2 && strcmp(words[n - 2], ":") == 0)
		name = words[n - 3];
	else if (n > 1 && strcmp(path, ":") == 0)
		name = words[n - 2], path = "";
	if (strlen(path) >= sizeof last)
		return false;
	strcpy(last, path);
	if (last[0] && words_split(last, plain, 1) != 1)
		return false;
	t->hidden = name[0] ? strlen(name) + 1 : 0;
	return snprintf(t->text, sizeof t->text, "%s%s%s", name, name[0] ? ":" : "", plain[0]) <
	       (int)sizeof t->text;
}

/* Quotes with backslashes, since the completion may continue a partly typed word. */
static void print_word(const char *word)
{
	for (; *word; word++) {
		if (strchr(" !\"$&'()*;<=>?[\\]^`{|}~#", *word))
			putchar('\\');
		putchar(*word);
	}
	putchar('\n');
}

static void complete_names(struct cli *cli, const struct typed_prefix *t)
{
	char word[SQL_NAMESPACE_MAX + 1];
	json_t *all = NULL;

	if (namespaces_ask(cli->client, cli->conf, &all, NULL))
		return;
	for (size_t i = 0; i < json_array_size(all); i++) {
		const char *name = json_field_text(json_array_get(all, i), "name");
		struct volume_options o = {
			.client = cli->client, .name = name, .timeout_ms = ANSWER_MS};
		struct volume *v;
		if (strncmp(name, t->text, strlen(t->text)) != 0 || volume_open(&v, &o, NULL))
			continue;
		volume_close(v, 0);
		snprintf(word, sizeof word, "%s:", name);
		print_word(word);
	}
	json_decref(all);
}

static void print_entry(const struct typed_prefix *t, const char *begin,
			const struct fs_entry *entry)
{
	char word[FS_PATH_MAX + FS_NAME_MAX + 2];
	size_t typed = strlen(begin);

	if (entry->name.n < typed || memcmp(entry->name.p, begin, typed) != 0)
		return;
	for (size_t i = 0; i < entry->name.n; i++) {
		if (entry->name.p[i] < ' ')
			return; /* completions are printed one per line */
	}
	snprintf(word, sizeof word, "%.*s%.*s%s", (int)(begin - t->text), t->text,
		 (int)entry->name.n, (const char *)entry->name.p, S_ISDIR(entry->type) ? "/" : "");
	print_word(word + t->hidden);
}

static void complete_path(struct cli *cli, const struct typed_prefix *t)
{
	struct fs_reply replies[1];
	struct fs_entry entry;
	struct volume *v;
	struct fs_place p;
	struct buf body;
	const char *slash = strrchr(t->text, '/');
	const char *begin = slash ? slash + 1 : strchr(t->text, ':') + 1;
	char directory[FS_PATH_MAX], behind[FS_NAME_MAX + 2];

	snprintf(directory, sizeof directory, "%.*s", (int)(begin - t->text), t->text);
	if (place_parse(directory, &p, NULL) || strlen(begin) > FS_NAME_MAX)
		return;
	struct volume_options o = {
		.client = cli->client, .name = p.volume, .timeout_ms = ANSWER_MS};
	if (volume_open(&v, &o, NULL))
		return;
	/* FS_LIST starts after a name, so build one that sorts just before the typed prefix. */
	size_t n = strlen(begin);
	memcpy(behind, begin, n);
	if (n)
		behind[n - 1]--;
	behind[n] = '\xff';
	buf_init(&body, SQL_ANSWER_BYTES_MAX);
	struct fs_op op = {.verb = FS_WALK, .ino = FS_ROOT, .name = slice_str(p.path)};
	int rc = volume_ask(v, &op, 1, 0, &body, replies, NULL);
	op = (struct fs_op){.verb = FS_LIST,
			    .ino = replies[0].attr.ino,
			    .name = slice_of(behind, n ? n + 1 : 0),
			    .length = ENTRIES_MAX};
	buf_clear(&body);
	if (!rc && !replies[0].error && !volume_ask(v, &op, 1, 0, &body, replies, NULL)) {
		struct rd rd = rd_of(replies[0].data);
		while (fs_entry_next(&rd, &entry))
			print_entry(t, begin, &entry);
	}
	buf_done(&body);
	volume_close(v, 0);
}

void fs_complete(struct cli *cli, int n, char **words)
{
	struct typed_prefix t;

	if (!join(n, words, &t) || cli_connect(cli))
		return;
	if (place_is_one(t.text))
		complete_path(cli, &t);
	else if (strspn(t.text, "/.") == 0)
		complete_names(cli, &t);
}
