/** Tests how large request bodies share a limited amount of memory. */
import { EventEmitter } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { expect, it } from 'vitest';
import { BodyReader } from '../../../src/api/http/bodyReader.ts';
import { ApiError } from '../../../src/api/errors.ts';

const graceMs = 1_000;
let currentMs = 0;
const reader = new BodyReader({
  bytesMax: 1 << 20,
  gracePeriodMs: graceMs,
  nowMs: () => currentMs,
});

/** Starts a request. Its result is the body's length, or the status with which it was rejected. */
function startRequest(bytes: number): {
  readonly request: EventEmitter;
  readonly result: Promise<number>;
} {
  const request = new EventEmitter();
  const result = reader
    .withBody(request as IncomingMessage, (body) => Promise.resolve(body.length))
    .catch((error: unknown) => (error instanceof ApiError ? error.status : NaN));
  request.emit('data', Buffer.alloc(bytes));
  return { request, result };
}

function sendComplete(bytes: number): Promise<number> {
  const { request, result } = startRequest(bytes);
  request.emit('end');
  return result;
}

const largeBytes = 900_000;

it('evicts a slow large request in favour of another once its grace period is over', async () => {
  const [largerRequest, smallerRequest] = [startRequest(500_000), startRequest(400_000)];
  currentMs += graceMs - 1;
  expect(await sendComplete(largeBytes)).toBe(503);
  currentMs += 1;
  expect(await sendComplete(400_000)).toBe(400_000);
  smallerRequest.request.emit('end');
  expect(await smallerRequest.result).toBe(503);
  largerRequest.request.emit('end');
  expect(await largerRequest.result).toBe(500_000);
});

it('never evicts a request whose body is complete', async () => {
  const request = new EventEmitter();
  let finish = (_: string): void => undefined;
  const handlerResult = new Promise<string>((done) => (finish = done));
  const result = reader.withBody(request as IncomingMessage, () => handlerResult);
  request.emit('data', Buffer.alloc(largeBytes));
  request.emit('end');
  currentMs += graceMs;
  expect(await sendComplete(largeBytes)).toBe(503);
  finish('done');
  expect(await result).toBe('done');
  expect(await sendComplete(largeBytes)).toBe(largeBytes);
});
