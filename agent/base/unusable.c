#include "agent/base/unusable.h"

#include <pthread.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct err requests[UNUSABLE_PARTS]; /* code 0: none */

void unusable_request(enum unusable_part part, const struct err *why)
{
	pthread_mutex_lock(&lock);
	requests[part] = *why;
	pthread_mutex_unlock(&lock);
}

void unusable_withdraw(enum unusable_part part)
{
	unusable_request(part, &(struct err){0});
}

bool unusable_requested(struct err *ret_why)
{
	bool found = false;

	pthread_mutex_lock(&lock);
	for (int part = 0; part < UNUSABLE_PARTS && !found; part++) {
		found = requests[part].code != 0;
		if (found)
			*ret_why = requests[part];
	}
	pthread_mutex_unlock(&lock);
	return found;
}
