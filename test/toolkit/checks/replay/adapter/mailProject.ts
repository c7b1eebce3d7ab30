/**
 * A test project with Mail.tla and its adapter, the child process through which `bisim replay
 * --exec` drives the code. The adapter logs its process IDs and the requests that it receives.
 */
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { replayReportSchema } from '../../../../../conformance/results/schemas/replayReport.ts';
import { shellWord } from '../../../../../conformance/base/text/shellWord.ts';
import { runInProcess } from '../../../runInProcess.ts';
import { testJar } from '../../../tlcPresent.ts';
import { ToyProject } from '../../../toyProject.ts';
import { casesFolder } from '../../../transcripts/runner/inputs.ts';

const readFixture = (name: string): string =>
  readFileSync(join(casesFolder, 'replay/mail', name), 'utf8');

/** The command line of the adapter, with the named faults and options switched on. */
export const adapter = (...faults: string[]): string =>
  [process.execPath, 'mail.mjs', ...faults].map(shellWord).join(' ');

export class MailProject {
  readonly toy = new ToyProject({
    'mail/Mail.tla': readFixture('Mail.tla'),
    'mail/Mail.cfg': readFixture('Mail.cfg'),
    'mail.mjs': readFixture('mail.mjs'),
  });

  async run(args: readonly string[]) {
    this.clearLogs();
    return runInProcess(this.toy, args, { TLA2TOOLS_JAR: (await testJar()).path });
  }

  async replay(command: string, ...flags: string[]) {
    const result = await this.run([
      'replay',
      'mail/Mail.tla',
      '--exec',
      command,
      '--json',
      ...flags,
    ]);
    if (result.exitCode !== 0 && result.exitCode !== 1) throw new Error(result.stderr);
    const report = replayReportSchema.parse(JSON.parse(result.stdout));
    return { ...result, report, failure: report.failures[0] };
  }

  clearLogs(): void {
    for (const name of ['pids', 'requests', 'hanging'])
      rmSync(join(this.toy.root, name), { force: true });
  }

  readLines(name: string): string[] {
    const path = join(this.toy.root, name);
    return existsSync(path) ? readFileSync(path, 'utf8').trimEnd().split('\n') : [];
  }

  /** Returns the IDs of the last run's processes that are still alive. */
  runningProcessIds(): string[] {
    return this.readLines('pids').filter((pid) => isAlive(Number(pid)));
  }
}

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    // A zombie counts as dead, because a container without an init process never reaps orphans.
    return !existsSync('/proc') || !/\) Z /.test(readFileSync(`/proc/${pid}/stat`, 'utf8'));
  } catch {
    return false;
  }
}
