/**
 * Simulated disks cannot show that `realDisk` syncs. This test traces the system calls of a process
 * that appends to a real log, and checks what the kernel had made durable at each acknowledgement.
 */
import { mkdtemp, readFile, realpath, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { describe, expect, it, onTestFinished } from 'vitest';
import { canTrace } from '../../process/badDisk.ts';

const builtModuleUrl = (path: string): string =>
  JSON.stringify(new URL(`../../../../dist/src/${path}.js`, import.meta.url).href);

const appendCount = 24;

/** Appends in batches of three, across several segments and a restart. */
const appenderScript = `
  import { writeSync } from 'node:fs';
  import { LogFile } from ${builtModuleUrl('storage/log/logFile')};
  import { checksum } from ${builtModuleUrl('storage/log/record')};
  import { realDisk } from ${builtModuleUrl('platform/disk')};
  const [, folder, mode] = process.argv;
  const real = await realDisk(folder);
  const disk = mode === 'default' ? real : { ...real, open: (name, how) => real.open(name, how) };
  for (let slot = 1; slot <= ${appendCount}; ) {
    const log = await LogFile.open(disk, { segmentBytesMax: 600, pendingMax: 16 });
    const append = async (slot) => {
      const body = Buffer.from('entry-' + slot + ';');
      await log.append({ group: 1, kind: 1, slot, body, sum: checksum(body) });
      writeSync(1, 'acknowledged ' + body);
    };
    for (let batch = 0; batch < 4; batch += 1) await Promise.all([slot++, slot++, slot++].map(append));
    await log.close();
  }
`;

/** The calls of an `strace -f` log in the order in which they returned, without the failed ones. */
function completedCalls(trace: string): string[] {
  const unfinished = new Map<string, string>();
  return trace.split('\n').flatMap((line) => {
    const [, thread = '', text = ''] = /^(\d+) +(.*)$/.exec(line) ?? [];
    if (text.endsWith('<unfinished ...>')) {
      unfinished.set(thread, text);
      return [];
    }
    const call = text.startsWith('<...') ? `${unfinished.get(thread)}${text}` : text;
    return / = \d/.test(call) ? call : [];
  });
}

/** For each acknowledgement, whether the entry and the name of its file were durable by then. */
function durableWhenAcknowledged(calls: readonly string[], folder: string): boolean[] {
  const isWriteThrough = new Map<string, boolean>();
  const cached = new Map<string, string[]>();
  const durable = new Set<string>();
  let isFolderSynced = true;
  const verdicts: boolean[] = [];
  for (const call of calls) {
    const [, name, descriptor = '', path = ''] = /^(\w+)\((?:(\d+)<([^>]*)>)?/.exec(call) ?? [];
    const entries = call.match(/entry-\d+;/g) ?? [];
    if (/^(rename|openat.*O_CREAT)/.test(call) && call.includes('.wal')) isFolderSynced = false;
    if (name === 'openat') isWriteThrough.set(/ = (\d+)/.exec(call)![1]!, /O_D?SYNC/.test(call));
    else if (name === 'fsync' || name === 'fdatasync') {
      isFolderSynced ||= path === folder;
      for (const entry of cached.get(path)?.splice(0) ?? []) durable.add(entry);
    } else if (call.includes('"acknowledged ')) {
      verdicts.push(isFolderSynced && entries.every((entry) => durable.has(entry)));
    } else if (isWriteThrough.get(descriptor)) for (const entry of entries) durable.add(entry);
    else cached.set(path, [...(cached.get(path) ?? []), ...entries]);
  }
  return verdicts;
}

describe.skipIf(!canTrace)('an append on a real disk (skipped without strace)', () => {
  it.each([
    ['with the default flags of this platform', 'default'],
    ['without O_DSYNC, as on other systems', 'plain'],
  ])('is synced before it is acknowledged, %s', async (_, mode) => {
    // strace prints paths with their links resolved.
    const root = await realpath(await mkdtemp(join(tmpdir(), 'triad-synced-')));
    onTestFinished(() => rm(root, { recursive: true }));
    const [folder, trace] = [join(root, 'log'), join(root, 'trace')];
    const traceFilter = 'trace=openat,/^rename,write,pwrite64,fsync,fdatasync';
    // The delay keeps a sync that nothing waits for from finishing first by luck.
    const delayInjection = 'inject=fdatasync:delay_enter=5000';
    const straceFlags = [
      '-f',
      '-y',
      '-s',
      '4096',
      '-o',
      trace,
      '-e',
      traceFilter,
      '-e',
      delayInjection,
    ];
    const nodeCommand = [
      process.execPath,
      '--input-type=module',
      '-e',
      appenderScript,
      folder,
      mode,
    ];
    // strace cannot see operations that go through io_uring.
    await execa('strace', [...straceFlags, ...nodeCommand], { env: { UV_USE_IO_URING: '0' } });
    const calls = completedCalls(await readFile(trace, 'latin1'));
    expect(durableWhenAcknowledged(calls, folder)).toEqual(Array(appendCount).fill(true));
  });
});
