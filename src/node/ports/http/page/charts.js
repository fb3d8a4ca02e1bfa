// Charts of the last minutes, from the metrics of all nodes.

import { $, formatBytes, formatCount, formatDuration, h, setChildren, svg } from './dom.js';
import { buildAxis, UNITS } from './axis.js';
import { request } from './request.js';

const EVERY_MS = 2000;
const MINUTES = 3;
const SPAN_MS = MINUTES * 60_000;
const [WIDTH, HEIGHT] = [280, 150];
const PLOT = { left: 46, right: 266, top: 26, bottom: 128 };

const rate = (value) => `${value >= 10 ? formatCount(Math.round(value)) : value.toFixed(1)}/s`;
const percentiles = (name) => [['median', (d) => d.quantile(name, 0.5)], ['99th percentile', (d) => d.quantile(name, 0.99)]];

const CHARTS = [
  { title: 'Successful requests', units: UNITS.rate, format: rate, lines: [['writes', (d) => d.sum('cairn_requests_total{operation="write",result="ok"}') / d.seconds], ['reads', (d) => d.sum('cairn_requests_total{operation="read",result="ok"}') / d.seconds]] },
  { title: 'Time of a write', units: UNITS.time, format: formatDuration, lines: percentiles('cairn_request_seconds_bucket{operation="write",') },
  { title: 'Time of a sync to disk', units: UNITS.time, format: formatDuration, lines: percentiles('cairn_sync_seconds_bucket{') },
  { title: 'Size of the largest node', units: UNITS.size, format: (size) => formatBytes(Math.round(size)), lines: [['on disk', (d) => d.largest('cairn_disk_used_bytes')], ['live data', (d) => d.largest('cairn_live_bytes')]] },
];

/** The text of /metrics as a map from each sample's name to its value. */
function read(text) {
  return new Map(text.split('\n').filter((line) => line && line[0] !== '#').map((line) => {
    const at = line.lastIndexOf(' ');
    return [line.slice(0, at), Number(line.slice(at + 1))];
  }));
}

/** What has happened in all nodes between two moments. */
class Difference {
  constructor(before, now, seconds) {
    this.seconds = seconds;
    this.now = now;
    this.more = new Map();
    for (const [id, samples] of now) {
      for (const [name, value] of before.has(id) ? samples : []) {
        const grown = value - (before.get(id).get(name) ?? 0);
        this.more.set(name, (this.more.get(name) ?? 0) + Math.max(grown, 0));
      }
    }
  }

  sum(name) { return this.more.get(name) ?? 0; }

  /** The present value of a gauge, summed over its labels, at the node where it is largest. */
  largest(name) {
    const total = (samples) => [...samples].reduce((sum, [key, value]) => (key.split('{')[0] === name ? sum + value : sum), 0);
    return Math.max(0, ...[...this.now.values()].map(total));
  }

  /** From the counts of a histogram's buckets, between whose ends it takes a straight line. */
  quantile(name, part) {
    const buckets = [...this.more].filter(([key]) => key.startsWith(name))
      .map(([key, value]) => [Number(/le="([^"]+)"/.exec(key)[1].replace('+Inf', 'Infinity')), value])
      .sort((a, b) => a[0] - b[0]);
    const wanted = (buckets.at(-1)?.[1] ?? 0) * part;
    const at = buckets.findIndex(([, value]) => value >= wanted && value > 0);
    if (at < 0) {
      return NaN;
    }
    const [low, below] = at > 0 ? buckets[at - 1] : [0, 0];
    const [end, value] = buckets[at];
    return end === Infinity ? low : low + (end - low) * ((wanted - below) / Math.max(value - below, 1));
  }
}

export class Charts {
  before = new Map();

  constructor(cluster) {
    this.cluster = cluster;
    this.charts = CHARTS.map((chart) => {
      const plot = svg('svg', { viewBox: `0 0 ${WIDTH} ${HEIGHT}`, role: 'img' });
      const values = chart.lines.map(([name], i) => [h('i', { class: `series${i}` }), h('span', {}, name), h('b', {}, '–')]);
      $('plots').append(h('figure', {}, h('figcaption', {}, chart.title, h('p', {}, values.map((value) => h('span', {}, value)))), plot));
      return { ...chart, plot, values, points: [] };
    });
    this.charts.forEach((chart) => draw(chart, 0));
    this.measure();
  }

  async measure() {
    const time = performance.now();
    if (!document.hidden) {
      const texts = await Promise.all(this.cluster.up.map(async ({ id, url }) => {
        try {
          return [id, read(await (await request(`${url}/metrics`, { timeout: EVERY_MS })).text())];
        } catch {
          return null;
        }
      }));
      const now = new Map(texts.filter(Boolean));
      if (this.time) {
        this.add(new Difference(this.before, now, (time - this.time) / 1000), time);
      }
      [this.before, this.time] = [now, time];
    }
    setTimeout(() => this.measure(), EVERY_MS);
  }

  /** While no node answers, nothing is known: that is a gap, and not a zero. */
  add(difference, time) {
    for (const chart of this.charts) {
      const values = chart.lines.map(([, value]) => (difference.now.size ? value(difference) : NaN));
      values.forEach((value, i) => { chart.values[i][2].textContent = Number.isFinite(value) ? chart.format(value) : '–'; });
      chart.points = [...chart.points.filter((point) => time - point.time < SPAN_MS), { time, values }];
      draw(chart, time);
    }
  }
}

function draw({ title, units, lines, points, plot }, now) {
  const { left, right, top, bottom } = PLOT;
  const axis = buildAxis(Math.max(0, ...points.flatMap(({ values }) => values).filter(Number.isFinite)), units);
  const x = (ago) => (right - (ago / SPAN_MS) * (right - left)).toFixed(1);
  const y = (value) => (bottom - (value / axis.top) * (bottom - top)).toFixed(1);
  const line = (i) => points.map(({ time, values }, at) => {
    const last = points[at - 1];
    const goesOn = last && Number.isFinite(last.values[i]) && time - last.time < 4 * EVERY_MS;
    const place = `${x(now - time)} ${y(values[i])}`;
    return !Number.isFinite(values[i]) ? '' : goesOn ? `L${place}` : `M${place}h.01`;  // seen even if nothing follows
  }).join('');
  plot.setAttribute('aria-label', `${title}, in ${axis.unit}, over the last ${MINUTES} minutes`);
  setChildren(plot,
    svg('text', { class: 'unit', x: 0, y: 12 }, axis.unit),
    axis.ticks.map(([value, label]) => [
      svg('line', { class: value ? 'grid' : 'axis', x1: left - 4, x2: right, y1: y(value), y2: y(value) }),
      svg('text', { class: 'y', x: left - 7, y: y(value), dy: '0.35em' }, label)]),
    Array.from({ length: MINUTES + 1 }, (_, minutes) => {
      const at = x(minutes * 60_000);
      return [svg('line', { class: 'axis', x1: at, x2: at, y1: minutes === MINUTES ? top : bottom, y2: bottom + 4 }),
        svg('text', { class: 'x', x: at, y: bottom + 18 }, minutes ? `−${minutes} min` : 'now')];
    }),
    lines.map((_, i) => svg('path', { class: `series${i}`, d: line(i) })));
}
