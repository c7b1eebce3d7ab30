/** Tests key files that are replaced while their processes are running. */
import { copyFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pino from 'pino';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { freePorts } from '../../../../src/services/local/freePorts.ts';
import { startMetadata } from '../../../../src/services/metadata/metadataProcess.ts';
import { makeKeys } from '../../../../src/services/region/certificateAuthority.ts';
import { fetchPage, createKeepAliveAgents } from '../../../../src/services/region/fetchPage.ts';
import { jsonPage, startHttpServer } from '../../../../src/services/region/httpServer.ts';
import { loadProcessKeys } from '../../../../src/services/region/regionKeys.ts';
import { connect } from '../../../../src/services/requests/client.ts';
import { realDisk } from '../../../../src/platform/disk.ts';
import { filePollMs } from '../../../../src/platform/reloadingFile.ts';
import { KeyFile, readKeys } from '../../../../src/platform/keys.ts';
import type { KeyRing } from '../../../../src/platform/keys.ts';
import { securedWire } from '../../../../src/platform/wire.ts';
import type { Address, Link } from '../../../../src/platform/wire.ts';
import { threeNodes } from './threeNodes.ts';

const host = '127.0.0.1';
const baseConfig = threeNodes({ leaseMs: 1_000, driftMs: 50 });

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'triad-replaced-'));
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval', 'performance'] });
});
afterEach(() => {
  vi.useRealTimers();
  rmSync(folder, { recursive: true });
});

const keyPath = (name: string): string => join(folder, 'region.keys', `${name}.pem`);
/** Reads a key file once. Unlike a `KeyFile`, the result does not follow later changes. */
const frozenKeysOf = (name: string): KeyRing => readKeys(readFileSync(keyPath(name), 'utf8'));
const freeAddress = async (): Promise<Address> => ({ host, port: (await freePorts(1, host))[0]! });

async function generateKeys(
  overrides: Partial<Parameters<typeof makeKeys>[0]> = {},
): Promise<void> {
  const disk = await realDisk(join(folder, 'region.keys'));
  await makeKeys({
    region: baseConfig,
    disk,
    changeAuthority: false,
    nowMs: Date.now(),
    ...overrides,
  });
}

/** Performs the next step of a CA rotation, and waits until every process has reloaded its file. */
async function rotateOneStep(): Promise<void> {
  await generateKeys({ changeAuthority: true });
  vi.advanceTimersByTime(filePollMs);
}

/** Starts a listener, and returns its address. */
async function listen(
  keys: KeyRing,
  frame: (content: Buffer, link: Link) => void,
): Promise<Address> {
  const events = { frame, closed: () => undefined };
  const listener = await securedWire(keys).listen({ host, port: 0 }, events);
  onTestFinished(() => listener.close());
  return listener.address;
}

/**
 * Opens a link to an echo server. Returns a function that checks whether the link still echoes a
 * frame.
 */
async function openLink(from: KeyRing, to: KeyRing): Promise<() => Promise<boolean>> {
  const address = await listen(to, (content, link) => link.send(content));
  let reportOpen: (isOpen: boolean) => void = () => undefined;
  const events = { frame: () => reportOpen(true), closed: () => reportOpen(false) };
  const link = await securedWire(from).connect(address, events);
  return () =>
    new Promise((resolve) => {
      reportOpen = resolve;
      if (!link.send(Buffer.from('there?'))) resolve(false);
    });
}

it(
  'a link that uses the old CA at either end is closed once that CA is no longer trusted',
  { tags: 'full' },
  async () => {
    await generateKeys();
    const [reloadingKeys, frozenKeys] = [new KeyFile(keyPath('n1.node')), frozenKeysOf('n2.node')];
    const links = [
      await openLink(frozenKeys, reloadingKeys),
      await openLink(reloadingKeys, frozenKeys),
    ];
    const areOpen = (): Promise<boolean[]> => Promise.all(links.map((isOpen) => isOpen()));
    for (let steps = 0; steps < 2; steps += 1) {
      await areOpen();
      await rotateOneStep();
    }
    links.push(await openLink(frozenKeysOf('n2.node'), reloadingKeys));
    expect(await areOpen()).toEqual([true, true, true]);
    await rotateOneStep();
    expect(await areOpen()).toEqual([false, false, true]);
  },
);

it(
  'a server serves no more pages over a keep-alive connection from the old CA',
  { tags: 'full' },
  async () => {
    await generateKeys();
    const [address, agents] = [await freeAddress(), createKeepAliveAgents()];
    const pages = { '/status': () => jsonPage('secret') };
    const httpServer = await startHttpServer(address, pages, new KeyFile(keyPath('n1.node')));
    onTestFinished(() => httpServer.close());
    const keys = frozenKeysOf('client');
    const page = (): Promise<unknown> => fetchPage(address, '/status', { keys, agents });
    for (let steps = 0; steps < 3; steps += 1) {
      expect(await page()).toBe('secret');
      await rotateOneStep();
    }
    await expect(page()).rejects.toThrow();
  },
);

it('a node accepts a client that was given the path of its key file before the CA was rotated', async () => {
  await generateKeys();
  let onFrame: (link: Link) => void = () => undefined;
  const address = await listen(new KeyFile(keyPath('n1.node')), (_, link) => onFrame(link));
  const client = connect([{ id: 'n1', address }], 1, { keysFile: keyPath('client') });
  onTestFinished(() => client.close());
  for (let steps = 0; steps < 3; steps += 1) await rotateOneStep();
  client.get('cart').catch(() => undefined);
  const link = await new Promise<Link>((resolve) => (onFrame = resolve));
  expect(link.identity?.name).toBe('client');
});

it('a process reports an expiring certificate and an unusable key file at /health and in the log', async () => {
  const [address, http] = [await freeAddress(), await freeAddress()];
  const region = { ...baseConfig, metadata: [{ id: 'm1', address, http }] };
  await generateKeys({ region, nowMs: Date.now() - 819.5 * 86_400_000 });
  const [config, warn] = [join(folder, 'region.json'), vi.fn<(message: string) => void>()];
  const keys = loadProcessKeys({ region, config, role: 'metadata', name: 'm1', warn });
  const logger = pino({ level: 'silent' });
  const metadataService = await startMetadata({ region, instance: 'm1', logger, keys });
  onTestFinished(() => metadataService.close());
  const health = (): Promise<unknown> => fetchPage(http, '/health', { keys });

  copyFileSync(keyPath('n1.node'), keyPath('m1.metadata'));
  vi.advanceTimersByTime(3 * filePollMs);
  const reasons = warn.mock.calls.flat();
  expect(reasons).toEqual([
    expect.stringContaining('expires in 5 days'),
    expect.stringMatching(/m1.metadata.pem cannot be used.*another process/),
  ]);
  expect(await health()).toMatchObject({ healthy: false, reasons });

  await generateKeys({ region });
  vi.advanceTimersByTime(filePollMs);
  expect(await health()).toMatchObject({ healthy: true, reasons: [] });
});
