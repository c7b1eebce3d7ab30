/** TLC confirms the results that overrides.slow.test.ts expects of the engine and the SMT translation. */
import { expect, it } from 'vitest';
import { runTlc } from '../../../../conformance/tla/tlc/run.ts';
import { hasJava } from '../../tlcPresent.ts';
import { createSpecFolder } from '../spec/specFolder.ts';
import { innerSpec, resultCases, rootSpec } from './overriddenSpec.ts';

const { writeModule } = createSpecFolder();

it.skipIf(!hasJava).each(resultCases)('in TLC, an override %s', async (_, cfg) => {
  await writeModule('Inner', innerSpec);
  const module = await writeModule('Overridden', rootSpec);
  const { verdict } = await runTlc({ module, cfg, tiny: true, timeoutMs: 150_000, memoryMb: 512 });
  expect(verdict).toBe('ok');
});
