// A copy of a built-in model means what its fields say, however it was made.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createJiti } from 'jiti';
import { afterAll, describe, expect, it } from 'vitest';
import { compileModel } from '../../../../conformance/checks/linearize/models/compileModel.ts';
import {
  checkLinearizable,
  counter,
  kv,
  modelNamed,
  queue,
  type LinearizeOptions,
  type Model,
  type Operation,
} from '../../../../conformance/history.ts';
import { searchLinearizable } from '../../../../conformance/checks/linearize/linearizability.ts';
import { searchSequential } from '../../../../conformance/checks/linearize/weaker/sequential.ts';
import { checkHistory } from '../../../../conformance/checks/linearize/checkHistory.ts';
import { consistencyNamed } from '../../../../conformance/checks/linearize/consistency.ts';
import { kvModel } from '../../../../conformance/checks/linearize/models/kv.ts';
import { modelNames } from '../../../../conformance/checks/linearize/models/models.ts';
import { toColumns } from '../../../../conformance/checks/linearize/columns.ts';
import { generate, randomFrom, type Random } from './generator.ts';
import { isLinearizableUnder } from './oracle.ts';
import { isLong } from '../../../tier.ts';
import { linearizeFiles } from '../../withoutConfig.ts';

const folder = mkdtempSync(join(tmpdir(), 'bisim-copies-'));
afterAll(() => rmSync(folder, { recursive: true }));

type Call = readonly [op: string, value?: unknown, result?: unknown, key?: string];

function calls(...all: readonly Call[]): Operation[] {
  return all.map(([op, value = null, result = null, key = 'a'], at) => {
    return {
      process: at,
      op,
      key,
      value,
      result,
      invoke: 2 * at,
      return: 2 * at + 1,
      status: 'ok',
    };
  });
}

async function fileVerdict(history: Operation[], options: LinearizeOptions): Promise<string> {
  const file = join(folder, 'run.jsonl');
  writeFileSync(file, history.map((each) => JSON.stringify(each)).join('\n'));
  return (await linearizeFiles([file], options)).verdict;
}

const writes = (op: string, ...values: unknown[]): Call[] => values.map((value) => [op, value]);
const reads = (op: string, ...results: unknown[]): Call[] =>
  results.map((each) => [op, null, each]);

/** The calls of which histories are made. The first one changes the initial state. */
const alphabets: Readonly<Record<string, readonly Call[]>> = {
  kv: [['put', 1], ...reads('get', null, 1, 2), ['cas', [1, 2], true]],
  register: [...writes('write', 1, 2), ...reads('read', null, 1, 2), ['cas', [1, 2], false]],
  set: [...writes('add', 1, 2), ...reads('read', [], [1], [2, 1]), ['remove', 1]],
  queue: [...writes('enqueue', 1, 2), ...reads('dequeue', null, 1, 2), ...reads('size', 1)],
  stack: [...writes('push', 1, 2), ...reads('pop', null, 1, 2), ...reads('size', 1)],
  counter: [...writes('add', 1, 2), ...reads('read', 0, 1, 2)],
  numbers: [['put', 1], ['increment'], ...reads('get', null, 1, 2)],
  bank: [['deposit', { account: 'x', amount: 1 }], ...reads('read', {}, { x: 1 }, { x: 2 })],
  mutex: [...reads('acquire', true, false), ...reads('release', true, false)],
  etcd: [['put', 'x'], ...reads('get', { revision: 1 }, { revision: 2 }, { revision: 3 })],
};

/** Most calls are legal in the order of the list, because nearly all arbitrary histories are not. */
function randomHistory(model: Model, alphabet: readonly Call[], random: Random): Operation[] {
  let state = model.init;
  const after = (call: Call): unknown => model.step(state, calls(call)[0]!);
  const chosen = Array.from({ length: 3 + random(4) }, () => {
    const legal = alphabet.filter((call) => after(call) !== undefined);
    const candidates = random(8) === 0 ? alphabet : legal;
    const call = candidates[random(candidates.length)]!;
    if (legal.includes(call)) state = after(call);
    return call;
  });
  return calls(...chosen).map((each) => ({
    ...each,
    key: random(4) === 0 ? 'b' : 'a',
    return: each.invoke + 1 + 2 * random(3),
    ...(random(6) === 0 && { status: 'info', return: null, result: null }),
  }));
}

function bruteForce(model: Model, history: readonly Operation[]): string {
  const parts = history.map((each) => model.partition?.(each));
  const isLegal = (part: unknown): boolean =>
    isLinearizableUnder(
      model,
      history.filter((_, at) => parts[at] === part),
    );
  return [...new Set(parts)].every(isLegal) ? 'ok' : 'violation';
}

const copiers: readonly ((model: Model, fields: object) => Model)[] = [
  (model, fields) => ({ ...model, ...fields }),
  (model, fields) => Object.assign(Object.create(model) as Model, fields),
  (model, fields) => {
    const copy = { ...model };
    searchLinearizable([], copy);
    return Object.assign(copy, fields);
  },
];

describe.each(modelNames)('a copy of %s', (name) => {
  const [original, alphabet] = [modelNamed(name)!, alphabets[name]!];
  const resettingReads: Model['step'] = (state, operation) => {
    const next = original.step(state, operation);
    return next !== undefined && original.pure!(operation) ? original.init : next;
  };

  it.each<[string, object, boolean]>([
    ['another init', { init: original.step(original.init, calls(alphabet[0]!)[0]!) }, true],
    ['a step whose reads reset the state', { step: resettingReads }, true],
    ['another partition', { partition: ({ invoke }: Operation) => invoke % 4 }, true],
    ['no partition', { partition: undefined }, original.partition !== undefined],
    ['another name', { name: name === 'set' ? 'queue' : 'set' }, false],
    ['further operations', { operations: [...original.operations, 'other'] }, false],
    ['another pure', { pure: () => false }, false],
    ['no resultUse', { resultUse: undefined }, false],
  ])('with %s agrees with brute force', async (_, fields, changesVerdicts) => {
    let differences = 0;
    for (let seed = 0; seed < (changesVerdicts ? 90 : 12); seed += 1) {
      if (!isLong && differences >= 12) break;
      const model = copiers[seed % copiers.length]!(original, fields);
      const history = randomHistory(seed % 2 === 0 ? model : original, alphabet, randomFrom(seed));
      const expected = bruteForce(model, history);
      const differs = expected !== bruteForce(original, history);
      if (differs) differences += 1;
      // Six seeds cover each copier with both kinds of history. Only a difference can expose an ignored field.
      if (!isLong && seed >= 6 && !differs) continue;
      const options = { explainMs: 0 };
      const results = [
        searchLinearizable(history, model, options),
        await checkHistory(toColumns(history), model, { kind: 'linearizable' }, options),
      ];
      expect(
        results.map(({ verdict }) => verdict),
        `seed ${seed}`,
      ).toEqual([expected, expected]);
    }
    expect(differences > 0).toBe(changesVerdicts);
  });

  it.each(['step', 'partition', 'pure', 'hash', 'equal', 'compile'])(
    'calls its own %s',
    (field) => {
      const fail = (): never => {
        throw new Error('it was called');
      };
      for (const copy of copiers)
        for (const check of [searchLinearizable, searchSequential])
          expect(() => check(calls(alphabet[0]!), copy(original, { [field]: fail }))).toThrow(
            'it was called',
          );
    },
  );
});

describe('a shortcut', () => {
  it('serves the built-in models of a second copy of the library', { tags: 'slow' }, async () => {
    const second = await createJiti(import.meta.url, {
      moduleCache: false,
      fsCache: false,
    }).import<{
      modelNamed: typeof modelNamed;
    }>('../../../../conformance/checks/linearize/models/models.ts');
    expect(second.modelNamed('kv')!.step).not.toBe(kv.step);
    const shortcutsOf = (name: string): string[] =>
      Object.keys(compileModel({ ...second.modelNamed(name)!, name: 'mine' }).shortcuts);
    expect(['kv', 'register', 'queue', 'set'].flatMap(shortcutsOf)).toEqual([
      'registers',
      'registers',
      'monitor',
      'monitor',
    ]);
  });

  it('does not stand in for a proxy of the built-in step', () => {
    const step = new Proxy(kv.step, { apply: () => undefined });
    expect(searchLinearizable(calls(['put', 1]), { ...kv, step }).verdict).toBe('violation');
  });

  it('ends when the initial state is changed in place', () => {
    const model = { ...queue, init: [] as number[] };
    expect(searchLinearizable(calls(['dequeue']), model).verdict).toBe('ok');
    model.init.push(1);
    expect(searchLinearizable(calls(['dequeue']), model).verdict).toBe('violation');
  });
});

describe('a copy with another step', () => {
  it('keeps the speed that read-only operations give', () => {
    const size = { clients: 20, operations: 500, keys: 1, values: 5 };
    const history = generate(
      { ...size, kinds: ['get', 'get', 'put'], info: 0, fail: 0, ties: 0 },
      randomFrom(1),
    );
    const model: Model = { ...kv, step: (state, operation) => kv.step(state, operation) };
    expect(searchLinearizable(history, model, { maxSteps: 2000 }).verdict).toBe('ok');
  });

  it.each<[string, Call, unknown, number]>([
    ['in every state', ['get', null, 1], 1, 20],
    ['only in a state that comes later', ['cas', [8, 9], false], null, 0],
  ])('may let a read change the state %s', (_, read, init, padding) => {
    const step: Model['step'] = (state, operation) => {
      const next = kv.step(state, operation);
      return next !== undefined && operation.op === read[0] ? null : next;
    };
    const history = calls(read, ['put', 1], ['get'], ...Array<Call>(padding).fill(['put', 2]));
    const overlapping = history.with(0, { ...history[0]!, return: 3 });
    expect(searchLinearizable(overlapping, { ...kv, init, step }).verdict).toBe('ok');
  });

  it('is not trusted to compare results', () => {
    const model = { ...counter, step: (count: number) => count };
    expect(checkLinearizable(calls(['read', null, 7]), model).verdict).toBe('unknown');
  });

  it('is an error at a level that does not run it', async () => {
    const history = calls(['put', 1], ['get', null, 1]).map((each) => ({ ...each, process: 1 }));
    const verdictOf = (model: Model) => fileVerdict(history, { model, consistency: 'causal' });
    await expect(verdictOf({ ...kv, step: () => undefined })).rejects.toThrow(
      'cannot run the model',
    );
    expect(await verdictOf({ ...kv, init: 5 })).toBe('ok');
  });
});

describe('the check of a file', () => {
  const step: Model['step'] = (state, { op, value, result }) =>
    op === 'put' ? value : result === state ? state : undefined;

  it.each([...modelNames, 'transactions'])('gives the name %s no meaning', async (name) => {
    const model = { ...(name === 'kv' ? modelNamed('register')! : kv), name, step };
    for (const options of [{ model }, { model, init: 'none' }]) {
      expect(await fileVerdict(calls(['put', 1], ['get', null, 1]), options)).toBe('ok');
      expect(await fileVerdict(calls(['put', 1], ['get', null, '1']), options)).toBe('violation');
    }
  });

  it.each<[string, Call[], string, LinearizeOptions?]>([
    ['mutex', reads('acquire', 1, 0), 'ok'],
    ['mutex', reads('acquire', 'no'), 'violation'],
    ['queue', reads('dequeue', '<nil>'), 'ok', { form: { types: 'converted' } }],
    ['kv', [['put', 1], ...reads('get', '1')], 'ok', { form: { types: 'converted' } }],
    ['kv', [['delete'], ...reads('get', 0)], 'ok', { init: 0 }],
  ])('keeps the conventions of %s for a wrapped step: %j', async (name, all, verdict, options) => {
    const original = modelNamed(name)!;
    const model: Model = { ...original, step: (state, each) => original.step(state, each) };
    expect(await fileVerdict(calls(...all), { ...options, model })).toBe(verdict);
  });

  it('reads the flags of a renamed lock', async () => {
    const model = { ...modelNamed('mutex')!, name: 'lock' };
    expect(await fileVerdict(calls(['acquire', null, 'no']), { model })).toBe('violation');
  });

  it('replaces only the initial state with the option init', async () => {
    const history = calls(['put', 1], ['get', null, 5, 'b']);
    for (const copy of copiers) {
      const model = copy(kv, { partition: () => 0 });
      expect(await fileVerdict(history, { model, init: 5 })).toBe('violation');
      expect(await fileVerdict(history, { model: copy(kv, {}), init: 5 })).toBe('ok');
    }
    const options = { model: kvModel(0, 'gone'), init: 5 };
    expect(await fileVerdict(calls(['delete'], ['get', null, 'gone']), options)).toBe('ok');
  });
});

it('starts transactions in the initial state of any model', async () => {
  const columns = toColumns(calls(['txn', [['r', 'x', null]], [5]]));
  const level = consistencyNamed('serializable');
  expect((await checkHistory(columns, { ...kv, init: 5 }, level)).verdict).toBe('ok');
});
