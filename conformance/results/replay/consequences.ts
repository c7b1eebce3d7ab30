/** What the code alone can do, after it has diverged from its model. The schema describes the fields. */
import type { HistoryView } from '../history/evidence.ts';
import type { consequencesSchema } from '../schemas/consequences.ts';
import type { Infer } from '../schemas/fields.ts';

export type ReportedConsequences = Infer<typeof consequencesSchema>;
export type ViolatingPath = ReportedConsequences['violations'][number];
export type IllegalHistory = NonNullable<ReportedConsequences['history']>;
export type CodePath = Omit<ViolatingPath, 'properties' | 'locations'>;
export type SearchExtent = NonNullable<ReportedConsequences['historySearch']>;
export type Skip = ReportedConsequences['skipped'][number];

export interface Consequences extends ReportedConsequences {
  /** The picture of `history`, which the JSON omits. */
  readonly timeline?: HistoryView;
}

export function reportedConsequences({ timeline: _, ...rest }: Consequences): ReportedConsequences {
  return rest;
}
