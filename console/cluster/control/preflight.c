#include "console/cluster/control/preflight.h"

#include "console/cluster/control/container_run.h"
#include "console/cluster/control/engine.h"
#include "console/cluster/control/local.h"
#include "console/cluster/control/ssh.h"

#include <errno.h>
#include <limits.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

static int check_local(const struct conf_node *node, struct err *e)
{
	char program[PATH_MAX], ini[CONF_PATH_MAX + 32], output[4096] = "";
	const char *const args[] = {"--check", "-c", ini, NULL};
	pid_t pid;
	int rc = control_agent_program(program, sizeof program, e);

	if (rc)
		return rc;
	control_path(node, CONTROL_INI_FILE, ini, sizeof ini);
	int fd = memfd_create("check", MFD_CLOEXEC);
	if (fd < 0)
		return err_sys(e, ERR_IO, errno, "cannot run %s", program);
	int failed = engine_spawn(program, args, fd, fd, &pid);
	if (failed) {
		rc = err_sys(e, ERR_IO, failed, "cannot run %s", program);
	} else if (engine_wait(pid) != 0) {
		ssize_t n = pread(fd, output, sizeof output - 1, 0);
		output[n > 0 ? n - 1 : 0] = 0;
		const char *last = strrchr(output, '\n');
		rc = err_set(e, ERR_IO, "%s",
			     last    ? last + 1
			     : n > 0 ? output
				     : "droverd --check failed");
	}
	close(fd);
	return rc;
}

int preflight_restart(const struct conf_node *node, struct err *e)
{
	struct control_look look;
	int rc;

	control_of(node)->look(node, &look);
	if (look.state != CONTROL_RUNNING && look.state != CONTROL_PAUSED)
		return 0;
	if (node->control == CONF_CONTROL_SSH)
		rc = ssh_ask(node, "find_program && check_agent \"$program\"\n", NULL, 0, e);
	else if (node->control == CONF_CONTROL_CONTAINER)
		rc = container_try(node, node->image[0] ? node->image : CONF_IMAGE, e);
	else
		rc = check_local(node, e);
	return rc ? err_wrap(e, "nothing was restarted, because %s would not start again",
			     node->name)
		  : 0;
}
