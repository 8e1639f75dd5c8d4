#include "console/testing/load/deploy/write.h"
#include "console/testing/load/deploy/yaml_out.h"

#include <assert.h>
#include <string.h>

#define MIB (UINT64_C(1) << 20)
#define PAGE_BYTES 4096

/* Compose's units are one small letter. */
static const char *size_text(uint64_t bytes, char ret_text[32])
{
	if (bytes % MIB == 0)
		snprintf(ret_text, 32, "%llum", (unsigned long long)(bytes / MIB));
	else
		snprintf(ret_text, 32, "%llub", (unsigned long long)bytes);
	return ret_text;
}

static void put_words(struct yaml_out *y, const char *key, const char *first,
		      const struct plan_words *w)
{
	if (w->n == 0)
		return;
	yaml_out_list(y, key);
	if (first)
		yaml_out_text(y, NULL, first);
	for (size_t i = 0; i < w->n; i++)
		yaml_out_text(y, NULL, w->p[i]);
	yaml_out_end(y);
}

static bool has_mount(const struct plan_service *s, enum plan_mount_kind a, enum plan_mount_kind b)
{
	for (size_t i = 0; i < s->mounts_n; i++) {
		if (s->mounts[i].kind == a || s->mounts[i].kind == b)
			return true;
	}
	return false;
}

/* Writes a bind mount in the long syntax, because the path may contain a colon. */
static void put_directory(struct yaml_out *y, const char *directory, const char *path)
{
	yaml_out_short_map(y, NULL);
	yaml_out_text(y, "type", "bind");
	yaml_out_text(y, "source", directory);
	yaml_out_text(y, "target", path);
	yaml_out_end(y);
}

/* A tmpfs mount always belongs to root. A service that does not start as root gets a volume of type
 * tmpfs instead, whose owner can be set. */
static bool is_memory_volume(const struct plan_service *s, const struct plan_mount *m)
{
	return m->kind == PLAN_MEMORY && s->group;
}

static void put_mounts(const struct deploy_plan *p, const struct plan_service *s,
		       struct yaml_out *y)
{
	char text[512], size[32];

	bool any = has_mount(s, PLAN_FILE, PLAN_VOLUME) ||
		   (s->group && has_mount(s, PLAN_MEMORY, PLAN_MEMORY));

	if (any)
		yaml_out_list(y, "volumes");
	for (size_t i = 0; i < s->mounts_n; i++) {
		const struct plan_mount *m = &s->mounts[i];
		if (m->kind == PLAN_FILE)
			snprintf(text, sizeof text, "./config/%s:%s:ro", m->source, m->path);
		else if (m->kind == PLAN_VOLUME)
			snprintf(text, sizeof text, "%s:%s", m->source, m->path);
		else if (is_memory_volume(s, m))
			snprintf(text, sizeof text, "%s_memory:%s", s->name, m->path);
		else
			continue;
		if (m->kind == PLAN_VOLUME && plan_volume_find(p, m->source)->directory)
			put_directory(y, plan_volume_find(p, m->source)->directory, m->path);
		else
			yaml_out_text(y, NULL, text);
	}
	if (any)
		yaml_out_end(y);
	for (size_t i = 0; i < s->mounts_n; i++) {
		const struct plan_mount *m = &s->mounts[i];
		if (m->kind == PLAN_MEMORY && !s->group) {
			snprintf(text, sizeof text, "%s:size=%s,mode=1777", m->path,
				 size_text(m->size_bytes, size));
			yaml_out_list(y, "tmpfs");
			yaml_out_text(y, NULL, text);
			yaml_out_end(y);
		} else if (m->kind == PLAN_SECRET) {
			/* Where Compose puts a secret of this name. */
			assert(strcmp(m->path, "/run/secrets/password") == 0);
			yaml_out_short_list(y, "secrets");
			yaml_out_text(y, NULL, "password");
			yaml_out_end(y);
		}
	}
}

static void put_waits(const struct plan_service *s, struct yaml_out *y)
{
	if (s->waits_n == 0)
		return;
	yaml_out_map(y, "depends_on");
	for (size_t i = 0; i < s->waits_n; i++) {
		yaml_out_short_map(y, s->waits[i]->name);
		yaml_out_text(y, "condition",
			      s->waits[i]->health.n ? "service_healthy" : "service_started");
		yaml_out_end(y);
	}
	yaml_out_end(y);
}

/* Failures count only after two minutes: an image may take that long to initialize its data. */
static void put_health(const struct plan_service *s, struct yaml_out *y)
{
	if (s->health.n == 0)
		return;
	yaml_out_map(y, "healthcheck");
	put_words(y, "test", "CMD", &s->health);
	yaml_out_text(y, "interval", "2s");
	yaml_out_text(y, "timeout", "10s");
	yaml_out_number(y, "retries", 30);
	yaml_out_text(y, "start_period", "120s");
	yaml_out_end(y);
}

static void put_user(const struct engine_user *u, struct yaml_out *y)
{
	char text[32];

	snprintf(text, sizeof text, "%u:%u", u->uid, u->gid);
	yaml_out_text(y, "user", text);
	if (u->keep_id)
		yaml_out_text(y, "userns_mode", "keep-id");
}

static void put_limits(const struct plan_service *s, struct yaml_out *y)
{
	char text[32];

	snprintf(text, sizeof text, "%u.%03u", s->cpu_milli / 1000, s->cpu_milli % 1000);
	yaml_out_text(y, "cpus", text);
	yaml_out_text(y, "mem_limit", size_text(s->memory_bytes, text));
}

static void put_network(const struct plan_service *s, struct yaml_out *y)
{
	yaml_out_short_map(y, "networks");
	yaml_out_short_map(y, PLAN_NAME);
	if (strcmp(s->host, s->name) != 0) {
		yaml_out_short_list(y, "aliases");
		yaml_out_text(y, NULL, s->host);
		yaml_out_end(y);
	}
	yaml_out_end(y);
	yaml_out_end(y);
}

static void put_service(const struct deploy_plan *p, const struct plan_service *s,
			const struct engine_user *u, struct yaml_out *y)
{
	char text[96];

	yaml_out_map(y, s->name);
	yaml_out_text(y, "image", s->image);
	if (s->life == PLAN_ON_DEMAND) {
		yaml_out_short_list(y, "profiles");
		yaml_out_text(y, NULL, s->name);
		yaml_out_end(y);
	}
	put_words(y, "entrypoint", NULL, &s->entrypoint);
	put_words(y, "command", NULL, &s->command);
	if (s->own)
		put_user(u, y);
	else if (s->root)
		yaml_out_text(y, "user", "0:0");
	if (s->environment_n)
		yaml_out_map(y, "environment");
	for (size_t i = 0; i < s->environment_n; i++)
		yaml_out_text(y, s->environment[i].name, s->environment[i].value);
	if (s->environment_n)
		yaml_out_end(y);
	put_mounts(p, s, y);
	put_limits(s, y);
	if (s->publish) {
		snprintf(text, sizeof text, "%s:%u", s->publish, s->ports[0]);
		yaml_out_short_list(y, "ports");
		yaml_out_text(y, NULL, text);
		yaml_out_end(y);
	}
	put_health(s, y);
	put_waits(s, y);
	if (s->retries) {
		snprintf(text, sizeof text, "on-failure:%u", s->retries);
		yaml_out_text(y, "restart", text);
	}
	/* Where SELinux rules, containers could not read this directory's files. */
	yaml_out_short_list(y, "security_opt");
	yaml_out_text(y, NULL, "label=disable");
	yaml_out_end(y);
	put_network(s, y);
	yaml_out_end(y);
}

static void put_memory_volume(const struct plan_service *s, const struct plan_mount *m,
			      struct yaml_out *y)
{
	char text[128];

	snprintf(text, sizeof text, "%s_memory", s->name);
	yaml_out_map(y, text);
	yaml_out_map(y, "driver_opts");
	yaml_out_text(y, "type", "tmpfs");
	yaml_out_text(y, "device", "tmpfs");
	/* In pages: podman takes "size" for a quota, which few file systems have. */
	snprintf(text, sizeof text, "nr_blocks=%llu,uid=%u,gid=%u,mode=0750",
		 (unsigned long long)(m->size_bytes / PAGE_BYTES), s->group, s->group);
	yaml_out_text(y, "o", text);
	yaml_out_end(y);
	yaml_out_end(y);
}

static void put_volumes(const struct deploy_plan *p, struct yaml_out *y)
{
	yaml_out_map(y, "volumes");
	for (size_t i = 0; i < p->volumes_n; i++) {
		if (p->volumes[i].directory)
			continue;
		yaml_out_short_map(y, p->volumes[i].name);
		yaml_out_end(y);
	}
	for (size_t i = 0; i < p->services_n; i++) {
		const struct plan_service *s = &p->services[i];
		for (size_t k = 0; k < s->mounts_n; k++) {
			if (is_memory_volume(s, &s->mounts[k]))
				put_memory_volume(s, &s->mounts[k], y);
		}
	}
	yaml_out_end(y);
}

int compose_write_plan(const struct deploy_plan *p, const struct engine_user *u, struct buf *b,
		       struct err *e)
{
	struct yaml_out y;

	yaml_out_begin(&y, b);
	y.dollars = true;
	yaml_out_map(&y, NULL);
	yaml_out_map(&y, "services");
	for (size_t i = 0; i < p->services_n; i++)
		put_service(p, &p->services[i], u, &y);
	yaml_out_end(&y);
	if (p->secret) {
		yaml_out_map(&y, "secrets");
		yaml_out_short_map(&y, "password");
		yaml_out_text(&y, "file", "./secrets/password");
		yaml_out_end(&y);
		yaml_out_end(&y);
	}
	put_volumes(p, &y);
	yaml_out_map(&y, "networks");
	yaml_out_short_map(&y, PLAN_NAME);
	yaml_out_end(&y);
	yaml_out_end(&y);
	yaml_out_end(&y);
	return yaml_out_done(&y, e);
}
