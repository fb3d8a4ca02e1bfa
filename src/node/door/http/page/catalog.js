// What a whole recording shows about requests and blocks. Pure. A request is identified by its ID, and a block by its hash.

const HASH_DIGITS = 12;
export const hashPrefix = ({ hash }) => hash.slice(0, HASH_DIGITS);

export class Catalog {
  constructor(events) {
    this.requests = new Map();  // by ID
    this.blocks = new Map();  // by hash
    this.chain = new Map();  // the hash of the decided block, by slot
    this.decided = new Set();  // hashes
    this.unchanged = new Set();  // "ID SLOT" of the requests that changed no key. The copy of a retry may be among them.
    this.firstDisks = new Map();  // by node: its disk while it was down before its first event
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

  /** Returns a summary of the block. It has `requests` only if the first request is recorded, or is the cluster's own. */
  summarizeBlock(hash) {
    const block = this.blocks.get(hash);
    const first = block?.op ? { op: block.op, key: '""' } : this.requests.get(block?.ids[0]);
    return block && { ...block, requests: first && [first], unchanged: this.changedNothing(block.ids[0], block.slot) };
  }

  /** Returns the slot of a decided block with this request, if the recording shows one. */
  findDecidedSlot(id) { return [...this.decided].map((hash) => this.blocks.get(hash)).find(({ ids }) => ids.includes(id))?.slot; }
}
