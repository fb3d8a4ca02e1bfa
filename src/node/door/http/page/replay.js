// Derives the state of every node after each recorded event. Pure. What the events do not show stays unknown.

import { Origins, ownerOf, slotOf, slotsIn } from './origins.js';

/**
 * The state of a node:
 *   up       true, false, or null if unknown
 *   role     'leader', 'candidate', 'follower', or null if unknown
 *   decided  the newest slot that it knows as decided
 *   cuts     the peers to which its link is cut
 *   disk     null if unknown, or { promised, accepted, tip, decided, origins }. `decided` is the slot that is
 *            stored as decided, or null if unknown. `origins` maps the slots above it to origins (origins.js)
 *   isStale  it has stopped answering, so its disk may hold more
 */
export const UNKNOWN = { up: null, role: null, decided: 0, cuts: [], disk: null, isStale: false };

/**
 * Takes events in causal order, and the `context` of Origins. Returns the origins, and sets on each event:
 *   state     the state of its node after it
 *   repeats   on a sync that changes neither ballots nor blocks
 *   adopts    on a sync that accepts the log in a new ballot
 *   lost      on a sync that removes an undecided block: { slot, block, winner, isReplaced }
 *   survived  on a new leader's decision of adopted blocks: { first, slot, block, holders }
 */
export function replay(events, context) {
  const origins = new Origins(events, context);
  const states = new Map();
  for (const event of events) {
    const before = states.get(event.node) ?? UNKNOWN;
    event.state = { ...before, ...changeOf(before, event, origins) };
    states.set(event.node, event.state);
    if (event.verb === 'synced' && before.disk) {
      Object.assign(event, describeSync(before.disk, event.state.disk, origins));
    }
    const adoption = event.by && origins.adoptions.get(event.ballot);
    if (adoption && event.first <= adoption.tip) {
      event.survived = { first: event.first, slot: Math.min(adoption.tip, event.slot), block: context.chain.get(event.first), holders: adoption.holders };
    }
  }
  return origins;
}

/** Returns the state of each node that has an event, after the events up to and including `last`. */
export function stateAt(events, last) {
  return new Map(events.slice(0, events.indexOf(last) + 1).map(({ node, state }) => [node, state]));
}

function diskOf({ promised = null, accepted = null, tip = 0 }, stored, decided, origins) {
  return { promised, accepted, tip, decided: stored, origins: new Map(slotsIn(decided + 1, tip).map((slot) => [slot, origins.of(accepted, slot)])) };
}

function changeOf(before, event, origins) {
  const { verb, node, ballot } = event;
  const { disk } = before;
  switch (verb) {
    case 'gap':
      return UNKNOWN;
    case 'links':
      return { cuts: event.cuts };
    case 'status':
      // A recorded sync is at least as recent as the status.
      return disk && !before.isStale ? { up: true, role: before.role ?? event.role }
        : { up: true, role: event.role, decided: event.decided, disk: diskOf(event, null, event.decided, origins), isStale: false };
    case 'crash':
    case 'silent':
      return { up: false, role: null, decided: disk?.decided ?? before.decided, isStale: verb === 'silent' };
    case 'start': {
      // `cairn trace` does not learn what a node has found, but an intact disk holds the last sync.
      const found = event.tip !== undefined ? diskOf(event, event.decided, event.decided, origins) : event.same_disk && !before.isStale ? disk : null;
      return { ...UNKNOWN, up: true, role: 'follower', disk: found, decided: event.decided ?? (found ? before.decided : 0) };
    }
    case 'synced': {
      const role = ownerOf(ballot) !== node ? 'follower' : ballot !== event.accepted ? 'candidate' : before.role === 'candidate' ? 'leader' : before.role;
      return { up: true, role, isStale: false, decided: Math.max(before.decided, event.decided ?? 0),
        disk: diskOf({ promised: ballot, accepted: event.accepted, tip: event.slot }, event.decided ?? null, event.decided ?? before.decided, origins) };
    }
    case 'decided':
      return { up: true, decided: event.slot, role: event.by ? 'leader' : before.role };
    default:
      return { up: true, role: { Prepare: 'candidate', AcceptSync: 'leader', Accept: 'leader' }[verb] ?? before.role };
  }
}

function describeSync(old, now, origins) {
  const successorOf = (slot) => now.origins.get(slot) ?? origins.winnerOf(slot);
  const origin = [...old.origins.values()].find((each) => slotOf(each) > now.tip || origins.differ(each, successorOf(slotOf(each))));
  const slot = origin && slotOf(origin);
  return {
    repeats: !origin && ['promised', 'accepted', 'tip'].every((field) => old[field] === now[field]),
    adopts: old.accepted !== now.accepted,
    lost: origin && { slot, block: origins.blockOf(origin), isReplaced: slot <= now.tip, winner: slot <= now.tip && origins.blockOf(successorOf(slot)) },
  };
}
