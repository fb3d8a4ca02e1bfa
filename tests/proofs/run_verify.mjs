// Runs verify.mjs like `cairn prove verify --json`: node run_verify.mjs KEY HEAD|'' [SLOT:HASH]… -- FILE…

import { readFileSync } from 'node:fs';
import { ProofError, demand, describe, groupParts, hex, verify } from '../../src/verifiers/verify.mjs';

async function main([key, headFile, ...words]) {
  const gap = words.indexOf('--');
  const load = (file, known) => verify(readFileSync(file), key, words.slice(0, gap), known);
  const [known, results] = [headFile && await load(headFile), []];
  for (const file of words.slice(gap + 1)) {
    results.push(await load(file, known).catch((error) => error));
  }
  const proofs = results.filter((result) => !(result instanceof Error));
  const groups = groupParts(proofs).map((group) => group.map((i) => proofs[i]));
  for (const proven of results) {
    try {
      if (proven instanceof Error) {
        throw proven;
      }
      const parts = groups.find((group) => group.includes(proven));
      await demand(parts);
      const { block, request, head } = proven;
      console.log(JSON.stringify({
        ok: true,
        slot: Number(block.slot),
        block: hex(block.hash),
        size: Number(head.size),
        members: head.members,
        parts: parts.length,
        abandoned: proven.abandoned && Number(proven.abandoned),
        retired: proven.retired && Number(proven.retired),
        index: request && request.index,
        request: request && { value_sha256: hex(request.digest) },
        lines: describe(proven),
      }));
    } catch (error) {
      if (!(error instanceof ProofError)) {
        throw error;
      }
      console.log(JSON.stringify({ ok: false, message: error.message }));
    }
  }
}

main(process.argv.slice(2));
