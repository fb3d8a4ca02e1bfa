// Keeps the newest trace events of all nodes, notes where some are missing, and puts them in causal order. Pure.

const KEPT = 900;

export class Recording {
  /** Only events for which `isWanted` holds are kept. */
  constructor(isWanted) {
    Object.assign(this, { isWanted, lanes: new Map(), added: 0, latest: 0 });
  }

  /** Takes the `start` of a node's status, and events of its stream. Events may be repeated. */
  take(node, start, events) {
    if (!this.lanes.has(node)) {
      this.lanes.set(node, { events: [], number: 0, ended: true });
    }
    const lane = this.lanes.get(node);
    if (start && start.time !== lane.started) {
      this.lose(node, start.time - 1);
      Object.assign(lane, { started: start.time, number: 0 });
      this.add(node, { ...start, verb: 'start' });
      if (start.replayed > 0) {
        this.add(node, { ...start, verb: 'replay' });
      }
    }
    for (const event of events.filter(({ number }) => !(number <= lane.number))) {
      // An older release does not number its events, and leaves out their details.
      if (event.number !== lane.number + 1 || event.verb === 'more') {
        this.add(node, { verb: 'gap', time: event.time });
      }
      lane.number = event.number ?? 0;
      if (event.number && this.isWanted(event)) {
        this.add(node, event);
      }
    }
  }

  /** Notes that the node no longer answers, unless it has reported its crash. */
  lose(node, before = Infinity) {
    if (this.lanes.get(node)?.ended === false) {
      this.add(node, { verb: 'silent', time: Math.min(this.latest + 1, before) });
    }
  }

  add(node, event) {
    const lane = this.lanes.get(node);
    if (event.verb === 'gap' && lane.events.at(-1)?.verb === 'gap') {
      return;
    }
    lane.ended = event.verb === 'crash' || event.verb === 'silent';
    lane.events.push({ ...event, node });
    this.latest = Math.max(this.latest, event.time);
    this.added += 1;
    if (this.added > KEPT) {
      byFirstEvent([...this.lanes.values()].map(({ events }) => events))[0].shift();
    }
  }

  /** Returns copies of all events. A message comes before its arrival even if the nodes' clocks differ. */
  ordered() {
    const queues = [...this.lanes.values()].map(({ events }) => events.map((event) => ({ ...event })));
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
  for (const event of events.filter(({ to, cut }) => to && !cut)) {
    const key = [event.node, event.to, event.verb, event.ballot, event.slot].join();
    sent.set(key, [...sent.get(key) ?? [], event]);
  }
  for (const event of events.filter(({ verb }) => verb === 'received')) {
    const equal = sent.get([event.from, event.node, event.message, event.ballot, event.slot].join()) ?? [];
    const distance = ({ time }) => Math.max(Math.abs(time - event.time), 100000);
    event.sent = equal.sort((a, b) => distance(a) - distance(b) || a.time - b.time).shift();
    if (event.sent) {
      event.sent.arrival = event;
    }
  }
}
