// Loads a model's program (its spec and cfg compiled to JavaScript) from the cache, or compiles it.
// The cache key covers everything that the program depends on: the spec, the cfg and this toolkit.

import { setImmediate } from 'node:timers/promises';
import { deserialize, serialize } from 'node:v8';
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { Cache, cacheKey } from '../../base/cache/cache.ts';
import { hashToolkitSources } from '../../base/installation/toolkitHash.ts';
import { contentKey, guardContent } from '../spec/contentKey.ts';
import type { Requirement } from '../spec/requirements.ts';
import type { SpecSource } from '../spec/loadSpec.ts';
import type { Action } from './actionSteps.ts';
import type { MemoizedCode } from './memo/searchMemo.ts';
import {
  startProgram,
  fromBytes,
  toBytes,
  type ProbedActions,
  type Program,
  type ProgramHost,
} from './program.ts';
import type { ProgramWithSource } from './readProgram.ts';
import { withPortableForm } from './search/portableProgram.ts';
import { FirstSeenOrder, type OrderRules } from './value/tlcOrder.ts';
import type { GuardUnit } from './compile/probes.ts';

export interface ModelSource extends SpecSource {
  readonly cfgText: string;
  /** Also compiles the functions that find which action, if any, allows a given step. */
  readonly withStepCheck?: boolean;
  /** Also provides `Program.probedActions`, which explain why no action allows a given step. */
  readonly explainsSteps?: boolean;
  /** Also compiles the temporal properties and the fairness, which the engine may not support. */
  readonly withTemporal?: boolean;
  /** Without `withTemporal`: checks the safety formulas inside the temporal properties. */
  readonly withNestedSafety?: boolean;
  /** An operator that needs Java or a host is refused only when it is evaluated. */
  readonly refusesLate?: boolean;
  /** Bypasses the cache, which hundreds of programs that run once would only fill. */
  readonly isSingleUse?: boolean;
  /** Finds successors in the order in which TLC does. */
  readonly inTlcOrder?: boolean;
  /**
   * For `readProgram` only: evaluates the operators that read files or query the running search.
   */
  readonly host?: ProgramHost;
  /** The actions that the program can run separately. A program with actions is not cached. */
  readonly actions?: readonly Action[];
  /**
   * With `actions`: running an action reports each guard that it evaluates. See
   * `Program.watchGuards`.
   */
  readonly reportsGuards?: GuardUnit;
  /**
   * With `actions`: evaluated as the program's action properties, in place of the properties of the
   * cfg.
   */
  readonly requirements?: readonly Requirement[];
  /** With `actions`: replaces the order of strings that follows from the spec and `cfgText`. */
  readonly stringOrder?: readonly string[];
}

interface CachedProgram {
  /** The serialized `CompiledSpec`. */
  readonly compiledSpec: Uint8Array;
  /**
   * The serialized variant that tracks source positions. It is compressed, because it is rarely
   * needed.
   */
  readonly trackingVariant: Uint8Array;
  /** The serialized `MemoizedCode`, if there is any. It is compressed, because only a long search needs it. */
  readonly memoizedCode: Uint8Array | undefined;
  /** The serialized `ProbedActions`, if there are any. They are compressed, because only a rejected step needs them. */
  readonly probedActions: Uint8Array | undefined;
  /** The rules that reproduce TLC's order of values. */
  readonly rules: OrderRules;
  /** V8's code cache. */
  readonly codeCache: Uint8Array;
}

/** Throws `UnsupportedError` for constructs that the engine does not implement. */
export async function loadProgram(source: ModelSource): Promise<Program> {
  const specContentKey = await contentKey(source);
  const engineVersion = [hashToolkitSources('tla/engine'), process.version, process.arch];
  const key = cacheKey([
    specContentKey,
    'program',
    ...engineVersion,
    source.cfgText,
    String(source.withStepCheck === true),
    String(source.explainsSteps === true),
    String(source.inTlcOrder === true),
    String(source.withTemporal === true),
    String(source.withNestedSafety === true),
    String(source.refusesLate === true),
  ]);
  const cache = new Cache({ warn: () => undefined });
  const isCacheable = source.actions === undefined && source.isSingleUse !== true;
  const cached = isCacheable ? await cache.get(key, { isCode: true }) : undefined;
  if (cached !== undefined) return restoreProgram(deserialize(cached) as CachedProgram);
  const isUnchanged = guardContent(source, specContentKey);
  const { loadSyntax } = await import('../spec/loadSpec.ts');
  const { readProgram } = await import('./readProgram.ts');
  const compiledProgram = await readProgram(source, await loadSyntax(source, specContentKey));
  // If caching fails, the program is compiled again next time.
  if (isCacheable && (await isUnchanged()))
    storeProgram(cache, key, compiledProgram).catch(() => undefined);
  return compiledProgram.program;
}

/**
 * Caches the program. It lets the caller run first, so that V8's code cache covers the functions
 * that were run.
 */
async function storeProgram(
  cache: Cache,
  key: string,
  { program, compiledSpec, trackingVariant, memoizedCode, probedActions, rules }: ProgramWithSource,
): Promise<void> {
  await setImmediate();
  const [memoized, probed] = [memoizedCode(), probedActions()];
  const cached: CachedProgram = {
    compiledSpec: toBytes(compiledSpec),
    trackingVariant: deflateRawSync(toBytes(trackingVariant()), { level: 1 }),
    memoizedCode: memoized && deflateRawSync(toBytes(memoized), { level: 1 }),
    probedActions: probed && deflateRawSync(toBytes(probed), { level: 1 }),
    rules,
    codeCache: program.compiled(),
  };
  await cache.put(key, serialize(cached));
}

function restoreProgram({
  compiledSpec,
  trackingVariant,
  memoizedCode,
  probedActions,
  rules,
  codeCache,
}: CachedProgram): Program {
  const order = new FirstSeenOrder(rules);
  const startTracking = (): Program =>
    startProgram(fromBytes(inflateRawSync(trackingVariant)), {
      order,
      trackingVariant: startTracking,
    });
  const program = startProgram(fromBytes(compiledSpec), {
    order,
    trackingVariant: startTracking,
    memoizedCode: () => memoizedCode && fromBytes<MemoizedCode>(inflateRawSync(memoizedCode)),
    probedActions: () => probedActions && fromBytes<ProbedActions>(inflateRawSync(probedActions)),
    compiled: Buffer.from(codeCache),
  });
  return withPortableForm(program, () => ({
    compiledSpec,
    memoizedCode: memoizedCode && inflateRawSync(memoizedCode),
    rules,
  }));
}
