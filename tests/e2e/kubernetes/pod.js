// Prints one Pod of a StatefulSet as its controller would make it, for 'podman play kube'.
//   node pod.js FILE.yaml ORDINAL KEYS ACCOUNT PORT ADDRESS...
// podman knows no projected volumes, service accounts, host names of a headless Service, probes and hooks.
// So KEYS and ACCOUNT are directories with what would be mounted, and Pod N gets the (N+1)th ADDRESS. PORT of
// this machine leads to the port for drover's own clients, as 'kubectl port-forward' would.
'use strict';

const fs = require('fs');
const yaml = require('yaml');

const [file, ordinal, keys, account, port, ...addresses] = process.argv.slice(2);
const documents = yaml.parseAllDocuments(fs.readFileSync(file, 'utf8'), { version: '1.1' }).map((d) => d.toJS());
const set = documents.find((d) => d && d.kind === 'StatefulSet');
const name = `${set.metadata.name}-${ordinal}`;
const { metadata, spec } = set.spec.template;

spec.hostname = name;
spec.subdomain = set.spec.serviceName;
spec.hostAliases = addresses.map((ip, i) => ({ ip, hostnames: [`${set.metadata.name}-${i}.${set.spec.serviceName}`] }));
delete spec.serviceAccountName;
spec.restartPolicy = 'OnFailure'; // podman would start init containers again that have done their work
spec.volumes = [
	...set.spec.volumeClaimTemplates.map((claim) => ({ name: claim.metadata.name,
		persistentVolumeClaim: { claimName: `${claim.metadata.name}-${name}` } })),
	{ name: 'keys', hostPath: { path: keys, type: 'Directory' } },
	{ name: 'account', hostPath: { path: account, type: 'Directory' } },
];
for (const container of [...spec.initContainers, ...spec.containers]) {
	container.imagePullPolicy = 'Never';
	container.volumeMounts.push({ name: 'account', mountPath: '/var/run/secrets/kubernetes.io/serviceaccount',
		readOnly: true });
	for (const part of ['ports', 'startupProbe', 'livenessProbe', 'readinessProbe', 'lifecycle'])
		delete container[part];
}
const [node] = spec.containers;
node.ports = [{ containerPort: 7000, hostPort: Number(port), hostIP: '127.0.0.1' }];
node.env = [{ name: 'KUBERNETES_SERVICE_HOST', value: '127.0.0.1' }, { name: 'KUBERNETES_SERVICE_PORT', value: '6443' }];
metadata.annotations = { 'io.podman.annotations.init.container.type': 'always' }; // their logs stay
console.log(yaml.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { ...metadata, name }, spec }));
