// Runs verify.mjs like `cairn prove verify --json`: node run_verify.mjs KEY [SLOT:HASH]… -- FILE…

import { readFileSync } from 'node:fs';
import { ProofError, describe, hex, verify } from '../../src/verifiers/verify.mjs';

async function main([key, ...words]) {
  const gap = words.indexOf('--');
  for (const file of words.slice(gap + 1)) {
    try {
      const proven = await verify(readFileSync(file), key, words.slice(0, gap));
      const { block, request, head } = proven;
      console.log(JSON.stringify({
        ok: true,
        slot: Number(block.slot),
        block: hex(block.hash),
        size: Number(head.size),
        members: head.members,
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
