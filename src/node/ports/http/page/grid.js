// Builds the live grid of disks, which shows each node's block in each recent slot. Pure.

import { capitalize, formatCount, formatList, formatNodes, formatSlots, quoteValue } from './dom.js';

/**
 * Returns the `width` newest slots and a row for each node of cluster.js. `chain` maps slots to
 * decided blocks. A cell's state is 'empty', 'accepted', 'decided', 'pruned', or 'unknown' if the
 * node has not confirmed that the block is on its disk. Its `variant` is above 0 if another block
 * in the slot is decided or has a later round.
 */
export function buildGrid(nodes, chain, width) {
  const rows = nodes.map(({ id, up, now, undecided = [], directory }) => {
    const stored = !up && Number.isInteger(directory?.tip) ? directory : null;
    return { id, source: up ? 'node' : stored ? 'directory' : 'last report', disk: stored ?? now, blocks: stored?.blocks ?? undecided,
      problem: up ? null : directory?.problems[0], cells: [] };
  });
  const first = Math.max(1, ...rows.map(({ disk }) => (disk?.tip ?? 0) - width + 1));
  const columns = Array.from({ length: width }, (_, i) => first + i);
  for (const slot of columns) {
    const cells = rows.map((row) => buildCell(row, slot, chain));
    const held = cells.filter(({ block }) => block).sort((a, b) => b.round - a.round).map(({ block }) => block);
    const hashes = [...new Set([chain.get(slot), ...held].filter(Boolean).map(({ hash }) => hash))];
    cells.forEach((cell, i) => rows[i].cells.push({ ...cell, slot, variant: Math.max(hashes.indexOf(cell.block?.hash), 0) }));
  }
  return { slots: columns, rows };
}

/** Converts a block from a stopped node's directory into a block summary with `requests`. */
export function summarizeStoredBlock({ first_request: request, ...block }) {
  const quoted = (bytes) => quoteValue(bytes, 60);
  const put = request?.op === 'put' ? { put: request.key, value: request.value } : request?.value?.then?.length === 1 && request.value.then[0];
  return !request?.op ? block : { ...block, requests: [put?.put ? { op: 'put', key: quoted(put.put), value: quoted(put.value ?? '') } : { op: request.op, key: quoted(request.key) }] };
}

function buildCell({ source, disk, blocks }, slot, chain) {
  if (!disk || slot > disk.tip || slot < disk.base) {
    return { state: !disk ? 'unknown' : slot < disk.base ? 'pruned' : source === 'last report' ? 'unknown' : 'empty' };
  }
  const round = parseInt(disk.accepted, 10) || 0;
  // A node applies a block only when its own disk has it.
  if (source !== 'directory' && slot <= disk.applied) {
    return { state: 'decided', block: chain.get(slot), round };
  }
  const stored = blocks.find((each) => each.slot === slot && each.hash);
  const block = stored && stored.hash === chain.get(slot)?.hash ? chain.get(slot) : stored;
  return { state: !block ? 'unknown' : slot <= disk.decided ? 'decided' : 'accepted', block, round };
}

/** Explains the most notable part of the grid. Among down nodes, it prefers the selected node. */
export function gridCaption({ rows }, selected) {
  const silent = rows.filter(({ source, disk, problem }) => source !== 'node' && (disk || problem));
  const row = silent.find(({ id }) => id === selected) ?? silent[0];
  if (row?.problem) {
    return `Node ${row.id}'s directory: ${row.problem}`;
  }
  if (row?.disk.power_loss) {
    return `${capitalize(row.disk.power_loss)}.`;
  }
  if (row) {
    const { promised, decided, tip } = row.disk;
    return `Node ${row.id}'s ${row.source} shows that it had ${formatList([promised ? `promised ballot ${promised}` : 'promised nothing',
      tip > decided ? `accepted ${formatSlots(decided + 1, tip)}, with no decision stored` : `stored the decided blocks up to slot ${formatCount(tip)}`])}.${
      row.cells.some(({ variant }) => variant > 0) ? ' ≠: its peers have another block.' : ''}`;
  }
  const idsWithCell = (test) => rows.filter(({ cells }) => cells.some(test)).map(({ id }) => id);
  const rivals = idsWithCell(({ variant }) => variant > 0);
  const ballot = rows.find(({ disk }) => disk?.promised)?.disk.promised;
  return rivals.length > 0 ? `Only one block can be decided in a slot: ≠ marks a competing block at ${formatNodes(rivals)}.`
    : `${ballot ? `Ballot ${ballot} is round ${ballot.replace('.', ' of node ')}. ` : ''}A node decides a block once it knows that a majority has synced it.`;
}
