/**
 * The types of parsed and validated expressions. `op` is the kind of a node, and `of` holds its
 * operands.
 *
 * Invariants: The trees are plain data, so that they can be sent to the leader as JSON, and their
 * field names are therefore fixed. They refer to values by placeholder, and the values are sent
 * separately.
 */
import type { Attributes } from '../value.ts';

/** A document path: a sequence of attribute names and list indexes. */
export type Path = readonly (string | number)[];

export type Operand =
  | { readonly op: 'path'; readonly path: Path }
  | { readonly op: 'value'; readonly name: string }
  | { readonly op: 'size'; readonly of: Operand };

export const comparators = ['=', '<>', '<', '<=', '>', '>='] as const;
export type Comparator = (typeof comparators)[number];

export type Condition =
  | { readonly op: 'and' | 'or'; readonly of: readonly Condition[] }
  | { readonly op: 'not'; readonly of: Condition }
  | { readonly op: Comparator; readonly left: Operand; readonly right: Operand }
  | {
      readonly op: 'between';
      readonly operand: Operand;
      readonly low: Operand;
      readonly high: Operand;
    }
  | { readonly op: 'in'; readonly operand: Operand; readonly among: readonly Operand[] }
  /** `is` is true for `attribute_exists`, and false for `attribute_not_exists`. */
  | { readonly op: 'exists'; readonly path: Path; readonly is: boolean }
  | {
      readonly op: 'type' | 'beginsWith' | 'contains';
      readonly left: Operand;
      readonly right: Operand;
    };

/** The right side of a SET clause. In `ifNotExists`, `other` is the fallback value. */
export type SetOperand =
  | Exclude<Operand, { op: 'size' }>
  | { readonly op: 'ifNotExists'; readonly path: Path; readonly other: SetOperand }
  | {
      readonly op: 'listAppend' | '+' | '-';
      readonly left: SetOperand;
      readonly right: SetOperand;
    };

export interface Update {
  readonly set: readonly { readonly path: Path; readonly to: SetOperand }[];
  readonly remove: readonly Path[];
  /** In ADD and DELETE clauses, `value` is the name of a placeholder. */
  readonly add: readonly { readonly path: Path; readonly value: string }[];
  readonly delete: readonly { readonly path: Path; readonly value: string }[];
}

/** The item and the placeholder values against which an expression is evaluated. */
export interface ExpressionScope {
  readonly item: Attributes;
  readonly values: Attributes;
}
