/**
 * The bindings of a group memoize their steps, which assumes that the protocol code retains nothing
 * between calls. `test/repository/tidy.slow.test.ts` rules out clocks and randomness, and this test module state.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';

const directory = new URL('../../../../src/protocol/', import.meta.url);
const declarationPattern =
  /^(?:export )?(?:const|let|var) \S+|^ +static (?:readonly )?[#\w]+(?= =|[:;])/gm;

it('has no module variable but the constants that were reviewed as immutable', () => {
  const files = ['membership/', 'replication/'].flatMap((folder) =>
    readdirSync(new URL(folder, directory)).map((name) => folder + name),
  );
  const declarations = files.flatMap((file) =>
    [...readFileSync(new URL(file, directory), 'utf8').matchAll(declarationPattern)].map(
      ([text]) => `${file}: ${text.trim().replace(/:$/, '')}`,
    ),
  );
  expect(declarations).toEqual([
    'membership/invariants.ts: const everyReplica',
    'membership/invariants.ts: export const invariants',
    'replication/ballot.ts: export const noBallot',
    'replication/commandLog.ts: export const noop',
    'replication/commandLog.ts: static readonly empty',
    'replication/invariants.ts: export const invariants',
    'replication/operators.ts: const follower',
  ]);
});
