#include "console/data/migrate/claim.h"

#include "common/clock.h"
#include "common/crc32c.h"
#include "common/file.h"
#include "console/data/migrate/bookmark.h"

#include <errno.h>
#include <signal.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define POLL_MS 25
#define CLOSING_MS 2000 /* until a server has noticed that a client is gone */
#define EXPIRY_MS 25000

/* Equal for processes that see the same process ids. */
static unsigned machine_id(void)
{
	char boot[64] = "";
	struct stat pids;

	if (file_read_text("/proc/sys/kernel/random/boot_id", boot, sizeof boot) <= 0 ||
	    stat("/proc/self/ns/pid", &pids))
		return randombytes_random();
	return crc32c((uint32_t)pids.st_ino, boot, strlen(boot));
}

/* 0: it runs on another machine. */
static pid_t process_of(const char *token)
{
	unsigned machine;
	int pid;

	return sscanf(token, "drover-%x-%d-", &machine, &pid) == 2 && machine == machine_id() &&
			       pid > 0
		       ? pid
		       : 0;
}

int claim_new_token(struct migration *m, struct remote *target, struct err *e)
{
	uint64_t locked;

	snprintf(m->token, sizeof m->token, "drover-%08x-%d-%08x", machine_id(), getpid(),
		 randombytes_random());
	int rc = remote_count(target, &locked, e, "SELECT GET_LOCK(%Q, 5)", m->token);
	if (rc == 0 && !locked)
		return err_set(e, ERR_BUSY, "%s did not grant a named lock", target->side->name);
	return rc;
}

static int is_vacant(struct remote *target, const char *token, bool *ret_vacant, struct err *e)
{
	pid_t pid = token[0] ? process_of(token) : 0;
	uint64_t vacant = !token[0] || pid == getpid() || (pid && kill(pid, 0) && errno == ESRCH);
	int rc = vacant ? 0 : remote_count(target, &vacant, e, "SELECT IS_FREE_LOCK(%Q)", token);

	*ret_vacant = vacant;
	return rc;
}

static int replace(struct remote *target, const char *database, const char *role, const char *old,
		   const char *token, struct err *e)
{
	return remote_run(target, e, "UPDATE %N.%N SET %N = %Q WHERE id = 1 AND %N = %Q", database,
			  MIGRATION_TABLE, role, token, role, old);
}

/* ERR_LOCKED: *ret_holder has the role. */
static int try_role(const struct migration *m, struct remote *target, const char *database,
		    const char *role, pid_t *ret_holder, struct err *e)
{
	struct remote_rows row;
	bool vacant = false;
	int rc = remote_query(target, &row, e, "SELECT %N FROM %N.%N", role, database,
			      MIGRATION_TABLE);
	const char *holder = remote_text(&row, 0, 0);

	if (rc == 0 && row.n == 0)
		rc = err_set(e, ERR_CONFLICT, "the row of %s.%s was deleted", database,
			     MIGRATION_TABLE);
	if (rc == 0)
		rc = is_vacant(target, holder, &vacant, e);
	if (rc == 0 && vacant)
		rc = replace(target, database, role, holder, m->token, e);
	if (rc == 0 && !(vacant && target->changes))
		rc = err_set(e, ERR_LOCKED, "another command is working on %s", database);
	*ret_holder = process_of(holder);
	remote_rows_done(&row);
	return rc;
}

static int refuse(const char *database, pid_t holder, bool follows, struct err *e)
{
	char who[64] = "a command on another machine";

	if (holder)
		snprintf(who, sizeof who, "process %d", holder);
	if (!follows)
		return err_set(e, ERR_REFUSED,
			       "%s has been working on %s for too long to wait for it; try again "
			       "later, or stop it if it hangs",
			       who, database);
	return err_set(e, ERR_REFUSED,
		       "%s is already copying or following %s, and only one may; stop it first. "
		       "--verify and --cutover work beside it",
		       who, database);
}

/* With wait_ms 0, it waits only until a dead holder's token has expired. */
static int take_role(const struct migration *m, struct remote *target, const char *role,
		     uint64_t wait_ms, struct err *e)
{
	uint64_t start_ms = clock_mono_ms();
	pid_t holder;
	int rc = 0;

	for (size_t i = 0; i < m->databases_n && rc == 0; i++) {
		while ((rc = try_role(m, target, m->databases[i], role, &holder, e)) ==
			       ERR_LOCKED &&
		       !cli_interrupted()) {
			uint64_t expiry_ms = holder ? CLOSING_MS : EXPIRY_MS;
			if (clock_mono_ms() - start_ms > (wait_ms ? wait_ms : expiry_ms))
				return refuse(m->databases[i], holder, !wait_ms, e);
			progress_tell(m->progress, "waiting: %s", e->text);
			cli_sleep_ms(POLL_MS);
		}
	}
	return rc;
}

static int leave_role(const struct migration *m, struct remote *target, const char *role,
		      struct err *e)
{
	int rc = 0;

	for (size_t i = 0; i < m->databases_n && rc == 0; i++)
		rc = replace(target, m->databases[i], role, m->token, "", e);
	return rc;
}

int claim_follow(const struct migration *m, struct remote *target, struct err *e)
{
	return take_role(m, target, "follower", 0, e);
}

int claim_acquire(const struct migration *m, struct remote *target, uint64_t wait_ms, struct err *e)
{
	if (take_role(m, target, "waiter", wait_ms, e) || take_role(m, target, "owner", wait_ms, e))
		return e->code;
	return leave_role(m, target, "waiter", e);
}

int claim_release(const struct migration *m, struct remote *target, struct err *e)
{
	return leave_role(m, target, "owner", e);
}

int claim_is_wanted(const struct migration *m, struct remote *target, bool *ret_wanted,
		    struct err *e)
{
	*ret_wanted = false;
	for (size_t i = 0; i < m->databases_n && !*ret_wanted; i++) {
		struct bookmark b;
		if (bookmark_read(target, m->databases[i], &b, e))
			return e->code;
		*ret_wanted = b.waiter[0] || strcmp(b.owner, m->token) != 0;
	}
	return 0;
}
