// Shows the state at a step (replay.js) in the form that the headline, the ring and the grid of disks take. Pure.

import { count, listed, nodes, slots } from './dom.js';
import { UNKNOWN } from './replay.js';
import { clause, sentence, text } from './sentences.js';

export class Scene {
  /** `states` is the result of stateAt. The grid marks the node of the step, and shows a block that it loses. */
  constructor(states, { ids, voters, origins }, step) {
    const all = ids.map((id) => ({ id, ...states.get(id) ?? UNKNOWN }));
    const round = ({ disk }) => parseInt(disk?.promised, 10) || 0;
    const [leader] = all.filter(({ role }) => role === 'leader').sort((a, b) => round(b) - round(a));
    Object.assign(this, { ids, voters, origins, step, all, leader });
  }

  node(id) { return this.all.find((node) => node.id === id) ?? UNKNOWN; }
  idsWith(test) { return this.all.filter(test).map(({ id }) => id); }

  link(a, b) {
    const [one, other] = [this.node(a), this.node(b)];
    return one.cuts.includes(b) || other.cuts.includes(a) ? 'cut' : one.up && other.up ? 'up' : 'silent';
  }

  badge(id) {
    const { up, role } = this.node(id);
    if (!up) {
      return { word: up === null ? 'unknown' : 'down', kind: 'away' };
    }
    if (role === 'leader') {
      return id === this.leader.id ? { word: role, kind: role } : { word: 'old leader', kind: 'bad' };
    }
    return { word: role ?? 'up', kind: role === 'candidate' ? role : 'good' };
  }

  headline() {
    const { leader, voters } = this;
    const quorum = Math.floor(voters / 2) + 1;
    const [down, unknown] = [false, null].map((value) => this.idsWith(({ up }) => up === value));
    const candidates = this.idsWith(({ role }) => role === 'candidate');
    const hasMajority = this.ids.length - down.length >= quorum;
    const words = !hasMajority ? 'There is no majority' : candidates.length > 0 ? clause(candidates, 'asks for promises', 'ask for promises')
      : leader ? `Node ${leader.id} leads` : this.all.every(({ up, role }) => up === false || role) ? 'No node leads' : 'The leader is unknown';
    const ballot = (candidates.length > 0 ? this.node(candidates[0]) : leader)?.disk?.promised;
    const promised = ballot ? this.idsWith(({ disk }) => disk?.promised === ballot) : [];
    return {
      kind: !hasMajority ? 'bad' : leader && down.length + unknown.length + candidates.length === 0 ? 'good' : 'busy',
      words: sentence([words, clause(down, 'is down', 'are down')].filter(Boolean).join('; ')),
      reason: text(ballot && `Ballot ${ballot} is promised on the disk${promised.length === 1 ? '' : 's'} of ${nodes(promised)}; a majority is ${quorum} of ${voters}.`,
        unknown.length > 0 && `The recording does not show the state of ${nodes(unknown)} here.`),
    };
  }

  /** Returns the same form as gridOf in rows.js. */
  grid(width) {
    const last = Math.min(Math.max(width, ...this.all.map(({ disk }) => disk?.tip ?? 0)), Math.max((this.step.lost?.slot ?? Infinity) + 1, width));
    const shown = Array.from({ length: width }, (_, i) => last - width + 1 + i);
    return { shown, rows: this.all.map((node) => ({
      id: node.id, acts: node.id === this.step.node, source: node.isStale ? 'last report' : node.up === false ? 'last sync' : 'node', facts: node.disk, cells: shown.map((slot) => this.cell(node, slot)) })) };
  }

  cell({ disk, decided, isStale }, slot) {
    const { origins } = this;
    if (!disk || slot > disk.tip) {
      return { slot, state: disk && !isStale ? 'empty' : 'unknown' };
    }
    const origin = disk.origins.get(slot);
    if (!origin || (slot <= decided && origins.hasWon(origin))) {
      return slot <= decided ? { slot, state: 'decided', block: origins.chain.get(slot) } : { slot, state: 'accepted' };
    }
    // The block competes with one that is decided by now, or that is accepted in a later ballot.
    const rivals = this.all.filter((other) => other.disk?.tip >= slot && (other.decided >= slot || parseInt(other.disk.accepted, 10) > parseInt(disk.accepted, 10)));
    const variant = Number(rivals.some((other) => origins.differ(origin, other.disk.origins.get(slot) ?? origins.winnerOf(slot))));
    return { slot, state: 'accepted', block: origins.blockOf(origin), variant };
  }

  caption(_, selected) {
    const down = this.all.filter(({ up, disk }) => up === false && disk);
    const node = down.find(({ id }) => id === selected) ?? down[0];
    if (!node) {
      return this.all.every(({ disk }) => disk) ? 'Each row shows what the node had synced at this step. A block is decided once the leader knows that a majority has it.'
        : '? marks a disk that the recording does not show at this step.';
    }
    const { promised, tip } = node.disk;
    return `Node ${node.id} is down. ${node.isStale ? 'By its last report' : 'Its disk shows that'} it had ${listed([promised ? `promised ballot ${promised}` : 'promised nothing',
      tip > node.decided ? `accepted ${slots(node.decided + 1, tip)}, with no decision stored` : `stored the blocks up to slot ${count(tip)}`])}.`;
  }
}
