/** Chooses the checkers of a model. decide.ts gathers the facts, and runs what was chosen. */
import type { Checker, ModelCheckOptions, SampleBudget } from './checkTypes.ts';

export interface ModelFeatures {
  /** A feature of the model that this version of TLC would reject or silently get wrong. */
  readonly tlcLimitation?: string | undefined;
  readonly mayReadLog: boolean;
}

export interface TlcChoice {
  readonly type: 'tlc';
  /** The engine runs the spec first, and decides alone if the spec turns out to follow a log. */
  readonly triesLog: boolean;
  /** Why the engine does not search beside TLC. Undefined if it does. */
  readonly tlcOnlyReason: string | undefined;
  /** Whether the engine decides if TLC cannot evaluate the model. */
  readonly mayFallBack: boolean;
}

export type CheckerChoice =
  | TlcChoice
  | { readonly type: 'sampled'; readonly budget: SampleBudget }
  | { readonly type: 'limited' }
  /** The user has asked for the engine alone. */
  | { readonly type: 'engine' }
  /** The engine takes the place of TLC. */
  | { readonly type: 'hosted'; readonly reason: string }
  /** TLC cannot check the model, and the user has ruled out the engine. */
  | { readonly type: 'none'; readonly reason: string };

export const followsLogReason = 'the spec follows a log';
export const engineOffReason = 'the engine was switched off';

export function selectedChecker(options: ModelCheckOptions): Checker {
  const { checker = 'both', prefersTlc = false } = options;
  return checker !== 'engine' && prefersTlc ? 'tlc' : checker;
}

export function chooseChecker(
  options: ModelCheckOptions,
  { tlcLimitation, mayReadLog }: ModelFeatures,
): CheckerChoice {
  const { checker, budget, specKind, allowOverrides } = options;
  if (budget) return { type: 'sampled', budget };
  if (options.statesMax !== undefined) return { type: 'limited' };
  if (checker === 'engine') return { type: 'engine' };
  const mayReplaceTlc = checker !== 'tlc';
  if (tlcLimitation !== undefined)
    return { type: mayReplaceTlc ? 'hosted' : 'none', reason: tlcLimitation };
  const needsTlc = !mayReplaceTlc || allowOverrides || options.run || options.checkpoints;
  if (specKind === 'trace' && !needsTlc) return { type: 'hosted', reason: followsLogReason };
  return {
    type: 'tlc',
    // Running a spec twice must not repeat its writes.
    triesLog: mayReadLog && mayReplaceTlc && !specKind && !options.output && !options.allowWrites,
    tlcOnlyReason: tlcOnlyReason(options),
    mayFallBack: mayReplaceTlc && !allowOverrides,
  };
}

function tlcOnlyReason(options: ModelCheckOptions): string | undefined {
  if (selectedChecker(options) === 'tlc') return engineOffReason;
  if (typeof options.mode === 'object') return 'the engine confirms only breadth-first searches';
  return options.allowOverrides ? 'the engine cannot run Java overrides' : undefined;
}
