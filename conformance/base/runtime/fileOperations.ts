/** File operations are real, and must not lose a race against a virtual timeout. */
import { nodeBinding } from './nodeBinding.ts';
import { wrapMethod } from './wrapMethod.ts';

interface Job {
  ondone: (...args: unknown[]) => unknown;
}

let runningJobs: Set<Job> | undefined;

/** Node reads or writes a whole file in a single job, which it does not list as an active resource. */
export function trackFileJobs(): void {
  if (runningJobs !== undefined) return;
  const jobs = (runningJobs = new Set<Job>());
  for (const [name, kind] of Object.entries(nodeBinding('fs'))) {
    if (!name.endsWith('Job')) continue;
    wrapMethod((kind as { prototype: Job }).prototype, 'run', (job, args, run) => {
      const refusal = run(...args);
      if (refusal !== undefined) return refusal;
      jobs.add(job);
      wrapMethod(job, 'ondone', (_, results, finish) => {
        jobs.delete(job);
        return finish(...results);
      });
      return undefined;
    });
  }
}

export function isUsingFiles(): boolean {
  if (runningJobs?.size) return true;
  return process.getActiveResourcesInfo().some((name) => /^(FSReq|CloseReq)/.test(name));
}
