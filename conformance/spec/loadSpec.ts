// Reads a spec through SANY once per content: all cfgs of one module and all verbs share the reading.

import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { Cache, cacheKey } from '../sources/cache.ts';
import { contentKey, hasContent } from './contentKey.ts';
import { exportXml, type SpecSource } from './sany.ts';
import { SpecSyntax } from './syntax.ts';
import { SpecError } from './specError.ts';
import { parseXml, XmlError } from './xml.ts';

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

/** An error of the spec's kind: whoever can do without the syntax, as a counterexample can, then does. */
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
