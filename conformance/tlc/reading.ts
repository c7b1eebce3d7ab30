// Parses TLC's messages incrementally into a result.
//
// Invariants:
// - The verdict is `ok` only if TLC reported that it found no error, or a simulation ended without
//   one.
// - The first error determines the kind.
// - Memory use is bounded.

import { code, meaningOf, meaningOfExit, type Meaning } from './codes.ts';
import type { Frame, FrameEvent } from './frames.ts';
import {
  zeroCounts,
  type TlcCoverage,
  type TlcExpression,
  type TlcLocation,
  type TlcProgress,
  type TlcReading,
  type TlcTraceStep,
  type TlcViolation,
} from './result.ts';
import { SanyMessages } from './sanyMessages.ts';

/** Bounds memory if a spec prints endlessly. Later lines are dropped with a warning. */
const printLinesMax = 200_000;

/**
 * An integer with the separators of Java's locale. A match never starts inside a number, because a
 * line of digits would then take quadratic time.
 */
const number = "(?<!\\d)(-?\\d[\\d.,'’\\u00a0\\u202f]{0,26})";
const integer = (text: string | undefined): number =>
  Number((text ?? '0').replaceAll(/[^-\d]/g, ''));

const statistics = new RegExp(
  `${number} states generated(?: \\([^)]*\\))?, ${number} distinct states found(?: \\([^)]*\\))?(?:, ${number} states left)?`,
);
const oneInit = new RegExp(`initial states: ${number} distinct states? generated`);
const twoInit = new RegExp(
  `initial states: ${number} states generated, with ${number} of them distinct`,
);
const depthWords = new RegExp(`search is ${number}`);
const computed = new RegExp(`^Computed ${number}`);
/**
 * Matches `4 states generated` during a simulation, and `The number of states generated: 4` at its
 * end.
 */
const walked = new RegExp(`${number} states|states generated: ${number}`);
const level = new RegExp(`^Starting level ${number}`);
const progress = new RegExp(`^Progress\\(${number}\\)`);

export class TlcReader {
  readonly #onProgress: ((progress: TlcProgress) => void) | undefined;
  readonly #counts = zeroCounts();
  readonly #coverage = new CoverageReader();
  readonly #violations = new Violations();
  readonly #prints: string[] = [];
  /**
   * Output before TLC's version line comes from the JVM, such as errors about the heap size or a
   * missing class.
   */
  readonly #before: string[] = [];
  readonly #warnings: string[] = [];
  readonly #sany = new SanyMessages();
  #inSany = false;
  #printsDropped = 0;
  #version = '';
  #succeeded = false;
  #finished = false;
  #simulating = false;
  #simulated = false;
  #depthFirst = false;
  #served = false;
  #phase: TlcProgress['phase'] = 'search';

  constructor(onProgress?: (progress: TlcProgress) => void) {
    this.#onProgress = onProgress;
  }

  take(event: FrameEvent): void {
    if (event.type === 'line') {
      if (event.text.startsWith('Terminating due to java.lang.OutOfMemoryError')) {
        this.#violations.override(findingOf({ verdict: 'unknown', kind: 'memory' }, event.text));
      } else if (this.#inSany) this.#sany.line(event.text);
      else this.#print(event.text);
      return;
    }
    if (event.severity === 4) this.#takeState(event);
    else if (event.severity === 1 || event.severity === 2) this.#takeError(event);
    else this.#takeNews(event);
  }

  /** Whether TLC has finished without an error, so that only the JVM's shutdown remains. */
  get concluded(): boolean {
    return this.#succeeded && this.#finished && this.#violations.first === undefined;
  }

  /**
   * Returns the result after the output has ended. `exitCode` is undefined if the run was killed.
   */
  finish(exitCode: number | undefined): TlcReading {
    const { first } = this.#violations;
    const end = first ?? this.#end(exitCode);
    const meaning = end.meaning;
    const parse = meaning.kind === 'parse' ? this.#sany.problem() : undefined;
    const message = parse?.message ?? end.message;
    const location = parse?.location ?? first?.location;
    if (this.#printsDropped > 0) {
      this.#warnings.push(
        `${this.#printsDropped} printed lines beyond ${printLinesMax} were dropped`,
      );
    }
    return {
      ...meaning,
      ...(first?.property === undefined ? {} : { property: first.property }),
      ...(message === undefined ? {} : { message }),
      ...(location ? { location } : {}),
      ...this.#counts,
      ...this.#coverage.read(),
      further: this.#violations.further(),
      violations: this.#violations.count,
      ...(first && first.trace.length > 0 ? { trace: first.trace } : {}),
      ...(first?.lasso === undefined ? {} : { lasso: first.lasso }),
      ...(first?.back === undefined ? {} : { back: first.back }),
      prints: this.#version === '' ? this.#before : this.#prints,
      warnings: [...this.#sany.warnings(), ...this.#warnings],
      version: this.#version,
    };
  }

  /**
   * Derives the outcome of a run without an error message from the exit code and the JVM's output.
   */
  #end(exitCode: number | undefined): {
    meaning: Meaning | { verdict: 'ok'; kind?: never };
    message?: string;
  } {
    const finished = this.#succeeded || this.#simulated || this.#depthFirst || this.#isServed();
    if (exitCode === 0 && finished) return { meaning: { verdict: 'ok' } };
    const ofExit = exitCode === undefined ? undefined : meaningOfExit(exitCode);
    if (ofExit) return { meaning: ofExit };
    if (exitCode === undefined) {
      return { meaning: { verdict: 'unknown', kind: 'crash' }, message: 'TLC was stopped.' };
    }
    const said = this.#version === '' ? this.#before.slice(0, 3).join(' ') : '';
    const message = `TLC ended with ${exitCode} and no verdict. ${said}`.trim();
    const noHeap = /maximum heap|reserve enough space/.test(said);
    const meaning: Meaning = noHeap
      ? { verdict: 'unknown', kind: 'memory' }
      : { verdict: 'error', kind: 'crash' };
    return { meaning, message };
  }

  /** The distributed server prints no success message. It only reports that its work is done. */
  #isServed(): boolean {
    return this.#served && this.#counts.distinct > 0 && this.#counts.queue === 0;
  }

  #print(text: string): void {
    // The distributed server prints its version outside a frame.
    const served = /^TLC2 TLC Server Version (\S+)/.exec(text)?.[1];
    const lines = this.#version === '' ? this.#before : this.#prints;
    if (served !== undefined && this.#version === '') this.#version = served;
    else if (lines.length < printLinesMax) lines.push(text);
    else this.#printsDropped += 1;
  }

  #takeState(frame: Frame): void {
    const head = frame.lines[0] ?? '';
    if (frame.code === code.stuttering) this.#violations.lasso('stuttering');
    else if (frame.code === code.backToState) {
      const { number: state = 1, action } = readHeader(head) ?? {};
      this.#violations.lasso(state, action);
    } else {
      const step = readStep(frame.lines);
      if (step) this.#violations.step(step);
    }
  }

  #takeError(frame: Frame): void {
    const { first } = this.#violations;
    if (frame.code === code.nested) {
      if (first) first.location ??= nestedPlace(frame.lines);
      return;
    }
    if (frame.code === code.traceHead && !first) {
      // The distributed server prints a counterexample without saying which property it violates.
      const message = 'A worker found a behaviour that the spec forbids.';
      this.#violations.add(findingOf({ verdict: 'violation', kind: 'invariant' }, message));
      return;
    }
    const { message, location, state } = errorText(frame.lines);
    const meaning = meaningOf(frame.code, frame.lines.join('\n'), frame.reasons);
    if (!meaning) return;
    const finding = findingOf(meaning, message, propertyOf(message));
    finding.location = location;
    if (state !== undefined) finding.trace.push({ state });
    if (!first || (first.meaning.verdict === 'violation' && meaning.verdict === 'violation')) {
      this.#violations.add(finding);
    } else if (meaning.verdict === 'unknown') {
      // Running out of memory or disk space overrides the errors that TLC reports before and after
      // it.
      this.#violations.override(finding);
    } else if (first.meaning.verdict === 'violation') {
      // An error after a violation, such as the reason why it has no trace, becomes a warning.
      this.#warnings.push(message);
    } else {
      first.location ??= location;
      first.message = both(first.message, message);
    }
  }

  #takeNews(frame: Frame): void {
    const text = frame.lines.join('\n');
    if (frame.severity === 3 && frame.code !== code.collectorAdvice)
      this.#warnings.push(text.trimEnd());
    switch (frame.code) {
      case code.version:
        this.#version = /Version (\S+)/.exec(text)?.[1] ?? '';
        break;
      case code.sanyStart:
        this.#inSany = true;
        break;
      case code.sanyEnd:
        this.#inSany = false;
        break;
      case code.success:
        this.#succeeded = true;
        break;
      case code.depth:
        this.#counts.depth = integer(depthWords.exec(text)?.[1]);
        break;
      case code.temporal:
        this.#phase = 'liveness';
        this.#report();
        this.#phase = 'search';
        break;
      case code.simulationStart:
        this.#simulating = true;
        break;
      case code.simulationInit:
        this.#counts.initial = integer(computed.exec(text)?.[1]);
        break;
      case code.finished:
        this.#finished = true;
        // One in ten very short simulations ends before TLC prints any statistics (measured on
        // 2.18).
        if (this.#simulating && this.#counts.initial > 0) this.#simulated = true;
        break;
      case code.simulationProgress:
      case code.simulationStats:
        this.#simulated = true;
        this.#phase = 'simulation';
        this.#takeWalk(text);
        this.#report();
        break;
      case code.serverDone:
        this.#served = true;
        break;
      case code.depthFirstLevel:
        this.#counts.depth = integer(level.exec(text)?.[1]);
        break;
      default:
        if (this.#coverage.take(frame.code, text)) break;
        this.#takeCounts(frame.code, text);
    }
  }

  #takeCounts(messageCode: number, text: string): void {
    const counts = this.#counts;
    switch (messageCode) {
      case code.initDone:
      case code.initDoneTwo:
      case code.depthFirstInit: {
        const two = twoInit.exec(text);
        counts.initial = integer(two ? two[2] : oneInit.exec(text)?.[1]);
        counts.initialGenerated = two ? integer(two[1]) : counts.initial;
        break;
      }
      case code.depthFirstProgress:
      case code.depthFirstStats:
        this.#depthFirst = true;
        this.#takeStatistics(text);
        this.#report();
        break;
      case code.finalStats:
        this.#takeStatistics(text);
        break;
      case code.progress:
        this.#takeStatistics(text);
        counts.depth = integer(progress.exec(text)?.[1]);
        this.#report();
    }
  }

  #takeWalk(text: string): void {
    const match = walked.exec(text);
    if (match) this.#counts.generated = integer(match[1] ?? match[2]);
  }

  #takeStatistics(text: string): void {
    const match = statistics.exec(text);
    if (!match) return;
    this.#counts.generated = integer(match[1]);
    this.#counts.distinct = integer(match[2]);
    // A depth-first search has no queue, and TLC reports its size as -1.
    this.#counts.queue = Math.max(0, integer(match[3]));
  }

  #report(): void {
    const { depth, generated, distinct, queue } = this.#counts;
    this.#onProgress?.({ phase: this.#phase, depth, generated, distinct, queue });
  }
}

/**
 * The innermost location in a list of lines such as `0. Line 39, column 3 to line 43, column 21 in
 * Voting`.
 */
function nestedPlace(lines: readonly string[]): TlcLocation | undefined {
  const match = lines
    .map((line) => /^\d+\. Line (\d+), column (\d+) to line \d+, column \d+ in (\S+)$/.exec(line))
    .filter((found) => found !== null)
    .at(-1);
  if (!match) return undefined;
  return { file: `${match[3]}.tla`, line: Number(match[1]), column: Number(match[2]) };
}

/**
 * Joins two messages without repetition. TLC reports some errors twice, the second time with more
 * context.
 */
function both(first: string, second: string): string {
  if (second.includes(first)) return second;
  return first.includes(second) ? first : `${first}\n${second}`;
}

function propertyOf(text: string): string | undefined {
  const match =
    /^(?:Invariant|Action property|Property|Temporal property) (.+?) (?:is|was) violated/.exec(
      text,
    ) ??
    /^Postcondition (\w+) at /.exec(text) ??
    /^Evaluating (?:invariant|action property) (.+?) failed\./.exec(text);
  return match?.[1];
}

// Collects the errors of one run, each with the trace that TLC prints after it. Invariants: the
// first error determines the run's result. With -continue TLC reports a property many times, and
// only its first, shortest trace is retained.

const traceStepsMax = 100_000;
/** Violations of further properties are counted, but not retained. */
const violationsMax = 64;

interface Finding {
  readonly meaning: Meaning;
  message: string;
  readonly property: string | undefined;
  location: TlcLocation | undefined;
  readonly trace: TlcTraceStep[];
  lasso: 'stuttering' | number | undefined;
  back: { readonly action: string } | undefined;
}

function findingOf(meaning: Meaning, message: string, property?: string): Finding {
  return {
    meaning,
    message,
    property,
    location: undefined,
    trace: [],
    lasso: undefined,
    back: undefined,
  };
}

class Violations {
  readonly #kept: Finding[] = [];
  readonly #seen = new Set<string>();
  /**
   * The finding that receives the next states. It is discarded if it repeats an earlier violation.
   */
  #current: Finding | undefined;
  #count = 0;

  get first(): Finding | undefined {
    return this.#kept[0];
  }

  get count(): number {
    return this.#count;
  }

  /**
   * Replaces all findings with one that makes the run inconclusive. The first finding's trace is
   * retained.
   */
  override(finding: Finding): void {
    const trace = this.first?.trace ?? [];
    this.#kept.splice(0, this.#kept.length, { ...finding, trace });
    this.#current = undefined;
  }

  add(finding: Finding): void {
    this.#count += finding.meaning.verdict === 'violation' ? 1 : 0;
    const key = `${finding.meaning.kind} ${finding.property ?? ''}`;
    const isNew = !this.#seen.has(key) && this.#kept.length < violationsMax;
    this.#seen.add(key);
    this.#current = finding;
    if (isNew) this.#kept.push(finding);
  }

  step(step: TlcTraceStep): void {
    const trace = this.#current?.trace;
    if (trace !== undefined && trace.length < traceStepsMax) trace.push(step);
  }

  lasso(end: 'stuttering' | number, action?: string): void {
    if (!this.#current) return;
    this.#current.lasso = end;
    this.#current.back = action === undefined ? undefined : { action };
  }

  further(): TlcViolation[] {
    return this.#kept.slice(1).map(({ meaning, property, message, trace }) => ({
      kind: meaning.kind,
      ...(property === undefined ? {} : { property }),
      message,
      trace,
    }));
  }
}

// The parsed text of a TLC error: the reason without TLC's boilerplate for exceptions, and the
// location and state that it names. Invariant: no text that explains the error is omitted.

interface ErrorText {
  readonly message: string;
  readonly location?: TlcLocation;
  /** The state that TLC was evaluating, if the message includes it. */
  readonly state?: Readonly<Record<string, string>>;
}

/** Java stack frames say nothing about the spec. */
const stackLine = /^\s+at |^\s*\.\.\. \d+ more$/;

/**
 * The headings that precede a state at the end of a message. The first only introduces the state,
 * and is removed from the message.
 */
const workingOn = 'While working on the initial state:';
const stateHead = /(?:is violated by the initial state|by the initial predicate):$/;

/**
 * A location within a message: `Evaluating assumption line 4, col 8 to line 4, col 21 of module K
 * failed.`
 */
const placeWithin = /line \d+, col \d+ to line \d+, col \d+ of module \w+/;

function errorText(lines: readonly string[]): ErrorText {
  const words = lines.filter((line) => !stackLine.test(line));
  const headAt = words.findIndex((line) => line === workingOn || stateHead.test(line));
  const state = headAt < 0 ? {} : readState(words.slice(headAt + 1));
  const hasState = Object.keys(state).length > 0;
  const said = hasState && words[headAt] === workingOn ? words.slice(0, headAt) : words;
  const message = withMissing(reasonFirst(said).join('\n').trim(), state);
  const location = readPlace(placeWithin.exec(message)?.[0] ?? '');
  return { message, ...(location ? { location } : {}), ...(hasState ? { state } : {}) };
}

/**
 * TLC prints null for a variable that Init does not assign, without explaining it. This adds the
 * explanation.
 */
function withMissing(message: string, state: Readonly<Record<string, string>>): string {
  const missing = Object.keys(state).filter((name) => state[name] === 'null');
  const isSilent = message === 'current state is not a legal state' && missing.length > 0;
  return isSilent ? `${message}: Init gives no value to ${missing.join(', ')}` : message;
}

const surprise = [
  'TLC threw an unexpected exception.',
  'This was probably caused by an error in the spec or model.',
  'See the User Output or TLC Console for clues to what happened.',
];
const exception = /^The exception was an? (\S+)$/;
/** Exceptions that TLC throws for an error in the spec or the cfg. Their text gives the reason. */
const ofTheSpec =
  /^(?:java\.lang\.RuntimeException|tlc2\.tool\.(?:Eval|ConfigFile)Exception|util\.Assert\$\w+)$/;

/** TLC's own explanation of a stack overflow, which it omits if the exception has no text. */
const overflow =
  'This was a Java StackOverflowError. It was probably the result of an incorrect recursive function definition ' +
  'that caused TLC to enter an infinite loop when trying to compute the function or its application to an element ' +
  'in its putative domain.';

/**
 * Reorders a message to give the reason first, and then what TLC was doing. An exception that is
 * not caused by the spec is left unchanged.
 */
function reasonFirst(lines: readonly string[]): readonly string[] {
  const at = lines[0] === surprise[0] ? lines.findIndex((line) => exception.test(line)) : -1;
  const name = exception.exec(lines[at] ?? '')?.[1];
  if (name === undefined) return lines;
  const doing = lines.slice(0, at).filter((line) => !surprise.includes(line));
  if (name.endsWith('StackOverflowError')) return [overflow, ...doing];
  const [first = '', ...rest] = lines.slice(at + 1);
  const reason = [first.replace(/^: (?:(?:\w+\.)+\w*Exception: )*/, ''), ...rest];
  const isTold = ofTheSpec.test(name) && reason.some((line) => line.trim() !== '');
  return isTold ? [...reason, ...doing] : lines;
}

// The following functions parse the states and headers of a counterexample. Invariant: a value is
// retained exactly as TLC printed it, even if it spans several lines.

/** `x = 0` or `/\ x = 0` at the start of a line; continuation lines of a wrapped value never look like this. */
const conjunct = /^(?:\/\\ )?([A-Za-z0-9_!]+) = ?(.*)$/;

/** Parses the variables of a printed state. A state with one variable has no `/\`. */
function readState(lines: readonly string[]): Record<string, string> {
  const state: Record<string, string> = Object.create(null) as Record<string, string>;
  const bulleted = lines.some((line) => line.startsWith('/\\ '));
  let name: string | undefined;
  for (const line of lines) {
    const isStart = bulleted ? line.startsWith('/\\ ') : name === undefined;
    const match = isStart ? conjunct.exec(line) : null;
    if (match?.[1] !== undefined) {
      name = match[1];
      state[name] = match[2] ?? '';
    } else if (name !== undefined && line !== '') {
      state[name] += `\n${line}`;
    }
  }
  return state;
}

const place = /line (\d+), col (\d+) to line \d+, col \d+ of module (\S+?)>?$/;

/** Parses a location such as `line 7, col 8 to line 7, col 49 of module K`. */
function readPlace(text: string): TlcLocation | undefined {
  const match = place.exec(text);
  if (!match) return undefined;
  return { file: `${match[3]}.tla`, line: Number(match[1]), column: Number(match[2]) };
}

interface StepHeader {
  readonly number: number;
  readonly action?: string;
  readonly location?: TlcLocation;
}

/**
 * Parses a header such as `2: <Inc line 7, col 8 to line 7, col 49 of module K>` or `1: <Initial
 * predicate>`.
 */
function readHeader(line: string): StepHeader | undefined {
  const match = /^(\d+): ?(.*)$/.exec(line);
  if (!match) return undefined;
  const rest = (match[2] ?? '').replace(/^Back to state: ?/, '');
  const label = /^<([^\s(]+)(?:\(.*\))? line /.exec(rest)?.[1];
  const location = readPlace(rest);
  return {
    number: Number(match[1]),
    ...(label === undefined ? {} : { action: label }),
    ...(location ? { location } : {}),
  };
}

/** Parses a state message: its header line, then the state. */
function readStep(lines: readonly string[]): TlcTraceStep | undefined {
  const header = readHeader(lines[0] ?? '');
  if (!header) return undefined;
  const { number: _number, ...rest } = header;
  return { ...rest, state: readState(lines.slice(1)) };
}

// Collects TLC's coverage statistics. Invariants: TLC prints them repeatedly, and the last complete
// set is used. TLC prints a message for each disjunct of an action and for each use of an operator,
// and their counts are summed.

/** Bounds memory. A real spec has a few thousand expressions. */
const expressionsMax = 100_000;

/**
 * The parentheses after the name hold the parameters, and those after the module hold the
 * disjunct's location.
 */
const actionRow = new RegExp(
  `^<([^\\s(]+)(?:\\(.*\\))? (line [^>]*?)(?: \\([\\d ]*\\))?>: ${number}:${number}`,
);
/**
 * `  ||line 7, col 6 to line 7, col 10 of module K: 18`, with `: 18:36` if TLC also reports the
 * cost.
 */
const expressionRow = new RegExp(`^\\s*(\\|*)(line .*?): ${number}(?::${number})?\\s*$`);

interface Statistics {
  readonly actions: Map<string, TlcCoverage>;
  readonly expressions: Map<string, TlcExpression>;
}

const noStatistics = (): Statistics => ({ actions: new Map(), expressions: new Map() });

class CoverageReader {
  #now = noStatistics();
  #whole: Statistics | undefined;

  /** Consumes a coverage message. Returns false for any other message. */
  take(messageCode: number, text: string): boolean {
    switch (messageCode) {
      case code.coverageStart:
        this.#now = noStatistics();
        return true;
      case code.coverageEnd:
      case code.coverageEndWithOverhead:
        this.#whole = this.#now;
        return true;
      case code.coverageAction:
        this.#action(text, {});
        return true;
      case code.coverageInit:
        this.#action(text, { initial: true });
        return true;
      case code.coverageValue:
      case code.coverageCost:
        this.#expression(text);
        return true;
      default:
        return false;
    }
  }

  read(): { coverage: readonly TlcCoverage[]; expressions: readonly TlcExpression[] } {
    const { actions, expressions } = this.#whole ?? this.#now;
    return { coverage: [...actions.values()], expressions: [...expressions.values()] };
  }

  #action(text: string, kind: { initial?: true }): void {
    const match = actionRow.exec(text);
    const location = match && readPlace(match[2] ?? '');
    if (!match || !location) return;
    const action = match[1] ?? '';
    const key = `${action} ${location.file}:${location.line}:${location.column}`;
    const { distinct, generated } = this.#now.actions.get(key) ?? { distinct: 0, generated: 0 };
    this.#now.actions.set(key, {
      action,
      module: location.file.slice(0, -'.tla'.length),
      location,
      distinct: distinct + integer(match[3]),
      generated: generated + integer(match[4]),
      ...kind,
    });
  }

  #expression(text: string): void {
    const { expressions } = this.#now;
    const match = expressionRow.exec(text);
    const location = match && readPlace(match[2] ?? '');
    if (!match || !location) return;
    const key = (match[2] ?? '') + (match[1] ?? '');
    const known = expressions.get(key);
    if (known === undefined && expressions.size >= expressionsMax) return;
    const depth = match[1]?.length ?? 0;
    expressions.set(key, { location, depth, count: (known?.count ?? 0) + integer(match[3]) });
  }
}
