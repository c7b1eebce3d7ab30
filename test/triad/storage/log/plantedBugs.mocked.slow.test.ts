/**
 * Plants bugs in the log, to check that enumerating crash states or bit flips detects each of them.
 */
import * as fc from 'fast-check';
import { afterEach, describe, expect, it, vi } from 'vitest';
import type { ScanCursor, ScannedRecord } from '../../../../src/storage/log/segment.ts';
import { SimulatedDisk } from '../../../simulation/disk.ts';
import { fixedWorkload } from './logModel.ts';

afterEach(() => {
  vi.doUnmock('../../../../src/storage/log/record.ts');
  vi.doUnmock('../../../../src/storage/log/internalRecords.ts');
  vi.doUnmock('../../../../src/storage/log/damageMap.ts');
  vi.doUnmock('../../../../src/storage/log/segment.ts');
  vi.doUnmock('../../../../src/storage/log/logManifest.ts');
  vi.resetModules();
});

type Exports = Record<string, unknown>;

/** Replaces exports of one of the log's modules, for all later imports. */
function plantBug(file: string, bug: (original: Exports) => Exports): void {
  vi.resetModules();
  vi.doMock(`../../../../src/storage/log/${file}`, async (load) => {
    const original = await load<Exports>();
    return { ...original, ...bug(original) };
  });
}

async function findCrashFaults(): Promise<string[]> {
  const { enumerateStates } = await import('./crashStates.ts');
  const enumeration = enumerateStates(600, { workloads: fc.constant(fixedWorkload) });
  return enumeration.then(
    ({ faults }) => [...faults],
    (error: unknown) => [String(error)],
  );
}

/**
 * Flips one bit in every 23rd byte of the log's segments, and returns the violated invariants. A
 * flip that recovery reports as corruption is correct, so it is not counted.
 */
async function findBitFlipFaults(): Promise<string[]> {
  const { runWorkload } = await import('./logModel.ts');
  const { checkRecovery } = await import('./crashStates.ts');
  const outcome = await runWorkload(new SimulatedDisk(), fixedWorkload, -1);
  const names = [...outcome.disk.files.keys()].filter((name) => name.endsWith('.wal'));
  const faults: string[] = [];
  for (const name of names) {
    const length = outcome.disk.files.get(name)?.durable.length ?? 0;
    for (let offset = 0; offset < length; offset += 23) {
      const disk = outcome.disk.afterCrash(() => true);
      const bytes = disk.files.get(name)?.cached;
      if (bytes !== undefined) bytes[offset] = (bytes[offset] ?? 0) ^ 1;
      const { fault } = await checkRecovery(disk, outcome).catch((error: unknown) => ({
        fault: String(error),
      }));
      if (fault !== undefined && !fault.includes('called corruption')) faults.push(fault);
    }
  }
  return faults;
}

describe('without a planted bug', () => {
  it('no fault is found', async () => {
    expect(await findCrashFaults()).toEqual([]);
    expect(await findBitFlipFaults()).toEqual([]);
  });
});

describe('a planted bug is found when', () => {
  it('bodies are not compared with their checksums', async () => {
    plantBug('record.ts', () => ({ checksum: () => 0 }));
    expect((await findBitFlipFaults()).join()).toMatch(/entries are wrong/);
  });

  it('damage does not quarantine any group', async () => {
    plantBug('damageMap.ts', ({ DamageMap }) => ({
      DamageMap: class extends (DamageMap as new (...args: unknown[]) => object) {
        constructor(_damage: unknown, cleared: unknown) {
          super([], cleared);
        }
      },
    }));
    expect((await findBitFlipFaults()).join()).toMatch(/acknowledged/);
  });

  it('recovery does not record which entries were torn', async () => {
    plantBug('internalRecords.ts', () => ({ encodeVerdict: () => Buffer.alloc(0) }));
    expect((await findCrashFaults()).join()).toMatch(/called corruption/);
  });

  it('reading stops silently at the first invalid record', async () => {
    plantBug('segment.ts', ({ scanSegment }) => ({
      *scanSegment(source: object, start: ScanCursor): Generator<ScannedRecord, ScanCursor> {
        const scan = scanSegment as (
          source: object,
          start: ScanCursor,
        ) => Generator<ScannedRecord, ScanCursor>;
        for (const record of scan(source, start)) {
          if (!record.valid) return { position: record.position, previous: undefined };
          yield record;
        }
        return start;
      },
    }));
    expect((await findBitFlipFaults()).join()).toMatch(/acknowledged|entries are wrong/);
  });

  it('the manifest is not written before a segment is used', async () => {
    plantBug('logManifest.ts', ({ writeManifest }) => ({
      writeManifest: async (disk: object, manifest: { generation: number }, names?: string[]) => {
        const write = writeManifest as (...args: unknown[]) => Promise<void>;
        if (manifest.generation % 2 === 1) await write(disk, manifest, names);
      },
    }));
    expect((await findCrashFaults()).length).toBe(1);
  });
});
