// The host gives a spec access to things outside its state when the engine checks it instead of
// TLC: environment variables, files, registers (the global slots of TLCGet and TLCSet), and the
// progress of the search. A spec can never start a program.

import type { Gap } from '../../../base/verdict/findings.ts';
import { compositionProperty } from '../../tlc/features.ts';
import { EvaluationError, UnsupportedError } from '../errors.ts';
import type { NextAction, State } from '../program.ts';
import { fromPairs } from '../value/functions.ts';
import { truth } from '../value/logic.ts';
import { FirstSeenOrder, type OrderRules } from '../value/tlcOrder.ts';
import { Atom, Fcn, show, string, type Value } from '../value/value.ts';
import { DataFiles, type FileAccess } from './dataFiles.ts';
import { Logs } from './logs.ts';
import { tlcText } from './tlcText.ts';

export interface HostOptions extends FileAccess {
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly checkDeadlock: boolean;
  readonly isSimulation?: boolean;
  readonly isDeclaredTraceSpec?: boolean;
}

const printsMax = 1_000;

export const recordOf = (fields: Readonly<Record<string, Value>>): Fcn =>
  fromPairs(Object.entries(fields).map(([name, value]) => [string(name), value]));

export const stateRecord = (variables: readonly string[], state: State): Value =>
  recordOf(Object.fromEntries(variables.map((name, i) => [name, state[i]!])));

/**
 * A record that error messages show by its name instead of its fields, because the environment may
 * hold secrets.
 */
class OpaqueRecord extends Fcn {
  readonly #name: string;
  readonly #missingKeyError: (key: string) => Error;

  constructor(name: string, { domain, values }: Fcn, missingKeyError: (key: string) => Error) {
    super(domain, values);
    this.#name = name;
    this.#missingKeyError = missingKeyError;
  }

  override apply(key: Value): Value {
    if (this.domain.at(key) < 0) throw this.#missingKeyError(show(key));
    return super.apply(key);
  }

  override format(): string {
    return this.#name;
  }
}

const partialRecord = (name: string, fields: Readonly<Record<string, Value>>): Fcn =>
  new OpaqueRecord(
    name,
    recordOf(fields),
    (key) => new UnsupportedError(`the field ${key} of ${name}`),
  );

export class Host {
  readonly files: DataFiles;
  readonly logs: Logs;
  readonly order: FirstSeenOrder;
  readonly environment: Fcn;
  /** The most recent lines that the spec has printed. */
  readonly prints: string[] = [];
  readonly gaps: Gap[] = [];
  registers = new Map<Value, Value>();
  readonly stats = { distinct: 0, generated: 0, initial: 0, diameter: 0, queue: 0 };
  /** The steps and the new states of each action of Next. */
  actions: (NextAction & { generated: number; distinct: number })[] = [];
  /**
   * The values of TLCGet("level"), which is a state's depth in the search, in the current and the
   * next state.
   */
  levels: readonly [number, number] = [0, 0];
  /** The behaviour that leads to the state under evaluation. */
  trace: () => readonly Value[] = () => [];
  /** Whether the spec has ended the search with TLCSet("exit", TRUE). */
  hasExited = false;
  /** Set while expressions are evaluated again to explain a result: nothing is printed or written. */
  isMuted = false;
  /** Set if the engine finds the states. Those of TLC come from other random values than its own. */
  mayDraw = false;
  readonly #config: Fcn;
  readonly #cache = new Map<string, Value>();
  readonly #startedAtMs = performance.now();

  constructor(options: HostOptions, rules: OrderRules) {
    this.files = new DataFiles(options);
    this.logs = new Logs(options.isDeclaredTraceSpec === true);
    this.order = new FirstSeenOrder({ ...rules, isDomainFirst: true, isExtensible: true });
    const variables = Object.entries(options.environment).flatMap(
      ([name, value]): [Value, Value][] =>
        value === undefined ? [] : [[string(name), string(value)]],
    );
    this.environment = new OpaqueRecord(
      'IOEnv',
      fromPairs(variables),
      (key) =>
        new EvaluationError(`the environment variable ${key} is not set`, {
          problem: { kind: 'input', next: 'Set it, and run the command again.' },
        }),
    );
    this.#config = partialRecord('TLCGet("config")', {
      mode: string(options.isSimulation ? 'simulate' : 'bfs'),
      worker: 1,
      deadlock: options.checkDeadlock,
    });
  }

  /** Prepares to evaluate the step from the behaviour's state at `level` again, after the search. */
  presentStep(
    variables: readonly string[],
    level: number,
    behaviour: () => readonly State[],
  ): void {
    this.isMuted = true;
    this.levels = [level, level + 1];
    this.trace = () =>
      behaviour()
        .slice(0, level)
        .map((each) => stateRecord(variables, each));
  }

  /** Runs evaluations of which the search and its verdict must notice nothing. */
  withoutEffects<T>(evaluate: () => T): T {
    const { isMuted, levels, trace, hasExited, registers } = this;
    const { firstTruncatedUse } = this.logs;
    this.registers = new Map(registers);
    try {
      return evaluate();
    } finally {
      Object.assign(this, { isMuted, levels, trace, hasExited, registers });
      this.logs.firstTruncatedUse = firstTruncatedUse;
    }
  }

  /** As in TLC, strings from a file are ordered by their first appearance. */
  intern(text: string): Atom {
    this.order.rankOf(text);
    return string(text);
  }

  cached(key: string, compute: () => Value): Value {
    const value = this.#cache.get(key) ?? compute();
    this.#cache.set(key, value);
    return value;
  }

  print(...values: readonly Value[]): true {
    if (this.isMuted) return true;
    this.prints.push(values.map((value) => tlcText(value, this.order)).join('  '));
    if (this.prints.length > printsMax) this.prints.shift();
    return true;
  }

  write(name: string, text: string, flag: 'w' | 'a'): true {
    if (!this.isMuted) this.files.write(name, text, flag);
    return true;
  }

  get(key: Value, isPrimed: boolean): Value {
    if (isRegister(key)) {
      const value = this.registers.get(key);
      if (value === undefined) throw new EvaluationError(`TLCGet(${show(key)}) before its TLCSet`);
      return value;
    }
    const name = key instanceof Atom ? key.text : '';
    if (name === 'level') return this.levels[isPrimed ? 1 : 0];
    if (name === `-D${compositionProperty}`) return string('true');
    if (name === 'config') return this.#config;
    const duration = Math.floor((performance.now() - this.#startedAtMs) / 1_000);
    const stats: Record<string, number> = { ...this.stats, duration };
    if (name === 'stats') return partialRecord('TLCGet("stats")', { ...stats, worker: 0 });
    if (Object.hasOwn(stats, name)) return stats[name]!;
    throw new UnsupportedError(`TLCGet(${show(key)})`);
  }

  set(key: Value, value: Value): true {
    if (isRegister(key)) this.registers.set(key, value);
    else if (key === string('exit')) this.hasExited ||= truth(value);
    else throw new UnsupportedError(`TLCSet(${show(key)})`);
    return true;
  }
}

function isRegister(key: Value): boolean {
  return typeof key === 'number' ? key >= 0 : key instanceof Atom && key.text.startsWith('s:');
}
