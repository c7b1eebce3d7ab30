/**
 * Lets one run of TLC both check a model with a CONSTRAINT and dump the steps that cross it.
 *
 * Under a CONSTRAINT, TLC checks invariants and action properties on every successor of a state within
 * the bound, and then discards those beyond it. The wrapper of `crossesBound` keeps these, with a
 * self-loop as their only step. Both searches thus check the same states and steps, and find the same
 * deadlocks. They differ in their counts, and in liveness, to which the self-loops add behaviours.
 *
 * Invariant: only a pass is taken from such a run. Anything else is decided by the user's own cfg.
 */
import type { StateGraph } from '../graph/graph.ts';
import { findUnrepeatableName } from '../modules/repeatable.ts';
import { specClosure } from '../modules/specClosure.ts';
import { cfgTextOf } from '../tlc/cfgText.ts';
import type { TlcResult } from '../tlc/result.ts';
import type { TlcOptions } from '../tlc/run.ts';
import type { Cfg } from './cfg.ts';
import type { SpecBehaviour } from './declarations.ts';
import { boundMarker } from './wrap.ts';

/** The caller must still abandon the run if TLC announces a temporal property. */
export function canCheckAcrossBound(
  { cfg, spec }: { readonly cfg: Cfg; readonly spec: SpecBehaviour },
  options: TlcOptions,
): boolean {
  if (options.coverage || options.checkpoints) return false;
  if (cfg.actionConstraints.length > 0 || cfg.postcondition !== undefined) return false;
  if (cfg.symmetry !== undefined || cfg.view !== undefined) return false;
  // Such a model almost always checks liveness, so the attempt would waste a start of Java.
  if (spec.fairness.length > 0 && cfg.properties.length > 0) return false;
  // With `TLCGet`, a property could read the counts of the search.
  const { files } = specClosure(options.module, options.libraryPaths ?? []);
  return findUnrepeatableName(files, cfgTextOf(options.cfg)) === undefined;
}

/**
 * Returns what TLC would report under the CONSTRAINT. That is unknown if the spec has printed something,
 * or if an initial state is beyond the bound. `marked` has a self-loop on each state beyond the bound.
 */
export function resultWithinBound(marked: StateGraph, tlc: TlcResult): TlcResult | undefined {
  const { edgeOffset, edgeLabel, edgeTarget, labels } = marked;
  const marker = labels.findIndex(({ action }) => action === boundMarker);
  const isWithin = (node: number): boolean =>
    !edgeLabel.subarray(edgeOffset[node], edgeOffset[node + 1]).includes(marker);
  let level = [...marked.initial];
  if (tlc.prints.length > 0 || level.length === 0 || !level.every(isWithin)) return undefined;

  const isSeen = new Uint8Array(marked.nodeCount);
  for (const node of level) isSeen[node] = 1;
  let distinct = 0;
  let depth = 0;
  while (level.length > 0) {
    distinct += level.length;
    depth += 1;
    const next: number[] = [];
    for (const node of level) {
      for (const target of edgeTarget.subarray(edgeOffset[node], edgeOffset[node + 1])) {
        if (isSeen[target] === 0 && isWithin(target)) next.push(target);
        isSeen[target] = 1;
      }
    }
    level = next;
  }
  const selfLoops = tlc.distinct - distinct;
  return { ...tlc, distinct, depth, generated: tlc.generated - selfLoops };
}
