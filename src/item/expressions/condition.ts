/**
 * Validates the syntax tree of a condition, and converts it into a tree that can be evaluated.
 *
 * Invariants: Every function has the right number of operands, and every value has a type that its
 * operator accepts.
 */
import { toBase64 } from '../bytesText.ts';
import { Refused } from '../refused.ts';
import { compareValues } from '../value.ts';
import type { Value } from '../value.ts';
import type { RawCondition, RawOperand } from './grammar.ts';
import { pathText } from './paths.ts';
import type { Placeholders } from './placeholders.ts';
import type { Comparator, Condition, Operand } from './tree.ts';

const functions = new Map([
  ['attribute_exists', 1],
  ['attribute_not_exists', 1],
  ['attribute_type', 2],
  ['begins_with', 2],
  ['contains', 2],
  ['size', 1],
]);
const ofUpdates = ['if_not_exists', 'list_append'];
/** In the order in which AWS's error message lists them. */
const types = ['B', 'NULL', 'SS', 'BOOL', 'L', 'BS', 'N', 'NS', 'S', 'M'];
/** The type that AWS's error messages give for an attribute, whose type is not known yet. */
const anyType = '{NS,SS,L,BS,N,M,B,BOOL,NULL,S}';
const inMax = 100;

type Call = Extract<RawOperand, { is: 'call' }>;

export const wrongOperand = (name: string, type: string): Refused =>
  new Refused(
    `Incorrect operand type for operator or function; operator or function: ${name}, operand type: ${type}`,
  );

/** Applies only to a path, because a value may be compared with itself. */
function checkDistinct(name: string, first: Operand, rest: readonly Operand[]): void {
  if (first.op !== 'path') return;
  if (!rest.some((each) => JSON.stringify(each) === JSON.stringify(first))) return;
  throw new Refused(
    'The first operand must be distinct from the remaining operands for this operator or function; ' +
      `operator: ${name}, first operand: ${pathText(first.path)}`,
  );
}

const shown = ({ type, value }: Value): string =>
  `AttributeValue: {${type}:${type === 'B' ? toBase64(value) : (value as string)}}`;

export class ConditionReader {
  readonly #placeholders: Placeholders;

  constructor(placeholders: Placeholders) {
    this.#placeholders = placeholders;
  }

  read(raw: RawCondition): Condition {
    if (raw.is === 'not') return { op: 'not', of: this.read(raw.of) };
    if (raw.is !== 'test') return { op: raw.is, of: raw.of.map((each) => this.read(each)) };
    const { first, compared } = raw;
    if (compared === undefined) return this.#function(first as Call);
    const operand = this.#operand(first);
    const rest = compared.operands.map((each) => this.#operand(each));
    if (compared.by === 'IN') return this.#in(operand, rest);
    const op = compared.by as Comparator | 'BETWEEN';
    checkDistinct(op, operand, rest);
    if (op === 'BETWEEN') return this.#between(operand, rest as [Operand, Operand]);
    if (op !== '=' && op !== '<>')
      for (const each of [operand, ...rest]) this.#checkOrder(op, each);
    return { op, left: operand, right: rest[0]! };
  }

  #in(operand: Operand, among: readonly Operand[]): Condition {
    if (among.length > inMax)
      throw new Refused(
        `The IN operator is provided with too many operands; number of operands: ${among.length}`,
      );
    return { op: 'in', operand, among };
  }

  #between(operand: Operand, [low, high]: [Operand, Operand]): Condition {
    for (const each of [operand, low, high]) this.#checkOrder('BETWEEN', each);
    const [from, to] = [this.#known(low), this.#known(high)];
    if (from !== undefined && to !== undefined) {
      const order = compareValues(from, to);
      const bounds = `lower bound operand: ${shown(from)}, upper bound operand: ${shown(to)}`;
      if (order === undefined)
        throw new Refused(
          `The BETWEEN operator requires same data type for lower and upper bounds; ${bounds}`,
        );
      if (order > 0)
        throw new Refused(
          `The BETWEEN operator requires upper bound to be greater than or equal to lower bound; ${bounds}`,
        );
    }
    return { op: 'between', operand, low, high };
  }

  /** Returns the operand's value if the request supplies it. */
  #known(operand: Operand): Value | undefined {
    return operand.op === 'value' ? this.#placeholders.values.get(operand.name) : undefined;
  }

  /** Returns undefined if the type depends on the item. */
  #typeOf(operand: Operand): Value['type'] | undefined {
    return operand.op === 'size' ? 'N' : this.#known(operand)?.type;
  }

  #checkOrder(op: string, operand: Operand): void {
    const value = this.#known(operand);
    if (value !== undefined && !['S', 'N', 'B'].includes(value.type))
      throw wrongOperand(op, value.type);
  }

  #operand(raw: RawOperand): Operand {
    if (raw.is === 'path') return { op: 'path', path: this.#placeholders.pathOf(raw) };
    if (raw.is === 'value') {
      this.#placeholders.valueOf(raw.name);
      return { op: 'value', name: raw.name };
    }
    this.#checkCall(raw);
    if (raw.name !== 'size')
      throw new Refused(
        `The function is not allowed to be used this way in an expression; function: ${raw.name}`,
      );
    const of = this.#operand(raw.args[0]!);
    const type = this.#typeOf(of);
    if (type === 'N' || type === 'BOOL' || type === 'NULL') throw wrongOperand('size', type);
    return { op: 'size', of };
  }

  #checkCall({ name, args }: Call): void {
    if (ofUpdates.includes(name))
      throw new Refused(`The function is not allowed in a condition expression; function: ${name}`);
    const count = functions.get(name);
    if (count === undefined) throw new Refused(`Invalid function name; function: ${name}`);
    if (args.length !== count)
      throw new Refused(
        `Incorrect number of operands for operator or function; operator or function: ${name}, number of operands: ${args.length}`,
      );
  }

  #function(call: Call): Condition {
    this.#checkCall(call);
    const { name, args } = call;
    if (name === 'size')
      throw new Refused(
        'The function is not allowed to be used this way in an expression; function: size',
      );
    const [left, right] = args.map((each) => this.#operand(each));
    if (right === undefined) {
      if (left!.op !== 'path')
        throw new Refused(
          `Operator or function requires a document path; operator or function: ${name}`,
        );
      return { op: 'exists', path: left!.path, is: name === 'attribute_exists' };
    }
    checkDistinct(name, left!, [right]);
    if (name === 'attribute_type') return this.#type(left!, right);
    if (name === 'contains') return { op: 'contains', left: left!, right };
    for (const type of [this.#typeOf(left!), this.#typeOf(right)])
      if (type !== undefined && type !== 'S' && type !== 'B') throw wrongOperand(name, type);
    return { op: 'beginsWith', left: left!, right };
  }

  #type(left: Operand, right: Operand): Condition {
    const value = this.#known(right);
    if (value?.type !== 'S') throw wrongOperand('attribute_type', this.#typeOf(right) ?? anyType);
    if (!types.includes(value.value))
      throw new Refused(
        `Invalid attribute type name found; type: ${value.value}, valid types: {${types.join(',')}}`,
      );
    return { op: 'type', left, right };
  }
}
