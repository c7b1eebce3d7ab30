/**
 * The package.json that `bisim init` writes, and what an existing one lacks. bisim is always a file
 * dependency: in a registry, its name could belong to another package.
 */
import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import type { PackageManager } from './packageManager.ts';

const vitestRange = '^4.0.0';
/** The last line of TypeScript whose parser can be called: `bisim mutate` needs it. */
const typescriptRange = '^6.0.0';

export function newManifest(folder: string, toolkit: string): string {
  const name = basename(folder)
    .toLowerCase()
    .replace(/[^a-z0-9-]+/g, '-')
    .replace(/^-+|-+$/g, '');
  const manifest = {
    name: name === '' ? 'protocol' : name,
    private: true,
    type: 'module',
    scripts: { test: 'vitest run', verify: 'bisim verify' },
    devDependencies: { bisim: toolkit, typescript: typescriptRange, vitest: vitestRange },
  };
  return `${JSON.stringify(manifest, null, 2)}\n`;
}

/** Whether the project lacks bisim, or takes it from a registry or from a path outside its checkout. */
export function needsToolkit(manifest: string): boolean {
  const { dependencies, devDependencies } = readManifest(manifest);
  const source = devDependencies?.['bisim'] ?? dependencies?.['bisim'];
  // A version range or a tag has no protocol, no path and no archive suffix.
  if (source === undefined || !/[:/]|\.tgz$/.test(source)) return true;
  return /^(?:file:|link:)?(?:\.\.|~?\/|[A-Za-z]:)/.test(source);
}

/** The commands that add what an existing package.json lacks. */
export function missingParts(manifest: string, toolkit: string, manager: PackageManager): string[] {
  const { scripts = {}, ...packages } = readManifest(manifest);
  const known = { ...packages.dependencies, ...packages.devDependencies };
  const wanted = { vitest: 'vitest', typescript: `typescript@${typescriptRange}` };
  const lacks = Object.entries(wanted)
    .filter(([name]) => !Object.hasOwn(known, name))
    .map(([, range]) => range);
  if (needsToolkit(manifest)) lacks.unshift(toolkit);
  const placeholder = /no test specified/.test(scripts['test'] ?? 'no test specified');
  return [
    ...(lacks.length > 0 ? [`${manager.add} ${lacks.join(' ')}`] : []),
    ...(placeholder ? ['npm pkg set scripts.test="vitest run"'] : []),
    ...(scripts['verify'] === undefined ? ['npm pkg set scripts.verify="bisim verify"'] : []),
  ];
}

type Named = Readonly<Record<string, string>>;

function readManifest(path: string): {
  scripts?: Named;
  dependencies?: Named;
  devDependencies?: Named;
} {
  try {
    return (JSON.parse(readFileSync(path, 'utf8')) ?? {}) as ReturnType<typeof readManifest>;
  } catch {
    return {};
  }
}
