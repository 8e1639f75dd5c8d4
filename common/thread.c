#include "common/thread.h"

#include "common/thread_priority.h"

#include <errno.h>
#include <linux/ioprio.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#define SIGNAL_STACK_BYTES (64u << 10)
#define NICE 5

struct start {
	void *(*run)(void *ctx);
	void *ctx;
	char name[THREAD_NAME_SIZE];
};

static pthread_key_t stack_key;
static bool has_stack_key;

static void free_signal_stack(void *stack)
{
	sigaltstack(&(stack_t){.ss_flags = SS_DISABLE}, NULL);
	munmap(stack, SIGNAL_STACK_BYTES);
}

static void make_stack_key(void)
{
	has_stack_key = pthread_key_create(&stack_key, free_signal_stack) == 0;
}

void thread_add_signal_stack(void)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	static thread_local bool tried;
	stack_t stack;

	if (tried)
		return;
	tried = true;
	pthread_once(&once, make_stack_key);
	/* Keep an existing signal stack, such as a sanitizer's. */
	if (!has_stack_key || sigaltstack(NULL, &stack) != 0 || !(stack.ss_flags & SS_DISABLE))
		return;
	stack = (stack_t){.ss_sp = mmap(NULL, SIGNAL_STACK_BYTES, PROT_READ | PROT_WRITE,
					MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK, -1, 0),
			  .ss_size = SIGNAL_STACK_BYTES};
	if (stack.ss_sp != MAP_FAILED &&
	    (sigaltstack(&stack, NULL) != 0 || pthread_setspecific(stack_key, stack.ss_sp) != 0))
		free_signal_stack(stack.ss_sp);
}

void thread_block_signals(sigset_t *ret_before)
{
	sigset_t blocked;

	sigfillset(&blocked);
#define X(number) sigdelset(&blocked, number);
	THREAD_FAULTS(X)
#undef X
	pthread_sigmask(SIG_SETMASK, &blocked, ret_before);
}

static void *begin(void *take_start)
{
	struct start s = *(struct start *)take_start;

	free(take_start);
	pthread_setname_np(pthread_self(), s.name);
	thread_add_signal_stack();
	return s.run(s.ctx);
}

int thread_start(pthread_t *ret_thread, const char *name, void *(*run)(void *ctx), void *ctx)
{
	struct start *s = malloc(sizeof *s);
	sigset_t before;

	if (!s)
		return ENOMEM;
	*s = (struct start){.run = run, .ctx = ctx};
	snprintf(s->name, sizeof s->name, "%s", name);
	thread_block_signals(&before);
	int failure = pthread_create(ret_thread, NULL, begin, s);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	if (failure)
		free(s);
	return failure;
}

static thread_local bool is_low;

void thread_priority_lower(void)
{
	struct sched_param none = {0};
	pid_t thread = gettid(); /* on Linux, policy and nice value are per thread */

	is_low = true;
	sched_setscheduler(thread, SCHED_BATCH, &none);
	setpriority(PRIO_PROCESS, (id_t)thread, getpriority(PRIO_PROCESS, 0) + NICE);
}

void thread_priority_lower_io(void)
{
	syscall(SYS_ioprio_set, IOPRIO_WHO_PROCESS, 0, IOPRIO_CLASS_BE << IOPRIO_CLASS_SHIFT | 7);
}

bool thread_priority_is_low(void)
{
	return is_low;
}

int thread_spawn(pthread_t *ret_thread, const char *name, void *(*run)(void *ctx), void *ctx,
		 struct err *e)
{
	pthread_t thread;
	int sys = thread_start(ret_thread ? ret_thread : &thread, name, run, ctx);

	if (!sys && !ret_thread)
		pthread_detach(thread);
	return sys ? err_sys(e, ERR_IO, sys, "cannot start the thread '%s'", name) : 0;
}
