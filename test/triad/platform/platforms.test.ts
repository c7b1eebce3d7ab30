/**
 * Runs the same tests against the real and the simulated platform, so that the guarantees that
 * services rely on hold in both.
 */
import { describe, expect, it } from 'vitest';
import { realClock } from '../../../src/platform/clock.ts';
import type { Clock } from '../../../src/platform/clock.ts';
import { realWire } from '../../../src/platform/wire.ts';
import type { Link, Wire } from '../../../src/platform/wire.ts';
import { EventQueue } from '../../simulation/events.ts';
import { Network } from '../../simulation/network.ts';
import { SimulatedProcess } from '../../simulation/simulatedProcess.ts';
import { SeededRandom } from '../../simulation/seededRandom.ts';

/**
 * A clock and the network interfaces of two processes. `runUntilSettled` runs the platform until the given
 * promise settles.
 */
interface TestPlatform {
  readonly clock: Clock;
  readonly wires: readonly [Wire, Wire];
  readonly port: number;
  runUntilSettled<T>(work: Promise<T>): Promise<T>;
}

function simulatedPlatform(): TestPlatform {
  const events = new EventQueue();
  const random = new SeededRandom(1);
  const clocks = { rate: 1.01, monotonicLagUs: 0, wallOffsetUs: 0 };
  const host = '127.0.0.1';
  const processes = [host, host].map(() => new SimulatedProcess(host, events, random, clocks));
  const network = new Network(events, random, { delayUs: 100, jitterUs: 5_000, lost: 0.1 });
  const [one, two] = processes.map((simulatedProcess) => network.wireOf(simulatedProcess)) as [
    Wire,
    Wire,
  ];
  return {
    clock: processes[0]!.clock,
    wires: [one, two],
    port: 7,
    async runUntilSettled(work) {
      let isSettled = false;
      const settle = (): void => void (isSettled = true);
      work.then(settle, settle);
      await events.until(events.nowUs + 60_000_000, () => isSettled);
      return work;
    },
  };
}

const platforms: Record<string, () => TestPlatform> = {
  real: () => ({
    clock: realClock,
    wires: [realWire, realWire],
    port: 0,
    runUntilSettled: (work) => work,
  }),
  simulated: simulatedPlatform,
};

const host = '127.0.0.1';
const noop = (): void => undefined;

describe.each(Object.entries(platforms))('the %s platform', (_, createPlatform) => {
  it('delivers frames intact and in order in both directions, and notifies both ends of a close', async () => {
    const { wires, port, runUntilSettled } = createPlatform();
    const [serverWire, clientWire] = wires;
    const frames = Array.from({ length: 200 }, (_, i) => Buffer.alloc(i % 7, i));
    const received: Buffer[] = [];
    const closedSides: string[] = [];
    const bothClosed = new Promise<void>((resolve) => {
      const closed = (side: string) => () => {
        closedSides.push(side);
        if (closedSides.length === 2) resolve();
      };
      const echo = (content: Buffer, link: Link): void => void link.send(content);
      void serverWire
        .listen({ host, port }, { frame: echo, closed: closed('server') })
        .then(async ({ address }) => {
          const frame = (content: Buffer, link: Link): void => {
            received.push(Buffer.from(content));
            if (received.length === frames.length) link.close();
          };
          const link = await clientWire.connect(address, { frame, closed: closed('client') });
          for (const each of frames) expect(link.send(each)).toBe(true);
        });
    });
    await runUntilSettled(bothClosed);
    expect(received).toEqual(frames);
    expect(closedSides.sort()).toEqual(['client', 'server']);
  });

  it('passes later frames to a replaced handler, and sends nothing on a closed link', async () => {
    const { wires, port, runUntilSettled } = createPlatform();
    const [serverWire, clientWire] = wires;
    const seen: string[] = [];
    const scenario = async (): Promise<boolean> => {
      let onSecondFrame: () => void = noop;
      const bothReceived = new Promise<void>((resolve) => (onSecondFrame = resolve));
      const frame = (content: Buffer, link: Link): void => {
        seen.push(`first ${content.toString()}`);
        // Replaces the link's frame handler.
        link.heardBy((next) => {
          seen.push(`second ${next.toString()}`);
          onSecondFrame();
        });
      };
      const listener = await serverWire.listen({ host, port }, { frame, closed: noop });
      const link = await clientWire.connect(listener.address, { frame: noop, closed: noop });
      link.send(Buffer.from('a'));
      link.send(Buffer.from('b'));
      await bothReceived;
      link.close('enough');
      const isSentAfterClose = link.send(Buffer.from('c'));
      await listener.close();
      return isSentAfterClose;
    };
    expect(await runUntilSettled(scenario())).toBe(false);
    expect(seen).toEqual(['first a', 'second b']);
  });

  it('refuses a connection to a port that has no listener', async () => {
    const { wires, runUntilSettled } = createPlatform();
    const connecting = wires[1].connect({ host, port: 1 }, { frame: noop, closed: noop });
    await expect(runUntilSettled(connecting)).rejects.toThrow(/ECONNREFUSED/);
  });

  it('runs timers in time order, never early, and not after they are cancelled', async () => {
    const { clock, runUntilSettled } = createPlatform();
    const seen: string[] = [];
    const startMs = clock.nowMs();
    const scenario = new Promise<number>((resolve) => {
      clock.after(30, () => resolve(clock.nowMs()));
      clock.after(5, () => seen.push('after'));
      clock.soon(() => seen.push('soon'));
      clock.after(8, () => seen.push('never')).cancel();
      const periodicTimer = clock.every(12, () => {
        seen.push('every');
        periodicTimer.cancel();
      });
    });
    expect((await runUntilSettled(scenario)) - startMs).toBeGreaterThanOrEqual(29);
    expect(seen).toEqual(['soon', 'after', 'every']);
  });
});
