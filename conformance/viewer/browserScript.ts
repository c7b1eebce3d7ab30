import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ownPackage } from '../sources/packageVersion.ts';

/** Reads the bundle that `npm run build` produces from `NAME.browser.ts(x)`. */
export function browserScript(name: string): string {
  const own = ownPackage();
  if (own === undefined) throw new Error('cannot find the bisim package: reinstall it');
  return readFileSync(join(own.folder, 'dist/browser', `${name}.js`), 'utf8');
}
