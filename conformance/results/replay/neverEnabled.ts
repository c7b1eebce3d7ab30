/** The texts about actions that a run did not check. */
import { listOf } from '../../base/text/quantities.ts';
import type { Gap } from '../../base/verdict/findings.ts';

export const neverEnabledMessage = (action: string, scope = 'this model'): string =>
  `${action}: never enabled in ${scope}, so its code was not tested`;

const actionsShownMax = 10;

/** Accepted gaps are otherwise shown only with --verbose. */
export function leftToModelsLines(gaps: readonly Pick<Gap, 'name' | 'leftTo'>[] = []): string[] {
  const actions = gaps
    .filter(({ leftTo }) => leftTo !== undefined)
    .flatMap(({ name }) => name ?? []);
  if (actions.length === 0) return [];
  return [`not checked here, but taken by listed models: ${listOf(actions, actionsShownMax)}`];
}
