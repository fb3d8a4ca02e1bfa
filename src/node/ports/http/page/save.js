// Saves the page's recording as one HTML file. `cairn trace --html` fills the same template.

import { $, h } from './dom.js';
import { request } from './request.js';

export function initSaveButton(cluster) {
  // The template is loaded early, so that the button still works when all nodes are gone.
  const load = () => request('recording.template').then((reply) => (reply.ok ? reply.text() : null), () => null);
  const early = load();
  $('save').onclick = async () => {
    const template = await early ?? await load();
    if (!template) {
      $('sentence').textContent = 'The recording can\'t be saved while the server of this page does not answer.';
      return;
    }
    const data = { name: cluster.name, ids: cluster.ids, events: cluster.recording.all() };
    // Without "<", no key or value can end the script element that holds the data.
    const html = template.replace('"RECORDING"', () => JSON.stringify(data).replace(/</g, '\\u003c'));
    const href = URL.createObjectURL(new Blob([html], { type: 'text/html' }));
    h('a', { href, download: 'cairn-recording.html' }).click();
    setTimeout(() => URL.revokeObjectURL(href), 60000);
  };
}
