/** Without `strict`, what only a worker thread can observe must count for the order of sets that caused it. */
import { describe, expect, it, onTestFinished } from 'vitest';
import { mutateBinding } from '../../../../conformance/ui/library/mutateBinding.ts';
import { replayBinding } from '../../../../conformance/ui/library/replayBinding.ts';
import { SourceTree } from '../../base/userCode/sourceTree.ts';
import { blockForever } from '../../blockForever.ts';
import { verifyInProcess } from '../../runInProcess.ts';
import { hasJava, testJar } from '../../tlcPresent.ts';
import { ToyProject } from '../../toyProject.ts';

const model = {
  'package.json': { type: 'module' },
  'Route.tla': String.raw`---- MODULE Route ----
CONSTANT Regions
VARIABLES target
Init == target = "west"
Route(r) == target' = r
Next == \E r \in Regions : Route(r)
====`,
  'Route.cfg': 'INIT Init NEXT Next CONSTANT Regions = {"west", "east", "central"}',
};

/** Both run `statement` in each step. `first` is "west" in the former order, and "central" if sorted. */
const bindings = {
  pure: (statement: string) => `
    init: ({ Regions }) => ({ first: [...Regions][0], target: 'west' }),
    view: ({ target }) => ({ target }),
    actions: { Route({ first }, { r }) { ${statement}; return { first, target: r }; } },`,
  running: (statement: string) => `
    overlap: false,
    subjects: 2,
    start: ({ Regions }) => ({ first: [...Regions][0], target: 'west' }),
    observe: ({ target }) => ({ target }),
    actions: { Route(state, { r }) { const { first } = state; ${statement}; state.target = r; } },`,
};

const throwUnless = (region: string) => `if (first !== '${region}') throw new Error('no way')`;
const throwUnlessSorted = throwUnless('central');

async function replayWith(fields: string, changes: object = {}) {
  const tree = new SourceTree({
    ...model,
    'binding.js': `import fs from 'node:fs';
      export default { name: 'route', spec: 'Route.tla', model: 'Route.cfg', ${fields} };`,
  });
  const options = { checker: 'engine', gaps: { strict: false }, steps: 50, ...changes } as const;
  return (await replayBinding(tree.path('binding.js'), options)).report;
}

describe.each(Object.entries(bindings))('%s code with an unhandled rejection', (_, bindingWith) => {
  it('fails if it has other messages in each order', async () => {
    const statement = "Promise.reject(new Error('no way from ' + first + ' to ' + r))";
    expect((await replayWith(bindingWith(statement))).verdict).toBe('violation');
  });

  it('fails if it has the same message in both orders', async () => {
    const statement = "Promise.reject(new Error('no way'))";
    expect((await replayWith(bindingWith(statement))).verdict).toBe('violation');
  });

  it('fails if it occurs only once, beside a failure that the former order causes', async () => {
    const statement = `globalThis.warmUp ??= Promise.reject(new Error('cold')); ${throwUnlessSorted}`;
    expect((await replayWith(bindingWith(statement))).verdict).toBe('violation');
  });

  it('passes if a timer of the run in the former order raises it after that run has failed', async () => {
    const late = "setTimeout(() => Promise.reject(new Error('late')), 100)";
    const statement = `if (first !== 'central') ${late}; ${throwUnlessSorted}`;
    expect((await replayWith(bindingWith(statement))).verdict).toBe('ok');
  });

  it('passes with a gap if only the former order causes it', async () => {
    const statement = "if (first !== 'central') Promise.reject(new Error('no way'))";
    const { verdict, gaps } = await replayWith(bindingWith(statement));
    expect(verdict).toBe('ok');
    expect(gaps).toContainEqual(expect.objectContaining({ id: 'order-of-sets' }));
  });
});

describe.each(Object.entries(bindings))('%s code', (_, bindingWith) => {
  it('fails if its first call is wrong, and the former order hides that', async () => {
    const isCold = '(globalThis.calls = (globalThis.calls ?? 0) + 1) === 1';
    const statement = `const isCold = ${isCold}; ${throwUnlessSorted}; if (isCold) r = 'north'`;
    const { verdict, warnings } = await replayWith(bindingWith(statement));
    expect(verdict).toBe('violation');
    expect(JSON.stringify(warnings)).toContain('after the code had been loaded anew');
  });

  it.each([
    { effect: 'a late exception', statement: "setTimeout(() => { throw new Error('late'); }, 20)" },
    { effect: 'an endless loop', statement: blockForever },
  ])('keeps its pass if sorted sets would cause $effect', async ({ statement }) => {
    const fields = bindingWith(`if (first !== 'west') { ${statement} }`);
    expect((await replayWith(fields)).verdict).toBe('ok');
  });
});

describe('running code', () => {
  const inTwoShards = { mode: 'tours', parallel: 2 };
  const inDifferentOrders = "if ((r === 'east') === (first === 'west')) throw new Error('no way')";

  it('passes if `start` throws only in the former order', async () => {
    const start = `start({ Regions }) { const [first] = Regions; ${throwUnlessSorted}; return { target: 'west' }; }`;
    expect((await replayWith(`${bindings.running('')} ${start}`)).verdict).toBe('ok');
  });

  it('passes if only one step needs sorted sets', async () => {
    const statement = `if (r === 'east') { ${throwUnlessSorted} }`;
    expect((await replayWith(bindings.running(statement), inTwoShards)).verdict).toBe('ok');
  });

  it('fails if its steps need different orders', async () => {
    const { failures } = await replayWith(bindings.running(inDifferentOrders), inTwoShards);
    expect(failures[0]?.args).toEqual([{ name: 'r', value: '"east"' }]);
  });

  it('keeps its failure if other machines run the other shards', async () => {
    const options = { mode: 'tours', shard: { index: 0, count: 2 } };
    const { verdict } = await replayWith(bindings.running(throwUnlessSorted), options);
    expect(verdict).toBe('violation');
  });

  const closeAfter = (condition: string) =>
    `close() { if (${condition}) throw new Error('a leak'); }`;

  it('passes if `close` throws only after a run in the former order', async () => {
    const actions = bindings.running(
      `globalThis.hasLeak ||= first === 'west'; ${throwUnlessSorted}`,
    );
    expect((await replayWith(`${actions} ${closeAfter('globalThis.hasLeak')}`)).verdict).toBe('ok');
  });

  it('keeps its failure if `close` always throws', async () => {
    const { verdict } = await replayWith(
      `${bindings.running(throwUnlessSorted)} ${closeAfter('true')}`,
    );
    expect(verdict).toBe('violation');
  });

  it('keeps its failure if another thread blocks, although that does not recur', async () => {
    const marker = JSON.stringify(new SourceTree({}).path('blocked'));
    const blockOnce = `if (!fs.existsSync(${marker})) { fs.writeFileSync(${marker}, ''); ${blockForever} }`;
    const statement = `if (r === 'east') { ${throwUnlessSorted} } if (r === 'central') { ${blockOnce} }`;
    const options = { ...inTwoShards, timeoutMs: 10_000 };
    expect((await replayWith(bindings.running(statement), options)).verdict).toBe('violation');
  });

  it('passes a guided walk with sorted sets', async () => {
    const { verdict } = await replayWith(bindings.running(throwUnlessSorted), { mode: 'guided' });
    expect(verdict).toBe('ok');
  });

  it('keeps its failure if it blocks once it has been loaded anew', async () => {
    const statement = `globalThis.initial ??= first; ${throwUnlessSorted}; if (globalThis.initial === first) { ${blockForever} }`;
    const { verdict } = await replayWith(bindings.running(statement), { timeoutMs: 10_000 });
    expect(verdict).toBe('violation');
  });

  it('passes a saved failure and a trace in different orders, but not both together', async () => {
    const traceTo = (target: string) => ({
      vars: ['target'],
      states: [{ target: 'west' }, { '#meta': { action: 'Route', args: { r: target } }, target }],
    });
    const tree = new SourceTree({
      'east.itf.json': traceTo('east'),
      'central.itf.json': traceTo('central'),
    });
    const { failures } = await replayWith(bindings.running("throw new Error('a typing error')"), {
      traces: [tree.path('east.itf.json')],
      save: tree.path('saved'),
    });
    const traces = [failures[0]!.saved!, tree.path('central.itf.json')];
    const verdictOn = async (some: string[]) =>
      (await replayWith(bindings.running(inDifferentOrders), { traces: some })).verdict;
    for (const trace of traces) expect(await verdictOn([trace])).toBe('ok');
    expect(await verdictOn(traces)).toBe('violation');
  });
});

describe('an adapter that relies on sorted sets', () => {
  const adapter = `import fs from 'node:fs';
    import { createInterface } from 'node:readline';
    const reply = (message) => console.log('@bisim ' + JSON.stringify(message));
    let first;
    for await (const line of createInterface({ input: process.stdin })) {
      const { bisim, start, constants, steps } = JSON.parse(line);
      if (bisim) reply({ version: 1, actions: ['Route'] });
      else if (start) {
        [first] = constants.Regions;
        reply({ state: start });
      } else
        for (const { args } of steps) reply({ state: { target: first === 'central' ? args.r : 'north' } });
    }
    if (!fs.existsSync('exited')) {
      fs.writeFileSync('exited', '');
      process.exit(Number(process.argv[2]));
    }`;

  it.each([
    { firstExitCode: 0, exitCode: 0 },
    { firstExitCode: 66, exitCode: 1 },
  ])(
    'gives $exitCode if its first process exits with $firstExitCode',
    async ({ firstExitCode, exitCode }) => {
      const project = new ToyProject({ ...model, 'adapter.js': adapter });
      onTestFinished(() => project.remove());
      const command = ['replay', 'Route.tla', '--exec', `node adapter.js ${firstExitCode}`];
      const result = await project.run([...command, '--checker', 'engine', '--steps', '50']);
      expect(result.exitCode).toBe(exitCode);
    },
  );
});

const routeBinding = `import { route } from './route.js';
  export default {
    name: 'route',
    spec: 'Route.tla',
    model: 'Route.cfg',
    init: ({ Regions }) => ({ regions: [...Regions], target: 'west' }),
    view: ({ target }) => ({ target }),
    actions: { Route: route },
  };`;

describe.skipIf(!hasJava)('mutants', () => {
  it('are judged in the order that the unchanged code needs, with a gap', async () => {
    const tree = new SourceTree({
      ...model,
      'route.js': `export function route({ regions }, { r }) {
        if (regions[0] !== 'central') Promise.reject(new Error('no way'));
        return { regions, target: r };
      }`,
      'binding.js': routeBinding,
    });
    const { killed, gaps } = await mutateBinding(tree.path('binding.js'), {
      code: true,
      spec: false,
    });
    expect(killed).toBeGreaterThan(0);
    expect(gaps).toContainEqual(expect.objectContaining({ id: 'order-of-sets' }));
    expect(gaps).not.toContainEqual(expect.objectContaining({ id: 'unfinished' }));
  });

  // The mutant passes with sorted sets, and fails in the former order.
  it.each([
    { first: 'regions.toSorted()[0]', verdict: 'killed' },
    { first: 'regions.slice()[0]', verdict: 'survived' },
    { first: "regions[0] === 'west' ? Promise.reject(0) : regions[0]", verdict: 'survived' },
  ])(
    'that are seeded in code with $first have the verdict $verdict',
    async ({ first, verdict }) => {
      const patch = { file: 'route.js', find: first, replace: 'regions[0]', property: 'replay' };
      const project = new ToyProject({
        ...model,
        'bisim.config.ts':
          "export default { parallel: 1, specDirectories: [{ specs: '.', binding: 'binding.js' }] };",
        'models.json': {
          models: [{ model: 'Route', cfg: 'Route.cfg', mode: 'check', replay: true }],
          mutants: 'mutants.json',
        },
        'mutants.json': [
          { id: 'unsorted', title: 'no sorting', ...patch, killedBy: 'Route', control: 'Route' },
        ],
        'route.js': `export const route = ({ regions }, { r }) =>
        ({ regions, target: (${first}) === 'central' ? r : 'north' });`,
        'binding.js': routeBinding,
      });
      onTestFinished(() => project.remove());
      const { report } = await verifyInProcess(project, [], {
        TLA2TOOLS_JAR: (await testJar()).path,
      });
      expect(report.mutants.list).toMatchObject([{ verdict }]);
    },
  );
});

it('says so if the run with sorted sets does not finish', async () => {
  const statement = `${throwUnlessSorted}; ${blockForever}`;
  const { verdict, warnings } = await replayWith(bindings.running(statement), {
    timeoutMs: 10_000,
  });
  expect(verdict).toBe('violation');
  expect(JSON.stringify(warnings)).toContain('the comparison with sorted sets did not finish');
});
