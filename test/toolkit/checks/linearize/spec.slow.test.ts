/**
 * Tests `linearize --spec`, which checks a history against a TLA+ spec instead of a built-in model.
 * A rule such as `dequeue=Take -> last` maps an operation to an action of the spec, and names the
 * variable that holds its result. A silent action may happen at any time without an operation.
 *
 * BISIM_LONG=1 compares 10,000 histories per property; BISIM_SEED sets the seed.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { checkJob } from '../../../../conformance/checks/linearize/checkFiles.ts';
import { linearize } from '../../../../conformance/ui/commands/runLinearize.ts';
import { parseRule, ruleText } from '../../../../conformance/checks/linearize/spec/rules.ts';
import { specModel } from '../../../../conformance/checks/linearize/spec/specModel.ts';
import type { SpecFlags } from '../../../../conformance/checks/linearize/specFlags.ts';
import { kv, type Model, type Operation } from '../../../../conformance/history.ts';
import { searchLinearizable } from '../../../../conformance/checks/linearize/linearizability.ts';
import { searchSequential } from '../../../../conformance/checks/linearize/weaker/sequential.ts';
import { toColumnsYielding } from '../../../../conformance/checks/linearize/columns.ts';
import { runSync } from '../../../../conformance/checks/linearize/coroutine.ts';
import { resultText } from './resultText.ts';
import { corrupt, generate, randomFrom } from './generator.ts';
import { isLong } from '../../../tier.ts';

const spec = join(import.meta.dirname, 'specs/Objects.tla');
const cwd = mkdtempSync(join(tmpdir(), 'bisim-spec-'));
afterAll(() => rmSync(cwd, { recursive: true }));
const { signal } = new AbortController();
const seed = Number(process.env['BISIM_SEED'] ?? 1);
const runs = isLong ? 10_000 : 100;

/**
 * Writes a history of successful, non-overlapping operations, unless a line overrides those
 * fields. Returns the file name.
 */
function writeHistory(lines: readonly Partial<Operation>[]): string {
  const history = lines.map((line, at) => ({
    process: at,
    invoke: 2 * at,
    return: 2 * at + 1,
    status: 'ok',
    ...line,
  }));
  writeFileSync(join(cwd, 'h.jsonl'), history.map((each) => JSON.stringify(each)).join('\n'));
  return 'h.jsonl';
}

async function reportFor(
  lines: readonly Partial<Operation>[],
  flags: SpecFlags = {},
): Promise<string> {
  const job = { file: writeHistory(lines), cwd, consistency: 'linearizable', recover: false };
  return resultText((await checkJob({ ...job, specFlags: { spec, ...flags } }, signal))[0]!);
}

type Level = 'linearizable' | 'sequential';
const checks = { linearizable: searchLinearizable, sequential: searchSequential };
const verdictOf = (level: Level, history: Operation[], model: Model): string =>
  checks[level](history, model, { explainMs: 0 }).verdict;

/**
 * Brute-force oracle for the spec's lossy register: 'look' reads `cell`, 'try' may or may not write
 * it, and 'post' adds a value to `pending`, from which it may be written at any later time. Tries
 * every order of the operations and every such choice.
 */
function lossyRegisterAllows(
  level: Level,
  remaining: readonly Operation[],
  cell: unknown,
  pending: readonly unknown[],
): boolean {
  if (remaining.every(({ status }) => status !== 'ok')) return true;
  const precedes = (a: Operation, b: Operation): boolean =>
    a.status === 'ok' &&
    a.return! < b.invoke &&
    (level === 'linearizable' || a.process === b.process);
  const canComeNext = (next: Operation): boolean => {
    if (next.status === 'fail' || remaining.some((other) => precedes(other, next))) return false;
    const rest = remaining.filter((other) => other !== next);
    if (next.op === 'look')
      return next.result === cell && lossyRegisterAllows(level, rest, cell, pending);
    if (next.op === 'post') return lossyRegisterAllows(level, rest, cell, [...pending, next.value]);
    return [cell, next.value].some((each) => lossyRegisterAllows(level, rest, each, pending));
  };
  return (
    remaining.some(canComeNext) ||
    pending.some((value) =>
      lossyRegisterAllows(
        level,
        remaining,
        value,
        pending.filter((each) => each !== value),
      ),
    )
  );
}

describe.each(['linearizable', 'sequential'] as const)('%s histories', (level) => {
  async function expectAgreement(
    createHistory: () => Operation[],
    holds: (history: Operation[]) => boolean,
    flags: SpecFlags = {},
  ): Promise<void> {
    const histories = Array.from({ length: runs }, createHistory);
    const { model } = await specModel(
      { spec, cwd, ...flags },
      runSync(toColumnsYielding(histories.flat())),
    );
    const counts = { ok: 0, violation: 0 };
    for (const history of histories) {
      const expected = holds(history) ? 'ok' : 'violation';
      counts[expected] += 1;
      expect(verdictOf(level, history, model), JSON.stringify(history)).toBe(expected);
    }
    expect(Math.min(counts.ok, counts.violation)).toBeGreaterThan(runs / 50);
  }

  it('get the same verdicts from the spec as from the built-in key-value model', async () => {
    const random = randomFrom(seed);
    const shape = {
      clients: 3,
      operations: 9,
      keys: 2,
      values: 3,
      info: 8,
      fail: 5,
      ties: 20,
      kinds: ['get', 'get', 'put', 'cas', 'delete'],
    };
    const numbers = new Map<unknown, number>();
    const toNumbers = (value: unknown): unknown => {
      if (Array.isArray(value)) return value.map(toNumbers);
      if (typeof value !== 'string' && typeof value !== 'number') return value;
      if (!numbers.has(value)) numbers.set(value, numbers.size);
      return numbers.get(value);
    };
    const createHistory = (): Operation[] =>
      corrupt(generate(shape, random), random).map((each) => ({
        ...each,
        value: toNumbers(each.value),
        result: toNumbers(each.result),
      }));
    await expectAgreement(createHistory, (history) => verdictOf(level, history, kv) === 'ok');
  });

  it(
    'get the same verdicts as brute force under nondeterminism and silent actions',
    { tags: 'full' },
    async () => {
      const random = randomFrom(seed);
      const createHistory = (): Operation[] => {
        const clocks = [0, 0, 0];
        return Array.from({ length: 4 + random(4) }, (): Operation => {
          const [process, op] = [random(3), ['look', 'look', 'look', 'try', 'post'][random(5)]!];
          const status = (['info', 'fail'] as const)[random(10)] ?? 'ok';
          const invoke = clocks[process]! + 1 + random(3);
          clocks[process] = invoke + random(6);
          const data = { [op === 'look' ? 'result' : 'value']: random(3) };
          return {
            process,
            op,
            status,
            invoke,
            return: status === 'info' ? null : clocks[process],
            ...data,
          };
        });
      };
      const holds = (history: Operation[]): boolean =>
        [0, 1].some((cell) => lossyRegisterAllows(level, history, cell, []));
      await expectAgreement(createHistory, holds, { silent: ['Flush'] });
    },
  );
});

const enqueue = (value: unknown): Partial<Operation> => ({ op: 'enqueue', value });
const dequeue = (result: unknown): Partial<Operation> => ({ op: 'dequeue', result });
const queueFlags = { action: ['dequeue=Take -> last', 'dequeue=IsEmpty -> null'] };

describe('a report', () => {
  it(
    'names the mapping, the state, the false guard and the command that reproduces it',
    { tags: 'full' },
    async () => {
      const files = [
        writeHistory([
          { op: 'write', key: 1, value: 5 },
          { op: 'read', key: 1, result: null },
        ]),
      ];
      const { exitCode, text, ending } = await linearize({
        files,
        spec,
        silent: ['Flush'],
        cwd,
        signal,
        consistency: 'linearizable',
        recover: false,
      });
      expect(exitCode).toBe(1);
      expect(text).toContain('actions: write=Put(key, value), read=Get(key, result)');
      expect(text).toContain('1 :> 5');
      expect(text).toContain('Get(1, Nil) requires r = store[k] (Objects.tla:13)');
      expect(ending?.repeat).toMatch(/ --spec \S+ --silent Flush$/);
    },
  );

  it.each<[string, Partial<Operation>[], SpecFlags, string]>([
    [
      'accepts a step that matches either of two rules',
      [enqueue(1), dequeue(1), dequeue(null)],
      queueFlags,
      ': ok',
    ],
    [
      'gives the expected result',
      [enqueue(1), enqueue(2), dequeue(2)],
      queueFlags,
      'the spec returns 1',
    ],
    ['rejects a result of another type', [enqueue(1), dequeue('1')], queueFlags, ': violation'],
    [
      'lets a call of unknown outcome take effect',
      [enqueue(1), { op: 'dequeue', status: 'info', return: null }, dequeue(null)],
      queueFlags,
      ': ok',
    ],
    [
      'checks each key separately if no action has a key parameter',
      [
        { ...enqueue(1), key: 'a' },
        { ...dequeue(1), key: 'b' },
      ],
      queueFlags,
      ': violation',
    ],
    [
      'distinguishes processes',
      [
        { op: 'lock', process: 'c1' },
        { op: 'unlock', process: 'c2' },
      ],
      {},
      'Unlock(c2) requires owner = self',
    ],
    [
      'rejects a result outside the model',
      [{ op: 'get', key: 0, result: 77 }],
      {},
      'Next offers no step Get(0, 77)',
    ],
    [
      'lists ignored fields',
      [enqueue(1), dequeue(7)],
      { action: ['dequeue=Take'] },
      'not checked: the result of dequeue',
    ],
    [
      'follows a sequence of actions',
      [{ op: 'echo', value: { n: 4 }, result: 4 }],
      { action: ['echo=Enqueue(value.n); Take -> last'] },
      ': ok',
    ],
    [
      'reads a list as a set',
      [
        { op: 'post', value: 3 },
        { op: 'list', result: [3] },
      ],
      { action: ['list=List(set(result))'] },
      ': ok',
    ],
    [
      'maps null to the value of --null',
      [{ op: 'look', result: null }],
      { action: ['look=Look(result)'], null: '0' },
      ': ok',
    ],
    [
      'is inconclusive if silent actions never end',
      [enqueue(1)],
      { silent: ['Grow'] },
      ': unknown',
    ],
  ])('%s', async (_, lines, flags, expected) => {
    expect(await reportFor(lines, flags)).toContain(expected);
  });
});

describe('the check fails with an error instead of a verdict', () => {
  it.each<[string, Partial<Operation>, SpecFlags, RegExp]>([
    [
      'an error in the spec',
      dequeue(1),
      { action: ['dequeue=Behead -> last'] },
      /cannot be evaluated for dequeue.*Objects\.tla:20/,
    ],
    [
      'a request outside the model',
      { op: 'put', key: 7, value: 1 },
      {},
      /h\.jsonl:1: .*Put\(7, 1\) is outside/,
    ],
    ['a result that no parameter takes', { op: 'take', result: 1 }, {}, /cannot infer/],
    ['a missing argument', { op: 'put', key: 1 }, {}, /cannot infer/],
    ['a fraction', enqueue(0.5), {}, /not a 32-bit integer/],
    ['an unknown action', enqueue(1), { silent: ['Init'] }, /Init is not an action/],
    ['a wrong arity', enqueue(1), { action: ['enqueue=Put(value)'] }, /takes 2 arguments/],
    ['an unknown constant', enqueue(1), { null: 'Nul' }, /Nul is not/],
  ])('for %s', async (_, line, flags, expected) => {
    await expect(reportFor([line], flags)).rejects.toThrow(expected);
  });

  it.each([
    ['{0, 1, 2}', '{}', 'assumption is false'],
    ['INIT Init\nNEXT Next', 'SPECIFICATION Restricted', 'beyond Init and Next'],
  ])('if the cfg has %j replaced by %j', async (from, to, expected) => {
    const config = join(cwd, 'Changed.cfg');
    writeFileSync(config, readFileSync(spec.replace(/tla$/, 'cfg'), 'utf8').replace(from, to));
    await expect(reportFor([enqueue(1)], { config })).rejects.toThrow(expected);
  });
});

describe('a parameter that could take the process or the result', () => {
  const gate = join(import.meta.dirname, 'specs/Gate.tla');
  const calls = (op: string, ...pairs: [string | number, unknown][]): Partial<Operation>[] =>
    pairs.map(([process, result]) => ({ op, process, result }));
  const allowed = calls('Allow', ['a', 'allowed'], ['b', 'allowed']);

  it.each<[string, Partial<Operation>[], string[], RegExp]>([
    ['takes the process if only that fits', allowed, [], /: ok.*Allow\(process\) -> result/s],
    [
      'still rejects a result that the spec never returns',
      calls('Allow', ['a', 'maybe']),
      [],
      /: violation.*the spec returns "allowed"/s,
    ],
    [
      'is told from the result parameter by its set',
      calls('Ticket', ['a', 1], ['b', 2]),
      [],
      /: ok.*Ticket\(result, process\)/s,
    ],
    [
      'takes numbered processes that span its set',
      calls('Enter', [1, 'x'], [2, 'y']),
      [],
      /: violation.*Enter\(process\) -> result/s,
    ],
    [
      'rejects a result outside its set if other results confirm the guess',
      calls('Peek', [1, 0], [2, 77], [3, 78]),
      [],
      /: violation.*Next offers no step Peek\(77\)/s,
    ],
    [
      'rejects a result outside its set if --action confirms the guess',
      calls('Peek', [1, 77]),
      ['Peek=Peek(result)'],
      /: violation/,
    ],
    [
      'is reported as a guess if both fit',
      calls('Enter', [1, 1], [2, 2]),
      [],
      /also fit --action 'Enter=Enter\(process\) -> result'/,
    ],
  ])('%s', async (_, lines, action, expected) => {
    expect(await reportFor(lines, { spec: gate, action })).toMatch(expected);
  });

  it.each<[string, Partial<Operation>[], string[], string]>([
    ['neither fits', calls('Allow', [1, 'allowed']), [], "'Allow=Allow(process) -> result'"],
    [
      'only the first results fit',
      calls('Enter', [1, 1], [2, 2], [1, 3]),
      [],
      "'Enter=Enter(process) -> result'",
    ],
    ['--action passes the wrong one', allowed, ['Allow=Allow(result)'], 'Allow(process) -> result'],
    ['no result confirms the guess', calls('Peek', [1, 77]), [], "--action 'Peek=Peek(result)'"],
    // `Owner(process) -> result` would accept this wrong result.
    [
      'the action never sets the variable',
      calls('Owner', ['a', '-']),
      [],
      'Owner(process) -> VARIABLE',
    ],
  ])('is an error with advice if %s', async (_, lines, action, advice) => {
    await expect(reportFor(lines, { spec: gate, action })).rejects.toMatchObject({
      code: 'bad-action',
      next: expect.stringContaining(advice),
    });
  });
});

it('either parses a corrupted rule so that it round-trips, or rejects it as a usage error', () => {
  const random = randomFrom(seed);
  const valid = 'op=A(key, value[0].x, _, -12, "s", null); B(set(result)); C -> v[process]';
  expect(ruleText(parseRule(valid))).toBe(valid);
  for (let run = 0; run < 5 * runs; run += 1) {
    const at = random(valid.length);
    const text =
      valid.slice(0, at) + String.fromCharCode(random(128)) + valid.slice(at + random(4));
    let rule;
    try {
      rule = parseRule(text);
    } catch (error) {
      expect(error, text).toMatchObject({ code: 'bad-action' });
      continue;
    }
    expect(parseRule(ruleText(rule)), text).toEqual(rule);
  }
});

it('shows the state at which a sequential order gets stuck', () => {
  const model: Model = {
    name: 'once',
    operations: ['take'],
    init: 'free',
    step: (state) => (state === 'free' ? 'taken' : undefined),
  };
  const take = { op: 'take', key: null, value: null, result: null, status: 'ok' } as const;
  const history = [1, 2].map((process) => ({ ...take, process, invoke: 1, return: 2 }));
  expect(searchSequential(history, model).reason).toContain('while the state is "taken"');
});
