// The editor that changes or deletes a key and lists its history. It also creates new keys.

import { expandable, formatBytes, formatCount, formatDateTime, formatKey, h, percentEncode, plural, setChildren, toBytes } from './dom.js';
import { detectLineEnds, restoreLineEnds } from './lines.js';
import { proofButton, receiptButton } from './receipt.js';
import { CONDITION_FAILED, putPath, putWithConfirmation } from './write.js';

const MAX_KEY_LENGTH = 300;
const MAX_VALUE_LENGTH = 4000;
/** Once the list has this length, new versions displace the oldest. */
const MAX_VERSIONS = 1000;
const MIXED_LINE_ENDS = 'has line ends that this page would change, because they are not all LF or all CR LF: write it with cairn put.';

export class Editor {
  /** `page` is a reply from /history. */
  constructor(keys, key, page = { entries: [], revision: 0 }) {
    Object.assign(this, { keys, cluster: keys.cluster, key });
    this.versions = [];  // newest first, each with its list item
    this.older = 0;  // the revision at which the history continues; 0 if it is complete
    this.base = null;  // the version in the form; a write is conditional on its revision
    this.status = h('p', { class: 'quiet', role: 'status' });
    this.name = h('input', { id: 'key-name', required: true, autocomplete: 'off', spellcheck: 'false' });
    this.crlf = h('input', { type: 'checkbox', id: 'key-crlf' });
    this.value = h('textarea', { id: 'key-value', rows: 3, spellcheck: 'false', onpaste: (event) => onPaste(event, this.crlf, this.status) });
    this.fields = h('div', {}, h('label', { for: 'key-value' }, 'Value'), this.value, h('label', {}, this.crlf, ' Lines end with CR LF'));
    this.put = h('button', {}, 'Put');
    this.delete = h('button', { type: 'button', class: 'quiet', onclick: () => this.send('del') }, 'Delete');
    this.more = h('button', { class: 'quiet older', onclick: () => this.load(this.older) }, 'Older versions');
    [this.remark, this.proof, this.title, this.list, this.error] = [['p', 'quiet'], ['div', 'present'], ['h3'], ['ol', 'line'], ['p', 'quiet']]
      .map(([tag, name]) => h(tag, { class: name }));
    this.elements = [
      h('h3', {}, key === undefined ? 'New key' : expandable(key, MAX_KEY_LENGTH, formatKey)),
      h('form', { onsubmit: (event) => { event.preventDefault(); this.send('put', this.draft); } },
        key === undefined && [h('label', { for: 'key-name' }, 'Key'), this.name], this.fields, this.remark,
        h('div', { class: 'row' }, this.put, this.delete,
          key !== undefined && h('button', { type: 'button', class: 'quiet', onclick: () => keys.edit() }, 'Close')), this.status),
      key !== undefined && [this.proof, this.title, this.list, this.error, this.more]];
    this.show(page.entries, page.revision);
  }

  get draft() { return restoreLineEnds(this.value.value, this.crlf.checked); }

  /**
   * Loads the newest versions, or those from revision `below` down. Loads run one at a time, so a
   * late reply can't replace a newer one.
   */
  load(below = 0) {
    this.loaded = Promise.resolve(this.loaded).then(async () => {
      if (this.key !== undefined && (below === 0 || below === this.older)) {
        const { entries, revision } = await this.cluster.ask(`/history?key=${percentEncode(this.key)}&below=${below}`);
        const at = this.versions.findIndex((each) => each.revision === revision);
        const all = below ? [...this.versions, ...entries] : [...entries, ...(at < 0 ? [] : this.versions.slice(at))];
        const [dropped] = below ? [] : all.splice(Math.max(this.versions.length, MAX_VERSIONS));
        this.show(all, dropped?.revision ?? (at < 0 ? revision : this.older));
      }
    }).then(() => '', (error) => error.message).then((message) => {
      this.failed = message !== '' && below === 0;
      this.error.textContent = message;
    });
    return this.loaded;
  }

  show(entries, older) {
    const items = new Map(this.versions.map(({ revision, item }) => [revision, item]));
    const isChanged = !this.base || entries[0]?.revision !== this.versions[0]?.revision;
    this.versions = entries.map((entry) => ({ ...entry, item: items.get(entry.revision) ?? this.item(entry) }));
    this.older = older;
    this.more.hidden = older === 0;
    this.title.textContent = `${older ? 'The newest ' : ''}${plural(entries.length, 'version')}`;
    if (isChanged || entries.length !== items.size) {
      setChildren(this.list, this.versions.map(({ item }) => item));
    }
    if (isChanged) {
      setChildren(this.proof, this.key !== undefined && proofButton(this.cluster, this.key, this.latest.revision > 0));
      this.fill();
    }
  }

  /** The newest version. An absent key has revision 0. */
  get latest() { return this.versions[0]?.deleted === false ? this.versions[0] : { revision: 0, value: '' }; }

  /** Fills the form from the newest version, unless that would discard what the user has typed. */
  fill() {
    const { revision, value, lease } = this.latest;
    this.delete.hidden = revision === 0;
    if (this.base && !this.fields.hidden && this.draft !== this.base.value && this.draft !== value) {
      this.remark.textContent = 'The key has changed since you began to edit it.';
      return;
    }
    const ends = typeof value === 'string' ? detectLineEnds(value) : 'none';
    this.base = this.latest;
    this.fields.hidden = this.put.hidden = ends === 'none' || ends === 'mixed';
    this.value.value = this.fields.hidden ? '' : value;
    this.crlf.checked = ends === 'crlf';
    this.remark.textContent = { none: `Its value is not text: ${formatBytes(toBytes(value).length)}.`, mixed: `Its value ${MIXED_LINE_ENDS}` }[ends]
      ?? (lease ? `It ends with the lease ${lease}, also after a Put.` : '');
  }

  item({ time, deleted, value, slot, revision }) {
    return h('li', {}, h('time', {}, time ? formatDateTime(time / 1000) : 'unknown'),
      h('span', {}, deleted ? h('i', {}, 'deleted') : expandable(value, MAX_VALUE_LENGTH),
        h('small', {}, `block ${formatCount(slot)}, revision ${revision}`), receiptButton(this.cluster, this.key, revision)));
  }

  async send(operation, body) {
    const { keys, cluster, key } = this;
    const target = key ?? this.name.value;
    this.put.disabled = this.delete.disabled = true;
    this.status.textContent = 'Writing …';
    try {
      const reply = await (key === undefined ? putWithConfirmation(cluster, target, body)
        : cluster.ask(operation === 'put' ? putPath(key, this.base) : `/del?key=${percentEncode(key)}&revision=${this.base.revision}`, { method: 'POST', body }));
      // The write is decided, even if this read fails.
      const page = reply && await cluster.ask(`/history?key=${percentEncode(target)}`).catch(() => undefined);
      if (reply && keys.editor === this) {
        keys.edit(target, page);
        keys.editor.status.textContent = `Decided in block ${formatCount(reply.slot)}.`;
        keys.load();
      }
      this.status.textContent = reply ? '' : 'The key keeps its value.';
    } catch (error) {
      if (error.status === CONDITION_FAILED) {
        await this.load();
        // The user now sees this version, so the next write may replace it.
        this.base = this.latest;
      }
      this.status.textContent = error.message;
    }
    this.put.disabled = this.delete.disabled = false;
  }
}

/** Adopts the line ends of pasted text, unless the box keeps other lines. Rejects mixed ends. */
function onPaste(event, crlf, status) {
  const text = event.clipboardData.getData('text/plain');
  const ends = detectLineEnds(text);
  const { value, selectionStart, selectionEnd } = event.target;
  if (ends === 'mixed') {
    event.preventDefault();
    status.textContent = `The pasted text ${MIXED_LINE_ENDS}`;
  } else if (text.includes('\n') && !(value.slice(0, selectionStart) + value.slice(selectionEnd)).includes('\n')) {
    crlf.checked = ends === 'crlf';
  }
}
