/**
 * Tests `bisim mutate`: which mutants are killed and by which check, and how survivors are
 * classified. The code below contains a survivor of each kind:
 * - 'equivalent': the mutation changes no behaviour.
 * - 'outside': the mutated location is never reached within the model's bounds.
 * - 'hole': behaviour changed, but no check detected it.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import ts from 'typescript';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { createEmptyCache } from '../../toyProject.ts';
import { bindingFiles } from '../../../../conformance/project/config/bindingFiles.ts';
import { codeEdits, codeOperators } from '../../../../conformance/suites/mutate/codeEdits.ts';
import { applyEdit, mutantsOf, randomSample } from '../../../../conformance/suites/mutate/edit.ts';
import { mutateBinding } from '../../../../conformance/ui/library/mutateBinding.ts';
import { runMutate } from '../../../../conformance/ui/commands/mutate/runMutate.ts';
import {
  mutateReportSchema,
  type MutateReport,
} from '../../../../conformance/results/schemas/mutateReport.ts';
import type { Outcome } from '../../../../conformance/report/outcomes/outcome.ts';
import { testJar } from '../../tlcPresent.ts';
import { casesFolder } from '../../transcripts/runner/inputs.ts';

const repository = fileURLToPath(new URL('../../../..', import.meta.url));

const readGate = (name: string): string =>
  readFileSync(join(casesFolder, 'mutate/gate', name), 'utf8');

const code = `import { Step } from '../../shared/step.ts';
export interface State { readonly n: number }
export const starts = (): State[] => Array.from({ length: 2 }, () => ({ n: 0 }));
export const stepOf = (i: number): Step => (i > 9 ? new Step(2) : new Step(1));
export const inc = (s: State, max: number): State | undefined => {
  let sum = s.n;
  for (let i = 0; i < 1; ) {
    i += 1;
    sum += stepOf(s.n).size;
  }
  return s.n < max && s.n >= 0 ? { ...s, n: sum } : undefined;
};
export function reset(s: State, max: number): { state: State; sent: string[] } | undefined {
  if (s.n !== max) return undefined;
  return { state: { ...s, n: 0 }, sent: ['reset'] };
}
export const special = (s: State, extra: number): State | undefined => {
  if (extra !== 1) return undefined;
  return { ...s, n: 2 };
};
`;

const binding = `import { inc, reset, special, starts } from '../src/gate.ts';
export const gate = {
  name: 'gate', spec: 'specs/Gate.tla', model: 'specs/Gate.cfg', hidden: ['noted'],
  init: () => starts(),
  decode: (model) => ({ n: model.n }),
  view: (s) => ({ n: s.n }),
  actions: {
    Inc: (s, _args, _choice, c) => inc(s, c.Max),
    Reset: (s, _args, _choice, c) => reset(s, c.Max)?.state,
    Special: (s, _args, _choice, c) => special(s, c.Extra),
  },
};
`;

/**
 * Code that also logs each distinct value. Its mutant logs every step, so its state grows without
 * bound.
 */
const loggingCode = `
export function log(seen: readonly number[], n: number): readonly number[] {
  if (seen.includes(n)) return seen;
  return [...seen, n];
}
`;
const loggingBinding = `import { log } from '../src/log.ts';
const step = (s, n) => ({ n, seen: log(s.seen, n) });
export const gate = {
  name: 'log', spec: 'specs/Gate.tla', model: 'specs/Gate.cfg', hidden: ['noted'],
  init: () => ({ n: 0, seen: [] }),
  view: (s) => ({ n: s.n }),
  actions: {
    Inc: (s, _args, _choice, c) => (s.n < c.Max ? step(s, s.n + 1) : undefined),
    Reset: (s, _args, _choice, c) => (s.n === c.Max ? step(s, 0) : undefined),
    Special: () => undefined,
  },
};
`;

/** The same counter as a service, with mutable state and asynchronous methods. */
const serverCode = `export class Counter {
  n = 0;
  readonly max: number;
  constructor(max: number) {
    this.max = max;
  }
  async inc(): Promise<boolean> {
    if (this.n >= this.max) return false;
    this.n += 1;
    return true;
  }
  async reset(): Promise<boolean> {
    if (this.n < this.max) return false;
    this.n = 0;
    return true;
  }
}
`;

const serverBinding = `import { Counter } from '../src/server.ts';
export const gate = {
  name: 'server', spec: 'specs/Gate.tla', model: 'specs/Gate.cfg', hidden: ['noted'],
  start: ({ Max }) => new Counter(Max),
  observe: ({ n }) => ({ n }),
  actions: { Inc: (s) => s.inc(), Reset: (s) => s.reset(), Special: () => false },
};
`;

/** The project is a member of a workspace, and its code imports a class from a sibling folder. */
const workspace = mkdtempSync(join(tmpdir(), 'bisim-gate-'));
const root = join(workspace, 'gate');
const files: Readonly<Record<string, string>> = {
  'package.json': '{"name":"gate","type":"module"}',
  'package-lock.json': '{}',
  'specs/Gate.tla': readGate('Gate.tla'),
  'specs/Gate.cfg': readGate('Gate.cfg'),
  'src/gate.ts': code,
  '../shared/step.ts':
    'export class Step { readonly size: number; constructor(size: number) { this.size = size; } }\n',
  'test/gate.ts': binding,
  'src/log.ts': loggingCode,
  'test/log.ts': loggingBinding,
  'src/server.ts': serverCode,
  'test/server.ts': serverBinding,
};

beforeAll(() => {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
  symlinkSync(join(repository, 'node_modules'), join(root, 'node_modules'));
});
afterAll(() => rmSync(workspace, { recursive: true, force: true }));

const flags = {
  spec: false,
  code: false,
  seed: 1,
  workers: 2,
  timeout: 60,
  memory: 512,
  cache: false,
};

async function mutate(
  overrides: Partial<Parameters<typeof runMutate>[1]>,
  signal = new AbortController().signal,
  path = 'test/gate.ts',
): Promise<Outcome & { report: MutateReport; lines: string[] }> {
  const lines: string[] = [];
  const progress = { write: (text: string) => lines.push(text) };
  const context = { signal, cwd: root, environment: {}, progress };
  const outcome = await runMutate(path, { ...flags, ...overrides }, context);
  return { ...outcome, report: mutateReportSchema.parse(outcome.report), lines };
}

/**
 * Returns the mutation operator, the verdict and the killing check (`by`) of the first mutant whose
 * new text (`after`) contains the given text.
 */
const operatorVerdictAndKiller = ({ mutants }: MutateReport, after: string) => {
  const found = mutants.find((each) => each.after.includes(after));
  if (!found) throw new Error(`no mutant ${after}: ${mutants.map((m) => m.after).join(' | ')}`);
  return [found.operator, found.verdict, found.by];
};

describe('mutants with a running (stateful) binding', () => {
  const runMutants = async (kind: 'spec' | 'code', only: string[]) => {
    const cwd = join(repository, 'test/toolkit/examples/lock');
    const { signal } = new AbortController();
    const context = { signal, cwd, environment: {}, progress: { write: () => true } };
    const outcome = await runMutate('binding.ts', { ...flags, [kind]: true, only }, context);
    const { mutants } = mutateReportSchema.parse(outcome.report);
    return mutants.map(({ after, verdict, by }) => [after, verdict, by]);
  };

  it(
    'are killed by replaying paths of the mutated model if no property detects them',
    { tags: 'full', timeout: 180_000 },
    async () => {
      expect(await runMutants('spec', ['drop-conjunct@Lock.tla:49'])).toEqual([
        ['/\\ TRUE', 'killed', 'replay'],
      ]);
    },
  );

  it(
    'are killed by replaying paths of the model on the mutated code',
    { tags: 'full', timeout: 180_000 },
    async () => {
      const { report } = await mutate(
        { code: true, only: ['comparison'] },
        undefined,
        'test/server.ts',
      );
      expect(operatorVerdictAndKiller(report, 'this.n > this.max')).toEqual([
        'comparison',
        'killed',
        'replay',
      ]);
      expect(report.holes).toBe(0);
    },
  );
});

describe('mutants of code', () => {
  // Each copy of the code has its own classes, whose instances are never strictly equal.
  it(
    'are killed by replay, or are classified as survivors',
    { tags: 'full', timeout: 240_000 },
    async () => {
      const only = ['comparison', 'drop-property', 'off-by-one', 'empty-array'];
      const { report } = await mutate({ code: true, only });
      expect(operatorVerdictAndKiller(report, 's.n <= max')).toEqual([
        'comparison',
        'killed',
        'replay',
      ]);
      expect(operatorVerdictAndKiller(report, 'return { state: { ...s, ...{} }')).toEqual([
        'drop-property',
        'killed',
        'replay',
      ]);
      expect(operatorVerdictAndKiller(report, 's.n > 0')).toEqual([
        'comparison',
        'killed',
        'replay',
      ]);
      expect(operatorVerdictAndKiller(report, '{ ...s, n: 3 }')).toEqual([
        'off-by-one',
        'outside',
        '',
      ]);
      // Instances of the code's own classes are compared by content.
      expect(operatorVerdictAndKiller(report, 'i >= 9')).toEqual(['comparison', 'equivalent', '']);
      // Initial states form a set, so their order and duplicates do not matter.
      expect(operatorVerdictAndKiller(report, 'length: 3')).toEqual([
        'off-by-one',
        'equivalent',
        '',
      ]);
      // Sent messages never reach the view, because the binding drops them.
      expect(operatorVerdictAndKiller(report, 'sent: []')).toEqual(['empty-array', 'hole', '']);
    },
  );

  it(
    'that never terminate are stopped and count as killed',
    { tags: 'full', timeout: 180_000 },
    async () => {
      // Without `i += 1` the loop never ends.
      const { report, lines } = await mutate({
        code: true,
        only: ['drop-statement'],
        timeout: 2,
        verbose: true,
      });
      const endless = report.mutants.filter(({ before }) => before === 'i += 1;');
      expect(endless.map(({ verdict, by }) => [verdict, by])).toEqual([['killed', 'limit']]);
      expect(lines.some((line) => line.includes('killed by limit'))).toBe(true);
    },
  );

  it(
    'whose state grows without bound are stopped by the state limit, not by the time limit',
    { tags: 'full', timeout: 180_000 },
    async () => {
      const { signal } = new AbortController();
      const only = ['skip-guard@src/log.ts'];
      const { report } = await mutate({ code: true, only, timeout: 3_600 }, signal, 'test/log.ts');
      expect(report.mutants.map(({ verdict, by }) => [verdict, by])).toEqual([['killed', 'limit']]);
      expect(report.mutants[0]?.reason).toMatch(/pairs of a model state and a code state/);
    },
  );

  it('are generated by every operator, and always parse', () => {
    const text = `import { z } from './z.ts';
      type Never = 1 | 2;
      export function f(a: number, b: readonly number[], s: { x: number }) {
        assert(a > 7);
        if (a < 3 && b.length > 0) { g(a); } else { h({ b }); }
        while (a === 4) a += 1;
        return a ? { ...s, x: Math.min(a, 1) } : [b, a - 1];
      }`;
    const edits = codeEdits('/f.ts', text);
    expect(new Set(edits.map(({ operator }) => operator))).toEqual(new Set(codeOperators));
    expect(edits.some(({ start }) => start < text.indexOf('export'))).toBe(false);
    expect(edits.some(({ start, end }) => text.slice(start, end).includes('7'))).toBe(false);
    for (const edit of edits) {
      for (const variant of [edit, edit.probe]) {
        const { diagnostics } = ts.transpileModule(applyEdit(text, variant), {
          reportDiagnostics: true,
        });
        expect([edit.operator, diagnostics]).toEqual([edit.operator, []]);
      }
    }
  });
});

describe('a mutation run', () => {
  it('samples the requested number of mutants, deterministically for a seed', () => {
    const all = Array.from({ length: 100 }, (_, i) => i);
    expect(randomSample(all, 10, 1)).toEqual(randomSample(all, 10, 1));
    expect(randomSample(all, 10, 1)).not.toEqual(randomSample(all, 10, 2));
    expect(new Set(randomSample(all, 10, 3)).size).toBe(10);
    expect(randomSample(all, 200, 1)).toEqual(all);
  });

  it('gives each mutant a unique id, and drops duplicates and edits that change nothing', () => {
    const edit = { operator: 'o', file: '/a', inside: '', start: 0, end: 1, replacement: 'b' };
    const edits = [edit, edit, { ...edit, replacement: 'c' }, { ...edit, replacement: 'a' }];
    // A probe is the edit that detects whether the mutated location is ever reached.
    const withProbes = edits.map((each) => ({ ...each, probe: each }));
    const mutants = mutantsOf('code', withProbes, { root: '/', texts: new Map([['/a', 'a']]) });
    expect(mutants.map(({ id }) => id)).toEqual(['o@a:1', 'o@a:1#2']);
  });

  it('that is interrupted gives no verdict', async () => {
    const controller = new AbortController();
    const running = mutate({ spec: true, workers: 1 }, controller.signal);
    setImmediate(() => controller.abort());
    const outcome = await running.catch((error: unknown) => error);
    if (outcome instanceof Error) expect(outcome.message).toMatch(/interrupt/);
    else expect(outcome).toMatchObject({ exitCode: 130, report: { verdict: 'interrupted' } });
  }, 180_000);
});

it(
  'does not cache a verdict for code that was edited while its mutants were checked',
  { tags: 'full' },
  async () => {
    // Only results need a new cache. Fetching TLC and archiving its classes take longer than the test.
    const cache = join(workspace, 'cache');
    createEmptyCache(cache);
    vi.stubEnv('TLA2TOOLS_JAR', (await testJar()).path);
    vi.stubEnv('BISIM_CACHE', cache);
    const bindingSources = await bindingFiles({ path: 'test/gate.ts', from: root });
    const { signal } = new AbortController();
    const sharedFile = join(root, '../shared/step.ts');
    const runMutants = async (onStart?: () => void): Promise<boolean[]> => {
      const limits = { seed: 1, parallel: 1, timeoutMs: 60_000, memoryMb: 512 };
      const request = {
        spec: false,
        code: true,
        only: ['src/gate.ts'],
        max: 1,
        cache: true,
        signal,
      };
      const report = await mutateBinding(bindingSources, {
        ...limits,
        ...request,
        ...(onStart && { onStart }),
      });
      return report.mutants.map(({ cached }) => cached);
    };
    const text = readFileSync(sharedFile, 'utf8');
    expect(await runMutants(() => writeFileSync(sharedFile, `${text}// edited\n`))).toEqual([
      false,
    ]);
    writeFileSync(sharedFile, text);
    expect(await runMutants()).toEqual([false]);
    expect(await runMutants()).toEqual([true]);
    vi.unstubAllEnvs();
  },
);
