#include "tests/sim/marks.h"

#include <string.h>

/* Weak, since a program may have no marks at all. */
extern struct mark *const __start_drover_marks[] __attribute__((weak));
extern struct mark *const __stop_drover_marks[] __attribute__((weak));

size_t marks_n(void)
{
	/* cppcheck-suppress comparePointers ; the linker makes them the two ends of one array */
	return (size_t)(__stop_drover_marks - __start_drover_marks);
}

const struct mark *marks_at(size_t i)
{
	return __start_drover_marks[i];
}

bool mark_is_under(const struct mark *m, const char *const *dirs)
{
	for (; dirs && *dirs; dirs++) {
		size_t n = strlen(*dirs);

		if (strncmp(m->file, *dirs, n) == 0 && m->file[n] == '/')
			return true;
	}
	return false;
}
