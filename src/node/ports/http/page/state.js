// Derives the cluster's state from the nodes' reports: which nodes are connected, which node leads,
// and whether writes succeed. Pure: it uses no DOM, clock or network.

const CATCH_UP_THRESHOLD = 64;  // blocks
const VOTING_ROLES = ['leader', 'candidate', 'follower'];

export const linkName = (a, b) => `${Math.min(a, b)}–${Math.max(a, b)}`;

/**
 * Returns the cluster's state. `reports` has these fields for each node, sorted by id:
 *   id, role, joins, leaves, removed   its entry in the table of members
 *   up       it answers this page
 *   hidden   it does not answer this page, but other nodes hear it
 *   now      its last /status, or null
 * `before` is the previous result, which supplies what a paused or down node can't report.
 */
export function assess(reports, before = { nodes: [], cuts: [] }) {
  const nodes = reports.map((report) => assessNode(report, before.nodes.find(({ id }) => id === report.id) || {}));
  const links = new Map();
  nodes.forEach((a, i) => nodes.slice(i + 1).forEach((b) => {
    const name = linkName(a.id, b.id);
    links.set(name, linkState(a, b, before.cuts.includes(name)));
  }));
  const active = nodes.filter((node) => node.active && node.isEstablished);
  const neighbors = (node) => active.filter((other) => other === node || links.get(linkName(node.id, other.id)) === 'up');
  const voterNeighbors = (node) => neighbors(node).filter((other) => other.votes);
  const voters = nodes.filter((node) => node.role === 'voter').length;
  const quorum = Math.floor(voters / 2) + 1;

  // Messages are not relayed, so a leader needs a direct link to each voter of its majority.
  const electable = active.filter((node) => node.votes && voterNeighbors(node).length >= quorum);
  const leader = electable.filter((node) => claimsToLead(node, nodes)).sort((a, b) => b.round - a.round)[0];
  const best = leader || [...active].sort((a, b) => b.votes * voterNeighbors(b).length - a.votes * voterNeighbors(a).length)[0];
  const supporters = best && best.votes ? voterNeighbors(best) : [];
  const groups = connectedGroups(active, neighbors);
  const mainGroup = groups.find((group) => group.includes(best)) || [];
  for (const node of active) {
    node.reach = neighbors(node).length === 1 && active.length > 1 && !electable.includes(node) ? 'alone'
      : !mainGroup.includes(node) ? 'apart'
        : leader && !neighbors(leader).includes(node) ? 'indirect' : 'direct';
  }
  return {
    nodes,
    links,
    cuts: [...links.keys()].filter((name) => links.get(name) === 'cut'),
    groups: groups.map((group) => group.map(({ id }) => id)),
    mainGroup: mainGroup.map(({ id }) => id),
    voters,
    quorum,
    reachedVoters: supporters.length,
    majority: electable.length > 0,
    leader: leader ? leader.id : 0,
    writes: writeStatus(nodes, leader, supporters, quorum),
    base: Math.max(0, ...nodes.map(({ now }) => (now && now.base) || 0)),
  };
}

function assessNode({ id, role, joins, leaves, removed, up, hidden, now }, old) {
  const live = up ? now : { faults: {} };
  const paused = live.role === 'paused';
  // A learner learns of its own promotion later than the other nodes.
  const own = (live.members || []).find((member) => member.id === id);
  const isNew = Boolean(joins) || (role === 'voter' && live.role === 'learner' && Boolean(own) && own.role === 'learner');
  const lostState = role === 'voter' && !isNew && (up && !paused ? live.role === 'learner' : Boolean(old.lostState));
  const faults = Object.keys(live.faults).filter((name) => name !== 'pause' && name !== 'full_disk');
  return {
    id, role, leaves, removed, up, now, paused, lostState, faults,
    joins: isNew,
    hidden: !up && Boolean(hidden),
    active: up ? !paused : Boolean(hidden),
    isEstablished: role === 'voter' || role === 'learner',
    votes: role === 'voter' && (up ? VOTING_ROLES.includes(live.role) : !lostState),
    isForming: live.role === 'forming',
    full: Boolean(live.full),
    hasFakedSyncs: Boolean(old.hasFakedSyncs || live.faults.fake_sync),
    holdsVotes: Boolean(live.faults.hold_accepted),
    activity: live.installs ? 'installs' : live.lost > 0 ? 'repairs' : live.goal - live.applied > CATCH_UP_THRESHOLD ? 'catches up' : null,
    round: parseInt(live.ballot, 10) || 0,
    reach: null,
  };
}

/** Returns 'up', 'cut' or 'silent', based on the reports of both ends. */
function linkState(a, b, wasCut) {
  const reported = [[a, b], [b, a]].filter(([from]) => from.up).map(([from, to]) => from.now.links[to.id]).filter(Boolean);
  if (reported.includes('cut') || (wasCut && !a.up && !b.up)) {
    return 'cut';
  }
  return a.active && b.active && reported.every((state) => state === 'up') ? 'up' : 'silent';
}

function claimsToLead(node, nodes) {
  return node.up ? node.now.role === 'leader' && node.now.quorum
    : nodes.some(({ up, now }) => up && now.quorum && now.leader === node.id);
}

/** Returns the groups of nodes that are connected, directly or through other nodes. */
function connectedGroups(nodes, neighbors) {
  const groups = [];
  for (const node of nodes) {
    if (!groups.some((group) => group.includes(node))) {
      const found = new Set([node]);
      found.forEach((each) => neighbors(each).forEach((other) => found.add(other)));
      groups.push(nodes.filter((each) => found.has(each)));
    }
  }
  return groups;
}

/** Returns 'go' if writes succeed, else 'full', 'held', 'election', 'forming' or 'no majority'. */
function writeStatus(nodes, leader, supporters, quorum) {
  if (leader) {
    const withFreeSpace = supporters.filter((node) => !node.full);
    const responsive = withFreeSpace.filter((node) => node === leader || !node.holdsVotes);
    return withFreeSpace.length < quorum ? 'full' : responsive.length < quorum ? 'held' : 'go';
  }
  if (nodes.some((node) => node.isForming) && !nodes.some(({ now }) => now && now.decided > 0)) {
    return 'forming';
  }
  return supporters.length >= quorum ? 'election' : 'no majority';
}

/** Returns a node's badge in the ring: its label (`word`), style (`kind`) and `progress`. */
export function nodeBadge(node, state) {
  const { now } = node;
  const badge = (word, kind, progress) => ({ word, kind, progress });
  if (!node.up) {
    return badge(node.hidden ? 'no page' : node.role === 'joining' ? 'awaited' : 'down', 'away');
  }
  if (!node.role) {
    return node.leaves ? badge('leaves', 'busy') : badge(node.removed ? 'removed' : 'no member', 'away');
  }
  if (node.paused) {
    return badge('paused', 'away');
  }
  if (node.isForming) {
    return badge('waits', 'busy');
  }
  if (node.reach === 'alone' || (node.reach === 'apart' && state.majority)) {
    return badge('cut off', 'bad');
  }
  if (node.activity === 'installs') {
    return badge('installs', 'busy', now.installs.parts_here / Math.max(now.installs.parts, 1));
  }
  if (node.activity === 'repairs') {
    return badge('repairs', 'busy', 1 - now.lost / Math.max(now.tip, 1));
  }
  if (node.joins || node.activity) {
    return badge(node.joins ? 'joins' : node.activity, 'busy', Math.min(now.applied / Math.max(now.goal, 1), 1));
  }
  if (node.lostState) {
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
