// Runs the page's modules without a browser, beside a copy of them (harness/page.py). It reads one JSON command from
// each line of standard input, and prints one line for it:
//
//   ["open", url]     follows the cluster as the live page does
//   ["steps", data]   the steps of a saved recording, or of the live page if `data` is null, with what each step shows
//   ["last"]          the same for the live page's last step alone
//   ["save"]          the data that Save puts into its file

import readline from 'readline';
import { blockLabel } from './dom.js';
import { Recording } from './recording.js';
import { stateAt } from './replay.js';
import { Scene } from './scene.js';
import { buildSteps, isRecorded } from './steps.js';

let cluster = null;

function view({ recording, ids: known }, from = 0) {
  const { steps, events, catalog } = buildSteps(recording.ordered());
  const ids = [...new Set([...known, ...steps.map(({ node }) => node)])].filter((id) => id > 0);
  return steps.slice(from).map((step) => {
    const scene = new Scene(stateAt(events, step === steps.at(-1) ? events.at(-1) : step), { ids, catalog }, step);
    const cellOf = ({ slot, state, block }) => [slot, { state, hash: block?.hash ?? null, label: block?.requests ? blockLabel(block) : null,
      unchanged: state === 'decided' && Boolean(block?.unchanged) }];
    return {
      sentence: step.sentence,
      ...scene.headline(),
      badges: Object.fromEntries(scene.ids.map((id) => [id, scene.badge(id).word])),
      cuts: scene.ids.flatMap((a) => scene.ids.filter((b) => b > a && scene.link(a, b) === 'cut').map((b) => [a, b])),
      disks: Object.fromEntries(scene.grid(8).rows.map(({ id, disk, cells }) => [id, {
        ballots: [disk?.promised, disk?.accepted].map((ballot) => ballot ?? (disk ? '–' : '?')), cells: Object.fromEntries(cells.map(cellOf)) }])),
    };
  });
}

const COMMANDS = {
  async open(url) {
    const { fetch } = global;
    Object.defineProperty(global, 'sessionStorage', { value: { getItem: () => null } });
    Object.assign(global, { location: new URL(url), fetch: (path, options) => fetch(new URL(path, url), options) });
    cluster = new (await import('./cluster.js')).Cluster();
    await cluster.begin();
    return true;
  },
  steps(data) {
    const recording = new Recording(isRecorded, Infinity);
    recording.load(data?.events ?? []);
    return view(data ? { recording, ids: data.ids } : cluster);
  },
  last: () => view(cluster, -1)[0] ?? null,
  save: () => ({ name: cluster.name, ids: cluster.ids, events: cluster.recording.all() }),
};

async function serve() {
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const [command, argument] = JSON.parse(line);
    console.log(JSON.stringify(await COMMANDS[command](argument)));
  }
}
serve().then(() => process.exit());
