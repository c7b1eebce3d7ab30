/**
 * Explains why a hand-written trace spec does not follow its log to the end.
 *
 * Such a spec keeps its position in the log in a variable of its choice, or in TLCGet("level"), and
 * may filter or sort the log. So the position is observed instead: a state is at the entry that
 * Next reads most often in it. The log is rejected at the furthest entry that the search reached,
 * if no step leads from there to another entry.
 */
import {
  writeProbedStep,
  type ProbedCode,
  type ProbeListener,
} from '../../tla/engine/entry/terms.ts';
import {
  budgetOf,
  Fcn,
  formatState,
  isSame,
  valueIfAny,
  withinBudget,
  type Value,
} from '../../tla/engine/entry/values.ts';
import type {
  Functions,
  HostedModel,
  HostedSearch,
  HostedPath,
} from '../../tla/engine/entry/hosted.ts';
import type { State } from '../../tla/engine/entry/programs.ts';
import { entryLocation } from '../../report/text/conjunctText.ts';
import { DeepestFailure, quotedConjunct } from '../../tla/transitions/explainStep.ts';
import type { LogEntry, LogRejection } from '../../tla/value/conjunct.ts';
import { gap, type Gap } from '../../base/verdict/findings.ts';
import { isBeyondEngine } from './falseConjunct.ts';

const limits = { timeoutMs: 20_000, memoryMb: 1_024 };
/** The number of states that are examined: those that the search found last. */
const candidatesMax = 500;
/** Each entry that seems to be skipped is tested against that many steps. */
const suspectsMax = 3;
const fieldsMax = 16;
const silentListener = { enter: (): void => {}, leave: (): void => {}, fail: (): void => {} };

export interface RejectedLog {
  readonly rejection: LogRejection;
  /** The behaviour that ends in the state of the rejection. */
  readonly trace: readonly State[];
}

function statesOf(path: HostedPath): State[] {
  const states: State[] = [];
  for (let each: HostedPath | undefined = path; each; each = each.prefix()) states.push(each.state);
  return states.reverse();
}

interface Step {
  readonly from: HostedPath;
  readonly to: State;
}

/** A step that changes a variable, and one field of the entry that it consumes. */
interface FieldUse {
  readonly step: Step;
  readonly entry: LogEntry;
  readonly field: number;
  /** Whether the field has the new value of the variable. */
  readonly agrees: boolean;
}

function lastSteps(end: HostedPath): Step[] {
  const steps: Step[] = [];
  let to = end;
  for (let from = to.prefix(); from && steps.length < candidatesMax; from = to.prefix()) {
    steps.push({ from, to: to.state });
    to = from;
  }
  return steps.reverse();
}

/** Evaluates Next in the last state of a path. The path itself matters to TLCGet("level"). */
class LogStepper {
  readonly code: ProbedCode;
  readonly #functions: Functions;
  readonly #next: Value[] = [];

  constructor(private readonly model: HostedModel) {
    this.code = writeProbedStep(model.syntax, model.cfg);
    this.#functions = model.instantiate(this.code, this.#next);
  }

  successors(path: HostedPath, listener: ProbeListener = silentListener): State[] {
    const found: State[] = [];
    const { setListener, listen, set, step } = this.#functions;
    setListener!(listener);
    listen!(() => found.push([...this.#next]));
    set!(path.state);
    this.model.host.presentStep(this.code.variables, path.level, () => statesOf(path));
    step!();
    return found;
  }

  /** Undefined at the end of the log. */
  entryAt(path: HostedPath): LogEntry | undefined {
    // The first run evaluates the constants, which may read the whole log.
    this.successors(path);
    return this.model.host.logs.mostRead(() => this.successors(path));
  }

  /** Skips the steps that remain at `event`. */
  entryBefore(path: HostedPath, event: LogEntry): LogEntry | undefined {
    for (let prefix = path.prefix(); prefix; prefix = prefix.prefix()) {
      const entry = this.entryAt(prefix);
      if (entry !== undefined && entry !== event) return entry;
    }
    return undefined;
  }

  /**
   * Returns the next line of a log that a path reads line by line, if the path ends without asking
   * for it. A path that leaves out lines has a filtered log, which may end anywhere.
   */
  findUnread(end: HostedPath): LogEntry | undefined {
    if (this.entryAt(end) !== undefined) return undefined;
    const { host } = this.model;
    const steps = lastSteps(end);
    const entries = [...new Set(steps.flatMap(({ from }) => this.entryAt(from) ?? []))];
    const isInTurn = entries.every(({ number }, i) => number === entries[0]!.number + i);
    const last = entries.at(-1);
    const next = last?.line !== undefined && isInTurn ? host.logs.entryAfter(last) : undefined;
    if (next === undefined) return undefined;
    const readsNext = ({ from }: Step): boolean =>
      host.logs.withCorrupted(
        { entry: next, word: 0 },
        () => valueIfAny(() => this.successors(from)) ?? [],
      ) !== undefined;
    return steps.some(readsNext) ? undefined : next;
  }

  /**
   * Returns an entry that the last steps of a path consume whatever it says, as an OTHER arm does:
   * they read it, and are all still possible if it is corrupted. Only a file of lines counts as a log.
   */
  findSkipped(end: HostedPath): LogEntry | undefined {
    const steps = lastSteps(end);
    const fields = Array.from({ length: fieldsMax }, (_, field) => field);
    const isSuspect = new Map<LogEntry, boolean>();
    for (const step of steps) {
      const entry = this.entryAt(step.from);
      if (entry?.line === undefined) continue;
      // An event that changes nothing may reach an OTHER arm only because its name was corrupted.
      isSuspect.set(
        entry,
        [undefined, ...fields].every((field) => this.#survives(step, entry, field)),
      );
    }
    const unconsumed = this.entryAt(end);
    return [...isSuspect.keys()]
      .filter((entry) => isSuspect.get(entry) && entry !== unconsumed)
      .slice(0, suspectsMax)
      .find((entry) => steps.every((step) => this.#survives(step, entry) !== false));
  }

  /**
   * Returns an entry with a field that contradicts the new value of a variable and is ignored,
   * although the spec compares that field in other entries, where it agrees with the variable.
   */
  findUncompared(end: HostedPath): { entry: LogEntry; variable: string } | undefined {
    const steps = lastSteps(end);
    const lastStepAt = new Map(steps.map((step) => [this.entryAt(step.from), step]));
    const isCompared = ({ step, entry, field }: FieldUse): boolean =>
      this.#survives(step, entry, field) === false;
    for (const [index, variable] of this.code.variables.entries())
      for (const uses of this.#usesByField(lastStepAt, index)) {
        const agreeing = uses.filter(({ agrees }) => agrees);
        const differing = uses.filter(({ agrees }) => !agrees);
        // A single agreement may be a coincidence.
        if (agreeing.length < 2 || differing.length === 0) continue;
        if (differing.some(isCompared) || !agreeing.some(isCompared)) continue;
        const use = differing[0]!;
        if (!steps.some((step) => isCompared({ ...use, step })))
          return { entry: use.entry, variable };
      }
    return undefined;
  }

  #usesByField(steps: ReadonlyMap<LogEntry | undefined, Step>, variable: number): FieldUse[][] {
    const uses = new Map<Value, FieldUse[]>();
    for (const [entry, step] of steps) {
      const next = step.to[variable]!;
      if (entry?.line === undefined || isSame(step.from.state[variable]!, next)) continue;
      const record = this.model.host.logs.contentOf(entry);
      if (!(record instanceof Fcn)) continue;
      for (const [field, value] of record.values.slice(0, fieldsMax).entries()) {
        if (value instanceof Fcn) continue;
        const key = record.domain.keys[field]!;
        if (!uses.has(key)) uses.set(key, []);
        uses.get(key)!.push({ step, entry, field, agrees: value === next });
      }
    }
    return [...uses.values()];
  }

  /** Whether a step is still possible if the entry is corrupted. Undefined if it is not read. */
  #survives({ from, to }: Step, entry: LogEntry, field?: number): boolean | undefined {
    const { host } = this.model;
    return host.logs.withCorrupted({ entry, word: host.intern('no such word'), field }, () =>
      (valueIfAny(() => this.successors(from)) ?? []).some((next) =>
        next.every((value, i) => isSame(value, to[i]!)),
      ),
    );
  }

  /** Returns the entry at which the search ended, and those of the paths that end there. */
  findStuck(paths: readonly HostedPath[]): { event: LogEntry; paths: HostedPath[] } | undefined {
    const entries = paths.map((path) => this.entryAt(path));
    if (entries[0] === undefined) return undefined;
    // With silent steps, the deepest state need not be the furthest in the log.
    const events = [...new Set(entries)]
      .filter((entry) => entry?.file === entries[0]!.file)
      .sort((a, b) => b!.number - a!.number) as LogEntry[];
    for (const event of [events[0]!, entries[0]]) {
      const atEvent = paths.filter((_, i) => entries[i] === event);
      const leaves = (path: HostedPath): boolean =>
        this.successors(path).some(
          (state) => this.entryAt({ state, level: path.level + 1, prefix: () => path }) !== event,
        );
      if (!atEvent.some(leaves)) return { event, paths: atEvent };
    }
    return undefined;
  }
}

/**
 * Returns undefined if the spec reads no log, or is not stuck in it. A deadlock ends the search
 * early, so only its own state is examined.
 */
export async function explainRejectedLog(
  model: HostedModel,
  search: HostedSearch,
  isDeadlock: boolean,
): Promise<RejectedLog | undefined> {
  if (model.host.logs.isEmpty) return undefined;
  const text = await model.sources();
  try {
    const stepper = new LogStepper(model);
    return withinBudget(budgetOf(limits), () => {
      const { event, paths = [] } =
        stepper.findStuck(search.lastPaths(isDeadlock ? 1 : candidatesMax)) ?? {};
      const listener = new DeepestFailure(stepper.code.probes, text, quotedConjunct);
      const path = listener.closest(paths, (each) => stepper.successors(each, listener));
      if (event === undefined || path === undefined) return undefined;
      const lastMatched = stepper.entryBefore(path, event);
      const state = formatState(stepper.code.variables, path.state);
      const falseGuards = listener.conjuncts;
      return {
        trace: statesOf(path),
        rejection: { event, ...(lastMatched && { lastMatched }), state, falseGuards },
      };
    });
  } catch (error) {
    if (isBeyondEngine(error)) return undefined;
    throw error;
  }
}

/** Says where the search has ended the log early, or is stuck in it. */
function describeUnmatched(
  stepper: LogStepper,
  paths: readonly HostedPath[],
  hasExited: boolean,
): string | undefined {
  const entries = paths.map((path) => stepper.entryAt(path));
  if (entries.includes(undefined)) {
    const unread = stepper.findUnread(paths[0]!);
    return (
      unread &&
      `no step of the spec reads ${entryLocation(unread)}, so the log was not checked from there on`
    );
  }
  const [furthest] = (entries as LogEntry[]).sort((a, b) => b.number - a.number);
  if (furthest && hasExited)
    return `the spec ended the search before it matched ${entryLocation(furthest)}, so the log was not checked from there on`;
  const { event, paths: [path] = [] } = stepper.findStuck(paths) ?? {};
  // Without a failure as evidence, only a file of lines that is read forwards counts as a log.
  if (event?.line === undefined || path === undefined) return undefined;
  if ((stepper.entryBefore(path, event)?.number ?? Infinity) > event.number) return undefined;
  return `no step of the spec matches ${entryLocation(event)}, so the log was not checked from there on`;
}

/** The events of its log that a spec has passed without checking, whatever its properties say. */
export function uncheckedEventGaps(model: HostedModel, search: HostedSearch): Gap[] {
  const { logs, hasExited } = model.host;
  if (logs.isEmpty) return [];
  const { firstTruncatedUse } = logs;
  const gaps: Gap[] = [];
  try {
    const stepper = new LogStepper(model);
    withinBudget(budgetOf(limits), () => {
      const paths = search.lastPaths(candidatesMax);
      const unmatched = describeUnmatched(stepper, paths, hasExited);
      if (unmatched !== undefined) gaps.push(gap('log-not-matched', unmatched));
      const uncompared = paths[0] && stepper.findUncompared(paths[0]);
      if (uncompared !== undefined) {
        const text = `${entryLocation(uncompared.entry)} disagrees with the new value of ${uncompared.variable}, in a field that the spec compares only for other events`;
        gaps.push(gap('ignored-field', text, { next: 'Compare the field in every action.' }));
      }
      const skipped = paths[0] && stepper.findSkipped(paths[0]);
      if (skipped === undefined) return;
      const text = `the spec accepts ${entryLocation(skipped)} whatever it says`;
      const next = 'Name each kind of event that the spec may skip, and let it reject all others.';
      gaps.push(gap('unconstrained-event', text, { next }));
    });
  } catch (error) {
    if (!isBeyondEngine(error)) throw error;
  } finally {
    // The verdict does not depend on what was evaluated here.
    logs.firstTruncatedUse = firstTruncatedUse;
  }
  return gaps;
}
