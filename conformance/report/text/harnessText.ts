/**
 * Formats the results of harnesses. A harness runs a whole system on the model's tours (paths that
 * together cover its state graph), on the counterexamples of spec mutants, and on random seeds. A
 * behaviour is "followed" if the system took all its steps; otherwise the first other step is its
 * "deviation".
 */
import { formatInteger } from '../../base/text/quantities.ts';
import type { HarnessFacts } from '../../results/verify/verifyRun.ts';

export function runsSummary({ tours, counterexamples, seeds }: HarnessFacts): string {
  const parts = [
    tours.run > 0 && `${tours.followed} of ${tours.run} paths through the model followed`,
    counterexamples.run > 0 &&
      `${counterexamples.followed} of ${counterexamples.run} mutants' counterexamples followed`,
    seeds > 0 && `${seeds} ${seeds === 1 ? 'seed' : 'seeds'}`,
  ];
  return parts.filter((part) => part !== false).join(', ') || 'no run';
}

export function countsSummary(counts: HarnessFacts['counts']): string {
  return Object.entries(counts)
    .map(([name, count]) => `${formatInteger(count)} ${name}`)
    .join(', ');
}
