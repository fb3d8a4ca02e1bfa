// The nodes as a ring, the links between them, and the messages that travel.

import { $, count, h, svg } from './dom.js';

const TRAVEL_MS = 550;
const STILL = matchMedia('(prefers-reduced-motion: reduce)');
// The mark of a message, and how many others come before it. A write takes a millisecond, so its messages
// are shown one after the other: request, block, vote, answer.
const MARKS = {
  ForwardWrite: ['request', 0], ForwardRead: ['request', 0], Fetch: ['request', 0], ForwardAnswer: ['request', 3],
  Accept: ['block', 1], AcceptSync: ['block', 2], Blocks: ['block', 1],
  Accepted: ['vote', 2], Promise: ['vote', 1], ProbeAck: ['vote', 1],
  Prepare: ['election', 0], Refuse: ['election', 1], TakeOver: ['election', 0],
};

export class Ring {
  places = new Map();
  parts = new Map();
  links = [];
  travelling = new Set();

  constructor(cluster, { select, act }) {
    this.cluster = cluster;
    this.select = select;
    this.act = act;
    this.stage = svg('svg', { role: 'group' });
    $('stage').append(this.stage);
    cluster.addEventListener('trace', (event) => this.show(event.detail.node, event.detail.events));
    new ResizeObserver(() => this.build()).observe($('stage'));
  }

  build() {
    const width = Math.max(300, Math.round($('stage').clientWidth));
    const { all } = this.cluster;
    const shape = `${width} ${all.map((node) => node.id)}`;
    if (all.length === 0 || shape === this.shape) {
      return;
    }
    this.shape = shape;
    this.places.clear();
    const radius = width < 400 || all.length > 7 ? 27 : 32;
    const reach = Math.min(width / 2 - radius - 26, all.length % 2 ? 165 : 150);
    const deep = all.length < 3 ? reach : reach * (1 - Math.cos((Math.PI * 2 * Math.floor(all.length / 2)) / all.length)) / 2;
    const middle = { x: width / 2, y: radius + 10 + reach };
    const height = middle.y + (deep * 2 - reach) + radius + 44;
    this.stage.setAttribute('viewBox', `0 0 ${width} ${height}`);
    this.stage.style.height = `${height}px`;
    all.forEach((node, i) => {
      const angle = (2 * Math.PI * i) / all.length - Math.PI / 2;
      this.places.set(node.id, { x: middle.x + reach * Math.cos(angle), y: middle.y + reach * Math.sin(angle) });
    });
    this.links = all.flatMap((a) => all.filter((b) => b.id > a.id).map((b) => this.link(a, b)));
    this.dots = svg('g', { 'aria-hidden': 'true' });
    this.parts = new Map(all.map((node) => [node.id, this.node(node, radius)]));
    this.stage.replaceChildren(...this.links.map((link) => link.group), this.dots,
      ...[...this.parts.values()].map((part) => part.group));
    this.update();
  }

  link(a, b) {
    const [from, to] = [this.places.get(a.id), this.places.get(b.id)];
    const line = { x1: from.x, y1: from.y, x2: to.x, y2: to.y };
    const middle = `translate(${(from.x + to.x) / 2} ${(from.y + to.y) / 2})`;
    const group = svg('g', {},
      svg('line', { ...line, class: 'wire' }), svg('line', { ...line, class: 'touch' }),
      svg('path', { class: 'cross', d: 'M-6 -6L6 6M6 -6L-6 6', transform: middle }));
    const press = () => this.act.link(a, b, this.cluster.link(a, b) === 'cut');
    if (this.cluster.allowFaults) {
      group.setAttribute('role', 'button');
      group.setAttribute('tabindex', '0');
      group.addEventListener('click', press);
      group.addEventListener('keydown', (event) => {
        if (event.key === 'Enter' || event.key === ' ') {
          event.preventDefault();
          press();
        }
      });
      for (const event of ['pointerenter', 'focus']) {
        group.addEventListener(event, () => this.hint(a, b));
      }
      for (const event of ['pointerleave', 'blur']) {
        group.addEventListener(event, () => this.hint());
      }
    }
    return { a, b, group };
  }

  hint(a, b) {
    this.hinted = [a, b];
    const cut = a && this.cluster.link(a, b) === 'cut';
    $('hint').replaceChildren(...(!this.cluster.allowFaults ? []
      : a ? [`${cut ? 'Mend' : 'Cut'} this link: `, h('code', {}, `cairn fault ${cut ? 'fixLink' : 'failLink'} ${a.id} ${b.id}`)]
        : ['Press a link to cut it, or a node to select it.']));
  }

  node(node, radius) {
    const { x, y } = this.places.get(node.id);
    const turn = 2 * Math.PI * (radius + 5);
    const part = {
      turn,
      arc: svg('circle', { r: radius + 5, class: 'arc', 'stroke-dasharray': `0 ${turn}`, transform: 'rotate(-90)' }),
      word: svg('text', { y: radius + 20, class: 'word' }),
      slot: svg('text', { y: radius + 35, class: 'slot' }),
    };
    part.group = svg('g', { transform: `translate(${x} ${y})`, role: 'button', tabindex: '0' },
      svg('circle', { r: radius + 5, class: 'halo' }), part.arc,
      svg('circle', { r: radius, class: 'body' }),
      svg('text', { class: 'number', dy: '0.35em' }, String(node.id)), part.word, part.slot);
    part.group.addEventListener('click', () => this.select(node.id));
    part.group.addEventListener('keydown', (event) => {
      if (event.key === 'Enter' || event.key === ' ') {
        event.preventDefault();
        this.select(node.id);
      }
    });
    return part;
  }

  update(selected = this.selected) {
    this.selected = selected;
    for (const { a, b, group } of this.links) {
      const state = this.cluster.link(a, b);
      group.setAttribute('class', `link ${state}`);
      group.setAttribute('aria-label', `Link between nodes ${a.id} and ${b.id}: ${state}. Press to ${state === 'cut' ? 'mend' : 'cut'} it`);
    }
    if (this.hinted?.[0]) {
      this.hint(...this.hinted);
    }
    for (const [id, part] of this.parts) {
      const node = this.cluster.nodes.get(id);
      const state = this.cluster.badge(id);
      part.group.setAttribute('class', `node ${state.kind}${id === selected ? ' selected' : ''}`);
      part.group.setAttribute('aria-label', `Node ${id}: ${state.word}`);
      part.group.setAttribute('aria-pressed', id === selected);
      part.arc.setAttribute('stroke-dasharray', `${(state.part ?? 0) * part.turn} ${part.turn}`);
      part.word.textContent = state.part === undefined ? state.word : `${state.word} ${Math.floor(state.part * 100)}%`;
      part.slot.textContent = node.now ? `block ${count(node.now.applied)}` : '';
    }
  }

  /** Messages are seen as often as eyes can follow: one of a kind on a way at a time. */
  show(node, events) {
    if (STILL.matches || document.hidden || !this.dots) {
      return;
    }
    events.forEach((event) => {
      const [mark, turn] = MARKS[event.verb] ?? [];
      const way = `${node.id} ${event.to} ${mark} ${turn}`;
      if (!mark || !this.places.has(node.id) || !this.places.has(event.to) || this.travelling.has(way)) {
        return;
      }
      this.travelling.add(way);
      const isLost = event.cut || !this.cluster.state.nodes.some(({ id, active }) => id === event.to && active);
      this.travel(this.places.get(node.id), this.places.get(event.to), mark, isLost, turn * TRAVEL_MS)
        .finally(() => this.travelling.delete(way));
    });
  }

  travel(from, to, mark, cut, delay) {
    const shapes = { block: 'M-5 -5H5V5H-5Z', vote: 'M-4.5 0a4.5 4.5 0 1 0 9 0a4.5 4.5 0 1 0 -9 0', election: 'M0 -6.5L6 4.5H-6Z', request: 'M0 -5.5L5.5 0L0 5.5L-5.5 0Z' };
    const dot = svg('path', { class: `dot ${mark}`, d: shapes[mark] });
    this.dots.append(dot);
    const end = cut ? { x: (from.x + to.x) / 2, y: (from.y + to.y) / 2 } : to;
    const at = ({ x, y }) => `translate(${x}px, ${y}px)`;
    const travel = dot.animate([{ transform: at(from) }, { transform: at(end), opacity: cut ? 0 : 1 }],
      { duration: cut ? TRAVEL_MS / 2 : TRAVEL_MS, delay, easing: 'ease-in-out', fill: 'both' });
    return travel.finished.catch(() => {}).then(() => dot.remove());
  }
}

