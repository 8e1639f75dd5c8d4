#include "console/data/migrate/bookmark.h"

#include <inttypes.h>

#define NUMBERS(X)                             \
	X(log_file, applied.position.file)     \
	X(log_offset, applied.position.offset) \
	X(log_stamp, applied.position.stamp)   \
	X(parts, applied.parts)                \
	X(fingerprint, applied.fingerprint)    \
	X(verified_file, verified.file)        \
	X(verified_offset, verified.offset)    \
	X(verified_stamp, verified.stamp)      \
	X(own_file, verified_own.file)         \
	X(own_offset, verified_own.offset)     \
	X(own_stamp, verified_own.stamp)       \
	X(opened_file, opened.file)            \
	X(opened_offset, opened.offset)        \
	X(opened_stamp, opened.stamp)          \
	X(round, round)
#define TEXTS(X) \
	X(source, source) X(target, target) X(owner, owner) X(waiter, waiter) X(follower, follower)

#define NAME(column, field) ", " #column
#define NUMBER_COLUMN(column, field) ", " #column " BIGINT UNSIGNED NOT NULL DEFAULT 0"
#define TEXT_COLUMN(column, field) ", " #column " VARCHAR(512) NOT NULL DEFAULT ''"
#define READ_NUMBER(column, field) b->field = remote_number(row, 0, at++);
#define READ_TEXT(column, field) \
	snprintf(b->field, sizeof b->field, "%s", remote_text(row, 0, at++));
#define ASSIGN(column, field) ", " #column " = %U"
#define VALUE(column, field) b->field,

static void decode(const struct remote_rows *row, struct bookmark *b)
{
	size_t at = 0;

	READ_NUMBER(phase, phase)
	TEXTS(READ_TEXT)
	NUMBERS(READ_NUMBER)
}

int bookmark_read(struct remote *r, const char *database, struct bookmark *ret_bookmark,
		  struct err *e)
{
	static const char columns[] = "phase - 1" TEXTS(NAME) NUMBERS(NAME);
	struct remote_rows row;
	int rc = remote_query(r, &row, e, "SELECT %s FROM %N.%N", columns, database,
			      MIGRATION_TABLE);

	if (rc && rc != ERR_NOT_FOUND)
		return rc;
	decode(&row, ret_bookmark);
	remote_rows_done(&row);
	return 0;
}

int bookmark_create(struct remote *r, const char *database, struct err *e)
{
	static const char columns[] = TEXTS(TEXT_COLUMN) NUMBERS(NUMBER_COLUMN);

	return remote_run(
		r, e,
		"CREATE TABLE IF NOT EXISTS %N.%N(id INT PRIMARY KEY, "
		"phase ENUM('none', 'copying', 'copied', 'cut over') NOT NULL DEFAULT 'none'%s) "
		"ENGINE = InnoDB COLLATE = utf8mb4_bin; INSERT IGNORE INTO %N.%N(id) VALUES(1)",
		database, MIGRATION_TABLE, columns, database, MIGRATION_TABLE);
}

int bookmark_write(struct remote *r, const char *database, const char *token,
		   const struct bookmark *b, struct err *e)
{
	static const char update[] =
		"UPDATE %N.%N SET phase = %U, source = %Q, target = %Q" NUMBERS(
			ASSIGN) " WHERE owner = %Q";
	int rc = remote_run(r, e, update, database, MIGRATION_TABLE, (uint64_t)b->phase + 1,
			    b->source, b->target, NUMBERS(VALUE) token);

	if (rc == 0 && r->changes == 0)
		return err_set(e, ERR_CONFLICT, "another command has taken over %s", database);
	return rc;
}

int bookmark_set_verified(struct remote *r, const char *database, struct source_position at,
			  struct source_position own, struct err *e)
{
	return remote_run(
		r, e,
		"UPDATE %N.%N SET verified_file = %U, verified_offset = %U, verified_stamp = %U, "
		"own_file = %U, own_offset = %U, own_stamp = %U WHERE id = 1 AND phase = 'copied'",
		database, MIGRATION_TABLE, at.file, at.offset, at.stamp, own.file, own.offset,
		own.stamp);
}

void bookmark_put_applied(const char *token, const struct applied_position *a, struct buf *b)
{
	remote_format(b,
		      "UPDATE %N SET log_file = %U, log_offset = %U, log_stamp = %U, parts = %U, "
		      "fingerprint = %U WHERE id = 1 AND owner = %Q",
		      MIGRATION_TABLE, a->position.file, a->position.offset, a->position.stamp,
		      a->parts, a->fingerprint, token);
}

struct position_text bookmark_position_text(struct source_position p)
{
	struct position_text t;

	if (p.file)
		snprintf(t.text, sizeof t.text, "binary log %" PRIu64 " at %" PRIu64, p.file,
			 p.offset);
	else
		snprintf(t.text, sizeof t.text, "log entry %" PRIu64, p.offset);
	return t;
}
