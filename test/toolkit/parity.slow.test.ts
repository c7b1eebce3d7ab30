/**
 * The same input gets the same verdict, warnings and diagnosis from every entry point of the
 * toolkit: each command, the Vitest suite and the library. The only exceptions are those of
 * `expectedExit`, which docs/bisim/verdicts.md explains.
 *
 * Each row changes one thing in a small project, whose spec is a dial with the levels 0 to 3.
 */
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { cacheFolder } from '../../conformance/base/cache/cacheFolder.ts';
import { shellWord } from '../../conformance/base/text/shellWord.ts';
import { entryPoints, repository, runVitest, suiteText } from './parityEntryPoints.ts';
import type { EntryPoint, Observation, Project } from './parityEntryPoints.ts';
import { hasJava, testJar } from './tlcPresent.ts';
import { externalToolkit } from './toyProject.ts';
import { isLong } from '../tier.ts';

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

/** It has the form of the shipped module. */
const aliasSpec = `---- MODULE Replication ----
LOCAL Group == INSTANCE GroupProtocol
Top == Group!Top
Allowed == Group!Allowed
====
`;

/** The correct implementation of `Raise`. */
const raise = 'level < 3 ? level + 1 : undefined';

interface Row {
  readonly title: string;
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

const replayingEntries = ['replay', 'mutate', 'verify', 'vitest', 'library'] as const;
const goalEntries = ['replay', 'verify', 'vitest', 'library'] as const;
const searchingEntries = ['check', 'graph', ...replayingEntries] as const;
const allEntries = [...searchingEntries, 'simulate', 'types', 'validate', 'explore'] as const;

/**
 * Returns four rows for stateful code, which is attached as a running binding or through an
 * adapter.
 */
function statefulRows(code: 'running' | 'adapter', entries: readonly EntryPoint[]): Row[] {
  const row = (title: string, overrides: Partial<Row>): Row => ({
    title: `${code} code that ${title}`,
    code,
    verdict: 'violation',
    appliesTo: entries,
    ...overrides,
  });
  return [
    row('conforms', { verdict: 'ok' }),
    row('reaches a wrong state', {
      raise: `level === 2 ? 1 : ${raise}`,
      // The wording depends on the input: against a graph, the code's step is reported as
      // forbidden; against a trace, the model's step is reported as missing.
      expectedOutput: ['Raise', /reaches a state that the (code|model)'s does not/],
    }),
    row('takes a forbidden step', {
      raise: 'level + 1',
      expectedOutput: ['the code can do Raise here, the model cannot', 'level < 3'],
      // Vitest gives an adapter a trace, which cannot show which steps the model forbids.
      appliesTo: entries.filter((entry) => code === 'running' || entry !== 'vitest'),
    }),
    row('never answers', {
      raise: `level === 2 ? hang() : ${raise}`,
      expectedOutput: [
        'Raise',
        `${code === 'running' ? 'timed out after' : 'did not reply within'} 1000 ms`,
      ],
    }),
  ];
}

const rows: readonly Row[] = [
  { title: 'code that conforms', verdict: 'ok', appliesTo: [...allEntries, 'libraryValue'] },
  {
    title: 'code that lacks a guard',
    raise: 'level + 1',
    recordedActions: ['Raise', 'Raise', 'Raise', 'Raise'],
    verdict: 'violation',
    expectedOutput: ['Raise', 'level < 3'],
    appliesTo: [...replayingEntries, 'validate', 'libraryValue'],
  },
  {
    title: 'code that misses a step',
    raise: 'level < 2 ? level + 1 : undefined',
    verdict: 'violation',
    expectedOutput: ['Raise', 'not enabled in the code'],
    appliesTo: [...replayingEntries, 'explore'],
  },
  {
    title: 'code that throws',
    raise: `level === 2 ? jam() : ${raise}`,
    verdict: 'violation',
    expectedOutput: ['Raise', 'the dial is jammed'],
    appliesTo: [...replayingEntries, 'explore'],
  },
  {
    title: 'code that never returns',
    raise: `level === 2 ? spin() : ${raise}`,
    verdict: 'inconclusive',
    expectedOutput: ['last started: Raise'],
    appliesTo: replayingEntries,
  },
  ...statefulRows('running', [...replayingEntries, 'explore', 'libraryValue']),
  ...statefulRows('adapter', ['replay', 'verify', 'vitest', 'explore']),
  {
    title: 'running code that never returns',
    code: 'running',
    raise: `level === 2 ? spin() : ${raise}`,
    verdict: 'inconclusive',
    expectedOutput: ['last started: Raise'],
    // `mutate` would wait ten minutes for the unmutated code, so it is left out.
    appliesTo: replayingEntries.filter((entry) => entry !== 'mutate'),
  },
  {
    title: 'an action that is never enabled',
    specEdit: ['Reset == level = 3', 'Reset == level = 4'],
    verdict: 'ok',
    expectedOutput: ['Reset', /never (enabled|taken)/],
    appliesTo: ['check', 'verifyOnly', ...replayingEntries],
  },
  {
    title: 'goals that are reached',
    reach: ['AtTop', 'Reset'],
    verdict: 'ok',
    appliesTo: ['check', ...goalEntries],
  },
  {
    title: 'a goal that the model does not reach',
    reach: ['AtTop', 'Never'],
    verdict: 'inconclusive',
    expectedOutput: ['did not reach the goal Never'],
    appliesTo: ['check', ...goalEntries, 'libraryValue'],
  },
  {
    title: 'a goal that only the model reaches',
    code: 'running',
    ignored: ['Reset'],
    reach: ['AtTop', 'Reset'],
    verdict: 'inconclusive',
    expectedOutput: ['the code did not reach the goal Reset'],
    appliesTo: goalEntries,
  },
  {
    title: 'a goal that the spec does not define',
    reach: ['AtBottom'],
    verdict: 'invalid',
    expectedOutput: ['the goal AtBottom is not an operator of Dial'],
    appliesTo: ['check', ...goalEntries],
  },
  {
    title: 'edges that the code cannot reach',
    ignored: ['Raise'],
    specEdit: ['Init == level = 0', 'Init == level = 1'],
    initialLevel: 1,
    verdict: 'ok',
    appliesTo: ['replay', 'verify', 'vitest', 'library'],
  },
  {
    title: 'a violated invariant',
    cfg: 'INVARIANT Low',
    verdict: 'violation',
    expectedOutput: ['Low'],
    appliesTo: [...searchingEntries, 'simulate', 'validate', 'explore'],
  },
  {
    title: 'the engine as the only checker',
    checker: 'engine',
    verdict: 'ok',
    expectedOutput: ['checked by the engine alone'],
    appliesTo: ['check', ...goalEntries],
  },
  {
    title: 'TLC as the only checker',
    checker: 'tlc',
    verdict: 'ok',
    expectedOutput: [/TLC only|not given to the engine/],
    appliesTo: ['check', ...goalEntries],
  },
  {
    title: 'a deadlock',
    specEdit: [
      'Raise \\/ Lower \\/ Reset',
      'Raise \\/ (level < 3 /\\ Lower) \\/ (FALSE /\\ Reset)',
    ],
    verdict: 'violation',
    expectedOutput: [/deadlock|no successor/i],
    appliesTo: [...searchingEntries, 'explore'],
  },
  {
    title: 'a state predicate under PROPERTY',
    cfg: 'PROPERTY AtRest',
    verdict: 'ok',
    expectedOutput: ['AtRest', 'initial state'],
    appliesTo: searchingEntries,
  },
  {
    title: 'a premise that never holds',
    specEdit: ['Post ==', 'Vacuous == level > 3 => level = 9\nPost =='],
    cfg: 'INVARIANT Vacuous',
    verdict: 'ok',
    expectedOutput: ['Dial.tla:15:12: this premise in Vacuous', '15 | Vacuous == level > 3'],
    appliesTo: searchingEntries,
  },
  {
    title: 'POSTCONDITION',
    cfg: 'POSTCONDITION Post',
    verdict: 'ok',
    appliesTo: allEntries,
  },
  {
    title: 'a false POSTCONDITION',
    cfg: 'POSTCONDITION Never',
    verdict: 'violation',
    expectedOutput: ['Never'],
    appliesTo: searchingEntries,
  },
  { title: 'ALIAS', cfg: 'ALIAS Shown', verdict: 'ok', appliesTo: allEntries },
  { title: '_PERIODIC', cfg: '_PERIODIC Report', verdict: 'ok', appliesTo: allEntries },
  {
    title: 'an override of an alias in Replication',
    specEdit: [
      'TLC\nVARIABLE level',
      'TLC, Replication\nVARIABLE level\nFits == level \\in Allowed',
    ],
    cfg: 'CONSTANT Top = 3\nINVARIANT Fits',
    verdict: 'ok',
    appliesTo: allEntries,
  },
  {
    title: 'an override that is bypassed',
    specEdit: [
      'Init == level = 0',
      'B == INSTANCE Bounds\nTop == B!Top\nInit == level \\in B!Allowed',
    ],
    cfg: 'CONSTANT Top = 4',
    verdict: 'inconclusive',
    expectedOutput: ['override of Top', /^(?!.*Established for Dial)/s],
    appliesTo: [...searchingEntries, 'simulate', 'validate'],
  },
  {
    title: 'an override within a module',
    specEdit: [
      'Post ==',
      'B == INSTANCE Bounds\nThree == 3\nFits == level \\in B!Allowed\nPost ==',
    ],
    cfg: 'CONSTANT Top <- [Bounds]Three\nINVARIANT Fits',
    verdict: 'ok',
    appliesTo: allEntries,
  },
  {
    title: 'an override within a module, which leaves the invariant of that name alone',
    cfg: 'CONSTANT Low <- [Dial]InRange\nINVARIANT Low',
    verdict: 'violation',
    expectedOutput: ['Low'],
    appliesTo: [...searchingEntries, 'simulate', 'validate', 'explore'],
  },
  {
    title: 'an override within a module, which applies inside an invariant',
    specEdit: ['Post ==', 'Safe == Low\nPost =='],
    cfg: 'CONSTANT Low <- [Dial]Post\nINVARIANT Safe',
    verdict: 'ok',
    appliesTo: allEntries,
  },
  {
    title: 'a property that only the engine evaluates',
    specEdit: ['Post ==', 'Searching == [](level < 9 => [](TLCGet("queue") >= 0))\nPost =='],
    cfg: 'PROPERTY Searching',
    verdict: 'ok',
    appliesTo: searchingEntries,
  },
  {
    title: 'a syntax error',
    specEdit: ['level > 0 /\\', 'level > 0) /\\'],
    verdict: 'invalid',
    expectedOutput: [/Dial\.tla(:|, line )6\b/],
    appliesTo: allEntries,
  },
  {
    title: 'an expression that cannot be evaluated',
    specEdit: ['level > 0 /\\', '1 \\div (level - 1) < 9 /\\ level > 0 /\\'],
    verdict: 'invalid',
    expectedOutput: [/Dial\.tla(:|, line )6\b/],
    appliesTo: [...searchingEntries, 'simulate'],
  },
  {
    title: 'an unknown keyword in the cfg',
    cfg: 'CHECK_DEADLOCK TRUE\nINVARAINT Low',
    verdict: 'invalid',
    expectedOutput: [/Dial\.cfg(:|, line )4\b/, 'INVARAINT'],
    appliesTo: allEntries,
  },
  {
    title: 'an unknown name in the cfg',
    cfg: 'INVARIANT Missing',
    verdict: 'invalid',
    expectedOutput: [/Dial\.cfg(:|, line )3\b/, 'Missing'],
    appliesTo: allEntries,
  },
];

function expectedExit({ title, verdict, raise: faultyRaise }: Row, entry: EntryPoint): number {
  const requiresFullCoverage = entry === 'verify' || entry === 'vitest';
  const incompleteCoverageTitles = [
    'an action that is never enabled',
    'edges that the code cannot reach',
  ];
  if (requiresFullCoverage && incompleteCoverageTitles.includes(title)) return 1;
  if (entry === 'vitest') return verdict === 'ok' ? 0 : 1;
  const requiresPassingBaseline =
    entry === 'mutate' || (!faultyRaise && ['replay', 'library', 'libraryValue'].includes(entry));
  if (requiresPassingBaseline && verdict === 'violation') return 2;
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
    'bisim.config.ts': `export default ${JSON.stringify({ timeoutMs: timeout * 1_000, rooms: [specDirectory] })};`,
    'specs/Dial.tla': dialSpec.replace(find, replacement),
    'specs/Bounds.tla': boundsSpec,
    'specs/GroupProtocol.tla': boundsSpec.replace('Bounds', 'GroupProtocol'),
    'specs/Replication.tla': aliasSpec,
    'specs/Dial.cfg': `SPECIFICATION Spec\nINVARIANT InRange\n${row.cfg ?? ''}\n`,
    'specs/models.json': JSON.stringify({ models: [{ ...model, reach: row.reach }] }),
    'run.ndjson': recording.map((line) => `${JSON.stringify(line)}\n`).join(''),
    'dial.test.ts': suiteText(project),
    'dial.mjs': `export const lower = (level) => (level > 0 ? level - 1 : undefined);
      const jam = () => { throw new Error('the dial is jammed'); };
      const spin = () => { for (;;); };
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

describe.skipIf(!hasJava)('every entry point gives the same result', () => {
  const projects = new Map<Row, Project>();
  let folder = '';
  let vitestResults: Promise<Map<string, Observation>> | undefined;

  beforeAll(async () => {
    folder = realpathSync(mkdtempSync(join(tmpdir(), 'bisim-parity-')));
    const [cache, temporary] = [join(folder, 'cache'), join(folder, 'tmp')];
    for (const directory of [cache, temporary, cacheFolder('classes')])
      mkdirSync(directory, { recursive: true });
    // Share the JVM's class data archive, which takes longer to write than most of these runs.
    symlinkSync(cacheFolder('classes'), join(cache, 'classes'));
    symlinkSync(join(repository, 'node_modules'), join(folder, 'node_modules'));
    const config = externalToolkit.replace('{', '{ isolate: false, maxWorkers: 1,');
    writeFileSync(join(folder, 'vitest.config.mjs'), `export default { ${config} };`);
    vi.stubEnv('TLA2TOOLS_JAR', (await testJar()).path);
    vi.stubEnv('BISIM_CACHE', cache);
    for (const [index, row] of rows.entries()) {
      const root = join(folder, `row${index}`);
      // Earlier rows have cached this row's graph, so the short limit applies only to running the
      // code.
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
    const suites = [...projects].filter(([{ appliesTo }]) => appliesTo.includes('vitest'));
    vitestResults ??= runVitest(
      folder,
      suites.map(([, suiteProject]) => suiteProject),
    );
    return (await vitestResults).get(project.root)!;
  }

  // Vitest comes last, when the other entry points have filled the cache.
  const testCases = rows.flatMap((row) => row.appliesTo.map((entry) => ({ row, entry })));
  testCases.sort((a, b) => Number(a.entry === 'vitest') - Number(b.entry === 'vitest'));
  for (const { row, entry } of testCases) {
    it(`${row.title}: ${entry}`, async () => {
      const { exitCode, text } = await observe(row, entry);
      expect(exitCode, text).toBe(expectedExit(row, entry));
      for (const part of row.expectedOutput ?? []) expect(text).toMatch(part);
    });
  }
});
