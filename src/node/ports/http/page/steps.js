// Turns recorded events into timeline steps, each with a label, a position and a sentence. Pure.

import { addClientEvents, CLIENT } from './clients.js';
import { blockLabel, capitalize, escapeInvisible, formatCount, formatList, formatNodes, formatSlots, plural, truncate } from './dom.js';
import { isOwnBallot, replay } from './replay.js';
import { clause, describeRepairs, FAULT_DESCRIPTIONS } from './describe.js';

const PAUSE_US = 150000;
// Widths in the units of the drawing.
export const ARROW_WIDTH = 30;
const [LETTER_WIDTH, PADDING, SPACE, PAUSE_WIDTH] = [6.8, 12, 5, 24];

const formatRange = ({ first, slot = 0 }) => formatSlots(first ?? slot, slot);
const upTo = (slot = 0) => `up to slot ${formatCount(slot)}`;
const formatPromise = (ballot) => (ballot ? `the promise for ballot ${ballot}` : 'no promise');
// The label is not truncated, so that the sentences show all that a saved file contains.
const labelSuffix = (block) => (block?.requests ? ` (${blockLabel(block)})` : '');
const idsWithRole = (members, ...roles) => members.filter(({ role }) => roles.includes(role)).map(({ id }) => id);
const CRASHES = {
  'before sync': 'crashes just before a sync, so its disk lacks what it was about to store',
  'after sync': 'crashes just after the sync: its disk has the data, but it has acknowledged that to nobody',
  wipe: 'loses its disk, and with it all its promises and blocks',
  restart: 'restarts itself, to load a checkpoint or to repair its disk',
  stop: 'stops cleanly',
  unreported: 'stops answering, and its process ends without a recorded report, as after kill -9 or a power cut. Its last events may be missing',
};

/** Maps each kind of state change (replay.js) to a function that returns [label, description]. */
const CHANGES = {
  cut: (ids) => [`cut ${ids}`, `has its link to ${formatNodes(ids)} cut, in both directions`],
  fixed: (ids) => [`fixed ${ids}`, `has its link to ${formatNodes(ids)} restored`],
  lost: (ids) => [`lost ${ids}`, `has lost contact with ${formatNodes(ids)}`],
  heard: (ids) => [`hears ${ids}`, `hears ${formatNodes(ids)} again`],
  paused: () => ['paused', 'is paused, so it neither hears nor answers the others'],
  resumed: () => ['resumed', 'is resumed'],
  fault: ([name]) => ['fault', `gets an injected fault. ${FAULT_DESCRIPTIONS[name].slice(0, -1)}`],
  cleared: ([name]) => ['fault off', `no longer has the injected fault ${name}`],
  full: () => ['disk full', 'has a full disk, and takes no new blocks'],
  freed: () => ['disk free', 'has free space on its disk again'],
  stepsDown: () => ['steps down', 'stops leading'],
  votes: () => ['has a vote', 'has a vote from now on, by a decided block'],
  members: (members) => {
    const [voters, others] = [idsWithRole(members, 'voter'), idsWithRole(members, 'joining', 'learner')];
    return ['members', `knows a change of the members as decided: the votes belong to ${formatNodes(voters)}, so a majority is ${Math.floor(voters.length / 2) + 1} of ${
      voters.length}${others.length > 0 ? `, without ${formatNodes(others)}` : ''}`];
  },
};

function describeReply({ outcome, unchanged, slot, reason, awaited, retried, isInDoubt, write, fakers }) {
  if (retried && awaited) {
    return ['unanswered', 'retries', `can't complete the write${labelSuffix(write)} yet: ${escapeInvisible(reason)}. It tries again by itself until the request over HTTP times out${
      isInDoubt ? '. Until then the outcome is unknown' : ''}`];
  }
  const decided = `decided in slot ${formatCount(slot)}`;
  const failure = outcome === 'condition_failed' ? 'its condition has failed' : escapeInvisible(reason);
  const [label, result] = unchanged ? ['no change', `changed nothing${failure && `, because ${failure}`}. Its block is ${decided} all the same`]
    : outcome === 'ok' ? ['ok', `is ${decided}`]
      : outcome === 'condition_failed' ? ['failed', `is ${decided}, but ${failure}, so at most its else branch has run`]
        : outcome === 'unknown_outcome' ? ['unknown', `has an unknown outcome: ${failure}`]
          : isInDoubt ? ['unknown', `has an unknown outcome: an earlier attempt may still be applied, although this one is refused: ${failure}`] : ['refused', `is refused, so this attempt changed nothing: ${failure}`];
  return !awaited ? ['unanswered', 'client gone', `can't answer, because the client no longer waits. The write${labelSuffix(write)} ${result}`]
    : label === 'ok' ? ['client', label, `acknowledges the write${labelSuffix(write)} to the client. It ${result}, ${
      fakers.length > 0 ? `but a power cut can lose it, because ${clause(fakers, 'only pretends', 'only pretend')} to sync` : 'and survives any crash'}`]
      : ['unanswered', label, `answers the client that the write${labelSuffix(write)} ${result}`];
}

function describeStart({ state: { disk, decided }, repaired = [], saved_state: saved, from_checkpoint: isCheckpoint, replayed }) {
  const found = !disk ? 'starts, but the recording does not show what its disk holds' : disk.tip === 0 ? 'starts with an empty log'
    : `starts, and finds on its disk ${formatPromise(disk.promised)} and its log ${upTo(disk.tip)}${
      disk.tip > decided ? `, with no decision for ${formatSlots(decided + 1, disk.tip)}` : ''}`;
  const keys = saved > 0 ? `It loads its keys from ${isCheckpoint ? 'the checkpoint of' : 'the state saved at'} slot ${formatCount(saved)}`
    : replayed > 0 && 'It rebuilds its keys from the decided blocks';
  return [repaired.length > 0 ? 'start, repair' : 'start', [found, repaired.length > 0 && `It found damage, so it ${describeRepairs(repaired)}`, keys].filter(Boolean).join('. ')];
}

/** Maps each visible event to a function for [style, label, description]. `to` is the receivers. */
const STEP_KINDS = {
  Request: (e, to) => ['client', truncate(blockLabel(e.write), 14), `sends ${e.isRetry ? 'the same write' : 'a write'}${labelSuffix(e.write)} to ${to}${
    e.isRetry ? ' again. Its request ID is the same, so it takes effect at most once' : ''}${
    e.write?.requests[0].op === 'fence' ? '. A fence is an empty write, after which an abandoned write of this client can no longer be applied' : ''}`],
  Reply: describeReply,
  NoAck: (e) => ['unanswered', 'no ack', `gets no acknowledgement of its write${labelSuffix(e.write)} from node ${
    e.cause.node}, whose process has ended. The write may survive or be lost, so a new attempt is safe only with a condition or with the same request ID`],
  state: ({ changes }) => ['change', CHANGES[changes[0][0]](changes[0][1])[0], formatList(changes.map(([kind, details]) => CHANGES[kind](details)[1]))],
  Prepare: (e, to) => ['election', `Prepare ${e.ballot}`, `wants to lead, and asks ${to} to promise ballot ${e.ballot}`],
  Promise: (e, to) => ['election', 'Promise', `promises ${to} to reject ballots below ${e.ballot}, and reports its log ${upTo(e.slot)}${
    e.accepted ? `, accepted in ballot ${e.accepted}` : ''}`],
  Refuse: (e, to) => ['election', 'Refuse', `refuses ${to}, because it has promised ballot ${e.ballot}`],
  TakeOver: (e, to) => ['election', 'TakeOver', `asks ${to} to take over as the leader`],
  AcceptSync: (e, to) => ['block', 'AcceptSync', `leads in ballot ${e.ballot}, and asks ${to} to accept its whole log ${upTo(e.slot)}${
    e.count ? `, sending ${formatSlots(e.slot - e.count + 1, e.slot)} along` : ''}`],
  Accept: (e, to) => ['block', `Accept ${e.slot}`, `asks ${to} to accept ${e.first ? 'the blocks' : 'a block'} for ${formatRange(e)} in ballot ${e.ballot}`],
  Accepted: (e, to) => ['vote', 'Accepted', `${isOwnBallot(e) ? 'sends its own vote to a follower that has forwarded a write' : 'votes'}: it reports to ${
    to} that its disk holds the log of ballot ${e.ballot} ${upTo(e.slot)}`],
  ForwardWrite: (e, to) => ['fetch', 'Forward', `forwards a client's write to ${to}`],
  Behind: (e, to) => ['fetch', 'Behind', `reports to ${to} that it needs the log of ballot ${e.ballot}`],
  Fetch: (e, to) => ['fetch', 'Fetch', `asks ${to} for ${formatRange(e)}`],
  Blocks: (e, to) => ['fetch', 'Blocks', e.slot ? `sends ${to} the decided ${formatRange(e)}, read from node ${e.node}'s own disk` : `has no blocks for ${to}`],
  Part: (e, to) => ['fetch', 'Part', `sends ${to} a part of the checkpoint at ${formatRange(e)}, which replaces the pruned blocks`],
  received: (e) => ['missing', `${e.refusal ? 'rejects' : 'gets'} ${e.message}`, e.refusal
    ? `rejects node ${e.from}'s ${e.message} by rule ${e.refusal}` : `receives ${e.message} from node ${e.from}, but the recording does not show when it was sent`],
  synced: (e) => [e.lost ? 'loss' : 'sync', e.lost ? `sync, ${e.lost.isReplaced ? 'replaces' : 'drops'} ${e.lost.slot}` : 'sync', e.repeats ? `records slot ${formatCount(e.state.decided)} as decided`
    : e.state.faults.includes('fake_sync') ? `only pretends to sync its disk, so a power cut can lose the end of its log ${upTo(e.slot)}`
    : e.adopts ? `syncs its disk, so its log ${upTo(e.slot)} now counts as accepted in ballot ${e.accepted}`
    : `syncs its disk, so ${e.ballot === e.accepted ? `its log ${upTo(e.slot)}` : `${formatPromise(e.ballot)} and its log ${upTo(e.slot)}`} will survive a crash`],
  decided: (e) => (e.by ? ['decision', `decided ${e.slot}`, `decides ${formatRange(e)}, which a majority has on disk: ${formatNodes(e.by)}${
    isOwnBallot(e) ? '' : '. It has the leader\'s vote and its own, so it need not wait for the leader\'s decision'}`]
    : ['vote', '✓', `learns${e.from ? ` from node ${e.from}` : ''} of the decision for ${formatRange(e)}`]),
  crash: (e) => [e.when === 'stop' ? 'change' : 'crash', `✕ ${['wipe', 'restart', 'stop'].includes(e.when) ? e.when : 'crash'}`,
    `${CRASHES[e.when] ?? 'is killed, and keeps only what it has synced'}${e.unsynced ? `. Its disk loses ${formatRange(e.unsynced)}, which it had only pretended to sync` : ''}`],
  silent: () => ['missing', 'gap', 'may have had events from here on, but it no longer answers the recorder. Either its process has ended, or the connection is lost'],
  start: (e) => ['start', ...describeStart(e)],
  replay: (e) => ['start', 'replay', `replays ${plural(e.replayed, 'decided block')} from its own disk${
    e.keys === null ? '' : `, which gives ${plural(e.keys, 'key')}`}`],
  gap: () => ['missing', 'gap', 'may have had events here that are not recorded, for example because nobody watched or too many came at once'],
  omitted: () => ['missing', 'omitted', 'had events here that the page has dropped, because its recording was full. It drops old, ordinary writes first'],
};

/** These events get no step. They only update a node's state or the catalog. */
const HIDDEN_EVENTS = ['directory', 'answers', 'unchanged'];
export const isRecorded = (event) => Object.hasOwn(STEP_KINDS, event.message ?? event.verb) || [...HIDDEN_EVENTS, 'request', 'reply'].includes(event.verb);
// An idle sync is shown only if the node crashes after it.
const isHidden = (event) => event.isDropped || HIDDEN_EVENTS.includes(event.verb) || event.changes?.length === 0 || (event.repeats && event.next?.when !== 'after sync');

/** The steps that a viewer can jump to. */
export const LANDMARKS = {
  Crash: ({ style, when }) => style === 'crash' && when !== 'restart',
  Election: ({ opensElection }) => opensElection,
  'Surviving write': ({ survived }) => survived,
  Restart: ({ verb, tip, lost_chain: wiped }) => verb === 'start' && (tip !== 0 || wiped),
  'Catch-up': ({ verb, slot, messages }) => (verb === 'Blocks' && slot > 0) || messages.some(({ arrival }) => arrival?.catchesUp),
  'Lost write': ({ lost, unsynced }) => lost || unsynced,
};

/** Returns the indexes of the steps that match the landmark `name`. */
export const findLandmarks = (steps, name) => steps.flatMap((step, i) => (LANDMARKS[name](step) ? [i] : []));

/**
 * Returns the index of the step that Play shows after step `at`. Of the ordinary writes before the
 * next fault, election or restart, it shows the first, and the acknowledgement of the last.
 */
export function nextToPlay(steps, at) {
  const isNotable = (step) => ['change', 'crash', 'election', 'start'].includes(step.style) || Object.values(LANDMARKS).some((test) => test(step));
  const isAck = ({ verb, style }) => verb === 'Reply' && style === 'client';
  const notable = steps[at] && isAck(steps[at]) ? steps.findIndex((step, i) => i > at && isNotable(step)) : -1;
  return Math.max(at + 1, steps.findLastIndex((step, i) => i < notable && isAck(step)));
}

/**
 * Lays out events that are in causal order. Returns the steps and all events from left to right,
 * the catalog, the pauses and the total width. Each event is placed as far left as its causes
 * allow, so that parallel work lines up.
 */
export function buildSteps(recorded) {
  const catalog = replay(recorded);
  const events = addClientEvents(recorded.filter(({ verb }) => verb !== 'directory'), catalog);
  const [steps, pauses, lanes, ballots] = [[], [], new Map(), new Set()];
  let [minX, width, time, decision] = [SPACE, 0, null, 0];
  for (const event of events) {
    const lane = lanes.get(event.node) ?? lanes.set(event.node, { x: 0, position: -1 }).get(event.node);
    if (isHidden(event)) {
      // A hidden event follows its lane's last event, but after a pause or a gap it goes last.
      const isNew = event.time - time > PAUSE_US || lane.last?.verb === 'gap';
      event.position = time === null ? lane.position : Math.max(isNew ? width : minX, lane.position);
      Object.assign(lane, { position: event.position, x: Math.max(lane.x, event.position) });
      continue;
    }
    if (time !== null && event.time - time > PAUSE_US) {
      pauses.push({ x: width + PAUSE_WIDTH / 2, seconds: (event.time - time) / 1e6 });
      minX = width + PAUSE_WIDTH;
    }
    time = Math.max(time, event.time);
    // No recorded message causes a start, a kill, a fault or an unmatched arrival, so only time places them.
    const isTimed = ['start', 'silent', 'state'].includes(event.verb) || (event.verb === 'received' && !event.sent)
      || (event.verb === 'crash' && !event.when.endsWith('sync'));
    minX = isTimed ? Math.max(minX, width + SPACE) : minX;
    event.opensElection = event.verb === 'Prepare' && !ballots.has(event.ballot) && Boolean(ballots.add(event.ballot));
    markCatchUp(lane, event);
    if (lane.step?.x >= minX && isBurst(lane, event)) {
      lane.step.messages.push(...event.to ? [event] : []);
      Object.assign(event, { x: lane.step.x, end: lane.step.end, position: lane.position });
      lane.step.last = event;
      if (event.verb === 'Accept' && event.slot > lane.step.slot) {
        event.first = lane.step.slot;
        lane.step.label = `Accept ×${lane.step.messages.length}`;
      }
      continue;
    }
    // The heartbeat or the answer that brings a decision to a follower is not recorded.
    const cause = event.verb === 'decided' ? lanes.get(event.from)?.decision : event.verb === 'Reply' ? event.slot > event.state.decided && decision : event.cause?.end ?? event.sent?.end + ARROW_WIDTH;
    const { last } = lane;
    event.x = Math.max(minX, lane.x + ((event.sent && last?.label) || last?.to ? PADDING : 0), cause || 0, event.verb === 'Request' ? lanes.get(event.to)?.x ?? 0 : 0);
    event.end = event.x;
    if (!event.sent || event.refusal) {
      [event.style, event.label] = STEP_KINDS[event.verb](event, '');
      event.end += Math.round(event.label.length * LETTER_WIDTH) + PADDING;
      event.messages = event.to ? [event] : [];
      steps.push(event);
      lane.step = event;
    }
    event.position = event.x;
    minX = isTimed || event.verb === 'crash' ? event.x + 1 : minX;
    decision = event.by ? event.end : decision;
    Object.assign(lane, { x: event.end + SPACE, position: event.x, last: event }, event.by && { decision: event.end });
    width = Math.max(width, event.end + (event.to ? ARROW_WIDTH : 0));
  }
  steps.forEach((step) => { step.sentence = describeStep(step); });
  const byPosition = (a, b) => a.position - b.position || a.node - b.node;
  return { steps: steps.sort(byPosition), events: events.sort(byPosition), catalog, pauses, width: width + PAUSE_WIDTH };
}

/**
 * Returns true if the event belongs to the lane's last step: the same message to another node, or
 * one more block, vote or rejection.
 */
function isBurst({ step, last }, event) {
  const same = (...fields) => fields.every((field) => step[field] === event[field]);
  if (!same('verb', 'ballot')) {
    return false;
  }
  if (event.verb === 'received') {
    return Boolean(!event.sent || event.refusal) && same('message', 'from', 'refusal');
  }
  if (event.verb === 'Accept' && event.slot > step.slot) {
    return last === step && event.slot <= event.state.disk?.tip && step.messages.every(({ to }) => to === event.to);
  }
  return ['Accepted', 'Behind', 'Refuse'].includes(event.verb) ? same('to')
    : event.to > 0 && step.node !== CLIENT && last === step && same('first', 'slot', 'count') && step.slot === (step.last ?? step).slot;
}

/**
 * Sets `catchesUp` on the arrival of blocks that the node has missed. An AcceptSync counts only
 * after a restart, because it also carries blocks in an ordinary election.
 */
function markCatchUp(lane, event) {
  event.catchesUp = event.count > 0 && ['Blocks', 'Part', lane.restarted && 'AcceptSync'].includes(event.message ?? '');
  lane.restarted = LANDMARKS.Restart(event) || (lane.restarted && !event.catchesUp && event.verb !== 'Accepted');
}

function describeStep(step) {
  const { node, survived, lost, messages } = step;
  if (survived) {
    const isOne = survived.first === survived.slot;
    return `${capitalize(formatRange(survived))}${isOne ? labelSuffix(survived.block) : ''} survived, and node ${node} now decides ${isOne ? 'it' : 'them'}: a new leader must adopt `
      + `the most recent log among its promises, and ${formatNodes(survived.holders)} had synced ${isOne ? 'that block' : 'those blocks'} before the election.`;
  }
  if (lost) {
    return `Node ${node} ${lost.isReplaced ? 'replaces' : 'drops'} its block in slot ${formatCount(lost.slot)}${labelSuffix(lost.block)}${
      lost.winner ? ` with the leader's${labelSuffix(lost.winner)}` : ''}: the new leader adopted a log without it, so it was never decided. `
      + (lost.retriedIn ? `The write itself is not lost: it was sent again, and its request ID is in the decided block of slot ${formatCount(lost.retriedIn)}.`
        : 'That breaks no promise, because a client gets an acknowledgement only for a decided block.');
  }
  const receivers = (test) => [...new Set(messages.filter(test).map(({ to }) => to))].sort();
  const [cut, unseen] = [receivers((each) => each.cut), receivers((each) => !each.cut && !each.arrival)];
  const isRepeated = messages.length > receivers(() => true).length;
  return `${[`${node === CLIENT ? 'The client' : `Node ${node}`} ${STEP_KINDS[step.verb](step.last ?? step, formatNodes(receivers(() => true)))[2]}`,
    isRepeated && `this step bundles ${messages.length} such messages`,
    cut.length > 0 && `a cut link drops the message to ${formatNodes(cut)}`,
    unseen.length > 0 && `no arrival at ${formatNodes(unseen)} is recorded`].filter(Boolean).join('; ')}.`;
}
