/**
 * Formats the results of harnesses. A harness runs a whole system on the model's tours (paths that
 * together cover its state graph), on the counterexamples of spec mutants, and on random seeds. A
 * behaviour is "followed" if the system took all its steps; otherwise the first other step is its
 * "deviation".
 */
import { counted, formatInteger } from '../../base/text/quantities.ts';
import type { HarnessFacts } from '../../results/verify/verifyRun.ts';

export function runsSummary({ tours, counterexamples, seeds, verdict }: HarnessFacts): string {
  const leftCount = tours.run - tours.followed;
  const allowance = verdict === 'ok' ? ', as the test allows' : '';
  const left = leftCount === 0 ? '' : ` (${leftCount} left the path early${allowance})`;
  const parts = [
    seeds > 0 && counted(seeds, 'random run'),
    tours.run > 0 && `${counted(tours.run, 'run')} along a model's path${left}`,
    counterexamples.run > 0 &&
      `${counted(counterexamples.run, 'attempt')} to provoke a mutant's bug`,
  ];
  return parts.filter((part) => part !== false).join(', ') || 'no run';
}

export function countsSummary(counts: HarnessFacts['counts']): string {
  return Object.entries(counts)
    .map(([name, count]) => `${formatInteger(count)} ${name}`)
    .join(', ');
}
