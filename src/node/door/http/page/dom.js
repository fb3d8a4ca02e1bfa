// Elements and words. Nothing here takes markup: what comes from keys and values is always text.

const SVG = 'http://www.w3.org/2000/svg';

const flat = (children) =>
  children.flat(2).filter((child) => child !== null && child !== undefined && child !== false);

function fill(element, properties, children) {
  for (const [name, value] of Object.entries(properties ?? {})) {
    if (name.startsWith('on')) {
      element.addEventListener(name.slice(2), value);
    } else if (value !== null && value !== undefined && value !== false) {
      element.setAttribute(name, value === true ? '' : value);
    }
  }
  element.append(...flat(children));
  return element;
}

/** h('button', {class: 'quiet', onclick: f}, 'Cut') */
export const h = (tag, properties, ...children) =>
  fill(document.createElement(tag), properties, children);
export const svg = (tag, properties, ...children) =>
  fill(document.createElementNS(SVG, tag), properties, children);

/** Replaces what the element holds. */
export const put = (element, ...children) => element.replaceChildren(...flat(children));

export const $ = (id) => document.getElementById(id);
/** Returns the size of the text in pixels, which follows the window. */
export const rem = () => parseFloat(getComputedStyle(document.documentElement).fontSize);

export const count = (number) => number.toLocaleString('en');
export const plural = (number, word) => `${count(number)} ${word}${number === 1 ? '' : 's'}`;
export const clock = (ms) => new Date(ms).toLocaleTimeString('en-GB');
/** The local date and time: "2024-05-01 12:00:00". */
export const dateTime = (ms) => new Date(ms).toLocaleString('sv');
export const short = (hash) => hash.slice(0, 6);

export function bytes(size) {
  if (size < 1024) {
    return plural(size, 'byte');
  }
  if (size >= 1024 ** 3) {
    return `${(size / 1024 ** 3).toFixed(2)} GiB`;
  }
  return size < 1024 * 1024 ? `${(size / 1024).toFixed(1)} KiB` : `${(size / 1048576).toFixed(2)} MiB`;
}

/** Seconds as people read them: 0.8 ms, 12 ms, 1.5 s. */
export function duration(seconds) {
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
export const listed = (words) => (words.length > 1 ? `${words.slice(0, -1).join(', ')} and ${words.at(-1)}` : words.join(''));
/** "nodes 1, 2 and 3" */
export const nodes = (ids) => `node${ids.length === 1 ? '' : 's'} ${listed(ids)}`;
/** "slot 4", "slots 4 to 6" */
export const slots = (first, last) => (first === last ? `slot ${count(last)}` : `slots ${count(first)} to ${count(last)}`);
/** Escapes invisible characters such as U+202E, which would reorder the text around a key. */
export const visible = (text) => text.replace(/[\p{Cf}\p{Zl}\p{Zp}]/gu, (letter) => `\\u{${letter.codePointAt(0).toString(16)}}`);
/** Names the summary of a block by its first request: 'put "color"'. */
export const nameOf = ({ requests: [first] }) =>
  visible(!first ? 'no request' : first.may_put ? `put ${first.may_put}` : first.key === '""' ? first.op : `${first.op} ${first.key}`);
/** Returns a shorter name with the value: 'pay=100', 'del pay'. */
export function labelOf({ requests: [first], count: all }) {
  const bare = (quoted) => quoted.replace(/^"(.+)"$/s, '$1');
  const label = !first ? 'empty' : first.value ? `${bare(first.may_put ?? first.key)}=${bare(first.value)}`
    : first.key === '""' ? first.op : `${first.op} ${bare(first.key)}`;
  return visible(all > 1 ? `${label} +${all - 1}` : label);
}
export const shortened = (text, length) => ([...text].length > length ? `${[...text].slice(0, length - 1).join('')}…` : text);

export const capital = (text) => text.charAt(0).toUpperCase() + text.slice(1);

/** Keys and values as JSON has them: a text, or bytes that are none. */
export function toBytes(value) {
  return typeof value === 'string' ? new TextEncoder().encode(value)
    : Uint8Array.from(atob(value.base64), (c) => c.charCodeAt(0));
}
/** Returns at most `most` characters of a key or value. A shortened one ends with its size and a checksum (FNV-1a),
 * so that different ones look different. */
export function shown(value, most = 120) {
  const all = toBytes(value);
  const isText = typeof value === 'string';
  const hex = (number, digits = 2) => number.toString(16).padStart(digits, '0');
  const text = isText ? visible(value).replace(/(?![\t\n]|\r\n)\p{Cc}/gu, (letter) => `\\x${hex(letter.charCodeAt(0))}`)
    : Array.from(all.subarray(0, most), (byte) => hex(byte)).join(' ');
  const size = `${bytes(all.length)}${isText ? '' : ', not text'}`;
  if (text.length <= most) {
    return isText ? text : `${text} (${size})`;
  }
  const checksum = all.reduce((sum, byte) => Math.imul(sum ^ byte, 0x01000193), 0x811c9dc5) >>> 0;
  return `${text.slice(0, most)} … (${size}, checksum ${hex(checksum, 8)})`;
}
/** Like shown, but quotes a key that begins or ends with white space. */
export const shownKey = (key, most) => (/^\s|\s$/.test(key) ? `"${shown(key, most)}"` : shown(key, most));
/** Returns an element with the value, and a button that shows all of a long one. */
export function expandable(value, most, show = shown) {
  const text = show(value, most);
  const element = h('span', { class: 'value' }, text, text !== show(value, most + 1)
    && [' ', h('button', { type: 'button', class: 'key', onclick: () => put(element, show(value, Infinity)) }, 'Show all')]);
  return element;
}
/** For a URL, byte by byte. */
export const encoded = (value) =>
  Array.from(toBytes(value), (b) => `%${b.toString(16).padStart(2, '0')}`).join('');
