/**
 * Fuzzes the parsers with corrupted inputs. BISIM_LONG=1 gives each parser a million inputs, and
 * BISIM_SEED repeats a run.
 */
import { describe, expect, it } from 'vitest';
import { FrameReader } from '../../conformance/tla/tlc/frames.ts';
import { TlcReader } from '../../conformance/tla/tlc/outputParser.ts';
import { SanyWarnings } from '../../conformance/tla/tlc/sanyMessages.ts';
import { ValueTable } from '../../conformance/tla/value/table.ts';
import { fuzzParser, readModuleText, targets } from './parserFuzz.ts';
import { isLong } from '../tier.ts';

const runs = isLong ? 1_000_000 : 500;
const seed = Number(process.env['BISIM_SEED'] ?? (isLong ? process.pid : 1));

describe('a corrupted input', () => {
  for (const [name, target] of Object.entries(targets)) {
    it(
      `is parsed or rejected quickly by the parser of ${name} (seed ${seed})`,
      { timeout: 14_400_000 },
      () => {
        const { inputCount, rejectedCount, slowest, failures } = fuzzParser(target, runs, seed);
        if (isLong) {
          process.stdout.write(
            `${name}: ${inputCount} inputs, ${rejectedCount} refused, seed ${seed}, `,
          );
          process.stdout.write(`slowest ${slowest.ms} ms (input ${slowest.seed})\n`);
        }
        expect(failures).toEqual([]);
        expect(inputCount).toBe(runs);
        // If a target rejects no input or every input, the fuzzer is not exercising it.
        if (name !== 'TLC output') expect(rejectedCount).toBeGreaterThan(runs / 10);
        expect(rejectedCount).toBeLessThan(runs);
      },
    );
  }
});

/** The CPU time of a parse, as a multiple of that of a fixed piece of linear work on this machine. */
function relativeCost(read: () => void): number {
  const cpuOf = (work: () => unknown): number => {
    const before = process.cpuUsage();
    work();
    const { user, system } = process.cpuUsage(before);
    return user + system;
  };
  return (
    cpuOf(read) / cpuOf(() => 'word '.repeat(200_000).replace(/\w+/g, (word) => word.toUpperCase()))
  );
}

function errorCodeOf(read: () => unknown): string {
  try {
    read();
  } catch (error) {
    return (error as { code?: string }).code ?? String(error);
  }
  return 'nothing';
}

describe('regressions found by fuzzing', () => {
  const parseOutput = (code: number, severity: number, text: string): void => {
    const reader = new TlcReader();
    const frames = new FrameReader((event) => reader.handleEvent(event));
    frames.push(
      Buffer.from(`@!@!@STARTMSG ${code}:${severity} @!@!@\n${text}\n@!@!@ENDMSG ${code} @!@!@\n`),
    );
    frames.end();
    reader.finish(0);
  };

  const parseWarning = (text: string): void => {
    const warnings = new SanyWarnings();
    warnings.line(text);
    expect(warnings.read()).toEqual([{ message: text }]);
  };

  for (const [title, run] of [
    ['a line of digits', () => parseOutput(2200, 0, '9'.repeat(300_000))],
    ['a warning of one long word', () => parseWarning('9'.repeat(100_000))],
    ['a line of opening brackets', () => parseOutput(2217, 4, `1: <A${'('.repeat(300_000)}`)],
    ['coverage of opening brackets', () => parseOutput(2772, 0, `<A${'('.repeat(300_000)}`)],
  ] as const) {
    it(`parses ${title} in TLC's output quickly`, { tags: 'full' }, () => {
      expect(relativeCost(run)).toBeLessThan(20);
    });
  }

  it.each(['\\"', '-', '---- ', '(*', '<1', '\\a', 'f(', 'f['])(
    'reads a module with a long run of %j quickly',
    (fragment) => {
      const run = fragment.repeat(100_000 / fragment.length);
      const source = `${run}\n---- MODULE M ----\n====\n${run}`;
      expect(relativeCost(() => readModuleText(source))).toBeLessThan(20);
    },
  );

  it('limits the total size of the intervals in a value', () => {
    const text = `<<${Array.from({ length: 40 }, () => '1..99999').join(', ')}>>`;
    expect(errorCodeOf(() => new ValueTable().parse(text))).toBe('too-large');
  });

  it('limits the number of digits in an integer', () => {
    expect(errorCodeOf(() => new ValueTable().parse('7'.repeat(10_001)))).toBe('too-large');
    expect(new ValueTable().parse('7'.repeat(10_000))).toBeGreaterThan(0);
  });
});
