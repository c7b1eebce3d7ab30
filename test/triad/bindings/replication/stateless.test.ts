/**
 * The Replication binding memoizes its steps, which assumes that the protocol code retains nothing
 * between calls. `test/repository/tidy.test.ts` rules out clocks and randomness, and this test module state.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';

const directory = new URL('../../../../src/protocol/replication/', import.meta.url);
const declarationPattern =
  /^(?:export )?(?:const|let|var) \S+|^ +static (?:readonly )?[#\w]+(?= =|[:;])/gm;

it('has no module variable but the constants that were reviewed as immutable', () => {
  const declarations = readdirSync(directory).flatMap((file) =>
    [...readFileSync(new URL(file, directory), 'utf8').matchAll(declarationPattern)].map(
      ([text]) => `${file}: ${text.trim().replace(/:$/, '')}`,
    ),
  );
  expect(declarations).toEqual([
    'ballot.ts: export const noBallot',
    'commandLog.ts: export const noop',
    'commandLog.ts: static readonly empty',
    'invariants.ts: export const invariants',
    'operators.ts: const follower',
  ]);
});
