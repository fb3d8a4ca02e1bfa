// Draws the grid of disks that rows.js computes.

import { $, count, h, nameOf, put } from './dom.js';
import { captionOf, gridOf } from './rows.js';

const MOST_SLOTS = 8;
const LABELS_PX = 190;
const CELL_PX = 47;

export class Disks {
  constructor(cluster) {
    this.cluster = cluster;
    new ResizeObserver(() => this.update()).observe($('disks'));
  }

  update(selected = this.selected) {
    this.selected = selected;
    const { all, blocks } = this.cluster;
    const width = Math.min(Math.max(Math.floor(($('grid').clientWidth - LABELS_PX) / CELL_PX), 3), MOST_SLOTS);
    const grid = gridOf(all, blocks, width);
    const table = h('table', {},
      h('tr', {}, ['node', 'promised', 'accepted'].map((name) => h('th', { scope: 'col', class: 'label' }, name)),
        grid.shown.map((slot, i) => h('th', { scope: 'col', title: `slot ${count(slot)}` },
          slot > 99999 ? `…${String(slot).slice(-3)}` : `${i === 0 && slot < 100 ? 'slot ' : ''}${slot}`))),
      grid.rows.map((row) => this.row(row)));
    // Replacing an unchanged table would close its tooltips.
    if (!table.isEqualNode($('grid').firstChild)) {
      put($('grid'), table);
    }
    $('caption').textContent = captionOf(grid, selected);
  }

  row({ id, source, facts, cells }) {
    const { word } = this.cluster.badge(id);
    return h('tr', { 'data-node': id, 'data-source': source },
      h('th', { scope: 'row', title: `As its ${source === 'node' ? 'status' : source} shows` },
        h('b', {}, id), ['leader', 'down'].includes(word) && h('span', { class: word }, ` ${word}`)),
      [facts?.promised, facts?.accepted].map((ballot) => h('td', {}, ballot ?? '–')),
      cells.map(({ slot, state, block, variant }) => {
        const title = `Slot ${count(slot)}: ${state}${block?.requests ? `, ${nameOf(block)}` : ''}${variant ? ', competes with another block' : ''}`;
        return h('td', {}, h('code', { class: `cell ${state}${variant ? ' rival' : ''}`, 'data-slot': slot, role: 'img', title },
          block ? `${variant ? '≠' : ''}${block.hash.slice(0, variant ? 3 : 4)}` : { unknown: '?', empty: '·', pruned: '–' }[state]));
      }));
  }
}
