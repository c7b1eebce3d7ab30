// Turns a satisfiable query into small TLA+ states. Nothing here is trusted: the engine confirms them.

import type { TlaValue } from '../../value/value.ts';
import type { Expr } from '../logic/expr.ts';
import { Script } from '../logic/script.ts';
import type { Atoms } from '../symbolic/atoms.ts';
import type { Value } from '../symbolic/value.ts';
import { Untranslatable, type Model, type SendCommands, type State } from '../translation.ts';
import { ModelReader } from './modelReader.ts';
import { checkSat, Shrinker, Sizes } from './shrink.ts';

type Values = ReadonlyMap<string, Value>;

/** The symbolic counterpart of a `Model`. */
export interface Subject {
  readonly atoms: Atoms;
  readonly constants: Values;
  readonly before: Values | undefined;
  readonly after: Values | undefined;
  readonly args: (() => readonly Value[]) | undefined;
}

async function ifPossible<T>(run: () => T | Promise<T>): Promise<T | undefined> {
  try {
    return await run();
  } catch (error) {
    if (error instanceof Untranslatable) return undefined;
    throw error;
  }
}

async function readModel(reader: ModelReader, subject: Subject): Promise<Model> {
  const list = async (values: Iterable<Value>): Promise<TlaValue[]> => {
    const results: TlaValue[] = [];
    for (const value of values) results.push(await reader.value(value));
    return results;
  };
  const state = async (values: Values | undefined): Promise<State | undefined> => {
    const results = values && (await ifPossible(() => list(values.values())));
    return results && Object.fromEntries([...values.keys()].map((name, i) => [name, results[i]!]));
  };
  return {
    constants: await state(subject.constants),
    before: await state(subject.before),
    after: await state(subject.after),
    args: await ifPossible(() => subject.args && list(subject.args())),
  };
}

export async function findModel(
  assertions: readonly Expr[],
  subject: Subject,
  send: SendCommands,
): Promise<Model | 'unsat' | 'unknown'> {
  const { constants, before, after, args, atoms } = subject;
  const groups = [new Sizes(), new Sizes()] as const;
  await ifPossible(() => {
    for (const value of constants.values()) groups[0].add(value);
    for (const value of (before ?? after)?.values() ?? []) groups[1].add(value);
    for (const value of args?.() ?? []) groups[1].add(value);
  });
  const measures = groups.flatMap(({ memberships, numbers }) => [...memberships, ...numbers]);
  const script = new Script(assertions, [...measures, ...atoms.used]);
  await send(script.text);
  const answer = await checkSat(send);
  if (answer !== 'sat') return answer === 'unsat' ? answer : 'unknown';
  // The solver may fail to find a model again.
  const first = await readModel(new ModelReader(script, send), subject);
  const shrinker = new Shrinker(script, send);
  for (const sizes of groups) await ifPossible(() => shrinker.shrink(sizes));
  if ((await checkSat(send)) !== 'sat') return first;
  return readModel(new ModelReader(script, send), subject);
}
