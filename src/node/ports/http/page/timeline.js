// Draws the steps of steps.js in lanes for the client and each node, and lets the user navigate.

import { CLIENT } from './clients.js';
import { $, formatDuration, formatTime, h, rem, setChildren, svg } from './dom.js';
import { stateAt } from './replay.js';
import { Scene } from './scene.js';
import { ARROW_WIDTH, buildSteps, findLandmarks, LANDMARKS, nextToPlay } from './steps.js';

const PLAY_INTERVAL_MS = 2000;
// Drawing units per rem, so that the drawing scales with the text. page.css repeats TOP and LANE.
const UNITS_PER_REM = 14;
const [TOP, LANE, MARK] = [14, 26.25, 18];

export class Timeline {
  /** `source` has `recording` and `ids`. `onStep` gets each scene and its time, or null if live. */
  constructor(source, onStep) {
    Object.assign(this, { source, onStep, steps: [], at: -1, paused: false, playTimer: null, nextRefresh: 0 });
    $('back').onclick = () => this.go(this.at - 1);
    $('next').onclick = () => this.go(this.at + 1);
    $('play').onclick = () => (this.playTimer ? this.go(this.at) : this.play());
    document.addEventListener('keydown', (event) => {
      const ends = event.target.closest('#timeline') && { Home: 0, End: Infinity };
      const to = { ArrowLeft: this.at - 1, ArrowRight: this.at + 1, ...ends }[event.key];
      if (to !== undefined && !event.altKey && !event.metaKey && !event.target.closest('input:not([type=checkbox]), select, textarea, dialog, #blocks')) {
        event.preventDefault();
        this.go(to);
      }
    });
    setChildren($('landmarks'), Object.keys(LANDMARKS).map((name) =>
      h('button', { class: 'quiet', 'data-does': name, disabled: true, onclick: () => this.jump(name) }, name, h('sup'))));
    new ResizeObserver(() => this.scroll()).observe($('lanes'));
  }

  /** Loads newly recorded events. A paused timeline is not redrawn, but can jump to them. */
  load() {
    const { recording, ids } = this.source;
    const version = [recording.added, ids].join();
    if (version !== this.version) {
      this.version = version;
      this.newest = buildSteps(recording.ordered());
      for (const button of $('landmarks').children) {
        const { length } = findLandmarks(this.newest.steps, button.dataset.does);
        button.disabled = length === 0;
        button.lastChild.textContent = length > 1 ? length : '';
      }
    }
    if (!this.paused && this.steps !== this.newest.steps) {
      this.draw(this.newest);
      this.show(this.steps.length - 1);
    }
  }

  /** Like load, but redraws a long recording less often, so that the page stays responsive. */
  refresh() {
    const began = Date.now();
    if (began >= this.nextRefresh) {
      this.load();
      this.nextRefresh = began + 5 * (Date.now() - began);
    }
  }

  goLive() {
    this.stop();
    this.paused = false;
    this.onStep(null);
    this.load();
    this.show(this.steps.length - 1);
  }

  /** Goes to the last landmark of this name, or from such a landmark to the previous one. */
  jump(name) {
    const rank = this.paused ? findLandmarks(this.steps, name).indexOf(this.at) : -1;
    this.paused = true;
    this.load();
    if (this.steps !== this.newest.steps) {
      this.draw(this.newest);
    }
    const found = findLandmarks(this.steps, name);
    this.go(found[rank - 1] ?? found.at(-1) ?? Infinity);
    // Keeps the preceding steps in view, which explain why a write survived or was lost.
    const { end, survived, lost } = this.steps[this.at];
    $('lanes').scrollLeft = end * rem() / UNITS_PER_REM - $('lanes').clientWidth * (survived || lost ? 0.85 : 0.5);
  }

  go(index) {
    this.stop();
    if (!this.paused) {
      this.load();
    }
    this.paused = this.steps.length > 0;
    this.show(Math.min(Math.max(index, 0), this.steps.length - 1));
  }

  /** Plays the steps. At the last step it replays the last crash, from the write in flight. */
  play() {
    const crash = findLandmarks(this.steps, 'Crash').at(-1) ?? -1;
    const request = this.steps.findLastIndex(({ verb }, i) => verb === 'Request' && i < crash);
    const isOpen = request >= 0 && this.steps.some(({ cause }) => cause === this.steps[crash]);
    this.go(this.at < this.steps.length - 1 ? nextToPlay(this.steps, this.at) : isOpen ? request : crash);
    if (this.at < this.steps.length - 1) {
      this.playTimer = setTimeout(() => this.play(), PLAY_INTERVAL_MS);
      $('play').textContent = 'Stop';
    }
  }

  stop() {
    clearTimeout(this.playTimer);
    this.playTimer = null;
    $('play').textContent = 'Play';
  }

  draw({ steps, events, catalog, pauses, width }) {
    const ids = [...new Set([...this.source.ids, ...steps.flatMap(({ node, messages }) => [node, ...messages.map(({ to }) => to)])])].filter((id) => id !== CLIENT).sort();
    const lanes = [CLIENT, ...ids];
    const y = (id) => TOP + LANE * (lanes.indexOf(id) + 0.5);
    const height = TOP + LANE * lanes.length;
    Object.assign(this, { steps, events, context: { ids, catalog } });
    this.arrows = steps.map((step) => svg('g', { class: step.style }, onePerReceiver(step.messages).map((message) => arrow(message, y))));
    this.marks = steps.map(({ node, x, end, style, label, to }, i) => svg('g', { class: `step ${style}`, 'data-node': node, onclick: () => this.go(i) },
      svg('rect', { x, y: y(node) - MARK / 2, width: end - x, height: MARK, rx: to ? MARK / 2 : 2 }),
      svg('text', { x: (x + end) / 2, y: y(node) + 4 }, label)));
    const outages = steps.filter(({ verb }) => verb === 'crash').map(({ node, end }) => svg('line', {
      class: 'outage', x1: end, x2: steps.find((step) => step.node === node && step.x > end)?.x ?? '100%', y1: y(node), y2: y(node) }));
    setChildren($('names'), lanes.map((id) => h('li', {}, id === CLIENT ? 'client' : `node ${id}`)));
    setChildren($('lanes'), svg('svg', { width: `${width / UNITS_PER_REM}rem`, height: `${height / UNITS_PER_REM}rem`, viewBox: `0 0 ${width} ${height}`, preserveAspectRatio: 'xMinYMin', 'aria-hidden': 'true' },
      lanes.map((id) => svg('line', { class: 'lane', x2: width + 2000, y1: y(id), y2: y(id) })), outages,
      pauses.map(({ x, seconds }) => svg('g', { class: 'pause' }, svg('line', { x1: x, x2: x, y1: TOP, y2: height }),
        svg('text', { x, y: TOP - 4 }, seconds < 100 ? formatDuration(seconds) : `${Math.round(seconds / 60)} min`))),
      this.arrows, this.marks));
  }

  show(index) {
    this.at = index;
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
    $('position').textContent = this.paused ? `step ${index + 1} of ${this.steps.length}` : 'live';
    $('position').title = formatTime(step.time / 1000);
    this.scroll();
    if (this.paused) {
      // The last step also shows the hidden events after it.
      const last = index === this.steps.length - 1 ? this.events.at(-1) : step;
      this.onStep(new Scene(stateAt(this.events, last), this.context, step), step.time / 1000);
    }
  }

  /** Brings the current step into view. */
  scroll() {
    const [view, step, scale] = [$('lanes'), this.steps[this.at], rem() / UNITS_PER_REM];
    if (!this.paused) {
      view.scrollLeft = view.scrollWidth;
    } else if ((step.x - ARROW_WIDTH) * scale < view.scrollLeft || (step.end + 2 * ARROW_WIDTH) * scale > view.scrollLeft + view.clientWidth) {
      view.scrollLeft = step.end * scale - view.clientWidth / 2;
    }
  }
}

/** Returns one message for each receiver: the first that has arrived, if any has. */
const onePerReceiver = (messages) => [...new Set(messages.map(({ to }) => to))].map((to) =>
  messages.find((each) => each.to === to && each.arrival) ?? messages.find((each) => each.to === to));

/** Draws a message. Without a recorded arrival, the arrow is dashed and has no head. */
function arrow({ node, to, end, arrival }, y) {
  const [x2, y2] = [arrival?.x ?? end + ARROW_WIDTH, y(to)];
  const angle = (Math.atan2(y2 - y(node), x2 - end) * 180) / Math.PI;
  return [svg('line', { class: arrival ? 'arrow' : 'arrow lost', x1: end, y1: y(node), x2, y2 }),
    arrival && svg('path', { d: 'M0 0L-8 -3.2V3.2Z', transform: `translate(${x2} ${y2}) rotate(${angle})` })];
}
