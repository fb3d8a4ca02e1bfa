// Derives each node's state after each recorded event. What the events don't show stays unknown.
// Pure.

import { Catalog, hashPrefix } from './catalog.js';

/** Number of the newest slots that are tracked for each disk. */
const TRACKED_SLOTS = 64;

/**
 * The state of a node:
 *   up       true, false, or null if unknown
 *   role     as in its status, or null if unknown
 *   decided  the newest slot that it knows as decided
 *   links    as in its status, or null if unknown
 *   cuts     the peers whose link is cut; `lost` has those whose link was up and is silent
 *   faults   the names of its injected faults; `full` is set if its disk is full
 *   table    null if unknown, or { at, members }
 *   disk     null if unknown, or { promised, accepted, tip, decided, hashes }. `decided` is the
 *            slot that is stored as decided, and `hashes` maps slots to block hashes
 *   isStale  its last events may be missing, so its disk may hold more than `disk` shows
 */
export const UNKNOWN = { up: null, role: null, decided: 0, links: null, cuts: [], lost: [], faults: [], full: false, table: null, disk: null, isStale: false };

/** Returns true if the event's node is the leader of its ballot, which is written ROUND.NODE. */
export const isOwnBallot = ({ node, ballot }) => ballot?.endsWith(`.${node}`);

/** Returns the newest table of members that any node has. */
export const newestTable = (states) => [...states.values()].map((state) => state?.table).filter(Boolean).sort((a, b) => b.at - a.at)[0];

/**
 * Replays events that are in causal order. Returns their Catalog, and sets on each event:
 *   state     the state of its node after the event
 *   next      the next event of its node
 *   changes   on a state event: what has changed, as [kind, details]
 *   repeats   on a sync that changes neither ballots nor blocks
 *   adopts    on a sync that accepts the log in a new ballot
 *   lost      on a sync that removes an undecided block:
 *             { slot, block, winner, isReplaced, retriedIn }
 *   fakers    on a reply: the nodes that only pretend to sync
 *   unsynced  on a crash that discards blocks whose syncs were faked: { first, slot }
 *   survived  on a new leader's decision of adopted blocks: { first, slot, block, holders }
 */
export function replay(events) {
  const catalog = new Catalog(events);
  lookAhead(events, catalog.firstDisks);
  const [states, promises] = [new Map(), new Map()];
  for (const event of events) {
    const { node, verb, ballot } = event;
    const before = states.get(node) ?? UNKNOWN;
    event.state = { ...before, ...stateUpdate(before, event) };
    if (verb === 'state' && !event.isDropped) {
      event.changes = before.links ? listChanges(node, before, event.state, states) : [];
    } else if (verb === 'synced' && before.disk && !event.isDropped) {
      Object.assign(event, describeSync(before.disk, event.state.disk, catalog));
      if (ballot !== before.disk.promised) {
        promises.set(ballot, new Map(promises.get(ballot)).set(node, before.disk));
      }
    } else if (event.by && isOwnBallot(event)) {
      event.survived = findSurvivors(event, promises.get(ballot) ?? [], catalog);
    } else if (verb === 'reply') {
      event.fakers = [...states.keys()].filter((id) => states.get(id).faults.includes('fake_sync')).sort();
    } else if (verb === 'crash' && before.faults.includes('fake_sync') && event.nextDisk?.tip < before.disk?.tip) {
      event.unsynced = { first: event.nextDisk.tip + 1, slot: before.disk.tip };
    }
    states.set(node, event.state);
  }
  return catalog;
}

/** Returns the state of each node that has events up to and including `last`. */
export function stateAt(events, last) {
  return new Map(events.slice(0, events.indexOf(last) + 1).map(({ node, state }) => [node, state]));
}

function makeDisk({ promised = null, accepted = null, tip = 0, decided = 0 }, blocks = [], older = []) {
  const hashes = [...older, ...blocks.filter(({ hash }) => hash).map((block) => [block.slot, hashPrefix(block)])];
  return { promised, accepted, tip, decided, hashes: new Map(hashes.filter(([slot]) => slot <= tip && slot > tip - TRACKED_SLOTS)) };
}

/**
 * Sets `next` and `nextDisk` on each event. A disk does not change while its node is down, so the
 * node's next start or its directory shows the disk as it was at the crash.
 */
function lookAhead(events, nextDisks) {
  const next = new Map();
  for (const event of [...events].reverse()) {
    const { node, verb } = event;
    Object.assign(event, { next: next.get(node), nextDisk: nextDisks.get(node) });
    next.set(node, event);
    const isIntact = verb === 'start' && event.tip > 0 && !event.repaired?.some((part) => part !== 'state');
    nextDisks.set(node, isIntact ? makeDisk(event, event.blocks) : verb === 'directory' ? event.nextDisk ?? makeDisk(event, event.blocks) : null);
  }
}

function stateUpdate(before, event) {
  const { verb, nextDisk } = event;
  switch (verb) {
    case 'gap':
      return { ...UNKNOWN, table: before.table };
    case 'silent':
      return { ...UNKNOWN, table: before.table, disk: before.disk, decided: before.decided, isStale: true };
    case 'omitted':
    case 'directory':
      return {};
    case 'state': {
      const peers = (test) => Object.keys(event.links).map(Number).filter((peer) => test(event.links[peer], peer));
      const wasUp = (peer) => !before.links || before.links[peer] === 'up' || before.lost.includes(peer);
      return { up: true, isStale: false, role: event.role, links: event.links, faults: event.faults, full: event.full,
        cuts: peers((link) => link === 'cut'), lost: peers((link, peer) => link === 'silent' && wasUp(peer)),
        table: event.members && { at: event.members_at, members: event.members },
        ...event.disk && { decided: event.decided, disk: makeDisk(event.disk, event.blocks) } };
    }
    case 'crash': {
      // Unless the syncs were faked, a directory that is behind has been replaced with an older copy.
      const isNextDiskValid = nextDisk && (before.faults.includes('fake_sync')
        || !(nextDisk.decided < before.disk?.decided || parseInt(nextDisk.promised, 10) < parseInt(before.disk?.promised, 10)));
      const disk = event.when === 'wipe' ? makeDisk({}) : isNextDiskValid ? nextDisk : before.disk;
      return { up: false, disk, decided: disk?.decided ?? before.decided, isStale: event.when === 'unreported' && !isNextDiskValid };
    }
    case 'start':
      return { ...UNKNOWN, up: true, role: event.role ?? null, links: {}, table: before.table, disk: event.tip === undefined ? null : makeDisk(event, event.blocks), decided: event.decided ?? 0 };
    case 'synced': {
      const older = [...before.disk?.hashes ?? []].filter(([slot]) => !event.isDropped && slot < event.written);
      return { up: true, isStale: false, decided: Math.max(before.decided, event.decided ?? 0),
        disk: makeDisk({ promised: event.ballot, accepted: event.accepted, tip: event.slot, decided: event.decided }, event.blocks, older) };
    }
    default:
      return { up: true, isStale: false, decided: verb === 'decided' ? event.slot : before.decided };
  }
}

/**
 * Lists a node's state changes. Both ends report a link, and all nodes report the members, so only
 * the report that changes the cluster's state counts.
 */
function listChanges(node, old, now, states) {
  const added = (field, from = old, to = now) => to[field].filter((each) => !from[field].includes(each));
  const agrees = (field) => (peer) => states.get(peer)?.up && states.get(peer)[field].includes(node);
  const byOneEnd = (peers) => peers.filter((peer) => !agrees('cuts')(peer));
  const table = newestTable(states);
  const isNewTable = table && now.table?.at > table.at && JSON.stringify(table.members) !== JSON.stringify(now.table.members);
  return [
    ['cut', byOneEnd(added('cuts'))],
    ['fixed', byOneEnd(added('cuts', now, old))],
    ['lost', added('lost').filter(agrees('lost'))],
    ['heard', added('lost', now, old).filter(agrees('lost')).filter((peer) => now.links[peer] === 'up')],
    ...added('faults').map((fault) => [fault === 'pause' ? 'paused' : 'fault', [fault]]),
    ...added('faults', now, old).map((fault) => [fault === 'pause' ? 'resumed' : 'cleared', [fault]]),
    [now.full ? 'full' : 'freed', now.full === old.full ? [] : [node]],
    ['stepsDown', old.role === 'leader' && !['leader', 'paused'].includes(now.role) ? [node] : []],
    ['votes', old.role === 'learner' && now.role === 'follower' ? [node] : []],
    ['members', isNewTable ? now.table.members : []],
  ].filter(([, details]) => details.length > 0 && details[0] !== 'full_disk');
}

function describeSync(old, now, catalog) {
  const successorOf = (slot) => now.hashes.get(slot) ?? (slot <= now.decided ? catalog.chain.get(slot) : undefined);
  const [slot, hash] = [...old.hashes].find(([at, each]) => at > old.decided && !catalog.decided.has(each) && (at > now.tip || (successorOf(at) ?? each) !== each)) ?? [];
  const block = catalog.summarizeBlock(hash);
  return {
    repeats: !block && ['promised', 'accepted', 'tip'].every((field) => old[field] === now[field]),
    adopts: old.accepted !== now.accepted,
    lost: block && { slot, block, isReplaced: slot <= now.tip, winner: catalog.summarizeBlock(successorOf(slot)), retriedIn: !block.op && catalog.findDecidedSlot(block.ids[0]) },
  };
}

/** Finds the adopted blocks of a decision. `promised` maps nodes to their disks at the promise. */
function findSurvivors({ blocks = [] }, promised, catalog) {
  const holdersOf = (block) => [...promised].filter(([, disk]) => disk.hashes.get(block.slot) === block.hash).map(([id]) => id).sort();
  const adopted = blocks.filter((block) => holdersOf(block).length > 0);
  return adopted[0] && { first: adopted[0].slot, slot: adopted.at(-1).slot, block: catalog.summarizeBlock(adopted[0].hash), holders: holdersOf(adopted.at(-1)) };
}
