/** Tests the human-readable text of counterexamples from real TLC runs. */
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { readItf, writeItf } from '../../../conformance/tla/graph/traces/itf.ts';
import { behaviourText } from '../../../conformance/report/text/behaviourText.ts';
import type { BehaviourView } from '../../../conformance/report/views/reportPage.ts';
import {
  toBehaviourView,
  traceToBehaviourView,
} from '../../../conformance/report/views/behaviourView.ts';
import { parseCfg } from '../../../conformance/tla/spec/cfg.ts';
import { counterexampleTrace } from '../../../conformance/tla/spec/counterexampleTrace.ts';
import { readSpecBehaviour } from '../../../conformance/tla/spec/declarations.ts';
import { stateGraph } from '../tla/spec/tlcGraph.ts';
import { labelCounterexample } from '../../../conformance/tla/spec/stepNames.ts';
import type { TlcResult } from '../../../conformance/tla/tlc/result.ts';
import { runTlc } from '../../../conformance/tla/tlc/run.ts';
import { hasJava, testJar, specs } from '../tlcPresent.ts';

// `tiny` tunes the JVM for short runs.
const limits = { timeoutMs: 60_000, memoryMb: 256, tiny: true };
const module = join(specs, 'Inbox.tla');
const constants = 'CONSTANTS\n  Clients = {c1, c2}\n  Limit = 2\nCHECK_DEADLOCK FALSE\n';

interface NamedCounterexample {
  readonly tlc: TlcResult;
  readonly parameterNames: Record<string, readonly string[]>;
}

async function findCounterexample(cfgPrefix: string): Promise<NamedCounterexample> {
  const cfg = cfgPrefix + constants;
  const tlc = await runTlc({ ...limits, module, cfg });
  const spec = await readSpecBehaviour({ module, cfg: parseCfg(cfg) });
  const parameterNames = Object.fromEntries(spec.actions.map(({ name, params }) => [name, params]));
  return {
    tlc: await labelCounterexample(tlc, spec, { module, cfg: parseCfg(cfg) }),
    parameterNames,
  };
}

describe.skipIf(!hasJava)('a counterexample', () => {
  let invariantViolation: NamedCounterexample;
  let view: BehaviourView;
  beforeAll(async () => {
    await testJar();
    invariantViolation = await findCounterexample('SPECIFICATION Spec\nINVARIANT SeenOnceInv\n');
    view = toBehaviourView(invariantViolation.tlc, {
      ...invariantViolation,
      repeat: 'bisim check Inbox.tla',
    });
  }, 120_000);

  it('names the arguments of each action, and shows what each step changed', () => {
    expect(behaviourText(view)).toMatchInlineSnapshot(`
      "SeenOnceInv does not hold: Invariant SeenOnceInv is violated.
       1. initial state
            msgs = {}
            sent = (c1 :> 0 @@ c2 :> 0)
            server = [last |-> "nobody", seen |-> 0]
       2. Send(c = c1)
            msgs gains [from |-> c1, number |-> 1, type |-> "letter"]
            sent[c1] = 1 (was 0)
       3. Send(c = c1)
            msgs gains [from |-> c1, number |-> 2, type |-> "letter"]
            sent[c1] = 2 (was 1)
       4. Take
            msgs loses [from |-> c1, number |-> 1, type |-> "letter"]
            server.last = c1 (was "nobody")
            server.seen = 1 (was 0)
       5. Take
            msgs loses [from |-> c1, number |-> 2, type |-> "letter"]
            server.seen = 2 (was 1)
      repeat: bisim check Inbox.tla"
    `);
  });

  it('reports the acting process and the sent and received messages of each step', () => {
    const letter = (n: number): string => `[from |-> c1, number |-> ${n}, type |-> "letter"]`;
    expect(view.steps.map(({ process, sent, received }) => [process, sent, received])).toEqual([
      [undefined, undefined, undefined],
      ['c1', [letter(1)], undefined],
      ['c1', [letter(2)], undefined],
      [undefined, undefined, [letter(1)]],
      [undefined, undefined, [letter(2)]],
    ]);
  });

  it('has the same text after a round trip through the Informal Trace Format (ITF)', () => {
    const { tlc, parameterNames } = invariantViolation;
    const trace = counterexampleTrace(tlc)!;
    const restored = readItf(writeItf(trace, { parameterNames }));
    const { title, reason } = view;
    const options = { title, reason, parameterNames, repeat: 'bisim check Inbox.tla' };
    expect(behaviourText(traceToBehaviourView(restored, options))).toBe(behaviourText(view));
  });

  it(
    'gets the same arguments as in a TLC run that labels its edges',
    { tags: 'full', timeout: 180_000 },
    async () => {
      const cfg = `SPECIFICATION Spec\nINVARIANT SeenOnceInv\n${constants}`;
      const { tlc } = await stateGraph({ ...limits, module, cfg });
      expect(tlc.trace?.[1]?.args).toHaveLength(1);
      const withoutArgs = tlc.trace?.map(({ args: _, ...step }) => step) ?? [];
      const spec = await readSpecBehaviour({ module, cfg: parseCfg(cfg) });
      const restored = await labelCounterexample({ ...tlc, trace: withoutArgs }, spec, {
        module,
        cfg: parseCfg(cfg),
      });
      expect(restored.trace?.slice(1)).toEqual(tlc.trace?.slice(1));
    },
  );

  it(
    'leaves a step without arguments if it is not a step of the spec',
    { tags: 'full', timeout: 180_000 },
    async () => {
      const { tlc } = invariantViolation;
      const cfg = parseCfg(`SPECIFICATION Spec\n${constants}`);
      const spec = await readSpecBehaviour({ module, cfg });
      const trace = tlc
        .trace!.slice(0, 3)
        .map(({ args: _, ...step }, index) =>
          index === 2
            ? { ...step, state: { ...step.state, server: '[seen |-> 2, last |-> c2]' } }
            : step,
        );
      const restored = await labelCounterexample<TlcResult>({ ...tlc, trace }, spec, {
        module,
        cfg,
      });
      expect(restored.trace?.map(({ action, args }) => [action, args])).toEqual([
        [undefined, undefined],
        ['Send', ['c1']],
        ['Send', undefined],
      ]);
    },
  );

  it('shows where a cycle starts', { tags: 'full', timeout: 180_000 }, async () => {
    const { tlc, parameterNames } = await findCounterexample(
      'SPECIFICATION FairSpec\nPROPERTY TakenProp\n',
    );
    expect(behaviourText(toBehaviourView(tlc, { parameterNames }))).toMatchInlineSnapshot(`
      "A temporal property does not hold: Temporal properties were violated.
       1. initial state
            msgs = {}
            sent = (c1 :> 0 @@ c2 :> 0)
            server = [last |-> "nobody", seen |-> 0]
       2. Send(c = c1)
            msgs gains [from |-> c1, number |-> 1, type |-> "letter"]
            sent[c1] = 1 (was 0)
       3. Send(c = c1)
            msgs gains [from |-> c1, number |-> 2, type |-> "letter"]
            sent[c1] = 2 (was 1)
         and goes back to step 1 by Lose(c = c1): steps 1 to 3 repeat for ever"
    `);
    expect(counterexampleTrace(tlc)?.loop).toBe(0);
  });

  it('shows where the behaviour stutters', async () => {
    const { tlc, parameterNames } = await findCounterexample(
      'SPECIFICATION Spec\nPROPERTY TakenProp\n',
    );
    expect(behaviourText(toBehaviourView(tlc, { parameterNames }))).toMatchInlineSnapshot(`
      "A temporal property does not hold: Temporal properties were violated.
       1. initial state
            msgs = {}
            sent = (c1 :> 0 @@ c2 :> 0)
            server = [last |-> "nobody", seen |-> 0]
         and stays there for ever (stuttering)"
    `);
    expect(counterexampleTrace(tlc)?.loop).toBe(0);
  }, 180_000);
});

describe('the text of a behaviour', () => {
  const state = (n: number): Record<string, string> => ({ x: String(n), set: 'Nat' });

  it('omits the middle of a long behaviour, with a note', () => {
    const trace = Array.from({ length: 1_000 }, (_, n) =>
      n === 0 ? { state: state(n) } : { action: 'Inc', state: state(n) },
    );
    const text = behaviourText(toBehaviourView({ verdict: 'violation', trace }));
    expect(text).toContain('… 600 steps omitted …');
    expect(text).toContain('1000. Inc\n      x = 999 (was 998)');
    expect(text).not.toContain(' = 500 ');
  });

  it('shows an infinite value in full instead of as a difference', () => {
    const trace = [{ state: state(1) }, { action: 'A', state: { x: '1', set: '[Nat -> Nat]' } }];
    const text = behaviourText(toBehaviourView({ verdict: 'violation', trace }));
    expect(text).toContain('set = [Nat -> Nat] (was Nat)');
  });

  it('notes when a step changed nothing', () => {
    const trace = [{ state: state(1) }, { action: 'Retry', args: ['r1'], state: state(1) }];
    const text = behaviourText(toBehaviourView({ verdict: 'violation', trace }));
    expect(text).toContain('2. Retry(r1)\n      (nothing changes)');
  });
});
