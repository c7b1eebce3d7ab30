/**
 * Reads the times of the tasks in a JSON report of `bisim verify`, and prints their sum, their longest
 * chain of dependencies, and the time that these predict for more cores. Record the report on an idle
 * machine, with an empty cache.
 *
 * Usage: npm run bench -- verifyTasks REPORT.json [cores]
 */
import { readFileSync } from 'node:fs';
import { verifyReportSchema, type TaskTime } from '../conformance/results/schemas/verifyReport.ts';

interface Chain {
  readonly names: readonly string[];
  readonly seconds: number;
}

const [file, coresText = '8'] = process.argv.slice(2);
const cores = Number(coresText);
if (file === undefined || !(cores >= 1)) {
  process.stderr.write('usage: npm run bench -- verifyTasks REPORT.json [cores]\n');
  process.exit(2);
}
const { tasks = [], seconds } = verifyReportSchema.parse(JSON.parse(readFileSync(file, 'utf8')));

const longestOf = (chains: readonly Chain[]): Chain =>
  chains.reduce((a, b) => (b.seconds > a.seconds ? b : a), { names: [], seconds: 0 });

/** The longest chain that ends with this task, or with this one of a task's `steps`. */
function chainTo({ name, seconds: own, after = [] }: TaskTime, steps: readonly TaskTime[]): Chain {
  const awaited = [...steps, ...tasks].filter((each) => after.includes(each.name));
  const before = longestOf(awaited.map((each) => chainTo(each, steps)));
  return { names: [...before.names, name], seconds: before.seconds + own };
}

const sum = tasks.reduce((total, task) => total + task.seconds, 0);
const chain = longestOf(
  tasks.flatMap((task) => (task.steps ?? [task]).map((each) => chainTo(each, task.steps ?? []))),
);
// Graham's bounds hold for any schedule that leaves no core idle while a task could start.
const atLeast = Math.max(chain.seconds, sum / cores);
const atMost = chain.seconds + (sum - chain.seconds) / cores;

process.stdout.write(
  `The run took ${seconds.toFixed(0)} s, and its tasks ${sum.toFixed(0)} s in all.\n` +
    `The longest chain took ${chain.seconds.toFixed(1)} s, or 1/${(sum / chain.seconds).toFixed(1)} of that: ${chain.names.join('; ')}.\n` +
    `Prediction: the tasks take ${atLeast.toFixed(0)} to ${atMost.toFixed(0)} s on ${cores} such cores.\n`,
);
