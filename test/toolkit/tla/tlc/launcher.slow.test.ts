// Tests that TLC, as Bisim launches it, does not listen on any network port.

import { once } from 'node:events';
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { runTlc } from '../../../../conformance/tla/tlc/run.ts';
import { hasJava, testJar, specs } from '../../tlcPresent.ts';

/**
 * Returns an empty string on error: a process may exit, or a descriptor close, between listing and
 * reading it.
 */
function orEmpty(read: () => string): string {
  try {
    return read();
  } catch {
    return '';
  }
}

const procText = (path: string): string => orEmpty(() => readFileSync(`/proc/${path}`, 'utf8'));

/** The local addresses of the process's listening TCP sockets. */
function listeningAddresses(pid: number): string[] {
  const openFiles = readdirSync(`/proc/${pid}/fd`).map((fd) =>
    orEmpty(() => readlinkSync(`/proc/${pid}/fd/${fd}`)),
  );
  // In /proc/net/tcp, column 1 is the local address, 3 the state and 9 the socket's inode.
  const listenState = '0A';
  return ['tcp', 'tcp6']
    .flatMap((table) => procText(`${pid}/net/${table}`).split('\n'))
    .map((line) => line.trim().split(/\s+/))
    .filter((row) => row[3] === listenState && openFiles.includes(`socket:[${row[9]}]`))
    .map((row) => row[1]!);
}

const childTlcPids = (): number[] =>
  readdirSync('/proc')
    .map(Number)
    .filter((pid) => procText(`${pid}/status`).includes(`\nPPid:\t${process.pid}\n`))
    .filter((pid) => procText(`${pid}/cmdline`).includes('Endless.tla'));

describe.skipIf(!hasJava || process.platform !== 'linux')('the sockets of TLC', () => {
  beforeAll(testJar);

  it('would be detected by this test if there were any', async () => {
    const before = listeningAddresses(process.pid).length;
    const server = createServer().listen(0, '127.0.0.1');
    await once(server, 'listening');
    expect(listeningAddresses(process.pid)).toHaveLength(before + 1);
    server.close();
  });

  it.each([1, 2])('include none that listens during a search with %i workers', async (workers) => {
    const controller = new AbortController();
    let addresses: string[][] | undefined;
    await runTlc({
      module: join(specs, 'Endless.tla'),
      cfg: 'INIT Init\nNEXT Next\n',
      timeoutMs: 60_000,
      memoryMb: 256,
      workers,
      signal: controller.signal,
      // An edge shows that the fingerprint set exists, seconds before TLC first reports progress.
      async dump(stream) {
        for await (const chunk of stream) {
          if (!Buffer.from(chunk).includes(' -> ')) continue;
          addresses ??= childTlcPids().map(listeningAddresses);
          controller.abort();
        }
      },
    });
    expect(addresses).toEqual([[]]);
  });
});
