/**
 * Finds the runs that may really be parts of one, because a file does not name its run.
 *
 * Two runs are evidently separate if both have names, if they record the same process, if their
 * headers contradict each other, or if one is a trace of states, which describes a whole system.
 * Times tell nothing: one process may well start after another has written its last line.
 */
import { compatibleGroups } from '../../base/collections/compatibleGroups.ts';
import { ValueTable } from '../../tla/value/table.ts';
import { sharedProcess } from './processNames.ts';
import type { Recording, Values } from './recording.ts';

type Run = readonly Recording[];

/** Runs that are connected by pairs which may be one run. */
export interface JointRuns {
  /** Their positions among all runs. */
  readonly indexes: readonly number[];
  /** False if some of them are evidently separate, so that it is unknown which belong together. */
  readonly mayAllBeOne: boolean;
}

export function findJointRuns(runs: readonly Run[]): JointRuns[] {
  const table = new ValueTable();
  const mayBeOne = (a: number, b: number): boolean =>
    runs[a]!.every((x) => runs[b]!.every((y) => mayShareRun(x, y, table)));
  const parts = [...runs.keys()].filter((i) => mayBePart(runs[i]!));
  return compatibleGroups(parts, mayBeOne).map(({ members, isClique }) => ({
    indexes: members,
    mayAllBeOne: isClique,
  }));
}

const mayBePart = (run: Run): boolean =>
  run.some(({ events, isOfStates }) => events.length > 0 && isOfStates !== true);

function mayShareRun(a: Recording, b: Recording, table: ValueTable): boolean {
  if (a.run !== undefined && b.run !== undefined) return false;
  if (sharedProcess(a, b) !== undefined) return false;
  return agree(a.constants, b.constants, table) && agree(a.start?.values, b.start?.values, table);
}

function agree(a: Values | undefined, b: Values | undefined, table: ValueTable): boolean {
  return [...(a ?? [])].every(([name, value]) => {
    const other = b?.get(name);
    return other === undefined || table.intern(other) === table.intern(value);
  });
}
