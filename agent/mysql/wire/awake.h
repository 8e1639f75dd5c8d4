/* Waits for epoll's events, and stays awake for a moment if they are likely to come soon.
 *
 * Waking a processor takes longer than a short statement, above all in a virtual machine. So while
 * events follow each other closely, the thread looks for the next one for AWAKE_US before it
 * sleeps, and meanwhile yields to whoever else has work.
 *
 * Polling is useless if the clients are slower. It does harm if the machine has no idle processor:
 * a thread that yields then waits milliseconds to run again, and one that sleeps does not. In both
 * cases polling is suspended for AWAKE_REST_TIMES times the time that was wasted.
 *
 * Threads: one at a time for each struct awake, which begins zeroed.
 */
#ifndef DROVER_AGENT_MYSQL_WIRE_AWAKE_H
#define DROVER_AGENT_MYSQL_WIRE_AWAKE_H

#include <stdint.h>
#include <sys/epoll.h>

#define AWAKE_US 40 /* about what sleeping and waking cost; more would waste processor time */
#define AWAKE_REST_TIMES 32

struct awake {
	bool close;		/* the last wait was short */
	bool missed;		/* the last try was in vain */
	uint64_t rest_until_us; /* monotonic */
};

/* As epoll_wait(2). */
int awake_wait(struct awake *a, int epoll, struct epoll_event *ret_events, int max, int timeout_ms);

/* The policy, without a clock. awake_pays: should the next wait begin by polling? awake_learn
 * records a wait that took took_us, of which awake_us were spent polling. */
bool awake_pays(const struct awake *a, uint64_t now_us);
void awake_learn(struct awake *a, uint64_t began_us, uint64_t awake_us, uint64_t took_us);

#endif
