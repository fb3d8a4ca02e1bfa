// Keys and values: a list by prefix; one key with its history, to be changed or deleted.

import { $, bytes, clock, count, encoded, h, plural, put, shown, toBytes } from './dom.js';
import { lineEndsOf, stored } from './lines.js';
import { proofButton, receiptButton } from './receipt.js';
import { putWithCare } from './write.js';

const SHOWN_TEXT = 120;
const SHOWN_VALUE = 4000;
const MIXED = 'has line ends that this page would change, because they are not all LF or all CR LF: write it with cairn put.';

export class Keys {
  prefix = '';
  pages = 1;

  constructor(cluster) {
    this.cluster = cluster;
    this.list = h('tbody');
    this.more = h('button', { class: 'quiet', hidden: true, onclick: () => { this.pages += 1; this.load(); } }, 'More');
    this.note = h('p', { class: 'quiet', role: 'status' });
    this.detail = h('div', { class: 'detail' });
    const box = h('input', { type: 'search', id: 'prefix', placeholder: 'all keys that begin with …', autocomplete: 'off', spellcheck: 'false',
      oninput: () => { this.prefix = box.value; this.pages = 1; this.load(); } });
    $('keys').append(
      h('div', { class: 'head' }, h('h2', { id: 'keys-title' }, 'Keys'), h('label', { for: 'prefix', class: 'hidden' }, 'Prefix'), box,
        h('button', { onclick: () => this.edit() }, 'New key')),
      h('div', { class: 'columns' },
        h('div', { class: 'wide' }, h('table', {}, h('thead', {}, h('tr', {}, h('th', {}, 'key'), h('th', {}, 'value'), h('th', { class: 'number' }, 'versions'))), this.list), this.note, this.more),
        this.detail));
    this.edit();
    new IntersectionObserver(([seen]) => {
      this.seen = seen.isIntersecting;
      this.update();
    }, { rootMargin: '600px' }).observe($('keys'));
  }

  /** Loads the list again once blocks were decided, at a bounded rate and only if somebody sees it. */
  update() {
    const applied = this.cluster.voice?.now.applied ?? -1;
    if (this.seen && !document.hidden && !this.list.matches(':hover') && applied !== this.applied && !this.waits) {
      this.waits = true;
      setTimeout(async () => {
        this.applied = applied;
        await this.load();
        this.waits = false;
      }, this.applied === undefined ? 0 : 1000);
    }
  }

  /** Loads as many pages as the viewer has asked for. */
  async load() {
    const asked = (this.asked = (this.asked ?? 0) + 1);
    try {
      const rows = [];
      let next;
      for (let page = 0; page < this.pages && next !== null; page += 1) {
        const start = next === undefined ? '' : `&from=${encoded(next)}`;
        const reply = await this.cluster.ask(`/keys?prefix=${encoded(this.prefix)}${start}`);
        if (asked !== this.asked) {
          return;  // A newer request has replaced this one.
        }
        rows.push(...reply.entries.map((entry) => this.row(entry)));
        ({ next } = reply);
      }
      this.list.replaceChildren(...rows);
      this.more.hidden = next === null;
      this.note.textContent = this.list.children.length ? '' : this.prefix ? 'No key begins with that.' : 'There are no keys.';
    } catch (error) {
      this.note.textContent = error.message;
    }
  }

  row({ key, value, version }) {
    const text = shown(value);
    return h('tr', {},
      h('td', {}, h('button', { class: 'key', onclick: () => this.show(key) }, cut(shown(key)))),
      h('td', { class: 'value' }, cut(text)), h('td', { class: 'number' }, count(version)));
  }

  async open(key) {
    const { entries, revision } = await this.cluster.ask(`/history?key=${encoded(key)}`);
    if (entries.length === 0) {
      throw new Error(`The cluster has no version of the key ${shown(key).slice(0, SHOWN_TEXT)}.`);
    }
    this.edit(key, entries, revision > 0);
    this.detail.scrollIntoView({ block: 'nearest' });
  }

  /** As open, with an error shown below the list. */
  show(key) {
    this.open(key).catch((error) => { this.note.textContent = error.message; });
  }

  edit(key, entries = [], hasOlder = false) {
    const now = entries[0];
    const said = h('p', { class: 'quiet', role: 'status' });
    const name = h('input', { id: 'key-name', required: true, autocomplete: 'off', spellcheck: 'false' });
    const old = now && !now.deleted ? now.value : '';
    const ends = typeof old === 'string' ? lineEndsOf(old) : 'none';
    const editable = ends === 'lf' || ends === 'crlf';
    const crlf = h('input', { type: 'checkbox', id: 'key-crlf', checked: ends === 'crlf' });
    const value = h('textarea', { id: 'key-value', rows: 3, spellcheck: 'false', onpaste: (event) => paste(event, crlf, said) });
    value.value = editable ? old : '';
    const path = (verb) => `/${verb}?key=${encoded(key)}&revision=${now && !now.deleted ? now.revision : 0}`;
    const send = async (verb, body) => {
      try {
        const target = key ?? name.value;
        const done = await (key === undefined ? putWithCare(this.cluster, target, body)
          : this.cluster.ask(path(verb), { method: 'POST', body }));
        if (!done) {
          said.textContent = 'The key keeps its value.';
          return;
        }
        await this.open(target).catch(() => this.edit());  // The write is decided, even if this read fails.
        this.detail.querySelector('[role=status]').textContent = `Decided in block ${count(done.slot)}.`;
        this.load();
      } catch (error) {
        said.textContent = error.message;
      }
    };
    const save = (event) => {
      event.preventDefault();
      send('put', stored(value.value, crlf.checked));
    };
    put(this.detail, 
      h('h3', {}, key === undefined ? 'New key' : cut(shown(key))),
      h('form', { onsubmit: save },
        key === undefined && [h('label', { for: 'key-name' }, 'Key'), name],
        editable ? [h('label', { for: 'key-value' }, 'Value'), value, h('label', {}, crlf, ' Lines end with CR LF')]
          : h('p', { class: 'quiet' }, ends === 'mixed' ? `Its value ${MIXED}` : `Its value is not text: ${bytes(atob(old.base64).length)}.`),
        h('div', { class: 'row' }, editable && h('button', {}, 'Put'),
          now && !now.deleted && h('button', { type: 'button', class: 'quiet', onclick: () => send('del') }, 'Delete'),
          key !== undefined && h('button', { type: 'button', class: 'quiet', onclick: () => this.edit() }, 'Close')), said),
      key !== undefined && h('div', { class: 'present' }, proofButton(this.cluster, key, now && !now.deleted)),
      entries.length > 0 && [h('h3', {}, `${hasOlder ? 'The newest ' : ''}${plural(entries.length, 'version')}`),
        h('ol', { class: 'line' }, entries.map((entry) => h('li', {},
          h('time', {}, entry.time ? clock(entry.time / 1000) : 'unknown'),
          h('span', {}, entry.deleted ? h('i', {}, 'deleted') : h('span', { class: 'value' }, cut(shown(entry.value), SHOWN_VALUE)),
            h('small', {}, `block ${count(entry.slot)}, revision ${entry.revision}`),
            receiptButton(this.cluster, key, entry.revision)))))]);
  }
}

/** Pasted lines keep their ends, unless they join lines that are there. */
function paste(event, crlf, said) {
  const text = event.clipboardData.getData('text/plain');
  const ends = lineEndsOf(text);
  const { value, selectionStart, selectionEnd } = event.target;
  if (ends === 'mixed') {
    event.preventDefault();
    said.textContent = `The pasted text ${MIXED}`;
  } else if (text.includes('\n') && !(value.slice(0, selectionStart) + value.slice(selectionEnd)).includes('\n')) {
    crlf.checked = ends === 'crlf';
  }
}

const cut = (text, most = SHOWN_TEXT) => (text.length > most ? `${text.slice(0, most)} … (${bytes(toBytes(text).length)})` : text);
