// What of its action a step of the code breaks, found by the engine. What must hold: it never changes a verdict; the code is
// not blamed for variables that its view hides; where the engine cannot tell, nothing is said.

import { isDeepStrictEqual } from 'node:util';
import { loadProgram, type ModelSource } from '../engine/loadProgram.ts';
import { falseIn, isOf, nearestReason, type Called } from '../engine/nearestReason.ts';
import type { Program, Reason } from '../engine/program.ts';
import { isForTlc } from '../engine/refused.ts';
import { parseValue } from '../engine/tlaValues.ts';
import { model, type Value } from '../engine/value/value.ts';
import type { FailureReport } from '../replay/failure.ts';
import type { Breach } from '../report/schemas/verifyReport.ts';
import { contentKey } from '../spec/contentKey.ts';
import { loadSyntax } from '../spec/loadSpec.ts';
import { levelOf, placeOf, spanOf, type Span, type SpecSyntax } from '../spec/syntax.ts';
import type { XmlElement } from '../spec/xml.ts';
import { ValueError } from '../value/valueError.ts';

type State = readonly Value[];
type Failed = Pick<FailureReport, 'kind' | 'action' | 'args' | 'state' | 'after'>;

/** Undefined too where the failure is of no step: of a view, say. */
export async function brokenGuard(
  failure: Failed,
  source: ModelSource,
): Promise<Breach | undefined> {
  const { kind, action, args = [], state, after = {} } = failure;
  if (action === undefined || state === undefined) return undefined;
  if (kind !== 'forbidden' && kind !== 'missing' && kind !== 'threw') return undefined;
  try {
    const program = await loadProgram({ ...source, isOracle: true });
    const now = program.variables.map((name) => parseValue(state[name]!));
    const step = new CodeStep(program, now, { action, args: args.map(({ value }) => value) });
    const told = (what: Breach['what'], at: Span | undefined): Breach | undefined =>
      at && { action, what, location: placeOf(at) };
    const [allowed] = step.allowed;
    const shown = program.variables.map((name) => valueIfAny(after[name]));
    if (allowed !== undefined && kind === 'forbidden')
      return told('effect', step.falseEffect(shown));
    if (allowed !== undefined) return told('refusal', step.reason(allowed)?.span);
    if (kind === 'missing') return undefined;
    // Code that throws where it should have declined has passed the guard too.
    const syntax = await loadSyntax(source, await contentKey(source));
    return told('guard', step.falseGuard(shown, syntax));
  } catch (error) {
    if (isForTlc(error) || error instanceof ValueError) return undefined;
    throw error;
  }
}

export function breachText({ action, what, location: { file, line, column } }: Breach): string {
  const place = `${file}:${line}:${column}`;
  if (what === 'refusal') return `it breaks no guard, but refuses what ${action} allows (${place})`;
  return `${what === 'guard' ? 'a guard' : 'an effect'} of ${action} is false (${place})`;
}

const valueIfAny = (text: string | undefined): Value | undefined =>
  text === undefined ? undefined : parseValue(text);

/** Undefined for a variable that is hidden. */
type Shown = readonly (Value | undefined)[];

const completed = (shown: Shown, by: State): State => shown.map((value, i) => value ?? by[i]!);

/** One action with its arguments, in one state. */
class CodeStep {
  /** Where the model's action leads. */
  readonly allowed: readonly State[];
  readonly #program: Program;
  readonly #now: State;
  readonly #called: Called;

  constructor(program: Program, now: State, called: Called) {
    this.#program = program;
    this.#now = now;
    this.#called = called;
    const all: State[] = [];
    program.step(now, () => all.push([...program.next]));
    this.allowed = all.filter((next) => this.#falseOf(next)?.length === 0);
  }

  reason(next: State): Reason | undefined {
    const all = this.#program.reasons(this.#now, next);
    return nearestReason(all.filter((each) => isOf(each, this.#called)));
  }

  #falseOf(next: State): readonly Span[] | undefined {
    const reason = this.reason(next);
    return reason && falseIn(reason);
  }

  /** Of an action that is not enabled. Hidden variables stay as they are, so that an effect on them may be false too. */
  falseGuard(shown: Shown, syntax: SpecSyntax): Span | undefined {
    const all = this.#falseOf(completed(shown, this.#now)) ?? [];
    const isSure = all.length === 1 || !shown.includes(undefined);
    return all.find((span) => isGuard(syntax, span)) ?? (isSure ? all[0] : undefined);
  }

  /** Of one that leads elsewhere. Hidden variables are as in the nearest state that it does lead to. */
  falseEffect(shown: Shown): Span | undefined {
    const [nearest] = this.allowed
      .map((next) => ({ next, all: this.#falseOf(completed(shown, next))! }))
      .sort((a, b) => a.all.length - b.all.length);
    const { next, all } = nearest!;
    // What follows from a wrong value for a hidden variable is no cause: such conjuncts fail once that one is spoilt.
    const spoilt = next.map((value, i) => (shown[i] === undefined ? model('hidden') : value));
    const ofHidden = this.#falseOf(spoilt)!;
    return all.find((span) => !ofHidden.includes(span)) ?? all[0];
  }
}

/** It says nothing of the next state; or it is a choice, of which the engine asks only that there is any. */
function isGuard(syntax: SpecSyntax, span: Span): boolean {
  const isThere = (element: XmlElement): boolean => isDeepStrictEqual(spanOf(element), span);
  const within = (element: XmlElement): readonly XmlElement[] =>
    isThere(element) ? [element] : element.children.flatMap(within);
  const [found] = [...syntax.definitions]
    .filter((each) => each.span.module === span.module && each.span.line <= span.line)
    .filter((each) => each.span.endLine >= span.endLine)
    .flatMap(({ body }) => (body === undefined ? [] : within(body)));
  if (found === undefined) return false;
  return levelOf(found) < 2 || syntax.operator(found)?.name === '$BoundedExists';
}
