/**
 * Starts canaries (probes that send synthetic requests) and the operator's web page from the
 * command line, on a region that uses TLS keys.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import pino from 'pino';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { Overview } from '../../../src/services/control/page/overview.ts';
import { regionFile } from '../../../src/services/local/devLayout.ts';
import { freePorts } from '../../../src/services/local/freePorts.ts';
import { startInProcessRegion } from '../../../src/services/local/inProcessRegion.ts';
import { main } from './endpointProcess.ts';

const folder = mkdtempSync(join(tmpdir(), 'triad-watching-'));
const config = regionFile(folder);
const pollOptions = { timeout: 120_000, interval: 500 };
const triad = (...args: string[]) => execa(process.execPath, [main, ...args], { reject: false });
const running: ReturnType<typeof triad>[] = [];
let ports: readonly number[];

/** Starts a command, and returns its output once it is running. */
async function start(...args: string[]): Promise<string> {
  const child = triad(...args);
  running.push(child);
  let printed = '';
  child.stdout.on('data', (chunk) => (printed += String(chunk)));
  await expect.poll(() => printed, pollOptions).toContain('Ctrl-C');
  return printed;
}

beforeAll(async () => {
  ports = await freePorts(3, '127.0.0.1');
  const layout = { folder, groups: 1, inMemory: true, controlPort: ports[0]! };
  await (await startInProcessRegion({ ...layout, logger: pino({ level: 'silent' }) })).close();
  expect((await triad('keys', '--config', config)).exitCode).toBe(0);
});
afterAll(async () => {
  const codes = [];
  for (const child of running.reverse()) {
    child.kill('SIGINT');
    codes.push((await child).exitCode);
  }
  rmSync(folder, { recursive: true });
  expect(codes).toEqual(running.map(() => 0));
});

it("shows the canaries' results and their table", async () => {
  const devOutput = await start(
    'dev',
    '--in-process',
    '--data',
    folder,
    '--port',
    `${ports[1]}`,
    '--canaries',
  );
  expect(devOutput).toContain(`Watch it in a browser: triad page --data ${folder}\n`);
  const [url] = /http:\S+/.exec(await start('page', '--data', folder, '--port', `${ports[2]}`))!;
  const zonesAndTables = async (): Promise<readonly string[]> => {
    const { availability } = (await (await fetch(`${url}overview`)).json()) as Overview;
    // `lately` holds the counts of the last five minutes.
    const healthy = availability.canaries.filter(
      ({ lately: { read } }) => read.requests > read.failed,
    );
    return [...healthy.map(({ zone }) => zone), ...availability.tables.map(({ table }) => table)];
  };
  await expect.poll(zonesAndTables, pollOptions).toEqual(['z1', 'z2', 'z3', 'triad-canary']);
  expect(await (await fetch(url)).text()).toContain('<small>z1</small>');
});

it.each([
  ['z9', 'http://127.0.0.1:1', 'The region has no zone z9: choose one of z1, z2, z3, z4.'],
  ['z1', 'localhost:8000', 'localhost:8000 is not an endpoint URL'],
])('refuses to start a canary with zone %s and endpoint %s', async (zone, endpoint, message) => {
  const result = await triad('canary', '--config', config, '--zone', zone, '--endpoint', endpoint);
  expect([result.exitCode, result.stderr]).toEqual([2, expect.stringContaining(message)]);
});
