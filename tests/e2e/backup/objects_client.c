/* Drives agent/backup/objects for objects.t and objects_s3.t.
 *
 *   objects_client URL put|create NAME TEXT | get|has|delete NAME | list|purge PREFIX
 *   objects_client URL model SEED STEPS    random operations, compared with a model
 *   objects_client URL fill COUNT          writes many/0, many/1, ...
 *   objects_client URL race NAME           every thread creates it; the winners print "won"
 *
 * An error is printed as "CODE: text". Besides AWS's credentials, the environment may have CA_PEM,
 * CREATE, and SKEW_S, which shifts the clock. SIGTERM sets the store's `stop`.
 */
#include "agent/backup/objects/objects.h"
#include "common/clock.h"
#include "common/prng.h"

#include <assert.h>
#include <pthread.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define THREADS 4
#define NAMES 4 /* for each thread; few, so that the shared directories are often empty */

static struct objects *store;
static atomic_bool stop;
static char **args;
static uint8_t noise[3 << 20];

struct worker {
	pthread_t thread;
	unsigned id, listed[NAMES];
	char names[NAMES][32];
	struct slice content[NAMES]; /* p is NULL if the object does not exist */
	struct err e;
};

static void expect(struct worker *w, int rc, int wanted)
{
	if (rc == wanted)
		return;
	printf("%s, not %s: %s\n", err_name(rc), err_name(wanted), w->e.text);
	exit(1);
}

static int count(void *ctx, const char *name, struct err *e)
{
	struct worker *w = ctx;

	(void)e;
	for (unsigned i = 0; i < NAMES; i++)
		w->listed[i] += strcmp(name, w->names[i]) == 0;
	return 0;
}

static void check_list(struct worker *w, const char *prefix)
{
	memset(w->listed, 0, sizeof w->listed);
	expect(w, objects_list(store, prefix, count, w, &w->e), 0);
	for (unsigned i = 0; i < NAMES; i++)
		assert(w->listed[i] ==
		       (w->content[i].p && slice_begins(slice_str(w->names[i]), prefix)));
}

static void check_get(struct worker *w, const char *name, struct slice wanted, bool too_small)
{
	struct buf got;

	buf_init(&got, wanted.n - too_small);
	int rc = objects_get(store, name, &got, &w->e);
	expect(w, rc, !wanted.p ? ERR_NOT_FOUND : too_small ? ERR_LIMIT : 0);
	assert(rc || slice_eq(buf_slice(&got), wanted));
	buf_done(&got);
	expect(w, objects_has(store, name, &w->e), wanted.p ? 0 : ERR_NOT_FOUND);
}

static void *model(void *ctx)
{
	static const char *const prefixes[NAMES] = {"", "a/", "a/b/c/", "a-b/c/"};
	struct worker *w = ctx;
	struct prng d = {strtoull(args[0], NULL, 0) * THREADS + w->id};

	for (unsigned i = 0; i < NAMES; i++)
		snprintf(w->names[i], sizeof *w->names, "%s%u", prefixes[i], w->id);
	for (int steps = atoi(args[1]); steps > 0; steps--) {
		unsigned i = prng_below(&d, NAMES), verb = prng_below(&d, 6);
		uint32_t most = prng_chance(&d, 8)    ? sizeof noise - 999
				: prng_chance(&d, 30) ? 2
						      : 9999;
		struct slice *has = &w->content[i],
			     data = {noise + steps % 999, prng_below(&d, most)};
		const char *name = w->names[i];

		if (verb == 0) {
			expect(w, objects_put(store, name, data, &w->e), 0);
			*has = data;
		} else if (verb == 1) {
			expect(w, objects_create(store, name, data, &w->e),
			       has->p ? ERR_EXISTS : 0);
			*has = has->p ? *has : data;
		} else if (verb == 2) {
			check_list(w, prefixes[i]);
		} else {
			expect(w, objects_delete(store, name, &w->e), 0);
			*has = (struct slice){0};
		}
		check_get(w, name, *has, has->n && prng_chance(&d, 10));
	}
	return NULL;
}

static void *fill(void *ctx)
{
	struct worker *w = ctx;

	for (int i = (int)w->id; i < atoi(args[0]); i += THREADS) {
		snprintf(*w->names, sizeof *w->names, "many/%d", i);
		expect(w, objects_put(store, *w->names, slice_str("x"), &w->e), 0);
	}
	return NULL;
}

static void *race(void *ctx)
{
	struct worker *w = ctx;
	struct slice mine = slice_of(noise + w->id, 100);
	int rc = objects_create(store, args[0], mine, &w->e);

	if (rc) {
		expect(w, rc, ERR_EXISTS);
		return NULL;
	}
	check_get(w, args[0], mine, false);
	puts("won");
	return NULL;
}

static int in_threads(void *(*work)(void *))
{
	static struct worker workers[THREADS];

	randombytes_buf_deterministic(noise, sizeof noise, (uint8_t[randombytes_SEEDBYTES]){0});
	for (unsigned i = 0; i < THREADS; i++) {
		workers[i].id = i;
		if (pthread_create(&workers[i].thread, NULL, work, &workers[i]))
			abort();
	}
	for (unsigned i = 0; i < THREADS; i++)
		pthread_join(workers[i].thread, NULL);
	return 0;
}

static int print_name(void *purge, const char *name, struct err *e)
{
	puts(name);
	return purge ? objects_delete(store, name, e) : 0;
}

static int run(const char *verb, struct buf *got, struct err *e)
{
	if (strcmp(verb, "put") == 0)
		return objects_put(store, args[0], slice_str(args[1]), e);
	if (strcmp(verb, "create") == 0)
		return objects_create(store, args[0], slice_str(args[1]), e);
	if (strcmp(verb, "get") == 0)
		return objects_get(store, args[0], got, e);
	if (strcmp(verb, "has") == 0)
		return objects_has(store, args[0], e);
	if (strcmp(verb, "delete") == 0)
		return objects_delete(store, args[0], e);
	if (strcmp(verb, "list") == 0 || strcmp(verb, "purge") == 0)
		return objects_list(store, args[0], print_name, *verb == 'p' ? store : NULL, e);
	return in_threads(strcmp(verb, "fill") == 0   ? fill
			  : strcmp(verb, "race") == 0 ? race
						      : model);
}

static void on_signal(int number)
{
	stop = number == SIGTERM;
}

int main(int argc, char **argv)
{
	assert(argc >= 4);
	struct objects_options o = {
		.url = argv[1],
		.access_key = getenv("AWS_ACCESS_KEY_ID"),
		.secret_key = getenv("AWS_SECRET_ACCESS_KEY"),
		.session_token = getenv("AWS_SESSION_TOKEN"),
		.ca_pem = getenv("CA_PEM"),
		.create = getenv("CREATE"),
		.stop = &stop,
	};
	const char *skew_s = getenv("SKEW_S");
	struct buf got;
	struct err e;

	args = argv + 3;
	signal(SIGTERM, on_signal);
	clock_bend_wall(skew_s ? atoll(skew_s) * 1000000 : 0);
	buf_init(&got, 1 << 20);
	int rc = objects_open(&store, &o, &e);
	if (rc == 0)
		rc = run(argv[2], &got, &e);
	if (rc)
		printf("%s: %s\n", err_name(rc), e.text);
	else
		fputs(buf_str(&got), stdout);
	buf_done(&got);
	objects_free(store);
	return rc != 0;
}
