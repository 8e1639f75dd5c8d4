#include "console/data/backup/meta.h"

#include "common/json.h"
#include "console/cli/cli.h"
#include "console/cluster/cluster.h"
#include "console/data/backup/fetch.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#define STATUS_MS 3000
#define META_NAMESPACE 1 /* the only namespace of group 0 */
#define HEADER_BYTES 100

/* Group 0 may have no file before its first write. */
#define EMPTY                                                                             \
	"CREATE TABLE namespaces(id, name); CREATE TABLE users(name, role, key, secret, " \
	"since_us);"                                                                      \
	"CREATE TABLE grants(user, namespace, role); CREATE TABLE secrets(name, value)"

static int fetch(struct cli *cli, const char *path, struct fetched *ret_fetched, struct err *e)
{
	struct cluster_view *view = cluster_look(cli, STATUS_MS, e);
	struct fetch_options o = {
		.client = cli->client,
		.ns = META_NAMESPACE,
		.path = path,
		.interrupted = cli_interrupted,
	};

	if (!view)
		return e->code;
	o.min_index = cluster_committed(view, 0);
	int rc = err_set(e, ERR_UNREACHABLE, "no node responds; see 'drover status'");
	for (uint32_t i = 0; i < view->n && rc && rc != ERR_AUTH && !cli_interrupted(); i++) {
		const struct group_status *g = node_group(&view->nodes[i], 0);
		if (!g || g->committed < o.min_index || view->nodes[i].conf->role == CONF_REPLICA)
			continue;
		o.node = view->nodes[i].conf->id;
		rc = fetch_namespace(&o, ret_fetched, e);
	}
	cluster_view_free(view);
	return rc;
}

static int load(sqlite3 *db, int fd, int64_t size_bytes, struct err *e)
{
	uint8_t *image = sqlite3_malloc64((uint64_t)size_bytes);

	if (!image || size_bytes < HEADER_BYTES ||
	    pread(fd, image, (size_t)size_bytes, 0) != size_bytes) {
		sqlite3_free(image);
		return err_set(e, ERR_IO, "cannot load the users and settings");
	}
	/* Sets the header's file format versions to 1 (rollback journal), because a database in
	 * memory cannot be in WAL mode. */
	image[18] = image[19] = 1;
	int rc = sqlite3_deserialize(db, "main", image, size_bytes, size_bytes,
				     SQLITE_DESERIALIZE_FREEONCLOSE);
	return rc == SQLITE_OK ? 0 : db_error(db, e);
}

int meta_fetch(struct cli *cli, sqlite3 **ret_db, struct err *e)
{
	struct fetched fetched = {0};
	sqlite3 *db = NULL;
	char path[40];
	int fd = memfd_create("meta", MFD_CLOEXEC);

	if (fd < 0)
		return err_sys(e, ERR_IO, errno, "cannot load the users and settings");
	snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
	int rc = fetch(cli, path, &fetched, e);
	if (!rc)
		rc = db_open_write(":memory:", &db, e);
	if (!rc)
		rc = fetched.bytes ? load(db, fd, (int64_t)fetched.bytes, e)
				   : db_exec(db, EMPTY, e);
	close(fd);
	if (rc)
		sqlite3_close(db);
	else
		*ret_db = db;
	return rc;
}

int meta_save(sqlite3 *db, const json_t *namespaces, const char *path, struct err *e)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);

	if (fd < 0)
		return err_sys(e, ERR_IO, errno, "%s", path);
	close(fd);
	int rc = db_execf(db, e,
			  "ATTACH %Q AS saved; BEGIN;"
			  "CREATE TABLE saved.namespaces(id INTEGER PRIMARY KEY, name TEXT);"
			  "CREATE TABLE saved.users AS SELECT * FROM main.users WHERE role <> "
			  "'dropped';"
			  "CREATE TABLE saved.grants AS SELECT * FROM main.grants;"
			  "CREATE TABLE saved.secrets AS SELECT * FROM main.secrets "
			  "WHERE " META_IS_SETTING,
			  path);
	for (size_t i = 0; !rc && i < json_array_size(namespaces); i++) {
		const json_t *at = json_array_get(namespaces, i);
		rc = db_execf(db, e, "INSERT INTO saved.namespaces VALUES(%lld, %Q)",
			      (long long)json_field_int(at, "id"), json_field_text(at, "name"));
	}
	if (!rc)
		rc = db_exec(db, "COMMIT; DETACH saved", e);
	return rc;
}
