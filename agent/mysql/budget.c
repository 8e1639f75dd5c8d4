#include "agent/mysql/budget.h"

#include <stdatomic.h>

static atomic_size_t used_bytes;

bool budget_reserve(size_t bytes)
{
	if (atomic_fetch_add(&used_bytes, bytes) + bytes <= BUDGET_BYTES)
		return true;
	budget_release(bytes);
	return false;
}

void budget_release(size_t bytes)
{
	if (bytes)
		atomic_fetch_sub(&used_bytes, bytes);
}

size_t budget_used_bytes(void)
{
	return used_bytes;
}

void budget_clear(struct held_answer *a)
{
	budget_release(a->reserved_bytes);
	a->reserved_bytes = 0;
	buf_clear(&a->bytes);
}

struct held_answer budget_take(struct held_answer *a)
{
	struct held_answer taken = *a;

	*a = (struct held_answer){.bytes.max = taken.bytes.max};
	return taken;
}
