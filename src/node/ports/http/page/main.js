// The page: who leads, what happens, the chain, the keys; and faults to try.

import { $ } from './dom.js';
import { Cluster } from './cluster.js';
import { Story } from './story.js';
import { Ring } from './ring.js';
import { Disks } from './disks.js';
import { showHeadline } from './headline.js';
import { initSaveButton } from './save.js';
import { Timeline } from './timeline.js';
import { Members } from './members.js';
import { NodePanel } from './node.js';
import { Chain } from './chain.js';
import { Keys } from './keys.js';
import { WriteForm } from './write.js';
import { Charts } from './charts.js';

const REDRAW_MS = 400;

const cluster = new Cluster();
const story = new Story(cluster);
const members = new Members(cluster);
const panel = new NodePanel(cluster, members);
const form = new WriteForm(cluster);
const disks = new Disks();
let selected = 0;
let scene = null;  // the state at the timeline's step; null: the present

const timeline = new Timeline(cluster, (shown, time) => {
  scene = shown;
  $('pause').textContent = scene ? 'Go live' : 'Pause';
  story.showUntil(time);
  update();
});
$('pause').onclick = () => (scene ? timeline.goLive() : timeline.go(Infinity));
// Writes and faults act on the present, so the page returns there to show their effect.
$('controls').addEventListener('click', (event) => event.target.closest('button') && timeline.goLive());

const ring = new Ring({
  select(id) {
    selected = id;
    update();
  },
});

/** Either end of the link can cut or restore it. */
async function toggleLink(a, b) {
  const path = `/fault?do=${cluster.link(a, b) === 'cut' ? 'fixLink' : 'failLink'}&a=${a}&b=${b}`;
  timeline.goLive();
  try {
    await cluster.ask(path, { method: 'POST' }, cluster.nodes.get(cluster.nodes.get(a).up ? a : b));
  } catch (error) {
    $('hint').textContent = error.message;
  }
}

function update() {
  if (!cluster.all.some((node) => node.id === selected)) {
    selected = cluster.leader?.id ?? 0;
  }
  const shown = selected || cluster.all[0]?.id;
  const view = scene ?? cluster;
  if (cluster.known) {
    showHeadline(view.headline(), Boolean(scene));
  }
  ring.update(view, shown);
  disks.update(view, shown);
  story.update();
  members.update();
  form.update();
  panel.update(shown);
  chain.update();
  keys.update();
}

const keys = new Keys(cluster);
const chain = new Chain(cluster, keys);
cluster.addEventListener('change', update);

// A page may ask only the nodes that its server knew when it was loaded. For a newer one it is loaded again,
// once, and only if its server still answers. No policy can name an IPv6 address.
document.addEventListener('securitypolicyviolation', async ({ blockedURI }) => {
  const url = cluster.all.flatMap((node) => node.urls).find((each) => `${blockedURI}/`.startsWith(`${each}/`));
  if (url && !url.includes('[') && !sessionStorage.getItem(url) && await cluster.learn().then(() => true, () => false)) {
    sessionStorage.setItem(url, 'loaded for it');
    story.save();
    location.reload();
  }
});

await cluster.begin();
$('name').textContent = cluster.name;
ring.toggle = cluster.allowFaults && toggleLink;
ring.hint();
initSaveButton(cluster);
setInterval(() => document.hidden || timeline.refresh(), REDRAW_MS);
new Charts(cluster);
for (let known = false; !known;) {
  try {
    await chain.begin();
    known = true;
  } catch {
    await new Promise((resolve) => { setTimeout(resolve, 500); });
  }
}
