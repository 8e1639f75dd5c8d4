/* Implements agent/store/sqlite/replacing.h without its lock, which one thread does not need. All
 * simulated nodes would share it, and a crash would leave it locked. */
#include "agent/store/sqlite/replacing.h"

static uint64_t replacements;

void replacing_begin(void)
{
}

void replacing_end(void)
{
	replacements++;
}

uint64_t replacing_hold(void)
{
	return replacements;
}

void replacing_release(void)
{
}

bool replacing_has_hit(sqlite3 *db, uint64_t *seen)
{
	int moved = 0;

	if (*seen != replacements)
		sqlite3_file_control(db, "main", SQLITE_FCNTL_HAS_MOVED, &moved);
	if (!moved)
		*seen = replacements;
	return moved;
}
