// Parses a spec with SANY. The result is cached by content, so all cfgs of a module and all
// commands share it.
//
// Invariant: if SANY rejects the spec, a SpecError is thrown with SANY's message and any location
// that it gives.

import { basename } from 'node:path';
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { Cache, cacheKey } from '../sources/cache.ts';
import { jarFor, type JarOptions } from '../tlc/jar.ts';
import { findJava } from '../tlc/java.ts';
import { runJavaTool } from '../tlc/javaTool.ts';
import { javaFailureAdvice, limitAdvice } from '../tlc/limitAdvice.ts';
import { missingModule } from '../tlc/missingModule.ts';
import { SanyMessages } from '../tlc/sanyMessages.ts';
import { makeStage, type GeneratedModule, type Stage } from '../tlc/stage.ts';
import { assertSpecExists, contentKey, hasContent } from './contentKey.ts';
import { SpecError } from './specError.ts';
import { SpecSyntax } from './syntax.ts';
import { translateNext } from './untranslated.ts';
import { parseXml, XmlError } from './xml.ts';

export interface SpecSource {
  /** Path of the root module's .tla. */
  readonly module: string;
  readonly libraryPaths?: readonly string[];
  readonly modules?: readonly GeneratedModule[];
  readonly jar?: JarOptions;
  readonly signal?: AbortSignal;
}

const mend = 'Correct the spec; `bisim check` shows the same message.';

/** Runs SANY directly to get its error messages, some of which the XML exporter omits. */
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
  const words = problem?.message ?? `SANY rejects the spec: ${exported.trim().slice(0, 2_000)}`;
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
    // -o: offline, without validating the XML against its schema. -I: the module search path.
    const run = await runJavaTool(stage, ['tla2sany.xml.XMLExporter', '-I', '.', '-o', name], o);
    const start = run.stdout.indexOf('<?xml');
    if (run.end === 'aborted')
      throw new SpecError('parse', 'reading the spec was interrupted', 'Run again.');
    // The exporter was observed to continue after semantic errors, with meaningless levels.
    const refused = /^\*\*\* (Errors|Abort messages): /m.test(run.stderr);
    if (run.exitCode !== 0 || start < 0 || refused) throw await explain(stage, o, name, run.stderr);
    return run.stdout.slice(start);
  } finally {
    await stage.remove();
  }
}

const syntaxesMax = 8;
const syntaxes = new Map<string, Promise<SpecSyntax>>();

/**
 * Returns the spec's syntax tree. Failures are not cached. A caller that already has the
 * `contentKey` can pass it as the second argument.
 */
export async function loadSyntax(o: SpecSource, content?: string): Promise<SpecSyntax> {
  const key = content ?? (await contentKey(o));
  let syntax = syntaxes.get(key);
  if (!syntax) {
    syntax = exported(o, key);
    syntax.catch(() => syntaxes.delete(key));
    syntaxes.set(key, syntax);
    const oldest = syntaxes.keys().next().value;
    if (syntaxes.size > syntaxesMax && oldest !== undefined) syntaxes.delete(oldest);
  }
  return syntax;
}

/**
 * Reads SANY's export through the disk cache, because starting a JVM is most of the cost of
 * parsing.
 */
async function exported(o: SpecSource, key: string): Promise<SpecSyntax> {
  const cache = new Cache({ warn: () => undefined });
  const name = cacheKey([key, 'xml']);
  const kept = await cache.get(name);
  if (kept !== undefined) return readExport(inflateRawSync(kept).toString('utf8'));
  const xml = await exportXml(o);
  const syntax = readExport(xml);
  if (await hasContent(o, key)) await cache.put(name, deflateRawSync(xml, { level: 3 }));
  else syntaxes.delete(key);
  return syntax;
}

/**
 * Parses SANY's export. Malformed XML throws a `SpecError`, so that callers that can work without
 * the syntax, such as the display of a counterexample, continue.
 */
export function readExport(xml: string): SpecSyntax {
  try {
    return new SpecSyntax(parseXml(xml));
  } catch (error) {
    if (!(error instanceof XmlError)) throw error;
    const message = `the XML that SANY exported for the spec cannot be read: ${error.message}`;
    const next =
      'Leave out --jar and TLA2TOOLS_JAR: `bisim fetch` downloads a tested version of TLC.';
    throw new SpecError('parse', message, next, undefined, error);
  }
}
