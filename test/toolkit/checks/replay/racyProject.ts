/** A project whose job has a race: a stalled worker completes the job of its successor. */
import { mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { externalToolkit, ToyProject } from '../../toyProject.ts';

const repository = fileURLToPath(new URL('../../../..', import.meta.url));

const spec = `---- MODULE Job ----
CONSTANT Workers
VARIABLES status, owner
Init == status = "ready" /\\ owner = "none"
Claim(w) == status = "ready" /\\ status' = "running" /\\ owner' = w
Requeue == status = "running" /\\ status' = "ready" /\\ owner' = "none"
Complete(w) == status = "running" /\\ owner = w /\\ status' = "done" /\\ UNCHANGED owner
Next == Requeue \\/ \\E w \\in Workers : Claim(w) \\/ Complete(w)
====
`;

const completions = {
  racy: `(await db.select()).owner === w && db.update({ status: 'running' }, { status: 'done' })`,
  fixed: `(await db.select()).owner === w && db.update({ status: 'running', owner: w }, { status: 'done' })`,
  // This bug needs no overlap.
  unguarded: `db.update({ status: 'running' }, { status: 'done' })`,
};

export const jobBinding = (version: keyof typeof completions): string => `
import { defineRunningBinding } from 'bisim';
class Table {
  row = { status: 'ready', owner: 'none' };
  async select() {
    return { ...this.row };
  }
  async update(where, set) {
    if (Object.entries(where).some(([key, value]) => this.row[key] !== value)) return false;
    Object.assign(this.row, set);
    return true;
  }
}
export const job = defineRunningBinding({
  name: 'job',
  spec: 'specs/Job.tla',
  model: 'specs/Job.cfg',
  deterministic: true,
  start(_constants, _initial, runtime) {
    const table = new Table();
    return { table, db: runtime.interleave(table) };
  },
  actions: {
    Claim: ({ db }, { w }) => db.update({ status: 'ready' }, { status: 'running', owner: w }),
    Requeue: ({ db }) => db.update({ status: 'running' }, { status: 'ready', owner: 'none' }),
    Complete: async ({ db }, { w }) => ${completions[version]},
  },
  observe: ({ table }) => ({ ...table.row }),
});
`;

export function racyProject(): ToyProject {
  const row = { model: 'Job', cfg: 'Job.cfg', mode: 'check', replay: true, steps: 3_000 };
  const project = new ToyProject({
    'bisim.config.ts':
      "export default { parallel: 1, rooms: [{ specs: 'specs', binding: 'job.ts' }] };",
    'vitest.config.mts': `export default { ${externalToolkit} };`,
    'job.ts': jobBinding('racy'),
    'specs/Job.tla': spec,
    'specs/Job.cfg': 'INIT Init NEXT Next CONSTANT Workers = {"a", "b"} CHECK_DEADLOCK FALSE',
    'specs/models.json': { models: [{ ...row, expect: { verdict: 'ok' } }] },
    'specs/mutants.json': [],
  });
  const modules = join(project.root, 'node_modules');
  mkdirSync(modules);
  symlinkSync(repository, join(modules, 'bisim'));
  symlinkSync(join(repository, 'node_modules/vitest'), join(modules, 'vitest'));
  return project;
}
