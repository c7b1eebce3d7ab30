/** Without `strict`, what only a worker thread can observe must count for the order of sets that caused it. */
import { describe, expect, it } from 'vitest';
import { mutateBinding } from '../../../../conformance/ui/library/mutateBinding.ts';
import { replayBinding } from '../../../../conformance/ui/library/replayBinding.ts';
import { SourceTree } from '../../base/userCode/sourceTree.ts';
import { blockForever } from '../../blockForever.ts';
import { hasJava } from '../../tlcPresent.ts';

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
    start: ({ Regions }) => ({ first: [...Regions][0], target: 'west' }),
    observe: ({ target }) => ({ target }),
    actions: { Route(state, { r }) { const { first } = state; ${statement}; state.target = r; } },`,
};

const throwIfSorted = "if (first !== 'west') throw new Error('no way')";

async function replayWith(fields: string, timeoutMs = 60_000) {
  const tree = new SourceTree({
    ...model,
    'binding.js': `export default { name: 'route', spec: 'Route.tla', model: 'Route.cfg', ${fields} };`,
  });
  const options = { checker: 'engine', gaps: { strict: false }, steps: 50, timeoutMs } as const;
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

  it('fails if it occurs only once, beside a failure that sorted sets cause', async () => {
    const statement = `globalThis.warmUp ??= Promise.reject(new Error('cold')); ${throwIfSorted}`;
    expect((await replayWith(bindingWith(statement))).verdict).toBe('violation');
  });

  it('passes if a timer of the sorted run raises it after that run has failed', async () => {
    const late = "setTimeout(() => Promise.reject(new Error('late')), 100)";
    const statement = `if (first !== 'west') ${late}; ${throwIfSorted}`;
    expect((await replayWith(bindingWith(statement))).verdict).toBe('ok');
  });

  it('passes with a gap if only sorted sets cause it', async () => {
    const statement = "if (first !== 'west') Promise.reject(new Error('no way'))";
    const { verdict, gaps } = await replayWith(bindingWith(statement));
    expect(verdict).toBe('ok');
    expect(gaps).toContainEqual(expect.objectContaining({ id: 'order-of-sets' }));
  });
});

it.skipIf(!hasJava)(
  'judges mutants in the order that the unchanged code needs, and says so',
  async () => {
    const tree = new SourceTree({
      ...model,
      'route.js': `export function route({ first }, { r }) {
      if (first !== 'west') Promise.reject(new Error('no way'));
      return { first, target: r };
    }`,
      'binding.js': `import { route } from './route.js';
      export default {
        name: 'route',
        spec: 'Route.tla',
        model: 'Route.cfg',
        init: ({ Regions }) => ({ first: [...Regions][0], target: 'west' }),
        view: ({ target }) => ({ target }),
        actions: { Route: route },
      };`,
    });
    const { killed, gaps } = await mutateBinding(tree.path('binding.js'), {
      code: true,
      spec: false,
    });
    expect(killed).toBeGreaterThan(0);
    expect(gaps).toContainEqual(expect.objectContaining({ id: 'order-of-sets' }));
    expect(gaps).not.toContainEqual(expect.objectContaining({ id: 'unfinished' }));
  },
);

it('says so if the run in the former order does not finish', async () => {
  const statement = `${throwIfSorted}; ${blockForever}`;
  const { verdict, warnings } = await replayWith(bindings.running(statement), 10_000);
  expect(verdict).toBe('violation');
  expect(JSON.stringify(warnings)).toContain('their order of 0.5.0 did not finish');
});
