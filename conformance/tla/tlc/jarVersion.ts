// Determines a jar's TLC version by running it. Because this executes the jar, callers must verify
// its hash first.

import { tmpdir } from 'node:os';
import { findJava } from './java.ts';
import { localeFlags } from './jvm.ts';
import { loadExeca } from './loadExeca.ts';

const versionTimeoutMs = 30_000;

interface JarVersion {
  /** Such as "2.20". */
  readonly number: string;
  readonly line: string;
  /** Whether this is a rolling pre-release build of 1.8, whose hash cannot be known in advance. */
  readonly rolling: boolean;
}

/**
 * Parses a line such as "TLC2 Version 2.19 of 08 August 2024 (rev: abc)". Releases of 1.7 have a
 * number and a date, as will later ones (2.20, 2.21). Builds of 1.8 used to have the next number
 * and no date ("2.18 of Day Month 20??"). Since 2026 their number is the build date.
 */
export function readJarVersion(text: string): JarVersion | undefined {
  const match = /Version (\d+\.\d+\S*)( of [^\n]*)?/.exec(text);
  if (!match) return undefined;
  const number = match[1] ?? '';
  const rolling = /^\d{4}\./.test(number) || (match[2] ?? '').startsWith(' of Day Month');
  return { number, line: match[0].trim(), rolling };
}

/** Runs the jar to get its version. Returns undefined if the file does not contain TLC. */
export async function queryJarVersion(
  path: string,
  environment: NodeJS.ProcessEnv,
): Promise<JarVersion | undefined> {
  const java = await findJava({ environment });
  const execa = await loadExeca();
  const run = await execa(java.path, [...localeFlags, '-cp', path, 'tlc2.TLC', '-help'], {
    cwd: tmpdir(),
    env: environment,
    extendEnv: false,
    reject: false,
    all: true,
    timeout: versionTimeoutMs,
  });
  return readJarVersion(run.all ?? '');
}
