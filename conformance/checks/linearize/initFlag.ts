/** Parses the arguments of `--init`: `JSON` for every key, `KEY=JSON` for one, or `@FILE` for many. */
import { resolve } from 'node:path';
import { isObject } from '../../base/collections/isObject.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { isJson, withExactNumbers } from '../../base/text/exactJson.ts';
import { NotUtf8Error, readText } from '../../base/io/utf8.ts';
import { InitByKey } from './models/initByKey.ts';

export function parseInit(texts: readonly string[], cwd: string): unknown {
  const values = new Map<string, unknown>();
  let others: unknown;
  for (const text of texts) {
    if (isJson(text)) {
      if (others !== undefined) throw repeated('every key');
      others = JSON.parse(text);
      continue;
    }
    for (const [key, value] of entriesOf(text, cwd)) {
      if (values.has(key)) throw repeated(`the key ${key}`);
      values.set(key, value);
    }
  }
  return values.size === 0 ? others : new InitByKey(values, others);
}

/** Large integers must equal those that the history's reader produces. */
const parseExactly = (text: string): unknown => JSON.parse(withExactNumbers(text).text);

function repeated(subject: string): UsageError {
  return new UsageError('no-init', `--init gives ${subject} two values`, 'Remove one of them.');
}

function entriesOf(text: string, cwd: string): [string, unknown][] {
  // Both a key and a value may contain the sign.
  for (const { index } of text.matchAll(/=/g)) {
    const value = text.slice(index + 1);
    if (isJson(value)) return [[text.slice(0, index), parseExactly(value)]];
  }
  if (text.startsWith('@')) return entriesOfFile(text.slice(1), cwd);
  const valueStart = text.indexOf('=') + 1;
  const quoted = `${text.slice(0, valueStart)}"${text.slice(valueStart)}"`;
  const advice = `A string needs JSON quotes: --init '${quoted}'.`;
  throw new UsageError('no-init', `--init ${text} is not valid JSON`, advice);
}

function entriesOfFile(file: string, cwd: string): [string, unknown][] {
  const advice = 'Pass a file with one JSON object that maps keys to their initial values.';
  let values: unknown;
  try {
    values = parseExactly(readText(resolve(cwd, file), file));
  } catch (cause) {
    if (cause instanceof NotUtf8Error) throw cause;
    throw new UsageError('no-init', `--init @${file}: ${(cause as Error).message}`, advice, cause);
  }
  if (isObject(values)) return Object.entries(values);
  throw new UsageError('no-init', `--init @${file}: expected an object`, advice);
}
