/**
 * Validates the syntax tree of an update expression, and converts it into a tree that can be
 * applied.
 *
 * Invariants: No two paths overlap or conflict, and no section appears twice.
 */
import { Refused } from '../refused.ts';
import type { RawOperand, RawSection, RawSet } from './grammar.ts';
import { conflict, overlap, pathText } from './paths.ts';
import type { Placeholders } from './placeholders.ts';
import type { Path, SetOperand, Update } from './tree.ts';

const functions = ['if_not_exists', 'list_append'];
const ofConditions = [
  'attribute_exists',
  'attribute_not_exists',
  'attribute_type',
  'begins_with',
  'contains',
  'size',
];

function checkPaths(paths: readonly Path[]): void {
  for (const [i, path] of paths.entries()) {
    for (const other of paths.slice(0, i)) {
      const how = overlap(other, path) ? 'overlap' : conflict(other, path) ? 'conflict' : undefined;
      if (how === undefined) continue;
      const both = `path one: ${pathText(other)}, path two: ${pathText(path)}`;
      throw new Refused(
        `Two document paths ${how} with each other; must remove or rewrite one of these paths; ${both}`,
      );
    }
  }
}

export class UpdateReader {
  readonly #placeholders: Placeholders;

  constructor(placeholders: Placeholders) {
    this.#placeholders = placeholders;
  }

  read(sections: readonly RawSection[]): Update {
    const of = (wanted: string): readonly RawSet[] => {
      const found = sections.filter(({ name }) => name === wanted);
      if (found.length > 1)
        throw new Refused(`The "${wanted}" section can only be used once in an update expression;`);
      return found[0]?.clauses ?? [];
    };
    const raw = { set: of('SET'), remove: of('REMOVE'), add: of('ADD'), delete: of('DELETE') };
    const pathOf = ({ path }: RawSet): Path => this.#placeholders.pathOf(path);
    const update = {
      set: raw.set.map((clause) => ({ path: pathOf(clause), to: this.#sum(clause) })),
      remove: raw.remove.map(pathOf),
      add: raw.add.map((clause) => this.#element(clause, 'ADD', ['N', 'SS', 'NS', 'BS'])),
      delete: raw.delete.map((clause) => this.#element(clause, 'DELETE', ['SS', 'NS', 'BS'])),
    };
    checkPaths(sections.flatMap(({ clauses }) => clauses.map(pathOf)));
    return update;
  }

  #element(
    { path, operands }: RawSet,
    section: string,
    types: readonly string[],
  ): { path: Path; value: string } {
    const { name } = operands[0] as Extract<RawOperand, { is: 'value' }>;
    const { type } = this.#placeholders.valueOf(name);
    if (!types.includes(type))
      throw new Refused(
        `Incorrect operand type for operator or function; operator: ${section}, operand type: ${typeNames.get(type) ?? type}, typeSet: ALLOWED_FOR_${section}_OPERAND`,
      );
    return { path: this.#placeholders.pathOf(path), value: name };
  }

  #sum({ by, operands }: RawSet): SetOperand {
    const [left, right] = operands.map((each) => this.#operand(each));
    if (by === undefined || right === undefined) return left!;
    for (const operand of [left!, right]) this.#checkType(by, operand, 'N');
    return { op: by as '+' | '-', left: left!, right };
  }

  #checkType(name: string, operand: SetOperand, wanted: string): void {
    if (operand.op !== 'value' && operand.op !== 'listAppend') return;
    const type = operand.op === 'value' ? this.#placeholders.valueOf(operand.name).type : 'L';
    if (type !== wanted)
      throw new Refused(
        `Incorrect operand type for operator or function; operator or function: ${name}, operand type: ${type}`,
      );
  }

  #operand(raw: RawOperand): SetOperand {
    if (raw.is === 'path') return { op: 'path', path: this.#placeholders.pathOf(raw) };
    if (raw.is === 'value') {
      this.#placeholders.valueOf(raw.name);
      return { op: 'value', name: raw.name };
    }
    const { name, args } = raw;
    if (ofConditions.includes(name))
      throw new Refused(`The function is not allowed in an update expression; function: ${name}`);
    if (!functions.includes(name)) throw new Refused(`Invalid function name; function: ${name}`);
    if (args.length !== 2)
      throw new Refused(
        `Incorrect number of operands for operator or function; operator or function: ${name}, number of operands: ${args.length}`,
      );
    const [left, right] = args.map((each) => this.#operand(each)) as [SetOperand, SetOperand];
    if (name === 'list_append') {
      for (const operand of [left, right]) this.#checkType(name, operand, 'L');
      if (left.op === 'listAppend' || right.op === 'listAppend')
        throw new Refused(
          `The function is not allowed to be used this way in an expression; function: ${name}`,
        );
      return { op: 'listAppend', left, right };
    }
    if (left.op !== 'path')
      throw new Refused(
        `Operator or function requires a document path; operator or function: ${name}`,
      );
    return { op: 'ifNotExists', path: left.path, other: right };
  }
}

/** The type names that AWS uses in errors about ADD and DELETE. */
const typeNames = new Map([
  ['S', 'STRING'],
  ['N', 'NUMBER'],
  ['B', 'BINARY'],
  ['BOOL', 'BOOLEAN'],
  ['NULL', 'NULL'],
  ['L', 'LIST'],
  ['M', 'MAP'],
]);
