/** Runs rows of the parity test: each changes a project whose spec is a dial with the levels 0 to 3. */
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { shellWord } from '../../conformance/base/text/shellWord.ts';
import { blockForever } from './blockForever.ts';
import { entryPoints, repository, runVitest, suiteText } from './parityEntryPoints.ts';
import type { EntryPoint, Observation, Project } from './parityEntryPoints.ts';
import { testJar } from './tlcPresent.ts';
import { createEmptyCache, externalToolkit } from './toyProject.ts';
import { deferredIf, isLong } from '../tier.ts';

const dialSpec = String.raw`---- MODULE Dial ----
EXTENDS Naturals, TLC
VARIABLE level
Init == level = 0
Raise == level < 3 /\ level' = level + 1
Lower == level > 0 /\ level' = level - 1
Reset == level = 3 /\ level' = 0
Next == Raise \/ Lower \/ Reset
Spec == Init /\ [][Next]_level
InRange == level \in 0..3
Low == level < 2
AtRest == level = 0
AtTop == level = 3
Never == FALSE
Post == TRUE
Shown == [height |-> level]
Report == TRUE
====
`;

const boundsSpec = `---- MODULE Bounds ----
EXTENDS Naturals
Top == 0
Allowed == 0..Top
====
`;

/** The correct implementation of `Raise`. */
export const raise = 'level < 3 ? level + 1 : undefined';

export interface Row {
  readonly title: string;
  /** Leaves the row to `.ci/run --full`. */
  readonly isDeferred?: true;
  /**
   * How the code is attached to the spec: as a stateful object (`running`) or as a child process
   * (`adapterScript`). Default: as pure functions.
   */
  readonly code?: 'running' | 'adapter';
  /** A replacement in the spec. */
  readonly specEdit?: readonly [string, string];
  /** Additional lines for the cfg, starting at its line 3. */
  readonly cfg?: string;
  /** Replaces the expression that implements `Raise`. */
  readonly raise?: string;
  /** The initial level of the code. Default: 0. */
  readonly initialLevel?: number;
  /** The spec's actions that the binding skips. */
  readonly ignored?: readonly string[];
  /** The actions of the recording. */
  readonly recordedActions?: readonly string[];
  readonly reach?: readonly string[];
  readonly checker?: Project['checker'];
  readonly verdict: keyof typeof verdictExits;
  /** The warning or diagnosis, which every entry point must print. */
  readonly expectedOutput?: readonly (string | RegExp)[];
  readonly appliesTo: readonly EntryPoint[];
}

const verdictExits = { ok: 0, violation: 1, invalid: 2, inconclusive: 4 } as const;

export const replayingEntries = ['replay', 'mutate', 'verify', 'vitest', 'library'] as const;
export const goalEntries = ['replay', 'verify', 'vitest', 'library'] as const;
export const searchingEntries = ['check', 'graph', ...replayingEntries] as const;
export const allEntries = [
  ...searchingEntries,
  'simulate',
  'types',
  'validate',
  'explore',
] as const;

/**
 * Returns four rows for stateful code, which is attached as a running binding or through an
 * adapter.
 */
function statefulRows(
  code: 'running' | 'adapter',
  entries: readonly EntryPoint[],
): Record<'conforms' | 'wrongState' | 'forbiddenStep' | 'noAnswer', Row> {
  const row = (title: string, overrides: Partial<Row>): Row => ({
    title: `${code} code that ${title}`,
    code,
    verdict: 'violation',
    appliesTo: entries,
    ...overrides,
  });
  return {
    conforms: row('conforms', { verdict: 'ok' }),
    wrongState: row('reaches a wrong state', {
      raise: `level === 2 ? 1 : ${raise}`,
      // The wording depends on the input: against a graph, the code's step is reported as
      // forbidden; against a trace, the model's step is reported as missing.
      expectedOutput: ['Raise', /reaches a state that the (code|model)'s does not/],
    }),
    forbiddenStep: row('takes a forbidden step', {
      raise: 'level + 1',
      expectedOutput: ['the code can do Raise here, the model cannot', 'level < 3'],
      // Vitest gives an adapter a trace, which cannot show which steps the model forbids.
      appliesTo: entries.filter((entry) => code === 'running' || entry !== 'vitest'),
    }),
    noAnswer: row('never answers', {
      raise: `level === 2 ? hang() : ${raise}`,
      expectedOutput: [
        'Raise',
        `${code === 'running' ? 'timed out after' : 'did not reply within'} 1000 ms`,
      ],
    }),
  };
}

export const running = statefulRows('running', [...replayingEntries, 'explore', 'libraryValue']);
export const adapter = statefulRows('adapter', ['replay', 'verify', 'vitest', 'explore']);

export const engineOnlyProperty: Row = {
  title: 'a property that only the engine evaluates',
  specEdit: ['Post ==', 'Searching == [](level < 9 => [](TLCGet("queue") >= 0))\nPost =='],
  cfg: 'PROPERTY Searching',
  verdict: 'inconclusive',
  appliesTo: searchingEntries,
};

function expectedExit({ verdict }: Row, entry: EntryPoint): number {
  if (entry === 'vitest') return verdict === 'ok' ? 0 : 1;
  return verdictExits[verdict];
}

const adapterScript = `import { createInterface } from 'node:readline';
import { actions, start, stepMs } from './running.mjs';
const reply = (value) => console.log('@bisim', JSON.stringify(value));
let state;
for await (const line of createInterface({ input: process.stdin })) {
  const { bisim, steps } = JSON.parse(line);
  if (bisim) reply({ version: 1, actions: Object.keys(actions), stepMs });
  else if (steps) for (const { action } of steps) reply({ refused: !(await actions[action](state)), state });
  else reply({ state: (state = start()) });
}`;

function filesOf(row: Row, project: Project): Record<string, string> {
  const { timeout, exec } = project;
  const [find, replacement] = row.specEdit ?? ['', ''];
  const events = (row.recordedActions ?? ['Raise', 'Raise', 'Lower']).map((action) => ({ action }));
  const recording = [{ bisim: 'trace', version: 1, process: 'dial' }, ...events];
  const pureFields = `init: () => ${row.initialLevel ?? 0}, view: (level) => ({ level }), actions: code.steps`;
  const runningFields = '...code, observe: (state) => state';
  const model = { model: 'Dial', cfg: 'Dial.cfg', mode: 'check', replay: true, steps: 100 };
  const specDirectory = { specs: 'specs', ...(exec ? { exec } : { binding: 'binding.ts' }) };
  return {
    'package.json': '{"type":"module"}',
    'bisim.config.ts': `export default ${JSON.stringify({ timeoutMs: timeout * 1_000, parallel: 1, specDirectories: [specDirectory] })};`,
    'specs/Dial.tla': dialSpec.replace(find, replacement),
    'specs/Bounds.tla': boundsSpec,
    'specs/Dial.cfg': `SPECIFICATION Spec\nINVARIANT InRange\n${row.cfg ?? ''}\n`,
    'specs/models.json': JSON.stringify({ models: [{ ...model, reach: row.reach }] }),
    'run.ndjson': recording.map((line) => `${JSON.stringify(line)}\n`).join(''),
    'dial.test.ts': suiteText(project),
    'dial.mjs': `export const lower = (level) => (level > 0 ? level - 1 : undefined);
      const jam = () => { throw new Error('the dial is jammed'); };
      const block = () => { ${blockForever} };
      const hang = () => new Promise(() => {});
      export const steps = {
        Raise: (level) => (${row.raise ?? raise}),
        Lower: lower,
        Reset: (level) => (level === ${find.startsWith('Reset') ? 4 : 3} ? 0 : undefined),
      };`,
    'running.mjs': `import { steps } from './dial.mjs';
      const inPlace = (step) => (state) => {
        const level = step(state.level);
        if (level instanceof Promise) return level;
        state.level = level ?? state.level;
        return level !== undefined;
      };
      export const actions = Object.fromEntries(Object.entries(steps).map(([name, step]) => [name, inPlace(step)]));
      export const start = () => ({ level: 0 });
      export const stepMs = ${row.raise?.includes('hang') ? 1_000 : 60_000};`,
    'adapter.mjs': adapterScript,
    'binding.ts': `import * as code from './${row.code ? 'running' : 'dial'}.mjs';
      export const dial = {
        name: 'dial', spec: 'specs/Dial.tla', model: 'specs/Dial.cfg',
        ignored: ${JSON.stringify(row.ignored ?? [])},
        ${row.code ? runningFields : pureFields}
      };`,
  };
}

/** Declares a test for each row and each entry point that it applies to. */
export function testParity(rows: readonly Row[]): void {
  const projects = new Map<Row, Project>();
  let folder = '';
  /** One run of Vitest has all rows of the gate, and another all deferred ones. */
  const vitestResults = new Map<Row['isDeferred'], Promise<Map<string, Observation>>>();

  beforeAll(async () => {
    folder = realpathSync(mkdtempSync(join(tmpdir(), 'bisim-parity-')));
    const [cache, temporary] = [join(folder, 'cache'), join(folder, 'tmp')];
    mkdirSync(temporary);
    createEmptyCache(cache);
    symlinkSync(join(repository, 'node_modules'), join(folder, 'node_modules'));
    const config = externalToolkit.replace('{', '{ isolate: false, maxWorkers: 1,');
    writeFileSync(join(folder, 'vitest.config.mjs'), `export default { ${config} };`);
    vi.stubEnv('TLA2TOOLS_JAR', (await testJar()).path);
    vi.stubEnv('BISIM_CACHE', cache);
    for (const [index, row] of rows.entries()) {
      const root = join(folder, `row${index}`);
      // The first row, which is never deferred, has cached this row's graph, so the short limit applies
      // only to running the code.
      const timeout = row.verdict === 'inconclusive' && !row.reach && !row.specEdit ? 5 : 120;
      const exec =
        row.code === 'adapter' ? `${shellWord(process.execPath)} adapter.mjs` : undefined;
      const project = {
        root,
        temporary,
        cache,
        timeout,
        exec,
        steps: isLong || row.code === undefined ? undefined : 100,
        reach: row.reach ?? [],
        checker: row.checker,
      };
      projects.set(row, project);
      for (const [path, text] of Object.entries(filesOf(row, project))) {
        mkdirSync(dirname(join(root, path)), { recursive: true });
        writeFileSync(join(root, path), text);
      }
    }
  });

  afterAll(() => {
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
  });

  async function observe(row: Row, entry: EntryPoint): Promise<Observation> {
    const project = projects.get(row)!;
    if (entry !== 'vitest') return entryPoints[entry](project);
    const { isDeferred } = row;
    const suites = rows
      .filter((each) => each.appliesTo.includes('vitest') && each.isDeferred === isDeferred)
      .map((each) => projects.get(each)!);
    if (!vitestResults.has(isDeferred)) vitestResults.set(isDeferred, runVitest(folder, suites));
    return (await vitestResults.get(isDeferred)!).get(project.root)!;
  }

  // Vitest comes last, when the other entry points have filled the cache.
  const testCases = rows.flatMap((row) => row.appliesTo.map((entry) => ({ row, entry })));
  testCases.sort((a, b) => Number(a.entry === 'vitest') - Number(b.entry === 'vitest'));
  for (const { row, entry } of testCases) {
    it(`${row.title}: ${entry}`, deferredIf(row.isDeferred), async () => {
      const { exitCode, text } = await observe(row, entry);
      expect(exitCode, text).toBe(expectedExit(row, entry));
      for (const part of row.expectedOutput ?? []) expect(text).toMatch(part);
    });
  }
}
