#include "console/proxy/shared_positions.h"

#include <errno.h>
#include <pthread.h>
#include <sys/mman.h>
#include <unistd.h>

#define SLOTS 64

struct position_table {
	_Atomic uint64_t changes;
	struct position_slot {
		uint64_t incarnation, index, seal;
	} of[SLOTS];
	pthread_mutex_t lock;
};
static_assert(RELAY_GROUPS_MAX <= SLOTS, "more slots need a new VERSION_TRANSFER");

int shared_positions_open(struct shared_positions *s, int take_fd, struct err *e)
{
	struct position_table *t = MAP_FAILED;
	pthread_mutexattr_t kind;
	int fd = take_fd >= 0 ? take_fd : memfd_create("positions", MFD_CLOEXEC);

	if (fd >= 0 && ftruncate(fd, sizeof *t) == 0)
		t = mmap(NULL, sizeof *t, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (t == MAP_FAILED)
		return err_sys(e, ERR_IO, errno, "cannot map shared memory");
	*s = (struct shared_positions){.fd = fd, .table = t};
	if (take_fd >= 0)
		return 0;
	pthread_mutexattr_init(&kind);
	pthread_mutexattr_setpshared(&kind, PTHREAD_PROCESS_SHARED);
	pthread_mutexattr_setrobust(&kind, PTHREAD_MUTEX_ROBUST);
	pthread_mutex_init(&t->lock, &kind);
	pthread_mutexattr_destroy(&kind);
	return 0;
}

static void lock(struct position_table *t)
{
	if (pthread_mutex_lock(&t->lock) == EOWNERDEAD)
		pthread_mutex_consistent(&t->lock);
}

void shared_positions_store(struct shared_positions *s, const struct relay_position *p)
{
	struct position_table *t = s->table;
	struct position_slot *known = &t->of[p->group];

	lock(t);
	if (p->incarnation != known->incarnation || p->index > known->index) {
		*known = (struct position_slot){p->incarnation, p->index, p->seal};
		if (t->changes++ == s->changes)
			s->changes++;
	}
	pthread_mutex_unlock(&t->lock);
}

size_t shared_positions_load(struct shared_positions *s,
			     struct relay_position ret_positions[RELAY_GROUPS_MAX])
{
	struct position_table *t = s->table;
	size_t n = 0;

	if (t->changes == s->changes)
		return 0;
	lock(t);
	s->changes = t->changes;
	for (uint8_t group = 0; group < RELAY_GROUPS_MAX; group++) {
		const struct position_slot *at = &t->of[group];
		if (at->index)
			ret_positions[n++] = (struct relay_position){group, at->incarnation,
								     at->index, at->seal};
	}
	pthread_mutex_unlock(&t->lock);
	return n;
}
