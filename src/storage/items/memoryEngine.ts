/** An item engine that is kept in memory. It does not depend on the real disk. */
import { MemoryLevel } from 'memory-level';
import type { Engine } from './itemStore.ts';

const encodings = { keyEncoding: 'buffer', valueEncoding: 'buffer' } as const;

/** Opens an in-memory engine. */
export async function memoryEngine(): Promise<Engine> {
  const level = new MemoryLevel<Buffer, Buffer>({ ...encodings, storeEncoding: 'buffer' });
  await level.open();
  const noCompaction = { compactRange: () => Promise.resolve() };
  return Object.assign(level, noCompaction) as unknown as Engine;
}
