/** Searches the schedules of actions on a store with one row. */
import type { RunningBinding } from '../../../../conformance/project/binding/runningBinding.ts';
import { EdgeCoverage } from '../../../../conformance/tla/graph/coverage.ts';
import { searchSchedules } from '../../../../conformance/checks/code/races/searchSchedules.ts';
import { resolveSettings } from '../../../../conformance/checks/code/settings/settings.ts';
import type { Runtime } from '../../../../conformance/base/runtime/runtime.ts';
import { isLong } from '../../../tier.ts';
import type { modelOf, Row } from './ruleModel.ts';
import { totalsOf, unlimited } from './stages.ts';

/** A store with one row. */
export class Table {
  constructor(public row: Row) {}
  read = () => Promise.resolve({ ...this.row });
  write = (changes: Row, where: Row = {}) => {
    const matches = Object.entries(where).every(([key, value]) => this.row[key] === value);
    if (matches) Object.assign(this.row, changes);
    return Promise.resolve(matches);
  };
}

export interface Subject {
  readonly db: Table;
  readonly table: Table;
  readonly runtime: Runtime;
  readonly memory: Row;
}
export type Actions = Record<
  string,
  (subject: Subject, argument: string, choice: unknown) => unknown
>;

export function search(
  { graph, parameterNames }: ReturnType<typeof modelOf>,
  actions: Actions,
  {
    steps = isLong ? 1_500 : 700,
    shard = { index: 0, count: 1 },
    schedules,
    budgetMs,
    ...overrides
  }: Options = {},
) {
  const wrappers = new Map(
    Object.values(actions).map((action) => [
      action,
      (s: Subject, args: object, choice: unknown) =>
        action(s, Object.values(args)[0] as string, choice),
    ]),
  );
  const binding: RunningBinding<Subject> = {
    name: 'subject',
    spec: 'Spec.tla',
    deterministic: true,
    start(_constants, initial, runtime) {
      const table = new Table({ ...initial } as Row);
      return { table, db: runtime.interleave(table), runtime, memory: {} };
    },
    actions: Object.fromEntries(
      Object.entries(actions).map(([name, f]) => [name, wrappers.get(f)!]),
    ),
    observe: ({ table, memory }) =>
      Object.fromEntries(graph.variables.map((name) => [name, memory[name] ?? table.row[name]!])),
    ...overrides,
  };
  return searchSchedules({
    ...unlimited,
    graph,
    shard,
    binding,
    coverage: new EdgeCoverage(graph),
    options: { constants: {}, parameterNames, boundedLeaves: false },
    settings: resolveSettings({ steps, schedules, budgetMs }),
  }).then(totalsOf);
}
export type Options = Partial<RunningBinding<Subject>> & {
  steps?: number;
  budgetMs?: number;
  shard?: { index: number; count: number };
  schedules?: { seed: number; decisions: { take: string; insteadOf?: string | undefined }[] }[];
};
