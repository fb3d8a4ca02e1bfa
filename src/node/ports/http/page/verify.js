// Reads a block's bytes (src/core/chain/block_format.h), and computes its hashes again.

const HEADER = 100;

export const hex = (bytes) => Array.from(bytes, (b) => b.toString(16).padStart(2, '0')).join('');
const sha256 = async (bytes) => new Uint8Array(await crypto.subtle.digest('SHA-256', bytes));

function join(...parts) {
  const all = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let at = 0;
  for (const part of parts) {
    all.set(part, at);
    at += part.length;
  }
  return all;
}

/** Reads little-endian numbers and texts with their lengths. */
class Reader {
  at = 0;

  constructor(bytes) {
    this.bytes = bytes;
    this.view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }

  take(size) {
    this.at += size;
    if (this.at > this.bytes.length) {
      throw new Error('The bytes end too early.');
    }
    return this.bytes.subarray(this.at - size, this.at);
  }

  u8() { return this.take(1)[0]; }
  u32() { return this.view.getUint32(this.take(4).byteOffset - this.bytes.byteOffset, true); }
  u64() { return Number(this.view.getBigUint64(this.take(8).byteOffset - this.bytes.byteOffset, true)); }
  text() { return this.take(this.u32()); }
}

export function parse(bytes) {
  const r = new Reader(bytes);
  const block = {
    header: bytes.subarray(0, HEADER), version: r.u32(), slot: r.u64(), parent: hex(r.take(32)),
    root: hex(r.take(32)), time: r.u64(), count: r.u32(), nonce: r.u64(), records: [],
  };
  r.u32();
  for (let i = 0; i < block.count; ++i) {
    block.records.push(r.text());
  }
  return block;
}

/** A transaction with the digest of each value in its place (src/api/transaction_format.h). */
async function committed(value) {
  const r = new Reader(value);
  const parts = [];
  let from = 0;
  const digest = async () => {
    parts.push(value.subarray(from, r.at), new Uint8Array([32, 0, 0, 0]), await sha256(r.text()));
    from = r.at;
  };
  const keys = () => {
    const range = r.u8();
    r.text();
    if (range) {
      r.text();
    }
  };
  r.u8();
  for (let i = r.u32(); i > 0; --i) {
    keys();
    const field = r.u8();
    r.u8();
    await (field === 1 ? digest() : r.take(8));
  }
  for (let branch = 0; branch < 2; ++branch) {
    for (let i = r.u32(); i > 0; --i) {
      const kind = r.u8();
      if (kind === 2) {
        r.text();
        r.take(9);
        await digest();
      } else {
        keys();
        r.take(kind === 1 ? 9 : 1);
      }
    }
  }
  parts.push(value.subarray(from));
  return join(...parts);
}

const TXN = 3;

async function leaf(record) {
  if (record[0] === 0) {
    return record.subarray(1);  // hidden: only its leaf is here
  }
  const r = new Reader(record);
  const op = record[0] === 2 ? 50 : 33;  // a record of version 2 names its author
  r.take(op + 1);
  r.text();
  const before = record.subarray(0, r.at);
  const value = r.text();
  const digest = await sha256(record[op] === TXN ? await committed(value) : value);
  return sha256(join(new Uint8Array([0]), before, new Uint8Array([32, 0, 0, 0]), digest));
}

export async function merkleRoot(records) {
  let level = await Promise.all(records.map(leaf));
  if (level.length === 0) {
    return hex(await sha256(new Uint8Array()));
  }
  while (level.length > 1) {
    const above = [];
    for (let i = 0; i + 1 < level.length; i += 2) {
      above.push(sha256(join(new Uint8Array([1]), level[i], level[i + 1])));
    }
    const last = level.length % 2 ? [level.at(-1)] : [];
    level = [...await Promise.all(above), ...last];
  }
  return hex(level[0]);
}

/** `named`: the hash by which the next block, or the node, names this one. Each check is a question
 * with what was computed and what was expected. `previous` is undefined if that block is pruned. */
export async function verify(bytes, named, previous) {
  const block = parse(bytes);
  const hash = hex(await sha256(block.header));
  return [
    ['The hash of its header is the block\'s hash', hash, named],
    [`The Merkle root of its ${block.count === 1 ? 'request' : `${block.count} requests`} is the one in the header`, await merkleRoot(block.records), block.root],
    previous !== undefined && ['The previous hash is the hash of the block before', previous ? hex(await sha256(previous.subarray(0, HEADER))) : '0'.repeat(64), block.parent],
    ['The nonce makes the last digit of the hash 0, 1 or 2', hash.at(-1), '012'.includes(hash.at(-1)) ? hash.at(-1) : '0, 1 or 2'],
  ].filter(Boolean).map(([question, computed, expected]) => ({ question, computed, expected, ok: computed === expected }));
}
