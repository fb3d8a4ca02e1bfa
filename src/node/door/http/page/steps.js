// Turns the events of recording.js into the steps of the timeline, each with a label, a position and a sentence. Pure.

import { CLIENT, withClient } from './clients.js';
import { capital, count, labelOf, nodes, plural, shortened, slots } from './dom.js';
import { replay } from './replay.js';

const PAUSE_US = 150000;
// Widths in the units of the drawing.
export const FLIGHT = 30;
const [LETTER, PADDING, SPACE, PAUSE] = [6.8, 12, 5, 24];

const range = ({ first, slot = 0 }) => slots(first ?? slot, slot);
const upTo = (slot = 0) => `up to slot ${count(slot)}`;
const promise = (ballot) => (ballot ? `the promise for ballot ${ballot}` : 'no promise');
const named = (block) => (block?.requests ? ` (${shortened(labelOf(block), 40)})` : '');
const CRASHES = {
  'before sync': 'crashes just before a sync, so its disk lacks what it was about to store',
  'after sync': 'crashes just after the sync: its disk has the data, but it has acknowledged that to nobody',
};

/** For each event that is shown: its style, its label, and what the node does. `to` names the receivers. */
const KINDS = {
  Request: (e, to) => ['client', e.block?.requests ? shortened(labelOf(e.block), 14) : 'request',
    e.block?.requests ? `sends a write${named(e.block)} to ${to}, and waits for the acknowledgement` : `sends ${to} a request whose content is not recorded`],
  Ack: (e) => ['client', 'ok', `acknowledges the write${named(e.block)} to the client${e.via === e.node ? '' : ` through node ${e.via}`}. From now on it survives any crash`],
  NoAck: (e) => ['unanswered', 'no ack', `gets no acknowledgement of its write${named(e.block)} from node ${e.leader}, which ${
    e.cause.verb === 'crash' ? 'has crashed' : 'no longer leads'}. The write may survive or be lost, so a new attempt is safe only with a condition`],
  Prepare: (e, to) => ['election', `Prepare ${e.ballot}`, `wants to lead, and asks ${to} to promise ballot ${e.ballot}`],
  Promise: (e, to) => ['election', 'Promise', `promises ${to} to reject ballots below ${e.ballot}, and reports its log ${upTo(e.slot)}${
    e.accepted ? `, accepted in ballot ${e.accepted}` : ''}`],
  Refuse: (e, to) => ['election', 'Refuse', `refuses ${to}, because it has promised ballot ${e.ballot}`],
  TakeOver: (e, to) => ['election', 'TakeOver', `asks ${to} to take over as the leader`],
  AcceptSync: (e, to) => ['block', 'AcceptSync', `leads in ballot ${e.ballot}, and asks ${to} to accept its whole log ${upTo(e.slot)}${
    e.count ? `, sending ${slots(e.slot - e.count + 1, e.slot)} along` : ''}`],
  Accept: (e, to) => ['block', `Accept ${e.slot}`, `asks ${to} to accept ${e.first ? 'the blocks' : 'a block'} for ${range(e)} in ballot ${e.ballot}`],
  Accepted: (e, to) => ['vote', 'Accepted', `votes: it reports to ${to} that its disk holds the log of ballot ${e.ballot} ${upTo(e.slot)}`],
  ForwardWrite: (e, to) => ['fetch', 'Forward', `forwards a client's write to ${to}`],
  Behind: (e, to) => ['fetch', 'Behind', `reports to ${to} that it needs the log of ballot ${e.ballot}`],
  Fetch: (e, to) => ['fetch', 'Fetch', `asks ${to} for ${range(e)}`],
  Blocks: (e, to) => ['fetch', 'Blocks', e.slot ? `sends ${to} the decided ${range(e)}, read from node ${e.node}'s own disk` : `has no blocks for ${to}`],
  Part: (e, to) => ['fetch', 'Part', `sends ${to} a part of the checkpoint at ${range(e)}, which replaces the pruned blocks`],
  received: (e) => ['missing', `${e.refusal ? 'rejects' : 'gets'} ${e.message}`, e.refusal
    ? `rejects node ${e.from}'s ${e.message} by rule ${e.refusal}` : `receives ${e.message} from node ${e.from}, but the sender's trace is missing`],
  synced: (e) => [e.lost ? 'loss' : 'sync', e.lost ? `sync, ${e.lost.isReplaced ? 'replaces' : 'drops'} ${e.lost.slot}` : 'sync', e.repeats ? `records slot ${count(e.state.decided)} as decided`
    : e.adopts ? `syncs its disk, so its log ${upTo(e.slot)} now counts as accepted in ballot ${e.accepted}`
    : `syncs its disk, so ${e.ballot === e.accepted ? `its log ${upTo(e.slot)}` : `${promise(e.ballot)} and its log ${upTo(e.slot)}`} will survive a crash`],
  decided: (e) => (e.by ? ['decision', `decided ${e.slot}`, `decides ${range(e)}, which a majority has on disk: ${nodes(e.by)}`]
    : ['vote', '✓', `learns${e.from ? ` from node ${e.from}` : ''} of the decision for ${range(e)}`]),
  crash: (e) => ['crash', '✕ crash', CRASHES[e.when] ?? 'is killed, and keeps only what it has synced'],
  silent: () => ['crash', '✕ silent', 'stops answering at about this point, so its last events may be missing'],
  start: ({ state: { disk, decided } }) => ['start', 'start', !disk ? 'starts, but the recording does not show what its disk holds'
    : disk.tip === 0 ? 'starts with an empty log' : `starts, and finds on its disk ${promise(disk.promised)} and its log ${upTo(disk.tip)}${
      disk.tip > decided ? `, with no decision for ${slots(decided + 1, disk.tip)}` : ''}. It rebuilds its keys from the decided blocks`],
  replay: (e) => ['start', 'replay', `replays ${plural(e.replayed, 'decided block')} from its own disk${
    e.keys === null ? '' : `, which gives ${plural(e.keys, 'key')}`}`],
  gap: () => ['missing', 'gap', 'may have had events here that are not recorded, for example because nobody watched or too many came at once'],
};

/** These events only give a node's state. */
const HIDDEN = ['status', 'links'];
export const isRecorded = (event) => Object.hasOwn(KINDS, event.message ?? event.verb) || HIDDEN.includes(event.verb);

/** The steps that a viewer can jump to. */
export const LANDMARKS = {
  Crash: ({ style }) => style === 'crash',
  Election: (step, _, steps) => step.verb === 'Prepare' && step === steps.find(({ verb, ballot }) => verb === 'Prepare' && ballot === step.ballot),
  'Surviving write': ({ survived }) => survived,
  Restart: ({ verb, tip, lost_chain: wiped }) => verb === 'start' && (tip !== 0 || wiped),
  'Catch-up': ({ verb, slot, messages }) => (verb === 'Blocks' && slot > 0) || messages.some(({ arrival }) => arrival?.catchesUp),
  'Lost write': ({ lost }) => lost,
};

/** Returns the index of the last such step, or -1. The fate of a write counts only if it follows the last crash. */
export function landmarkIn(steps, name) {
  // If all nodes end in silence, the cluster was stopped, and that is not the crash that a viewer looks for.
  const ends = [...new Map(steps.filter(({ node }) => node !== CLIENT).map((step) => [step.node, step])).values()];
  const stops = ends.every(LANDMARKS.Crash) ? ends.filter(({ verb }) => verb === 'silent') : [];
  const last = (test) => steps.findLastIndex((step, i) => !stops.includes(step) && test(step, i, steps));
  const index = last(LANDMARKS[name]);
  return (steps[index]?.survived || steps[index]?.lost) && index < last(LANDMARKS.Crash) ? -1 : index;
}

/**
 * Takes the arguments of `replay`. Returns the steps and all events from left to right, the pauses between them,
 * the total width and the origins. Each event is placed as far left as its causes allow, so what nodes do in
 * parallel lines up.
 */
export function stepsOf(recorded, context) {
  const origins = replay(recorded, context);
  const events = withClient(recorded, origins);
  const [steps, pauses, lanes] = [[], [], new Map()];
  let [floor, width, time] = [SPACE, 0, null];
  for (const [i, event] of events.entries()) {
    const lane = lanes.get(event.node) ?? lanes.set(event.node, { x: 0, place: -1 }).get(event.node);
    // An idle sync is shown only if the node crashes after it.
    if (event.isDropped || HIDDEN.includes(event.verb) || (event.repeats && events.find(({ node }, j) => j > i && node === event.node)?.when !== 'after sync')) {
      // A cut link, and the status that ends a gap, hold only from now on. Other hidden events follow the lane's last event.
      const isNew = time !== null && (event.verb === 'links' || (event.verb === 'status' && lane.step?.verb === 'gap'));
      event.place = isNew ? Math.max(width, lane.place) : lane.place;
      Object.assign(lane, { place: event.place, x: Math.max(lane.x, event.place) });
      continue;
    }
    if (time !== null && event.time - time > PAUSE_US) {
      pauses.push({ x: width + PAUSE / 2, seconds: (event.time - time) / 1e6 });
      floor = width + PAUSE;
    }
    time = Math.max(time, event.time);
    // No message causes a start or a kill, so only time places them.
    floor = ['start', 'silent'].includes(event.verb) || event.when === 'failProcess' ? Math.max(floor, width + SPACE) : floor;
    noteCatchUp(lane, event);
    if (lane.step?.x >= floor && isBurst(lane, event)) {
      lane.step.messages.push(...event.to ? [event] : []);
      Object.assign(event, { x: lane.step.x, end: lane.step.end, place: lane.place });
      lane.step.last = event;
      if (event.verb === 'Accept' && event.slot > lane.step.slot) {
        event.first = lane.step.slot;
        lane.step.label = `Accept ×${lane.step.messages.length}`;
      }
      continue;
    }
    // A follower hears of a decision by a heartbeat, which is not recorded. A client sends after all that has happened so far.
    const cause = event.verb === 'decided' ? lanes.get(event.from)?.decision : event.cause?.end ?? event.sent?.end + FLIGHT;
    const { last } = lane;
    event.x = Math.max(floor, lane.x + ((event.sent && last?.label) || last?.to ? PADDING : 0), cause || 0, event.verb === 'Request' ? lanes.get(event.to)?.x ?? 0 : 0);
    event.end = event.x;
    if (!event.sent || event.refusal) {
      [event.style, event.label] = KINDS[event.verb](event, '');
      event.end += Math.round(event.label.length * LETTER) + PADDING;
      event.messages = event.to ? [event] : [];
      steps.push(event);
      lane.step = event;
    }
    event.place = event.x;
    floor = event.verb === 'crash' ? event.x + 1 : floor;
    Object.assign(lane, { x: event.end + SPACE, place: event.x, last: event }, event.by && { decision: event.end });
    width = Math.max(width, event.end + (event.to ? FLIGHT : 0));
  }
  steps.forEach((step) => { step.sentence = sentenceOf(step); });
  const byPlace = (a, b) => a.place - b.place || a.node - b.node;
  return { steps: steps.sort(byPlace), events: events.sort(byPlace), origins, pauses, width: width + PAUSE };
}

/** Returns true if the event only repeats the lane's last step: a message to another node, or one more block, vote or rejection. */
function isBurst({ step, last }, event) {
  const same = (...fields) => fields.every((field) => step[field] === event[field]);
  if (!same('verb', 'ballot')) {
    return false;
  }
  if (event.verb === 'received') {
    return Boolean(!event.sent || event.refusal) && same('message', 'from', 'refusal');
  }
  if (event.verb === 'Accept' && event.slot > step.slot) {
    return last === step && !event.creates?.length && step.messages.every(({ to }) => to === event.to);
  }
  return ['Accepted', 'Behind', 'Refuse'].includes(event.verb) ? same('to')
    : event.to > 0 && step.node !== CLIENT && last === step && same('first', 'slot', 'count') && step.slot === (step.last ?? step).slot;
}

/** Sets `catchesUp` on the arrival of blocks that the node has missed. An AcceptSync also carries blocks in an ordinary election. */
function noteCatchUp(lane, event) {
  event.catchesUp = event.count > 0 && ['Blocks', 'Part', lane.restarted && 'AcceptSync'].includes(event.message ?? '');
  lane.restarted = LANDMARKS.Restart(event) || (lane.restarted && !event.catchesUp && event.verb !== 'Accepted');
}

function sentenceOf(step) {
  const { node, survived, lost, messages } = step;
  if (survived) {
    const isOne = survived.first === survived.slot;
    return `${capital(range(survived))}${isOne ? named(survived.block) : ''} survived, and node ${node} now decides ${isOne ? 'it' : 'them'}: a new leader must adopt `
      + `the most recent log among its promises, and ${nodes(survived.holders)} had synced that log before the election.`;
  }
  if (lost) {
    const isRetried = named(lost.block) !== '' && named(lost.block) === named(lost.winner);
    return `Node ${node} ${lost.isReplaced ? 'replaces' : 'drops'} its block in slot ${count(lost.slot)}${named(lost.block)}${
      lost.winner ? ` with the leader's${named(lost.winner)}` : ''}: the new leader adopted a log without it, so it was never decided. `
      + (isRetried ? 'The write itself is not lost: it was sent again, and the leader put it into a new block.'
        : 'That breaks no promise, because a client gets an acknowledgement only for a decided block.');
  }
  const receivers = (test) => [...new Set(messages.filter(test).map(({ to }) => to))].sort();
  const [cut, unseen] = [receivers((each) => each.cut), receivers((each) => !each.cut && !each.arrival)];
  const isRepeated = messages.length > receivers(() => true).length;
  return `${[`${node === CLIENT ? 'The client' : `Node ${node}`} ${KINDS[step.verb](step.last ?? step, nodes(receivers(() => true)))[2]}`,
    isRepeated && `this step bundles ${messages.length} such messages`,
    cut.length > 0 && `a cut link drops the message to ${nodes(cut)}`,
    unseen.length > 0 && `no arrival at ${nodes(unseen)} is recorded`].filter(Boolean).join('; ')}.`;
}
