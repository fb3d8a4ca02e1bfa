// The nodes as a ring, and the links between them.

import { $, h, svg } from './dom.js';

export class Ring {
  places = new Map();
  parts = new Map();
  links = [];

  constructor(cluster, { select, act }) {
    this.cluster = cluster;
    this.select = select;
    this.act = act;
    this.stage = svg('svg', { role: 'group' });
    $('stage').append(this.stage);
    new ResizeObserver(() => this.build()).observe($('stage'));
  }

  build() {
    const width = Math.max(260, Math.round($('stage').clientWidth));
    const { all } = this.cluster;
    const shape = `${width} ${all.map((node) => node.id)}`;
    if (all.length === 0 || shape === this.shape) {
      return;
    }
    this.shape = shape;
    this.places.clear();
    const radius = width >= 400 ? 28 : all.length > 6 ? 17 : 26;
    const reach = Math.min(width / 2 - radius - 12, all.length % 2 ? 165 : 150);
    const deep = all.length < 3 ? reach : reach * (1 - Math.cos((Math.PI * 2 * Math.floor(all.length / 2)) / all.length)) / 2;
    const middle = { x: width / 2, y: radius + 10 + reach };
    const height = middle.y + (deep * 2 - reach) + radius + 28;
    this.stage.setAttribute('viewBox', `0 0 ${width} ${height}`);
    this.stage.style.height = `${height}px`;
    all.forEach((node, i) => {
      const angle = (2 * Math.PI * i) / all.length - Math.PI / 2;
      this.places.set(node.id, { x: middle.x + reach * Math.cos(angle), y: middle.y + reach * Math.sin(angle) });
    });
    this.links = all.flatMap((a) => all.filter((b) => b.id > a.id).map((b) => this.link(a, b)));
    this.parts = new Map(all.map((node) => [node.id, this.node(node, radius)]));
    this.stage.replaceChildren(...this.links.map((link) => link.group), ...[...this.parts.values()].map((part) => part.group));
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
      : a ? [`${cut ? 'Restore' : 'Cut'} this link: `, h('code', {}, `cairn fault ${cut ? 'fixLink' : 'failLink'} ${a.id} ${b.id}`)]
        : ['Press a link to cut it, or a node to select it.']));
  }

  node(node, radius) {
    const { x, y } = this.places.get(node.id);
    const turn = 2 * Math.PI * (radius + 5);
    const part = {
      turn,
      arc: svg('circle', { r: radius + 5, class: 'arc', 'stroke-dasharray': `0 ${turn}`, transform: 'rotate(-90)' }),
      word: svg('text', { y: radius + 20, class: 'word' }),
    };
    part.group = svg('g', { transform: `translate(${x} ${y})`, role: 'button', tabindex: '0' },
      svg('circle', { r: radius + 5, class: 'halo' }), part.arc,
      svg('circle', { r: radius, class: 'body' }),
      svg('text', { class: 'number', dy: '0.35em' }, String(node.id)), part.word);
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
      group.setAttribute('aria-label', `Link between nodes ${a.id} and ${b.id}: ${state}. Press to ${state === 'cut' ? 'restore' : 'cut'} it`);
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
    }
  }
}
