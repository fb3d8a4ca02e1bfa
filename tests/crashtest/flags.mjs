#!/usr/bin/env node
// Keeps a local copy of the feature flags, while an operator sets two of them.
// The bug: after a broken connection, the watch resumes from now.
import { readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

const mode = process.argv[2];
const file = `${process.env.CAIRN_RUN_DIR}/flags`;
const encode = (text) => Buffer.from(text).toString('base64');
const decode = (text) => Buffer.from(text, 'base64').toString();
const range = { key: encode('flags/'), range_end: encode('flags0') };
const flags = new Set();

async function post(path, body) {
  const url = `${process.env.ETCDCTL_ENDPOINTS}/v3/${path}`;
  const response = await fetch(url, { method: 'POST', body: JSON.stringify(body) });
  if (!response.ok) throw new Error(await response.text());
  return response;
}

async function retry(action) {
  for (;;) {
    try {
      return await action();
    } catch (error) {
      console.log(`retrying: ${error.message}`);
      await sleep(200);
    }
  }
}

const set = (flag) => retry(() => post('kv/put', { key: encode(`flags/${flag}`), value: 'b24=' }));

async function list() {
  const { header, kvs } = await (await post('kv/range', range)).json();
  for (const kv of kvs || []) flags.add(decode(kv.key));
  return Number(header.revision) + 1;
}

// Returns when the flag `last` has arrived. Revision 0 means now.
async function watch(revision, onCreated) {
  const response = await post('watch', { create_request: { ...range, start_revision: revision } });
  let rest = '';
  for await (const chunk of response.body) {
    const lines = (rest + Buffer.from(chunk)).split('\n');
    rest = lines.pop();
    for (const { result } of lines.map((line) => JSON.parse(line))) {
      if (!result || result.canceled) throw new Error('the watch has ended');
      if (result.created) onCreated();
      for (const event of result.events || []) flags.add(decode(event.kv.key));
      if (flags.has('flags/last')) return;
    }
  }
  throw new Error('the connection has ended');
}

async function operate() {
  await set('dark');
  await set('beta');
  for (;;) {
    await set('last');
    await sleep(4000);
  }
}

async function main() {
  let operator;
  const startOperator = () => { operator = operator || operate(); };
  await retry(async () => watch(mode === 'buggy' && operator ? 0 : await list(), startOperator));
  writeFileSync(file, [...flags].sort().join(' '));
  process.exit(0);
}

if (mode === 'check') {
  const copy = readFileSync(file, 'utf8');
  console.log(`the copy has ${copy}`);
  process.exit(copy === 'flags/beta flags/dark flags/last' ? 0 : 1);
} else if (mode !== 'setup') {
  main();
}
