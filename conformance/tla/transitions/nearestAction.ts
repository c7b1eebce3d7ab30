// Finds the action that comes closest to allowing a step whose action is not named, and explains it.
//
// The evaluation that gets furthest is a poor guide here. If a coordinator commits before all votes
// are in, both Commit and Abort fail at their second conjunct. But Commit would make the step if that
// one guard held, whereas every effect of Abort is false. So the nearest action is the one that makes
// the step with the fewest false conjuncts.

import { unlessThrown } from '../../base/errors/attempt.ts';
import type { Program, State } from '../engine/entry/programs.ts';
import type { ProbeListener } from '../engine/entry/terms.ts';
import { ifEvaluable, LimitReached, spend, textOf, type Value } from '../engine/entry/values.ts';
import type { TextAt } from '../spec/sourceText.ts';
import type { Span } from '../spec/syntax.ts';
import { conjunctAt, DeepestFailure, explainStep } from './explainStep.ts';
import type { FalseConjunct, PartialState } from './transitionSystem.ts';

export interface ActionCall {
  readonly action: string;
  readonly args: readonly Value[];
}

export interface NearestAction extends ActionCall {
  /** The action's definition. */
  readonly span: Span;
  /** The conjunct that rules out the step, if one was found within the time limit. */
  readonly conjunct?: (FalseConjunct & { readonly span: Span }) | undefined;
  /** Whether the action has no step at all with these arguments. */
  readonly isDisabled?: boolean;
}

interface Candidate extends NearestAction {
  search(listener: ProbeListener, known: PartialState, onStep: () => void): void;
}

/** The number of paths through an action grows exponentially with its false conjuncts. */
const falseConjunctsMax = 8;

export const formatActionCall = ({ action, args }: ActionCall): string =>
  args.length === 0 ? action : `${action}(${args.map(textOf).join(', ')})`;

/** Resumes the search after a false conjunct, up to `falseMax` times on each path. */
class Tolerance implements ProbeListener {
  /** For each false conjunct on the current path, the number of true ones before it. */
  readonly falseDepths: number[] = [];
  #depth = 0;
  readonly #falseMax: number;

  constructor(falseMax: number) {
    this.#falseMax = falseMax;
  }

  enter(): void {
    this.#depth += 1;
  }

  leave(): void {
    this.#depth -= 1;
  }

  fail(_probe: number, _values: unknown, _searchDefinition: unknown, resume?: () => void): void {
    if (resume === undefined || this.falseDepths.length === this.#falseMax) return;
    spend(1);
    this.falseDepths.push(this.#depth);
    // The conjuncts after a false guard may have no value.
    ifEvaluable(resume);
    this.#depth = this.falseDepths.pop()!;
  }
}

/** Among equals, the earliest failure wins, because guards precede effects. */
function withFewestFalse(candidates: readonly Candidate[], next: State): Candidate | undefined {
  let best: Candidate | undefined;
  let bestDepth = Infinity;
  for (let falseMax = 0; !best && falseMax <= falseConjunctsMax; falseMax++)
    for (const candidate of candidates) {
      const listener = new Tolerance(falseMax);
      const onStep = (): void => {
        const [depth = 0] = listener.falseDepths;
        if (depth < bestDepth) [best, bestDepth] = [candidate, depth];
      };
      ifEvaluable(() => candidate.search(listener, next, onStep));
    }
  return best;
}

/** A diagnosis evaluates more than the spec would, and that may not terminate. */
function ifInTime<T>(work: () => T): T | undefined {
  return unlessThrown(LimitReached, work);
}

function candidatesOf(
  { functions, leaves }: NonNullable<ReturnType<Program['probedActions']>>,
  current: State,
  next: State,
): Candidate[] {
  const { set, assign, listen, setListener, forEachCall } = functions;
  const candidates: Candidate[] = [];
  const visit = (leaf: number, args: () => Value[], searchSteps: () => void): void => {
    const search: Candidate['search'] = (listener, known, onStep) => {
      set!(current);
      assign!(known);
      listen!(onStep);
      setListener!(listener);
      searchSteps();
    };
    candidates.push({ ...leaves[leaf]!, args: ifEvaluable(args) ?? [], search });
  };
  set!(current);
  assign!(next);
  ifInTime(() => ifEvaluable(() => forEachCall!(visit)));
  return candidates;
}

/**
 * The program must have been loaded with `explainsSteps`. The result is Next itself if all its
 * quantifiers have empty sets, or if time runs out. Calls that are not preferred are considered only
 * if none is.
 */
export function nearestAction(
  program: Program,
  current: State,
  next: State,
  {
    text = () => '',
    isPreferred = () => true,
  }: { readonly text?: TextAt; readonly isPreferred?: (call: ActionCall) => boolean } = {},
): NearestAction {
  const wholeNext = { action: 'Next', args: [], span: program.behaviour.next! };
  const probed = program.probedActions();
  if (probed === undefined) return wholeNext;
  const all = candidatesOf(probed, current, next);
  const candidates = all.some(isPreferred) ? all.filter(isPreferred) : all;
  const best = ifInTime(() => withFewestFalse(candidates, next));
  const listener = new DeepestFailure(probed.probes, text, (_, { span }) => ({
    ...conjunctAt(text, span),
    span,
  }));
  const { closest, isDisabled = false } =
    ifInTime(() =>
      explainStep(listener, best ? [best] : candidates, next, (each, known, onStep) =>
        each.search(listener, known, onStep),
      ),
    ) ?? {};
  const { action, args, span } = closest ?? best ?? wholeNext;
  return { action, args, span, conjunct: closest && listener.conjuncts[0], isDisabled };
}
