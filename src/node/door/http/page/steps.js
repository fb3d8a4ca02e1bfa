// Turns the events of recording.js into the steps of the timeline, each with a label, a position and a sentence. Pure.

import { capital, count, nodes, plural, slots } from './dom.js';

const PAUSE_US = 150000;
// Widths in pixels.
export const FLIGHT = 30;
const [LETTER, PADDING, SPACE, PAUSE] = [6.8, 12, 5, 24];

const range = ({ first, slot = 0 }) => slots(first ?? slot, slot);
const upTo = (slot = 0) => `up to slot ${count(slot)}`;
const promise = (ballot) => (ballot ? `the promise for ballot ${ballot}` : 'no promise');
const CRASHES = {
  'before sync': 'crashes just before a sync, so its disk lacks what it was about to store',
  'after sync': 'crashes just after the sync: its disk has the data, but it has acknowledged that to nobody',
};

/** For each event that is shown: its style, its label, and what the node does. `to` names the receivers. */
const KINDS = {
  Prepare: (e, to) => ['election', `Prepare ${e.ballot}`, `wants to lead, and asks ${to} to promise ballot ${e.ballot}`],
  Promise: (e, to) => ['election', 'Promise', `promises ${to} to reject ballots below ${e.ballot}, and reports its log ${upTo(e.slot)}${
    e.accepted ? `, accepted in ballot ${e.accepted}` : ''}`],
  Refuse: (e, to) => ['election', 'Refuse', `refuses ${to}, because it has promised ballot ${e.ballot}`],
  TakeOver: (e, to) => ['election', 'TakeOver', `asks ${to} to take over as the leader`],
  AcceptSync: (e, to) => ['block', 'AcceptSync', `leads in ballot ${e.ballot}, and asks ${to} to accept its whole log ${upTo(e.slot)}${
    e.count ? `, sending ${slots(e.slot - e.count + 1, e.slot)} along` : ''}`],
  Accept: (e, to) => ['block', `Accept ${e.slot}`, `asks ${to} to accept a block for ${range(e)} in ballot ${e.ballot}`],
  Accepted: (e, to) => ['vote', 'Accepted', `votes: it reports to ${to} that its disk holds the log of ballot ${e.ballot} ${upTo(e.slot)}`],
  ForwardWrite: (e, to) => ['fetch', 'Forward', `forwards a client's write to ${to}`],
  Behind: (e, to) => ['fetch', 'Behind', `reports to ${to} that it needs the log of ballot ${e.ballot}`],
  Fetch: (e, to) => ['fetch', 'Fetch', `asks ${to} for ${range(e)}`],
  Blocks: (e, to) => ['fetch', 'Blocks', e.slot ? `sends ${to} the decided ${range(e)}, read from node ${e.node}'s own disk` : `has no blocks for ${to}`],
  Part: (e, to) => ['fetch', 'Part', `sends ${to} a part of the checkpoint at ${range(e)}, which replaces the pruned blocks`],
  received: (e) => ['missing', `${e.refusal ? 'rejects' : 'gets'} ${e.message}`, e.refusal
    ? `rejects node ${e.from}'s ${e.message} by rule ${e.refusal}` : `receives ${e.message} from node ${e.from}, but the sender's trace is missing`],
  synced: (e) => ['sync', 'sync', e.repeats ? 'syncs its disk with the same ballots and last slot, and stores which slots it knows as decided'
    : e.adopts ? `syncs its disk, so its log ${upTo(e.slot)} now counts as accepted in ballot ${e.accepted}`
    : `syncs its disk, so ${e.ballot ? `${promise(e.ballot)} and ` : ''}its log ${upTo(e.slot)} will survive a crash`],
  decided: (e) => (e.by ? ['decision', `decided ${e.slot}`, `decides ${range(e)}, which a majority has on disk: ${nodes(e.by)}`]
    : ['vote', '✓', `learns${e.from ? ` from node ${e.from}` : ''} of the decision for ${range(e)}`]),
  crash: (e) => ['crash', '✕ crash', CRASHES[e.when] ?? 'is killed, and keeps only what it has synced'],
  silent: () => ['crash', '✕ silent', 'stops answering this page at about this point, so its last events may be missing'],
  start: (e) => ['start', 'start', e.tip === 0 ? 'starts with an empty log'
    : `starts, and finds on its disk ${e.promised === undefined ? '' : `${promise(e.promised)} and `}its log ${upTo(e.tip)}${
      e.tip > e.decided ? `, with no decision for ${slots(e.decided + 1, e.tip)}` : ''}`],
  replay: (e) => ['start', 'replay', `replays ${plural(e.replayed, 'decided block')} from its own disk${
    e.keys === null ? '' : `, which gives ${plural(e.keys, 'key')}`}`],
  gap: () => ['missing', 'gap', 'may have had events here that this page did not get, for example because nobody watched or too many came at once'],
};

export const isShown = (event) => Object.hasOwn(KINDS, event.message ?? event.verb);

/** The steps that a viewer can jump to. */
export const LANDMARKS = {
  Crash: ({ style }) => style === 'crash',
  Election: (step, _, steps) => step.verb === 'Prepare' && step === steps.find(({ verb, ballot }) => verb === 'Prepare' && ballot === step.ballot),
  'Surviving write': ({ survived }) => survived,
  Restart: ({ verb, tip, lost_chain: wiped }) => verb === 'start' && (tip > 0 || wiped),
  'Catch-up': ({ verb, slot, messages }) => (verb === 'Blocks' && slot > 0) || messages.some(({ arrival }) => arrival?.catchesUp),
};

/**
 * Returns the steps from left to right, the pauses between them, and the total width. Each event is placed as far
 * left as its causes allow, so what nodes do in parallel lines up. `nameAt(slot)` may name a decided block.
 */
export function stepsOf(events, nameAt = () => null) {
  const [steps, pauses, lanes] = [[], [], new Map()];
  let [floor, width, time] = [SPACE, 0, events[0]?.time];
  for (const event of events) {
    if (event.time - time > PAUSE_US) {
      pauses.push({ x: width + PAUSE / 2, seconds: (event.time - time) / 1e6 });
      floor = width + PAUSE;
    }
    time = Math.max(time, event.time);
    const lane = lanes.get(event.node) ?? lanes.set(event.node, { x: 0 }).get(event.node);
    follow(lane, event);
    const { last } = lane;
    if (event.to && last?.x >= floor && isSameMessage(last, event)) {
      last.messages.push(Object.assign(event, { end: last.end }));
      continue;
    }
    // A follower hears of a decision by a heartbeat, which is not recorded.
    const cause = event.verb === 'decided' ? lanes.get(event.from)?.decision : event.sent?.end + FLIGHT;
    event.x = Math.max(floor, lane.x + ((event.sent && last?.label) || last?.to ? PADDING : 0), cause || 0);
    event.end = event.x;
    if (!event.sent || event.refusal) {
      [event.style, event.label] = KINDS[event.verb](event, '');
      event.end += Math.round(event.label.length * LETTER) + PADDING;
      event.messages = event.to ? [event] : [];
      steps.push(event);
    }
    Object.assign(lane, { x: event.end + SPACE, last: event }, event.by && { decision: event.end });
    width = Math.max(width, event.end + (event.to ? FLIGHT : 0));
  }
  steps.forEach((step) => { step.sentence = sentenceOf(step, nameAt); });
  return { steps: steps.sort((a, b) => a.x - b.x || a.node - b.node), pauses, width: width + PAUSE };
}

const isSameMessage = (step, event) => ['verb', 'ballot', 'first', 'slot', 'count'].every((field) => step[field] === event[field]);

/** Follows a node's events, to set `repeats` on a sync, `survived` on a decision and `catchesUp` on an arrival. */
function follow(lane, event) {
  const { verb, ballot, node } = event;
  // An AcceptSync also carries blocks in an ordinary election.
  event.catchesUp = event.count > 0 && ['Blocks', 'Part', lane.restarted && 'AcceptSync'].includes(event.message ?? '');
  lane.restarted = LANDMARKS.Restart(event) || (lane.restarted && !event.catchesUp && verb !== 'Accepted');
  const election = ballot && lane.election?.ballot === ballot ? lane.election : null;
  if (verb === 'gap' || verb === 'start') {
    Object.assign(lane, { election: null, sync: verb === 'start' ? { ballot: event.promised } : null });
  } else if (verb === 'synced') {
    event.repeats = ['ballot', 'accepted', 'slot'].every((field) => lane.sync?.[field] === event[field]);
    event.adopts = Boolean(lane.sync?.accepted) && lane.sync.ballot === ballot && lane.sync.accepted !== event.accepted;
    // A candidate first promises its ballot to itself. A single node accepts its log in the same sync.
    if (!election && ballot?.endsWith(`.${node}`) && (ballot !== event.accepted || (lane.sync && lane.sync.ballot !== ballot))) {
      lane.election = { ballot, logs: [event] };
    }
    lane.sync = event;
  } else if (election && event.message === 'Promise' && !election.won && !event.refusal) {
    election.logs.push(event);
  } else if (election && verb === 'AcceptSync') {
    election.won = true;
  } else if (election && event.by) {
    const order = (a, b) => (b.accepted ?? '').localeCompare(a.accepted ?? '', 'en', { numeric: true }) || (b.slot ?? 0) - (a.slot ?? 0);
    const [best] = election.logs.sort(order);
    const holders = new Set(election.logs.filter((log) => order(log, best) === 0).map((log) => log.from ?? node));
    event.survived = event.first <= best.slot && { first: event.first, slot: Math.min(best.slot, event.slot), holders: [...holders].sort() };
  }
}

function sentenceOf(step, nameAt) {
  const { node, survived, messages } = step;
  if (survived) {
    const name = survived.first === survived.slot && nameAt(survived.slot);
    return `${capital(range(survived))}${name ? ` (${name})` : ''} survived, and node ${node} now decides ${survived.first === survived.slot ? 'it' : 'them'}: a new leader must adopt `
      + `the most recent log among its promises, and ${nodes(survived.holders)} had synced that log before the election.`;
  }
  const receivers = (test) => [...new Set(messages.filter(test).map(({ to }) => to))].sort();
  const [cut, unseen] = [receivers((each) => each.cut), receivers((each) => !each.cut && !each.arrival)];
  return `${[`Node ${node} ${KINDS[step.verb](step, nodes(receivers(() => true)))[2]}`,
    messages.length > receivers(() => true).length && 'it repeats the message',
    cut.length > 0 && `a cut link drops the message to ${nodes(cut)}`,
    unseen.length > 0 && `no arrival at ${nodes(unseen)} is recorded`].filter(Boolean).join('; ')}.`;
}
