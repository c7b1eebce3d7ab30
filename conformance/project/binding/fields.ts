/**
 * Validates the fields of a binding at run time, because bindings are loaded without type checking.
 * A pure binding maps a spec to pure functions, and a running binding maps it to stateful or
 * asynchronous code.
 */
import { UsageError } from '../../base/errors/usageError.ts';
import { gap, type Gap } from '../../base/verdict/findings.ts';
import type { Binding } from './binding.ts';
import { describeValue } from './contract.ts';
import type { RuntimeOptions } from '../../base/runtime/runtime.ts';
import type { OverlapOptions, RunningBinding } from './runningBinding.ts';

/**
 * Returns the list of field names unchanged. A call compiles only if it lists every field of
 * `Fields`.
 */
export const exhaustiveFieldList =
  <Fields>() =>
  <const Name extends string>(
    names: readonly Name[] & ([Exclude<keyof Fields, Name>] extends [never] ? unknown : never),
  ): readonly string[] =>
    names;

const commonFields = [
  'name',
  'spec',
  'model',
  'ignored',
  'waivers',
  'hidden',
  'libraries',
  'actions',
  'choices',
  'history',
  'lower',
  'silent',
  'silentMax',
  'skipProperties',
  'composed',
  'optional',
] as const;
const pureFields = exhaustiveFieldList<Binding<unknown>>()([
  ...commonFields,
  'init',
  'decode',
  'view',
  'key',
]);
const runningFields = exhaustiveFieldList<RunningBinding<unknown>>()([
  ...commonFields,
  'start',
  'observe',
  'stop',
  'close',
  'stepMs',
  'subjects',
  'refines',
  'deterministic',
  'overlap',
]);

const nestedFields = {
  overlap: exhaustiveFieldList<OverlapOptions>()([
    'except',
    'strict',
    'caller',
    'faults',
    'recovers',
    'waits',
    'timers',
    'errors',
    'refusals',
    'results',
    'stale',
    'unordered',
  ]),
  deterministic: exhaustiveFieldList<RuntimeOptions>()(['now', 'autoAdvance']),
};

export interface UnknownSetting {
  readonly field: string;
  readonly text: string;
}

/**
 * Lists the fields that have no effect. These are not errors, because a binding may store its own
 * helpers in extra fields.
 */
export function unknownSettings(binding: { readonly name: string }): UnknownSetting[] {
  const isSpecFree = Reflect.get(binding, 'spec') === undefined;
  const isRunning = 'start' in binding && (isSpecFree || 'observe' in binding);
  const [validFields, otherKindFields] = isRunning
    ? [isSpecFree ? [...runningFields, 'args'] : runningFields, pureFields]
    : [pureFields, runningFields];
  const owner = `binding ${binding.name}`;
  const outer = unknownFields(owner, binding, validFields, (field) =>
    otherKindFields.includes(field)
      ? `it applies only to ${isRunning ? 'pure' : 'running'} bindings`
      : undefined,
  );
  const nested = Object.entries(isRunning ? nestedFields : {}).flatMap(([key, fields]) => {
    const value: unknown = Reflect.get(binding, key);
    const isObject = typeof value === 'object' && value !== null;
    return isObject ? unknownFields(`\`${key}\` of ${owner}`, value, fields) : [];
  });
  return [...outer, ...nested];
}

const requiredTypes = {
  pure: { spec: 'string', init: 'function', view: 'function', actions: 'object' },
  running: { spec: 'string', start: 'function', observe: 'function', actions: 'object' },
};

/** Explains why the export of a module that looks most like a binding is none. */
export function explainIncomplete(module: object): { problem: string; next: string } | undefined {
  const candidates = Object.entries(module).flatMap(([name, value]: [string, unknown]) =>
    Object.entries(requiredTypes).map(([kind, types]) => {
      const fields = Object(value) as Record<string, unknown>;
      const wrong = Object.entries(types).filter(([field, type]) => typeof fields[field] !== type);
      return { name, kind, fields, wrong };
    }),
  );
  const [nearest] = candidates.sort((a, b) => a.wrong.length - b.wrong.length);
  if (nearest === undefined || nearest.wrong.length > 2) return undefined;
  const { name, kind, fields, wrong } = nearest;
  const problems = wrong.map(([field, type]) =>
    field in fields
      ? `its \`${field}\` is ${describeValue(fields[field])}, not ${type === 'object' ? 'an' : 'a'} ${type}`
      : `it has no \`${field}\``,
  );
  const known = kind === 'pure' ? pureFields : runningFields;
  const others = Object.keys(fields).filter((field) => !known.includes(field));
  const unknown =
    others.length === 0 ? '' : `; a ${kind} binding has no \`${others.join('`, `')}\``;
  return {
    problem: `the export ${name} is not a ${kind} binding: ${problems.join(', and ')}${unknown}`,
    next: 'Give a binding `spec` (the path of the .tla file) and `actions`. defineBinding also needs the functions `init` and `view`, and defineRunningBinding `start` and `observe`.',
  };
}

export function unknownFields(
  owner: string,
  settings: object,
  validFields: readonly string[],
  hintFor: (field: string) => string | undefined = () => undefined,
): UnknownSetting[] {
  return Object.keys(settings)
    .filter((field) => !validFields.includes(field))
    .map((field) => {
      const similarField = validFields.find((known) => isSimilar(known, field));
      const hint = hintFor(field) ?? (similarField && `did you mean \`${similarField}\`?`);
      const text = `${owner} has an unknown field \`${field}\`, which is ignored`;
      return { field, text: hint === undefined ? text : `${text}; ${hint}` };
    });
}

/** Like `rejectUnknownOptions`, for the calls of a test, which report an unknown option as a gap. */
export function unknownOptionGaps(owner: string, options: object, known: readonly string[]): Gap[] {
  return unknownFields(owner, options, known).map(({ field, text }) =>
    gap('unknown-setting', text, { name: field }),
  );
}

/** JavaScript callers have no type checker, and a misspelt option would silently turn a check off. */
export function rejectUnknownOptions(
  functionName: string,
  options: object,
  validNames: readonly string[],
): void {
  const unknown = Object.keys(options).find((name) => !validNames.includes(name));
  if (unknown === undefined) return;
  const next = `Its options are ${validNames.toSorted().join(', ')}.`;
  throw new UsageError('unknown-option', `${functionName} has no option \`${unknown}\``, next);
}

const isSimilar = (a: string, b: string): boolean =>
  a.slice(0, 4).toLowerCase() === b.slice(0, 4).toLowerCase();

/** Throws unless `subjects`, the number of instances that may exist at once, is in range. */
export function checkSubjects({ name, subjects = 1 }: RunningBinding<unknown>): void {
  if (Number.isInteger(subjects) && subjects >= 1 && subjects <= 1024) return;
  throw new UsageError(
    'subjects',
    `\`subjects\` of binding ${name} is ${String(subjects)}, not a whole number from 1 to 1024`,
    'Give the number of instances that may exist at once, or remove the field.',
  );
}
