// Works out which block a log holds in a slot, because trace events carry no hashes. Pure.
//
// A log that is accepted in a ballot is a prefix of that leader's log (rule R4), and the leader has either
// created each block or adopted it from an older ballot (R3). So the oldest such ballot and the slot
// identify a block. That pair is the block's origin, such as "1.5/4".

/** Only this many of the newest slots of a log are followed. */
const FOLLOWED = 64;

const compareBallots = (a, b) => (a ?? '').localeCompare(b ?? '', 'en', { numeric: true });
const compareLogs = (a, b) => compareBallots(a.accepted, b.accepted) || (a.slot ?? 0) - (b.slot ?? 0);
export const ownerOf = (ballot) => Number(ballot?.split('.')[1]);

export function slotsIn(first, last) {
  const length = Math.min(last - first + 1, FOLLOWED);
  return Array.from({ length }, (_, i) => last - length + 1 + i);
}

export class Origins {
  /**
   * `chain` maps slots to decided blocks. `undecided` maps "ballot/slot" to a block that a node has reported in a
   * log of that ballot. Sets `creates` on the first event of each new block, to the block's origins.
   */
  constructor(events, { voters, chain, undecided }) {
    Object.assign(this, { quorum: Math.floor(voters / 2) + 1, chain, adoptions: new Map(), created: new Set(), winners: new Map() });
    const lanes = new Map(events.map(({ node }) => [node, {}]));
    // Events are missing between the dropped ones (recording.js).
    events.filter(({ isDropped }) => !isDropped).forEach((event) => this.follow(lanes.get(event.node), event));
    this.reported = new Map([...undecided].map(([key, block]) => [this.of(key.split('/')[0], block.slot), block]));
  }

  follow(lane, event) {
    const { verb, node, ballot, slot = 0 } = event;
    if (verb === 'gap' || verb === 'start') {
      Object.assign(lane, { election: null, log: event.tip === undefined ? null : { ballot: event.promised, accepted: event.accepted, slot: event.tip } });
    } else if (verb === 'status') {
      lane.log = lane.log ?? { ballot: event.promised, accepted: event.accepted, slot: event.tip };
    } else if (verb === 'synced') {
      // A candidate first promises its ballot to itself. A single voter accepts its log in the same sync.
      if (ownerOf(ballot) === node && lane.election?.ballot !== ballot && (ballot !== event.accepted || (lane.log && lane.log.ballot !== ballot))) {
        lane.election = { ballot, logs: new Map() };
        this.count(lane.election, node, ballot === event.accepted ? lane.log : event);
      } else if (ownerOf(event.accepted) === node && lane.log?.accepted === event.accepted && slot > (event.decided ?? 0)) {
        this.create(event, slotsIn((lane.log.slot ?? 0) + 1, slot));
      }
      lane.log = event;
    } else if (event.message === 'Promise' && lane.election?.ballot === ballot && !event.refusal) {
      this.count(lane.election, event.from, event);
    } else if (verb === 'Accept') {
      this.create(event, [slot]);
    } else if (verb === 'decided' && !lane.hasFetched) {
      slotsIn(event.first, slot).forEach((each) => this.winners.set(each, new Set(this.winners.get(each)).add(this.of(ballot, each))));
    }
    // Fetched blocks are decided whatever the ballot of the log is, so they prove nothing about that ballot.
    lane.hasFetched = ['Blocks', 'Part', 'Promise'].includes(event.message);
  }

  /** With the first majority of promises, the candidate adopts the most recent of their logs. */
  count({ ballot, logs }, node, log) {
    if (!this.adoptions.has(ballot) && logs.set(node, log).size === this.quorum) {
      const best = [...logs.values()].sort(compareLogs).pop();
      const holders = [...logs.keys()].filter((id) => compareLogs(logs.get(id), best) === 0).sort();
      this.adoptions.set(ballot, { from: best.accepted, tip: best.slot ?? 0, holders });
    }
  }

  create(event, slots) {
    event.creates = slots.map((slot) => this.of(event.ballot, slot)).filter((origin) => origin.startsWith(`${event.ballot}/`) && !this.created.has(origin));
    event.creates.forEach((origin) => this.created.add(origin));
  }

  /** Returns the origin of the block in this slot of a log that is accepted in this ballot. */
  of(ballot, slot) {
    const adoption = this.adoptions.get(ballot);
    return adoption && slot <= adoption.tip && compareBallots(adoption.from, ballot) < 0 ? this.of(adoption.from, slot) : `${ballot}/${slot}`;
  }

  /** Returns the origin of the decided block, if the recording shows it. */
  winnerOf(slot) { return [...this.winners.get(slot) ?? []][0]; }

  hasWon(origin) {
    const slot = slotOf(origin);
    return Boolean(this.winners.get(slot)?.has(origin)) || (this.reported.has(origin) && this.reported.get(origin).hash === this.chain.get(slot)?.hash);
  }

  /** Returns the summary of the block, if it is known. */
  blockOf(origin) { return (this.hasWon(origin) && this.chain.get(slotOf(origin))) || this.reported.get(origin); }

  /** Returns true only if the blocks surely differ. If an election is missing, one block can have two origins. */
  differ(a, b) {
    const isNewer = (one, other) => this.created.has(one) && compareBallots(one.split('/')[0], other.split('/')[0]) > 0;
    const hashes = [a, b].map((origin) => origin && this.blockOf(origin)?.hash);
    return hashes.every(Boolean) ? hashes[0] !== hashes[1] : Boolean(a && b) && (isNewer(a, b) || isNewer(b, a));
  }
}

export const slotOf = (origin) => Number(origin.split('/')[1]);
