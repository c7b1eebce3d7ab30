/**
 * Differential test: the engine must give random expressions the same values as TLC, and must fail
 * to evaluate the same ones.
 */
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { loadProgram } from '../../../conformance/engine/loadProgram.ts';
import { EvaluationError } from '../../../conformance/engine/refused.ts';
import { equal, show, type Value } from '../../../conformance/engine/value/value.ts';
import { writtenSpecs } from '../spec/writtenSpecs.ts';
import { hasJava } from '../tlcPresent.ts';
import { anyExpression, called } from './anyExpression.ts';
import { cfgText, moduleOf, valuesByTlc } from './valuesByTlc.ts';

const seed = Number(process.env['BISIM_SEED'] ?? 1);
const isLong = process.env['BISIM_LONG'] === '1';
const runs = isLong ? 100 : 1;
const perRun = 300;
/**
 * TLC stops at the first expression that it cannot evaluate, so each of those needs its own run.
 */
const withoutValue = isLong ? 20 : 3;
const timeout = 300_000 * runs;
const { specIn } = writtenSpecs();

/** Returns the engine's value for each expression, or undefined if its evaluation fails. */
async function byEngine(module: string, count: number): Promise<readonly (Value | undefined)[]> {
  const program = await loadProgram({ module, cfgText: cfgText() });
  return Array.from({ length: count }, (_, at) => {
    let value: Value | undefined;
    try {
      program.step([at, 0], () => void (value = program.next[1]));
    } catch (error) {
      if (!(error instanceof EvaluationError)) throw error;
    }
    return value;
  });
}

async function differences(name: string, drawn: readonly string[]): Promise<readonly string[]> {
  const specOf = (expressions: readonly string[], part: string): Promise<string> =>
    specIn(`${name}${part}`, moduleOf(expressions, called));
  const ours = await byEngine(await specOf(drawn, 'All'), drawn.length);
  const found = drawn.flatMap((text, i) =>
    ours[i] === undefined ? [] : [{ text, value: ours[i] }],
  );
  const module = await specOf(
    found.map(({ text }) => text),
    'Valued',
  );
  const theirs = await valuesByTlc({ module, count: found.length });
  const differing = found.slice(0, theirs.length + 1).flatMap(({ text, value }, i) => {
    const other = theirs[i];
    if (other !== undefined && equal(value, other)) return [];
    return [
      `${text}: ${show(value)}, not ${other === undefined ? 'without a value' : show(other)}`,
    ];
  });
  const none = drawn.filter((_, i) => ours[i] === undefined).slice(0, withoutValue);
  for (const [i, text] of none.entries()) {
    const [value] = await valuesByTlc({ module: await specOf([text], `None${i}`), count: 1 });
    if (value !== undefined) differing.push(`${text}: ${show(value)}, not without a value`);
  }
  expect(found.length).toBeGreaterThan(drawn.length / 2);
  expect(none).not.toEqual([]);
  return differing;
}

describe.skipIf(!hasJava)('the engine', () => {
  it(
    `gives random expressions the same values as TLC, with BISIM_SEED=${seed}`,
    { timeout },
    async () => {
      for (let run = 0; run < runs; run += 1) {
        const drawn = fc.sample(anyExpression, { seed: seed + run, numRuns: perRun });
        expect(await differences(`Drawn${run}`, drawn)).toEqual([]);
      }
    },
  );
});
