/** Experiments on Next, which show how a spec depends on its log. */
import type { Functions, HostedModel, HostedPath, Part } from '../../../tla/engine/entry/hosted.ts';
import type { State } from '../../../tla/engine/entry/programs.ts';
import { writeProbedStep } from '../../../tla/engine/entry/terms.ts';
import type { ProbedCode, ProbeListener } from '../../../tla/engine/entry/terms.ts';
import { Fcn, RecentResults, valueIfAny, type Value } from '../../../tla/engine/entry/values.ts';
import type { Span } from '../../../tla/spec/syntax.ts';
import type { LogEntry } from '../../../tla/value/conjunct.ts';

/** A cached result of an operator would hide its reads, and survive a corruption. */
class NoResults extends RecentResults {
  override get(): undefined {}
}

const silentListener = { enter: (): void => {}, leave: (): void => {}, fail: (): void => {} };
const corruptionOffset = 0x5555;
/** A larger function is not searched for a cursor. */
const cursorsPerVariableMax = 16;

/** A spec's position in a log, such as `l` in `Log[l]`. */
export interface Cursor {
  /** The entries, as the spec has filtered and sorted them. */
  readonly log: Fcn;
  /** Undefined for TLCGet("level"). */
  readonly variable?: string | undefined;
  readonly isElement?: boolean;
  /** The index of the next entry to match, from 1. */
  readonly indexAt: (position: HostedPath) => number;
}

/** An integer that may be a cursor. */
interface Counter extends Omit<Cursor, 'log'> {
  readonly withValue: (value: number) => HostedPath;
}

/** Starts with the initial state, and ends with the path itself. */
export function prefixesOf(path: HostedPath): HostedPath[] {
  const paths = [path];
  for (let each = path.prefix(); each; each = each.prefix()) paths.push(each);
  return paths.reverse();
}

function countersOf(path: HostedPath, variables: readonly string[]): Counter[] {
  const inVariables = path.state.flatMap((value, v): Counter[] => {
    const variable = variables[v];
    const withValue = (to: Value): HostedPath => ({ ...path, state: path.state.with(v, to) });
    if (!(value instanceof Fcn) || value.values.length > cursorsPerVariableMax)
      return [{ variable, indexAt: ({ state }) => state[v] as number, withValue }];
    return value.values.map((_, i) => ({
      variable,
      isElement: true,
      indexAt: ({ state }) => (state[v] as Partial<Fcn>).values?.[i] as number,
      withValue: (to) => withValue(new Fcn(value.domain, value.values.with(i, to))),
    }));
  });
  const withValue = (level: number): HostedPath => ({ ...path, level });
  const counters: Counter[] = [{ indexAt: ({ level }) => level, withValue }, ...inVariables];
  return counters.filter(({ indexAt }) => typeof indexAt(path) === 'number');
}

export function scalarsOf([whole, index]: Part): Part[] {
  const value = whole.values[index];
  if (!(value instanceof Fcn)) return [[whole, index]];
  return value.values.flatMap((_, i) => scalarsOf([value, i]));
}

export class LogStepper {
  readonly code: ProbedCode;
  readonly #functions: Functions;
  readonly #next: Value[] = [];
  readonly #model: HostedModel;

  constructor(model: HostedModel) {
    this.#model = model;
    this.code = writeProbedStep(model.syntax, model.cfg);
    const runtime = { ...model.host.logs.runtime, RecentResults: NoResults };
    this.#functions = model.instantiate(this.code, this.#next, runtime);
  }

  /** Undefined after an evaluation error. */
  successors(path: HostedPath, listener: ProbeListener = silentListener): State[] | undefined {
    const found: State[] = [];
    const { setListener, listen, set, step } = this.#functions;
    setListener!(listener);
    listen!(() => found.push([...this.#next]));
    set!(path.state);
    const behaviour = (): State[] => prefixesOf(path).map(({ state }) => state);
    this.#model.host.presentStep(this.code.variables, path.level, behaviour);
    return valueIfAny(() => (step!(), found));
  }

  /** The successors if these parts of a log had other values: larger numbers, or smaller for -1. */
  corruptedSuccessors(path: HostedPath, parts: readonly Part[], sign = 1): State[] | undefined {
    const scalars = parts.flatMap(scalarsOf);
    const originals = scalars.map(([whole]) => [whole, whole.values] as const);
    const corrupt = (value: Value): Value => {
      if (typeof value === 'number') return (value + sign * corruptionOffset) | 0;
      return typeof value === 'boolean' ? !value : this.#model.host.intern('no such word');
    };
    for (const [whole, i] of scalars)
      Object.assign(whole, { values: whole.values.with(i, corrupt(whole.values[i]!)) });
    try {
      return this.successors(path);
    } finally {
      for (const [whole, values] of originals) Object.assign(whole, { values });
    }
  }

  /** How often Next evaluates `log[index]`. */
  readCount(path: HostedPath, log: Fcn, index: number): number {
    const { logs } = this.#model.host;
    return this.#lookups(path).filter(([each, i]) => i === index && logs.isSame(each, log)).length;
  }

  /** For a spec without a cursor: the line that these paths advance to, and never get past. */
  stuckAt(paths: readonly HostedPath[]): LogEntry | undefined {
    const entryAt = (path: HostedPath): LogEntry | undefined =>
      this.#lookups(path).map(([log, index]) => this.#model.host.logs.entryAt(log, index))[0];
    const lines = paths.map((path) => this.successors(path) && entryAt(path)?.line);
    const last = Math.max(...lines.map((line) => line ?? NaN));
    const ends = paths.filter((_, i) => lines[i] === last);
    const stays = (path: HostedPath): boolean =>
      this.successors(path)!.every((state) => entryAt({ ...path, state })?.line === last);
    const hasAdvanced = ends[0] && entryAt(prefixesOf(ends[0])[0]!)?.line !== last;
    return hasAdvanced && ends.every(stays) ? entryAt(ends[0]!) : undefined;
  }

  /** The conjuncts of Next that are false at the end of the path. */
  falseConjuncts(path: HostedPath): Span[] {
    const spans: Span[] = [];
    const fail: ProbeListener['fail'] = (probe, _values, searchDefinition) => {
      spans.push(this.code.probes[probe]!.span);
      searchDefinition?.();
    };
    this.successors(path, { ...silentListener, fail });
    return spans;
  }

  /** Finds the cursors of further logs that Next reads here, or that an initial state holds. */
  findCursors(path: HostedPath, known: readonly Cursor[]): Cursor[] {
    // The first run evaluates the constants, which may read the whole log.
    this.successors(path);
    const { logs } = this.#model.host;
    const lookups = this.#lookups(path).filter(([log]) => !logs.isTable(log));
    const cursors = [...known];
    const isNew = (log: Fcn): boolean => !cursors.some((each) => logs.isSame(each.log, log));
    for (const log of new Set(lookups.map(([each]) => each))) {
      const indexes = lookups.filter(([each]) => logs.isSame(each, log)).map(([, index]) => index);
      // Beside a longer file, a single entry is a configuration, unless each node has a cursor.
      const isSingle = log.values.length === 1 && lookups.some(([each]) => each.values.length > 1);
      const cursor = isNew(log) && this.#cursorOf(path, log, indexes);
      if (cursor && (!isSingle || cursor.isElement)) cursors.push(cursor);
    }
    for (const [v, log] of path.level === 1 ? path.state.entries() : []) {
      if (!logs.isLog(log) || !isNew(log) || logs.isTable(log)) continue;
      // A spec that has a cursor may still fill its initial state from some entries, or from
      // another array of the object that holds its log.
      const isCopy = logs.originalOf([log, 0])[0] !== log;
      const mayBeData = isCopy || logs.arrayOf(log) !== undefined;
      if (mayBeData && cursors.length > 0) continue;
      const indexAt = ({ state }: HostedPath): number =>
        log.values.length + 1 - ((state[v] as Partial<Fcn>).values?.length ?? NaN);
      cursors.push({ log, variable: this.code.variables[v], indexAt });
    }
    return cursors.slice(known.length);
  }

  /** The tables that Next reads here as it would read a log, at a position that a counter holds. */
  tablesWithCursor(path: HostedPath): Fcn[] {
    const { logs } = this.#model.host;
    return this.#lookups(path)
      .filter(([log, index]) => logs.isTable(log) && this.#cursorOf(path, log, [index]))
      .map(([log]) => log);
  }

  /**
   * A counter is the cursor if changing it moves the reads to another entry. The last entry is tried
   * first, which tells `Log[l + 1]` as the next event from `Log[l + 1]` as a look ahead.
   */
  #cursorOf(path: HostedPath, log: Fcn, indexes: readonly number[]): Cursor | undefined {
    const last = log.values.length;
    for (const distance of [last, 1])
      for (const { indexAt, withValue, ...rest } of countersOf(path, this.code.variables))
        for (const offset of [0, 1, 2, -1]) {
          const from = indexAt(path) + offset;
          if (!indexes.includes(from)) continue;
          const to = Math.min(from + distance, last);
          const reads = (at: number, index: number): number =>
            this.readCount(withValue(at - offset), log, index);
          // A scan of the whole log also reads that entry, but wherever the counter is.
          const elsewhere =
            from === last ? reads(-1, to) : Math.min(reads(from, to), reads(to, from));
          if (reads(to, to) > Math.max(elsewhere, reads(to + 3, to)))
            return { ...rest, log, indexAt: (position) => indexAt(position) + offset };
        }
    return undefined;
  }

  #lookups(path: HostedPath): [log: Fcn, index: number][] {
    const { logs } = this.#model.host;
    const lookups: [Fcn, number][] = [];
    logs.onLookup = (log, index) => lookups.push([log, index]);
    this.successors(path);
    logs.onLookup = undefined;
    return lookups;
  }
}
