/**
 * The regions that may share tables, as their operator names them in one file for all. What must hold: an
 * endpoint calls no address but these; what leaves this machine is encrypted.
 */
import { z } from 'zod/v3';
import { FileAgain } from '../../world/fileAgain.ts';
import type { Warn } from '../../world/fileAgain.ts';
import { BadConfig } from '../region/regionConfig.ts';
import { isLoopback } from '../region/regionKeys.ts';

const secretLengthMin = 32;
const regionsMax = 32;

function isSafe(text: string): boolean {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url?.protocol !== 'http:') return url?.protocol === 'https:';
  return isLoopback(url.hostname.replace(/^\[|\]$/g, ''));
}

const endpoint = z
  .string()
  .refine(isSafe, 'expected an https:// URL, or an http:// URL on this machine');

const schema = z.strictObject({
  /** Calls are signed with the first, and taken with any: so a secret can be replaced while all run. */
  secrets: z.array(z.string().min(secretLengthMin)).min(1),
  /** By their names, their endpoints. */
  regions: z
    .record(
      z.string().regex(/^[a-z0-9][a-z0-9-]{0,63}$/, 'lower-case letters, digits and -'),
      z.array(endpoint).min(1),
    )
    .refine((all) => Object.keys(all).length <= regionsMax, `at most ${regionsMax} regions`),
});

export type RegionsConfig = z.infer<typeof schema>;

/** The parser's own message would show a part of the secret. */
function jsonIn(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw new Error('it is not valid JSON');
  }
}

function configIn(text: string, own: string): RegionsConfig {
  const { data, error } = schema.safeParse(jsonIn(text));
  if (data === undefined)
    throw new Error(
      error.issues.map((each) => `${each.path.join('.')}: ${each.message}`).join('; '),
    );
  if (Object.hasOwn(data.regions, own)) return data;
  const names = Object.keys(data.regions).join(', ');
  throw new Error(`it has no region ${own}. Pass --region with one of: ${names}`);
}

/** It is read again as it changes. `own`: the name of this region. Throws `BadConfig`. */
export function regionsFile(
  path: string,
  own: string,
  warn?: Warn,
): { readonly current: RegionsConfig } {
  try {
    return new FileAgain([path], ([text = '']) => configIn(text, own), warn);
  } catch (cause) {
    throw new BadConfig(`${path} cannot be used: ${(cause as Error).message}`, { cause });
  }
}
