/**
 * Tests overlapping (concurrent) calls to running code: races are found, shrunk and reproduced, and
 * correct code raises no alarm. `turn()` waits for one turn of the event loop.
 */
import { once } from 'node:events';
import { createServer } from 'node:net';
import { setImmediate as turn } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { graphOf } from '../../../../bench/modelGraph.ts';
import type { AnyRunningBinding } from '../../../../conformance/project/binding/loadBinding.ts';
import type { RunningBinding } from '../../../../conformance/project/binding/runningBinding.ts';
import type { StateGraph } from '../../../../conformance/tla/graph/graph.ts';
import type { ReplayFailure } from '../../../../conformance/results/replay/failure.ts';
import { searchSchedules } from '../../../../conformance/checks/code/races/searchSchedules.ts';
import { EdgeCoverage } from '../../../../conformance/tla/graph/coverage.ts';
import { runStrategies } from '../../../../conformance/checks/code/shard/strategies.ts';
import { resolveSettings } from '../../../../conformance/checks/code/settings/settings.ts';
import { failureView } from '../../../../conformance/report/replay/failureView.ts';
import type { Runtime } from '../../../../conformance/base/runtime/runtime.ts';
import { failureText } from '../../../../conformance/report/replay/failureText.ts';
import { totalsOf, unlimited } from './stages.ts';

interface Model {
  readonly graph: StateGraph;
  readonly parameterNames: Record<string, string[]>;
}

const seeds = [1, 2, 3, 4, 5];
const labelsFor = (action: string) => ['a', 'b', 'c'].map((c) => ({ action, args: [c] }));

function contextOf<S>({ graph, parameterNames }: Model, binding: RunningBinding<S>, seed: number) {
  return {
    graph,
    binding: binding as AnyRunningBinding,
    options: { constants: {}, parameterNames, boundedLeaves: false },
    coverage: new EdgeCoverage(graph),
    settings: resolveSettings({ seed, steps: 600 }),
    ...unlimited,
  };
}

async function failureOf<S>(model: Model, binding: RunningBinding<S>, seed = 1) {
  const { failures, paths } = await searchSchedules(contextOf(model, binding, seed)).then(totalsOf);
  expect(paths).toBeGreaterThan(0);
  return failures[0] as ReplayFailure;
}

const lockModel: Model = {
  parameterNames: { Acquire: ['c'], Release: ['c'] },
  graph: graphOf({
    initial: [{ holder: '' }],
    labels: [...labelsFor('Acquire'), ...labelsFor('Release')],
    next: ({ holder }, { action, args: [c] }) => {
      if (action === 'Acquire') return holder === '' ? [{ holder: c! }] : [];
      return holder === c ? [{ holder: '' }] : [];
    },
  }),
};

interface Lock {
  holder: string;
  contenders: number;
  readonly runtime: Runtime;
}

const lockBinding = (
  acquire: (s: Lock, c: string) => unknown,
  overrides: Partial<RunningBinding<Lock>> = {},
): RunningBinding<Lock> => ({
  name: 'lock',
  spec: 'Lock.tla',
  start: (_constants, _initial, runtime) => ({ holder: '', contenders: 0, runtime }),
  actions: {
    Acquire: (s, { c }: { c: string }) => acquire(s, c),
    Release: (s, { c }: { c: string }) => s.holder === c && (s.holder = ''),
  },
  observe: ({ holder }) => ({ holder }),
  ...overrides,
});

async function checkThenAct(s: Lock, c: string): Promise<boolean> {
  if (s.holder !== '') return false;
  await turn();
  s.holder = c;
  return true;
}

describe('a lock', () => {
  it('fails by default if two callers acquire it, although its final state is legal', async () => {
    const { phases, failures } = await runStrategies(
      contextOf(lockModel, lockBinding(checkThenAct), 1),
    ).then(totalsOf);
    expect(phases?.map(({ name }) => name)).toEqual(['tour', 'overlap']);
    const failure = failures[0]!;
    expect(failure).toMatchObject({ kind: 'forbidden', action: 'Acquire', path: [] });
    expect(failure.summary).toContain('no order of them in the model gives these results');
    expect(failure.overlap?.calls.map(({ result }) => result)).toEqual(['taken', 'taken']);
    expect(failureText(failure)).toMatch(/Acquire\("."\), then Acquire\("."\) refused/);
    const { steps } = failureView(failure);
    expect(steps.at(-1)?.action).toMatch(/^Acquire\("."\) \|\| Acquire\("."\)$/);
  });

  it('gets no overlapping calls if the binding opts out', async () => {
    for (const overlap of [false, { except: ['Acquire'] }]) {
      const { verdict } = await runStrategies(
        contextOf(lockModel, lockBinding(checkThenAct, { overlap }), 1),
      ).then(totalsOf);
      expect(verdict).toBe('ok');
    }
    const misspelt = lockBinding(checkThenAct, { overlap: { except: ['Aquire'] } });
    await expect(failureOf(lockModel, misspelt)).rejects.toThrow('names Aquire');
  });

  it('that opens sockets is raced, and has a violation only if the binding asks for overlaps', async () => {
    const overSockets = (overrides = {}) =>
      lockBinding(checkThenAct, {
        start: async (_constants, _initial, runtime) => {
          const server = createServer();
          await once(server.listen(0, '127.0.0.1'), 'listening');
          server.close();
          return { holder: '', contenders: 0, runtime };
        },
        ...overrides,
      });
    const { verdict, gaps } = await runStrategies(contextOf(lockModel, overSockets(), 1)).then(
      totalsOf,
    );
    expect([verdict, gaps]).toMatchObject(['ok', [{ id: 'undeclared-overlap' }]]);
    expect((await failureOf(lockModel, overSockets({ overlap: true }))).kind).toBe('forbidden');
  });

  it('passes if it checks and acts atomically', { tags: 'full' }, async () => {
    const atomic = lockBinding((s, c) => turn().then(() => s.holder === '' && (s.holder = c)));
    for (const seed of seeds) expect(await failureOf(lockModel, atomic, seed)).toBeUndefined();
  });

  it(
    'fails if both callers back off, unless the code refines the spec',
    { tags: 'full' },
    async () => {
      const backOff = async (s: Lock, c: string): Promise<unknown> => {
        s.contenders += 1;
        await turn();
        const isAlone = s.contenders === 1;
        await turn();
        s.contenders -= 1;
        return isAlone && s.holder === '' && (s.holder = c);
      };
      expect((await failureOf(lockModel, lockBinding(backOff))).kind).toBe('forbidden');
      expect(await failureOf(lockModel, lockBinding(backOff, { refines: true }))).toBeUndefined();
    },
  );

  it.each([
    ['blocks', () => new Promise(() => undefined)],
    ['throws', () => Promise.reject(new Error('already locked'))],
  ])('passes if the caller that loses the race %s', async (_name, loseRace) => {
    let running = 0;
    const binding = lockBinding(
      (s, c) =>
        s.holder === '' && turn().then(() => (s.holder === '' ? (s.holder = c) : loseRace())),
      { stop: () => (running -= 1) },
    );
    const start: typeof binding.start = (...args) => ((running += 1), binding.start(...args));
    const { verdict } = await searchSchedules(contextOf(lockModel, { ...binding, start }, 1)).then(
      totalsOf,
    );
    expect({ verdict, running }).toEqual({ verdict: 'ok', running: 0 });
  });

  it.each([
    ['no-answer', () => new Promise(() => undefined)],
    ['threw', () => Promise.reject(new Error('already locked'))],
  ])('fails with %s if every caller loses the race', { tags: 'full' }, async (kind, loseRace) => {
    const acquire = async (s: Lock, c: string): Promise<unknown> => {
      if (s.holder !== '') return false;
      s.contenders += 1;
      await turn();
      if (s.contenders > 1) return loseRace();
      s.contenders = 0;
      return (s.holder = c);
    };
    const binding = lockBinding(acquire, { stepMs: 500 });
    const { failures } = await searchSchedules(contextOf(lockModel, binding, 1)).then(totalsOf);
    expect(failures[0]?.kind).toBe(kind);
    expect(failures[0]?.overlap?.calls).toHaveLength(2);
  });

  it('does not expire in virtual time while the caller that lost the race waits', async () => {
    const lease = async (s: Lock, c: string): Promise<unknown> => {
      if (s.holder !== '') return false;
      await Promise.resolve();
      while (s.holder !== '') await new Promise((done) => setTimeout(done, 10));
      setTimeout(() => (s.holder = ''), 1000);
      return (s.holder = c);
    };
    const { verdict } = await searchSchedules(
      contextOf(lockModel, lockBinding(lease, { deterministic: true }), 1),
    ).then(totalsOf);
    expect(verdict).toBe('ok');
  });

  it('trusts a synchronous result only in strict mode', { tags: 'full' }, async () => {
    const lazy = (s: Lock, c: string): boolean => {
      if (s.holder !== '') return false;
      queueMicrotask(() => (s.holder ||= c));
      return true;
    };
    const deterministic = true;
    expect(await failureOf(lockModel, lockBinding(lazy, { deterministic }))).toBeUndefined();
    const strict = lockBinding(lazy, { deterministic, overlap: { strict: true } });
    expect((await failureOf(lockModel, strict)).kind).toBe('forbidden');
  });
});

const limit = 5;
const counterModel = (action: string): Model => ({
  parameterNames: { [action]: [] },
  graph: graphOf({
    initial: [{ n: 0 }],
    labels: [{ action, args: [] }],
    next: ({ n }) => (Number(n) < limit ? [{ n: Number(n) + 1 }] : []),
  }),
});

interface Counter {
  n: number;
  busy: number;
  readonly runtime: Runtime;
}

/**
 * Returns a binding for a counter. Only the model has the limit, so the binding enforces it before
 * it calls `increment`.
 */
const counterBinding = (
  increment: (s: Counter) => unknown,
  overrides: Partial<RunningBinding<Counter>> = {},
  action = 'Increment',
): RunningBinding<Counter> => ({
  name: 'counter',
  spec: 'Counter.tla',
  start: (_constants, _initial, runtime) => ({ n: 0, busy: 0, runtime }),
  actions: { [action]: (s) => s.n < limit && increment(s) },
  observe: ({ n }) => ({ n }),
  ...overrides,
});

async function readThenWrite(s: Counter): Promise<void> {
  const { n } = s;
  await turn();
  s.n = n + 1;
}

describe('a counter', () => {
  const model = counterModel('Increment');

  it('is not pushed past a bound that the binding checks', { tags: 'full' }, async () => {
    const atomic = counterBinding((s) => turn().then(() => (s.n += 1)));
    for (const seed of seeds) expect(await failureOf(model, atomic, seed)).toBeUndefined();
  });

  it(
    'fails with two calls in the first state where it loses an update',
    { tags: 'full' },
    async () => {
      const binding = counterBinding((s) => (s.n < 2 ? (s.n += 1) : readThenWrite(s)));
      for (const seed of seeds) {
        const { path, overlap, differences } = await failureOf(model, binding, seed);
        expect(path!.length + overlap!.calls.length).toBe(4);
        expect(differences).toMatchObject([{ variable: 'n', code: '3', model: '4' }]);
      }
    },
  );

  it.each(['ClockTick', 'Expire', 'Close', 'Reconnect', 'ResetPassword', 'Crash'])(
    'loses an update even if its action is called %s',
    async (action) => {
      const binding = counterBinding(readThenWrite, {}, action);
      expect((await failureOf(counterModel(action), binding)).kind).toBe('forbidden');
    },
  );

  describe('of ticks', () => {
    const sleep = (ms: number) => new Promise((done) => setTimeout(done, ms));
    const clockModel: Model = {
      parameterNames: { Pass: [] },
      graph: graphOf({
        initial: [{ n: 0 }],
        labels: [{ action: 'Pass', args: [] }],
        next: ({ n }) => [{ n: (Number(n) + 1) % 3 }],
      }),
    };
    type Clock = { startedAt: number; tickMs: number; runtime: Runtime };
    const gapsOf = async (Pass: (clock: Clock) => unknown, overlap = {}) => {
      const binding: RunningBinding<Clock> = {
        name: 'clock',
        spec: 'Clock.tla',
        deterministic: true,
        overlap,
        start: (_constants, _initial, runtime) => ({ startedAt: Date.now(), tickMs: 10, runtime }),
        actions: { Pass },
        observe: ({ startedAt, tickMs }) => ({ n: ((Date.now() - startedAt) / tickMs) % 3 }),
      };
      const { verdict, gaps } = await searchSchedules(contextOf(clockModel, binding, 1)).then(
        totalsOf,
      );
      expect(verdict).toBe('ok');
      return gaps.map(({ id }) => id);
    };

    it('passes if its action is seen only to wait', async () => {
      expect(await gapsOf(({ runtime, tickMs }) => runtime.advance(tickMs))).toEqual([]);
      expect(await gapsOf(() => sleep(10))).toEqual([]);
    });

    it('asks whether an action that sleeps and takes the instance only waits', async () => {
      const Pass = ({ tickMs }: Clock) => sleep(tickMs);
      expect(await gapsOf(Pass)).toEqual(['undeclared-overlap']);
      expect(await gapsOf(Pass, { waits: ['Pass'] })).toEqual([]);
    });
  });

  it('reproduces a race that depends on the schedule from its seed', { tags: 'full' }, async () => {
    const binding = counterBinding(
      async (s) => {
        const store = s.runtime.interleave({
          get: () => Promise.resolve(s.n),
          set: (n: number) => Promise.resolve((s.n = n)),
        });
        await store.set((await store.get()) + 1);
      },
      { deterministic: true },
    );
    for (const seed of seeds) {
      const text = failureText(await failureOf(model, binding, seed));
      expect(text).not.toContain('did not reproduce');
      expect(failureText(await failureOf(model, binding, seed))).toBe(text);
    }
  });

  it('finds a race that needs the second call to start late', { tags: 'full' }, async () => {
    const binding = counterBinding(async (s) => {
      if (s.busy > 0) return (s.n += 1);
      await turn();
      if (s.busy > 0) return turn().then(() => turn().then(() => (s.n += 1)));
      s.busy = 1;
      await readThenWrite(s);
      return (s.busy = 0);
    });
    expect((await failureOf(model, binding)).overlap?.gap).toMatch(/event-loop turn/);
  });

  it('finds corruption that only a later step reveals', async () => {
    const binding = counterBinding(async (s) => {
      if (s.busy < 0) return false;
      const wasBusy = s.busy;
      s.busy = 1;
      await turn();
      s.busy = -wasBusy;
      return (s.n += 1);
    });
    const failure = await failureOf(model, binding);
    expect(failure).toMatchObject({ kind: 'missing', step: 3, overlap: { step: 1 } });
    expect(failure.summary).toMatch(/^after Increment and Increment overlapped/);
  });

  it('reports a deadlock and an exception', async () => {
    const guarded = (onConflict: () => unknown) => async (s: Counter) => {
      s.busy += 1;
      await turn();
      if (s.busy > 1) await onConflict();
      s.busy -= 1;
      s.n += 1;
    };
    const stuck = guarded(() => new Promise(() => undefined));
    expect((await failureOf(model, counterBinding(stuck, { stepMs: 500 }))).kind).toBe('no-answer');
    const throwing = counterBinding(guarded(() => Promise.reject(new Error('torn read'))));
    expect((await failureOf(model, throwing)).summary).toContain('the action threw: torn read');
  });
});

it('overlap checking accepts a delayed write that turns one legal result into another', async () => {
  const model: Model = {
    parameterNames: { Write: ['c'], Never: [] },
    graph: graphOf({
      initial: [{ value: '' }],
      labels: [...labelsFor('Write').slice(0, 2), { action: 'Never', args: [] }],
      next: (_state, { action, args: [c] }) => (action === 'Write' ? [{ value: c! }] : []),
    }),
  };
  const register: RunningBinding<{ value: string; pending: string[] }> = {
    name: 'register',
    spec: 'Register.tla',
    start: () => ({ value: '', pending: [] }),
    actions: { Write: (s, { c }: { c: string }) => s.pending.push(c), Never: () => false },
    // Applies only the latest pending write, so an earlier one takes effect on a later observation.
    observe: (s) => ({ value: (s.value = s.pending.splice(-1)[0] ?? s.value) }),
  };
  const context = contextOf(model, register, 1);
  // Few steps, because the first rounds overlap only two calls at a time.
  const result = await searchSchedules({
    ...context,
    settings: { ...context.settings, steps: 40 },
  }).then(totalsOf);
  expect(result).toMatchObject({ verdict: 'ok', failures: [] });
  expect(result.paths).toBeGreaterThan(1);
});

describe('a ticket', () => {
  const modelFor = (clients: number): Model => ({
    parameterNames: { Redeem: ['c'], Cancel: [] },
    graph: graphOf({
      initial: [{ used: false }],
      labels: [...labelsFor('Redeem').slice(0, clients), { action: 'Cancel', args: [] }],
      next: ({ used }) => (used === true ? [] : [{ used: true }]),
    }),
  });
  /** Creates an action that checks, awaits, acts and returns nothing. */
  const useTicket = () => async (s: { used: boolean }) => {
    if (s.used) return false;
    await turn();
    s.used = true;
    return undefined;
  };
  const ticketBinding = (overlap: RunningBinding<unknown>['overlap'] & object) => ({
    name: 'ticket',
    spec: 'Ticket.tla',
    overlap,
    start: () => ({ used: false }),
    actions: { Redeem: useTicket(), Cancel: useTicket() },
    observe: ({ used }: { used: boolean }) => ({ used }),
  });

  it('fails if it is redeemed twice, which only the results show', async () => {
    const { overlap, differences } = await failureOf(modelFor(2), ticketBinding({}));
    expect(overlap?.calls.map(({ label }) => label.slice(0, 6))).toEqual(['Redeem', 'Redeem']);
    expect(differences).toEqual([]);
  });

  it('fails if, after an overlap, a refusal changes the state', async () => {
    const redeem = async (s: { used: boolean; openCalls: number; isCorrupt: boolean }) => {
      const isCorrupt = s.isCorrupt && s.openCalls === 0;
      if ((s.openCalls += 1) > 1) s.isCorrupt = true;
      await turn();
      s.openCalls -= 1;
      return isCorrupt ? (s.used = false) : !s.used && (s.used = true);
    };
    const start = () => ({ used: false, openCalls: 0, isCorrupt: false });
    const binding = { ...ticketBinding({}), start, actions: { Redeem: redeem } };
    const { kind, summary } = await failureOf(modelFor(2), { ...binding, ignored: ['Cancel'] });
    expect([kind, summary]).toEqual(['mutated', expect.stringMatching(/^after Redeem/)]);
  });

  it('may report a cancellation that has no effect after an outdated check, except in strict mode', async () => {
    expect(await failureOf(modelFor(1), ticketBinding({}))).toBeUndefined();
    expect((await failureOf(modelFor(1), ticketBinding({ strict: true }))).kind).toBe('forbidden');
  });
});
