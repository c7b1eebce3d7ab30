/**
 * Handles the requests of `triad scrub`, which report a replica's position, bring the archive up to
 * date, and checksum a replica's items at a slot.
 *
 * Invariant: a replica waits only on the latest checksum request, and no longer than that request's
 * timeout.
 */
import type { Clock } from '../../../world/clock.ts';
import type { Heat } from '../../admission/consumption.ts';
import { loadOf } from './groupLoad.ts';
import type { GroupLoad } from './groupLoad.ts';
import { entryOf } from '../archiving/archivedCommand.ts';
import type { Archiver } from '../archiving/archiver.ts';
import type { CallResult } from '../../replica/calls.ts';
import type { Reading } from '../../replica/copyMark.ts';
import type { Items } from '../../replica/items.ts';
import type { Replica } from '../../replica/replica.ts';
import type { ScrubAsk } from '../../requests/requestCodec.ts';

/** The response to `where`: a replica's position and membership. All response values are JSON. */
export interface Where {
  readonly replica: string;
  readonly serving: boolean;
  readonly epoch: number;
  readonly storage: readonly string[];
  readonly members: readonly string[];
  readonly commit: number;
}

/** The response to `archive`: the group's last archived slot. */
export interface Archived {
  readonly through: number;
  /** Why archiving is failing, if it is. */
  readonly why?: string;
}

const waitMsMax = 60_000;
const failed: CallResult = { status: 'failed', value: null };
const ok = (value: Where | Archived | Reading | GroupLoad | null): CallResult => ({
  status: 'ok',
  value: JSON.stringify(value),
});

interface Scrubbed {
  readonly group: number;
  readonly replica: Replica | undefined;
  readonly items: Items;
  readonly archiver: Archiver | undefined;
  readonly clock: Clock;
  /** Reports that the replica is damaged and must be rebuilt. */
  readonly damaged: (why: string) => void;
  /** The group's recent load on this node. */
  readonly heat: Heat | undefined;
}

async function archivedBy(archiver: Archiver, group: number): Promise<Archived> {
  const through = await archiver.request(group);
  const why = archiver.failing?.message;
  return { through, ...(why !== undefined && { why }) };
}

async function snapshotted(archiver: Archiver, group: number, items: Items): Promise<null> {
  const copy = items.snapshot();
  try {
    await archiver.archive.snapshots(group).add(await copy.checksum(), copy.items());
  } finally {
    await copy.close();
  }
  return null;
}

/** Archives a range of slots again, provided that the log still holds them and they are chosen. */
async function archivedAgain(
  archiver: Archiver,
  { group, state: { log, commit } }: Replica,
  { first, last }: { readonly first: number; readonly last: number },
): Promise<boolean> {
  if (first <= log.base || last > commit) return false;
  const entries = log.slice(first, last).map((command, i) => entryOf(first + i, command));
  return entries.length > 0 && archiver.archive.mend(group, entries);
}

export async function answerScrub(
  ask: ScrubAsk,
  { group, replica, items, archiver, clock, damaged, heat }: Scrubbed,
): Promise<CallResult> {
  if (replica === undefined) return failed;
  const { state, serving } = replica;
  const { id, storage, members } = state.group;
  switch (ask.kind) {
    case 'where': {
      const { epoch, commit } = state;
      return ok({ replica: id, serving, epoch, storage, members, commit });
    }
    case 'archive':
      if (archiver === undefined || !serving) return failed;
      return ok(await archivedBy(archiver, group));
    case 'snapshot':
      if (archiver === undefined || !serving || !storage.includes(id)) return failed;
      return ok(await snapshotted(archiver, group, items));
    case 'load':
      return serving ? ok(loadOf(await items.size(ask.enough), heat, items.range)) : failed;
    case 'wrong':
      if (id !== ask.replica) return failed;
      damaged('a scrub found that it differs from the other replicas and the archive');
      return ok(null);
    case 'again':
      return archiver !== undefined && (await archivedAgain(archiver, replica, ask))
        ? ok(null)
        : failed;
    case 'checksum': {
      if (!storage.includes(id)) return failed;
      const mark = items.mark(ask.slot);
      const late = clock.after(Math.min(ask.waitMs, waitMsMax), () => mark.late());
      const reading = await mark.reading.finally(() => late.cancel());
      if (reading.kind === 'damaged') damaged(reading.why);
      return ok(reading);
    }
  }
}
