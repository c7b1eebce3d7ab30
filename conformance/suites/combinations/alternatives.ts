/**
 * Parses a `combinations` entry of models.json (`entry.row`), which lists alternative settings for
 * a cfg. Each key of its `vary` is a dimension, and each value listed there is an alternative,
 * which becomes a change to the entry's cfg. Every name is validated here, because TLC silently
 * ignores an assignment to a name that the spec lacks, so a misspelt one would vary nothing.
 */
import { join } from 'node:path';
import type { DeclaredCombinations } from '../../project/config/declaredCombinations.ts';
import type { CombinationsRow } from '../../project/config/manifests.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { parseCfg, type Cfg, type CfgConstant } from '../../tla/spec/cfg.ts';
import { SpecError } from '../../tla/spec/specError.ts';
import type { SpecSyntax } from '../../tla/spec/syntax.ts';
import type { Assignment, Exclusion, Space } from './covering.ts';

type Setting = string | number | boolean | null;

/** Keys that add names to a list of the cfg, instead of assigning a constant. */
const listKeys = {
  CONSTRAINT: 'constraints',
  ACTION_CONSTRAINT: 'actionConstraints',
  INVARIANT: 'invariants',
  PROPERTY: 'properties',
} as const;

type Lists = Pick<Cfg, (typeof listKeys)[keyof typeof listKeys]>;

const isListKey = (key: string): boolean => Object.hasOwn(listKeys, key);

function buildLists(namesOf: (key: string, list: keyof Lists) => readonly string[]): Lists {
  const entries = Object.entries(listKeys).map(([key, list]) => [list, namesOf(key, list)]);
  return Object.fromEntries(entries) as Lists;
}

/** One choice within a dimension. Its lists are appended to those of the cfg. */
export interface Alternative extends Lists {
  /** The text that reports show, such as `Lease = 1`, `Cut <- Bridge` or `crashes: one`. */
  readonly label: string;
  /**
   * Has an entry for every constant of the dimension. Undefined means that the cfg leaves it
   * unassigned.
   */
  readonly constants: ReadonlyMap<string, CfgConstant | undefined>;
}

export interface Dimension {
  readonly name: string;
  readonly alternatives: readonly Alternative[];
}

/** A parsed entry: its cfg (`base`), and the dimensions in which that cfg is varied. */
export interface Variation extends Space {
  readonly base: Cfg;
  readonly dimensions: readonly Dimension[];
}

export function invalidEntryError(
  { name, specDirectory }: DeclaredCombinations,
  problem: string,
): UsageError {
  const next = `Correct the combinations ${name} (docs/bisim/reference/config.md).`;
  return new UsageError('bad-table', `${join(specDirectory, 'models.json')}: ${problem}`, next);
}

export const findAssignment = ({ constants }: Cfg, name: string): CfgConstant | undefined =>
  constants.findLast((each) => each.name === name && each.module === undefined);

class EntryParser {
  readonly #entry: DeclaredCombinations;
  readonly #base: Cfg;

  constructor(entry: DeclaredCombinations, base: Cfg) {
    this.#entry = entry;
    this.#base = base;
  }

  parseDimension(name: string, declared: CombinationsRow['vary'][string]): Dimension {
    const labelledSettings = Array.isArray(declared)
      ? declared.map((setting) => [this.#formatLabel(name, setting), { [name]: setting }] as const)
      : Object.entries(declared).map(([key, settings]) => [`${name}: ${key}`, settings] as const);
    const keys = [...new Set(labelledSettings.flatMap(([, settings]) => Object.keys(settings)))];
    const alternatives = labelledSettings.map(([label, settings]) =>
      this.#parseAlternative(label, settings, keys),
    );
    const labelByContent = new Map<string, string>();
    for (const { label, constants, ...lists } of alternatives) {
      const content = JSON.stringify([[...constants.values()], lists]);
      if (labelByContent.has(content))
        throw this.#error(`"${label}" is the same as "${labelByContent.get(content)}"`);
      labelByContent.set(content, label);
    }
    return { name, alternatives };
  }

  exclusion(
    declared: CombinationsRow['exclude'][number],
    dimensions: readonly Dimension[],
  ): Exclusion {
    const entries = Object.entries(declared).map(([name, settings]): [number, number[]] => {
      const index = dimensions.findIndex((parseDimension) => parseDimension.name === name);
      if (index < 0) throw this.#error(`exclude names ${name}, which is not a key of vary`);
      const labels = dimensions[index]!.alternatives.map(({ label }) => label);
      const isList = Array.isArray(this.#entry.row.vary[name]);
      const indexOf = (setting: Setting): number => {
        const label = isList ? this.#formatLabel(name, setting) : `${name}: ${String(setting)}`;
        if (labels.includes(label)) return labels.indexOf(label);
        throw this.#error(`exclude names "${label}", which is not among ${labels.join('; ')}`);
      };
      return [index, [settings].flat().map(indexOf)];
    });
    if (entries.length === 0)
      throw this.#error('an empty entry of exclude would exclude everything');
    return new Map(entries);
  }

  #parseAlternative(
    label: string,
    settings: Readonly<Record<string, Setting>>,
    keys: readonly string[],
  ): Alternative {
    const constants = keys
      .filter((key) => !isListKey(key))
      .map((key) => {
        const setting = settings[key];
        const constant =
          setting === undefined
            ? findAssignment(this.#base, key)
            : this.#parseConstant(key, setting);
        return [key, constant] as const;
      });
    const names = (key: string): string[] => {
      const setting = settings[key] ?? null;
      if (setting === null) return [];
      if (typeof setting === 'string') return setting.split(/[\s,]+/);
      throw this.#error(`${key} takes the name of a definition or null, not ${setting}`);
    };
    return { label, constants: new Map(constants), ...buildLists(names) };
  }

  #parseConstant(name: string, setting: Setting): CfgConstant | undefined {
    if (setting === null) return undefined;
    const text = typeof setting === 'boolean' ? String(setting).toUpperCase() : String(setting);
    const line = `${name} ${text.startsWith('<-') ? '' : '= '}${text}`;
    try {
      const { constants, ...rest } = parseCfg(`CONSTANT ${line}`);
      const [constant] = constants;
      const isSingleAssignment = constants.length === 1 && Object.values(rest).flat().length === 0;
      if (isSingleAssignment && constant?.name === name && constant.module === undefined)
        return constant;
    } catch (error) {
      if (!(error instanceof SpecError || error instanceof UsageError)) throw error;
    }
    throw this.#error(
      `"${line}" is not an assignment of a cfg: give a value such as 2 or {a, b}, or "<- Definition"`,
    );
  }

  #formatLabel(name: string, setting: Setting): string {
    if (isListKey(name)) return setting === null ? `no ${name}` : `${name} ${setting}`;
    const constant = this.#parseConstant(name, setting);
    if (constant === undefined) return `${name} as defined`;
    const value = constant.value.replace(/(?<=\{) | (?=[,}])/g, '');
    return `${name} ${constant.kind} ${value}`;
  }

  #error(problem: string): UsageError {
    return invalidEntryError(this.#entry, problem);
  }
}

const constantsOf = ({ alternatives }: Dimension): string[] => [
  ...alternatives[0]!.constants.keys(),
];

/** Throws a `UsageError` for every mistake that can be found without the spec. */
export function readVariation(entry: DeclaredCombinations, base: Cfg): Variation {
  const { vary, exclude, cfg } = entry.row;
  if (base.invariants.length + base.properties.length === 0 && base.checkDeadlock === false)
    throw invalidEntryError(
      entry,
      `${cfg} has no invariant or property, so a search would check nothing`,
    );
  const parser = new EntryParser(entry, base);
  const dimensions = Object.entries(vary).map(([name, declared]) =>
    parser.parseDimension(name, declared),
  );
  const names = dimensions.flatMap(constantsOf);
  const duplicateConstant = names.find((name, index) => names.indexOf(name) !== index);
  if (duplicateConstant !== undefined)
    throw invalidEntryError(entry, `two keys of vary set ${duplicateConstant}`);
  return {
    base,
    dimensions,
    sizes: dimensions.map(({ alternatives }) => alternatives.length),
    exclusions: exclude.map((declared) => parser.exclusion(declared, dimensions)),
  };
}

/**
 * Describes the type of a value. Returns undefined for a model value, which can be compared with
 * anything, and for a substitution.
 */
function describeType({ kind, value }: CfgConstant): string | undefined {
  if (kind === '<-') return undefined;
  if (/^-?\d+$/.test(value)) return 'an integer';
  if (value === 'TRUE' || value === 'FALSE') return 'a boolean';
  if (value.startsWith('"')) return 'a string';
  return value.startsWith('{') ? 'a set' : undefined;
}

function constantProblem(
  name: string,
  settings: readonly (CfgConstant | undefined)[],
  syntax: SpecSyntax,
): string | undefined {
  const declared = syntax.named(name);
  if (declared?.kind !== 'constant' && declared?.kind !== 'operator')
    return `the spec has no constant or definition ${name}`;
  if (declared.kind === 'constant' && settings.includes(undefined))
    return `the constant ${name} needs a value in every alternative, or in the cfg`;
  const assigned = settings.filter((each) => each !== undefined);
  for (const { value } of assigned.filter(({ kind }) => kind === '<-')) {
    const substitute = syntax.named(value);
    if (substitute?.kind !== 'operator')
      return `${name} <- ${value}: the spec does not define ${value}`;
    if (substitute.arity !== declared.arity)
      return `${name} <- ${value}: they take different numbers of arguments`;
  }
  const [first, ...typed] = assigned.filter((each) => describeType(each) !== undefined);
  const mismatch = typed.find((each) => describeType(each) !== describeType(first!));
  return (
    mismatch &&
    `${name} has alternatives of different types: ${first!.value} is ${describeType(first!)}, and ${mismatch.value} is ${describeType(mismatch)}`
  );
}

/** Throws a `UsageError` for a name or type that does not match the spec. */
export function checkAgainstSpec(
  entry: DeclaredCombinations,
  { base, dimensions }: Variation,
  syntax: SpecSyntax,
): void {
  for (const dimension of dimensions) {
    for (const name of constantsOf(dimension)) {
      const settings = dimension.alternatives.map(({ constants }) => constants.get(name));
      const problem = constantProblem(name, settings, syntax);
      if (problem !== undefined) throw invalidEntryError(entry, problem);
    }
  }
  const undefinedName = [base, ...dimensions.flatMap(({ alternatives }) => alternatives)]
    .flatMap((each) => Object.values(listKeys).flatMap((list) => each[list]))
    .find((name) => syntax.named(name)?.kind !== 'operator');
  if (undefinedName !== undefined)
    throw invalidEntryError(entry, `the spec does not define ${undefinedName}`);
  const assigned = [...base.constants.map(({ name }) => name), ...dimensions.flatMap(constantsOf)];
  const unassignedConstant = syntax.visible.find(
    ({ kind, name }) => kind === 'constant' && !assigned.includes(name),
  );
  if (unassignedConstant !== undefined)
    throw invalidEntryError(
      entry,
      `neither ${entry.row.cfg} nor vary gives the constant ${unassignedConstant.name} a value`,
    );
}

export function buildCombinationCfg({ base, dimensions }: Variation, assignment: Assignment): Cfg {
  const chosen = dimensions.map(({ alternatives }, index) => alternatives[assignment[index]!]!);
  const assigned = new Map(chosen.flatMap(({ constants }) => [...constants]));
  const unvariedConstants = base.constants.filter(
    ({ name, module }) => module !== undefined || !assigned.has(name),
  );

  return {
    ...base,
    constants: [
      ...unvariedConstants,
      ...[...assigned.values()].filter((each) => each !== undefined),
    ],
    ...buildLists((_, list) => [...new Set([base, ...chosen].flatMap((each) => each[list]))]),
  };
}
