// Parses a spec with SANY, once per content: all cfgs of a module and all commands share the result.
// Invariant: a spec that SANY rejects throws a SpecError with SANY's message and, if it gives one, the location.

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

/** SANY's own messages, some of which the exporter omits. */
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
    // The exporter continues after semantic errors, with levels that mean nothing (measured).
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
 * The spec as SANY sees it. A refused spec is read again the next time. `content` saves a second
 * `contentKey` for a caller that has one.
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

/** A start of Java is most of what reading a spec costs. */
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

/** A `SpecError`, so that callers that can work without the syntax, such as a counterexample, continue. */
export function readExport(xml: string): SpecSyntax {
  try {
    return new SpecSyntax(parseXml(xml));
  } catch (error) {
    if (!(error instanceof XmlError)) throw error;
    const message = `what SANY exports of the spec cannot be read: ${error.message}`;
    const next =
      'Leave out --jar and TLA2TOOLS_JAR: the TLC that `bisim fetch` gets is one that is tested.';
    throw new SpecError('parse', message, next, undefined, error);
  }
}
