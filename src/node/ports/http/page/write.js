// The form that writes a key through a chosen node, and the dialog that confirms an overwrite.

import { $, formatCount, formatKey, formatTime, formatValue, h, percentEncode, setChildren, truncate } from './dom.js';

export const CONDITION_FAILED = 412;  // HTTP status
const MAX_TEXT_LENGTH = 300;
const MAX_STATUS_KEY_LENGTH = 30;
const READ_TIMEOUT_MS = 2000;

/** Returns the path that replaces this version of a key, and keeps its lease. */
export const putPath = (key, { deleted, revision, lease }) => `/put?key=${percentEncode(key)}&revision=${deleted ? 0 : revision}${lease ? '&keep_lease=1' : ''}`;

/**
 * Writes a key that the user believes to be new, or unchanged since `revision`. If the key has
 * another version, asks the user first, and replaces only the version that the dialog showed.
 * Returns the reply, or null if nothing was written.
 */
export async function putWithConfirmation(cluster, key, body, { node, revision = 0 } = {}) {
  // Reads first, because a failed condition also takes a block, which would trigger an armed crash.
  let current = await cluster.ask(`/keys?prefix=${percentEncode(key)}`, { timeout: READ_TIMEOUT_MS }, node)
    .then(({ entries }) => entries.find((entry) => entry.key === key) ?? { deleted: true }, () => ({ revision }));
  for (;;) {
    if (!current.deleted && current.revision !== revision && !await confirmReplace(key, current)) {
      return null;
    }
    try {
      return await cluster.ask(putPath(key, current), { method: 'POST', body }, node);
    } catch (error) {
      if (error.status !== CONDITION_FAILED) {
        throw error;
      }
    }
    current = (await cluster.ask(`/history?key=${percentEncode(key)}`, {}, node)).entries[0] ?? { deleted: true };
  }
}

function confirmReplace(key, { value, slot, lease }) {
  const dialog = $('replace');
  const brief = (text) => h('dd', { class: 'value' }, text);
  if (dialog.open) {
    return false;  // The open dialog belongs to another write.
  }
  setChildren(dialog,
    h('h2', { id: 'replace-title' }, 'This key exists. Replace its value?'),
    h('dl', {}, h('dt', {}, 'key'), brief(formatKey(key, MAX_TEXT_LENGTH)), h('dt', {}, 'value'), brief(formatValue(value, MAX_TEXT_LENGTH)), h('dt', {}, 'since'), h('dd', {}, `block ${formatCount(slot)}`),
      lease && [h('dt', {}, 'lease'), h('dd', {}, `${lease}; the new value ends with it too`)]),
    h('form', { method: 'dialog', class: 'row' },
      h('button', { value: 'keep', class: 'quiet', autofocus: true }, 'Keep it'), h('button', { value: 'replace' }, 'Replace it')));
  dialog.returnValue = '';
  dialog.showModal();
  return new Promise((resolve) => {
    dialog.onclose = () => resolve(dialog.returnValue === 'replace');
  });
}

export class WriteForm {
  constructor(cluster) {
    this.cluster = cluster;
    this.written = new Map();  // revisions of this form's writes, replaced without confirmation
    this.pending = new Map();  // the last unanswered write of each key
    $('write').addEventListener('submit', (event) => {
      event.preventDefault();
      this.submit($('write-key').value, $('write-value').value);
    });
  }

  /** Serializes the writes of a key, so that none mistakes an earlier one for another client's. */
  async submit(key, value) {
    const [last, through] = [this.pending.get(key), $('write-node').value];
    if (last?.value !== value || last.through !== through) {
      const write = { value, through, done: this.send(key, value, last?.done) };
      this.pending.set(key, write);
      await write.done;
      if (this.pending.get(key) === write) {
        this.pending.delete(key);
      }
    }
  }

  update() {
    const ids = this.cluster.members.map(({ id }) => String(id));
    if (ids.join() !== this.ids) {
      this.ids = ids.join();
      const chosen = $('write-node').value;
      setChildren($('write-node'), h('option', { value: '' }, 'any node'), ids.map((id) => h('option', { value: id, selected: id === chosen }, `node ${id}`)));
    }
  }

  async send(key, value, earlier) {
    const node = this.cluster.nodes.get(Number($('write-node').value)) || this.cluster.voice;
    // Each write has its own line, which stays until a write begins after it has ended.
    const line = h('span');
    setChildren($('written'), line, [...$('written').querySelectorAll('.waits')]);
    const showStatus = (message, kind = '') => {
      Object.assign(line, { className: kind, title: message });
      setChildren(line, h('time', {}, formatTime(Date.now())), ` ${truncate(formatKey(key), MAX_STATUS_KEY_LENGTH)}: ${message}`);
    };
    if (!node || !node.up) {
      showStatus(`${node ? `Node ${node.id} does not answer` : 'No node answers'}, so nothing was sent.`, 'bad');
      return;
    }
    showStatus(`Writing through node ${node.id}${earlier ? ', after the earlier write of this key' : ''} …`, 'waits');
    await earlier;
    try {
      const reply = await putWithConfirmation(this.cluster, key, value, { node, revision: this.written.get(key) });
      if (reply) {
        this.written.set(key, reply.revision);
        showStatus(`Node ${node.id} answered: decided in block ${formatCount(reply.slot)}.`, 'good');
      } else {
        showStatus('The key keeps its value.');
      }
    } catch (error) {
      showStatus(error.status && !error.isUnknown ? `Node ${node.id} answered: ${error.message}` : error.message, 'bad');
    }
  }
}
