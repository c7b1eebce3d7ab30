/** Large requests that share what memory there is for them. */
import { EventEmitter } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { expect, it } from 'vitest';
import { Bodies } from '../../src/api/http/bodies.ts';
import { ApiError } from '../../src/api/errors.ts';

const patienceMs = 1_000;
let ms = 0;
const bodies = new Bodies({ bytesMax: 1 << 20, patienceMs, nowMs: () => ms });

/** A request, and its length once it was taken, or the status that it was refused with. */
function begin(bytes: number): { readonly request: EventEmitter; readonly taken: Promise<number> } {
  const request = new EventEmitter();
  const taken = bodies
    .take(request as IncomingMessage, (body) => Promise.resolve(body.length))
    .catch((error: unknown) => (error instanceof ApiError ? error.status : NaN));
  request.emit('data', Buffer.alloc(bytes));
  return { request, taken };
}

function whole(bytes: number): Promise<number> {
  const { request, taken } = begin(bytes);
  request.emit('end');
  return taken;
}

const large = 900_000;

it('lets a large request that came slowly give way to another, after its time', async () => {
  const [slow, slower] = [begin(500_000), begin(400_000)];
  ms += patienceMs - 1;
  expect(await whole(large)).toBe(503);
  ms += 1;
  expect(await whole(400_000)).toBe(400_000);
  slower.request.emit('end');
  expect(await slower.taken).toBe(503);
  slow.request.emit('end');
  expect(await slow.taken).toBe(500_000);
});

it('lets nobody give way whose request is whole already', async () => {
  const request = new EventEmitter();
  let answer = (_: string): void => undefined;
  const working = new Promise<string>((done) => (answer = done));
  const taken = bodies.take(request as IncomingMessage, () => working);
  request.emit('data', Buffer.alloc(large));
  request.emit('end');
  ms += patienceMs;
  expect(await whole(large)).toBe(503);
  answer('done');
  expect(await taken).toBe('done');
  expect(await whole(large)).toBe(large);
});
