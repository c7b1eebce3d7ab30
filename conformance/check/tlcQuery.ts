/**
 * Behaviours that TLC showed as a spec of their own, about which TLC can be asked again. What must hold: no
 * step is possible that was not shown, so that what TLC says of this spec it says of those behaviours.
 */
import { basename } from 'node:path';
import { addedValues } from '../spec/addedValues.ts';
import type { BehaviourSpec } from '../spec/behaviourSpec.ts';
import { formatCfg, type Cfg } from '../spec/cfg.ts';
import { position, readStates } from '../spec/stepNames.ts';
import type { TlcResult } from '../tlc/result.ts';
import { runTlc, type TlcOptions } from '../tlc/run.ts';

export type AskOptions = Pick<
  TlcOptions,
  'module' | 'modules' | 'libraryPaths' | 'jar' | 'signal'
> & {
  readonly cfg: Cfg;
};

/** Definitions that stand on top of the spec. */
export interface Question {
  readonly definitions: readonly string[];
  /** Model values that the definitions name. */
  readonly models: ReadonlySet<string>;
}

const moduleName = 'BisimQuestion';
const askMs = 120_000;
const askMb = 1_024;

export type Walk = Pick<TlcResult, 'trace' | 'lasso'>;

/**
 * As `BisimSpec`: whatever takes only the steps of these walks, in any order, may stop anywhere, and has
 * the fairness given. `BisimOwn` holds where the steps are the spec's. Undefined: a state cannot be read.
 */
export function behavioursAlong(
  walks: readonly Walk[],
  { init, next, fairness }: Partial<BehaviourSpec> = {},
): Question | undefined {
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

/** One short run of TLC; `asked` names what the cfg has beside the constants. */
export async function askTlc(
  { definitions, models }: Question,
  asked: Partial<Cfg>,
  o: AskOptions,
): Promise<TlcResult> {
  const { lines, constants } = await addedValues(models, o.cfg, o);
  const text = [
    `---- MODULE ${moduleName} ----`,
    `EXTENDS ${basename(o.module, '.tla')}, TLC`,
    ...lines,
    ...definitions,
    '====',
    '',
  ].join('\n');
  const none = { invariants: [], properties: [], constraints: [], actionConstraints: [] };
  return runTlc({
    ...o,
    modules: [...(o.modules ?? []), { name: moduleName, text }],
    root: moduleName,
    cfg: formatCfg({ ...none, ...asked, constants }),
    timeoutMs: askMs,
    memoryMb: askMb,
    deadlock: false,
    tiny: true,
  });
}
