import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { download } from '../../../../conformance/tla/tlc/download.ts';

// Whether the connection ends while the reader is paused depends on the size.
it.each([1, 2, 3, 5, 16, 67])(
  'downloads %i blocks from a server that closes the connection at once',
  async (blocks) => {
    const body = Buffer.alloc(blocks * 65_536);
    const head = Buffer.from(`HTTP/1.0 200 OK\r\nContent-Length: ${body.length}\r\n\r\n`);
    const server = createServer((socket) =>
      socket.once('data', () => socket.end(Buffer.concat([head, body]))),
    );
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const folder = mkdtempSync(join(tmpdir(), 'bisim-download-'));
    onTestFinished(() => {
      server.close();
      rmSync(folder, { recursive: true });
    });
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
    const target = join(folder, 'file');
    await download({ url, target, sha256: createHash('sha256').update(body).digest('hex') });
    expect(statSync(target).size).toBe(body.length);
  },
);
