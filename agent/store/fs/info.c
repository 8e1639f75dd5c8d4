#include "agent/store/fs/info.h"

#include "agent/store/fs/chunk_row.h"
#include "agent/store/fs/holders.h"
#include "common/clock.h"

static int count_chunks(struct fsdb_work *w, struct fs_info *info)
{
	sqlite3_stmt *stmt;
	int got = fsdb_ask(w, FSDB_COUNT_CHUNKS, &stmt, WITH_NOTHING);

	for (; got > 0; got = fsdb_next(w, stmt)) {
		struct chunk_copies copies;
		uint32_t good = 0;
		uint64_t length = (uint64_t)sqlite3_column_int64(stmt, 0);
		chunk_copies_read(fsdb_blob(stmt, 2), &copies);
		if (sqlite3_column_int64(stmt, 1) == 0) {
			info->gone++;
			info->gone_bytes += chunk_disk_bytes(length) * copies.n;
			continue;
		}
		for (uint32_t i = 0; i < copies.n; i++)
			good += copies.of[i].state == FS_COPY_GOOD &&
				holders_count(copies.of[i].node);
		info->chunks++;
		info->chunk_bytes += length;
		info->missing += good < info->copies;
		info->lost += good == 0;
	}
	return got;
}

static int read_settings(struct fsdb_work *w, struct fs_info *info)
{
	int64_t volume, copies, hours, quota, used;
	int code = fsdb_super(w, FSDB_VOLUME, &volume);

	if (!code)
		code = fsdb_super(w, FSDB_COPIES, &copies);
	if (!code)
		code = fsdb_super(w, FSDB_TRASH_HOURS, &hours);
	if (!code)
		code = fsdb_super(w, FSDB_QUOTA, &quota);
	if (!code)
		code = fsdb_super(w, FSDB_USED, &used);
	if (code)
		return code;
	info->volume = (uint64_t)volume;
	info->copies = (uint32_t)copies;
	info->trash_hours = (uint32_t)hours;
	info->quota_bytes = (uint64_t)quota;
	info->used_bytes = quota ? (uint64_t)used : 0;
	return 0;
}

static int count(struct fsdb_work *w, struct fs_info *info)
{
	sqlite3_stmt *stmt;

	*info = (struct fs_info){0};
	int code = read_settings(w, info);
	int got = code ? code : fsdb_ask(w, FSDB_COUNT_INODES, &stmt, WITH_NOTHING);

	if (got <= 0)
		return got;
	info->files = (uint64_t)sqlite3_column_int64(stmt, 0);
	info->bytes = (uint64_t)sqlite3_column_int64(stmt, 1);
	fsdb_end(stmt);
	if ((got = fsdb_ask(w, FSDB_DATABASE_BYTES, &stmt, WITH_NOTHING)) <= 0)
		return got;
	info->metadata_bytes = (uint64_t)sqlite3_column_int64(stmt, 0);
	fsdb_end(stmt);
	return count_chunks(w, info);
}

int info_get(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	struct fsdb *db = w->db;
	uint64_t now_us = clock_mono_us();
	struct fs_info settings = {0};
	sqlite3_stmt *stmt;
	int code = 0;

	(void)reply;
	if (op->flags & FS_SETTINGS) {
		code = read_settings(w, &settings);
		fs_info_put(w->data, &settings);
		return code;
	}
	if (now_us >= db->info_until_us) {
		code = count(w, &db->info);
		uint64_t end_us = clock_mono_us();
		bool small = db->info.files + db->info.chunks + db->info.gone < INFO_SMALL_ROWS;
		db->info_until_us = code || small ? 0 : end_us + (end_us - now_us) * INFO_REST;
	} else {
		code = read_settings(w, &db->info);
	}
	db->info.sessions = 0;
	int got = code ? code : fsdb_ask(w, FSDB_SESSIONS, &stmt, WITH_NOTHING);
	for (; got > 0; got = fsdb_next(w, stmt))
		db->info.sessions++;
	fs_info_put(w->data, &db->info);
	return got;
}
