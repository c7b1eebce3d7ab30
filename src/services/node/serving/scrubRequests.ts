/**
 * Handles the requests of `triad scrub`, which compares a group's replicas with each other and with
 * the archive. The requests report a replica's position or load, bring the archive up to date or
 * repair it, checksum a replica's items at a log slot, and mark a replica as corrupt.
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

/** The response to `archive`. */
export interface ArchiveResponse {
  /** The group's last archived slot. */
  readonly through: number;
  /** Why archiving is failing, if it is. */
  readonly why?: string;
}

const waitMsMax = 60_000;
const failedResult: CallResult = { status: 'failed', value: null };
const okResult = (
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
  const archivedThrough = await archiver.archiveNow(group);
  const failureReason = archiver.failing?.message;
  return { through: archivedThrough, ...(failureReason !== undefined && { why: failureReason }) };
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
  { group, replica, items, archiver, clock, reportDamage, recentLoad }: ScrubContext,
): Promise<CallResult> {
  if (replica === undefined) return failedResult;
  const { state, serving } = replica;
  const { id, storage: storageMembers, members } = state.group;
  switch (request.kind) {
    case 'position': {
      const { epoch, commit } = state;
      return okResult({ replica: id, serving, epoch, storage: storageMembers, members, commit });
    }
    case 'archive':
      if (archiver === undefined || !serving) return failedResult;
      return okResult(await flushArchive(archiver, group));
    case 'snapshot':
      if (archiver === undefined || !serving || !storageMembers.includes(id)) return failedResult;
      return okResult(await archiveSnapshot(archiver, group, items));
    case 'load':
      return serving
        ? okResult(loadOf(await items.size(request.splitBytes), recentLoad, items.range))
        : failedResult;
    case 'markCorrupt':
      if (id !== request.replica) return failedResult;
      reportDamage('a scrub found that it differs from the other replicas and the archive');
      return okResult(null);
    case 'rearchive':
      return archiver !== undefined && (await rearchiveSlots(archiver, replica, request))
        ? okResult(null)
        : failedResult;
    case 'checksum': {
      if (!replica.hasItems) return failedResult;
      const pendingChecksum = items.checksumAt(request.slot);
      const timeout = clock.after(Math.min(request.waitMs, waitMsMax), () =>
        pendingChecksum.cancel(),
      );
      const result = await pendingChecksum.result.finally(() => timeout.cancel());
      if (result.kind === 'damaged') reportDamage(result.why);
      return okResult(result);
    }
  }
}
