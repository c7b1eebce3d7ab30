/**
 * Confines the processes and threads that the code starts. Each runs as `childPlan.ts` decides, and one
 * that runs Node also loads `childGuard.ts`. That reports a refusal in a file, because the code may ignore
 * its child's exit code and output.
 */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { resolveWorkerPath } from '../../installation/bundle.ts';
import type { ChildRequest, Start } from '../../runtime/interceptChildren.ts';
import { usageError } from '../errors.ts';
import { callerLine } from '../refusal.ts';
import type { ScratchAddress } from './childEnvironment.ts';
import { planChild, type ChildPlan, type ChildRights } from './childPlan.ts';

/** The part of a run that starts a child. */
export interface Parent extends ChildRights {
  fail(error: Error): void;
  /** `child` is a phrase such as "the child process started at migrate.ts:4". */
  noteChild(child: string): void;
}

/** The value of `orderVariable`. The password stays out of the files. */
export interface ChildOrder extends Pick<ChildRights, 'mayRead'> {
  readonly address: ScratchAddress | undefined;
  readonly factsFile: string;
  readonly reportFile: string;
}

export const orderVariable = 'BISIM_POSTGRES_GUARD';

/** For each running child, a function that reads its report and removes its files. */
const running = new Map<() => void, Parent>();

/** A child that outlives its run can no longer report, but stays confined. */
export function collectReports(isEnded: (parent: Parent) => boolean): void {
  for (const [collect, parent] of running) if (isEnded(parent)) collect();
}

function planOrFail(request: ChildRequest, parent: Parent, child: string): ChildPlan {
  try {
    return planChild(request, parent, child);
  } catch (error) {
    parent.fail(error as Error);
    throw error;
  }
}

export function confineChild(parent: Parent, request: ChildRequest, start: Start): void {
  const child = `the ${request.args.length === 0 ? 'thread' : 'child process'} started at ${callerLine()}`;
  const plan = planOrFail(request, parent, child);
  if (!plan.isHarmless) parent.noteChild(child);
  const folder = mkdtempSync(join(tmpdir(), 'bisim-child-'));
  const order: ChildOrder = {
    address: parent.target?.address,
    mayRead: parent.mayRead,
    factsFile: join(folder, 'facts.json'),
    reportFile: join(folder, 'refusals.jsonl'),
  };
  if (parent.target) writeFileSync(order.factsFile, JSON.stringify(parent.target.facts));
  const collect = (): void => {
    running.delete(collect);
    const report = existsSync(order.reportFile) ? readFileSync(order.reportFile, 'utf8') : '';
    rmSync(folder, { recursive: true, force: true });
    if (report === '') return;
    const [message, next] = JSON.parse(report.split('\n')[0]!) as [string, string];
    parent.fail(usageError(`in ${child}, ${message}`, next));
  };
  const guard = pathToFileURL(resolveWorkerPath('./childGuard.js', import.meta.url));
  const env = {
    ...plan.env,
    NODE_OPTIONS: `--import=${guard.href} ${plan.env['NODE_OPTIONS'] ?? ''}`,
    [orderVariable]: JSON.stringify(order),
  };
  running.set(collect, parent);
  const started = start({ args: plan.args, env });
  if ('status' in started) collect();
  else started.prependOnceListener('exit', collect);
}
