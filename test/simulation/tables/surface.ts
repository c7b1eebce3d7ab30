/**
 * The data operations of the API and their flags, read from the input schemas that the endpoint
 * validates requests with. A new operation or flag therefore enters the workload by itself.
 */
import { inputs } from '../../../src/api/input/inputs.ts';
import type { Shape } from '../../../src/api/input/shape.ts';
import { operations } from '../../../src/api/operations.ts';

/** The operations that consume capacity. */
export const dataOperations: readonly string[] = [...operations.keys()].filter((name) =>
  inputs.get(name)?.members.has('ReturnConsumedCapacity'),
);

export type Flag = string | boolean;

/** The values of a Boolean or an enumeration. Undefined for any other shape. */
export function flagValuesOf(shape: Shape): readonly Flag[] | undefined {
  if (shape.kind === 'flag') return [true, false];
  return shape.kind === 'text' ? shape.oneOf : undefined;
}

/** The shape at a path such as `BatchGetItem.RequestItems`. Lists and maps stand for their elements. */
export function shapeAt(path: string): Shape {
  const [operation = '', ...names] = path.split('.');
  let shape: Shape | undefined = inputs.get(operation);
  for (const name of names) {
    shape = shape?.kind === 'structure' ? shape.members.get(name)?.shape : undefined;
    while (shape?.kind === 'list' || shape?.kind === 'map') shape = shape.element;
  }
  if (shape === undefined) throw new Error(`the API has no parameter ${path}`);
  return shape;
}

export function memberNamesAt(path: string): readonly string[] {
  const shape = shapeAt(path);
  return shape.kind === 'structure' ? [...shape.members.keys()] : [];
}
