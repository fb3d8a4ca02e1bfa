// What this page knows of the cluster. Each node tells about itself, over a stream of its own: when
// one dies, the others go on telling.

import { eventsOf, request, waitsForToken } from './request.js';
import { assess, badgeOf, linkName } from './state.js';

const SILENT_MS = 1600;
const AGAIN_MS = 700;
const HIDDEN_MS = 3000;
const KEPT_BLOCKS = 60;
const KEPT_LINES = 100;

export class Cluster extends EventTarget {
  nodes = new Map();
  blocks = new Map();
  name = '';
  dev = null;
  allowFaults = false;
  changed = false;
  table = null;  // the report with the newest table of members
  known = false;  // every node has answered, or had the time to
  state = assess([]);  // as of the last 'change'

  async begin() {
    await this.learn();
    setInterval(() => this.look(), 200);
    setTimeout(() => this.settle(), SILENT_MS);
    this.search();
  }

  /** Asks the server of this page where the nodes are. */
  async learn() {
    const facts = await (await request('cluster')).json();
    this.name = facts.name;
    this.dev = facts.dev;
    this.allowFaults = facts.allow_faults;
    for (const [id, url] of urlsOf(facts.nodes, location.origin)) {
      const node = this.node(id);
      node.urls = [url, facts.nodes.find((each) => each.id === id).table_url].filter(Boolean);
      if (url && !node.url) {
        node.url = url;
        this.watch(node);
      }
    }
    this.change();
  }

  /** A member that does not answer may be new, or have moved. */
  async search() {
    if (this.table && this.members.some((node) => !node.up)) {
      await this.learn().catch(() => {});
    }
    setTimeout(() => this.search(), AGAIN_MS);
  }

  /** Its role is 'voter', 'learner', 'joining' or null. Without a table all nodes of the file vote. */
  node(id) {
    if (!this.nodes.has(id)) {
      this.nodes.set(id, { id, url: null, urls: [], now: null, heard: 0, up: false, log: [], dropped: 0, role: this.table ? null : 'voter' });
    }
    return this.nodes.get(id);
  }

  /** A node that catches up reports tables of the past. Only a restore takes a table back. */
  seat(now) {
    const { table } = this;
    if (now.members && (!table || now.members_at >= table.members_at || (now.quorum && now.era !== table.era))) {
      this.table = now;
      now.members.forEach(({ id }) => this.node(id));
    }
    for (const node of this.table ? this.nodes.values() : []) {
      const isNew = node.joins || (this.known && !node.role);
      node.role = this.table.members.find(({ id }) => id === node.id)?.role ?? null;
      node.removed = node.role ? 0 : this.table.former.find(({ id }) => id === node.id)?.removed ?? node.now?.removed ?? 0;
      node.leaves = node.id === this.table.leaving;
      // It hears of its vote a moment after the leader.
      node.joins = node.role === 'joining' || (isNew && node.role === 'voter' && (!node.up || node.now.role === 'learner'));
    }
  }

  /** Who has not answered by now is down. */
  settle() {
    if (waitsForToken()) {
      setTimeout(() => this.settle(), SILENT_MS);
      return;
    }
    this.known = true;
    this.change();
  }

  /** Without a stream, because there are too many viewers, the node has just begun, or the client may
   * not see all keys, the state is asked for again and again. */
  async watch(node) {
    const stream = new AbortController();
    const { signal } = stream;
    try {
      const reply = await request(`${node.url}/status`, { signal: AbortSignal.timeout(2000) });
      const now = await reply.json();
      if (now.id !== node.id) {
        throw new Error('Another node has this address now.');
      }
      if (!now.reachable) {
        throw new Error('The node does not report its status.');
      }
      node.stream = stream;
      this.hear(node, { node: now, blocks: [], trace: [], log: [] });
      const { blocks } = await (await request(`${node.url}/chain?summary`, { signal })).json();
      blocks?.forEach((block) => this.add(block));
      const log = await request(`${node.url}/log`, { signal });
      node.log = log.ok ? (await log.json()).lines : [];
      node.dropped = 0;
      this.change();
      const events = await request(`${node.url}/events`, { signal });
      if (events.ok) {
        for await (const event of eventsOf(events)) {
          this.hear(node, event);
        }
        this.watch(node);  // it has ended, or sends its viewers away: which of them shows at once
        return;
      }
    } catch {
      if (signal.aborted) {
        this.watch(node);
        return;
      }
      node.up = false;
      node.url = node.urls[(node.urls.indexOf(node.url) + 1) % node.urls.length] ?? node.url;
      this.change();
    }
    setTimeout(() => this.watch(node), AGAIN_MS);
  }

  hear(node, event) {
    if (!event.node.reachable) {
      return;
    }
    node.now = event.node;
    node.heard = Date.now();
    node.up = true;
    this.seat(node.now);
    this.known ||= this.up.length === this.all.length;
    const last = node.log.at(-1)?.number ?? 0;
    node.log.push(...event.log.filter((line) => line.number > last));
    // The first line stays, because times are shown relative to it.
    node.dropped += node.log.splice(1, Math.max(node.log.length - KEPT_LINES, 0)).length;
    event.blocks.forEach((block) => this.add(block));
    if (event.trace.length) {
      this.dispatchEvent(new CustomEvent('trace', { detail: { node, events: event.trace } }));
    }
    this.change();
  }

  add(block) {
    // A restore has replaced the chain from this slot on.
    if (this.blocks.has(block.slot) && this.blocks.get(block.slot).hash !== block.hash) {
      [...this.blocks.keys()].filter((slot) => slot > block.slot).forEach((slot) => this.blocks.delete(slot));
    }
    this.blocks.set(block.slot, block);
    if (this.blocks.size > 2 * KEPT_BLOCKS) {
      const old = [...this.blocks.keys()].sort((a, b) => a - b).slice(0, KEPT_BLOCKS);
      old.forEach((slot) => this.blocks.delete(slot));
    }
  }

  look() {
    for (const node of this.nodes.values()) {
      // A proxy or a busy browser can delay a stream, so only a failed request marks the node as down.
      if (node.up && Date.now() - node.heard > SILENT_MS) {
        node.stream.abort();
      }
      // The others hear a node a little longer, and sooner, than this page does.
      const isHeard = !node.up && this.up.some(({ now }) => now.role !== 'paused' && now.links[node.id] === 'up');
      node.unseenSince = isHeard ? node.unseenSince ?? Date.now() : null;
      const hidden = isHeard && (!node.url || Date.now() - node.unseenSince > HIDDEN_MS);
      if (hidden !== Boolean(node.hidden)) {
        node.hidden = hidden;
        this.change();
      }
    }
  }

  /** Tells once for many changes. */
  change() {
    if (!this.changed) {
      this.changed = true;
      setTimeout(() => {
        this.changed = false;
        this.state = assess(this.all, this.state);
        this.dispatchEvent(new Event('change'));
      }, 40);
    }
  }

  /** The members, and the other nodes while they run or are still needed. */
  get all() { return [...this.nodes.values()].filter((node) => node.role || node.up || node.leaves).sort((a, b) => a.id - b.id); }
  get members() { return this.all.filter((node) => node.role); }
  get voters() { return this.all.filter((node) => node.role === 'voter'); }
  get up() { return this.all.filter((node) => node.up); }
  get quorum() { return Math.floor(this.voters.length / 2) + 1; }
  /** The leader with a majority, if there is one. */
  get leader() { return this.up.find((node) => node.id === this.state.leader) ?? null; }
  /** The blocks below this slot are pruned at some node. */
  get base() { return this.state.base; }
  /** A node to ask: the leader, or any that answers. */
  get voice() { return this.leader ?? this.up.find((node) => node.now.quorum) ?? this.up.find((node) => node.role) ?? this.up[0] ?? null; }

  /** 'up', 'cut' or 'silent'. */
  link(a, b) { return this.state.links.get(linkName(a.id, b.id)) ?? 'silent'; }
  badge(id) { return badgeOf(this.state.nodes.find((node) => node.id === id) ?? {}, this.state); }

  /** Asks a node, and returns its JSON. The error of a refusal is the node's sentence. */
  async ask(path, options = {}, node = this.voice) { return answer(await send(node, path, options)); }

  /** Like ask, for a reply that is a file. */
  async download(path) {
    const reply = await send(this.voice, path, {});
    return reply.ok ? reply.blob() : answer(reply);
  }

  async askDev(path) { return answer(await request(`${this.dev}${path}`, { method: 'POST' })); }
}

/** Where to ask each node. A page that has come through a proxy asks through proxies, its own first. */
export function urlsOf(nodes, origin) {
  const proxies = (node) => node.proxy_urls ?? [];
  const near = (node) => proxies(node).find((url) => new URL(url).origin === origin);
  const outside = nodes.some(near);
  return nodes.map((node) => [node.id, (outside && node.url && (near(node) ?? proxies(node)[0])) || node.url]);
}

function send(node, path, options) {
  if (!node) {
    throw new Error('No node answers.');
  }
  return request(`${node.url}${path}`, options);
}

async function answer(reply) {
  const json = await reply.json();
  if (!reply.ok) {
    throw Object.assign(new Error(json.message), { error: json.error, status: reply.status });
  }
  return json;
}
