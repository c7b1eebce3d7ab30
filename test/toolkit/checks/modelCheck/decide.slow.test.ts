/**
 * Tests whether TLC or the engine (Bisim's own TLA+ evaluator) decides a model, and that every kind
 * of output gets the same verdict, warnings and errors.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { reportedCheck } from '../../reportedCheck.ts';
import type { ModelCheckOptions } from '../../../../conformance/checks/modelCheck/checkTypes.ts';
import { inferTypes } from '../../../../conformance/checks/types/typesOf.ts';
import { createSpecFolder } from '../../tla/spec/specFolder.ts';
import { hasJava, testJar } from '../../tlcPresent.ts';

const { folder, writeModule } = createSpecFolder();
/** Whether the jar is a stable release, which lacks features of the rolling 1.8 builds. */
const hasStableTlc = hasJava && !(await testJar()).rolling;
const files = { module: join(folder, 'Dial.tla'), cfg: join(folder, 'Dial.cfg'), libraryPaths: [] };

const dialSpec = String.raw`EXTENDS Integers, Sequences, TLC
VARIABLE n
I == INSTANCE Inner
Init == n = 0
Up == n < 2 /\ n' = n + 1
Down == n > 0 /\ n' = n - 1
Jump(k) == n = 0 /\ n' = k
Next == Up \/ Down \/ \E k \in I!Values : Jump(k)
Few == {1}
AtRest == n = 0
True == TRUE
False == FALSE
NewKey == TLCGet("config").deadlock
NotNewKey == ~NewKey
Compared == n # "one"
Member == n \notin {"one"}
Outside == <<1>>[n + 1] > 0
Divided == 1 \div (1 - n) >= 0
Chosen == (CHOOSE k \in {0} : k = n) >= 0
Overflow == 2147483647 + n > 0
NoField == [a |-> 1].b = n
NoCase == CASE n = 0 -> TRUE
NoBoolean == n
Unbounded == \E k \in Nat : k = n`;

function check(cfg: string, options: Partial<ModelCheckOptions> = {}) {
  writeFileSync(files.cfg, `INIT Init NEXT Next CONSTANT Values <- [Inner]Few\n${cfg}\n`);
  return reportedCheck(files, {
    timeoutMs: 60_000,
    memoryMb: 256,
    tlcDefaults: { tiny: true },
    ...options,
  });
}

const graphOptions = { output: 'graph', forReplay: true } as const;
const traceOptions = {
  output: 'traces',
  mode: { simulate: { num: 2, depth: 4, seed: 1 } },
} as const;

describe.skipIf(!hasStableTlc)('checkModel', { timeout: 120_000 }, () => {
  beforeAll(async () => {
    await writeModule('Inner', 'EXTENDS Naturals\nValues == Nat');
    await writeModule('Dial', dialSpec);
  });

  it.each(['POSTCONDITION True', 'INVARIANT NewKey'])(
    'returns a graph when only the engine can check %s',
    { tags: 'full' },
    async (cfg) => {
      const result = await check(cfg, graphOptions);
      expect([result.verdict, result.decidedBy, result.graph()?.nodeCount]).toEqual([
        'ok',
        'engine',
        3,
      ]);
      expect(result.warnings.join()).toContain('checked by the engine alone: TLC');
    },
  );

  it('is inconclusive if TLC alone is selected and cannot check the model', async () => {
    const { verdict, kind } = await check('POSTCONDITION False', { checker: 'tlc' });
    expect([verdict, kind]).toEqual(['unknown', 'unsupported']);
  });

  it(
    'agrees with TLC that an override within a module leaves INIT and NEXT alone',
    { tags: 'full' },
    async () => {
      const result = await check('CONSTANTS Next <- [Dial]Up Init <- [Dial]False', graphOptions);
      const edges = (await check('', graphOptions)).graph()!.edgeCount;
      expect([result.secondOpinion?.status, result.graph()?.edgeCount]).toEqual(['agreed', edges]);
    },
  );

  it.each(['POSTCONDITION False', 'INVARIANT NotNewKey'])(
    'returns no graph when the engine refutes %s',
    { tags: 'full' },
    async (cfg) => {
      const result = await check(cfg, graphOptions);
      expect([result.verdict, result.decidedBy, result.graph()]).toEqual([
        'violation',
        'engine',
        undefined,
      ]);
    },
  );

  it.each([
    'Compared',
    'Member',
    'Outside',
    'Divided',
    'Chosen',
    'Overflow',
    'NoField',
    'NoCase',
    'NoBoolean',
    'Unbounded',
  ])('does not turn the error in %s into a verdict', { tags: 'full' }, async (name) => {
    const { verdict, kind } = await check(`INVARIANT ${name}`, { explain: false });
    expect([verdict, kind]).toEqual(['error', 'evaluation']);
  });

  it('simulates with cfg sections that TLC does not support, and names those that were not evaluated', async () => {
    const result = await check('ALIAS AtRest POSTCONDITION False _PERIODIC False', traceOptions);
    expect([result.verdict, result.traces.length]).toEqual(['ok', 2]);
    expect(result.warnings).toEqual(
      expect.arrayContaining([
        'POSTCONDITION False was not evaluated',
        '_PERIODIC False was not evaluated',
      ]),
    );
  });

  it('gives the same warnings with and without a graph', { tags: 'full' }, async () => {
    const cfg = 'PROPERTY AtRest CONSTANT Zork = 1';
    const { warnings } = await check(cfg);
    expect(warnings.join()).toMatch(/sets Zork.*AtRest is a state predicate/);
    expect((await check(cfg, graphOptions)).warnings).toEqual(warnings);
  });

  it.each([{}, graphOptions])(
    'disables an action that the cfg replaces by FALSE (%j)',
    { tags: 'full' },
    async (options) => {
      const result = await check('CONSTANTS Up <- FALSE Jump <- FALSE CHECK_DEADLOCK FALSE', {
        ...options,
        tlcDefaults: { mayStandStill: true },
      });
      expect([result.verdict, result.distinct, result.secondOpinion?.status]).toEqual([
        'ok',
        1,
        'agreed',
      ]);
    },
  );

  it.each([
    [
      'INVARIANT Misspelt',
      "Dial.cfg:2:11: the cfg's INVARIANT names Misspelt, which Dial does not define",
    ],
    [
      'CONSTANT Up <- Jump',
      'Dial.cfg:2:10: Up and its replacement Jump take different numbers of arguments',
    ],
    ['CHECK_DEADLOCK no', 'Dial.cfg:2:1: CHECK_DEADLOCK must be TRUE or FALSE, not "no"'],
  ])('reports %s with its line everywhere', { tags: 'full' }, async (cfg, message) => {
    expect((await check(cfg)).search).toMatchObject({ kind: 'config', message });
    await expect(check(cfg, graphOptions)).rejects.toThrow(message);
    await expect(inferTypes(files)).rejects.toThrow(message);
  });
});
