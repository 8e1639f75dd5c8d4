#include "console/cluster/control/ssh.h"

#include "console/cluster/control/quote.h"
#include "console/cluster/control/ssh_host.h"
#include "console/cluster/control/ssh_log.h"
#include "console/cluster/control/local.h"

#include <errno.h>
#include <signal.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define SCRIPT_BYTES_MAX (512u << 10)
#define TEXT_BYTES_MAX 65536
#define CACHED_BYTES_MIN (1 << 20)
#define HEX_SIZE (2 * crypto_hash_sha256_BYTES + 1)
#define RUN_MS 30000
#define NOT_FOUND_CODE 3
/* Usually free: adduser assigns system accounts upwards from 100, useradd downwards from 999. */
#define FIRST_UID 900

/* The scripts are in files beside this one, each with a description. */
static const char agent_script[] = {
#embed "console/cluster/control/agent.sh" suffix(, )
	0};
static const char directory_script[] = {
#embed "console/cluster/control/directory.sh" suffix(, )
	0};
static const char owner_script[] = {
#embed "console/cluster/control/owner.sh" suffix(, )
	0};
static const char restart_script[] = {
#embed "console/cluster/control/restart.sh" suffix(, )
	0};

/* Returns the directory without ~/. Scripts start in the home directory, so a relative path works.
 */
static const char *dir_of(const struct conf_node *node)
{
	return strncmp(node->dir, "~/", 2) == 0 ? node->dir + 2 : node->dir;
}

/* Begins a script that changes to the node's directory. Unless `uid` is NULL, the script first
 * creates the directory by running directory.sh with that $uid. */
static void begin(struct buf *b, const struct conf_node *node, const char *uid)
{
	buf_init(b, SCRIPT_BYTES_MAX);
	buf_printf(b, "CDPATH= agent=");
	quote_word(b, node->agent);
	buf_printf(b, "\ndir=");
	quote_word(b, dir_of(node));
	if (uid)
		buf_printf(b, "\nname=%s-%s uid=%s\n%s", node->network, node->name, uid,
			   directory_script);
	buf_printf(b, "\ncd -- \"$dir\" 2>/dev/null || { echo \"there is no directory $dir; "
		      "'drover deploy' creates it\"; exit 3; }\n");
	buf_printf(b, "%s", owner_script);
}

void ssh_script_begin(struct buf *b, const struct conf_node *node)
{
	begin(b, node, NULL);
}

static int run(const struct conf_node *node, const char *uid, const char *text,
	       struct buf *ret_said, struct err *e)
{
	struct buf script, said;
	int code = 0;

	begin(&script, node, uid);
	buf_append(&script, text, strlen(text));
	buf_init(&said, SCRIPT_BYTES_MAX);
	int rc = buf_ok(&script)
			 ? ssh_host_run(node, buf_slice(&script), RUN_MS, &said, -1, &code, e)
			 : err_set(e, ERR_LIMIT, "the script for %s is too long", node->name);
	if (rc == 0 && code)
		rc = err_set(e, code == NOT_FOUND_CODE ? ERR_NOT_FOUND : ERR_IO,
			     "on the host of %s: %.*s", node->name,
			     (int)strcspn(buf_str(&said), "\n"), buf_str(&said));
	if (rc == 0 && ret_said)
		buf_append(ret_said, said.data, said.len);
	buf_done(&script);
	buf_done(&said);
	return rc;
}

int ssh_run_as_login(const struct conf_node *node, const char *text, struct buf *ret_said,
		     struct err *e)
{
	return run(node, NULL, text, ret_said, e);
}

int ssh_run(const struct conf_node *node, const char *text, struct buf *ret_said, struct err *e)
{
	struct buf script;

	buf_init(&script, SCRIPT_BYTES_MAX);
	buf_printf(&script, "script_as_owner ");
	quote_word(&script, text);
	int rc = buf_ok(&script)
			 ? ssh_run_as_login(node, buf_str(&script), ret_said, e)
			 : err_set(e, ERR_LIMIT, "the script for %s is too long", node->name);
	buf_done(&script);
	return rc;
}

/* Returns the id of the service account on the first other host that has one; 0: none has. */
static unsigned long uid_elsewhere(const struct cluster_conf *conf, const struct conf_node *node)
{
	unsigned long uid = 0;

	for (uint32_t i = 0; i < conf->nodes_n && !uid; i++) {
		const struct conf_node *other = &conf->nodes[i];
		struct buf said;
		int code;
		if (other->id == node->id || other->control != CONF_CONTROL_SSH || other->removed)
			continue;
		buf_init(&said, 4096);
		if (ssh_host_run(other, slice_str("id -u drover"), RUN_MS, &said, -1, &code,
				 NULL) == 0 &&
		    code == 0)
			uid = strtoul(buf_str(&said), NULL, 10);
		buf_done(&said);
	}
	return uid;
}

int ssh_make_dir(const struct cluster_conf *conf, const struct conf_node *node, struct err *e)
{
	char wanted[24];
	struct buf said;

	buf_init(&said, 4096);
	int rc = run(node, "", "", &said, e);
	if (rc == 0 && strstr(buf_str(&said), "uid=?")) {
		unsigned long others = uid_elsewhere(conf, node);
		snprintf(wanted, sizeof wanted, "%lu", others ? others : FIRST_UID);
		buf_clear(&said);
		rc = run(node, wanted, "", &said, e);
		const char *own = strstr(buf_str(&said), "uid=");
		unsigned long uid = own ? strtoul(own + 4, NULL, 10) : 0;
		/* The other hosts may have been set up at the same time. */
		others = others ? others : uid_elsewhere(conf, node);
		if (uid && others && uid != others)
			fprintf(stderr,
				"%s: the account drover has uid %lu on its host, but %lu on "
				"another, so they cannot share a backup directory "
				"(drover-membership(7), 'The service account')\n",
				node->name, uid, others);
	}
	buf_done(&said);
	return rc;
}

int ssh_ask(const struct conf_node *node, const char *text, char *ret_line, size_t size,
	    struct err *e)
{
	struct buf all, said;

	buf_init(&all, SCRIPT_BYTES_MAX);
	buf_init(&said, SCRIPT_BYTES_MAX);
	buf_printf(&all, "%s%s", agent_script, text);
	int rc = ssh_run_as_login(node, buf_str(&all), &said, e);
	if (rc == 0)
		snprintf(ret_line, size, "%.*s", (int)strcspn(buf_str(&said), "\n"),
			 buf_str(&said));
	buf_done(&all);
	buf_done(&said);
	return rc;
}

static void look(const struct conf_node *node, struct control_look *ret_look)
{
	char line[64], word[16] = "", more[16] = "";
	int pid = 0;
	int rc = ssh_ask(node,
			 "[ -r agent.ini ] || exit 3\n"
			 "state_of \"${pid:-0}\"\n"
			 "echo \"${state:-down} ${pid:-0} $([ \"$state\" ] || was_rebooted)\"\n",
			 line, sizeof line, NULL);

	*ret_look = (struct control_look){.state = CONTROL_UNKNOWN};
	if (rc == ERR_NOT_FOUND)
		*ret_look = (struct control_look){CONTROL_DOWN, 0, CONTROL_LACKS_FILES};
	if (rc || sscanf(line, "%15s %d %15s", word, &pid, more) < 1)
		return;
	ret_look->state = strcmp(word, "down") == 0	? CONTROL_DOWN
			  : strcmp(word, "paused") == 0 ? CONTROL_PAUSED
							: CONTROL_RUNNING;
	if (strcmp(word, "running") == 0 || strcmp(word, "paused") == 0)
		ret_look->pid = pid;
	if (strcmp(more, "rebooted") == 0)
		ret_look->lacks = CONTROL_LACKS_START;
}

/* Returns true if the host does not answer, so that callers keep waiting for the process. */
static bool lives(const struct conf_node *node, pid_t pid)
{
	char script[64], line[64];

	snprintf(script, sizeof script, "state_of %d; echo \"$state\"\n", (int)pid);
	int rc = ssh_ask(node, script, line, sizeof line, NULL);
	return rc ? rc != ERR_NOT_FOUND : line[0] != 0;
}

static int start(const struct conf_node *node, struct control_started *ret_started, struct err *e)
{
	char line[64];
	long long size = 0;
	int pid = 0;
	int rc = ssh_ask(node, "start_agent\n", line, sizeof line, e);

	if (rc)
		return rc;
	if (sscanf(line, "%d %lld", &pid, &size) != 2 || pid <= 0)
		return err_set(e, ERR_IO, "%s: the agent does not start: %s", node->name, line);
	*ret_started = (struct control_started){.pid = pid, .log_from = (off_t)size};
	return 0;
}

/* Starts the restart on the host and returns its pid there. */
static int begin_restart(const struct conf_node *node, const char *id,
			 const struct control_restart *how, int *ret_step, struct err *e)
{
	struct buf step, script;
	char line[64];

	buf_init(&step, SCRIPT_BYTES_MAX);
	buf_printf(&step, "agent=");
	quote_word(&step, node->agent);
	buf_printf(&step, "\n%s%s%s", owner_script, agent_script, restart_script);
	buf_init(&script, SCRIPT_BYTES_MAX);
	buf_printf(&script, "setsid /bin/sh -c ");
	quote_word(&script, buf_str(&step));
	buf_printf(&script, " drover-restart %s %llu %d </dev/null >/dev/null 2>&1 &\necho $!\n",
		   id, (unsigned long long)(how->timeout_ms + 999) / 1000, how->take_next);
	int rc = ssh_ask(node, buf_str(&script), line, sizeof line, e);
	*ret_step = rc ? 0 : (int)strtol(line, NULL, 10);
	buf_done(&step);
	buf_done(&script);
	return rc;
}

/* The restart continues on the host without this program, which only asks repeatedly whether it is
 * complete. */
static int restart(const struct conf_node *node, const struct control_restart *how,
		   struct control_started *ret_started, struct err *e)
{
	char id[17], script[400], line[400] = "", word[16];
	struct err why = {0};
	long long from = 0, to = 0;
	int step, pid = 0, text_at = 0;

	snprintf(id, sizeof id, "%08x%08x", randombytes_random(), randombytes_random());
	int rc = begin_restart(node, id, how, &step, e);
	if (rc)
		return rc;
	snprintf(script, sizeof script,
		 "tries=10\n"
		 "while is_process %d && [ $((tries -= 1)) -gt 0 ]; do\n"
		 "	sleep 0.1 2>/dev/null || sleep 1\n"
		 "done\n"
		 "is_process %d || grep '^%s ' droverd.restart 2>/dev/null ||\n"
		 "	echo '%s failed 0 0 0 its restart was interrupted'\n",
		 step, step, id, id);
	while (rc == 0 && !line[0])
		rc = ssh_ask(node, script, line, sizeof line, &why);
	if (rc)
		return err_set(e, rc,
			       "the restart continues on the host, but its result is unknown: "
			       "%.300s; see 'drover status'",
			       why.text);
	if (sscanf(line + strlen(id), "%15s %d %lld %lld %n", word, &pid, &from, &to, &text_at) !=
	    4)
		return err_set(e, ERR_PROTOCOL, "unexpected output from its host: %s", line);
	*ret_started = (struct control_started){pid, (off_t)from, (off_t)to};
	if (strcmp(word, "started") == 0)
		return 0;
	return err_set(e, strcmp(word, "silent") == 0 ? ERR_TIMEOUT : ERR_IO, "%s",
		       line + strlen(id) + text_at);
}

static bool ended(const struct conf_node *node, const struct control_started *started,
		  char *ret_how, size_t size)
{
	char script[160], line[64];

	/* Checks only the process state. Between fork and exec the process is not recognisable as
	 * an agent yet, and a dead one may still be a zombie. */
	snprintf(script, sizeof script,
		 "stat=$(cat /proc/%d/stat 2>/dev/null)\n"
		 "case ${stat##*) } in '' | [ZX]*) echo ended ;; esac\n",
		 (int)started->pid);
	int rc = ssh_ask(node, script, line, sizeof line, NULL);
	snprintf(ret_how, size, "exited");
	return rc == 0 && strcmp(line, "ended") == 0;
}

static int send_signal(const struct conf_node *node, int number, pid_t *ret_pid, struct err *e)
{
	char script[200], line[64];
	int pid = 0;

	/* The host does the check and the signal, so only microseconds lie between them. */
	snprintf(script, sizeof script,
		 "state_of \"${pid:-0}\"\n"
		 "case $state in running | paused) kill -%d \"$pid\" && echo \"$pid\"%s ;;\n"
		 "*) echo is not running; exit 3 ;; esac\n",
		 number, number == SIGTERM ? " && { kill -CONT \"$pid\" 2>/dev/null || :; }" : "");
	int rc = ssh_ask(node, script, line, sizeof line, e);
	if (rc)
		return rc;
	pid = (int)strtol(line, NULL, 10);
	*ret_pid = pid;
	return 0;
}

/* Uses the program ssh, which handles the terminal's size, keys and colours. */
static int shell(const struct conf_node *node, char *const *argv, int *ret_code, struct err *e)
{
	const char *words[SSH_WORDS_MAX + 9];
	struct ssh_place place;
	struct buf script, command;

	ssh_place_of(node, &place);
	size_t n = ssh_words(&place, words);
	ssh_script_begin(&script, node);
	buf_printf(&script, "export DROVER_NODE=");
	quote_word(&script, node->name);
	buf_printf(&script, "\n[ -z \"$become\" ] || export HOME=\"$PWD\"\nas_owner ");
	for (size_t i = 0; argv[i]; i++) {
		quote_word(&script, argv[i]);
		buf_append(&script, " ", 1);
	}
	if (!argv[0])
		buf_printf(&script, "\"${SHELL:-/bin/sh}\"");
	/* Without exec, because otherwise ssh would not report which signal has killed the
	 * command. */
	buf_printf(&script, "\nexit\n");
	buf_init(&command, 4 * SCRIPT_BYTES_MAX);
	buf_printf(&command, "%s -c ", node->sudo ? SSH_SUDO_SHELL : SSH_SHELL);
	quote_word(&command, buf_str(&script));
	words[n++] = isatty(STDIN_FILENO) ? "-t" : "-T";
	/* Gives up after a while if the host does not answer; ssh prints its name. */
	words[n++] = "-oConnectTimeout=10";
	words[n++] = "-oServerAliveInterval=5";
	words[n++] = "-oServerAliveCountMax=3";
	words[n++] = "--";
	words[n++] = place.host;
	words[n++] = buf_str(&command);
	words[n] = NULL;
	int rc = buf_ok(&script) && buf_ok(&command)
			 ? control_run_here((char *const *)(uintptr_t)words, "/", ret_code, e)
			 : err_set(e, ERR_LIMIT, "the command is too long");
	buf_done(&script);
	buf_done(&command);
	return rc;
}

static int read_hash(int fd, char *ret_hex, struct err *e)
{
	crypto_hash_sha256_state state;
	uint8_t part[65536], hash[crypto_hash_sha256_BYTES];
	ssize_t n;
	off_t at = 0;

	crypto_hash_sha256_init(&state);
	while ((n = pread(fd, part, sizeof part, at)) > 0) {
		crypto_hash_sha256_update(&state, part, (unsigned long long)n);
		at += n;
	}
	if (n < 0)
		return err_sys(e, ERR_IO, errno, "cannot prepare an upload");
	crypto_hash_sha256_final(&state, hash);
	sodium_bin2hex(ret_hex, HEX_SIZE, hash, sizeof hash);
	return 0;
}

/* Returns the SHA-256 of the file. The program is sent to all hosts, but hashed only once. */
static int hash_of(int fd, char ret_hex[HEX_SIZE], struct err *e)
{
	static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
	static struct stat last;
	static char last_hex[HEX_SIZE];
	struct stat now;
	int rc = 0;

	if (fstat(fd, &now))
		return err_sys(e, ERR_IO, errno, "cannot prepare an upload");
	if (now.st_size < CACHED_BYTES_MIN)
		return read_hash(fd, ret_hex, e);
	pthread_mutex_lock(&lock);
	if (now.st_dev != last.st_dev || now.st_ino != last.st_ino || now.st_size != last.st_size ||
	    memcmp(&now.st_mtim, &last.st_mtim, sizeof now.st_mtim) != 0) {
		last = (struct stat){0};
		rc = read_hash(fd, last_hex, e);
		if (rc == 0)
			last = now;
	}
	if (rc == 0)
		memcpy(ret_hex, last_hex, HEX_SIZE);
	pthread_mutex_unlock(&lock);
	return rc;
}

int ssh_holds(const struct conf_node *node, int fd, const char *name, unsigned mode, bool *ret_same,
	      struct err *e)
{
	char hash[HEX_SIZE], script[300];
	struct buf said;
	int rc = hash_of(fd, hash, e);

	if (rc)
		return rc;
	snprintf(script, sizeof script,
		 "f=%s; [ ! -e $f ] || case $(stat -c %%a $f)$(sha256sum <$f) in\n"
		 "%o%s*) echo same ;; esac\n",
		 name, mode, hash);
	buf_init(&said, 4096);
	rc = ssh_run(node, script, &said, e);
	*ret_same = rc == 0 && strcmp(buf_str(&said), "same\n") == 0;
	buf_done(&said);
	return rc;
}

/* Replaces $f by $f.new, or ends the script with a failure and leaves no $f.new. */
#define INSTALL "sync $f.new && mv -f $f.new $f && sync . || { rm -f $f.new; exit 1; }\n"

/* SFTP cannot write as the service account. */
int ssh_upload(const struct conf_node *node, int fd, const char *name, struct err *e)
{
	char become[8], path[2 * CONF_PATH_MAX];
	struct ssh_place place;
	struct buf script;
	int rc = ssh_ask(node, "echo \"$become\"\n", become, sizeof become, e);

	if (rc)
		return rc;
	snprintf(path, sizeof path, "%s/%s", dir_of(node), name);
	if (!become[0])
		return ssh_host_put(node, fd, name[0] == '/' ? name : path, e);
	ssh_place_of(node, &place);
	ssh_script_begin(&script, node);
	buf_printf(&script,
		   "umask 077; as_owner /bin/sh -c 'cat >\"$0\" && echo ok || rm -f \"$0\"' ");
	quote_word(&script, name);
	rc = ssh_link_pipe(&place, buf_str(&script), fd, e);
	buf_done(&script);
	if (rc)
		err_wrap(e, "cannot upload %s to %s", name, place.host);
	return rc;
}

int ssh_put(const struct conf_node *node, int fd, const char *name, unsigned mode, const char *then,
	    struct err *e)
{
	char hash[HEX_SIZE], temporary[CONF_PATH_MAX];
	struct buf script;
	int rc = hash_of(fd, hash, e);

	if (rc)
		return rc;
	snprintf(temporary, sizeof temporary, "%s.new", name);
	rc = ssh_upload(node, fd, temporary, e);
	if (rc)
		return rc;
	buf_init(&script, SCRIPT_BYTES_MAX);
	buf_printf(
		&script,
		"f=%s; case $(sha256sum <$f.new) in %s*) ;;\n"
		"*) rm -f $f.new; echo \"$f was damaged in transit; try again\"; exit 1 ;; esac\n"
		"chmod %o $f.new && " INSTALL "%s",
		name, hash, mode, then);
	rc = ssh_run(node, buf_str(&script), NULL, e);
	buf_done(&script);
	return rc;
}

int ssh_put_text(const struct conf_node *node, int fd, const char *name, unsigned mode,
		 bool dry_run, bool *ret_changed, struct err *e)
{
	char hash[HEX_SIZE], text[TEXT_BYTES_MAX + 1];
	struct buf script, said;
	int rc = hash_of(fd, hash, e);
	ssize_t n = rc ? 0 : pread(fd, text, sizeof text, 0);

	if (rc || n < 0 || (size_t)n == sizeof text)
		return rc ? rc : err_set(e, ERR_LIMIT, "%s is too large to upload", name);
	text[n] = 0;
	buf_init(&script, SCRIPT_BYTES_MAX);
	buf_init(&said, 4096);
	buf_printf(&script,
		   "f=%s; [ ! -e $f ] || case $(stat -c %%a $f)$(sha256sum <$f) in\n"
		   "%o%s*) exit 0 ;; esac\n"
		   "echo new; [ %d = 0 ] || exit 0\n"
		   "umask 077; printf %%s ",
		   name, mode, hash, dry_run);
	quote_word(&script, text);
	buf_printf(&script, " >$f.new && chmod %o $f.new && " INSTALL, mode);
	rc = ssh_run(node, buf_str(&script), &said, e);
	*ret_changed = rc == 0 && said.len > 0;
	explicit_bzero(text, sizeof text);
	if (script.data)
		explicit_bzero(script.data, script.cap);
	buf_done(&script);
	buf_done(&said);
	return rc;
}

const struct control_ops control_ssh = {
	.name = "ssh",
	.look_every_ms = 200,
	.is_slow = true,
	.look = look,
	.lives = lives,
	.start = start,
	.restart = restart,
	.ended = ended,
	.signal = send_signal,
	.open_log = ssh_open_log,
	.shell = shell,
};
