/**
 * `bisim init --language` writes an example lock in another language, with an adapter through which
 * bisim replays the spec. Each example must pass as written, and fail once its code has a bug.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { lockExamples } from '../../../../conformance/ui/commands/init/examples.ts';
import { runInProcess } from '../../runInProcess.ts';
import { hasToolchain, noOptimizationEnvironment } from '../../toolchains.ts';
import { emptyProject, otherLanguages, testLockExamples } from './languageExamples.ts';

describe('init --language', () => {
  testLockExamples(otherLanguages(lockExamples));

  it.skipIf(!hasToolchain('go'))(
    'gives Go code a clock that only the adapter advances',
    { tags: 'full', timeout: 600_000 },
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
