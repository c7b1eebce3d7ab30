/** Identifies a piece of source by its content. Baselines and configs store the result, so it must not change. */
import { createHash } from 'node:crypto';

const stringOrLayout =
  /('(?:[^'\\\n]|\\.)*'|"(?:[^"\\\n]|\\.)*"|`[^`]*`)|\/\/.*|\/\*[^]*?\*\/|[\s;]/g;

/** Drops comments, blanks and semicolons outside strings, and the choice of quotes. */
export const withoutLayout = (source: string): string =>
  source.replaceAll('\r', '').replace(stringOrLayout, '$1').replaceAll('"', "'");

export const fingerprintOf = (parts: readonly (string | number)[]): string =>
  createHash('sha256').update(JSON.stringify(parts)).digest('hex').slice(0, 8);
