#include "console/fs/commands/fs_run.h"

#include "common/json.h"
#include "common/proto/user_shard.h"
#include "console/cluster/members.h"
#include "console/cluster/reach.h"
#include "console/data/feed/namespaces.h"
#include "console/cli/cli.h"

#include <errno.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#define LEAVE_MS 2000

void fs_run_init(struct fs_run *r, struct cli *cli)
{
	*r = (struct fs_run){.cli = cli};
	buf_init(&r->body, SQL_ANSWER_BYTES_MAX);
}

void fs_run_learn_nodes(struct fs_run *r)
{
	json_t *list;

	/* Errors are ignored: the command's next request fails too, and reports the reason. */
	if (!cli_connect(r->cli) && !reach_check(r->cli, 0, NULL) &&
	    !members_list(r->cli, &list, NULL))
		json_decref(list);
}

const struct conf_node *fs_run_node(const struct fs_run *r, uint32_t id)
{
	const struct cluster_conf *conf = r->cli->conf;

	for (uint32_t i = 0; i < conf->nodes_n; i++) {
		if (conf->nodes[i].id == id)
			return conf->nodes[i].removed ? NULL : &conf->nodes[i];
	}
	return NULL;
}

void fs_run_leave(struct fs_run *r)
{
	content_free(r->content);
	if (r->volume)
		volume_close(r->volume, LEAVE_MS);
	r->content = NULL;
	r->volume = NULL;
}

int fs_run_done(struct fs_run *r)
{
	fs_run_leave(r);
	buf_done(&r->body);
	return cli_interrupted() ? EXIT_INTERRUPTED : r->code;
}

int fs_run_use(struct fs_run *r, const char *volume, struct err *e)
{
	if (r->volume && strcasecmp(volume_name(r->volume), volume) == 0)
		return 0;
	fs_run_leave(r);
	if (cli_connect(r->cli)) {
		*e = r->cli->err;
		return e->code;
	}
	int rc = reach_check(r->cli, 0, e);
	struct volume_options o = {.client = r->cli->client, .name = volume};
	if (!rc)
		rc = volume_open(&r->volume, &o, e);
	if (rc == ERR_NOT_FOUND)
		return err_set(e, rc, "file system '%s' does not exist; see 'drover fs list'",
			       volume);
	if (!rc)
		rc = content_new(&r->content, r->volume, e);
	return rc;
}

static int each_there_is(struct fs_run *r, int (*each)(void *ctx, const char *name, struct err *e),
			 void *ctx, struct err *e)
{
	struct cli *cli = r->cli;
	json_t *all = NULL;
	int rc = cli_connect(cli) ? err_set(e, cli->err.code, "%s", cli->err.text) : 0;

	if (!rc)
		rc = reach_check(cli, 0, e);
	if (!rc)
		rc = namespaces_ask(cli->client, cli->conf, &all, e);
	for (size_t i = 0; !rc && i < json_array_size(all) && !cli_interrupted(); i++) {
		const char *name = json_field_text(json_array_get(all, i), "name");
		rc = user_shard_number(name) ? ERR_NOT_FOUND : fs_run_use(r, name, e);
		if (rc == ERR_REFUSED) { /* it is being restored */
			err_wrap(e, "%s", name);
			r->code = cli_fail(cli, e);
			rc = 0;
			continue;
		}
		/* Most namespaces hold other things. */
		rc = rc == ERR_NOT_FOUND ? 0 : rc ? rc : each(ctx, name, e);
	}
	json_decref(all);
	return rc;
}

int fs_run_each(struct fs_run *r, int (*each)(void *ctx, const char *name, struct err *e),
		void *ctx, struct err *e)
{
	char name[SQL_NAMESPACE_MAX];
	int rc = 0;

	if (r->cli->argc == 0)
		return each_there_is(r, each, ctx, e);
	for (int i = 0; i < r->cli->argc && !rc && !cli_interrupted(); i++) {
		rc = place_volume(r->cli->argv[i], name, e);
		if (!rc)
			rc = fs_run_use(r, name, e);
		if (!rc)
			rc = each(ctx, name, e);
	}
	return rc;
}

int fs_run_errno(struct err *e, int number, const char *hint)
{
	err_set(e, number == ENOENT ? ERR_NOT_FOUND : ERR_IO, "%s%s", strerror(number), hint);
	e->sys_errno = number;
	return e->code;
}

int fs_run_ask(struct fs_run *r, const struct fs_op *op, struct fs_reply *ret_reply, struct err *e)
{
	buf_clear(&r->body);
	int rc = volume_ask(r->volume, op, 1, VOLUME_NEWEST, &r->body, ret_reply, e);

	if (rc || !ret_reply->error)
		return rc;
	return fs_run_errno(e, ret_reply->error, "");
}

int fs_run_find(struct fs_run *r, const struct fs_place *p, bool follow, struct fs_reply *ret_reply,
		struct err *e)
{
	struct fs_op op = {
		.verb = FS_WALK,
		.ino = FS_ROOT,
		.name = slice_str(p->path),
		.flags = follow || p->directory ? 0 : FS_NOFOLLOW,
	};
	int rc = fs_run_use(r, p->volume, e);

	if (!rc)
		rc = fs_run_ask(r, &op, ret_reply, e);
	if (rc || !p->directory || S_ISDIR(ret_reply->attr.mode))
		return rc;
	return fs_run_errno(e, ENOTDIR, "");
}

int fs_run_above(struct fs_run *r, const struct fs_place *p, uint64_t *ret_ino, struct err *e)
{
	struct fs_place above = *p;
	struct fs_reply reply;

	above.path[place_above(p).n] = 0;
	above.directory = true;
	int rc = fs_run_find(r, &above, true, &reply, e);
	if (!rc)
		*ret_ino = reply.attr.ino;
	return rc;
}

bool fs_run_failed(struct fs_run *r, const struct err *e, const char *what,
		   const struct fs_place *p, const struct fs_place *to)
{
	struct buf names;

	if (!e->sys_errno || cli_interrupted()) {
		r->code = cli_fail(r->cli, e);
		r->over = true;
		return false;
	}
	buf_init(&names, 16 * FS_PATH_MAX);
	place_put(&names, p, true);
	if (to) {
		buf_printf(&names, " to ");
		place_put(&names, to, true);
	}
	fprintf(stderr, "drover %s: cannot %s %s: %s\n", r->cli->command->name, what,
		buf_str(&names), e->text);
	buf_done(&names);
	r->code = EXIT_FAILED;
	return true;
}

bool fs_run_place(struct fs_run *r, const char *text, bool directory, struct fs_place *ret_place)
{
	struct err e = {0};
	struct fs_place root = {0};
	int rc = 0;

	if (directory && place_volume(text, root.volume, NULL) == 0)
		*ret_place = root;
	else
		rc = place_parse(text, ret_place, &e);

	if (!rc)
		rc = fs_run_use(r, ret_place->volume, &e);
	if (!rc)
		return true;
	r->code = cli_fail(r->cli, &e);
	r->over = rc != ERR_NOT_FOUND && rc != ERR_INVALID;
	return false;
}

void fs_mode_text(uint32_t mode, char ret_text[11])
{
	static const struct {
		uint32_t type;
		char letter;
	} types[] = {{S_IFREG, '-'},  {S_IFDIR, 'd'}, {S_IFLNK, 'l'}, {S_IFIFO, 'p'},
		     {S_IFSOCK, 's'}, {S_IFCHR, 'c'}, {S_IFBLK, 'b'}};
	static const struct {
		uint32_t bit;
		int at;
		const char *letters; /* without and with x */
	} specials[] = {{S_ISUID, 3, "Ss"}, {S_ISGID, 6, "Ss"}, {S_ISVTX, 9, "Tt"}};

	memcpy(ret_text, "?rwxrwxrwx", 11);
	for (size_t i = 0; i < sizeof types / sizeof types[0]; i++) {
		if ((mode & S_IFMT) == types[i].type)
			ret_text[0] = types[i].letter;
	}
	for (int i = 0; i < 9; i++) {
		if (!(mode & (0400u >> i)))
			ret_text[1 + i] = '-';
	}
	for (size_t i = 0; i < 3; i++) {
		if (mode & specials[i].bit)
			ret_text[specials[i].at] =
				specials[i].letters[ret_text[specials[i].at] == 'x'];
	}
}

const char *fs_type_name(uint32_t mode)
{
	switch (mode & S_IFMT) {
	case S_IFREG:
		return "file";
	case S_IFDIR:
		return "folder";
	case S_IFLNK:
		return "link";
	case S_IFIFO:
		return "fifo";
	case S_IFSOCK:
		return "socket";
	default:
		return "device";
	}
}

int fs_run_info(struct fs_run *r, uint32_t flags, struct fs_info *ret_info, struct err *e)
{
	const struct fs_op op = {.verb = FS_INFO, .flags = flags};
	struct fs_reply reply;
	int rc = fs_run_ask(r, &op, &reply, e);

	if (!rc && !fs_info_get(reply.data, ret_info))
		rc = err_set(e, ERR_PROTOCOL, "cannot decode the response for %s",
			     volume_name(r->volume));
	return rc;
}

int fs_run_list(struct cli *cli, const struct column *columns, size_t columns_n,
		int (*each)(void *listing, const char *name, struct err *e))
{
	struct fs_listing l;
	struct err e = {0};

	fs_run_init(&l.run, cli);
	fs_rows_begin(&l.rows, cli, columns, columns_n);
	int rc = fs_run_each(&l.run, each, &l, &e);
	fs_rows_end(&l.rows, rc != 0);
	if (rc)
		l.run.code = cli_fail(cli, &e);
	else if (!l.rows.n && cli->output == OUTPUT_TABLE)
		fprintf(stderr, "No file system exists yet; 'drover fs create NAME' creates one\n");
	return fs_run_done(&l.run);
}

int fs_run_one(struct cli *cli, int (*run)(struct fs_run *r, const char *name, struct err *e))
{
	char name[SQL_NAMESPACE_MAX];
	struct err e = {0};
	struct fs_run r;
	int rc = place_volume(cli->argv[0], name, &e);

	fs_run_init(&r, cli);
	if (rc || run(&r, name, &e))
		r.code = cli_fail(cli, &e);
	return fs_run_done(&r);
}
