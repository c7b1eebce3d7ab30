// A local stand-in for Temurin's releases page.

import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type RequestListener, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { gzipSync } from 'node:zlib';
import { onTestFinished } from 'vitest';

export interface JreMirror {
  readonly server: Server;
  readonly url: string;
  readonly requests: readonly string[];
  /** Hides this machine's Java, and permits a download from this mirror. */
  readonly environment: NodeJS.ProcessEnv;
}

/** Runs `tar` in a folder, and compresses the result at the fastest level. */
export function tarGz(cwd: string, ...args: string[]): Buffer {
  const tar = execFileSync('tar', ['-cf', '-', ...args], { cwd, maxBuffer: Infinity });
  return gzipSync(tar, { level: 1 });
}

/** Serves until the test ends. */
export async function serveJre(
  archive: Buffer,
  respond: RequestListener = (_request, response) => response.end(archive),
): Promise<JreMirror> {
  const requests: string[] = [];
  const server = createServer((request, response) => {
    requests.push(request.url!);
    respond(request, response);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    server.closeAllConnections();
    server.close();
  });
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const environment = {
    PATH: '/nowhere',
    JAVA_HOME: '',
    BISIM_JRE: '',
    BISIM_JRE_RELEASES: url,
    BISIM_JRE_SHA256: createHash('sha256').update(archive).digest('hex'),
  };
  return { server, url, requests, environment };
}
