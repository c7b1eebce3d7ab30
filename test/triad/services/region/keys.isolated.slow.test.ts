/**
 * Tests mutual TLS on a region's links. A process without keys, or with another region's keys, can
 * neither read nor send anything.
 *
 * A CA rotation has three steps: `believed` (the new CA is trusted, but the old one still signs),
 * `signs` (the new CA signs) and `alone` (the old CA is removed).
 */
import { once } from 'node:events';
import { copyFileSync, mkdtempSync, rmSync, statSync } from 'node:fs';
import { connect as connectPlainly } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { makeKeys } from '../../../../src/services/region/certificateAuthority.ts';
import type { GeneratedKeys } from '../../../../src/services/region/certificateAuthority.ts';
import { fetchPage } from '../../../../src/services/region/fetchPage.ts';
import { jsonPage, startHttpServer } from '../../../../src/services/region/httpServer.ts';
import { loadProcessKeys, keysFolder } from '../../../../src/services/region/regionKeys.ts';
import type { RegionConfig } from '../../../../src/services/region/regionConfig.ts';
import { realDisk } from '../../../../src/platform/disk.ts';
import { frame } from '../../../../src/platform/frames.ts';
import { KeyFile } from '../../../../src/platform/keys.ts';
import { makeWire } from '../../../../src/platform/wire.ts';
import type { Link, LinkEvents, Listener } from '../../../../src/platform/wire.ts';
import { threeNodes } from './threeNodes.ts';

const stalledMs = 5_000;
const host = '127.0.0.1';
const region: RegionConfig = threeNodes({ leaseMs: 1_000, driftMs: 50 }, 1);
const ignoreEvents: LinkEvents = { frame: () => undefined, closed: () => undefined };

let folder: string;
let listener: Listener | undefined;
beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), 'triad-keys-'))));
afterEach(async () => {
  await listener?.close();
  listener = undefined;
  rmSync(folder, { recursive: true });
});

async function generateKeys(name = 'region', changeAuthority = false): Promise<GeneratedKeys> {
  const disk = await realDisk(join(folder, name));
  return makeKeys({ region, disk, changeAuthority, nowMs: Date.now() });
}
const keyPath = (name: string, folderName = 'region'): string =>
  join(folder, folderName, `${name}.pem`);

/** Starts a listener that answers each frame with the sender's name. */
async function listen(keys: KeyFile): Promise<void> {
  const events = {
    ...ignoreEvents,
    frame: (_: Buffer, link: Link) => void link.send(Buffer.from(link.identity?.name ?? 'nobody')),
  };
  listener = await makeWire({ stalledMs, keys }).listen({ host, port: 0 }, events);
}

/** Returns the listener's answer, or undefined if it closes the connection. */
async function requestName(keys: KeyFile | undefined): Promise<string | undefined> {
  return new Promise((resolve, reject) => {
    const events = {
      frame: (content: Buffer, link: Link) => {
        resolve(content.toString());
        link.close();
      },
      closed: () => resolve(undefined),
    };
    const connecting = makeWire({ stalledMs, keys }).connect(listener!.address, events);
    connecting.then((link) => link.send(Buffer.from('who am I?')), reject);
  });
}

describe('a node with keys', () => {
  it(
    'accepts the processes of its region, identified by the names in their certificates',
    { tags: 'full' },
    async () => {
      const { files } = await generateKeys();
      expect(files).toEqual([
        ...region.nodes.map(({ id }) => `${id}.node.pem`),
        'control.pem',
        'client.pem',
      ]);
      for (const name of files) expect(statSync(join(folder, 'region', name)).mode & 0o077).toBe(0);
      await listen(new KeyFile(keyPath('n1.node')));
      expect(await requestName(new KeyFile(keyPath('n2.node')))).toBe('n2');
      expect(await requestName(new KeyFile(keyPath('client')))).toBe('client');
    },
  );

  it('rejects a peer without keys, or with keys from another CA', { tags: 'full' }, async () => {
    await generateKeys();
    await generateKeys('other');
    await listen(new KeyFile(keyPath('n1.node')));
    expect(await requestName(undefined)).toBeUndefined();
    await expect(requestName(new KeyFile(keyPath('n2.node', 'other')))).rejects.toThrow(
      /certificate/,
    );
  });

  it('cannot be impersonated with a client certificate', async () => {
    await generateKeys();
    await listen(new KeyFile(keyPath('client')));
    await expect(requestName(new KeyFile(keyPath('n2.node')))).rejects.toThrow(
      "to client in 'local', not to node",
    );
  });

  it('communicates in both directions with peers without keys while mTLS is optional', async () => {
    await generateKeys();
    // The second argument of `KeyFile` makes mTLS optional.
    await listen(new KeyFile(keyPath('n1.node'), true));
    expect(await requestName(undefined)).toBe('nobody');
    expect(await requestName(new KeyFile(keyPath('n2.node')))).toBe('n2');
    await listener!.close();
    listener = await makeWire({ stalledMs }).listen(
      { host, port: 0 },
      { ...ignoreEvents, frame: (_, link) => void link.send(Buffer.from('plain')) },
    );
    expect(await requestName(new KeyFile(keyPath('n2.node'), true))).toBe('plain');
  });

  it('immediately drops a peer that does not speak TLS, and can close despite a silent peer', async () => {
    await generateKeys();
    await listen(new KeyFile(keyPath('n1.node')));
    const socket = connectPlainly(listener!.address).on('error', () => undefined);
    socket.write(frame(Buffer.from('hello')));
    await once(socket, 'close');
    const silentSocket = connectPlainly(listener!.address).on('error', () => undefined);
    await once(silentSocket, 'connect');
    await listener!.close();
    listener = undefined;
    if (!silentSocket.destroyed) await once(silentSocket, 'close');
  });
});

describe('the key file of another process', () => {
  it('is rejected at startup', async () => {
    await generateKeys('region.keys');
    const config = join(folder, 'region.json');
    const keys = (): unknown => loadProcessKeys({ region, config, role: 'node', name: 'n1' });
    expect(keys()).toMatchObject({ identity: { name: 'n1' } });
    copyFileSync(keyPath('n2.node', 'region.keys'), keyPath('n1.node', 'region.keys'));
    expect(keys).toThrow("was issued to n2 in 'local', not to n1 in 'local'");
  });

  it('does not replace the keys of a running process', async () => {
    await generateKeys();
    const startedMs = performance.now();
    let aheadMs = 0;
    const nowSpy = vi.spyOn(performance, 'now').mockImplementation(() => startedMs + aheadMs);
    const runningKeys = new KeyFile(keyPath('n1.node'));
    copyFileSync(keyPath('n2.node'), keyPath('n1.node'));
    aheadMs += 10_000;
    expect(runningKeys.identity.name).toBe('n1');
    nowSpy.mockRestore();
  });
});

describe('a new CA', () => {
  it(
    'replaces the old one in three steps, and processes one step apart can communicate',
    { tags: 'full' },
    async () => {
      await generateKeys();
      const startedMs = performance.now();
      let aheadMs = 0;
      const nowSpy = vi.spyOn(performance, 'now').mockImplementation(() => startedMs + aheadMs);
      const runningKeys = new KeyFile(keyPath('n1.node'));
      for (const step of ['believed', 'signs', 'alone']) {
        expect((await generateKeys('region', true)).step).toBe(step);
        await listen(runningKeys);
        const reloadedKeys = new KeyFile(keyPath('n1.node'));
        expect(runningKeys.secure.cert).not.toBe(reloadedKeys.secure.cert);
        expect(await requestName(new KeyFile(keyPath('n2.node'))), step).toBe('n2');
        await listener!.close();
        // The new file applies to later connections, without a restart.
        aheadMs += 10_000;
        expect(runningKeys.secure.cert).toBe(reloadedKeys.secure.cert);
      }
      nowSpy.mockRestore();
      listener = undefined;
    },
  );
});

describe('the HTTP pages of a process with keys', () => {
  it('require a certificate of the region, except for the health check', async () => {
    await generateKeys();
    const keys = new KeyFile(keyPath('n1.node'));
    const address = { host, port: 20_000 + (process.pid % 20_000) };
    const pages = { '/health': () => jsonPage('lives'), '/status': () => jsonPage('secret') };
    const httpServer = await startHttpServer(address, pages, keys);
    try {
      expect(await fetchPage(address, '/status', { keys: new KeyFile(keyPath('control')) })).toBe(
        'secret',
      );
      await expect(fetchPage(address, '/status')).rejects.toThrow();
      const { ca } = keys.secure;
      const { default: https } = await import('node:https');
      const status = (path: string): Promise<number | undefined> =>
        new Promise((resolve, reject) => {
          const options = { ...address, path, ca, checkServerIdentity: () => undefined };
          https.get(options, (answer) => resolve(answer.resume().statusCode)).on('error', reject);
        });
      expect([await status('/health'), await status('/status')]).toEqual([200, 403]);
    } finally {
      await httpServer.close();
    }
  });
});

describe('a region that other machines can reach', () => {
  const exposedRegion: RegionConfig = { ...region, control: { host: '10.0.0.9', port: 7400 } };
  const loadNodeKeys = (overrides: object) => {
    const config = join(folder, 'region.json');
    return loadProcessKeys({
      region: exposedRegion,
      config,
      role: 'node',
      name: 'n1',
      ...overrides,
    });
  };

  it('does not start without keys, unless it exists and plain text is allowed', async () => {
    const advice = /10\.0\.0\.9:7400 can be reached.*Run `triad keys --config/;
    expect(() => loadNodeKeys({})).toThrow('set TRIAD_ALLOW_PLAINTEXT=1');
    vi.stubEnv('TRIAD_ALLOW_PLAINTEXT', '1');
    onTestFinished(() => void vi.unstubAllEnvs());
    expect(() => loadNodeKeys({ isNew: true })).toThrow(advice);
    const warn = vi.fn();
    expect(loadNodeKeys({ warn })).toBeUndefined();
    expect(warn).toHaveBeenCalledWith(expect.stringMatching(advice));
    expect(loadNodeKeys({ region, isNew: true })).toBeUndefined();
    const keysRequired = { ...region, keys: 'required' } as const;
    expect(() => loadNodeKeys({ region: keysRequired })).toThrow('n1.node.pem is missing');

    await makeKeys({
      region: exposedRegion,
      changeAuthority: false,
      nowMs: Date.now(),
      disk: await realDisk(keysFolder(join(folder, 'region.json'))),
    });
    expect(loadNodeKeys({ isNew: true })?.identity).toEqual({
      region: 'local',
      role: 'node',
      name: 'n1',
    });
    expect(() => loadNodeKeys({ name: 'n9' })).toThrow('n9.node.pem is missing');

    const keysOptional = { ...exposedRegion, keys: 'offered' } as const;
    expect(() => loadNodeKeys({ region: keysOptional, isNew: true })).toThrow('"keys": "required"');
    expect(loadNodeKeys({ region: keysOptional, warn })?.isOptional).toBe(true);
    expect(warn).toHaveBeenLastCalledWith(expect.stringContaining('mTLS is optional'));
  });
});
