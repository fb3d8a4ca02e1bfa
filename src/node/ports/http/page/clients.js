// Derives the client's lane of the timeline from the recorded requests and replies. Pure.

export const CLIENT = -1;

/** Inserts the client's events. Each event of a write gets its `id`, and a summary in `write`. */
export function addClientEvents(events, catalog) {
  const [pendingByNode, sent, answered] = [new Map(events.map(({ node }) => [node, []])), new Set(), new Set()];
  const retried = new Set();  // "NODE ID" of each write that a node's port retries for its client
  const unrefused = new Map();  // by ID: the number of transmissions that a node may have accepted
  const writeFields = (id) => ({ id, write: catalog.requests.has(id) ? { requests: [catalog.requests.get(id)] } : null });
  return events.flatMap((event) => {
    const { node, verb, id, time } = event;
    const pending = pendingByNode.get(node);
    const isRefusal = verb === 'reply' && !event.slot && event.outcome !== 'unknown_outcome';
    unrefused.set(id, Math.max((unrefused.get(id) ?? 0) + (verb === 'request') - isRefusal, 0));
    if (retried.has(`${node} ${id}`) && (verb === 'request' || (event.retried && event.awaited))) {
      return [];
    }
    if (verb === 'request') {
      const request = { id, write: event.request ? { requests: [event.request] } : null, node: CLIENT, verb: 'Request', to: node, time, isRetry: sent.has(id), arrival: event };
      sent.add(id);
      pending.push(id);
      return [request, Object.assign(event, { verb: 'received', sent: request })];
    }
    if (verb === 'reply') {
      Object.assign(event, writeFields(id), { verb: 'Reply', isInDoubt: !event.slot && unrefused.get(id) > 0, unchanged: catalog.changedNothing(id, event.slot) });
      pending.splice(pending.indexOf(id), Number(pending.includes(id)));
      if (event.retried && event.awaited) {
        retried.add(`${node} ${id}`);
        return [event];
      }
      if (!event.awaited) {
        return [event];
      }
      answered.add(['unavailable', 'unknown_outcome'].includes(event.outcome) ? null : id);
      return [event, Object.assign(event, { to: CLIENT, arrival: { node: CLIENT, verb: 'received', time, sent: event } }).arrival];
    }
    // If events are missing, a reply may be among them.
    const closed = ['crash', 'gap', 'omitted', 'start'].includes(verb) ? new Set(pending.splice(0)) : [];
    return [event, ...[...closed].filter((each) => verb === 'crash' && event.when !== 'unreported' && !answered.has(each))
      .map((each) => ({ ...writeFields(each), node: CLIENT, verb: 'NoAck', time, cause: event }))];
  });
}
