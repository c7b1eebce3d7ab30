import type { BehaviourSpec } from '../spec/behaviourSpec.ts';
import { position, readStates } from '../spec/stepNames.ts';
import type { Query } from '../spec/tlcQuery.ts';
import type { TlcResult } from '../tlc/result.ts';

export type Walk = Pick<TlcResult, 'trace' | 'lasso'>;

/**
 * Defines `BisimSpec`, which takes only the steps of these walks, in any order, may stop anywhere, and has
 * the fairness given; so what TLC says of it is true of the walks. `BisimOwn` holds where the steps are
 * the spec's. Undefined: a state cannot be read.
 */
export function behavioursAlong(
  walks: readonly Walk[],
  { init, next, fairness }: Partial<BehaviourSpec> = {},
): Query | undefined {
  const variables = Object.keys(walks[0]?.trace?.[0]?.state ?? {});
  const graph = new Steps(variables);
  const isRead = walks.every((walk) => graph.add(walk));
  if (!isRead || variables.length === 0) return undefined;
  const state = (prime: string, at: string): string =>
    variables.map((name, i) => `${name}${prime} = BisimStates[${at}][${i + 1}]`).join(' /\\ ');
  const own = `<<${variables.join(', ')}>>`;
  const definitions = [
    `VARIABLE ${position}`,
    `BisimStates == <<${graph.rows.join(',\n  ')}>>`,
    `BisimAfter == <<${graph.after.map((set) => `{${[...set].join(', ')}}`).join(', ')}>>`,
    `BisimInit == ${position} \\in {${[...graph.initial].join(', ')}} /\\ ${state('', position)}`,
    `BisimNext == \\E to \\in BisimAfter[${position}] : ${position}' = to /\\ ${state("'", 'to')}`,
    ...(fairness ?? []).map((text, k) => `BisimFair${k} == ${text}`),
    `BisimSpec == BisimInit /\\ [][BisimNext]_<<${[position, ...variables].join(', ')}>>`,
    ...(fairness ?? []).map((_, k) => `  /\\ BisimFair${k}`),
    ...(next === undefined ? [] : [`BisimOwn == ${init} /\\ [][${next.name}]_${own}`]),
  ];
  return { definitions, models: graph.models };
}

/** Walks laid over each other: equal states are one. Numbers are those of TLA+, from 1. */
class Steps {
  readonly rows: string[] = [];
  readonly after: Set<number>[] = [];
  readonly initial = new Set<number>();
  readonly models = new Set<string>();
  private readonly numbers = new Map<string, number>();

  constructor(private readonly variables: readonly string[]) {}

  /** False: a state cannot be read. */
  add({ trace = [], lasso }: Walk): boolean {
    const read = readStates(trace, this.variables);
    if (read === undefined) return false;
    for (const name of read.models) this.models.add(name);
    const walk = read.states.map((values) => this.numberOf(`<<${values.join(', ')}>>`));
    if (walk[0] !== undefined) this.initial.add(walk[0]);
    if (typeof lasso === 'number') walk.push(walk[lasso - 1]!);
    for (const [at, to] of walk.slice(1).entries()) this.after[walk[at]! - 1]!.add(to);
    return true;
  }

  private numberOf(row: string): number {
    const known = this.numbers.get(row);
    if (known !== undefined) return known;
    const number = this.rows.push(row);
    this.after.push(new Set());
    this.numbers.set(row, number);
    return number;
  }
}
