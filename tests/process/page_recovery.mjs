// The logic of the grid of disks and of the timeline. page_test.py runs this beside a copy of the page.

import assert from 'assert';
import { blockLabel, formatValue, quoteValue } from './dom.js';
import { Recording } from './recording.js';
import { buildGrid, gridCaption } from './grid.js';
import { stateAt } from './replay.js';
import { Scene } from './scene.js';
import { buildSteps, findLandmarks, isRecorded, LANDMARKS, nextToPlay } from './steps.js';

// A block's hash is its name here.
const WRITES = { pay: 'pay=100', tip: 'tip=5' };
const block = (hash, id = hash) => [{ slot: 4, hash, count: 1, ids: [id] }];
const sync = (node, ballot, accepted, slot, blocks = [], decided = 3) =>
  [[node, { verb: 'synced', ballot, accepted, slot, decided, blocks, written: blocks[0]?.slot ?? slot + 1 }]];
let lastMessage = 0;
function send(from, receivers, verb, fields, deaf = 0) {
  const messages = receivers.map((to) => [to, { ...fields, message_id: (lastMessage += 1) }]);
  return [...messages.map(([to, message]) => [from, { verb, to, ...message }]),
    ...messages.filter(([to]) => to !== deaf).map(([to, message]) => [to, { verb: 'received', message: verb, from, ...message }])];
}
const summary = (key, value) => ({ op: 'put', key: `"${key}"`, value: `"${value}"` });
const request = (node, id, label = WRITES[id]) => [[node, { verb: 'request', id, request: summary(...label.split('=')) }]];
const reply = (node, id, fields) => [[node, { verb: 'reply', id, outcome: 'ok', slot: 4, reason: '', awaited: true, ...fields }]];
const state = (node, role, fields) => [[node, { verb: 'state', role, faults: [], full: false, members_at: 1,
  links: Object.fromEntries([1, 2, 3].filter((id) => id !== node).map((id) => [id, 'up'])), members: [1, 2, 3].map((id) => ({ id, role: 'voter' })), ...fields }]];

// Leader 3 crashes after its sync of slot 4, which only node 1 has received. Node 2 wins the election.
const LESSON = [
  request(3, 'pay'), send(3, [1, 2], 'Accept', { ballot: '9.3', slot: 4 }, 2), sync(3, '9.3', '9.3', 4, block('pay')), [[3, { verb: 'crash', when: 'after sync' }]],
  sync(1, '9.3', '9.3', 4, block('pay')), send(1, [3], 'Accepted', { ballot: '9.3', slot: 4 }, 3),
  state(2, 'candidate'), sync(2, '10.2', '9.3', 3), send(2, [1, 3], 'Prepare', { ballot: '10.2' }, 3),
  sync(1, '10.2', '9.3', 4), send(1, [2], 'Promise', { ballot: '10.2', accepted: '9.3', slot: 4 }),
  state(2, 'leader'), send(2, [1], 'AcceptSync', { ballot: '10.2', slot: 4 }), sync(2, '10.2', '10.2', 4, block('pay')),
  sync(1, '10.2', '10.2', 4), send(1, [2], 'Accepted', { ballot: '10.2', slot: 4 }),
  [4, 5].map((slot) => [2, { verb: 'decided', ballot: '10.2', first: slot, slot, by: [1, 2], blocks: slot === 4 ? block('pay') : [] }]),
  send(3, [1], 'Fetch', { first: 4, slot: 5 }), send(1, [3], 'Blocks', { first: 4, slot: 5, count: 2 }),
].flat();

const STATUS = [1, 2, 3].flatMap((id) => state(id, id === 3 ? 'leader' : 'follower', { decided: 3, blocks: [], disk: { promised: '9.3', accepted: '9.3', decided: 3, tip: 3 } }));

// Only leader 3 has slot 4 when it crashes. Node 2 decides another block there, and node 3 returns.
const lossTo = (id, label) => [
  STATUS, request(3, 'pay'), sync(3, '9.3', '9.3', 4, block('pay')), [[3, { verb: 'crash', when: 'after sync' }]],
  sync(2, '10.2', '9.3', 3), send(2, [1], 'Prepare', { ballot: '10.2' }),
  sync(1, '10.2', '9.3', 3), send(1, [2], 'Promise', { ballot: '10.2', accepted: '9.3', slot: 3 }),
  state(2, 'leader'), send(2, [1], 'AcceptSync', { ballot: '10.2', slot: 3 }), sync(2, '10.2', '10.2', 3), sync(1, '10.2', '10.2', 3),
  request(2, id, label), send(2, [1], 'Accept', { ballot: '10.2', slot: 4 }), sync(2, '10.2', '10.2', 4, block('new', id)),
  sync(1, '10.2', '10.2', 4, block('new', id)), send(1, [2], 'Accepted', { ballot: '10.2', slot: 4 }),
  [[2, { verb: 'decided', ballot: '10.2', first: 4, slot: 4, by: [1, 2], blocks: block('new', id) }]], reply(2, id), sync(2, '10.2', '10.2', 4, [], 4),
  [[3, { verb: 'start', promised: '9.3', accepted: '9.3', decided: 3, tip: 4 }]],
  state(3, 'follower', { decided: 3, blocks: block('pay'), disk: { promised: '9.3', accepted: '9.3', decided: 3, tip: 4 } }),
  [1, 2, 3].flatMap(() => send(3, [2], 'Behind', { ballot: '10.2', slot: 3 })),
  send(2, [3], 'AcceptSync', { ballot: '10.2', slot: 4, count: 1 }), sync(3, '10.2', '10.2', 4, block('new', id), 4),
].flat();
const LOSS = lossTo('tip');

function scenesOf(recording) {
  const { steps, events, catalog } = buildSteps(recording.ordered());
  return steps.map((step) => Object.assign(step, { scene: new Scene(stateAt(events, step), { ids: [1, 2, 3], catalog }, step) }));
}
function play(script, skew = () => 0, limit = undefined) {
  const recording = new Recording(isRecorded, limit);
  recording.load(script.map(([node, event], i) => ({ ...event, node, time: 1e9 + 100 * i + skew(node) })));
  return scenesOf(recording);
}
/** Returns each node's promise and its cell of slot 4. */
const disksAt = ({ scene }) => scene.grid(4).rows.map(({ disk, cells }) => {
  const { state: kind, block: held, variant } = cells.find(({ slot }) => slot === 4);
  return [disk?.promised ?? '?', kind, held?.requests && blockLabel(held), variant && 'rival'].filter(Boolean).join(' ');
});
const sentences = (steps, landmark) => steps.filter(LANDMARKS[landmark]).map(({ sentence }) => sentence).join('\n');
const landmarkIn = (steps, name) => findLandmarks(steps, name).at(-1) ?? -1;

const TESTS = {
  theLessonWithAnyClocks() {
    for (const skew of [() => 0, (id) => id * 5e6, (id) => -id * 5e6]) {
      const steps = play([...STATUS, ...LESSON], skew);
      assert.deepStrictEqual(steps.filter(({ node }) => node === 1).map(({ label }) => label),
        ['sync', 'Accepted', 'sync', 'Promise', 'sync', 'Accepted', 'Blocks']);
      assert.ok(steps.flatMap(({ messages }) => messages).every(({ end, arrival }) => !arrival || arrival.x > end));
      assert.match(sentences(steps, 'Election'), /^Node 2 .* nodes 1 and 3 to promise ballot 10.2; no arrival at node 3 is recorded.$/);
      assert.match(sentences(steps, 'Surviving write'), /^Slot 4 \(pay=100\) survived.* and node 1 had synced.*$/);
      assert.match(sentences(steps, 'Catch-up'), /^Node 1 sends node 3 the decided slots 4 to 5/);
    }
  },

  anArrivalWhoseMessageIsMissingKeepsTheOrder() {
    // The trace of node 2 begins after the first of its two equal messages.
    const fields = { ballot: '10.2', slot: 3 };
    const steps = play([
      STATUS, [[1, { verb: 'received', message: 'AcceptSync', from: 2, ...fields }]],
      send(1, [2], 'Behind', fields), send(2, [1], 'AcceptSync', fields),
      [[3, { verb: 'crash', when: 'failProcess' }]],
    ].flat());
    assert.deepStrictEqual(steps.map(({ label }) => label), ['gets AcceptSync', 'Behind', 'AcceptSync', '✕ crash']);
    assert.ok(steps[2].arrival.x > steps[2].end, 'the second arrival has the recorded message');
  },

  equalMessagesAreToldApartByTheirIds() {
    const [lost, delivered] = [2, 0].map((deaf) => send(1, [2], 'Prepare', { ballot: '10.1' }, deaf));
    const steps = play([STATUS, lost, sync(1, '10.1', '9.3', 3), delivered].flat());
    assert.deepStrictEqual(steps.filter(({ to }) => to).map(({ arrival }) => Boolean(arrival)), [false, true]);
  },

  unknownMessagesAndThoseWithoutIdsBreakNothing() {
    const old = [...STATUS, ...LESSON].map(([node, event]) => [node, { ...event, message_id: undefined }]);
    assert.match(sentences(play(old), 'Surviving write'), /^Slot 4 \(pay=100\) survived/);
    const order = play([...STATUS, ...LESSON.slice(0, 4)].map(([node, event]) => [node, { ...event, message_id: undefined }]));
    assert.deepStrictEqual(order.map(({ label }) => label), ['pay=100', 'Accept 4', 'gets Accept']);
    const labels = (script) => play([...STATUS, ...script]).map(({ label }) => label);
    assert.deepStrictEqual(labels([...send(3, [1, 2], 'OfALaterRelease', { slot: 3 }), ...LESSON]), labels(LESSON));
  },

  aStepShowsNothingThatComesLater() {
    const steps = play([...STATUS, ...LESSON]);
    const prepare = steps[landmarkIn(steps, 'Election')];
    assert.deepStrictEqual(disksAt(steps[0]), ['9.3 empty', '9.3 empty', '9.3 empty']);
    assert.strictEqual(steps[0].scene.headline().words, 'Node 3 leads.');
    assert.deepStrictEqual(disksAt(prepare).slice(1), ['10.2 empty', '9.3 accepted pay=100']);
    assert.strictEqual(prepare.scene.headline().words, 'Node 2 asks for promises; node 3 is down.');
    assert.deepStrictEqual(disksAt(steps[landmarkIn(steps, 'Surviving write')]), ['10.2 accepted pay=100', '10.2 decided pay=100', '9.3 accepted pay=100']);
    assert.deepStrictEqual(steps.filter(({ node }) => node < 0).map(({ label }) => label), ['pay=100', 'no ack']);

    const later = play([...STATUS, ...LESSON, [2, { verb: 'crash', when: 'failProcess' }]]);
    assert.deepStrictEqual(['Crash', 'Surviving write'].map((name) => findLandmarks(later, name).length), [2, 1], 'earlier landmarks stay within reach');
    const stopped = play([...STATUS, ...LESSON, ...[1, 2, 3].map((id) => [id, { verb: 'silent' }])]);
    assert.deepStrictEqual(['Crash', 'Surviving write'].map((name) => stopped[landmarkIn(stopped, name)].verb), ['crash', 'decided']);
  },

  onlyAnEndedProcessIsACrash() {
    const crashes = (...events) => sentences(play([...STATUS, ...events]), 'Crash').match(/^Node \d/gm) ?? [];
    const silences = [1, 2, 3].map((id) => [id, { verb: 'silent' }]);
    const { label, scene } = play([...STATUS, ...silences]).at(-1);
    assert.deepStrictEqual([label, scene.headline().words, crashes(...silences)], ['gap', 'The leader is unknown.', []]);
    const stops = [1, 3].map((id) => [id, { verb: 'crash', when: 'stop' }]);
    assert.deepStrictEqual(crashes(silences[1], [2, { verb: 'directory', tip: 3, blocks: [] }], ...stops), ['Node 2']);
    assert.deepStrictEqual(crashes(stops[0], [1, { verb: 'start', tip: 3 }]), []);
  },

  aStartNamesItsSourceAndItsRepairs() {
    const start = (facts) => play([[1, { verb: 'start', tip: 4, decided: 4, keys: 1, ...facts }]])[0].sentence;
    assert.match(start({ saved_state: 4 }), /slot 4\. It loads its keys from the state saved at slot 4\.$/);
    assert.match(start({ saved_state: 3, from_checkpoint: true }), /from the checkpoint of slot 3\.$/);
    assert.match(start({ replayed: 4, repaired: ['ledger'] }), /damage, so it rebuilt its ledger.* from the decided blocks\.$/);
  },

  aRefusalIsCertainOnlyIfNoOtherAttemptIsOpen() {
    const attempt = (node, outcome) => [...request(node, 'pay'), ...outcome ? reply(node, 'pay', { outcome, slot: 0 }) : []];
    const lastLabel = (first) => play([...attempt(1, first), ...attempt(2, 'unavailable')]).findLast(({ verb }) => verb === 'Reply').label;
    assert.deepStrictEqual(['unavailable', 'unknown_outcome', null].map(lastLabel), ['refused', 'unknown', 'unknown']);
  },

  playSkipsTheOrdinaryWritesBeforeARestart() {
    const write = (i) => [...request(2, `w${i}`, `key=${i}`), ...sync(2, '10.2', '10.2', 5 + i), ...reply(2, `w${i}`)];
    const steps = play([STATUS, ...[0, 1, 2, 3].map(write), [[3, { verb: 'start', tip: 4 }]], ...[4, 5].map(write)].flat());
    const played = [];
    for (let at = 0; at < steps.length; at = nextToPlay(steps, at)) {
      played.push(steps[at].label);
    }
    assert.strictEqual(played.join(' '), 'key=0 sync ok ok start key=4 sync ok key=5 sync ok');
  },

  aFollowerDecidesWithItsLeadersVote() {
    const decided = (node) => [[node, { verb: 'decided', ballot: '9.3', first: 4, slot: 4, by: [1, 3], blocks: block('pay') }]];
    const vote = (from, to) => send(from, [to], 'Accepted', { ballot: '9.3', slot: 4 });
    const [followersVote, arrival] = vote(1, 3);
    const steps = play([STATUS, request(1, 'pay'), send(3, [1], 'Accept', { ballot: '9.3', slot: 4 }), ...[3, 1].map((id) => sync(id, '9.3', '9.3', 4, block('pay'))),
      [followersVote], vote(3, 1), decided(1), reply(1, 'pay'), [arrival], decided(3)].flat());
    const [ofFollower, ofLeader] = [1, 3].map((id) => steps.find(({ node, by }) => node === id && by));
    assert.match(ofFollower.sentence, /nodes 1 and 3\. It has the leader's vote and its own/);
    assert.match(ofLeader.sentence, /nodes 1 and 3\.$/);
    assert.deepStrictEqual(steps.filter(({ sentence }) => sentence.includes('its own vote')).map(({ node }) => node), [3]);
  },

  fakedSyncsPromiseNothing() {
    const steps = play([STATUS, state(3, 'leader', { faults: ['fake_sync'] }), request(3, 'pay'), sync(3, '9.3', '9.3', 4, block('pay'), 4), reply(3, 'pay'),
      [[3, { verb: 'silent' }], [3, { verb: 'directory', promised: '9.3', accepted: '9.3', tip: 3, decided: 3, blocks: [] }]]].flat());
    assert.match(steps.at(-2).sentence, /slot 4, but a power cut can lose it, because node 3 only pretends to sync\.$/);
    assert.match(sentences(steps, 'Lost write'), /Its disk loses slot 4, which it had only pretended to sync\.$/);
    assert.strictEqual(disksAt(steps.at(-1))[2], '9.3 empty');
  },

  aLostWrite() {
    const steps = play(LOSS);
    assert.strictEqual(landmarkIn(steps, 'Surviving write'), -1);
    assert.deepStrictEqual(steps.filter(({ style }) => ['client', 'unanswered'].includes(style)).map(({ label }) => label), ['pay=100', 'no ack', 'tip=5', 'ok']);
    assert.strictEqual(disksAt(steps[landmarkIn(steps, 'Restart')])[2], '9.3 accepted pay=100 rival');
    assert.match(sentences(steps, 'Lost write'), /^Node 3 replaces its block in slot 4 \(pay=100\) with the leader's \(tip=5\).* breaks no promise/);
    assert.strictEqual(disksAt(steps[landmarkIn(steps, 'Lost write')])[2], '10.2 decided tip=5');
    assert.strictEqual(steps.filter(({ verb }) => verb === 'Behind').length, 1, 'a burst is one step');
    assert.strictEqual(steps.filter(({ node, verb }) => node === 2 && verb === 'synced').length, 3, 'the idle sync is hidden');
  },

  aWriteIsIdentifiedByItsRequestAndNotByItsLabel() {
    assert.match(sentences(play(lossTo('twin', WRITES.pay)), 'Lost write'), /breaks no promise/);
    const retried = play(lossTo('pay'));
    assert.match(sentences(retried, 'Lost write'), /The write itself is not lost.* slot 4/);
    assert.deepStrictEqual(retried.filter(({ verb }) => verb === 'Request').map(({ isRetry }) => isRetry), [false, true]);
  },

  onlyAnAwaitedSuccessIsAnAcknowledgement() {
    const labelFor = (fields, ...more) => play([...request(1, 'pay'), ...reply(1, 'pay', fields), ...more]).at(-1).label;
    assert.deepStrictEqual([{}, { awaited: false }, { outcome: 'unavailable' }, { outcome: 'unknown_outcome' }, { outcome: 'condition_failed' }, { outcome: 'not_found' }]
      .map((fields) => labelFor(fields)), ['ok', 'client gone', 'refused', 'unknown', 'failed', 'no change']);
    assert.strictEqual(labelFor({ outcome: 'condition_failed' }, [2, { verb: 'unchanged', blocks: block('pay') }]), 'no change');
    const copy = [2, { verb: 'unchanged', blocks: block('pay').map((each) => ({ ...each, slot: 9, hash: 'the copy' })) }];
    assert.deepStrictEqual([labelFor({}, copy), labelFor({ outcome: 'unknown_outcome', slot: 0 }, copy)], ['ok', 'unknown'],
      'the copy of a retry changes nothing, but the write did');
  },

  aPartitionCountsOnceBothEndsReportIt() {
    const apart = [state(3, 'leader', { links: { 1: 'silent', 2: 'silent' } }), state(1, 'follower', { links: { 2: 'up', 3: 'silent' } }),
      state(2, 'follower', { links: { 1: 'up', 3: 'silent' } })].flat();
    assert.deepStrictEqual(play([...STATUS, ...apart]).map(({ label, scene }) => `${label}: ${scene.headline().words}`), [
      'lost 3: Node 3 leads; node 1 has lost contact with the leader.', 'lost 3: No node leads a majority; node 3 is cut off.']);
  },

  aGapHidesTheStateUntilTheNextReport() {
    const at = LOSS.findIndex(([, { verb }]) => verb === 'crash');
    const steps = play(Object.assign([...LOSS], { [at]: [3, { verb: 'gap' }] }));
    const gap = steps.find(({ verb }) => verb === 'gap');
    assert.strictEqual(disksAt(gap)[2], '? unknown');
    assert.match(gap.scene.headline().reason, /does not show the state of node 3/);
    assert.deepStrictEqual(steps.filter(({ verb }) => verb === 'NoAck'), []);
    assert.strictEqual(disksAt(steps.at(-1))[2], '10.2 decided tip=5');
  },

  aFullRecordingKeepsItsCrashesAndNamesWhatItOmits() {
    const writes = Array.from({ length: 3000 }, (_, i) => [...request(2, `w${i}`, `key=${i}`), ...sync(2, '10.2', '10.2', 5 + i), ...reply(2, `w${i}`)]).flat();
    const steps = play([...LOSS, ...writes], () => 0, 1000);
    assert.ok(steps.length < 1000);
    assert.strictEqual(sentences(steps, 'Lost write'), sentences(play(LOSS), 'Lost write'));
    const omitted = steps.findIndex(({ verb }) => verb === 'omitted');
    assert.deepStrictEqual([steps[omitted].scene.headline().words, steps[omitted].scene.node(2).disk.tip > 100], ['Node 2 leads.', true]);
    assert.strictEqual(steps.at(-1).scene.node(2).disk.tip, 3004);
  },

  aRecordingSurvivesAReload() {
    const [before, after] = [new Recording(isRecorded), new Recording(isRecorded)];
    const stream = [{ verb: 'synced', number: 1, time: 2 }, { verb: 'synced', number: 2, time: 3, slot: 1 }];
    before.ingest(1, { time: 1, tip: 0 }, stream.slice(0, 1));
    after.resume(JSON.parse(JSON.stringify([...before.lanes])));
    after.ingest(1, { time: 1, tip: 0 }, stream);
    assert.strictEqual(after.ordered().map(({ verb }) => verb).join(' '), 'start synced synced');
  },

  invisibleCharactersAreEscaped() {
    assert.strictEqual(blockLabel({ requests: [summary('a\u202eb', '</script>')] }), 'a\\u{202e}b=</script>');
  },

  differentTextsLookDifferent() {
    const parts = ['', '\\', '\0', 'x00', '\u202e', 'u{202e}', '"', 'n', '\n'];
    const texts = new Set(parts.flatMap((a) => parts.flatMap((b) => parts.flatMap((c) => parts.map((d) => a + b + c + d)))));
    [formatValue, quoteValue].forEach((format) => assert.strictEqual(new Set([...texts].map((text) => format(text))).size, texts.size));
    assert.strictEqual(formatValue('C:\\dir\\\\x'), 'C:\\dir\\\\x');
  },

  anyEventMayBeMissing() {
    LESSON.forEach(([node], i) => {
      const steps = play([...STATUS, ...Object.assign([...LESSON], { [i]: [node, { verb: 'gap' }] })]);
      steps.forEach(({ label, sentence, x, scene }) => assert.doesNotMatch(`${x} ${label} ${sentence} ${scene.headline().words} ${scene.headline().reason}`.trim(), /undefined|null|false|NaN| {2}|\. (?![A-Z])/));
      assert.strictEqual(steps.filter(({ label }) => label === 'gap').length, 1);
    });
  },

  repeatsGapsRestartsAndSilences() {
    const recording = new Recording(isRecorded);
    const syncs = (...numbers) => numbers.map((number) => ({ verb: 'synced', number, time: 10 + number }));
    recording.ingest(1, { time: 1, tip: 0 }, syncs(1, 2));
    recording.ingest(1, { time: 1, tip: 0 }, syncs(1, 2, 5));
    recording.ingest(1, { time: 20, tip: 4, replayed: 2 }, [{ verb: 'crash', number: 1, time: 21 }]);
    recording.markSilent(1);
    assert.strictEqual(recording.ordered().map(({ verb }) => verb).join(' '), 'start synced synced gap synced crash start replay crash');
    recording.ingest(2, null, syncs(1));
    recording.markSilent(2);
    recording.ingest(2, null, [{ verb: 'crash', number: 2, time: 30 }]);
    assert.deepStrictEqual(recording.ordered().filter(({ node }) => node === 2).map(({ verb }) => verb), ['synced', 'crash'], 'a late report of a crash is no silence');
  },

  theGrid() {
    const now = { promised: '2.2', accepted: '2.2', applied: 1, decided: 1, tip: 2 };
    const directory = { ...now, promised: '1.3', accepted: '1.3', problems: [], blocks: [{ slot: 1, hash: 'a' }, { slot: 2, hash: 'c' }] };
    const grid = buildGrid([
      { id: 1, up: false, now: { ...now, tip: 1 }, directory },
      { id: 2, up: true, now, undecided: [{ slot: 2, hash: 'b' }] },
      { id: 3, up: true, now: { ...now, decided: 2, base: 2 } },
      { id: 4, up: false, now: null, directory: { tip: null, blocks: [], problems: ['the ledger is missing.'] } },
    ], new Map([[1, { hash: 'a' }]]), 3);
    assert.deepStrictEqual(grid.rows.map(({ cells }) => cells.map(({ state, variant }) => state + (variant || '')).join(' ')),
      ['decided accepted1 empty', 'decided accepted empty', 'pruned unknown empty', 'unknown unknown unknown']);
    assert.match(gridCaption(grid, 2), /^Node 1's directory .* promised ballot 1.3 and accepted slot 2,/);
    assert.match(gridCaption(grid, 4), /the ledger is missing/);
  },

  /** The first request to each node times out, and node 2 answers only after node 1 is shown. */
  async aSlowLoadCallsNoNodeDown() {
    Object.defineProperty(global, 'sessionStorage', { value: { getItem: () => null } });
    const { Cluster } = await import('./cluster.js');
    const cluster = new Cluster();
    const until = (test) => new Promise((resolve) => { cluster.addEventListener('change', () => test() && resolve()); });
    const firstIsUp = until(() => cluster.up.length > 0);
    const asked = new Set();
    Object.assign(global, { location: {} });
    global.fetch = async (url) => {
      const id = parseInt(url, 10);
      if (url === 'cluster') {
        return Response.json({ nodes: [{ id: 1, url: '1' }, { id: 2, url: '2' }] });
      }
      if (url.endsWith('/status') && !asked.has(url)) {
        asked.add(url);
        throw new DOMException('', 'TimeoutError');
      }
      asked.add(url);
      await (url.endsWith('/status') ? id === 2 && firstIsUp : new Promise(() => {}));
      return Response.json({ id, reachable: true, role: 'follower', notes: [], faults: {}, links: { [3 - id]: 'up' } });
    };
    cluster.addEventListener('change', () => [1, 2].forEach((id) => assert.notStrictEqual(cluster.badge(id).word, 'down')));
    await Promise.all([until(() => cluster.known), cluster.learn()]);
    assert.strictEqual(cluster.up.length, 2);
    assert.ok(asked.has('1/events'), 'the stream does not wait for the chain and the log');
  },
};

process.exitCode = 1;  // A test that never finishes has failed.
Promise.all(Object.values(TESTS).map((test) => test())).then(() => { process.exitCode = 0; });
