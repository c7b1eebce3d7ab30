/** Reads what a jar contributes to TLC besides its classes. */
import { readFileSync, realpathSync } from 'node:fs';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { attempt } from '../../base/errors/attempt.ts';
import { zipEntries } from '../../base/io/zipEntries.ts';

export const isModule = (name: string): boolean =>
  /^(tla2sany\/StandardModules\/)?\w+\.tla$/.test(name);

/** TLC also finds modules in a jar. Like Java, this skips a jar that it cannot read. */
export function modulesInJar(path: string): [string, Buffer][] {
  return [...(attempt(() => zipEntries(readFileSync(path), isModule)) ?? [])];
}

/** The paths on the class path of a jar's manifest. An entry that names no file is undefined. */
export function classPathOfJar(path: string): (string | undefined)[] {
  const entries = zipEntries(readFileSync(path), (name) => /^META-INF\/MANIFEST\.MF$/i.test(name));
  const manifest = [...entries.values()].join('\n').replace(/\r?\n /g, '');
  const base = pathToFileURL(realpathSync(path)).href;
  return (/^Class-Path:(.*)/im.exec(manifest)?.[1]?.match(/\S+/g) ?? []).map((url) =>
    attempt(() => fileURLToPath(new URL(url, base))),
  );
}
