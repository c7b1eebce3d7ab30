/** Finds the parts of an accepted log that could have had other values. */
import { gap, type Gap } from '../../../base/verdict/findings.ts';
import { entryLocation } from '../../../results/model/logText.ts';
import {
  Logged,
  type HostedPath,
  type LogField,
  type Part,
} from '../../../tla/engine/entry/hosted.ts';
import { isSame, type Fcn } from '../../../tla/engine/entry/values.ts';
import type { LogEntry } from '../../../tla/value/conjunct.ts';
import { scalarsOf, type LogStepper } from './logStepper.ts';

/** The steps that match one entry: any silent ones, and then the one that moves the cursor. */
export interface Match {
  readonly entry: LogEntry;
  readonly part: Part;
  readonly steps: readonly { readonly from: HostedPath; readonly to: HostedPath }[];
}

const fieldOf = ([whole, i]: Part): LogField | undefined =>
  whole instanceof Logged ? whole.field.child(whole.domain.keys[i]!) : undefined;

const isCompared = (stepper: LogStepper, { steps }: Match, parts: readonly Part[]): boolean =>
  parts.length > 0 &&
  !steps.every(({ from, to }) =>
    stepper
      .corruptedSuccessors(from, parts)
      ?.some((next) => next.every((value, i) => isSame(value, to.state[i]!))),
  );

/** The outermost fields that the spec has selected in no entry. */
function unselectedParts([whole, index]: Part): Part[] {
  const value = whole.values[index];
  if (!(value instanceof Logged)) return [];
  // A record of which no field is selected is used as a whole.
  if (!value.entry && ![...value.field.children.values()].some((f) => f.isSelected)) return [];
  return value.values.flatMap((_, i): Part[] => {
    const isSelected = value.domain.isSequence || fieldOf([value, i])!.isSelected;
    return isSelected ? unselectedParts([value, i]) : [[value, i]];
  });
}

/** A spec may also compare a record as a whole, so each field is corrupted to confirm. */
export function unreadFields(stepper: LogStepper, matches: readonly Match[]): Gap[] {
  const unread = new Map<LogField, LogEntry>();
  const compared = new Set<LogField>();
  const shapes = new Map<string, number>();
  for (const match of matches) {
    const parts = unselectedParts(match.part).filter((each) => !compared.has(fieldOf(each)!));
    // Entries with the same fields are tested less and less often.
    const shape = parts.map((each) => fieldOf(each)!.path).join();
    const count = shapes.set(shape, (shapes.get(shape) ?? 0) + 1).get(shape)!;
    if (count > 100 && !Number.isInteger(Math.sqrt(count))) continue;
    const isAnyCompared = isCompared(stepper, match, parts);
    for (const part of parts)
      if (isAnyCompared && isCompared(stepper, match, [part])) compared.add(fieldOf(part)!);
      else if (!unread.has(fieldOf(part)!)) unread.set(fieldOf(part)!, match.entry);
  }
  return [...unread]
    .filter(([field]) => !compared.has(field))
    .map(([{ path: name }, entry]) =>
      gap('unread-field', `the spec never reads ${name} (${entryLocation(entry)})`, { name }),
    );
}

/** Finds entries that the cursor has passed unread. A spec may also compare all of them as wholes. */
export function unreadEntries({ values }: Fcn): Gap[] {
  const unread = values.flatMap((v) => (v instanceof Logged && !v.isRead && v.entry) || []);
  if (unread.length === 0 || unread.length === values.length) return [];
  return [gap('unread-field', `the spec reads no field of ${entryLocation(unread[0]!())}`)];
}

/** Finds an entry that the spec reads and then accepts whatever it says, as an OTHER arm does. */
export function skippedEntry(stepper: LogStepper, matches: readonly Match[]): Gap[] {
  const skipped = matches.find((match) => {
    const { part, steps } = match;
    if (isCompared(stepper, match, [part])) return false;
    if (stepper.readCount(steps.at(-1)!.from, part[0], part[1] + 1) === 0) return false;
    // An event that changes nothing may reach an OTHER arm only because its name was corrupted.
    const scalars = scalarsOf(part);
    return scalars.length > 0 && !scalars.some((each) => isCompared(stepper, match, [each]));
  });
  if (skipped?.entry.line === undefined) return [];
  const text = `the spec accepts ${entryLocation(skipped.entry)} whatever it says`;
  const next = 'Name each kind of event that the spec may skip, and let it reject all others.';
  return [gap('unrecorded-value', text, { next })];
}

/**
 * Finds a field that contradicts the new value of a variable and is ignored, although the spec
 * compares that field in other entries, where it agrees with the variable.
 */
export function uncomparedField(stepper: LogStepper, matches: readonly Match[]): Gap[] {
  for (const [v, variable] of stepper.code.variables.entries()) {
    const uses = matches.flatMap((match) => {
      const { from, to } = match.steps.at(-1)!;
      if (match.entry.line === undefined || isSame(from.state[v]!, to.state[v]!)) return [];
      const agrees = ([whole, i]: Part): boolean => whole.values[i] === to.state[v];
      return scalarsOf(match.part).map((part) => ({ match, part, agrees: agrees(part) }));
    });
    const matters = ({ match, part }: (typeof uses)[0]): boolean =>
      isCompared(stepper, match, [part]);
    for (const group of Map.groupBy(uses, ({ part }) => fieldOf(part)).values()) {
      const agreeing = group.filter(({ agrees }) => agrees);
      const differing = group.filter(({ agrees }) => !agrees);
      // A single agreement may be a coincidence.
      if (agreeing.length < 2 || differing.length === 0) continue;
      if (differing.some(matters) || !agreeing.some(matters)) continue;
      const { match, part } = differing[0]!;
      if (matches.some((each) => isCompared(stepper, each, [part]))) continue;
      const text = `${entryLocation(match.entry)} disagrees with the new value of ${variable}, in a field that the spec compares only for other events`;
      return [gap('ignored-field', text, { next: 'Compare the field in every action.' })];
    }
  }
  return [];
}
