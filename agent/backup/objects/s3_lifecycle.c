#include "agent/backup/objects/s3_lifecycle.h"

#include "agent/backup/objects/s3_xml.h"

#include <stdio.h>
#include <string.h>

#define RULE_BYTES_MAX 8192
#define REMEDY_RULE                                                                 \
	"{\"ID\":\"drover\",\"Status\":\"Enabled\",\"Filter\":{\"Prefix\":\"%s\"}," \
	"\"NoncurrentVersionExpiration\":{\"NoncurrentDays\":7},"                   \
	"\"Expiration\":{\"ExpiredObjectDeleteMarker\":true}}"

struct effects {
	bool frees_versions, frees_markers, expires, archives;
};

/* Whether `text` occurs between any pair of these tags. */
static bool has_within(const char *xml, const char *start_tag, const char *end_tag,
		       const char *text)
{
	for (const char *end; (xml = strstr(xml, start_tag)) && (end = strstr(xml, end_tag));
	     xml = end) {
		if (memmem(xml, (size_t)(end - xml), text, strlen(text)))
			return true;
	}
	return false;
}

static void add_rule(struct effects *all, const char *rule, const char *prefix)
{
	char filter[RULE_BYTES_MAX];

	s3_xml_text(rule, "<Prefix>", filter, sizeof filter);
	bool covers = slice_begins(slice_str(prefix), filter);
	/* Our objects have no tags. */
	if (!strstr(rule, "<Status>Enabled<") || strstr(rule, "<Tag>") ||
	    !(covers || slice_begins(slice_str(filter), prefix)))
		return;
	all->expires |= has_within(rule, "<Expiration>", "</Expiration>", "<Days>") ||
			has_within(rule, "<Expiration>", "</Expiration>", "<Date>");
	all->archives |= has_within(rule, "<Transition>", "</Transition>", ">GLACIER<") ||
			 has_within(rule, "<Transition>", "</Transition>", ">DEEP_ARCHIVE<");
	if (!covers || strstr(rule, "<ObjectSize"))
		return;
	/* Most objects have only one version, so a rule that keeps old versions frees nothing. */
	all->frees_versions |= strstr(rule, "<NoncurrentVersionExpiration>") &&
			       !strstr(rule, "<NewerNoncurrentVersions>");
	all->frees_markers |= strstr(rule, "<ExpiredObjectDeleteMarker>true<") != NULL;
}

void s3_lifecycle_review(const char *xml, const char *prefix, bool versioned, char *ret_warning)
{
	struct effects all = {0};
	char rule[RULE_BYTES_MAX];

	for (const char *at = xml, *end;
	     at && (at = strstr(at, "<Rule>")) && (end = strstr(at, "</Rule>")); at = end) {
		snprintf(rule, sizeof rule, "%.*s", (int)(end - at), at);
		add_rule(&all, rule, prefix);
	}
	ret_warning[0] = 0;
	if (all.expires || all.archives)
		snprintf(ret_warning, OBJECTS_WARNING_MAX,
			 "a lifecycle rule of the bucket %s objects that a restore needs; exempt "
			 "the prefix '%s' from it",
			 all.expires ? "deletes" : "archives", prefix);
	else if (versioned && !xml)
		snprintf(ret_warning, OBJECTS_WARNING_MAX,
			 "the bucket is versioned and its lifecycle rules cannot be read, so it "
			 "may grow without limit; allow s3:GetLifecycleConfiguration, and check "
			 "that it has a rule like " REMEDY_RULE,
			 prefix);
	else if (versioned && !(all.frees_versions && all.frees_markers))
		snprintf(ret_warning, OBJECTS_WARNING_MAX,
			 "the bucket is versioned and keeps %s for ever, so it grows without "
			 "limit; add the lifecycle rule " REMEDY_RULE,
			 all.frees_versions ? "delete markers" : "deleted objects", prefix);
}
