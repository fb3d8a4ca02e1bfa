// Verifies cairn's proofs offline, in Node 18 or later and in browsers with Ed25519.
//
//   import { verify, describe } from './verify.mjs';
//   const proven = await verify(bytes, 'cairn/…');   // throws ProofError
//
// The format is defined in cairn's src/chain/proof.h and statement.h, and the rules in proof_check.h.
// Slots, sizes and times are BigInts; keys, values and hashes are Uint8Arrays.

/* global globalThis */

const MAX_PROOF_BYTES = 8 << 20;
/** UTF-16 takes two bytes for one. */
export const MAX_FILE_BYTES = 2 * MAX_PROOF_BYTES;
const MAX_LINES = 1 << 16;
const MAX_LEGS = 20000;
const MAX_SIGNATURE_BYTES = 256 << 10;
const MAX_KEY_BYTES = 4 << 10;
const MAX_VALUE_BYTES = 1552 << 10;
const MAX_TXN_ELEMENTS = 384;
const MAX_TXN_DEPTH = 128;
const MAX_NODES = 9;
const MAX_STATED_ITEMS = 10000;
const QUOTED_BYTES = 200;
const CAVEAT = 'this receipt shows that the request was decided, not that it took effect';

const [RECEIPT, HEAD, OUTCOME, ENTRIES] = [1, 3, 4, 5];
const named = (first, names) => names.split(' ').map((name, i) => [first + i, name]);
const OPERATIONS = new Map([...named(1, 'put del txn lease revoke compact'),
  ...named(16, 'genesis form readmit recover identify version members retain checkpoint prune skip')]);
const FIELDS = new Map(named(1, 'value version created revision lease'));
const RELATIONS = new Map(named(1, '= != < >'));
/** The y coordinates of the Ed25519 keys of small order, with which anybody can sign. */
const WEAK_KEYS = new Set(['00'.repeat(32), `01${'00'.repeat(31)}`,
  ...['ec', 'ed', 'ee'].map((low) => `${low}${'ff'.repeat(30)}7f`),
  'c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac037a',
  '26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05']);

/** The file does not hold. `recovery` is a SLOT:HASH that the user may have to accept. */
export class ProofError extends Error {
  constructor(message, recovery = null) {
    super(message);
    this.name = 'ProofError';
    this.recovery = recovery;
  }
}

function need(condition, message) {
  if (!condition) {
    throw new ProofError(message);
  }
}

export const hex = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
const same = (a, b) => a.length === b.length && a.every((byte, i) => byte === b[i]);
const leaseText = (id) => id.toString(16).padStart(16, '0');
const utf8 = (text) => new TextEncoder().encode(text);

function join(parts) {
  const all = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let at = 0;
  for (const part of parts) {
    all.set(part, at);
    at += part.length;
  }
  return all;
}

async function subtle() {
  const crypto = globalThis.crypto ?? (await import('node:crypto')).webcrypto;
  if (!crypto.subtle) {
    throw new Error('This browser verifies signatures only in pages from the disk, from localhost or over HTTPS.');
  }
  return crypto.subtle;
}

const sha = async (...parts) => new Uint8Array(await (await subtle()).digest('SHA-256', join(parts)));

function base64(text) {
  let raw = '';
  try {
    raw = atob(text);
  } catch {
    // The comparison below fails.
  }
  need(btoa(raw) === text, 'a line is malformed; if a mail program has wrapped it, get the file as an attachment');
  return new Uint8Array(raw.length).map((_, i) => raw.charCodeAt(i));
}

function number(text) {
  need(/^(0|[1-9][0-9]{0,19})$/.test(text) && BigInt(text) < 1n << 64n, 'a number is malformed');
  return BigInt(text);
}

function decode(bytes, encoding = 'utf-8') {
  try {
    return new TextDecoder(encoding, { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    throw new ProofError('this is not a proof file: it is not text');
  }
}

/** Returns untrusted bytes in quotes, shortened and without control characters. */
export function quote(bytes) {
  const shown = bytes.subarray(0, QUOTED_BYTES);
  let text = '';
  for (let at = 0; at < shown.length;) {
    const size = 1 + [0xc0, 0xe0, 0xf0].filter((lead) => shown[at] >= lead).length;
    const part = shown.subarray(at, at + size);
    const char = new TextDecoder('utf-8', { ignoreBOM: true }).decode(part);
    const isPrintable = same(utf8(char), part) && (char === ' ' || /^[^\p{C}\p{Z}]$/u.test(char));
    text += isPrintable ? char.replace(/["\\]/, '\\$&') : `\\x${hex([shown[at]])}`;
    at += isPrintable ? size : 1;
  }
  return `"${text}"${bytes.length > QUOTED_BYTES ? `... (${bytes.length} bytes)` : ''}`;
}

/** Reads little-endian numbers, and byte strings that begin with their length. */
class Reader {
  constructor(bytes) {
    this.bytes = bytes;
    this.at = 0;
  }

  raw(size) {
    this.at += size;
    need(this.at <= this.bytes.length, 'the proof is cut off or malformed');
    return this.bytes.subarray(this.at - size, this.at);
  }

  u8() { return this.raw(1)[0]; }

  u32() { return this.raw(4).reduceRight((sum, byte) => 256 * sum + byte, 0); }

  u64() { return this.raw(8).reduceRight((sum, byte) => 256n * sum + BigInt(byte), 0n); }

  flag() {
    const value = this.u8();
    need(value < 2, 'the proof has a flag that this verifier does not know');
    return value === 1;
  }

  string() { return this.raw(this.u32()); }

  path() { return Array.from({ length: this.u8() }, () => this.raw(32)); }

  items(read) {
    const length = this.u32();
    need(length <= MAX_STATED_ITEMS, 'the statement is malformed');
    return Array.from({ length }, read);
  }

  end() { need(this.at === this.bytes.length, 'the proof has bytes left over'); }
}

/** A block commits to a transaction in which each value is replaced by its digest. */
class Transaction extends Reader {
  constructor(bytes) {
    super(bytes);
    this.values = [];
    this.elements = 0;
    need([1, 2].includes(this.u8()), 'the transaction is newer than this verifier');
    this.text = this.branches(0);
    this.end();
  }

  async digest() {
    const parts = [];
    let copied = 0;
    for (const { begin, end } of this.values) {
      parts.push(this.bytes.subarray(copied, begin), [32, 0, 0, 0], await sha(this.bytes.subarray(begin + 4, end)));
      copied = end;
    }
    return sha(join(parts), this.bytes.subarray(copied));
  }

  value() {
    const [begin, value] = [this.at, this.string()];
    this.values.push({ begin, end: this.at });
    return quote(value);
  }

  keys() {
    const [isRange, first] = [this.flag(), quote(this.string())];
    const end = isRange && this.string();
    return isRange ? `from ${first} to ${end.length ? quote(end) : 'the end'}` : first;
  }

  comparison() {
    const [keys, field, relation] = [this.keys(), FIELDS.get(this.u8()), RELATIONS.get(this.u8())];
    need(field && relation, 'the transaction is malformed');
    const operand = field === 'value' ? this.value() : this.u64();
    return `${field}(${keys}) ${relation} ${field === 'lease' ? leaseText(operand) : operand}`;
  }

  operation(depth) {
    const kind = this.u8();
    if (kind === 1) {
      const [keys, , flags] = [this.keys(), this.u64(), this.u8()];
      return `get ${keys}${flags & 4 ? ` at revision ${this.u64()}` : ''}`;
    }
    if (kind === 2) {
      const [key, lease, flags] = [quote(this.string()), this.u64(), this.u8()];
      return `put ${key} = ${flags & 2 ? 'its value' : this.value()}${lease ? ` with lease ${leaseText(lease)}` : ''}`;
    }
    if (kind === 3) {
      const [keys] = [this.keys(), this.u8()];
      return `del ${keys}`;
    }
    need(kind === 4 && depth < MAX_TXN_DEPTH, 'the transaction is malformed');
    return `(${this.branches(depth + 1)})`;
  }

  list(read) {
    const length = this.u32();
    this.elements += length;
    need(this.elements <= MAX_TXN_ELEMENTS, 'the transaction is malformed');
    return Array.from({ length }, read);
  }

  branches(depth) {
    const branch = () => this.list(() => this.operation(depth)).join(', ') || 'nothing';
    const [condition, then, otherwise] = [this.list(() => this.comparison()).join(' and '), branch(), branch()];
    return condition ? `if ${condition} then ${then} else ${otherwise}` : then;
  }
}

/** The number of leaves in the left subtree (RFC 6962, section 2.1). */
const split = (size) => 1n << BigInt((size - 1n).toString(2).length - 1);
const parent = (left, right) => sha([1], left, right);

/** The root that follows from a leaf and its inclusion path. */
async function rootOf(index, size, leaf, path) {
  need(index < size && (size > 1n) === (path.length > 0), 'a path of hashes has the wrong length');
  if (size === 1n) {
    return sha([0], leaf);
  }
  const [left, rest, side] = [split(size), path.slice(0, -1), path[path.length - 1]];
  return index < left ? parent(await rootOf(index, left, leaf, rest), side)
    : parent(side, await rootOf(index - left, size - left, leaf, rest));
}

/**
 * The old and the new root that follow from a consistency path. `root` is the old root as long as
 * the old tree may be a whole subtree, which paths omit.
 */
async function rootsOf(old, size, root, path) {
  if (old === size) {
    const rest = root ? [root, ...path] : path;
    need(rest.length === 1, 'a path of hashes has the wrong length');
    return [rest[0], rest[0]];
  }
  need(old > 0n && old < size && path.length > 0, 'a path of hashes has the wrong length');
  const [left, rest, side] = [split(size), path.slice(0, -1), path[path.length - 1]];
  if (old <= left) {
    const [before, after] = await rootsOf(old, left, root, rest);
    return [before, await parent(after, side)];
  }
  const [before, after] = await rootsOf(old - left, size - left, null, rest);
  return [await parent(side, before), await parent(side, after)];
}

async function checkContinues({ size, root }, head, path) {
  const [before, after] = await rootsOf(size, head.size, root, path);
  need(same(before, root) && same(after, head.root), `the head of ${head.size} blocks does not continue the one of ${size}`);
}

async function checkIncluded(block, head, path) {
  need(same(await rootOf(block.slot, head.size, block.hash, path), head.root),
    `the block at slot ${block.slot} is not in the history of ${head.size} blocks`);
}

async function readBlock(reader) {
  const header = new Reader(reader.raw(100));
  const [version, slot, , root] = [header.u32(), header.u64(), header.raw(32), header.raw(32)];
  const [time, count, , flags] = [header.u64(), header.u32(), header.u64(), header.u32()];
  need(version === 1 && flags === 0, 'a block is newer than this verifier');
  return { slot, hash: await sha(header.bytes), time, root, count };
}

/** Reads a request, and checks that the block has it. */
async function readRequest(reader, block) {
  const [index, isShown, record] = [reader.u32(), reader.flag(), new Reader(reader.string())];
  const version = record.u8();
  need(version === 1 || version === 2, 'a request is newer than this verifier');
  const [, author] = version === 2 ? [record.flag(), record.raw(16)] : [false, null];
  need(!author || author.some(Boolean), 'a request has an empty author');
  const [client, , code, key] = [record.u64(), record.raw(24), record.u8(), record.string()];
  const [beforeValue, value] = [record.bytes.subarray(0, record.at), record.string()];
  record.end();
  need(key.length <= MAX_KEY_BYTES && value.length <= MAX_VALUE_BYTES, 'a request is too large');
  const op = OPERATIONS.get(code) ?? `op ${code}`;
  let [digest, text] = [value, key.length ? `${op} ${quote(key)}` : op];
  if (!isShown) {
    need(value.length === 32, 'a hidden value is not given as its digest');
    text += `, with a value that is not shown; its SHA-256 is ${hex(digest)}`;
  } else if (op === 'txn') {
    const transaction = new Transaction(value);
    [digest, text] = [await transaction.digest(), `${text} ${transaction.text}`];
  } else {
    digest = await sha(value);
    text += op === 'put' ? ` = ${quote(value)}` : '';
    text += op === 'revoke' ? ` ${hex([...value.subarray(0, 8)].reverse())}` : '';
  }
  const leaf = join([beforeValue, [32, 0, 0, 0], digest]);
  need(same(await rootOf(BigInt(index), BigInt(block.count), leaf, reader.path()), block.root),
    `the request is not in the block at slot ${block.slot}`);
  return { index, op, key, value: isShown ? value : null, digest, client, author, text };
}

/** Reads a block that changes who signs heads. */
async function readStep(reader) {
  const block = await readBlock(reader);
  const request = await readRequest(reader, block);
  need(request.client === 0n && request.op === 'identify' && request.value, `the request at slot ${block.slot} does not name signers`);
  const value = new Reader(request.value);
  const version = value.u8();
  need(version === 2 || version === 3, 'a list of signers is newer than this verifier');
  const step = {
    block,
    path: reader.path(),
    name: `${block.slot}:${hex(block.hash)}`,
    isRenewal: same(request.key, utf8('renew')),
    replacesAll: version === 3,
    isMarked: version === 3 && value.flag(),
    previous: value.u64(),
    keys: new Map(),
  };
  for (let left = value.u32(); left > 0; --left) {
    const entry = new Reader(value.string());
    const [node, , key] = [entry.u32(), entry.u64(), entry.raw(32)];
    need(node > Math.max(0, ...step.keys.keys()) && node <= MAX_NODES, 'a list of signers is malformed');
    step.keys.set(node, key);
  }
  value.end();
  return step;
}

/** The keys that sign heads, as of the steps so far. */
class Signers {
  constructor() {
    this.last = 0n;
    this.regrouped = false;
    this.keys = new Map();
  }

  /** Whether the step replaces so many keys that the others can't confirm it. */
  isRecovery(step) {
    return this.regrouped || step.replacesAll ? step.isMarked : step.keys.size + (this.keys.size >> 1) + 1 > this.keys.size;
  }

  take(step, isAccepted = false) {
    const maySkip = isAccepted && (step.replacesAll || step.keys.size === this.keys.size) && this.isRecovery(step);
    const last = maySkip && step.previous > this.last ? step.previous : this.last;
    const list = `the list of signers at slot ${step.block.slot}`;
    need(step.keys.size > 0 && step.previous === last && last < step.block.slot, `${list} does not follow the one before it`);
    need(step.replacesAll ? last > 0n : last === 0n || [...step.keys.keys()].every((node) => this.keys.has(node)),
      `${list} names a node that is no member`);
    this.keys = new Map([...(step.replacesAll ? [] : this.keys), ...step.keys]);
    this.last = step.block.slot;
    this.regrouped = this.regrouped || step.replacesAll;
    const keys = [...this.keys.values()];
    need(new Set(keys.map(hex)).size === keys.length, 'two nodes have the same key');
    need(!keys.some((key) => WEAK_KEYS.has(hex([...key.subarray(0, 31), key[31] & 0x7f]))), 'a node has a key with which anybody can sign');
  }
}

/** Splits a text at the first empty line. */
function splitAtGap(text, message) {
  const gap = text.indexOf('\n\n');
  need(gap >= 0, message);
  return [text.slice(0, gap), text.slice(gap + 2)];
}

async function isSigned(key, message, signature) {
  const crypto = await subtle();
  try {
    return await crypto.verify('Ed25519', await crypto.importKey('raw', key, 'Ed25519', false, ['verify']), signature, utf8(message));
  } catch (error) {
    if (error.name === 'NotSupportedError') {
      throw new Error('This browser cannot verify Ed25519 signatures: use a newer one, or cairn_verify.py.');
    }
    return false;
  }
}

/** Reads a head, and checks that a majority of the keys has signed it. */
async function openHead(note, clusterKey, keys) {
  const [text, tail] = splitAtGap(note, 'a head is cut off');
  need(utf8(tail).length < MAX_SIGNATURE_BYTES, 'a head is too long');
  const lines = tail.split('\n');
  need(lines.pop() === '', 'a head is cut off');
  const signatures = [...new Set(lines)].map((line) => {
    const found = /^\u2014 ([^ ]*) (.*)$/s.exec(line);
    need(found, 'a line under a head is not a signature');
    return { by: found[1], payload: base64(found[2]) };
  });
  const [origin, size, root, extra] = text.split('\n', 4);
  need(root !== undefined && extra === undefined, 'a head has three lines: cluster key, size and root');
  need(origin === clusterKey, 'the head belongs to another cluster');
  const head = { size: number(size), root: base64(root), signed: new Map(), members: keys.size };
  need(head.root.length === 32, 'the root of a head is malformed');
  for (const [node, key] of keys) {
    const name = `${origin}/${node}`;
    const keyId = (await sha(utf8(name), [10, 4], key)).subarray(0, 4);
    for (const { payload } of signatures.filter((line) => line.by === name && same(line.payload.subarray(0, 4), keyId))) {
      const seconds = BigInt(`0x0${hex(payload.subarray(4, 12))}`);
      need(payload.length === 76 && await isSigned(key, `cosignature/v1\ntime ${seconds}\n${text}\n`, payload.subarray(12)),
        `the signature of node ${node} is wrong`);
      head.signed.set(node, seconds);
    }
  }
  need(head.signed.size > keys.size >> 1, `${head.signed.size} of ${keys.size} members signed the head, which is no majority`);
  const times = [...head.signed.values()].sort((a, b) => Number(a - b));
  return { ...head, time: times[(times.length - 1) >> 1] };
}

const unconfirmed = (step) => new ProofError(`the block at slot ${step.block.slot} names keys that no key known to you confirms,`
  + ' as after `cairn restore`, `cairn recover` or `cairn key recover`. If that command printed the same value for your'
  + ` operator, accept the recovery ${step.name}`, step.name);

/** Follows the changes of signers from the cluster key, and returns those of the last head. */
async function walk(reader, clusterKey, lastNote, accepted) {
  const legs = reader.u32();
  need(legs > 0 && legs <= MAX_LEGS, 'the proof has no list of signers');
  const signers = new Signers();
  let [stepsLeft, before] = [MAX_LEGS, null];
  for (let leg = 0; leg < legs; ++leg) {
    const [note, path, count] = [decode(reader.string()), reader.path(), reader.u32()];
    stepsLeft -= count;
    need(stepsLeft >= 0 && (note === '') === (leg === legs - 1), 'the proof is malformed');
    const steps = [];
    while (steps.length < count) {
      steps.push(await readStep(reader));
    }
    let given = 0;  // The user knows the hashes of so many steps, which need no signatures.
    if (!before) {
      need(count > 0 && clusterKey === `cairn/${hex(steps[0].block.hash)}`,
        'the proof does not begin with the block of the cluster key: it belongs to another cluster');
      if (steps[1]?.isRenewal && !accepted.has(steps[1].name)) {
        throw unconfirmed(steps[1]);
      }
      signers.take(steps[given++]);
    }
    let candidate = steps[given];
    if (candidate && accepted.has(candidate.name)) {
      signers.take(steps[given++], true);
      candidate = null;
    }
    const head = await openHead(note || lastNote, clusterKey, signers.keys).catch((error) => {
      throw error instanceof ProofError && candidate && signers.isRecovery(candidate) ? unconfirmed(candidate) : error;
    });
    need(before ? before.size < head.size : path.length === 0, 'the heads are out of order');
    if (before) {
      await checkContinues(before, head, path);
    }
    steps.slice(given).forEach((step) => signers.take(step));
    for (const step of steps) {
      await checkIncluded(step.block, head, step.path);
    }
    before = head;
  }
  return signers.keys;
}

/** Checks that a majority has signed a statement of this kind, and returns its reader. */
async function openStatement(reader, note, keys, kind) {
  const body = reader.string();
  const text = `cairn-statement/v1\n${splitAtGap(note)[0]}\n${btoa(String.fromCharCode(...await sha(body)))}\n`;
  const count = reader.u8();
  for (let [i, last] = [0, 0]; i < count; ++i) {
    const [node, signature] = [reader.u32(), reader.raw(64)];
    need(last < node && keys.has(node) && await isSigned(keys.get(node), text, signature),
      `the signature of node ${node} under the statement is wrong`);
    last = node;
  }
  need(count > keys.size >> 1, `${count} of ${keys.size} members signed the statement, which is no majority`);
  const statement = new Reader(body);
  need(same(statement.raw(2), [1, kind]), 'the statement is of another kind, or newer than this verifier');
  return statement;
}

function readOutcome(statement, slot, index) {
  need(statement.u64() === slot && statement.u32() === index, 'the statement belongs to another request');
  const revision = statement.u64();
  const changes = statement.items(() => {
    const [kind, key] = [statement.u8(), statement.string()];
    need([1, 2, 3].includes(kind), 'the statement is malformed');
    return kind === 3 ? { key, digest: null, last: statement.string(), count: statement.u64() }
      : { key, digest: kind === 1 ? statement.raw(32) : null };
  });
  statement.end();
  return { revision: changes.length > 0 ? revision : null, changes };
}

/** Reads the entries from the statement, and their values from the rest of the proof. */
async function readEntries(statement, reader) {
  const [from, to, revision, headRevision] = [statement.string(), statement.string(), statement.u64(), statement.u64()];
  const next = statement.string();
  const items = statement.items(() => ({
    key: statement.string(),
    value: null,
    digest: statement.raw(32),
    created: statement.u64(),
    revision: statement.u64(),
    version: statement.u64(),
    lease: statement.u64(),
  }));
  statement.end();
  if (reader.flag()) {
    const values = reader.items(() => reader.string());
    const differs = 'a value in the proof differs from the signed one';
    need(values.length === items.length, differs);
    for (const [i, value] of values.entries()) {
      need(same(await sha(value), items[i].digest), differs);
      items[i].value = value;
    }
  }
  return { from, to, revision, headRevision, next, items };
}

/** Removes a byte order mark, and spaces and line ends at both ends. */
function trim(text) {
  let [begin, end] = [text.startsWith('\ufeff') ? 1 : 0, text.length];
  while (begin < end && ' \t\r\n'.includes(text[begin])) {
    ++begin;
  }
  while (begin < end && ' \t\r\n'.includes(text[end - 1])) {
    --end;
  }
  return text.slice(begin, end);
}

/** Removes what mail programs and editors add around lines, where a proof has nothing. */
function bareText(bytes) {
  need(bytes.length <= MAX_FILE_BYTES, 'the file is too large for a proof');
  const mark = hex(bytes.subarray(0, 2));
  const isLittle = mark === 'fffe' || bytes[1] === 0;
  const text = decode(bytes, mark === 'feff' || bytes[0] === 0 ? 'utf-16be' : isLittle ? 'utf-16le' : 'utf-8');
  const lines = trim(text).split(text.includes('\n') ? '\n' : '\r', MAX_LINES + 1);
  const bare = `${lines.map(trim).join('\n')}\n`;
  need(lines.length <= MAX_LINES && utf8(bare).length <= MAX_PROOF_BYTES, 'the file is too large for a proof');
  return bare;
}

/**
 * Returns what a proof file proves: `{ block, head, request, outcome, entries }`. Throws ProofError if
 * the file does not hold, and another Error if it could not be judged.
 *
 * - `request` is null unless the file is a receipt.
 * - `outcome` is `{ revision, changes }`, or null if the receipt does not show what the request did. A
 *   change without a `digest` is a delete. If it has `last`, `count` keys from `key` to `last` were deleted.
 * - `entries` is null, or `{ from, to, revision, headRevision, next, items }`: all keys from `from` on and
 *   before `to` (empty: no end). If `next` is not empty, this part of the range ends before that key.
 *
 * `clusterKey` is the line that `cairn key` prints, and `recoveries` are the values SLOT:HASH that
 * `cairn restore` or `cairn key recover` has printed. Get both from somebody you trust.
 *
 * @param {Uint8Array | ArrayBuffer | string} file
 * @param {string} clusterKey
 * @param {string[]} recoveries
 */
export async function verify(file, clusterKey, recoveries = []) {
  const [key, ...names] = [clusterKey ?? '', ...recoveries].map(trim);
  if (!/^cairn\/[0-9a-f]{64}$/.test(key)) {
    throw new TypeError('Give the cluster key: the line cairn/… that `cairn key` prints.');
  }
  if (!names.every((name) => /^[0-9]+:[0-9a-f]{64}$/i.test(name))) {
    throw new TypeError('A recovery is written SLOT:HASH, as `cairn restore` prints it.');
  }
  const notProof = 'this is not a proof file, or it is cut off';
  const [top, note] = splitAtGap(bareText(typeof file === 'string' ? utf8(file) : new Uint8Array(file)), notProof);
  const [first, extra, index, ...hashes] = top.split('\n');
  need(first === 'c2sp.org/tlog-proof@v1' && extra?.startsWith('extra ') && index?.startsWith('index '), notProof);
  const [reader, slot, path] = [new Reader(base64(extra.slice(6))), number(index.slice(6)), hashes.map(base64)];
  need(path.every((hash) => hash.length === 32), 'a line of hashes is malformed');
  need(same(reader.raw(8), utf8('cairnprf')), 'this proof was not made by cairn');
  const [version, kind] = [reader.u8(), reader.u8()];
  need(version === 1 && [RECEIPT, HEAD, OUTCOME, ENTRIES].includes(kind), 'the proof is newer than this verifier');
  const keys = await walk(reader, key, note, new Set(names.map((name) => name.toLowerCase().replace(/^0+/, ''))));
  const [head, block] = [await openHead(note, key, keys), await readBlock(reader)];
  need(block.slot === slot, `the block is at slot ${block.slot}, and the proof says ${slot}`);
  await checkIncluded(block, head, path);
  const request = kind === RECEIPT || kind === OUTCOME ? await readRequest(reader, block) : null;
  const outcome = kind === OUTCOME ? readOutcome(await openStatement(reader, note, keys, 1), slot, request.index) : null;
  need(kind !== ENTRIES || slot + 1n === head.size, 'the statement belongs to another block');
  const entries = kind === ENTRIES ? await readEntries(await openStatement(reader, note, keys, 2), reader) : null;
  if (kind === HEAD) {
    const [size, root, way] = [reader.u64(), reader.raw(32), reader.path()];
    if (size > 0n || root.some(Boolean) || way.length > 0) {
      await checkContinues({ size, root }, head, way);
    }
  }
  reader.end();
  return { block, head, request, outcome, entries };
}

function timeText(micros) {
  const date = new Date(Number(micros / 1000n));
  return date.getUTCFullYear() <= 9999 ? `${date.toISOString().slice(0, 19).replace('T', ' ')} UTC` : 'after the year 9999';
}

function changeText({ key, digest, last, count }) {
  if (digest) {
    return `put ${quote(key)}, SHA-256 ${hex(digest)}`;
  }
  return last ? `del ${count} keys, the first ${quote(key)} and the last ${quote(last)}` : `del ${quote(key)}`;
}

function outcomeLines(outcome) {
  if (!outcome) {
    return [['', CAVEAT]];
  }
  const first = outcome.changes.length > 0 ? `revision ${outcome.revision}` : 'the request changed no key';
  return [['outcome', first], ...outcome.changes.map((change) => ['', changeText(change)])];
}

function rangeText(from, to) {
  if (same(to, join([from, [0]]))) {
    return `the key ${quote(from)}`;
  }
  let stem = from.length;
  while (stem > 0 && from[stem - 1] === 0xff) {
    --stem;
  }
  if (same(to, from.slice(0, stem).map((byte, i) => byte + (i === stem - 1)))) {
    return `all keys that begin with ${quote(from)}`;
  }
  return `all keys from ${quote(from)} ${to.length > 0 ? `up to, but without, ${quote(to)}` : 'on'}`;
}

function entriesLines({ from, to, revision, headRevision, next, items }) {
  const entryLine = ({ key, value, digest, revision: written }) => ['entry',
    `${quote(key)}${value ? ` = ${quote(value)}` : `, SHA-256 ${hex(digest)}`}, written at revision ${written}`];
  return [
    ['range', rangeText(from, to)],
    ...(next.length > 0 ? [['', `this part ends before ${quote(next)}`]] : []),
    ['revision', revision === headRevision ? `${revision}, the newest when the head was signed`
      : `${revision}; the head has revision ${headRevision}`],
    ...(items.length > 0 ? items.map(entryLine) : [['absent', 'no such key existed']]),
  ];
}

/** Returns the words that follow the name of the file. */
export function verdict({ outcome, entries }) {
  if (entries?.next.length > 0) {
    return 'holds for a part of its range';
  }
  return outcome?.changes.length === 0 ? 'holds: the request changed no key' : 'holds';
}

/** Returns pairs of a label and a line for people. Show them as text, never as HTML. */
export function describe({ block, head, request, outcome, entries }) {
  return [
    ...(request ? [['request', request.text], ...outcomeLines(outcome)] : []),
    ...(entries ? entriesLines(entries) : []),
    ['block', `slot ${block.slot}, ${timeText(block.time)}, ${hex(block.hash)}`],
    ['head', `${head.size} blocks, signed by ${head.signed.size} of ${head.members} members, ${timeText(head.time * 1000000n)}`],
  ];
}
