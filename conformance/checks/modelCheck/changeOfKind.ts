/**
 * Explains a failed comparison that the spec does not spell out. Fairness and `[A]_vars` compare each
 * variable with its next value, which fails if a step replaces, say, an integer by a string.
 */
import type { Diagnostic } from '../../base/errors/diagnostic.ts';
import { shorten } from '../../base/text/shorten.ts';
import type { Program, State } from '../../tla/engine/entry/programs.ts';
import { equal, ifEvaluable, textOf, type Value } from '../../tla/engine/entry/values.ts';
import type { SpecTexts } from '../../tla/spec/mistakes/specTexts.ts';

const shown = (value: Value): string => shorten(textOf(value), 80);

/** Looks for such a step from `state`. The checker's message is kept as a note. */
export function explainChangeOfKind(
  program: Program,
  state: State,
  message: string,
  texts: SpecTexts,
): Diagnostic | undefined {
  let found: Diagnostic | undefined;
  program.step(state, (action) => {
    const { next, variables, nextActions } = program;
    const i = state.findIndex((old, j) => ifEvaluable(() => equal(old, next[j]!)) === undefined);
    if (i < 0) return;
    const { name, span } = nextActions[action]!;
    found ??= texts.error(
      span,
      `${name} changes ${variables[i]} from ${shown(state[i]!)} to ${shown(next[i]!)}, which fairness and temporal properties cannot compare`,
      `Keep values of one kind in ${variables[i]}: use a variable for each kind, or a model value for "none".`,
    );
  });
  return found && { ...found, notes: [`The search stopped: ${message.replaceAll(/\s+/g, ' ')}`] };
}
