/** Object stores that hang. A request must either time out or be reported as stalled. */
import { setImmediate } from 'node:timers/promises';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import { DirectoryQueue } from '../../../../src/storage/archive/directoryQueue.ts';
import { directoryStore } from '../../../../src/storage/archive/directoryStore.ts';
import { diskStore } from '../../../../src/storage/archive/objectStore.ts';
import type { ObjectStore } from '../../../../src/storage/archive/objectStore.ts';
import { createRequestRunner, s3Store } from '../../../../src/storage/archive/s3Store.ts';
import { stalledMs, watchedStore } from '../../../../src/storage/archive/watchedStore.ts';
import { s3Buckets } from '../../../../src/storage/buckets/s3Buckets.ts';
import { realClock } from '../../../../src/platform/clock.ts';
import { memoryDisk } from '../../../../src/platform/memoryDisk.ts';

it('a request whose response stops halfway times out, with the reason', async () => {
  const server = createServer((_, response) => {
    response.writeHead(200, { 'content-length': 1_000 }).write('the beginning');
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  Object.assign(process.env, { AWS_ACCESS_KEY_ID: 'test', AWS_SECRET_ACCESS_KEY: 'test' });
  const store = s3Store({
    bucket: 'some',
    prefix: '',
    forcePathStyle: true,
    limitMs: 200,
    endpoint: `http://127.0.0.1:${port}`,
  });
  await expect(store.get('group-0000000001-a')).rejects.toThrow(
    /getting group-0000000001-a in the bucket some .* failed: Error: no complete response in 0\.2 s/,
  );
  store.close?.();
  server.closeAllConnections();
  server.close();
});

it('closing aborts running and later requests, but not finished ones', async () => {
  const { runRequest, close } = createRequestRunner({
    bucket: 'some',
    prefix: '',
    forcePathStyle: true,
  });
  const signalOf = (): Promise<AbortSignal> =>
    runRequest('getting a', ({ abortSignal }) => Promise.resolve(abortSignal));
  const finished = await signalOf();
  const running = signalOf();
  close();
  const signals = [finished, await running, await signalOf()];
  expect(signals.map(({ aborted }) => aborted)).toEqual([false, true, true]);
});

it('a put carries the checksum that buckets with Object Lock require', async () => {
  const checksums: unknown[] = [];
  const server = createServer((request, response) => {
    checksums.push(request.headers['content-md5']);
    request.resume().on('end', () => response.end());
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  Object.assign(process.env, { AWS_ACCESS_KEY_ID: 'test', AWS_SECRET_ACCESS_KEY: 'test' });
  for (const open of [s3Store, s3Buckets]) {
    const store = open({ bucket: 'some', prefix: '', forcePathStyle: true, endpoint });
    await store.put('name', Buffer.from('abc'));
    store.close?.();
  }
  server.close();
  expect(checksums).toEqual(Array(2).fill('kAFQmDzST7DWlj99KOF/cg=='));
});

it('a store that hangs counts as failing after a while, and as working once it responds', async () => {
  let nowMs = 0;
  let respond = (): void => undefined;
  const hangingStore: ObjectStore = {
    ...diskStore(memoryDisk()),
    put: () => new Promise((resolve) => (respond = resolve)),
  };
  const store = watchedStore(hangingStore, { ...realClock, nowMs: () => nowMs });
  const put = store.put('a', Buffer.of(1));
  const stallErrors = [store.stalled];
  nowMs = stalledMs + 1_500;
  stallErrors.push(store.stalled);
  respond();
  await put;
  stallErrors.push(store.stalled);
  expect(stallErrors.map((error) => error?.message)).toEqual([
    undefined,
    'putting a has had no answer for 61 s',
    undefined,
  ]);
});

it('a directory that hangs blocks at most two threads, however many stores and groups use it', async () => {
  let blocked = 0;
  let respond = (): void => undefined;
  const responded = new Promise<void>((resolve) => (respond = resolve));
  const openDisk = () => {
    blocked++;
    return responded.then(() => memoryDisk());
  };
  const puts = [1, 2, 3, 4, 5].map((group) =>
    directoryStore('hanging', openDisk).put(`group-000000000${group}-a`, Buffer.of(1)),
  );
  await setImmediate();
  expect(blocked).toBe(2);
  respond();
  await Promise.all(puts);
});

it('closing a store fails its requests to a hung directory, and starts none of them later', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  let respond = (): void => undefined;
  const responded = new Promise<void>((resolve) => (respond = resolve));
  const openDisk = vi.fn((_: string) => responded.then(() => memoryDisk()));
  const [store, other] = [directoryStore('hung', openDisk), directoryStore('hung', openDisk)];
  const put = (group: number) => store.put(`group-000000000${group}-a`, Buffer.of(1));
  const puts = Promise.allSettled([1, 2, 3].map(put));
  const otherPut = other.put('group-0000000004-a', Buffer.of(1));
  store.close!();
  await vi.advanceTimersByTimeAsync(5_000);
  expect((await puts).map(({ status }) => status)).toEqual(Array(3).fill('rejected'));
  await expect(put(5)).rejects.toThrow('was closed');
  vi.useRealTimers();
  respond();
  await otherPut;
  expect(openDisk.mock.calls.join()).not.toContain('group-0000000003');
});

it('a request to a directory times out, and no other starts until it has ended', async () => {
  const timeouts: (() => void)[] = [];
  const queue = new DirectoryQueue({
    after: (_, run) => {
      timeouts.push(run);
      return { cancel: () => undefined };
    },
  });
  const started: (() => void)[] = [];
  const put = (name: string) =>
    queue
      .run(`putting ${name}`, () => new Promise<void>((resolve) => started.push(resolve)))
      .then(
        () => 'done',
        (error: Error) => error.message,
      );
  const [a, b, waiting] = [put('a'), put('b'), put('c')];
  timeouts[0]!();
  started[1]!();
  const timedOut = "putting a in the archive's directory has had no answer for 180 s";
  expect(await Promise.all([a, b, waiting, put('a')])).toEqual([
    timedOut,
    'done',
    timedOut,
    timedOut,
  ]);
  expect(started).toHaveLength(2);
  started[0]!();
  await setImmediate();
  const retry = put('a');
  started[2]!();
  expect(await retry).toBe('done');
});
