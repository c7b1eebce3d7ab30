/** Updates a model's expected counts in models.json, and leaves every other byte as it is. */
import { readFileSync, realpathSync } from 'node:fs';
import { writeAtomicallySync } from '../../base/io/writeAtomically.ts';
import { readModels } from './manifests.ts';

export function writeCounts(
  file: string,
  cfg: string,
  counts: Readonly<Record<string, number>>,
): void {
  const row = readModels(file).models.findIndex((each) => each.cfg === cfg);
  /** The keys and indexes that lead to the current token. */
  const path: (string | number)[] = [];
  const tokens = /("(?:[^"\\]|\\.)*")(\s*:)?|[{}[\],]|(-?\d[\d.eE+-]*)/g;
  const text = readFileSync(file, 'utf8').replace(
    tokens,
    (token, key: string, colon?: string, number?: string) => {
      const last = path.at(-1)!;
      if (token === '{' || token === '[') path.push(token === '[' ? 0 : '');
      else if (token === '}' || token === ']') path.pop();
      else if (token === ',' && typeof last === 'number') path[path.length - 1] = last + 1;
      else if (colon !== undefined) path[path.length - 1] = JSON.parse(key) as string;
      const isCount = number !== undefined && path.join() === `models,${row},expect,${last}`;
      return isCount ? String(counts[last] ?? token) : token;
    },
  );
  writeAtomicallySync(realpathSync(file), text);
}
