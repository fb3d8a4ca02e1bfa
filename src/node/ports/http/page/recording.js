// Stores the trace events of all nodes, marks gaps, and sorts the events into causal order. Pure.

const MAX_EVENTS = 10000;
/** A full recording prefers to keep this many events before and after a fault or an election. */
const CONTEXT_EVENTS = 150;
const NOTABLE_EVENTS = ['crash', 'start', 'Prepare', 'AcceptSync'];
/** A node's state follows from the last event of each of these kinds. */
const STATE_EVENTS = ['state', 'synced', 'decided', 'start', 'crash', 'silent', 'gap', 'directory'];

export class Recording {
  /** Keeps only the events that pass `isWanted`, and at most `limit` of them. */
  constructor(isWanted, limit = MAX_EVENTS) {
    Object.assign(this, { isWanted, limit, lanes: new Map(), added: 0, size: 0, latest: 0 });
  }

  lane(node) {
    return this.lanes.get(node) ?? this.lanes.set(node, { events: [], number: 0, ended: true }).get(node);
  }

  /**
   * Adds the `start` from a node's status and the events from its stream. The time of the start
   * names the process run, and a run numbers its events, so duplicates and gaps are certain.
   */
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

  /** Records that the node no longer answers, unless its end or a gap is already recorded. */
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
    if (!this.isWanted({ ...event, verb })) {
      return;
    }
    // Only a new run or a stopped directory proves that a silent process has ended.
    if (lane.events.at(-1)?.verb === 'silent') {
      const silent = lane.events.pop();
      lane.events.push(...['start', 'directory'].includes(verb) ? [{ ...silent, verb: 'crash', when: 'unreported' }] : []);
    }
    if (verb === 'gap' && (lane.events.at(-1)?.verb ?? 'gap') === 'gap') {
      return;
    }
    lane.ended = ['crash', 'silent', 'gap', 'directory'].includes(verb);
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
    linkArrivals(queues.flat());
    const done = new Set();
    const isReady = ([{ sent }]) => !sent || done.has(sent);
    for (let open = byFirstEvent(queues); open.length > 0; open = byFirstEvent(open)) {
      done.add((open.find(isReady) ?? open[0]).shift());
    }
    return [...done];
  }
}

/** Adds the node's first state and a `replay` event to a start. */
function expand(event, next) {
  if (event.verb === 'start') {
    const { blocks, role } = next?.disk && next.disk.tip === event.tip && next.disk.accepted === event.accepted ? next : {};
    Object.assign(event, { blocks, role });
    return event.replayed > 0 ? [event, { ...event, verb: 'replay' }] : [event];
  }
  return [event];
}

const byFirstEvent = (queues) => queues.filter((queue) => queue.length > 0).sort((a, b) => a[0].time - b[0].time || a[0].node - b[0].node);

/** Sets `sent` on each arrival, and `arrival` on the message that has the same id. */
function linkArrivals(events) {
  const messages = events.filter((event) => event.message_id);
  const sent = new Map(messages.filter(({ to }) => to).map((event) => [`${event.node} ${event.message_id}`, event]));
  for (const event of messages.filter(({ from }) => from)) {
    event.sent = sent.get(`${event.from} ${event.message_id}`);
    if (event.sent) {
      event.sent.arrival = event;
    }
  }
}
