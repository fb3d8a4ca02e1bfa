// The page's sentences, for all small clusters and each step between them. page_test.py runs this beside a copy
// of the page. What is true is worked out here a second time, from the faults and not from the reports.

import assert from 'assert';
import { buildAxis, UNITS } from './axis.js';
import { describeEvents } from './events.js';
import { headline } from './describe.js';
import { assess, nodeBadge } from './state.js';

const START = { time: 1, incarnation: 'a', tip: 7, lost_chain: false, repaired: [] };
const FAULTS = { holds: { hold_accepted: 'holds back each Accepted (release ends it)' }, paused: { pause: 'is paused (resume ends it)' } };

/** `kinds` has for each node 'ok', 'down', 'paused', 'forgot', 'full' or 'holds'. `claims`: it says that it leads. */
class World {
  constructor(kinds, cuts = [], claims = 0) {
    Object.assign(this, { kinds, cuts, claims, ids: kinds.map((_, i) => i + 1) });
    this.running = this.ids.filter((id) => !this.is(id, 'down', 'paused'));
  }

  is(id, ...kinds) { return kinds.includes(this.kinds[id - 1]); }
  isCut(a, b) { return this.cuts.includes(`${a}–${b}`) || this.cuts.includes(`${b}–${a}`); }
  hears(a, b) { return this.running.includes(a) && this.running.includes(b) && !this.isCut(a, b); }
  gathers(id, ...without) {
    return !this.is(id, 'forgot') && 2 * this.ids.filter((b) => this.hears(id, b) && !this.is(b, 'forgot', ...without)).length > this.ids.length;
  }

  connects(a, b, seen = []) {
    return a === b || this.running.some((c) => !seen.includes(c) && this.hears(a, c) && this.connects(c, b, [...seen, c]));
  }

  get majority() { return this.ids.some((id) => this.gathers(id)); }
  get leader() { return this.claims && this.gathers(this.claims) ? this.claims : 0; }
  get writes() { return this.leader > 0 && this.gathers(this.leader, 'full'); }

  /** `more` has further fields of the nodes' status, by id. */
  reports(more = {}) {
    return this.ids.map((id) => ({
      id, role: 'voter', up: !this.is(id, 'down'),
      now: {
        role: this.is(id, 'paused') ? 'paused' : this.is(id, 'forgot') ? 'learner' : id === this.claims ? 'leader' : 'follower',
        quorum: id === this.claims, ballot: '1.1', decided: 9, applied: 9, goal: 9, tip: 9, lost: 0, era: null, start: START,
        full: this.is(id, 'full'), faults: FAULTS[this.kinds[id - 1]] || {},
        links: Object.fromEntries(this.ids.filter((b) => b !== id).map((b) => [b, this.isCut(id, b) ? 'cut' : this.hears(id, b) ? 'up' : 'silent'])),
        ...more[id],
      },
    }));
  }
}

const pairs = (ids) => ids.flatMap((a) => ids.filter((b) => b > a).map((b) => `${a}–${b}`));
const subsets = (all) => all.reduce((sets, one) => sets.flatMap((set) => [set, [...set, one]]), [[]]);
const tuples = (kinds, size) => (size ? tuples(kinds, size - 1).flatMap((rest) => kinds.map((kind) => [...rest, kind])) : [[]]);
const idsIn = (words) => words.match(/\d/g).map(Number);

/** The nodes are alike, so it is enough that node 1 claims to lead, or none. */
function* worlds(size, kinds) {
  for (const each of tuples(kinds, size)) {
    for (const cuts of subsets(pairs(new World(each).running))) {
      yield new World(each, cuts, 0);
      yield new World(each, cuts, 1);
    }
  }
}

const NODES = '[Nn]odes? (\\d(?:(?:, | and )\\d)*)';
const each = (words, test) => [new RegExp(`${NODES} ${words}`, 'g'), (world, ids) => idsIn(ids).every((id) => test(world, id))];
const CLAIMS = [
  [/Writes go on|A write is acknowledged/g, (world) => world.writes],
  [/[Ww]rites are refused/g, (world) => !world.majority || (world.leader && !world.writes)],
  [/no majority\.|no majority;|majority is gone/g, (world) => !world.majority],
  [/a majority again/g, (world) => world.majority],
  [/is being elected|elected a leader/g, (world) => world.majority && !world.leader],
  [/are up\./g, (world) => world.running.length === world.ids.length],
  [/network is split/g, (world) => world.running.some((id) => !world.connects(id, world.running[0]))],
  [/stays on the disks/g, (world) => 2 * world.ids.filter((id) => !world.is(id, 'forgot')).length > world.ids.length],
  [/node (\d) reaches (\d) of/g, (world, a, n) => world.ids.filter((b) => world.hears(+a, b) && !world.is(b, 'forgot')).length === +n],
  [/(\d)–(\d)(?=[^.]* cut)/g, (world, a, b) => world.isCut(a, b)],
  [new RegExp(`${NODES} (?:is|are) cut off from ${NODES}`, 'g'), (world, a, b) => idsIn(a).every((x) => idsIn(b).every((y) => !world.connects(x, y)))],
  each('leads', (world, id) => id === world.leader),
  each('(?:is down|are down|does not answer)', (world, id) => world.is(id, 'down')),
  each('(?:is|are) paused', (world, id) => world.is(id, 'paused')),
  each('(?:has a|have) full disk', (world, id) => world.is(id, 'full')),
  each('(?:waits? to be readmitted|has no vote)', (world, id) => world.is(id, 'forgot')),
  each('is readmitted', (world, id) => !world.is(id, 'forgot')),
  each('(?:(?:is|are) cut off[.;]|(?:has|have) no path)', (world, id) => world.majority && !world.ids.some((b) => world.gathers(b) && world.connects(id, b))),
  each('(?:has|have) no link', (world, id) => !world.hears(id, world.leader) && world.connects(id, world.leader)),
];
const used = new Set();

function check(world, words) {
  const where = () => `${words}\n${JSON.stringify(world)}`;
  if (/undefined|null|false|NaN|\[object| {2}| [.,;]|\.\.|(?<!all |few |the |\d )[Nn]odes? (is|are|has|have)\b/.test(words)) {
    assert.fail(`no English: ${where()}`);
  }
  for (const [pattern, holds] of CLAIMS) {
    for (const [said, ...parts] of words.matchAll(pattern)) {
      used.add(pattern);
      if (!holds(world, ...parts)) {
        assert.fail(`"${said}" is not true: ${where()}`);
      }
    }
  }
}

const told = (old, now, lastLeader = 1) => describeEvents(old, now, lastLeader).map(({ words, why }) => `${words} ${why}`.trim()).join('\n');
const said = (state) => `${headline(state).words} ${headline(state).reason}`;
const OK = ['ok', 'ok', 'ok', 'ok', 'ok'];
const ALL = ['ok', 'down', 'paused', 'forgot', 'full'];
const healthy = assess(new World(OK, [], 1).reports());
const after = (world, more) => assess(world.reports(more), healthy);

const TESTS = {
  headlines() {
    for (const [size, kinds] of [[1, ALL], [2, ALL], [3, ALL], [4, ALL.filter((kind) => kind !== 'paused')], [5, ['ok', 'down']]]) {
      for (const world of worlds(size, kinds)) {
        const state = assess(world.reports());
        const words = said(state);
        check(world, words);
        const flawless = world.leader && world.cuts.length === 0 && world.kinds.every((kind) => kind === 'ok');
        const refused = !world.majority || (world.leader && !world.writes);
        assert.strictEqual(headline(state).kind, flawless ? 'good' : refused ? 'bad' : 'busy', words);
        for (const node of state.nodes) {
          const well = world.is(node.id, 'ok') && world.leader > 0 && world.hears(node.id, world.leader);
          assert.strictEqual(['good', 'leader'].includes(nodeBadge(node, state).kind), well, words);
          if (!well && world.writes) {
            assert.match(words, new RegExp(`[Nn]odes? (\\d(, | and ))*${node.id}`), 'a node in trouble is named');
          }
        }
      }
    }
  },

  steps() {
    for (const [size, kinds] of [[3, ALL], [4, ['ok', 'down']]]) {
      for (const world of worlds(size, kinds)) {
        const old = assess(world.reports());
        assert.strictEqual(told(old, old, old.leader), '');
        const steps = [
          ...world.ids.flatMap((id) => kinds.filter((kind) => !world.is(id, kind) && (kind === 'ok' || world.is(id, 'ok')))
            .map((kind) => new World(Object.assign([...world.kinds], { [id - 1]: kind }), world.cuts, world.claims))),
          ...pairs(world.running).map((link) => new World(world.kinds,
            world.cuts.includes(link) ? world.cuts.filter((cut) => cut !== link) : [...world.cuts, link], world.claims)),
        ];
        for (const next of steps) {
          const words = told(old, assess(next.reports(), old));
          check(next, words);
          assert.notStrictEqual(words, '', JSON.stringify([world, next]));
          if (world.majority && !next.majority) {
            assert.match(words, /There is no majority/);
          }
        }
      }
    }
  },

  examples() {
    const isolated = after(new World(OK, ['1–3', '2–3', '3–4', '3–5'], 1));
    assert.strictEqual(headline(isolated).words, 'Node 1 leads; node 3 is cut off.');
    assert.match(told(healthy, isolated), /Node 3 is cut off from nodes 1, 2, 4 and 5\./);
    assert.match(told(isolated, healthy), /Node 3 is connected again/);
    const three = after(new World(['ok', 'ok', 'ok', 'down', 'down'], [], 1));
    assert.match(told(three, after(new World(['ok', 'ok', 'down', 'down', 'down'], [], 1))),
      /^Node 3 does not answer any more\. The majority is gone\. Writes are refused: .* 2 of 5 voters/);
    assert.match(said(after(new World(['ok', 'ok', 'forgot', 'forgot', 'forgot']))), /writes may be lost: cairn recover/);
    assert.match(said(after(new World(['holds', 'ok', 'holds', 'holds', 'ok'], [], 1))), /Writes go on/);
    assert.match(said(after(new World(['ok', 'ok', 'holds', 'holds', 'holds'], [], 1))), /Writes wait: nodes 3, 4 and 5 hold back/);
    const deposed = after(new World(OK, [], 1), { 2: { role: 'leader', quorum: true, ballot: '10.2' }, 1: { ballot: '9.1' } });
    assert.strictEqual(deposed.leader, 2);
    const forming = { role: 'forming', decided: 0 };
    assert.match(said(assess(new World(['ok', 'ok', 'down']).reports({ 1: forming, 2: forming, 3: forming }))), /forming.*waits for node 3/);
    const reports = new World(OK, [], 1).reports({ 2: { quorum: true, leader: 1 } });
    Object.assign(reports[0], { up: false, hidden: true, now: null });
    assert.match(said(assess(reports)), /^Node 1 leads, and all 5 .* Node 1 runs, but does not answer this page/);
    assert.match(told(healthy, assess(reports)), /^Node 1 runs, but does not answer this page\. Other nodes hear it\. Writes go on/);
    assert.doesNotMatch(told(healthy, after(new World(OK.map(() => 'down')))), /majority|Writes/, 'the page may be what is cut off');
    assert.match(told(healthy, after(new World(OK, [], 2), { 2: { era: 'e' } })), /Each write acknowledged since the restore/);
    const pair = new World(['ok', 'ok'], ['1–2'], 1).reports({ 2: { role: 'learner' } });
    pair[1].role = 'learner';
    assert.strictEqual(headline(assess(pair)).words, 'Node 1 leads; node 2 is cut off.');
    const repairing = after(new World(OK, [], 1), { 2: { lost: 3 } });
    assert.doesNotMatch(told(repairing, after(new World(OK, [], 1), { 2: { lost: 3, installs: {} } })), /all of its blocks/);
    assert.match(told(repairing, healthy), /all of its blocks again/);
    const promoted = { role: 'learner', members: [{ id: 2, role: 'learner' }] };
    assert.strictEqual(told(healthy, after(new World(OK, [], 1), { 2: promoted })), '');
  },

  starts() {
    const down = after(new World(['ok', 'down', 'ok', 'ok', 'ok'], [], 1));
    const back = (start, more) => after(new World(OK, [], 1), { 2: { start: start && { ...START, time: 2, ...start }, ...more } });
    // A quick restart is over before the page has missed the node.
    for (const old of [down, healthy]) {
      assert.match(told(old, back({})), /^Node 2 is back\. It started from its own disk, .* block 7\. .* 2 newer blocks\.$/);
      assert.match(told(old, back({ repaired: ['blocks', 'ledger'] })), /^Node 2 is back, and found damage .* rebuilt its ledger .* and asked the others/);
      assert.match(told(old, back({ repaired: ['state'] })), /found damage .* rebuilt its keys/);
      assert.match(told(old, back({ incarnation: 'b', tip: 0 })), /^Node 2 has lost its disk.*\nNode 2 is readmitted[^\n]*$/);
      assert.match(told(old, back({ incarnation: 'b' })), /^Node 2 starts as a new incarnation.*\nNode 2 is readmitted/);
      assert.match(told(old, back({ incarnation: 'b' }, { era: 'e' })), /^Node 2 starts from a restored directory[^\n]*$/);
    }
    const learning = back({ incarnation: 'b', tip: 0 }, { role: 'learner' });
    assert.match(told(down, learning), /^Node 2 has lost its disk[^\n]*$/);
    assert.match(told(learning, back({ incarnation: 'b', tip: 0 })), /^Node 2 is readmitted[^\n]*$/);
    const wipedLearner = new World(OK, [], 1).reports({ 2: { role: 'learner', start: { ...START, time: 2, incarnation: 'b', tip: 0 } } });
    wipedLearner[1].role = 'learner';
    assert.match(told(down, assess(wipedLearner, down)), /has lost its disk, and starts empty\. It is a learner, so no vote is lost\.$/);
    assert.strictEqual(told(down, back(undefined)), 'Node 2 answers again.', 'an older program tells nothing of its start');
    assert.strictEqual(told(down, healthy), 'Node 2 answers again.');
  },

  axes() {
    assert.deepStrictEqual(buildAxis(0.0013, UNITS.time).ticks.map(([, label]) => label), ['0', '0.5', '1', '1.5']);
    assert.strictEqual(buildAxis(3 * 2 ** 20, UNITS.size).unit, 'MiB');
    for (const units of Object.values(UNITS)) {
      for (let most = 0; most < 1e12; most = most * 1.3 + 1e-5) {
        const { top, ticks } = buildAxis(most, units);
        assert.ok(top >= most * 0.999999 && (most === 0 || top <= 2.01 * most), `${most}`);
        assert.ok(ticks.length >= 3 && ticks.length <= 5 && new Set(ticks.map(([, label]) => label)).size === ticks.length, `${most}`);
      }
    }
  },
};

Object.values(TESTS).forEach((test) => test());
assert.deepStrictEqual(CLAIMS.map(([pattern]) => pattern).filter((pattern) => !used.has(pattern)), [], 'each claim was made somewhere');
