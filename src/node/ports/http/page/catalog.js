// Indexes the requests (by ID) and the blocks (by hash) of a whole recording. Pure.

const HASH_DIGITS = 12;
export const hashPrefix = ({ hash }) => hash.slice(0, HASH_DIGITS);

export class Catalog {
  constructor(events) {
    this.requests = new Map();  // by ID
    this.blocks = new Map();  // by hash
    this.chain = new Map();  // the hash of the decided block, by slot
    this.decided = new Set();  // hashes
    this.unchanged = new Set();  // "ID SLOT" of each request that changed no key, such as a retry
    this.firstDisks = new Map();  // by node: its disk before its first event, if the node was down
    for (const { verb, id, request, outcome, slot, decided, blocks = [] } of events) {
      if (request) {
        this.requests.set(id, request);
      }
      // A transaction with `may_put` writes nothing in its else branch.
      if (outcome === 'not_found' || (outcome === 'condition_failed' && this.requests.get(id)?.may_put)) {
        this.unchanged.add(`${id} ${slot}`);
      }
      for (const block of blocks.filter(({ hash }) => hash)) {
        const hash = hashPrefix(block);
        this.blocks.set(hash, { ids: [], ...this.blocks.get(hash), ...block, hash });
        if (block.slot <= (verb === 'decided' ? slot : decided)) {
          this.chain.set(block.slot, hash);
          this.decided.add(hash);
        }
        if (verb === 'unchanged') {
          block.ids.forEach((each) => this.unchanged.add(`${each} ${block.slot}`));
        }
      }
    }
  }

  changedNothing(id, slot) { return this.unchanged.has(`${id} ${slot}`); }

  /**
   * Returns a block's summary. It has `requests` only if the block's first request was recorded or
   * is an internal request of the cluster.
   */
  summarizeBlock(hash) {
    const block = this.blocks.get(hash);
    const first = block?.op ? { op: block.op, key: '""' } : this.requests.get(block?.ids[0]);
    return block && { ...block, requests: first && [first], unchanged: this.changedNothing(block.ids[0], block.slot) };
  }

  /** Returns the slot of a decided block with this request, if the recording shows one. */
  findDecidedSlot(id) { return [...this.decided].map((hash) => this.blocks.get(hash)).find(({ ids }) => ids.includes(id))?.slot; }
}
