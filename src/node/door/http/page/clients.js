// Adds the client's lane to the events of replay.js. Pure.
//
// Nodes do not trace their clients, so the lane follows from the blocks: a request precedes each block with a
// client's write, and the leader that has created the block acknowledges it once it is decided.

import { slotOf } from './origins.js';

export const CLIENT = -1;
const CLIENT_OPS = ['put', 'del', 'txn', 'lease', 'revoke', 'compact'];
/** A forwarded write that is not in a block after this time was a repetition. */
const FORWARD_US = 100000;

/** Returns the events with those of the client between them. */
export function withClient(events, origins) {
  const [before, after, lanes] = [new Map(), new Map(), new Map(events.map(({ node }) => [node, { open: [] }]))];
  const insert = (where, event, added) => where.set(event, [...where.get(event) ?? [], ...added.map((each) => Object.assign(each, { time: event.time }))]);
  for (const event of events) {
    const { node, verb } = event;
    const lane = lanes.get(node);
    lane.forward = event.message === 'ForwardWrite' ? event : lane.forward;
    for (const origin of event.creates ?? []) {
      const block = origins.blockOf(origin);
      if (!block?.requests || block.requests.some(({ op }) => CLIENT_OPS.includes(op))) {
        const entry = (event.time - lane.forward?.time < FORWARD_US && lane.forward.sent) || event;
        insert(before, entry, exchange({ node: CLIENT, verb: 'Request', to: entry.node, block }));
        lane.open.push({ slot: slotOf(origin), ballot: event.ballot, block, leader: node, via: entry.node });
        lane.forward = null;
      }
    }
    const close = (test) => {
      const closed = lane.open.filter(test);
      lane.open = lane.open.filter((write) => !test(write));
      return closed;
    };
    if (event.by) {
      close(({ slot, ballot }) => ballot === event.ballot && slot <= event.slot)
        .forEach((write) => insert(after, event, exchange({ ...write, node, verb: 'Ack', to: CLIENT })));
    } else if (verb === 'crash' || verb === 'synced') {
      close(({ ballot }) => verb === 'crash' || ballot !== event.ballot)
        .forEach((write) => insert(after, event, [{ ...write, node: CLIENT, verb: 'NoAck', cause: event }]));
    } else if (['gap', 'silent', 'start'].includes(verb)) {
      lane.open = [];  // The missing events may include the decision.
    }
  }
  // The added events change no node's state.
  const states = new Map();
  return events.flatMap((event) => [...before.get(event) ?? [], event, ...after.get(event) ?? []])
    .map((event) => Object.assign(event, { state: states.set(event.node, event.state ?? states.get(event.node)).get(event.node) }));
}

function exchange(sent) {
  sent.arrival = { node: sent.to, verb: 'received', message: sent.verb, from: sent.node, sent };
  return [sent, sent.arrival];
}
