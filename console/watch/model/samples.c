/* Stores each sample in one block of memory: the sample, its groups, its links, its faults, its
 * text. */
#include "console/watch/model/model_state.h"

#include "common/array.h"
#include "console/text/text.h"

#include <assert.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

/* Samples of this last period are never merged, if a node may keep the maximum number of
 * samples. */
#define WHOLE_US 60000000u
#define SAMPLES_MIN 256
#define GAP_US 1000000u /* a shorter time between two samples of the past is no gap */

static void sample_free(struct sample *s)
{
	json_decref(s->problems);
	json_decref(s->files);
	free(s);
}

void track_free(struct track *t)
{
	for (size_t i = 0; i < t->n; i++)
		sample_free(t->samples[i]);
	free(t->samples);
	free(t);
}

const struct sample *track_last(const struct track *t)
{
	return t->n && !t->samples[t->n - 1]->unknown ? t->samples[t->n - 1] : NULL;
}

void sample_said(const struct sample *s, struct node_status *ret_said)
{
	ret_said->source = s->source;
	ret_said->retries = s->retries;
	ret_said->sync_p50_us = s->sync_p50_us;
	ret_said->problems = s->problems;
	ret_said->files = s->files;
	ret_said->groups_n = s->groups_n;
	ret_said->links_n = s->links_n;
	ret_said->faults_n = s->faults_n;
	memcpy(ret_said->sync_state, s->sync_state, sizeof ret_said->sync_state);
	snprintf(ret_said->error, sizeof ret_said->error, "%s", s->error);
	for (uint32_t i = 0; i < s->groups_n; i++)
		ret_said->groups[i] = s->groups[i];
	for (uint32_t i = 0; i < s->links_n; i++)
		ret_said->links[i] = s->links[i];
	for (uint32_t i = 0; i < s->faults_n; i++)
		ret_said->faults[i] = s->faults[i];
}

struct sample_draft *draft_begin(struct model *m, const struct track *t, uint64_t at_us)
{
	const struct sample *last = track_last(t);
	struct sample_draft *d = &m->draft;

	d->s = last ? *last : (struct sample){.state = NODE_UNREACHABLE, .error = ""};
	sample_said(&d->s, &d->said);
	d->s.at_us = at_us;
	return d;
}

/* --- merging --- */

static bool same_groups(const struct sample *a, const struct sample *b)
{
	if (a->groups_n != b->groups_n)
		return false;
	for (uint32_t i = 0; i < a->groups_n; i++) {
		const struct group_status *x = &a->groups[i], *y = &b->groups[i];
		if (x->group != y->group || x->role != y->role || x->leader != y->leader ||
		    x->term != y->term)
			return false;
	}
	return true;
}

static bool same_links(const struct sample *a, const struct sample *b)
{
	if (a->links_n != b->links_n)
		return false;
	for (uint32_t i = 0; i < a->links_n; i++) {
		const struct link_status *x = &a->links[i], *y = &b->links[i];
		if (x->peer != y->peer || x->up != y->up || x->cut_in != y->cut_in ||
		    x->cut_out != y->cut_out)
			return false;
	}
	return true;
}

static bool same_faults(const struct sample *a, const struct sample *b)
{
	if (a->faults_n != b->faults_n)
		return false;
	for (uint32_t i = 0; i < a->faults_n; i++) {
		if (a->faults[i].peer != b->faults[i].peer ||
		    strcmp(a->faults[i].text, b->faults[i].text) != 0)
			return false;
	}
	return true;
}

/* Whether the samples differ only in numbers. */
static bool may_fold(const struct sample *a, const struct sample *b)
{
	return a->state == b->state && a->unknown == b->unknown && a->lacks == b->lacks &&
	       a->reported == b->reported && a->pid == b->pid &&
	       json_array_size(a->problems) == json_array_size(b->problems) &&
	       strcmp(a->sync_state, b->sync_state) == 0 && same_groups(a, b) && same_links(a, b) &&
	       same_faults(a, b);
}

#define KEEP_WORST(into, from, field)                  \
	do {                                           \
		if ((from)->field > (into)->field)     \
			(into)->field = (from)->field; \
	} while (0)

/* Merges two samples. Their rates are weighted by the time that each covers. */
static void fold(struct sample *into, const struct sample *older, uint64_t older_us,
		 uint64_t newer_us)
{
	double share = (double)older_us / (double)(older_us + newer_us + 1);

	into->writes_per_s += (older->writes_per_s - into->writes_per_s) * share;
	into->reads_per_s += (older->reads_per_s - into->reads_per_s) * share;
	into->commits += older->commits;
	KEEP_WORST(into, older, commit_p50_us);
	KEEP_WORST(into, older, commit_p99_us);
	KEEP_WORST(into, older, sync_p50_us);
	KEEP_WORST(into, older, sync_p99_us);
	KEEP_WORST(into, older, rss_bytes);
	/* The memory after the sample belongs to this file, although readers see it as const. */
	struct group_status *groups = (struct group_status *)(into + 1);
	struct link_status *links = (struct link_status *)(groups + into->groups_n);
	for (uint32_t i = 0; i < into->groups_n; i++) {
		KEEP_WORST(&groups[i], &older->groups[i], lag_entries);
		KEEP_WORST(&groups[i], &older->groups[i], lag_ms);
	}
	for (uint32_t i = 0; i < into->links_n; i++) {
		KEEP_WORST(&links[i], &older->links[i], rtt_us);
		KEEP_WORST(&links[i], &older->links[i], queued_bytes);
	}
}

/* Merges neighbouring samples that are older than whole_us, if together they cover at most
 * 1/fineness of their age. */
static void fold_all(struct track *t, uint64_t now_us, uint64_t whole_us, uint64_t fineness)
{
	uint64_t before_us = t->samples[0]->at_us;
	size_t kept = 0;

	for (size_t i = 0; i < t->n; i++) {
		struct sample *s = t->samples[i];
		struct sample *older = kept ? t->samples[kept - 1] : NULL;
		uint64_t age_us = now_us > s->at_us ? now_us - s->at_us : 0;
		if (older && age_us > whole_us && s->at_us - before_us <= age_us / fineness &&
		    may_fold(older, s)) {
			fold(s, older, older->at_us - before_us, s->at_us - older->at_us);
			sample_free(older);
			t->samples[kept - 1] = s;
			continue;
		}
		if (older)
			before_us = older->at_us;
		t->samples[kept++] = s;
	}
	t->n = kept;
}

/* Frees an eighth of `most` samples. Merges samples that cover as little time as possible, and as a
 * last resort drops the oldest. */
static void make_room(struct track *t, uint64_t now_us, size_t most)
{
	uint64_t whole_us = WHOLE_US * most / MODEL_SAMPLES_MAX;
	size_t enough = most - most / 8;

	for (uint64_t fineness = 4096; fineness >= 16 && t->n > enough; fineness /= 2)
		fold_all(t, now_us, whole_us, fineness);
	if (t->n <= enough)
		return;
	size_t gone = t->n - enough;
	for (size_t i = 0; i < gone; i++)
		sample_free(t->samples[i]);
	t->n = enough;
	memmove(t->samples, t->samples + gone, t->n * sizeof *t->samples);
}

/* --- storing --- */

/* Returns how many samples of this size each node may have. */
static size_t samples_max(const struct model *m, const struct sample_draft *d)
{
	const struct node_status *said = &d->said;
	size_t size_bytes = sizeof d->s + said->groups_n * sizeof said->groups[0] +
			    said->links_n * sizeof said->links[0] +
			    said->faults_n * sizeof said->faults[0];
	size_t most = MODEL_SAMPLES_BYTES_MAX / (m->n * size_bytes);

	return most > MODEL_SAMPLES_MAX ? MODEL_SAMPLES_MAX
	       : most < SAMPLES_MIN	? SAMPLES_MIN
					: most;
}

static struct sample *copy_of(const struct sample_draft *d)
{
	const struct node_status *said = &d->said;
	size_t groups = said->groups_n * sizeof said->groups[0];
	size_t links = said->links_n * sizeof said->links[0];
	size_t faults = said->faults_n * sizeof said->faults[0];
	size_t error = strlen(said->error) + 1;
	struct sample *s = malloc(sizeof *s + groups + links + faults + error);

	if (!s)
		return NULL;
	char *behind = (char *)(s + 1);
	*s = d->s;
	s->source = said->source;
	s->retries = said->retries;
	s->problems = json_incref((json_t *)(uintptr_t)said->problems);
	s->files = json_incref((json_t *)(uintptr_t)said->files);
	s->groups_n = said->groups_n;
	s->links_n = said->links_n;
	s->faults_n = said->faults_n;
	memcpy(s->sync_state, said->sync_state, sizeof s->sync_state);
	s->groups = memcpy(behind, said->groups, groups);
	s->links = memcpy(behind + groups, said->links, links);
	s->faults = memcpy(behind + groups + links, said->faults, faults);
	s->error = memcpy(behind + groups + links + faults, said->error, error);
	return s;
}

void keep_draft(struct model *m, struct track *t)
{
	size_t most = samples_max(m, &m->draft);
	const struct sample *before = track_last(t);
	struct sample *s;

	if (t->n >= most) {
		make_room(t, m->end_us, most);
		before = track_last(t);
	}
	s = ARRAY_RESERVE(t->samples, t->room, t->n + 1) ? copy_of(&m->draft) : NULL;
	if (!s)
		return;
	t->samples[t->n++] = s;
	t->silent = *s;
	t->silent.reported = false;
	events_compare(m, t, before, s);
}

static bool prepend(struct track *t, struct sample *take_sample)
{
	if (!take_sample)
		return false;
	if (!ARRAY_RESERVE(t->samples, t->room, t->n + 1)) {
		sample_free(take_sample);
		return false;
	}
	memmove(t->samples + 1, t->samples, t->n++ * sizeof *t->samples);
	t->samples[0] = take_sample;
	return true;
}

void keep_older_draft(struct model *m, struct track *t, uint64_t until_us)
{
	uint64_t at_us = m->draft.s.at_us, next_us = t->n ? t->samples[0]->at_us : m->end_us;

	if (at_us >= next_us || t->n + 2 > samples_max(m, &m->draft))
		return;
	if (t->n == 0 || until_us + GAP_US < next_us) {
		struct sample *gap = malloc(sizeof *gap);
		if (gap)
			*gap = (struct sample){.at_us = until_us < next_us ? until_us : next_us,
					       .unknown = true,
					       .error = ""};
		if (!prepend(t, gap))
			return;
	}
	prepend(t, copy_of(&m->draft));
	m->begin_us = at_us < m->begin_us ? at_us : m->begin_us;
	m->past_version++;
}

void samples_age(struct model *m, uint64_t now_us)
{
	for (size_t i = 0; i < m->n; i++) {
		struct track *t = m->tracks[i];
		const struct sample *last = track_last(t);
		uint64_t silent_us = t->word_us + MODEL_STALE_US;
		if (!last || !last->reported || now_us <= silent_us)
			continue;
		draft_begin(m, t, silent_us > last->at_us ? silent_us : last->at_us)->s.reported =
			false;
		keep_draft(m, t);
	}
}

/* --- finding --- */

size_t samples_until(const struct track *t, uint64_t at_us)
{
	size_t low = 0, high = t->n;

	while (low < high) {
		size_t middle = low + (high - low) / 2;
		if (t->samples[middle]->at_us <= at_us)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

const struct sample *model_at(const struct model *m, size_t i, uint64_t at_us)
{
	assert(i < m->n);
	const struct track *t = m->tracks[i];
	size_t n = samples_until(t, at_us);

	if (n == 0 || t->samples[n - 1]->unknown)
		return NULL;
	/* The agents' history covers the wait for the first status. */
	if (n > 1 && at_us < m->opened_us + MODEL_STALE_US && t->samples[n - 1]->state == NODE_UP &&
	    t->samples[n - 1]->groups_n == 0 && t->samples[n - 2]->reported)
		return t->samples[n - 2];
	/* Silence between two samples has its own sample (samples_age), but silence after the
	 * newest one does not have one yet. */
	if (n == t->n && at_us > t->word_us + MODEL_STALE_US)
		return &t->silent;
	return t->samples[n - 1];
}

const struct sample *model_after(const struct model *m, size_t i, uint64_t at_us)
{
	assert(i < m->n);
	const struct track *t = m->tracks[i];
	size_t n = samples_until(t, at_us);

	return n < t->n ? t->samples[n] : NULL;
}

const struct group_status *sample_group(const struct sample *s, unsigned group)
{
	return group_status_find(s->groups, s->groups_n, group);
}

const struct link_status *sample_link(const struct sample *s, uint32_t peer)
{
	for (uint32_t i = 0; i < s->links_n; i++) {
		if (s->links[i].peer == peer)
			return &s->links[i];
	}
	return NULL;
}

double sample_latency_ms(const struct sample *s, bool p99)
{
	double commit_us = p99 ? s->commit_p99_us : s->commit_p50_us,
	       sync_us = p99 ? s->sync_p99_us : s->sync_p50_us, rtt_us = NAN;
	bool follows = false;

	for (uint32_t i = 0; i < s->groups_n; i++)
		follows |= s->groups[i].role != ROLE_LEADER;
	for (uint32_t i = 0; i < s->links_n; i++)
		if (s->links[i].up && s->links[i].rtt_us >= 0)
			rtt_us = fmin(rtt_us, (double)s->links[i].rtt_us);
	return fmax(s->commits ? commit_us : NAN,
		    (follows || !s->commits) && sync_us > 0 ? sync_us + fmax(rtt_us, 0) : NAN) /
	       1000;
}

uint32_t sample_faults(const struct sample *s, uint32_t peer, char *ret_text, size_t size)
{
	struct text t = text_in(ret_text, size);
	uint32_t left_ms = 0;

	ret_text[0] = 0;
	for (uint32_t i = 0; i < s->faults_n; i++) {
		const struct fault_status *f = &s->faults[i];
		if (f->peer != peer)
			continue;
		text_put(&t, "%s%s", ret_text[0] ? ", " : "", f->text);
		if (f->left_ms > left_ms)
			left_ms = f->left_ms;
	}
	return left_ms;
}
