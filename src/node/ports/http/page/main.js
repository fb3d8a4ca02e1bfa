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
  $('controls').inert = Boolean(scene);  // Writes and faults would act on the present, which a step does not show.
  story.showUntil(time);
  update();
});
$('pause').onclick = () => (scene ? timeline.goLive() : timeline.go(Infinity));

// A double click's second click would act again, or press a button that the first one has revealed.
document.addEventListener('click', (event) => {
  if (event.detail > 1 && event.target.closest('form button, #faults button, #pause, .link')) {
    event.preventDefault();
    event.stopPropagation();
  }
}, true);

const ring = new Ring({
  select(id) {
    selected = id;
    update();
  },
});

/** Either end of the link can cut or restore it. */
async function toggleLink(a, b) {
  const path = `/fault?do=${cluster.link(a, b) === 'cut' ? 'fixLink' : 'failLink'}&a=${a}&b=${b}`;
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
  ring.update(view, shown, Boolean(scene));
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

// A browser opens only six connections to a port for all its tabs, so a hidden tab gives its own to a visible one.
// A single tab goes on recording while its user works in another window.
const tabs = new BroadcastChannel('cairn');
function announceTab() {
  cluster.isAsleep &&= document.hidden;
  tabs.postMessage(document.hidden);
}
tabs.onmessage = ({ data: isOtherHidden }) => {
  cluster.isAsleep = document.hidden;
  if (isOtherHidden && !document.hidden) {
    announceTab();
  }
};
document.addEventListener('visibilitychange', announceTab);
announceTab();

await cluster.begin();
$('name').textContent = cluster.name;
ring.toggle = cluster.allowFaults && toggleLink;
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
