/** The flags that configure the regions of global tables, for `triad endpoint` and `triad dev`. */
import { resolve } from 'node:path';
import type { HttpRegions } from '../services/global/httpRegions.ts';
import { regionsFile } from '../services/global/regionsFile.ts';
import { BadConfig } from '../services/region/regionConfig.ts';
import { wallMs } from '../world/clock.ts';
import type { Warn } from '../world/fileAgain.ts';
import { text } from './command.ts';

export interface RegionsFlags {
  readonly regions?: string;
  readonly region?: string;
}

export const regionsFlags = {
  regions: {
    kind: 'parsed',
    parse: text,
    brief:
      'Enable global tables with this JSON file of all regions, ' +
      'their endpoints and their shared secret',
    optional: true,
  },
  region: {
    kind: 'parsed',
    parse: text,
    brief:
      "This region's name in the --regions file (required by triad dev; triad " +
      'endpoint defaults to the name in the config)',
    optional: true,
  },
} as const;

const withoutFile = '--region requires --regions, the file that lists all regions.';

/**
 * Creates the client for the other regions, or returns undefined without `--regions`. `configured`
 * is this region's name in its own config. Throws `BadConfig`.
 */
export async function otherRegions(
  { regions, region }: RegionsFlags,
  configured: string,
  warn: Warn,
): Promise<HttpRegions | undefined> {
  if (regions === undefined && region !== undefined) throw new BadConfig(withoutFile);
  if (regions === undefined) return undefined;
  const own = region ?? configured;
  const config = regionsFile(regions, own, warn);
  const { HttpRegions } = await import('../services/global/httpRegions.ts');
  return new HttpRegions({ own, config, nowMs: wallMs });
}

/**
 * Validates the flags for the endpoint of `triad dev`, so that errors are reported before any
 * process starts.
 */
export function devRegions({
  regions,
  region,
  port,
}: RegionsFlags & { readonly port?: number }): RegionsFlags {
  if (regions === undefined && region === undefined) return {};
  if (regions === undefined) throw new BadConfig(withoutFile);
  if (region === undefined || port === undefined)
    throw new BadConfig("--regions requires --region (this region's name) and --port.");
  regionsFile(regions, region);
  return { regions: resolve(regions), region };
}
