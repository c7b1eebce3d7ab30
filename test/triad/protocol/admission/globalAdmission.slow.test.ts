/**
 * Unit tests of src/protocol/admission/globalAdmission.ts, one describe per action, and random schedules of
 * many routers beyond the models' bounds. fast-check prints the failing seed.
 *
 * A server holds a table's token bucket, and grants its tokens in chunks to routers, which spend
 * them on requests. In a router's state, `life` is the time until its tokens expire, and `asked`
 * the time until its latest request for tokens expires.
 */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  advance,
  ask,
  grant,
  init,
  invariants,
  receiveGrant,
  restart,
  spend,
  throttle,
} from '../../../../src/protocol/admission/globalAdmission.ts';
import type {
  GrantMessage,
  RequestMessage,
  Router,
  Server,
  Setup,
} from '../../../../src/protocol/admission/globalAdmission.ts';

const setup: Setup = {
  rate: 5,
  bucketCap: 40,
  chunk: 12,
  lowWater: 4,
  lifetime: 9,
  askInterval: 2,
  restartBudget: 2,
  lastNumber: 100,
};
const server = init('server', setup);
const router = init('router', setup);
const grantMessage: GrantMessage = { type: 'Grant', router: 'r', number: 101, tokens: 12 };

function waitingRouter(): Router {
  const step = ask(router, { router: 'r' }, setup);
  if (!step) throw new Error('Ask should be enabled for a new router');
  return step.state;
}
const routerWithTokens = (): Router =>
  receiveGrant(waitingRouter(), { message: grantMessage })?.state ?? router;

function expectInvariants(state: Server | Router): void {
  for (const [name, invariant] of Object.entries(invariants)) {
    expect(invariant(state, setup), name).toBe(true);
  }
}

describe('Init', () => {
  it('starts a full server and an empty router', () => {
    expect(server).toEqual({ role: 'server', bucket: 40, restartsLeft: 2 });
    expect(router.tokens).toBe(0);
    expectInvariants(server);
    expectInvariants(router);
  });

  it.each([
    ['a rate of zero', 'rate', { rate: 0 }],
    ['a chunk below the low-water mark', 'chunk', { chunk: 3 }],
    ['a fractional lifetime', 'times', { lifetime: 1.5 }],
    ['a request interval longer than the lifetime', 'askInterval', { askInterval: 10 }],
    ['a negative restart budget', 'budget', { restartBudget: -1 }],
  ])('rejects limits with %s', (_title, message, overrides) => {
    expect(() => init('server', { ...setup, ...overrides })).toThrow(message);
  });
});

describe('Ask', () => {
  it('sends a request with a new number, and starts the lifetime at that moment', () => {
    const step = ask(router, { router: 'r' }, setup);
    const message: RequestMessage = { type: 'Request', router: 'r', number: 101 };
    expect(step?.outputs).toEqual([{ kind: 'send', to: 'server', message }]);
    expect(step?.state).toEqual({ ...router, asked: 9, waiting: true, number: 101 });
    if (step) expectInvariants(step.state);
  });

  it('is disabled with enough tokens, while a request is pending, and within askInterval', () => {
    expect(ask(routerWithTokens(), { router: 'r' }, setup)).toBeUndefined();
    expect(ask(waitingRouter(), { router: 'r' }, setup)).toBeUndefined();
    const lowOnTokens: Router = { ...routerWithTokens(), tokens: 3 };
    expect(ask(lowOnTokens, { router: 'r' }, setup)).toBeUndefined();
    const afterOneTick = advance(lowOnTokens, { elapsed: 1 }, setup).state;
    expect(ask(afterOneTick, { router: 'r' }, setup)).toBeUndefined();
    const afterTwoTicks = advance(afterOneTick, { elapsed: 1 }, setup).state;
    expect(ask(afterTwoTicks, { router: 'r' }, setup)?.state.number).toBe(102);
  });

  it('is enabled again once the pending request has expired', () => {
    const expired = advance(waitingRouter(), { elapsed: 9 }, setup).state;
    expect(ask(expired, { router: 'r' }, setup)).toBeDefined();
  });
});

describe('Grant', () => {
  const message: RequestMessage = { type: 'Request', router: 'r', number: 101 };

  it('takes a chunk from the bucket, or what is left of it', () => {
    expect(grant(server, { message }, setup)).toEqual({
      state: { ...server, bucket: 28 },
      outputs: [{ kind: 'send', to: 'router', message: grantMessage }],
    });
    const last = grant({ ...server, bucket: 5 }, { message }, setup);
    expect(last?.outputs[0]).toMatchObject({ message: { tokens: 5 } });
    expect(last?.state.bucket).toBe(0);
    if (last) expectInvariants(last.state);
  });

  it('is disabled with an empty bucket', () => {
    expect(grant({ ...server, bucket: 0 }, { message }, setup)).toBeUndefined();
  });
});

describe('ReceiveGrant', () => {
  it('gives the router the tokens for the rest of the lifetime', () => {
    const afterWaiting = advance(waitingRouter(), { elapsed: 4 }, setup).state;
    const step = receiveGrant(afterWaiting, { message: grantMessage });
    expect(step?.state).toMatchObject({ tokens: 12, life: 5, waiting: false });
    if (step) expectInvariants(step.state);
  });

  it('replaces the remainder of the previous grant', () => {
    const lowOnTokens: Router = { ...waitingRouter(), tokens: 3, life: 1 };
    expect(receiveGrant(lowOnTokens, { message: grantMessage })?.state).toMatchObject({
      tokens: 12,
      life: 9,
    });
  });

  it('is disabled for a repeated grant, another request, and a request that has expired', () => {
    expect(receiveGrant(routerWithTokens(), { message: grantMessage })).toBeUndefined();
    expect(
      receiveGrant(waitingRouter(), { message: { ...grantMessage, number: 100 } }),
    ).toBeUndefined();
    const expired = advance(waitingRouter(), { elapsed: 9 }, setup).state;
    expect(receiveGrant(expired, { message: grantMessage })).toBeUndefined();
  });
});

describe('Spend', () => {
  it('admits a request that the tokens cover', () => {
    const step = spend(routerWithTokens(), { cost: 4 }, setup);
    expect(step?.state).toMatchObject({ tokens: 8, life: 9 });
    expect(step?.outputs).toEqual([{ kind: 'reply', outcome: 'admitted' }]);
    const last = spend({ ...routerWithTokens(), tokens: 4 }, { cost: 4 }, setup);
    expect(last?.state).toMatchObject({ tokens: 0, life: 0 });
    if (last) expectInvariants(last.state);
  });

  it('is disabled if the tokens do not cover the cost', () => {
    expect(spend({ ...routerWithTokens(), tokens: 3 }, { cost: 4 }, setup)).toBeUndefined();
  });

  it('rejects a cost that is not a positive integer or exceeds the low-water mark', () => {
    for (const cost of [0, 0.5, 5]) expect(() => spend(router, { cost }, setup)).toThrow(/cost/);
  });
});

describe('Throttle', () => {
  it('throttles a request that the tokens do not cover while the router waits for more', () => {
    const state = waitingRouter();
    expect(throttle(state, { cost: 1 }, setup)).toEqual({
      state,
      outputs: [{ kind: 'reply', outcome: 'throttled' }],
    });
  });

  it('is disabled if the tokens cover the cost, or if the router has not asked for more', () => {
    expect(throttle(routerWithTokens(), { cost: 4 }, setup)).toBeUndefined();
    expect(throttle(router, { cost: 4 }, setup)).toBeUndefined();
  });
});

describe('Restart', () => {
  it('starts with a full bucket within the restart budget, and with an empty one beyond it', () => {
    const first = restart({ restartsLeft: 1 }, setup).state;
    expect(first).toEqual({ role: 'server', bucket: 40, restartsLeft: 0 });
    const second = restart(first, setup).state;
    expect(second).toEqual({ role: 'server', bucket: 0, restartsLeft: 0 });
    expectInvariants(first);
    expectInvariants(second);
  });
});

describe('Advance', () => {
  it('fills the bucket up to its cap', () => {
    const drainedServer: Server = { ...server, bucket: 10 };
    expect(advance(drainedServer, { elapsed: 3 }, setup).state.bucket).toBe(25);
    expect(advance(drainedServer, { elapsed: 300 }, setup).state.bucket).toBe(40);
  });

  it("expires a router's tokens exactly when their lifetime ends", () => {
    const almostExpired = advance(routerWithTokens(), { elapsed: 8 }, setup).state;
    expect(almostExpired).toMatchObject({ tokens: 12, life: 1 });
    const expired = advance(almostExpired, { elapsed: 1 }, setup).state;
    expect(expired).toMatchObject({ tokens: 0, life: 0 });
    expectInvariants(expired);
  });

  it('rejects an elapsed time of zero', () => {
    expect(() => advance(server, { elapsed: 0 }, setup)).toThrow('time');
  });
});

/**
 * Small limits, so that twelve routers come close to the bound on outstanding tokens
 * (OutstandingInv).
 */
const tightSetup: Setup = {
  ...setup,
  rate: 1,
  bucketCap: 6,
  chunk: 3,
  lowWater: 2,
  lifetime: 4,
  askInterval: 1,
  restartBudget: 1,
};

/** Usually delivers the next undelivered message, and sometimes repeats an earlier one. */
class Channel<T> {
  readonly sent: T[] = [];
  #next = 0;

  receive(randomNumber: number): T | undefined {
    if (randomNumber % 5 === 0)
      return this.sent[Math.floor(randomNumber / 5) % Math.max(1, this.sent.length)];
    const message = this.sent[this.#next];
    if (message !== undefined) this.#next += 1;
    return message;
  }
}

/** A table with many routers. Any message that was sent may arrive late, repeatedly, or never. */
class Table {
  server = init('server', tightSetup);
  readonly routers: Router[];
  readonly requests = new Channel<RequestMessage>();
  readonly grants = new Channel<GrantMessage>();
  spentAboveRate = 0;
  totalSpent = 0;

  constructor(size: number) {
    this.routers = Array.from({ length: size }, () => init('router', tightSetup));
  }

  // The first argument, from 0 to 19, selects the action.
  takeRandomStep(
    actionRoll: number,
    routerIndex: number,
    cost: number,
    randomNumber: number,
  ): void {
    const state = this.routers[routerIndex] as Router;
    if (actionRoll < 3) this.#ask(routerIndex, state);
    else if (actionRoll < 7) this.#grant(randomNumber);
    else if (actionRoll < 11) this.#receive(randomNumber);
    else if (actionRoll < 17) this.#spend(this.#pickSpender(routerIndex, randomNumber), cost);
    else if (actionRoll < 19) this.#advance(1 + (randomNumber % 3));
    else if (randomNumber % 3 === 0) this.server = restart(this.server, tightSetup).state;
  }

  #ask(routerIndex: number, state: Router): void {
    const step = ask(state, { router: String(routerIndex) }, tightSetup);
    if (!step) return;
    this.routers[routerIndex] = step.state;
    for (const output of step.outputs) {
      if (output.kind === 'send' && output.to === 'server') {
        this.requests.sent.push(output.message);
      }
    }
  }

  #grant(randomNumber: number): void {
    const message = this.requests.receive(randomNumber);
    const step = message && grant(this.server, { message }, tightSetup);
    if (!step) return;
    this.server = step.state;
    for (const output of step.outputs) {
      if (output.kind === 'send' && output.to === 'router') this.grants.sent.push(output.message);
    }
  }

  #receive(randomNumber: number): void {
    const message = this.grants.receive(randomNumber);
    if (!message) return;
    const routerIndex = Number(message.router);
    const step = receiveGrant(this.routers[routerIndex] as Router, { message });
    if (step) this.routers[routerIndex] = step.state;
  }

  /** Usually picks a router that has tokens, because the others throttle every request. */
  #pickSpender(routerIndex: number, randomNumber: number): number {
    const fundedIndexes = [...this.routers.keys()].filter((name) => this.routers[name]?.tokens);
    return (
      (randomNumber % 4 === 0
        ? undefined
        : fundedIndexes[randomNumber % Math.max(1, fundedIndexes.length)]) ?? routerIndex
    );
  }

  #spend(routerIndex: number, cost: number): void {
    const state = this.routers[routerIndex] as Router;
    const steps = [spend(state, { cost }, tightSetup), throttle(state, { cost }, tightSetup)];
    const mayAsk = ask(state, { router: String(routerIndex) }, tightSetup) !== undefined;
    const enabledSteps = steps.filter((step) => step !== undefined);
    expect(enabledSteps.length, 'at most one outcome; none only if the router should ask').toBe(
      enabledSteps.length === 0 && mayAsk ? 0 : 1,
    );
    const step = enabledSteps[0];
    if (!step) return;
    this.routers[routerIndex] = step.state;
    if (step.outputs.some((output) => output.kind === 'reply' && output.outcome === 'admitted')) {
      this.spentAboveRate += cost;
      this.totalSpent += cost;
    }
  }

  #advance(elapsed: number): void {
    this.server = advance(this.server, { elapsed }, tightSetup).state;
    for (const [routerIndex, state] of this.routers.entries()) {
      this.routers[routerIndex] = advance(state, { elapsed }, tightSetup).state;
    }
    this.spentAboveRate = Math.max(0, this.spentAboveRate - tightSetup.rate * elapsed);
  }

  check(): void {
    const fullRestarts = tightSetup.restartBudget - this.server.restartsLeft;
    const bound =
      tightSetup.bucketCap * (1 + fullRestarts) + tightSetup.rate * (tightSetup.lifetime - 1);
    const routerTokens = this.routers.reduce((sum, { tokens }) => sum + tokens, 0);
    if (this.spentAboveRate + routerTokens > bound) throw new Error('OutstandingInv');
    for (const state of [this.server, ...this.routers]) {
      for (const [name, invariant] of Object.entries(invariants)) {
        if (!invariant(state, tightSetup)) throw new Error(name);
      }
    }
  }
}

describe('Random schedules beyond the models', () => {
  it('respect the bound on outstanding tokens with 12 routers and duplicated requests and grants', async () => {
    let total = 0;
    const move = fc.tuple(fc.nat(19), fc.nat(11), fc.integer({ min: 1, max: 2 }), fc.nat(1000));
    await fc.assert(
      fc.property(fc.array(move, { minLength: 20, maxLength: 150, size: 'max' }), (schedule) => {
        const table = new Table(12);
        for (const [actionRoll, routerIndex, cost, randomNumber] of schedule) {
          table.takeRandomStep(actionRoll, routerIndex, cost, randomNumber);
          table.check();
        }
        total += table.totalSpent;
      }),
      { numRuns: 3000 },
    );
    expect(total).toBeGreaterThan(10_000);
  });
});
