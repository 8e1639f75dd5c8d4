#include "console/data/restore/restore_plan.h"

#include "common/array.h"
#include "common/proto/user_shard.h"
#include "console/cli/cli.h"
#include "console/cli/event.h"
#include "console/cluster/cluster.h"
#include "console/data/backup/integrity.h"
#include "console/data/backup/meta.h"
#include "console/data/backup/newer.h"
#include "console/data/restore/restore_cluster.h"
#include "console/data/restore/restore_meta.h"

#include <dirent.h>
#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define QUORUM_WAIT_MS 5000

static char *join(const char *dir, const char *name)
{
	size_t n = strlen(dir);
	char *path;

	return asprintf(&path, "%s%s%s", dir, !name[0] || (n && dir[n - 1] == '/') ? "" : "/",
			name) < 0
		       ? NULL
		       : path;
}

/* The files of a download exist only in the scratch directory. */
static char *shown_name(const struct restore_plan *p, const char *file)
{
	char *name;

	if (!p->scratch)
		return join(p->shown_as, file);
	int n = (int)(strlen(file) - strlen(".db"));
	return asprintf(&name, "namespace %.*s in %s", n, file, p->shown_as) < 0 ? NULL : name;
}

/* `file` is in the directory, or empty if p->path is the file. */
static int add_item(struct restore_plan *p, const char *file, struct err *e)
{
	if (!ARRAY_GROW(p->items, p->items_n))
		return err_set(e, ERR_NOMEM, "out of memory");
	struct restore_item *r = &p->items[p->items_n++];
	*r = (struct restore_item){
		.cli = p->cli,
		.path = join(p->path, file),
		.shown = shown_name(p, file),
		.repository = p->scratch ? p->shown_as : NULL,
		.dir = p->dir,
		.namespace = cli_text(p->cli, cli_given(p->cli, "into") ? "into" : "namespace"),
		.until = p->until,
	};
	return r->path && r->shown ? 0 : err_set(e, ERR_NOMEM, "out of memory");
}

static int open_meta(struct restore_plan *p, struct err *e)
{
	char path[PATH_MAX];

	snprintf(path, sizeof path, "%s/" META_FILE, p->path);
	int rc = db_open_read(path, &p->meta, e);
	if (!rc)
		rc = integrity_check(p->meta, "integrity_check", META_FILE " is damaged", e);
	if (rc != ERR_NOT_FOUND)
		return rc;
	snprintf(path, sizeof path, "%s/" CONTENTS_DIR, p->path);
	if (access(path, F_OK) != 0)
		return 0;
	return err_set(e, ERR_NOT_FOUND,
		       "%s is incomplete: it has no " META_FILE
		       "; use another backup, or restore single namespaces with --only",
		       p->shown_as);
}

static int add_listed(struct restore_plan *p, struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	int rc = db_prepare(p->meta, "SELECT name || '.db' FROM namespaces ORDER BY 1", &stmt, e);

	while (!rc && (rc = db_step(stmt, e)) == 1) {
		const char *file = (const char *)sqlite3_column_text(stmt, 0);
		rc = file && !strchr(file, '/') ? add_item(p, file, e)
						: err_set(e, ERR_CORRUPT, META_FILE " is damaged");
	}
	sqlite3_finalize(stmt);
	return rc;
}

static int is_database(const struct dirent *d)
{
	size_t n = strlen(d->d_name);

	return n > 3 && strcmp(d->d_name + n - 3, ".db") == 0;
}

/* Not by the locale, so that user shards follow their namespace. */
static int compare_files(const struct dirent **a, const struct dirent **b)
{
	return strcmp((*a)->d_name, (*b)->d_name);
}

static bool is_file_of(const char *file, const char *namespace)
{
	size_t n = strlen(namespace);

	return strncasecmp(file, namespace, n) == 0 && strcmp(file + n, ".db") == 0;
}

static const char *file_name(const struct restore_item *r)
{
	return strrchr(r->path, '/') + 1;
}

static void warn_if_unlisted(const struct restore_plan *p, const char *file)
{
	for (size_t i = 0; i < p->items_n; i++) {
		if (strcmp(file_name(&p->items[i]), file) == 0)
			return;
	}
	fprintf(stderr,
		"drover restore: skipping %s, which is not part of the latest backup in %s\n", file,
		p->shown_as);
}

static int list_directory(struct restore_plan *p, struct err *e)
{
	const char *only = cli_text(p->cli, cli_given(p->cli, "only") ? "only" : "into");
	struct dirent **names = NULL;

	p->whole = !only;
	if (!only && cli_given(p->cli, "namespace"))
		return err_set(e, ERR_INVALID,
			       "'%s' holds several namespaces; omit -d, or choose one with --only",
			       p->shown_as);
	int n = scandir(p->path, &names, is_database, compare_files);
	if (n < 0)
		return err_sys(e, ERR_IO, errno, "%s", p->shown_as);
	int rc = only ? 0 : open_meta(p, e);
	if (!rc && p->meta)
		rc = add_listed(p, e);
	for (int i = 0; i < n; i++) {
		if (!rc && p->meta)
			warn_if_unlisted(p, names[i]->d_name);
		else if (!rc && (!only || is_file_of(names[i]->d_name, only) ||
				 user_shard_within(slice_str(names[i]->d_name), only)))
			rc = add_item(p, names[i]->d_name, e);
		free(names[i]);
	}
	free(names);
	if (!rc && p->items_n == 0)
		rc = err_set(e, ERR_NOT_FOUND, "there is no %s.db in %s", only ? only : "NAME",
			     p->shown_as);
	return rc;
}

static int list_items(struct restore_plan *p, struct err *e)
{
	char copy[PATH_MAX];
	struct stat st;

	if (stat(p->path, &st) != 0)
		return err_sys(e, errno == ENOENT ? ERR_NOT_FOUND : ERR_IO, errno, "%s",
			       p->shown_as);
	snprintf(copy, sizeof copy, "%s", p->path);
	p->dir = strdup(S_ISDIR(st.st_mode) ? copy : dirname(copy));
	if (!p->dir)
		return err_set(e, ERR_NOMEM, "out of memory");
	if (S_ISDIR(st.st_mode))
		return list_directory(p, e);
	if (cli_given(p->cli, "only"))
		return err_set(e, ERR_INVALID, "--only requires a directory, but %s is a file",
			       p->shown_as);
	return add_item(p, "", e);
}

/* Finds files that were emptied, exchanged or duplicated. */
static int check_identity(const struct restore_plan *p, const struct restore_item *r, struct err *e)
{
	if ((p->meta || cli_given(p->cli, "only")) &&
	    !(r->stamped && is_file_of(file_name(r), r->stamp.namespace)))
		return err_set(e, ERR_CORRUPT, "%s is damaged, or not a backup of that namespace",
			       r->shown);
	for (const struct restore_item *other = p->items; other < r; other++) {
		if (strcasecmp(other->namespace, r->namespace) == 0)
			return err_set(e, ERR_REFUSED,
				       "both %s and %s would be restored to namespace %s; name one "
				       "of the files",
				       other->shown, r->shown, r->namespace);
	}
	return 0;
}

/* Links the user shards to their namespace, all of whose files must be there. Only --into takes a
 * single shard. */
static int link_user_shards(struct restore_plan *p, struct restore_item *r, struct err *e)
{
	unsigned needs = r->stamp.options.of[OPTION_USER_SHARDS], has = 0;
	bool copies_rows = cli_given(p->cli, "into"),
	     is_shard = user_shard_number(r->stamp.namespace);

	if (!needs || r->parent || (is_shard && copies_rows))
		return 0;
	for (struct restore_item *s = r + 1; !is_shard && s < p->items + p->items_n; s++) {
		if (user_shard_within(slice_str(s->stamp.namespace), r->stamp.namespace) &&
		    s->stamp.namespace_id > r->stamp.namespace_id &&
		    s->stamp.options.of[OPTION_USER_SHARDS] == needs) {
			s->parent = r;
			has++;
		}
	}
	if (has != needs)
		return err_set(e, ERR_REFUSED,
			       "%s is one of %u files of a namespace with user shards, which are "
			       "restored together; name their directory, with --only %.*s",
			       r->shown, needs + 1, (int)strcspn(r->stamp.namespace, "~"),
			       r->stamp.namespace);
	if (!copies_rows && needs > p->cli->conf->shards)
		return err_set(e, ERR_REFUSED,
			       "namespace %s has %u user shards, but this cluster has only %u data "
			       "groups; restore into one made with 'drover init --shards %u'",
			       r->stamp.namespace, needs, p->cli->conf->shards, needs);
	return 0;
}

static int check_newer(const struct restore_plan *p, const struct stamp *oldest, uint64_t last_id,
		       struct err *e)
{
	const struct forward_options o = {.stamp = oldest,
					  .until = p->until,
					  .changes = p->feed,
					  .changes_name = p->changes,
					  .cli = p->cli};
	struct buf names;
	bool sure = true;

	buf_init(&names, 1u << 20);
	int rc = newer_find(&o, last_id, &names, &sure, e);
	if (!sure)
		fprintf(stderr,
			"drover restore: warning: the feed lacks group 0, so a namespace created "
			"after the backup is noticed only if the feed has its rows\n");
	if (names.len)
		fprintf(stderr, "drover restore: namespaces created after the backup: %s\n",
			buf_str(&names));
	if (names.len && !cli_flag(p->cli, "allow-missing"))
		rc = err_set(e, ERR_REFUSED,
			     "%s cannot restore these namespaces; use a newer backup, or "
			     "--allow-missing to continue without them",
			     p->shown_as);
	buf_done(&names);
	return rc;
}

/* Checks that --until and --changes have brought all files to the requested point. */
static int check_changes(const struct restore_plan *p, struct err *e)
{
	const struct stamp *oldest = &p->items[0].stamp;
	uint64_t last_id = 0;

	for (size_t i = 0; i < p->items_n; i++) {
		const struct stamp *s = &p->items[i].stamp;
		if (p->until.seq && s->group != oldest->group)
			return err_set(e, ERR_INVALID,
				       "a seq is a position in one group, but %s has several; give "
				       "--until a time%s",
				       p->shown_as, p->whole ? ", or use --only" : "");
		if (p->feed && !p->items[i].forward.state.started)
			return err_set(e, ERR_REFUSED,
				       "the feed does not cover namespace %s; add the feed of "
				       "group %u, or use --only",
				       s->namespace, s->group);
		if (strcmp(s->made_at, oldest->made_at) < 0)
			oldest = s;
		if (s->namespace_id > last_id)
			last_id = s->namespace_id;
	}
	return p->whole ? check_newer(p, oldest, last_id, e) : 0;
}

int restore_plan_check(struct restore_plan *p, struct err *e)
{
	int rc = list_items(p, e);

	if (!rc && !p->meta && (cli_flag(p->cli, "users") || cli_flag(p->cli, "settings")))
		rc = err_set(e, ERR_INVALID,
			     "--users and --settings require the restore of a whole directory that "
			     "has " META_FILE);
	if (!rc && p->meta)
		rc = restore_meta_check(p->meta, e);
	if (!rc && p->until.tx && p->items_n > 1)
		rc = err_set(e, ERR_INVALID,
			     "a transaction belongs to one namespace or user shard, but %s has "
			     "several; give its time instead, or name one file",
			     p->shown_as);
	if (!rc && p->changes)
		rc = forward_open_feed(p->changes,
				       p->whole || p->items_n > 1 || cli_given(p->cli, "table"),
				       &p->feed, e);
	for (size_t i = 0; i < p->items_n && !rc; i++) {
		p->items[i].changes = p->feed;
		rc = restore_item_check(&p->items[i], e);
		if (!rc)
			rc = check_identity(p, &p->items[i], e);
	}
	for (size_t i = 0; i < p->items_n && !rc; i++)
		rc = link_user_shards(p, &p->items[i], e);
	if (!rc && (p->whole || p->items_n > 1) && (p->feed || until_given(&p->until)))
		rc = check_changes(p, e);
	return rc;
}

static int each_item(struct restore_plan *p, int (*step)(struct restore_item *r))
{
	int code = EXIT_DONE;

	for (size_t i = 0; i < p->items_n && code == EXIT_DONE; i++)
		code = step(&p->items[i]);
	return code;
}

int restore_plan_apply(struct restore_plan *p)
{
	struct cli *cli = p->cli;
	bool copies_rows = cli_given(cli, "into");
	struct err e = {0};

	if (cli_connect(cli))
		return cli_fail(cli, &cli->err);
	if (!cli->dry_run && cluster_await_quorum(cli, QUORUM_WAIT_MS, &e))
		return cli_fail(cli, &e);
	int code = each_item(p, copies_rows ? restore_item_copy_rows : restore_item_confirm);
	if (code == EXIT_DONE && !copies_rows && !cli->dry_run) {
		if (cli->output == OUTPUT_TSV)
			printf("namespace\tfile\ttables\trows\tseq\n");
		code = each_item(p, restore_item_write);
	}
	if (code != EXIT_DONE)
		return code;
	if (p->meta && restore_meta(cli, p->meta, p->resumed, &e))
		return cli_fail(cli, &e);
	if (p->whole && !p->meta)
		fprintf(stderr,
			"drover restore: %s has no users or settings; backups include them from "
			"version 0.3.0\n",
			p->shown_as);
	if (!cli->dry_run)
		event_record(cli, "restored %s%s from %s",
			     p->whole	   ? ""
			     : copies_rows ? "rows of namespace "
					   : "namespace ",
			     p->whole ? "all namespaces" : p->items[0].namespace, p->shown_as);
	return EXIT_DONE;
}

void restore_plan_done(struct restore_plan *p)
{
	for (size_t i = 0; i < p->items_n; i++)
		restore_item_done(&p->items[i]);
	free(p->items);
	free(p->dir);
	if (p->feed)
		fclose(p->feed);
	sqlite3_close(p->meta);
}

int restore_path(struct restore_plan *p)
{
	struct err e = {0};
	int code = restore_plan_check(p, &e) ? cli_fail(p->cli, &e) : EXIT_DONE;

	if (code == EXIT_DONE)
		code = p->whole ? restore_cluster(p) : restore_plan_apply(p);
	restore_plan_done(p);
	return code;
}

int restore_directory(struct cli *cli, const char *dir, const char *shown_as)
{
	return restore_path(&(struct restore_plan){
		.cli = cli, .path = dir, .shown_as = shown_as, .scratch = true});
}
