// One node: what it says of itself, how it came back, and what can be done to it.

import { $, capitalize, formatBytes, formatCount, formatTime, h, plural, setChildren } from './dom.js';

const LINES = 14;

const showNewestLine = () => $('past').querySelector('.line')?.scrollTo(0, 1e6);

export class NodePanel {
  drawn = {};

  constructor(cluster, members) {
    this.cluster = cluster;
    this.members = members;
    this.said = $('done');
    $('node').addEventListener('toggle', showNewestLine, true);
  }

  update(id) {
    const node = this.cluster.nodes.get(id);
    $('node').hidden = !node;
    if (!node) {
      return;
    }
    const state = this.cluster.badge(id);
    // The confirmation of a planned crash is outdated once the node is down.
    if (id !== this.shown || (!node.up && this.confirmsCrash)) {
      this.shown = id;
      this.said.textContent = '';
    }
    const { up, now, heard, log } = node;
    $('node-title').textContent = `Node ${id}`;
    this.draw('facts', [id, up, now, up || heard, this.standing(node)], () => this.facts(node));
    $('faults-title').textContent = this.cluster.allowFaults ? `Try it on node ${id}` : 'Faults';
    $('forbidden').hidden = this.cluster.allowFaults;
    $('more').hidden = !this.cluster.allowFaults && !this.cluster.dev;
    for (const [name, rows] of Object.entries(this.cluster.allowFaults ? this.faults(node, state) : {})) {
      rows.filter(Boolean).forEach((row, i) => this.drawButton($(name).children[i] ?? $(name).appendChild(h('li', {}, h('button', { class: 'quiet' }), h('code'))), row));
    }
    if (this.draw('past', [id, log.at(-1)?.number, log[0]?.time], () => this.past(node))) {
      showNewestLine();
    }
  }

  /** Updates a row in place, so that its button keeps the focus and a press that has begun. */
  drawButton({ children: [button, code] }, [label, command, run]) {
    Object.assign(button, { onclick: run || null, disabled: !run || !this.cluster.known });
    if (button.dataset.does !== label || code.textContent !== command) {
      [button.dataset.does, button.textContent, code.textContent] = [label, label, command];
    }
  }

  /** Draws a part again only if it has changed, so that it keeps its selection and its scroll position. */
  draw(name, facts, make) {
    const key = JSON.stringify(facts);
    if (this.drawn[name] === key) {
      return false;
    }
    this.drawn[name] = key;
    setChildren($(name), make());
    return true;
  }

  isFull(now) { return Boolean(now?.full || now?.faults.full_disk); }

  /** A sentence on a node that does not simply vote; else nothing. */
  standing({ role, removed, leaves }) {
    const waits = (this.cluster.leader?.now ?? this.cluster.table)?.waits;
    const why = waits ? ` The cluster waits for ${waits}.` : '';
    return leaves ? `It is removed, and must keep running until that change is done.${why}`
      : removed ? `It was removed at block ${formatCount(removed)}, counts in no majority, and may be switched off.`
        : !role ? 'It is not a member.'
          : { joining: `It gets its vote when it has caught up.${why}`, learner: 'It gets all blocks and serves clients, and counts in no majority.' }[role];
  }

  facts(node) {
    const { up, now, heard } = node;
    const standing = this.standing(node) ? h('p', {}, this.standing(node)) : null;
    if (!now) {
      return h('div', {}, h('p', {}, 'It has not answered since this page was opened.'), standing);
    }
    const row = (name, value, why) => [h('dt', { title: why }, name), h('dd', {}, value)];
    return h('div', {},
      h('p', {}, up ? `${capitalize(now.words)}.` : `It was last heard at ${formatTime(heard)}.`),
      standing,
      h('dl', {},
        node.role && row('role', node.role, 'Only voters count in a majority: cairn member list'),
        row('newest block', formatCount(now.tip), 'The newest block of its log, decided or not'),
        row('decided', formatCount(now.decided), 'The newest block that it knows as decided by a majority'),
        row('applied', formatCount(now.applied), 'The newest block that it has applied to its keys and values'),
        row('ballot', now.ballot ?? 'none', 'Round and node of the election that its leader has won'),
        row('version', versionOf(now), 'The cluster version: which rules apply, and which programs can run the cluster'),
        row('hash', h('code', {}, now.tip_hash.slice(0, 12)), 'Equal hashes mean equal chains'),
        now.retain && row('keeps', policyOf(now), 'Which blocks the cluster keeps: cairn retain'),
        now.base > 0 && row('base', `${formatCount(now.base)} (${formatBytes(now.base_bytes ?? 0)})`, 'The checkpoint that replaces all blocks below it, which are pruned'),
        now.pending_checkpoint && row('next base', formatCount(now.pending_checkpoint.slot), 'The checkpoint that becomes the base when a majority has it and the policy allows it'),
        now.disk && row('on disk', formatBytes(now.disk.total), partsOf(now.disk)),
        now.disk && row('live data', formatBytes(now.live_bytes), 'The size of its current keys and values')),
      now.prune_waits && h('p', { class: 'quiet' }, `Pruning waits for ${now.prune_waits}.`),
      [...now.notes, ...now.differences ?? []].map((note) => h('p', { class: 'quiet' }, `${note}.`)));
  }

  /**
   * Returns two lists of buttons, each as its label, its command and its action. The rows are the same in every state, so
   * that none moves: a button that does not apply has no action.
   */
  faults(node, state) {
    const { id, up, now } = node;
    const fault = (name, isCrash = false) => up && (() => this.do(node, () =>
      this.cluster.ask(`/fault?do=${name}`, { method: 'POST' }, node), isCrash, name === 'failProcess' || name === 'wipe'));
    const isDev = Boolean(this.cluster.dev);
    const dev = (name, nodes = id) => isDev && (() => this.do(node, () => this.cluster.askDev(`/${name}?node=${nodes}`)));
    const paused = state.word === 'paused';
    const has = (...names) => up && names.some((name) => now.faults[name]);
    // A delayed Accept dies with the leader, so only the leader's own disk gets the block.
    const loses = has('crash_after') && has('delay');
    const both = (first, second, isCrash) => async () => await fault(first)() && fault(second, isCrash)();
    const crash = (when) => (has(`crash_${when}`) && !loses ? ['Cancel the crash', `cairn fault crash ${id} off`, fault('crashOff')]
      : [`Crash ${when} sync`, `cairn fault crash ${id} ${when}`, fault(`crash${capitalize(when)}`, true)]);
    const common = [
      up ? ['Kill it', `cairn fault failProcess ${id}`, fault('failProcess')] : ['Start it', `cairn ${isDev ? 'dev start' : 'server'} ${id}`, dev('start')],
      crash('before'),
      crash('after'),
      loses ? ['Cancel the crash', `cairn fault crash ${id} off\ncairn fault delay ${id} 0`, both('crashOff', 'delay&ms=0')]
        : ['Lose next write', `cairn fault delay ${id} 100\ncairn fault crash ${id} after`,
          state.word === 'leader' && this.cluster.voters.length > 2 && both('delay&ms=100', 'crashAfter', true)],
      has('hold_accepted', 'hold_promise', 'hold_decided') ? ['Release its votes', `cairn fault release ${id}`, fault('release')]
        : ['Hold its votes', `cairn fault hold ${id} accepted`, fault('holdAccepted')],
    ];
    const rare = [
      paused ? ['Resume it', `cairn fault resume ${id}`, fault('resume')] : ['Pause it', `cairn fault pause ${id}`, fault('pause')],
      up && this.isFull(now) ? ['Free its disk', `cairn fault fullDisk ${id} off`, !paused && fault('freeDisk')]
        : ['Fill its disk', `cairn fault fullDisk ${id} on`, !paused && fault('fullDisk')],
      has('fake_sync') ? ['Really sync', `cairn fault fakeSync ${id} off`, fault('realSync')]
        : ['Fake its syncs', `cairn fault fakeSync ${id} on`, fault('fakeSync')],
      isDev && ['Cut its power', `cairn dev power-off ${id}`, dev('power-off')],
      isDev && ['Cut all power', 'cairn dev power-off all', dev('power-off', 'all')],
      isDev && ['Start all', 'cairn dev start', this.cluster.members.some((each) => !each.up) && dev('start', 'all')],
      ['Wipe its disk', `cairn fault wipe ${id}`, !paused && fault('wipe')],
      isDev && ['Damage a file', `cairn dev damage ${id}`, dev('damage')],
      ['Remove it', `cairn ${isDev ? 'dev' : 'member'} remove ${id}`, isDev && node.role && (() => this.members.change(`/remove?node=${id}`))],
    ];
    return { common, rare };
  }

  /** Returns true if the action has succeeded. */
  async do(node, run, isCrash = false, endsNode = false) {
    try {
      const done = await run();
      this.said.textContent = done.message || '';
      this.confirmsCrash = isCrash;
      return true;
    } catch (error) {
      // A node that is told to die does not answer.
      this.said.textContent = endsNode && error.isUnknown ? '' : error.message;
      this.confirmsCrash = false;
      return false;
    }
  }

  /** The lines of its log since its start: what it found, verified, fetched and repaired. */
  past({ log, dropped }) {
    const last = log.slice(-LINES);
    const began = log[0]?.time ?? 0;
    return h('div', {}, h('h3', {}, 'Its log'),
      log.length === 0 ? h('p', { class: 'quiet' }, 'This page has received no line of its log.')
        : h('ol', { class: 'line' }, log.length > LINES && h('li', { class: 'quiet' }, plural(dropped + log.length - LINES, 'earlier line')),
          last.map((line) => h('li', { class: line.level },
            h('time', { title: formatTime(line.time / 1000) }, since(line.time - began)), h('span', {}, line.text)))));
  }
}

function versionOf({ cluster_version: version, all_speak: all }) {
  return all > version ? `${version}; all nodes can run ${all}: cairn upgrade` : String(version);
}

function policyOf({ retain, retain_seconds: seconds, drop_hashes: dropsHashes }) {
  const [unit, size] = [['day', 86400], ['hour', 3600], ['minute', 60], ['second', 1]].find(([, each]) => seconds % each === 0);
  const words = { all: 'all blocks', compacted: 'what no client has compacted' }[retain]
    ?? `the blocks of ${plural(seconds / size, unit)} or more`;
  return dropsHashes ? `${words}; no hashes of pruned blocks` : words;
}

const partsOf = ({ total, ...parts }) => Object.entries(parts).map(([name, size]) => `${name} ${formatBytes(size)}`).join(', ');

/** "+0.03 s", "+2 min". */
function since(micros) {
  const seconds = micros / 1e6;
  return seconds < 10 ? `+${seconds.toFixed(2)} s` : seconds < 120 ? `+${Math.round(seconds)} s`
    : seconds < 7200 ? `+${Math.round(seconds / 60)} min` : `+${Math.round(seconds / 3600)} h`;
}
