import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ownPackage } from '../../base/installation/packageVersion.ts';

/** Reads the bundle that `npm run build` produces from `NAME.browser.ts(x)`. */
export function browserScript(name: string): string {
  const bisimPackage = ownPackage();
  if (bisimPackage === undefined) throw new Error('cannot find the bisim package: reinstall it');
  return readFileSync(join(bisimPackage.folder, 'dist/browser', `${name}.js`), 'utf8');
}
