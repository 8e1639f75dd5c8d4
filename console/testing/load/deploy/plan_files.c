#include "console/testing/load/deploy/plan_files.h"

#include "common/durable.h"
#include "common/file.h"
#include "console/cluster/control/engine.h"
#include "console/testing/load/deploy/write.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PATH_ROOM 4096
#define FILES_MAX 1200 /* with Kafka there is a file for each table */
#define PASSWORD_CHARS 24
#define MARK "# Made by 'drover load generate', which writes it anew when it is called again.\n"

struct file {
	char name[128]; /* relative to the directory */
	struct buf text;
	mode_t mode;
	bool marked; /* begins with MARK */
};

struct file_list {
	const char *dir;
	struct file *p;
	size_t n;
	char password[PASSWORD_CHARS + 1];
	bool old_password;
};

/* --- paths --- */

static void path_of(const struct file_list *f, const char *name, char ret_path[PATH_ROOM])
{
	snprintf(ret_path, PATH_ROOM, "%s/%s", f->dir, name);
}

/* Reads at most size - 1 bytes of a file. Returns false if there is none. */
static bool peek(const struct file_list *f, const char *name, char *ret_text, size_t size)
{
	char path[PATH_ROOM];

	path_of(f, name, path);
	return file_read_text(path, ret_text, size) >= 0;
}

static bool is_marked(const struct file_list *f, const char *name)
{
	char text[sizeof MARK];

	return peek(f, name, text, sizeof text) && strcmp(text, MARK) == 0;
}

static bool is_there(const struct file_list *f, const char *name)
{
	char path[PATH_ROOM];
	struct stat s;

	path_of(f, name, path);
	return lstat(path, &s) == 0;
}

/* --- texts --- */

static struct file *add(struct file_list *f, const char *name, mode_t mode, bool marked)
{
	struct file *file = &f->p[f->n++];

	snprintf(file->name, sizeof file->name, "%s", name);
	file->mode = mode;
	file->marked = marked;
	buf_init(&file->text, WRITE_BYTES_MAX);
	if (marked)
		buf_printf(&file->text, "%s", MARK);
	return file;
}

static int make_password(struct file_list *f, struct err *e)
{
	static const char letters[] =
		"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
	char path[PATH_ROOM];

	f->old_password = peek(f, "secrets/password", f->password, sizeof f->password);
	path_of(f, "secrets/password", path);
	if (f->old_password && strspn(f->password, letters) != PASSWORD_CHARS)
		return err_set(e, ERR_EXISTS, "%s was not created by 'drover load generate'", path);
	for (size_t i = 0; !f->old_password && i < PASSWORD_CHARS; i++)
		f->password[i] = letters[randombytes_uniform(sizeof letters - 1)];
	if (f->old_password)
		return 0;
	buf_printf(&add(f, "secrets/password", 0600, false)->text, "%s", f->password);
	buf_printf(&add(f, "secrets/.gitignore", 0644, false)->text, "*\n");
	return 0;
}

static int add_compose(struct file_list *f, const struct deploy_plan *p, struct err *e)
{
	const struct engine_user user =
		geteuid() ? engine_user(geteuid(), getegid()) : engine_user(PLAN_USER, PLAN_USER);
	struct buf *b = &add(f, PLAN_COMPOSE_FILE, 0644, true)->text;

	buf_printf(b, "#\n#   docker compose -f " PLAN_COMPOSE_FILE " up\n"
		      "#\n"
		      "# The containers use the files of the user who generated this; see "
		      "drover-load-containers(7).\n");
	return compose_write_plan(p, &user, b, e);
}

static int add_kubernetes(struct file_list *f, const struct deploy_plan *p, struct err *e)
{
	struct kubernetes_documents d;
	struct file *all = add(f, PLAN_KUBERNETES_FILE, 0644, true);
	char name[sizeof all->name];
	int rc = kubernetes_write_plan(p, f->password, &d, e);

	if (rc)
		return rc;
	buf_printf(&all->text,
		   "#\n#   kubectl apply%s -f " PLAN_KUBERNETES_FILE "%s\n#\n"
		   "# drover-load-containers(7)\n",
		   p->options.namespace ? "" : " -f kubernetes/00-namespace.yaml",
		   p->secret ? " -f kubernetes/secret.yaml" : "");
	for (size_t i = 0; i < d.n; i++) {
		const struct kubernetes_document *from = &d.p[i];
		snprintf(name, sizeof name, "%s%s", from->on_demand ? "" : "kubernetes/",
			 from->file);
		struct file *one = add(f, name, from->secret ? 0600 : 0644, true);
		buf_append(&one->text, from->text.data, from->text.len);
		if (from->secret || from->apart || from->on_demand)
			continue;
		buf_printf(&all->text, "---\n");
		buf_append(&all->text, from->text.data, from->text.len);
	}
	kubernetes_documents_done(&d);
	if (p->secret)
		buf_printf(&add(f, "kubernetes/.gitignore", 0644, false)->text, "/secret.yaml\n");
	return 0;
}

static void add_config(struct file_list *f, const struct plan_file *from)
{
	char name[sizeof f->p->name];

	snprintf(name, sizeof name, "config/%s", from->name);
	buf_append(&add(f, name, 0644, false)->text, from->text.p, from->text.n);
}

static int add_all(struct file_list *f, const struct deploy_plan *p, unsigned platforms,
		   struct err *e)
{
	int rc = p->secret ? make_password(f, e) : 0;

	if (rc == 0 && (platforms & PLAN_COMPOSE))
		rc = add_compose(f, p, e);
	if (rc == 0 && (platforms & PLAN_KUBERNETES))
		rc = add_kubernetes(f, p, e);
	for (size_t i = 0; i < p->files_n; i++)
		add_config(f, &p->files[i]);
	for (size_t i = 0; i < p->descriptions_n; i++)
		add_config(f, &p->descriptions[i]);
	for (size_t i = 0; rc == 0 && i < f->n; i++) {
		if (!buf_ok(&f->p[i].text))
			rc = err_set(e, ERR_LIMIT, "%s would be too large", f->p[i].name);
	}
	return rc;
}

/* --- the directory --- */

static bool same_text(const struct file_list *f, const struct file *file)
{
	size_t room = file->text.len + 2;
	char *text = malloc(room);
	bool same = text && peek(f, file->name, text, room) && strlen(text) == file->text.len &&
		    memcmp(text, file->text.data, file->text.len) == 0;

	free(text);
	return same;
}

/* Files that somebody else has made are not written over. */
static int refuse_foreign(const struct file_list *f, struct err *e)
{
	bool ours = is_marked(f, PLAN_COMPOSE_FILE) || is_marked(f, PLAN_KUBERNETES_FILE);

	for (size_t i = 0; i < f->n; i++) {
		const struct file *file = &f->p[i];
		if (!is_there(f, file->name) || (file->marked && is_marked(f, file->name)) ||
		    (!file->marked && (ours || same_text(f, file))))
			continue;
		return err_set(e, ERR_EXISTS,
			       "%s/%s already exists and was not created by 'drover load "
			       "generate'; choose another directory with --output-dir",
			       f->dir, file->name);
	}
	return 0;
}

static int make_directory(const struct file_list *f, const char *name, mode_t mode, struct err *e)
{
	char path[PATH_ROOM];

	path_of(f, name, path);
	if (mkdir(path, mode) == 0 || errno == EEXIST)
		return 0;
	return err_sys(e, ERR_IO, errno, "cannot create directory %s", path);
}

/* When run as root, gives the file to the containers' user, since they do not run as root. */
static int give(const char *path, struct err *e)
{
	if (geteuid() == 0 && lchown(path, PLAN_USER, PLAN_USER) < 0)
		return err_sys(e, ERR_IO, errno, "cannot change the owner of %s", path);
	return 0;
}

static int write_file(const struct file_list *f, const struct file *file, struct err *e)
{
	char path[PATH_ROOM];

	path_of(f, file->name, path);
	return durable_save(path, buf_slice(&file->text), file->mode, false, e);
}

/* Removes previously generated Kubernetes files: those for another source would otherwise be
 * applied together with the new ones. */
static void remove_old_documents(const struct file_list *f)
{
	char path[PATH_ROOM], name[300];

	path_of(f, "kubernetes", path);
	DIR *dir = opendir(path);
	for (struct dirent *d; dir && (d = readdir(dir));) {
		snprintf(name, sizeof name, "kubernetes/%s", d->d_name);
		path_of(f, name, path);
		if (is_marked(f, name))
			unlink(path);
	}
	if (dir)
		closedir(dir);
	path_of(f, PLAN_VERIFY_FILE, path);
	if (is_marked(f, PLAN_VERIFY_FILE))
		unlink(path);
}

/* Creates the host directories that containers write to. */
static int make_shown_dirs(const struct file_list *f, const struct deploy_plan *p, struct err *e)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < p->volumes_n; i++) {
		const char *directory = p->volumes[i].directory;
		if (!directory)
			continue;
		char path[PATH_ROOM];
		if (directory[0] == '/')
			snprintf(path, sizeof path, "%s", directory);
		else
			path_of(f, directory, path);
		if (mkdir(path, 0777) < 0 && errno != EEXIST)
			rc = err_sys(e, ERR_IO, errno, "cannot create directory %s", path);
		if (rc == 0)
			rc = give(path, e);
	}
	return rc;
}

static int make_directories(const struct file_list *f, const struct deploy_plan *p,
			    unsigned platforms, struct err *e)
{
	int rc = make_directory(f, "", 0777, e);

	if (rc == 0)
		rc = make_directory(f, "config", 0777, e);
	if (rc == 0 && p->secret)
		rc = make_directory(f, "secrets", 0700, e);
	if (rc == 0 && (platforms & PLAN_KUBERNETES))
		rc = make_directory(f, "kubernetes", 0777, e);
	if (rc == 0 && p->descriptions_n)
		rc = make_directory(f, "config/proto", 0777, e);
	return rc || !(platforms & PLAN_COMPOSE) ? rc : make_shown_dirs(f, p, e);
}

static int write_all(const struct file_list *f, const struct deploy_plan *p, unsigned platforms,
		     struct err *e)
{
	char path[PATH_ROOM];
	int rc = make_directories(f, p, platforms, e);

	if (rc == 0 && (platforms & PLAN_KUBERNETES))
		remove_old_documents(f);
	for (size_t i = 0; rc == 0 && i < f->n; i++)
		rc = write_file(f, &f->p[i], e);
	path_of(f, "secrets/password", path);
	return rc || !p->secret ? rc : give(path, e);
}

int plan_files_write(const struct deploy_plan *p, const char *dir, unsigned platforms, bool dry_run,
		     struct buf *ret_names, struct err *e)
{
	struct file_list f = {.dir = dir, .p = calloc(FILES_MAX, sizeof *f.p)};

	if (!f.p)
		return err_set(e, ERR_NOMEM, "no memory for the files");
	int rc = add_all(&f, p, platforms, e);
	if (rc == 0)
		rc = refuse_foreign(&f, e);
	if (rc == 0 && !dry_run)
		rc = write_all(&f, p, platforms, e);
	for (size_t i = 0; i < f.n; i++) {
		if (rc == 0)
			buf_printf(ret_names, "%s\n", f.p[i].name);
		if (f.p[i].mode == 0600 && f.p[i].text.data)
			explicit_bzero(f.p[i].text.data, f.p[i].text.len);
		buf_done(&f.p[i].text);
	}
	explicit_bzero(f.password, sizeof f.password);
	free(f.p);
	return rc;
}
