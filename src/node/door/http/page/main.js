// The page: who leads, what happens, the chain, the keys; and faults to try.

import { $ } from './dom.js';
import { Cluster } from './cluster.js';
import { Story } from './story.js';
import { Ring } from './ring.js';
import { Disks } from './disks.js';
import { Timeline } from './timeline.js';
import { Members } from './members.js';
import { NodePanel } from './node.js';
import { Chain } from './chain.js';
import { Keys } from './keys.js';
import { WriteForm } from './write.js';
import { Charts } from './charts.js';

const cluster = new Cluster();
const story = new Story(cluster);
const members = new Members(cluster);
const panel = new NodePanel(cluster, members);
const form = new WriteForm(cluster);
const disks = new Disks(cluster);
let selected = 0;

const ring = new Ring(cluster, {
  select(id) {
    selected = id;
    update();
  },
  act: {
    /** Either end can be told. */
    async link(a, b, mend) {
      const path = `/fault?do=${mend ? 'fixLink' : 'failLink'}&a=${a.id}&b=${b.id}`;
      try {
        await cluster.ask(path, { method: 'POST' }, a.up ? a : b);
      } catch (error) {
        $('hint').textContent = error.message;
      }
    },
  },
});

function update() {
  if (!cluster.all.some((node) => node.id === selected)) {
    selected = cluster.leader?.id ?? 0;
  }
  const shown = selected || cluster.all[0]?.id;
  ring.build();
  ring.update(shown);
  disks.update(shown);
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
ring.hint();
new Timeline(cluster);
new Charts(cluster);
for (let known = false; !known;) {
  try {
    await chain.begin();
    known = true;
  } catch {
    await new Promise((resolve) => { setTimeout(resolve, 500); });
  }
}
