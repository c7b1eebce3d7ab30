// `node .ci/recordCosts.js REPORT...` updates costs.json, which balances the shards, from Vitest's JSON
// reports. A file that did not pass in any of them keeps its cost, unless it no longer exists.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const recordedSecondsMin = 6;
const costsPath = join(import.meta.dirname, 'costs.json');

const exists = (path) => existsSync(join(import.meta.dirname, '..', path));

function reject(problem) {
  process.stderr.write(`${problem}\nUsage: node .ci/recordCosts.js reports/vitest*.json\n`);
  process.exit(2);
}

function passedFilesOf(report) {
  try {
    const { testResults } = JSON.parse(readFileSync(report, 'utf8'));
    return testResults.filter(({ status }) => status === 'passed');
  } catch {
    return reject(`${report} cannot be read as a JSON report of Vitest.`);
  }
}

/** A report has absolute paths, and may come from another machine. */
function pathInRepository(name) {
  return [...name.matchAll(/(?<=\/)test\//g)].map(({ index }) => name.slice(index)).find(exists);
}

const reports = process.argv.slice(2);
if (reports.length === 0) reject('Name at least one report.');
const costs = JSON.parse(readFileSync(costsPath, 'utf8'));
for (const { name, startTime, endTime } of reports.flatMap(passedFilesOf)) {
  const path = pathInRepository(name);
  if (path !== undefined) costs[path] = Math.round((endTime - startTime) / 1000);
}
const entries = Object.keys(costs)
  .filter((path) => exists(path) && costs[path] >= recordedSecondsMin)
  .sort()
  .map((path) => [path, costs[path]]);
writeFileSync(costsPath, `${JSON.stringify(Object.fromEntries(entries), null, 2)}\n`);
process.stdout.write(`.ci/costs.json has the costs of ${entries.length} files.\n`);
