/** Starts `triad endpoint` for a region of real processes. */
import { join } from 'node:path';
import { execa } from 'execa';
import { vi } from 'vitest';
import { freePorts } from '../../../src/services/local/freePorts.ts';
import type { ProcessRegion } from './processRegion.ts';

export const main = join(import.meta.dirname, '../../../dist/src/main.js');

export interface EndpointProcess {
  readonly url: string;
  readonly kill: () => Promise<unknown>;
}

export async function startEndpointProcess(
  { folder }: ProcessRegion,
  extraFlags: readonly string[] = [],
): Promise<EndpointProcess> {
  const [port] = await freePorts(1, '127.0.0.1');
  const flags = ['--config', join(folder, 'region.json'), '--port', `${port}`, '--no-auth'];
  const child = execa(process.execPath, [main, 'endpoint', ...flags, ...extraFlags], {
    reject: false,
  });
  const url = `http://127.0.0.1:${port}/`;
  await vi.waitFor(() => fetch(`${url}health`), { timeout: 60_000 });
  return { url, kill: () => (child.kill('SIGKILL'), child) };
}
