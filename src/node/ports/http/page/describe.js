// Describes a cluster state (state.js) in English: the headline and its reasons. Pure.

import { capitalize, formatList, formatNodes, plural } from './dom.js';

export const idsWhere = (state, test) => state.nodes.filter(test).map(({ id }) => id);

/** Returns "node 1 is down" or "nodes 1 and 2 are down", or '' if `ids` is empty. */
export const clause = (ids, one, many) => (ids.length === 0 ? '' : `${formatNodes(ids)} ${ids.length === 1 ? one : many}`);
export const sentence = (phrase) => phrase && `${capitalize(phrase)}.`;
export const joinSentences = (...sentences) => sentences.flat().filter(Boolean).join(' ');
export const linksClause = (names, what) => (names.length === 1 ? `the link ${names[0]} is ${what}` : `the links ${formatList(names)} are ${what}`);

export const FAULT_DESCRIPTIONS = {
  delay: 'Its messages are delayed.',
  hold_accepted: 'It holds back each Accepted.',
  hold_promise: 'It holds back each Promise.',
  hold_decided: 'It hides new decisions from the other nodes.',
  crash_before: 'It will crash before its next sync.',
  crash_after: 'It will crash after its next sync.',
  slow_disk: 'Its syncs take longer.',
  fake_sync: 'Its disk only pretends to sync.',
};

const REPAIRS = {
  ledger: 'rebuilt its ledger from what it could verify',
  blocks: 'asked the others for the blocks that were lost',
  checkpoint: 'fetched its checkpoint from the others',
  state: 'rebuilt its keys from the chain',
};
/** Describes the `repaired` of a node's start. */
export const describeRepairs = (repaired) => formatList(Object.keys(REPAIRS).filter((part) => repaired.includes(part)).map((part) => REPAIRS[part]));

export const isCutOff = (node) => node.reach === 'alone' || node.reach === 'apart';
const isDown = (node) => node.isEstablished && !node.up && !node.hidden;

/** Describes whether writes succeed, and why. */
export function describeWrites(state) {
  const { leader, quorum, reachedVoters, voters } = state;
  const share = `${reachedVoters} of ${plural(voters, 'voter')}, itself included, and ${quorum} ${quorum === 1 ? 'is' : 'are'} needed`;
  const full = idsWhere(state, (node) => node.full && node.votes);
  const missing = idsWhere(state, (node) => node.role === 'voter' && !node.active);
  return {
    go: () => `Writes go on: node ${leader} reaches ${share}.`,
    full: () => `Writes are refused: ${clause(full, 'has a full disk', 'have full disks')}, so the leader finds no majority with free space.`,
    held: () => `Writes wait: ${clause(idsWhere(state, (node) => node.holdsVotes), 'holds back its vote', 'hold back their votes')}, so no block is decided.`,
    election: () => 'Writes wait until the nodes have elected a leader.',
    forming: () => joinSentences('At the first start all nodes must be up and connected at the same time.', missing.length > 0 && `It waits for ${formatNodes(missing)}.`),
    'no majority': () => `Writes are refused: ${reachedVoters === 0 ? 'no node can vote' : `the best connected node reaches ${share}`}.`,
  }[state.writes]();
}

/** Describes partitions, and the nodes without a link to the leader. */
export function describeNetwork(state) {
  const { groups, leader, mainGroup, majority } = state;
  const indirect = idsWhere(state, (node) => node.reach === 'indirect');
  const apart = idsWhere(state, isCutOff).filter((id) => !mainGroup.includes(id));
  return joinSentences(
    groups.length > 1 && (majority
      ? sentence(`${clause(apart, 'has', 'have')} no path to the majority, and can neither write nor learn new blocks`)
      : `The network is split: ${groups.map(formatNodes).join('; ')}.`),
    indirect.length > 0 && sentence(`${clause(indirect, 'has', 'have')} no link to node ${leader}, and can learn blocks through other nodes, but not write`));
}

/** Describes whether acknowledged writes are safe in a cluster without a majority. */
export function describeDataSafety(state) {
  const lostState = idsWhere(state, (node) => node.lostState);
  return state.voters - lostState.length < state.quorum
    ? 'Too few nodes have kept their disks to readmit the others, and acknowledged writes may be lost: cairn recover rebuilds the cluster from what is left.'
    : describeFakeSyncs(state) || 'What was acknowledged stays on the disks.';
}

/** Returns a warning that replaces each promise of durability, or false if no node has faked syncs. */
export function describeFakeSyncs(state) {
  const ids = idsWhere(state, (node) => node.hasFakedSyncs);
  return ids.length > 0 && `A power cut can lose acknowledged writes, because ${clause(ids, 'has', 'have')} faked syncs.`;
}

/** Lists all problems, worst first. A node appears only with its worst problem. */
export function listProblems(state) {
  const kinds = [
    [isDown, 'is down', 'are down'],
    [(node) => node.paused, 'is paused', 'are paused'],
    [(node) => isCutOff(node) && state.majority, 'is cut off', 'are cut off'],
    [(node) => node.lostState, 'waits to be readmitted', 'wait to be readmitted'],
    [(node) => node.isForming, 'waits for the chain', 'wait for the chain'],
    [(node) => node.reach === 'indirect', 'has lost contact with the leader', 'have lost contact with the leader'],
    [(node) => node.full, 'has a full disk', 'have full disks'],
    [(node) => node.activity === 'repairs', 'is repairing its disk', 'are repairing their disks'],
    [(node) => node.activity, 'is catching up', 'are catching up'],
    [(node) => node.faults.length > 0, 'has an injected fault', 'have injected faults'],
  ];
  const worst = (node) => node.isEstablished && kinds.find(([test]) => test(node));
  // A link is listed only if no problem at either end explains its state.
  const healthy = idsWhere(state, (node) => node.isEstablished && node.active && node.reach === 'direct');
  const links = (linkState) => [...state.links.keys()].filter((name) =>
    state.links.get(name) === linkState && name.split('–').every((id) => healthy.includes(Number(id))));
  return [
    ...kinds.map((kind) => clause(idsWhere(state, (node) => worst(node) === kind), kind[1], kind[2])),
    ...['cut', 'silent'].filter((linkState) => links(linkState).length > 0).map((linkState) =>
      (links(linkState).length > 3 ? `${links(linkState).length} links are ${linkState}` : linksClause(links(linkState), linkState))),
  ].filter(Boolean);
}

/** Describes the nodes that are not voters, and the nodes that this page can't reach. */
function describeOtherNodes(state) {
  const descriptions = { joining: 'joins, and has no vote yet', learner: 'is a learner, without a vote' };
  return joinSentences(
    state.nodes.filter((node) => node.role !== 'voter').map(({ id, role, leaves, removed }) =>
      `Node ${id} ${descriptions[role] || (leaves ? 'leaves' : removed ? 'is removed' : 'is not a member')}.`),
    sentence(clause(idsWhere(state, (node) => node.hidden), 'runs, but does not answer this page', 'run, but do not answer this page')));
}

/**
 * Returns { kind, words, reason }. `kind` is 'good' if all is well, 'bad' if writes are refused.
 */
export function headline(state) {
  const { leader, quorum, voters, writes } = state;
  if (!state.nodes.some((node) => node.up)) {
    return { kind: 'bad', words: 'No node answers.', reason: 'Either all nodes are down, or this page can\'t reach them.' };
  }
  if (writes === 'forming') {
    return { kind: 'busy', words: 'A new cluster is forming.', reason: describeWrites(state) };
  }
  const [worst, ...more] = listProblems(state);
  if (writes === 'go' && !worst) {
    const noun = voters === state.nodes.length ? 'node' : 'voter';
    return {
      kind: 'good',
      words: voters === 1 ? `Node ${leader} leads, and is the only ${noun}.` : `Node ${leader} leads, and all ${voters} ${noun}s are up.`,
      reason: joinSentences(`A write is acknowledged once it is on ${quorum} of ${plural(voters, 'disk')}.`, describeOtherNodes(state)),
    };
  }
  const [kind, words] = {
    go: ['busy', `Node ${leader} leads`],
    full: ['bad', `Node ${leader} leads, but writes are refused`],
    held: ['busy', `Node ${leader} leads, but writes wait`],
    election: ['busy', 'A leader is being elected'],
    'no majority': ['bad', 'There is no majority'],
  }[writes];
  const first = state.groups.length > 1 && !state.majority ? ['the network is split', worst] : [worst];
  return {
    kind,
    words: `${[words, first[0]].filter(Boolean).join('; ')}.`,
    reason: joinSentences([...first.slice(1), ...more].map(sentence), describeWrites(state), describeNetwork(state), !state.majority && describeDataSafety(state), describeOtherNodes(state)),
  };
}
