// What follows from the nodes' reports: who reaches whom, who leads, whether a write can be decided.
// Pure, as sentences.js is, which puts it into words: no page, no clock, no network.

const FAR_BEHIND = 64;  // blocks
const VOTING = ['leader', 'candidate', 'follower'];

export const linkName = (a, b) => `${Math.min(a, b)}–${Math.max(a, b)}`;

/**
 * `reports` has for each node, in the order of the ids:
 *   id, role, joins, leaves, removed   its place in the table of members
 *   up       it answers this page
 *   hidden   it does not, but other nodes hear it
 *   now      its last /status, or null
 * `before` is the last result, for what a node can't tell while it is paused or down.
 */
export function assess(reports, before = { nodes: [], cuts: [] }) {
  const nodes = reports.map((report) => describe(report, before.nodes.find(({ id }) => id === report.id) || {}));
  const links = new Map();
  nodes.forEach((a, i) => nodes.slice(i + 1).forEach((b) => {
    const name = linkName(a.id, b.id);
    links.set(name, linkOf(a, b, before.cuts.includes(name)));
  }));
  const active = nodes.filter((node) => node.active && node.settled);
  const around = (node) => active.filter((other) => other === node || links.get(linkName(node.id, other.id)) === 'up');
  const votersAround = (node) => around(node).filter((other) => other.votes);
  const voters = nodes.filter((node) => node.role === 'voter').length;
  const quorum = Math.floor(voters / 2) + 1;

  // Messages are not relayed: a leader needs a link of its own to each voter of its majority.
  const able = active.filter((node) => node.votes && votersAround(node).length >= quorum);
  const leader = able.filter((node) => claimsToLead(node, nodes)).sort((a, b) => b.round - a.round)[0];
  const best = leader || [...active].sort((a, b) => b.votes * votersAround(b).length - a.votes * votersAround(a).length)[0];
  const backers = best && best.votes ? votersAround(best) : [];
  const groups = groupsOf(active, around);
  const main = groups.find((group) => group.includes(best)) || [];
  for (const node of active) {
    node.reach = around(node).length === 1 && active.length > 1 && !able.includes(node) ? 'alone'
      : !main.includes(node) ? 'apart'
        : leader && !around(leader).includes(node) ? 'indirect' : 'direct';
  }
  return {
    nodes,
    links,
    cuts: [...links.keys()].filter((name) => links.get(name) === 'cut'),
    groups: groups.map((group) => group.map(({ id }) => id)),
    main: main.map(({ id }) => id),
    voters,
    quorum,
    reached: backers.length,
    majority: able.length > 0,
    leader: leader ? leader.id : 0,
    writes: writesOf(nodes, leader, backers, quorum),
    base: Math.max(0, ...nodes.map(({ now }) => (now && now.base) || 0)),
  };
}

function describe({ id, role, joins, leaves, removed, up, hidden, now }, old) {
  const live = up ? now : { faults: {} };
  const paused = live.role === 'paused';
  // A learner hears of its promotion after the others.
  const own = (live.members || []).find((member) => member.id === id);
  const isNew = Boolean(joins) || (role === 'voter' && live.role === 'learner' && Boolean(own) && own.role === 'learner');
  const forgot = role === 'voter' && !isNew && (up && !paused ? live.role === 'learner' : Boolean(old.forgot));
  const faults = Object.keys(live.faults).filter((name) => name !== 'pause' && name !== 'full_disk');
  return {
    id, role, leaves, removed, up, now, paused, forgot, faults,
    joins: isNew,
    hidden: !up && Boolean(hidden),
    active: up ? !paused : Boolean(hidden),
    settled: role === 'voter' || role === 'learner',
    votes: role === 'voter' && (up ? VOTING.includes(live.role) : !forgot),
    forms: live.role === 'forming',
    full: Boolean(live.full),
    holds: Boolean(live.faults.hold_accepted),
    work: live.installs ? 'installs' : live.lost > 0 ? 'repairs' : live.goal - live.applied > FAR_BEHIND ? 'catches up' : null,
    round: parseInt(live.ballot, 10) || 0,
    reach: null,
  };
}

/** 'up', 'cut' or 'silent', by both ends. */
function linkOf(a, b, wasCut) {
  const said = [[a, b], [b, a]].filter(([from]) => from.up).map(([from, to]) => from.now.links[to.id]).filter(Boolean);
  if (said.includes('cut') || (wasCut && !a.up && !b.up)) {
    return 'cut';
  }
  return a.active && b.active && said.every((state) => state === 'up') ? 'up' : 'silent';
}

function claimsToLead(node, nodes) {
  return node.up ? node.now.role === 'leader' && node.now.quorum
    : nodes.some(({ up, now }) => up && now.quorum && now.leader === node.id);
}

/** The nodes between which there is a way, directly or through others. */
function groupsOf(nodes, around) {
  const groups = [];
  for (const node of nodes) {
    if (!groups.some((group) => group.includes(node))) {
      const found = new Set([node]);
      found.forEach((each) => around(each).forEach((other) => found.add(other)));
      groups.push(nodes.filter((each) => found.has(each)));
    }
  }
  return groups;
}

/** 'go', or why they do not: 'full', 'held', 'election', 'forming', 'no majority'. */
function writesOf(nodes, leader, backers, quorum) {
  if (leader) {
    const roomy = backers.filter((node) => !node.full);
    const prompt = roomy.filter((node) => node === leader || !node.holds);
    return roomy.length < quorum ? 'full' : prompt.length < quorum ? 'held' : 'go';
  }
  if (nodes.some((node) => node.forms) && !nodes.some(({ now }) => now && now.decided > 0)) {
    return 'forming';
  }
  return backers.length >= quorum ? 'election' : 'no majority';
}

/** What a node of the state is doing: a word for the ring, whether it needs attention, and its progress. */
export function badgeOf(node, state) {
  const { now } = node;
  const badge = (word, kind, part) => ({ word, kind, part });
  if (!node.up) {
    return badge(node.hidden ? 'no page' : node.role === 'joining' ? 'awaited' : 'down', 'away');
  }
  if (!node.role) {
    return node.leaves ? badge('leaves', 'busy') : badge(node.removed ? 'removed' : 'no member', 'away');
  }
  if (node.paused) {
    return badge('paused', 'away');
  }
  if (node.forms) {
    return badge('waits', 'busy');
  }
  if (node.reach === 'alone' || (node.reach === 'apart' && state.majority)) {
    return badge('cut off', 'bad');
  }
  if (node.work === 'installs') {
    return badge('installs', 'busy', now.installs.parts_here / Math.max(now.installs.parts, 1));
  }
  if (node.work === 'repairs') {
    return badge('repairs', 'busy', 1 - now.lost / Math.max(now.tip, 1));
  }
  if (node.joins || node.work) {
    return badge(node.joins ? 'joins' : node.work, 'busy', Math.min(now.applied / Math.max(now.goal, 1), 1));
  }
  if (node.forgot) {
    return badge('no vote', 'busy');
  }
  if (node.full) {
    return badge('disk full', 'bad');
  }
  if (node.id === state.leader) {
    return badge('leader', 'leader');
  }
  if (!state.majority) {
    return badge('no majority', 'bad');
  }
  if (!state.leader || node.reach === 'indirect') {
    return badge(now.role === 'candidate' ? 'candidate' : 'no leader', 'busy');
  }
  return badge(node.role === 'learner' ? 'learner' : 'follower', 'good');
}
