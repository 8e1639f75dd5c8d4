#include "agent/repair/digest_vote.h"

static json_t *field(const struct digest_vote *v, const char *list, const char *namespace)
{
	return json_object_get(json_object_get(v->digests, list), namespace);
}

static bool agrees(const struct digest_vote *v, const struct digest_vote *reference,
		   const char *namespace)
{
	json_t *own = field(v, "namespaces", namespace), *hex;
	json_t *wanted = field(reference, "namespaces", namespace);
	json_t *tables = field(reference, "tables", namespace);
	const char *table;

	/* A namespace that was never written to has no digest. */
	if (!json_is_true(json_object_get(v->digests, "part")))
		return own == wanted || json_equal(own, wanted);
	/* Very long lists of tables are omitted. */
	json_object_foreach(field(v, "tables", namespace), table, hex)
	{
		if (tables && !json_equal(hex, json_object_get(tables, table)))
			return false;
	}
	return true;
}

static bool is_majority(const struct digest_vote *votes, size_t n, size_t count)
{
	size_t voters = 0;

	for (size_t i = 0; i < n; i++)
		voters += votes[i].voter;
	return 2 * count > voters;
}

bool digest_vote_has_quorum(const struct digest_vote *votes, size_t n)
{
	size_t count = 0;

	for (size_t i = 0; i < n; i++)
		count += votes[i].voter && votes[i].digests;
	return is_majority(votes, n, count);
}

static const struct digest_vote *find_reference(const struct digest_vote *votes, size_t n,
						const char *namespace)
{
	for (size_t i = 0; i < n; i++) {
		size_t count = 0;
		for (size_t k = 0; k < n && votes[i].voter && votes[i].digests; k++)
			count += votes[k].voter && votes[k].digests &&
				 agrees(&votes[k], &votes[i], namespace);
		if (is_majority(votes, n, count))
			return &votes[i];
	}
	return NULL;
}

void digest_vote_count(struct digest_vote *votes, size_t n, const char *namespace)
{
	const struct digest_vote *reference = find_reference(votes, n, namespace);

	for (struct digest_vote *v = votes; v < votes + n; v++) {
		if (!v->digests || (reference ? agrees(v, reference, namespace) : !v->voter))
			continue;
		if (v->differences++ == 0)
			snprintf(v->namespace, sizeof v->namespace, "%s", namespace);
	}
}

const char *digest_vote_generated(const struct digest_vote *votes, size_t n, const char *namespace)
{
	const char *table;
	json_t *hex;

	for (const struct digest_vote *a = votes; a < votes + n; a++) {
		for (const struct digest_vote *b = a + 1; b < votes + n; b++) {
			if (!agrees(a, b, namespace) && !agrees(b, a, namespace))
				continue;
			json_object_foreach(field(a, "generated", namespace), table, hex)
			{
				json_t *other =
					json_object_get(field(b, "generated", namespace), table);
				if (other && !json_equal(hex, other))
					return table;
			}
		}
	}
	return NULL;
}

bool digest_vote_is_decided(const struct digest_vote *votes, size_t n)
{
	size_t count = 0;

	for (size_t i = 0; i < n; i++)
		count += votes[i].voter && !votes[i].missing && !votes[i].differences;
	return is_majority(votes, n, count);
}

/* Releases before 0.5.0 do not say how recent their list of namespaces is, so one that they omit
 * may just have been dropped. */
static bool has_say(const struct digest_vote *v, const char *namespace)
{
	return field(v, "namespaces", namespace) || json_object_get(v->digests, "meta_index");
}

static bool has_agreed(const struct digest_vote *v, const struct digest_vote *self,
		       const char *namespace)
{
	return json_is_true(field(v, "agreed", namespace)) &&
	       json_equal(json_object_get(v->digests, "libraries"),
			  json_object_get(self->digests, "libraries"));
}

struct digest_verdict digest_vote_judge(const struct digest_vote *all, size_t n, size_t self,
					const char *namespace)
{
	struct digest_vote votes[DIGEST_JUDGED_MAX] = {0};
	struct digest_verdict v = {.unanimous = true};
	size_t witnesses = 0;

	for (size_t i = 0; i < n; i++)
		votes[i] = (struct digest_vote){
			.voter = all[i].voter,
			.digests = has_say(&all[i], namespace) ? all[i].digests : NULL};
	const struct digest_vote *own = &votes[self],
				 *reference = find_reference(votes, n, namespace);
	for (size_t i = 0; i < n; i++) {
		bool responded = votes[i].voter && votes[i].digests;
		bool same = responded && agrees(own, &votes[i], namespace);
		v.same |= (unsigned)same << i;
		v.unanimous &= same || !votes[i].voter;
		v.disputed |= responded && !same;
		witnesses += responded && reference && agrees(&votes[i], reference, namespace) &&
			     has_agreed(&votes[i], own, namespace);
	}
	v.confirmed = reference && agrees(own, reference, namespace);
	v.outvoted = reference && !v.confirmed;
	v.proven =
		v.outvoted && has_agreed(own, own, namespace) && is_majority(votes, n, witnesses);
	return v;
}

struct digest_verdict digest_vote_judge_copy(const struct digest_vote *votes, size_t n, size_t self,
					     const char *namespace, uint64_t id)
{
	char key[24];

	snprintf(key, sizeof key, "%llu", (unsigned long long)id);
	return json_object_get(json_object_get(votes[self].digests, "by_id"), key)
		       ? digest_vote_judge(votes, n, self, namespace)
		       : (struct digest_verdict){.confirmed = true, .same = ~0u};
}
