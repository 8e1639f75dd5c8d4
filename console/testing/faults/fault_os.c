#include "console/testing/faults/fault_os.h"

#include "console/cluster/control/quote.h"
#include "console/text/text.h"

#include <ctype.h>
#include <string.h>

#define BANDS_FIRST 4 /* bands 1 to 3 are those of the kernel's default */
#define NETEM_TEXT_MAX 300

/* The keeper also uses `undo`, which it receives as text. */
static const char functions[] =
	"PATH=$PATH:/usr/sbin:/sbin run=/run\n"
	"[ -w /run ] || run=${XDG_RUNTIME_DIR:-/run}\n"
	"state=$run/$table\n"
	"export PATH table handle state\n"
	"undo='\n"
	"left=\n"
	"nft delete table inet \"$table\" 2>/dev/null\n"
	"nft list table inet \"$table\" >/dev/null 2>&1 && left=1\n"
	"while read -r word dev; do\n"
	"	[ \"$word\" = dev ] || continue\n"
	"	case $(tc qdisc show dev \"$dev\" 2>/dev/null) in\n"
	"	*\"qdisc prio $handle: root\"*) tc qdisc del dev \"$dev\" root || left=1 ;;\n"
	"	esac\n"
	"done 2>/dev/null <\"$state\"\n"
	"[ \"$left\" ] || rm -f \"$state\"\n"
	"'\n"
	"stop_keeper() {\n"
	"	keeper=$(sed -n 's/^keeper //p' \"$state\" 2>/dev/null)\n"
	"	case $(tr '\\0' ' ' 2>/dev/null <\"/proc/${keeper:-none}/cmdline\") in\n"
	"	*\" $table \"*) kill -s TERM -- \"-$keeper\" ;;\n"
	"	esac\n"
	"}\n"
	"end_all() {\n"
	"	stop_keeper\n"
	"	eval \"$undo\"\n"
	"	[ -z \"$left\" ] || { echo \"table inet $table or a qdisc $handle: cannot be "
	"removed; "
	"check with nft and tc\"; exit 1; }\n"
	"}\n"
	"device() { ip -o route get \"$1\" 2>/dev/null | sed -n 's/.* dev \\([^ ]*\\).*/\\1/p'; "
	"}\n";

static void begin(struct buf *b, const struct cluster_conf *conf, uint32_t node)
{
	char id[CONF_ID_MAX];

	snprintf(id, sizeof id, "%s", conf->id);
	for (char *p = id; *p; p++)
		*p = isalnum((unsigned char)*p) ? *p : '_';
	/* A handle has 16 bits, and the kernel's own begin at 8001. */
	buf_printf(b, "exec 2>&1 </dev/null\ntable=drover_%s_node%u handle=%x\n%s", id,
		   conf->nodes[node].id, 0xd000u | (conf->nodes[node].id & 0xfff), functions);
}

int fault_os_check(const struct fault *f, struct err *e)
{
	static const bool can[FAULT_KINDS] = {
		[FAULT_CUT] = true,   [FAULT_LOSS] = true,    [FAULT_RATE] = true,
		[FAULT_DELAY] = true, [FAULT_REORDER] = true, [FAULT_DUPLICATE] = true,
	};

	if (f->types)
		return err_set(e, ERR_INVALID,
			       "the kernel cannot tell message types apart; omit either types or "
			       "--how os");
	if (f->when)
		return err_set(
			e, ERR_INVALID,
			"the kernel does not know the leader; omit either --follow or --how os");
	if (!can[f->kind])
		return err_set(e, ERR_INVALID,
			       "--how os supports cut, delay, loss, duplicate, reorder and rate; "
			       "for %s, omit --how os",
			       fault_forms[f->kind].name);
	return 0;
}

/* --- settings for netem --- */

static void put_netem(struct text *t, const struct fault *f)
{
	const char *name = fault_forms[f->kind].name;
	long long n = f->amount;

	if (f->kind == FAULT_DELAY && f->spread)
		text_put(t, " delay %lldms %llums", n, (unsigned long long)f->spread);
	else if (f->kind == FAULT_DELAY)
		text_put(t, " delay %lldms", n);
	else if (f->kind == FAULT_RATE)
		text_put(t, " rate %lldbps", n); /* tc uses "bps" for bytes per second */
	else
		text_put(t, " %s %lld.%lld%%", name, n / 10, n % 10);
}

/* Returns the netem settings for messages to the peer, without cuts; "": none. */
static void netem_of(const struct fault_os *f, uint32_t peer, char *ret_text)
{
	struct text t = text_in(ret_text, NETEM_TEXT_MAX);
	bool reorders = false, delays = false;

	for (uint32_t i = 0; i < f->request->faults_n; i++) {
		const struct fault *one = &f->request->faults[i];
		if (one->peer != peer || one->kind == FAULT_CUT)
			continue;
		reorders |= one->kind == FAULT_REORDER;
		delays |= one->kind == FAULT_DELAY;
		put_netem(&t, one);
	}
	/* Messages can only be reordered if others are delayed. */
	if (reorders && !delays)
		text_put(&t, " delay 10ms");
}

struct bands {
	uint32_t n;
	char netem[FAULT_OS_BANDS_MAX][NETEM_TEXT_MAX];
	uint32_t of[CONF_NODES_MAX]; /* by position; 0: none */
};

static int make_bands(const struct fault_os *f, struct bands *ret, struct err *e)
{
	char text[NETEM_TEXT_MAX];

	memset(ret, 0, sizeof *ret);
	for (uint32_t j = 0; j < f->conf->nodes_n; j++) {
		uint32_t k = 0;
		netem_of(f, f->conf->nodes[j].id, text);
		if (!text[0])
			continue;
		while (k < ret->n && strcmp(ret->netem[k], text) != 0)
			k++;
		if (k == FAULT_OS_BANDS_MAX)
			return err_set(e, ERR_LIMIT, "at most %d different link faults per host",
				       FAULT_OS_BANDS_MAX);
		if (k == ret->n)
			memcpy(ret->netem[ret->n++], text, sizeof text);
		ret->of[j] = BANDS_FIRST + k;
	}
	return 0;
}

/* --- rules --- */

static unsigned cut_ways(const struct fault_os *f, uint32_t peer)
{
	unsigned ways = 0;

	for (uint32_t i = 0; i < f->request->faults_n; i++) {
		const struct fault *one = &f->request->faults[i];
		ways |= one->peer == peer && one->kind == FAULT_CUT ? one->ways : 0;
	}
	return ways;
}

/* Either end may have opened the connection, so the known port may be that of either end. */
static void put_rules(struct buf *b, const struct fault_os *f, uint32_t peer, bool is_out,
		      const char *what)
{
	const char *address = f->addresses[peer];
	const char *family = strchr(address, ':') ? "ip6" : "ip";
	unsigned theirs = conf_address_port(f->conf->nodes[peer].peer);
	unsigned ours = conf_address_port(f->conf->nodes[f->node].peer);

	buf_printf(b, "\t\t%s %s %s tcp %s %u %s\n", family, is_out ? "daddr" : "saddr", address,
		   is_out ? "dport" : "sport", theirs, what);
	buf_printf(b, "\t\t%s %s %s tcp %s %u %s\n", family, is_out ? "daddr" : "saddr", address,
		   is_out ? "sport" : "dport", ours, what);
}

/* The script first declares the table, so that deleting it cannot fail. Old and new rules are thus
 * exchanged in one step. */
static void put_table(struct buf *b, const struct fault_os *f, const struct bands *bands)
{
	const struct conf_node *nodes = f->conf->nodes;
	static const char *const chains[] = {"from", "to"}, *const hooks[] = {"input", "output"};
	char verdict[60];

	buf_printf(b, "rules=\"table inet $table\ndelete table inet $table\ntable inet $table {\n");
	for (uint32_t j = 0; j < f->conf->nodes_n; j++) {
		unsigned cut = cut_ways(f, nodes[j].id);
		if (!cut && !bands->of[j])
			continue;
		buf_printf(b, "\tchain from_%u {\n", nodes[j].id);
		if (cut & FAULT_IN)
			put_rules(b, f, j, false, "drop");
		buf_printf(b, "\t}\n\tchain to_%u {\n", nodes[j].id);
		snprintf(verdict, sizeof verdict, "meta priority set $handle:%x", bands->of[j]);
		if ((cut & FAULT_OUT) || bands->of[j])
			put_rules(b, f, j, true, cut & FAULT_OUT ? "drop" : verdict);
		buf_printf(b, "\t}\n");
	}
	for (int out = 0; out < 2; out++) {
		buf_printf(b, "\tchain %s {\n\t\ttype filter hook %s priority 0; policy accept;\n",
			   hooks[out], hooks[out]);
		for (uint32_t j = 0; j < f->conf->nodes_n; j++) {
			if (cut_ways(f, nodes[j].id) || bands->of[j])
				buf_printf(b, "\t\tjump %s_%u\n", chains[out], nodes[j].id);
		}
		buf_printf(b, "\t}\n");
	}
	buf_printf(b, "}\"\n");
}

/* Sets $devices to the interfaces that lead to the peers. */
static void put_devices(struct buf *b, const struct fault_os *f, const struct bands *bands)
{
	buf_printf(b, "devices=\n");
	if (!bands->n)
		return;
	buf_printf(b, "for address in");
	for (uint32_t j = 0; j < f->conf->nodes_n; j++) {
		if (bands->of[j])
			buf_printf(b, " %s", f->addresses[j]);
	}
	buf_printf(b, "; do\n"
		      "	dev=$(device \"$address\")\n"
		      "	[ \"$dev\" ] || { echo \"no route to $address\"; exit 1; }\n"
		      "	case \" $devices \" in *\" $dev \"*) ;; *) devices=\"$devices $dev\" ;; "
		      "esac\n"
		      "done\n");
}

/* --- scripts --- */

void fault_os_probe(struct buf *b, const struct fault_os *f)
{
	struct bands bands;

	begin(b, f->conf, f->node);
	make_bands(f, &bands, NULL);
	put_table(b, f, &bands);
	buf_printf(b, "why=\n"
		      "no() { why=\"$why${why:+; }$1\"; }\n"
		      "has() { command -v \"$1\" >/dev/null || { no \"there is no program $1 "
		      "(install $2)\"; return 1; }; }\n"
		      "has ip iproute2; has setsid util-linux\n"
		      "if has unshare util-linux && ! unshare -n true 2>/dev/null; then\n"
		      "	no \"this requires root, not $(id -un)\"\n"
		      "else\n"
		      "	if has nft nftables; then\n"
		      "		said=$(echo \"$rules\" | unshare -n nft -f - 2>&1) ||\n"
		      "			no \"the kernel does not support nftables (module "
		      "nf_tables): "
		      "$(echo \"$said\" | sed 's/[.]$//;q')\"\n"
		      "	fi\n");
	if (bands.n)
		buf_printf(b, "	if has tc iproute2; then\n"
			      "		unshare -n tc qdisc add dev lo root prio >/dev/null 2>&1 "
			      "|| no 'the kernel has no prio (module sch_prio)'\n");
	for (uint32_t k = 0; k < bands.n; k++)
		buf_printf(b,
			   "		said=$(unshare -n tc qdisc add dev lo root netem%s 2>&1) "
			   "||\n"
			   "			no \"the kernel has no netem (module sch_netem): "
			   "$(echo \"$said\" | sed 's/[.]$//;q')\"\n",
			   bands.netem[k]);
	buf_printf(b, "%sfi\n[ -z \"$why\" ] || { echo \"$why\"; exit 1; }\n",
		   bands.n ? "	fi\n" : "");
	buf_printf(b, "for address in");
	for (uint32_t j = 0; j < f->conf->nodes_n; j++) {
		if (cut_ways(f, f->conf->nodes[j].id) || bands.of[j])
			buf_printf(b, " %s", f->addresses[j]);
	}
	buf_printf(b, "; do\n"
		      "	case $(ip -o route get \"$address\" 2>/dev/null) in local*)\n"
		      "		echo \"$address is this host too, and its kernel cannot tell "
		      "two nodes of one host apart; omit --how os\"; exit 1 ;;\n"
		      "	esac\n"
		      "done\n");
	put_devices(b, f, &bands);
	/* Handle 0 means that the kernel chose the qdisc. One that somebody has configured has
	 * another handle. */
	buf_printf(b, "for dev in $devices; do\n"
		      "	grep -qx \"dev $dev\" \"$state\" 2>/dev/null && continue\n"
		      "	odd=$(tc qdisc show dev \"$dev\" | grep -v -e '^qdisc [^ ]* 0: ' -e "
		      "'^qdisc ingress ' -e '^qdisc clsact ' | head -n 1)\n"
		      "	[ -z \"$odd\" ] || { echo \"$dev has a custom qdisc, which "
		      "is left alone ($odd); only cuts are possible\"; exit 1; }\n"
		      "done\n");
}

/* Writes lines like "fault 2 out delay delay 100ms". */
static void put_state(struct buf *b, const struct fault_os *f)
{
	char text[200], line[300];

	for (uint32_t i = 0; i < f->request->faults_n; i++) {
		const struct fault *one = &f->request->faults[i];
		fault_describe(one, text, sizeof text);
		snprintf(line, sizeof line, "fault %u %s %s %s", one->peer,
			 fault_ways_name(one->ways), fault_forms[one->kind].name, text);
		buf_printf(b, "	echo ");
		quote_word(b, line);
		buf_printf(b, "\n");
	}
}

int fault_os_set(struct buf *b, const struct fault_os *f, struct err *e)
{
	uint64_t for_s = f->request->faults_n ? (f->request->faults[0].for_ms + 999) / 1000 : 0;
	struct bands bands;
	int rc = make_bands(f, &bands, e);

	if (rc)
		return rc;
	begin(b, f->conf, f->node);
	put_table(b, f, &bands);
	put_devices(b, f, &bands);
	buf_printf(b,
		   "end_all\n"
		   "umask 077\n"
		   "setsid sh -c \"sleep %llu; $undo\" \"$table\" </dev/null >/dev/null 2>&1 &\n"
		   "keeper=$!\n"
		   "read -r up rest </proc/uptime\n"
		   "{\n"
		   "	echo \"keeper $keeper\"\n"
		   "	echo \"ends $((${up%%%%.*} + %llu))\"\n"
		   "	for dev in $devices; do echo \"dev $dev\"; done\n",
		   (unsigned long long)for_s, (unsigned long long)for_s);
	put_state(b, f);
	buf_printf(b,
		   "} >\"$state\" || { kill -s TERM -- \"-$keeper\"; exit 1; }\n"
		   "echo \"$rules\" | nft -f - || { end_all; exit 1; }\n"
		   "for dev in $devices; do\n"
		   "	tc qdisc add dev \"$dev\" root handle \"$handle:\" prio bands %u priomap "
		   "1 2 2 2 1 2 0 0 1 1 1 1 1 1 1 1 || { end_all; exit 1; }\n",
		   BANDS_FIRST - 1 + bands.n);
	for (uint32_t k = 0; k < bands.n; k++)
		buf_printf(b,
			   "	tc qdisc add dev \"$dev\" parent \"$handle:%x\" netem%s || { "
			   "end_all; exit 1; }\n",
			   BANDS_FIRST + k, bands.netem[k]);
	buf_printf(b, "done\n");
	return buf_ok(b) ? 0
			 : err_set(e, ERR_LIMIT, "too many faults for one host; name fewer links");
}

void fault_os_list(struct buf *b, const struct cluster_conf *conf, uint32_t node)
{
	begin(b, conf, node);
	buf_printf(b, "[ -r \"$state\" ] || exit 0\n"
		      "read -r up rest </proc/uptime\n"
		      "while read -r word rest; do\n"
		      "	case $word in\n"
		      "	ends) left=$((rest - ${up%%.*})) ;;\n"
		      "	fault) echo \"$left $rest\" ;;\n"
		      "	esac\n"
		      "done <\"$state\"\n");
}

void fault_os_clear(struct buf *b, const struct cluster_conf *conf, uint32_t node,
		    const uint32_t *peers, uint32_t peers_n)
{
	begin(b, conf, node);
	buf_printf(b, "[ -r \"$state\" ] || exit 0\n"
		      "before=$(grep -c '^fault ' \"$state\") after=0\n");
	for (uint32_t i = 0; i < peers_n; i++)
		buf_printf(b,
			   "if grep -q '^fault %u ' \"$state\"; then\n"
			   "	nft flush chain inet \"$table\" to_%u || exit 1\n"
			   "	nft flush chain inet \"$table\" from_%u || exit 1\n"
			   "	rest=$(grep -v '^fault %u ' \"$state\")\n"
			   "	echo \"$rest\" >\"$state\"\n"
			   "fi\n",
			   peers[i], peers[i], peers[i], peers[i]);
	if (peers_n)
		buf_printf(b, "after=$(grep -c '^fault ' \"$state\")\n");
	buf_printf(b, "[ \"$after\" != 0 ] || end_all\n"
		      "[ \"$before\" = \"$after\" ] || echo $((before - after))\n");
}
