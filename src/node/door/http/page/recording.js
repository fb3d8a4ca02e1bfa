// Keeps the newest trace events of all nodes, notes where some are missing, and puts them in causal order. Pure.

const KEPT = 1500;
const KEPT_UNDECIDED = 200;

export class Recording {
  /** Only events for which `isWanted` holds are kept, and at most `limit` of them. */
  constructor(isWanted, limit = KEPT) {
    Object.assign(this, { isWanted, limit, lanes: new Map(), undecided: new Map(), added: 0, latest: 0 });
  }

  lane(node) {
    return this.lanes.get(node) ?? this.lanes.set(node, { events: [], dropped: [], number: 0, ended: true, cuts: [] }).get(node);
  }

  /** Takes the `start` of a node's status, and events of its stream. Events may be repeated. */
  take(node, start, events) {
    const lane = this.lane(node);
    if (start && start.time !== lane.started) {
      this.lose(node, start.time - 1);
      Object.assign(lane, { started: start.time, number: 0 });
      this.add(node, { ...start, verb: 'start' });
      if (start.replayed > 0) {
        this.add(node, { ...start, verb: 'replay' });
      }
    }
    for (const event of events.filter(({ number }) => number > lane.number)) {
      if (event.number !== lane.number + 1 || event.verb === 'more') {
        this.add(node, { verb: 'gap', time: event.time });
      }
      lane.number = event.number;
      if (this.isWanted(event)) {
        this.add(node, event);
      }
    }
  }

  /**
   * Takes the status that came with the last events of a stream. After a gap, the status is the only source of the
   * node's state. It is added one call later, because events that preceded it may still be on their way.
   */
  takeStatus(node, { role, promised, accepted, decided, tip, links }) {
    const lane = this.lane(node);
    const time = Math.max(this.latest, lane.events.at(-1)?.time ?? 0);
    const cuts = Object.keys(links).filter((peer) => links[peer] === 'cut').map(Number);
    if (lane.ended) {
      return;
    }
    if (lane.status) {
      this.add(node, { ...lane.status, verb: 'status', time });
    }
    lane.status = lane.isKnown ? null : { role, promised, accepted, decided, tip };
    if (cuts.join() !== lane.cuts.join()) {
      this.add(node, { verb: 'links', cuts, time });
    }
  }

  /** Remembers undecided blocks of a log that is accepted in this ballot, because the chain may never have them. */
  takeUndecided(ballot, blocks) {
    blocks.forEach((block) => this.undecided.set(`${ballot}/${block.slot}`, { ...this.undecided.get(`${ballot}/${block.slot}`), ...block }));
    [...this.undecided.keys()].slice(0, -KEPT_UNDECIDED).forEach((key) => this.undecided.delete(key));
  }

  /** Notes that the node no longer answers, unless it has reported its crash. */
  lose(node, before = Infinity) {
    if (this.lanes.get(node)?.ended === false) {
      this.add(node, { verb: 'silent', time: Math.min(this.latest + 1, before) });
    }
  }

  add(node, event) {
    const lane = this.lane(node);
    const { verb } = event;
    if (verb === 'gap' && lane.events.at(-1)?.verb === 'gap') {
      return;
    }
    if (['gap', 'silent', 'start', 'status'].includes(verb)) {
      Object.assign(lane, { isKnown: verb === 'start' || verb === 'status', status: null }, verb !== 'status' && { cuts: [] });
    }
    lane.cuts = event.cuts ?? lane.cuts;
    lane.ended = verb === 'crash' || verb === 'silent';
    lane.events.push({ ...event, node });
    this.latest = Math.max(this.latest, event.time);
    this.added += 1;
    if (this.added > this.limit) {
      this.dropOldest();
    }
  }

  /** Of the dropped events, the last one of each kind stays as a hidden event, because the node's state follows from them. */
  dropOldest() {
    const event = byFirstEvent([...this.lanes.values()].map(({ events }) => events))[0].shift();
    const lane = this.lane(event.node);
    lane.dropped = [...lane.dropped.filter(({ verb }) => verb !== event.verb), { ...event, isDropped: true }];
  }

  /** Takes the events and the undecided blocks of a saved recording. */
  load(events, undecided = []) {
    events.map((event) => (event.verb === 'more' ? { ...event, verb: 'gap' } : event)).filter(this.isWanted).forEach((event) => this.add(event.node, event));
    this.undecided = new Map(undecided);
  }

  /** Returns all events, node by node. */
  all() { return [...this.lanes.values()].flatMap(({ dropped, events }) => [...dropped, ...events]); }

  /** Returns copies of all events. A message comes before its arrival even if the nodes' clocks differ. */
  ordered() {
    const queues = [...this.lanes.values()].map(({ dropped, events }) => [...dropped, ...events].map((event) => ({ ...event })));
    pair(queues.flat());
    const done = new Set();
    for (let open = byFirstEvent(queues); open.length > 0; open = byFirstEvent(open)) {
      done.add((open.find(([{ sent }]) => !sent || done.has(sent)) ?? open[0]).shift());
    }
    return [...done];
  }
}

const byFirstEvent = (queues) => queues.filter((queue) => queue.length > 0).sort((a, b) => a[0].time - b[0].time);

/** Links each arrival with an equal message, by the fields `sent` and `arrival`: the oldest within 0.1 s, or else the nearest. */
function pair(events) {
  const sent = new Map();
  for (const event of events.filter(({ to, cut, isDropped }) => to && !cut && !isDropped)) {
    const key = [event.node, event.to, event.verb, event.ballot, event.slot].join();
    sent.set(key, [...sent.get(key) ?? [], event]);
  }
  for (const event of events.filter(({ verb, isDropped }) => verb === 'received' && !isDropped)) {
    const equal = sent.get([event.from, event.node, event.message, event.ballot, event.slot].join()) ?? [];
    const distance = ({ time }) => Math.max(Math.abs(time - event.time), 100000);
    event.sent = equal.sort((a, b) => distance(a) - distance(b) || a.time - b.time).shift();
    if (event.sent) {
      event.sent.arrival = event;
    }
  }
}
