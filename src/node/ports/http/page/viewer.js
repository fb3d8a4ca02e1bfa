// The entry point of a saved recording. recording.cmake inlines it and its imports into index.html.

import { $, h, setChildren } from './dom.js';
import { Disks } from './disks.js';
import { showHeadline } from './headline.js';
import { Recording } from './recording.js';
import { Ring } from './ring.js';
import { findLandmarks, isRecorded } from './steps.js';
import { Timeline } from './timeline.js';

const EARLIER_STEPS = 12;

function view({ name, ids, events, ends_early: endsEarly }) {
  const recording = new Recording(isRecorded, Infinity);
  recording.load(events);

  document.body.classList.add('recorded');
  $('name').textContent = name;
  $('story-title').textContent = 'Earlier steps';
  $('events').removeAttribute('aria-live');
  const end = recording.latest > 0 ? ` from ${new Date(recording.latest / 1000).toLocaleString('en-GB')}` : '';
  $('hint').textContent = `This is a recording${end}. It contains keys and values, but only those in the client's lane.${
    events.some(({ verb }) => verb === 'omitted') ? ' It was full, so some events are omitted.' : ''}${endsEarly ? ' It was full, so it ends early.' : ''}`;
  $('sentence').textContent = 'No event is recorded.';
  showHeadline({ kind: 'busy', words: 'Nothing happened during this recording.', reason: '' });

  const [ring, disks] = [new Ring({}), new Disks()];
  const timeline = new Timeline({ recording, ids }, (scene) => {
    showHeadline(scene.headline(), true);
    ring.update(scene);
    disks.update(scene);
    setChildren($('events'), timeline.steps.slice(Math.max(timeline.at - EARLIER_STEPS, 0), timeline.at).reverse()
      .map(({ sentence }, i) => h('li', {}, h('time', {}, `step ${timeline.at - i}`), h('span', {}, sentence))));
  });
  timeline.load();
  timeline.go(findLandmarks(timeline.steps, 'Crash').at(-1) ?? 0);
}

view(JSON.parse($('data').textContent));
