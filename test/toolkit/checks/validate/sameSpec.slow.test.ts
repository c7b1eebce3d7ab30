// Tests that trace validation interprets a spec exactly as `bisim check` does, whether Bisim's own
// evaluator (the engine) or TLC evaluates it.
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { specFiles } from '../../../../conformance/project/config/specFiles.ts';
import { createOracle } from '../../../../conformance/ui/library/createOracle.ts';
import { rejectionLine } from '../../../../conformance/results/rejectionSummary.ts';
import {
  type ValidateOptions,
  type ValidateOutcome,
} from '../../../../conformance/checks/validate/validateTraces.ts';
import { createSpecFolder } from '../../tla/spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';
import { validateTraces } from '../../withoutConfig.ts';

const { folder, writeModule } = createSpecFolder();
const plainCfg = 'INIT Init NEXT Next';
/** The engine does not support this assumption, so TLC validates every run. */
const tlcOnlyAssumption = 'ASSUME TLCSet(999, 0)';
const step = (action: string, changed: object, args = {}) => ({ action, args, changed });

async function validateRuns(
  name: string,
  [body, cfg]: [string, string],
  runs: object[][],
  options: ValidateOptions = {},
) {
  await writeModule(name, body);
  await writeFile(join(folder, `${name}.cfg`), cfg);
  const paths = runs.map((_, i) => `${name}${i}.ndjson`);
  for (const [i, events] of runs.entries()) {
    const lines = [{ bisim: 'trace', version: 1, process: 'p', run: `${i}` }, ...events];
    await writeFile(
      join(folder, paths[i]!),
      lines.map((record) => `${JSON.stringify(record)}\n`),
    );
  }
  const files = await specFiles({ spec: `${name}.tla`, from: folder });
  return validateTraces({ files }, paths, { from: folder, explain: false, ...options });
}

/** For each run, the name of the property that it violates, or else its verdict. */
const verdicts = ({ traces }: ValidateOutcome) =>
  traces.map(({ verdict, rejection }) => rejection?.property?.name ?? verdict);

const counterModuleBody = String.raw`EXTENDS Naturals, TLC
VARIABLE n
Init == n \in 0..1
Set(v) == n' = v
Next == \E v \in 0..9 : Set(v)
Never(v) == [](n # v)
Spec == Init /\ [][Next]_n /\ [][n' > n]_n /\ WF_n(Next) /\ \A v \in {6, 7} : [](n # v)
Odd == Init /\ [][Next]_n /\ ~<>(n = 2)
Small == n < 9
Slow == [][n' < n + 5]_n /\ <>(n = 3)
Stable == [](n = 8 => [](n = 8))
Partial == n < 2 \/ <<TRUE>>[n]
`;
const setSteps = (...values: number[]) => values.map((n) => step('Set', { n }));

describe.skipIf(!hasJava)('validate', () => {
  it.each([
    ['engine', ''],
    ['tlc', tlcOnlyAssumption],
  ])(
    'checks safety conjuncts, invariants and action properties (%s)',
    { tags: 'full' },
    async (evaluator, extraSpecLine) => {
      const cfg = 'SPECIFICATION Spec INVARIANT Small PROPERTIES Slow Stable';
      const runs = [
        setSteps(2, 5, 8),
        setSteps(3, 2),
        setSteps(4, 7),
        setSteps(2, 5, 9),
        setSteps(2, 8),
        setSteps(2, 10),
      ];
      const outcome = await validateRuns('Counter', [counterModuleBody + extraSpecLine, cfg], runs);
      expect(verdicts(outcome)).toEqual(['accepted', 'Spec', 'Spec', 'Small', 'Slow', 'rejected']);
      expect(outcome.traces[0]?.judgedBy).toBe(evaluator);
      expect(outcome.uncheckedProperties).toEqual(['Stable']);
      expect(rejectionLine(outcome.traces[3]!.rejection!)).toBe(
        'Counter3.ndjson:4: Set violates invariant Small (Counter.tla:10)',
      );
    },
  );

  it.each([
    ['engine', ''],
    ['tlc', tlcOnlyAssumption],
  ])(
    'finds formulas behind parameters, LET, overrides and instances (%s)',
    async (evaluator, extraSpecLine) => {
      await writeModule(
        'Abstract',
        String.raw`EXTENDS Naturals
VARIABLE m
LOCAL Start == m < 2
Spec == Start /\ [][LET bad == 5 IN m' # bad]_m /\ \A Small \in {1} : WF_m(m' = Small)`,
      );
      const extraDefinitions = String.raw`Base == Init /\ [][Next]_n
Strict == Init /\ [][n' # 6]_n /\ [][Next]_n
Fair == Base /\ WF_n(Next)
Avoids(v) == Never(v) /\ [][n' # v + 1]_n
Called == \A v \in {2} : Avoids(v)
Defined == LET bad == 4 IN (bad > 0 => [](n # bad))
R == INSTANCE Abstract WITH m <- LET same == n IN same
Refines == R!Spec
${extraSpecLine}`;
      const cfg = 'SPECIFICATION Fair CONSTANT Base <- Strict PROPERTIES Called Defined Refines';
      const outcome = await validateRuns(
        'Counter',
        [counterModuleBody + extraDefinitions, cfg],
        [7, 2, 3, 4, 5, 6].map((n) => setSteps(n)),
      );
      expect(verdicts(outcome)).toEqual([
        'accepted',
        'Called',
        'Called',
        'Defined',
        'Refines',
        'Fair',
      ]);
      expect(outcome.traces[0]?.judgedBy).toBe(evaluator);
    },
  );

  it('skips the named properties, and refuses unknown names', async () => {
    const run = (...skipProperties: string[]) =>
      validateRuns('Counter', [counterModuleBody, `${plainCfg} INVARIANT Small`], [setSteps(9)], {
        skipProperties,
      });
    expect((await run('Small')).verdict).toBe('ok');
    await expect(run('Smal')).rejects.toThrow('cannot skip Smal');
  });

  it('is inconclusive about a conjunct or an invariant that it cannot evaluate', async () => {
    const undefinedInvariantOutcome = await validateRuns(
      'Counter',
      [counterModuleBody, `${plainCfg} INVARIANT Partial`],
      [setSteps(2)],
    );
    expect(undefinedInvariantOutcome).toMatchObject({
      verdict: 'unknown',
      problems: [expect.stringContaining('cannot be evaluated')],
    });
    const unsupportedConjunctOutcome = await validateRuns(
      'Counter',
      [counterModuleBody, 'SPECIFICATION Odd'],
      [setSteps(2)],
    );
    expect(unsupportedConjunctOutcome).toMatchObject({
      verdict: 'unknown',
      problems: [expect.stringContaining('Counter.tla:9')],
    });
    const oracle = createOracle({
      spec: join(folder, 'Counter.tla'),
      view: (n: number) => ({ n }),
    });
    await expect(oracle).rejects.toThrow(/safety conjunct.*Counter.tla:9/);
  });

  it.each([
    ['keys of a recorded function', '{"west", "east"}', 'west', 'east'],
    ['words of the generated modules', '{"zone", "path"}', 'zone', 'path'],
    ['computed strings', '{"n" \\o ToString(i) : i \\in 1..2}', 'n1', 'n2'],
  ])(
    'makes the same choice as check for a CHOOSE among %s',
    { tags: 'full' },
    async (_, zones, first, second) => {
      const body = String.raw`EXTENDS Naturals, Sequences, TLC
VARIABLE load
Zones == ${zones}
Init == load = [z \in Zones |-> 0]
Send == load' = [load EXCEPT ![CHOOSE z \in Zones : TRUE] = 1]
Next == Send
${tlcOnlyAssumption}`;
      const runs = [1, 0].map((load) => [
        step('Send', { load: { [second]: load, [first]: 1 - load } }),
      ]);
      expect(verdicts(await validateRuns('Route', [body, plainCfg], runs))).toEqual([
        'rejected',
        'accepted',
      ]);
    },
  );

  it('explains a rejection if a model value overrides a definition and the action prints', async () => {
    const body = String.raw`EXTENDS TLC
CONSTANT Users
VARIABLE owner
None == CHOOSE v : v \notin Users
Init == owner = None
Take(u) == PrintT(owner) /\ owner = None /\ owner' = u
Next == \E u \in Users : Take(u)`;
    const cfg = `${plainCfg} CONSTANTS Users = {u1} None = None`;
    const { traces } = await validateRuns(
      'Slot',
      [body, cfg],
      [[step('Take', { owner: 'None' })]],
      {
        explain: true,
      },
    );
    expect(traces[0]?.rejection).toMatchObject({
      state: { owner: 'None' },
      enabled: [{ action: 'Take', args: { u: 'u1' } }],
      differences: [{ recorded: 'None', expected: 'u1' }],
    });
  });

  it.each([
    ['an unnamed', 'INSTANCE Steps WITH Max <- 2, count <- n'],
    ['a named', 'I == INSTANCE Steps WITH Max <- 2, count <- n\nSpec == I!Spec'],
    ['a nested', 'O == INSTANCE Outer WITH m <- n\nSpec == O!I!Spec'],
  ])('finds the actions and guards under %s INSTANCE', async (_, instance) => {
    await writeModule('Outer', 'VARIABLE m\nI == INSTANCE Steps WITH Max <- 2, count <- m');
    await writeModule(
      'Steps',
      String.raw`EXTENDS Naturals
CONSTANT Max
VARIABLE count
Up(by) == /\ count + by <= Max
          /\ count' = count + by
Reset == count' = 0
Next == \/ \E by \in 1..Max : Up(by)
        \/ Reset
Spec == count = 0 /\ [][Next]_count /\ WF_count(Reset)`,
    );
    const up = (n: number) => step('Up', { n }, { by: 2 });
    const runs = [
      [up(2), step('Reset', { n: 0 })],
      [up(2), up(4)],
    ];
    const outcome = await validateRuns(
      'Model',
      [`VARIABLE n\n${instance}`, 'SPECIFICATION Spec'],
      runs,
      { explain: true },
    );
    expect(verdicts(outcome)).toEqual(['accepted', 'rejected']);
    expect(outcome.traces[1]?.rejection).toMatchObject({
      falseGuard: { file: 'Steps.tla', line: 5 },
      enabled: [{ action: 'Reset' }],
    });
  });

  it.each([
    ['engine', ''],
    ['tlc', tlcOnlyAssumption],
  ])(
    'applies an override within a module only where the spec uses it (%s)',
    async (evaluator, extraSpecLine) => {
      await writeModule('Other', 'EXTENDS Naturals\nNotFive == TRUE');
      const extraDefinitions = String.raw`O == INSTANCE Other
Always == TRUE
Stays == UNCHANGED n
NotTwo == /\ n >= 0
          /\ n # 2
NotThree == [](n # 3)
NotFour == n # 4
Uses == NotFour
NotFive == n # 5
${extraSpecLine}`;
      const cfg = `${plainCfg} INVARIANTS NotTwo Uses NotFive PROPERTY NotThree CONSTANTS
      NotTwo <- [Counter]Always NotThree <- [Counter]Stable NotFour <- [Counter]Always
      NotFive <- [Other]Always Next <- [Counter]Stays`;
      const runs = [2, 3, 4, 5].map((n) => setSteps(n));
      const outcome = await validateRuns(
        'Counter',
        [counterModuleBody + extraDefinitions, cfg],
        runs,
      );
      expect(verdicts(outcome)).toEqual(['NotTwo', 'NotThree', 'accepted', 'NotFive']);
      expect(outcome.traces[2]?.judgedBy).toBe(evaluator);
    },
  );

  it('does not accept a run that only a bug in TLC allows', async () => {
    const body = String.raw`EXTENDS Naturals, Sequences
VARIABLE n
Init == n = 1
Set == n' = SubSeq([[i \in 1..3 |-> 0] EXCEPT ![2] = 9], 2, 3)[1]
Next == Set`;
    expect(
      verdicts(await validateRuns('Window', [body, plainCfg], [setSteps(9), setSteps(0)])),
    ).toEqual(['accepted', 'rejected']);
  });
});
