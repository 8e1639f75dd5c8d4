#include "console/testing/faults/fault_spec.h"

#include "console/text/text.h"

#include <stdlib.h>
#include <string.h>

static uint64_t bit(uint32_t node)
{
	return UINT64_C(1) << node;
}

/* --- faults and amounts --- */

static enum fault_kind kind_of(const char *word)
{
	for (int kind = FAULT_CUT; kind < FAULT_KINDS; kind++) {
		if (strcmp(fault_forms[kind].name, word) == 0)
			return (enum fault_kind)kind;
	}
	return FAULT_KINDS;
}

/* Returns the number of words that are targets. */
static int count_targets(int argc, char *const *argv)
{
	int n = 0;

	while (n < argc && kind_of(argv[n]) == FAULT_KINDS && strcmp(argv[n], "types") != 0)
		n++;
	return n;
}

/* A number without a unit means milliseconds, the usual magnitude for networks and disks. */
static bool parse_ms(const char *text, uint64_t *ret_ms)
{
	char *end;
	unsigned long long ms = strtoull(text, &end, 10);

	if (text[0] < '0' || text[0] > '9')
		return false;
	if (*end)
		return duration_parse(text, ret_ms);
	*ret_ms = ms;
	return true;
}

static bool parse_delay(const char *text, struct fault *f)
{
	static const char *const signs[] = {"±", "+-"};
	char main[40];
	uint64_t ms;

	snprintf(main, sizeof main, "%s", text);
	for (size_t i = 0; i < 2; i++) {
		char *sign = strstr(main, signs[i]);
		if (!sign)
			continue;
		if (!parse_ms(sign + strlen(signs[i]), &f->spread))
			return false;
		*sign = 0;
	}
	if (!parse_ms(main, &ms) || ms > INT64_MAX)
		return false;
	f->amount = (int64_t)ms;
	return true;
}

static bool parse_signed(const char *text, enum fault_unit unit, int64_t *ret_amount)
{
	bool is_minus = text[0] == '-';
	const char *digits = text + (is_minus || text[0] == '+');
	uint64_t n;
	char *end;

	if (unit == FAULT_MS) {
		if (!parse_ms(digits, &n))
			return false;
	} else {
		n = strtoull(digits, &end, 10);
		if (end == digits || (*end && strcmp(end, "ppm") != 0))
			return false;
	}
	if (n > INT64_MAX)
		return false;
	*ret_amount = is_minus ? -(int64_t)n : (int64_t)n;
	return true;
}

/* Parses "64k" or "1.5%". */
static bool parse_scaled(const char *text, enum fault_unit unit, int64_t *ret_amount)
{
	static const char letters[] = "kMG";
	char *end;
	double n = strtod(text, &end), scale = unit == FAULT_SHARE ? 10 : 1;
	const char *letter = *end ? strchr(letters, *end) : NULL;

	if (end == text || n < 0 || n > 1e15)
		return false;
	for (const char *p = letters; unit == FAULT_BYTES_S && letter && p <= letter; p++)
		scale *= 1000;
	end += unit == FAULT_BYTES_S ? letter != NULL : *end == '%';
	/* Also accepts the form in which rates are printed: "64kB/s". */
	if (unit == FAULT_BYTES_S)
		end += *end == 'B';
	if (unit == FAULT_BYTES_S && strcmp(end, "/s") == 0)
		end += 2;
	*ret_amount = (int64_t)(n * scale + 0.5);
	return !*end;
}

static bool parse_amount(const char *text, struct fault *f)
{
	enum fault_unit unit = fault_forms[f->kind].unit;

	if (unit == FAULT_COUNT)
		return text[strspn(text, "0123456789")] == 0 &&
		       parse_signed(text, unit, &f->amount);
	if (fault_forms[f->kind].least < 0)
		return parse_signed(text, unit, &f->amount);
	return unit == FAULT_MS ? parse_delay(text, f) : parse_scaled(text, unit, &f->amount);
}

static int parse_types(const char *text, unsigned *ret_types, struct err *e)
{
	char known[160], *copy = strdup(text), *save = NULL;
	struct text t = text_in(known, sizeof known);
	int rc = copy ? 0 : err_set(e, ERR_NOMEM, "no memory to read the types");

	for (unsigned i = 0; i < FAULT_TYPES; i++)
		text_put(&t, "%s%s", i ? "," : "", fault_type_names[i]);
	for (char *w = copy ? strtok_r(copy, ",", &save) : NULL; w && rc == 0;
	     w = strtok_r(NULL, ",", &save)) {
		unsigned i = 0;
		while (i < FAULT_TYPES && strcmp(fault_type_names[i], w) != 0)
			i++;
		if (i == FAULT_TYPES)
			rc = err_set(e, ERR_INVALID, "unknown message type '%s'; the types are %s",
				     w, known);
		else
			*ret_types |= 1u << i;
	}
	free(copy);
	return rc;
}

/* Parses one fault and its amount, and advances *at. */
static int parse_fault(struct fault_spec *s, int argc, char *const *argv, int *at, struct err *e)
{
	static const char *const examples[] = {
		[FAULT_MS] = "a duration, such as 100ms",
		[FAULT_SHARE] = "a percentage, such as 5%",
		[FAULT_BYTES_S] = "bytes per second, such as 64k",
		[FAULT_PPM] = "parts per million, such as -500 or 500ppm",
		[FAULT_COUNT] = "a count, such as 1",
	};
	const char *word = argv[(*at)++];
	struct fault f = {.kind = kind_of(word), .ways = FAULT_OUT};

	if (f.kind == FAULT_KINDS)
		return err_set(e, ERR_INVALID,
			       "unknown fault '%s'; 'drover fault --help' lists them", word);
	if (s->faults_n == FAULT_SPEC_FAULTS_MAX)
		return err_set(e, ERR_LIMIT, "at most %d faults in one command",
			       FAULT_SPEC_FAULTS_MAX);
	enum fault_unit unit = fault_forms[f.kind].unit;
	if (unit != FAULT_NO_UNIT && (*at == argc || !parse_amount(argv[*at], &f)))
		return err_set(e, ERR_INVALID, "%s takes %s%s%s%s", word, examples[unit],
			       *at < argc ? ", not '" : "", *at < argc ? argv[*at] : "",
			       *at < argc ? "'" : "");
	*at += unit != FAULT_NO_UNIT;
	if (*at < argc && strcmp(argv[*at], "in") == 0) {
		if (!fault_forms[f.kind].is_once || *at + 1 == argc ||
		    strcmp(argv[*at + 1], "log") != 0)
			return err_set(e, ERR_INVALID,
				       "'in' is only for damage to the log: flip-byte 1 in log");
		f.in_log = true;
		*at += 2;
	}
	s->faults[s->faults_n++] = f;
	return fault_check(&f, e);
}

/* A cut of only some message types, or with a condition, becomes a loss of 100 %, because the
 * status reports cuts only for whole links. */
static int finish_faults(struct fault_spec *s, unsigned types, const struct fault_spec_options *o,
			 struct err *e)
{
	if (s->faults_n == 0)
		return err_set(e, ERR_INVALID,
			       "specify a fault, for example: drover fault add n1:n2 delay 100ms");
	for (uint32_t i = 0; i < s->faults_n; i++) {
		struct fault *f = &s->faults[i];
		if (types && fault_forms[f->kind].is_node)
			return err_set(e, ERR_INVALID, "types applies to message faults, not to %s",
				       fault_forms[f->kind].name);
		if (f->kind == FAULT_CUT && (types || o->follow))
			*f = (struct fault){.kind = FAULT_LOSS, .amount = 1000};
		f->types = types;
		f->for_ms = o->for_ms;
		f->seed = o->seed + i;
	}
	return 0;
}

/* --- targets --- */

struct fault_targets {
	struct fault_spec *spec;
	const struct cluster_view *view;
	const struct fault_spec_options *o;
	bool links, nodes; /* which kind of faults there are */
};

static int parse_side(const struct fault_targets *t, const char *text, uint64_t *ret_nodes,
		      unsigned *ret_when, struct err *e)
{
	const struct cluster_conf *conf = t->spec->conf;
	bool leads = strcmp(text, "leader") == 0;

	*ret_when = 0;
	if (!t->o->follow || (!leads && strcmp(text, "followers") != 0))
		return partition_parse_set(conf, t->view, text, t->o->seed, ret_nodes, e);
	*ret_nodes = partition_all(conf->nodes_n);
	*ret_when = leads ? FAULT_WHEN_LEADS : FAULT_WHEN_FOLLOWS;
	return 0;
}

static void add_span(struct fault_spec *s, uint64_t from, unsigned from_when, uint64_t to,
		     unsigned to_when)
{
	/* The conditions for the peer use the same bits, shifted by two. */
	s->spans[s->spans_n++] = (struct fault_span){from, to, from_when | to_when << 2};
}

static int parse_target(const struct fault_targets *t, const char *word, struct err *e)
{
	uint64_t a, b = partition_all(t->spec->conf->nodes_n);
	unsigned a_when, b_when = 0;
	size_t n = strcspn(word, ":>");
	char left[200];

	if (n >= sizeof left)
		return err_set(e, ERR_INVALID, "'%.40s…' is too long for a target", word);
	if (word[n] && t->nodes)
		return err_set(e, ERR_INVALID,
			       "'%s' is a link, but this fault applies to nodes: drover fault add "
			       "n2 fsync-stall 200ms",
			       word);
	snprintf(left, sizeof left, "%.*s", (int)n, word);
	int rc = parse_side(t, left, &a, &a_when, e);
	if (rc == 0 && word[n])
		rc = parse_side(t, word + n + 1, &b, &b_when, e);
	if (rc)
		return rc;
	if (t->nodes)
		add_span(t->spec, a, a_when, 0, 0);
	if (t->links)
		add_span(t->spec, a, a_when, b, b_when);
	if (t->links && word[n] != '>')
		add_span(t->spec, b, b_when, a, a_when);
	return 0;
}

static bool names_role(int argc, char *const *argv)
{
	for (int i = 0; i < argc; i++) {
		if (strstr(argv[i], "leader") || strstr(argv[i], "followers"))
			return true;
	}
	return false;
}

/* When no word names a fault: returns the first non-target word, probably a misspelt fault. */
static const char *misspelt(const struct fault_targets *t, int argc, char *const *argv)
{
	uint64_t nodes;

	for (int i = 1; i < argc; i++) {
		if (!strpbrk(argv[i], ":>") &&
		    partition_parse_set(t->spec->conf, t->view, argv[i], 0, &nodes, NULL))
			return argv[i];
	}
	return argv[argc - 1];
}

int fault_spec_parse(struct fault_spec *ret, const struct cluster_conf *conf,
		     const struct cluster_view *view, int argc, char *const *argv,
		     const struct fault_spec_options *o, struct err *e)
{
	int targets = count_targets(argc, argv), at = targets, rc = 0;
	struct fault_targets t = {.spec = ret, .view = view, .o = o};
	unsigned types = 0;

	*ret = (struct fault_spec){.conf = conf};
	if (targets == 0)
		return err_set(e, ERR_INVALID,
			       "specify links (n1:n2, leader>followers) or nodes before the fault: "
			       "drover fault add n1:n2 delay 100ms");
	if (targets == argc && argc > 1)
		return err_set(e, ERR_INVALID,
			       "unknown fault '%s'; 'drover fault --help' lists them",
			       misspelt(&t, argc, argv));
	if (targets > FAULT_SPEC_TARGETS_MAX)
		return err_set(e, ERR_LIMIT, "at most %d targets in one command",
			       FAULT_SPEC_TARGETS_MAX);
	if (o->follow && !names_role(targets, argv))
		return err_set(e, ERR_INVALID, "--follow requires leader or followers");
	while (rc == 0 && at < argc) {
		if (strcmp(argv[at], "types") != 0) {
			rc = parse_fault(ret, argc, argv, &at, e);
			continue;
		}
		at += 2;
		rc = at > argc ? err_set(e, ERR_INVALID, "types needs a list: types append,vote")
			       : parse_types(argv[at - 1], &types, e);
	}
	if (rc == 0)
		rc = finish_faults(ret, types, o, e);
	for (uint32_t i = 0; i < ret->faults_n; i++) {
		t.nodes |= fault_forms[ret->faults[i].kind].is_node;
		t.links |= !fault_forms[ret->faults[i].kind].is_node;
	}
	for (int i = 0; i < targets && rc == 0; i++)
		rc = parse_target(&t, argv[i], e);
	return rc;
}

/* --- requests for the nodes --- */

/* Returns the peers for which node i has the fault in this span. */
static uint64_t peers_of(const struct fault_spec *s, const struct fault_span *span, uint32_t i,
			 const struct fault *f)
{
	const struct conf_node *nodes = s->conf->nodes;
	uint64_t peers = span->from & bit(i) ? span->to & ~bit(i) : 0;

	for (uint32_t k = 0; k < s->conf->nodes_n; k++) {
		/* Faults that delay or copy messages are impossible on links of replicas. */
		if (fault_forms[f->kind].holds &&
		    (nodes[k].role == CONF_REPLICA || nodes[i].role == CONF_REPLICA))
			peers &= ~bit(k);
	}
	return peers;
}

static void add_fault(struct fault_request *r, const struct fault *f, uint32_t peer, unsigned ways,
		      unsigned when)
{
	if (r->faults_n < FAULTS_MAX) {
		r->faults[r->faults_n] = *f;
		r->faults[r->faults_n].peer = peer;
		r->faults[r->faults_n].ways = ways;
		r->faults[r->faults_n].when = when;
	}
	r->faults_n++;
}

static void request_span(const struct fault_spec *s, const struct fault_span *span, uint32_t i,
			 struct fault_request *r)
{
	for (uint32_t k = 0; k < s->faults_n; k++) {
		const struct fault *f = &s->faults[k];
		bool of_nodes = fault_forms[f->kind].is_node;
		if (of_nodes != (span->to == 0))
			continue;
		if (of_nodes && (span->from & bit(i)))
			add_fault(r, f, 0, 0, span->when);
		uint64_t peers = of_nodes ? 0 : peers_of(s, span, i, f);
		for (uint32_t j = 0; j < s->conf->nodes_n; j++) {
			/* Both ends drop the messages of a cut, so that it still holds if one end
			 * forgets it. */
			bool hears_not = f->kind == FAULT_CUT && i != j && (span->from & bit(j)) &&
					 (span->to & bit(i));
			if (peers & bit(j))
				add_fault(r, f, s->conf->nodes[j].id, FAULT_OUT, span->when);
			if (hears_not)
				add_fault(r, f, s->conf->nodes[j].id, FAULT_IN, span->when);
		}
	}
}

int fault_spec_request(const struct fault_spec *s, uint32_t i, struct fault_request *ret_request,
		       struct err *e)
{
	ret_request->op = FAULT_SET;
	ret_request->replace = false;
	ret_request->faults_n = 0;
	for (uint32_t k = 0; k < s->spans_n; k++)
		request_span(s, &s->spans[k], i, ret_request);
	if (ret_request->faults_n > FAULTS_MAX)
		return err_set(e, ERR_LIMIT,
			       "that is %u faults for %s, but the limit per node and command is "
			       "%d; name fewer links or faults",
			       ret_request->faults_n, s->conf->nodes[i].name, FAULTS_MAX);
	return 0;
}

void fault_spec_describe(const struct fault_spec *s, char *ret_text, size_t size)
{
	struct text t = text_in(ret_text, size);
	char one[200];

	for (uint32_t i = 0; i < s->faults_n; i++) {
		fault_describe(&s->faults[i], one, sizeof one);
		text_put(&t, "%s%s", i ? ", " : "", one);
	}
}

void fault_spec_describe_node(const struct fault_spec *s, uint32_t i, char *ret_text, size_t size)
{
	struct text t = text_in(ret_text, size);
	const char *between = "";
	char one[200], names[300];

	for (uint32_t k = 0; k < s->spans_n; k++) {
		const struct fault_span *span = &s->spans[k];
		for (uint32_t m = 0; m < s->faults_n && (span->from & bit(i)); m++) {
			struct fault f = s->faults[m];
			bool of_nodes = fault_forms[f.kind].is_node;
			uint64_t peers = of_nodes ? 0 : peers_of(s, span, i, &f);
			if (of_nodes != (span->to == 0) || (!of_nodes && !peers))
				continue;
			f.when = span->when;
			fault_describe(&f, one, sizeof one);
			partition_names(peers, s->conf, names, sizeof names);
			text_put(&t, "%s%s%s%s", between, one, peers ? ", to " : "", names);
			between = "; ";
		}
	}
}

uint64_t fault_spec_can_lead(const struct fault_spec *s, uint64_t voters, uint64_t running)
{
	struct partition p = {.n = s->conf->nodes_n};

	for (uint32_t k = 0; k < s->faults_n; k++) {
		const struct fault *f = &s->faults[k];
		bool cuts = f->kind == FAULT_CUT || f->kind == FAULT_FLAP ||
			    (f->kind == FAULT_LOSS && f->amount == 1000 && !f->types);
		bool ends = f->kind == FAULT_FSYNC_ERROR || f->kind == FAULT_DISK_FULL ||
			    f->kind == FAULT_DISK_HANG;
		for (uint32_t m = 0; m < s->spans_n; m++) {
			const struct fault_span *span = &s->spans[m];
			if (ends && span->to == 0)
				running &= ~span->from;
			for (uint32_t i = 0; i < p.n && cuts; i++)
				p.lost[i] |= span->from & bit(i) ? span->to & ~bit(i) : 0;
		}
	}
	return partition_can_lead(&p, voters, running);
}
