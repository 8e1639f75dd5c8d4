#include "console/proxy/process.h"

#include "common/clock.h"
#include "common/durable.h"
#include "common/systemd.h"
#include "common/thread.h"
#include "common/version.h"
#include "console/proxy/handover.h"
#include "console/proxy/metrics.h"
#include "console/proxy/serve.h"

#include <sys/resource.h>
#include <unistd.h>

#define PART "proxy"
#define REACH_MS 5000

struct proxy_process {
	struct process_options o;
	struct listeners listeners;
	struct proxy_transfer transfer;
	char addresses[CONF_ADDRESS_MAX + CONF_TEXT_MAX + 2];
	struct proxy_counters counters;
	struct proxy_watch_options watching;
	struct serve_options serving;
	struct serve *serve;
	bool is_successor, draining;
};

static void prepare(sigset_t *ret_signals)
{
	struct sigaction hangup;
	struct rlimit files;

	sigemptyset(ret_signals);
	sigaddset(ret_signals, SIGTERM);
	sigaddset(ret_signals, SIGINT);
	sigaddset(ret_signals, HANDOVER_SIGNAL);
	/* SIGHUP is left out if it is ignored (nohup): once blocked, it would still be received. */
	if (sigaction(SIGHUP, NULL, &hangup) == 0 && hangup.sa_handler != SIG_IGN)
		sigaddset(ret_signals, SIGHUP);
	pthread_sigmask(SIG_BLOCK, ret_signals, NULL);
	signal(SIGPIPE, SIG_IGN);
	log_set_priorities(systemd_has_journal());
	if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
		files.rlim_cur = files.rlim_max;
		setrlimit(RLIMIT_NOFILE, &files);
	}
}

/* A first process starts while the cluster is down, but a successor with a wrong cluster file must
 * not replace a proxy that works. */
static int await_node(struct proxy_watch *watch, struct err *e)
{
	struct watch_view view;

	for (uint64_t until_ms = clock_mono_ms() + REACH_MS; clock_mono_ms() < until_ms;) {
		watch_read(watch, &view);
		for (uint32_t i = 0; i < view.nodes_n; i++) {
			if (view.nodes[i].state < WATCH_SILENT)
				return 0;
		}
		usleep(WATCH_POLL_MS * 1000);
	}
	return err_set(e, ERR_UNREACHABLE, "the new process reaches no node; see 'drover status'");
}

static int write_pid(const char *path, pid_t pid, struct err *e)
{
	char text[16];

	snprintf(text, sizeof text, "%d\n", (int)pid);
	return path ? durable_save(path, slice_str(text), 0644, false, e) : 0;
}

static void *run_loop(void *ctx)
{
	const struct proxy_process *p = ctx;

	serve_run(p->serve);
	watch_leave(p->serving.watch);
	log_info(PART, "stopped, pid %d", (int)getpid());
	_exit(0);
}

static int start(struct proxy_process *p, struct err *e)
{
	const struct conf_proxy *s = p->o.settings;
	const int *fds = p->listeners.fds;
	bool tcp = conf_address_is_on(s->listen);
	int rc = listeners_open(&p->listeners, s, e);

	if (rc == 0)
		rc = transfer_open(&p->transfer, p->o.conf, e);
	if (rc)
		return rc;
	snprintf(p->addresses, sizeof p->addresses, "%s%s%s", tcp ? s->listen : "",
		 tcp && s->socket[0] ? ", " : "", s->socket);
	p->watching = (struct proxy_watch_options){.conf = p->o.conf,
						   .settings = s,
						   .members_path = p->o.members_path,
						   .listen = p->addresses,
						   .counters = &p->counters};
	p->serving = (struct serve_options){.conf = p->o.conf,
					    .replays = !s->no_replay,
					    .counters = &p->counters,
					    .transfer = &p->transfer,
					    .drain_ms = s->drain_ms};
	for (int i = LISTENER_TCP; i <= LISTENER_UNIX; i++) {
		if (fds[i] >= 0)
			p->serving.listeners[p->serving.listeners_n++] = fds[i];
	}
	rc = watch_start(&p->serving.watch, &p->watching, e);
	if (rc == 0 && p->is_successor)
		rc = await_node(p->serving.watch, e);
	if (rc == 0)
		rc = serve_new(&p->serve, &p->serving, e);
	if (rc == 0 && fds[LISTENER_METRICS] >= 0)
		rc = proxy_metrics_start(fds[LISTENER_METRICS], p->serving.watch, &p->counters, e);
	if (rc == 0 && !p->is_successor)
		rc = write_pid(p->o.pid_path, getpid(), e);
	return rc ? rc : thread_spawn(NULL, "serve", run_loop, p, e);
}

/* The process may end at any time from here on. */
static void drain(struct proxy_process *p)
{
	log_info(PART, "draining %llu connections for up to %u ms, pid %d",
		 (unsigned long long)p->counters.clients, p->o.settings->drain_ms, (int)getpid());
	p->draining = true;
	serve_drain(p->serve);
}

/* As with drain(), the process may end at any time from here on. */
static void pass_on(struct proxy_process *p)
{
	log_info(PART, "passing %llu connections on, pid %d",
		 (unsigned long long)p->counters.clients, (int)getpid());
	p->draining = true;
	serve_pass_on(p->serve);
}

static void replace(struct proxy_process *p, pid_t sender)
{
	struct err e = {0};
	struct successor successor = {0};
	sigset_t pending;
	char state[32];
	int rc = p->draining ? err_set(&e, ERR_REFUSED, "it is draining already")
			     : handover_start(&p->listeners, &p->transfer, &successor, &e);

	if (rc) {
		err_wrap(&e, "the proxy was not replaced");
		log_error(PART, "%s", e.text);
		handover_respond(sender, 0, &e);
		return;
	}
	/* A request to stop that has arrived meanwhile was meant for the whole proxy. */
	if (sigpending(&pending) == 0 &&
	    (sigismember(&pending, SIGTERM) || sigismember(&pending, SIGINT)))
		kill(successor.pid, SIGTERM);
	snprintf(state, sizeof state, "MAINPID=%d", (int)successor.pid);
	systemd_notify(state);
	if (write_pid(p->o.pid_path, successor.pid, &e))
		log_error(PART, "%s", e.text);
	log_info(PART, "replaced by pid %d", (int)successor.pid);
	handover_respond(sender, successor.pid, NULL);
	if (successor.takes_connections)
		pass_on(p);
	else
		drain(p);
}

static void stop(struct proxy_process *p)
{
	/* The files of a replaced process are its successor's. */
	if (!p->draining) {
		listeners_remove_file(&p->listeners);
		if (p->o.pid_path)
			unlink(p->o.pid_path);
	}
	drain(p);
}

int process_run(const struct process_options *o, struct err *e)
{
	static struct proxy_process p; /* other threads use it until the process ends */
	sigset_t signals;
	siginfo_t info;

	prepare(&signals);
	p.o = *o;
	p.is_successor = handover_init();
	int rc = start(&p, e);
	if (rc && p.serving.watch)
		watch_leave(p.serving.watch);
	if (rc)
		listeners_remove_file(&p.listeners);
	else
		listeners_adopt(&p.listeners);
	if (p.is_successor)
		handover_report(&p.transfer, rc ? e : NULL);
	else if (rc == 0)
		systemd_notify("READY=1");
	if (rc)
		return rc;
	log_info(PART, "ready on %s: cluster %s, drover " DROVER_VERSION ", pid %d", p.addresses,
		 o->conf->id, (int)getpid());
	for (unsigned stops = 0; stops < 2;) {
		int number = sigwaitinfo(&signals, &info);
		if (number == HANDOVER_SIGNAL)
			replace(&p, info.si_pid);
		else if (number > 0 && stops++ == 0)
			stop(&p);
	}
	log_warn(PART, "stopped by a second signal with %llu connections open",
		 (unsigned long long)p.counters.clients);
	watch_leave(p.serving.watch);
	_exit(1);
}
