#!/usr/bin/env node
// Two candidates each lead once, by the election of the npm package etcd3, which is found through
// NODE_PATH.
// The bug: etcd3 resends a campaign that timed out. If the first attempt was applied and another
// write has followed, the candidate takes its own key for a predecessor's, and waits for ever.
const { setTimeout: sleep } = require('timers/promises');
const { Etcd3 } = require('etcd3');

const mode = process.argv[2];
const connect = () => new Etcd3({ hosts: process.env.ETCDCTL_ENDPOINTS.split(',') });
const deadline = () => sleep(8000).then(() => Promise.reject(new Error('not elected in time')));

// Each attempt has a new client, because a client rejects all calls for 5 s after three errors.
async function leadOnce(name) {
  for (;;) {
    const client = connect();
    const campaign = client.election('job', 2).campaign(name);
    try {
      await Promise.race([campaign.wait(), ...(mode === 'correct' ? [deadline()] : [])]);
      return await client.put(`terms/${name}`).value('served');
    } catch (error) {
      console.log(`${name} retries: ${error.message}`);
      await sleep(200);
    } finally {
      await campaign.resign().catch(() => {}); // The lease expires anyway.
    }
  }
}

async function main() {
  if (mode === 'check') {
    const terms = await connect().getAll().prefix('terms/').count();
    console.log(`${terms} of 2 candidates have led`);
    process.exit(terms === 2 ? 0 : 1);
  } else if (mode !== 'setup') {
    await Promise.all([leadOnce('east'), sleep(1000).then(() => leadOnce('west'))]);
  }
  process.exit(0);
}

main();
