/**
 * Compares what each variant of `bisim init` writes with the files under conformance/templates. The
 * build type-checks those in TypeScript, and the other tests of `init` run the examples.
 */
import { mkdtempSync, readFileSync, rmSync, mkdirSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { listFilesUnder } from '../../../../conformance/base/cache/contentHash.ts';
import { initReportSchema } from '../../../../conformance/results/schemas/initReport.ts';
import { configText } from '../../../../conformance/ui/commands/init/configText.ts';
import { modelsAreComplete, mutantsApply } from '../../../repository/rules/specs.ts';
import { runInProcess } from '../../runInProcess.ts';
import { ToyProject } from '../../toyProject.ts';

const repository = fileURLToPath(new URL('../../../..', import.meta.url));
const templatesFolder = join(repository, 'conformance/templates');
const templateFiles = listFilesUnder(templatesFolder, () => true)
  .map((path) => relative(templatesFolder, path).replaceAll(sep, '/'))
  // This one configures the repository's own type check.
  .filter((path) => path !== 'tsconfig.json');

interface Variant {
  readonly flags: readonly string[];
  /** The files of the project before `init`. */
  readonly existing?: Readonly<Record<string, string>>;
  /** Each is laid over those before it. */
  readonly templates: readonly string[];
}

/** With bisim installed, `init` need not pack it. */
const existing = {
  'package.json': '{"type":"module","devDependencies":{"bisim":"file:bisim.tgz"}}',
};
const npmProject = ['project/npm', 'project/tools'];
const lock = ['lock/spec', 'lock/typescript'];

const variants: Readonly<Record<string, Variant>> = {
  'a new pnpm project': {
    flags: [],
    existing: { 'pnpm-lock.yaml': '' },
    templates: ['project/new', 'project/pnpm', 'project/tools', ...lock],
  },
  yarn: {
    flags: [],
    existing: { ...existing, 'yarn.lock': '' },
    templates: ['project/yarn', 'project/tools', ...lock],
  },
  bun: {
    flags: [],
    existing: { ...existing, 'bun.lock': '' },
    templates: ['project/bun', 'project/tools', ...lock],
  },
  pluscal: { flags: ['--pluscal'], existing, templates: [...npmProject, ...lock, 'lock/pluscal'] },
  async: { flags: ['--async'], existing, templates: [...npmProject, 'lease/typescript'] },
  postgres: {
    flags: ['--async', '--postgres'],
    existing,
    templates: [...npmProject, 'seats/typescript'],
  },
  'a cluster in typescript': { flags: ['--fuzz'], templates: ['cluster/typescript'] },
  'a cluster in c': { flags: ['--fuzz', '--language', 'c'], templates: ['cluster/c'] },
  ...Object.fromEntries(
    ['go', 'python', 'rust', 'java'].flatMap((language) => {
      const flags = ['--language', language];
      return [
        [`a lock in ${language}`, { flags, templates: ['lock/spec', `lock/${language}`] }],
        [
          `a cluster in ${language}`,
          { flags: ['--fuzz', ...flags], templates: [`cluster/${language}`] },
        ],
      ];
    }),
  ),
};

/** Maps each path in the project to its file under conformance/templates. */
function sourcesOf({ templates }: Variant): Map<string, string> {
  return new Map(
    [...templates, 'project/editor'].flatMap((template) =>
      templateFiles
        .filter((file) => file.startsWith(`${template}/`))
        .map((file) => [file.slice(template.length + 1).replace('_gitignore', '.gitignore'), file]),
    ),
  );
}

/** The part of a workflow that starts PostgreSQL. */
const service = /^ {4}services:[^]*?POSTGRES_URL: .*\n(?= {4}steps:)/m;

const toy = new ToyProject();
const parent = mkdtempSync(join(tmpdir(), 'bisim-templates-'));
afterAll(() => {
  toy.remove();
  rmSync(parent, { recursive: true, force: true });
});

/** Runs `init` in a new folder, which has the name of the template's package. */
async function runInit(variant: Variant) {
  const root = join(mkdtempSync(join(parent, 'variant-')), 'protocol');
  mkdirSync(root);
  for (const [path, text] of Object.entries(variant.existing ?? {}))
    writeFileSync(join(root, path), text);
  const project = { root, temporary: toy.temporary, cache: toy.cache };
  const args = ['init', ...variant.flags, '--json'];
  const { stdout } = await runInProcess(project, args, { npm_config_user_agent: '' });
  const { written, next } = initReportSchema.parse(JSON.parse(stdout));
  const texts = written
    .filter((path) => !path.endsWith('.tgz'))
    .map((path) => [path, readFileSync(join(root, path), 'utf8')] as const);
  return { next, files: new Map(texts) };
}

it('has no template file that no variant of init writes', () => {
  const used = new Set(Object.values(variants).flatMap((each) => [...sourcesOf(each).values()]));
  // initAgents.slow.test.ts checks the skill, whose links depend on the project.
  used.add('skills/bisim/SKILL.md');
  expect(templateFiles.filter((file) => !used.has(file))).toEqual([]);
});

it('has no template file that npm would omit from the package', () => {
  expect(templateFiles.filter((file) => /\/\.(gitignore|npmignore|npmrc)$/.test(file))).toEqual([]);
});

describe.each(Object.entries(variants))('init for %s', (_name, variant) => {
  let result: Awaited<ReturnType<typeof runInit>>;
  beforeAll(async () => {
    result = await runInit(variant);
  });

  it('writes every file of its templates, and no other', () => {
    const expected = [...sourcesOf(variant)].map(([path, file]) => [
      path,
      readFileSync(join(templatesFolder, file), 'utf8').replaceAll('\r\n', '\n'),
    ]);
    const actual = [...result.files].map(([path, text]) => [
      path,
      path === 'package.json'
        ? text.replace(/bisim-.+\.tgz/, 'bisim.tgz')
        : text.replace(service, ''),
    ]);
    expect(Object.fromEntries(actual)).toEqual(Object.fromEntries(expected));
  });

  it('writes manifests and a config that fit the example', () => {
    const { files, next } = result;
    expect([...modelsAreComplete(files), ...mutantsApply(files)]).toEqual([]);
    const config = files.get('bisim.config.ts')!;
    expect(/exec: '(.+?)'/.exec(config)?.[1]).toBe(/--exec "(.+)"/.exec(next.join('\n'))?.[1]);
    const [gapSettings] = /^ +\/\/.*\n.*\n +gaps: .*accept: \{/m.exec(configText([], []))!;
    expect(config.replaceAll(/\s+/g, ' ')).toContain(gapSettings.replaceAll(/\s+/g, ' '));
  });
});

it('names the packages that the PostgreSQL example needs, and starts its server in CI', async () => {
  const { files, next } = await runInit(variants['postgres']!);
  expect(files.get('.github/workflows/conformance.yml')).toMatch(service);
  expect(next[0]).toMatch(/install .*@types\/pg pg/);
});
