// Runs SANY, the TLA+ parser, and hands out what it says of a spec as XML. What must hold: a spec that SANY refuses
// ends in a SpecError with SANY's message and, where SANY names one, the file, line and column.

import { basename } from 'node:path';
import { jarFor, type JarOptions } from '../tlc/jar.ts';
import { findJava } from '../tlc/java.ts';
import { runJavaTool } from '../tlc/javaTool.ts';
import { javaFailureAdvice, limitAdvice } from '../tlc/limitAdvice.ts';
import { missingModule } from '../tlc/missingModule.ts';
import { SanyMessages } from '../tlc/sanyMessages.ts';
import { makeStage, type GeneratedModule, type Stage } from '../tlc/stage.ts';
import { assertSpecExists } from './contentKey.ts';
import { SpecError } from './specError.ts';
import { translateNext } from './untranslated.ts';

export interface SpecSource {
  /** Path of the root module's .tla. */
  readonly module: string;
  readonly libraryPaths?: readonly string[];
  readonly modules?: readonly GeneratedModule[];
  readonly jar?: JarOptions;
  readonly signal?: AbortSignal;
}

const mend = 'Correct the spec; `bisim check` shows the same message.';

/** SANY's own words: the exporter keeps some of them to itself. */
async function explain(
  stage: Stage,
  o: SpecSource,
  name: string,
  exported: string,
): Promise<SpecError> {
  const { stdout } = await runJavaTool(stage, ['tla2sany.SANY', `${name}.tla`], o);
  const messages = new SanyMessages();
  for (const line of stdout.split(/\r?\n/)) messages.line(line);
  const problem = messages.problem();
  const words = problem?.message ?? `SANY refuses the spec: ${exported.trim().slice(0, 2_000)}`;
  return new SpecError(
    'parse',
    words,
    missingModule(words) ??
      limitAdvice(words) ??
      translateNext(o.module) ??
      (problem ? mend : javaFailureAdvice),
    problem?.location,
  );
}

export async function exportXml(o: SpecSource): Promise<string> {
  await assertSpecExists(o.module);
  const [jar] = await Promise.all([jarFor(o), findJava()]);
  const stage = await makeStage(o, jar);
  try {
    const name = basename(o.module, '.tla');
    // -o: offline, without checking the XML against its schema. -I: where modules are looked for.
    const run = await runJavaTool(stage, ['tla2sany.xml.XMLExporter', '-I', '.', '-o', name], o);
    const start = run.stdout.indexOf('<?xml');
    if (run.end === 'aborted')
      throw new SpecError('parse', 'reading the spec was interrupted', 'Run again.');
    // The exporter goes on after semantic errors, with levels that mean nothing (measured).
    const refused = /^\*\*\* (Errors|Abort messages): /m.test(run.stderr);
    if (run.exitCode !== 0 || start < 0 || refused) throw await explain(stage, o, name, run.stderr);
    return run.stdout.slice(start);
  } finally {
    await stage.remove();
  }
}
