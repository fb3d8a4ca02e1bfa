// The page of a saved recording. recording.cmake puts this module and its imports into index.html.

import { $, h, put } from './dom.js';
import { Disks } from './disks.js';
import { showHeadline } from './headline.js';
import { Recording } from './recording.js';
import { Ring } from './ring.js';
import { isRecorded, landmarkIn } from './steps.js';
import { Timeline } from './timeline.js';

const EARLIER_STEPS = 12;

function view({ name, ids, voters, blocks, undecided, events }) {
  const recording = new Recording(isRecorded, Infinity);
  recording.load(events, undecided);

  document.body.classList.add('recorded');
  document.querySelectorAll('[data-live]').forEach((element) => element.remove());
  $('name').textContent = name;
  $('story-title').textContent = 'Earlier steps';
  $('events').removeAttribute('aria-live');
  const first = events.length > 0 ? ` from ${new Date(events[0].time / 1000).toLocaleString('en-GB')}` : '';
  $('hint').textContent = `This is a recording${first}. The file contains keys and values.`;
  showHeadline({ kind: 'busy', words: 'Nothing happened during this recording.', reason: '' });

  const [ring, disks] = [new Ring({}), new Disks()];
  const timeline = new Timeline({ recording, ids, voterCount: voters, blocks: new Map(blocks.map((block) => [block.slot, block])) }, (scene) => {
    showHeadline(scene.headline(), true);
    ring.update(scene);
    disks.update(scene);
    put($('events'), timeline.steps.slice(Math.max(timeline.at - EARLIER_STEPS, 0), timeline.at).reverse()
      .map(({ sentence }, i) => h('li', {}, h('time', {}, `step ${timeline.at - i}`), h('span', {}, sentence))));
  });
  timeline.load();
  timeline.go(landmarkIn(timeline.steps, 'Crash'));
}

view(JSON.parse($('data').textContent));
