#include "console/admin/doctor/key_copies.h"

#include "common/clock.h"
#include "common/durable.h"
#include "common/encoding.h"
#include "common/file.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define KEY_FILE_BYTES_MAX 1024
#define RECORD_BYTES_MAX (1u << 20)
#define RECORD_PATH_MAX (CONF_PATH_MAX + sizeof KEY_COPIES_FILE)

static bool read_fingerprint(const char *path, struct fingerprint *ret_fingerprint)
{
	char text[KEY_FILE_BYTES_MAX];
	ssize_t n = file_read_text(path, text, sizeof text);

	if (n > 0)
		*ret_fingerprint = fingerprint_of(encoding_trim(slice_of(text, (size_t)n)));
	explicit_bzero(text, sizeof text);
	return n > 0;
}

static void add_file(struct key_copies *copies, const char *title, const char *path)
{
	struct key_copy *k = &copies->of[copies->n++];

	k->title = title;
	if (!read_fingerprint(path, &k->fingerprint))
		k->unknown = "it cannot be read on this machine";
}

/* keys/backup.key may be missing or retired, so the cluster says which key it uses. */
static void add_backup(struct key_copies *copies, const json_t *backup)
{
	struct key_copy *k = &copies->of[copies->n++];

	k->title = "the backup key";
	if (!json_field_copy(backup, "key_fingerprint", k->fingerprint.hex,
			     sizeof k->fingerprint.hex))
		k->unknown = "the cluster does not report which one it uses";
}

/* {"directory": PATH, FINGERPRINT: {"place": PATH, "seen_us": TIME}, ...} */
static json_t *read_record(const struct cluster_conf *conf, char ret_path[RECORD_PATH_MAX])
{
	snprintf(ret_path, RECORD_PATH_MAX, "%s/" KEY_COPIES_FILE, conf->dir);
	json_t *record = json_load_file(ret_path, 0, NULL);
	json_t *directory = json_text(slice_str(conf->dir));

	if (!json_equal(json_object_get(record, "directory"), directory)) {
		json_decref(record);
		record = json_pack("{s:O}", "directory", directory);
	}
	json_decref(directory);
	return record;
}

static void take_record(struct key_copies *copies, const json_t *record)
{
	for (struct key_copy *k = copies->of; k < copies->of + copies->n; k++) {
		const json_t *seen = json_object_get(record, k->fingerprint.hex);
		k->seen_us = json_field_count(seen, "seen_us");
		snprintf(k->place, sizeof k->place, "%s", json_field_text(seen, "place"));
	}
}

void key_copies_load(const struct cluster_conf *conf, const json_t *backup,
		     struct key_copies *ret_copies)
{
	char path[RECORD_PATH_MAX];
	json_t *record = read_record(conf, path);

	*ret_copies = (struct key_copies){0};
	add_file(ret_copies, "the admin's key", conf->user_key);
	if (conf_tls_on(&conf->tls))
		add_file(ret_copies, "the CA's key", conf->tls.ca_key);
	if (!json_is_false(json_object_get(backup, "enabled")))
		add_backup(ret_copies, backup);
	take_record(ret_copies, record);
	json_decref(record);
}

static bool is_copy(const char *path, const struct key_copy *k, dev_t own_device)
{
	struct fingerprint found;
	struct stat st;

	return stat(path, &st) == 0 && S_ISREG(st.st_mode) && st.st_dev != own_device &&
	       st.st_size < KEY_FILE_BYTES_MAX && read_fingerprint(path, &found) &&
	       strcmp(found.hex, k->fingerprint.hex) == 0;
}

static bool contains_copy(const char *place, const char *below, const struct key_copy *k,
			  dev_t own_device)
{
	char path[PATH_MAX + 2 * NAME_MAX];
	bool found = false;

	snprintf(path, sizeof path, "%s/%s", place, below);
	DIR *dir = opendir(path);
	if (!dir)
		return false;
	for (const struct dirent *entry; !found && (entry = readdir(dir));) {
		snprintf(path, sizeof path, "%s/%s/%s", place, below, entry->d_name);
		found = is_copy(path, k, own_device);
	}
	closedir(dir);
	return found;
}

static void look_for(const char *place, const struct key_copy *k, dev_t own_device, json_t *record)
{
	if (is_copy(place, k, own_device) || contains_copy(place, ".", k, own_device) ||
	    contains_copy(place, "keys", k, own_device))
		json_object_set_new(record, k->fingerprint.hex,
				    json_pack("{s:o,s:I}", "place", json_text(slice_str(place)),
					      "seen_us", (json_int_t)clock_wall_us()));
	else if (strcmp(k->place, place) == 0)
		json_object_del(record, k->fingerprint.hex);
}

int key_copies_compare(const struct cluster_conf *conf, const char *place,
		       struct key_copies *copies, struct err *e)
{
	char real[PATH_MAX], path[RECORD_PATH_MAX];
	struct stat own, other;
	struct buf text;

	if (stat(conf->user_key, &own))
		return err_sys(e, ERR_IO, errno, "cannot read %s", conf->user_key);
	if (!realpath(place, real) || stat(real, &other))
		return err_sys(e, ERR_INVALID, errno, "cannot read %s", place);
	if (other.st_dev == own.st_dev)
		return err_set(e, ERR_INVALID,
			       "%s is on the same file system as the keys, and would be lost with "
			       "them; name a copy on another disk or machine",
			       place);

	json_t *record = read_record(conf, path);
	for (const struct key_copy *k = copies->of; k < copies->of + copies->n; k++)
		if (!k->unknown)
			look_for(real, k, own.st_dev, record);
	take_record(copies, record);
	copies->compared = true;
	buf_init(&text, RECORD_BYTES_MAX);
	json_put(&text, record);
	int rc = buf_ok(&text) ? durable_save(path, buf_slice(&text), 0600, true, e)
			       : err_set(e, ERR_NOMEM, "no memory to write %s", path);
	buf_done(&text);
	json_decref(record);
	return rc;
}
