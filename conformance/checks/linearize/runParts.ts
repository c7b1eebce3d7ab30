/**
 * Finds the files that may be the parts of one run.
 *
 * Jepsen and Porcupine number the clients of each run from 0, so a number belongs to one client. Two
 * of their files that share a client are therefore separate runs, unless one continues where the other
 * ends. Other recorders may give the clients of several nodes the same names.
 */
import { compatibleGroups, type CompatibleGroup } from '../../base/collections/compatibleGroups.ts';
import type { Columns, Span } from './columns.ts';

/** What a history shows about the run that it may be a part of. */
export interface RunPart {
  /** Only histories of the same family are merged. */
  readonly family: 'jepsen' | 'porcupine' | 'other';
  /** The clients whose names are unique within a run. */
  readonly clients: ReadonlySet<string>;
  readonly spans: Columns['spans'];
}

/** Undefined if the history that was read from the input `name` cannot be part of a larger one. */
export function runPartOf(columns: Columns, name: string): RunPart | undefined {
  const { files, timeSource, suggested, declaredForm, inferredForm, spans } = columns;
  // The input is the folder of a run, or selects one of the histories in a file.
  if (files?.[0]?.file !== name) return undefined;
  const other: RunPart = { family: 'other', clients: new Set(), spans };
  // etcd's tests use Porcupine's format, but write a file for each client.
  if (suggested?.model === 'etcd') return other;
  if (spans !== undefined) {
    const isOrdered = (spans.time ?? spans.index) !== undefined;
    return isOrdered ? { family: 'jepsen', clients: clientsOf(columns), spans } : undefined;
  }
  if (timeSource === 'lines' || suggested?.timeless === true) return undefined;
  if ((declaredForm?.format ?? inferredForm?.format) !== 'porcupine') return other;
  return { family: 'porcupine', clients: clientsOf(columns), spans };
}

function clientsOf({ process, table }: Columns): Set<string> {
  return new Set([...new Set(process)].map((id) => String(table.value(id))));
}

interface MaybePart {
  readonly runPart?: RunPart | undefined;
}

/** Unless a group is a clique, some of its histories are separate runs, and others may not be. */
export function possibleRuns<History extends MaybePart>(
  histories: readonly History[],
): CompatibleGroup<History>[] {
  const parts = histories.filter(({ runPart }) => runPart !== undefined);
  return compatibleGroups(parts, (a, b) => mayShareRun(a.runPart!, b.runPart!));
}

function mayShareRun(a: RunPart, b: RunPart): boolean {
  if (a.family !== b.family) return false;
  const comparisons = (['time', 'index'] as const)
    .map((field) => areSuccessive(a.spans?.[field], b.spans?.[field]))
    .filter((each) => each !== undefined);
  if (a.family === 'jepsen' && comparisons.length === 0) return false;
  const isContinued = comparisons.length > 0 && comparisons.every(Boolean);
  return isContinued || ![...a.clients].some((client) => b.clients.has(client));
}

function areSuccessive(a: Span | undefined, b: Span | undefined): boolean | undefined {
  return a && b && (a.last <= b.first || b.last <= a.first);
}
