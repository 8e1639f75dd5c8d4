// Stands in for the API server of Kubernetes, for the one question that Pods ask: how many Pods is the
// StatefulSet to have? The file REPLICAS has the answer; while there is none, there is no StatefulSet.
//   node api.js KEY CERTIFICATE TOKEN REPLICAS
'use strict';

const fs = require('fs');
const https = require('https');

const [key, cert, token, replicas] = process.argv.slice(2);
const path = '/apis/apps/v1/namespaces/default/statefulsets/shop/scale';

function answer(request, response) {
	const known = request.headers.authorization === `Bearer ${fs.readFileSync(token, 'utf8').trim()}`;
	const there = request.method === 'GET' && request.url === path && fs.existsSync(replicas);
	response.writeHead(!known ? 401 : there ? 200 : 404, { 'Content-Type': 'application/json' });
	if (known && there) {
		const count = Number(fs.readFileSync(replicas, 'utf8'));
		// In parts of unknown length, as the real one sends what is long.
		response.write('{"kind":"Scale","apiVersion":"autoscaling/v1","metadata":{"name":"shop"},');
		response.write(`"spec":${JSON.stringify(count ? { replicas: count } : {})},"status":{"replicas":4}}\n`);
	} else {
		response.write(`{"kind":"Status","apiVersion":"v1","status":"Failure","code":${known ? 404 : 401}}\n`);
	}
	response.end();
}

https.createServer({ key: fs.readFileSync(key), cert: fs.readFileSync(cert), minVersion: 'TLSv1.3' }, answer)
	.listen(6443, '127.0.0.1');
