/** Tests the deterministic runtime in isolation: time, randomness, scheduling and the network. */
import { AsyncLocalStorage } from 'node:async_hooks';
import crypto from 'node:crypto';
import fs from 'node:fs';
import { readFile, stat, writeFile } from 'node:fs/promises';
import { devNull } from 'node:os';
import timerPromises from 'node:timers/promises';
import { promisify } from 'node:util';
import { describe, expect, it } from 'vitest';
import { Random } from '../../../../conformance/base/runtime/random.ts';
import type { NetworkFaults, Runtime } from '../../../../conformance/base/runtime/runtime.ts';
import { SubjectRuntime } from '../../../../conformance/base/runtime/subjectRuntime.ts';

const hour = 3_600_000;
const seeds = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10];
const sleep = (ms: number): Promise<void> => new Promise((done) => setTimeout(done, ms));

async function inRuntime<T>(body: (runtime: Runtime) => T | Promise<T>, seed = 1): Promise<T> {
  const runtime = new SubjectRuntime(new Random(seed));
  try {
    const result = await runtime.run(() => body(runtime.api));
    await runtime.settle();
    return result;
  } finally {
    runtime.close();
  }
}

describe('virtual time', () => {
  it('moves every clock by the same amount', async () => {
    const read = (): number[] => [
      Date.now(),
      new Date().getTime(),
      performance.now(),
      Number(process.hrtime.bigint() / 1_000_000n),
      process.hrtime()[0] * 1000,
      process.uptime() * 1000,
    ];
    const elapsed = await inRuntime(async (runtime) => {
      const before = read();
      await runtime.advance(hour);
      return read().map((now, i) => now - before[i]!);
    });
    expect(elapsed).toEqual(Array(6).fill(hour));
  });

  it('finishes the effects of one timer before it fires the next', async () => {
    const log = await inRuntime(async (runtime) => {
      const events: string[] = [];
      setTimeout(() => events.push('30'), 30);
      setTimeout(() => events.push('31'), 31);
      clearTimeout(Number(setTimeout(() => events.push('cleared'), 5)));
      void sleep(10).then(async () => {
        await new Promise(setImmediate);
        await sleep(10);
        events.push('20');
      });
      await runtime.advance(30);
      return events;
    });
    expect(log).toEqual(['20', '30']);
  });

  it('skips ahead while a call waits, whichever API it waits with', async () => {
    const elapsed = await inRuntime(async () => {
      const before = Date.now();
      await sleep(hour);
      await timerPromises.setTimeout(hour);
      await promisify(setTimeout)(hour);
      await new Promise((done) => AbortSignal.timeout(hour).addEventListener('abort', done));
      const aborted = timerPromises.setTimeout(hour, 0, { signal: AbortSignal.abort() });
      await expect(aborted).rejects.toMatchObject({ name: 'AbortError' });
      return Date.now() - before;
    });
    expect(elapsed).toBe(4 * hour);
  });

  it.each<[string, () => Promise<unknown>]>([
    ['readFile', () => readFile(import.meta.filename)],
    ['writeFile', () => writeFile(devNull, 'text')],
    ['a callback', () => new Promise((done) => fs.readFile(import.meta.filename, done))],
    ['stat', () => stat(import.meta.filename)],
  ])('does not let a timeout overtake a real file operation: %s', async (_, operate) => {
    const winner = await inRuntime(() => Promise.race([operate().then(() => 'file'), sleep(1)]));
    expect(winner).toBe('file');
  });

  it('is in the ids of randomUUIDv7, whose other digits follow the seed', async () => {
    const draw = () => inRuntime(async () => [crypto.randomUUIDv7(), Date.now()] as const);
    const [id, now] = await draw();
    expect(Number.parseInt(id.replace('-', '').slice(0, 12), 16)).toBe(now);
    expect(id).toMatch(/^[\da-f-]{14}7[\da-f-]{21}$/);
    expect(await draw()).toEqual([id, now]);
  });

  it('is separate for each subject, and real outside them', async () => {
    const advanced = (ms: number) =>
      inRuntime(async (runtime) => {
        const before = Date.now();
        await runtime.advance(ms);
        return Date.now() - before;
      });
    expect(await Promise.all([advanced(hour), advanced(5)])).toEqual([hour, 5]);
    expect(Math.abs(Date.now() - performance.timeOrigin - performance.now())).toBeLessThan(60_000);
    expect(new Date(0).constructor).toBe(Date);
    await sleep(1);
  });

  it("keeps the caller's AsyncLocalStorage in timers", async () => {
    const storage = new AsyncLocalStorage<string>();
    const read = () => new Promise((done) => setTimeout(() => done(storage.getStore()), 5));
    expect(await inRuntime(() => storage.run('request', read))).toBe('request');
  });

  it('reports an exception from a timer, and rejects a negative duration', async () => {
    const throwing = inRuntime((runtime) => {
      setTimeout(() => JSON.parse('{') as unknown, 5);
      return runtime.advance(5);
    });
    await expect(throwing).rejects.toThrow(SyntaxError);
    await expect(inRuntime((runtime) => runtime.advance(-1))).rejects.toThrow('non-negative');
  });

  it('settles although the subject polls forever, and stops the polling', async () => {
    let polls = 0;
    const poll = (): void => {
      polls += 1;
      setImmediate(poll);
    };
    await inRuntime(poll);
    const atClose = polls;
    await sleep(2);
    expect(polls).toBe(atClose);
  });
});

describe('the seed', () => {
  it('decides all randomness', async () => {
    const sampleRandomness = () => [
      Math.random(),
      crypto.randomUUID(),
      globalThis.crypto.randomUUID(),
      crypto.randomBytes(8).toString('hex'),
      globalThis.crypto.getRandomValues(new Uint32Array(2)).join(),
    ];
    const [first, sameSeed, otherSeed] = [
      await inRuntime(sampleRandomness),
      await inRuntime(sampleRandomness),
      await inRuntime(sampleRandomness, 2),
    ];
    expect(sameSeed).toEqual(first);
    for (const [i, value] of otherSeed.entries()) expect(value).not.toBe(first[i]);
    expect(crypto.randomUUID()).not.toBe(crypto.randomUUID());
  });

  it('decides the order in which interleaved operations take effect', async () => {
    const order = (seed: number) =>
      inRuntime(async (runtime) => {
        const log: string[] = [];
        const store = runtime.interleave({ put: (key: string) => Promise.resolve(log.push(key)) });
        await Promise.all(['a', 'b', 'c'].map((key) => store.put(key)));
        return log.join('');
      }, seed);
    const orders = await Promise.all(seeds.map(order));
    expect(await Promise.all(seeds.map(order))).toEqual(orders);
    expect(new Set(orders).size).toBeGreaterThan(2);
  });
});

describe('the network', () => {
  it('holds packets until they are delivered, dropped or duplicated', () =>
    inRuntime((runtime) => {
      const network = runtime.network<string>();
      const replies: string[] = [];
      network.listen('b', (body, reply, from) => reply(`${body} from ${from}`));
      for (const body of ['one', 'two']) network.send('a', 'b', body, (r) => replies.push(r));
      const [one, two] = [network.inFlight[0]!, { from: 'a', to: 'b', body: 'two' }];
      expect([network.drop(one), network.deliver(one)]).toEqual([true, false]);
      network.duplicate(two);
      network.partition(['a']);
      expect(network.deliver(two)).toBe(false);
      network.heal();
      while (network.inFlight.length > 0) network.deliver(network.inFlight[0]!);
      expect(replies).toEqual(['two from a', 'two from a']);
    }));

  const sent = Array.from({ length: 100 }, (_, i) => i);
  const received = (faults: NetworkFaults) =>
    inRuntime(async (runtime) => {
      const network = runtime.network<number>(faults);
      const bodies: number[] = [];
      network.listen('b', (body) => bodies.push(body));
      for (const body of sent) network.send('a', 'b', body);
      await runtime.advance(faults.maxDelayMs ?? 0);
      return bodies;
    });

  it('reorders packets when it delivers them itself', async () => {
    const bodies = await received({});
    expect(bodies).not.toEqual(sent);
    expect(bodies.toSorted((a, b) => a - b)).toEqual(sent);
  });

  it('loses and duplicates the same packets for the same seed', async () => {
    const faults = { loss: 0.3, duplication: 0.3, maxDelayMs: 50 };
    const bodies = await received(faults);
    expect(await received(faults)).toEqual(bodies);
    const { size } = new Set(bodies);
    expect(size).toBeGreaterThan(50);
    expect(size).toBeLessThan(90);
    expect(bodies.length).toBeGreaterThan(size);
  });

  it('rejects faults that it does not know', async () => {
    await expect(received({ loss: 30 })).rejects.toThrow('loss must be a probability');
    await expect(received({ lose: 0.1 } as NetworkFaults)).rejects.toThrow('unknown network fault');
  });
});
