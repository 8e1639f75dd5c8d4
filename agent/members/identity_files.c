#include "agent/members/identity_files.h"

#include "agent/store/snapshot/manifest.h"
#include "common/disk.h"
#include "common/file.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define PART_FILE "." IDENTITY_FILE
#define PATH_ROOM (CONF_PATH_MAX + 320)
#define LINE_ROOM (CONF_ID_MAX + 128)
#define WHOSE_ROOM (CONF_ID_MAX + 64)

/* --- one file --- */

static bool parse(const char *line, struct identity_label *l)
{
	struct incarnation *i = &l->incarnation;
	int at = 0, founder = 0;

	if (sscanf(line, "%" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNx64 " %d %" SCNu32 " %n",
		   &i->id, &i->origin, &i->generation, &l->token, &founder, &l->node, &at) != 6)
		return false;
	size_t n = strcspn(line + at, "\n");
	if (n == 0 || n >= sizeof l->cluster || line[(size_t)at + n] != '\n')
		return false;
	memcpy(l->cluster, line + at, n);
	l->founder = founder != 0;
	return l->token != 0 && (incarnation_is_valid(i) || !(i->id | i->origin | i->generation));
}

/* ERR_NOT_FOUND, ERR_IO, ERR_CORRUPT */
static int read_label(const char *dir, const char *name, struct identity_label *ret_label,
		      struct err *e)
{
	struct identity_label l = {0};
	char path[PATH_ROOM + 32], line[LINE_ROOM];

	snprintf(path, sizeof path, "%s/%s", dir, name);
	FILE *f = fopen(path, "re");
	if (!f && (errno == ENOENT || errno == ENOTDIR))
		return ERR_NOT_FOUND;
	if (!f)
		return err_sys(e, ERR_IO, errno, "cannot read %s", path);
	bool valid = fgets(line, sizeof line, f) && parse(line, &l);
	fclose(f);
	if (!valid)
		return err_set(e, ERR_CORRUPT,
			       "%s is damaged; if the data directory belongs to this node, remove "
			       "the file and start again",
			       path);
	*ret_label = l;
	return 0;
}

static bool is_equal(const struct identity_label *a, const struct identity_label *b)
{
	return a->incarnation.id == b->incarnation.id && a->token == b->token &&
	       a->founder == b->founder && a->node == b->node &&
	       strcmp(a->cluster, b->cluster) == 0;
}

/* Without `durable`, a crash may leave an unreadable file. */
static int write_label(const char *dir, const char *name, const struct identity_label *l,
		       bool durable, struct err *e)
{
	const struct incarnation *i = &l->incarnation;
	char line[LINE_ROOM];
	struct identity_label old;

	if (read_label(dir, name, &old, NULL) == 0 && is_equal(&old, l))
		return 0;
	snprintf(line, sizeof line,
		 "%" PRIu64 " %" PRIu64 " %" PRIu64 " %016" PRIx64 " %d %" PRIu32 " %s\n", i->id,
		 i->origin, i->generation, l->token, l->founder, l->node, l->cluster);
	return disk_replace(disk_real(), dir, name, ".new", slice_str(line), durable, e);
}

/* --- the parts of a data directory --- */

typedef int visit_entry(const void *ctx, const char *path, const char *name, struct err *e);

/* Visits the entries that are not hidden until visit() returns other than 0. A directory that
 * cannot be read has none; the code that uses it reports that. */
static int each_entry(const char *dir, visit_entry *visit, const void *ctx, struct err *e)
{
	char path[PATH_ROOM];
	DIR *d = opendir(dir);
	int rc = 0;

	if (!d)
		return 0;
	for (const struct dirent *at; rc == 0 && (at = readdir(d));) {
		if (at->d_name[0] != '.' &&
		    snprintf(path, sizeof path, "%s/%s", dir, at->d_name) < (int)sizeof path)
			rc = visit(ctx, path, at->d_name, e);
	}
	closedir(d);
	return rc;
}

static bool holds_history(const char *name)
{
	return strcmp(name, "log") == 0 || strncmp(name, "group-", 6) == 0;
}

static bool is_part(const char *name)
{
	return holds_history(name) || strcmp(name, "chunks") == 0;
}

static int find_any(const void *ctx, const char *path, const char *name, struct err *e)
{
	(void)ctx, (void)path, (void)name, (void)e;
	return 1;
}

static int find_history(const void *ctx, const char *path, const char *name, struct err *e)
{
	return holds_history(name) ? each_entry(path, find_any, ctx, e) : 0;
}

static int label_part(const void *ctx, const char *path, const char *name, struct err *e)
{
	int rc = is_part(name) ? write_label(path, PART_FILE, ctx, false, e) : 0;

	/* A snapshot has replaced this group's directory meanwhile. */
	return rc == ERR_NOT_FOUND ? 0 : rc;
}

int identity_files_write(const struct agent_conf *conf, const struct identity_label *label,
			 struct err *e)
{
	int rc = 0;

	if (!label->incarnation.id)
		rc = write_label(conf->dir, IDENTITY_EXPECTED_FILE, label, true, e);
	if (rc == 0)
		rc = write_label(conf->data, IDENTITY_FILE, label, true, e);
	if (rc == 0)
		rc = each_entry(conf->data, label_part, label, e);
	return rc ? rc : write_label(conf->dir, IDENTITY_EXPECTED_FILE, label, true, e);
}

/* --- checking --- */

/* `own` has the token 0 if nothing is known about this node but its agent.ini. */
static bool is_foreign(const struct identity_label *l, const struct identity_label *own)
{
	if (l->incarnation.id && own->incarnation.id)
		return incarnation_is_foreign(&l->incarnation, &own->incarnation);
	return own->token ? l->token != own->token : strcmp(l->cluster, own->cluster) != 0;
}

static const char *describe(const struct identity_label *l, char ret_text[WHOSE_ROOM])
{
	if (l->incarnation.id)
		snprintf(ret_text, WHOSE_ROOM, "cluster %s, incarnation %" PRIu64, l->cluster,
			 l->incarnation.id);
	else
		snprintf(ret_text, WHOSE_ROOM, "cluster %s, incarnation not known", l->cluster);
	return ret_text;
}

static int refuse(const char *path, const char *whose, const struct identity_label *l,
		  const struct identity_label *own, struct err *e)
{
	char found[WHOSE_ROOM], expected[WHOSE_ROOM];

	return err_set(e, ERR_REFUSED,
		       "%s belongs to %s (node %u of %s), not to this node (%u of %s). Nothing was "
		       "changed. Restore this node's own data, or move the whole data directory "
		       "away to let the node copy from the others; see droverd(8), Incarnations",
		       path, whose, l->node, describe(l, found), own->node,
		       describe(own, expected));
}

static int check_root(const struct agent_conf *conf, const struct identity_label *l,
		      const struct identity_label *own, struct err *e)
{
	const char *whose = NULL;

	if (is_foreign(l, own))
		whose = "another cluster";
	else if (l->incarnation.id && l->incarnation.generation < own->incarnation.generation)
		whose = "the cluster as it was before droverd recover";
	else if (l->node != own->node)
		whose = "another node"; /* it lacks this node's votes and acknowledged entries */
	return whose ? refuse(conf->data, whose, l, own, e) : 0;
}

static int check_snapshot(const void *ctx, const char *path, const char *name, struct err *e)
{
	const struct identity_label *own = ctx;
	struct manifest m;

	(void)name;
	if (!own->incarnation.id || manifest_load(&m, disk_real(), path, NULL) < 0)
		return 0;
	uint64_t origin = m.origin;
	manifest_done(&m);
	if (origin == 0 || origin == own->incarnation.origin)
		return 0;
	return err_set(e, ERR_REFUSED,
		       "%s is a snapshot of another cluster (incarnation %" PRIu64 ", not %" PRIu64
		       "). Nothing was changed. Move it away; to copy data "
		       "between clusters, use drover backup and drover restore",
		       path, origin, own->incarnation.origin);
}

static int check_part(const void *ctx, const char *path, const char *name, struct err *e)
{
	const struct identity_label *own = ctx;
	struct identity_label l;

	if (strcmp(name, "snapshots") == 0)
		return each_entry(path, check_snapshot, own, e);
	if (!is_part(name) || !each_entry(path, find_any, NULL, e) ||
	    read_label(path, PART_FILE, &l, NULL) < 0)
		return 0;
	/* Chunks may be moved here from another node of the cluster, which has another token. */
	bool foreign = holds_history(name)
			       ? is_foreign(&l, own)
			       : incarnation_is_foreign(&l.incarnation, &own->incarnation);
	return foreign ? refuse(path, "another cluster", &l, own, e) : 0;
}

int identity_files_check(const struct agent_conf *conf, struct identity_label *ret_label,
			 struct err *e)
{
	struct identity_label own = {.node = conf->id}, expected = {0}, found = {0};

	snprintf(own.cluster, sizeof own.cluster, "%s", conf->cluster_id);
	/* The file may be left from another node that used this directory. */
	if (read_label(conf->dir, IDENTITY_EXPECTED_FILE, &expected, NULL) == 0 &&
	    expected.node == own.node && strcmp(expected.cluster, own.cluster) == 0)
		own = expected;
	/* A node without data belongs to whichever incarnation it copies from, or founds. */
	bool empty = each_entry(conf->data, find_history, NULL, e) == 0;
	own.founder = empty && file_exists_in(conf->data, "founding");
	if (own.founder || (empty && file_exists_in(conf->data, "joining"))) {
		/* An earlier start may have announced its token already. */
		if (read_label(conf->data, IDENTITY_FILE, &found, NULL) < 0 || !found.founder ||
		    found.token != own.token)
			own.token = 0;
		own.incarnation = (struct incarnation){0};
		*ret_label = own;
		return 0;
	}
	int rc = empty ? ERR_NOT_FOUND : read_label(conf->data, IDENTITY_FILE, &found, e);
	if (rc == 0 && !is_equal(&found, &expected))
		rc = check_root(conf, &found, &own, e);
	if (rc == 0) {
		own.incarnation = found.incarnation;
		own.token = found.token;
		own.founder = found.founder;
	} else if (rc != ERR_NOT_FOUND) {
		return rc;
	}
	rc = each_entry(conf->data, check_part, &own, e);
	if (rc < 0)
		return rc;
	own.incarnation = found.incarnation;
	*ret_label = own;
	return 0;
}
