// Helpers that create DOM elements and format text. None of them parses markup, so keys and values
// can't inject HTML.

const SVG = 'http://www.w3.org/2000/svg';

const flattenChildren = (children) =>
  children.flat(2).filter((child) => child !== null && child !== undefined && child !== false);

function populate(element, properties, children) {
  for (const [name, value] of Object.entries(properties ?? {})) {
    if (name.startsWith('on')) {
      element.addEventListener(name.slice(2), value);
    } else if (value !== null && value !== undefined && value !== false) {
      element.setAttribute(name, value === true ? '' : value);
    }
  }
  element.append(...flattenChildren(children));
  return element;
}

/** Creates an element: h('button', {class: 'quiet', onclick: f}, 'Cut'). */
export const h = (tag, properties, ...children) =>
  populate(document.createElement(tag), properties, children);
export const svg = (tag, properties, ...children) =>
  populate(document.createElementNS(SVG, tag), properties, children);

export const setChildren = (element, ...children) => element.replaceChildren(...flattenChildren(children));

export const $ = (id) => document.getElementById(id);
/** Returns the root font size in pixels, which scales with the window. */
export const rem = () => parseFloat(getComputedStyle(document.documentElement).fontSize);

export const formatCount = (number) => number.toLocaleString('en');
export const plural = (number, noun) => `${formatCount(number)} ${noun}${number === 1 ? '' : 's'}`;
export const formatTime = (ms) => new Date(ms).toLocaleTimeString('en-GB');
/** Formats the local date and time: "2024-05-01 12:00:00". */
export const formatDateTime = (ms) => new Date(ms).toLocaleString('sv');
export const shortHash = (hash) => hash.slice(0, 6);

export function formatBytes(size) {
  if (size < 1024) {
    return plural(size, 'byte');
  }
  if (size >= 1024 ** 3) {
    return `${(size / 1024 ** 3).toFixed(2)} GiB`;
  }
  return size < 1024 * 1024 ? `${(size / 1024).toFixed(1)} KiB` : `${(size / 1048576).toFixed(2)} MiB`;
}

/** Formats seconds as "0.8 ms", "12 ms" or "1.5 s". */
export function formatDuration(seconds) {
  if (!Number.isFinite(seconds)) {
    return '–';
  }
  if (seconds >= 1) {
    return `${seconds.toFixed(1)} s`;
  }
  const ms = seconds * 1000;
  return `${ms >= 10 ? Math.round(ms) : ms.toFixed(1)} ms`;
}

/** "a, b and c" */
export const formatList = (items) => (items.length > 1 ? `${items.slice(0, -1).join(', ')} and ${items.at(-1)}` : items.join(''));
/** "nodes 1, 2 and 3" */
export const formatNodes = (ids) => `node${ids.length === 1 ? '' : 's'} ${formatList(ids)}`;
/** "slot 4", "slots 4 to 6" */
export const formatSlots = (first, last) => (first === last ? `slot ${formatCount(last)}` : `slots ${formatCount(first)} to ${formatCount(last)}`);
/** Escapes invisible characters such as U+202E, which would reorder the text around a key. */
export const escapeInvisible = (text) => text.replace(/[\p{Cf}\p{Zl}\p{Zp}]/gu, (char) => `\\u{${char.codePointAt(0).toString(16)}}`);
/** Names a block summary after its first request: 'put "color"'. */
export const blockName = ({ requests: [first] }) =>
  escapeInvisible(!first ? 'no request' : first.may_put ? `put ${first.may_put}` : first.key === '""' ? first.op : `${first.op} ${first.key}`);
/** Returns a short label for a block summary, including the value: 'pay=100', 'del pay'. */
export function blockLabel({ requests: [first], count: total }) {
  const unquote = (quoted) => quoted.replace(/^"(.+)"$/s, '$1');
  const label = !first ? 'empty' : first.value ? `${unquote(first.may_put ?? first.key)}=${unquote(first.value)}`
    : first.key === '""' ? first.op : `${first.op} ${unquote(first.key)}`;
  return escapeInvisible(total > 1 ? `${label} +${total - 1}` : label);
}
export const truncate = (text, length) => ([...text].length > length ? `${[...text].slice(0, length - 1).join('')}…` : text);

export const capitalize = (text) => text.charAt(0).toUpperCase() + text.slice(1);

/** Decodes a key or value from its JSON form, which is a string or { base64 }. */
export function toBytes(value) {
  return typeof value === 'string' ? new TextEncoder().encode(value)
    : Uint8Array.from(atob(value.base64), (c) => c.charCodeAt(0));
}
/** Doubles the backslashes that a reader could mistake for a part of an escape. */
const escapeBackslashes = (text) => text.replace(/(\\+)(x[0-9a-f]{2}|u\{|(?![\t\n]|\r\n)[\p{Cc}\p{Cf}\p{Zl}\p{Zp}])?/gu,
  (all, backslashes, next) => (next ? backslashes + all : all));
const escapeQuoted = (text) => text.replace(/["\\]/g, '\\$&').replaceAll('\n', '\\n');
/**
 * Returns at most `maxLength` characters of a key or value. Truncated text ends with the size and
 * an FNV-1a checksum, so that different values look different.
 */
export function formatValue(value, maxLength = 120, escape = escapeBackslashes) {
  const bytes = toBytes(value);
  const isText = typeof value === 'string';
  const hex = (number, digits = 2) => number.toString(16).padStart(digits, '0');
  const text = isText ? escapeInvisible(escape(value)).replace(/(?![\t\n]|\r\n)\p{Cc}/gu, (char) => `\\x${hex(char.charCodeAt(0))}`)
    : Array.from(bytes.subarray(0, maxLength), (byte) => hex(byte)).join(' ');
  const size = `${formatBytes(bytes.length)}${isText ? '' : ', not text'}`;
  if (text.length <= maxLength) {
    return isText ? text : `${text} (${size})`;
  }
  const checksum = bytes.reduce((sum, byte) => Math.imul(sum ^ byte, 0x01000193), 0x811c9dc5) >>> 0;
  return `${text.slice(0, maxLength)} … (${size}, checksum ${hex(checksum, 8)})`;
}
/** Like formatValue, but puts text in quotes. */
export const quoteValue = (value, maxLength) => (typeof value === 'string' ? `"${formatValue(value, maxLength, escapeQuoted)}"` : formatValue(value, maxLength));
/** Like formatValue, but quotes a key that begins or ends with white space. */
export const formatKey = (key, maxLength) => (/^\s|\s$/.test(key) ? `"${formatValue(key, maxLength)}"` : formatValue(key, maxLength));
/** Returns an element that shows the value, with a button that expands a truncated value. */
export function expandable(value, maxLength, format = formatValue) {
  const text = format(value, maxLength);
  const element = h('span', { class: 'value' }, text, text !== format(value, maxLength + 1)
    && [' ', h('button', { type: 'button', class: 'key', onclick: () => setChildren(element, format(value, Infinity)) }, 'Show all')]);
  return element;
}
/** Percent-encodes every byte of a key or value, for use in a URL. */
export const percentEncode = (value) =>
  Array.from(toBytes(value), (b) => `%${b.toString(16).padStart(2, '0')}`).join('');
