/** GitHub runs workflows only from the root of a repository, which need not be the folder of `init`. */
import { execFileSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { initReportSchema } from '../../../../conformance/results/schemas/initReport.ts';
import { init, writeProject } from '../../../../conformance/ui/commands/init/init.ts';
import { readTemplate } from '../../../../conformance/ui/commands/init/templates.ts';
import { workflowPath } from '../../../../conformance/ui/commands/init/workflow.ts';

const parent = realpathSync(mkdtempSync(join(tmpdir(), 'bisim-workflow-')));
afterAll(() => rmSync(parent, { recursive: true, force: true }));

const emptyFolder = (): string => mkdtempSync(join(parent, 'folder-'));

function repository(): string {
  const root = emptyFolder();
  mkdirSync(join(root, '.git'));
  return root;
}

/** Runs `init` in a project that has bisim installed, so that it need not be packed. */
async function initIn(cwd: string, folder: string, lockfile = 'package-lock.json') {
  mkdirSync(join(cwd, folder), { recursive: true });
  writeFileSync(join(cwd, folder, 'package.json'), '{"dependencies":{"bisim":"file:bisim.tgz"}}');
  writeFileSync(join(cwd, folder, lockfile), '');
  const { report, text } = await init({ folder, cwd, version: '0.0.0' });
  const workflow = readFileSync(join(cwd, folder, workflowPath), 'utf8');
  return { ...initReportSchema.parse(report), text, workflow };
}

interface Job {
  readonly defaults?: { readonly run: Readonly<Record<string, string>> };
  readonly steps: readonly { readonly with?: Readonly<Record<string, string>> }[];
}

function pathsIn(workflow: string) {
  const { defaults, steps } = (parse(workflow) as { jobs: { verify: Job } }).jobs.verify;
  const inputs = (name: string): string[] => steps.flatMap((step) => step.with?.[name] ?? []);
  return {
    directory: defaults?.run['working-directory'],
    lockfiles: inputs('cache-dependency-path'),
    actionPaths: inputs('path'),
  };
}

/** Runs the commands that `init` printed to move the workflow and to enter the project. */
function followAdvice(cwd: string, { text, next }: { text: string; next: string[] }): string {
  const [move] = /mkdir -p [^]*\.yml'?$/m.exec(text)!;
  const script = `${move} && ${next[0]} && printf %s "$PWD"`;
  return execFileSync('sh', ['-c', script], { cwd, encoding: 'utf8' });
}

describe('the workflow of init', () => {
  const template = readTemplate({ template: 'project/npm', path: workflowPath });

  it('stays in place outside a repository', async () => {
    const { workflow, workflowMove, notes } = await initIn(emptyFolder(), 'protocol');
    expect([workflow, workflowMove, notes]).toEqual([template, undefined, []]);
  });

  it('stays in place at the root of a repository, even inside another', async () => {
    const root = repository();
    mkdirSync(join(root, 'submodule'));
    writeFileSync(join(root, 'submodule/.git'), 'gitdir: ../.git/modules/submodule\n');
    for (const folder of ['.', 'submodule']) {
      const { workflow, workflowMove } = await initIn(root, folder);
      expect([workflow, workflowMove]).toEqual([template, undefined]);
    }
  });

  it.each(['package-lock.json', 'pnpm-lock.yaml'])(
    'is written for a subfolder with a %s, and nothing is written outside it',
    async (lockfile) => {
      const root = repository();
      const { workflow, workflowMove } = await initIn(root, 'packages/lock', lockfile);
      expect(pathsIn(workflow)).toEqual({
        directory: './packages/lock',
        lockfiles: [`**/${lockfile}`],
        actionPaths: ['./packages/lock/.bisim-cache', './packages/lock/reports/'],
      });
      expect(workflowMove).toEqual({
        from: join(root, 'packages/lock', workflowPath),
        to: join(root, '.github/workflows/conformance-packages-lock.yml'),
      });
      expect(readdirSync(root).sort()).toEqual(['.git', 'packages']);
    },
  );

  it('belongs at the root of a worktree, whose .git is a file', async () => {
    const worktree = join(repository(), 'worktree');
    mkdirSync(worktree);
    writeFileSync(join(worktree, '.git'), 'gitdir: ../.git/worktrees/worktree\n');
    const { workflow, workflowMove } = await initIn(worktree, 'lock');
    expect(pathsIn(workflow).directory).toBe('./lock');
    expect(workflowMove?.to).toBe(join(worktree, '.github/workflows/conformance-lock.yml'));
  });

  it('belongs to the repository that a symbolic link leads into', async () => {
    const [root, elsewhere] = [repository(), emptyFolder()];
    mkdirSync(join(root, 'packages'));
    symlinkSync(join(root, 'packages'), join(elsewhere, 'link'));
    expect(pathsIn((await initIn(elsewhere, 'link/lock')).workflow).directory).toBe(
      './packages/lock',
    );
  });

  it.each<[name: string, directory?: string, glob?: string]>([
    ['my protocol'],
    ['2024'],
    ['#a: b, {c} &d'],
    ['!it\'s "$HOME" $& `x`'],
    ['协议\u2028'],
    ['[id]*?\\', '[id]*?\\', '[[]id][*][?]\\\\'],
    ['a\n    path: b', 'a\n    path: b', 'a?    path: b'],
    ['${{ github.sha }}', "${{ '${{' }} github.sha }}"],
  ])('keeps the folder name %j as text', async (name, directory = name, glob = directory) => {
    const root = repository();
    const result = await initIn(root, name);
    expect(pathsIn(result.workflow)).toMatchObject({
      directory: `./${directory}`,
      actionPaths: [`./${glob}/.bisim-cache`, `./${glob}/reports/`],
    });
    expect(followAdvice(root, result)).toBe(join(root, name));
    expect(readFileSync(result.workflowMove!.to, 'utf8')).toBe(result.workflow);
  });

  it('is not moved onto the workflow of another project', async () => {
    const root = repository();
    followAdvice(root, await initIn(root, 'a/b'));
    const { workflowMove } = await initIn(root, 'a-b');
    expect(workflowMove?.to).toBe(join(root, '.github/workflows/conformance-a-b-2.yml'));
  });

  it('is not written again by an addition, once it has been moved', async () => {
    const root = repository();
    followAdvice(root, await initIn(root, 'lock'));
    const addition = { files: { 'more.txt': '' }, isAddition: true, notes: [], bisimCommands: [] };
    const { report } = await writeProject(
      { folder: 'lock', cwd: root, version: '0.0.0' },
      addition,
    );
    expect(report).not.toHaveProperty('workflowMove');
    expect(existsSync(join(root, 'lock', workflowPath))).toBe(false);
  });
});
