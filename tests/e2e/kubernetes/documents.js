// Reads files for Kubernetes and checks single documents. No API server can be had for tests, so two
// packages of npm say what they know of its types.
'use strict';

const assert = require('assert');
const fs = require('fs');
const path = require('path');
const { spawnSync } = require('child_process');
const yaml = require('yaml');

const modules = path.join(path.dirname(require.resolve('yaml/package.json')), '..');

// One line for each thing shown: "ok - what" or "not ok - what: why".
async function shows(what, run) {
	try {
		await run();
		console.log(`ok - ${what}`);
	} catch (e) {
		console.log(`not ok - ${what}: ${String(e.message).split('\n').slice(0, 20).join(' | ')}`);
	}
}

function read(file) {
	const documents = yaml.parseAllDocuments(fs.readFileSync(file, 'utf8'), { version: '1.1' });
	for (const d of documents)
		assert.deepStrictEqual([...d.errors, ...d.warnings], []);
	return documents.map((d) => d.toJS()).filter((d) => d);
}

// "apps/v1" is "apps/v1" in the types, "v1" is "core/v1", "rbac.authorization.k8s.io/v1" "rbac/v1".
function typesOf(apiVersion) {
	const [group, version] = apiVersion.includes('/') ? apiVersion.split('/') : ['core', apiVersion];
	return `kubernetes-types/${group.split('.')[0]}/${version}`;
}

// The compiler refuses unknown fields in literals. DIRECTORY is for what it reads.
function compile(documents, directory) {
	const program = path.join(directory, 'documents.ts');
	const text = documents.map((d, i) => `import type { ${d.kind} as T${i} } from '${typesOf(d.apiVersion)}';\n` +
		`export const d${i}: T${i} = ${JSON.stringify(d, null, 1)};\n`);
	fs.writeFileSync(program, text.join(''));
	fs.rmSync(path.join(directory, 'node_modules'), { force: true });
	fs.symlinkSync(modules, path.join(directory, 'node_modules'));
	const tsc = spawnSync(path.join(modules, '.bin', 'tsc'), ['--noEmit', '--strict', '--skipLibCheck', '--module', 'preserve', program],
		{ cwd: directory, encoding: 'utf8' });
	assert.ifError(tsc.error);
	assert(tsc.status === 0, tsc.stdout + tsc.stderr);
}

async function model(document) {
	const module = path.join(modules, 'kubernetes-models', document.apiVersion, `${document.kind}.js`);
	const Model = (await import(module))[document.kind];
	new Model(document).validate();
}

const byKind = (documents, kind) => documents.filter((d) => d.kind === kind);
const names = (list) => (list || []).map((o) => o.name);

function selects(selector, labels) {
	return Object.entries(selector).every(([key, value]) => labels[key] === value);
}

function checkNames(documents) {
	const seen = new Set();
	for (const d of documents) {
		const name = `${d.kind}/${d.metadata.name}`;
		assert(typeof d.metadata.name === 'string' && /^[a-z]([-a-z0-9]{0,61}[a-z0-9])?$/.test(d.metadata.name), name);
		assert(!seen.has(name), `${name} is there twice`);
		seen.add(name);
	}
	const namespaces = new Set(documents.filter((d) => d.kind !== 'Namespace').map((d) => d.metadata.namespace));
	assert.strictEqual(namespaces.size, 1, 'one namespace');
	for (const d of byKind(documents, 'Namespace'))
		assert(namespaces.has(d.metadata.name), 'the Namespace is used');
}

module.exports = { shows, read, compile, model, byKind, names, selects, checkNames };
