/**
 * Tests the step oracle, which checks each step of running code against the spec, mostly on
 * two-phase commit.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { guardLines } from '../../../../conformance/report/text/rejectionText.ts';
import { createOracle, StepRefused, type StepOracle } from '../../../../conformance/index.ts';
import { modelFiles } from '../../../../conformance/project/config/bindingFiles.ts';
import '../../../../conformance/vitest.ts';
import { twoPhase } from '../../examples/twoPhase/binding.ts';
import { begin, decide, prepare, readVote, type System } from '../../examples/twoPhase/twoPhase.ts';
import { createSpecFolder } from '../../tla/spec/specFolder.ts';
import { hasJava, testJar } from '../../tlcPresent.ts';
import { validateTraces } from '../../withoutConfig.ts';

const { folder, writeModule } = createSpecFolder();

const exampleFolder = join(import.meta.dirname, '../../examples/twoPhase');

describe.skipIf(!hasJava)('an oracle', () => {
  let oracle: StepOracle<System>;
  beforeAll(async () => {
    await testJar();
    oracle = await createOracle(twoPhase, { from: exampleFolder });
  });

  it('names the action of each step', () => {
    const start = begin(['rm1', 'rm2', 'rm3']);
    const prepared = prepare(start, 'rm1')!;
    expect(oracle.step(start, prepared)).toEqual({ action: 'Prepare', args: ['rm1'] });
    const voted = readVote(prepared, { type: 'prepared', rm: 'rm1' })!;
    expect(oracle.step(prepared, voted).action).toBe('ReadVote');
    expect(oracle.step(voted, decide(voted, 'abort')!).action).toBe('Abort');
  });

  it('reports the location of the conjunct that rejects a step', () => {
    const start = begin(['rm1', 'rm2', 'rm3']);
    const tooEarly: System = {
      ...start,
      coordinator: { decision: 'commit', votes: [] },
      inFlight: [{ type: 'commit' }],
    };
    const takeForbiddenStep = (): unknown => oracle.step(start, tooEarly);
    expect(takeForbiddenStep).toThrow(StepRefused);
    expect(takeForbiddenStep).toThrow(
      /The nearest is Commit: TwoPhase\.tla:\d+:\d+ is false\.\ndecision: "none" -> "commit"/,
    );
  });

  it('gives the same reason as validate, also if a false effect precedes the guard', async () => {
    const [model, recording] = [join(folder, 'Gate.cfg'), join(folder, 'gate.ndjson')];
    await writeFile(model, 'INIT Init\nNEXT Next\n');
    await writeFile(
      recording,
      '{"bisim":"trace","version":1,"process":"gate"}\n{"action":"Open"}\n',
    );
    const spec = await writeModule(
      'Gate',
      String.raw`VARIABLES ready, gate
Init == ready = [a |-> TRUE, b |-> FALSE] /\ gate = "shut"
AllReady == \A m \in DOMAIN ready : ready[m]
Open == gate' = "open" /\ AllReady /\ UNCHANGED ready
Next == Open`,
    );
    const ready = { a: true, b: false };
    const binding = { spec, model, view: (gate: string) => ({ ready, gate }) };
    const files = await modelFiles(binding, { from: folder }, folder);
    const { traces } = await validateTraces({ files }, [recording]);
    const guard = traces[0]!.rejection!.falseGuard!;
    expect(guard).toMatchObject({
      text: 'AllReady',
      cause: { text: 'ready[m]', witnesses: [{ name: 'm', value: '"b"' }] },
    });
    const { file, line, column } = guard;
    for (const after of ['open', 'ajar']) {
      const gateOracle = await createOracle(binding, { from: folder });
      expect(() => gateOracle.step('shut', after)).toThrow(
        expect.objectContaining({
          action: 'Open',
          location: { file, line, column },
          message: expect.stringContaining(guardLines(guard).join('\n')),
        }),
      );
    }
  });

  it('works as a Vitest matcher', () => {
    const start = begin(['rm1', 'rm2', 'rm3']);
    const prepared = prepare(start, 'rm1')!;
    expect([start, prepared]).toBeStepOf(oracle);
    expect([start, prepared]).toBeStepOf(oracle, 'Prepare');
    expect([prepared, start]).not.toBeStepOf(oracle);
    expect(() => expect([start, prepared]).toBeStepOf(oracle, 'Commit')).toThrow(
      'the step is Prepare, not Commit',
    );
    expect(() => expect([prepared, start]).toBeStepOf(oracle)).toThrow(
      /no action allows this step.*TwoPhase\.tla:\d+:\d+ is false/,
    );
    expect(() => expect([start, prepared]).not.toBeStepOf(oracle)).toThrow('the step is Prepare');
    expect(() => expect([start]).not.toBeStepOf(oracle)).toThrow('expected a step');
  });

  it('accepts every action that matches a step, and throws for an unknown action name', async () => {
    const model = join(folder, 'Twice.cfg');
    await writeFile(model, 'INIT Init\nNEXT Next\n');
    const actions = "Give == x = 1 /\\ x' = 0\nReset == x' = 0\nNext == Give \\/ Reset";
    const spec = await writeModule('Twice', `VARIABLE x\nInit == x = 0\n${actions}`);
    const overlappingActionsOracle = await createOracle(
      { spec, model, view: (x: number) => ({ x }) },
      { from: folder },
    );
    expect([1, 0]).toBeStepOf(overlappingActionsOracle, 'Give');
    expect([1, 0]).toBeStepOf(overlappingActionsOracle, 'Reset');
    expect([2, 0]).not.toBeStepOf(overlappingActionsOracle, 'Give');
    expect(() => expect([1, 0]).not.toBeStepOf(overlappingActionsOracle, 'Gvie')).toThrow(
      'has no action Gvie',
    );
  });

  it('refuses constants that violate an ASSUME of the spec', async () => {
    const model = join(folder, 'Few.cfg');
    await writeFile(model, 'INIT Init\nNEXT Next\nCONSTANTS N = 1\n');
    const assumption = 'EXTENDS Naturals\nCONSTANT N\nASSUME\n  /\\ N \\in Nat\n  /\\ N > 1';
    const body = `${assumption}\nVARIABLE x\nInit == x = N\nNext == x' = N`;
    const bindingWithFalseAssume = {
      spec: await writeModule('Few', body),
      model,
      view: (x: number) => ({ x }),
    };
    await expect(createOracle(bindingWithFalseAssume, { from: folder })).rejects.toThrow(
      'an ASSUME of the spec is false: Few.tla:6',
    );
  });

  it('refuses a cfg whose override misses its definition, like the command', async () => {
    const model = join(folder, 'Capped.cfg');
    const body =
      "EXTENDS Naturals\nVARIABLE x\nLimit == 9\nInit == x = 0\nNext == x < Limit /\\ x' = x + 1";
    const binding = {
      spec: await writeModule('Capped', body),
      model,
      view: (x: number) => ({ x }),
    };
    await writeFile(model, 'INIT Init\nNEXT Next\nCONSTANT Limt = 1\n');
    await expect(createOracle(binding, { from: folder })).rejects.toThrow('[bypassed-override]');

    await writeFile(model, 'INIT Init\nNEXT Next\nCONSTANT Limit = 1\n');
    expect([1, 2]).not.toBeStepOf(await createOracle(binding, { from: folder }));
  });

  describe('with bad input', () => {
    let slowOracle: StepOracle<unknown>;
    beforeAll(async () => {
      const model = join(folder, 'Slow.cfg');
      await writeFile(model, 'INIT Init\nNEXT Next\n');
      const fibonacci =
        'RECURSIVE Both(_)\nBoth(n) == IF n < 2 THEN n ELSE Both(n - 1) + Both(n - 2)';
      const next = "Grow == x < 90 /\\ x' = Both(x)\nNext == Grow";
      const spec = await writeModule(
        'Slow',
        `EXTENDS Naturals\nVARIABLE x\n${fibonacci}\nInit == x = 0\n${next}`,
      );
      const view = (x: unknown) => ({ x: x as number });
      slowOracle = await createOracle({ spec, model, view }, { from: folder, timeoutMs: 100 });
    });

    it('times out on a slow step, and still checks the next one', () => {
      expect(() => slowOracle.step(80, 1)).toThrow(/^Grow \(Slow\.tla:7\): .*more time/);
      expect(slowOracle.step(6, 8).action).toBe('Grow');
    });

    it('rejects a step with a false guard without evaluating the slow expression after it', () => {
      expect(() => slowOracle.step(95, 1)).toThrow(StepRefused);
    });

    it('detects a cyclic value after few reads, and accepts a value that is merely shared', () => {
      let reads = 0;
      const cycle = {
        get log(): number {
          return (reads += 1);
        },
        self: {},
      };
      cycle.self = cycle;
      expect(() => slowOracle.step(1, cycle)).toThrow(/^x: a value that contains itself/);
      expect(reads).toBeLessThan(20);
      const nested = (inner: unknown, depth: number): unknown =>
        depth === 0 ? inner : [nested(inner, depth - 1)];
      const sharedValue = nested(1, 20);
      expect(() => slowOracle.step(95, nested([sharedValue, [sharedValue]], 20))).toThrow(
        '95 compared with',
      );
    });

    it('names the variable that does not hold a TLA+ value', () => {
      const cycle: unknown[] = [];
      cycle.push({ cycle });
      expect(() => slowOracle.step(1, cycle)).toThrow(/^x: a value that contains itself/);
      expect(() => slowOracle.step({ f: () => 1 }, 1)).toThrow('x: a function is not a TLA+ value');
    });
  });

  it('refuses a binding that hides a variable', async () => {
    const bindingWithHiddenVariable = { ...twoPhase, hidden: ['votes'] };
    await expect(createOracle(bindingWithHiddenVariable, { from: exampleFolder })).rejects.toThrow(
      /hides votes/,
    );
  });
});
