#include "agent/node/metrics_host.h"

#include "agent/base/pauses.h"
#include "agent/request/base/service.h"
#include "agent/request/report/certificates.h"
#include "common/clock.h"
#include "common/disk_wait.h"
#include "common/metrics_text.h"
#include "common/version.h"

#include <dirent.h>
#include <stdio.h>
#include <sys/resource.h>
#include <unistd.h>

static void put_disk(struct service *svc, struct buf *b)
{
	struct statvfs fs;
	bool responds = disk_wait_statvfs(svc->conf->data, &fs) == 0;
	uint64_t room = responds ? disk_space(svc->env->disk, svc->conf->data) : UINT64_MAX;

	if (room != UINT64_MAX)
		metrics_one(b, "drover_disk_free_bytes", "gauge", "Free space on the data disk.",
			    (double)room);
	if (responds)
		metrics_one(b, "drover_disk_size_bytes", "gauge", "Size of the data disk.",
			    (double)fs.f_blocks * (double)fs.f_frsize);
	uint64_t full_s = atomic_load(&svc->disk_full_s);
	metrics_family(
		b, "drover_disk_full_in_seconds", "gauge",
		"Forecast of the time until the data disk is full; absent unless it is filling.");
	if (full_s)
		metrics_sample(b, "drover_disk_full_in_seconds", "", (double)full_s);
}

/* Without TLS there are no certificates. */
static void put_certificates(struct service *svc, struct buf *b)
{
	static const char *const which[][2] = {{"until_s", "certificate=\"node\""},
					       {"authority_until_s", "certificate=\"authority\""},
					       {"https_until_s", "certificate=\"https\""},
					       {"mysql_until_s", "certificate=\"mysql\""}};
	const char *name = "drover_certificate_expiry_timestamp_seconds";
	json_t *cert = certificates_json(svc);

	metrics_family(b, name, "gauge", "Expiry time of a certificate, in seconds since 1970.");
	for (size_t i = 0; i < sizeof which / sizeof which[0]; i++) {
		const json_t *until = json_object_get(cert, which[i][0]);
		if (json_is_integer(until))
			metrics_sample(b, name, which[i][1], (double)json_integer_value(until));
	}
	json_decref(cert);
}

static unsigned open_files(void)
{
	DIR *d = opendir("/proc/self/fd");
	unsigned n = 0;

	while (d && readdir(d))
		n++;
	if (d)
		closedir(d);
	return n > 3 ? n - 3 : 0; /* without ., .. and the directory itself */
}

static void put_process(struct service *svc, struct buf *b)
{
	struct rusage u = {0};
	unsigned long size = 0, resident = 0;
	FILE *f = fopen("/proc/self/statm", "re");

	getrusage(RUSAGE_SELF, &u);
	if (f) {
		if (fscanf(f, "%lu %lu", &size, &resident) != 2)
			resident = 0;
		fclose(f);
	}
	metrics_family(b, "drover_build_info", "gauge", "Always 1; the version is in the label.");
	metrics_sample(b, "drover_build_info", "version=\"" DROVER_VERSION "\"", 1);
	metrics_one(b, "drover_uptime_seconds", "gauge", "Time since the agent started.",
		    (double)(clock_mono_ms() - svc->started_ms) / 1e3);
	metrics_one(b, "drover_process_cpu_seconds_total", "counter", "CPU time used.",
		    (double)(u.ru_utime.tv_sec + u.ru_stime.tv_sec) +
			    (double)(u.ru_utime.tv_usec + u.ru_stime.tv_usec) / 1e6);
	metrics_one(b, "drover_process_paused_seconds_total", "counter",
		    "Time the process spent in pauses long enough to lose leadership.",
		    (double)pauses_ms() / 1e3);
	metrics_one(b, "drover_process_resident_memory_bytes", "gauge", "Memory in use.",
		    (double)resident * (double)sysconf(_SC_PAGESIZE));
	metrics_one(b, "drover_process_open_fds", "gauge", "Open files and sockets.", open_files());
}

void metrics_host_put(struct service *svc, struct buf *b)
{
	put_disk(svc, b);
	put_certificates(svc, b);
	put_process(svc, b);
}
