// What has happened between two states of state.js, in words. Pure. Each consequence that an event names is
// read from the later state, never assumed from the kind of the event.

import { count, listed, nodes, plural } from './dom.js';
import { clause, FAULTS, idsOf, isCutOff, linksAre, network, outlook, safety, sentence, text } from './sentences.js';

const event = (words, why, kind) => ({ words, why, kind });

/** Each node's place in the table, as pairs. */
export const rolesOf = (state) => state.nodes.filter((node) => node.role || node.leaves).map((node) => [node.id, node.role || 'leaving']);

/** Equal for two states between which there is no news. */
export const gist = (state) => JSON.stringify([state.leader, state.writes, state.base, [...state.links],
  state.nodes.map(({ now, ...node }) => [node, now && now.start])]);

/** The events, oldest first. `lastLeader` has led in `old` or before; 0: no node is known to have. */
export function news(old, now, lastLeader) {
  const pairs = now.nodes.map((node) => [old.nodes.find(({ id }) => id === node.id), node]).filter(([was, node]) => was && node.role);
  return [
    ...roleNews(rolesOf(old), now),
    ...pairs.flatMap(([was, node]) => nodeNews(was, node, old, now)),
    ...linkNews(old, now),
    ...clusterNews(old, now, lastLeader),
  ].filter(Boolean);
}

export function roleNews(oldRoles, state) {
  const [old, now] = [new Map(oldRoles), new Map(rolesOf(state))];
  const majority = `${state.quorum} of ${plural(state.voters, 'voter')}`;
  const overlap = `A majority is ${majority} now. Voters change one at a time, so it shares a node with every majority of the previous voters.`;
  const words = {
    joining: ['joins.', `It fetches the chain without a vote, so a majority stays ${majority} until it has caught up.`],
    learner: ['is a learner.', 'It gets all blocks and serves clients, and counts in no majority.'],
    voter: ['votes.', overlap],
    leaving: ['leaves.', `${overlap} The node must run until the change is done.`],
    gone: ['is removed, and may be switched off.', `The others no longer need it: a majority is ${majority}.`],
  };
  return [...new Set([...old.keys(), ...now.keys()])].filter((id) => old.get(id) !== now.get(id)).map((id) => {
    const [what, why] = words[now.get(id) || 'gone'];
    return event(`Node ${id} ${what}`, why, 'good');
  });
}

function nodeNews(was, node, old, now) {
  const say = (words, why, kind) => event(`Node ${node.id} ${words}`, why, kind);
  // If no node answers, the page may be what is cut off.
  const effect = text(old.leader === node.id && 'It was the leader.',
    now.nodes.some(({ up }) => up) && [old.majority && !now.majority && 'The majority is gone.', outlook(now)]);
  if (node.hidden) {
    return [!was.hidden && say('runs, but does not answer this page.', text('Other nodes hear it.', outlook(now)), 'busy')];
  }
  if (!node.up) {
    return [(was.up || was.hidden) && say('does not answer any more.', effect, 'bad')];
  }
  if (was.joins || node.joins) {
    return [];  // The table tells its story.
  }
  const start = startOf(was, node);
  const forgot = start === 'wiped' || start === 'replaced';
  // What a new process no longer has was not mended.
  const from = start ? { faults: [], forgot: was.forgot || forgot } : was;
  const turn = (test, begins, ends) => (Boolean(test(node)) === Boolean(test(from)) ? null
    : test(node) ? say(...begins, 'bad') : ends && say(...ends, 'good'));
  return [
    start ? startNews(start, node, say, was.now ? 'is back' : 'is up') : !was.up && say('answers again.', '', 'good'),
    turn((each) => each.paused, ['is paused.', text('It neither hears nor answers the others.', effect)], ['is resumed.', outlook(now)]),
    turn((each) => each.forgot, ['has no vote.', text('It does not know what it has promised, so it only learns blocks.', outlook(now))], null),
    from.forgot && node.votes && say('is readmitted, and votes again.', 'It has the chain, and the others have decided a block that names its new incarnation.', 'good'),
    turn((each) => each.full, ['has a full disk.', outlook(now)], ['has free space on its disk again.', outlook(now)]),
    turn((each) => each.work === 'installs', ['fetches a checkpoint.', 'It lacks blocks that the others have pruned.'], null),
    turn((each) => each.work === 'repairs', ['lacks blocks that its disk has lost.', 'It asks the others for them, by their hashes.'],
      node.now.lost === 0 && ['has all of its blocks again.', '']),
    turn((each) => each.work === 'catches up', ['is catching up.', `It has ${count(node.now.applied)} of ${count(node.now.goal)} blocks.`],
      !node.work && node.reach === 'direct' && ['has caught up.', '']),
    ...node.faults.filter((fault) => !from.faults.includes(fault)).map((fault) => say('has an injected fault.', text(FAULTS[fault], outlook(now)), 'bad')),
    from.faults.length > 0 && node.faults.length === 0 && say('no longer has an injected fault.', outlook(now), 'good'),
  ];
}

/** How the node has started since `was`; null if it has not, or if its program does not tell. */
function startOf(was, node) {
  const { start } = node.now;
  const earlier = was.now && was.now.start;
  if (!start || (earlier && earlier.time === start.time)) {
    return null;
  }
  const isOther = Boolean(earlier) && earlier.incarnation !== start.incarnation && was.now.decided > 0;
  if (start.tip === 0) {
    return start.lost_chain || isOther || node.forgot ? 'wiped' : 'new';
  }
  if (isOther) {
    return was.now.era === node.now.era ? 'replaced' : 'restored';
  }
  return start.repaired.length > 0 ? 'repaired' : 'ordinary';
}

const REPAIRS = {
  ledger: 'rebuilt its ledger from what it could verify',
  blocks: 'asked the others for the blocks that were lost',
  checkpoint: 'fetched its checkpoint from the others',
  state: 'rebuilt its keys from the chain',
};

function startNews(start, node, say, isBack) {
  const { tip, repaired, decided = tip } = node.now.start;
  const withoutVote = (why) => (node.role === 'learner' ? 'It is a learner, so no vote is lost.'
    : `${why}, so it has no vote until a decided block readmits it.`);
  const missed = node.now.decided - tip;
  const since = missed > 0 && `Since then it has received ${plural(missed, 'newer block')}.`;
  return {
    new: () => say('is up.', 'It started with a new data directory.', 'good'),
    wiped: () => say('has lost its disk, and starts empty.', withoutVote('It has forgotten its promises'), 'bad'),
    replaced: () => say('starts as a new incarnation.', withoutVote('Its disk may lack promises that it has made'), 'bad'),
    restored: () => say('starts from a restored directory.', `Its chain ended at block ${count(tip)}.`, 'good'),
    repaired: () => say(`${isBack}, and found damage on its disk.`,
      text(`It ${listed(Object.keys(REPAIRS).filter((part) => repaired.includes(part)).map((part) => REPAIRS[part]))}.`, since), 'busy'),
    ordinary: () => say(`${isBack}.`, text(`It started from its own disk, which had the chain up to block ${count(decided)}${
      tip > decided ? `, and ${plural(tip - decided, 'undecided block')}` : ''}.`, since), 'good'),
  }[start]();
}

function linkNews(old, now) {
  const cut = now.cuts.filter((name) => !old.cuts.includes(name));
  const mended = old.cuts.filter((name) => now.links.has(name) && !now.cuts.includes(name));
  const before = idsOf(old, (node) => isCutOff(node) && !old.main.includes(node.id));
  const apart = idsOf(now, (node) => isCutOff(node) && !now.main.includes(node.id));
  const parted = apart.some((id) => !before.includes(id));
  const strangers = (id) => old.groups.filter((group) => !group.includes(id)).flat();
  const joined = before.filter((id) => now.main.includes(id) && strangers(id).some((other) => now.main.includes(other)));
  const effect = text(network(now), outlook(now));
  return [
    cut.length > 0 && event(sentence(linksAre(cut, 'cut')), parted ? '' : effect, 'bad'),
    mended.length > 0 && event(sentence(linksAre(mended, 'restored')), joined.length > 0 ? '' : effect, 'good'),
    joined.length > 0 && event(sentence(clause(joined, 'is connected again', 'are connected again')), effect, 'good'),
    parted && now.writes !== 'forming' && event(sentence(`${clause(apart, 'is', 'are')} cut off from ${nodes(now.main)}`), effect, 'bad'),
  ];
}

function clusterNews(old, now, lastLeader) {
  const answers = now.nodes.some((node) => node.up);
  // A restore may have dropped acknowledged writes.
  const write = now.nodes.some((node) => node.up && node.now.era) ? 'write acknowledged since the restore' : 'acknowledged write';
  return [
    old.majority && !now.majority && answers && event('There is no majority.', text(outlook(now), safety(now)), 'bad'),
    !old.majority && now.majority && lastLeader > 0 && event('There is a majority again.', outlook(now), 'good'),
    now.leader > 0 && now.leader !== lastLeader && event(`Node ${now.leader} leads now.`,
      `At least ${now.quorum} of ${plural(now.voters, 'voter')} elected it. Each ${write} was on the disk of one of them or more, so the leader has them all.`, 'good'),
    now.base > old.base && old.nodes.some((node) => node.now) && event(`The blocks below ${count(now.base)} are pruned.`,
      'A majority has the same checkpoint of the keys at that block. It replaces them, and their disk space is freed.', 'good'),
  ];
}
