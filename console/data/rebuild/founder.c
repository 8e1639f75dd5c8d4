#include "console/data/rebuild/founder.h"

#include "common/proto/seed.h"
#include "console/cli/cli.h"
#include "console/cluster/control/engine.h"
#include "console/cluster/control/local.h"
#include "console/cluster/control/ssh.h"
#include "console/cluster/control/ssh_host.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <unistd.h>

#define STEP_MS 60000
#define PREPARE_MS (6 * 3600000) /* reads and syncs all data */
#define EXIT_NOT_DEPLOYED 3	 /* as in ssh_script_begin */
#define PIECE_BYTES (16 << 20)

static int run_local(const struct conf_node *node, const char *step, int out, int *ret_code,
		     struct err *e)
{
	char program[PATH_MAX], ini[PATH_MAX];
	const char *const args[] = {"seed", step, ini, NULL};
	pid_t pid;
	int rc = control_agent_program(program, sizeof program, e);

	if (rc)
		return rc;
	control_path(node, CONTROL_INI_FILE, ini, sizeof ini);
	rc = engine_spawn(program, args, out, out, &pid);
	if (rc)
		return err_sys(e, ERR_IO, rc, "cannot run %s", program);
	*ret_code = engine_wait(pid);
	return 0;
}

static int run_remote(const struct conf_node *node, const char *step, int out, int *ret_code,
		      struct err *e)
{
	uint64_t timeout_ms = strcmp(step, "prepare") == 0 ? PREPARE_MS : STEP_MS;
	struct buf script;

	ssh_script_begin(&script, node);
	buf_printf(&script,
		   "[ -e agent.ini ] || { echo 'agent.ini is missing'; exit %d; }\n"
		   "as_owner \"${agent:-./droverd}\" seed %s agent.ini 2>&1\n",
		   EXIT_NOT_DEPLOYED, step);
	int rc = buf_ok(&script) ? ssh_host_run(node, buf_slice(&script), timeout_ms, NULL, out,
						ret_code, e)
				 : err_set(e, ERR_NOMEM, "out of memory");
	buf_done(&script);
	return rc;
}

int founder_step(struct founder *f, const char *step, struct err *e)
{
	char line[PATH_MAX];
	int code = 0, out = memfd_create("output", MFD_CLOEXEC);

	if (out < 0)
		return err_sys(e, ERR_IO, errno, "cannot create a temporary file");
	int rc = f->node->control == CONF_CONTROL_SSH ? run_remote(f->node, step, out, &code, e)
						      : run_local(f->node, step, out, &code, e);
	ssize_t n = pread(out, line, sizeof line - 1, 0);
	close(out);
	if (rc)
		return rc;
	line[n > 0 ? n : 0] = 0;
	line[strcspn(line, "\n")] = 0;
	if (code == SEED_EXIT_USED || code == EXIT_NOT_DEPLOYED)
		return err_set(e, code == SEED_EXIT_USED ? ERR_EXISTS : ERR_NOT_FOUND, "%s", line);
	if (code == EXIT_USAGE)
		return err_set(e, ERR_UNSUPPORTED,
			       "its droverd is too old to install database files; upgrade it, or "
			       "run 'drover up' before the restore");
	bool begins = strcmp(step, "begin") == 0;
	if (code || (begins && line[0] != '/'))
		return err_set(e, ERR_IO, "%s (seed %s, exit code %d)", line, step, code);
	if (begins)
		strcpy(f->dir, line);
	return 0;
}

static int copy_local(int from, const char *path, struct err *e)
{
	int to = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	off_t at = 0;
	ssize_t n = 0;

	if (to < 0)
		return err_sys(e, ERR_IO, errno, "cannot create %s", path);
	/* The disk writes while the copy goes on. The agent syncs and verifies the file. */
	while (!cli_interrupted() && (n = sendfile(to, from, &at, PIECE_BYTES)) > 0)
		sync_file_range(to, at - n, n, SYNC_FILE_RANGE_WRITE);
	int failure = n < 0 ? errno : 0;
	if (close(to) < 0 && !failure)
		failure = errno;
	if (cli_interrupted())
		return err_set(e, ERR_CLOSED, "interrupted");
	return failure ? err_sys(e, ERR_IO, failure, "cannot write %s", path) : 0;
}

int founder_put(const struct founder *f, int fd, const char *movable, const char *name,
		struct err *e)
{
	char path[PATH_MAX + 64], own[32];

	snprintf(path, sizeof path, "%s/%s", f->dir, name);
	if (f->node->control != CONF_CONTROL_SSH)
		return movable && rename(movable, path) == 0 ? 0 : copy_local(fd, path, e);
	/* Concurrent uploads each need their own file position. */
	snprintf(own, sizeof own, "/proc/self/fd/%d", fd);
	int copy = open(own, O_RDONLY | O_CLOEXEC);
	if (copy < 0)
		return err_sys(e, ERR_IO, errno, "cannot open %s", own);
	int rc = ssh_upload(f->node, copy, path, e);
	close(copy);
	return rc;
}
