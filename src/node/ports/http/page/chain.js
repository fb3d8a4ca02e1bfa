// The newest blocks as a row that grows, and one block in full.

import { $, blockName, expandable, formatCount, formatDateTime, formatKey, h, plural, setChildren, shortHash } from './dom.js';
import { transactionLines } from './transaction.js';
import { verify } from './verify.js';

const SHOWN = 16;
const SHOWN_TEXT = 400;
const SEARCHED = 1000;
const PRUNED = 410;  // the status of HTTP

const keyOf = (block) => `${block.hash} ${block.unchanged}`;

export class Chain {
  newest = -1;
  base = 0;
  drawn = 0;

  constructor(cluster, keys) {
    this.cluster = cluster;
    this.keys = keys;
    $('search').addEventListener('submit', (event) => {
      event.preventDefault();
      this.find($('wanted').value);
    });
    $('block').addEventListener('click', (event) => event.target === $('block') && $('block').close());
  }

  async begin() {
    const { blocks } = await this.cluster.ask('/chain?summary');
    blocks.forEach((block) => this.cluster.add(block));
    this.newest = -1;
    this.update();
  }

  update() {
    const { base } = this.cluster;
    const slots = [...this.cluster.blocks.keys()].filter((slot) => slot >= base).sort((a, b) => a - b).slice(-SHOWN);
    const tip = this.cluster.blocks.get(slots.at(-1));
    if (!tip || (tip.slot === this.newest && keyOf(tip) === this.key && base === this.base)) {
      return;
    }
    // A busy chain grows by many blocks at once, and people want to read.
    const many = this.newest >= 0 && slots.filter((slot) => slot > this.newest).length > 2;
    if (many && Date.now() - this.drawn < 1500) {
      return;
    }
    this.drawn = Date.now();
    const row = $('blocks');
    const atEnd = row.scrollLeft + row.clientWidth > row.scrollWidth - 40;
    const old = new Map([...row.children].map((item) => [item.dataset.key, item]));
    const items = slots.flatMap((slot, i) => {
      const gap = i > 0 && slots[i - 1] !== slot - 1;
      return [...(gap ? [h('li', { class: 'gap' }, `${formatCount(slot - slots[i - 1] - 1)} more`)] : []),
        old.get(keyOf(this.cluster.blocks.get(slot))) ?? this.card(this.cluster.blocks.get(slot), this.newest >= 0 && !many)];
    });
    row.replaceChildren(...(slots[0] === base && base > 0 ? [h('li', { class: 'gap' }, `${formatCount(base)} pruned`)] : []), ...items);
    this.base = base;
    this.newest = tip.slot;
    this.key = keyOf(tip);
    if (atEnd || old.size === 0) {
      row.scrollLeft = row.scrollWidth;
    }
  }

  card(block, isNew) {
    const first = block.requests[0];
    const what = blockName(block);
    const notes = [block.unchanged ? 'changed nothing' : first?.may_put && 'conditional', block.count > 1 && `and ${formatCount(block.count - 1)} more`].filter(Boolean);
    return h('li', { 'data-slot': block.slot, 'data-key': keyOf(block), class: isNew ? 'new' : null },
      h('button', { onclick: () => this.open(block.slot), 'aria-label': `Block ${block.slot}: ${what}` },
        h('b', {}, formatCount(block.slot)),
        h('time', {}, block.time ? formatDateTime(block.time / 1000) : 'the beginning'),
        h('span', { class: 'what' }, what),
        h('span', { class: 'quiet' }, notes.join(', ') || '\u00a0'),
        h('span', { class: 'hashes' },
          h('code', { title: 'hash of the block before' }, block.slot ? shortHash(block.prev_hash) : '–'),
          h('code', { title: 'its own hash' }, shortHash(block.hash)))));
  }

  /** White space is part of a key, but not of a slot or a hash. */
  async find(key) {
    const wanted = key.trim();
    $('found').textContent = '';
    try {
      const slot = /^\d[\d,]*$/.test(wanted) ? Number(wanted.replaceAll(',', '')) : null;
      // A hash may consist of digits only.
      const mayBeHash = /^[0-9a-f]{6,64}$/i.test(wanted) && (slot === null || slot > this.newest);
      if (mayBeHash && await this.openHash(wanted.toLowerCase())) {
        // found
      } else if (slot !== null) {
        await this.findNumber(key, slot);
      } else if (key) {
        await this.keys.open(key);
      }
    } catch (error) {
      $('found').textContent = error.message;
    }
  }

  /** A number can name a block, a key, or both. */
  async findNumber(wanted, slot) {
    const isKey = await this.keys.open(wanted).then(() => true, () => false);
    try {
      await this.open(slot);
      $('found').textContent = isKey ? `There is also a key ${formatKey(wanted)}: it is open under Keys.` : '';
    } catch (error) {
      if (!isKey) {
        throw error;
      }
    }
  }

  /** Goes back from the newest block. */
  async openHash(hash) {
    let to = this.newest;
    for (let seen = 0; to >= 0 && seen < SEARCHED;) {
      const { blocks, base = 0 } = await this.cluster.ask(`/chain?summary&to=${to}`);
      const found = blocks.find((block) => block.hash.startsWith(hash));
      if (found) {
        await this.open(found.slot);
        return true;
      }
      seen += blocks.length;
      to = blocks.length && blocks[0].slot > base ? blocks[0].slot - 1 : -1;
    }
    return false;
  }

  async open(slot) {
    const { blocks } = await this.cluster.ask(`/chain?from=${slot}&to=${slot}`);
    if (blocks.length === 0) {
      throw new Error(`There is no block ${formatCount(slot)} yet.`);
    }
    this.show(blocks[0]);
  }

  show(block) {
    const checks = h('ol', { class: 'checks', 'aria-live': 'polite' });
    const row = (name, value) => [h('dt', {}, name), h('dd', {}, value)];
    const step = (to, label) => h('button', {
      class: 'quiet', disabled: to < 0 || to > this.newest, onclick: () => this.open(to).catch(() => {}) }, label);
    setChildren($('block'), 
      h('div', { class: 'head' }, h('h2', { id: 'block-title' }, `Block ${formatCount(block.slot)}`),
        step(block.slot - 1, '← before'), step(block.slot + 1, 'after →'),
        h('button', { class: 'quiet', onclick: () => $('block').close(), 'aria-label': 'Close' }, '✕')),
      h('dl', {}, row('hash', h('code', {}, block.hash)), row('previous', h('code', {}, block.prev_hash)),
        row('nonce', formatCount(block.nonce)),
        row('time', block.time ? new Date(block.time / 1000).toISOString().replace('T', ' ').replace('Z', ' UTC') : 'none')),
      h('button', { onclick: () => this.check(block, checks) }, 'Verify it in this browser'), checks,
      h('h3', {}, plural(block.requests.length, 'request')),
      block.unchanged && h('p', { class: 'quiet' },
        'This block changed nothing. That happens to the retry of an applied request, to a failed condition, and to the delete of a missing key.'),
      h('ol', { class: 'requests' }, block.requests.map((request) => this.request(request))));
    if (!$('block').open) {
      $('block').showModal();
    }
  }

  request({ op, key, value, client, sequence, author, hidden }) {
    if (hidden) {
      return h('li', {}, h('b', {}, 'hidden'), ' ', h('code', {}, shortHash(hidden)), h('small', {}, 'your key has no access to it'));
    }
    const isBytes = typeof value === 'string' || value?.base64 !== undefined;
    const detail = value?.compare ? h('div', {}, expandable(value, SHOWN_TEXT, (txn, most) => transactionLines(txn, most).join('\n')))
      : value?.change ? expandable(value.change, SHOWN_TEXT)
        : value ? [' = ', expandable(isBytes ? value : JSON.stringify(value), SHOWN_TEXT)] : null;
    return h('li', {}, h('b', {}, op), ' ',
      key && h('button', { class: 'key', onclick: () => { $('block').close(); this.keys.show(key); } }, formatKey(key)), detail,
      h('small', {}, client === '0'.repeat(16) ? 'the cluster itself' : `${author ?? `client ${client}`}, request ${formatCount(sequence)}`));
  }

  /** Hashes again what the node has sent, and asks the others whether they have the same. */
  async check(block, list) {
    list.replaceChildren(h('li', {}, 'Reading …'));
    try {
      if (!crypto.subtle) {
        throw new Error('The browser computes hashes only for a page from localhost or over HTTPS.');
      }
      const { voice } = this.cluster;
      if (!voice) {
        throw new Error('No node answers.');
      }
      const read = (slot, node = voice) => this.cluster.ask(`/block?slot=${slot}`, { isFile: true }, node)
        .then(async (file) => new Uint8Array(await file.arrayBuffer()), ({ status }) => (status === PRUNED ? undefined : null));
      const all = await read(block.slot);
      if (!all) {
        throw new Error(`The node ${all === null ? 'did not send' : 'has pruned'} this block.`);
      }
      const previous = block.slot ? await read(block.slot - 1) : null;
      if (block.slot && previous === null) {
        throw new Error('The node did not send the previous block.');
      }
      const checks = await verify(all, block.hash, previous);
      const copies = await Promise.all(this.cluster.up.filter((node) => node.role === 'voter').map((node) => read(block.slot, node).catch(() => null)));
      const equal = copies.filter((copy) => copy?.length === all.length && copy.every((b, i) => b === all[i])).length;
      list.replaceChildren(...checks.map(({ question, computed, expected, ok }) => h('li', { class: ok ? 'ok' : 'wrong' },
        question, h('small', {}, h('code', {}, computed.slice(0, 24)), ok ? ' = ' : ' ≠ ', h('code', {}, expected.slice(0, 24))))),
      ...(previous === undefined ? [h('li', { class: 'quiet' }, 'The block before it is pruned, so its hash is not compared')] : []),
      h('li', { class: equal >= this.cluster.quorum ? 'ok' : 'wrong' }, `${equal} of ${plural(this.cluster.voters.length, 'voter')} sent exactly these bytes`));
    } catch (error) {
      list.replaceChildren(h('li', { class: 'wrong' }, error.message));
    }
  }
}
