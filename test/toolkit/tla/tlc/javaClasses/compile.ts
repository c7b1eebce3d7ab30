/** Compiles the toolkit's Java classes with the JDK on the PATH. */
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { javaMajorMin } from '../../../../../conformance/base/installation/javaMajorMin.ts';

export const sourceFolder = fileURLToPath(
  new URL('../../../../../conformance/tla/tlc/javaClasses', import.meta.url),
);

const sources = readdirSync(sourceFolder)
  .filter((name) => name.endsWith('.java'))
  .sort()
  .map((name) => join(sourceFolder, name));

const run = (program: string, args: readonly string[]): string =>
  execFileSync(program, args, { encoding: 'utf8', stdio: 'pipe' }).trim();

export const installedCompiler = (): string => run('javac', ['-version']);

export const hashSources = (): string =>
  hash('sha256', Buffer.concat(sources.map((path) => readFileSync(path))));

/** Returns a jar, because Java cannot put classes from a directory into a class archive. */
export function compileJar(tlcJarPath: string): Buffer {
  const folder = mkdtempSync(join(tmpdir(), 'bisim-javac-'));
  const classes = join(folder, 'classes');
  const jar = join(folder, 'launcher.jar');
  try {
    const flags = ['--release', `${javaMajorMin}`, '-g:none'];
    run('javac', [...flags, '-cp', tlcJarPath, '-d', classes, ...sources]);
    run('jar', ['--create', '--no-manifest', '--file', jar, '-C', classes, '.']);
    return readFileSync(jar);
  } finally {
    rmSync(folder, { recursive: true });
  }
}
