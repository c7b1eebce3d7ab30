/**
 * Tells a program that will never greet, such as a server, from one that is still being built. Both
 * are silent, but a build either uses the CPU or waits in a known tool, for a download or a daemon.
 */
import { execFile } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';

export const idleSeconds = 6;
const sampleMs = 500;
const windowSamples = (idleSeconds * 1000) / sampleMs;
/** An idle server still wakes up at times. */
const busySamplesMax = 2;

const buildTool =
  /^(\S*\/)?(go|cargo|rustup|git|curl|mvnd?|gradlew?|sbt|dotnet|bazel|make|mix|npm|npx|pnpm|yarn|uvx?|pip3?|poetry|nix|docker|podman|kubectl|ssh)(\s|$)|^(\S*\/)?java\s.*(plexus\.classworlds|org\.gradle|gradle-wrapper|sbt-launch)/;
const shell = /^(\S*\/)?(ba|da|z|k)?sh(\s|$)/;

interface Task {
  readonly pid: string;
  readonly parent: string;
  readonly state: string;
  readonly cpuTime: string;
  readonly command: string;
}

/** The processes of a group, and on Linux each of their threads. */
async function tasksOf(group: number): Promise<Task[]> {
  const threads = process.platform === 'linux' ? ['-L'] : [];
  const columns = ['pgid', 'pid', 'ppid', 'stat', 'time', 'args'].flatMap((id) => ['-o', `${id}=`]);
  const { stdout } = await promisify(execFile)('ps', ['-A', '-ww', ...threads, ...columns], {
    maxBuffer: 256 << 20,
  });
  return stdout.split('\n').flatMap((line) => {
    if (Number.parseInt(line, 10) !== group) return [];
    const [, pid = '', parent = '', state = '', cpuTime = '', ...words] = line.trim().split(/\s+/);
    return [{ pid, parent, state, cpuTime, command: words.join(' ') }];
  });
}

/** A tool that has started the program, as `go run` does, is no longer building it. */
function isWorking({ pid, parent, state, command }: Task, tasks: readonly Task[]): boolean {
  if (/^[RDU]/.test(state)) return true;
  if (tasks.some((each) => each.parent === pid)) return false;
  const isInScript = tasks.some((each) => each.pid === parent && shell.test(each.command));
  return buildTool.test(command) || (isInScript && /^(\S*\/)?sleep\s/.test(command));
}

/** Returns true once the process group has been idle, or false at the signal or if `ps` cannot tell. */
export async function staysIdle(group: number, signal: AbortSignal): Promise<boolean> {
  const samples: boolean[] = [];
  let previous = '';
  try {
    for (;;) {
      await sleep(sampleMs, undefined, { signal });
      const tasks = await tasksOf(group);
      if (tasks.length === 0) return false;
      const usage = tasks.map(({ pid, cpuTime }) => `${pid} ${cpuTime}`).join();
      samples.push(usage !== previous || tasks.some((task) => isWorking(task, tasks)));
      previous = usage;
      const busySamples = samples.slice(-windowSamples).filter(Boolean).length;
      if (samples.length >= windowSamples && busySamples <= busySamplesMax) return !signal.aborted;
    }
  } catch {
    return false;
  }
}
