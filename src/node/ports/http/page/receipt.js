// Fetches a receipt or a proof of a key, verifies it in the browser, and offers it as a file.

import { h, percentEncode, setChildren } from './dom.js';

/** The page trusts its own cluster, so it accepts each recovery that the proof names. */
async function verifyWithRecoveries(verify, file, clusterKey) {
  for (const recoveries = []; ;) {
    try {
      return { proven: await verify(file, clusterKey, recoveries), recoveries };
    } catch (error) {
      if (!error.recovery || recoveries.includes(error.recovery)) {
        throw error;
      }
      recoveries.push(error.recovery);
    }
  }
}

async function renderVerdict(file, clusterKey) {
  const { describe, verify } = await import('./verify.mjs');  // Most visitors never need it.
  try {
    const { proven, recoveries } = await verifyWithRecoveries(verify, file, clusterKey);
    const lines = [...describe(proven), ['cluster key', clusterKey], ...recoveries.map((name) => ['recovery', name])];
    return [h('b', {}, 'Verified in this browser.'), h('dl', {}, lines.map(([label, line]) => [h('dt', {}, label), h('dd', {}, line)]))];
  } catch (error) {
    return [h('b', {}, 'Not verified: '), error.message];
  }
}

/** Returns a button, and the element in which it shows its result. */
function fetchButton(cluster, label, path, file) {
  const result = h('div', { class: 'receipt', role: 'status' });
  async function onclick() {
    setChildren(result, 'The nodes are signing …');
    try {
      const proof = await cluster.ask(path, { isFile: true });
      const { cluster_key: clusterKey } = await cluster.ask('/status');
      const link = h('a', { href: URL.createObjectURL(proof), download: `${file}.tlog-proof` }, 'Save the file');
      setChildren(result, link, await renderVerdict(await proof.arrayBuffer(), clusterKey));
    } catch (error) {
      setChildren(result, error.message);
    }
  }
  return [h('button', { type: 'button', class: 'key prove', onclick }, label), result];
}

export const receiptButton = (cluster, key, revision) => fetchButton(cluster, 'Receipt',
  `/receipt?key=${percentEncode(key)}&revision=${revision}`, `revision-${revision}`);

export const proofButton = (cluster, key, exists) => fetchButton(cluster,
  exists ? 'Prove the present value' : 'Prove that the key is absent', `/proof?key=${percentEncode(key)}`, 'entries');
