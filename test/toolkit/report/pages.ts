/**
 * Sample pages for the report tests. They fill every section, and can embed an arbitrary string in
 * all user-supplied text.
 */
import { plainError } from '../../../conformance/results/problem.ts';
import type { HistoryResult } from '../../../conformance/checks/linearize/linearizability.ts';
import type { Operation } from '../../../conformance/project/binding/operation.ts';
import type { Outcome, ReportCase } from '../../../conformance/report/outcomes/outcome.ts';
import type { ReportPage, BehaviourView } from '../../../conformance/report/views/reportPage.ts';
import { timelineView } from '../../../conformance/checks/linearize/timelineData.ts';
import type { HistoryView } from '../../../conformance/results/history/evidence.ts';

const preparedMessage = (rm: string): string => `[type |-> "Prepared", rm |-> ${rm}]`;
const commitMessage = '[type |-> "Commit"]';

/**
 * Two resource managers prepare and the transaction manager commits, but one resource manager still
 * aborts.
 */
export function inconsistentCommit(suffix = ''): BehaviourView {
  const state = (rm: string, tm: string, messages: readonly string[]): Record<string, string> => ({
    rmState: rm + suffix,
    tmState: `"${tm}"${suffix}`,
    msgs: `{${messages.join(', ')}}`,
  });
  const [preparedRm1, preparedRm2] = [preparedMessage('rm1'), preparedMessage('rm2')];
  const allWorking = '[rm1 |-> "working", rm2 |-> "working"]';
  const allPrepared = '[rm1 |-> "prepared", rm2 |-> "prepared"]';
  const rm = (value: string): { name: string; value: string }[] => [{ name: 'rm', value }];
  return {
    title: `TCConsistent does not hold${suffix}`,
    reason: `Invariant TCConsistent is violated.${suffix}\nat TwoPhase.tla, line 80`,
    repeat: `bisim check specs/TwoPhase.tla${suffix}`,
    steps: [
      { args: [], state: state(allWorking, 'init', []), changed: [] },
      {
        action: `RMPrepare${suffix}`,
        args: rm('rm1'),
        process: 'rm1',
        state: state('[rm1 |-> "prepared", rm2 |-> "working"]', 'init', [preparedRm1]),
        changed: ['rmState', 'msgs'],
        sent: [preparedRm1 + suffix],
      },
      {
        action: 'RMPrepare',
        args: rm('rm2'),
        process: 'rm2',
        state: state(allPrepared, 'init', [preparedRm1, preparedRm2]),
        changed: ['rmState', 'msgs'],
        sent: [preparedRm2],
      },
      {
        action: 'TMCommit',
        args: [],
        process: `TM${suffix}`,
        state: state(allPrepared, 'committed', [preparedRm1, preparedRm2, commitMessage]),
        changed: ['tmState', 'msgs'],
        received: [preparedRm1 + suffix, preparedRm2],
        sent: [commitMessage],
      },
      {
        action: 'RMAbort',
        args: rm(`rm2${suffix}`),
        process: 'rm2',
        state: state('[rm1 |-> "prepared", rm2 |-> "aborted"]', 'committed', [
          preparedRm1,
          preparedRm2,
          commitMessage,
        ]),
        changed: ['rmState'],
        received: [commitMessage],
      },
    ],
  };
}

/** A history in which a read does not see the preceding write. */
function staleRead(suffix: string): Omit<HistoryView, 'title'> {
  const key = `k${suffix}`;
  const common = { key, status: 'ok' } as const;
  const history: Operation[] = [
    {
      ...common,
      process: `c1${suffix}`,
      op: 'put',
      value: `x${suffix}`,
      result: null,
      invoke: 1,
      return: 3,
    },
    { ...common, process: 'c2', op: 'get', result: null, invoke: 5, return: 7 },
  ];
  const reason = `c2 misses a write${suffix}`;
  const result = { verdict: 'violation', key, operationsInvolved: history, reason } as const;
  const { timeline } = timelineView(history, result as unknown as HistoryResult, {
    title: `A stale read${suffix}`,
  });
  return { timeline, reason, verdict: result.verdict };
}

/** Returns a page with every section filled. `suffix` is appended to every user-supplied text. */
export function fullPage(suffix = ''): ReportPage {
  const node = (id: number): { id: number; initial: boolean; state: Record<string, string> } => ({
    id,
    initial: id === 0,
    state: { [`value${suffix}`]: `${id}${suffix}` },
  });
  const label = `Write(c1)${suffix}`;
  return {
    title: `bisim verify${suffix}`,
    facts: [[`TLC${suffix}`, `2.18${suffix}`]],
    models: [
      {
        name: `MCRegister${suffix}`,
        kind: 'ok',
        verdict: `ok${suffix}`,
        distinct: 3,
        depth: 3,
        edges: 4,
        replayed: 4,
        seconds: 1.2,
      },
    ],
    graphs: [
      {
        name: `MCRegister${suffix}`,
        states: 3,
        edges: 4,
        actions: [{ action: `Write${suffix}`, edges: 4 }],
        nodes: [0, 1, 2].map(node),
        arrows: [
          { from: 0, to: 1, label },
          { from: 0, to: 2, label: 'Write(c2)' },
          { from: 1, to: 2, label },
          { from: 2, to: 2, label: 'Read' },
        ],
      },
      {
        name: 'Large',
        states: 50_816,
        edges: 402_306,
        actions: [{ action: `Prepare${suffix}`, edges: 402_306 }],
        degrees: [
          { degree: 4, states: 20_000 },
          { degree: 8, states: 30_816 },
        ],
      },
    ],
    coverage: [
      { group: `MCRegister${suffix}`, action: `Write${suffix}`, edges: 4, reached: 4 },
      { group: `MCRegister${suffix}`, action: `Crash${suffix}`, edges: 2, reached: 0 },
    ],
    counterexamples: [inconsistentCommit(suffix), { ...inconsistentCommit(suffix), lasso: 2 }],
    histories: [{ title: `behaviour 7${suffix}`, ...staleRead(suffix) }],
    mutants: [
      {
        id: `M1${suffix}`,
        file: `src/a.ts${suffix}`,
        description: `drops a guard${suffix}`,
        verdict: 'killed',
        by: `replay${suffix}`,
        reason: `3 edges${suffix}`,
      },
      {
        id: 'M2',
        file: 'specs/A.tla',
        description: 'a bound is one less',
        verdict: 'survived',
        by: '',
        reason: 'no model reaches it',
      },
    ],
  };
}

/** The outcome of a failed `bisim verify`, with the full page and a case of each verdict. */
export function fullOutcome(suffix = ''): Outcome {
  const cases: ReportCase[] = [
    { group: `specs${suffix}`, name: `MCRegister${suffix}`, verdict: 'passed', seconds: 1.25 },
    {
      group: `specs${suffix}`,
      name: `edge${suffix}`,
      verdict: 'failed',
      problems: [
        {
          ...plainError('missing', '', `run it again${suffix}`),
          summary: `missing${suffix}`,
          detail: { type: 'quoted', text: `the code cannot${suffix}` },
          places: [{ file: `specs/A.tla${suffix}`, line: 12 }],
        },
      ],
    },
    {
      group: 'machine',
      name: 'java',
      verdict: 'error',
      problems: [plainError('environment', `old${suffix}`)],
    },
    { group: 'skipped', name: 'Big', verdict: 'skipped', message: `long tier${suffix}` },
  ];
  const report = { schema: 'bisim.verify.1', verdict: 'violation' } as const;
  return { exitCode: 1, report, text: 'text\n', cases, page: fullPage(suffix) };
}
