// Formats the JSON of a transaction as lines in the notation of `cairn txn`. Pure.

import { quoteValue } from './dom.js';

const FIELDS = ['value', 'version', 'created', 'revision', 'lease'];
const OPTIONS = { previous: 'prev', count_only: 'count', keep_value: 'ignore-value', keep_lease: 'ignore-lease' };

/** Formats the fields of an object as options: " --limit 3 --keys-only". */
const formatOptions = (fields, quoted) => Object.entries(fields).map(([name, value]) =>
  ` --${OPTIONS[name] ?? name.replace('_', '-')}${value === true ? '' : ` ${name === 'to' ? quoted(value) : value}`}`).join('');

/** Returns the lines, with each key and value truncated to `maxLength` characters. */
export function transactionLines({ compare, then, else: otherwise }, maxLength) {
  const quoted = (bytes) => quoteValue(bytes, maxLength);
  const comparison = ({ key, is, ...rest }) => {
    const field = FIELDS.find((name) => name in rest);
    const { [field]: expected, ...range } = rest;
    return `${field}(${quoted(key)}${formatOptions(range, quoted)}) ${is} ${field === 'value' ? quoted(expected) : expected}`;
  };
  const operation = ({ txn, value, ...rest }) => {
    const name = ['put', 'get', 'del'].find((each) => each in rest);
    const { [name]: key, ...options } = rest;
    return txn ? transactionLines(txn, maxLength) : `${name} ${quoted(key)}${value === undefined ? '' : ` ${quoted(value)}`}${formatOptions(options, quoted)}`;
  };
  const part = (keyword, lines) => lines.map((line, i) => `${i === 0 ? keyword : ''}`.padEnd(5) + line);
  return [...compare.map((each, i) => (i === 0 ? 'if   ' : 'and  ') + comparison(each)),
    ...part(compare.length > 0 ? 'then' : 'do', then.flatMap(operation)), ...part('else', otherwise.flatMap(operation))];
}
