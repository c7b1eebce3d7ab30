/** `npm run bench -- NAME [flags]` runs bench/NAME.ts. Without a name, it lists the benchmarks. */
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

const here = dirname(fileURLToPath(import.meta.url));
const [name = ''] = process.argv.splice(2, 1);
const path = join(here, `${name}.ts`);

/** The benchmarks of pages drive a browser with Playwright, which is in test/tools. */
function installToolsIfNeeded(): void {
  if (!readFileSync(path, 'utf8').includes("from 'playwright-core'")) return;
  const script = join(here, '../scripts/installTools.js');
  const { status } = spawnSync(process.execPath, [script], { stdio: 'inherit' });
  if (status !== 0) process.exit(status ?? 1);
}

if (!/^[\w-]+$/.test(name) || name === 'main' || !existsSync(path)) {
  const names = readdirSync(here)
    .filter((file) => /^[\w-]+\.ts$/.test(file) && file !== 'main.ts')
    .map((file) => file.replace('.ts', ''));
  process.stderr.write(`usage: npm run bench -- NAME [flags]; NAME is ${names.join(', ')}\n`);
  process.exitCode = 2;
} else {
  installToolsIfNeeded();
  await import(pathToFileURL(path).href);
}
