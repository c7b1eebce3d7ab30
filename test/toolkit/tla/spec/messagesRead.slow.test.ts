/**
 * Tests how the steps of a counterexample are annotated with their arguments and the messages that
 * they read.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, it } from 'vitest';
import { addStepArguments } from '../../../../conformance/checks/modelCheck/tlcFailureDetails.ts';
import { traceLayout } from '../../../../conformance/report/viewer/diagramLayout.ts';
import { toBehaviourView } from '../../../../conformance/report/views/behaviourView.ts';
import { toStepViews } from '../../../../conformance/report/views/stepView.ts';
import { parseCfg } from '../../../../conformance/tla/spec/cfg.ts';
import { withAccounts } from '../../../../conformance/ui/explore/results/reportAccounts.ts';
import type { TlcResult, TlcTraceStep } from '../../../../conformance/tla/tlc/result.ts';

const folder = mkdtempSync(join(tmpdir(), 'bisim-reads-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const violationWith = (trace: readonly TlcTraceStep[]): TlcResult =>
  ({
    verdict: 'violation',
    kind: 'invariant',
    property: 'Inv',
    trace,
    further: [],
  }) as unknown as TlcResult;

it('draws arrows to steps that read a message without removing it', { tags: 'full' }, async () => {
  const module = fileURLToPath(new URL('../../examples/twoPhase/TwoPhase.tla', import.meta.url));
  const [preparedRm1, preparedRm2] = [
    '[rm |-> "rm1", type |-> "prepared"]',
    '[rm |-> "rm2", type |-> "prepared"]',
  ];
  const state = (rm1State: string, decision: string, votes: string, msgs: string) => {
    const rmState = `[rm1 |-> "${rm1State}", rm2 |-> "${rm1State === 'working' ? 'working' : 'prepared'}"]`;
    return { rmState, decision: `"${decision}"`, votes, msgs };
  };
  const trace = [
    { state: state('working', 'none', '{}', '{}') },
    {
      action: 'Prepare',
      state: {
        ...state('working', 'none', '{}', `{${preparedRm1}}`),
        rmState: '[rm1 |-> "prepared", rm2 |-> "working"]',
      },
    },
    {
      action: 'Prepare',
      state: state('prepared', 'none', '{}', `{${preparedRm1}, ${preparedRm2}}`),
    },
    {
      action: 'ReadVote',
      state: state('prepared', 'none', '{"rm2"}', `{${preparedRm1}, ${preparedRm2}}`),
    },
    {
      action: 'Abort',
      state: state(
        'prepared',
        'abort',
        '{"rm2"}',
        `{[type |-> "abort"], ${preparedRm1}, ${preparedRm2}}`,
      ),
    },
    {
      action: 'Obey',
      state: state(
        'aborted',
        'abort',
        '{"rm2"}',
        `{[type |-> "abort"], ${preparedRm1}, ${preparedRm2}}`,
      ),
    },
  ];
  const cfgText = 'SPECIFICATION Spec\nCONSTANTS RMs = {"rm1", "rm2"}\n';
  const cfg = parseCfg(cfgText);

  const { tlc, parameterNames } = await addStepArguments(
    violationWith(trace),
    cfg,
    { module, libraryPaths: [] },
    {},
  );

  expect(tlc.trace?.map(({ args = [] }) => args.join())).toEqual([
    '',
    '"rm1"',
    '"rm2"',
    '',
    '',
    '"rm1"',
  ]);
  writeFileSync(join(folder, 'TwoPhase.cfg'), cfgText);
  const view = {
    ...toBehaviourView(tlc, { parameterNames: parameterNames ?? {} }),
    origin: { spec: module, cfg: join(folder, 'TwoPhase.cfg') },
  };
  const { counterexamples } = await withAccounts(
    { title: '', facts: [], counterexamples: [view] },
    { cwd: folder, signal: new AbortController().signal, jar: undefined },
  );
  const { steps } = counterexamples![0]!;
  expect(steps.map(({ received }) => received)).toEqual([
    undefined,
    undefined,
    undefined,
    [preparedRm2],
    undefined,
    ['[type |-> "abort"]'],
  ]);
  // The diagram has one lane per process, and an arrow from the step that sent a message to the
  // step that read it.
  const { lanes, arrows: messageArrows } = traceLayout(steps);
  expect(lanes).toEqual(['rm1', 'rm2', 'other']);
  expect(messageArrows).toEqual([
    { message: preparedRm1, from: 1 },
    { message: preparedRm2, from: 2, to: 3 },
    { message: '[type |-> "abort"]', from: 4, to: 5 },
  ]);
});

it('finds the arguments of steps in a spec that extends no module', { tags: 'full' }, async () => {
  const module = join(folder, 'Ping.tla');
  const text = `---- MODULE Ping ----
CONSTANT P
VARIABLE up
Init == up = {}
Join(p) == p \\notin up /\\ up' = up \\cup {p}
Next == \\E p \\in P : Join(p)
Spec == Init /\\ [][Next]_up
====
`;
  writeFileSync(module, text);
  const trace = ['{}', '{"b"}', '{"a", "b"}'].map((up, at) => {
    return { ...(at === 0 ? {} : { action: 'Join' }), state: { up } };
  });
  const cfg = parseCfg('SPECIFICATION Spec\nCONSTANTS P = {"a", "b"}\n');
  const { tlc } = await addStepArguments(
    violationWith(trace),
    cfg,
    { module, libraryPaths: [] },
    {},
  );
  expect(tlc.trace?.map(({ args }) => args)).toEqual([undefined, ['"b"'], ['"a"']]);
});

it('detects sent and received messages with an mtype field, in channels and bags', () => {
  const [ask, vote] = ['[mtype |-> "ask", n |-> 1]', '[mtype |-> "vote", n |-> 2]'];
  const channels = toStepViews([
    { state: { inbox: `[a |-> <<>>, b |-> <<${ask}>>]`, log: '<<>>' } },
    { action: 'Vote', state: { inbox: `[a |-> <<${vote}>>, b |-> <<>>]`, log: `<<${ask}>>` } },
  ]);
  expect(channels[1]).toMatchObject({ sent: [vote], received: [ask] });
  const bags = toStepViews([
    { state: { messages: `(${ask} :> 2)` } },
    { action: 'Take', state: { messages: `(${ask} :> 1 @@ ${vote} :> 1)` } },
  ]);
  expect(bags[1]).toMatchObject({ sent: [vote], received: [ask] });
});
