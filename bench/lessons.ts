/**
 * Generates the figures of docs/internals/lessons.md from simulations that run production code.
 *
 * Usage: npm run bench -- lessons [--only NAME,NAME] [--to FOLDER]
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { renderSvg } from './lessons/chart.ts';
import { figures } from './lessons/figures.ts';

const { values } = parseArgs({
  options: { only: { type: 'string' }, to: { type: 'string' } },
});
const folder = values.to ?? resolve(import.meta.dirname, '../docs/internals/lessons');
const names = values.only?.split(',') ?? Object.keys(figures);
mkdirSync(folder, { recursive: true });
for (const name of names) {
  const draw = figures[name];
  if (draw === undefined)
    throw new Error(`--only ${name}: expected one of ${Object.keys(figures).join(', ')}`);
  const startMs = performance.now();
  const { chart, facts } = await draw();
  writeFileSync(join(folder, `${name}.svg`), renderSvg(chart));
  console.log(`${name}.svg, ${Math.round(performance.now() - startMs)} ms: ${facts.join('; ')}`);
}
