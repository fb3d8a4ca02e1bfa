// Draws the grid of disks for the live cluster (grid.js) or for a timeline step (scene.js).

import { $, blockLabel, formatCount, h, rem, setChildren } from './dom.js';

const MAX_SLOTS = 8;
const [LABELS_REM, CELL_REM] = [13.2, 5.9];

export class Disks {
  constructor() {
    new ResizeObserver(() => this.update()).observe($('disks'));
    $('hashes').onchange = () => this.update();
  }

  /** `view` is a Cluster or a Scene. */
  update(view = this.view, selected = this.selected) {
    Object.assign(this, { view, selected });
    if (!view) {
      return;
    }
    const grid = view.grid(Math.min(Math.max(Math.floor(($('grid').clientWidth / rem() - LABELS_REM) / CELL_REM), 2), MAX_SLOTS));
    const table = h('table', {},
      h('tr', {}, ['node', 'promised', 'accepted'].map((name) => h('th', { scope: 'col', class: 'label' }, name)),
        grid.slots.map((slot) => h('th', { scope: 'col', title: `slot ${formatCount(slot)}` }, slot > 99999 ? `…${String(slot).slice(-3)}` : `slot ${slot}`))),
      grid.rows.map((row) => this.row(row)));
    // Replacing an unchanged table would close its tooltips.
    if (!table.isEqualNode($('grid').firstChild)) {
      setChildren($('grid'), table);
    }
    $('caption').textContent = view.caption(grid, selected);
  }

  row({ id, isActive, source, disk, cells }) {
    const { word } = this.view.badge(id);
    const isBehind = disk?.tip < cells[0].slot - 1;
    return h('tr', { 'data-node': id, 'data-source': source, class: isActive && 'acts' },
      h('th', { scope: 'row', title: source !== 'node' && `As its ${source} shows` },
        h('b', {}, id), ['leader', 'down'].includes(word) && h('span', { class: word }, ` ${word}`)),
      [disk?.promised, disk?.accepted].map((ballot) => h('td', {}, ballot ?? (disk ? '–' : '?'))),
      isBehind ? h('td', { colspan: cells.length, class: 'behind' }, `← its log ends at slot ${formatCount(disk.tip)}`) : cells.map(drawCell));
  }
}

function drawCell({ slot, state, block, variant }) {
  const label = block?.requests && blockLabel(block);
  const isNoOp = state === 'decided' && block?.unchanged;
  const title = [`Slot ${formatCount(slot)}: ${state}`, label, isNoOp && 'changed nothing', block && `hash ${block.hash.slice(0, 12)}`, variant && 'competes with another block'].filter(Boolean).join(', ');
  // Keys often share a prefix, which would fill the cell.
  const shortLabel = block?.requests?.[0]?.value ? label.replace(/^[^=]*\/(?=[^=])/, '…/') : label;
  const content = block ? ($('hashes').checked || !label ? block.hash.slice(0, 6) : isNoOp ? 'no change' : shortLabel) : { unknown: '?', empty: '·', pruned: '–' }[state] ?? 'block';
  return h('td', {}, h('span', { class: `cell ${state}${variant ? ' rival' : ''}`, 'data-slot': slot, role: 'img', title }, variant ? '≠ ' : '', content));
}
