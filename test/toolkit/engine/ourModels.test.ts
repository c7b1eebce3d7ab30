/**
 * On the project's own models, the engine must find the same numbers of states and steps, and the
 * same depth, as TLC.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import type * as Explore from '../../../conformance/engine/explore.ts';
import type * as Load from '../../../conformance/engine/loadProgram.ts';
import { parseCfg } from '../../../conformance/spec/cfg.ts';
import { hasJava, presentJar } from '../tlcPresent.ts';
import { isLong } from '../../tier.ts';

interface Model {
  readonly model: string;
  readonly cfg: string;
  readonly mode: string;
  readonly tier: string;
  readonly expect: Readonly<Record<'verdict' | 'distinct' | 'generated' | 'depth', unknown>>;
}

const specs = join(import.meta.dirname, '../../../specs');
const libraryPaths = ['library', 'replication'].map((room) => join(specs, room));

/** Load the built engine, which is faster than the sources as Vitest transforms them. */
const built = createRequire(join(specs, '../dist/conformance/engine/'));
const { explore } = built('./explore.js') as typeof Explore;
const { loadProgram } = built('./loadProgram.js') as typeof Load;

/** `verify` compares the states that the engine and TLC find. This test adds steps and depth, for all models in the long tier. */
function smallest(all: readonly Model[]): Model[] {
  return all
    .filter(({ tier }) => tier === 'fast')
    .sort((a, b) => Number(a.expect.distinct) - Number(b.expect.distinct))
    .slice(0, 1);
}

const rooms = isLong
  ? readdirSync(specs).filter((room) => existsSync(join(specs, room, 'models.json')))
  : ['admission', 'membership', 'replication'];
const models = rooms.flatMap((room) => {
  const text = readFileSync(join(specs, room, 'models.json'), 'utf8');
  const { models: all } = JSON.parse(text) as { readonly models: readonly Model[] };
  const checked = all.filter(({ mode }) => mode === 'check');
  return (isLong ? checked : smallest(checked)).map((each) => ({ ...each, room }));
});

describe.skipIf(!hasJava)('the engine', { timeout: isLong ? 3_600_000 : 900_000 }, () => {
  beforeAll(presentJar);

  it.each(models)('agrees with TLC on $cfg', async ({ room, model, cfg, expect: expected }) => {
    const cfgText = readFileSync(join(specs, room, cfg), 'utf8');
    const own = join(specs, room, `${model}.tla`);
    const module = existsSync(own) ? own : join(specs, room, `${model.replace(/-.*/, '')}.tla`);
    const program = await loadProgram({ module, libraryPaths, cfgText });
    const { checkDeadlock = true } = parseCfg(cfgText);
    const found = explore(program, { checkDeadlock });
    const verdict = found.verdict === 'violated' ? 'violation' : found.verdict;
    // Some models do not record the number of steps.
    expect({ ...found, verdict }).toMatchObject(expected);
  });
});
