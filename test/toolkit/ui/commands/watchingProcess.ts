/** A real process of a command with `--watch`, whose results a test can await. */
import { once } from 'node:events';
import { onTestFinished } from 'vitest';
import type { ToyProject } from '../../toyProject.ts';

const resultEnd =
  /^(ok|FAILED|INCONCLUSIVE|ERROR): .*\n(?:note: .*\n)?watching for changes.*\n\n$/m;

export function startWatching(
  project: ToyProject,
  args: readonly string[],
  environment: NodeJS.ProcessEnv = {},
) {
  const child = project.start([...args, '--watch'], environment);
  onTestFinished(() => void child.kill('SIGKILL'));
  let [stdout, stderr] = ['', ''];
  child.stdout!.on('data', (chunk: Buffer) => (stdout += chunk.toString()));
  child.stderr!.on('data', (chunk: Buffer) => (stderr += chunk.toString()));
  const exited = once(child, 'close').then(([code]) => code as number | null);
  const printed = (stream: 'stdout' | 'stderr') =>
    Promise.race([
      once(child[stream]!, 'data'),
      exited.then(() => Promise.reject(new Error(`the watcher has ended:\n${stdout}${stderr}`))),
    ]);
  return {
    child,
    exited,
    /** The next result, with all that was printed since the previous one. */
    async result() {
      while (!resultEnd.test(stdout)) await printed('stdout');
      const result = { verdict: resultEnd.exec(stdout)![1]!, stdout, stderr };
      [stdout, stderr] = ['', ''];
      return result;
    },
    async progress(text: string) {
      while (!stderr.includes(text)) await printed('stderr');
    },
    get rest() {
      return stdout + stderr;
    },
  };
}
