// The nodes as a ring, and the links between them.

import { $, h, svg } from './dom.js';

const RING_WIDTH = 280;  // The drawing is scaled to its box.

export class Ring {
  places = new Map();
  parts = new Map();
  links = [];

  /** `select(id)` and `toggle(a, b)` make the nodes and the links buttons. */
  constructor({ select, toggle }) {
    this.select = select;
    this.toggle = toggle;
    this.stage = svg('svg', { role: 'group' });
    $('stage').append(this.stage);
  }

  build(all) {
    const shape = all.join();
    if (all.length === 0 || shape === this.shape) {
      return;
    }
    this.shape = shape;
    this.places.clear();
    const radius = all.length > 6 ? 17 : 26;
    const reach = RING_WIDTH / 2 - radius - 18;
    const deep = all.length < 3 ? reach : reach * (1 - Math.cos((Math.PI * 2 * Math.floor(all.length / 2)) / all.length)) / 2;
    const middle = { x: RING_WIDTH / 2, y: radius + 10 + reach };
    const height = middle.y + (deep * 2 - reach) + radius + 28;
    this.stage.setAttribute('viewBox', `0 0 ${RING_WIDTH} ${height}`);
    all.forEach((id, i) => {
      const angle = (2 * Math.PI * i) / all.length - Math.PI / 2;
      this.places.set(id, { x: middle.x + reach * Math.cos(angle), y: middle.y + reach * Math.sin(angle) });
    });
    this.links = all.flatMap((a) => all.filter((b) => b > a).map((b) => this.link(a, b)));
    this.parts = new Map(all.map((id) => [id, this.node(id, radius)]));
    this.stage.replaceChildren(...this.links.map((link) => link.group), ...[...this.parts.values()].map((part) => part.group));
  }

  link(a, b) {
    const [from, to] = [this.places.get(a), this.places.get(b)];
    const line = { x1: from.x, y1: from.y, x2: to.x, y2: to.y };
    const middle = `translate(${(from.x + to.x) / 2} ${(from.y + to.y) / 2})`;
    const group = svg('g', {},
      svg('line', { ...line, class: 'wire' }), svg('line', { ...line, class: 'touch' }),
      svg('path', { class: 'cross', d: 'M-6 -6L6 6M6 -6L-6 6', transform: middle }));
    const press = () => this.isPast || this.toggle(a, b);
    if (this.toggle) {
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
    const cut = a && this.view.link(a, b) === 'cut';
    const [text, command = ''] = this.isPast ? ['Press Go live to write, or to inject a fault.']
      : a ? [`${cut ? 'Restore' : 'Cut'} this link: `, `cairn fault ${cut ? 'fixLink' : 'failLink'} ${a} ${b}`] : ['Press a link to cut it, or a node to select it.'];
    // An unchanged hint is not drawn again, so that an error in its place stays.
    if (this.toggle && text + command !== this.lastHint) {
      this.lastHint = text + command;
      $('hint').replaceChildren(text, h('code', {}, command));
    }
  }

  node(id, radius) {
    const { x, y } = this.places.get(id);
    const turn = 2 * Math.PI * (radius + 5);
    const part = {
      turn,
      arc: svg('circle', { r: radius + 5, class: 'arc', 'stroke-dasharray': `0 ${turn}`, transform: 'rotate(-90)' }),
      word: svg('text', { y: radius + 20, class: 'word' }),
    };
    part.group = svg('g', { transform: `translate(${x} ${y})`, role: this.select ? 'button' : 'img', tabindex: this.select && '0' },
      svg('circle', { r: radius + 5, class: 'halo' }), part.arc,
      svg('circle', { r: radius, class: 'body' }),
      svg('text', { class: 'number', dy: '0.35em' }, String(id)), part.word);
    part.group.addEventListener('click', () => this.select?.(id));
    part.group.addEventListener('keydown', (event) => {
      if (event.key === 'Enter' || event.key === ' ') {
        event.preventDefault();
        this.select?.(id);
      }
    });
    return part;
  }

  /** `view` is the cluster or a scene. The links of a past step are no buttons. */
  update(view, selected, isPast) {
    Object.assign(this, { view, isPast });
    const isButton = this.toggle && !isPast;
    this.build(view.ids);
    for (const { a, b, group } of this.links) {
      const state = view.link(a, b);
      group.setAttribute('class', `link ${state}`);
      group.setAttribute('role', isButton ? 'button' : 'img');
      group.setAttribute('tabindex', isButton ? '0' : '-1');
      group.setAttribute('aria-label', `Link between nodes ${a} and ${b}: ${state}${isButton ? `. Press to ${state === 'cut' ? 'restore' : 'cut'} it` : ''}`);
    }
    this.hint(...this.hinted ?? []);
    for (const [id, part] of this.parts) {
      const state = view.badge(id);
      part.group.setAttribute('class', `node ${state.kind}${id === selected ? ' selected' : ''}`);
      part.group.setAttribute('aria-label', `Node ${id}: ${state.word}`);
      if (this.select) {
        part.group.setAttribute('aria-pressed', id === selected);
      }
      part.arc.setAttribute('stroke-dasharray', `${(state.progress ?? 0) * part.turn} ${part.turn}`);
      part.word.textContent = state.progress === undefined ? state.word : `${state.word} ${Math.floor(state.progress * 100)}%`;
    }
  }
}
