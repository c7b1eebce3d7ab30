export const reset = (): void => {};
export const raise = (): never => {
  throw new Error(sep);
};
// The loader hoists this import, and so moves the code to a later line.
import { sep } from 'node:path';
