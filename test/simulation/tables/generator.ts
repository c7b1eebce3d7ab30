/** Draws the parts of requests at random: flags, keys, items, conditions and changes. */
import type { SeededRandom } from '../seededRandom.ts';
import { sortKeys } from './items.ts';
import type { Item, Json } from './items.ts';
import { flagValuesOf, memberNamesAt, shapeAt } from './surface.ts';
import type { Flag } from './surface.ts';
import { expressionFields, legacyFields } from './syntax.ts';
import type { Clauses } from './syntax.ts';
import type { Change, Comparison, Condition, Write } from './tableModel.ts';

export type Key = Pick<Item, 'k' | 's'>;
export type Flags = Readonly<Record<string, Flag | undefined>>;

const operators = flagValuesOf(shapeAt('Scan.ScanFilter.ComparisonOperator')) as string[];
const rangeOperators = ['EQ', 'LT', 'LE', 'GT', 'GE', 'BETWEEN'];
const tags = ['red', 'green', 'blue'];
export const globalKeys = ['x', 'y'];
export const counters = [-1, 0, 1, 2];
/** Items are often within a few bytes of a write unit or a read unit. */
const paddingRanges = [
  [2, 50],
  [970, 1_010],
  [1_500, 3_000],
  [4_040, 4_085],
] as const;

export class Generator {
  readonly random: SeededRandom;
  /** Returns one of the partition keys in use. */
  readonly partition: () => string;
  /**
   * The values of `v` in acknowledged writes. Conditions use no others, so that a value in a message
   * to a node identifies the write that is being attempted.
   */
  readonly appliedValues = ['v0.'];
  /** If set, the next key is this one. */
  nextKey: Key | undefined;
  #writeCount = 0;

  constructor(random: SeededRandom, partition: () => string) {
    this.random = random;
    this.partition = partition;
  }

  /** Returns what `draw` gives with this probability, and otherwise undefined. */
  maybe<T>(probability: number, draw: () => T): T | undefined {
    return this.random.chance(probability) ? draw() : undefined;
  }

  /** Gives each flag of the structure at `path` one of its values, or leaves it out. */
  flags(path: string): Flags {
    // This flag is valid only with the condition that it belongs to.
    const names = memberNamesAt(path).filter((name) => name !== 'ConditionalOperator');
    const entries = names.map((name) => {
      const values = flagValuesOf(shapeAt(`${path}.${name}`));
      return [name, values && this.maybe(0.85, () => this.random.pick(values))] as const;
    });
    return Object.fromEntries(entries.filter(([, value]) => value !== undefined));
  }

  key(): Key {
    const { k, s } = this.nextKey ?? { k: this.partition(), s: this.random.pick(sortKeys) };
    this.nextKey = undefined;
    return { k, s };
  }

  /** One to three different keys. */
  keys(): readonly Key[] {
    const keys = Array.from({ length: this.random.between(1, 3) }, () => this.key());
    return [...new Map(keys.map((key) => [`${key.k} ${key.s}`, key])).values()];
  }

  /** A value of `v` or an idempotency token that has not been used before. */
  unique(): string {
    return `v${(this.#writeCount += 1)}.`;
  }

  #padding(): number {
    const [min, max] = this.random.pick(paddingRanges);
    return this.random.between(min, max);
  }

  point(): readonly number[] {
    return [this.random.between(-9, 9), this.random.between(1, 9)];
  }

  #item(key: Key): Item {
    const { random } = this;
    const attributes = Object.entries({
      n: this.maybe(0.8, () => random.pick(counters)),
      g: this.maybe(0.6, () => random.pick(globalKeys)),
      tags: this.maybe(0.5, () => [random.pick(tags)]),
      point: this.maybe(0.2, () => this.point()),
      padding: this.maybe(0.7, () => this.#padding()),
    });
    const present = attributes.filter(([, value]) => value !== undefined);
    return { ...key, v: this.unique(), ...Object.fromEntries(present) };
  }

  /** PartiQL cannot add to an attribute that may be absent. */
  #changes(isStatement: boolean): readonly Change[] {
    const { random } = this;
    const assignments: readonly Change[] = [
      { name: 'g', action: 'PUT', value: random.pick(globalKeys) },
      { name: 'n', action: 'PUT', value: random.pick(counters) },
      { name: 'padding', action: 'PUT', value: this.#padding() },
      { name: random.pick(['g', 'n', 'padding', 'point']), action: 'DELETE' },
    ];
    const additions: readonly Change[] = [
      { name: 'n', action: 'ADD', value: random.pick([1, -1]) },
      { name: 'tags', action: random.pick(['ADD', 'DELETE'] as const), value: [random.pick(tags)] },
      { name: 'trail', action: 'ADD', value: [random.below(10)] },
    ];
    const changes: readonly Change[] = [
      { name: 'v', action: 'PUT', value: this.unique() },
      random.pick(assignments),
      random.pick(isStatement ? assignments : additions),
    ];
    return [...new Map(changes.map((change) => [change.name, change])).values()];
  }

  #numericComparison(name: string, operator: string, from: readonly number[]): Comparison {
    const count = operator === 'BETWEEN' || operator === 'IN' ? 2 : 1;
    const values = Array.from({ length: count }, () => this.random.pick(from));
    return { name, operator, values: values.sort((a, b) => a - b) };
  }

  /** A condition on the sort key of the table or of its local index. */
  range(name: 's' | 'n'): Comparison {
    const operator = this.random.pick(rangeOperators);
    return this.#numericComparison(name, operator, name === 's' ? sortKeys : counters);
  }

  #comparison(): Comparison {
    const { random } = this;
    const operator = random.pick(operators);
    const recentValue = random.pick(this.appliedValues.slice(-10));
    if (operator.endsWith('NULL')) return { name: random.pick(['v', 'g']), operator, values: [] };
    if (operator.endsWith('CONTAINS'))
      return { name: 'tags', operator, values: [random.pick(tags)] };
    if (operator === 'BEGINS_WITH')
      return { name: 'v', operator, values: [recentValue.slice(0, -2)] };
    if (['EQ', 'NE'].includes(operator) && random.chance(0.5))
      return { name: 'v', operator, values: [recentValue] };
    return this.#numericComparison('n', operator, counters);
  }

  /** A legacy condition compares each attribute once, so the others do too. */
  condition(isLegacy = false): Condition {
    const { random } = this;
    const drawn = Array.from({ length: random.between(1, 2) }, () => this.#comparison());
    const comparisons = [...new Map(drawn.map((each) => [each.name, each])).values()];
    return { comparisons, isAny: random.chance(0.6), isNegated: !isLegacy && random.chance(0.4) };
  }

  /** It always has the attributes that identify an item and its last write. */
  projection(): readonly string[] {
    return ['k', 's', 'v', this.random.pick(['n', 'g', 'tags', 'padding'])];
  }

  write(kind: Write['kind'], key: Key, syntax: Syntax): Write {
    const isStatement = syntax === 'statement';
    const isInsert = isStatement && kind === 'put';
    const hasCondition = kind === 'check' || (!isInsert && this.random.chance(0.3));
    return {
      kind,
      ...key,
      ...(kind === 'put' && { item: this.#item(key) }),
      ...(kind === 'update' && { changes: this.#changes(isStatement) }),
      ...(hasCondition && { condition: this.condition(syntax === 'legacy') }),
      ...(isStatement && { isStatement }),
    };
  }

  /** A syntax for an operation that accepts legacy parameters. */
  syntax(): Syntax {
    return this.random.chance(0.3) ? 'legacy' : 'expression';
  }
}

export type Syntax = 'expression' | 'legacy' | 'statement';

export const fieldsIn = (syntax: Syntax, clauses: Clauses): Json =>
  syntax === 'legacy' ? legacyFields(clauses) : expressionFields(clauses);
