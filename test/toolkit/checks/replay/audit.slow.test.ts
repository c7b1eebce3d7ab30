/** Tests the gaps of bindings that pass because they answer in place of the code. */
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { graphOf } from '../../../../bench/modelGraph.ts';
import { loadAnyBinding } from '../../../../conformance/project/binding/loadBinding.ts';
import { replay } from '../../../../conformance/checks/replay/replay.ts';
import { replaySettings } from '../../../../conformance/checks/replay/shards/shard.ts';
import { ToyProject } from '../../toyProject.ts';

const project = new ToyProject({
  'code.ts': `
export const create = () => ({ on: false });
export const set = (s, on) => (s.on === on ? undefined : { ...s, on });
export const setOrCrash = (s, on) => set(s, on) ?? s.missing.field;
export const setOrThrow = (s, on) => { if (s.on === on) throw new TypeError('no'); return set(s, on); };
export const outcomes = (s, on) => set(s, on) && [set(s, on), s];
export const withOutput = (s, on) => set(s, on) && [set(s, on), { sent: 1 }];
class Query extends Promise {
  then() { throw new Error('a query was started'); }
}
export const query = () => new Query(() => {});
export class Row {
  on = false;
  async get() { return this.on; }
  async swap(on) { return this.on !== on && (this.on = on) === on; }
}
export class Lamp {
  constructor(readonly row) {}
  async set(on) { return (await this.row.get()) !== on && this.row.swap(on); }
  async setOrCrash(on) { return (await this.set(on)) || this.missing(); }
  setAndRemind(on) { setTimeout(() => {}, 30_000).unref(); return this.set(on); }
  setInTime(on) { clearTimeout(setTimeout(() => {}, 30_000)); return this.set(on); }
}`,
});
afterAll(() => project.remove());

const graph = graphOf({
  initial: [{ on: false }],
  labels: ['On', 'Off'].map((action) => ({ action, args: [] })),
  next: ({ on }, { action }) => (on === (action === 'On') ? [] : [{ on: !on }]),
});
const facts = { constants: {}, parameterNames: { On: [], Off: [] }, boundedLeaves: false };

/** The ids and names of the open gaps of a passing replay. */
async function gapsOf(fields: string, imports = ''): Promise<string[]> {
  project.write({
    'binding.ts': `import * as code from './code.ts';\n${imports}
const attempt = (work) => { try { return work(); } catch { return undefined; } };
export const lamp = { name: 'lamp', spec: 'Lamp.tla', ${fields} };`,
  });
  const binding = await loadAnyBinding(join(project.root, 'binding.ts'));
  const settings = replaySettings('init' in binding ? { mode: 'edges' } : { steps: 20 });
  const { signal } = new AbortController();
  const request = { binding, settings, signal, timeoutMs: 120_000, isSupervised: true };
  const { verdict, findings } = await replay({ graph, facts }, request);
  expect(verdict).toBe('ok');
  const open = findings.gaps.filter(({ accepted }) => accepted === undefined);
  return open.map(({ id, name }) => (name ? `${id}:${name}` : id));
}

const pure = (on: string, overrides = ''): string => `...{
  init: () => code.create(),
  view: ({ on }) => ({ on }),
  actions: { On: (s) => ${on}, Off: (s) => code.set(s, false) },
}, ${overrides}`;

it.each([
  ['code.set(s, true)', []],
  ['s.on ? undefined : { ...s, on: true }', []],
  ['s.on ? undefined : code.set(s, true)', ['guard-in-binding:On']],
  ['attempt(() => code.setOrThrow(s, true))', []],
  ['attempt(() => code.setOrCrash(s, true))', ['discarded-result:On']],
  ['code.withOutput(s, true)?.[0]', []],
  ['code.outcomes(s, true)?.[0]', ['discarded-result:On']],
])('gives the pure action %s the gaps %j', async (action, gaps) => {
  expect(await gapsOf(pure(action))).toEqual(gaps);
});

it('reports an unused import only if the binding may do its work', async () => {
  const imports = "import { outcomes } from './code.ts';";
  const literal = pure('code.set(s, true)', 'init: () => ({ on: false })');
  expect(await gapsOf(literal, imports)).toEqual(['uncalled-code:outcomes']);
  expect(await gapsOf(literal)).toEqual([]);
  expect(await gapsOf(pure('code.set(s, true)'), imports)).toEqual([]);
});

const running = (on: string, overrides = ''): string => `...{
  overlap: false,
  start() { const row = new code.Row(); return { row, lamp: new code.Lamp(row) }; },
  observe: ({ row }) => ({ on: row.on }),
  actions: { On: ({ row, lamp }) => ${on}, Off: ({ lamp }) => lamp.set(false) },
}, ${overrides}`;

it.each([
  ['lamp.setInTime(true)', []],
  ['!row.on && lamp.set(true)', ['guard-in-binding:On']],
  ['!row.on && code.query() && lamp.set(true)', ['guard-in-binding:On']],
  ['lamp.setOrCrash(true).catch(() => false)', ['discarded-result:On']],
  ['lamp.setAndRemind(true)', ['unfired-timers']],
])('gives the running action %s the gaps %j', async (action, gaps) => {
  expect(await gapsOf(running(action))).toEqual(gaps);
});

it.each([
  ['new code.Lamp(runtime.interleave(row))', []],
  ['runtime.interleave(new code.Lamp(row))', ['uncontrolled-await:Off', 'uncontrolled-await:On']],
])('gives %s the gaps %j', async (lamp, gaps) => {
  const start = `start(_, __, runtime) { const row = new code.Row(); return { row, lamp: ${lamp} }; }`;
  const found = await gapsOf(running('lamp.set(true)', `deterministic: true, ${start}`));
  expect(found.toSorted()).toEqual(gaps);
});

it("reports a variable that comes from the binding's own copy", async () => {
  const copying = `observe: ({ copy = false }) => ({ on: copy }), actions: {
    On: async (s) => (await s.lamp.set(true)) && (s.copy = true),
    Off: async (s) => (await s.lamp.set(false)) && !(s.copy = false),
  }`;
  expect(await gapsOf(running('false', copying))).toEqual(['unobserved-field:on']);
});

it('reports a failure that only the walks after the pass meet', async () => {
  const imports = 'let starts = 0;';
  const failsLater = pure(
    'code.set(s, true)',
    'init: () => ({ ...code.create(), on: starts++ > 0 })',
  );
  expect(await gapsOf(failsLater, imports)).toEqual(['excused-failure']);
});
