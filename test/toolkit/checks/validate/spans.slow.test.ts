/** Tests that TLC, like the engine, tries the other orders of events that last equally long. */
import { writeFileSync } from 'node:fs';
import { afterAll, expect, it } from 'vitest';
import { specFiles } from '../../../../conformance/project/config/specFiles.ts';
import { hasJava } from '../../tlcPresent.ts';
import { header, Recordings } from './voting.ts';
import { validateTraces } from '../../withoutConfig.ts';

const recordings = new Recordings();
afterAll(() => recordings.remove());

/** The engine does not support the assumption. */
const spec = `---- MODULE Shop ----
EXTENDS Naturals, TLC
ASSUME TLCSet(999, 0)
VARIABLE left
Init == left = 2
Buy == left > 0 /\\ left' = left - 1
Next == Buy
====
`;

it.skipIf(!hasJava)('TLC accepts events of equal duration in another order', async () => {
  writeFileSync(recordings.path('Shop.tla'), spec);
  writeFileSync(recordings.path('Shop.cfg'), 'INIT Init\nNEXT Next\n');
  const from = recordings.folder;
  const files = await specFiles({ spec: recordings.path('Shop.tla'), from });
  const skewed = recordings.write('skewed', [
    header,
    { action: 'Buy', changed: { left: 0 }, begin: 5, end: 15 },
    { action: 'Buy', changed: { left: 1 }, begin: 7, end: 17 },
  ]);
  const { traces, gaps } = await validateTraces({ files }, [skewed], { from });
  expect(traces).toMatchObject([{ verdict: 'accepted', matched: 2, judgedBy: 'tlc' }]);
  expect(gaps.map(({ id }) => id)).toContain('reordered-process');
});
