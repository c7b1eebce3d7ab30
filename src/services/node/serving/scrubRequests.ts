/**
 * Handles the requests of `triad scrub`, which report a replica's position, bring the archive up to
 * date, and checksum a replica's items at a slot.
 *
 * Invariant: a replica waits only on the latest checksum request, and no longer than that request's
 * timeout.
 */
import type { Clock } from '../../../platform/clock.ts';
import type { PartitionLoad } from '../../admission/consumption.ts';
import { loadOf } from './groupLoad.ts';
import type { GroupLoad } from './groupLoad.ts';
import { encodeArchivedCommand } from '../archiving/archivedCommand.ts';
import type { Archiver } from '../archiving/archiver.ts';
import type { CallResult } from '../../replica/calls.ts';
import type { ChecksumResult } from '../../replica/checksumMarker.ts';
import type { Items } from '../../replica/items.ts';
import type { Replica } from '../../replica/replica.ts';
import type { ScrubOp } from '../../requests/requestCodec.ts';

/** The response to `position`: a replica's position and membership. All response values are JSON. */
export interface ReplicaPosition {
  readonly replica: string;
  readonly serving: boolean;
  readonly epoch: number;
  readonly storage: readonly string[];
  readonly members: readonly string[];
  readonly commit: number;
}

/** The response to `archive`: the group's last archived slot. */
export interface ArchiveResponse {
  readonly through: number;
  /** Why archiving is failing, if it is. */
  readonly why?: string;
}

const waitMsMax = 60_000;
const failed: CallResult = { status: 'failed', value: null };
const ok = (
  value: ReplicaPosition | ArchiveResponse | ChecksumResult | GroupLoad | null,
): CallResult => ({
  status: 'ok',
  value: JSON.stringify(value),
});

interface ScrubContext {
  readonly group: number;
  readonly replica: Replica | undefined;
  readonly items: Items;
  readonly archiver: Archiver | undefined;
  readonly clock: Clock;
  /** Reports that the replica is damaged and must be rebuilt. */
  readonly reportDamage: (why: string) => void;
  /** The group's recent load on this node. */
  readonly recentLoad: PartitionLoad | undefined;
}

async function flushArchive(archiver: Archiver, group: number): Promise<ArchiveResponse> {
  const through = await archiver.archiveNow(group);
  const why = archiver.failing?.message;
  return { through, ...(why !== undefined && { why }) };
}

async function archiveSnapshot(archiver: Archiver, group: number, items: Items): Promise<null> {
  const snapshot = items.snapshot();
  try {
    await archiver.archive.snapshots(group).add(await snapshot.checksum(), snapshot.items());
  } finally {
    await snapshot.close();
  }
  return null;
}

/** Archives a range of slots again, provided that the log still holds them and they are chosen. */
async function rearchiveSlots(
  archiver: Archiver,
  { group, state: { log, commit } }: Replica,
  { first, last }: { readonly first: number; readonly last: number },
): Promise<boolean> {
  if (first <= log.base || last > commit) return false;
  const entries = log
    .slice(first, last)
    .map((command, i) => encodeArchivedCommand(first + i, command));
  return entries.length > 0 && archiver.archive.repairSegment(group, entries);
}

export async function handleScrubRequest(
  request: ScrubOp,
  { group, replica, items, archiver, clock, reportDamage: damaged, recentLoad: heat }: ScrubContext,
): Promise<CallResult> {
  if (replica === undefined) return failed;
  const { state, serving } = replica;
  const { id, storage, members } = state.group;
  switch (request.kind) {
    case 'position': {
      const { epoch, commit } = state;
      return ok({ replica: id, serving, epoch, storage, members, commit });
    }
    case 'archive':
      if (archiver === undefined || !serving) return failed;
      return ok(await flushArchive(archiver, group));
    case 'snapshot':
      if (archiver === undefined || !serving || !storage.includes(id)) return failed;
      return ok(await archiveSnapshot(archiver, group, items));
    case 'load':
      return serving ? ok(loadOf(await items.size(request.splitBytes), heat, items.range)) : failed;
    case 'markCorrupt':
      if (id !== request.replica) return failed;
      damaged('a scrub found that it differs from the other replicas and the archive');
      return ok(null);
    case 'rearchive':
      return archiver !== undefined && (await rearchiveSlots(archiver, replica, request))
        ? ok(null)
        : failed;
    case 'checksum': {
      if (!storage.includes(id)) return failed;
      const pendingChecksum = items.checksumAt(request.slot);
      const timeout = clock.after(Math.min(request.waitMs, waitMsMax), () =>
        pendingChecksum.cancel(),
      );
      const result = await pendingChecksum.result.finally(() => timeout.cancel());
      if (result.kind === 'damaged') damaged(result.why);
      return ok(result);
    }
  }
}
