/**
 * The edit loop of vitest's watch: a spec that an edit has made unsafe is told by the engine, without TLC. What must
 * hold: it says who found it; nothing passes by the engine's word.
 */
import type { ModelCheckResult } from '../check/modelGraph.ts';
import type { SpecFiles } from '../model/specFiles.ts';
import { behaviourText } from '../report/behaviourText.ts';
import { shownBehaviour } from '../report/shownBehaviour.ts';

/** A safe model waits for TLC's graph behind it. */
const limits = { timeoutMs: 5_000, memoryMb: 512, signal: new AbortController().signal };

/** As vitest tells its workers. */
export const isWatching = (): boolean => process.env['VITEST_MODE'] === 'WATCH';

/** Undefined: TLC is to say it. */
export async function unsafeModel(files: SpecFiles): Promise<ModelCheckResult | undefined> {
  const begun = performance.now();
  const { safetyOf } = await import('../check/safety.ts');
  const { found } = await safetyOf({ ...limits, files, deadlock: undefined, jar: undefined });
  if (found?.verdict !== 'violation') return undefined;
  const { trace: _, ...said } = found;
  const who = 'Reported by the built-in engine; `vitest run` checks with TLC.';
  return {
    ...said,
    message: `${behaviourText(shownBehaviour(found)).trimEnd()}\n${who}`,
    seconds: (performance.now() - begun) / 1_000,
    constants: {},
    parameterNames: {},
    boundedLeaves: false,
  };
}
