/**
 * Tests which versions a node accepts as peers. The handshake of the last release has no version, and
 * neither have those before it, so such a peer is asked for its `/health` page.
 */
import { setImmediate } from 'node:timers/promises';
import { expect, it, vi } from 'vitest';
import { realClock } from '../../../../../src/platform/clock.ts';
import { memoryDisk } from '../../../../../src/platform/memoryDisk.ts';
import type { Link } from '../../../../../src/platform/wire.ts';
import { NodeIdentity } from '../../../../../src/services/node/disk/nodeIdentity.ts';
import { encodeHandshake } from '../../../../../src/services/node/links/handshakeFrame.ts';
import {
  deferredFramesMax,
  Handshakes,
} from '../../../../../src/services/node/links/handshakes.ts';
import { acceptConnection } from '../../../../../src/services/node/links/inboundConnection.ts';
import { buildHandshakeInfo } from '../../../../../src/services/region/handshakeInfo.ts';
import type { HandshakeInfo } from '../../../../../src/services/region/handshakeInfo.ts';
import { lastRelease } from '../../../../../src/services/region/releases.ts';
import { writeHello } from '../../../../../src/services/requests/hello.ts';
import { threeNodes } from '../../region/threeNodes.ts';

const region = threeNodes({ leaseMs: 2_000, driftMs: 100 });
const handshake = buildHandshakeInfo(region, 'n2', '');
const unversioned = encodeHandshake({ ...handshake, version: undefined });
const first = Buffer.from([1, 1]);
const second = Buffer.from([1, 2]);
const remedy = `Upgrade every process to ${lastRelease.version} first, or stop them all`;

/** Opens a connection from n2 to n1. */
async function connect(health: () => Promise<unknown>) {
  const common = { region, node: 'n1', fresh: false, clock: realClock };
  const fetchHealth = vi.fn(health);
  const onPeerRejected = vi.fn();
  const handshakes = new Handshakes({
    ...common,
    own: await NodeIdentity.read({ ...common, disk: memoryDisk() }),
    fetchHealth,
    onPeerRejected,
    onChanged: () => undefined,
    isConnectedFrom: () => true,
  });
  const close = vi.fn();
  const hello = writeHello({ role: 'peer', region: region.region, from: 'n2' });
  const connection = acceptConnection(hello, { close } as unknown as Link, region, handshakes);
  const delivered: Buffer[] = [];
  const receive = (frame: Buffer): void => {
    const batch = connection.receiveFrame(frame, () => receive(frame));
    if (batch !== undefined) delivered.push(batch);
  };
  return { handshakes, fetchHealth, onPeerRejected, close, delivered, receive };
}

const reporting = (version: string) => () => Promise.resolve({ node: 'n2', program: { version } });

it('asks nothing of a peer whose handshake has a version', async () => {
  const { receive, delivered, fetchHealth } = await connect(reporting('0.5.0'));
  [encodeHandshake(handshake), first].forEach(receive);
  expect(delivered).toEqual([first]);
  expect(fetchHealth).not.toHaveBeenCalled();
});

it('holds the frames of the last release until it has reported its version, and asks once', async () => {
  const { receive, delivered, fetchHealth } = await connect(reporting(lastRelease.version));
  [unversioned, first, second].forEach(receive);
  expect(delivered).toEqual([]);
  await setImmediate();
  [unversioned, first].forEach(receive);
  expect(delivered).toEqual([first, second, first]);
  expect(fetchHealth.mock.calls).toEqual([[region.nodes[1]!.http]]);
});

it.each([
  ['version 0.5.0', reporting('0.5.0')],
  ['a version that reports no number', () => Promise.resolve({ node: 'n2' })],
])('delivers nothing from a peer that runs %s, and says what to do', async (runs, health) => {
  const { receive, delivered, handshakes, onPeerRejected, close } = await connect(health);
  [unversioned, first].forEach(receive);
  await setImmediate();
  receive(second);
  const reason = expect.stringContaining(
    `n2 runs ${runs}, which is older than ${lastRelease.version}. ${remedy}`,
  );
  expect(delivered).toEqual([]);
  expect(handshakes.refusals).toEqual([reason]);
  expect(onPeerRejected).toHaveBeenCalledExactlyOnceWith(reason);
  expect(close).toHaveBeenCalledOnce();
});

it('delivers nothing from a peer that cannot be asked, and does not call it old', async () => {
  const { receive, delivered, handshakes, close } = await connect(() =>
    Promise.reject(new Error('no answer')),
  );
  [unversioned, first].forEach(receive);
  await setImmediate();
  expect(delivered).toEqual([]);
  expect(handshakes.refusals).toEqual([
    expect.stringMatching(/^the version of n2 is unknown, .* failed: no answer/),
  ]);
  expect(close).toHaveBeenCalledOnce();
});

it('does not take the version of another node that answers at its address', async () => {
  const page = { node: 'n1', program: { version: lastRelease.version } };
  const { receive, delivered, onPeerRejected } = await connect(() => Promise.resolve(page));
  [unversioned, first].forEach(receive);
  await setImmediate();
  expect(delivered).toEqual([]);
  expect(onPeerRejected).toHaveBeenCalledExactlyOnceWith(
    expect.stringContaining('another process answered'),
  );
});

it('holds a limited number of frames', async () => {
  const { receive } = await connect(() => new Promise(() => undefined));
  receive(unversioned);
  for (let held = 1; held < deferredFramesMax; held += 1) receive(first);
  expect(() => receive(first)).toThrow('its version is unknown');
});

it.each([
  ['no handshake', first],
  ['no formats', encodeHandshake({ ...handshake, formats: undefined } as unknown as HandshakeInfo)],
  ['an older version', encodeHandshake({ ...handshake, version: '0.5.0' })],
])('rejects a peer that announces %s', async (_, frame) => {
  const { receive, delivered, handshakes } = await connect(reporting(lastRelease.version));
  expect(() => receive(frame)).toThrow(remedy);
  receive(second);
  expect(delivered).toEqual([]);
  expect(handshakes.refusals).toEqual([expect.stringContaining(remedy)]);
});
