// Is the file of a cluster what Kubernetes takes? What documents.js does not see in a single document is
// looked at here: whether the parts fit each other.
//   node check.js DIRECTORY FILE.yaml...     DIRECTORY is for what the TypeScript compiler reads
// One line for each thing shown: "ok - what" or "not ok - what: why"; after each file "end".
'use strict';

const assert = require('assert');
const { shows, read, compile, model, byKind, names, selects, checkNames } = require('./documents.js');

const [directory, ...files] = process.argv.slice(2);

function checkVolumes(documents) {
	for (const set of byKind(documents, 'StatefulSet')) {
		const pod = set.spec.template.spec;
		const volumes = [...names(pod.volumes), ...set.spec.volumeClaimTemplates.map((c) => c.metadata.name)];
		for (const container of [...pod.initContainers, ...pod.containers])
			for (const mount of container.volumeMounts)
				assert(volumes.includes(mount.name), `${container.name} mounts ${mount.name}, which is no volume`);
		for (const source of pod.volumes.flatMap((v) => v.projected.sources)) {
			const [kind, wanted] = source.secret ? ['Secret', source.secret] : ['ConfigMap', source.configMap];
			assert(names(byKind(documents, kind).map((d) => d.metadata)).includes(wanted.name), `${kind} ${wanted.name}`);
		}
	}
}

function checkStatefulSet(documents) {
	const [set] = byKind(documents, 'StatefulSet');
	const labels = set.spec.template.metadata.labels;
	const pod = set.spec.template.spec;
	assert([undefined, 'Always'].includes(pod.restartPolicy), 'a StatefulSet restarts always');
	assert(selects(set.spec.selector.matchLabels, labels), 'it selects its own Pods');
	for (const service of byKind(documents, 'Service')) {
		assert(selects(service.spec.selector, labels), `Service ${service.metadata.name} selects the Pods`);
		const ports = pod.containers.flatMap((c) => c.ports.map((p) => p.containerPort));
		for (const port of service.spec.ports)
			assert(ports.includes(port.targetPort), `port ${port.targetPort} of ${service.metadata.name}`);
	}
	const headless = byKind(documents, 'Service').find((s) => s.metadata.name === set.spec.serviceName);
	assert(headless.spec.clusterIP === 'None' && headless.spec.publishNotReadyAddresses, 'the headless Service');
	assert(selects(byKind(documents, 'PodDisruptionBudget')[0].spec.selector.matchLabels, labels), 'the budget');
	assert(set.metadata.name.length <= 52, 'a label holds the name and a hash');
}

function checkAccount(documents) {
	const [set] = byKind(documents, 'StatefulSet');
	const [role] = byKind(documents, 'Role');
	const [binding] = byKind(documents, 'RoleBinding');
	const [account] = byKind(documents, 'ServiceAccount');
	assert.strictEqual(set.spec.template.spec.serviceAccountName, account.metadata.name);
	assert.deepStrictEqual(binding.subjects, [{ kind: 'ServiceAccount', name: account.metadata.name,
		namespace: account.metadata.namespace }]);
	assert.strictEqual(binding.roleRef.name, role.metadata.name);
	assert.deepStrictEqual(role.rules, [{ apiGroups: ['apps'], resources: ['statefulsets/scale'],
		resourceNames: [set.metadata.name], verbs: ['get'] }]);
}

// https://kubernetes.io/docs/concepts/security/pod-security-standards/, "Restricted"
function checkConfined(documents) {
	const pod = byKind(documents, 'StatefulSet')[0].spec.template.spec;
	assert(pod.securityContext.runAsNonRoot && pod.securityContext.runAsUser > 0);
	assert.strictEqual(pod.securityContext.seccompProfile.type, 'RuntimeDefault');
	assert(!pod.hostNetwork && !pod.hostPID && !pod.hostIPC);
	for (const container of [...pod.initContainers, ...pod.containers]) {
		assert.strictEqual(container.securityContext.allowPrivilegeEscalation, false);
		assert.deepStrictEqual(container.securityContext.capabilities.drop, ['ALL']);
		assert(container.resources.requests.memory && container.resources.limits.memory);
	}
}

async function check(file) {
	let documents = [];
	await shows('it is YAML', () => {
		documents = read(file);
	});
	await shows('kubernetes-types know all fields', () => compile(documents, directory));
	for (const d of documents)
		await shows(`kubernetes-models take the ${d.kind} ${d.metadata.name}`, () => model(d));
	await shows('names are those that Kubernetes allows', () => checkNames(documents));
	await shows('what is mounted is there', () => checkVolumes(documents));
	await shows('Services and StatefulSet fit each other', () => checkStatefulSet(documents));
	await shows('Pods may ask for their number, and nothing else', () => checkAccount(documents));
	await shows('Pods are confined', () => checkConfined(documents));
	console.log('end');
}

async function main() {
	for (const file of files)
		await check(file);
}

main();
