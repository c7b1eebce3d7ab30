/** Every path that the sampling search reports is checked against the engine's ordinary program. */
import { describe, expect, it } from 'vitest';
import {
  compileSamplingModel,
  SamplingSearch,
  type SampledStep,
  type SamplingOptions,
} from '../../../../conformance/tla/engine/entry/sampling.ts';
import { UnsupportedError } from '../../../../conformance/tla/engine/errors.ts';
import { loadProgram } from '../../../../conformance/tla/engine/loadProgram.ts';
import { textOf } from '../../../../conformance/tla/engine/tlaValues.ts';
import { hashOf, tuple } from '../../../../conformance/tla/engine/value/value.ts';
import { loadSyntax } from '../../../../conformance/tla/spec/loadSpec.ts';
import { hasJava } from '../../tlcPresent.ts';
import { createSpecFolder } from '../spec/specFolder.ts';

const { writeModule } = createSpecFolder();

function collidingTuples(): string[] {
  const seen = new Map<number, string>();
  for (let i = 0; ; i++) {
    const pair = [i % 997, 1000 + Math.floor(i / 997)];
    const [hash, text] = [hashOf(tuple(pair)), `<<${pair.join(', ')}>>`];
    if (seen.has(hash)) return [seen.get(hash)!, text];
    seen.set(hash, text);
  }
}
const [one, other] = collidingTuples();

const spec = String.raw`EXTENDS Naturals, Sequences, FiniteSets
VARIABLES x, y
Zero == x = 0 /\ y = 0
Add(n) == x' = x + n /\ UNCHANGED y
Flip == y' = 1 - y /\ UNCHANGED x
Count == Add(1) \/ Flip
Stop == x < 3 /\ Count
Idle == Stop \/ UNCHANGED <<x, y>>
Divide == 6 \div (3 - x) > 0 /\ Count
Wide == x' \in SUBSET (1..40) /\ y' = y
RECURSIVE Sum(_)
Sum(n) == IF n = 0 THEN 0 ELSE 1 + Sum(n - 1)
Deep == x' = Sum(x + 1000000) /\ y' = y
Forgetful == Stop \/ (x = 3 /\ x' = 0)
Below3 == x < 3
Below4 == x < 4
Below500 == x < 500
Positive == x > 0
Defined == 6 \div (3 - x) > 0
Keeps == x' = x
Small == [][x' < 3]_<<x, y>>
OnlyOnFlip == [][x' = x]_y
Abstract == INSTANCE UpTo2 WITH n <- x \div 2
Refines == Abstract!Spec
None == x \in {} /\ y = 0
Huge == x \in [1..40 -> 0..9] /\ y \in SUBSET (1..40)
Stay == UNCHANGED <<x, y>>
Unlucky == ~(x[1] = 7 /\ x[40] = 7 /\ 3 \in y)
Twin == x = ${one} /\ y = 0
Swap == x' = ${other} /\ y' = IF x = x' THEN 1 ELSE 0
IsFirstTwin == x = ${one}
Unswapped == y = 0
Nested == /\ \/ x' = 1 \/ \E <<a, b>> \in {<<1, 1>>, <<1, 2>>} : x' = a + b
          /\ LET Set(v) == y' = v \/ y' \in {v + 1, v + 2}
             IN IF x = 3 THEN Set(1) \/ Set(5) ELSE UNCHANGED y
Not37 == <<x, y>> # <<3, 7>>
Ring == x = [p \in 1..40 |-> FALSE] /\ y = {[to |-> 1]}
Pass == \E m \in y : /\ x' = [x EXCEPT ![m.to] = TRUE]
                     /\ y' = y \cup {[to |-> (m.to % 40) + 1]}
Unreached == ~x[40]
\* A combination lock in a record. A random walk opens it once in 4^25 tries.
Locked == x = [right |-> 0, tries |-> 0] /\ y = 0
Dial == \E d \in 0..3 : /\ x' = [x EXCEPT !.right = IF d = (@ * @ + @ \div 3) % 4 THEN @ + 1 ELSE 0]
                        /\ y' = d
Closed == x.right < 25
StillClosed == x.right < 70
\* After a setup step, any of three faults ends all progress.
Fail(n) == y = 1 /\ y' = n /\ x' = 0
Fragile == \/ y = 0 /\ Flip
           \/ y = 1 /\ x = 0 /\ Add(1)
           \/ x > 0 /\ Add(1)
           \/ Fail(2) \/ Fail(3) \/ Fail(4)`;

let written: Promise<string> | undefined;
const texts = (path: readonly SampledStep[]): string[] =>
  path.map(({ state }) => textOf(tuple(state)));

/** `model` is the initial predicate, the next-state relation and the rest of the cfg. */
async function search(model: string, slices = [2_000], options: Partial<SamplingOptions> = {}) {
  written ??= writeModule(
    'UpTo2',
    String.raw`EXTENDS Naturals
VARIABLE n
Spec == n = 0 /\ [][n < 2 /\ n' = n + 1]_n`,
  ).then(() => writeModule('Sampled', spec));
  const source = { module: await written, cfgText: `INIT ${model.replace(' ', ' NEXT ')}\n` };
  const compiled = await compileSamplingModel(source, await loadSyntax(source));
  const result = new SamplingSearch(structuredClone(compiled), {
    seed: 1,
    checkDeadlock: true,
    ...options,
  });
  for (const steps of slices) result.advance(steps);
  const program = await loadProgram({ ...source, withStepCheck: true, isSingleUse: true });
  for (const path of [result.violation?.trace ?? [], ...result.rarePaths(5)])
    for (const [i, { state, label }] of path.slice(1).entries())
      expect(program.judge(path[i]!.state, state)?.action).toBe(label!.action);
  return result;
}

describe.skipIf(!hasJava)('the sampling search, with seed 1', () => {
  it.each([
    ['Zero Count INVARIANT Below3', 'invariant', 4],
    ['Zero Count INVARIANT Positive', 'invariant', 1],
    ['Zero Count PROPERTY Positive', 'initialProperty', 1],
    ['Zero Count PROPERTY Small', 'actionProperty', 4],
    ['Zero Count PROPERTY Refines', 'actionProperty', 7],
    ['Zero Stop', 'deadlock', 4],
    ['Zero Divide', 'error', 4],
    ['Zero Count INVARIANT Defined', 'error', 4],
    ['Zero Count INVARIANT Below3 CONSTRAINT Below3', 'invariant', 4],
    ['Zero Count INVARIANT Below500', 'invariant', 501],
    ['Zero Nested INVARIANT Not37', 'invariant', 3],
    ['Huge Stay INVARIANT Unlucky', 'invariant', 1],
    ['Twin Swap INVARIANT Unswapped', 'invariant', 3],
    ['Twin Swap INVARIANT IsFirstTwin', 'invariant', 2],
    ['Zero Forgetful', 'error', 4],
    ['Ring Pass INVARIANT Unreached', 'invariant', 41],
    ['Locked Dial INVARIANT Closed', 'invariant', 26],
    ['Locked Dial INVARIANT StillClosed', 'invariant', 71],
  ])('shrinks the failure of %s (%s) to %i states', async (model, kind, length) => {
    const { violation } = await search(model, [200_000]);
    expect([violation?.kind, violation?.trace.length]).toEqual([kind, length]);
  });

  it.each([
    'Zero Idle',
    'Zero Stay',
    'Zero Count PROPERTY OnlyOnFlip',
    'Zero Count INVARIANT Below4 CONSTRAINT Below3',
    'Zero Count INVARIANT Below3 ACTION_CONSTRAINT Keeps',
    'Zero Nested ACTION_CONSTRAINT Keeps',
  ])('uses up its steps without a failure in %s', async (model) => {
    const result = await search(model);
    expect([result.violation, result.statistics().steps]).toEqual([undefined, 2_000]);
  });

  it('counts an evaluation once for each value, in a model that may terminate', async () => {
    const result = await search('Zero Stop INVARIANT Below4', [2_000], { checkDeadlock: false });
    expect(result.violation).toBeUndefined();
    expect(result.statistics().properties).toEqual([{ name: 'Below4', evaluations: 4 }]);
  });

  it('makes long progress although faults are always enabled', async () => {
    const result = await search('Zero Fragile', [5_000], { checkDeadlock: false });
    expect(result.statistics().depth).toBeGreaterThan(400);
  });

  it('finishes if there is no initial state', async () => {
    const result = await search('None Count');
    expect([result.isFinished, result.statistics().depth]).toEqual([true, 0]);
  });

  it.each(['Wide', 'Deep'])('does not blame %s for a limit of the engine', async (next) => {
    await expect(search(`Zero ${next}`)).rejects.toThrow(UnsupportedError);
  });

  it('depends on the seed and the stream, but not on the slices', { tags: 'full' }, async () => {
    const outcome = async (slices: number[], options = {}) => {
      const result = await search('Locked Dial', slices, options);
      return [result.statistics(), result.rarePaths(9).map(texts)];
    };
    const whole = await outcome([3_000]);
    expect(await outcome([1, 999, 7, 1_993])).toEqual(whole);
    expect(await outcome([3_000], { seed: 2 })).not.toEqual(whole);
    expect(await outcome([3_000], { stream: 1 })).not.toEqual(whole);
  });

  it('drops cells at its limit of memory', async () => {
    const cells = async (archiveMb: number) =>
      (await search('Locked Dial', [20_000], { archiveMb })).statistics().cells;
    expect(await cells(0.02)).toBeLessThan((await cells(64)) / 2);
  });
});
