/** The one list of everything that qualifies the verdict on a model. */
import type { Gap } from '../../base/verdict/findings.ts';
import { quoting, type Problem } from '../../results/problem.ts';
import type { SharedGap } from './checkTypes.ts';

/** A warning or note, a gap, or both if they say the same. */
export interface Caveat {
  readonly problem?: Problem;
  /** Set if a pass covers less than the user asked for. */
  readonly gap?: Gap | undefined;
  /** Set if another model of models.json may close the gap, which is therefore accepted. */
  readonly shared?: SharedGap;
}

export function caveat(severity: 'warning' | 'note', remark: Gap | string, kind?: string): Caveat {
  const gap = typeof remark === 'string' ? undefined : remark;
  const text = typeof remark === 'string' ? remark : remark.text;
  return {
    gap,
    problem: { kind: kind ?? gap?.id ?? 'model', severity, ...quoting(text), places: [] },
  };
}

export const warning = (remark: Gap | string): Caveat => caveat('warning', remark);
export const note = (remark: Gap | string): Caveat => caveat('note', remark);

export const gapsAmong = (caveats: readonly Caveat[]): Gap[] =>
  caveats.flatMap(({ gap }) => gap ?? []);

export const problemsAmong = (caveats: readonly Caveat[]): Problem[] =>
  caveats.flatMap(({ problem, gap }) =>
    problem && gap ? { ...problem, restatesGap: true } : (problem ?? []),
  );

/** Only `bisim check` tells notes from warnings. Every other entry point warns of both. */
export const warningsAmong = (caveats: readonly Caveat[]): Problem[] =>
  problemsAmong(caveats).map((problem) => ({ ...problem, severity: 'warning' }));
