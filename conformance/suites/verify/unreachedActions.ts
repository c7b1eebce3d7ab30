/**
 * Judges the actions that models never enable. A model that is too small to reach an action does
 * not test its code, which is a gap unless another replayed model of the spec directory does.
 */
import { basename } from 'node:path';
import type { Model, Project } from '../../project/config/project.ts';
import { neverEnabledMessage } from '../../results/replay/neverEnabled.ts';
import type { TierSelection } from '../../base/limits/tiers.ts';
import type { ModelCheck } from '../../results/verify/verifyRun.ts';

export interface UnreachedAction {
  readonly specDirectory: string;
  readonly action: string;
  readonly text: string;
  /** The replayed models that have the action. */
  readonly models: readonly string[];
}

/**
 * The first tier must reach every action of each spec that it replays, even if another spec of the
 * directory has an action of the same name. `rest` therefore need not reach those actions again.
 */
export function unreachedActions(
  reports: readonly ModelCheck[],
  project: Project,
  tier: TierSelection,
): UnreachedAction[] {
  const firstTierModels = project.models.filter(
    ({ row }) => row.tier === 'first' && row.mode === 'check' && row.replay,
  );
  const totals = new Map<string, UnreachedAction & { edges: number }>();
  for (const { name, room: specDirectory, actions } of reports) {
    const model = project.models.find((each) => each.name === name)!;
    const scope =
      tier === 'first'
        ? `the first tier of ${basename(model.binding?.spec ?? model.module, '.tla')}`
        : 'any of them';
    for (const { action, edges } of actions) {
      if (tier === 'rest' && firstTierModels.some((first) => hasAction(first, model, action)))
        continue;
      const key = JSON.stringify([specDirectory, scope, action]);
      const text = `no model that was replayed reaches ${neverEnabledMessage(action, scope)}`;
      totals.set(key, {
        specDirectory,
        action,
        text,
        models: [...(totals.get(key)?.models ?? []), name],
        edges: edges + (totals.get(key)?.edges ?? 0),
      });
    }
  }
  return [...totals.values()].filter(({ edges }) => edges === 0);
}

/** An adapter's actions are unknown until it starts, but the same for the same module. */
function hasAction(first: Model, { specDirectory, exec, module }: Model, action: string): boolean {
  const isSameAdapter = first.exec === exec && first.module === module;
  return first.specDirectory === specDirectory && (first.bound?.includes(action) ?? isSameAdapter);
}
