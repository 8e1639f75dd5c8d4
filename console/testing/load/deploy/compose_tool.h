/* Runs Compose for one file and one project: docker-compose or `docker compose`, whichever is
 * there.
 *
 * Compose speaks to docker's engine. Where podman runs the containers, a podman service provides
 * docker's API for the duration of each command.
 *
 * Threads: one at a time; it sets DOCKER_HOST of this process for podman.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DEPLOY_COMPOSE_TOOL_H
#define DROVER_CONSOLE_TESTING_LOAD_DEPLOY_COMPOSE_TOOL_H

#include "common/err.h"

#include <sys/types.h>

struct compose_tool {
	const char *program; /* "docker-compose" or "docker" */
	const char *first;   /* "compose"; NULL: docker-compose needs none */
	const char *engine;  /* "docker", "podman" */
	bool podman;
	char file[4096];
	char project[64];
	char socket[64];
	pid_t service; /* podman's; 0: none */
};

/* ERR_NOT_FOUND: there is no Compose, or no engine; the text says what to install. */
int compose_tool_find(struct compose_tool *t, const char *file, const char *project, struct err *e);

/* Runs `compose ARGS`; args end with NULL. What it says goes to stderr. `meanwhile` is called a few
 * times a second while it runs, and may be NULL. ERR_IO: it failed, and has said why. */
int compose_tool_run(struct compose_tool *t, const char *const *args, void (*meanwhile)(void *ctx),
		     void *ctx, struct err *e);

/* A service's container; of any service if that is NULL. ERR_NOT_FOUND: there is none. */
int compose_tool_container(const struct compose_tool *t, const char *service, char *ret_name,
			   size_t size, struct err *e);

#endif
