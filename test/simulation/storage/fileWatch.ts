/**
 * Checks the order of a log's writes, syncs, renames and removals on the simulated disk. A missing
 * sync loses data only if the power fails within the next few milliseconds.
 *
 * Invariants:
 * - When an append is acknowledged, its segment's bytes and name are durable, and so are two
 *   manifests that list it.
 * - A file is renamed only after its content is durable.
 * - A running log removes a segment only after no durable manifest lists it.
 *
 * A damaged disk is excused.
 */
import { LogFile } from '../../../src/storage/log/logFile.ts';
import { manifestNames } from '../../../src/storage/log/logManifest.ts';
import { parseFirstPosition, segmentName } from '../../../src/storage/log/segment.ts';
import { SimulatedDisk } from '../disk.ts';
import type { Machine } from '../machine.ts';
import type { Spies } from './spies.ts';

const manifestLayout = { headerBytes: 48, entryBytes: 16 };

function isListed(disk: SimulatedDisk, manifest: string, first: number): boolean {
  const bytes = disk.durableContentOf(manifest) ?? Buffer.alloc(0);
  const { headerBytes, entryBytes } = manifestLayout;
  for (let offset = headerBytes; offset + entryBytes <= bytes.length; offset += entryBytes)
    if (bytes.readUInt32LE(offset) === first) return true;
  return false;
}

/** `from` is the offset up to which the segment has been checked before. */
function whyNotDurable(disk: SimulatedDisk, first: number, from: number): string | undefined {
  const name = segmentName(first);
  const durable = disk.durableContentOf(name);
  if (durable === undefined) return `the name ${name} is not durable`;
  if (!durable.subarray(from).equals(disk.files.get(name)!.cached.subarray(from)))
    return `${name} has bytes that are not durable`;
  const manifest = manifestNames.find((each) => !isListed(disk, each, first));
  return manifest && `${manifest} does not durably list ${name}`;
}

function watchAppends(spies: Spies, machines: readonly Machine[]): void {
  const lastChecked = new WeakMap<LogFile, { first: number; bytes: number }>();
  const onAcknowledged = (log: LogFile, position: number): void => {
    const machine = machines.find((each) => each.log === log && each.isRunning);
    // Such a disk may ignore syncs, or have files that a fault has overwritten.
    if (machine === undefined || machine.isLogDamaged) return;
    const first = log.segments.findLast((each) => each <= position)!;
    const bytes = machine.disk.files.get(segmentName(first))?.cached.length ?? 0;
    const last = lastChecked.get(log);
    const from = last?.first === first ? last.bytes : 0;
    if (from > 0 && from === bytes) return;
    lastChecked.set(log, { first, bytes });
    const reason = whyNotDurable(machine.disk, first, from);
    spies.report(
      'log syncs checked',
      reason && `the log of ${machine.id} acknowledges position ${position}, but ${reason}`,
    );
  };
  spies.wrap(LogFile.prototype, 'append', (append) => {
    return function (this: LogFile, entry) {
      const written = append.call(this, entry);
      written.then(
        (position) => onAcknowledged(this, position),
        () => undefined,
      );
      return written;
    };
  });
}

export function watchFiles(spies: Spies, machines: readonly Machine[]): void {
  const ownerOf = (disk: SimulatedDisk): Machine | undefined =>
    machines.find((each) => each.disk === disk && !each.isLogDamaged);
  watchAppends(spies, machines);
  spies.wrap(SimulatedDisk.prototype, 'rename', (rename) => {
    return function (this: SimulatedDisk, from, to) {
      const [owner, file] = [ownerOf(this), this.files.get(from)];
      if (owner !== undefined && file?.durable.equals(file.cached) === false)
        spies.failure ??= `${owner.id} renames ${from} before its content is durable`;
      return rename.call(this, from, to);
    };
  });
  spies.wrap(SimulatedDisk.prototype, 'remove', (remove) => {
    return function (this: SimulatedDisk, name) {
      const [owner, first] = [ownerOf(this), parseFirstPosition(name)];
      // Recovery follows the newer manifest, and rewrites the older one afterwards.
      const isRunning = owner?.node !== undefined;
      if (
        isRunning &&
        first !== undefined &&
        manifestNames.some((each) => isListed(this, each, first))
      )
        spies.failure ??= `${owner.id} removes ${name}, which a durable manifest still lists`;
      return remove.call(this, name);
    };
  });
}
