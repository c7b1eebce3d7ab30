/**
 * Chooses between the cfg's value of a constant and the one in a run's header.
 *
 * | The header gives                                        | The run is checked with              |
 * | ------------------------------------------------------- | ------------------------------------ |
 * | What the cfg lacks, or a recorded spec leaves to it     | The header's value                   |
 * | A set of names, none taken from another constant        | The header's value                   |
 * | A number, a string, a boolean or a model value          | The cfg's, and then the header's too |
 * | Any other collection                                    | The header's, and then the cfg's too |
 *
 * Invariant: a program can name its participants, but cannot pass by stating its own limit.
 */
import { UsageError } from '../../base/errors/usageError.ts';
import { gap, type Gap } from '../../base/verdict/findings.ts';
import type { Values } from '../../project/recording/recording.ts';
import type { Cfg } from '../../tla/spec/cfg.ts';
import { canonicalText, ValueTable } from '../../tla/value/table.ts';
import { isModelValue, type TlaValue } from '../../tla/value/value.ts';
import { ValueError } from '../../tla/value/valueError.ts';
import type { LoadedModel } from './loadModel.ts';

export interface RunConstants {
  /** The header's values that replace the cfg's. */
  readonly values: Values;
  readonly notes: readonly string[];
  readonly gaps: readonly Gap[];
  /** Present if the run must also pass with other values, or else have this gap. */
  readonly conflict: { readonly values: Values; readonly gap: Gap } | undefined;
}

const isName = (value: TlaValue): boolean => typeof value === 'string' || isModelValue(value);
const isScalar = (value: TlaValue): boolean => typeof value !== 'object' || isModelValue(value);

export function settleConstants(model: LoadedModel, run: string, header: Values): RunConstants {
  const table = new ValueTable();
  const inCfg = header.size === 0 ? new Map<string, TlaValue>() : literalsOf(model.cfg, table);
  const values = new Map(header);
  const otherValues = new Map(header);
  const notes: string[] = [];
  const gaps: Gap[] = [];
  const conflicting: string[] = [];
  for (const [name, value] of header) {
    const own = inCfg.get(name);
    if (isLeftToRuns(model, name)) continue;
    if (own !== undefined && table.intern(own) === table.intern(value)) continue;
    if (isScalar(value) || (own !== undefined && isScalar(own))) {
      values.delete(name);
      conflicting.push(name);
      notes.push(
        `the cfg's ${name} is used, not the header's; to use that, pass ${flagFor(name, value)}`,
      );
    } else if (!namesParticipants(name, value, inCfg)) {
      otherValues.delete(name);
      conflicting.push(name);
    } else if (widensStrings(value, own)) {
      gaps.push(
        gap('beyond-graph', `${run}: its header widens ${name} to ${canonicalText(value)}`),
      );
    } else notes.push(`the header's ${name} is used, not the cfg's`);
  }
  if (conflicting.length === 0) return { values, notes, gaps, conflict: undefined };
  const flags = conflicting.map((name) => flagFor(name, header.get(name)!)).join(' ');
  const text = `${run}: its header and the cfg differ in ${conflicting.join(', ')}, and the run is known to pass with only one of them`;
  const next = `If the header is right, pass ${flags}. Otherwise remove that from its "constants".`;
  const conflict = { values: otherValues, gap: gap('conflicting-constant', text, { next }) };
  return { values, notes, gaps, conflict };
}

function flagFor(name: string, value: TlaValue): string {
  const assignment = `${name}=${canonicalText(value)}`;
  if (/^[\w=-]+$/.test(assignment)) return `--constant ${assignment}`;
  return `--constant '${assignment.replaceAll("'", "'\\''")}'`;
}

/** The constants that the cfg gives as plain values. */
function literalsOf({ constants }: Cfg, table: ValueTable): Values {
  const literals = new Map<string, TlaValue>();
  for (const { name, kind, value } of constants) {
    try {
      if (kind === '=') literals.set(name, table.value(table.parse(value)));
    } catch (error) {
      if (!(error instanceof ValueError)) throw error;
    }
  }
  return literals;
}

const isLeftToRuns = ({ cfg, runConstants }: LoadedModel, name: string): boolean =>
  runConstants.includes(name) || !cfg.constants.some((each) => each.name === name);

const elementsOf = (value: TlaValue | undefined): readonly TlaValue[] =>
  value instanceof Set ? [...(value as ReadonlySet<TlaValue>)] : [];

/** A set that gains a name from another constant changes a role, as when a user joins `Admins`. */
function namesParticipants(name: string, value: TlaValue, inCfg: Values): boolean {
  const elements = elementsOf(value);
  const own = elementsOf(inCfg.get(name));
  const known = [...inCfg.values()].flatMap((each) => [each, ...elementsOf(each)]);
  const isOwnOrNew = (each: TlaValue): boolean => own.includes(each) || !known.includes(each);
  return elements.length > 0 && elements.every((each) => isName(each) && isOwnOrNew(each));
}

/** Model values only bound a model, but strings name particular things. */
function widensStrings(value: TlaValue, inCfg: TlaValue | undefined): boolean {
  const elements = elementsOf(value);
  const own = elementsOf(inCfg);
  const isKept = (each: TlaValue): boolean => typeof each === 'string' && elements.includes(each);
  return own.length > 0 && elements.length > own.length && own.every(isKept);
}

/** The names that a recorded spec's `runConstants` stands for. */
export function declaredRunConstants(
  declared: boolean | readonly string[],
  constants: readonly string[],
): readonly string[] {
  if (typeof declared === 'boolean') return declared ? constants : [];
  const isValid = Array.isArray(declared) && declared.every((name) => constants.includes(name));
  if (isValid) return declared;
  throw new UsageError(
    'binding',
    `runConstants is ${JSON.stringify(declared)}, which is not a list of the spec's constants`,
    `Give true, or a list of some of these: ${constants.join(', ')}.`,
  );
}
