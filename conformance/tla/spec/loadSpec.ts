// Parses a spec with SANY. The result is cached by content, so all cfgs of a module and all
// commands share it.
//
// Invariant: if SANY rejects the spec, a SpecError is thrown with the diagnostic for its first
// error.

import { basename, join } from 'node:path';
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { Cache, cacheKey } from '../../base/cache/cache.ts';
import { refreshTranslations } from '../tlc/currentTranslation.ts';
import { jarFor, type JarOptions } from '../tlc/jar.ts';
import { getJava } from '../tlc/java.ts';
import { runJavaTool } from '../tlc/javaTool.ts';
import { javaFailureAdvice, limitAdvice } from '../tlc/limitAdvice.ts';
import { askResidentParser } from '../tlc/resident/residentParser.ts';
import { SanyMessages, type SanyProblem } from '../tlc/sanyMessages.ts';
import { makeStage, type SpecModules, type Stage, type GeneratedModule } from '../tlc/stage.ts';
import { assertSpecExists, contentKey, guardContent } from './contentKey.ts';
import { SpecTexts } from './mistakes/specTexts.ts';
import { SpecError } from './specError.ts';
import { addOrigins, SpecSyntax } from './syntax.ts';
import { translationHint } from './untranslated.ts';
import { parseXml, XmlError } from './xml.ts';
import { moduleMapsOf } from '../tlc/writtenLocations.ts';
import { moduleMapOf, type ModuleMap } from '../modules/moduleMap.ts';
import { specClosure } from '../modules/specClosure.ts';
import { asciiModule } from '../modules/unicode/conversion.ts';
import type { ParseRequest } from '../tlc/resident/parseRequest.ts';

export interface SpecSource extends SpecModules {
  readonly jar?: JarOptions;
  readonly signal?: AbortSignal;
}

export const parseErrorHint = 'Correct the spec at the reported location.';

/** The exporter was observed to continue after semantic errors, with meaningless levels. */
const hasErrors = (messages: string): boolean =>
  /^\*\*\* (Errors|Abort messages): /m.test(messages);

function firstProblem(output: string): SanyProblem | undefined {
  const messages = new SanyMessages();
  for (const line of output.split(/\r?\n/)) messages.line(line);
  return messages.problem();
}

async function parseError(problem: SanyProblem, source: SpecSource): Promise<SpecError> {
  const { diagnoseParseError } = await import('./mistakes/parseErrors.ts');
  const diagnostic = diagnoseParseError(problem, new SpecTexts(source));
  const hint = diagnostic.fix ?? translationHint(source.module) ?? parseErrorHint;
  return new SpecError('parse', diagnostic.message, hint, diagnostic, problem);
}

/** Runs SANY directly to get its error messages, some of which the XML exporter omits. */
async function findParseError(
  stage: Stage,
  source: SpecSource,
  name: string,
  exporterStderr: string,
): Promise<SpecError> {
  const { stdout } = await runJavaTool(stage, ['tla2sany.SANY', `${name}.tla`], source);
  const problem = firstProblem(stdout);
  if (problem !== undefined) return parseError(problem, source);
  const message = `SANY rejects the spec: ${exporterStderr.trim().slice(0, 2_000)}`;
  return new SpecError('parse', message, limitAdvice(message) ?? javaFailureAdvice);
}

async function exportInNewJvm(stage: Stage, source: SpecSource, name: string): Promise<string> {
  // -o: offline, without validating the XML against its schema. -I: the module search path.
  const run = await runJavaTool(stage, ['tla2sany.xml.XMLExporter', '-I', '.', '-o', name], source);
  const start = run.stdout.indexOf('<?xml');
  if (run.end === 'aborted')
    throw new SpecError('parse', 'reading the spec was interrupted', 'Run again.');
  if (run.exitCode !== 0 || start < 0 || hasErrors(run.stderr))
    throw await findParseError(stage, source, name, run.stderr);
  return run.stdout.slice(start);
}

/**
 * Asks the resident parser, if there is one. Only a complete export or an error at a location in
 * the spec is taken from it. Any other failure may be its own, so a new JVM decides.
 */
export async function exportXml(source: SpecSource, key?: string): Promise<string> {
  await assertSpecExists(source.module);
  const java = await getJava({ signal: source.signal });
  const jar = await jarFor(source);
  await refreshTranslations(source);
  return exportStage(await makeStage(source, jar), source, { jar, java, contentKey: key });
}

/** Exports a module that imports at most standard modules. */
export async function exportGenerated(
  generated: GeneratedModule,
  options: Pick<SpecSource, 'jar' | 'signal'>,
): Promise<string> {
  const java = await getJava({ signal: options.signal });
  const jar = await jarFor(options);
  const modules = [generated];
  const stage = await makeStage({ modules }, jar);
  const module = join(stage.specs, `${generated.name}.tla`);
  return exportStage(stage, { ...options, module, modules, libraryPaths: [] }, { jar, java });
}

/** Removes the stage afterwards. */
async function exportStage(
  stage: Stage,
  source: SpecSource,
  parser: Pick<ParseRequest, 'jar' | 'java' | 'contentKey'>,
): Promise<string> {
  try {
    const name = basename(source.module, '.tla');
    const { folder, specs } = stage;
    const request = { ...parser, folder, specs, name };
    const result = await askResidentParser(request, source.signal);
    if (result === 'timeout') throw await findParseError(stage, source, name, '');
    if (result !== undefined && hasErrors(result.messages)) {
      const problem = firstProblem(result.messages);
      if (problem?.location !== undefined) throw await parseError(problem, source);
    } else if (result?.xml !== undefined) return result.xml;
    return await exportInNewJvm(stage, source, name);
  } finally {
    await stage.remove();
  }
}

const cachedSyntaxesMax = 8;
const syntaxCache = new Map<string, Promise<SpecSyntax>>();

/**
 * Returns the spec's syntax tree. Failures are not cached. A caller that already has the
 * `contentKey` can pass it as the second argument.
 */
export async function loadSyntax(source: SpecSource, knownKey?: string): Promise<SpecSyntax> {
  const key = knownKey ?? (await contentKey(source));
  let syntax = syntaxCache.get(key);
  if (!syntax) {
    syntax = loadCachedExport(source, key);
    syntax.catch(() => syntaxCache.delete(key));
    syntaxCache.set(key, syntax);
    const oldest = syntaxCache.keys().next().value;
    if (syntaxCache.size > cachedSyntaxesMax && oldest !== undefined) syntaxCache.delete(oldest);
  }
  return syntax;
}

/**
 * Reads SANY's export through the disk cache, because starting a JVM is most of the cost of
 * parsing.
 */
async function loadCachedExport(source: SpecSource, key: string): Promise<SpecSyntax> {
  const cache = new Cache({ warn: () => undefined });
  const exportKey = cacheKey([key, 'xml']);
  const cached = await cache.get(exportKey);
  const maps = await moduleMaps(source);
  if (cached !== undefined) return readExport(inflateRawSync(cached).toString('utf8'), maps);
  const isUnchanged = guardContent(source, key);
  const xml = await exportXml(source, key);
  const syntax = readExport(xml, maps);
  if (await isUnchanged()) await cache.put(exportKey, deflateRawSync(xml, { level: 3 }));
  else syntaxCache.delete(key);
  return syntax;
}

/** A generated module that replaces one of the user's keeps its map, if its lines have not moved. */
async function moduleMaps(source: SpecSource): Promise<ReadonlyMap<string, ModuleMap>> {
  await refreshTranslations(source);
  const maps = new Map(moduleMapsOf(specClosure(source.module, source.libraryPaths ?? []).files));
  for (const { name, text } of source.modules ?? []) {
    const file = `${name}.tla`;
    if (maps.get(file)?.fits(text)) continue;
    const own = moduleMapOf(asciiModule(text));
    if (own === undefined) maps.delete(file);
    else maps.set(file, own);
  }
  return maps;
}

/**
 * Parses SANY's export. Malformed XML throws a `SpecError`, so that callers that can work without
 * the syntax, such as the display of a counterexample, continue.
 */
export function readExport(xml: string, maps?: ReadonlyMap<string, ModuleMap>): SpecSyntax {
  try {
    const root = parseXml(xml);
    if (maps?.size) addOrigins(root, (span) => maps.get(`${span.module}.tla`)?.originOf(span));
    return new SpecSyntax(root);
  } catch (error) {
    if (!(error instanceof XmlError)) throw error;
    const message = `the XML that SANY exported for the spec cannot be read: ${error.message}`;
    const hint =
      'Leave out --jar and TLA2TOOLS_JAR: `bisim fetch` downloads a tested version of TLC.';
    throw new SpecError('parse', message, hint, undefined, error);
  }
}
