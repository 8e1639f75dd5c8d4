#include "agent/request/report/certificates.h"

#include "agent/request/base/events.h"
#include "agent/request/base/service.h"
#include "common/tls/cert.h"

void certificates_answer(struct job *take_job)
{
	struct trust *trust = take_job->service->trust;
	const struct slice body = rpc_call_body(take_job->call);
	char pem[CERT_PEM_MAX] = "{}";
	const char *user = rpc_call_peer(take_job->call)->name;
	struct cert_info issued;
	struct err e = {0};
	int rc = rpc_call_method(take_job->call) == RPC_CERT
			 ? trust_issue(trust, rpc_call_peer(take_job->call), body, pem, &e)
			 : trust_replace(trust, body, &e);

	if (rc == 0 && rpc_call_method(take_job->call) == RPC_CERT_SET)
		events_record(take_job->service, user, "installed a certificate on %s",
			      take_job->service->conf->name);
	else if (rc == 0 && cert_read(pem, &issued, NULL) == 0)
		events_record(take_job->service, user, "obtained a certificate for '%s'",
			      issued.name);
	if (rc == 0)
		job_reply(take_job, slice_str(pem));
	else
		job_fail_err(take_job, &e);
}

static json_t *time_or_null(uint64_t time_s)
{
	return time_s ? json_integer((json_int_t)time_s) : json_null();
}

json_t *certificates_json(struct service *svc)
{
	json_t *o = trust_json(svc->trust);

	json_object_set_new(o, "https_until_s", time_or_null(svc->https_until_s));
	json_object_set_new(o, "mysql_until_s", time_or_null(svc->mysql_until_s));
	return o;
}
