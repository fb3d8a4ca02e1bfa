// The state of state.js in words: what is the matter now. Pure.

import { capital, listed, nodes, plural } from './dom.js';

export const idsOf = (state, test) => state.nodes.filter(test).map(({ id }) => id);

/** "node 1 is down", "nodes 1 and 2 are down", or nothing for no nodes. */
export const clause = (ids, one, many) => (ids.length === 0 ? '' : `${nodes(ids)} ${ids.length === 1 ? one : many}`);
export const sentence = (words) => words && `${capital(words)}.`;
export const text = (...sentences) => sentences.flat().filter(Boolean).join(' ');
export const linksAre = (names, what) => (names.length === 1 ? `the link ${names[0]} is ${what}` : `the links ${listed(names)} are ${what}`);

export const FAULTS = {
  delay: 'Its messages are delayed.',
  hold_accepted: 'It holds back each Accepted.',
  hold_promise: 'It holds back each Promise.',
  hold_decided: 'It hides new decisions from the other nodes.',
  crash_before: 'It will crash before its next sync.',
  crash_after: 'It will crash after its next sync.',
  slow_disk: 'Its syncs take longer.',
};

export const isCutOff = (node) => node.reach === 'alone' || node.reach === 'apart';
const isDown = (node) => node.settled && !node.up && !node.hidden;

/** What becomes of a write, and why. */
export function outlook(state) {
  const { leader, quorum, reached, voters } = state;
  const share = `${reached} of ${plural(voters, 'voter')}, itself included, and ${quorum} ${quorum === 1 ? 'is' : 'are'} needed`;
  const full = idsOf(state, (node) => node.full && node.votes);
  const missing = idsOf(state, (node) => node.role === 'voter' && !node.active);
  return {
    go: () => `Writes go on: node ${leader} reaches ${share}.`,
    full: () => `Writes are refused: ${clause(full, 'has a full disk', 'have full disks')}, so the leader finds no majority with free space.`,
    held: () => `Writes wait: ${clause(idsOf(state, (node) => node.holds), 'holds back its vote', 'hold back their votes')}, so no block is decided.`,
    election: () => 'Writes wait until the nodes have elected a leader.',
    forming: () => text('At the first start all nodes must be up and connected at the same time.', missing.length > 0 && `It waits for ${nodes(missing)}.`),
    'no majority': () => `Writes are refused: ${reached === 0 ? 'no node can vote' : `the best connected node reaches ${share}`}.`,
  }[state.writes]();
}

/** Who does not reach whom. */
export function network(state) {
  const { groups, leader, main, majority } = state;
  const indirect = idsOf(state, (node) => node.reach === 'indirect');
  const apart = idsOf(state, isCutOff).filter((id) => !main.includes(id));
  return text(
    groups.length > 1 && (majority
      ? sentence(`${clause(apart, 'has', 'have')} no path to the majority, and can neither write nor learn new blocks`)
      : `The network is split: ${groups.map(nodes).join('; ')}.`),
    indirect.length > 0 && sentence(`${clause(indirect, 'has', 'have')} no link to node ${leader}, and can learn blocks through other nodes, but not write`));
}

/** Without a majority: what is left of the data. */
export function safety(state) {
  const forgot = idsOf(state, (node) => node.forgot);
  return state.voters - forgot.length < state.quorum
    ? 'Too few nodes have kept their disks to readmit the others, and acknowledged writes may be lost: cairn recover rebuilds the cluster from what is left.'
    : 'What was acknowledged stays on the disks.';
}

/** All that is wrong, the worst first. A node is named for its worst trouble only. */
export function troubles(state) {
  const kinds = [
    [isDown, 'is down', 'are down'],
    [(node) => node.paused, 'is paused', 'are paused'],
    [(node) => isCutOff(node) && state.majority, 'is cut off', 'are cut off'],
    [(node) => node.forgot, 'waits to be readmitted', 'wait to be readmitted'],
    [(node) => node.forms, 'waits for the chain', 'wait for the chain'],
    [(node) => node.reach === 'indirect', 'has lost contact with the leader', 'have lost contact with the leader'],
    [(node) => node.full, 'has a full disk', 'have full disks'],
    [(node) => node.work === 'repairs', 'is repairing its disk', 'are repairing their disks'],
    [(node) => node.work, 'is catching up', 'are catching up'],
    [(node) => node.faults.length > 0, 'has an injected fault', 'have injected faults'],
  ];
  const worst = (node) => node.settled && kinds.find(([test]) => test(node));
  // A link is named if no trouble of its ends explains it.
  const fine = idsOf(state, (node) => node.settled && node.active && node.reach === 'direct');
  const links = (how) => [...state.links.keys()].filter((name) =>
    state.links.get(name) === how && name.split('–').every((id) => fine.includes(Number(id))));
  return [
    ...kinds.map((kind) => clause(idsOf(state, (node) => worst(node) === kind), kind[1], kind[2])),
    ...['cut', 'silent'].filter((how) => links(how).length > 0).map((how) =>
      (links(how).length > 3 ? `${links(how).length} links are ${how}` : linksAre(links(how), how))),
  ].filter(Boolean);
}

/** The nodes that have no vote by the table, and those that this page can't ask. */
function others(state) {
  const words = { joining: 'joins, and has no vote yet', learner: 'is a learner, without a vote' };
  return text(
    state.nodes.filter((node) => node.role !== 'voter').map(({ id, role, leaves, removed }) =>
      `Node ${id} ${words[role] || (leaves ? 'leaves' : removed ? 'is removed' : 'is not a member')}.`),
    sentence(clause(idsOf(state, (node) => node.hidden), 'runs, but does not answer this page', 'run, but do not answer this page')));
}

/** `kind` is 'good' only if nothing is wrong, and 'bad' if writes are refused. */
export function headline(state) {
  const { leader, quorum, voters, writes } = state;
  if (!state.nodes.some((node) => node.up)) {
    return { kind: 'bad', words: 'No node answers.', reason: 'Either all nodes are down, or this page can\'t reach them.' };
  }
  if (writes === 'forming') {
    return { kind: 'busy', words: 'A new cluster is forming.', reason: outlook(state) };
  }
  const [worst, ...more] = troubles(state);
  if (writes === 'go' && !worst) {
    const word = voters === state.nodes.length ? 'node' : 'voter';
    return {
      kind: 'good',
      words: voters === 1 ? `Node ${leader} leads, and is the only ${word}.` : `Node ${leader} leads, and all ${voters} ${word}s are up.`,
      reason: text(`A write is acknowledged once it is on ${quorum} of ${plural(voters, 'disk')}.`, others(state)),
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
    reason: text([...first.slice(1), ...more].map(sentence), outlook(state), network(state), !state.majority && safety(state), others(state)),
  };
}
