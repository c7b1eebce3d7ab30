// Writes random histories in each form that Jepsen allows, and reads them back, whole and damaged.
import { Readable } from 'node:stream';
import { describe, expect, it } from 'vitest';
import {
  checkLinearizable,
  HistoryError,
  readHistory,
  register,
} from '../../../../conformance/history.ts';
import type { Columns, HistoryForm, Operation } from '../../../../conformance/history.ts';
import { seedOfTier } from '../../../tier.ts';
import { corrupt as damage } from '../../parserFuzzInputs.ts';
import { corrupt, generate, randomFrom, smallShape, type Random } from './generator.ts';

interface Style {
  readonly hasKeys?: boolean;
  readonly hasPairs?: boolean;
  readonly hasLateValues?: boolean;
  readonly isByProcess?: boolean;
  readonly form?: HistoryForm;
}

const styles: Record<string, Style> = {
  'one register': {},
  'independent keys': { hasKeys: true },
  'pairs as values': { hasPairs: true },
  'independent keys with pairs as values': { hasKeys: true, hasPairs: true },
  'values in completions': { hasLateValues: true },
  'pairs in completions': { hasPairs: true, hasLateValues: true },
  'independent keys with values in completions': { hasKeys: true, hasLateValues: true },
  'one process after another': { isByProcess: true, form: { order: 'time' } },
};

function ednOf(history: readonly Operation[], style: Style): string {
  const events = history.flatMap(({ process, op, key, value, result, invoke, return: end }) => {
    const text = (part: unknown): string => {
      const json = JSON.stringify(part ?? null);
      const bare = json === 'null' ? 'nil' : style.hasPairs ? `[:v ${json}]` : json;
      return style.hasKeys ? `[${JSON.stringify(key)} ${bare}]` : bare;
    };
    const event = (type: string, part: unknown, time: number) => {
      const call = `:f :${op === 'get' ? 'read' : 'write'}, :value ${text(part)}`;
      return { time, line: `{:type :${type}, :process ${process}, ${call}, :time ${time}}` };
    };
    // A call precedes a response with the same time, because the two overlap.
    return [
      event('invoke', style.hasLateValues ? null : value, 2 * invoke),
      event('ok', op === 'get' ? result : value, 2 * end! + 1),
    ];
  });
  if (!style.isByProcess) events.sort((a, b) => a.time - b.time);
  const fault = String.raw`{:type :info, :process -1, :f :kill, :value [#"\d" #'a/b], :time 0}`;
  return [fault, ...events.map(({ line }) => line)].join('\n');
}

function historyFor({ hasKeys }: Style, random: Random): Operation[] {
  const shape = { ...smallShape(random), operations: 8, keys: hasKeys ? 2 : 1, info: 0, fail: 0 };
  const history = corrupt(generate({ ...shape, kinds: ['get', 'put'] }, random), random);
  const completed = history.filter(({ status }) => status === 'ok');
  // Only a read tells a key from half of a pair.
  const read = { op: 'get', key: history[0]!.key, invoke: -2, return: -1, status: 'ok' } as const;
  return [read, ...completed].map((operation, process) => ({ ...operation, process }));
}

const read = (text: string, form: HistoryForm = {}): Promise<Columns> =>
  readHistory(Readable.from([Buffer.from(text)]), { form });

describe.each(Object.entries(styles))('a Jepsen history with %s', (_name, style) => {
  it('has the verdict of its operations', { tags: 'full' }, async () => {
    const verdicts = new Set<string>();
    for (let seed = seedOfTier; seed < seedOfTier + 60; seed += 1) {
      const history = historyFor(style, randomFrom(seed));
      const { verdict } = checkLinearizable(history, register);
      const columns = await read(ednOf(history, style), style.form);
      expect(checkLinearizable(columns, register).verdict, `seed ${seed}`).toBe(verdict);
      verdicts.add(verdict);
    }
    expect(verdicts).toEqual(new Set(['ok', 'violation']));
  });

  it('is read or refused with a HistoryError if it is damaged', async () => {
    const runs = 150;
    let refusals = 0;
    for (let seed = seedOfTier; seed < seedOfTier + runs; seed += 1) {
      const random = randomFrom(seed);
      const text = (): string => ednOf(historyFor(style, random), style);
      const error = await read(damage(random, text(), text()), style.form).then(
        () => undefined,
        (cause: unknown) => cause,
      );
      if (error === undefined) continue;
      expect(error, `seed ${seed}`).toBeInstanceOf(HistoryError);
      refusals += 1;
    }
    expect(refusals).toBeGreaterThan(runs / 10);
    expect(refusals).toBeLessThan(runs);
  });
});
