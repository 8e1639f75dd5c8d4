/* Linked into droverd-steps, for tests/bench/queries/generated.py. Adds up the steps of SQLite's
 * virtual machine, of all statements, as 64 bits in the file that DROVER_STEPS_FILE names. */
#include <fcntl.h>
#include <sqlite3.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

typeof(sqlite3_step) __real_sqlite3_step, __wrap_sqlite3_step;

static _Atomic uint64_t *total;

/* After a failure, the reader reports the missing file or count. */
[[gnu::constructor]] static void map_total(void)
{
	const char *path = getenv("DROVER_STEPS_FILE");
	int fd = path ? open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600) : -1;

	if (fd < 0)
		return;
	void *p = mmap(NULL, sizeof *total, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (p != MAP_FAILED && ftruncate(fd, sizeof *total) == 0)
		total = p;
	close(fd);
}

int __wrap_sqlite3_step(sqlite3_stmt *stmt)
{
	uint32_t before = (uint32_t)sqlite3_stmt_status(stmt, SQLITE_STMTSTATUS_VM_STEP, 0);
	int rc = __real_sqlite3_step(stmt);

	if (total)
		*total +=
			(uint32_t)sqlite3_stmt_status(stmt, SQLITE_STMTSTATUS_VM_STEP, 0) - before;
	return rc;
}
