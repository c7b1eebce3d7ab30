// Quint's unit value, which every variant without a payload holds, is the empty tuple in its traces.
// In the TLA+ that it compiles, the same value is a record.

import { readStoredModule } from './readModule.ts';
import { specClosure } from './specClosure.ts';
import { withoutComments } from './specText.ts';

const unitRecord = /\[\s*tag\s*\|->\s*"UNIT"\s*\]/;

/** Whether the spec has that record, so that `{"#tup": []}` in a trace stands for it. */
export function hasQuintUnit(spec: {
  readonly module: string;
  readonly libraryPaths: readonly string[];
}): boolean {
  const { files } = specClosure(spec.module, spec.libraryPaths);
  return files.some((path) => unitRecord.test(withoutComments(readStoredModule(path), ' ')));
}
