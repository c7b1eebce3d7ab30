/**
 * What the nodes of a region recorded (`triad dev --record`), as recordings in a spec's own values: one of
 * each group, in a folder beside them, where whoever reads a rejection finds its lines.
 */
import { mkdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { RawStep } from './replicationTrace/rawSteps.ts';
import { readGroups } from './replicationTrace/rawSteps.ts';
import type { LoweredRun } from './replicationTrace/runLowering.ts';
import { writeRun } from './replicationTrace/writeRun.ts';

export type Lower = (steps: readonly RawStep[]) => LoweredRun;

/** A recording that cannot be said in the values of the spec. */
class NotLowered extends Error {
  readonly next =
    'Record all nodes of a new region from its first start. If membership ' +
    'changes, triad validate uses Membership.tla.';
}

export function lowerGroups(name: string, lower: Lower) {
  return async (recordings: readonly string[]): Promise<string[]> => {
    const folder = join(dirname(recordings[0]!), name);
    const groups = await readGroups(recordings);
    rmSync(folder, { recursive: true, force: true });
    mkdirSync(folder);
    return [...groups.keys()]
      .sort((a, b) => a - b)
      .map((group) => {
        const file = join(folder, `group-${group}.ndjson`);
        try {
          writeRun(file, lower(groups.get(group)!));
        } catch (cause) {
          throw new NotLowered(`group ${group}: ${(cause as Error).message}`, { cause });
        }
        return file;
      });
  };
}
