#include "agent/node/disk_monitor.h"

#include "agent/base/log_queue.h"
#include "agent/consensus/fitness_watch.h"
#include "agent/node/disk_faults.h"
#include "agent/node/node.h"
#include "common/clock.h"
#include "common/disk_wait.h"
#include "common/thread.h"

#include <stdio.h>
#include <unistd.h>

#define PROBE_MS 800 /* so that a slow disk shows in every second */
#define PAUSED_MS 500
#define QUEUE_LOG_MS 500
#define HUNG_ALONE_MS 10000
#define STUCK_CALL_MS 500

/* --- the probe --- */

static void probe(const struct disk *d, const char *path)
{
	static const char block[512];
	struct disk_file *f;

	if (d->open(d->ctx, path, DISK_WRITE, &f, NULL) &&
	    d->open(d->ctx, path, DISK_CREATE, &f, NULL))
		return;
	if (disk_pwrite(d, f, block, sizeof block, 0, NULL) == 0)
		d->sync(f, NULL);
	d->close(f);
}

static void *run_probes(void *ctx)
{
	struct node *n = ctx;
	char path[CONF_PATH_MAX + 32];
	struct statvfs ignored;

	snprintf(path, sizeof path, "%s/disk-probe", n->service.conf->data);
	for (;;) {
		/* If the mount hangs, this thread should block on it before a request's thread
		 * does. */
		disk_wait_statvfs(n->service.conf->data, &ignored);
		uint64_t idle_ms = clock_elapsed(disk_faults_synced_ms(), clock_mono_ms());
		if (idle_ms >= PROBE_MS) {
			probe(n->env.disk, path);
			idle_ms = 0;
		}
		usleep((useconds_t)(PROBE_MS - idle_ms) * 1000);
	}
	return NULL;
}

/* --- the watcher --- */

static void report(struct service *svc, uint32_t wait_ms)
{
	bool injected = faults_applies(svc->faults, FAULT_DISK_HANG, clock_mono_ms()) ||
			faults_applies(svc->faults, FAULT_FSYNC_STALL, clock_mono_ms()) ||
			faults_applies(svc->faults, FAULT_DISK_SLOW, clock_mono_ms());

	problem_found(svc->problems, PROBLEM_DISK_HUNG, 0, 0,
		      injected ? "this is an injected fault; end it with 'drover fault clear'"
			       : "check the disk and its mount (dmesg, iostat -x 1); the node "
				 "resumes automatically when the disk responds",
		      "the disk of %s does not respond: an operation has waited for %u s",
		      svc->conf->data, wait_ms / 1000);
}

static void *watch(void *ctx)
{
	struct node *n = ctx;
	struct service *svc = &n->service;
	uint64_t last_ms = clock_mono_ms(), running_since_ms = last_ms;

	for (;; usleep(FITNESS_SAMPLE_MS * 1000)) {
		uint32_t wait_ms = disk_wait_sample();
		uint64_t now_ms = clock_mono_ms();

		if (now_ms - last_ms > PAUSED_MS)
			running_since_ms = now_ms;
		last_ms = now_ms;
		log_queue_set(wait_ms >= QUEUE_LOG_MS);
		if (wait_ms > now_ms - running_since_ms)
			wait_ms = (uint32_t)(now_ms - running_since_ms);
		bool hung = loop_disk_waited(svc->loop, wait_ms) == FITNESS_HUNG;
		atomic_store(&svc->disk_hung, hung);
		if (wait_ms >= (hung ? FITNESS_HUNG_MS : HUNG_ALONE_MS))
			report(svc, wait_ms);
		else if (!hung)
			problem_gone(svc->problems, PROBLEM_DISK_HUNG, 0);
		if (hung && !node_leads(n))
			rpc_server_abandon(n->rpc, RPC_SQL, STUCK_CALL_MS);
	}
	return NULL;
}

int disk_monitor_run(struct node *n, struct err *e)
{
	int rc = log_queue_start(e);

	if (rc == 0)
		rc = thread_spawn(NULL, "disk-probe", run_probes, n, e);
	return rc ? rc : thread_spawn(NULL, "disk-monitor", watch, n, e);
}
