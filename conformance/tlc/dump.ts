// Reads the state graph from a regular file while TLC writes it. A named pipe would save the disk space, but Windows
// has no mkfifo, and on macOS Node never reports the end of one.

import { open, statfs, type FileHandle } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { EnvironmentError } from './environmentError.ts';
import type { JvmRun } from './jvm.ts';

const chunkBytes = 256 * 1024;
const pollMs = 20;
const reserveBytes = 64 * 1024 * 1024;

interface DumpOptions {
  readonly path: string;
  readonly read: (stream: AsyncIterable<Uint8Array>) => Promise<void>;
  /** Like `signal`, this also limits the reading of what is left after TLC exits. */
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
}

export interface DumpedRun {
  readonly ended: JvmRun;
  /** What the reader threw. */
  readonly failure?: { readonly error: unknown } | undefined;
}

/** TLC ignores write errors in its dump, so the run must stop before the disk is full. */
async function requireSpace(path: string, readBytes: number): Promise<void> {
  const disk = await statfs(path).catch(() => undefined);
  // Some file systems report no size.
  if (disk === undefined || disk.blocks === 0) return;
  if (disk.bavail * disk.bsize > Math.min(readBytes, reserveBytes)) return;
  throw new EnvironmentError(
    'disk',
    'The temporary folder has too little free space for the state graph.',
    'Free some space, set TMPDIR to a folder on a larger disk, or make the model smaller.',
  );
}

async function* follow(
  file: FileHandle,
  path: string,
  writerEnd: () => JvmRun['end'] | undefined,
): AsyncGenerator<Uint8Array> {
  const buffer = Buffer.allocUnsafe(chunkBytes);
  let position = 0;
  for (;;) {
    // Checked before reading: only an empty read that began after the exit marks the end.
    const end = writerEnd();
    if (end !== undefined && end !== 'exited') return;
    const { bytesRead } = await file.read(buffer, 0, chunkBytes, position);
    position += bytesRead;
    if (bytesRead > 0) {
      await requireSpace(path, position);
      yield Buffer.from(buffer.subarray(0, bytesRead));
    } else if (end === 'exited') return;
    else await sleep(pollMs);
  }
}

/** Runs TLC and the reader concurrently. If the reader fails, TLC is stopped. */
export async function runWithDump(
  o: DumpOptions,
  run: (onStart: (stop: () => void) => void) => Promise<JvmRun>,
): Promise<DumpedRun> {
  const deadline = performance.now() + o.timeoutMs;
  const file = await open(o.path, 'w+', 0o600);
  let end: JvmRun['end'] | undefined;
  let failure: DumpedRun['failure'];
  let stop = (): void => undefined;
  const stream = follow(file, o.path, () => {
    if (end === 'exited' && o.signal?.aborted) end = 'aborted';
    if (end === 'exited' && performance.now() > deadline) end = 'timeout';
    return end;
  });
  const reading = o.read(stream).catch((error: unknown) => {
    failure = { error };
    stop();
  });
  try {
    const ended = await run((stopJvm) => {
      stop = stopJvm;
      if (failure) stop();
    });
    end = ended.end;
    await reading;
    return { ended: { ...ended, end }, failure };
  } finally {
    end ??= 'stopped';
    await file.close();
  }
}
