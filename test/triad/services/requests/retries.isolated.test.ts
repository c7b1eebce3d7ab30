/**
 * Tests of when a client retries and what it finally reports, on a fake network with fake timers.
 * Before a write, the client asks for the node's clock with a request for the reserved `timeGroup`.
 */
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { connect, OutcomeUnknown, Unavailable } from '../../../../src/services/requests/client.ts';
import type { Client } from '../../../../src/services/requests/client.ts';
import { diskFullText } from '../../../../src/services/requests/diskFullText.ts';
import { readHello } from '../../../../src/services/requests/hello.ts';
import {
  readRequest,
  timeGroup,
  writeResponse,
} from '../../../../src/services/requests/requestCodec.ts';
import type { Request, Response } from '../../../../src/services/requests/requestCodec.ts';
import { configuredGroupsMax } from '../../../../src/storage/placement.ts';
import { ByteReader, ByteWriter } from '../../../../src/platform/bytes.ts';
import { setRandomSource } from '../../../../src/platform/random.ts';
import type { Wire } from '../../../../src/platform/wire.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

type Responder = (port: number, request: Request) => Omit<Response, 'id'> & { afterMs?: number };

/**
 * A fake network on which `respond` produces each response. The default latency is one
 * millisecond.
 */
function fakeWire(respond: Responder): Wire {
  return {
    listen: () => Promise.reject(new Error('this fake network cannot listen')),
    connect: ({ port }, { frame }) => {
      const answer = (content: Uint8Array): void => {
        const request = readRequest(new ByteReader(content));
        const writer = new ByteWriter();
        const { afterMs = 1, ...response } = respond(port, request);
        writeResponse(writer, { id: request.id, ...response });
        setTimeout(() => frame(Buffer.from(writer.take()), link), afterMs);
      };
      const link = {
        send: (content: Uint8Array) => {
          if (!isHello(content)) answer(content);
          return true;
        },
        heardBy: () => undefined,
        close: () => undefined,
        remote: '',
      };
      return Promise.resolve(link);
    },
  };
}

function isHello(content: Uint8Array): boolean {
  try {
    return readHello(content).role === 'client';
  } catch {
    return false;
  }
}

const timeoutMs = 2_000;

function createClient(nodeCount: number, respond: Responder): Client {
  const nodes = Array.from({ length: nodeCount }, (_, port) => {
    return { id: `n${port}`, address: { host: 'sim', port } };
  });
  return connect(nodes, 1, { wire: fakeWire(respond), timeoutMs });
}

it.each([
  { leaderHints: ['', 'n0', 'n0'], what: 'names a former leader' },
  { leaderHints: ['n1', 'n0', 'n0'], what: 'names another node as the leader' },
  { leaderHints: ['', '', ''], what: 'knows of no leader' },
])('the client backs off between attempts if each node $what', async ({ leaderHints }) => {
  let requestCount = 0;
  const client = createClient(3, (port) => {
    requestCount += 1;
    return { status: 'notLeader', value: null, leader: leaderHints[port] ?? '' };
  });
  const pendingError = client.get('k').catch((error: unknown) => error);
  await vi.advanceTimersByTimeAsync(1.5 * timeoutMs);
  expect(await pendingError).toBeInstanceOf(Unavailable);
  expect(requestCount).toBeGreaterThan(50);
  expect(requestCount).toBeLessThan(300);
  client.close();
});

it.each([
  { draws: [0x60, 0x60, 0x60], what: 'the same node again' },
  { draws: [0x60, 0, 0], what: 'the first node' },
])(
  'an eventual read does not back off if it randomly picks the second node and then $what',
  async ({ draws }) => {
    const client = createClient(3, (port) => {
      return port === 0
        ? { status: 'ok', value: 'v', leader: '' }
        : { status: 'notLeader', value: null, leader: '' };
    });
    const remainingDraws = [...draws];
    const restore = setRandomSource((length) => Buffer.alloc(length, remainingDraws.shift()));
    const read = client.eventualGet('k');
    await vi.advanceTimersByTimeAsync(10);
    restore();
    expect(await Promise.race([read, Promise.resolve('still waiting')])).toBe('v');
    client.close();
  },
);

it.each([1, 5])(
  'a client with %i calls at a time finds the leader later if silent nodes use up their timeout',
  async (calls) => {
    const client = createClient(5, (port) => {
      return { status: 'ok', value: 'v', leader: '', afterMs: port === 0 ? 1 : 60_000 };
    });
    const outcomes: unknown[] = [];
    for (let count = 0; count < 5; count += 1) {
      const get = () => client.get('k').catch((error: unknown) => error);
      const round = Promise.all(Array.from({ length: calls }, get));
      await vi.advanceTimersByTimeAsync(1.5 * timeoutMs);
      outcomes.push(...(await round));
    }
    expect(outcomes[0]).toBeInstanceOf(Unavailable);
    // The fake network answers only the first of the requests that share a frame.
    expect(outcomes.at(-calls)).toBe('v');
    client.close();
  },
);

it('a write fails at once with an unknown outcome if the leader has evicted its token', async () => {
  let writes = 0;
  const client = createClient(1, (_, { group }) => {
    if (group === timeGroup) return { status: 'noGroup', value: '0', leader: '' };
    writes += 1;
    if (writes === 1) return { status: 'unknown', value: null, leader: '' };
    return { status: 'expired', value: 'has forgotten it', leader: '' };
  });
  const pendingError = client.put('k', 'v').catch((error: unknown) => error);
  await vi.advanceTimersByTimeAsync(timeoutMs / 2);
  const error = await Promise.race([pendingError, Promise.resolve('still retrying')]);
  expect(error).toBeInstanceOf(OutcomeUnknown);
  expect(String(error)).toContain('has forgotten it');
  client.close();
});

it.each([
  { length: 1_000, limitMs: 10_000, afterMs: 2_500, sentAtSeconds: [0, 1] },
  { length: 300_000, limitMs: 10_000, afterMs: 2_500, sentAtSeconds: [0] },
  { length: 1_000_000, limitMs: 10_000, afterMs: 60_000, sentAtSeconds: [0, 3] },
  { length: 300_000, limitMs: 2_000, afterMs: 60_000, sentAtSeconds: [0, 1] },
])(
  'the client sends $length bytes at seconds $sentAtSeconds, given $limitMs ms and a reply after $afterMs ms',
  async ({ length, limitMs, afterMs, sentAtSeconds }) => {
    const startMs = performance.now();
    const sendSeconds: number[] = [];
    const client = createClient(3, (_, { group }) => {
      if (group === timeGroup) return { status: 'noGroup', value: '0', leader: '' };
      sendSeconds.push(Math.floor((performance.now() - startMs) / 1_000));
      return {
        status: 'ok',
        value: null,
        leader: '',
        afterMs: sendSeconds.length === 1 ? afterMs : 1,
      };
    });
    const pendingWrite = client.put('k', 'v'.repeat(length), { timeoutMs: limitMs });
    await vi.advanceTimersByTimeAsync(limitMs);
    await pendingWrite;
    expect(sendSeconds).toEqual(sentAtSeconds);
    client.close();
  },
);

describe('a write that is retried', () => {
  type ScriptedResponse = Pick<Response, 'status'> & {
    readonly value?: string;
    readonly afterMs?: number;
  };
  const group = configuredGroupsMax + 1;

  /**
   * Returns the status or error name with which a write ends if its attempts get these responses.
   * The last response repeats. The range `{child}` redirects to another group, and any other range
   * to no group.
   */
  async function outcomeAfter(...responses: readonly ScriptedResponse[]): Promise<string> {
    let attempts = 0;
    const client = createClient(1, (_, request) => {
      if (request.group === timeGroup) return { status: 'noGroup', value: '0', leader: '' };
      attempts += 1;
      return { value: null, leader: '', ...responses[Math.min(attempts, responses.length) - 1]! };
    });
    const redirectTarget = (range: string) => (range === '{child}' ? group + 1 : undefined);
    const outcome = client
      .ask(group, 'k', { kind: 'change', token: 't', change: '{}' }, { moved: redirectTarget })
      .then(
        ({ status }) => status,
        (error: Error) => error.name,
      );
    await vi.advanceTimersByTimeAsync(2 * timeoutMs);
    client.close();
    return outcome;
  }

  const redirect: ScriptedResponse = { status: 'refused', value: '{child}' };
  const attemptsWithUnknownOutcome: Record<string, readonly ScriptedResponse[]> = {
    'its leader stepped down': [{ status: 'unknown' }],
    'it timed out': [{ status: 'ok', afterMs: 60_000 }],
    'its leader stepped down and its group split': [{ status: 'unknown' }, redirect],
  };
  const rejections: readonly [
    what: string,
    lastResponse: ScriptedResponse,
    expectedOutcome: string,
  ][] = [
    ['a false condition', { status: 'failed' }, 'failed'],
    ['throttling', { status: 'throttled' }, 'throttled'],
    ['a redirect to no known group', { status: 'refused', value: '{gone}' }, 'refused'],
    ['a wrong group count', { status: 'refused', value: '7' }, 'WrongRegion'],
    ['a full disk', { status: 'busy', value: diskFullText('no space') }, 'Unavailable'],
    ['a deleted group', { status: 'noGroup', value: '\ndropped' }, 'GroupGone'],
    ['an expired deadline', { status: 'expired' }, 'Unavailable'],
    ['a forgotten token', { status: 'expired', value: 'too old' }, 'Unavailable'],
    ['a group without a leader', { status: 'notLeader' }, 'Unavailable'],
  ];

  it.each(rejections)(
    'reports %s if no attempt was accepted',
    async (_, lastResponse, expectedOutcome) => {
      expect(await outcomeAfter({ status: 'notLeader' }, redirect, lastResponse)).toBe(
        expectedOutcome,
      );
    },
  );

  describe.each(Object.entries(attemptsWithUnknownOutcome))(
    'after %s',
    (_cause, firstResponses) => {
      it.each(rejections)('reports an unknown outcome instead of %s', async (_, lastResponse) => {
        expect(await outcomeAfter(...firstResponses, lastResponse)).toBe('OutcomeUnknown');
      });

      it('succeeds once a leader accepts it, even after throttling', async () => {
        expect(
          await outcomeAfter(...firstResponses, { status: 'throttled' }, { status: 'ok' }),
        ).toBe('ok');
      });
    },
  );
});

describe('a client that knows a leader', () => {
  const ok = { status: 'ok', value: null, leader: '' } as const;
  const clockResponse = { status: 'noGroup', value: '0', leader: '' } as const;

  async function put(client: Client, limitMs = timeoutMs): Promise<unknown> {
    const outcome = client.put('k', 'v', { timeoutMs: limitMs }).then(
      () => 'ok',
      (error: unknown) => error,
    );
    // The last backoff may outlast the limit.
    await vi.advanceTimersByTimeAsync(limitMs + 1_000);
    return outcome;
  }

  it('sends no write to a node that reports no time, because it could set no deadline', async () => {
    const kinds = new Set<string>();
    const client = createClient(1, (_, { op }) => {
      kinds.add(op.kind);
      return { ...clockResponse, value: null };
    });
    expect(String(await put(client))).toContain('it does not report its time: upgrade it');
    expect([...kinds]).toEqual(['get']);
  });

  it('sends no write to a follower because it is busy', async () => {
    let busyCount = 0;
    const writtenPorts = new Set<number>();
    const client = createClient(3, (port, { group, op }) => {
      if (group === timeGroup) return clockResponse;
      if (op.kind === 'put') writtenPorts.add(port);
      if (port !== 0) return { status: 'notLeader', value: null, leader: 'n0' };
      return busyCount-- > 0 ? { status: 'busy', value: null, leader: '' } : ok;
    });
    expect(await put(client)).toBe('ok');
    busyCount = 3;
    writtenPorts.clear();
    expect(await put(client)).toBe('ok');
    expect([...writtenPorts]).toEqual([0]);
  });

  it('waits longer for it once it has answered late', async () => {
    const client = createClient(1, (_, { group }) => ({
      ...(group === timeGroup ? clockResponse : ok),
      afterMs: 1_500,
    }));
    expect(await put(client, 10_000)).toBe('ok');
  });
});
