// Verifies cairn's proofs offline, in Node 18 or later and in browsers with Ed25519.
//
//   import { verify, demand, describe } from './verify.mjs';
//   const proven = await verify(bytes, 'cairn/…');   // throws ProofError
//   await demand([proven], { prefix: 'audit/', appendOnly: true });
//
// The format is defined in cairn's src/core/chain/proof.h and statement.h, and the rules in
// proof_check.h and audit.h. A step is a block that changes the signers, and a leg is a signed head
// with the steps that it covers.
// Slots, sizes and times are BigInts; keys, values and hashes are Uint8Arrays.

/* global globalThis */

const MAX_PROOF_BYTES = 8 << 20;
/** Size limit of a file with one proof, which allows for indentation and CR LF. */
export const MAX_FILE_BYTES = 2 * MAX_PROOF_BYTES;
/** Size limit of a file with several parts. */
export const MAX_AUDIT_BYTES = 256 << 20;
const MAX_LINES = 1 << 16;
const MAX_LEGS = 20000;
const MAX_SIGNATURE_BYTES = 256 << 10;
const MAX_KEY_BYTES = 4 << 10;
const MAX_VALUE_BYTES = 1552 << 10;
const MAX_TXN_ELEMENTS = 384;
const MAX_TXN_DEPTH = 128;
const MAX_NODES = 9;
const MAX_STATEMENT_ITEMS = 10000;
const QUOTED_BYTES = 200;
const CLOCK_SKEW_SECONDS = 300n;
const VISIBLE = /^[^\p{C}\p{Z}\p{Default_Ignorable_Code_Point}\u2800\ufffc]$/u;
const RESTORED = ', but a restore may have lost changes after revision ';
const UNCONFIRMED = "no majority of the known head's keys confirms its keys";
const CAVEAT = 'this receipt shows that the request was decided, not that it took effect';

const [RECEIPT, HEAD, OUTCOME, ENTRIES] = [1, 3, 4, 5];
const enumerate = (first, names) => names.split(' ').map((name, i) => [first + i, name]);
const OPERATIONS = new Map([...enumerate(1, 'put del txn lease revoke compact auth'),
  ...enumerate(16, 'genesis form readmit recover identify version members retain checkpoint prune skip')]);
const FIELDS = new Map(enumerate(1, 'value version created revision lease'));
const RELATIONS = new Map(enumerate(1, '= != < >'));
/** The y coordinates of the Ed25519 keys of small order, with which anybody can sign. */
const WEAK_KEYS = new Set(['00'.repeat(32), `01${'00'.repeat(31)}`,
  ...['ec', 'ed', 'ee'].map((low) => `${low}${'ff'.repeat(30)}7f`),
  'c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac037a',
  '26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05']);
const hasSmallOrder = (point) => WEAK_KEYS.has(hex([...point.subarray(0, 31), point[31] & 0x7f]));

/** The advice in error messages. verify.html overrides it to name fields instead of options. */
export const advice = {
  option: (name) => `--${name}`,
  add: (name, value) => `add --${name} ${value}`,
  newProof: 'get a new proof with --after',
  past: (revision) => `pass --at ${revision} without --newest`,
  skip: (first) => `get a new proof with --from ${first}, and verify it with --accept-gap 1-${first - 1n}`,
};

/** The proof is invalid. `recovery` is a SLOT:HASH that the user may have to accept. */
export class ProofError extends Error {
  constructor(message, recovery = null) {
    super(message);
    this.name = 'ProofError';
    this.recovery = recovery;
  }
}

function check(condition, message) {
  if (!condition) {
    throw new ProofError(message);
  }
}

function checkApplies(condition, name, kind) {
  if (!condition) {
    throw new TypeError(`${name} applies only to ${kind}.`);
  }
}

export const hex = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
const equalBytes = (a, b) => a.length === b.length && a.every((byte, i) => byte === b[i]);
const formatLease = (id) => id.toString(16).padStart(16, '0');
const [encoder, decoder] = [new TextEncoder(), new TextDecoder('utf-8', { ignoreBOM: true })];
const utf8 = (text) => encoder.encode(text);
const toBytes = (data) => (typeof data === 'string' ? utf8(data) : new Uint8Array(data));
const lowest = (numbers) => numbers.reduce((a, b) => (a !== null && a < b ? a : b), null);
const highest = (a, b) => (a < b ? b : a);

/** Compares two keys, or two positions among changes. */
function compare(a, b) {
  const at = a.findIndex((item, i) => item !== b[i]);
  return at < 0 || at === b.length ? a.length - b.length : Number(a[at] - b[at]);
}

const isWithin = (key, from, to) => compare(from, key) <= 0 && (to.length === 0 || compare(key, to) < 0);

function prefixEnd(prefix) {
  const last = prefix.findLastIndex((byte) => byte !== 0xff);
  return prefix.slice(0, last + 1).map((byte, i) => byte + (i === last));
}

function concatBytes(parts) {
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

const sha256 = async (...parts) => new Uint8Array(await (await subtle()).digest('SHA-256', concatBytes(parts)));

function decodeBase64(text) {
  let raw = '';
  try {
    raw = atob(text);
  } catch {
    // The comparison below fails.
  }
  check(btoa(raw) === text, 'a line is malformed; if a mail program has wrapped it, get the file as an attachment');
  return new Uint8Array(raw.length).map((_, i) => raw.charCodeAt(i));
}

function parseNumber(text) {
  check(/^(0|[1-9][0-9]{0,19})$/.test(text) && BigInt(text) < 1n << 64n, 'a number is malformed');
  return BigInt(text);
}

function decodeUtf8(bytes) {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    throw new ProofError('this is not a proof file: it is not text');
  }
}

/** Quotes up to `maxBytes` untrusted bytes, and escapes control and invisible characters. */
function quoteUpTo(bytes, maxBytes) {
  const shown = bytes.subarray(0, maxBytes);
  let text = '';
  for (let at = 0; at < shown.length;) {
    const size = 1 + [0xc0, 0xe0, 0xf0].filter((lead) => shown[at] >= lead).length;
    const part = shown[at] > 0x7f && shown.subarray(at, at + size);
    const char = part ? decoder.decode(part) : String.fromCharCode(shown[at]);
    const isPrintable = (char === ' ' || VISIBLE.test(char)) && (char !== '\ufffd' || equalBytes(part, [0xef, 0xbf, 0xbd]));
    text += isPrintable ? char.replace(/["\\]/, '\\$&') : `\\x${hex([shown[at]])}`;
    at += isPrintable ? size : 1;
  }
  return `"${text}"${bytes.length > maxBytes ? `... (${bytes.length} bytes)` : ''}`;
}

/** Returns untrusted bytes in quotes, shortened and safe to print. */
export const quote = (bytes) => quoteUpTo(bytes, QUOTED_BYTES);
const quoteKey = (key) => quoteUpTo(key, MAX_KEY_BYTES + 1);

/** Reads little-endian numbers, and byte strings that begin with their length. */
class Reader {
  constructor(bytes) {
    this.bytes = bytes;
    this.at = 0;
  }

  raw(size) {
    this.at += size;
    check(this.at <= this.bytes.length, 'the proof is cut off or malformed');
    return this.bytes.subarray(this.at - size, this.at);
  }

  u8() { return this.raw(1)[0]; }

  u32() { return this.raw(4).reduceRight((sum, byte) => 256 * sum + byte, 0); }

  u64() { return this.raw(8).reduceRight((sum, byte) => 256n * sum + BigInt(byte), 0n); }

  flag() {
    const value = this.u8();
    check(value < 2, 'the proof has a flag that this verifier does not know');
    return value === 1;
  }

  string() { return this.raw(this.u32()); }

  path() { return Array.from({ length: this.u8() }, () => this.raw(32)); }

  items(read) {
    const length = this.u32();
    check(length <= MAX_STATEMENT_ITEMS, 'the statement is malformed');
    return Array.from({ length }, read);
  }

  end() { check(this.at === this.bytes.length, 'the proof has bytes left over'); }
}

/** Parses a transaction. Its block commits to a copy in which digests replace the values. */
class Transaction extends Reader {
  constructor(bytes, maxBytes = 0) {
    super(bytes);
    this.maxBytes = maxBytes;
    this.values = [];
    this.elements = 0;
    check([1, 2].includes(this.u8()), 'the transaction is newer than this verifier');
    this.text = this.branches(0);
    this.end();
  }

  async digest() {
    const parts = [];
    let copied = 0;
    for (const { begin, end } of this.values) {
      parts.push(this.bytes.subarray(copied, begin), [32, 0, 0, 0], await sha256(this.bytes.subarray(begin + 4, end)));
      copied = end;
    }
    return sha256(concatBytes(parts), this.bytes.subarray(copied));
  }

  value() {
    const [begin, value] = [this.at, this.string()];
    this.values.push({ begin, end: this.at });
    return quoteUpTo(value, this.maxBytes);
  }

  keys() {
    const [isRange, first] = [this.flag(), quoteKey(this.string())];
    const end = isRange && this.string();
    return isRange ? `from ${first} to ${end.length ? quoteKey(end) : 'the end'}` : first;
  }

  comparison() {
    const [keys, field, relation] = [this.keys(), FIELDS.get(this.u8()), RELATIONS.get(this.u8())];
    check(field && relation, 'the transaction is malformed');
    const operand = field === 'value' ? this.value() : this.u64();
    return `${field}(${keys}) ${relation} ${field === 'lease' ? formatLease(operand) : operand}`;
  }

  operation(depth) {
    const kind = this.u8();
    if (kind === 1) {
      const [keys, , flags] = [this.keys(), this.u64(), this.u8()];
      return `get ${keys}${flags & 4 ? ` at revision ${this.u64()}` : ''}`;
    }
    if (kind === 2) {
      const [key, lease, flags] = [quoteKey(this.string()), this.u64(), this.u8()];
      return `put ${key} = ${flags & 2 ? 'its value' : this.value()}${lease ? ` with lease ${formatLease(lease)}` : ''}`;
    }
    if (kind === 3) {
      const [keys] = [this.keys(), this.u8()];
      return `del ${keys}`;
    }
    check(kind === 4 && depth < MAX_TXN_DEPTH, 'the transaction is malformed');
    return `(${this.branches(depth + 1)})`;
  }

  list(read) {
    const length = this.u32();
    this.elements += length;
    check(this.elements <= MAX_TXN_ELEMENTS, 'the transaction is malformed');
    return Array.from({ length }, read);
  }

  branches(depth) {
    const branch = () => this.list(() => this.operation(depth)).join(', ') || 'nothing';
    const [condition, then, otherwise] = [this.list(() => this.comparison()).join(' and '), branch(), branch()];
    return condition ? `if ${condition} then ${then} else ${otherwise}` : then;
  }
}

/** Returns the number of leaves in the left subtree (RFC 6962, section 2.1). */
const leftSubtreeSize = (size) => 1n << BigInt((size - 1n).toString(2).length - 1);
const hashChildren = (left, right) => sha256([1], left, right);

async function rootFromInclusionPath(index, size, leaf, path) {
  check(index < size && (size > 1n) === (path.length > 0), 'a path of hashes has the wrong length');
  if (size === 1n) {
    return sha256([0], leaf);
  }
  const [left, rest, sibling] = [leftSubtreeSize(size), path.slice(0, -1), path[path.length - 1]];
  return index < left ? hashChildren(await rootFromInclusionPath(index, left, leaf, rest), sibling)
    : hashChildren(sibling, await rootFromInclusionPath(index - left, size - left, leaf, rest));
}

/**
 * Returns the old and the new root that a consistency path implies. `root` is the old root while
 * the old tree may be a complete subtree, which paths omit; otherwise it is null.
 */
async function rootsFromConsistencyPath(old, size, root, path) {
  if (old === size) {
    const rest = root ? [root, ...path] : path;
    check(rest.length === 1, 'a path of hashes has the wrong length');
    return [rest[0], rest[0]];
  }
  check(old > 0n && old < size && path.length > 0, 'a path of hashes has the wrong length');
  const [left, rest, sibling] = [leftSubtreeSize(size), path.slice(0, -1), path[path.length - 1]];
  if (old <= left) {
    const [before, after] = await rootsFromConsistencyPath(old, left, root, rest);
    return [before, await hashChildren(after, sibling)];
  }
  const [before, after] = await rootsFromConsistencyPath(old - left, size - left, null, rest);
  return [await hashChildren(sibling, before), await hashChildren(sibling, after)];
}

async function checkContinues({ size, root }, head, path) {
  const [before, after] = await rootsFromConsistencyPath(size, head.size, root, path);
  check(equalBytes(before, root) && equalBytes(after, head.root), `the head of ${head.size} blocks does not continue the one of ${size}`);
}

async function checkIncluded(block, head, path) {
  check(equalBytes(await rootFromInclusionPath(block.slot, head.size, block.hash, path), head.root),
    `the block at slot ${block.slot} is not in the history of ${head.size} blocks`);
}

async function readBlock(reader) {
  const header = new Reader(reader.raw(100));
  const [version, slot, , root] = [header.u32(), header.u64(), header.raw(32), header.raw(32)];
  const [time, count, , flags] = [header.u64(), header.u32(), header.u64(), header.u32()];
  check(version === 1 && flags === 0, 'a block is newer than this verifier');
  return { slot, hash: await sha256(header.bytes), time, root, count };
}

function formatRequest({ op, key, value, digest }, maxBytes) {
  const text = key.length ? `${op} ${quoteKey(key)}` : op;
  if (!value) {
    return `${text}, with a value that is not shown; its SHA-256 is ${hex(digest)}`;
  }
  if (op === 'revoke') {
    return `${text} ${hex([...value.subarray(0, 8)].reverse())}`;
  }
  return text + (op === 'txn' ? ` ${new Transaction(value, maxBytes).text}` : op === 'put' ? ` = ${quoteUpTo(value, maxBytes)}` : '');
}

/** Reads a request, and checks that the block contains it. */
async function readRequest(reader, block) {
  const [index, isShown, record] = [reader.u32(), reader.flag(), new Reader(reader.string())];
  const version = record.u8();
  check(version === 1 || version === 2, 'a request is newer than this verifier');
  const [, author] = version === 2 ? [record.flag(), record.raw(16)] : [false, null];
  check(!author || author.some(Boolean), 'a request has an empty author');
  const [client, , code, key] = [record.u64(), record.raw(24), record.u8(), record.string()];
  const [beforeValue, value] = [record.bytes.subarray(0, record.at), record.string()];
  record.end();
  check(key.length <= MAX_KEY_BYTES && value.length <= MAX_VALUE_BYTES, 'a request is too large');
  const op = OPERATIONS.get(code) ?? `op ${code}`;
  check(isShown || value.length === 32, 'a hidden value is not given as its digest');
  const digest = isShown ? await (op === 'txn' ? new Transaction(value).digest() : sha256(value)) : value;
  const leaf = concatBytes([beforeValue, [32, 0, 0, 0], digest]);
  check(equalBytes(await rootFromInclusionPath(BigInt(index), BigInt(block.count), leaf, reader.path()), block.root),
    `the request is not in the block at slot ${block.slot}`);
  const request = { index, op, key, value: isShown ? value : null, digest, client, author };
  return { ...request, text: formatRequest(request, QUOTED_BYTES) };
}

/** Reads a step: a block that changes the keys that sign heads. */
async function readStep(reader) {
  const block = await readBlock(reader);
  const request = await readRequest(reader, block);
  check(request.client === 0n && request.op === 'identify' && request.value, `the request at slot ${block.slot} does not name signers`);
  const value = new Reader(request.value);
  const version = value.u8();
  check(version === 2 || version === 3, 'a list of signers is newer than this verifier');
  const step = {
    block,
    path: reader.path(),
    name: `${block.slot}:${hex(block.hash)}`,
    isRenewal: equalBytes(request.key, utf8('renew')),
    replacesAll: version === 3,
    isMarkedRecovery: version === 3 && value.flag(),
    previous: value.u64(),
    keys: new Map(),
  };
  for (let left = value.u32(); left > 0; --left) {
    const entry = new Reader(value.string());
    const [node, , key] = [entry.u32(), entry.u64(), entry.raw(32)];
    check(node > Math.max(0, ...step.keys.keys()) && node <= MAX_NODES, 'a list of signers is malformed');
    step.keys.set(node, key);
  }
  value.end();
  return step;
}

/** Tracks the keys that sign heads while the steps of a proof are applied. */
class Signers {
  constructor() {
    this.last = 0n;
    this.regrouped = false;
    this.keys = new Map();
    this.steps = new Map();
    this.gaps = [];  // The slot ranges whose steps the proof omits.
    this.statementKeys = null;
  }

  /** Returns whether the step replaces so many keys that the remaining keys can't confirm it. */
  isRecovery(step) {
    return this.regrouped || step.replacesAll ? step.isMarkedRecovery : step.keys.size + (this.keys.size >> 1) + 1 > this.keys.size;
  }

  apply(step, isAccepted = false) {
    const maySkip = isAccepted && (step.replacesAll || step.keys.size === this.keys.size) && this.isRecovery(step);
    const last = maySkip && step.previous > this.last ? step.previous : this.last;
    const list = `the list of signers at slot ${step.block.slot}`;
    check(step.keys.size > 0 && step.previous === last && last < step.block.slot, `${list} does not follow the one before it`);
    check(step.replacesAll ? last > 0n : last === 0n || [...step.keys.keys()].every((node) => this.keys.has(node)),
      `${list} names a node that is no member`);
    this.keys = new Map([...(step.replacesAll ? [] : this.keys), ...step.keys]);
    this.steps.set(step.name, Object.assign(step, { signers: this.keys, isAccepted, isClosing: isAccepted && step.block.count > 1 }));
    if (last > this.last) {
      this.gaps.push({ after: this.last, last });
    }
    this.last = step.block.slot;
    this.regrouped = this.regrouped || step.replacesAll;
    const keys = [...this.keys.values()];
    check(new Set(keys.map(hex)).size === keys.length, 'two nodes have the same key');
    check(!keys.some(hasSmallOrder), 'a node has a key with which anybody can sign');
  }
}

function splitAtEmptyLine(text, message) {
  const gap = text.indexOf('\n\n');
  check(gap >= 0, message);
  return [text.slice(0, gap), text.slice(gap + 2)];
}

async function isSigned(key, message, signature) {
  const crypto = await subtle();
  try {
    // As in libsodium, the signature's point must not have small order.
    return !hasSmallOrder(signature) && await crypto.verify('Ed25519', await crypto.importKey('raw', key, 'Ed25519', false, ['verify']), signature, utf8(message));
  } catch (error) {
    if (error.name === 'NotSupportedError') {
      throw new Error('This browser cannot verify Ed25519 signatures: use a newer one, or cairn_verify.py.');
    }
    return false;
  }
}

/** Reads a head, and checks that a majority of the keys has signed it. */
async function verifyHead(note, clusterKey, keys) {
  const [text, tail] = splitAtEmptyLine(note, 'a head is cut off');
  check(utf8(tail).length < MAX_SIGNATURE_BYTES, 'a head is too long');
  const lines = tail.split('\n');
  check(lines.pop() === '', 'a head is cut off');
  // A node's last signature counts, so repeated lines keep their last position.
  const signatures = [...new Set(lines.reverse())].reverse().map((line) => {
    const found = /^\u2014 ([^ ]*) (.*)$/s.exec(line);
    check(found, 'a line under a head is not a signature');
    return { by: found[1], payload: decodeBase64(found[2]) };
  });
  const [origin, size, root, extra] = text.split('\n', 4);
  check(root !== undefined && extra === undefined, 'a head has three lines: cluster key, size and root');
  check(origin === clusterKey, 'the head belongs to another cluster');
  const head = { size: parseNumber(size), root: decodeBase64(root), signed: new Map(), members: keys.size, note };
  check(head.root.length === 32, 'the root of a head is malformed');
  for (const [node, key] of keys) {
    const name = `${origin}/${node}`;
    const keyId = (await sha256(utf8(name), [10, 4], key)).subarray(0, 4);
    for (const { payload } of signatures.filter((line) => line.by === name && equalBytes(line.payload.subarray(0, 4), keyId))) {
      const seconds = BigInt(`0x0${hex(payload.subarray(4, 12))}`);
      check(payload.length === 76 && await isSigned(key, `cosignature/v1\ntime ${seconds}\n${text}\n`, payload.subarray(12)),
        `the signature of node ${node} is wrong`);
      head.signed.set(node, seconds);
    }
  }
  check(head.signed.size > keys.size >> 1, `${head.signed.size} of ${keys.size} members signed the head, which is no majority`);
  const times = [...head.signed.values()].sort((a, b) => Number(a - b));
  return { ...head, time: times[(times.length - 1) >> 1] };
}

const unconfirmedKeysError = (step) => new ProofError(`the block at slot ${step.block.slot} names keys that no key known to you confirms,`
  + ' as after `cairn restore`, `cairn recover` or `cairn key recover`. If that command printed the same value for your'
  + ` operator, accept the recovery ${step.name}`, step.name);

/** Follows the changes of signers from the cluster key, and returns the last head's signers. */
async function verifyLegs(reader, clusterKey, lastNote, accepted, acceptsAll) {
  const legs = reader.u32();
  check(legs > 0 && legs <= MAX_LEGS, 'the proof has no list of signers');
  const signers = new Signers();
  let [stepsLeft, before] = [MAX_LEGS, null];
  for (let leg = 0; leg < legs; ++leg) {
    const [note, path, count] = [decodeUtf8(reader.string()), reader.path(), reader.u32()];
    stepsLeft -= count;
    check(stepsLeft >= 0 && (note === '') === (leg === legs - 1), 'the proof is malformed');
    const steps = [];
    while (steps.length < count) {
      steps.push(await readStep(reader));
    }
    let trustedSteps = 0;  // Number of steps that need no signatures: the user knows their hashes.
    if (!before) {
      check(count > 0 && clusterKey === `cairn/${hex(steps[0].block.hash)}`,
        'the proof does not begin with the block of the cluster key: it belongs to another cluster');
      signers.apply(steps[trustedSteps++]);
    }
    let candidate = steps[trustedSteps];
    if (candidate && (accepted.has(candidate.name) || (acceptsAll && signers.isRecovery(candidate)))) {
      signers.apply(steps[trustedSteps++], true);
      candidate = null;
    } else if (candidate?.isRenewal && !before) {
      throw unconfirmedKeysError(candidate);
    }
    const head = await verifyHead(note || lastNote, clusterKey, signers.keys).catch((error) => {
      throw error instanceof ProofError && candidate && signers.isRecovery(candidate) ? unconfirmedKeysError(candidate) : error;
    });
    check(before ? before.size < head.size : path.length === 0, 'the heads are out of order');
    if (before) {
      await checkContinues(before, head, path);
    }
    steps.forEach((step) => Object.assign(step, { note: head.note, confirmingKeys: signers.keys }));
    steps.slice(trustedSteps).forEach((step) => signers.apply(step));
    for (const step of steps) {
      await checkIncluded(step.block, head, step.path);
    }
    before = head;
  }
  return signers;
}

/** Checks that a majority has signed a statement of one of `kinds`, and returns its reader. */
async function verifyStatement(reader, note, signers, ...kinds) {
  const [body, { keys }] = [reader.string(), signers];
  signers.statementKeys = new Map();
  const text = `cairn-statement/v1\n${splitAtEmptyLine(note)[0]}\n${btoa(String.fromCharCode(...await sha256(body)))}\n`;
  const count = reader.u8();
  for (let [i, last] = [0, 0]; i < count; ++i) {
    const [node, signature] = [reader.u32(), reader.raw(64)];
    check(last < node && keys.has(node) && await isSigned(keys.get(node), text, signature),
      `the signature of node ${node} under the statement is wrong`);
    last = node;
    signers.statementKeys.set(node, keys.get(node));
  }
  check(count > keys.size >> 1, `${count} of ${keys.size} members signed the statement, which is no majority`);
  const statement = new Reader(body);
  check(statement.u8() === 1 && kinds.includes(statement.u8()), 'the statement is of another kind, or newer than this verifier');
  return statement;
}

function readOutcome(statement, slot, index) {
  check(statement.u64() === slot && statement.u32() === index, 'the statement belongs to another request');
  const revision = statement.u64();
  const changes = statement.items(() => {
    const [kind, key] = [statement.u8(), statement.string()];
    check([1, 2, 3].includes(kind), 'the statement is malformed');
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
  return { from, to, revision, headRevision, next, items: await withValues(items, reader) };
}

async function readChanges(statement, reader) {
  const pair = () => [statement.u64(), statement.u64()];
  const [from, to, [last, headRevision], begin, next] = [statement.string(), statement.string(), pair(), pair(), pair()];
  const skippedAfter = statement.u64();
  check(begin[0] > 0n && begin[0] - 1n <= last && last <= headRevision
    && (!next.some(Boolean) || (compare(begin, next) < 0 && next[0] <= last)), 'the statement is malformed');
  let [before] = begin;
  const items = statement.items(() => {
    const [kind, key, [revision, time], author] = [statement.u8(), statement.string(), pair(), statement.raw(16)];
    check([1, 2].includes(kind) && isWithin(key, from, to) && before <= revision && revision <= (next[0] || last), 'the statement is malformed');
    before = revision;
    return { key, revision, time, author: author.some(Boolean) ? author : null, digest: kind === 1 ? statement.raw(32) : null, value: null };
  });
  statement.end();
  return { from, to, revision: last, headRevision, begin, next: next[0] ? next : [], skippedAfter, items: await withValues(items, reader) };
}

async function withValues(items, reader) {
  if (reader.flag()) {
    const values = reader.items(() => reader.string());
    const differs = 'a value in the proof differs from the signed one';
    check(values.length === items.length, differs);
    for (const [i, value] of values.entries()) {
      items[i].value = items[i].digest && value;
      check(items[i].digest ? equalBytes(await sha256(value), items[i].digest) : value.length === 0, differs);
    }
  }
  return items;
}

const stepSlot = (name) => BigInt(name.split(':')[0]);
const commonNodes = (keys, others) => [...keys.keys()].filter((node) => equalBytes(keys.get(node), others.get(node) ?? []));
const bySize = (a, b) => (a.head.size <= b.head.size ? [a, b] : [b, a]);

/** Returns whether the proof covers the slot of the step SLOT:HASH but lacks that step. */
function excludesStep({ head, signers }, name) {
  const slot = stepSlot(name);
  return slot < head.size && !signers.steps.has(name) && !signers.gaps.some(({ after, last }) => after < slot && slot <= last);
}

const rootAt = ({ head, older, after }, size) => [head, older, after].find((each) => each?.size === size)?.root;

/**
 * Returns whether the larger head extends the smaller, or undefined if the proofs don't show it.
 */
function continues(a, b) {
  const [{ head }, newer] = bySize(a, b);
  const root = rootAt(newer, head.size);
  return root && equalBytes(root, head.root);
}

/** Returns whether a majority of `listed` has signed the head with keys that are also in `keys`. */
const hasMajority = (note, listed, keys) => verifyHead(note, note.split('\n', 1)[0], listed).then(
  (opened) => commonNodes(listed, keys).filter((node) => opened.signed.has(node)).length > listed.size >> 1, () => false);

/**
 * Checks whether `keys`, the signers before slot `end`, confirm the proof or its later keys.
 * Returns [confirmed by a majority of `keys`, confirmed by a majority of an earlier list].
 */
async function confirmations({ head, signers }, keys, end) {
  const later = [...signers.steps.values()].find(({ block }) => block.slot >= end);
  return later ? [await hasMajority(later.note, keys, keys), await hasMajority(later.note, later.confirmingKeys, keys)]
    : [commonNodes(signers.statementKeys ?? keys, keys).length > keys.size >> 1 && await hasMajority(head.note, keys, keys), false];
}

/** Checks a proof against a trusted head, and records whether it is abandoned or retired. */
async function checkAgainstKnownHead(proven, known) {
  const [own, steps] = [proven, known].map(({ signers }) => [...signers.steps.values()]);
  check(own[0].name === steps[0].name, 'the head that you know belongs to another cluster');
  const cut = steps.find((step) => step.isClosing && excludesStep(proven, step.name))?.block;
  const foreign = own.findLast((step) => step.isAccepted && (step.block.slot >= known.head.size || excludesStep(known, step.name)))?.block;
  const abandoned = cut && !(foreign?.time > cut.time) ? cut.slot : proven.abandoned;
  check(cut || own.some((step) => step.isClosing && excludesStep(known, step.name)) || continues(proven, known) !== false,
    `its history excludes the head of ${known.head.size} blocks that you know: somebody rewrote the history`);
  const related = { ...proven, abandoned, isOlder: proven.head.size < known.head.size, isUntied: !continues(proven, known) };
  if (foreign) {
    return related;
  }
  const [end, { size }, { keys }] = [cut?.slot ?? known.head.size, proven.head, proven.signers];
  const last = steps.findLast(({ block }) => block.slot < end && block.slot < size);
  const isBeforeGap = known.signers.gaps.some(({ after }) => after === last.block.slot);
  const [byMajority, byEarlierList] = isBeforeGap ? [true] : await confirmations(proven, last.signers, end);
  check(!own.some((step) => step.block.slot < end && excludesStep(known, step.name)) && (byMajority || byEarlierList),
    `the head that you know shows that the keys were replaced at slot ${last.block.slot}, and no majority of the new keys`
    + ' confirms this proof: it may be forged with retired keys');
  const change = steps.find(({ block, signers }) => block.slot >= size
    && commonNodes(signers, keys).length < Math.max(signers.size, keys.size))?.block;
  check(!change || cut || proven.block.time <= change.time,
    `its block is dated after its keys were retired at slot ${change?.slot}: it is forged with retired keys`);
  return { ...related, isUnconfirmed: !byMajority, ...(change && { retired: change.slot, retiredTime: proven.retired ? null : change.time / 1000000n }) };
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

function decodeFile(file, maxBytes) {
  check(!((file?.byteLength ?? file?.length) > maxBytes), 'the file is larger than any proof');
  const bytes = toBytes(file);
  check(!bytes.includes(0), 'the file is not UTF-8 text; convert UTF-16 with `iconv -f UTF-16 -t UTF-8`, and unpack a compressed file');
  return decodeUtf8(bytes);
}

/** Returns the proofs in a file. A file that was made with --after may have several. */
export function splitParts(file) {
  const text = decodeFile(file, MAX_AUDIT_BYTES).trimStart();
  // No proof is as short as 512 bytes, so the limit only bounds the parts of a damaged file.
  const maxParts = (text.length >> 9) + 2;
  const parts = text.split(/(?<=\n)(?=\ufeff?[ \t]*c2sp\.org\/tlog-proof@v1[ \t]*[\r\n])/, maxParts + 1);
  check(parts.length <= maxParts, 'this is not a proof file, or it is cut off');
  return parts.length > 1 ? parts : [file];
}

/** Strips the white space and byte order marks that mail clients and editors add around lines. */
function normalizeText(text) {
  const lines = trim(text).split('\n', MAX_LINES + 1);
  const normalized = `${lines.map(trim).join('\n')}\n`;
  check(lines.length <= MAX_LINES && utf8(normalized).length <= MAX_PROOF_BYTES, 'the file is larger than any proof');
  return normalized;
}

/**
 * Returns what a proof file proves:
 * `{ block, head, request, outcome, entries, changes, abandoned, retired }`.
 * Throws ProofError if the proof is invalid, and another Error if it could not be checked.
 *
 * - `request` is null unless the file is a receipt.
 * - `outcome` is `{ revision, changes }`, or null if the receipt does not show what the request
 *   did. A change without a `digest` is a delete. If it has `last`, `count` keys from `key` to
 *   `last` were deleted.
 * - `entries` is null, or `{ from, to, revision, headRevision, next, items }` with all keys in
 *   [from, to); an empty `to` means no upper bound. If `next` is not empty, this part of the range
 *   ends before that key.
 * - `changes` is null, or has the same fields, with all puts and deletes from `begin` up to
 *   `revision`. `begin` and `next` are `[revision, offset]`. An item is `{ key, revision, time,
 *   author, digest, value }`; a delete has no digest.
 * - `abandoned` is null, or the slot at which a recovery abandoned this history.
 * - `retired` is null, or the slot at which the signing keys were replaced.
 *
 * `clusterKey` is the line that `cairn key` prints, and `recoveries` are the values SLOT:HASH that
 * `cairn restore` or `cairn key recover` has printed. Get both from somebody you trust.
 *
 * @param {Uint8Array | ArrayBuffer | string} file
 * @param {string} clusterKey
 * @param {string[]} recoveries
 * @param {object} known This function's result for a head that you trust. It exposes retired keys.
 */
export async function verify(file, clusterKey, recoveries = [], known = null) {
  const proven = await verifyProof(file, clusterKey, recoveries);
  return known ? checkAgainstKnownHead(proven, known) : proven;
}

function readOlderRoot(reader) {
  const [size, root, path] = [reader.u64(), reader.raw(32), reader.path()];
  return { size, root, path, isShown: root.some(Boolean) || path.length > 0 };
}

async function verifyProof(file, clusterKey, recoveries, acceptsAll = false) {
  const [key, ...names] = [clusterKey ?? '', ...recoveries].map(trim);
  if (!/^cairn\/[0-9a-f]{64}$/.test(key)) {
    throw new TypeError(key ? 'The cluster key is cut short or mistyped: `cairn key` prints cairn/ and 64 hex digits in lower case.'
      : 'Give the cluster key: the line cairn/… that `cairn key` prints.');
  }
  if (!names.every((name) => /^[0-9]+:[0-9a-f]{64}$/i.test(name))) {
    throw new TypeError('A recovery is written SLOT:HASH, as `cairn restore` prints it.');
  }
  const notProof = 'this is not a proof file, or it is cut off';
  const [top, note] = splitAtEmptyLine(normalizeText(decodeFile(file, MAX_FILE_BYTES)), notProof);
  const [first, extra, index, ...hashes] = top.split('\n');
  check(first === 'c2sp.org/tlog-proof@v1' && extra?.startsWith('extra ') && index?.startsWith('index '), notProof);
  const [reader, slot, path] = [new Reader(decodeBase64(extra.slice(6))), parseNumber(index.slice(6)), hashes.map(decodeBase64)];
  check(path.every((hash) => hash.length === 32), 'a line of hashes is malformed');
  check(equalBytes(reader.raw(8), utf8('cairnprf')), 'this proof was not made by cairn');
  const [version, kind] = [reader.u8(), reader.u8()];
  check([1, 2].includes(version) && [RECEIPT, HEAD, OUTCOME, ENTRIES].includes(kind), 'the proof is newer than this verifier');
  const kept = version === 2 ? readOlderRoot(reader) : null;
  check(kept?.size !== 0n, 'the proof is malformed');
  const accepted = names.map((name) => name.toLowerCase().replace(/^0+/, ''));
  const signers = await verifyLegs(reader, key, note, new Set(accepted), acceptsAll);
  const [head, block] = [await verifyHead(note, key, signers.keys), await readBlock(reader)];
  check(block.slot === slot, `the block is at slot ${block.slot}, and the proof says ${slot}`);
  await checkIncluded(block, head, path);
  const request = kind === RECEIPT || kind === OUTCOME ? await readRequest(reader, block) : null;
  const outcome = kind === OUTCOME ? readOutcome(await verifyStatement(reader, note, signers, 1), slot, request.index) : null;
  check(kind !== ENTRIES || slot + 1n === head.size, 'the statement belongs to another block');
  const statement = kind === ENTRIES ? await verifyStatement(reader, note, signers, 2, 3) : null;
  const entries = statement?.bytes[1] === 2 ? await readEntries(statement, reader) : null;
  const changes = statement?.bytes[1] === 3 ? await readChanges(statement, reader) : null;
  const older = kind === HEAD ? readOlderRoot(reader) : null;
  for (const shown of [(older?.size || older?.isShown) && older, kept?.isShown && kept].filter(Boolean)) {
    await checkContinues(shown, head, shown.path);
  }
  reader.end();
  const after = { size: kept?.size ?? 0n, root: kept?.isShown ? kept.root : undefined };
  const proven = { block, head, request, outcome, entries, changes, older, after, signers };
  // Earlier keys never confirm the block of a restore, unless they copy it into a false history.
  const isCopied = (step) => step?.block.count > 1 && !step.isAccepted;
  proven.abandoned = lowest(accepted.filter((name) => isCopied(signers.steps.get(name)) || excludesStep(proven, name)).map(stepSlot).filter(Boolean));
  proven.retired = lowest(accepted.map(stepSlot).filter((at) => at >= head.size));
  return proven;
}

const newAuditAdvice = ({ name }) => `; if your operator confirms the recovery ${name}, verify a new head with that value as ${advice.option('accept-recovery')}, and start a new audit after it`;
const summarizeList = ({ block, signers }) => ({ slot: block.slot, nodes: [...signers.keys()].sort() });
const lastStep = ({ signers }) => [...signers.steps.values()].at(-1);
const hasSameHead = (a, b) => a.head.size === b.head.size && equalBytes(a.head.root, b.head.root);

/** Checks that the proof extends the head `base`. Returns [its size] if the path is missing. */
function checkExtends(proven, base, acceptUnlinked) {
  const [head, root, { size }] = [`the head of ${base.size} blocks`, rootAt(proven, base.size), proven.after];
  check(proven.head.size >= base.size, `it is older than ${head} that you have kept; for an earlier proof, name the audit's first file as ${advice.option('after')};`
    + ' if it is a new proof, the cluster has lost or withholds blocks');
  check(!root || equalBytes(root, base.root), `its history excludes ${head} that you have kept: somebody rewrote it`);
  check(root || size === base.size, `it was not made after ${head}; ${size ? `add the proof whose head has ${size} blocks` : advice.newProof}`);
  check(root || acceptUnlinked.map(BigInt).includes(size), `it has no path from ${head}, as after \`cairn retain --drop-hashes\`,`
    + ` so it can't rule out a rewritten history; to accept that, ${advice.add('accept-unlinked', size)}`);
  return root ? [] : [size];
}

/**
 * Checks that the proof extends `base`, and that the last keys of `base` confirm all later keys.
 */
async function checkAfter(proven, base, acceptUnlinked) {
  const [steps, first] = [[...proven.signers.steps.values()], lastStep(base)];
  for (const step of steps.filter(({ isClosing, block }) => isClosing && (block.slot > first.block.slot || block.time > first.block.time))) {
    throw new ProofError(`the cluster was restored to slot ${step.block.slot - 1n} since the file that you have kept, according to this proof${newAuditAdvice(step)}`);
  }
  const unlinked = [...base.continued.unlinked, ...checkExtends(proven, base.head, acceptUnlinked)];
  const [forged, own] = [`: it may be forged with retired keys; ${advice.newProof}`, proven.signers.steps.get(first.name)?.signers];
  check(own?.size === first.signers.size && commonNodes(own, first.signers).length === own.size,
    `it lacks the keys of slot ${first.block.slot}, which you trust${forged}`);
  let [before, trusted, { smallest }] = [first, first, base.continued];
  for (const step of steps.filter(({ block }) => block.slot > first.block.slot)) {
    const isNewHead = before === first || step.note !== before.note;
    trusted = isNewHead ? before : trusted;
    check(step.previous === before.block.slot && (!isNewHead || await hasMajority(step.note, trusted.signers, trusted.signers)),
      `no majority of the keys of slot ${trusted.block.slot} confirms the keys of slot ${step.block.slot}`
      + (step.isAccepted ? `, as after \`cairn key recover\`${newAuditAdvice(step)}` : forged));
    before = Object.assign(step, { isAccepted: false });
    smallest = smallest?.nodes.length <= step.signers.size ? smallest : summarizeList(step);
  }
  return { ...proven, continued: { ...base.continued, smallest, unlinked, base } };
}

/**
 * Verifies proofs that continue `after`, a head or proof that you have verified earlier and whose
 * recoveries are in `recoveries`. Each part must continue the history and the keys of `after`,
 * directly or through other parts. Returns what each part proves; pass the result to demand().
 * Throws the first ProofError, or with `keepErrors` returns each error at its part's index.
 *
 * @param {Array<Uint8Array | ArrayBuffer | string>} files
 * @param {string} clusterKey
 * @param {Uint8Array | ArrayBuffer | string} after
 */
export async function verifyAfter(files, clusterKey, after, { recoveries = [], known, acceptUnlinked = [], keepErrors } = {}) {
  const kept = await verifyProof(splitParts(after).at(-1), clusterKey, recoveries);
  const recovery = [...kept.signers.steps.values()].findLast(({ isAccepted }) => isAccepted)?.name ?? null;
  const bases = new Map([[kept.head.size, { ...kept, continued: { kept, list: summarizeList(lastStep(kept)), smallest: null, recovery, unlinked: [] } }]]);
  const [results, attempt] = [[], (promise) => promise.catch((error) => (keepErrors && error instanceof ProofError ? error : Promise.reject(error)))];
  for (const part of files.flatMap(splitParts)) {
    // The part's own recoveries are accepted here, but checkAfter() does not rely on them.
    results.push(await attempt(verifyProof(part, clusterKey, recoveries, true)));
  }
  const opened = [...results.entries()].filter(([, result]) => result.head);
  for (const [i, part] of opened.sort(([, a], [, b]) => Number(a.head.size - b.head.size || a.after.size - b.after.size))) {
    const base = [part.after, part.older, part.head, kept.head].map((each) => bases.get(each?.size)).find(Boolean);
    results[i] = await attempt(checkAfter(part, base, acceptUnlinked).then((proven) => {
      const stored = bases.get(proven.head.size) ?? proven;
      bases.set(proven.head.size, hasSameHead(stored, proven) && stored.signers.last < proven.signers.last ? proven : stored);
      return known ? checkAgainstKnownHead(proven, known) : proven;
    }));
  }
  return results;
}

function checkCurrent({ abandoned, retired }, mayBeRetired = false) {
  check(!abandoned, `its head belongs to a history that was abandoned at slot ${abandoned}`);
  check(mayBeRetired || !retired, `its keys were retired at slot ${retired}; get a new proof`);
}

/** Returns a confirmation if the head of `newer` extends that of `known`, or throws ProofError. */
export async function compareHeads(known, newer) {
  const [small, large] = [known.head.size, newer.head.size];
  check(small <= large, `its head of ${large} blocks is behind the known head of ${small} blocks`);
  if (continues(known, newer) === undefined) {
    throw new TypeError(`The file does not show what its history was at ${small} blocks; GET /head?since=${small} returns a head that does.`);
  }
  check(continues(known, newer), `the head of ${small} blocks and that of ${large} blocks exclude each other`);
  checkCurrent(await checkAgainstKnownHead(newer, known), true);
  return small === large ? `both are the head of ${small} blocks` : `the history of ${large} blocks continues that of ${small} blocks`;
}

const statedRange = (proven) => proven.entries ?? proven.changes;
const isInAudit = (proven) => Boolean(proven.continued && proven.changes);
const partStart = (part) => part.begin ?? part.from;
const missingPartMessage = (at) => `the part that begins at ${Array.isArray(at) ? `revision ${at[0]}` : quoteKey(at)} is missing`;

/** Returns the reason why the sorted parts do not cover their range exactly, or null. */
function findCoverageError(parts, isAudit = false) {
  const [first, pairs] = [parts[0], parts.slice(1).map((part, i) => [parts[i], part]).filter(([{ next }]) => next.length > 0)];
  const [low, high] = (isAudit ? pairs : [[first, parts.at(-1)]]).find(([a, b]) => a.revision !== b.revision) ?? [];
  if (low) {
    return `the parts are of different revisions, ${low.revision} and ${high.revision}`;
  }
  let next = first.begin ? [first.begin[0], 0n] : first.from;
  for (const [i, part] of parts.entries()) {
    if (isAudit && next.length === 0) {
      next = [highest(parts[i - 1].revision + 1n, part.begin[0]), 0n];
    }
    const order = i > 0 && next.length === 0 ? -1 : compare(partStart(part), next);
    if (order !== 0) {
      return order < 0 ? 'the parts overlap, or one is given twice' : missingPartMessage(next);
    }
    ({ next } = part);
  }
  return next.length > 0 ? missingPartMessage(next) : null;
}

function groupBy(items, nameOf) {
  const groups = new Map(items.map((item) => [nameOf(item), []]));
  items.forEach((item) => groups.get(nameOf(item)).push(item));
  return [...groups.values()];
}

/**
 * Groups the indexes of the proofs that share a verdict: the parts of a range in order, all changes
 * of a range in an audit, or a single proof. Pass each group to demand(), which checks that no part
 * is missing.
 */
export function groupParts(proofs) {
  const stated = proofs.map((proven, index) => ({ ...statedRange(proven), index })).filter(({ items }) => items);
  const groups = groupBy(stated, ({ begin, from, to }) => `${begin && hex(from)} ${hex(to)}`).flatMap((candidates) => {
    if (candidates.every(({ index }) => isInAudit(proofs[index]))) {
      const orderOf = ({ begin, revision, index }) => [...begin, revision, proofs[index].head.size, proofs[index].head.time];
      return [candidates.sort((a, b) => compare(orderOf(a), orderOf(b)))];
    }
    const [least] = candidates.map(({ next }) => next).filter((next) => next.length > 0).sort(compare);
    const parts = candidates.filter((part) => part.next.length > 0 || (least && compare(partStart(part), least) >= 0));
    parts.sort((a, b) => Number(a.revision - b.revision) || compare(partStart(a), partStart(b)));
    const runs = groupBy(parts, ({ revision }) => revision);
    return runs.every((run) => run.length > 1 && !findCoverageError(run)) ? runs : [parts];
  }).map((parts) => parts.map(({ index }) => index));
  const grouped = new Set(groups.flat());
  return [...groups, ...[...proofs.keys()].filter((i) => !grouped.has(i)).map((i) => [i])].sort((a, b) => lowest(a) - lowest(b));
}

function findEntry({ from, to, next, items }, key) {
  check(isWithin(key, from, next.length > 0 ? next : to), `the proof does not cover the key ${quoteKey(key)}`);
  return items.find((item) => equalBytes(item.key, key));
}

/** Returns the digest of the value that the proof shows for the key, or null for a delete. */
function findDigest({ request, outcome, entries }, key) {
  if (entries) {
    const entry = findEntry(entries, key);
    check(entry, `the proof is genuine, and shows that the key ${quoteKey(key)} did not exist at revision ${entries.revision}`);
    return entry.digest;
  }
  checkApplies(outcome || (request && request.op !== 'txn'), 'An expected key', 'a proof of entries, or a receipt that shows its writes');
  const changes = outcome?.changes ?? [{ key: request.key, digest: request.op === 'del' ? null : request.digest }];
  check(changes.length > 0, 'the receipt is genuine, but its request changed no key');
  const change = changes.findLast((each) => compare(each.key, key) <= 0 && compare(key, each.last ?? each.key) <= 0);
  check(change, `the request did not change the key ${quoteKey(key)}`);
  check(equalBytes(change.key, key) || equalBytes(change.last, key), 'the request deleted too many keys for its receipt to name each');
  return change.digest;
}

function onlyKey({ request, entries }) {
  const key = entries && equalBytes(entries.to, concatBytes([entries.from, [0]])) ? entries.from : request?.key;
  checkApplies(key?.length, 'A value without an expected key', 'a proof about one key');
  return key;
}

async function checkFile(proven, { slot, maxAge, author, ...unknown }) {
  const { block, head, request, retiredTime } = proven;
  if (Object.keys(unknown).length > 0) {
    throw new TypeError(`This verifier has no demand named ${Object.keys(unknown)[0]}.`);
  }
  check(slot === undefined || BigInt(slot) === block.slot, `the proof is for slot ${block.slot}`);
  if (maxAge !== undefined) {
    checkCurrent(proven, Boolean(retiredTime));
    const signed = lowest([head.time, retiredTime || head.time]);  // Retired keys can fake dates.
    check(signed + BigInt(maxAge) >= Math.floor(Date.now() / 1000), `its head was signed ${formatTime(signed * 1000000n)}, which is too long ago`);
    check(head.time - highest(BigInt(maxAge), CLOCK_SKEW_SECONDS) <= Math.floor(Date.now() / 1000),
      `its head was signed ${formatTime(head.time * 1000000n)}, which is in the future; check the clocks of this machine and of the nodes`);
  }
  if (author !== undefined) {
    checkApplies(request, 'An expected author', 'a receipt');
    const id = /^[A-Za-z0-9+/]{43}=$/.test(author) ? decodeBase64(author) : await sha256(utf8(`cairn client ${author}`));
    check(equalBytes(request.author ?? [], id.subarray(0, 16)), 'the author does not match; for a client that has a key, pass its public key, not its name');
  }
}

/** Returns the revision ranges that an audit skips between two proofs, or after its kept file. */
function findGaps(parts) {
  return (isInAudit(parts[0]) ? parts : []).flatMap(({ changes, continued }, i) => {
    const before = (parts[i - 1] ?? continued.kept).changes;
    const end = before && equalBytes(before.from, changes.from) && equalBytes(before.to, changes.to) && (before.next[0] ?? before.revision + 1n);
    return end && end < changes.begin[0] ? [[end, changes.begin[0] - 1n]] : [];
  });
}

const isAcceptedGap = ([first, last], accepted) => accepted.some((gap) => BigInt(gap[0]) <= first && last <= BigInt(gap[1]));

function acceptGap(gap, accepted) {
  const text = `no proof shows the revisions ${gap.join(' to ')}`;
  check(isAcceptedGap(gap, accepted), `${text}; only if they were pruned before an audit, ${advice.add('accept-gap', gap.join('-'))}`);
  return text;
}

/** Returns all deletes, and all puts of a key that appears in an earlier event. */
export function rewrites(items) {
  const seen = new Set();
  return items.filter(({ key, digest }) => seen.size === seen.add(key.join()).size || !digest);
}

function checkAppendOnly({ begin: [first], items, skippedAfter, revision: end }, changes, gaps) {
  check(first === 1n || isAcceptedGap([1n, first - 1n], gaps), `the proof begins at revision ${first}, so it does not show earlier changes;`
    + ` pass all earlier proofs too, with the audit's first file as ${advice.option('after')}. If there are none, see "Gaps in an audit" in the manual`);
  const [events, accepted] = [rewrites(items), new Set(changes.map(([revision, key]) => `${BigInt(revision)} ${hex(toBytes(key))}`))];
  const findings = events.filter(({ key, revision }) => !accepted.has(`${revision} ${hex(key)}`))
    .map(({ key, digest, revision }) => `the key ${quoteKey(key)} was ${digest ? 'overwritten' : 'deleted'} at revision ${revision}\n`).join('');
  check(!findings, `${findings}to accept a known change, ${advice.add('accept-change', 'REVISION:KEY')}`);
  const later = items.find(({ revision }) => revision > skippedAfter)?.revision ?? end + 1n;
  check(!skippedAfter, `the proof lists no overwrite or delete${RESTORED}${skippedAfter}; to audit only the later changes, ${advice.skip(later)}`);
  return events.length > 0 ? [`accepted overwrites and deletes: ${events.length}`] : [];
}

/**
 * Returns an error message unless `part` was made after `before`. Two proofs may both extend the
 * kept head and still contradict each other, and the first may show that the kept file's keys are
 * retired. Under the same head, nobody can forge a list of signers.
 */
function findLinkError(before, part) {
  const [start, trusted] = [[part, part.continued.base].find((each) => hasSameHead(each, before)), before.signers.last];
  return start ? start.signers.last < trusted && `a part lacks the keys of slot ${trusted}, which signed the part before it: it may be forged with retired keys`
    : `a part was not made after the part before it, whose head has ${before.head.size} blocks`;
}

/**
 * Drops the overlapping proofs that result when an audit job runs twice, by following the links
 * back from the last proof. Returns all proofs if a dropped proof would show anything new.
 */
function withoutRepeats(candidates) {
  if (!candidates.every(isInAudit)) {
    return candidates;
  }
  const orderOf = ({ changes: { revision, next } }) => [revision, ...(next.length > 0 ? next : [revision + 1n, 0n])];
  const [parts, repeats] = [[], []];
  for (const part of [...candidates].sort((a, b) => compare(orderOf(a), orderOf(b))).reverse()) {
    const [[next], { changes }] = [parts, part];
    const joins = !next || (compare(orderOf(part).slice(1), next.changes.begin) <= 0 && !findLinkError(part, next)
      && (changes.next.length === 0 || changes.revision === next.changes.revision));
    (joins ? parts : repeats).unshift(part);
  }
  const [spans, idOf] = [parts.map(statedRange), ({ revision, key, digest }) => `${revision} ${key} ${digest}`];
  const shown = new Set(repeats.length > 0 ? spans.flatMap(({ items }) => items.map(idOf)) : []);
  const addsNothing = ({ changes: { begin: [first], items, skippedAfter }, signers: { last, keys }, continued }) => (
    spans.some(({ begin, revision }) => begin[0] <= first && first <= highest(begin[0], revision))
    && items.every((item) => shown.has(idOf(item))) && (!skippedAfter || spans.some((span) => span.skippedAfter))
    && [continued.base, ...parts].some(({ signers }) => signers.last === last && signers.keys.size === keys.size
      && commonNodes(keys, signers.keys).length === keys.size));
  return !findCoverageError(spans, true) && repeats.every(addsNothing) ? parts : candidates;
}

function checkNewest(proven, { revision, headRevision }) {
  checkCurrent(proven);
  check(!proven.isUnconfirmed, `${UNCONFIRMED}: it may be forged with retired keys; ${advice.newProof}`);
  const next = `; get and verify a new proof with that head as ${advice.option('after')} instead of ${advice.option('head')}`;
  check(!proven.isOlder, `it is older than the known head, so it may lack later writes${next}`);
  check(!proven.isUntied, `it is not tied to the known head, so it may be of another history${next}`);
  check(revision === headRevision, `the proof is for revision ${revision}, and its head has revision ${headRevision};`
    + ` if you ask about that past revision, ${advice.past(revision)}`);
}

/** Joins sorted parts into one proof. `last` has the parts of the last proof. */
function joinParts(parts, last) {
  const [[first], stated, all] = [parts, parts.map(statedRange), (list, name) => list.flatMap((each) => each[name] ?? [])];
  const { next, revision } = stated.at(-1) ?? {};
  const whole = stated[0] && { ...stated[0], next, revision, items: all(stated, 'items'), headRevision: lowest(all(last.map(statedRange), 'headRevision')) };
  const [isOlder, isUntied, isUnconfirmed] = ['isOlder', 'isUntied', 'isUnconfirmed'].map((name) => all(last, name).includes(true));
  const changes = first.changes && { ...whole, skippedAfter: all(stated, 'skippedAfter').find(Boolean) ?? 0n };
  const [abandoned, retired, { continued }] = [lowest(all(parts, 'abandoned')), lowest(all(last, 'retired')), parts.at(-1)];
  return { ...first, entries: first.entries && whole, changes, abandoned, retired, continued, isOlder, isUntied, isUnconfirmed };
}

/**
 * Joins one proof, or all parts of one range in any order, and checks the demands: `newest`, `at`,
 * `prefix`, `absent` (a list), `appendOnly`, `key`, `value`, `slot`, `maxAge` (seconds) and
 * `author`, as in `cairn prove verify`. `acceptChanges` lists pairs of a revision and a key, and
 * `acceptGaps` lists pairs of revisions. Keys and values are strings or bytes.
 * Returns the joined proof. Throws ProofError, or TypeError if a demand does not apply.
 */
export async function demand(unsorted, { newest, at, prefix, absent = [], appendOnly, key, value, maxAge, acceptChanges = [], acceptGaps = [], ...others } = {}) {
  const groups = groupParts(unsorted);
  check(groups.length === 1, 'the files are not the parts of one proof');
  const parts = withoutRepeats(groups[0].map((i) => unsorted[i]));
  const [[first], lastProof] = [parts, parts.slice(0, -1).findLastIndex(({ changes }) => changes?.next.length === 0) + 1];
  const coverageError = statedRange(first) && findCoverageError(parts.map(statedRange), parts.every(isInAudit));
  check(!coverageError || (parts.length === 1 && !(appendOnly && first.changes)), coverageError);
  const linkError = parts.map((part, i) => i > 0 && part.continued && findLinkError(parts[i - 1], part)).find(Boolean);
  check(!linkError, linkError);
  for (const [i, part] of parts.entries()) {
    await checkFile(part, { ...others, maxAge: i < lastProof ? undefined : maxAge });
  }
  checkApplies(first.entries || absent.length === 0, 'An absent key', 'a proof of entries');
  checkApplies(first.changes || !appendOnly, 'Append-only', 'a proof of changes');
  checkApplies(appendOnly || acceptChanges.length === 0, 'An accepted change', 'the demand Append-only');
  checkApplies(statedRange(first) || (!newest && at === undefined && prefix === undefined), 'A prefix or a revision', 'a proof of entries or changes');
  const proven = joinParts(parts, parts.slice(lastProof));
  const whole = statedRange(proven);
  if (newest || (at === undefined && (appendOnly || absent.length > 0))) {
    checkNewest(proven, whole);
  }
  check(at === undefined || BigInt(at) === whole.revision, `the proof is for revision ${whole?.revision}`);
  if (prefix !== undefined) {
    const [from, to, end] = [toBytes(prefix), prefixEnd(toBytes(prefix)), coverageError ? whole.next : whole.to];
    check(!(proven.changes && coverageError) && compare(whole.from, from) <= 0 && (end.length === 0 || (to.length > 0 && compare(to, end) <= 0)),
      `the proof does not cover all keys that begin with ${quoteKey(from)}`);
  }
  absent.map(toBytes).forEach((each) => check(!findEntry(whole, each), `the key ${quoteKey(each)} exists at revision ${whole.revision}`));
  proven.accepted = [...findGaps(parts).map((gap) => acceptGap(gap, acceptGaps)),
    ...(appendOnly ? checkAppendOnly(whole, acceptChanges, acceptGaps) : [])];
  const digest = key === undefined && value === undefined ? null : findDigest(proven, key === undefined ? onlyKey(proven) : toBytes(key));
  check(value === undefined || equalBytes(digest ?? [], await sha256(toBytes(value))), 'the key does not have the expected value; line breaks count, also at its end');
  return proven;
}

function formatTime(micros) {
  const date = new Date(Number(micros / 1000n));
  return date.getUTCFullYear() <= 9999 ? `${date.toISOString().slice(0, 19).replace('T', ' ')} UTC` : 'after the year 9999';
}

function formatChange({ key, digest, last, count }) {
  if (digest) {
    return `put ${quoteKey(key)}, SHA-256 ${hex(digest)}`;
  }
  return last ? `del ${count} keys, the first ${quoteKey(key)} and the last ${quoteKey(last)}` : `del ${quoteKey(key)}`;
}

function outcomeLines(outcome) {
  if (!outcome) {
    return [['', CAVEAT]];
  }
  const first = outcome.changes.length > 0 ? `revision ${outcome.revision}` : 'the request changed no key';
  return [['outcome', first], ...outcome.changes.map((change) => ['', formatChange(change)])];
}

function formatRange(from, to) {
  if (equalBytes(to, concatBytes([from, [0]]))) {
    return `the key ${quoteKey(from)}`;
  }
  if (equalBytes(to, prefixEnd(from))) {
    return `all keys that begin with ${quoteKey(from)}`;
  }
  return `all keys from ${quoteKey(from)} ${to.length > 0 ? `up to, but without, ${quoteKey(to)}` : 'on'}`;
}

/** Returns the first characters of the client's public key. */
const formatAuthor = (author) => `${btoa(String.fromCharCode(...author.subarray(0, 15)))}\u2026`;
const formatItem = ({ key, value, digest }, maxBytes) => quoteKey(key) + (value ? ` = ${quoteUpTo(value, maxBytes)}` : digest ? `, SHA-256 ${hex(digest)}` : '');
const revisionLine = (revision, headRevision) => ['revision',
  revision === headRevision ? `${revision}, the newest when the head was signed` : `${revision}; the head has revision ${headRevision}`];

function entriesLines({ from, to, revision, headRevision, next, items }, maxBytes) {
  const entryLine = (item) => ['entry', `${formatItem(item, maxBytes)}, written at revision ${item.revision}`];
  return [
    ['range', formatRange(from, to)],
    ...(next.length > 0 ? [['', `this part ends before ${quoteKey(next)}`]] : []),
    revisionLine(revision, headRevision),
    ...(items.length > 0 ? items.map(entryLine) : [['absent', 'no such key existed']]),
  ];
}

function changesLines({ from, to, revision, headRevision, begin, next, items }, maxBytes) {
  const changeLine = (item) => ['change', `revision ${item.revision}, ${formatTime(item.time)}, `
    + `${item.author ? `by ${formatAuthor(item.author)}, ` : ''}${item.digest ? 'put' : 'del'} ${formatItem(item, maxBytes)}`];
  return [
    ['range', formatRange(from, to)],
    ['span', `from revision ${begin[0]}${next.length > 0 ? `; this part ends in revision ${next[0]}` : ''}`],
    revisionLine(revision, headRevision),
    ...(items.length > 0 ? items.map(changeLine) : [['change', 'none']]),
  ];
}

/** Returns the verdict that is printed after the file name, such as "holds". */
export function verdict(proven, { parts = 1 } = {}) {
  const [{ abandoned, outcome, changes }, stated] = [proven, statedRange(proven)];
  return ['holds',
    abandoned ? ` only in a history that was abandoned at slot ${abandoned}` : stated && findCoverageError([stated]) && ' for a part of its range',
    outcome?.changes.length === 0 && ': the request changed no key',
    stated?.revision !== stated?.headRevision && `, as of the past revision ${stated.revision}`,
    changes?.begin[0] > 1n && `, only from revision ${changes.begin[0]} on`,
    parts > 1 && `, in ${parts} parts`,
    changes?.skippedAfter && `${RESTORED}${changes.skippedAfter}`,
    ...[proven.retired && `its keys were retired at slot ${proven.retired}`, proven.isOlder && 'it is older than the known head',
      proven.isUntied && 'it is not tied to the known head', proven.isUnconfirmed && UNCONFIRMED,
      ...(proven.continued?.unlinked ?? []).map((size) => `it is not tied to the head of ${size} blocks`),
      ...(proven.accepted ?? [])].map((caveat) => caveat && `; ${caveat}`)].filter(Boolean).join('');
}

/** Describes the signers that an audit trusts. Takes the field `continued` of a joined proof. */
export function continuationText({ kept, list, smallest, recovery }) {
  const signers = ({ slot, nodes }) => `${nodes.length > 1 ? `nodes ${nodes.slice(0, -1).join(', ')} and` : 'node'} ${nodes.at(-1)} at slot ${slot}`;
  return `the head of ${kept.head.size} blocks, trusting a majority of ${signers(list)}`
    + (smallest ? ` and of each later list; the smallest has ${signers(smallest)}` : '')
    + (recovery ? `; these keys rest on the recovery ${recovery}, which your operator must have confirmed` : '');
}

/**
 * Returns [label, line] pairs that describe the proof, with up to `most` bytes of each value. Show
 * them as text, never as HTML.
 */
export function describe({ block, head, request, outcome, entries, changes, retired }, { most = QUOTED_BYTES } = {}) {
  const author = request?.author ? [['author', formatAuthor(request.author)]] : [];
  return [
    ...(request ? [['request', formatRequest(request, most)], ...author, ...outcomeLines(outcome)] : []),
    ...(entries ? entriesLines(entries, most) : []),
    ...(changes ? changesLines(changes, most) : []),
    ...(retired ? [['keys', `retired at slot ${retired}; a refreshed proof is stronger`]] : []),
    ['block', `slot ${block.slot}, ${formatTime(block.time)}, ${hex(block.hash)}`],
    ['head', `${head.size} blocks, signed by ${head.signed.size} of ${head.members} members, ${formatTime(head.time * 1000000n)}`],
  ];
}
