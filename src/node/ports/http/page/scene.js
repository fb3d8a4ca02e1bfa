// Presents the state at a timeline step (replay.js) through the same interface as Cluster, for the
// headline, the ring and the grid of disks. Pure.

import { formatCount, formatList, formatNodes, formatSlots } from './dom.js';
import { newestTable, UNKNOWN } from './replay.js';
import { clause, describeWrites, joinSentences, listProblems, sentence } from './describe.js';
import { assess, linkName, nodeBadge } from './state.js';

export class Scene {
  /** `states` comes from stateAt. The grid marks the node of `step`, and shows a block it loses. */
  constructor(states, { ids, catalog }, step) {
    const table = newestTable(states);
    const roleOf = (id, source = table) => (source ? source.members.find((member) => member.id === id)?.role ?? null : 'voter');
    // A node without events is down if the others report that they do not hear it.
    const inferState = (id) => {
      const links = [...states.values()].map((state) => state?.up && state.links?.[id]);
      return links.includes('silent') && !links.includes('up') ? { ...UNKNOWN, up: false, disk: catalog.firstDisks.get(id), decided: catalog.firstDisks.get(id)?.decided ?? 0 } : UNKNOWN;
    };
    const all = [...new Set([...ids, ...table?.members.map(({ id }) => id) ?? []])].sort()
      .map((id) => ({ id, ...states.get(id) ?? inferState(id) })).filter(({ id, up }) => up || roleOf(id));
    Object.assign(this, { ids: all.map(({ id }) => id), table, catalog, step, all });
    // A node in an unknown state counts as a follower, so that assess() reports no false outage.
    this.state = assess(all.map(({ id, up, role, cuts, lost, faults, full, disk, decided, table: own }) => ({
      id, role: roleOf(id), up: up !== false, removed: role === 'removed', joins: roleOf(id) === 'joining' || (roleOf(id) === 'voter' && roleOf(id, own) !== 'voter'),
      now: { role: role ?? 'follower', quorum: true, ballot: disk?.promised, full, decided, faults: Object.fromEntries(faults.map((name) => [name, true])),
        links: Object.fromEntries([...lost.filter((peer) => this.node(peer).lost.includes(id)).map((peer) => [peer, 'silent']), ...cuts.map((peer) => [peer, 'cut'])]) } })));
  }

  node(id) { return this.all.find((node) => node.id === id) ?? UNKNOWN; }
  idsWith(test) { return this.all.filter(test).map(({ id }) => id); }

  link(a, b) {
    const link = this.state.links.get(linkName(a, b));
    return link === 'cut' || (this.node(a).up && this.node(b).up) ? link : 'silent';
  }

  badge(id) {
    const { up, role } = this.node(id);
    const { word, kind } = nodeBadge(this.state.nodes.find((node) => node.id === id), this.state);
    if (up === null || (up && !role)) {
      return up ? { word: 'up', kind: 'good' } : { word: 'unknown', kind: 'away' };
    }
    return !up || ['bad', 'away'].includes(kind) ? { word, kind } : role === 'candidate' ? { word: role, kind: role }
      : role === 'leader' && id !== this.state.leader ? { word: 'old leader', kind: 'bad' } : { word, kind };
  }

  headline() {
    const { state, table } = this;
    const unknown = this.idsWith(({ up, role }) => up !== false && !role);
    const candidates = this.idsWith(({ up, role }) => up && role === 'candidate');
    const isBlocked = table && state.writes === 'no majority';
    const words = isBlocked ? 'There is no majority' : state.writes === 'forming' ? 'A new cluster is forming'
      : candidates.length > 0 ? clause(candidates, 'asks for promises', 'ask for promises')
        : state.leader ? `Node ${state.leader} leads${{ full: ', but writes are refused', held: ', but writes wait' }[state.writes] ?? ''}`
          : unknown.length > 0 ? 'The leader is unknown' : 'No node leads a majority';
    const [worst, ...more] = [isBlocked && state.groups.length > 1 && 'the network is split', ...listProblems(state)].filter(Boolean);
    const ballot = this.node(candidates[0] ?? state.leader).disk?.promised;
    const promised = ballot ? this.idsWith(({ disk }) => disk?.promised === ballot) : [];
    return {
      kind: isBlocked || state.writes === 'full' ? 'bad' : state.writes === 'go' && !worst && unknown.length + candidates.length === 0 ? 'good' : 'busy',
      words: sentence([words, worst].filter(Boolean).join('; ')),
      reason: joinSentences(more.map(sentence), (isBlocked || ['full', 'held'].includes(state.writes)) && describeWrites(state),
        ballot && `Ballot ${ballot} is promised on the disk${promised.length === 1 ? '' : 's'} of ${formatNodes(promised)}.`,
        table && `A majority is ${state.quorum} of ${state.voters}.`,
        unknown.length > 0 && `The recording does not show the state of ${formatNodes(unknown)} here.`),
    };
  }

  /** Returns a grid in the format of buildGrid in grid.js. */
  grid(width) {
    const last = Math.min(Math.max(width, ...this.all.map(({ disk }) => disk?.tip ?? 0)), Math.max((this.step.lost?.slot ?? Infinity) + 1, width));
    const slots = Array.from({ length: width }, (_, i) => last - width + 1 + i);
    return { slots, rows: this.all.map((node) => ({
      id: node.id, isActive: node.id === this.step.node, source: node.isStale ? 'last report' : node.up === false ? 'last sync' : 'node', disk: node.disk, cells: slots.map((slot) => this.cell(node, slot)) })) };
  }

  cell({ disk, decided, isStale }, slot) {
    const { catalog } = this;
    if (!disk || slot > disk.tip) {
      return { slot, state: disk && !isStale ? 'empty' : 'unknown' };
    }
    // A node may learn of a decision before the decided block replaces another block on its disk.
    const hash = disk.hashes.get(slot) ?? (slot <= disk.decided ? catalog.chain.get(slot) : undefined);
    if (slot <= disk.decided || (slot <= decided && (!hash || catalog.decided.has(hash) || !catalog.chain.has(slot)))) {
      return { slot, state: 'decided', block: catalog.summarizeBlock(hash) };
    }
    // A rival is a block that is decided by now, or that was accepted in a later ballot.
    const rivalOf = (other) => (other.decided >= slot ? catalog.chain.get(slot)
      : parseInt(other.disk?.accepted, 10) > parseInt(disk.accepted, 10) && other.disk.hashes.get(slot));
    return { slot, state: 'accepted', block: catalog.summarizeBlock(hash), variant: Number(Boolean(hash) && this.all.map(rivalOf).some((rival) => rival && rival !== hash)) };
  }

  caption(_, selected) {
    const down = this.all.filter(({ up, disk }) => up === false && disk);
    const node = down.find(({ id }) => id === selected) ?? down[0];
    if (!node) {
      return this.all.every(({ disk }) => disk) ? 'Each row shows what the node had synced at this step. A node decides a block once it knows that a majority has synced it.'
        : '? marks a disk that the recording does not show at this step.';
    }
    const { promised, tip } = node.disk;
    return `Node ${node.id} is down. ${node.isStale ? 'By its last report' : 'Its disk shows that'} it had ${formatList([promised ? `promised ballot ${promised}` : 'promised nothing',
      tip > node.decided ? `accepted ${formatSlots(node.decided + 1, tip)}, with no decision stored` : `stored the blocks up to slot ${formatCount(tip)}`])}.`;
  }
}
