// The list of keys by prefix, and beside it the open key (editor.js).

import { $, formatCount, formatKey, formatValue, h, percentEncode, setChildren } from './dom.js';
import { Editor } from './editor.js';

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

  /** Reloads the list and the open key after a decision or a failed read, at a bounded rate and only if somebody sees them. */
  update() {
    const applied = this.cluster.voice?.now.applied ?? -1;
    const parts = this.list.matches(':hover') && !this.failed ? [this.editor] : [this, this.editor];
    for (const part of this.seen && !document.hidden ? parts : []) {
      if ((applied !== part.applied || part.failed) && !part.waits) {
        part.waits = true;
        setTimeout(async () => {
          part.applied = applied;
          await part.load();
          part.waits = false;
        }, part.applied === undefined ? 0 : 1000);
      }
    }
  }

  /** Loads as many pages as the viewer has asked for. */
  async load() {
    const asked = (this.asked = (this.asked ?? 0) + 1);
    try {
      const rows = [];
      let next;
      for (let page = 0; page < this.pages && next !== null; page += 1) {
        const start = next === undefined ? '' : `&from=${percentEncode(next)}`;
        const reply = await this.cluster.ask(`/keys?prefix=${percentEncode(this.prefix)}${start}`);
        if (asked !== this.asked) {
          return;  // A newer request has replaced this one.
        }
        rows.push(...reply.entries);
        ({ next } = reply);
      }
      const revisions = JSON.stringify(rows.map(({ key, revision }) => [key, revision]));
      if (revisions !== this.revisions) {  // A redraw would take the focus from a key's button.
        this.revisions = revisions;
        this.list.replaceChildren(...rows.map((entry) => this.row(entry)));
      }
      this.more.hidden = next === null;
      this.failed = false;
      this.note.textContent = this.list.children.length ? '' : this.prefix ? 'No key begins with that.' : 'There are no keys.';
    } catch (error) {
      if (asked === this.asked) {
        this.failed = true;
        this.note.textContent = error.message;
      }
    }
  }

  row({ key, value, version }) {
    return h('tr', {},
      h('td', {}, h('button', { class: 'key', onclick: () => this.show(key) }, formatKey(key))),
      h('td', { class: 'value' }, formatValue(value)), h('td', { class: 'number' }, formatCount(version)));
  }

  async open(key) {
    const opened = (this.opened = {});
    const page = await this.cluster.ask(`/history?key=${percentEncode(key)}`);
    if (page.entries.length === 0) {
      throw new Error(`The cluster has no version of the key ${formatKey(key)}.`);
    }
    if (opened === this.opened) {
      this.edit(key, page);
      this.detail.scrollIntoView({ block: 'nearest' });
    }
  }

  /** As open, with an error shown below the list. */
  show(key) {
    this.open(key).catch((error) => { this.note.textContent = error.message; });
  }

  /** Without a key, shows the form for a new one. */
  edit(key, page) {
    this.editor = new Editor(this, key, page);
    setChildren(this.detail, this.editor.elements);
  }
}
