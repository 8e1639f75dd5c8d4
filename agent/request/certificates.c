#include "agent/request/certificates.h"

#include "agent/request/service.h"
#include "common/tls/cert.h"

void certificates_answer(struct job *take_job)
{
	struct trust *trust = take_job->service->trust;
	const struct slice body = rpc_call_body(take_job->call);
	char pem[CERT_PEM_MAX] = "{}";
	struct err e = {0};
	int rc = rpc_call_method(take_job->call) == RPC_CERT
			 ? trust_issue(trust, rpc_call_peer(take_job->call), body, pem, &e)
			 : trust_replace(trust, body, &e);

	if (rc == 0)
		job_reply(take_job, slice_str(pem));
	else
		job_fail_err(take_job, &e);
}
