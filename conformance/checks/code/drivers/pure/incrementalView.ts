/**
 * Evaluates a declared view (see `defineView`) to a row, which has one value ID per variable. It
 * remembers the arguments and the result of each conversion in the base state, which is the state
 * before the step, and repeats only the conversions whose arguments differ.
 *
 * Invariants:
 * - A result is reused only if every argument is identical to the base's, and is deeply immutable.
 *   An object with private fields, a getter or a closure is converted every time.
 * - Nothing but the base state is kept alive.
 */
import {
  type Conversion,
  declarationOf,
  type FieldDeclaration,
  type Input,
  type Nodes,
  type SetDeclaration,
  namesOf,
} from '../../../../project/binding/declaration.ts';
import type { Variable } from '../../../../project/binding/view.ts';
import { partsOfPlainData } from '../../../../tla/value/frozen.ts';
import type { Shape } from '../../../../tla/value/shape.ts';
import type { ValueTable } from '../../../../tla/value/table.ts';
import type { TlaValue } from '../../../../tla/value/value.ts';
import { isDeeplyFrozen, makeImmutable, seal } from './seal.ts';

/** Replaces a remembered argument that must not match any value. */
const unknown = Symbol('unknown');

function remembered(argument: unknown): unknown {
  return makeImmutable(argument) ? argument : unknown;
}

/** Calls `convert` with the input values at these indexes. A spread call is much slower. */
function convertWith(
  convert: Conversion,
  value: unknown,
  inputValues: readonly unknown[],
  indexes: readonly number[],
): TlaValue {
  switch (indexes.length) {
    case 0:
      return convert(value) as TlaValue;
    case 1:
      return convert(value, inputValues[indexes[0]!]) as TlaValue;
    case 2:
      return convert(value, inputValues[indexes[0]!], inputValues[indexes[1]!]) as TlaValue;
    default:
      return convert(value, ...indexes.map((i) => inputValues[i])) as TlaValue;
  }
}

interface ColumnReader {
  /** Writes its columns of `row`. With `isBase`, it also remembers the state for later reads. */
  read(state: unknown, row: Int32Array, isBase: boolean): void;
}

/** Reads the variables that have no declaration, and so are computed every time. */
class FunctionReader implements ColumnReader {
  #baseValue: unknown = unknown;
  #isBaseFrozen = false;
  #baseId = -1;
  readonly #values: ValueTable;
  readonly #column: number;
  readonly #variable: Variable<unknown>;

  constructor(values: ValueTable, column: number, variable: Variable<unknown>) {
    this.#values = values;
    this.#column = column;
    this.#variable = variable;
  }

  read(state: unknown, row: Int32Array, isBase: boolean): void {
    const variable = this.#variable;
    const value = variable(state);
    const isReusable =
      !isBase && value === this.#baseValue && (this.#isBaseFrozen ||= isDeeplyFrozen(value));
    const id = isReusable ? this.#baseId : this.#values.intern(value as TlaValue);
    row[this.#column] = id;
    if (!isBase) return;
    this.#isBaseFrozen &&= value === this.#baseValue;
    this.#baseValue = value;
    this.#baseId = id;
  }
}

class SetReader implements ColumnReader {
  readonly #inputIndexes: readonly number[];
  readonly #inputValues: unknown[];
  readonly #baseInputValues: unknown[];
  #baseElements: unknown[] = [];
  #baseElementIds: number[] = [];
  readonly #elementIds: number[] = [];
  #baseId = -1;
  readonly #values: ValueTable;
  readonly #column: number;
  readonly #declaration: SetDeclaration;

  constructor(values: ValueTable, column: number, declaration: SetDeclaration) {
    this.#values = values;
    this.#column = column;
    this.#declaration = declaration;
    this.#inputIndexes = declaration.inputs.map((_, i) => i);
    this.#inputValues = declaration.inputs.map(() => unknown);
    this.#baseInputValues = declaration.inputs.map(() => unknown);
  }

  read(state: unknown, row: Int32Array, isBase: boolean): void {
    const values = this.#values;
    const inputValues = this.#inputValues;
    const baseElements = this.#baseElements;
    const baseElementIds = this.#baseElementIds;
    const elementIds = this.#elementIds;
    const { elementsOf, convert, inputs } = this.#declaration;
    const collection = elementsOf(state);
    const elements: readonly unknown[] = Array.isArray(collection) ? collection : [...collection];
    let hasSameInputs = true;
    for (let i = 0; i < inputs.length; i += 1) {
      inputValues[i] = inputs[i]!(state);
      hasSameInputs &&= inputValues[i] === this.#baseInputValues[i];
    }
    // A step adds and removes a few elements, and usually keeps the order of the others.
    let searchFrom = 0;
    let isSame = hasSameInputs && elements.length === baseElements.length && this.#baseId >= 0;
    for (let i = 0; i < elements.length; i += 1) {
      const element = elements[i];
      const at = hasSameInputs ? baseElements.indexOf(element, searchFrom) : -1;
      if (at >= 0) searchFrom = at + 1;
      else isSame = false;
      elementIds[i] =
        at >= 0
          ? baseElementIds[at]!
          : values.intern(convertWith(convert, element, inputValues, this.#inputIndexes));
    }
    row[this.#column] = this.#baseId;
    if (isSame) return;
    const { store } = values;
    const start = store.stackTop;
    for (let i = 0; i < elements.length; i += 1) store.push(elementIds[i]!);
    row[this.#column] = store.finishSet(start);
    if (isBase) this.#remember(elements, row[this.#column]!);
  }

  #remember(elements: readonly unknown[], id: number): void {
    this.#baseId = id;
    this.#baseElements = [];
    for (let i = 0; i < elements.length; i += 1) this.#baseElements.push(remembered(elements[i]));
    this.#baseElementIds = this.#elementIds.slice(0, elements.length);
    for (let i = 0; i < this.#inputValues.length; i += 1)
      this.#baseInputValues[i] = remembered(this.#inputValues[i]);
  }
}

interface Field {
  readonly column: number;
  readonly name: PropertyKey;
  readonly convert: Conversion;
  /** Indexes into the inputs of the `NodesReader`. */
  readonly inputIndexes: readonly number[];
}

/** The arguments and results of one node's conversions. */
interface NodeView {
  /** The node, if it is frozen plain data, so that its fields can never be replaced. */
  readonly node: unknown;
  readonly inputValues: readonly unknown[];
  /** For each field, its value and the ID of that value's conversion. */
  readonly fieldValues: readonly unknown[];
  readonly ids: readonly number[];
  /** The fields whose values are not deeply immutable. */
  readonly mutableFields: readonly number[];
}

/** Reads all variables that are functions over the same nodes. */
class NodesReader implements ColumnReader {
  readonly #fields: Field[] = [];
  readonly #allFields: number[] = [];
  readonly #inputs: Input[] = [];
  readonly #inputValues: unknown[] = [];
  /** The nodes that have been in a base state. An entry lasts only as long as its node. */
  readonly #viewByNode = new WeakMap<object, NodeView>();
  #names: readonly TlaValue[] = [];
  #nameIds: readonly number[] = [];
  /** The shape of the variables, if they are records. */
  #shape: Shape | undefined;
  readonly #nodes: unknown[] = [];
  #baseViews: NodeView[] = [];
  /** The ID of each field at each node, field by field. Between reads, the two arrays are equal. */
  #ids = new Int32Array(0);
  #baseIds = new Int32Array(0);
  /** For each field, the ID of its variable in the base state, or -1. */
  #baseVariableIds = new Int32Array(0);
  #isChanged = new Uint8Array(0);
  readonly #values: ValueTable;
  readonly #nodesOf: FieldDeclaration['nodesOf'];

  constructor(values: ValueTable, nodesOf: FieldDeclaration['nodesOf']) {
    this.#values = values;
    this.#nodesOf = nodesOf;
  }

  add(column: number, { field, convert, inputs }: FieldDeclaration): void {
    for (const input of inputs) if (!this.#inputs.includes(input)) this.#inputs.push(input);
    const inputIndexes = inputs.map((input) => this.#inputs.indexOf(input));
    this.#allFields.push(this.#fields.length);
    this.#fields.push({ column, name: field, convert, inputIndexes });
  }

  read(state: unknown, row: Int32Array, isBase: boolean): void {
    const nodesOf = this.#nodesOf;
    const inputs = this.#inputs;
    const inputValues = this.#inputValues;
    this.#collectNodes(nodesOf(state));
    for (let n = 0; n < this.#names.length; n += 1) {
      for (let i = 0; i < inputs.length; i += 1) inputValues[i] = inputs[i]!(state, this.#names[n]);
      if (isBase) this.#replaceBaseView(n);
      this.#readNode(n);
    }
    this.#writeVariables(row, isBase);
  }

  #hasInputsOf(view: NodeView): boolean {
    const inputValues = this.#inputValues;
    for (let i = 0; i < inputValues.length; i += 1)
      if (inputValues[i] !== view.inputValues[i]) return false;
    return true;
  }

  #readNode(n: number): void {
    const node = this.#nodes[n];
    const base = this.#baseViews[n]!;
    const hasSameInputs = this.#hasInputsOf(base);
    const fields = node === base.node && hasSameInputs ? base.mutableFields : this.#allFields;
    for (let i = 0; i < fields.length; i += 1) {
      const f = fields[i]!;
      const field = this.#fields[f]!;
      const value = (node as Record<PropertyKey, unknown>)[field.name];
      if (value !== base.fieldValues[f] || !(hasSameInputs || field.inputIndexes.length === 0))
        this.#setId(f, n, this.#convert(field, value));
    }
  }

  #convert({ convert, inputIndexes }: Field, value: unknown): number {
    return this.#values.intern(convertWith(convert, value, this.#inputValues, inputIndexes));
  }

  #setId(f: number, n: number, id: number): void {
    const index = f * this.#names.length + n;
    if (this.#ids[index] === id) return;
    this.#ids[index] = id;
    this.#isChanged[f] = 1;
  }

  #replaceBaseView(n: number): void {
    const node = this.#nodes[n] as object;
    const previous = this.#baseViews[n]!;
    if (node === previous.node && this.#hasInputsOf(previous)) return;
    const cached = this.#viewByNode.get(node);
    const view =
      cached !== undefined && this.#hasInputsOf(cached) ? cached : this.#createView(node, previous);
    this.#baseViews[n] = view;
    // `readNode` converts the mutable fields.
    for (let f = 0; f < view.ids.length; f += 1)
      if (view.fieldValues[f] !== unknown) this.#setId(f, n, view.ids[f]!);
  }

  #createView(node: object, previous: NodeView): NodeView {
    const hasSameInputs = this.#hasInputsOf(previous);
    const fieldValues: unknown[] = [];
    const ids: number[] = [];
    const mutableFields: number[] = [];
    for (const [f, field] of this.#fields.entries()) {
      const value = (node as Record<PropertyKey, unknown>)[field.name];
      const isSame = value === previous.fieldValues[f];
      const isImmutable = isSame || makeImmutable(value);
      fieldValues.push(isImmutable ? value : unknown);
      if (!isImmutable) mutableFields.push(f);
      if (isSame && (hasSameInputs || field.inputIndexes.length === 0)) ids.push(previous.ids[f]!);
      else ids.push(isImmutable ? this.#convert(field, value) : -1);
    }
    const isFixed = partsOfPlainData(node) !== undefined && seal(node);
    const inputValues = this.#inputValues.map(remembered);
    const view = { node: isFixed ? node : unknown, inputValues, fieldValues, ids, mutableFields };
    if (isFixed) this.#viewByNode.set(node, view);
    return view;
  }

  #writeVariables(row: Int32Array, isBase: boolean): void {
    const fields = this.#fields;
    const ids = this.#ids;
    const baseIds = this.#baseIds;
    const baseVariableIds = this.#baseVariableIds;
    const isChanged = this.#isChanged;
    const nodeCount = this.#names.length;
    for (let f = 0; f < fields.length; f += 1) {
      let id = baseVariableIds[f]!;
      if (isChanged[f] === 1 || id < 0) {
        isChanged[f] = 0;
        id = this.#internVariable(f);
        if (isBase) baseVariableIds[f] = id;
        for (let i = f * nodeCount; i < (f + 1) * nodeCount; i += 1) {
          if (isBase) baseIds[i] = ids[i]!;
          else ids[i] = baseIds[i]!;
        }
      }
      row[fields[f]!.column] = id;
    }
  }

  #internVariable(f: number): number {
    const shape = this.#shape;
    const nameIds = this.#nameIds;
    const ids = this.#ids;
    const { store } = this.#values;
    const start = store.stackTop;
    for (let n = 0; n < nameIds.length; n += 1) {
      if (shape === undefined) store.push(nameIds[n]!);
      store.push(ids[f * nameIds.length + n]!);
    }
    return shape === undefined ? store.finishFunction(start) : store.finishRecord(start, shape);
  }

  #collectNodes(collection: Nodes<unknown>): void {
    const nodes = this.#nodes;
    const names = this.#names;
    let count = 0;
    let hasSameNames = true;
    if (Array.isArray(collection)) {
      for (; count < collection.length; count += 1) {
        hasSameNames &&= names[count] === count + 1;
        nodes[count] = collection[count];
      }
    } else if (collection instanceof Map) {
      for (const [name, node] of collection as ReadonlyMap<TlaValue, unknown>) {
        hasSameNames &&= names[count] === name;
        nodes[count++] = node;
      }
    } else {
      // oxlint-disable-next-line typescript/no-for-in-array -- arrays have been handled above
      for (const name in collection) {
        hasSameNames &&= names[count] === name;
        nodes[count++] = (collection as Readonly<Record<string, unknown>>)[name];
      }
    }
    if (!hasSameNames || count !== names.length || this.#isChanged.length === 0)
      this.#reset(namesOf(collection));
  }

  /** Forgets the base state, whose nodes had other names. */
  #reset(names: readonly TlaValue[]): void {
    const { shapes } = this.#values.store;
    this.#nameIds = names.map((name) => this.#values.intern(name));
    this.#shape = names.every((name) => typeof name === 'string')
      ? shapes.shapeOf(names.reduce((path, name) => path.step(name), shapes.root))
      : undefined;
    this.#names = names;
    const emptyView: NodeView = {
      node: unknown,
      inputValues: this.#inputs.map(() => unknown),
      fieldValues: this.#fields.map(() => unknown),
      ids: [],
      mutableFields: [],
    };
    this.#baseViews = names.map(() => emptyView);
    this.#baseIds = new Int32Array(this.#fields.length * names.length).fill(-1);
    this.#ids = this.#baseIds.slice();
    this.#baseVariableIds = new Int32Array(this.#fields.length).fill(-1);
    this.#isChanged = new Uint8Array(this.#fields.length);
  }
}

/** After an exception, the base state may be half replaced, so the object must be discarded. */
export class IncrementalView {
  readonly #readers: ColumnReader[] = [];

  constructor(values: ValueTable, variableByColumn: ReadonlyMap<number, Variable<unknown>>) {
    const nodesReaders = new Map<FieldDeclaration['nodesOf'], NodesReader>();
    for (const [column, variable] of variableByColumn) {
      const declaration = declarationOf(variable);
      if (declaration?.kind === 'field') {
        const { nodesOf } = declaration;
        if (!nodesReaders.has(nodesOf)) nodesReaders.set(nodesOf, new NodesReader(values, nodesOf));
        nodesReaders.get(nodesOf)!.add(column, declaration);
      } else if (declaration?.kind === 'set') {
        this.#readers.push(new SetReader(values, column, declaration));
      } else {
        this.#readers.push(new FunctionReader(values, column, variable));
      }
    }
    this.#readers.push(...nodesReaders.values());
  }

  /** Writes the view of `state` to `row`. With `isBase`, the state becomes the base. */
  read(state: unknown, row: Int32Array, isBase: boolean): void {
    const readers = this.#readers;
    for (let i = 0; i < readers.length; i += 1) readers[i]!.read(state, row, isBase);
  }
}
