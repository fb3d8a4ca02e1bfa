// Describes the changes between two cluster states (state.js) for the page's event list. Pure. Each
// consequence is read from the later state, never assumed from the kind of event.

import { formatCount, formatNodes, plural } from './dom.js';
import { clause, describeDataSafety, describeFakeSyncs, describeNetwork, describeRepairs, describeWrites, FAULT_DESCRIPTIONS, idsWhere, isCutOff, joinSentences, linksClause, sentence } from './describe.js';

const makeEvent = (words, why, kind) => ({ words, why, kind });

/** Returns [id, role] for each node that is a member or is leaving. */
export const memberRoles = (state) => state.nodes.filter((node) => node.role || node.leaves).map((node) => [node.id, node.role || 'leaving']);

/** Returns a string that is equal for two states if there is no event between them. */
export const fingerprint = (state) => JSON.stringify([state.leader, state.writes, state.base, [...state.links],
  state.nodes.map(({ now, ...node }) => [node, now && now.start])]);

/** Returns the events, oldest first. `lastLeader` is the last known leader up to `old`, or 0. */
export function describeEvents(old, now, lastLeader) {
  const pairs = now.nodes.map((node) => [old.nodes.find(({ id }) => id === node.id), node]).filter(([oldNode, node]) => oldNode && node.role);
  return [
    ...roleEvents(memberRoles(old), now),
    ...pairs.flatMap(([oldNode, node]) => nodeEvents(oldNode, node, old, now)),
    ...linkEvents(old, now),
    ...clusterEvents(old, now, lastLeader),
  ].filter(Boolean);
}

export function roleEvents(oldRoles, state) {
  const [old, now] = [new Map(oldRoles), new Map(memberRoles(state))];
  const majority = `${state.quorum} of ${plural(state.voters, 'voter')}`;
  const overlap = `A majority is ${majority} now. Voters change one at a time, so it shares a node with every majority of the previous voters.`;
  const descriptions = {
    joining: ['joins.', `It fetches the chain without a vote, so a majority stays ${majority} until it has caught up.`],
    learner: ['is a learner.', 'It gets all blocks and serves clients, and counts in no majority.'],
    voter: ['votes.', overlap],
    leaving: ['leaves.', `${overlap} The node must run until the change is done.`],
    gone: ['is removed, and may be switched off.', `The others no longer need it: a majority is ${majority}.`],
  };
  return [...new Set([...old.keys(), ...now.keys()])].filter((id) => old.get(id) !== now.get(id)).map((id) => {
    const [what, why] = descriptions[now.get(id) || 'gone'];
    return makeEvent(`Node ${id} ${what}`, why, 'good');
  });
}

function nodeEvents(oldNode, node, old, now) {
  const nodeEvent = (words, why, kind) => makeEvent(`Node ${node.id} ${words}`, why, kind);
  // If no node answers, the page itself may be cut off.
  const effect = joinSentences(old.leader === node.id && 'It was the leader.',
    now.nodes.some(({ up }) => up) && [old.majority && !now.majority && 'The majority is gone.', describeWrites(now)]);
  if (node.hidden) {
    return [!oldNode.hidden && nodeEvent('runs, but does not answer this page.', joinSentences('Other nodes hear it.', describeWrites(now)), 'busy')];
  }
  if (!node.up) {
    return [(oldNode.up || oldNode.hidden) && nodeEvent('does not answer any more.', effect, 'bad')];
  }
  if (oldNode.joins || node.joins) {
    return [];  // roleEvents reports a joining node.
  }
  const start = classifyStart(oldNode, node);
  const lostState = start === 'wiped' || start === 'replaced';
  // A restart clears faults, which must not be reported as repairs.
  const from = start ? { faults: [], lostState: oldNode.lostState || lostState } : oldNode;
  const transition = (test, begins, ends) => (Boolean(test(node)) === Boolean(test(from)) ? null
    : test(node) ? nodeEvent(...begins, 'bad') : ends && nodeEvent(...ends, 'good'));
  return [
    start ? startEvent(start, node, nodeEvent, oldNode.now ? 'is back' : 'is up') : !oldNode.up && nodeEvent('answers again.', '', 'good'),
    transition((each) => each.paused, ['is paused.', joinSentences('It neither hears nor answers the others.', effect)], ['is resumed.', describeWrites(now)]),
    transition((each) => each.lostState, ['has no vote.', joinSentences('It does not know what it has promised, so it only learns blocks.', describeWrites(now))], null),
    from.lostState && node.votes && nodeEvent('is readmitted, and votes again.', 'It has the chain, and the others have decided a block that names its new incarnation.', 'good'),
    transition((each) => each.full, ['has a full disk.', describeWrites(now)], ['has free space on its disk again.', describeWrites(now)]),
    transition((each) => each.activity === 'installs', ['fetches a checkpoint.', 'It lacks blocks that the others have pruned.'], null),
    transition((each) => each.activity === 'repairs', ['lacks blocks that its disk has lost.', 'It asks the others for them, by their hashes.'],
      node.now.lost === 0 && ['has all of its blocks again.', '']),
    transition((each) => each.activity === 'catches up', ['is catching up.', `It has ${formatCount(node.now.applied)} of ${formatCount(node.now.goal)} blocks.`],
      !node.activity && node.reach === 'direct' && ['has caught up.', '']),
    ...node.faults.filter((fault) => !from.faults.includes(fault)).map((fault) => nodeEvent('has an injected fault.', joinSentences(FAULT_DESCRIPTIONS[fault], describeWrites(now)), 'bad')),
    from.faults.length > 0 && node.faults.length === 0 && nodeEvent('no longer has an injected fault.', describeWrites(now), 'good'),
  ];
}

/** Returns the kind of the node's start since `oldNode`, or null if the node reports none. */
function classifyStart(oldNode, node) {
  const { start } = node.now;
  const earlier = oldNode.now && oldNode.now.start;
  if (!start || (earlier && earlier.time === start.time)) {
    return null;
  }
  const isNewIncarnation = Boolean(earlier) && earlier.incarnation !== start.incarnation && oldNode.now.decided > 0;
  if (start.tip === 0) {
    return start.lost_chain || isNewIncarnation || node.lostState ? 'wiped' : 'new';
  }
  if (isNewIncarnation) {
    return oldNode.now.era === node.now.era ? 'replaced' : 'restored';
  }
  return start.repaired.length > 0 ? 'repaired' : 'ordinary';
}

function startEvent(start, node, nodeEvent, verbPhrase) {
  const { tip, repaired, decided = tip } = node.now.start;
  const withoutVote = (why) => (node.role === 'learner' ? 'It is a learner, so no vote is lost.'
    : `${why}, so it has no vote until a decided block readmits it.`);
  const missed = node.now.decided - tip;
  const since = missed > 0 && `Since then it has received ${plural(missed, 'newer block')}.`;
  return {
    new: () => nodeEvent('is up.', 'It started with a new data directory.', 'good'),
    wiped: () => nodeEvent('has lost its disk, and starts empty.', withoutVote('It has forgotten its promises'), 'bad'),
    replaced: () => nodeEvent('starts as a new incarnation.', withoutVote('Its disk may lack promises that it has made'), 'bad'),
    restored: () => nodeEvent('starts from a restored directory.', `Its chain ended at block ${formatCount(tip)}.`, 'good'),
    repaired: () => nodeEvent(`${verbPhrase}, and found damage on its disk.`,
      joinSentences(`It ${describeRepairs(repaired)}.`, since), 'busy'),
    ordinary: () => nodeEvent(`${verbPhrase}.`, joinSentences(`It started from its own disk, which had the chain up to block ${formatCount(decided)}${
      tip > decided ? `, and ${plural(tip - decided, 'undecided block')}` : ''}.`, since), 'good'),
  }[start]();
}

function linkEvents(old, now) {
  const cut = now.cuts.filter((name) => !old.cuts.includes(name));
  const restored = old.cuts.filter((name) => now.links.has(name) && !now.cuts.includes(name));
  const wasApart = idsWhere(old, (node) => isCutOff(node) && !old.mainGroup.includes(node.id));
  const apart = idsWhere(now, (node) => isCutOff(node) && !now.mainGroup.includes(node.id));
  const isNewlySplit = apart.some((id) => !wasApart.includes(id));
  const unreachableFrom = (id) => old.groups.filter((group) => !group.includes(id)).flat();
  const joined = wasApart.filter((id) => now.mainGroup.includes(id) && unreachableFrom(id).some((other) => now.mainGroup.includes(other)));
  const effect = joinSentences(describeNetwork(now), describeWrites(now));
  return [
    cut.length > 0 && makeEvent(sentence(linksClause(cut, 'cut')), isNewlySplit ? '' : effect, 'bad'),
    restored.length > 0 && makeEvent(sentence(linksClause(restored, 'restored')), joined.length > 0 ? '' : effect, 'good'),
    joined.length > 0 && makeEvent(sentence(clause(joined, 'is connected again', 'are connected again')), effect, 'good'),
    isNewlySplit && now.writes !== 'forming' && makeEvent(sentence(`${clause(apart, 'is', 'are')} cut off from ${formatNodes(now.mainGroup)}`), effect, 'bad'),
  ];
}

function clusterEvents(old, now, lastLeader) {
  const anyNodeUp = now.nodes.some((node) => node.up);
  // A restore may have dropped acknowledged writes.
  const write = now.nodes.some((node) => node.up && node.now.era) ? 'write acknowledged since the restore' : 'acknowledged write';
  return [
    old.majority && !now.majority && anyNodeUp && makeEvent('There is no majority.', joinSentences(describeWrites(now), describeDataSafety(now)), 'bad'),
    !old.majority && now.majority && lastLeader > 0 && makeEvent('There is a majority again.', describeWrites(now), 'good'),
    now.leader > 0 && now.leader !== lastLeader && makeEvent(`Node ${now.leader} leads now.`,
      `At least ${now.quorum} of ${plural(now.voters, 'voter')} elected it. ${
        describeFakeSyncs(now) || `Each ${write} was on the disk of one of them or more, so the leader has them all.`}`, 'good'),
    now.base > old.base && old.nodes.some((node) => node.now) && makeEvent(`The blocks below ${formatCount(now.base)} are pruned.`,
      'A majority has the same checkpoint of the keys at that block. It replaces them, and their disk space is freed.', 'good'),
  ];
}
