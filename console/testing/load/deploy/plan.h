/* What a load test in containers consists of: services, their files, secrets and volumes.
 *
 * plan_make fills it from the options of `drover load generate`; what a database needs comes from a
 * table (databases.h). Two writers turn it into files (write.h). They know nothing of databases,
 * and nothing here knows of Compose or Kubernetes: on both, a service is reached by its host name.
 *
 * All texts are plain: writers quote them. They belong to the plan, which is changed only while it
 * is made. Threads: one at a time.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DEPLOY_PLAN_H
#define DROVER_CONSOLE_TESTING_LOAD_DEPLOY_PLAN_H

#include "common/buf.h"
#include "common/err.h"
#include "console/testing/load/datagen/schema.h"

#define PLAN_WORKERS_MAX 256
#define PLAN_WORDS_MAX 48
#define PLAN_ENVIRONMENT_MAX 32
#define PLAN_MOUNTS_MAX 6
#define PLAN_WAITS_MAX 2
#define PLAN_PORTS_MAX 2
#define PLAN_NOTES_MAX 4
#define PLAN_VOLUMES_MAX 3
#define PLAN_FILES_MAX 2

#define PLAN_NAME "loadtest"		 /* of the network, and the default namespace */
#define PLAN_AGGREGATOR_PORT 9090u	 /* of its service */
#define PLAN_KEEPER PLAN_NAME "-results" /* holds the results on Kubernetes */
#define PLAN_USER 10001u		 /* of drover's image */

/* --- the options --- */

struct plan_preset {
	const char *name;
	uint32_t workers;
	uint32_t cpu_milli; /* thousandths of a processor */
	uint64_t memory_bytes;
	uint64_t tmpfs_bytes;
	uint64_t disk_bytes; /* of the database's volume on Kubernetes */
	uint64_t rows;	     /* of each table */
	uint32_t batch;
};
extern const struct plan_preset plan_presets[]; /* ends with name NULL */

struct plan_options {
	const char *source;   /* name of a database: databases.h */
	const char *schema;   /* the file's path */
	const char *workload; /* the file's path; NULL: reads and updates of single rows */
	const char *image;    /* with drover and the databases' client libraries */
	uint32_t workers;
	uint32_t cpu_milli; /* of each worker, and of the database */
	uint64_t memory_bytes;
	bool tmpfs; /* the database keeps its data in memory */
	uint64_t tmpfs_bytes;
	uint64_t disk_bytes;
	uint64_t rows;
	uint32_t batch;
	uint64_t seed;
	/* The mixed phase after the filling. Texts as the worker's flags take them; NULL: unset. */
	const char *duration, *warm_up, *rate, *stages, *find_limit, *read_ratio, *hot_keys;
	const char *tables; /* as --tables takes them; NULL: all */
	const char *report_interval;
	/* More flags, as "--concurrency=4"; each list ends with NULL, and may be NULL. */
	const char *const *worker_flags, *const *aggregator_flags;
	/* Of Kubernetes. It must exist, and may hold other things. NULL: PLAN_NAME is created. */
	const char *namespace;
	const char *results; /* host directory for results; NULL: beside the generated files */
	const char *listen;  /* IP:PORT of this machine for the aggregator's page; NULL: none */
};

/* --- the resulting plan --- */

struct plan_pair {
	const char *name, *value;
};

enum plan_mount_kind {
	PLAN_FILE,   /* one of the plan's files; source: its name */
	PLAN_SECRET, /* the plan's password */
	PLAN_VOLUME, /* source: its name */
	PLAN_MEMORY, /* a tmpfs of size_bytes */
};

struct plan_mount {
	enum plan_mount_kind kind;
	const char *source;
	const char *path; /* in the container */
	uint64_t size_bytes;
};

struct plan_volume {
	const char *name;
	uint64_t size_bytes;
	/* For people to look into: on Compose it is this directory of the machine. NULL: a volume.
	 */
	const char *directory;
	bool shared; /* all services need the same files; otherwise each may have its own */
};

enum plan_life {
	PLAN_LASTING,
	PLAN_ONCE,	/* ends when its work is done */
	PLAN_ON_DEMAND, /* the same, but only when somebody starts it */
};

/* A list of words; ends with NULL. */
struct plan_words {
	const char *p[PLAN_WORDS_MAX + 1];
	size_t n;
};

struct plan_service {
	const char *name;
	/* How others reach it. In a shared namespace it has a prefix, so that the test does not
	 * replace somebody's Service "mysql". */
	const char *host;
	const char *part; /* what it is, for file names: "populate" of populate-3 */
	const char *image;
	enum plan_life life;
	bool own;  /* drover's image, which works as any user */
	bool root; /* with Compose it starts as root, to read the password, even if its image does
		      not */
	bool collects; /* what it writes to the results volume must outlast it */
	uint32_t user; /* id of the image's unprivileged user and group, as which Kubernetes runs it
			*/
	/* Needs what others have written to a volume that is not shared: it is only possible where
	 * all run on one machine. */
	bool beside_others;
	uint32_t retries;	      /* restarts after a failure, unless it is PLAN_LASTING */
	uint32_t group;		      /* of the files in its volumes; 0: the image sees to it */
	struct plan_words entrypoint; /* empty: the image's own */
	struct plan_words command;
	struct plan_words health; /* empty: no check */
	struct plan_pair environment[PLAN_ENVIRONMENT_MAX];
	size_t environment_n;
	struct plan_mount mounts[PLAN_MOUNTS_MAX];
	size_t mounts_n;
	uint32_t cpu_milli;
	uint64_t memory_bytes;
	uint16_t ports[PLAN_PORTS_MAX]; /* that others connect to */
	size_t ports_n;
	const char *publish; /* IP:PORT of this machine that leads to the first one; NULL: none */
	/* It starts after these are healthy, or have started if they have no health check. */
	const struct plan_service *waits[PLAN_WAITS_MAX];
	size_t waits_n;
};

struct plan_file {
	const char *name; /* "schema.yaml"; on Compose in the directory config */
	struct slice text;
};

struct deploy_plan {
	struct plan_options options;
	struct plan_service *services; /* the database, if there is one, comes first */
	size_t services_n;
	struct plan_service
		keeper; /* only on Kubernetes, where a finished Pod's files cannot be read */
	struct plan_volume volumes[PLAN_VOLUMES_MAX];
	size_t volumes_n;
	struct plan_file files[PLAN_FILES_MAX];
	size_t files_n;
	struct plan_file *descriptions; /* of tables, for other programs: no service has them */
	size_t descriptions_n;
	bool secret;			   /* services need the password */
	const char *notes[PLAN_NOTES_MAX]; /* what people should know; sentences without a period */
	size_t notes_n;
	struct plan_text *texts; /* private */
	bool failed;		 /* private: no memory, or a list is full */
};

/* Where the plan's files and the password are in every container. */
#define PLAN_CONFIG "/config"
#define PLAN_PASSWORD "/run/secrets/password"

/* ERR_INVALID: the text names the flag or the line of the schema, and what would be right. */
int plan_make(struct deploy_plan **ret_plan, const struct plan_options *o, struct err *e);
void plan_free(struct deploy_plan *p); /* NULL is fine */

const struct plan_preset *plan_preset_find(const char *name); /* NULL: none */
const struct plan_volume *plan_volume_find(const struct deploy_plan *p, const char *name);
const char *plan_namespace(const struct deploy_plan *p);

/* --- helpers for building a plan --- */

/* All return texts that live as long as the plan; "" after a failure, which plan_make reports. */
const char *plan_text(struct deploy_plan *p, const char *fmt, ...)
	__attribute__((format(printf, 2, 3)));
void plan_word(struct deploy_plan *p, struct plan_words *w, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));
void plan_set(struct deploy_plan *p, struct plan_service *s, const char *name, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));
void plan_mount(struct deploy_plan *p, struct plan_service *s, const struct plan_mount *m);
void plan_note(struct deploy_plan *p, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

#endif
