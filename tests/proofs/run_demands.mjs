// Runs verify.mjs like cairn_verify.py. Reads lists of arguments as JSON, and prints the exit code and output of each.

import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { ProofError, compareHeads, demand, describe, groupParts, verdict, verify } from '../../src/verifiers/verify.mjs';

const typed = (names, type, multiple = false) => names.split(' ').map((name) => [name, { type, multiple }]);
const options = Object.fromEntries([...typed('head key value author slot max-age prefix', 'string'),
  ...typed('absent accept-recovery', 'string', true), ...typed('newest append-only continues', 'boolean')]);

async function run(args) {
  const { values, positionals } = parseArgs({ args, options, allowPositionals: true });
  const { head, continues, value, 'accept-recovery': recoveries, 'max-age': maxAge, 'append-only': appendOnly, ...others } = values;
  const load = (path, known) => verify(readFileSync(path), process.env.CAIRN_CLUSTER_KEY, recoveries, known);
  let [code, output] = [0, ''];
  function fail(error) {
    if (!(error instanceof ProofError) && !/applies only|does not show/.test(error.message)) {
      throw error;
    }
    code = code || (error instanceof ProofError ? 6 : 2);
    output += `${error.message}\n`;
  }
  const known = head && await load(head).catch(fail);
  const proofs = (await Promise.all(positionals.map((path) => load(path, known).catch(fail)))).filter(Boolean);
  for (const parts of groupParts(proofs).map((group) => group.map((i) => proofs[i]))) {
    try {
      const proven = await demand(parts, { ...others, maxAge, appendOnly, value: value && readFileSync(value) });
      const text = continues ? await compareHeads(known, proven) : `${verdict(proven, { parts: parts.length })}\n${parts.map(describe)}\n`;
      output += text;
    } catch (error) {
      fail(error);
    }
  }
  return [code, output];
}

Promise.all(JSON.parse(readFileSync(0)).map(run)).then((results) => console.log(JSON.stringify(results)));
