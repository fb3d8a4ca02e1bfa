// Runs verify.mjs like cairn_verify.py. Reads lists of arguments as JSON, and prints the exit code and output of each.

import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import {
  ProofError, compareHeads, continuationText, demand, describe, groupParts, splitParts, verdict, verify, verifyAfter,
} from '../../src/verifiers/verify.mjs';

const typed = (names, type, multiple = false) => names.split(' ').map((name) => [name, { type, multiple }]);
const options = Object.fromEntries([...typed('cluster-key head after key value author slot max-age prefix at', 'string'),
  ...typed('absent accept-recovery accept-unlinked accept-gap accept-change', 'string', true),
  ...typed('newest append-only continues json', 'boolean')]);
const caught = (error) => error;

function pairOf(word, pattern) {
  if (!pattern.test(word)) {
    throw new TypeError('An exception applies only to a pair.');
  }
  return pattern.exec(word).slice(1);
}

/** Returns a proof or an error for each part of the files. */
async function load(paths, values, known) {
  const { after, 'cluster-key': key = process.env.CAIRN_CLUSTER_KEY, 'accept-recovery': recoveries, 'accept-unlinked': acceptUnlinked } = values;
  const files = paths.map((path) => readFileSync(path));
  return after ? verifyAfter(files, key, readFileSync(after), { recoveries, known, acceptUnlinked, keepErrors: true })
    : Promise.all(files.flatMap(splitParts).map((part) => verify(part, key, recoveries, known).catch(caught)));
}

async function judge(parts, values, known) {
  const { key, value, author, slot, prefix, absent, newest, at, 'max-age': maxAge, 'append-only': appendOnly } = values;
  const acceptChanges = values['accept-change']?.map((word) => pairOf(word, /^(\d+):(.*)$/));
  const acceptGaps = values['accept-gap']?.map((word) => pairOf(word, /^(\d+)-(\d+)$/));
  const proven = await demand(parts, {
    key, author, slot, prefix, absent, newest, at, maxAge, appendOnly, acceptChanges, acceptGaps, value: value && readFileSync(value),
  });
  if (values.json) {
    const { kept, ...after } = { ...proven.continued, base: undefined };
    return `${JSON.stringify({ ok: true, after: kept && { size: kept.head.size, ...after } }, (_, each) => (typeof each === 'bigint' ? Number(each) : each))}\n`;
  }
  return values.continues ? compareHeads(known, proven)
    : `${verdict(proven, { parts: parts.length })}\n${proven.continued ? continuationText(proven.continued) : ''}\n${parts.map(describe)}\n`;
}

async function run(args) {
  const { values, positionals } = parseArgs({ args, options, allowPositionals: true });
  const [known] = values.head ? (await load([values.head], { ...values, after: null })).slice(-1) : [];
  const results = known instanceof Error ? [known] : await load(positionals, values, known).catch((error) => [error]);
  const valid = [...results.keys()].filter((i) => !(results[i] instanceof Error));
  for (const group of groupParts(valid.map((i) => results[i])).map((indexes) => indexes.map((i) => valid[i]))) {
    const text = await judge(group.map((i) => results[i]), values, known).catch(caught);
    group.forEach((i, place) => { results[i] = place === 0 ? text : ''; });
  }
  const errors = results.filter((result) => result instanceof Error);
  for (const error of errors.filter((each) => !(each instanceof ProofError) && !/applies only|does not show/.test(each.message))) {
    throw error;
  }
  const textOf = ({ message }) => `${values.json ? JSON.stringify({ ok: false, message }) : message}\n`;
  return [errors.length === 0 ? 0 : errors[0] instanceof ProofError ? 6 : 2, results.map((result) => (result instanceof Error ? textOf(result) : result)).join('')];
}

async function main() {
  const results = [];
  for (const args of JSON.parse(readFileSync(0))) {
    results.push(await run(args));
  }
  console.log(JSON.stringify(results));
}

main();
