// Parses TLC's messages incrementally into a result. A frame is one message, with a code and a
// severity (1 error, 2 bug, 3 warning, 4 state). A finding is an error or violation with its trace.
// A lasso is the way in which a liveness counterexample repeats forever.
//
// Invariants:
// - The verdict is `ok` only if TLC reported that it found no error, or a simulation ended without
//   one.
// - The first error determines the result's `kind`.
// - Memory use is bounded.
//
// TLC 1.7 reports the progress of an exhaustive search only once a minute.

import { code, classifyError, classifyExitCode, type TlcOutcome } from './codes.ts';
import type { Frame, FrameEvent } from './frames.ts';
import {
  zeroCounts,
  type TlcCoverage,
  type TlcExpression,
  type TlcLocation,
  type TlcProgress,
  type TlcOutput,
  type TlcTraceStep,
  type TlcViolation,
} from './result.ts';
import { SanyMessages } from './sanyMessages.ts';

/** Bounds memory if a spec prints endlessly. Later lines are dropped with a warning. */
const printLinesMax = 200_000;

/** The first text of a JVM's crash report, after a line that has only `#`. */
const crashHeading =
  /^# (A fatal error has been detected by|There is insufficient memory for) the Java Runtime/;
const jvmLinesShownMax = 40;

/**
 * An integer with the separators of Java's locale. A match never starts inside a number, because a
 * line of digits would then take quadratic time.
 */
const numberPattern = "(?<!\\d)(-?\\d[\\d.,'’\\u00a0\\u202f]{0,26})";
const parseCount = (text: string | undefined): number =>
  Number((text ?? '0').replaceAll(/[^-\d]/g, ''));

const statisticsPattern = new RegExp(
  `${numberPattern} states generated(?: \\([^)]*\\))?, ${numberPattern} distinct states found(?: \\([^)]*\\))?(?:, ${numberPattern} states left)?`,
);
const initialCountPattern = new RegExp(
  `initial states: ${numberPattern} distinct states? generated`,
);
const initialCountsPattern = new RegExp(
  `initial states: ${numberPattern} states generated, with ${numberPattern} of them distinct`,
);
const depthPattern = new RegExp(`search is ${numberPattern}`);
const computedPattern = new RegExp(`^Computed ${numberPattern}`);
/**
 * Matches `4 states generated` during a simulation, and `The number of states generated: 4` at its
 * end.
 */
const simulationCountPattern = new RegExp(
  `${numberPattern} states|states generated: ${numberPattern}`,
);
const levelPattern = new RegExp(`^Starting level ${numberPattern}`);
const progressPattern = new RegExp(`^Progress\\(${numberPattern}\\)`);

export class TlcReader {
  /** Whether TLC has printed its closing counts, which replace those of its progress reports. */
  hasFinalCounts = false;
  readonly #onProgress: ((progress: TlcProgress) => void) | undefined;
  readonly #counts = zeroCounts();
  readonly #coverage = new CoverageReader();
  readonly #findings = new FindingCollector();
  readonly #prints: string[] = [];
  /**
   * Output before TLC's version line comes from the JVM, such as errors about the heap size or a
   * missing class. So does its crash report.
   */
  readonly #jvmOutput: string[] = [];
  readonly #warnings: string[] = [];
  readonly #sany = new SanyMessages();
  #inSany = false;
  #hasJvmCrashed = false;
  #printsDropped = 0;
  #version = '';
  #succeeded = false;
  #finished = false;
  #isSimulation = false;
  #checksLiveness = false;
  #hasSimulated = false;
  #hasDepthFirstStatistics = false;
  #serverDone = false;
  #phase: TlcProgress['phase'] = 'search';

  constructor(onProgress?: (progress: TlcProgress) => void) {
    this.#onProgress = onProgress;
  }

  handleEvent(event: FrameEvent): void {
    if (event.type === 'line') {
      if (event.text.startsWith('Terminating due to java.lang.OutOfMemoryError')) {
        this.#findings.replaceAllWith(
          findingOf({ verdict: 'unknown', kind: 'memory' }, event.text),
        );
      } else if (this.#inSany) this.#sany.line(event.text);
      else this.#handlePlainLine(event.text);
      return;
    }
    if (event.severity === 4) this.#handleState(event);
    else if (event.severity === 1 || event.severity === 2) this.#handleError(event);
    else this.#handleInfo(event);
  }

  /** Whether TLC has finished without an error, so that only the JVM's shutdown remains. */
  get hasFinishedWithoutError(): boolean {
    return this.#succeeded && this.#finished && this.#findings.first === undefined;
  }

  /**
   * Returns the result after the output has ended. `exitCode` is undefined if the run was killed.
   */
  finish(
    exitCode: number | undefined,
    locateWarning?: (location: TlcLocation) => TlcLocation,
  ): TlcOutput {
    const { first } = this.#findings;
    const conclusion = first ?? this.#outcomeFromExit(exitCode);
    const outcome = conclusion.outcome;
    const parseProblem = outcome.kind === 'parse' ? this.#sany.problem() : undefined;
    const message = parseProblem?.message ?? conclusion.message;
    const location = parseProblem?.location ?? first?.location;
    if (this.#printsDropped > 0) {
      this.#warnings.push(
        `${this.#printsDropped} printed lines beyond ${printLinesMax} were dropped`,
      );
    }
    return {
      ...outcome,
      ...(first?.property === undefined ? {} : { property: first.property }),
      ...(message === undefined ? {} : { message }),
      ...(location ? { location } : {}),
      ...this.#counts,
      ...this.#coverage.read(),
      further: this.#findings.laterViolations(),
      violations: this.#findings.count,
      ...(first && first.trace.length > 0 ? { trace: first.trace } : {}),
      ...(first?.lasso === undefined ? {} : { lasso: first.lasso }),
      ...(first?.back === undefined ? {} : { back: first.back }),
      prints: this.#prints,
      warnings: [...this.#sany.warnings(locateWarning), ...this.#warnings, ...this.#jvmWarnings()],
      version: this.#version,
    };
  }

  /** What the JVM prints before a normal run, such as the options that it has picked up, is omitted. */
  #jvmWarnings(): string[] {
    const hasFailed = this.#version === '' || this.#hasJvmCrashed;
    if (!hasFailed || this.#jvmOutput.length === 0) return [];
    return [['Java printed:', ...this.#jvmOutput.slice(0, jvmLinesShownMax)].join('\n')];
  }

  /**
   * Derives the outcome of a run without an error message from the exit code and the JVM's output.
   */
  #outcomeFromExit(exitCode: number | undefined): {
    outcome: TlcOutcome | { verdict: 'ok'; kind?: never };
    message?: string;
  } {
    const finished =
      this.#succeeded ||
      this.#hasSimulated ||
      this.#hasDepthFirstStatistics ||
      this.#hasServerSucceeded();
    if (exitCode === 0 && finished) return { outcome: { verdict: 'ok' } };
    const exitOutcome = exitCode === undefined ? undefined : classifyExitCode(exitCode);
    if (exitOutcome) return { outcome: exitOutcome };
    if (exitCode === undefined) {
      return { outcome: { verdict: 'unknown', kind: 'crash' }, message: 'TLC was stopped.' };
    }
    const jvmMessage = this.#version === '' ? this.#jvmOutput.slice(0, 3).join(' ') : '';
    const message = `TLC ended with ${exitCode} and no verdict. ${jvmMessage}`.trim();
    const isHeapFailure = /maximum heap|reserve enough space/.test(jvmMessage);
    const outcome: TlcOutcome = isHeapFailure
      ? { verdict: 'unknown', kind: 'memory' }
      : { verdict: 'error', kind: 'crash' };
    return { outcome, message };
  }

  /** The distributed server prints no success message. It only reports that its work is done. */
  #hasServerSucceeded(): boolean {
    return this.#serverDone && this.#counts.distinct > 0 && this.#counts.queue === 0;
  }

  #handlePlainLine(text: string): void {
    // The distributed server prints its version outside a frame.
    const serverVersion = /^TLC2 TLC Server Version (\S+)/.exec(text)?.[1];
    if (crashHeading.test(text)) {
      this.#hasJvmCrashed = true;
      if (this.#prints.at(-1) === '#') this.#prints.pop();
    }
    const lines = this.#version === '' || this.#hasJvmCrashed ? this.#jvmOutput : this.#prints;
    if (serverVersion !== undefined && this.#version === '') this.#version = serverVersion;
    else if (lines.length < printLinesMax) lines.push(text);
    else this.#printsDropped += 1;
  }

  #handleState(frame: Frame): void {
    const head = frame.lines[0] ?? '';
    if (frame.code === code.stuttering) this.#findings.setLasso('stuttering');
    else if (frame.code === code.backToState) {
      const { number: loopStart = 1, action } = readHeader(head) ?? {};
      this.#findings.setLasso(loopStart, action);
    } else {
      const step = readStep(frame.lines);
      if (step) this.#findings.addStep(step);
    }
  }

  #handleError(frame: Frame): void {
    const { first } = this.#findings;
    if (frame.code === code.expressionStack) {
      if (first) first.location ??= innermostLocation(frame.lines);
      return;
    }
    if (frame.code === code.traceHeading && !first) {
      // The distributed server prints a counterexample without saying which property it violates.
      const message = 'A worker found a behaviour that the spec forbids.';
      this.#findings.add(findingOf({ verdict: 'violation', kind: 'invariant' }, message));
      return;
    }
    const { message, location, state } = parseErrorText(frame.lines);
    const outcome = classifyError(frame.code, frame.lines.join('\n'), frame.reasons);
    if (!outcome) return;
    const finding = findingOf(outcome, message, propertyOf(message));
    finding.location = location;
    if (state !== undefined) finding.trace.push({ state });
    if (!first || (first.outcome.verdict === 'violation' && outcome.verdict === 'violation')) {
      this.#findings.add(finding);
    } else if (outcome.verdict === 'unknown') {
      // Running out of memory or disk space overrides the errors that TLC reports before and after
      // it.
      this.#findings.replaceAllWith(finding);
    } else if (first.outcome.verdict === 'violation') {
      // An error after a violation, such as the reason why it has no trace, becomes a warning.
      this.#warnings.push(message);
    } else {
      first.location ??= location;
      first.message = mergeMessages(first.message, message);
    }
  }

  #handleInfo(frame: Frame): void {
    const text = frame.lines.join('\n');
    if (frame.severity === 3 && frame.code !== code.garbageCollectorAdvice)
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
        this.#counts.depth = parseCount(depthPattern.exec(text)?.[1]);
        break;
      case code.impliedTemporal:
        this.#checksLiveness = true;
        break;
      case code.temporal:
        this.#phase = 'liveness';
        this.#reportProgress();
        this.#phase = 'search';
        break;
      case code.simulationStart:
        this.#isSimulation = true;
        break;
      case code.simulationInit:
        this.#counts.initial = parseCount(computedPattern.exec(text)?.[1]);
        break;
      case code.finished:
        this.#finished = true;
        // One in ten very short simulations ends before TLC prints any statistics (measured on
        // 2.18).
        if (this.#isSimulation && this.#counts.initial > 0) this.#hasSimulated = true;
        break;
      case code.simulationProgress:
      case code.simulationStats:
        this.#hasSimulated = true;
        this.#phase = 'simulation';
        this.#handleSimulationCount(text);
        this.#reportProgress();
        break;
      case code.serverDone:
        this.#serverDone = true;
        break;
      case code.depthFirstLevel:
        this.#counts.depth = parseCount(levelPattern.exec(text)?.[1]);
        break;
      default:
        if (this.#coverage.handleMessage(frame.code, text)) break;
        this.#handleCounts(frame.code, text);
    }
  }

  #handleCounts(messageCode: number, text: string): void {
    const counts = this.#counts;
    switch (messageCode) {
      case code.initDone:
      case code.initDoneWithDuplicates:
      case code.depthFirstInit: {
        const bothCounts = initialCountsPattern.exec(text);
        counts.initial = parseCount(
          bothCounts ? bothCounts[2] : initialCountPattern.exec(text)?.[1],
        );
        counts.initialGenerated = bothCounts ? parseCount(bothCounts[1]) : counts.initial;
        break;
      }
      case code.depthFirstProgress:
      case code.depthFirstStats:
        this.#hasDepthFirstStatistics = true;
        this.#handleStatistics(text);
        this.#reportProgress();
        break;
      case code.finalStats:
        this.hasFinalCounts = true;
        this.#handleStatistics(text);
        break;
      case code.progress:
        this.#handleStatistics(text);
        counts.depth = parseCount(progressPattern.exec(text)?.[1]);
        this.#reportProgress();
    }
  }

  #handleSimulationCount(text: string): void {
    const match = simulationCountPattern.exec(text);
    if (match) this.#counts.generated = parseCount(match[1] ?? match[2]);
  }

  #handleStatistics(text: string): void {
    const match = statisticsPattern.exec(text);
    if (!match) return;
    this.#counts.generated = parseCount(match[1]);
    this.#counts.distinct = parseCount(match[2]);
    // A depth-first search has no queue, and TLC reports its size as -1.
    this.#counts.queue = Math.max(0, parseCount(match[3]));
  }

  #reportProgress(): void {
    const { depth, generated, distinct, queue } = this.#counts;
    const liveness = this.#checksLiveness && { checksLiveness: true as const };
    this.#onProgress?.({ phase: this.#phase, depth, generated, distinct, queue, ...liveness });
  }
}

/**
 * The innermost location in a list of lines such as `0. Line 39, column 3 to line 43, column 21 in
 * Voting`.
 */
function innermostLocation(lines: readonly string[]): TlcLocation | undefined {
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
function mergeMessages(first: string, second: string): string {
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
/** The maximum number of violated properties to retain. Violations beyond it are only counted. */
const violationsMax = 64;

interface Finding {
  readonly outcome: TlcOutcome;
  message: string;
  readonly property: string | undefined;
  location: TlcLocation | undefined;
  readonly trace: TlcTraceStep[];
  lasso: 'stuttering' | number | undefined;
  /** The step that closes the loop of a liveness counterexample. */
  back: { readonly action: string } | undefined;
}

function findingOf(outcome: TlcOutcome, message: string, property?: string): Finding {
  return {
    outcome,
    message,
    property,
    location: undefined,
    trace: [],
    lasso: undefined,
    back: undefined,
  };
}

class FindingCollector {
  readonly #findings: Finding[] = [];
  readonly #seenKeys = new Set<string>();
  /**
   * The finding that receives the next states. It is discarded if it repeats an earlier violation.
   */
  #current: Finding | undefined;
  #count = 0;

  get first(): Finding | undefined {
    return this.#findings[0];
  }

  get count(): number {
    return this.#count;
  }

  /**
   * Replaces all findings with one that makes the run inconclusive. The first finding's trace is
   * retained.
   */
  replaceAllWith(finding: Finding): void {
    const trace = this.first?.trace ?? [];
    this.#findings.splice(0, this.#findings.length, { ...finding, trace });
    this.#current = undefined;
  }

  add(finding: Finding): void {
    this.#count += finding.outcome.verdict === 'violation' ? 1 : 0;
    const key = `${finding.outcome.kind} ${finding.property ?? ''}`;
    const isNew = !this.#seenKeys.has(key) && this.#findings.length < violationsMax;
    this.#seenKeys.add(key);
    this.#current = finding;
    if (isNew) this.#findings.push(finding);
  }

  addStep(traceStep: TlcTraceStep): void {
    const trace = this.#current?.trace;
    if (trace !== undefined && trace.length < traceStepsMax) trace.push(traceStep);
  }

  setLasso(end: 'stuttering' | number, action?: string): void {
    if (!this.#current) return;
    this.#current.lasso = end;
    this.#current.back = action === undefined ? undefined : { action };
  }

  laterViolations(): TlcViolation[] {
    return this.#findings.slice(1).map(({ outcome, property, message, trace }) => ({
      kind: outcome.kind,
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
const stackFramePattern = /^\s+at |^\s*\.\.\. \d+ more$/;

/**
 * The headings that precede a state at the end of a message. The first only introduces the state,
 * and is removed from the message.
 */
const initialStateHeading = 'While working on the initial state:';
const violatingStateHeading = /(?:is violated by the initial state|by the initial predicate):$/;

/**
 * A location within a message: `Evaluating assumption line 4, col 8 to line 4, col 21 of module K
 * failed.`
 */
const embeddedLocationPattern = /line \d+, col \d+ to line \d+, col \d+ of module \w+/;

function parseErrorText(lines: readonly string[]): ErrorText {
  const relevantLines = lines.filter((line) => !stackFramePattern.test(line));
  const headingIndex = relevantLines.findIndex(
    (line) => line === initialStateHeading || violatingStateHeading.test(line),
  );
  const state = headingIndex < 0 ? {} : readState(relevantLines.slice(headingIndex + 1));
  const hasState = Object.keys(state).length > 0;
  const messageLines =
    hasState && relevantLines[headingIndex] === initialStateHeading
      ? relevantLines.slice(0, headingIndex)
      : relevantLines;
  const message = explainUnassigned(moveReasonFirst(messageLines).join('\n').trim(), state);
  const location = readLocation(embeddedLocationPattern.exec(message)?.[0] ?? '');
  return { message, ...(location ? { location } : {}), ...(hasState ? { state } : {}) };
}

/**
 * TLC prints null for a variable that Init does not assign, without explaining it. This adds the
 * explanation.
 */
function explainUnassigned(message: string, state: Readonly<Record<string, string>>): string {
  const missing = Object.keys(state).filter((name) => state[name] === 'null');
  const needsExplanation = message === 'current state is not a legal state' && missing.length > 0;
  return needsExplanation ? `${message}: Init gives no value to ${missing.join(', ')}` : message;
}

const exceptionBoilerplate = [
  'TLC threw an unexpected exception.',
  'This was probably caused by an error in the spec or model.',
  'See the User Output or TLC Console for clues to what happened.',
];
const exceptionPattern = /^The exception was an? (\S+)$/;
/** Exceptions that TLC throws for an error in the spec or the cfg. Their text gives the reason. */
const specExceptionPattern =
  /^(?:java\.lang\.RuntimeException|tlc2\.tool\.(?:Eval|ConfigFile)Exception|util\.Assert\$\w+)$/;

/** TLC's own explanation of a stack overflow, which it omits if the exception has no text. */
const stackOverflowExplanation =
  'This was a Java StackOverflowError. It was probably the result of an incorrect recursive function definition ' +
  'that caused TLC to enter an infinite loop when trying to compute the function or its application to an element ' +
  'in its putative domain.';

/**
 * Reorders a message to give the reason first, and then what TLC was doing. An exception that is
 * not caused by the spec is left unchanged.
 */
function moveReasonFirst(lines: readonly string[]): readonly string[] {
  const exceptionIndex =
    lines[0] === exceptionBoilerplate[0]
      ? lines.findIndex((line) => exceptionPattern.test(line))
      : -1;
  const name = exceptionPattern.exec(lines[exceptionIndex] ?? '')?.[1];
  if (name === undefined) return lines;
  const contextLines = lines
    .slice(0, exceptionIndex)
    .filter((line) => !exceptionBoilerplate.includes(line));
  if (name.endsWith('StackOverflowError')) return [stackOverflowExplanation, ...contextLines];
  const [first = '', ...rest] = lines.slice(exceptionIndex + 1);
  const reason = [first.replace(/^: (?:(?:\w+\.)+\w*Exception: )*/, ''), ...rest];
  const hasSpecReason =
    specExceptionPattern.test(name) && reason.some((line) => line.trim() !== '');
  return hasSpecReason ? [...reason, ...contextLines] : lines;
}

// The following functions parse the states and headers of a counterexample. Invariant: a value is
// retained exactly as TLC printed it, even if it spans several lines.

/** `x = 0` or `/\ x = 0` at the start of a line; continuation lines of a wrapped value never look like this. */
const assignmentPattern = /^(?:\/\\ )?([A-Za-z0-9_!]+) = ?(.*)$/;

/** Parses the variables of a printed state. A state with one variable has no `/\`. */
function readState(lines: readonly string[]): Record<string, string> {
  const state: Record<string, string> = Object.create(null) as Record<string, string>;
  const isBulleted = lines.some((line) => line.startsWith('/\\ '));
  let name: string | undefined;
  for (const line of lines) {
    const isStart = isBulleted ? line.startsWith('/\\ ') : name === undefined;
    const match = isStart ? assignmentPattern.exec(line) : null;
    if (match?.[1] !== undefined) {
      name = match[1];
      state[name] = match[2] ?? '';
    } else if (name !== undefined && line !== '') {
      state[name] += `\n${line}`;
    }
  }
  return state;
}

const locationPattern = /line (\d+), col (\d+) to line \d+, col \d+ of module (\S+?)>?$/;

/** Parses a location such as `line 7, col 8 to line 7, col 49 of module K`. */
function readLocation(text: string): TlcLocation | undefined {
  const match = locationPattern.exec(text);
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
  const location = readLocation(rest);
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
const actionRowPattern = new RegExp(
  `^<([^\\s(]+)(?:\\(.*\\))? (line [^>]*?)(?: \\([\\d ]*\\))?>: ${numberPattern}:${numberPattern}`,
);
/**
 * `  ||line 7, col 6 to line 7, col 10 of module K: 18`, with `: 18:36` if TLC also reports the
 * cost.
 */
const expressionRowPattern = new RegExp(
  `^\\s*(\\|*)(line .*?): ${numberPattern}(?::${numberPattern})?\\s*$`,
);

interface Statistics {
  readonly actions: Map<string, TlcCoverage>;
  readonly expressions: Map<string, TlcExpression>;
}

const emptyStatistics = (): Statistics => ({ actions: new Map(), expressions: new Map() });

class CoverageReader {
  #inProgress = emptyStatistics();
  #lastComplete: Statistics | undefined;

  /** Consumes a coverage message. Returns false for any other message. */
  handleMessage(messageCode: number, text: string): boolean {
    switch (messageCode) {
      case code.coverageStart:
        this.#inProgress = emptyStatistics();
        return true;
      case code.coverageEnd:
      case code.coverageEndWithOverhead:
        this.#lastComplete = this.#inProgress;
        return true;
      case code.coverageAction:
        this.#addAction(text, {});
        return true;
      case code.coverageInit:
        this.#addAction(text, { initial: true });
        return true;
      case code.coverageValue:
      case code.coverageCost:
        this.#addExpression(text);
        return true;
      default:
        return false;
    }
  }

  read(): { coverage: readonly TlcCoverage[]; expressions: readonly TlcExpression[] } {
    const { actions, expressions } = this.#lastComplete ?? this.#inProgress;
    return { coverage: [...actions.values()], expressions: [...expressions.values()] };
  }

  #addAction(text: string, kind: { initial?: true }): void {
    const match = actionRowPattern.exec(text);
    const location = match && readLocation(match[2] ?? '');
    if (!match || !location) return;
    const action = match[1] ?? '';
    const key = `${action} ${location.file}:${location.line}:${location.column}`;
    const { distinct, generated } = this.#inProgress.actions.get(key) ?? {
      distinct: 0,
      generated: 0,
    };
    this.#inProgress.actions.set(key, {
      action,
      module: location.file.slice(0, -'.tla'.length),
      location,
      distinct: distinct + parseCount(match[3]),
      generated: generated + parseCount(match[4]),
      ...kind,
    });
  }

  #addExpression(text: string): void {
    const { expressions } = this.#inProgress;
    const match = expressionRowPattern.exec(text);
    const location = match && readLocation(match[2] ?? '');
    if (!match || !location) return;
    const key = (match[2] ?? '') + (match[1] ?? '');
    const existing = expressions.get(key);
    if (existing === undefined && expressions.size >= expressionsMax) return;
    const depth = match[1]?.length ?? 0;
    expressions.set(key, { location, depth, count: (existing?.count ?? 0) + parseCount(match[3]) });
  }
}
