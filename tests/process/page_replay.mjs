// Prints the steps of a recording as JSON, each with the state that the page shows. replay_test.py runs this
// beside a copy of the page, and passes the recording's data on standard input.

import fs from 'fs';
import { labelOf } from './dom.js';
import { Recording } from './recording.js';
import { stateAt } from './replay.js';
import { Scene } from './scene.js';
import { isRecorded, stepsOf } from './steps.js';

const { ids, voters, blocks, events: recorded } = JSON.parse(fs.readFileSync(0, 'utf8'));
const recording = new Recording(isRecorded, Infinity);
recording.load(recorded);
const { steps, events, origins } = stepsOf(recording.ordered(), { voters, chain: new Map(blocks.map((block) => [block.slot, block])), undecided: new Map() });

console.log(JSON.stringify([...steps, { ...steps.at(-1), verb: 'end' }].map((step) => {
  const scene = new Scene(stateAt(events, step.verb === 'end' ? events.at(-1) : step), { ids, voters, origins }, step);
  const nodes = scene.grid(8).rows.map(({ id, facts, cells }) => ({
    ...facts,
    role: scene.badge(id).word,
    knows: scene.node(id).decided,
    cells: cells.map(({ slot, state, block }) => ({ slot, state, hash: block?.hash, label: block && labelOf(block) })),
  }));
  return { verb: step.verb, node: step.node, lost: step.lost?.slot, nodes };
})));
