/**
 * Converts steps to the form that reports display: the parts of each variable that changed, the
 * process that acted, and the messages that were sent and received.
 *
 * Invariant: a value that the toolkit cannot parse never causes an error. It is shown in full.
 */
import { unlessThrown } from '../../base/errors/attempt.ts';
import { isMessage, messagesIn } from '../../tla/value/message.ts';
import { partDifferences, type ValueDifference } from '../../tla/value/rowDifference.ts';
import type { StateText, StepText } from '../../tla/value/stepText.ts';
import { ValueTable } from '../../tla/value/table.ts';
import { entriesOf, isModelValue, type TlaValue } from '../../tla/value/value.ts';
import { ValueError } from '../../tla/value/valueError.ts';
import type { ChangeView, StepView } from './reportPage.ts';

/** A step from TLC, a trace or a replay. Values are TLA+ text. */
interface PlainStep extends Partial<StepText> {
  readonly state: StateText;
}

export function toStepViews(steps: readonly PlainStep[]): StepView[] {
  const parser = new ValueTextParser();
  const processIdKind = inferProcessIdKind(steps, parser);
  // TLC orders fields and elements differently in each run, so give equal values equal texts.
  const canonicalSteps = steps.map(({ state, ...rest }) => ({
    ...rest,
    state: parser.canonical(state),
  }));
  return canonicalSteps.map((step, index) =>
    toStepView(step, canonicalSteps[index - 1], parser, processIdKind),
  );
}

/**
 * Parses TLA+ text, with a cache. The result is undefined for text that is not a finite value, such
 * as `Nat` or `[Nat -> Nat]`.
 */
export class ValueTextParser {
  readonly values = new ValueTable();
  readonly #cache = new Map<string, TlaValue | undefined>();

  value(text: string): TlaValue | undefined {
    if (this.#cache.has(text)) return this.#cache.get(text);
    const value = this.#parse(text);
    this.#cache.set(text, value);
    return value;
  }

  #parse(text: string): TlaValue | undefined {
    return unlessThrown(ValueError, () => this.values.value(this.values.parse(text)));
  }

  canonical(state: StateText): StateText {
    const texts = Object.entries(state).map(([name, text]) => {
      const value = this.value(text);
      return [name, value === undefined ? text : this.text(value)] as const;
    });
    return Object.fromEntries(texts);
  }

  text(value: TlaValue): string {
    return this.values.format(this.values.intern(value));
  }
}

const processIdKinds = ['model value', 'string', 'integer'] as const;
export type ProcessIdKind = (typeof processIdKinds)[number];

function kindOf(value: TlaValue | undefined): ProcessIdKind | undefined {
  if (isModelValue(value)) return 'model value';
  if (typeof value === 'string') return 'string';
  return typeof value === 'number' ? 'integer' : undefined;
}

/**
 * Guesses which type of argument identifies a process in this behaviour: model values if any step
 * has one, otherwise strings, otherwise integers.
 */
export function inferProcessIdKind(
  steps: readonly Pick<PlainStep, 'args'>[],
  parser: ValueTextParser,
): ProcessIdKind | undefined {
  const args = steps.flatMap((step) => step.args ?? []);
  const found = new Set(args.map(({ value }) => kindOf(parser.value(value))));
  return processIdKinds.find((kind) => found.has(kind));
}

export function toStepView(
  step: PlainStep,
  before: PlainStep | undefined,
  parser: ValueTextParser,
  processIdKind: ProcessIdKind | undefined,
): StepView {
  const { action, args = [], state } = step;
  const parts = before === undefined ? [] : differences(before.state, state, parser);
  const hasChanged = (name: string): boolean => parts.some((part) => part.variable === name);
  const changed = Object.keys(state).filter((name) => before === undefined || hasChanged(name));
  const processArgument = args.find(
    ({ value }) => processIdKind !== undefined && kindOf(parser.value(value)) === processIdKind,
  );
  const process = args.length > 0 ? processArgument?.value : processAtLabel(action, before, parser);
  const messageArguments = args
    .filter(({ value }) => isMessage(parser.value(value)))
    .map((arg) => arg.value);
  const { sent, consumed } =
    before === undefined ? noTraffic : messageTraffic(before.state, state, parser);
  const received = [...new Set([...consumed, ...messageArguments])];
  return {
    ...(action === undefined ? {} : { action }),
    args,
    state,
    changed,
    ...(before === undefined ? {} : { changes: parts.map((each) => toChangeView(each, parser)) }),
    ...(process === undefined ? {} : { process }),
    ...(sent.length === 0 ? {} : { sent }),
    ...(received.length === 0 ? {} : { received }),
  };
}

/** The actions of a single PlusCal process have no `self`, but only that process is at their label. */
function processAtLabel(
  label: string | undefined,
  before: PlainStep | undefined,
  parser: ValueTextParser,
): string | undefined {
  const text = before?.state['pc'];
  const pc = text === undefined ? undefined : parser.value(text);
  if (pc === undefined) return undefined;
  const found = (entriesOf(pc) ?? []).filter(([, value]) => value === label);
  return found.length === 1 ? parser.text(found[0]![0]) : undefined;
}

interface Difference {
  readonly variable: string;
  /** Absent if either value cannot be parsed, in which case the texts are compared. */
  readonly part?: ValueDifference;
  readonly before?: string | undefined;
  readonly after?: string | undefined;
}

function differences(before: StateText, after: StateText, parser: ValueTextParser): Difference[] {
  return Object.entries(after).flatMap(([variable, text]): Difference[] => {
    const oldText = Object.hasOwn(before, variable) ? before[variable] : undefined;
    if (oldText === text) return [];
    const oldValue = oldText === undefined ? undefined : parser.value(oldText);
    const newValue = parser.value(text);
    if (oldValue === undefined || newValue === undefined)
      return [{ variable, before: oldText, after: text }];
    const parts = partDifferences(parser.values, variable, oldValue, newValue, {
      findsShifts: true,
    });
    return parts.map((part) => ({ variable, part }));
  });
}

function toChangeView(
  { variable, part, before, after }: Difference,
  parser: ValueTextParser,
): ChangeView {
  const oldText = part?.left === undefined ? before : parser.text(part.left);
  const newText = part?.right === undefined ? after : parser.text(part.right);
  return {
    variable,
    at: part?.at ?? variable,
    isElement: part?.isElement ?? false,
    ...(oldText === undefined ? {} : { before: oldText }),
    ...(newText === undefined ? {} : { after: newText }),
  };
}

const noTraffic = { sent: [], consumed: [] };
/**
 * Matches the names of variables that probably hold messages. A sequence of records may be a log or
 * a channel, and only its name tells them apart.
 */
const channelNamePattern = /msg|mess|net|chan|box|queue|mail|wire|flight|transit|packet|sent/i;

/**
 * Finds the messages that a step sent and consumed, by comparing the network before and after it.
 */
function messageTraffic(
  before: StateText,
  after: StateText,
  parser: ValueTextParser,
): { readonly sent: string[]; readonly consumed: string[] } {
  const [sent, consumed]: [string[], string[]] = [[], []];
  for (const [variable, text] of Object.entries(after)) {
    const oldText = Object.hasOwn(before, variable) ? (before[variable] ?? text) : text;
    const [oldValue, newValue] = [parser.value(oldText), parser.value(text)];
    if (oldText === text || oldValue === undefined || newValue === undefined) continue;
    if (!isUnordered(newValue) && !channelNamePattern.test(variable)) continue;
    const [oldCounts, newCounts] = [
      countMessages(oldValue, parser),
      countMessages(newValue, parser),
    ];
    for (const [message, count] of newCounts)
      if (count > (oldCounts.get(message) ?? 0)) sent.push(message);
    for (const [message, count] of oldCounts)
      if (count > (newCounts.get(message) ?? 0)) consumed.push(message);
  }
  return { sent, consumed };
}

/** Whether the value is a set, a bag, or a function whose values are sets. */
function isUnordered(value: TlaValue): boolean {
  if (value instanceof Set) return true;
  if (value instanceof Map) {
    const entries = [...(value as ReadonlyMap<TlaValue, TlaValue>)];
    return entries.every(([key, each]) => isMessage(key) || each instanceof Set);
  }
  if (Array.isArray(value)) return value.length === 0;
  if (typeof value !== 'object' || isModelValue(value)) return false;
  return Object.values(value).every((each) => each instanceof Set);
}

function countMessages(value: TlaValue, parser: ValueTextParser): Map<string, number> {
  const counts = [...messagesIn(value)].map(
    ([message, count]) => [parser.text(message), count] as const,
  );
  return new Map(counts);
}
