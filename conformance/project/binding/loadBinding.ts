/**
 * Loads a binding from a module, which must export exactly one. The module is loaded afresh from
 * the given path, which may be a patched copy, as in mutation testing.
 */
import { importScopeOf } from '../../base/userCode/guardedImport.ts';
import { loadModule } from '../../base/userCode/loadModule.ts';
import { onlyExport } from '../../base/userCode/onlyExport.ts';
import { loadWithSendGuard } from '../../base/userCode/sendGuard.ts';
import { noteImport } from '../../base/runtime/storeScopes.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import type { Binding } from './binding.ts';
import {
  checkSubjects,
  explainIncomplete,
  rejectUnknownFields,
  rejectUnknownRecordedFields,
} from './fields.ts';
import { isRecordedSpec, type RecordedSpec } from './recordedSpec.ts';
import type { RunningBinding } from './runningBinding.ts';
import { hasSpec } from './specFreeBinding.ts';

export type AnyBinding = Binding<unknown>;
export type AnyRunningBinding = RunningBinding<unknown>;

export function isPure(value: unknown): value is AnyBinding {
  if (typeof value !== 'object' || value === null) return false;
  const { spec, init, actions, view } = value as Record<string, unknown>;
  return (
    typeof spec === 'string' &&
    typeof init === 'function' &&
    typeof actions === 'object' &&
    typeof view === 'function'
  );
}

/** A binding without a spec counts too, although its `spec` and maybe its `observe` are absent. */
export function isRunning(value: unknown): value is AnyRunningBinding {
  if (typeof value !== 'object' || value === null) return false;
  const { spec, start, actions, observe } = value as Record<string, unknown>;
  return (
    typeof start === 'function' &&
    typeof actions === 'object' &&
    (spec === undefined
      ? typeof Reflect.get(value, 'name') === 'string'
      : typeof spec === 'string' && typeof observe === 'function')
  );
}

/**
 * Loads the module's only binding, which may be pure (for pure functions) or running (for stateful
 * or asynchronous code).
 */
export async function loadAnyBinding(
  path: string,
  cacheFolder?: string,
  timeoutMs?: number,
): Promise<AnyBinding | AnyRunningBinding> {
  return (await loadExportedBinding(path, cacheFolder, timeoutMs)).binding;
}

interface ExportedBinding {
  readonly name: string;
  readonly binding: AnyBinding | AnyRunningBinding;
}

/** Like `loadAnyBinding`, but also returns the name under which the binding is exported. */
export async function loadExportedBinding(
  path: string,
  cacheFolder?: string,
  timeoutMs?: number,
): Promise<ExportedBinding> {
  const options = { timeoutMs, ...(cacheFolder !== undefined && { cacheFolder }) };
  const module = await loadWithSendGuard(path, () => loadModule(path, options));
  const exported = findBinding(module, path);
  noteImport(exported.binding.name, importScopeOf(module));
  return exported;
}

const isBinding = (value: unknown): value is AnyBinding | AnyRunningBinding =>
  isPure(value) || isRunning(value);

/** A module may also export the part without a spec from which it builds its binding. */
function isCommonPart(
  part: ExportedBinding['binding'],
  whole: ExportedBinding['binding'],
): boolean {
  const isKept = ([field, value]: [string, unknown]): boolean =>
    field === 'name' || field === 'args' || Reflect.get(whole, field) === value;
  return !hasSpec(part) && hasSpec(whole) && Object.entries(part).every(isKept);
}

function findBinding(module: Record<string, unknown>, path: string): ExportedBinding {
  const candidates = [...new Set(Object.values(module).filter(isBinding))];
  const exportedBindings = candidates.filter(
    (part) => !candidates.some((whole) => isCommonPart(part, whole)),
  );
  const [binding] = exportedBindings;
  if (binding !== undefined && exportedBindings.length === 1) {
    rejectUnknownFields(binding);
    if (isRunning(binding)) checkSubjects(binding);
    return { name: Object.keys(module).find((name) => module[name] === binding)!, binding };
  }
  const incomplete = binding === undefined ? explainIncomplete(module) : undefined;
  if (incomplete !== undefined)
    throw new UsageError('no-binding', `${path}: ${incomplete.problem}`, incomplete.next);
  throw new UsageError(
    'no-binding',
    `${path} exports ${exportedBindings.length} bindings, not one`,
    'Export exactly one result of defineBinding or defineRunningBinding per file, as in `export const binding = defineBinding({ … })`.',
  );
}

/** Loads the module's `RecordedSpec`, or returns undefined if it exports none. */
export async function loadRecordedSpec(
  path: string,
  cacheFolder: string,
): Promise<RecordedSpec | undefined> {
  const module = await loadModule(path, { cacheFolder });
  // A module may also export the original of which its default export is a copy.
  const spec = isRecordedSpec(module['default'])
    ? module['default']
    : onlyRecordedSpec(module, path);
  if (spec !== undefined) rejectUnknownRecordedFields(spec);
  return spec;
}

/** A binding describes recordings too, so it is a rival of a recorded spec. */
function onlyRecordedSpec(module: Record<string, unknown>, path: string): RecordedSpec | undefined {
  if (!Object.values(module).some(isRecordedSpec)) return undefined;
  const rivals = Object.entries(module).filter(
    ([, value]) => isRecordedSpec(value) || (isBinding(value) && hasSpec(value)),
  );
  return onlyExport(path, 'spec', rivals) as RecordedSpec;
}
