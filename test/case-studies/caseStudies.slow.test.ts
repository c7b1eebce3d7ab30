/**
 * Checks that docs/bisim/case-studies.md, the files under npm/ and the table in studies.ts agree.
 * Each study checks a third-party library against a TLA+ model. `npm run case-studies` runs the
 * studies themselves.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import {
  bugs,
  conforming,
  filesOf,
  fixedStudy,
  missedBugs,
  npmFolder,
  packageOf,
} from './studies.ts';

const read = (path: string): string => readFileSync(join(npmFolder, path), 'utf8');
const page = read('../../../docs/bisim/case-studies.md');
const readme = read('README.md');
const studies = [...bugs, ...bugs.flatMap((bug) => fixedStudy(bug) ?? []), ...conforming];
const files = readdirSync(npmFolder, { withFileTypes: true })
  .filter((entry) => entry.isDirectory() && !/^(\.|node_modules$)/.test(entry.name))
  .flatMap(({ name }) => readdirSync(join(npmFolder, name)).map((file) => `${name}/${file}`));

/** The cells of the first table after a heading, without the table's header. */
function tableRows(text: string, heading: string): string[][] {
  const [table = ''] = /(^\|.*\n)+/m.exec(text.slice(text.indexOf(`# ${heading}\n`))) ?? [];
  const rows = table.trimEnd().split('\n').slice(2);
  return rows.map((row) =>
    row
      .split('|')
      .slice(1, -1)
      .map((cell) => cell.trim()),
  );
}
const bugRows = tableRows(page, 'npm libraries');
const scriptRows = tableRows(readme, 'npm libraries');

describe('the case studies', () => {
  it('refer to exactly the bindings, models and scripts that exist', () => {
    const scripts = [...bugs, ...missedBugs].map(({ library, script }) => `${library}/${script}`);
    const runnable = files.filter((file) => /(\d\.ts|\.cfg|\.js)$/.test(file));
    expect(new Set([...studies.flatMap(filesOf), ...scripts])).toEqual(new Set(runnable));
  });

  it('import the version that they are named after', () => {
    for (const study of studies)
      expect(read(filesOf(study)[0])).toMatch(new RegExp(`from '${packageOf(study)}(/.+)?';`));
    for (const bug of bugs)
      expect(read(`${bug.library}/${bug.script}`)).toContain(`'${packageOf(bug)}'`);
  });

  it('have scripts that do not import Bisim, and bindings that do not touch the clock', () => {
    for (const file of files.filter((each) => each.endsWith('.js')))
      expect(read(file), file).not.toMatch(/'bisim|'\.\.?\//);
    for (const file of files.filter((each) => each.endsWith('.ts')))
      expect(read(file), file).not.toMatch(/\bDate\b|performance|hrtime|timers|globalThis/);
  });

  it('lock their libraries without naming a private registry', () => {
    expect(read('package-lock.json')).not.toMatch(
      /"resolved": "(?!https:\/\/registry\.npmjs\.org)/,
    );
  });
});

describe('the documentation of the case studies', () => {
  it('lists each bug with its version, its script and the version that fixes it', () => {
    expect(bugRows.map(([version, , fixed]) => [version, fixed])).toEqual(
      bugs.map((bug) => [`${bug.library} ${bug.version}`, bug.fixed ?? '']),
    );
    expect(scriptRows.map(([version, , script]) => [version, script])).toEqual(
      bugs.map((bug) => [`${bug.library} ${bug.version}`, `\`${bug.script}\``]),
    );
  });

  it('counts the bugs and libraries of its tables', () => {
    const rows = [...bugRows, ...tableRows(page, 'Clusters')];
    const libraries = new Set(rows.flatMap(([cell = '']) => cell.split(' ')[0] || []));
    expect(page).toContain(`${rows.length} bugs in ${libraries.size} of them`);
  });

  it("shows traces that consist of actions of the library's spec", () => {
    for (const [i, { library, model }] of bugs.entries()) {
      const spec = read(`${library}/${model.split('-')[0]}.tla`);
      const actions = scriptRows[i]![1]!.match(/[A-Z]\w+/g)!;
      for (const action of actions) expect(spec).toMatch(new RegExp(`^${action}\\b.* ==`, 'm'));
    }
  });

  it('names every version that conforms', () => {
    const prose = `${page}${readme}`.replaceAll('\n', ' ');
    const notInBugTable = conforming.filter(
      ({ library, version }) =>
        !bugs.some((bug) => bug.library === library && bug.fixed === version),
    );
    for (const { library, version } of notInBugTable)
      expect(prose).toContain(`${library} ${version}`);
    const [, etcd] = /go\.etcd\.io\/raft\/v3 v(\S+)/.exec(read('../etcd-raft/go.mod'))!;
    expect(prose).toContain(`\`go.etcd.io/raft/v3\` ${etcd}`);
  });
});
