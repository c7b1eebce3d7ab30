/**
 * Measures a point-in-time restore of a region from its archive alone. The archive holds the given
 * number of megabytes of 1 KB writes, each to a different key, spread over 8 groups and one hour.
 * It also has a snapshot from the middle of that hour, and 10% more writes after the restore point.
 * Exits with 1 if a restored copy differs from the data at the restore point.
 *
 * Usage: npm run bench -- restore [MB]
 */
import { createCipheriv } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { FilledNode } from '../src/services/backup/filledNode.ts';
import { restoreTo } from '../src/services/backup/restoreTo.ts';
import {
  encodeArchivedCommand,
  archivedItemWrites,
} from '../src/services/node/archiving/archivedCommand.ts';
import { Archive } from '../src/storage/archive/archive.ts';
import { directoryStore } from '../src/storage/archive/directoryStore.ts';
import { diskEngine } from '../src/storage/items/itemEngine.ts';
import { RebuiltCopy } from '../src/storage/log/rebuild.ts';
import { realDisk } from '../src/platform/disk.ts';

const megabytes = Number(process.argv[2] ?? 1_024);
const folder = mkdtempSync(join(process.env['TMPDIR'] ?? tmpdir(), 'triad-bench-'));
const groups = Array.from({ length: 8 }, (_, i) => i + 1);
const writesPerGroup = Math.floor((megabytes * 1_024) / groups.length);
const startMs = Date.parse('2026-03-01T09:00:00Z');
const hourMs = 3_600_000;
const entriesPerSegment = 4_000;
const ids = ['n1', 'n2', 'n3'];

const address = (port: number) => ({ host: '127.0.0.1', port });
const region = {
  region: 'bench',
  control: address(1),
  nodes: ids.map((id, i) => {
    return { id, zone: `z${i}`, address: address(2 + 2 * i), http: address(3 + 2 * i) };
  }),
  groups: groups.map((number) => {
    return {
      number,
      members: ids.map((id) => ({ replica: `${id}-1`, node: id, role: 'storage' })),
    };
  }),
  archive: { kind: 'directory', path: 'archive' },
};

/** The values are pseudorandom so that compression does not reduce the work being measured. */
const keystream = createCipheriv('aes-128-ctr', Buffer.alloc(16), Buffer.alloc(16));
const zeros = Buffer.alloc(768);
const randomKilobyte = (): string => keystream.update(zeros).toString('base64');

/** Archives all groups, and stores their contents at the restore point in a reference node. */
async function fill(reference: FilledNode): Promise<void> {
  const archive = new Archive(directoryStore(join(folder, 'region/archive')));
  for (const group of groups) {
    for (let first = 1; first <= 1.1 * writesPerGroup; first += entriesPerSegment) {
      const entries = Array.from({ length: entriesPerSegment }, (_, i) => {
        const value = randomKilobyte();
        const key = `key-${group}-${first + i}`;
        return encodeArchivedCommand(first + i, {
          kind: 'write',
          call: `call-${first + i}`,
          key,
          value,
        });
      });
      const slots = entries.map(({ slot }) => slot);
      const marks = slots.map((slot) => ({
        slot,
        atMs: startMs + (hourMs * slot) / writesPerGroup,
      }));
      await archive.add(group, entries, {
        marks: marks.map((mark) => ({ ...mark, atMs: Math.ceil(mark.atMs) })),
      });
      const beforeRestorePoint = entries.filter(({ slot }) => slot <= writesPerGroup);
      if (beforeRestorePoint.length === 0) continue;
      const writes = beforeRestorePoint.flatMap(archivedItemWrites);
      reference.items!.apply(group, { first, last: beforeRestorePoint.at(-1)!.slot, writes });
      await reference.items!.commit();
    }
    await saveSnapshot(archive, group);
  }
}

/** Saves a snapshot as a scrub would, halfway to the restore point. */
async function saveSnapshot(archive: Archive, group: number): Promise<void> {
  const scrubFolder = join(folder, 'scrubbed');
  const engine = await diskEngine(await realDisk(scrubFolder), join(scrubFolder, 'items'));
  const upTo = Math.floor(writesPerGroup / 2);
  const copy = new RebuiltCopy(archive, engine, { group, upTo, writesOf: archivedItemWrites });
  await copy.build();
  await copy.save();
  await copy.close();
  await engine.close();
}

async function main(): Promise<void> {
  const reference = await FilledNode.open(join(folder, 'kept'));
  await fill(reference);
  writeFileSync(join(folder, 'region/region.json'), JSON.stringify(region));
  const data = join(folder, 'restored');
  const [beforeMs, cpu] = [performance.now(), process.cpuUsage()];
  const placed = (config: typeof region) => Promise.resolve(config);
  await restoreTo({
    from: join(folder, 'region'),
    data,
    atMs: startMs + hourMs,
    assignAddresses: placed as never,
  });
  const seconds = (performance.now() - beforeMs) / 1_000;
  const { user, system } = process.cpuUsage(cpu);
  let mismatches = 0;
  for (const id of ids) {
    const node = await FilledNode.open(join(data, id));
    for (const group of groups) {
      const [expected, actual] = [
        await reference.items!.checksum(group),
        await node.items!.checksum(group),
      ];
      if (expected.sum !== actual.sum || actual.items !== writesPerGroup) mismatches += 1;
    }
    await node.close();
  }
  await reference.close();
  console.log(
    `${megabytes} MB, three copies: ${seconds.toFixed(1)} s, ${((user + system) / 1e6).toFixed(1)} CPU s; ` +
      `${3 * groups.length - mismatches} of ${3 * groups.length} copies match the reference`,
  );
  if (mismatches > 0) process.exitCode = 1;
}

try {
  await main();
} finally {
  rmSync(folder, { recursive: true });
}
