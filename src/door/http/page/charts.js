// Charts of the last minutes, from the metrics of all nodes.

import { $, bytes, count, duration, h, svg } from './dom.js';

const EVERY_MS = 2000;
const POINTS = 90;
const [WIDTH, HEIGHT] = [360, 96];

const rate = (value) => (value >= 10 ? count(Math.round(value)) : value.toFixed(1));

const CHARTS = [
  { title: 'Requests a second', format: rate, lines: [['writes', (d) => d.sum('cairn_requests_total{operation="write",result="ok"}') / d.seconds], ['reads', (d) => d.sum('cairn_requests_total{operation="read",result="ok"}') / d.seconds]] },
  { title: 'Time of a write', format: duration, lines: [['half are faster', (d) => d.quantile('cairn_request_seconds_bucket{operation="write",', 0.5)], ['99 of 100', (d) => d.quantile('cairn_request_seconds_bucket{operation="write",', 0.99)]] },
  { title: 'Time of a sync to disk', format: duration, lines: [['half are faster', (d) => d.quantile('cairn_sync_seconds_bucket{', 0.5)], ['99 of 100', (d) => d.quantile('cairn_sync_seconds_bucket{', 0.99)]] },
  { title: 'Size of the largest node', format: (size) => bytes(Math.round(size)), lines: [['on disk', (d) => d.largest('cairn_disk_used_bytes')], ['live data', (d) => d.largest('cairn_live_bytes')]] },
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
      const paths = chart.lines.map((_, i) => svg('path', { class: `series${i}` }));
      const top = h('small');
      const values = chart.lines.map(([name], i) => [h('i', { class: `series${i}` }), h('span', {}, name), h('b', {}, '–')]);
      $('plots').append(h('figure', {}, h('figcaption', {}, chart.title, h('p', {}, values.map((value) => h('span', {}, value)))),
        svg('svg', { viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: 'none', 'aria-hidden': 'true' }, paths), top));
      return { ...chart, paths, values, top, points: chart.lines.map(() => []) };
    });
    this.measure();
  }

  async measure() {
    const time = performance.now();
    if (!document.hidden) {
      const texts = await Promise.all(this.cluster.up.map(async ({ id, url }) => {
        try {
          return [id, read(await (await fetch(`${url}/metrics`)).text())];
        } catch {
          return null;
        }
      }));
      const now = new Map(texts.filter(Boolean));
      if (this.time) {
        this.draw(new Difference(this.before, now, (time - this.time) / 1000));
      }
      [this.before, this.time] = [now, time];
    }
    setTimeout(() => this.measure(), EVERY_MS);
  }

  draw(difference) {
    for (const { lines, points, paths, values, top, format } of this.charts) {
      lines.forEach(([, value], i) => {
        points[i] = [...points[i], value(difference)].slice(-POINTS);
        values[i][2].textContent = format(points[i].at(-1));
      });
      const most = Math.max(...points.flat().filter(Number.isFinite), 1e-6) * 1.1;
      top.textContent = points.flat().some((value) => value > 0) ? format(most) : '';
      paths.forEach((path, i) => path.setAttribute('d', line(points[i], most)));
    }
  }
}

function line(points, most) {
  let pen = 'M';
  return points.map((value, i) => {
    if (!Number.isFinite(value)) {
      pen = 'M';
      return '';
    }
    const at = `${pen}${(WIDTH * (POINTS - points.length + i + 1)) / POINTS} ${(HEIGHT - 2 - (value / most) * (HEIGHT - 4)).toFixed(1)}`;
    const dot = pen === 'M' ? 'h.01' : '';  // seen even if nothing follows
    pen = 'L';
    return at + dot;
  }).join('');
}
