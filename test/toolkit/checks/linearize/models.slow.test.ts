// Tests the built-in models (sequential specifications such as a register, a set or a queue)
// against which the linearizability of a history is checked.

import { describe, expect, it } from 'vitest';
import {
  counter,
  modelNamed,
  numbers,
  queue,
  stack,
  register,
  set,
} from '../../../../conformance/history.ts';
import { searchLinearizable } from '../../../../conformance/checks/linearize/linearizability.ts';
import { bankModel } from '../../../../conformance/checks/linearize/models/bankModel.ts';
import { modelNames } from '../../../../conformance/checks/linearize/models/models.ts';
import type { Model, Operation } from '../../../../conformance/history.ts';
import { registerMachine } from '../../../../conformance/checks/linearize/models/kvMachine.ts';
import { randomFrom } from './generator.ts';
import type { Random } from './generator.ts';
import { isLinearizableUnder } from './oracle.ts';
import { isLong, seedOfTier } from '../../../tier.ts';
import { compileModel } from '../../../../conformance/checks/linearize/models/compileModel.ts';

/**
 * The optional last element has the invoke and return times. A null return is an unknown outcome.
 */
type Call = [op: string, value: unknown, result: unknown, at?: [number, number | null]];

/** Builds a history whose calls do not overlap, unless they specify their own times. */
function historyOfCalls(...all: Call[]): Operation[] {
  return all.map(([op, value, result, span], process) => {
    const [invoke, end] = span ?? [10 * process, 10 * process + 5];
    const status = end === null ? 'info' : 'ok';
    return { process, op, key: null, value, result, invoke, return: end, status };
  });
}

const verdictOf = (history: Operation[], model: Model): string =>
  searchLinearizable(history, model).verdict;

describe('models', () => {
  it('register: reads see the last write', () => {
    expect(verdictOf(historyOfCalls(['write', 1, null], ['read', null, 1]), register)).toBe('ok');
    expect(verdictOf(historyOfCalls(['write', 1, null], ['read', null, 2]), register)).toBe(
      'violation',
    );
  });

  it('a model with a compile function is run through the state machine that it returns, not through step', () => {
    const { step, ...rest } = register;
    const { registers } = compileModel(register).shortcuts;
    let compileCount = 0;
    const custom: Model = {
      name: 'own',
      operations: rest.operations,
      init: rest.init,
      step,
      compile: (columns, partition) => {
        compileCount++;
        return registerMachine(columns, partition, registers!);
      },
    };
    expect(verdictOf(historyOfCalls(['write', 1, null], ['read', null, 1]), custom)).toBe('ok');
    expect(compileCount).toBe(1);
    expect(verdictOf(historyOfCalls(['write', 1, null], ['read', null, 2]), custom)).toBe(
      'violation',
    );
  });

  it('set: members are added and removed, and reads list them in any order', () => {
    const add = historyOfCalls(['add', 1, null], ['add', 2, true], ['read', null, [2, 1]]);
    expect(verdictOf(add, set as Model)).toBe('ok');
    expect(verdictOf(historyOfCalls(['add', 1, null], ['remove', 1, false]), set as Model)).toBe(
      'violation',
    );
    expect(verdictOf(historyOfCalls(['contains', 1, true]), set as Model)).toBe('violation');
  });

  it('queue: elements are dequeued in order, and only once', () => {
    const enqueues: Call[] = [
      ['enqueue', 'a', null],
      ['enqueue', 'b', null],
    ];
    const dequeue = (result: unknown): Call => ['dequeue', null, result];
    expect(
      verdictOf(
        historyOfCalls(...enqueues, dequeue('a'), dequeue('b'), dequeue(null)),
        queue as Model,
      ),
    ).toBe('ok');
    expect(verdictOf(historyOfCalls(...enqueues, dequeue('b')), queue as Model)).toBe('violation');
    expect(verdictOf(historyOfCalls(...enqueues, dequeue('a'), dequeue('a')), queue as Model)).toBe(
      'violation',
    );
  });

  it('queue: a dequeue of unknown outcome may have removed an element', () => {
    const timedOutDequeue: Call = ['dequeue', null, null, [12, null]];
    const history = historyOfCalls(['enqueue', 'a', null], ['enqueue', 'b', null], timedOutDequeue);
    const laterDequeue: Call = ['dequeue', null, 'b', [40, 45]];
    expect(verdictOf([...history, ...historyOfCalls(laterDequeue)], queue as Model)).toBe('ok');
  });

  it('counter: no increment is lost', () => {
    const increments: Call[] = [
      ['increment', null, null],
      ['add', 4, 5],
    ];
    expect(verdictOf(historyOfCalls(...increments, ['read', null, 5]), counter as Model)).toBe(
      'ok',
    );
    expect(verdictOf(historyOfCalls(...increments, ['read', null, 4]), counter as Model)).toBe(
      'violation',
    );
  });

  it('bank: accounts may be numbers', () => {
    const history = historyOfCalls(
      ['deposit', { account: 1, amount: 5 }, null],
      ['transfer', { from: 1, to: 2, amount: 3 }, true],
      ['read', null, { 1: 2, 2: 3 }],
    );
    expect(verdictOf(history, modelNamed('bank') as Model)).toBe('ok');
  });

  it('bank: transfers conserve money', () => {
    const bank = bankModel({ a: 10 }) as Model;
    const transfer = (amount: number, result: boolean): Call => [
      'transfer',
      { from: 'a', to: 'b', amount },
      result,
    ];
    expect(
      verdictOf(
        historyOfCalls(transfer(6, true), transfer(6, false), ['read', null, { a: 4, b: 6 }]),
        bank,
      ),
    ).toBe('ok');
    expect(verdictOf(historyOfCalls(transfer(6, true), transfer(6, true)), bank)).toBe('violation');
    expect(verdictOf(historyOfCalls(transfer(6, true), ['read', null, { a: 4 }]), bank)).toBe(
      'violation',
    );
  });

  it('supports a user-defined model with its own partition, hash and equality', () => {
    class Max {
      readonly top: number;
      constructor(top: number) {
        this.top = top;
      }
    }
    const max: Model<Max> = {
      name: 'max',
      operations: ['raise', 'top'],
      init: new Max(0),
      step: (state, { op, value, result }) => {
        if (op === 'raise') return new Max(Math.max(state.top, value as number));
        return result === state.top ? state : undefined;
      },
      partition: (operation) => operation.key,
      hash: (state) => state.top,
      equal: (a, b) => a.top === b.top,
    };
    const history = historyOfCalls(['raise', 3, null], ['raise', 2, null], ['top', null, 3]);
    expect(verdictOf(history, max as Model)).toBe('ok');
    expect(verdictOf(historyOfCalls(['raise', 3, null], ['top', null, 2]), max as Model)).toBe(
      'violation',
    );
  });

  it('can be looked up by name', () => {
    expect(modelNames.map((name) => modelNamed(name)?.name)).toEqual(modelNames);
    expect(modelNamed('constructor')).toBeUndefined();
  });
});

/**
 * A history of random concurrent calls. Their results are random too, so they may be right, wrong
 * or impossible.
 */
function randomHistory(random: Random, randomCall: (random: Random) => [string, unknown, unknown]) {
  return Array.from({ length: 1 + random(6) }, (_, process): Operation => {
    const [op, value, result] = randomCall(random);
    const invoke = random(30);
    const isOutcomeUnknown = random(8) === 0;
    const end = isOutcomeUnknown ? null : invoke + random(20);
    const status = isOutcomeUnknown ? 'info' : 'ok';
    return { process, op, key: random(2), value, result, invoke, return: end, status };
  });
}

describe('models against brute force', () => {
  const seed = seedOfTier;
  const isLinearizablePerKey =
    <S>(model: Model<S>) =>
    (history: Operation[]): boolean =>
      [0, 1].every((key) => {
        return isLinearizableUnder(
          model,
          history.filter((operation) => operation.key === key),
        );
      });

  it.each([
    [
      'set',
      set as Model,
      (random: Random): [string, unknown, unknown] => {
        const value = random(2);
        if (random(3) === 0) return ['contains', value, random(2) === 0];
        if (random(4) === 0) return ['read', null, random(2) === 0 ? [value] : []];
        return [
          random(2) === 0 ? 'add' : 'remove',
          value,
          random(3) === 0 ? random(2) === 0 : null,
        ];
      },
    ],
    [
      'queue',
      queue as Model,
      (random: Random): [string, unknown, unknown] =>
        random(2) === 0 ? ['enqueue', random(2), null] : ['dequeue', null, [0, 1, null][random(3)]],
    ],
    [
      'stack',
      stack as Model,
      (random: Random): [string, unknown, unknown] => {
        if (random(6) === 0) return ['size', null, random(3)];
        if (random(6) === 0) return ['empty', null, random(2) === 0];
        return random(2) === 0 ? ['push', random(2), null] : ['pop', null, [0, 1, null][random(3)]];
      },
    ],
    [
      'counter',
      counter as Model,
      (random: Random): [string, unknown, unknown] =>
        random(2) === 0 ? ['increment', null, null] : ['read', null, random(4)],
    ],
    [
      'numbers',
      numbers as Model,
      (random: Random): [string, unknown, unknown] => {
        if (random(3) === 0) return ['put', random(2), null];
        if (random(6) === 0) return ['delete', null, null];
        const seen = [null, 0, 1, 2][random(4)];
        return [['get', 'increment'][random(2)] as string, null, seen];
      },
    ],
  ])('%s: small histories', { tags: 'full' }, (_name, model, randomCall) => {
    const counts = { ok: 0, violation: 0 };
    for (let run = 0; run < (isLong ? 3000 : 1000); run += 1) {
      const history = randomHistory(randomFrom(seed + run), randomCall);
      const expected = isLinearizablePerKey(model)(history) ? 'ok' : 'violation';
      counts[expected] += 1;
      expect(verdictOf(history, model), `seed ${seed + run} ${JSON.stringify(history)}`).toBe(
        expected,
      );
    }
    expect(Math.min(counts.ok, counts.violation)).toBeGreaterThan(100);
  });
});
