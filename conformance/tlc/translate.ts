// Translates a PlusCal algorithm by the translator of the jar (pcal.trans), in a folder that is not the user's. What must
// hold: what the translator refuses ends in an error with its own words and the place.

import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { withChecksum } from '../sources/pluscal.ts';
import { UsageError } from '../sources/usageError.ts';
import { getJar, type JarOptions } from './jar.ts';
import { findJava } from './java.ts';
import { runJvm, textFlags } from './jvm.ts';
import type { Stage } from './stage.ts';

const translateMs = 60_000;
const translateMb = 512;

/** The module `name` of the stage, translated there; its text. */
export async function translate(
  { folder, specs, tmp }: Stage,
  name: string,
  o: { readonly jar?: JarOptions; readonly signal?: AbortSignal },
): Promise<string> {
  const [jar, java] = await Promise.all([getJar(o.jar), findJava()]);
  const path = join(specs, `${name}.tla`);
  const text = withChecksum(await readFile(path, 'utf8'));
  // Removed first: the copy of a file that is read-only is so too.
  await rm(path);
  await writeFile(path, text);
  const chunks: Uint8Array[] = [];
  const run = await runJvm({
    java: java.path,
    args: [
      '-XX:+UseSerialGC',
      '-XX:TieredStopAtLevel=1',
      `-Xmx${translateMb}m`,
      `-Djava.io.tmpdir=${tmp}`,
      ...textFlags,
      '-cp',
      jar.path,
      'pcal.trans',
      '-nocfg',
      '-unixEOL',
      `${name}.tla`,
    ],
    cwd: specs,
    folder,
    timeoutMs: translateMs,
    signal: o.signal,
    onStdout: (chunk) => chunks.push(chunk),
  });
  const said = Buffer.concat(chunks).toString('utf8');
  if (run.exitCode !== 0 || !said.includes('Translation completed')) throw refused(name, said);
  return readFile(path, 'utf8');
}

/** The translator's words stand after a mark, the place in them or on the next line. */
function refused(name: string, said: string): UsageError {
  const lines = said.split(/\r?\n/).map((line) => line.trim());
  const at = lines.findIndex((line) => line.startsWith('Unrecoverable error'));
  const words = lines.slice(at + 1).filter((line) => line !== '' && !/^pcal\.trans /.test(line));
  const what = words
    .join(' ')
    .replace(/^-- /, '')
    .replace(/\s*\.$/, '');
  const [, line, column] = /line (\d+), column (\d+)/.exec(what) ?? [];
  const place = line === undefined ? '' : `:${line}:${column}`;
  return new UsageError(
    'pluscal',
    `${name}.tla${place}: the PlusCal algorithm cannot be translated: ${what}`,
    'Correct the algorithm at the place named.',
  );
}
