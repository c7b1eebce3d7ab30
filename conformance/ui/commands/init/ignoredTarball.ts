/** Notices if Git ignores the tarball from which CI installs bisim, as GitHub's rules for Node do. */
import { spawnSync, type SpawnSyncReturns } from 'node:child_process';
import { existsSync, mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { findGitRoot } from '../../../base/io/findUpwards.ts';
import { portablePath } from '../../../base/io/portablePath.ts';
import { printable } from '../../../base/text/printable.ts';
import { shellWord } from '../../../base/text/shellWord.ts';
import { manifestIn, type HostProject } from './hostProject.ts';

const gitTimeoutMs = 10_000;

/** `packed` is the tarball that `init` provides, if the project has none of its own. */
export function ignoredTarballNotes(host: HostProject, packed: string | undefined): string[] {
  const { folder, homes } = host;
  const paths = packed === undefined ? homes.flatMap(tarballsOf) : [join(folder, packed)];
  return paths
    .filter((path) => existsSync(path))
    .flatMap((path) => {
      const name = portablePath(folder, path);
      const rule = findIgnoringRule(host, name);
      if (rule === undefined) return [];
      return `CI installs from ${name}, but Git ignores it (${printable(rule)}). Add it anyway:\n  git add --force ${shellWord(name)}`;
    });
}

function tarballsOf(home: string): string[] {
  const { dependencies, devDependencies } = manifestIn(home);
  const source = devDependencies?.['bisim'] ?? dependencies?.['bisim'] ?? '';
  return /\.(tgz|tar\.gz)$/.test(source) ? [resolve(home, source.replace(/^file:/, ''))] : [];
}

/** Only Git knows all its rules. Without Git, there is no finding. */
function findIgnoringRule({ folder, workspace }: HostProject, path: string): string | undefined {
  if (findGitRoot(realpathSync(folder)) !== undefined) return checkIgnore(folder, path, []);
  // A project may have its .gitignore before its repository, so an empty one stands in.
  const standIn = mkdtempSync(join(tmpdir(), 'bisim-git-'));
  try {
    const options = [`--git-dir=${standIn}`, `--work-tree=${workspace ?? folder}`];
    git(folder, [`--git-dir=${standIn}`, 'init', '--bare', '--template=']);
    return checkIgnore(folder, path, options);
  } finally {
    rmSync(standIn, { recursive: true, force: true });
  }
}

function checkIgnore(folder: string, path: string, options: readonly string[]): string | undefined {
  const args = [...options, 'check-ignore', '--verbose', '--stdin', '-z'];
  const { status, stdout } = git(folder, args, `./${path}\0`);
  if (status !== 0) return undefined;
  const [source, line, pattern = ''] = stdout.split('\0');
  return pattern.startsWith('!') ? undefined : `${source}:${line} has ${pattern}`;
}

/** A repository can name any program as its file monitor, and `init` runs nothing of its host. */
function git(cwd: string, args: readonly string[], input = ''): SpawnSyncReturns<string> {
  const options = { cwd, input, encoding: 'utf8', timeout: gitTimeoutMs } as const;
  return spawnSync('git', ['-c', 'core.fsmonitor=', ...args], options);
}
