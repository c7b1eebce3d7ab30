// A proof with a fixed constant says nothing about its other values: quorums of 2F + 1 intersect in
// a correct node among four nodes, but not among five. This repeats such a proof with other sizes
// of the sets, and other values of the integers, that had to stay fixed.

import { orderRules } from '../../tla/engine/entry/terms.ts';
import {
  Atom,
  elements as elementsOf,
  model,
  parseValue,
  setOf,
  SetValue,
  string,
  textOf,
  type Value,
} from '../../tla/engine/entry/values.ts';
import type { ProofReport } from '../../results/schemas/proveReport.ts';
import { Untranslatable } from '../../tla/smt/translation.ts';
import { formatCfg, type Cfg } from '../../tla/spec/cfg.ts';
import { Evaluator, tryWithEngine } from './counterexample/evaluator.ts';
import type { ProofRun } from './run.ts';
import { Scopes, type WidestScope } from './scope.ts';
import { ScopeProof } from './scopeProof.ts';

/** An integer, or the elements of a set of integers, strings or model values. */
type Resizable = number | readonly Value[];

const sizeMax = 8;
/** With more constants than this, they vary one at a time and all together, not in every combination. */
const combinedMax = 2;
/** A counterexample is usually found quickly, so the higher resource limits are not tried. */
const roundsMax = 2;

const sizeOf = (value: Resizable): number => (typeof value === 'number' ? value : value.length);

function resizableOf(value: Value | undefined): Resizable | undefined {
  if (typeof value === 'number') return value;
  if (!(value instanceof SetValue) || value.items.length === 0) return undefined;
  const { items } = value;
  const isFlat =
    items.every((each) => typeof each === 'number') || items.every((each) => each instanceof Atom);
  return isFlat ? items : undefined;
}

function newElement(name: string, elements: readonly Value[]): Value {
  const [first] = elements;
  if (!(first instanceof Atom)) return Math.max(...(elements as number[])) + 1;
  return (first.isModel ? model : string)(`${name}_${elements.length + 1}`);
}

/** The sizes to try for each constant, smallest instances first. The cfg's own are left out. */
function sizeCombinations(own: readonly number[]): number[][] {
  const small = Array.from({ length: sizeMax }, (_, i) => i + 1);
  const choices = own.map((size) => [...new Set([...small, size, size + 1])]);
  const all =
    own.length <= combinedMax
      ? choices.reduce<number[][]>(
          (tuples, sizes) => tuples.flatMap((tuple) => sizes.map((size) => [...tuple, size])),
          [[]],
        )
      : [
          ...choices.flatMap((sizes, i) => sizes.map((size) => own.with(i, size))),
          ...small.map((size) => own.map(() => size)),
        ];
  const total = (sizes: readonly number[]): number => sizes.reduce((a, b) => a + b, 0);
  return all.filter((sizes) => sizes.join() !== own.join()).sort((a, b) => total(a) - total(b));
}

/**
 * Returns other values for the constants, as TLA+ text. A subset of another of these constants stays
 * one. A set retains the `pinned` elements, which are those that other fixed constants name.
 */
function otherValues(
  constants: ReadonlyMap<string, Resizable>,
  pinned: ReadonlySet<string>,
): Record<string, string>[] {
  const entries = [...constants].sort(([, a], [, b]) => sizeOf(b) - sizeOf(a));
  const isPinned = (each: Value): boolean => each instanceof Atom && pinned.has(textOf(each));
  const instances = sizeCombinations(entries.map(([, value]) => sizeOf(value))).map((sizes) => {
    const resized: { own: readonly Value[]; elements: readonly Value[] }[] = [];
    const texts = entries.map(([name, own], i): [string, string] => {
      if (typeof own === 'number') return [name, String(sizes[i])];
      const superset = resized.findLast((each) => own.every((item) => each.own.includes(item)));
      const pool = [...new Set([...own.filter(isPinned), ...(superset?.elements ?? own)])];
      const size = Math.max(sizes[i]!, own.filter(isPinned).length);
      while (superset === undefined && pool.length < size) pool.push(newElement(name, pool));
      const elements = pool.slice(0, size);
      resized.push({ own, elements });
      return [name, textOf(setOf(elements))];
    });
    return Object.fromEntries(texts);
  });
  return [...new Map(instances.map((each) => [JSON.stringify(each), each])).values()];
}

async function instancesOf(
  { request }: ProofRun,
  { scope, obstacles }: WidestScope,
): Promise<Record<string, string>[]> {
  const { syntax, cfg, source } = request;
  const constants = new Map<string, Resizable>();
  const pinned = new Set<string>();
  for (const { name, kind, value } of cfg.constants) {
    if (scope.open.includes(name)) continue;
    const mayVary = obstacles.has(name) && syntax.named(name)?.kind === 'constant';
    const rules =
      mayVary && kind === '<-' && (await orderRules({ ...source, cfgText: formatCfg(cfg) }));
    const evaluate = (): Value => {
      if (!rules) return parseValue(value);
      const evaluator = new Evaluator(syntax, cfg, rules);
      const result = evaluator.compile(evaluator.named(value))([]);
      return typeof result === 'number' ? result : setOf([...elementsOf(result)]);
    };
    const resizable = mayVary ? resizableOf(tryWithEngine(evaluate)) : undefined;
    if (resizable !== undefined) constants.set(name, resizable);
    else for (const atom of scope.translation.samples.get(name)?.atoms ?? []) pinned.add(atom);
  }
  return constants.size === 0 ? [] : otherValues(constants, pinned);
}

const withValues = (cfg: Cfg, values: Readonly<Record<string, string>>): Cfg => ({
  ...cfg,
  constants: cfg.constants.map((entry) =>
    Object.hasOwn(values, entry.name) ? { ...entry, kind: '=', value: values[entry.name]! } : entry,
  ),
});

export interface InstanceSearch {
  /** The instances that were tried, without those that the assumptions exclude. */
  readonly instances: NonNullable<ProofReport['otherInstances']>;
  /** The proof of the last instance, if it has a counterexample that may be reachable. */
  readonly failed?: ScopeProof;
}

/** `proved` is a scope in which the proof has succeeded. Its open constants stay open. */
export async function searchOtherInstances(
  run: ProofRun,
  proved: WidestScope,
): Promise<InstanceSearch> {
  const instances: InstanceSearch['instances'] = [];
  for (const constants of await instancesOf(run, proved)) {
    const request = { ...run.request, cfg: withValues(run.request.cfg, constants) };
    const scopes = new Scopes(request, run.signal);
    const scope = await scopes.get(proved.scope.open);
    if (scope instanceof Untranslatable) {
      instances.push({ constants, result: 'undecided' });
      continue;
    }
    const limits = run.limits.slice(0, roundsMax);
    const proof = new ScopeProof({ ...run, request, scopes, limits }, scope);
    const result = await proof.searchForCounterexample();
    if (result === 'excluded') continue;
    instances.push({ constants, result });
    if (proof.refutations.some((each) => each.counterexample.reachability !== 'unreachable'))
      return { instances, failed: proof };
  }
  return { instances };
}
