/* drover fs ls, stat */
#include "common/json.h"
#include "console/fs/commands/fs_run.h"
#include "console/text/display.h"
#include "console/text/file_name.h"
#include "console/cli/cli.h"

#include <grp.h>
#include <pwd.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PAGE 1000 /* entries of one request */

/* --- one file as a row --- */

static json_int_t us(int64_t ns)
{
	return (json_int_t)(ns / 1000);
}

/* Adds the owner and group names. The last lookup is cached, since most rows have the same ids. */
static void put_owner(json_t *row, const struct fs_attr *a)
{
	static char user[64], group[64];
	static uint32_t uid, gid;

	if (!user[0] || uid != a->uid) {
		const struct passwd *pw = getpwuid(uid = a->uid);
		if (pw)
			snprintf(user, sizeof user, "%s", pw->pw_name);
		else
			snprintf(user, sizeof user, "%u", uid);
	}
	if (!group[0] || gid != a->gid) {
		const struct group *gr = getgrgid(gid = a->gid);
		if (gr)
			snprintf(group, sizeof group, "%s", gr->gr_name);
		else
			snprintf(group, sizeof group, "%u", gid);
	}
	json_object_set_new(row, "owner", json_string(user));
	json_object_set_new(row, "group", json_string(group));
}

static json_t *file_row(const struct fs_place *p, struct slice name, const struct fs_attr *a,
			struct slice target)
{
	json_t *row = json_object();
	struct buf path;
	char mode[11];

	fs_mode_text(a->mode, mode);
	fs_row_name(row, "name", name);
	json_object_set_new(row, "type", json_string(fs_type_name(a->mode)));
	json_object_set_new(row, "mode", json_string(mode));
	json_object_set_new(row, "links", json_integer(a->nlink));
	put_owner(row, a);
	json_object_set_new(row, "size_bytes", json_integer((json_int_t)a->size));
	json_object_set_new(row, "modified_us", json_integer(us(a->mtime_ns)));
	if (S_ISLNK(a->mode))
		fs_row_name(row, "target", target);
	json_object_set_new(row, "uid", json_integer(a->uid));
	json_object_set_new(row, "gid", json_integer(a->gid));
	json_object_set_new(row, "inode", json_integer((json_int_t)a->ino));
	json_object_set_new(row, "stored_bytes", json_integer((json_int_t)a->stored));
	json_object_set_new(row, "accessed_us", json_integer(us(a->atime_ns)));
	json_object_set_new(row, "changed_us", json_integer(us(a->ctime_ns)));
	buf_init(&path, 2 * FS_PATH_MAX);
	buf_printf(&path, "%s:/%s", p->volume, p->path);
	fs_row_name(row, "path", buf_slice(&path));
	buf_done(&path);
	return row;
}

/* --- ls --- */

struct ls_listing {
	struct fs_run run;
	bool all;    /* those that begin with a dot too */
	bool rows;   /* -l, JSON or TSV */
	bool headed; /* a directory's name was printed */
	struct fs_rows table;
	struct buf names; /* NUL-terminated, for short lists */
	struct buf types; /* their modes, one uint32_t each */
	size_t widest;
};

static void take(struct ls_listing *l, const struct fs_place *p, struct slice name,
		 const struct fs_attr *a, struct slice target)
{
	struct buf *names = &l->names;
	size_t from = names->len;

	if (l->rows) {
		json_t *row = file_row(p, name, a, target);
		/* The table has no column for a link's target, so it shows "name -> target". */
		if (S_ISLNK(a->mode) && l->run.cli->output == OUTPUT_TABLE) {
			struct buf both;
			buf_init(&both, 2 * FS_PATH_MAX);
			buf_append(&both, name.p, name.n);
			buf_printf(&both, " -> %.*s", (int)target.n, (const char *)target.p);
			fs_row_name(row, "name", buf_slice(&both));
			buf_done(&both);
		}
		fs_rows_add(&l->table, row);
		return;
	}
	if (isatty(STDOUT_FILENO))
		file_name_put(names, name, FILE_NAME_AS_NEEDED);
	else
		buf_append(names, name.p, name.n);
	buf_append(names, "", 1);
	buf_append(&l->types, &a->mode, sizeof a->mode);
	size_t width = display_width(slice_of(names->data + from, names->len - from - 1));
	l->widest = width > l->widest ? width : l->widest;
}

static void print_name(const struct ls_listing *l, const char *name, uint32_t mode)
{
	enum tint tint = S_ISDIR(mode) ? TINT_NODE + 2 : S_ISLNK(mode) ? TINT_NODE : TINT_PLAIN;

	printf("%s%s%s", tint_on(l->run.cli->color, tint), name, tint_off(l->run.cli->color, tint));
}

/* Down the columns, as ls does; one name a line where the output is no terminal. */
static void print_names(struct ls_listing *l)
{
	size_t n = l->types.len / sizeof(uint32_t);
	const char **names = calloc(n + 1, sizeof *names);
	const uint32_t *types = (const uint32_t *)(const void *)l->types.data;
	const char *at = (const char *)l->names.data;
	size_t columns = output_columns(stdout) / (l->widest + 2);

	if (!names || !buf_ok(&l->names) || !buf_ok(&l->types)) {
		fprintf(stderr,
			"drover fs ls: out of memory for so many names; -o tsv needs less\n");
		l->run.code = EXIT_FAILED;
		free(names);
		return;
	}
	for (size_t i = 0; i < n; i++, at += strlen(at) + 1)
		names[i] = at;
	columns = columns ? columns : 1;
	size_t lines = (n + columns - 1) / columns;
	for (size_t line = 0; line < lines; line++) {
		for (size_t i = line; i < n; i += lines) {
			print_name(l, names[i], types[i]);
			if (i + lines < n)
				printf("%*s",
				       (int)(l->widest + 2 - display_width(slice_str(names[i]))),
				       "");
		}
		putchar('\n');
	}
	free(names);
}

/* Asks where the links of a page lead to, all at once. */
static int read_targets(struct ls_listing *l, const struct fs_entry *entries, size_t n,
			struct slice *targets, struct buf *body, struct err *e)
{
	static struct fs_op ops[PAGE];
	static struct fs_reply replies[PAGE];
	size_t links = 0;

	for (size_t i = 0; i < n; i++) {
		targets[i] = (struct slice){0};
		if (S_ISLNK(entries[i].type))
			ops[links++] = (struct fs_op){.verb = FS_STAT, .ino = entries[i].ino};
	}
	if (!links || !l->rows)
		return 0;
	int rc = volume_ask(l->run.volume, ops, links, 0, body, replies, e);
	for (size_t i = 0, k = 0; i < n && !rc; i++) {
		if (S_ISLNK(entries[i].type))
			targets[i] = replies[k++].data;
	}
	return rc;
}

static int list_page(struct ls_listing *l, const struct fs_place *directory,
		     const struct fs_reply *page, struct buf *last, struct err *e)
{
	static struct fs_entry entries[PAGE];
	static struct slice targets[PAGE];
	struct rd rd = rd_of(page->data);
	struct buf body;
	size_t n = 0;

	while (n < PAGE && fs_entry_next(&rd, &entries[n]))
		n++;
	if (rd.bad || (n == 0 && page->more))
		return err_set(e, ERR_PROTOCOL, "cannot decode the directory listing");
	buf_init(&body, SQL_ANSWER_BYTES_MAX);
	int rc = read_targets(l, entries, n, targets, &body, e);
	for (size_t i = 0; i < n && !rc; i++) {
		struct fs_place at = *directory;
		if ((entries[i].name.p[0] != '.' || l->all) &&
		    !place_enter(&at, entries[i].name, e))
			take(l, &at, entries[i].name, &entries[i].attr, targets[i]);
	}
	buf_done(&body);
	buf_clear(last);
	if (n)
		buf_append(last, entries[n - 1].name.p, entries[n - 1].name.n);
	return rc;
}

static int list_dir(struct ls_listing *l, const struct fs_place *directory, uint64_t ino,
		    struct err *e)
{
	struct fs_reply page = {.more = true};
	struct buf last;
	int rc = 0;

	buf_init(&last, FS_NAME_MAX + 1);
	while (!rc && page.more && !cli_interrupted()) {
		const struct fs_op op = {.verb = FS_LIST,
					 .ino = ino,
					 .name = buf_slice(&last),
					 .length = PAGE,
					 .flags = FS_ATTRS};
		rc = fs_run_ask(&l->run, &op, &page, e);
		if (!rc)
			rc = list_page(l, directory, &page, &last, e);
	}
	buf_done(&last);
	return rc;
}

static void begin_list(struct ls_listing *l)
{
	static const struct column columns[] = {
		{"mode", "MODE", ALIGN_LEFT},	     {"links", "LINKS", ALIGN_RIGHT},
		{"owner", "OWNER", ALIGN_LEFT},	     {"group", "GROUP", ALIGN_LEFT},
		{"size_bytes", "SIZE", ALIGN_RIGHT}, {"modified_us", "MODIFIED", ALIGN_LEFT},
		{"name", "NAME", ALIGN_LEFT},	     {"type", "", ALIGN_LEFT},
		{"target", "", ALIGN_LEFT},	     {"path", "", ALIGN_LEFT},
	};
	size_t n = sizeof columns / sizeof columns[0];

	if (l->rows)
		fs_rows_begin(&l->table, l->run.cli, columns,
			      l->run.cli->output == OUTPUT_TSV ? n : n - 3);
	buf_clear(&l->names);
	buf_clear(&l->types);
	l->widest = 0;
}

static void end_list(struct ls_listing *l, bool failed)
{
	if (l->rows)
		fs_rows_end(&l->table, failed);
	else if (l->types.len)
		print_names(l);
}

static void print_heading(struct ls_listing *l, const struct fs_place *p)
{
	struct buf name;

	buf_init(&name, 8 * FS_PATH_MAX);
	place_put(&name, p, false);
	printf("%s%s:\n", l->headed ? "\n" : "", buf_str(&name));
	buf_done(&name);
	l->headed = true;
}

/* Returns false if the command is to end. */
static bool list_one(struct ls_listing *l, const char *text, bool alone)
{
	struct fs_run *r = &l->run;
	struct fs_reply found;
	struct fs_place p;
	struct err e = {0};

	if (!fs_run_place(r, text, true, &p))
		return !r->over;
	int rc = fs_run_find(r, &p, !l->rows, &found, &e);
	bool split = !alone && r->cli->output == OUTPUT_TABLE && !rc;
	if (split && S_ISDIR(found.attr.mode))
		print_heading(l, &p);
	if (split)
		begin_list(l);
	if (!rc && S_ISDIR(found.attr.mode))
		rc = list_dir(l, &p, found.attr.ino, &e);
	else if (!rc)
		take(l, &p, slice_str(split ? text : place_name(&p)), &found.attr, found.data);
	if (split)
		end_list(l, rc != 0);
	return !rc || fs_run_failed(r, &e, "access", &p, NULL);
}

static int run_ls(struct cli *cli)
{
	struct ls_listing l = {.all = cli_flag(cli, "all"),
			       .rows = cli_flag(cli, "long") || cli->output != OUTPUT_TABLE};
	bool split = cli->argc > 1 && cli->output == OUTPUT_TABLE;

	fs_run_init(&l.run, cli);
	buf_init(&l.names, 1u << 30);
	buf_init(&l.types, 1u << 30);
	if (!split)
		begin_list(&l);
	for (int i = 0; i < cli->argc; i++) {
		if (!list_one(&l, cli->argv[i], !split))
			break;
	}
	if (!split)
		end_list(&l, l.run.code != 0);
	buf_done(&l.names);
	buf_done(&l.types);
	return fs_run_done(&l.run);
}

static const struct flag ls_flags[] = {
	{"long", 'l', FLAG_BOOL, NULL, NULL, "show mode, owner, size and time"},
	{"all", 'a', FLAG_BOOL, NULL, NULL, "include names that begin with a dot"},
	{0},
};

const struct command command_fs_ls = {
	.name = "fs ls",
	.arguments = "NAME:/PATH...",
	.arguments_min = 1,
	.arguments_max = -1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT | COMMAND_READS,
	.help = "list directories",
	.flags = ls_flags,
	.run = run_ls,
};

/* --- stat --- */

static const struct column stat_columns[] = {
	{"path", "Path", ALIGN_LEFT},
	{"type", "Type", ALIGN_LEFT},
	{"target", "Leads to", ALIGN_LEFT},
	{"size_bytes", "Size", ALIGN_RIGHT},
	{"stored_bytes", "Stored", ALIGN_RIGHT},
	{"mode", "Mode", ALIGN_LEFT},
	{"owner", "Owner", ALIGN_LEFT},
	{"group", "Group", ALIGN_LEFT},
	{"links", "Links", ALIGN_RIGHT},
	{"inode", "Inode", ALIGN_RIGHT},
	{"modified_us", "Modified", ALIGN_LEFT},
	{"changed_us", "Changed", ALIGN_LEFT},
	{"accessed_us", "Accessed", ALIGN_LEFT},
};
#define STAT_COLUMNS (sizeof stat_columns / sizeof stat_columns[0])

/* A line for each value. */
static void print_lines(const json_t *row)
{
	struct buf text;

	buf_init(&text, 1u << 20);
	for (size_t i = 0; i < STAT_COLUMNS; i++) {
		if (!json_object_get(row, stat_columns[i].key))
			continue;
		buf_clear(&text);
		fs_row_put(&text, row, stat_columns[i].key, false);
		int64_t size = json_field_int(row, stat_columns[i].key);
		if (strcmp(stat_columns[i].key, "size_bytes") == 0 && size >= 1024)
			buf_printf(&text, " (%lld bytes)", (long long)size);
		printf("%-9s ", stat_columns[i].title);
		display_put(stdout, buf_slice(&text), SIZE_MAX);
		putchar('\n');
	}
	buf_done(&text);
}

static int run_stat(struct cli *cli)
{
	struct fs_reply found;
	struct fs_rows rows;
	struct fs_run r;
	struct fs_place p;
	struct err e = {0};

	fs_run_init(&r, cli);
	fs_rows_begin(&rows, cli, stat_columns, STAT_COLUMNS);
	for (int i = 0; i < cli->argc && !r.over; i++) {
		if (!fs_run_place(&r, cli->argv[i], false, &p))
			continue;
		if (fs_run_find(&r, &p, false, &found, &e)) {
			fs_run_failed(&r, &e, "access", &p, NULL);
			continue;
		}
		json_t *row = file_row(&p, slice_str(place_name(&p)), &found.attr, found.data);
		if (cli->output != OUTPUT_TABLE) {
			fs_rows_add(&rows, row);
			continue;
		}
		printf("%s", rows.n++ ? "\n" : "");
		print_lines(row);
		json_decref(row);
	}
	if (cli->output == OUTPUT_TABLE)
		table_free(rows.table);
	else
		fs_rows_end(&rows, r.code != 0);
	return fs_run_done(&r);
}

const struct command command_fs_stat = {
	.name = "fs stat",
	.arguments = "NAME:/PATH...",
	.arguments_min = 1,
	.arguments_max = -1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT | COMMAND_READS,
	.help = "show the attributes of files and directories",
	.run = run_stat,
};
