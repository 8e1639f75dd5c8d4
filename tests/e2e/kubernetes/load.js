// Are the directories that 'drover load generate' has made what Kubernetes and Compose take? What neither
// documents.js nor docker-compose sees is looked at here.
//   node load.js DIRECTORY DIR...     DIRECTORY is for what the TypeScript compiler reads
// One line for each thing shown: "ok - what" or "not ok - what: why"; at the end "end".
'use strict';

const assert = require('assert');
const fs = require('fs');
const path = require('path');
const { shows, read, compile, model, byKind, names, selects, checkNames } = require('./documents.js');

const [directory, ...dirs] = process.argv.slice(2);
const PODS = ['StatefulSet', 'Job'];

const podOf = (d) => d.spec.template.spec;
const pods = (documents) => documents.filter((d) => PODS.includes(d.kind));

function checkVolumes(documents) {
	for (const d of pods(documents)) {
		const { volumes, initContainers = [], containers } = podOf(d);
		const claimed = (d.spec.volumeClaimTemplates || []).map((c) => c.metadata.name);
		const there = [...names(volumes), ...claimed];
		assert.strictEqual(new Set(there).size, there.length, `${d.metadata.name} has a volume twice`);
		for (const mount of [...initContainers, ...containers].flatMap((c) => c.volumeMounts || [])) {
			assert(there.includes(mount.name), `${d.metadata.name} mounts ${mount.name}, which is no volume`);
			checkPart(documents, volumes.find((v) => v.name === mount.name), mount);
		}
	}
}

// What a volume is made of has to be there, and the part of it that is mounted.
function checkPart(documents, volume, mount) {
	if (!volume || volume.emptyDir)
		return;
	const [kind, name] = volume.secret ? ['Secret', volume.secret.secretName]
		: volume.configMap ? ['ConfigMap', volume.configMap.name]
			: ['PersistentVolumeClaim', volume.persistentVolumeClaim.claimName];
	const source = byKind(documents, kind).find((d) => d.metadata.name === name);
	assert(source, `${kind} ${name}`);
	if (mount.subPath)
		assert(mount.subPath in (source.data || source.stringData), `${mount.subPath} in ${name}`);
}

function checkLives(documents) {
	for (const d of byKind(documents, 'Job'))
		assert(['OnFailure', 'Never'].includes(podOf(d).restartPolicy), `${d.metadata.name} restarts always`);
	for (const d of byKind(documents, 'StatefulSet')) {
		assert([undefined, 'Always'].includes(podOf(d).restartPolicy));
		assert(selects(d.spec.selector.matchLabels, d.spec.template.metadata.labels), 'it selects its own Pods');
	}
}

function checkServices(documents) {
	const services = byKind(documents, 'Service');
	for (const service of services) {
		const mine = pods(documents).filter((d) => selects(service.spec.selector, d.spec.template.metadata.labels));
		assert.strictEqual(mine.length, 1, `${service.metadata.name} leads to ${names(mine.map((d) => d.metadata))}`);
		const ports = podOf(mine[0]).containers.flatMap((c) => c.ports.map((p) => p.containerPort));
		for (const port of service.spec.ports)
			assert(ports.includes(port.targetPort), `port ${port.targetPort} of ${service.metadata.name}`);
	}
	// Every place that a worker is sent to: scheme://user@host:port/…, or host:port.
	for (const word of pods(documents).flatMap((d) => podOf(d).containers[0].args)) {
		const [, host, port] = /^--(?:connection-string|coordinator)=(?:.*@)?([^/:]+):(\d+)/.exec(word) || [];
		const service = services.find((s) => s.metadata.name === host);
		assert(!host || (service && service.spec.ports.some((p) => p.port === Number(port))), word);
	}
}

// After updates only Compose can: it needs the notes of all workers.
const verifies = (documents) => documents.some((d) => d.metadata.name === 'loadtest-verify');

// Both platforms run the same, with the same limits.
function checkSame(documents, compose) {
	// With Compose the results are in a directory, and need no Pod to hold them.
	const jobs = pods(documents).filter((d) => d.metadata.name !== 'loadtest-results');
	assert.strictEqual(jobs.length,
		Object.keys(compose.services).length - (compose.services.verify && !verifies(documents) ? 1 : 0));
	for (const d of jobs) {
		const name = d.metadata.name.replace(/^loadtest-/, '');
		const service = compose.services[name];
		const [container] = podOf(d).containers;
		assert(service, name);
		const words = (list) => (list || []).map((word) => word.replace(/\$\$/g, '$'));
		assert.deepStrictEqual(words(container.args), words(service.command));
		assert.deepStrictEqual(words(container.command), words(service.entrypoint));
		assert.strictEqual(container.resources.limits.memory.toLowerCase().replace('mi', 'm'), service.mem_limit);
		assert.strictEqual(parseInt(container.resources.limits.cpu, 10), Math.round(service.cpus * 1000));
		assert.strictEqual(Boolean(container.readinessProbe), Boolean(service.healthcheck));
	}
}

// docker-compose takes units that the engine does not.
function checkUnits(compose) {
	for (const [name, service] of Object.entries(compose.services)) {
		assert(/^\d+[bkmg]$/.test(service.mem_limit), `${name}: ${service.mem_limit}`);
		for (const tmpfs of service.tmpfs || [])
			assert(/:size=\d+[bkmg],/.test(tmpfs), `${name}: ${tmpfs}`);
	}
}

// Where a password is, only its owner may read.
function checkSecrets(dir) {
	const file = path.join(dir, 'secrets/password');
	const password = fs.existsSync(file) && fs.readFileSync(file, 'utf8');
	const open = fs.readdirSync(dir, { recursive: true }).map((name) => path.join(dir, name))
		.filter((name) => fs.statSync(name).isFile() && fs.statSync(name).mode & 0o077);
	for (const name of password ? open : [])
		assert(!fs.readFileSync(name, 'utf8').includes(password), name);
	assert(!password || /^[A-Za-z0-9]{24}$/.test(password));
}

// The test's own namespace is created first. In any other, no name may be one that its owner would use.
function checkNamespace(documents) {
	const { namespace } = documents.at(-1).metadata;
	const own = namespace === 'loadtest';
	assert.strictEqual(documents[0].kind === 'Namespace', own, 'the namespace comes first');
	for (const d of documents.slice(own ? 1 : 0)) {
		assert.strictEqual(d.metadata.namespace, namespace, `${d.kind} ${d.metadata.name}`);
		assert(own || d.metadata.name.startsWith('loadtest-'), `${d.kind} ${d.metadata.name}`);
	}
}

// https://kubernetes.io/docs/concepts/security/pod-security-standards/, "Restricted"
function checkRestricted(documents) {
	for (const d of pods(documents)) {
		const { securityContext, initContainers = [], containers } = podOf(d);
		assert(securityContext.runAsNonRoot && securityContext.runAsUser > 0, `${d.metadata.name} is root`);
		assert.strictEqual(securityContext.seccompProfile.type, 'RuntimeDefault');
		for (const c of [...initContainers, ...containers])
			assert.deepStrictEqual(c.securityContext, { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } });
	}
}

async function check(dir) {
	// In the order in which 'kubectl apply -f kubernetes/' takes them.
	const applied = fs.readdirSync(path.join(dir, 'kubernetes')).filter((name) => name.endsWith('.yaml')).sort()
		.flatMap((name) => read(path.join(dir, 'kubernetes', name)));
	const later = path.join(dir, 'verify-job.yaml');
	const singles = [...applied, ...(fs.existsSync(later) ? read(later) : [])];
	const whole = read(path.join(dir, 'loadtest.yaml'));
	const [compose] = read(path.join(dir, 'docker-compose.loadtest.yml'));
	assert(!verifies(applied), 'the verification would start before the test');
	checkNamespace(singles);
	checkRestricted(singles);
	checkNames(singles);
	checkVolumes(singles);
	checkLives(singles);
	checkServices(singles);
	checkSame(singles, compose);
	checkUnits(compose);
	checkSecrets(dir);
	for (const d of whole)
		assert(singles.some((s) => JSON.stringify(s) === JSON.stringify(d)), `${d.kind} ${d.metadata.name}`);
	assert.strictEqual(byKind(whole, 'Namespace').length, 0, 'deleting the file keeps the namespace');
	for (const d of singles)
		assert.strictEqual(d.metadata.labels['app.kubernetes.io/name'], 'loadtest', 'removal selects it');
	for (const name of Object.keys(compose.volumes || {}).filter((n) => !compose.volumes[n].driver_opts))
		assert(name.startsWith('loadtest_'), `the volume ${name} may belong to another Compose file`);
	const apart = byKind(singles, 'Namespace').length + byKind(singles, 'Secret').length + (verifies(singles) ? 1 : 0);
	assert.strictEqual(singles.length - whole.length, apart, 'all but Namespace, Secret and verification are in one file');
	for (const d of singles)
		await model(d);
	return singles;
}

async function main() {
	const all = [];
	for (const dir of dirs)
		await shows(`${path.basename(dir)}: its parts fit`, async () => all.push(...await check(dir)));
	await shows('kubernetes-types know all fields', () => compile(all, directory));
	console.log('end');
}

main();
