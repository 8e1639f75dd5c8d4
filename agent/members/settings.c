#include "agent/members/settings.h"

#include "common/durable.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#define WARN_MS 60000

struct settings {
	struct agent_conf *conf;
	char path[CONF_PATH_MAX + 16];
	json_t *saved; /* the values in the file; NULL: it is damaged */
	struct log_limit limit;
	_Atomic uint64_t changes;
	pthread_mutex_t lock; /* guards the rest */
	bool started;
	json_int_t incarnation, index;
	json_t *stored, *versions, *overrides, *running, *restart, *ignored;
};

static void replace(json_t **at, json_t *take_json)
{
	json_decref(*at);
	*at = take_json;
}

int settings_new(struct settings **ret_settings, struct agent_conf *conf, struct err *e)
{
	struct settings *s = malloc(sizeof *s);
	json_error_t why;

	if (!s)
		return err_set(e, ERR_NOMEM, "no memory for the settings");
	*s = (struct settings){.conf = conf,
			       .changes = 1,
			       .stored = json_object(),
			       .overrides = conf_setting_overrides(conf),
			       .running = json_object(),
			       .restart = json_object(),
			       .ignored = json_object()};
	pthread_mutex_init(&s->lock, NULL);
	snprintf(s->path, sizeof s->path, "%s/" SETTING_FILE, conf->data);
	json_t *copy = json_load_file(s->path, 0, &why);
	settings_offer(s, copy);
	if (copy || json_error_code(&why) == json_error_cannot_open_file)
		s->saved = json_deep_copy(s->stored);
	else
		log_warn("main", "%s is damaged and will be rewritten: %s", s->path, why.text);
	json_decref(copy);
	*ret_settings = s;
	return 0;
}

void settings_offer(struct settings *s, const json_t *copy)
{
	const json_t *stored = json_object_get(copy, "stored");

	if (!json_is_object(stored) || json_field_int(copy, "index") <= s->index)
		return;
	s->incarnation = json_field_int(copy, "incarnation");
	s->index = json_field_int(copy, "index");
	replace(&s->stored, json_deep_copy(stored));
}

/* Returns the stored values that this node can use, and puts the others in s->ignored. */
static json_t *usable_values(struct settings *s)
{
	struct err e;
	const char *name;
	json_t *value;

	json_object_clear(s->ignored);
	if (conf_setting_check(s->overrides, s->stored, &e) == 0)
		return json_incref(s->stored);
	log_warn("main", "ignoring cluster settings that conflict with agent.ini: %s", e.text);
	json_t *usable = json_object();
	/* Two passes, because a value may be valid only together with one that is added later. */
	for (int pass = 0; pass < 2; pass++) {
		json_object_clear(s->ignored);
		json_object_foreach(s->stored, name, value)
		{
			json_object_set(usable, name, value);
			if (conf_setting_check(s->overrides, usable, &e) == 0)
				continue;
			json_object_del(usable, name);
			json_object_set(s->ignored, name, value);
		}
	}
	return usable;
}

static void note_chosen(struct settings *s, const json_t *usable)
{
	static const struct {
		const char *name;
		enum conf_chosen bit;
	} limits[] = {{"limits.rows", CONF_CHOSEN_ROWS},
		      {"limits.answer_mb", CONF_CHOSEN_ANSWER_MB},
		      {"limits.statement_ms", CONF_CHOSEN_STATEMENT_MS},
		      {"transactions.total_ms", CONF_CHOSEN_TOTAL_MS}};
	/* The bits in `fixed` keep their value until a restart. */
	unsigned chosen = 0, fixed = s->started ? CONF_CHOSEN_ANSWER_MB : 0;

	for (size_t i = 0; i < sizeof limits / sizeof limits[0]; i++)
		if (json_object_get(s->overrides, limits[i].name) ||
		    json_object_get(usable, limits[i].name))
			chosen |= limits[i].bit;
	s->conf->chosen = (chosen & ~fixed) | (s->conf->chosen & fixed);
}

static void apply(struct settings *s)
{
	json_t *usable = usable_values(s);

	json_object_clear(s->restart);
	for (struct conf_setting key = {0}; conf_setting_next(&key);) {
		const char *value = conf_setting_value(&key, s->overrides, usable);
		if (strcmp(value, conf_setting_value(&key, s->running, NULL)) == 0)
			continue;
		if (s->started && !key.live) {
			json_object_set_new(s->restart, key.name, json_string(value));
			continue;
		}
		conf_setting_apply(&key, value, s->conf, NULL);
		if (strcmp(value, key.row->fallback) == 0)
			json_object_del(s->running, key.name);
		else
			json_object_set_new(s->running, key.name, json_string(value));
	}
	note_chosen(s, usable);
	json_decref(usable);
	log_set_level(s->conf->log_level);
	for (int i = 0; i < LOG_PARTS_N; i++) {
		if (s->conf->log_parts[i] != 0)
			log_set_part((enum log_part)i, (enum log_level)(s->conf->log_parts[i] - 1));
	}
}

void settings_start(struct settings *s)
{
	apply(s);
	s->started = true;
}

static json_t *make_copy(const struct settings *s)
{
	return json_pack("{s:I,s:I,s:o}", "incarnation", s->incarnation, "index", s->index,
			 "stored", json_deep_copy(s->stored));
}

/* After a failure, group 0's next entry tries again. */
static void save(struct settings *s, json_t *take_copy)
{
	char *text = json_dumps(take_copy, JSON_COMPACT);
	uint64_t left_out;
	struct err e;
	int rc = text ? durable_save(s->path, slice_str(text), 0600, false, &e)
		      : err_set(&e, ERR_NOMEM, "out of memory");

	if (rc == 0)
		replace(&s->saved, json_incref(json_object_get(take_copy, "stored")));
	else if (log_allowed_every(&s->limit, WARN_MS, &left_out))
		log_warn("main", "cannot save the cluster settings for the next start: %s", e.text);
	free(text);
	json_decref(take_copy);
}

void settings_commit(struct settings *s, struct slice stored, struct slice versions,
		     uint64_t incarnation, uint64_t index)
{
	json_t *values = json_loadb((const char *)stored.p, stored.n, 0, NULL);
	json_t *counts = json_loadb((const char *)versions.p, versions.n, 0, NULL);

	pthread_mutex_lock(&s->lock);
	/* Indexes of different incarnations cannot be compared. */
	bool newer = (json_int_t)index >= s->index ||
		     (incarnation && (json_int_t)incarnation != s->incarnation);
	if (values && newer) {
		s->incarnation = (json_int_t)incarnation;
		s->index = (json_int_t)index;
		if (!json_equal(values, s->stored)) {
			replace(&s->stored, json_incref(values));
			apply(s);
			s->changes++;
		}
		if (counts && !json_equal(counts, s->versions)) {
			replace(&s->versions, json_incref(counts));
			s->changes++;
		}
	}
	json_decref(values);
	json_decref(counts);
	json_t *copy = json_equal(s->stored, s->saved) ? NULL : make_copy(s);
	pthread_mutex_unlock(&s->lock);
	if (copy)
		save(s, copy);
}

void settings_reload(struct settings *s, const struct agent_conf *file)
{
	pthread_mutex_lock(&s->lock);
	replace(&s->overrides, conf_setting_overrides(file));
	apply(s);
	pthread_mutex_unlock(&s->lock);
}

static int put_field(json_t *variables, const char *name, const char *field, const json_t *value)
{
	if (!json_object_get(variables, name))
		json_object_set_new(variables, name, json_object());
	return json_object_set_new(json_object_get(variables, name), field, json_deep_copy(value));
}

json_t *settings_variables(struct settings *s)
{
	json_t *variables = json_object(), *value;
	const char *name;
	int rc = 0;

	pthread_mutex_lock(&s->lock);
	json_object_foreach(s->stored, name, value)
	{
		if (conf_setting_variable(name))
			rc |= put_field(variables, conf_setting_variable(name), "value", value);
	}
	json_object_foreach(s->versions, name, value)
	{
		rc |= put_field(variables, name, "version", value);
	}
	pthread_mutex_unlock(&s->lock);
	if (rc)
		replace(&variables, NULL);
	return variables;
}

uint64_t settings_changes(const struct settings *s)
{
	return s->changes;
}

json_t *settings_status(struct settings *s)
{
	pthread_mutex_lock(&s->lock);
	json_t *status = make_copy(s);
	json_object_set_new(status, "overrides", json_deep_copy(s->overrides));
	json_object_set_new(status, "running", json_deep_copy(s->running));
	json_object_set_new(status, "restart", json_deep_copy(s->restart));
	json_object_set_new(status, "ignored", json_deep_copy(s->ignored));
	pthread_mutex_unlock(&s->lock);
	return status;
}
