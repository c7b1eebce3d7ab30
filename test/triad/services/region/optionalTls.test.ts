/**
 * While mTLS is optional (`"keys": "offered"` in the config), one port accepts both TLS and plain
 * connections.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { makeKeys } from '../../../../src/services/region/certificateAuthority.ts';
import { realDisk } from '../../../../src/platform/disk.ts';
import { readKeys, type KeyRing } from '../../../../src/platform/keys.ts';
import { realWire, securedWire, type Link, type Wire } from '../../../../src/platform/wire.ts';
import { threeNodes } from './threeNodes.ts';

const folder = mkdtempSync(join(tmpdir(), 'triad-optional-tls-'));
let keys: KeyRing;

beforeAll(async () => {
  const region = threeNodes({ leaseMs: 1_000, driftMs: 50 });
  const disk = await realDisk(folder);
  await makeKeys({ region, disk, changeAuthority: false, nowMs: Date.now() });
  keys = readKeys(readFileSync(join(folder, 'n1.node.pem'), 'utf8'), true);
});
afterAll(() => rmSync(folder, { recursive: true }));

/** Sends a first frame of this length, and returns the length and role that the listener saw. */
async function firstFrame(wire: Wire, length: number): Promise<string> {
  let report: (seen: string) => void = () => undefined;
  const seen = new Promise<string>((resolve) => (report = resolve));
  const frame = (content: Buffer, { identity }: Link): void =>
    report(`${content.length} from ${identity?.role ?? 'a plain peer'}`);
  const events = { frame, closed: () => report('closed') };
  const listener = await securedWire(keys).listen({ host: '127.0.0.1', port: 0 }, events);
  onTestFinished(() => listener.close());
  (await wire.connect(listener.address, events)).send(Buffer.alloc(length, 1));
  return seen;
}

// A TLS handshake starts with the byte 22, which a plain frame's length can also contain.
it.each([21, 22, 22 + 256, 22 + 3 * 256])(
  'the listener does not mistake a plain first frame of %i bytes for TLS',
  async (length) => {
    expect(await firstFrame(realWire, length)).toBe(`${length} from a plain peer`);
  },
);

it('the listener authenticates a peer that has keys', async () => {
  expect(await firstFrame(securedWire(keys), 22)).toBe('22 from node');
});
