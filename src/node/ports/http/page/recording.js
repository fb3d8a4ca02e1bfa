// Stores the trace events of all nodes, marks gaps, and sorts the events into causal order. Pure.

const MAX_EVENTS = 10000;
/** A full recording prefers to keep this many events before and after a fault or an election. */
const CONTEXT_EVENTS = 150;
const NOTABLE_EVENTS = ['crash', 'silent', 'start', 'Prepare', 'AcceptSync'];
/** A node's state follows from the last event of each of these kinds. */
const STATE_EVENTS = ['state', 'synced', 'decided', 'start', 'crash', 'silent', 'gap', 'directory'];
/** A node that resumes within this time was only slow. */
const STALL_US = 3e6;
/** Equal messages within this time can't be told apart by their times. */
const NEAR_US = 1e5;

export class Recording {
  /** Keeps only the events that pass `isWanted`, and at most `limit` of them. */
  constructor(isWanted, limit = MAX_EVENTS) {
    Object.assign(this, { isWanted, limit, lanes: new Map(), added: 0, size: 0, latest: 0 });
  }

  lane(node) {
    return this.lanes.get(node) ?? this.lanes.set(node, { events: [], number: 0, ended: true }).get(node);
  }

  /** Adds the `start` from a node's status and the events from its stream. Ignores duplicates. */
  ingest(node, start, events) {
    const lane = this.lane(node);
    if (start && start.time !== lane.started) {
      this.markSilent(node, start.time - 1);
      Object.assign(lane, { started: start.time, number: 0 });
      this.add(node, { ...start, verb: 'start' });
    }
    for (const { number, ...event } of events.filter((each) => each.number > lane.number)) {
      if (number !== lane.number + 1) {
        this.add(node, { verb: 'gap', time: event.time });
      }
      lane.number = number;
      this.add(node, { ...event, text: undefined });
    }
    this.markAlive(node);
  }

  /** Records that the node has run until now. A later `silent` event gets this time. */
  markAlive(node) {
    this.latest += 1;
    this.lane(node).alive = this.latest;
  }

  /** Records that the node no longer answers, unless it has reported its crash. */
  markSilent(node, before = Infinity) {
    if (!this.lane(node).ended) {
      this.add(node, { verb: 'silent', time: Math.min(this.lane(node).alive, before) });
    }
  }

  /** Records the contents of a stopped node's data directory, without keys and values. */
  addDirectory(node, { promised, accepted, tip, decided, blocks }) {
    const last = this.lane(node).events.at(-1);
    if (this.lane(node).ended && last?.verb !== 'directory') {
      this.add(node, { verb: 'directory', time: last?.time ?? 0, promised, accepted, tip, decided, blocks: blocks.map(({ slot, hash }) => ({ slot, hash })) });
    }
  }

  add(node, event) {
    const lane = this.lane(node);
    const verb = event.verb === 'more' ? 'gap' : event.verb;
    if (!this.isWanted({ ...event, verb }) || (verb === 'gap' && (lane.events.at(-1)?.verb ?? 'gap') === 'gap')) {
      return;
    }
    lane.ended = ['crash', 'silent', 'directory'].includes(verb);
    lane.events.push({ ...event, verb, node });
    this.latest = Math.max(this.latest, event.time);
    this.added += 1;
    this.size += 1;
    if (this.size > this.limit) {
      this.omitQuarter();
    }
  }

  /**
   * Drops a quarter of the events, old and ordinary ones first. Each dropped run leaves an
   * `omitted` event, and hidden events that preserve the node's state.
   */
  omitQuarter() {
    const all = this.all().sort((a, b) => a.time - b.time);
    const isNear = new Uint8Array(all.length).fill(1, -all.length / 4);
    all.forEach(({ verb, disk, isDropped }, i) => !isDropped && (NOTABLE_EVENTS.includes(verb) || (verb === 'state' && !disk))
      && isNear.fill(1, Math.max(i - CONTEXT_EVENTS, 0), i + CONTEXT_EVENTS));
    const dropped = new Set([...new Set([...all.filter((_, i) => !isNear[i]), ...all])].slice(0, all.length / 4));
    for (const [node, lane] of this.lanes) {
      let stateEvents = [];
      lane.events = lane.events.flatMap((event, i, events) => {
        if (!dropped.has(event)) {
          stateEvents = [];
          return [event];
        }
        stateEvents = STATE_EVENTS.includes(event.verb) ? [...stateEvents.filter(({ verb }) => verb !== event.verb), { ...event, isDropped: true }] : stateEvents;
        return dropped.has(events[i + 1]) ? [] : [...stateEvents, { verb: 'omitted', node, time: event.time }];
      });
    }
    this.size = this.all().length;
  }

  /** Adds the events of a saved recording. */
  load(events) { events.forEach((event) => this.add(event.node, event)); }

  /** Continues a recording whose `lanes` were saved as an array. */
  resume(lanes) {
    for (const [node, lane] of lanes) {
      this.load(lane.events);
      this.lanes.set(node, lane);
    }
  }

  /** Returns all events, node by node. */
  all() { return [...this.lanes.values()].flatMap(({ events }) => events); }

  /** Returns copies of all events. A message precedes its arrival even if clocks differ. */
  ordered() {
    const queues = [...this.lanes.values()].map(({ events }) => events.flatMap((event, i) => expand({ ...event }, events[i + 1])));
    pairMessages(queues.flat());
    const done = new Set();
    const isReady = ([{ sent }]) => !sent || done.has(sent);
    for (let open = byFirstEvent(queues); open.length > 0; open = byFirstEvent(open)) {
      const cycle = findCycle(open, isReady);
      if (cycle) {
        breakCycle(cycle);
      } else {
        done.add(open.find(isReady).shift());
      }
    }
    return [...done];
  }
}

/**
 * Adds the node's first state and a `replay` event to a start. Removes a `silent` event that the
 * node's next event disproves.
 */
function expand(event, next) {
  if (event.verb === 'start') {
    const { blocks, role } = next?.disk && next.disk.tip === event.tip && next.disk.accepted === event.accepted ? next : {};
    Object.assign(event, { blocks, role });
    return event.replayed > 0 ? [event, { ...event, verb: 'replay' }] : [event];
  }
  const resumes = next && !['start', 'directory', 'omitted'].includes(next.verb) && next.time - event.time < STALL_US;
  return event.verb === 'silent' && resumes ? [] : [event];
}

const byFirstEvent = (queues) => queues.filter((queue) => queue.length > 0).sort((a, b) => a[0].time - b[0].time || a[0].node - b[0].node);

/** Returns the queues that wait for each other's messages and so block the first queue, or null. */
function findCycle(queues, isReady) {
  const path = [];
  let [queue] = queues;
  while (!isReady(queue) && !path.includes(queue)) {
    path.push(queue);
    const sender = queue[0].sent.node;
    queue = queues.find(([{ node }]) => node === sender);
  }
  return isReady(queue) ? null : path.slice(path.indexOf(queue));
}

/**
 * A cycle means that an arrival's own message is not recorded, and that it was linked with a later,
 * equal one. Unlinks the arrival that most precedes its message, and passes the message on.
 */
function breakCycle(cycle) {
  const lead = ([{ time, sent }]) => sent.time - time;
  const [queue] = cycle.sort((a, b) => lead(b) - lead(a));
  const [orphan] = queue;
  const { sent } = orphan;
  sent.arrival = queue.find((event) => !event.sent && event.time - orphan.time < NEAR_US
    && ['verb', 'from', 'message', 'ballot', 'slot'].every((field) => event[field] === orphan[field]));
  orphan.sent = undefined;
  if (sent.arrival) {
    sent.arrival.sent = sent;
  }
}

/**
 * Links each arrival with a matching message, by setting `sent` and `arrival`. Picks the oldest
 * match within 0.1 s, or else the nearest.
 */
function pairMessages(events) {
  const sent = new Map();
  for (const event of events.filter(({ to, cut }) => to && !cut)) {
    const key = [event.node, event.to, event.verb, event.ballot, event.slot].join();
    sent.set(key, [...sent.get(key) ?? [], event]);
  }
  for (const event of events.filter(({ verb }) => verb === 'received')) {
    const equal = sent.get([event.from, event.node, event.message, event.ballot, event.slot].join()) ?? [];
    const distance = ({ time }) => Math.max(Math.abs(time - event.time), NEAR_US);
    event.sent = equal.sort((a, b) => distance(a) - distance(b) || a.time - b.time).shift();
    if (event.sent) {
      event.sent.arrival = event;
    }
  }
}
