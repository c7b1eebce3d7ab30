/** The tests of a suite in guided mode. The walks are one run, which the first test performs. */
import { dirname } from 'node:path';
import { expect, it } from 'vitest';
import type { AnyBinding, AnyRunningBinding } from '../binding/loadBinding.ts';
import { boundModel } from '../model/bindingFiles.ts';
import { tlcIfAny } from '../check/modelGraph.ts';
import { taskError } from '../model/taskError.ts';
import { guidedModel } from '../replay/guided/guidedModel.ts';
import { type GuidedAnswer, guidedWalks } from '../replay/guided/guidedWalks.ts';
import { type GuidedBudget, timeoutBeyond, walkLimits } from '../replay/guided/walkLimits.ts';
import { closing } from '../replay/running/closing.ts';
import { guidedSummary, untakenActions } from '../report/guidedText.ts';
import { cacheFolder } from '../sources/cacheFolder.ts';
import { ConformanceError } from './conformanceError.ts';

type CodeBinding = AnyBinding | AnyRunningBinding;

export interface GuidedCheck {
  /** The test file. */
  readonly from: string;
  readonly model?: string | undefined;
  readonly seed?: number | undefined;
  readonly guided?: GuidedBudget | undefined;
  readonly mayMiss?: readonly string[] | undefined;
  readonly timeoutMs: number;
}

const memoryMb = 2_048;

async function walked(
  binding: CodeBinding,
  o: GuidedCheck,
  signal: AbortSignal,
): Promise<GuidedAnswer> {
  const { from, model: cfg, seed = 1, timeoutMs } = o;
  try {
    const given = { path: from, from: dirname(from), ...(cfg !== undefined && { cfg }) };
    const { files } = await boundModel(binding, given);
    const model = await guidedModel(files, {
      cache: cacheFolder('results'),
      signal,
      timeoutMs,
      memoryMb,
    });
    const options = { ...walkLimits(o.guided ?? {}), seed, stream: 0, offers: true, signal };
    return await closing(binding, () => guidedWalks(model, binding, options));
  } catch (error) {
    const { message, next } = taskError('guided walks', error);
    throw new ConformanceError(next === undefined ? message : `${message}\n${next}`);
  }
}

export async function guidedTests(binding: CodeBinding, o: GuidedCheck): Promise<void> {
  if ((await tlcIfAny(undefined)) === undefined)
    return void it.skip('guided walks (no Java: it is needed to parse the spec)');
  const timeout = timeoutBeyond(walkLimits(o.guided ?? {}), o.timeoutMs);
  let answer: Promise<GuidedAnswer> | undefined;
  const run = (signal: AbortSignal): Promise<GuidedAnswer> =>
    (answer ??= walked(binding, o, signal));
  it(
    'guided walks find no mismatch (not exhaustive)',
    async ({ signal, annotate }) => {
      const { verdict, failures, reason, steps, guided } = await run(signal);
      if (verdict === 'ok')
        return void (await annotate(`${steps} steps, ${guidedSummary(guided)}`));
      const again = `again: seed ${o.seed ?? 1}, with guided: { steps: ${steps + 1} }`;
      throw new ConformanceError(`${failures[0]?.failure.text ?? reason}\n${again}`);
    },
    timeout,
  );
  const ifPassed = (title: string, check: (passed: GuidedAnswer) => void): void =>
    it(
      title,
      async ({ signal, skip }) => {
        const result = await run(signal);
        if (result.verdict !== 'ok') skip('the walks ended early');
        check(result);
      },
      timeout,
    );
  ifPassed('the walks take every action', ({ guided }) => {
    const missed = untakenActions(guided).filter((action) => o.mayMiss?.includes(action) !== true);
    expect(missed, 'actions that no walk took and that mayMiss does not list').toEqual([]);
  });
  ifPassed('the walks reject a corrupted model', ({ knownBad }) => {
    expect(knownBad.length, 'known-bad cases').toBeGreaterThan(0);
    expect(knownBad.filter(({ rejected }) => !rejected)).toEqual([]);
  });
}
