// Draws the steps of steps.js, a lane for each node, and lets the viewer pause and walk through them.

import { $, clock, duration, h, nameOf, put, svg } from './dom.js';
import { FLIGHT, LANDMARKS, stepsOf } from './steps.js';

const REDRAW_MS = 400;
const [TOP, LANE, MARK] = [14, 35, 19];  // Heights in pixels; page.css has the first two as well.

export class Timeline {
  constructor(cluster) {
    Object.assign(this, { cluster, steps: [], at: -1, paused: false });
    $('pause').onclick = () => {
      this.paused = !this.paused;
      this.show(this.steps.length - 1);
    };
    $('back').onclick = () => this.go(this.at - 1);
    $('next').onclick = () => this.go(this.at + 1);
    $('timeline').onkeydown = (event) => {
      const to = { ArrowLeft: this.at - 1, ArrowRight: this.at + 1, Home: 0, End: Infinity }[event.key];
      if (to !== undefined && !event.altKey) {
        event.preventDefault();
        this.go(to);
      }
    };
    put($('landmarks'), Object.keys(LANDMARKS).map((name) =>
      h('button', { class: 'quiet', 'data-does': name, hidden: true, onclick: () => this.jump(name) }, name)));
    new ResizeObserver(() => this.show(this.at)).observe($('lanes'));
    setInterval(() => document.hidden || this.update(), REDRAW_MS);
  }

  /** The recording goes on during a pause, so the viewer can jump to what has happened since. */
  update() {
    const { recording, blocks } = this.cluster;
    if (recording.added !== this.added) {
      this.added = recording.added;
      this.newest = stepsOf(recording.ordered(), (slot) => blocks.has(slot) && nameOf(blocks.get(slot)));
      [...$('landmarks').children].forEach((button) => { button.hidden = !this.newest.steps.some(LANDMARKS[button.dataset.does]); });
    }
    if (!this.paused && this.steps !== this.newest.steps) {
      this.draw(this.newest);
      this.show(this.steps.length - 1);
    }
  }

  jump(name) {
    this.draw(this.newest);
    this.go(this.steps.findLastIndex(LANDMARKS[name]));
    // What explains a surviving write comes before it.
    const { end, survived } = this.steps[this.at];
    $('lanes').scrollLeft = end - $('lanes').clientWidth * (survived ? 0.98 : 0.5);
  }

  go(index) {
    this.paused = true;
    this.show(Math.min(Math.max(index, 0), this.steps.length - 1));
  }

  draw({ steps, pauses, width }) {
    const ids = [...new Set([...this.cluster.all.map(({ id }) => id), ...steps.flatMap(({ node, messages }) => [node, ...messages.map(({ to }) => to)])])].sort();
    const y = (id) => TOP + LANE * (ids.indexOf(id) + 0.5);
    const height = TOP + LANE * ids.length;
    this.steps = steps;
    this.arrows = steps.map((step) => svg('g', { class: step.style }, step.messages.map((message) => arrow(message, y))));
    this.marks = steps.map(({ node, x, end, style, label, to }, i) => svg('g', { class: `step ${style}`, 'data-node': node, onclick: () => this.go(i) },
      svg('rect', { x, y: y(node) - MARK / 2, width: end - x, height: MARK, rx: to ? MARK / 2 : 2 }),
      svg('text', { x: (x + end) / 2, y: y(node) + 4 }, label)));
    const outages = steps.filter(LANDMARKS.Crash).map(({ node, end }) => svg('line', {
      class: 'outage', x1: end, x2: steps.find((step) => step.node === node && step.x > end)?.x ?? '100%', y1: y(node), y2: y(node) }));
    put($('names'), ids.map((id) => h('li', {}, `node ${id}`)));
    put($('lanes'), svg('svg', { width, height, 'aria-hidden': 'true' },
      ids.map((id) => svg('line', { class: 'lane', x2: '100%', y1: y(id), y2: y(id) })), outages,
      pauses.map(({ x, seconds }) => svg('g', { class: 'pause' }, svg('line', { x1: x, x2: x, y1: TOP, y2: height }),
        svg('text', { x, y: TOP - 4 }, seconds < 100 ? duration(seconds) : `${Math.round(seconds / 60)} min`))),
      this.arrows, this.marks));
  }

  show(index) {
    this.at = index;
    $('pause').textContent = this.paused ? 'Go live' : 'Pause';
    const step = this.steps[index];
    if (!step) {
      return;
    }
    [this.marks, this.arrows].forEach((groups) => groups.forEach((group, i) => {
      group.classList.toggle('current', this.paused && i === index);
      group.classList.toggle('later', i > index);
    }));
    $('sentence').setAttribute('aria-live', this.paused ? 'polite' : 'off');
    $('sentence').textContent = step.sentence;
    $('position').textContent = this.paused ? `step ${index + 1} of ${this.steps.length}, ${clock(step.time / 1000)}` : 'live';
    const view = $('lanes');
    if (!this.paused || step.x < view.scrollLeft + FLIGHT || step.end + 2 * FLIGHT > view.scrollLeft + view.clientWidth) {
      view.scrollLeft = this.paused ? step.end - view.clientWidth / 2 : view.scrollWidth;
    }
  }
}

/** A message without a recorded arrival is dashed, and has no head. */
function arrow({ node, to, end, arrival }, y) {
  const [x2, y2] = [arrival?.x ?? end + FLIGHT, y(to)];
  const angle = (Math.atan2(y2 - y(node), x2 - end) * 180) / Math.PI;
  return [svg('line', { class: arrival ? 'arrow' : 'arrow lost', x1: end, y1: y(node), x2, y2 }),
    arrival && svg('path', { d: 'M0 0L-8 -3.2V3.2Z', transform: `translate(${x2} ${y2}) rotate(${angle})` })];
}
