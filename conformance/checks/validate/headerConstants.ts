/**
 * Chooses between the cfg's value of a constant and the one in a run's header.
 *
 * A run is checked with all of its header's values, and then with all of the cfg's. In both readings
 * it keeps what the cfg lacks, what a recorded spec leaves to it, and its own sets of names. The
 * header comes first, because the cfg's other values need not fit those names. A limit that
 * `--constant` gives has only that value.
 *
 * Invariant: a program can name its participants, but cannot pass by stating its own limit.
 */
import { UsageError } from '../../base/errors/usageError.ts';
import { shellWord } from '../../base/text/shellWord.ts';
import { gap, type Gap } from '../../base/verdict/findings.ts';
import type { Values } from '../../project/recording/recording.ts';
import type { Cfg } from '../../tla/spec/cfg.ts';
import { canonicalText, ValueTable } from '../../tla/value/table.ts';
import { isModelValue, type TlaValue } from '../../tla/value/value.ts';
import { ValueError } from '../../tla/value/valueError.ts';
import type { LoadedModel } from './loadModel.ts';

export interface RunConstants {
  /** The header's values, which replace the cfg's. */
  readonly values: Values;
  readonly notes: readonly string[];
  readonly gaps: readonly Gap[];
  /** Present if the run must also pass with other values, or else have this gap. */
  readonly conflict: { readonly values: Values; readonly gap: Gap } | undefined;
}

const isName = (value: TlaValue): boolean => typeof value === 'string' || isModelValue(value);

export function settleConstants(model: LoadedModel, run: string, written: Values): RunConstants {
  const header = new Map(written);
  const table = new ValueTable();
  const inCfg = header.size === 0 ? new Map<string, TlaValue>() : literalsOf(model.cfg, table);
  const notes: string[] = [];
  const gaps: Gap[] = [];
  const conflicting: string[] = [];
  for (const [name, value] of written) {
    const own = inCfg.get(name);
    if (isLeftToRuns(model, name)) continue;
    if (own !== undefined && table.intern(own) === table.intern(value)) continue;
    const isLimit = !namesParticipants(name, value, inCfg);
    if (isLimit && model.flaggedConstants.includes(name)) {
      header.delete(name);
      notes.push(`--constant replaces the header's ${name} = ${canonicalText(value)}`);
    } else if (isLimit) {
      conflicting.push(name);
      notes.push(`the header's ${name} is used, but the run must match with the cfg's too`);
    } else if (hasOtherNames(value, own)) {
      const text = `${run}: its header has ${name} = ${canonicalText(value)}, with names that the cfg lacks`;
      gaps.push(gap('beyond-graph', text));
    } else notes.push(`the header's ${name} is used, not the cfg's`);
  }
  if (conflicting.length === 0) return { values: header, notes, gaps, conflict: undefined };
  const flags = conflicting.map((name) => flagFor(name, header.get(name)!)).join(' ');
  const text = `${run}: it matches with its header's ${conflicting.join(', ')}, but is not known to match with the cfg's`;
  const next = `If the header is right, pass ${flags}, or list it in the \`runConstants\` of a recorded spec. Otherwise remove it from the header.`;
  const values = new Map([...header].filter(([name]) => !conflicting.includes(name)));
  const conflict = { values, gap: gap('conflicting-constant', text, { next }) };
  return { values: header, notes, gaps, conflict };
}

const flagFor = (name: string, value: TlaValue): string =>
  `--constant ${shellWord(`${name}=${canonicalText(value)}`)}`;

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
  if (inCfg.has(name) && !(inCfg.get(name) instanceof Set)) return false;
  const elements = elementsOf(value);
  const own = elementsOf(inCfg.get(name));
  const known = [...inCfg.values()].flatMap((each) => [each, ...elementsOf(each)]);
  const isOwnOrNew = (each: TlaValue): boolean => own.includes(each) || !known.includes(each);
  return elements.length > 0 && elements.every((each) => isName(each) && isOwnOrNew(each));
}

/** Model values only bound a model, but strings name particular things. */
function hasOtherNames(value: TlaValue, inCfg: TlaValue | undefined): boolean {
  const own = elementsOf(inCfg);
  if (inCfg === undefined || own.some(isModelValue)) return false;
  return elementsOf(value).some((each) => !own.includes(each));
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
