/**
 * Reads the regions file, in which the operator lists all the regions that may share tables.
 *
 * Invariants: an endpoint calls only the addresses in this file, and all traffic that leaves this
 * machine is encrypted.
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
  /**
   * Calls are signed with the first secret and accepted with any, so a secret can be rotated
   * without downtime.
   */
  secrets: z.array(z.string().min(secretLengthMin)).min(1),
  /** The endpoint URLs of each region, by its name. */
  regions: z
    .record(
      z.string().regex(/^[a-z0-9][a-z0-9-]{0,63}$/, 'lower-case letters, digits and -'),
      z.array(endpoint).min(1),
    )
    .refine((all) => Object.keys(all).length <= regionsMax, `at most ${regionsMax} regions`),
});

export type RegionsConfig = z.infer<typeof schema>;

/** Hides the parser's own error message, which could quote part of a secret. */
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

/**
 * Loads the file, and reloads it when it changes. `own` is this region's name. Throws `BadConfig`
 * if the file is invalid.
 */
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
