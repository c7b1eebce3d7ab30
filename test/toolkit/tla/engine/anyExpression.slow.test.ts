/**
 * Differential test: the engine must give random expressions the same values as TLC, and must fail
 * to evaluate the same ones.
 */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { loadProgram } from '../../../../conformance/tla/engine/loadProgram.ts';
import { EvaluationError } from '../../../../conformance/tla/engine/errors.ts';
import { equal, show, type Value } from '../../../../conformance/tla/engine/value/value.ts';
import { createSpecFolder } from '../spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';
import { anyExpression, helperDefinitions } from './anyExpression.ts';
import { cfgText, moduleOf, valuesByTlc } from './valuesByTlc.ts';
import { isLong } from '../../../tier.ts';

const seed = Number(process.env['BISIM_SEED'] ?? 1);
const runs = isLong ? 100 : 1;
const expressionsPerRun = 300;
/**
 * TLC stops at the first expression that it cannot evaluate, so each of those needs its own run.
 */
const failingExpressionsMax = isLong ? 20 : 1;
const timeout = 300_000 * runs;
const { writeModule } = createSpecFolder();

/** Returns the engine's value for each expression, or undefined if its evaluation fails. */
async function evaluateWithEngine(
  module: string,
  count: number,
): Promise<readonly (Value | undefined)[]> {
  const program = await loadProgram({ module, cfgText: cfgText() });
  return Array.from({ length: count }, (_, index) => {
    let value: Value | undefined;
    try {
      program.step([index, 0], () => void (value = program.next[1]));
    } catch (error) {
      if (!(error instanceof EvaluationError)) throw error;
    }
    return value;
  });
}

async function findDifferences(
  name: string,
  sampled: readonly string[],
): Promise<readonly string[]> {
  const writeSpec = (expressions: readonly string[], suffix: string): Promise<string> =>
    writeModule(`${name}${suffix}`, moduleOf(expressions, helperDefinitions));
  const engineValues = await evaluateWithEngine(await writeSpec(sampled, 'All'), sampled.length);
  const evaluated = sampled.flatMap((text, i) =>
    engineValues[i] === undefined ? [] : [{ text, value: engineValues[i] }],
  );
  const module = await writeSpec(
    evaluated.map(({ text }) => text),
    'Valued',
  );
  const tlcValues = await valuesByTlc({ module, count: evaluated.length });
  const differing = evaluated.slice(0, tlcValues.length + 1).flatMap(({ text, value }, i) => {
    const tlcValue = tlcValues[i];
    if (tlcValue !== undefined && equal(value, tlcValue)) return [];
    return [
      `${text}: the engine gives ${show(value)}, TLC ${tlcValue === undefined ? 'fails' : show(tlcValue)}`,
    ];
  });
  const failing = sampled
    .filter((_, i) => engineValues[i] === undefined)
    .slice(0, failingExpressionsMax);
  for (const [i, text] of failing.entries()) {
    const [value] = await valuesByTlc({ module: await writeSpec([text], `None${i}`), count: 1 });
    if (value !== undefined) differing.push(`${text}: TLC gives ${show(value)}, the engine fails`);
  }
  expect(evaluated.length).toBeGreaterThan(sampled.length / 2);
  expect(failing).not.toEqual([]);
  return differing;
}

describe.skipIf(!hasJava)('the engine', () => {
  it(
    `gives random expressions the same values as TLC, with BISIM_SEED=${seed}`,
    { timeout },
    async () => {
      for (let run = 0; run < runs; run += 1) {
        const sampled = await fc.sample(anyExpression, {
          seed: seed + run,
          numRuns: expressionsPerRun,
        });
        expect(await findDifferences(`Drawn${run}`, sampled)).toEqual([]);
      }
    },
  );
});
