import type { Shape } from '../../../tla/value/shape.ts';
import type { ValueTable } from '../../../tla/value/table.ts';
import type { TlaValue } from '../../../tla/value/value.ts';

/** Interns functions over a fixed domain, such as the names of the nodes, from their values' IDs. */
export class FunctionInterner {
  private readonly domainIds: readonly number[];
  /** The shape of the functions, if they are records. */
  private readonly shape: Shape | undefined;

  constructor(
    private readonly values: ValueTable,
    domain: readonly TlaValue[],
  ) {
    const { shapes } = values.store;
    this.domainIds = domain.map((name) => values.intern(name));
    this.shape = domain.every((name) => typeof name === 'string')
      ? shapes.shapeOf(domain.reduce((path, name) => path.step(name), shapes.root))
      : undefined;
  }

  /** The IDs of the function's values start at `offset` in `ids`, in the order of the domain. */
  intern(ids: Int32Array, offset: number): number {
    const { shape, domainIds } = this;
    const { store } = this.values;
    const start = store.stackTop;
    for (let i = 0; i < domainIds.length; i += 1) {
      if (shape === undefined) store.push(domainIds[i]!);
      store.push(ids[offset + i]!);
    }
    return shape === undefined ? store.finishFunction(start) : store.finishRecord(start, shape);
  }
}
