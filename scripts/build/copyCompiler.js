/**
 * Writes the package's copy of TypeScript, for conformance/base/userCode/compiler/typescript.ts. As a
 * dependency it would be six times as large, and could put a second `tsc` on the user's path.
 */
import { copyFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { minifySync } from 'rolldown/utils';
import { licenceText, manifest } from '../rolldown.config.js';

const folder = 'dist/compiler';

export function copyCompiler() {
  const input = createRequire(import.meta.url).resolve('typescript');
  const { code } = minifySync(input, readFileSync(input, 'utf8'), { compress: false });
  const notices = readFileSync(join(dirname(input), '../ThirdPartyNoticeText.txt'), 'utf8');
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder);
  copyFileSync(join(dirname(input), 'lib.es5.d.ts'), join(folder, 'lib.es5.d.ts'));
  writeFileSync(join(folder, 'LICENSES.txt'), `${licenceText([input])}\n\n${notices}`);
  writeFileSync(join(folder, `typescript-${manifest.devDependencies.typescript}.cjs`), code);
}
