/* A row's relevance: fulltext_query.h. Like MySQL, it computes in single precision. */
#include "common/mysql/fulltext_query.h"

#include <math.h>

#define MEMBERS(t, group)                            \
	const struct fulltext_term *t = (group) + 1; \
	(t) < (group) + (group)->size;               \
	(t) += (t)->size

struct scoring {
	const struct fulltext_query *q;
	const struct fulltext_row *row;
	uint16_t *matched; /* the words of the terms that count so far */
	uint16_t matched_n;
};

static bool has_term(const struct scoring *s, const struct fulltext_term *t)
{
	if (t->from == t->to)
		return false;
	if (!t->phrase.n)
		return fulltext_has(s->row, s->q->words[s->q->mentions[t->from]]);
	return t->distance ? fulltext_has_near(s->row, t->phrase, t->distance, s->q->weights)
			   : fulltext_has_phrase(s->row, t->phrase, s->q->weights,
						 s->q->mode == FULLTEXT_MYISAM);
}

/* --- MyISAM --- */

/* The required terms share the weight 1. Beside them, each other one counts a third. */
static float myisam_weight(const struct scoring *s, const struct fulltext_term *group)
{
	float required = 0, sum = 0;

	for (MEMBERS(t, group))
		required += t->sign == '+' ? 1.0f : 0.0f;
	for (MEMBERS(t, group)) {
		float weight = t->is_group ? myisam_weight(s, t) : has_term(s, t) ? 1.0f : 0.0f;
		if (t->sign == (weight != 0 ? '-' : '+'))
			return 0;
		weight *= t->sign == '>'   ? 1.5f
			  : t->sign == '<' ? 1 / 1.5f
			  : t->sign == '~' ? -0.5f
					   : 1;
		sum += weight / (t->sign == '+' ? required : required > 0 ? 3.0f : 1.0f);
	}
	return sum;
}

/* --- InnoDB --- */

struct verdict {
	bool matches;
	int bonus; /* from the operators: -1, 0 or 1 */
};

static int add_bonus(int a, int b)
{
	return a == b ? a : a + b;
}

static struct verdict judge(struct scoring *s, const struct fulltext_term *t);

/* A ~ lowers only the rows that an optional term before it has matched. */
static struct verdict judge_optional(struct scoring *s, const struct fulltext_term *group)
{
	struct verdict all = {0};

	for (MEMBERS(t, group)) {
		if (t->sign == '+' || t->sign == '-' || (t->sign == '~' && !all.matches))
			continue;
		struct verdict one = judge(s, t);
		if (!all.matches)
			all = one;
		if (one.matches && t->sign)
			all.bonus = add_bonus(all.bonus, t->sign == '>' ? 1 : -1);
	}
	return all;
}

static struct verdict judge_group(struct scoring *s, const struct fulltext_term *group)
{
	struct verdict all = judge_optional(s, group);

	for (MEMBERS(t, group)) {
		if (t->sign != '+' && t->sign != '-')
			continue;
		struct verdict one = judge(s, t);
		if (one.matches != (t->sign == '+'))
			return (struct verdict){0};
		all.matches |= one.matches;
		all.bonus = add_bonus(all.bonus, one.bonus);
	}
	return all;
}

static struct verdict judge(struct scoring *s, const struct fulltext_term *t)
{
	uint16_t before = s->matched_n;
	struct verdict v = t->is_group ? judge_group(s, t) : (struct verdict){has_term(s, t), 0};

	for (uint16_t i = t->from; i < t->to; i++)
		s->matched[s->matched_n++] = s->q->mentions[i];
	if (!v.matches)
		s->matched_n = before;
	return v;
}

/* Inverse document frequency. InnoDB counts a word's rows again each time that the search mentions
 * it. A word that is in all rows keeps a tiny weight, because 0 would mean no match. */
static double rarity(const struct fulltext_query *q, const struct fulltext_totals *totals,
		     uint16_t word)
{
	uint64_t rows = 0;

	for (uint16_t i = 0; i < q->mentions_n; i++)
		rows += q->mentions[i] == word ? totals->words[word] : 0;
	return log10(rows && rows != totals->rows ? (double)totals->rows / (double)rows : 1.0001);
}

double fulltext_query_relevance(const struct fulltext_query *q, const struct fulltext_row *row,
				const struct fulltext_totals *totals)
{
	struct scoring s = {q, row, q->matched, 0};

	if (q->mode == FULLTEXT_MYISAM)
		return fmaxf(myisam_weight(&s, q->terms), 0);

	float sum = (float)judge(&s, q->terms).bonus;
	if (!totals)
		return s.matched_n;

	bool *counted = memset(q->counted, 0, q->words_n * sizeof *q->counted);
	for (const uint16_t *word = s.matched; word < s.matched + s.matched_n; word++) {
		if (counted[*word])
			continue;
		double weight = rarity(q, totals, *word);
		sum += (float)(fulltext_count(row, q->words[*word]).times * weight * weight);
		counted[*word] = true;
	}
	return sum;
}
