/** `bisim init --agents` installs a skill that is valid, and whose links and commands work. */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { exitCodes } from '../../../../conformance/base/verdict/exitCodes.ts';
import { initReportSchema } from '../../../../conformance/results/schemas/initReport.ts';
import { relativeLinksOf } from '../../../repository/rules/links.ts';
import { runInProcess } from '../../runInProcess.ts';
import { ToyProject } from '../../toyProject.ts';

const repository = resolve(import.meta.dirname, '../../../..');
const skillPath = '.agents/skills/bisim/SKILL.md';
const tasksPath = '.vscode/tasks.json';
const shipped = readFileSync(
  join(repository, 'conformance/templates/skills/bisim/SKILL.md'),
  'utf8',
);

const projects: ToyProject[] = [];
afterAll(() => projects.forEach((project) => project.remove()));

function newProject({ isInstalled = true } = {}): ToyProject {
  const project = new ToyProject();
  projects.push(project);
  rmSync(join(project.root, 'node_modules'), { recursive: true, force: true });
  if (!isInstalled) return project;
  mkdirSync(join(project.root, 'node_modules'));
  symlinkSync(repository, join(project.root, 'node_modules/bisim'));
  return project;
}

async function install(project: ToyProject, folder = '.') {
  const { stdout } = await runInProcess(project, ['init', folder, '--agents', '--json']);
  return initReportSchema.parse(JSON.parse(stdout));
}

function linkTargets(path: string): string[] {
  const links = relativeLinksOf(readFileSync(path, 'utf8'));
  expect(links.length).toBeGreaterThan(10);
  return links.map((link) => resolve(dirname(path), decodeURI(link.split('#')[0]!)));
}

describe('the skill', () => {
  it('has the front matter that the Agent Skills format requires', () => {
    const fields = parse(/^---\n([^]*?)\n---\n/.exec(shipped)![1]!) as Record<string, string>;
    expect(Object.keys(fields)).toEqual(['name', 'description', 'license', 'compatibility']);
    expect(fields['name']).toBe(skillPath.split('/').at(-2));
    expect(fields['description']!.length).toBeLessThanOrEqual(1024);
    expect(fields['compatibility']!.length).toBeLessThanOrEqual(500);
  });

  it('explains every exit code', () => {
    const listed = [...shipped.matchAll(/^\| (\d+) /gm)].map(([, code]) => Number(code));
    expect(new Set(listed)).toEqual(new Set(Object.values(exitCodes)));
  });

  it('names only commands and flags that exist', async () => {
    const project = newProject();
    const commands = [...shipped.matchAll(/`npx bisim ([a-z]+)([^`]*)`/g)];
    expect(commands.length).toBeGreaterThan(5);
    for (const [, command, rest] of commands) {
      const { stdout, exitCode } = await runInProcess(project, [command!, '--help-all']);
      expect(exitCode).toBe(0);
      expect(stdout).toContain(`bisim ${command}`);
      for (const flag of rest!.match(/--[a-z-]+/g) ?? []) expect(stdout).toContain(flag);
    }
  });
});

describe('init --agents', () => {
  it.each(['.', 'packages/a pool'])('links from %s to the installed manual', async (folder) => {
    const project = newProject();
    expect((await install(project, folder)).written).toEqual([skillPath, tasksPath]);
    for (const target of linkTargets(join(project.root, folder, skillPath))) {
      expect(target).toContain(join(project.root, 'node_modules/bisim/docs'));
      expect(existsSync(target), target).toBe(true);
    }
  });

  it('links to the running copy, and says so, if the project has none', async () => {
    const project = newProject({ isInstalled: false });
    expect((await install(project)).notes[0]).toContain('not installed');
    expect(linkTargets(join(project.root, skillPath)).filter((each) => !existsSync(each))).toEqual(
      [],
    );
  });

  it("also writes into an agent's own folder if the project has it", async () => {
    const project = newProject();
    project.write({ '.claude': 'a file' });
    await install(project);
    rmSync(join(project.root, '.claude'));
    mkdirSync(join(project.root, '.claude'));
    expect((await install(project)).written).toEqual(['.claude/skills/bisim/SKILL.md']);
    expect((await install(project)).written).toEqual([]);
  });

  it.each([
    ['.claude/skills', '../.agents/skills'],
    ['.claude/skills/bisim', '../../.agents/skills/bisim'],
  ])('writes one skill if %s is a link to the shared folder', async (link, target) => {
    const project = newProject();
    mkdirSync(dirname(join(project.root, link)), { recursive: true });
    symlinkSync(target, join(project.root, link));
    expect((await install(project)).written).toEqual([skillPath, tasksPath]);
    expect(existsSync(join(project.root, '.claude/skills/bisim/SKILL.md'))).toBe(true);
    expect((await install(project)).written).toEqual([]);
  });

  it('links to the manual from the real place of a folder that is a link', async () => {
    const project = newProject();
    const real = join(project.root, 'packages/pool');
    mkdirSync(real, { recursive: true });
    symlinkSync(real, join(project.root, 'pool'));
    await install(project, 'pool');
    expect(linkTargets(join(real, skillPath)).filter((each) => !existsSync(each))).toEqual([]);
  });

  it('keeps an edited skill, and writes nothing', async () => {
    const project = newProject();
    project.write({ [skillPath]: 'mine' });
    expect((await runInProcess(project, ['init', '--agents'])).exitCode).toBe(2);
    expect(readFileSync(join(project.root, skillPath), 'utf8')).toBe('mine');
    expect(existsSync(join(project.root, tasksPath))).toBe(false);
  });

  it("keeps the project's own tasks", async () => {
    const project = newProject();
    project.write({ [tasksPath]: '{}' });
    const { written, notes } = await install(project);
    expect(written).toEqual([skillPath]);
    expect(notes[0]).toContain(`${tasksPath} is kept`);
  });

  it('writes nothing through a link that leaves the project', async () => {
    const [project, outside] = [newProject(), join(newProject().root, 'outside')];
    mkdirSync(outside);
    symlinkSync(outside, join(project.root, '.vscode'));
    expect((await install(project)).written).toEqual([skillPath]);
    rmSync(join(project.root, '.agents'), { recursive: true });
    symlinkSync(outside, join(project.root, '.agents'));
    expect((await runInProcess(project, ['init', '--agents'])).exitCode).toBe(2);
    expect(readdirSync(outside)).toEqual([]);
  });
});
