#include "console/watch/model/news.h"

#include "console/text/json_print.h"

#include <string.h>

static const char *const kind_names[] = {"unknown", "cluster", "status", "look", "log",
					 "entry",   "command", "load",	 "past"};
#define KINDS (sizeof kind_names / sizeof kind_names[0])

const char *news_kind_name(enum news_kind kind)
{
	return kind_names[kind];
}

char *news_print(const struct news *r)
{
	json_t *line = json_object();
	char *text;

	json_object_set_new(line, "t", json_integer((json_int_t)r->at_us));
	if (r->node)
		json_object_set_new(line, "node", json_integer(r->node));
	json_object_set_new(line, "is", json_string(news_kind_name(r->kind)));
	/* json_object_set_new takes a reference of its own. Printing does not change the object. */
	int rc = json_object_set_new(line, "of", json_incref(r->of));
	text = rc ? NULL : json_print(line, JSON_COMPACT);
	json_decref(line);
	return text;
}

static enum news_kind kind_of(const char *name)
{
	for (size_t i = 1; i < KINDS; i++) {
		if (strcmp(name, kind_names[i]) == 0)
			return (enum news_kind)i;
	}
	return NEWS_UNKNOWN;
}

int news_parse(const char *line, size_t size, struct news *ret_news, struct err *e)
{
	json_error_t why;
	json_t *root = json_loadb(line, size, JSON_ALLOW_NUL, &why);

	if (!root)
		return err_set(e, ERR_INVALID, "it is not JSON: %s", why.text);
	const json_t *t = json_object_get(root, "t"), *node = json_object_get(root, "node");
	const char *is = json_string_value(json_object_get(root, "is"));
	json_t *of = json_object_get(root, "of");
	json_int_t id = json_integer_value(node);
	int rc = 0;
	if (!json_is_integer(t) || json_integer_value(t) < 0)
		rc = err_set(e, ERR_INVALID, "'t' is not a timestamp in microseconds");
	else if (node && (!json_is_integer(node) || id < 0 || id > UINT32_MAX))
		rc = err_set(e, ERR_INVALID, "'node' is not a node id");
	else if (!is)
		rc = err_set(e, ERR_INVALID, "'is' (the record type) is missing");
	else if (!json_is_object(of) && kind_of(is) != NEWS_UNKNOWN)
		rc = err_set(e, ERR_INVALID, "'of' (the content) is not an object");
	if (rc == 0)
		*ret_news = (struct news){
			.at_us = (uint64_t)json_integer_value(t),
			.node = (uint32_t)id,
			.kind = kind_of(is),
			.of = json_is_object(of) ? json_incref(of) : NULL,
		};
	json_decref(root);
	return rc;
}

void news_done(struct news *r)
{
	json_decref(r->of);
	r->of = NULL;
}

json_t *news_cluster(const struct cluster_conf *conf)
{
	static const char *const roles[] = {"voter", "learner", "replica"};
	json_t *nodes = json_array();

	for (uint32_t i = 0; i < conf->nodes_n; i++) {
		const struct conf_node *n = &conf->nodes[i];
		if (!n->removed)
			json_array_append_new(nodes,
					      json_pack("{s:i,s:s,s:s,s:s,s:s}", "id", (int)n->id,
							"name", n->name, "role", roles[n->role],
							"peer", n->peer, "rpc", n->rpc));
	}
	return json_pack("{s:s,s:i,s:o}", "id", conf->id, "shards", (int)conf->shards, "nodes",
			 nodes);
}
