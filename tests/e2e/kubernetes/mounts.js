// Writes what a Pod's volume of Secret and ConfigMap holds into a directory: node mounts.js FILE.yaml DIRECTORY
'use strict';

const fs = require('fs');
const path = require('path');
const yaml = require('yaml');

const [file, directory] = process.argv.slice(2);
for (const document of yaml.parseAllDocuments(fs.readFileSync(file, 'utf8'), { version: '1.1' })) {
	const { stringData, data } = document.toJS() || {};
	for (const [name, text] of Object.entries({ ...stringData, ...data }))
		fs.writeFileSync(path.join(directory, name), text);
}
