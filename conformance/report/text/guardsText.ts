/** Formats the guards that forbid no step of the replayed models. */
import type { GuardsReport } from '../../results/schemas/verifyReport.ts';
import { listOf } from '../../base/text/quantities.ts';
import { groupedBy } from '../../base/collections/groupBy.ts';
import { idleGuardText, modelsShownMax } from '../../results/verify/labels.ts';

const guardsShownMax = 10;

/** New guards are among the gaps, and recorded ones are only counted, so that they hide no other. */
export function guardLines({ total, idle, unmeasured }: GuardsReport, verbose: boolean): string[] {
  const others = idle.filter(({ status }) => status !== 'new');
  const shown = verbose
    ? others
    : others.filter(({ status }) => status === 'unrecorded').slice(0, guardsShownMax);
  const hint = shown.length < others.length ? ' (see --verbose)' : '';
  const needed = `${total - idle.length} of ${total} needed to forbid a step in a replayed model`;
  return [
    ...(total === 0 ? [] : [needed + hint]),
    ...shown.map((guard) => `forbids no step: ${idleGuardText(guard)}`),
    ...(idle.some(({ status }) => status === 'unrecorded')
      ? [
          'the code may lack these; check that, and run verify --record so that any new one is a gap',
        ]
      : []),
    ...groupedBy(unmeasured, ({ reason }) => reason).map((group) => {
      const models = group.map(({ model }) => model);
      return `not measured in ${listOf(models, modelsShownMax)}: ${group[0]!.reason}`;
    }),
  ];
}
