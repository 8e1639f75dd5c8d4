#include "common/rpc/conn_state.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void conn_free_feeds(struct rpc_conn *c)
{
	while (c->feeds) {
		struct rpc_feed *f = c->feeds;
		c->feeds = f->next;
		free(f);
	}
}

void conn_renew_feeds(struct rpc_conn *c, struct link *l)
{
	for (struct rpc_feed *f = c->feeds; f; f = f->next) {
		struct rpc_head head = rpc_subscribe_head(f->topic);
		link_enqueue(l, RPC_FRAME_SUBSCRIBE,
			     &(struct link_body){slice_of(head.data, head.n), NULL, 0, NULL},
			     l->queue_bytes_max);
	}
}

void conn_item(struct rpc_conn *c, struct slice frame)
{
	struct rpc_item_frame f;
	rpc_feed_item *item = NULL;
	void *ctx = NULL;

	if (!rpc_item_decode(frame, &f)) {
		link_close(c->link);
		return;
	}
	pthread_mutex_lock(&c->lock);
	for (struct rpc_feed *feed = c->feeds; feed && !item; feed = feed->next) {
		if (strcmp(feed->topic, f.topic) == 0) {
			item = feed->item;
			ctx = feed->ctx;
		}
	}
	pthread_mutex_unlock(&c->lock);
	if (item)
		item(ctx, f.topic, f.number, f.item);
}

int rpc_subscribe(struct rpc_conn *c, const char *topic, rpc_feed_item *item, void *ctx,
		  struct err *e)
{
	struct link *l = NULL;

	if (!topic[0] || strlen(topic) >= RPC_TOPIC_MAX)
		return err_set(e, ERR_INVALID, "a topic must have 1 to %d characters",
			       RPC_TOPIC_MAX - 1);
	struct rpc_feed *f = calloc(1, sizeof *f);
	if (!f)
		return err_set(e, ERR_NOMEM, "no memory for a subscription");
	snprintf(f->topic, sizeof f->topic, "%s", topic);
	f->item = item;
	f->ctx = ctx;
	pthread_mutex_lock(&c->lock);
	for (struct rpc_feed *old = c->feeds; old; old = old->next) {
		if (strcmp(old->topic, topic) == 0) {
			pthread_mutex_unlock(&c->lock);
			free(f);
			return err_set(e, ERR_EXISTS, "already subscribed to %s", topic);
		}
	}
	f->next = c->feeds;
	c->feeds = f;
	if (atomic_load(&c->state) == CONN_UP) {
		struct rpc_head head = rpc_subscribe_head(topic);
		l = link_ref(c->link);
		link_enqueue(l, RPC_FRAME_SUBSCRIBE,
			     &(struct link_body){slice_of(head.data, head.n), NULL, 0, NULL},
			     l->queue_bytes_max);
	}
	pthread_mutex_unlock(&c->lock);
	if (l) {
		link_kick(l);
		link_unref(l);
	}
	return 0;
}
