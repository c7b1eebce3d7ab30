/**
 * Runs the same tests against the real and the simulated platform, so that the guarantees that
 * services rely on hold in both.
 */
import { describe, expect, it } from 'vitest';
import { realClock } from '../../src/world/clock.ts';
import type { Clock } from '../../src/world/clock.ts';
import { realWire } from '../../src/world/wire.ts';
import type { Link, Wire } from '../../src/world/wire.ts';
import { Events } from '../simulation/events.ts';
import { Network } from '../simulation/network.ts';
import { ProcessLife } from '../simulation/processLife.ts';
import { SeededRandom } from '../simulation/seededRandom.ts';

/**
 * A clock and the network interfaces of two processes. `done` runs the platform until the given
 * promise settles.
 */
interface World {
  readonly clock: Clock;
  readonly wires: readonly [Wire, Wire];
  readonly port: number;
  done<T>(work: Promise<T>): Promise<T>;
}

function simulated(): World {
  const events = new Events();
  const random = new SeededRandom(1);
  const clocks = { rate: 1.01, stoodStillUs: 0, setUs: 0 };
  const host = '127.0.0.1';
  const lives = [host, host].map(() => new ProcessLife(host, events, random, clocks));
  const network = new Network(events, random, { delayUs: 100, jitterUs: 5_000, lost: 0.1 });
  const [one, two] = lives.map((life) => network.wireOf(life)) as [Wire, Wire];
  return {
    clock: lives[0]!.clock,
    wires: [one, two],
    port: 7,
    async done(work) {
      let over = false;
      const settle = (): void => void (over = true);
      work.then(settle, settle);
      await events.until(events.nowUs + 60_000_000, () => over);
      return work;
    },
  };
}

const worlds: Record<string, () => World> = {
  real: () => ({
    clock: realClock,
    wires: [realWire, realWire],
    port: 0,
    done: (work) => work,
  }),
  simulated,
};

const host = '127.0.0.1';
const nothing = (): void => undefined;

describe.each(Object.entries(worlds))('the %s platform', (_, make) => {
  it('delivers frames intact and in order in both directions, and notifies both ends of a close', async () => {
    const { wires, port, done } = make();
    const [there, here] = wires;
    const frames = Array.from({ length: 200 }, (_, i) => Buffer.alloc(i % 7, i));
    const heard: Buffer[] = [];
    const ends: string[] = [];
    const all = new Promise<void>((over) => {
      const closed = (who: string) => () => {
        ends.push(who);
        if (ends.length === 2) over();
      };
      const echo = (content: Buffer, link: Link): void => void link.send(content);
      void there
        .listen({ host, port }, { frame: echo, closed: closed('there') })
        .then(async ({ address }) => {
          const frame = (content: Buffer, link: Link): void => {
            heard.push(Buffer.from(content));
            if (heard.length === frames.length) link.close();
          };
          const link = await here.connect(address, { frame, closed: closed('here') });
          for (const each of frames) expect(link.send(each)).toBe(true);
        });
    });
    await done(all);
    expect(heard).toEqual(frames);
    expect(ends.sort()).toEqual(['here', 'there']);
  });

  it('passes later frames to a replaced handler, and sends nothing on a closed link', async () => {
    const { wires, port, done } = make();
    const [there, here] = wires;
    const seen: string[] = [];
    const scene = async (): Promise<boolean> => {
      let told: () => void = nothing;
      const both = new Promise<void>((over) => (told = over));
      const frame = (content: Buffer, link: Link): void => {
        seen.push(`first ${content.toString()}`);
        link.heardBy((next) => {
          seen.push(`second ${next.toString()}`);
          told();
        });
      };
      const listener = await there.listen({ host, port }, { frame, closed: nothing });
      const link = await here.connect(listener.address, { frame: nothing, closed: nothing });
      link.send(Buffer.from('a'));
      link.send(Buffer.from('b'));
      await both;
      link.close('enough');
      const sent = link.send(Buffer.from('c'));
      await listener.close();
      return sent;
    };
    expect(await done(scene())).toBe(false);
    expect(seen).toEqual(['first a', 'second b']);
  });

  it('refuses a connection to a port that has no listener', async () => {
    const { wires, done } = make();
    const dialled = wires[1].connect({ host, port: 1 }, { frame: nothing, closed: nothing });
    await expect(done(dialled)).rejects.toThrow(/ECONNREFUSED/);
  });

  it('runs timers in time order, never early, and not after they are cancelled', async () => {
    const { clock, done } = make();
    const seen: string[] = [];
    const beganMs = clock.nowMs();
    const scene = new Promise<number>((over) => {
      clock.after(30, () => over(clock.nowMs()));
      clock.after(5, () => seen.push('after'));
      clock.soon(() => seen.push('soon'));
      clock.after(8, () => seen.push('never')).cancel();
      const every = clock.every(12, () => {
        seen.push('every');
        every.cancel();
      });
    });
    expect((await done(scene)) - beganMs).toBeGreaterThanOrEqual(29);
    expect(seen).toEqual(['soon', 'after', 'every']);
  });
});
