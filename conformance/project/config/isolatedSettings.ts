/** Evaluates each version of a config in a new thread, so that it leaves nothing in a watcher. */
import { stampFiles } from '../../base/cache/contentHash.ts';
import { codeClosure } from '../../base/userCode/codeClosure.ts';
import { resolveWorkerPath, WorkerPool } from '../tasks/workerPool.ts';
import type { ProjectSettings } from './projectSettings.ts';

const timeoutMs = 120_000;
const latestByPath = new Map<string, { stamp: string; settings: Promise<ProjectSettings> }>();

export function isolatedSettings(path: string): Promise<ProjectSettings> {
  const stamp = stampFiles(codeClosure(path).files);
  const latest = latestByPath.get(path);
  if (latest?.stamp === stamp) return latest.settings;
  const settings = evaluateInThread(path);
  latestByPath.set(path, { stamp, settings });
  // It may have failed for want of a package.
  settings.catch(() => latestByPath.delete(path));
  return settings;
}

function evaluateInThread(path: string): Promise<ProjectSettings> {
  const worker = resolveWorkerPath('./settingsWorker.js', import.meta.url);
  const pool = new WorkerPool<string, ProjectSettings>({ path: worker, threads: 1 });
  return pool.run(path, { stop: AbortSignal.timeout(timeoutMs) }).finally(() => pool.close());
}
