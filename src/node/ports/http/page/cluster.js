// What this page knows of the cluster. Each node tells about itself, over a stream of its own: when
// one dies, the others go on telling.

import { Recording } from './recording.js';
import { closeIdleChannel, readEvents } from './relay.js';
import { answer, call, request } from './request.js';
import { buildGrid, gridCaption, summarizeStoredBlock } from './grid.js';
import { headline } from './describe.js';
import { assess, linkName, nodeBadge } from './state.js';
import { isRecorded } from './steps.js';

const SILENT_MS = 1600;
const STATUS_MS = 2000;
const SLOW_STATUS_MS = 10_000;
const DIRECTORY_MS = 3000;
const AGAIN_MS = 700;
const HIDDEN_MS = 3000;
const KEPT_BLOCKS = 60;
const KEPT_LINES = 100;

export class Cluster extends EventTarget {
  nodes = new Map();
  blocks = new Map();
  recording = new Recording(isRecorded);
  name = '';
  dev = null;
  allowFaults = false;
  changed = false;
  table = null;  // the report with the newest table of members
  known = false;  // each node has answered, or a request to it has failed
  isAsleep = false;  // it keeps no connection, and asks no node
  state = assess([]);  // as of the last 'change'

  async begin() {
    await this.learn();
    setInterval(() => this.look(), 200);
    this.search();
  }

  /** Asks the server of this page where the nodes are. */
  async learn() {
    const facts = await (await request('cluster')).json();
    this.name = facts.name;
    this.dev = facts.self === 0 ? '.' : null;  // `cairn dev` answers only its own page.
    this.allowFaults = facts.allow_faults;
    for (const [id, url] of urlsOf(facts.nodes, location.origin, this.dev)) {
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
    if (!this.isAsleep && this.table && this.members.some((node) => !node.up)) {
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

  /** A timeout may be due to a busy browser or machine, so it counts at once only if a peer misses the node too. */
  async statusOf(node) {
    const ask = async (timeout) => (await request(`${node.url}/status`, { timeout })).json();
    try {
      return await ask(STATUS_MS);
    } catch (error) {
      if (!isTimeout(error) || this.up.some(({ now }) => now.links[node.id] === 'silent' && now.role !== 'paused')) {
        throw error;
      }
      return ask(SLOW_STATUS_MS);
    }
  }

  /** Asks `cairn dev` what the directory of a stopped node holds. */
  async readDirectory(node) {
    if (!this.dev || !node.role || Date.now() < node.nextRead) {
      return;
    }
    const { heard } = node;
    const began = Date.now();
    node.nextRead = Infinity;
    const directory = await request(`${this.dev}/disk?node=${node.id}`, { optional: true }).then(answer)
      .catch(({ error, message }) => (error === 'usage' ? { problems: [message] } : null));
    node.directory = heard === node.heard ? directory : null;
    if (node.directory?.blocks) {
      node.directory.blocks = node.directory.blocks.map(summarizeStoredBlock);
      if (node.directory.ok) {
        this.recording.addDirectory(node.id, node.directory);
      }
    }
    // Each read starts a process, so a slow read is repeated rarely.
    node.nextRead = heard === node.heard ? Date.now() + Math.max(node.directory ? DIRECTORY_MS : 0, 20 * (Date.now() - began)) : 0;
    this.change();
  }

  /** Polls the node whenever its stream is late, has ended or is refused. A proxy or a busy browser can delay a
   * stream, so only a failed request marks the node as down. */
  async watch(node) {
    let delay = AGAIN_MS;
    while (this.isAsleep) {
      node.stream?.abort();
      closeIdleChannel();
      this.recording.add(node.id, { verb: 'gap', time: this.recording.latest });
      await new Promise((resolve) => { setTimeout(resolve, AGAIN_MS); });
    }
    try {
      const now = await this.statusOf(node);
      if (now.id !== node.id) {
        throw new Error('Another node has this address now.');
      }
      if (!now.reachable) {
        throw new Error('The node does not report its status.');
      }
      if (now.start?.time !== node.now?.start?.time || Date.now() - node.streamed > SLOW_STATUS_MS) {
        node.stream?.abort();
      }
      node.log = now.start?.time === node.now?.start?.time ? node.log : [];
      this.hear(node, { node: now, blocks: [], trace: [], log: [] });
      if (!isOpen(node.stream)) {
        this.listen(node);
      }
      await this.loadRecent(node).catch(() => {});
      while (!this.isAsleep && isOpen(node.stream) && Date.now() - node.heard < SILENT_MS) {
        await new Promise((resolve) => { setTimeout(resolve, 100); });
        delay = node.refuses ? AGAIN_MS : 0;
      }
    } catch (error) {
      node.stream?.abort();
      Object.assign(node, { up: false, failed: true, slow: isTimeout(error) });
      this.recording.markSilent(node.id);
      this.readDirectory(node);
      node.url = node.urls[(node.urls.indexOf(node.url) + 1) % node.urls.length] ?? node.url;
      this.change();
    }
    setTimeout(() => this.watch(node), delay);
  }

  /** A node refuses its stream if it has too many viewers, or if the client may not see all keys. */
  async listen(node) {
    const stream = new AbortController();
    Object.assign(node, { stream, streamed: Date.now() });
    try {
      const reply = await request(`${node.url}/events`, { signal: stream.signal });
      node.refuses = !reply.ok;
      for await (const event of readEvents(reply)) {
        node.streamed = Date.now();
        this.hear(node, event);
      }
    } catch {
      // The next poll shows whether the node is down.
    }
    this.recording.markAlive(node.id);
    if (node.refuses && node.up) {
      this.recording.add(node.id, { verb: 'gap', time: this.recording.latest });
    }
    stream.abort();
  }

  async loadRecent(node) {
    const [{ blocks = [] }, { lines = [] }] = await Promise.all(['chain?summary', 'log'].map(async (path) =>
      (await request(`${node.url}/${path}`, { timeout: SLOW_STATUS_MS })).json()));
    blocks.forEach((block) => this.add(block));
    node.log = [...lines, ...node.log.filter(({ time }) => time > lines.at(-1)?.time)];
    node.dropped = 0;
    this.change();
  }

  hear(node, event) {
    this.recording.ingest(node.id, event.node.start, [...event.earlier ?? [], ...event.trace]);
    if (!event.node.reachable) {
      return;
    }
    node.undecided = event.undecided ?? (node.now?.tip_hash === event.node.tip_hash ? node.undecided : []);
    const isNewRun = node.now && node.now.start?.time !== event.node.start?.time;
    Object.assign(node, { now: event.node, directory: null, nextRead: 0 });
    if (isNewRun) {
      // All nodes may have lost the newest blocks, in a restore or after faked syncs.
      this.dropBlocksAfter(Math.max(...this.all.map(({ now }) => now?.tip ?? 0), node.now.tip));
    }
    node.heard = Date.now();
    node.up = true;
    this.seat(node.now);
    const last = node.log.at(-1)?.number ?? 0;
    node.log.push(...event.log.filter((line) => line.number > last));
    // The first line stays, because times are shown relative to it.
    node.dropped += node.log.splice(1, Math.max(node.log.length - KEPT_LINES, 0)).length;
    event.blocks.forEach((block) => this.add(block));
    this.change();
  }

  dropBlocksAfter(last) { [...this.blocks.keys()].filter((slot) => slot > last).forEach((slot) => this.blocks.delete(slot)); }

  add(block) {
    const old = this.blocks.get(block.slot);
    // A restore has replaced the chain from this slot on.
    if (old && old.hash !== block.hash) {
      this.dropBlocksAfter(block.slot);
    }
    // Only a node that has applied the block reports `unchanged`.
    this.blocks.set(block.slot, old?.hash === block.hash ? { ...old, ...block } : block);
    if (this.blocks.size > 2 * KEPT_BLOCKS) {
      const oldest = [...this.blocks.keys()].sort((a, b) => a - b).slice(0, KEPT_BLOCKS);
      oldest.forEach((slot) => this.blocks.delete(slot));
    }
  }

  look() {
    for (const node of this.nodes.values()) {
      // The others hear a node a little longer, and sooner, than this page does.
      const isHeard = !node.up && this.up.some(({ now }) => now.role !== 'paused' && now.links[node.id] === 'up');
      node.unseenSince = isHeard ? node.unseenSince ?? (this.known ? Date.now() : 0) : null;
      const hidden = isHeard && (!node.url || node.slow || Date.now() - node.unseenSince > HIDDEN_MS);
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
        this.look();
        this.known ||= !this.all.some(isAwaited);
        this.changed = false;
        this.state = assess(this.all, this.state);
        this.dispatchEvent(new Event('change'));
      }, 40);
    }
  }

  /** The members, and the other nodes while they run or are still needed. */
  get all() { return [...this.nodes.values()].filter((node) => node.role || node.up || node.leaves).sort((a, b) => a.id - b.id); }
  get ids() { return this.all.map(({ id }) => id); }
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

  // The headline, the ring and the grid of disks call these five, here or on a scene (scene.js).
  headline() { return headline(this.state); }
  grid(width) { return buildGrid(this.all, this.blocks, width); }
  caption(grid, selected) { return gridCaption(grid, selected); }
  /** 'up', 'cut' or 'silent'. */
  link(a, b) { return this.state.links.get(linkName(a, b)) ?? 'silent'; }
  badge(id) {
    return this.known ? nodeBadge(this.state.nodes.find((node) => node.id === id) ?? {}, this.state) : { word: 'connecting', kind: 'away' };
  }

  /** Asks a node, as `call` in request.js does. */
  async ask(path, options = {}, node = this.voice) {
    if (!node) {
      throw new Error('No node answers.');
    }
    return call(`Node ${node.id}`, `${node.url}${path}`, options);
  }

  async askDev(path) { return call('cairn dev', `${this.dev}${path}`, { method: 'POST' }); }
}

const isAwaited = (node) => node.url && !node.up && !node.failed;
const isOpen = (stream) => stream && !stream.signal.aborted;
const isTimeout = (error) => error.name === 'TimeoutError' || error.name === 'AbortError';

/** Where to ask each node. The page of `cairn dev` uses its relay, unless the node has TLS. A page that has come
 * through a proxy asks through proxies, its own first. */
export function urlsOf(nodes, origin, isDev) {
  if (isDev) {
    return nodes.map(({ id, url }) => [id, url?.startsWith('http:') ? `relay:${id}` : url]);
  }
  const proxies = (node) => node.proxy_urls ?? [];
  const near = (node) => proxies(node).find((url) => new URL(url).origin === origin);
  const outside = nodes.some(near);
  return nodes.map((node) => [node.id, (outside && node.url && (near(node) ?? proxies(node)[0])) || node.url]);
}
