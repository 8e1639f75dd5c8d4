#include "agent/members/features_note.h"

#include <stdio.h>
#include <stdlib.h>

#define NAME "features"
#define PATH_ROOM (CONF_PATH_MAX + 32)

int features_note_read(const struct agent_conf *conf, const struct disk *disk, unsigned *ret_level,
		       struct err *e)
{
	char path[PATH_ROOM], text[16], *end = text;
	struct disk_file *f = NULL;
	size_t n = 0;

	snprintf(path, sizeof path, "%s/" NAME, conf->data);
	int rc = disk->open(disk->ctx, path, DISK_READ, &f, e);
	if (rc == ERR_NOT_FOUND) {
		*ret_level = 0;
		return 0;
	}
	if (rc == 0)
		rc = disk->pread(f, text, sizeof text - 1, 0, &n, e);
	disk->close(f);
	if (rc < 0)
		return rc;
	text[n] = 0;
	unsigned long level = strtoul(text, &end, 10);
	if (end == text || *end != '\n' || level == 0 || level > UINT16_MAX)
		return err_set(e, ERR_CORRUPT,
			       "%s does not contain a valid feature level. If the data was written "
			       "by this version of drover, remove the file",
			       path);
	*ret_level = (unsigned)level;
	return 0;
}

int features_note_write(const struct agent_conf *conf, const struct disk *disk, unsigned level,
			struct err *e)
{
	char text[16];

	snprintf(text, sizeof text, "%u\n", level);
	return disk_replace(disk, conf->data, NAME, ".new", slice_str(text), true, e);
}
