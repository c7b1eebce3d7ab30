/**
 * Measures the CPU time of whole `bisim check` processes, alternately with and without the second
 * opinion. "Edited" is the first check of a changed spec, which also needs a SANY export. Linux
 * only.
 *
 * Usage: npm run bench -- secondOpinion [runs] [model...]
 */
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { findConfig, loadConfig } from '../conformance/config.ts';
import { loadProject } from '../conformance/project/config/bindModels.ts';
import type { Model } from '../conformance/project/config/project.ts';
import { formatColumns } from '../conformance/report/text/columns.ts';
import type { CheckReport } from '../conformance/results/schemas/checkReport.ts';
import { childrenSeconds } from './engine/childrenSeconds.ts';

const [runs = '3', ...named] = process.argv.slice(2);
const names =
  named.length > 0 ? named : ['MCWal-Crash', 'MCReplication-Election', 'MCReplication-Crash'];
const root = fileURLToPath(new URL('..', import.meta.url));
const { models, libraries } = await loadProject(await loadConfig(findConfig(root)));

function check(args: readonly string[]): { seconds: number; report: CheckReport } {
  const before = childrenSeconds();
  const command = [join(root, 'dist/conformance/cli.js'), 'check', '--no-cache', '--json', ...args];
  const output = execFileSync(process.execPath, command, { encoding: 'utf8', stdio: 'pipe' });
  return { seconds: childrenSeconds() - before, report: JSON.parse(output) as CheckReport };
}

function measure({ name, module, cfg }: Model): string[] {
  const folder = mkdtempSync(join(tmpdir(), 'bisim-bench-'));
  cpSync(dirname(module), folder, { recursive: true });
  const spec = join(folder, basename(module));
  const args = [spec, '--config', cfg, ...libraries.flatMap((each) => ['--library', each])];
  const sum = { off: 0, edited: 0, unchanged: 0 };
  let status = '';
  for (let run = 0; run < Number(runs); run++) {
    const edit = `BenchEdit == "${randomUUID()}"\n====`;
    writeFileSync(spec, readFileSync(module, 'utf8').replace(/^====/m, edit));
    sum.off += check([...args, '--no-second-opinion']).seconds;
    sum.edited += check(args).seconds;
    const { seconds, report } = check(args);
    sum.unchanged += seconds;
    status = `${report.secondOpinion?.status}, ${report.secondOpinion?.distinct} of ${report.distinct} states`;
  }
  rmSync(folder, { recursive: true });
  const ratios = [sum.unchanged, sum.edited].map((seconds) => (seconds / sum.off).toFixed(2));
  return [name, (sum.off / Number(runs)).toFixed(1), ...ratios, status];
}

const rows = models.filter(({ name }) => names.includes(name)).map(measure);
console.log(
  formatColumns([['model', 'CPU s without', 'unchanged', 'edited', 'engine'], ...rows]).join('\n'),
);
