/**
 * Runs the sampling search on one thread with several seeds, and reports for each the steps and CPU
 * seconds to a violation, and the peak memory so far. It does not check for deadlock.
 *
 * Usage: npm run bench -- sampling SPEC.tla --config MODEL.cfg [--library FOLDER]
 *                                  [--seconds 60] [--seeds 1,2,3]
 */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import type * as Sampling from '../conformance/tla/engine/entry/sampling.ts';
import type * as LoadSpec from '../conformance/tla/spec/loadSpec.ts';

// The built modules are what users run, and the loader of this file does not transform them.
const built = new URL('../dist/conformance/tla/', import.meta.url).href;
const { compileSamplingModel, SamplingSearch } = (await import(
  `${built}engine/entry/sampling.js`
)) as typeof Sampling;
const { loadSyntax } = (await import(`${built}spec/loadSpec.js`)) as typeof LoadSpec;

const { positionals, values: flags } = parseArgs({
  allowPositionals: true,
  options: {
    config: { type: 'string' },
    library: { type: 'string', multiple: true, default: [] },
    seconds: { type: 'string', default: '60' },
    seeds: { type: 'string', default: '1,2,3' },
  },
});
const [spec] = positionals;
if (spec === undefined || flags.config === undefined)
  throw new Error('usage: npm run bench -- sampling SPEC.tla --config MODEL.cfg');
const source = {
  module: resolve(spec),
  cfgText: readFileSync(flags.config, 'utf8'),
  libraryPaths: flags.library.map((folder) => resolve(folder)),
};
const model = await compileSamplingModel(source, await loadSyntax(source));

for (const seed of flags.seeds.split(',').map(Number)) {
  const start = process.cpuUsage();
  const seconds = (): number => {
    const { user, system } = process.cpuUsage(start);
    return (user + system) / 1e6;
  };
  const search = new SamplingSearch(model, { seed, checkDeadlock: false });
  while (!search.isFinished && seconds() < Number(flags.seconds)) search.advance(500);
  const { steps, cells } = search.statistics();
  const { violation: found } = search;
  const outcome = found
    ? `${found.property ?? found.kind} in ${found.trace.length} states (from ${found.originalLength})`
    : 'nothing found';
  process.stdout.write(
    `seed ${seed}: ${outcome}; ${steps} steps, ${seconds().toFixed(1)} CPU s, ` +
      `${Math.round(steps / seconds())} steps/s, ${cells} cells, ${process.resourceUsage().maxRSS >> 10} MB\n`,
  );
}
