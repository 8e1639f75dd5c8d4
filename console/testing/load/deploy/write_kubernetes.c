#include "console/testing/load/deploy/write.h"
#include "console/testing/load/deploy/yaml_out.h"

#include <stdlib.h>
#include <string.h>

#define MIB (UINT64_C(1) << 20)
#define CONFIG_BYTES_MAX (1000u << 10) /* of a ConfigMap, which may have 1 MiB */
#define READABLE_BY_GROUP 0440

/* Names of things in the namespace. Services have the plan's host names. */
#define SECRET PLAN_NAME "-password"
#define CONFIG PLAN_NAME "-config"

static const char *size_text(uint64_t bytes, char ret_text[32])
{
	if (bytes % MIB == 0)
		snprintf(ret_text, 32, "%lluMi", (unsigned long long)(bytes / MIB));
	else
		snprintf(ret_text, 32, "%llu", (unsigned long long)bytes);
	return ret_text;
}

static const char *cpu_text(uint32_t milli, char ret_text[32])
{
	snprintf(ret_text, 32, "%um", milli ? milli : 1);
	return ret_text;
}

/* Kubernetes does not allow '_' or '.' in a volume's name, as in "postgresql_data". */
static const char *volume_name(const char *name, char ret_name[64])
{
	snprintf(ret_name, 64, "%s", name);
	for (char *c = ret_name; *c; c++) {
		if (*c == '_' || *c == '.')
			*c = '-';
	}
	return ret_name;
}

static void put_words(struct yaml_out *y, const char *key, const struct plan_words *w)
{
	if (w->n == 0)
		return;
	y->dollars = true;
	yaml_out_list(y, key);
	for (size_t i = 0; i < w->n; i++)
		yaml_out_text(y, NULL, w->p[i]);
	yaml_out_end(y);
	y->dollars = false;
}

/* --- the beginning of each document --- */

static void put_labels(struct yaml_out *y, const char *key, const char *component)
{
	yaml_out_short_map(y, key);
	yaml_out_text(y, "app.kubernetes.io/name", PLAN_NAME);
	if (component)
		yaml_out_text(y, "app.kubernetes.io/component", component);
	yaml_out_end(y);
}

/* Leaves the document's map open. */
static void begin(const struct deploy_plan *p, struct yaml_out *y, struct buf *b, const char *api,
		  const char *kind, const char *name, const char *component)
{
	yaml_out_begin(y, b);
	yaml_out_map(y, NULL);
	yaml_out_text(y, "apiVersion", api);
	yaml_out_text(y, "kind", kind);
	yaml_out_map(y, "metadata");
	yaml_out_text(y, "name", name);
	if (strcmp(kind, "Namespace") != 0)
		yaml_out_text(y, "namespace", plan_namespace(p));
	put_labels(y, "labels", component);
	yaml_out_end(y);
}

static int end(struct yaml_out *y, struct err *e)
{
	yaml_out_end(y);
	return yaml_out_done(y, e);
}

/* --- Pods --- */

static void put_mount(struct yaml_out *y, const struct plan_mount *m)
{
	char name[64];

	yaml_out_short_map(y, NULL);
	switch (m->kind) {
	case PLAN_FILE:
		yaml_out_text(y, "name", "config");
		yaml_out_text(y, "subPath", m->source);
		break;
	case PLAN_SECRET:
		yaml_out_text(y, "name", "password");
		yaml_out_text(y, "subPath", "password");
		break;
	case PLAN_VOLUME:
		yaml_out_text(y, "name", volume_name(m->source, name));
		break;
	case PLAN_MEMORY:
		yaml_out_text(y, "name", "memory");
		break;
	}
	yaml_out_text(y, "mountPath", m->path);
	if (m->kind == PLAN_FILE || m->kind == PLAN_SECRET)
		yaml_out_bool(y, "readOnly", true);
	yaml_out_end(y);
}

/* Whether it is a volume that the StatefulSet claims for itself. */
static bool is_own_claim(const struct deploy_plan *p, const struct plan_mount *m)
{
	if (m->kind != PLAN_VOLUME)
		return false;
	const struct plan_volume *v = plan_volume_find(p, m->source);
	return !v->shared && !v->directory;
}

/* Whether it is a claim that several Pods mount. Each worker has its own results, and sends them to
 * the aggregator. */
static bool is_common_claim(const struct deploy_plan *p, const struct plan_service *s,
			    const struct plan_mount *m)
{
	return m->kind == PLAN_VOLUME && !is_own_claim(p, m) &&
	       (s->collects || plan_volume_find(p, m->source)->shared);
}

static void put_volume(const struct deploy_plan *p, const struct plan_service *s,
		       struct yaml_out *y, const struct plan_mount *m)
{
	char name[64], text[80];

	if (is_own_claim(p, m))
		return;
	yaml_out_map(y, NULL);
	if (m->kind == PLAN_FILE) {
		yaml_out_text(y, "name", "config");
		yaml_out_short_map(y, "configMap");
		yaml_out_text(y, "name", CONFIG);
	} else if (m->kind == PLAN_SECRET) {
		yaml_out_text(y, "name", "password");
		yaml_out_short_map(y, "secret");
		yaml_out_text(y, "secretName", SECRET);
		yaml_out_number(y, "defaultMode", READABLE_BY_GROUP);
	} else if (m->kind == PLAN_MEMORY) {
		yaml_out_text(y, "name", "memory");
		yaml_out_short_map(y, "emptyDir");
		yaml_out_text(y, "medium", "Memory");
		yaml_out_text(y, "sizeLimit", size_text(m->size_bytes, text));
	} else if (is_common_claim(p, s, m)) {
		yaml_out_text(y, "name", volume_name(m->source, name));
		yaml_out_short_map(y, "persistentVolumeClaim");
		snprintf(text, sizeof text, PLAN_NAME "-%s", name);
		yaml_out_text(y, "claimName", text);
	} else {
		yaml_out_text(y, "name", volume_name(m->source, name));
		yaml_out_short_map(y, "emptyDir");
	}
	yaml_out_end(y);
	yaml_out_end(y);
}

static void put_resources(const struct plan_service *s, struct yaml_out *y)
{
	char text[32];

	yaml_out_map(y, "resources");
	/* Request only a quarter of the CPU limit, so that all Pods fit into a small cluster.
	 * Memory cannot be shared, so it is requested in full. */
	yaml_out_short_map(y, "requests");
	yaml_out_text(y, "cpu", cpu_text(s->cpu_milli / 4, text));
	yaml_out_text(y, "memory", size_text(s->memory_bytes, text));
	yaml_out_end(y);
	yaml_out_short_map(y, "limits");
	yaml_out_text(y, "cpu", cpu_text(s->cpu_milli, text));
	yaml_out_text(y, "memory", size_text(s->memory_bytes, text));
	yaml_out_end(y);
	yaml_out_end(y);
}

static void put_confined(struct yaml_out *y)
{
	yaml_out_map(y, "securityContext");
	yaml_out_bool(y, "allowPrivilegeEscalation", false);
	yaml_out_short_map(y, "capabilities");
	yaml_out_short_list(y, "drop");
	yaml_out_text(y, NULL, "ALL");
	yaml_out_end(y);
	yaml_out_end(y);
	yaml_out_end(y);
}

static void put_container(const struct plan_service *s, struct yaml_out *y)
{
	yaml_out_map(y, NULL);
	yaml_out_text(y, "name", s->part);
	yaml_out_text(y, "image", s->image);
	put_words(y, "command", &s->entrypoint);
	put_words(y, "args", &s->command);
	if (s->environment_n) {
		yaml_out_list(y, "env");
		y->dollars = true;
	}
	for (size_t i = 0; i < s->environment_n; i++) {
		yaml_out_short_map(y, NULL);
		yaml_out_text(y, "name", s->environment[i].name);
		yaml_out_text(y, "value", s->environment[i].value);
		yaml_out_end(y);
	}
	y->dollars = false;
	if (s->environment_n)
		yaml_out_end(y);
	if (s->ports_n)
		yaml_out_list(y, "ports");
	for (size_t i = 0; i < s->ports_n; i++) {
		yaml_out_short_map(y, NULL);
		yaml_out_number(y, "containerPort", s->ports[i]);
		yaml_out_end(y);
	}
	if (s->ports_n)
		yaml_out_end(y);
	if (s->health.n) {
		yaml_out_map(y, "readinessProbe");
		yaml_out_map(y, "exec");
		put_words(y, "command", &s->health);
		yaml_out_end(y);
		yaml_out_number(y, "periodSeconds", 2);
		yaml_out_number(y, "timeoutSeconds", 10);
		yaml_out_end(y);
	}
	put_resources(s, y);
	put_confined(y);
	yaml_out_list(y, "volumeMounts");
	for (size_t i = 0; i < s->mounts_n; i++)
		put_mount(y, &s->mounts[i]);
	yaml_out_end(y);
	yaml_out_end(y);
}

/* A Service leads to a Pod only while that is ready, so a connection shows that the database's own
 * check succeeds. */
static void put_waiting(const struct plan_service *s, struct yaml_out *y)
{
	static const char script[] =
		"until timeout 5 bash -c ': </dev/tcp/$0/$1' $0 $1 2>/dev/null; do sleep 1; done";
	char port[8];
	bool any = false;

	for (size_t i = 0; i < s->waits_n; i++) {
		const struct plan_service *other = s->waits[i];
		struct plan_words words = {
			.p = {"bash", "-c", script, other->host, port},
			.n = 5,
		};
		struct plan_service little = {.cpu_milli = 100, .memory_bytes = 32 * MIB};
		if (other->health.n == 0)
			continue;
		snprintf(port, sizeof port, "%u", other->ports[0]);
		if (!any)
			yaml_out_list(y, "initContainers");
		any = true;
		yaml_out_map(y, NULL);
		yaml_out_text(y, "name", "wait");
		yaml_out_text(y, "image", s->image);
		put_words(y, "command", &words);
		put_resources(&little, y);
		put_confined(y);
		yaml_out_end(y);
	}
	if (any)
		yaml_out_end(y);
}

static bool shares_files(const struct deploy_plan *p, const struct plan_service *s)
{
	for (size_t i = 0; i < s->mounts_n; i++) {
		if (is_common_claim(p, s, &s->mounts[i]))
			return true;
	}
	return false;
}

/* Keeps Pods that share files on one machine: an ordinary volume cannot be mounted on several. */
static void put_affinity(const struct deploy_plan *p, const struct plan_service *s,
			 struct yaml_out *y)
{
	if (!shares_files(p, s))
		return;
	yaml_out_map(y, "affinity");
	yaml_out_map(y, "podAffinity");
	yaml_out_list(y, "requiredDuringSchedulingIgnoredDuringExecution");
	yaml_out_map(y, NULL);
	yaml_out_text(y, "topologyKey", "kubernetes.io/hostname");
	yaml_out_map(y, "labelSelector");
	yaml_out_short_map(y, "matchLabels");
	yaml_out_text(y, PLAN_NAME "-files", "shared");
	yaml_out_end(y);
	yaml_out_end(y);
	yaml_out_end(y);
	yaml_out_end(y);
	yaml_out_end(y);
	yaml_out_end(y);
}

/* With put_confined, what the Pod Security Standard "restricted" requires. */
static void put_pod_security(const struct plan_service *s, struct yaml_out *y)
{
	yaml_out_map(y, "securityContext");
	yaml_out_bool(y, "runAsNonRoot", true);
	yaml_out_number(y, "runAsUser", s->user);
	yaml_out_number(y, "runAsGroup", s->user);
	yaml_out_number(y, "fsGroup", s->user);
	/* Otherwise every start makes all files group-writable, which databases reject. */
	yaml_out_text(y, "fsGroupChangePolicy", "OnRootMismatch");
	yaml_out_short_map(y, "seccompProfile");
	yaml_out_text(y, "type", "RuntimeDefault");
	yaml_out_end(y);
	yaml_out_end(y);
}

static void put_pod(const struct deploy_plan *p, const struct plan_service *s, struct yaml_out *y)
{
	yaml_out_map(y, "template");
	yaml_out_map(y, "metadata");
	yaml_out_map(y, "labels");
	yaml_out_text(y, "app.kubernetes.io/name", PLAN_NAME);
	yaml_out_text(y, "app.kubernetes.io/component", s->name);
	if (shares_files(p, s))
		yaml_out_text(y, PLAN_NAME "-files", "shared");
	yaml_out_end(y);
	yaml_out_end(y);
	yaml_out_map(y, "spec");
	if (s->life != PLAN_LASTING)
		yaml_out_text(y, "restartPolicy", s->retries ? "OnFailure" : "Never");
	/* Service links set variables such as NEO4J_PORT, which images mistake for settings. */
	yaml_out_bool(y, "enableServiceLinks", false);
	yaml_out_bool(y, "automountServiceAccountToken", false);
	put_pod_security(s, y);
	put_affinity(p, s, y);
	put_waiting(s, y);
	yaml_out_list(y, "containers");
	put_container(s, y);
	yaml_out_end(y);
	yaml_out_list(y, "volumes");
	for (size_t i = 0, files = 0; i < s->mounts_n; i++) {
		/* All files are in one volume. */
		if (s->mounts[i].kind != PLAN_FILE || files++ == 0)
			put_volume(p, s, y, &s->mounts[i]);
	}
	yaml_out_end(y);
	yaml_out_end(y);
	yaml_out_end(y);
}

/* --- documents --- */

static void put_claim_spec(struct yaml_out *y, uint64_t bytes)
{
	char text[32];

	yaml_out_map(y, "spec");
	yaml_out_short_list(y, "accessModes");
	yaml_out_text(y, NULL, "ReadWriteOnce");
	yaml_out_end(y);
	yaml_out_map(y, "resources");
	yaml_out_short_map(y, "requests");
	yaml_out_text(y, "storage", size_text(bytes, text));
	yaml_out_end(y);
	yaml_out_end(y);
	yaml_out_end(y);
}

static int write_stateful_set(const struct deploy_plan *p, const struct plan_service *s,
			      struct buf *b, struct err *e)
{
	struct yaml_out y;
	char name[64];

	begin(p, &y, b, "apps/v1", "StatefulSet", s->host, s->name);
	yaml_out_map(&y, "spec");
	yaml_out_number(&y, "replicas", 1);
	yaml_out_text(&y, "serviceName", s->host);
	yaml_out_map(&y, "selector");
	put_labels(&y, "matchLabels", s->name);
	yaml_out_end(&y);
	put_pod(p, s, &y);
	for (size_t i = 0; i < s->mounts_n; i++) {
		if (!is_own_claim(p, &s->mounts[i]))
			continue;
		yaml_out_list(&y, "volumeClaimTemplates");
		yaml_out_map(&y, NULL);
		yaml_out_short_map(&y, "metadata");
		yaml_out_text(&y, "name", volume_name(s->mounts[i].source, name));
		yaml_out_end(&y);
		put_claim_spec(&y, plan_volume_find(p, s->mounts[i].source)->size_bytes);
		yaml_out_end(&y);
		yaml_out_end(&y);
	}
	yaml_out_end(&y);
	return end(&y, e);
}

static int write_job(const struct deploy_plan *p, const struct plan_service *s, struct buf *b,
		     struct err *e)
{
	struct yaml_out y;
	char name[80];

	snprintf(name, sizeof name, PLAN_NAME "-%s", s->name);
	begin(p, &y, b, "batch/v1", "Job", name, s->name);
	yaml_out_map(&y, "spec");
	yaml_out_number(&y, "backoffLimit", s->retries);
	put_pod(p, s, &y);
	yaml_out_end(&y);
	return end(&y, e);
}

static int write_service(const struct deploy_plan *p, const struct plan_service *s, struct buf *b,
			 struct err *e)
{
	struct yaml_out y;
	char name[16];

	begin(p, &y, b, "v1", "Service", s->host, s->name);
	yaml_out_map(&y, "spec");
	put_labels(&y, "selector", s->name);
	yaml_out_list(&y, "ports");
	for (size_t i = 0; i < s->ports_n; i++) {
		snprintf(name, sizeof name, "p%u", s->ports[i]);
		yaml_out_short_map(&y, NULL);
		yaml_out_text(&y, "name", name);
		yaml_out_number(&y, "port", s->ports[i]);
		yaml_out_number(&y, "targetPort", s->ports[i]);
		yaml_out_end(&y);
	}
	yaml_out_end(&y);
	yaml_out_end(&y);
	return end(&y, e);
}

static int write_config(const struct deploy_plan *p, struct buf *b, struct err *e)
{
	struct yaml_out y;
	size_t bytes = 0;

	for (size_t i = 0; i < p->files_n; i++)
		bytes += p->files[i].text.n;
	if (bytes > CONFIG_BYTES_MAX)
		return err_set(e, ERR_LIMIT,
			       "the schema has %zu bytes, but Kubernetes allows %u; use --platform "
			       "docker-compose",
			       bytes, CONFIG_BYTES_MAX);
	begin(p, &y, b, "v1", "ConfigMap", CONFIG, NULL);
	yaml_out_map(&y, "data");
	for (size_t i = 0; i < p->files_n; i++)
		yaml_out_long_text(&y, p->files[i].name, p->files[i].text);
	yaml_out_end(&y);
	return end(&y, e);
}

static int write_secret(const struct deploy_plan *p, const char *password, struct buf *b,
			struct err *e)
{
	struct yaml_out y;

	begin(p, &y, b, "v1", "Secret", SECRET, NULL);
	yaml_out_text(&y, "type", "Opaque");
	yaml_out_map(&y, "stringData");
	yaml_out_text(&y, "password", password);
	yaml_out_end(&y);
	return end(&y, e);
}

static int write_claim(const struct deploy_plan *p, const struct plan_volume *v, struct buf *b,
		       struct err *e)
{
	struct yaml_out y;
	char name[80];

	snprintf(name, sizeof name, PLAN_NAME "-%s", v->name);
	begin(p, &y, b, "v1", "PersistentVolumeClaim", name, NULL);
	put_claim_spec(&y, v->size_bytes);
	return end(&y, e);
}

/* Returns the buffer for one more document of this file. */
static struct buf *document(struct kubernetes_documents *d, const char *part, const char *kind)
{
	char file[sizeof d->p->file];

	snprintf(file, sizeof file, "%s%s%s.yaml", part, part[0] ? "-" : "", kind);
	if (d->n == 0 || strcmp(d->p[d->n - 1].file, file) != 0) {
		struct kubernetes_document *new = &d->p[d->n++];
		memcpy(new->file, file, sizeof file);
		buf_init(&new->text, WRITE_BYTES_MAX);
		return &new->text;
	}
	buf_printf(&d->p[d->n - 1].text, "---\n");
	return &d->p[d->n - 1].text;
}

static int write_services(const struct deploy_plan *p, struct kubernetes_documents *d,
			  struct err *e)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < p->services_n; i++) {
		const struct plan_service *s = &p->services[i];
		if (s->beside_others)
			continue;
		if (s->life == PLAN_LASTING)
			rc = write_stateful_set(p, s, document(d, s->part, "statefulset"), e);
		else
			rc = write_job(p, s, document(d, s->part, "job"), e);
		d->p[d->n - 1].on_demand = s->life == PLAN_ON_DEMAND;
		if (rc == 0 && s->ports_n)
			rc = write_service(p, s, document(d, s->part, "service"), e);
	}
	return rc;
}

/* kubectl applies a directory in the order of the file names. This file is kept apart, because
 * deleting a namespace also deletes what others have put into it. */
static int write_namespace(const struct deploy_plan *p, struct kubernetes_documents *d,
			   struct err *e)
{
	struct yaml_out y;

	begin(p, &y, document(d, "00", "namespace"), "v1", "Namespace", PLAN_NAME, NULL);
	d->p[d->n - 1].apart = true;
	return end(&y, e);
}

int kubernetes_write_plan(const struct deploy_plan *p, const char *password,
			  struct kubernetes_documents *ret_documents, struct err *e)
{
	/* One document each for Namespace, Secret, ConfigMap, keeper, volumes; two per service. */
	struct kubernetes_documents d = {
		.p = calloc(4 + p->volumes_n + 2 * p->services_n, sizeof *d.p)};

	if (!d.p)
		return err_set(e, ERR_NOMEM, "no memory for the files");
	int rc = p->options.namespace ? 0 : write_namespace(p, &d, e);
	if (rc == 0 && p->secret) {
		rc = write_secret(p, password, document(&d, "", "secret"), e);
		d.p[d.n - 1].secret = true;
	}
	if (rc == 0)
		rc = write_config(p, document(&d, "", "configmap"), e);
	for (size_t i = 0; rc == 0 && i < p->volumes_n; i++) {
		if (p->volumes[i].directory)
			rc = write_claim(p, &p->volumes[i],
					 document(&d, p->volumes[i].name, "volume"), e);
	}
	if (rc == 0)
		rc = write_stateful_set(p, &p->keeper, document(&d, p->keeper.part, "statefulset"),
					e);
	if (rc == 0)
		rc = write_services(p, &d, e);
	if (rc == 0)
		*ret_documents = d;
	else
		kubernetes_documents_done(&d);
	return rc;
}

void kubernetes_documents_done(struct kubernetes_documents *d)
{
	for (size_t i = 0; i < d->n; i++) {
		if (d->p[i].secret && d->p[i].text.data)
			explicit_bzero(d->p[i].text.data, d->p[i].text.len);
		buf_done(&d->p[i].text);
	}
	free(d->p);
	*d = (struct kubernetes_documents){0};
}
