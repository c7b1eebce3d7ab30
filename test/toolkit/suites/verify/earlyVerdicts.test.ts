/** Tests when `verify` prints the verdict of a protocol. The tasks' results are made up. */
import { expect, it } from 'vitest';
import { gap } from '../../../../conformance/base/verdict/findings.ts';
import type { Model } from '../../../../conformance/project/config/project.ts';
import {
  emptyReport,
  emptyResult,
  errorResult,
  type Task,
  type TaskResult,
} from '../../../../conformance/suites/verify/task.ts';
import {
  makeVerifyProgress,
  type VerifyProgressInput,
} from '../../../../conformance/suites/verify/verifyProgress.ts';
import { passingFindings } from '../../report/verifyReports.ts';
import { progressPrinter } from '../../../../conformance/report/text/verifyProgressText.ts';

type Ending = readonly [Task, TaskResult];

const modelIn = (specDirectory: string, name: string): Model =>
  ({ name, specDirectory, module: `${name}.tla`, row: { mode: 'check' } }) as Model;

const small = modelIn('paxos', 'Small');
const large = modelIn('paxos', 'Large');
const lease = modelIn('lease', 'Lease');
const detector = modelIn('detector', 'Detector');
const mutant = { row: { id: 'M1', file: 'Small.tla' }, model: small, control: lease };
const project = {
  root: '.',
  models: [small, large, lease, detector],
  mutants: [mutant],
  directories: [],
  proofs: [],
  combinations: [],
  harnesses: [{ name: 'nodes', specDirectory: 'paxos' }],
  races: [],
  clusters: [],
};
const titles = new Map([
  ['lease', 'Failover'],
  ['detector', 'Failover'],
]);

function checked(model: Model, changes: Partial<TaskResult['models'][number]> = {}): Ending {
  const models = [{ ...emptyReport(model), ...changes }];
  const result = { ...emptyResult, models, findings: passingFindings(model.name) };
  return [{ kind: 'model', name: model.name, model }, result];
}

const ending = (task: object, result: object): Ending => [
  task as Task,
  { ...emptyResult, ...result },
];
const reaching = (edges: number) => ({ actions: [{ action: 'Accept', edges, replayed: edges }] });

/** Ends the tasks in order, and returns for each one what was printed after its own line. */
function verdictsAfter(
  endings: readonly Ending[],
  { interruptedAt = -1, gaps = {} } = {},
): string[] {
  const lines: string[] = [];
  const controller = new AbortController();
  const sink = { write: (text: string) => lines.push(text.trimEnd()) };
  const input = {
    project,
    titles,
    planned: { tasks: endings.map(([task]) => ({ task, seconds: 1 })), skipped: [], omitted: [] },
    options: { signal: controller.signal, tier: 'fast', only: [], gaps },
  } as unknown as VerifyProgressInput;
  const progress = makeVerifyProgress(input, progressPrinter({ sink, environment: {} }));
  const printed = endings.map(([task, result], index) => {
    if (index === interruptedAt) controller.abort();
    progress.finished(task, result, 1);
    return lines.splice(0).slice(1).join('; ').replaceAll('Verdict so far for ', '');
  });
  progress.end();
  return printed;
}

it('waits for all directories that share a title, and for no others', () => {
  const endings = [
    checked(lease),
    checked(small, reaching(0)),
    checked(detector),
    checked(large, reaching(1)),
  ];
  expect(verdictsAfter(endings)).toEqual(['', '', 'Failover: ok', 'paxos: ok']);
});

it('leaves the verdict of the only protocol to the summary', () => {
  expect(verdictsAfter([checked(lease), checked(detector)])).toEqual(['', '']);
});

it('gives no verdict after an interruption', () => {
  const endings = [checked(lease), checked(small)];
  expect(verdictsAfter(endings, { interruptedAt: 1 })).toEqual(['Failover: ok', '']);
});

it('passes a protocol that never reaches an action, unless the project is strict', () => {
  const endings = [checked(small, reaching(0)), checked(lease, { verdict: 'unknown' })];
  expect(verdictsAfter(endings)).toEqual(['paxos: ok', 'Failover: inconclusive']);
  expect(verdictsAfter(endings, { gaps: { strict: true } })[0]).toBe('paxos: inconclusive');
});

it("applies the policy to the gaps that a protocol's models share", () => {
  const [task, result] = checked(small);
  const found = gap('action-never-taken', 'never taken', { subject: 'Small' });
  const sharedGaps = [{ gap: found, key: 'Accept', models: 1, names: ['Small'] }];
  const endings = [ending(task, { ...result, sharedGaps }), checked(lease)];
  expect(verdictsAfter(endings)[0]).toBe('paxos: ok');
  expect(verdictsAfter(endings, { gaps: { strict: true } })[0]).toBe('paxos: inconclusive');
});

it('does not pass a protocol one of whose tasks crashed', () => {
  const [task] = checked(large);
  const endings = [checked(small), ending(task, errorResult(task, new Error('x'))), checked(lease)];
  expect(verdictsAfter(endings)).toEqual(['', 'paxos: incomplete', 'Failover: ok']);
});

it("waits for a mutant's control in another protocol", () => {
  const killed = ending(
    { kind: 'spec-mutants', name: 'mutants', mutants: [mutant] },
    { mutants: [{ ...mutant.row, model: 'Small', verdict: 'killed' }] },
  );
  const endings = [checked(small), killed, checked(lease)];
  expect(verdictsAfter(endings)).toEqual(['', '', 'paxos: ok; Failover: ok']);
});

it("counts the failed run of another protocol's harness, whenever that ends", () => {
  const none = { run: 0, followed: 0 };
  const shares = [{ room: 'lease', runs: 1, histories: 0, verdict: 'violation' }];
  const runs = { tours: none, counterexamples: none, seeds: 1, shares, problems: ['lost'] };
  const harness = ending(
    { kind: 'harness', name: 'nodes', harness: project.harnesses[0] },
    { harnesses: [{ name: 'nodes', room: 'paxos', verdict: 'violation', ...runs }] },
  );
  expect(verdictsAfter([harness, checked(lease), checked(small)])).toEqual([
    '',
    'Failover: failed',
    'paxos: failed',
  ]);
  expect(verdictsAfter([checked(lease), harness, checked(small)])).toEqual([
    'Failover: ok',
    'Failover: failed (was ok)',
    'paxos: failed',
  ]);
});

it('withdraws a pass if a negative control is not rejected', () => {
  const controls = ending(
    { kind: 'negative-controls', name: 'negative controls' },
    { negativeControls: [{ check: 'history', what: 'a stale read', rejected: false }] },
  );
  expect(verdictsAfter([checked(lease), controls, checked(small)])).toEqual([
    'Failover: ok',
    'Failover: incomplete (was ok)',
    'paxos: incomplete',
  ]);
});
