/** Ports that are chosen in advance must still be free when the caller listens on them. */
import { createServer } from 'node:net';
import type { AddressInfo, Server } from 'node:net';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { freePorts } from '../../../../src/services/local/freePorts.ts';

const host = '127.0.0.1';
const openServers: Server[] = [];
afterEach(async () => {
  await Promise.all(
    openServers.splice(0).map((server) => new Promise((resolve) => server.close(resolve))),
  );
});

function listen(port: number): Promise<number> {
  return new Promise((resolve, reject) => {
    const server = createServer().once('error', reject);
    server.listen(port, host, () => {
      openServers.push(server);
      resolve((server.address() as AddressInfo).port);
    });
  });
}

describe('free ports', () => {
  it('are all different, and can be listened on', async () => {
    const ports = (await Promise.all([20, 8, 1].map((count) => freePorts(count, host)))).flat();
    expect(new Set(ports).size).toBe(29);
    expect(await Promise.all(ports.map(listen))).toEqual(ports);
  });

  it('lie below the ephemeral ports that the system assigns in the meantime', async () => {
    const chosenPorts = await freePorts(8, host);
    const ephemeral = await Promise.all(Array.from({ length: 500 }, () => listen(0)));
    expect(Math.max(...chosenPorts)).toBeLessThan(Math.min(...ephemeral));
  });

  it('exclude ports that are in use', async () => {
    const [port = 0] = await freePorts(1, host);
    const portsInUse = await Promise.all([1, 2, 3].map((i) => listen(port + i)));
    const ports = await freePorts(40, host);
    expect(ports.filter((each) => portsInUse.includes(each))).toEqual([]);
    expect(await Promise.all(ports.map(listen))).toEqual(ports);
  });

  it('exclude ports that another process has chosen but is not yet listening on', async () => {
    const ownPorts = await freePorts(20, host);
    vi.resetModules();
    // A fresh copy of the module has no record of the chosen ports, and starts its search at the
    // same port.
    const otherModule = await import('../../../../src/services/local/freePorts.ts');
    const otherProcessPorts = await otherModule.freePorts(200, host);
    expect(otherProcessPorts.filter((port) => ownPorts.includes(port))).toEqual([]);
  });
});
