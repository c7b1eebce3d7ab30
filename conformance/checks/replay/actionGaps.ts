/**
 * The gaps of the actions that a passing replay has not taken in full. An action that the code never
 * took blocks if the whole model was replayed, since code that always refuses it would pass. In a part
 * of the model, it is only a limit of coverage.
 */
import { gap, type Gap } from '../../base/verdict/findings.ts';
import type { GapId } from '../../base/verdict/gapKinds.ts';
import { replayGaps } from '../../base/verdict/gaps/replay.ts';
import { neverEnabledMessage } from '../../results/replay/neverEnabled.ts';
import { offeredActions } from './distinct/behindFailures.ts';
import { longerRunAdvice } from './longerRunAdvice.ts';
import type { Comparison } from './replay.ts';
import type { ReplaySettings, Shard } from './shards/shard.ts';
import { appliedWaivers, waivedReason } from './waivers/waiverGaps.ts';

export interface ActionCount {
  readonly action: string;
  /** The distinct edges or, without a graph, the steps that matched the model. */
  readonly taken: number;
  /** Absent without a graph. */
  readonly edges?: number;
}

type Run = Pick<Comparison, 'binding' | 'gaps' | 'waivers' | 'coverage'> &
  Partial<Pick<Comparison, 'target'>>;

interface Extent {
  readonly settings: ReplaySettings;
  readonly shard: Shard;
}

export const shardReason = 'requested with --shard';

/** The gap of a trace whose end did not run. The user has asked for a file's steps, but not for a simulation's. */
export const cutTraceId = (mode: ReplaySettings['mode']): GapId =>
  mode === 'trace' ? 'truncated-trace' : 'untaken-edges';

export function actionGaps(run: Run, extent: Extent, actions: readonly ActionCount[]): Gap[] {
  return actions.flatMap(({ action: name, taken, edges }) => {
    if (edges === 0) {
      const next = 'Change the constants in the cfg so that the guard of this action can be true.';
      return gap('unchecked-action', neverEnabledMessage(name), { name, next });
    }
    if (taken === 0) return neverTakenGaps(name, run, extent);
    if (edges === undefined || taken === edges || !coversGraph(extent)) return [];
    return gap('untaken-edges', `${name}: ${taken} of ${edges} transitions taken`, {
      items: [{ content: name, count: edges - taken }],
      name,
      next: ignoredAdvice(run) ?? replayGaps['untaken-edges'].next,
      accepted: reasonForFewerEdges(run),
    });
  });
}

const coversGraph = ({ settings, shard }: Extent): boolean =>
  ['default', 'edges', 'tours'].includes(settings.mode) && shard.count === 1;

const waivedActions = (run: Run): (string | undefined)[] =>
  appliedWaivers(run).flatMap(({ isRace, action }) => (isRace ? [] : [action]));

function isBehindKnownBug(name: string, run: Run): boolean {
  const waived = waivedActions(run);
  if (waived.length === 0) return false;
  return waived.includes(name) || !offeredActions(run.target!.graph!, run.coverage!).has(name);
}

function neverTakenGaps(name: string, run: Run, extent: Extent): Gap[] {
  // A binding without a spec has already said why.
  if (run.gaps.some((each) => each.id === 'untaken-action' && each.name === name)) return [];
  const { mode, coverage } = extent.settings;
  const refines = run.binding?.refines === true;
  const text =
    mode === 'guided'
      ? `no sampled path took ${name}`
      : `${name}: never taken by the code${refines ? ', which `refines` permits' : ''}`;
  const waived = waivedActions(run);
  const visitsOnlyStates = mode !== 'edges' && coverage === 'state';
  if (coversGraph(extent) && !visitsOnlyStates && !isBehindKnownBug(name, run))
    return [gap('untaken-action', text, { name, next: neverTakenAdvice(run) })];
  const advice = longerRunAdvice[mode] ?? {
    next: waived.length > 0 ? 'Correct the known bugs.' : 'Replay without --shard and --coverage.',
  };
  const leftToOtherShards = extent.shard.count > 1 && { accepted: shardReason };
  const knownBug = waived.includes(name) && { accepted: waivedReason };
  return [gap('untaken-edges', text, { name, ...advice, ...leftToOtherShards, ...knownBug })];
}

function neverTakenAdvice(run: Run): string {
  if (run.binding?.refines === true)
    return 'Remove `refines` from the binding, to get a path on which the code refuses it.';
  return ignoredAdvice(run) ?? replayGaps['untaken-action'].next;
}

function ignoredAdvice({ binding }: Run): string | undefined {
  if (binding === undefined || binding.ignored.length === 0) return undefined;
  return `Move ${binding.ignored.join(', ')} from the binding's \`ignored\` to its \`actions\`, so that the code reaches every state.`;
}

function reasonForFewerEdges(run: Run): string | undefined {
  if (run.binding?.refines === true)
    return '`refines` in the binding lets the code do less than the spec';
  const isWaived = waivedActions(run).length > 0 && ignoredAdvice(run) === undefined;
  return isWaived ? waivedReason : undefined;
}
