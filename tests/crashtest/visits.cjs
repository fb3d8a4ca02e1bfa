#!/usr/bin/env node
// Counts one visit with the STM of the npm package etcd3, which is found through NODE_PATH.
// The bug: etcd3 resends a commit whose reply was lost, takes the failed comparison for a conflict,
// and runs the transaction again.
const { existsSync, writeFileSync } = require('fs');
const { setTimeout: sleep } = require('timers/promises');
const { Etcd3 } = require('etcd3');

const mode = process.argv[2];
const confirmation = `${process.env.CAIRN_RUN_DIR}/confirmation`;
const connect = () => new Etcd3({ hosts: process.env.ETCDCTL_ENDPOINTS.split(',') });

async function countVisit() {
  await connect().stm().transact(async (tx) => {
    if (mode === 'correct') {
      if (await tx.get('visit/17').string()) return;
      await tx.put('visit/17').value('counted');
    }
    await tx.put('visits').value(Number(await tx.get('visits').string()) + 1);
  });
  writeFileSync(confirmation, '');
}

// Each attempt has a new client, because a client rejects all calls for 5 s after three errors.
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

async function main() {
  if (mode === 'correct') {
    await retry(countVisit);
  } else if (mode === 'buggy') {
    await countVisit().catch((error) => console.log(`the outcome is unknown: ${error.message}`));
  } else if (mode === 'check') {
    const visits = Number(await connect().get('visits').string());
    const expected = existsSync(confirmation) ? [1] : [0, 1];
    console.log(`visits is ${visits}, expected ${expected.join(' or ')}`);
    process.exit(expected.includes(visits) ? 0 : 1);
  }
  process.exit(0);
}

main();
