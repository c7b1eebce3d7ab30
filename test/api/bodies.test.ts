/** Tests how large request bodies share a limited amount of memory. */
import { EventEmitter } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { expect, it } from 'vitest';
import { Bodies } from '../../src/api/http/bodies.ts';
import { ApiError } from '../../src/api/errors.ts';

const patienceMs = 1_000;
let ms = 0;
const bodies = new Bodies({ bytesMax: 1 << 20, patienceMs, nowMs: () => ms });

/** Starts a request. Its result is the body's length, or the status with which it was rejected. */
function begin(bytes: number): { readonly request: EventEmitter; readonly result: Promise<number> } {
  const request = new EventEmitter();
  const result = bodies
    .take(request as IncomingMessage, (body) => Promise.resolve(body.length))
    .catch((error: unknown) => (error instanceof ApiError ? error.status : NaN));
  request.emit('data', Buffer.alloc(bytes));
  return { request, result };
}

function whole(bytes: number): Promise<number> {
  const { request, result } = begin(bytes);
  request.emit('end');
  return result;
}

const large = 900_000;

it('evicts a slow large request in favour of another once its grace period is over', async () => {
  const [slow, slower] = [begin(500_000), begin(400_000)];
  ms += patienceMs - 1;
  expect(await whole(large)).toBe(503);
  ms += 1;
  expect(await whole(400_000)).toBe(400_000);
  slower.request.emit('end');
  expect(await slower.result).toBe(503);
  slow.request.emit('end');
  expect(await slow.result).toBe(500_000);
});

it('never evicts a request whose body is complete', async () => {
  const request = new EventEmitter();
  let answer = (_: string): void => undefined;
  const working = new Promise<string>((done) => (answer = done));
  const result = bodies.take(request as IncomingMessage, () => working);
  request.emit('data', Buffer.alloc(large));
  request.emit('end');
  ms += patienceMs;
  expect(await whole(large)).toBe(503);
  answer('done');
  expect(await result).toBe('done');
  expect(await whole(large)).toBe(large);
});
