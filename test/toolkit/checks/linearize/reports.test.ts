// Tests the staleness report and the HTML timeline of a history. The staleness of a read is the
// time from the completion of a newer write to the read's invocation. In a report, `broken` lists
// the violated session guarantees. A write's `position` is its index in the store's log.

import { describe, expect, it } from 'vitest';
import {
  checkLinearizable,
  checkStaleness,
  kv,
  timelineHtml,
} from '../../../../conformance/history.ts';
import type { Operation } from '../../../../conformance/history.ts';
import { randomFrom } from './generator.ts';
import { seedOfTier } from '../../../tier.ts';

function completedOperation(
  process: number,
  [op, value, result]: [string, unknown, unknown],
  [invoke, end]: [number, number],
  overrides: Partial<Operation> = {},
): Operation {
  const common = { process, op, key: 'k', value, result, invoke, return: end };
  return { ...common, status: 'ok', ...overrides };
}

const eventual = { eventual: true };
const writes = [
  completedOperation(1, ['put', 'a', null], [0, 10]),
  completedOperation(1, ['put', 'b', null], [20, 30]),
  completedOperation(2, ['put', 'c', null], [40, 50]),
];

describe('checkStaleness', () => {
  it('measures from the time at which the next version was certainly written', () => {
    const read = completedOperation(3, ['get', null, 'a'], [75, 80], eventual);

    const report = checkStaleness([...writes, read]);

    expect(report).toMatchObject({ verdict: 'unknown', reads: 1, staleReads: 1 });
    expect(report.worst).toEqual({ staleness: 45, read });
    expect(checkStaleness([...writes, read], { staleness: 45 }).verdict).toBe('ok');
    expect(checkStaleness([...writes, read], { staleness: 44 }).reason).toContain('stale by 45');
  });

  it('counts a read that overlaps the next write as fresh', () => {
    const read = completedOperation(3, ['get', null, 'b'], [45, 60], eventual);
    expect(checkStaleness([...writes, read]).staleReads).toBe(0);
  });

  it('finds a session that does not see its own write', () => {
    const read = completedOperation(1, ['get', null, 'a'], [35, 38], eventual);
    const history = [...writes, read];

    expect(checkStaleness(history, { staleness: 20 }).verdict).toBe('ok');
    expect(checkStaleness(history).broken.map((violation) => violation.guarantee)).toEqual([
      'read-your-writes',
    ]);
    const strict = checkStaleness(history, { sessions: ['read-your-writes'] });
    expect(strict.verdict).toBe('violation');
    expect(strict.reason).toContain(
      'breaks read-your-writes: its version is older than that of the same session\'s earlier put "k" "b"',
    );
  });

  it('finds a session whose reads go back in time', () => {
    const reads = [
      completedOperation(3, ['get', null, 'c'], [60, 61], eventual),
      completedOperation(3, ['get', null, 'b'], [70, 71], eventual),
    ];
    const violations = checkStaleness([...writes, ...reads]).broken;
    expect(violations.map((violation) => violation.guarantee)).toEqual(['monotonic-reads']);
  });

  it('orders concurrent writes only if they have log positions', () => {
    const concurrentWritesThenRead = (positions: [number, number] | undefined): Operation[] => [
      completedOperation(1, ['put', 'x', null], [0, 10], positions && { position: positions[0] }),
      completedOperation(2, ['put', 'y', null], [0, 12], positions && { position: positions[1] }),
      completedOperation(3, ['get', null, 'x'], [20, 21], eventual),
    ];
    expect(checkStaleness(concurrentWritesThenRead(undefined)).staleReads).toBe(0);
    expect(checkStaleness(concurrentWritesThenRead([5, 6])).worst?.staleness).toBe(8);
    expect(checkStaleness(concurrentWritesThenRead([6, 5])).staleReads).toBe(0);
  });

  it('supports a register with write and read, and rejects operations that create no version', () => {
    const history = [
      { ...completedOperation(1, ['write', 'a', null], [0, 10]), key: null },
      { ...completedOperation(1, ['write', 'b', null], [20, 30]), key: null },
      { ...completedOperation(2, ['read', null, 'a'], [50, 60], eventual), key: null },
    ];
    const append = completedOperation(1, ['append', 'c', null], [70, 80]);

    expect(checkStaleness(history).worst?.staleness).toBe(20);
    expect(() => checkStaleness([...history, append])).toThrow('operation "append"');
  });

  it('agrees with brute force on random histories', () => {
    const seed = seedOfTier;
    for (let run = 0; run < 300; run += 1) {
      const random = randomFrom(seed + run);
      const history = Array.from({ length: 12 }, (_, n): Operation => {
        const time = random(40);
        const span = [time, time + random(20)] as [number, number];
        if (random(3) > 0) {
          const position = random(2) === 0 ? {} : { position: random(9) };
          return completedOperation(n, ['put', n, null], span, position);
        }
        const seen = random(13);
        return completedOperation(n, ['get', null, seen === 12 ? null : seen], span, eventual);
      });
      expect(checkStaleness(history).worst?.staleness ?? 0, `seed ${seed + run}`).toBe(
        Math.max(0, ...history.map((read) => bruteForceStaleness(read, history))),
      );
    }
  });
});

/** The staleness of a read, computed from the definition, or 0 if its version is unknown. */
function bruteForceStaleness(read: Operation, history: readonly Operation[]): number {
  if (read.op !== 'get') return 0;
  const writes = history.filter(({ op }) => op === 'put');
  const version = writes.find(
    ({ value, invoke }) => value === read.result && invoke <= (read.return as number),
  );
  if (version === undefined && read.result !== null) return 0;
  const newer = writes.filter((write) => {
    if (version === undefined) return true;
    if (write === version) return false;
    if (version.position !== undefined && write.position !== undefined) {
      return version.position < write.position;
    }
    return (version.return as number) < write.invoke;
  });
  return Math.max(0, ...newer.map((write) => read.invoke - (write.return as number)));
}

describe('timelineHtml', () => {
  it('shows the violation, its reason, labelled time ranges and the command, and escapes HTML', () => {
    const history = [
      ...writes,
      completedOperation(3, ['get', null, '<b>'], [60, 61]),
      ...Array.from({ length: 1000 }, (_, i) =>
        completedOperation(9, ['get', null, 'c'], [59, 60 + i]),
      ),
    ];
    const result = checkLinearizable(history, kv);

    const html = timelineHtml(history, result, {
      title: 'run 7',
      bands: [{ from: 58, to: 61, label: 'partition' }],
      command: 'bisim linearize h.jsonl',
    });

    expect(html).toContain('nothing ever wrote');
    expect(html).not.toContain('<b>');
    expect(html).toContain('partition');
    expect(html).toContain('bisim linearize h.jsonl');
    expect(html).toContain('a history of 1004 operations');
    expect(html.length).toBeLessThan(200_000);
  });

  it('shows the start of a valid history', () => {
    const history = Array.from({ length: 900 }, (_, i) =>
      completedOperation(i % 3, ['put', i, null], [10 + 2 * i, 11 + 2 * i]),
    );
    const html = timelineHtml(history, checkLinearizable(history, kv), { title: 'run 8' });
    expect(html).toContain('(client 0, time 10 to 11)');
    expect(html.match(/class="tl-bar/g)).toHaveLength(12);
  });
});
