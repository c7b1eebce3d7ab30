/** Sample reports of `bisim verify`, for the tests of its HTML page. */
import type { Operation } from '../../../conformance/project/binding/operation.ts';
import { modelRow } from '../../../conformance/project/config/manifests.ts';
import { sampleHistory } from '../../../conformance/checks/linearize/historyView.ts';
import type { Outcome } from '../../../conformance/report/outcomes/outcome.ts';
import type {
  MutantReport,
  OmittedTier,
} from '../../../conformance/results/schemas/verifyReport.ts';
import { verifyOutcome } from '../../../conformance/report/outcomes/verifyOutcome.ts';
import type { Findings } from '../../../conformance/base/verdict/findings.ts';
import { emptyReport } from '../../../conformance/suites/verify/task.ts';
import {
  type ModelCheck,
  type VerifyRun,
  type ProofCheck,
  type ClusterCheck,
  type HarnessCheck,
  type Drawings,
} from '../../../conformance/results/verify/verifyRun.ts';
import { plainError } from '../../../conformance/results/problem.ts';
import type { Problem } from '../../../conformance/results/problem.ts';
import { noDrawings } from './verifyTerminal.ts';

export function model(name: string, changes: Partial<ModelCheck> = {}): ModelCheck {
  const row = modelRow.parse({ model: 'M', cfg: 'M.cfg', mode: 'check' });
  return {
    ...emptyReport({ name, specDirectory: 'specs/lock', row }),
    source: 'tlc',
    modelChecked: true,
    secondOpinion: { status: 'agreed', distinct: 600 },
    distinct: 600,
    edges: 1_000,
    replayed: 1_000,
    actions: [{ action: 'Grant', edges: 1_000, replayed: 1_000 }],
    ...changes,
  };
}

export const failure = (subject: string | undefined, message: string, next?: string): Problem => ({
  ...plainError('test', message, next),
  subject,
});

export const warning = (message: string, kind = 'model'): Problem => ({
  ...plainError(kind, message),
  severity: 'warning',
});

export function passingFindings(subject: string): Findings {
  const claim = { kind: 'property', name: 'Safe', evidence: 600, scope: 'exhaustive' } as const;
  return { claims: [{ ...claim, subject }], gaps: [] };
}

export function mutant(
  id: string,
  killedBy: string,
  verdict: MutantReport['verdict'] = 'killed',
): MutantReport {
  const text = { title: 'drops a guard', file: 'Lock.tla', property: 'Safe', reason: 'Safe fails' };
  return { id, ...text, model: killedBy, verdict, cached: false, seconds: 1 };
}

export function harness(changes: Partial<HarnessCheck> = {}): HarnessCheck {
  const runs = {
    tours: { run: 2, followed: 2 },
    counterexamples: { run: 1, followed: 0 },
    seeds: 4,
  };
  const results = { histories: 7, deviations: [], counts: {}, problems: [], seconds: 1 };
  return {
    name: 'nodes',
    room: 'specs/lock',
    tier: 'fast',
    verdict: 'ok',
    ...runs,
    ...results,
    ...changes,
  };
}

export function proof(changes: Partial<ProofCheck> = {}): ProofCheck {
  return {
    name: 'LockProof',
    room: 'specs/lock',
    verdict: 'ok',
    result: 'proved',
    invariants: ['Safe'],
    properties: [],
    lemmas: [],
    constants: [],
    obligations: [],
    satisfiability: [],
    problems: [],
    unused: [],
    notes: [],
    cached: false,
    seconds: 1,
    failures: [],
    solver: { name: 'z3', version: '5.5.0', build: 'wasm', rlimit: 1 },
    ...changes,
  };
}

export function cluster(changes: Partial<ClusterCheck> = {}): ClusterCheck {
  return {
    schema: 'bisim.fuzz.1',
    name: 'raft',
    cluster: 'raft',
    verdict: 'ok',
    reason: null,
    nodes: [],
    seed: 1,
    shard: null,
    runs: 50,
    events: 900,
    states: 40,
    eventCounts: {},
    checked: [],
    notChecked: [],
    goals: [],
    waivers: [],
    problems: [],
    seconds: 1,
    ...changes,
  };
}

export function omittedTier(changes: Partial<OmittedTier>): OmittedTier {
  const counts = { models: 25, mutants: 39, proofs: 0, combinations: 0, harnesses: 0, clusters: 0 };
  return { tier: 'long', command: 'npm run long', ...counts, directories: [], ...changes };
}

export function outcomeOf(
  changes: Partial<VerifyRun> & { readonly list?: MutantReport[] } = {},
  drawings: Partial<Drawings> = {},
): Outcome {
  const { list = [], ...rest } = changes;
  const report: VerifyRun = {
    schema: 'bisim.verify.1',
    verdict: 'ok',
    exitCode: 0,
    models: [model('Lock')],
    edges: 0,
    edgesTotal: 0,
    behaviours: 0,
    histories: 0,
    skipped: [],
    problems: [],
    mutants: { killed: 0, total: list.length, list },
    knownBad: { rejected: 6, total: 6 },
    environment: { java: '17.0.15', tlc: '2.18', node: '20.20.2' },
    cached: false,
    seed: 1,
    seconds: 1_000,
    ...rest,
  };
  return verifyOutcome(report, { ...noDrawings, ...drawings });
}

/** A put of `value`, or a get that returns it. */
export function call(
  process: string,
  op: 'put' | 'get',
  value: string | null,
  [invoke, end]: readonly [number, number],
  key = 'k',
): Operation {
  const data = op === 'put' ? { value } : { result: value };
  return { process, op, key, ...data, invoke, return: end, status: 'ok' };
}

/** As many clients and operations as a sample may have. */
export const busyHistory = (suffix = ''): Operation[] =>
  [
    call(`c1${suffix}`, 'put', `v1${suffix}`, [0, 3]),
    call('c2', 'get', `v1${suffix}`, [1, 5]),
    call('c3', 'put', 'v2', [4, 8]),
    call('c4', 'get', 'v2', [6, 9]),
    call('c2', 'put', 'v3', [10, 13]),
    call('c3', 'get', 'v3', [11, 14]),
    call('c4', 'get', 'v3', [14, 16]),
  ].map((operation) => ({ ...operation, key: `k${suffix}` }));

/**
 * A passing run with every part of the overview. `suffix` is appended to all user-supplied text.
 */
export function largeOutcome(protocolCount: number, suffix = ''): Outcome {
  const rooms = Array.from({ length: protocolCount }, (_, index) => `specs/p${index}`);
  const warnings = [
    `of the states that VIEW WithoutEvent merges, TLC explored only the first: violations that depend on more than WithoutEvent may be missed${suffix}`,
  ];
  const models = rooms.flatMap((room, index) => [
    model(`Small${index}${suffix}`, { room, distinct: 148_620, edges: 929_995, replayed: 929_995 }),
    model(`Live${index}`, {
      room,
      edges: 0,
      replayed: 0,
      cached: true,
      warnings: index < 5 ? warnings.map((text) => warning(text)) : [],
    }),
  ]);
  const operations = busyHistory(suffix);
  const sample = sampleHistory(undefined, busyHistory(), `nodes, run 1 (seed 1000001)${suffix}`)!;
  return outcomeOf(
    {
      models,
      titles: Object.fromEntries(rooms.map((room, i) => [room, `Membership change ${i}${suffix}`])),
      proofs: [proof({ room: rooms[0]! })],
      harnesses: rooms.slice(0, 3).map((room) => harness({ room, histories: 62_187 })),
      list: rooms.map((_, index) => mutant(`M${index}${suffix}`, `Live${index}`)),
      omitted: [
        omittedTier({ command: `npm run long${suffix}`, directories: [`specs/big${suffix}`] }),
      ],
    },
    { sample: { ...sample, operations } },
  );
}
