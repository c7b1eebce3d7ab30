// Runs conformance suites under Vitest in a separate project. Tests their titles, their messages
// for seeded bugs, reruns in watch mode, and their behaviour without Java.
import { spawn, type ChildProcess } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { toolConfigFiles } from '../../../../conformance/ui/commands/init/projectSetup.ts';
import { readTemplate } from '../../../../conformance/ui/commands/init/templates.ts';
import { SourceTree } from '../../base/userCode/sourceTree.ts';
import { exampleFiles } from '../../lockExample.ts';
import { bisimPlugin } from '../../../../conformance/vitest.ts';
import { hasJava } from '../../tlcPresent.ts';
import { waitForExit, externalToolkit, assertBuildIsFresh } from '../../toyProject.ts';
import { runInProcess } from '../../runInProcess.ts';
import { cacheFolder } from '../../../../conformance/base/cache/cache.ts';

const repository = fileURLToPath(new URL('../../../..', import.meta.url));
const vitest = join(repository, 'node_modules/vitest/vitest.mjs');
let root = '';

const path = (name: string): string => join(root, name);

function write(name: string, text: string): void {
  mkdirSync(dirname(path(name)), { recursive: true });
  writeFileSync(path(name), text);
}

function replaceInFile(name: string, from: string, to: string): void {
  const text = readFileSync(path(name), 'utf8');
  expect(text).toContain(from);
  write(name, text.replace(from, to));
}

beforeAll(() => {
  assertBuildIsFresh();
  root = mkdtempSync(join(tmpdir(), 'bisim-suite-'));
  for (const [name, text] of Object.entries(exampleFiles)) write(name, text);
  for (const file of toolConfigFiles) write(file.path, readTemplate(file));
  replaceInFile('specs/models.json', '"mutants": "mutants.json"', '"mutants": "none.json"');
  replaceInFile('vitest.config.mts', 'plugins:', `${externalToolkit}, plugins:`);
  write('specs/none.json', '[]');
  // Guided walks and recorded graphs have gaps, which a strict project would have to accept.
  replaceInFile('bisim.config.ts', 'strict: true', 'strict: false');
  replaceInFile('bisim.config.ts', 'specDirectories:', 'parallel: 1, specDirectories:');
  write('package.json', '{"name":"stranger","private":true,"type":"module"}');
  mkdirSync(path('node_modules'));
  symlinkSync(repository, path('node_modules/bisim'));
  symlinkSync(join(repository, 'node_modules/vitest'), path('node_modules/vitest'));
});

afterAll(() => rmSync(root, { recursive: true, force: true, maxRetries: 3 }));

function startVitest(args: readonly string[], environment: NodeJS.ProcessEnv = {}): ChildProcess {
  const env = { ...process.env, NO_COLOR: '1', CI: '', ...environment };
  return spawn(process.execPath, [vitest, '--reporter=verbose', ...args], {
    cwd: root,
    env,
    stdio: ['pipe', 'pipe', 'pipe'],
  });
}

/**
 * Runs Vitest in watch mode. Each call of `nextRun` returns the output up to the next time that
 * Vitest waits for changes.
 */
class WatchSession {
  readonly #child: ChildProcess;
  #output = '';
  #onOutput = (): void => undefined;

  constructor() {
    this.#child = startVitest(['--watch']);
    const onData = (chunk: Buffer): void => {
      this.#output += chunk.toString('utf8');
      this.#onOutput();
    };
    this.#child.stdout?.on('data', onData);
    this.#child.stderr?.on('data', onData);
  }

  nextRun(): Promise<string> {
    return new Promise((resolve) => {
      this.#onOutput = () => {
        if (!/(Waiting|Watching) for file changes[^]*press q to quit/.test(this.#output)) return;
        const text = this.#output;
        this.#output = '';
        this.#onOutput = () => undefined;
        resolve(text);
      };
      this.#onOutput();
    });
  }

  async stop(): Promise<void> {
    const done = waitForExit(this.#child);
    this.#child.kill();
    await done;
  }
}

describe.skipIf(!hasJava)('in watch mode', () => {
  it('runs a suite with readable titles, and reruns it when the code or the spec changes', async () => {
    const session = new WatchSession();
    try {
      const first = await session.nextRun();
      expect(first).toContain(
        'lock conforms to specs/Lock.tla > Lock: TLC finds nothing wrong in 31 states',
      );
      expect(first).toContain('> Ask(c): 27 transitions');
      expect(first).toContain('> self-test: rejects deliberately wrong models');
      expect(first).toMatch(/Tests +7 passed \(7\)/);

      const runAfterCodeEdit = session.nextRun();
      replaceInFile('src/lock.ts', 'line: rest', 'line: lock.line');
      const brokenCodeOutput = await runAfterCodeEdit;
      expect(brokenCodeOutput).toContain('RERUN  src/lock.ts');
      expect(brokenCodeOutput).toContain(
        "forbidden: the code's Grant reaches a state that the model's does not",
      );
      expect(brokenCodeOutput).toMatch(/and \d+ more failures like these/);
      expect(brokenCodeOutput).not.toContain('checkCode');

      const runAfterRepair = session.nextRun();
      replaceInFile('src/lock.ts', 'line: lock.line', 'line: rest');
      expect(await runAfterRepair).toMatch(/Tests +7 passed \(7\)/);

      const runAfterSpecEdit = session.nextRun();
      replaceInFile('specs/Lock.tla', '  /\\ c # holder\n', '');
      const brokenSpecOutput = await runAfterSpecEdit;
      expect(brokenSpecOutput).toContain('RERUN  specs/Lock.tla');
      expect(brokenSpecOutput).toContain('LineInv');
      expect(brokenSpecOutput).toMatch(/Tests +1 failed \| 1 skipped/);
    } finally {
      await session.stop();
      write('specs/Lock.tla', exampleFiles['specs/Lock.tla'] ?? '');
    }
  }, 600_000);
});

describe.skipIf(!hasJava)('if the code does not start', () => {
  it(
    'skips the tests of the actions instead of passing them',
    { tags: 'full', timeout: 180_000 },
    async () => {
      const test = `import { conformanceSuite } from 'bisim/vitest';
import { lock } from './lockBinding.ts';
conformanceSuite({ ...lock, init: () => { throw new Error('unwritten'); } });
`;
      write('test/unstarted.test.ts', test);
      try {
        const { stdout } = await waitForExit(startVitest(['run', 'unstarted']));
        expect(stdout).toMatch(/↓ .* Ask\(c\): 27 transitions.*only 0 transitions were reached/);
        expect(stdout).not.toMatch(/✓ .*: \d+ transitions/);
      } finally {
        rmSync(path('test/unstarted.test.ts'));
      }
    },
  );
});

it.skipIf(!hasJava)(
  'checks all histories by default, and fails if it is to check those of a binding without any',
  async () => {
    const test = `import { conformanceSuite } from 'bisim/vitest';
import { lock } from './lockBinding.ts';
const call = (op) => [{ type: 'invoke', process: 1, op }, { type: 'return', process: 1, result: true }];
const mutex = (name, ops) =>
  ({ ...lock, name, historyModel: 'mutex', history: (action) => ops[action] && call(ops[action]) });
conformanceSuite(mutex('right', { Grant: 'acquire', GiveBack: 'release' }));
conformanceSuite(mutex('wrong', { Grant: 'acquire' }));
conformanceSuite(lock, { histories: 'kv' });
`;
    write('test/histories.test.ts', test);
    try {
      const { stdout } = await waitForExit(startVitest(['run', 'histories']));
      expect(stdout).toMatch(/✓ .* right .* histories are linearizable/);
      expect(stdout).toContain('linearizable as mutex: all histories of any number of calls');
      expect(stdout).toMatch(/× .* wrong .* histories are linearizable.*\n.*not linearizable/);
      expect(stdout).toContain('[nothing-checked] no result of a client operation was compared');
      expect(stdout).toMatch(/Tests +2 failed/);
    } finally {
      rmSync(path('test/histories.test.ts'));
    }
  },
  180_000,
);

it.skipIf(!hasJava)(
  'fails a strict project on a branch that never ran, by value and by path',
  async () => {
    const test = `import { conformanceSuite } from 'bisim/vitest';
import { lock } from './lockBinding.ts';
const options = { gaps: { strict: true } };
conformanceSuite(lock, options);
conformanceSuite('./lockBinding.ts', options);
conformanceSuite({ ...lock, name: 'unlisted' }, options);
`;
    write('test/strict.test.ts', test);
    write('test/copy.ts', readFileSync(path('test/lockBinding.ts'), 'utf8'));
    write(
      'test/strictCopy.test.ts',
      test.replace('./lockBinding', './copy').split("conformanceSuite('")[0]!,
    );
    const config = readFileSync(path('bisim.config.ts'), 'utf8');
    const guard = 'if (client === "root") return lock;';
    const source = exampleFiles['src/lock.ts']!;
    write('src/lock.ts', source.replace(/function ask\(.*\n/, `$&  ${guard}\n`));
    try {
      const { stdout, stderr } = await waitForExit(startVitest(['run', 'strict']));
      expect(stdout.match(/× .* every branch of the code has run/g)).toHaveLength(3);
      expect(stderr).toContain('[unmeasured-code] lock was given as a value');
      expect(stderr).toContain('[unmeasured-code] unlisted was given as a value');
      expect(stderr).toContain('[unrun-code] 1 branch of src/lock.ts never ran');
      // `verify` measures several checks together, but not a copy that the config does not list.
      replaceInFile(
        'bisim.config.ts',
        'specDirectories:',
        "races: [{ binding: 'test/races.ts' }], specDirectories:",
      );
      const { stderr: beside } = await waitForExit(startVitest(['run', 'strictCopy']));
      expect(beside).toContain('[unmeasured-code] lock was given as a value');
    } finally {
      write('bisim.config.ts', config);
      for (const name of ['strict.test', 'strictCopy.test', 'copy'])
        rmSync(path(`test/${name}.ts`));
      write('src/lock.ts', source);
    }
  },
  180_000,
);

describe.skipIf(!hasJava)('in guided mode', () => {
  it('passes correct code as not exhaustive, and shows the shrunk failure of faulty code', async () => {
    const test = `import { conformanceSuite } from 'bisim/vitest';
import { lock } from './lockBinding.ts';
const options = { mode: 'guided', guided: { steps: 100 } } as const;
conformanceSuite(lock, options);
conformanceSuite({ ...lock, name: 'stuck', actions: { ...lock.actions, Grant: () => undefined } }, options);
conformanceSuite({ ...lock, name: 'more' }, { ...options, histories: 'kv', traces: ['absent.itf.json'] });
`;
    write('test/guided.test.ts', test);
    try {
      const { stdout, stderr } = await waitForExit(startVitest(['run', 'guided']));
      expect(stdout).toMatch(/✓ .* lock .* sampled paths find no mismatch \(not exhaustive\)/);
      expect(stderr).toMatch(/missing: the model .* Grant here.*\n.*Lock\.tla:39:(.*\n){3}.*path:/);
      expect(stdout).toMatch(/× .* more .* no gap makes the replay inconclusive/);
      expect(stdout).toMatch(/× .* more .* trace absent.itf.json/);
      expect(stdout).toMatch(/Tests +3 failed \| 5 passed \| 2 skipped/);
    } finally {
      rmSync(path('test/guided.test.ts'));
    }
  }, 180_000);
});

it.skipIf(!hasJava)(
  'passes in a pool that runs tests in a vm context',
  { tags: 'full', timeout: 180_000 },
  async () => {
    const { exitCode, stdout } = await waitForExit(startVitest(['run', '--pool=vmThreads']));
    expect(stdout).toMatch(/Tests +\d+ passed/);
    expect(exitCode).toBe(0);
  },
);

describe('without Java', () => {
  const noJava = { PATH: '/nowhere', JAVA_HOME: '', CI: '1' };

  it(
    'fails the suite with a reason if no graph is recorded',
    { tags: 'full', timeout: 180_000 },
    async () => {
      const { exitCode, stdout } = await waitForExit(startVitest(['run'], noJava));
      expect(stdout).toContain('Lock: no Java, and no recorded graph');
      expect(stdout).toMatch(/Tests +1 failed \(1\)/);
      expect(exitCode).toBe(1);
    },
  );

  it.skipIf(!hasJava)(
    'uses the recorded graph, finds a bug with it, and refuses a graph of an older spec',
    { tags: 'full', timeout: 600_000 },
    async () => {
      const project = { root, temporary: tmpdir(), cache: cacheFolder(process.env) };
      expect((await runInProcess(project, ['verify', '--record'])).exitCode).toBe(0);
      const passed = await waitForExit(startVitest(['run'], noJava));
      expect(passed.stdout).toContain('Lock: recorded graph of 31 states');
      expect(passed.stdout).toMatch(/Tests +7 passed \(7\)/);
      replaceInFile('src/lock.ts', 'lock.line.includes(client)', 'false');
      const failed = await waitForExit(startVitest(['run'], noJava));
      expect(failed.stderr).toContain(
        'forbidden: the code can do Ask("ann") here, the model cannot',
      );
      replaceInFile('specs/Lock.tla', 'ASSUME Nobody', 'Changed == 1\nASSUME Nobody');
      const outdatedGraphRun = await waitForExit(startVitest(['run'], noJava));
      expect(outdatedGraphRun.stderr).toContain('the recorded graph is of an older spec or cfg');
      expect(outdatedGraphRun.exitCode).toBe(1);
    },
  );
});

describe('bisimPlugin', () => {
  const { transform } = bisimPlugin();
  const binding = join(repository, 'test/toolkit/examples/lock/binding.ts');

  it('makes a binding depend on all files of its model, without running the config here', async () => {
    const tree = new SourceTree({
      'bisim.config.js': `process.env.LOADED_CONFIG = 'yes';
        module.exports = { specDirectories: [{ specs: 'specs' }], libraries: ['shared'] };`,
      'shared/Limits.tla': '---- MODULE Limits ----\n====',
      'own/Steps.tla': '---- MODULE Steps ----\n====',
      'specs/Count.tla': '---- MODULE Count ----\nEXTENDS Limits, Steps\n====',
      'specs/Count.toolbox/Count___Small.launch': '<launchConfiguration></launchConfiguration>',
    });
    const code = `defineBinding({
      spec: 'specs/Count', model: 'specs/Count.toolbox/Count___Small.launch', libraries: ['own'] })`;
    const transformed = await transform(code, tree.path('binding.ts'));
    expect(transformed?.code.match(/[\w.]+(?=\?raw)/g)).toEqual([
      'bisim.config.js',
      'Steps.tla',
      'Limits.tla',
      'Count.tla',
      'Count___Small.launch',
    ]);
    expect(process.env['LOADED_CONFIG']).toBeUndefined();
  });

  it.for([
    ["export const spec = 'specs/Lock.tla';", binding],
    ["defineBinding({ spec: 'specs/Nothing.tla' })", binding],
    ["defineBinding({ spec: 'Lock.tla' })", '/x/node_modules/y.js'],
  ] as const)('adds nothing to %s', async ([code, path]) => {
    expect(await transform(code, path)).toBeUndefined();
  });
});
