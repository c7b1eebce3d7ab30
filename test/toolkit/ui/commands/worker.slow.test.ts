import { once } from 'node:events';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { beforeAll, describe, expect, it } from 'vitest';
import { runWorker } from '../../../../conformance/ui/commands/check/runWorker.ts';
import { hasJava, testJar } from '../../tlcPresent.ts';

describe.skipIf(!hasJava)('a worker of a distributed TLC search', () => {
  beforeAll(testJar);

  it('fails if its server is not TLC, although TLC exits as if it had finished', async () => {
    const server = createServer((socket) => {
      socket.on('error', () => undefined);
      socket.end('HTTP/1.1 400 Bad Request\r\n\r\n');
    });
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    const context = { signal: new AbortController().signal, progress: { write: () => true } };
    const flags = { port, workers: 1, memory: 256, timeout: 60 };
    const { exitCode, ending } = await runWorker('127.0.0.1', flags, context);
    server.close();
    expect([exitCode, ending?.summary]).toEqual([
      3,
      expect.stringContaining('the worker failed: '),
    ]);
  }, 90_000);
});
