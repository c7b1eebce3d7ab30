/** Why the TLC at hand cannot check a model. */
import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { compositionProperty, featuresOf } from '../tlc/features.ts';
import type { SimulateMode } from '../tlc/flags.ts';
import type { Jar } from '../tlc/jar.ts';
import type { TlcResult } from '../tlc/result.ts';
import { hasIoCode, usedOperator } from '../tlc/sideEffects.ts';
import { moduleTexts } from '../tlc/stringOrder/specOrder.ts';
import type { ModelInput } from './modelInput.ts';

/** A file that is missing from TLC's temporary folder looks empty to these, and an empty log passes. */
const silentReaders = new Map([
  ['CSV', ['CSVRead', 'CSVRecords']],
  ['IOUtils', ['Deserialize']],
]);

export const silentReader = (
  { files, cfgText }: Pick<ModelInput, 'files' | 'cfgText'>,
  jar: Jar,
): string | undefined =>
  usedOperator(silentReaders, basename(files.module, '.tla'), cfgText, moduleTexts(files, jar));

const noComposition = 'does not fully support \\cdot';

export function shortfallBeforeRun(
  { cfg, cfgText, files, closure }: ModelInput,
  jar: Jar,
  allowOverrides = false,
): string | undefined {
  if (cfg?.postcondition !== undefined && !featuresOf(jar).postcondition)
    return `TLC ${jar.version} lacks POSTCONDITION`;
  if (
    closure.some((path) =>
      readFileSync(path, 'utf8').includes(`TLCGet("-D${compositionProperty}")`),
    )
  )
    return `TLC ${jar.version} ${noComposition}`;
  if (allowOverrides || !hasIoCode(jar)) return undefined;
  const reader = silentReader({ files, cfgText }, jar);
  return reader && `TLC evaluates ${reader} only with --allow-overrides`;
}

/** For a run with Java overrides, where the engine cannot take over. */
export function withReadWarning(tlc: TlcResult, model: ModelInput, jar: Jar): TlcResult {
  const reader = tlc.verdict === 'ok' ? silentReader(model, jar) : undefined;
  if (reader === undefined) return tlc;
  const warning = `TLC runs in a temporary folder, so ${reader} finds nothing at a relative path that the spec computes: use absolute paths`;
  return { ...tlc, warnings: [...tlc.warnings, warning] };
}

export function shortfallInRun(
  { verdict, kind, message = '' }: TlcResult,
  jar: Jar,
): string | undefined {
  if (verdict === 'ok' || verdict === 'violation') return undefined;
  const tlc = `TLC ${jar.version}`;
  const [, operator] = /^(.+) cannot be evaluated:/.exec(message) ?? [];
  if (kind === 'unsupported' && message.includes(' of module '))
    return operator ? `${tlc} lacks ${operator}` : message.replace(/\.$/, '');
  if (message.includes('action composition')) return `${tlc} ${noComposition}`;
  // The bound name in the copy of IOEnv that tlcInputs.ts writes.
  if (/BisimName/.test(message)) return `${tlc} lacks IOEnv of module IOUtils`;
  if (/module\.Json\.\w*[dD]eserialize/.test(message))
    return `${tlc} could not read the spec's input`;
  const isNewKey =
    !jar.rolling &&
    /TLCGet\("?(?:config|stats|generated|s:)|argument of TLC[GS]et should be/.test(message);
  return isNewKey ? `${tlc} lacks a key of TLCGet or TLCSet` : undefined;
}

/**
 * TLC 1.7 ends a random behaviour when a constraint rejects the action that it picked, where 1.8
 * picks another. A simulation whose behaviours average less than one step is therefore not a pass.
 */
export function refuseStalledSimulation(
  tlc: TlcResult,
  { simulate: { num, depth } }: SimulateMode,
  { cfg }: ModelInput,
  jar: Jar,
): TlcResult {
  const constraints = [...(cfg?.constraints ?? []), ...(cfg?.actionConstraints ?? [])];
  // Each behaviour counts its rejected step. With fewer, the spec has ended the run itself.
  const steps = tlc.generated - tlc.initial;
  const isStalled = constraints.length > 0 && depth > 2 && steps >= num && steps < 2 * num;
  if (tlc.verdict !== 'ok' || jar.rolling || !isStalled) return tlc;
  const message = `The simulation stalled: TLC ${jar.version} ends a behaviour at the first step that ${constraints.join(' or ')} rejects, and generated only ${tlc.generated} states for ${num} behaviours.`;
  return { ...tlc, verdict: 'unknown', kind: 'unsupported', message };
}
