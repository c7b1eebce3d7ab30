/**
 * Validates the fields of a binding at run time, because bindings are loaded without type checking.
 */
import { UsageError } from '../sources/usageError.ts';
import type { Binding } from './binding.ts';
import type { RunningBinding } from './runningBinding.ts';

/** Does not compile unless every field of the interface is listed. */
const listing =
  <Of>() =>
  <const Name extends string>(
    names: readonly Name[] & ([Exclude<keyof Of, Name>] extends [never] ? unknown : never),
  ): readonly string[] =>
    names;

const common = [
  'name',
  'spec',
  'model',
  'ignored',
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
const pureFields = listing<Binding<unknown>>()([...common, 'init', 'decode', 'view', 'key']);
const runningFields = listing<RunningBinding<unknown>>()([
  ...common,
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

/**
 * Returns a warning for each unknown field. These are not errors, because a binding may store its
 * own helpers in extra fields.
 */
export function unknownFields(binding: { readonly name: string }): string[] {
  const isRunning = 'observe' in binding && 'start' in binding;
  const [own, other] = isRunning ? [runningFields, pureFields] : [pureFields, runningFields];
  return Object.keys(binding)
    .filter((field) => !own.includes(field))
    .map((field) => {
      const similar = own.find((known) => isSimilar(known, field));
      const hint = other.includes(field)
        ? `; it applies only to ${isRunning ? 'pure' : 'running'} bindings`
        : similar === undefined
          ? ''
          : `; did you mean \`${similar}\`?`;
      return `binding ${binding.name} has an unknown field \`${field}\`, which is ignored${hint}`;
    });
}

const isSimilar = (a: string, b: string): boolean =>
  a.slice(0, 4).toLowerCase() === b.slice(0, 4).toLowerCase();

export function checkSubjects({ name, subjects = 1 }: RunningBinding<unknown>): void {
  if (Number.isInteger(subjects) && subjects >= 1 && subjects <= 1024) return;
  throw new UsageError(
    'subjects',
    `\`subjects\` of binding ${name} is ${String(subjects)}, not a whole number from 1 to 1024`,
    'Give the number of instances that may exist at once, or remove the field.',
  );
}
