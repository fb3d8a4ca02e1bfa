// Fetches the receipt of a version, verifies it in the browser, and offers it as a file.

import { encoded, h, put } from './dom.js';

/** The page trusts its own cluster, so it accepts each recovery that the receipt names. */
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

async function verdictOn(file, clusterKey) {
  try {
    const { describe, verify } = await import('./verify.mjs');  // Most visitors never need it.
    const { proven, recoveries } = await verifyWithRecoveries(verify, file, clusterKey);
    const lines = [...describe(proven), ['cluster key', clusterKey], ...recoveries.map((name) => ['recovery', name])];
    return [h('b', {}, 'Verified in this browser.'), h('dl', {}, lines.map(([label, line]) => [h('dt', {}, label), h('dd', {}, line)]))];
  } catch (error) {
    return [h('b', {}, 'Not verified: '), error.message];
  }
}

/** Returns a button, and the element in which it shows its result. */
export function receiptButton(cluster, key, revision) {
  const result = h('div', { class: 'receipt', role: 'status' });
  async function onclick() {
    put(result, 'The nodes are signing …');
    try {
      const file = await cluster.download(`/receipt?key=${encoded(key)}&revision=${revision}`);
      const { cluster_key: clusterKey } = await cluster.ask('/status');
      const link = h('a', { href: URL.createObjectURL(file), download: `revision-${revision}.tlog-proof` }, 'Save the receipt');
      put(result, link, await verdictOn(await file.arrayBuffer(), clusterKey));
    } catch (error) {
      put(result, error.message);
    }
  }
  return [h('button', { type: 'button', class: 'key prove', onclick }, 'Receipt'), result];
}
