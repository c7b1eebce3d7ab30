/**
 * `bisim init --language` writes an example lock in another language, with an adapter through which
 * bisim replays the spec. Each example must pass as written, and fail once its code has a bug.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { lockExamples, type Language } from '../../../../conformance/ui/commands/init/examples.ts';
import { commandWords } from '../../../../conformance/checks/replay/exec/commandWords.ts';
import { runInProcess } from '../../runInProcess.ts';
import { hasJava, testJar } from '../../tlcPresent.ts';
import { hasToolchain, noOptimizationEnvironment } from '../../toolchains.ts';
import { ToyProject } from '../../toyProject.ts';

/** Each bug lets the holder of the lock request it again. */
const bugs: Record<Language, readonly [file: string, find: string, replace: string]> = {
  go: ['adapter/lock.go', 'if client == l.holder {', 'if false {'],
  python: ['adapter/lock.py', 'client == self.holder or ', ''],
  rust: ['adapter/src/lock.rs', 'self.holder.as_deref() == Some(client) || ', ''],
  java: ['adapter/Adapter.java', 'client.equals(holder) || ', ''],
};

/** testing/synctest came with Go 1.25. */
const hasSynctest = spawnSync('go', ['list', 'testing/synctest'], { stdio: 'ignore' }).status === 0;

const cacheOwner = new ToyProject();
const projects = [cacheOwner];
afterAll(() => projects.forEach((project) => project.remove()));

function emptyProject(): ToyProject {
  const project = new ToyProject({}, cacheOwner.cache);
  projects.push(project);
  for (const name of ['bisim.config.ts', 'package.json', 'specs', 'src', 'test'])
    rmSync(join(project.root, name), { recursive: true, force: true });
  return project;
}

describe('init --language', () => {
  for (const language of Object.keys(bugs) as Language[]) {
    it.skipIf(!hasJava || !hasToolchain(language))(
      `writes an example in ${language} that conforms, and that catches a bug`,
      { timeout: 600_000 },
      async () => {
        const project = emptyProject();
        const environment = { ...noOptimizationEnvironment, TLA2TOOLS_JAR: (await testJar()).path };
        const { stdout } = await runInProcess(project, ['init', '--language', language]);
        const replay = [...commandWords(/bisim (replay .*)/.exec(stdout)![1]!), '--steps', '200'];
        // Build in advance: on a busy machine, the first build can exceed the adapter's startup
        // timeout.
        const [program, ...args] = commandWords(lockExamples[language].command);
        const env = { ...process.env, ...environment };
        if (language === 'go' || language === 'rust')
          execFileSync(program!, args, { cwd: project.root, env, input: '' });
        const passed = await runInProcess(project, replay, environment);
        expect(passed.stdout + passed.stderr).toMatch(/conforms: .* (\d+) of \1 edges/);
        const [file, find, replace] = bugs[language];
        const code = readFileSync(join(project.root, file), 'utf8');
        project.write({ [file]: code.replace(find, replace) });
        const failed = await runInProcess(project, replay, environment);
        expect(failed.stdout).toContain('forbidden: the code can do Ask(');
        expect(failed.exitCode).toBe(1);
      },
    );
  }

  it.skipIf(!hasSynctest)(
    'gives Go code a clock that only the adapter advances',
    async () => {
      const project = emptyProject();
      await runInProcess(project, ['init', '--language', 'go']);
      project.write({
        'adapter/main.go': `package main

import "time"

type Job struct {
	began time.Time
	fired bool
}

func main() {
	start := func(struct{}, []any) *Job {
		job := &Job{began: time.Now()}
		time.AfterFunc(2*time.Hour, func() { job.fired = true })
		go func() { select {} }()
		return job
	}
	tick := func(*Job, struct{}) bool { advance(time.Hour); return true }
	observe := func(job *Job) []any { return []any{time.Since(job.began).Hours(), job.fired} }
	withVirtualClock(func() { serve(start, map[string]func(*Job, struct{}) bool{"Tick": tick}, observe) })
}
`,
      });
      const output = execFileSync('go', ['run', './adapter'], {
        cwd: project.root,
        env: { ...process.env, ...noOptimizationEnvironment },
        input: '{"start":[],"steps":[{"action":"Tick"},{"action":"Tick"}]}\n',
        encoding: 'utf8',
      });
      const states = [...output.matchAll(/^@bisim {"state":(.*)}$/gm)].map(([, state]) => state);
      expect(states).toEqual(['[0,false]', '[1,false]', '[2,true]']);
    },
    600_000,
  );

  it('keeps an existing go.mod, and refuses to run twice', async () => {
    const project = emptyProject();
    project.write({ 'go.mod': 'module mine\n' });
    expect((await runInProcess(project, ['init', '--language', 'go'])).exitCode).toBe(0);
    expect(readFileSync(join(project.root, 'go.mod'), 'utf8')).toBe('module mine\n');
    expect((await runInProcess(project, ['init', '--language', 'python'])).exitCode).toBe(2);
    expect(existsSync(join(project.root, 'adapter/main.py'))).toBe(false);
  });
});
