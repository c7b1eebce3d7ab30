/**
 * Notes the actions that are counted under the name of a helper. Their common count cannot show that
 * one of them was never taken, so the stored states are searched for one that enables each.
 */
import type { Value } from '../../../tla/engine/entry/values.ts';
import { renamedActions, type RenamedAction } from '../../../tla/spec/renamedActions.ts';
import { shortName } from '../../../tla/spec/routes.ts';
import type { SpecSyntax } from '../../../tla/spec/syntax.ts';
import type { TlcCoverage } from '../../../tla/tlc/result.ts';
import { EngineSystem, fixedTable } from '../../../tla/transitions/engineSystem.ts';
import type { CheckContext, RenamingNote, SearchOutcome, VisitedStates } from '../checkTypes.ts';
import { modelSource } from '../engineSearch.ts';
import { placeOf } from '../handlers.ts';
import { witnessOrder } from './scanOrder.ts';
import { unlessUnsupported } from './staticLints.ts';

const statesPerSlice = 256;

function* neverEnabled(
  system: EngineSystem,
  names: readonly string[],
  { states }: VisitedStates,
): Generator<void, ReadonlySet<string>> {
  const pending = new Set(names);
  const state: Value[] = [];
  let count = 0;
  for (const index of witnessOrder(states.size)) {
    states.read(index, state);
    for (const action of pending)
      if (system.isEnabled(state, { action, args: new Map() })) pending.delete(action);
    if (pending.size === 0) break;
    if (++count % statesPerSlice === 0) yield;
  }
  return pending;
}

export async function renamingNotes(
  syntax: SpecSyntax,
  search: { context: CheckContext; outcome: SearchOutcome; visited: VisitedStates | undefined },
  run: <T>(work: Generator<void, T>) => Promise<T>,
): Promise<RenamingNote[]> {
  const { context, outcome, visited } = search;
  const renamed = renamedActions(syntax, context.model.cfg);
  const merged = outcome.search.verdict === 'ok' ? renamed.filter((each) => each.mergedInto) : [];
  const findIdle = async (all: VisitedStates): Promise<ReadonlySet<string>> => {
    const actions = merged.map(({ action, routes }) => ({
      name: action.id,
      params: [],
      routes: routes(),
    }));
    const system = await EngineSystem.load(modelSource(context), fixedTable(actions));
    const names = actions.map(({ name }) => name);
    return run(neverEnabled(system, names, all));
  };
  const idle =
    merged.length > 0 && visited?.isComplete
      ? await unlessUnsupported(() => findIdle(visited))
      : undefined;
  const rows = [...outcome.search.coverage, ...(outcome.actionCounts ?? [])];
  const rowOf = ({ action, mergedInto }: RenamedAction): TlcCoverage => {
    const helper = shortName(mergedInto!);
    const isHelperTaken = rows.some((row) => row.action === helper && row.generated > 0);
    // A project that accepts the helper's gap has accepted those of its callers.
    return {
      ...placeOf(action),
      distinct: 0,
      generated: 0,
      ...(!isHelperTaken && { idleGroup: helper }),
    };
  };
  return renamed.map((each) => {
    const isUnknown = idle === undefined && merged.includes(each);
    return {
      span: each.action.span,
      message: isUnknown
        ? `${each.note} This check cannot tell whether it was ever taken.`
        : each.note,
      ...(idle?.has(each.action.id) && { neverTaken: rowOf(each) }),
    };
  });
}
