/** Tests how the deterministic runtime treats a store that answers in real time. */
import { describe, expect, it } from 'vitest';
import { Random } from '../../../../conformance/base/runtime/random.ts';
import type { Runtime } from '../../../../conformance/base/runtime/runtime.ts';
import { SubjectRuntime } from '../../../../conformance/base/runtime/subjectRuntime.ts';

const hour = 3_600_000;
const external = { external: true };
/** Real inside a method of an external store, and virtual elsewhere in the runtime. */
const sleep = (ms: number): Promise<void> => new Promise((done) => setTimeout(done, ms));

async function inRuntime<T>(body: (runtime: Runtime) => Promise<T>): Promise<T> {
  const runtime = new SubjectRuntime(new Random(1), { now: 0 });
  try {
    return await runtime.run(() => body(runtime.api));
  } finally {
    runtime.close();
  }
}

describe('an external store', () => {
  it('uses the real clock, and virtual time stands still however slow it is', async () => {
    const [realNow, virtualNow] = await inRuntime(async (runtime) => {
      const store = runtime.interleave({ now: () => sleep(700).then(Date.now) }, external);
      return [await Promise.race([store.now(), sleep(1), runtime.advance(hour)]), Date.now()];
    });
    expect(virtualNow).toBe(0);
    expect(Math.abs(realNow! - Date.now())).toBeLessThan(hour);
  });

  it('starts a lazy query with the real clock', async () => {
    const query = (): unknown => ({ then: (done: (now: number) => void) => done(Date.now()) });
    const now = await inRuntime(async (runtime) => runtime.interleave({ query }, external).query());
    expect(now).toBeGreaterThan(0);
  });

  it('runs a callback in virtual time, which passes while the callback sleeps', async () => {
    const transaction = (body: () => Promise<number>): Promise<number> => sleep(1).then(body);
    const now = await inRuntime((runtime) =>
      runtime.interleave({ transaction }, external).transaction(() => sleep(hour).then(Date.now)),
    );
    expect(now).toBe(hour);
  });

  it('receives a class unchanged', async () => {
    class Entity {
      readonly id = 1;
    }
    const find = async (entity: unknown): Promise<boolean> => entity === Entity;
    expect(await inRuntime((r) => r.interleave({ find }, external).find(Entity))).toBe(true);
  });

  it('passes on its errors and those of a callback, after which time passes again', async () => {
    const failure = new Error('refused');
    const fail = (): never => {
      throw failure;
    };
    const now = await inRuntime(async (runtime) => {
      const later = (body: () => unknown): Promise<unknown> => sleep(1).then(body);
      const store = runtime.interleave({ fail, later }, external);
      await expect(store.fail()).rejects.toBe(failure);
      await expect(store.later(fail)).rejects.toBe(failure);
      await expect(store.later(async () => fail())).rejects.toBe(failure);
      return sleep(hour).then(Date.now);
    });
    expect(now).toBe(hour);
  });

  it('lets the holder of a lock continue while another call waits for it', async () => {
    const log = await inRuntime(async (runtime) => {
      const events: string[] = [];
      let unlock!: () => void;
      const unlocked = new Promise<void>((resolve) => (unlock = resolve));
      let onWaiting!: () => void;
      const waiting = new Promise<void>((resolve) => (onWaiting = resolve));
      const store = runtime.interleave(
        {
          lock: () => (onWaiting(), unlocked.then(() => sleep(20))),
          unlock: async () => unlock(),
        },
        external,
      );
      const waiter = store.lock().then(() => events.push(`locked at ${Date.now()}`));
      await waiting;
      await store.unlock();
      await Promise.all([waiter, sleep(1)]);
      return events;
    });
    expect(log).toEqual(['locked at 0']);
  });

  it('is no longer awaited once the runtime is closed', async () => {
    const runtime = new SubjectRuntime(new Random(1));
    await new Promise((called) => {
      const store = runtime.api.interleave({ hang: () => new Promise(called) }, external);
      void runtime.run(() => store.hang());
    });
    expect(runtime.awaitsExternalStore).toBe(true);
    const settled = runtime.settle();
    runtime.close();
    await expect(settled).resolves.toBeUndefined();
  });
});
