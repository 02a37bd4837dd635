// Drives a node with the client that oazapfts has generated from the node's OpenAPI document.
// Usage: node use-client.js URL USER:PASSWORD ARCHIVE, beside api.js. The archive is an app with the program web.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { ok } from '@oazapfts/runtime';
import * as api from './api.js';

const [url, login, archivePath] = process.argv.slice(2);
api.defaults.baseUrl = url;
api.defaults.headers = { Authorization: `Basic ${btoa(login)}` };

// The client sends a list by repeating its name.
await ok(api.postOpsTokenCreate('ci', { role: 'operate', programs: ['shop:*', 'blog:*'], expires: '1h' }));
assert.match(JSON.stringify(await ok(api.postOpsTokenList())), /shop:\*.*blog:\*/);

await ok(api.postOpsSecretSet('shop', 'KEY', '{"a": 1}'));
assert.match(JSON.stringify(await ok(api.getOpsSecretList('shop'))), /KEY/);

const archive = new Blob([readFileSync(archivePath)]);
assert.match(JSON.stringify(await ok(api.putOpsApps('shop', archive, { plan: true }))), /web/);
assert.deepEqual(await ok(api.getOpsApps()), []);
let rollout = await ok(api.putOpsApps('shop', archive, { file: 'shop.tgz', soak: 0, follow: false }));
while (rollout.state === 'running') {
  rollout = await ok(api.getOpsRollout({ release: 'shop', serial: rollout.serial, seen: rollout.lines.length }));
}
assert.equal(rollout.state, 'done', JSON.stringify(rollout));
assert.deepEqual((await ok(api.getOpsApps({ names: ['shop'] }))).map((app) => app.name), ['shop']);

const signature = await api.getOpsAppsSignature('shop');
assert.match(signature.headers.get('Supvisors-Base'), /^[0-9a-f]{64}$/);

const plan = await ok(api.postOpsPlanSet({ files: { 'extra.conf': '[program:extra]\ncommand=sleep 1000\n' } }));
assert.match(JSON.stringify(plan), /extra/);

assert.equal(typeof (await ok(api.getOpsLogs({ names: ['shop:*'], n: 1 }))), 'string');
assert.match((await api.getOpsLogs({ names: ['shop:*', 'missing'] })).data, /BAD_NAME: missing/);
assert.ok((await ok(api.postOpsBackup())).size > 0);

// Every operation refuses a name that the document does not have, in the query and in a body.
async function assertRefused(operation, change, reason = /colour/) {
  let response;
  const send = async (target, request) => {
    response = await fetch(...change(target, request));
    return new Response();
  };
  api.defaults.fetch = send;
  await api[operation](...Array(api[operation].length).fill(undefined));
  assert.equal(response.status, 400, operation);
  assert.match(await response.text(), reason, operation);
}

const operations = Object.keys(api).filter((name) => /^(get|post|put)Ops/.test(name));
assert.ok(operations.length > 60);
for (const operation of operations) {
  // Each path parameter is "undefined" here, but the action of config_check must be one of a list.
  const valid = (target) => target.replace(/(config_check\/\w+)\/\w+/, '$1/write');
  await assertRefused(operation, (target, request) => [`${valid(target)}?colour=red`, request]);
  if (operation.startsWith('post') && operation !== 'postOpsSecretSet') {
    // The body of an import is a dotenv file, so its refusal names the line and never quotes it.
    const reason = operation === 'postOpsSecretImport' ? /:1: the line is not NAME=value/ : /colour/;
    await assertRefused(operation, (target, request) => [valid(target), { ...request, body: '{"colour": "red"}' }], reason);
  }
}
