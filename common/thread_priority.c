#include "common/thread_priority.h"

#include <linux/ioprio.h>
#include <sched.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#define NICE 5

static _Thread_local bool begun;

void thread_priority_lower(void)
{
	struct sched_param none = {0};
	pid_t thread = gettid(); /* Linux keeps both for each thread */

	begun = true;
	sched_setscheduler(thread, SCHED_BATCH, &none);
	setpriority(PRIO_PROCESS, (id_t)thread, getpriority(PRIO_PROCESS, 0) + NICE);
}

void thread_priority_lower_io(void)
{
	syscall(SYS_ioprio_set, IOPRIO_WHO_PROCESS, 0, IOPRIO_CLASS_BE << IOPRIO_CLASS_SHIFT | 7);
}

bool thread_priority_is_low(void)
{
	return begun;
}
