/** The claims and gaps of a `combinations` entry: its cfg's properties, in the generated models. */
import { propertyNames, scopeOf } from '../../checks/modelCheck/modelFindings.ts';
import { gapsAmong, warning } from '../../checks/modelCheck/caveats.ts';
import { formatInteger } from '../../base/text/quantities.ts';
import { combinationsCaveats, type CombinationsFacts } from '../../results/model/combinations.ts';
import type { Cfg } from '../../tla/spec/cfg.ts';
import {
  gap,
  withSubject,
  type Claim,
  type Findings,
  type Gap,
} from '../../base/verdict/findings.ts';
import type { Problem } from '../../results/problem.ts';

/** `skippedSafety` has a gap for each search that left out a safety part of a property. */
export function combinationsFindings(
  report: CombinationsFacts,
  cfg: Cfg,
  firstError: Problem | undefined,
  skippedSafety: readonly Gap[] = [],
): Findings {
  const { name: subject, verdict, generated, unchecked } = report;
  const searched = generated.filter(({ status }) => status === 'complete' || status === 'partial');
  const isComplete = generated.every(({ status }) => status === 'complete' || status === 'invalid');
  const common = {
    kind: 'property',
    subject,
    scope: isComplete ? scopeOf(cfg) : 'bounded',
    bounds: `${formatInteger(searched.length)} generated models`,
  } as const;
  if (verdict === 'error') return { claims: [], gaps: [], errors: ['usage'] };
  const problem = firstError?.summary ?? '';
  if (verdict === 'unknown') return { claims: [], gaps: [gap('undecided', problem, { subject })] };
  if (verdict === 'violation') {
    const claim = { ...common, name: 'the generated models', evidence: 1, violation: problem };
    return { claims: [claim], gaps: [] };
  }
  if (generated.length === 0) {
    // The listed models have claims of their own about the properties.
    const name = 'every combination is in a listed model';
    const evidence = report.listed.length;
    return { claims: [{ kind: 'goal', name, subject, evidence, scope: 'exhaustive' }], gaps: [] };
  }
  const evidence = searched.reduce((sum, { distinct }) => sum + distinct, 0);
  const skippedByName = new Map(skippedSafety.map((each) => [each.name, each]));
  const claims = propertyNames(cfg)
    .filter((name) => !unchecked.includes(name) && !skippedByName.has(name))
    .map((name): Claim => ({ ...common, name, evidence }));
  const { length: left } = generated.filter(({ status }) => status === 'not-searched');
  const text = `${formatInteger(left)} of ${formatInteger(generated.length)} generated models were not searched`;
  const items = [{ content: subject, count: left }];
  const gaps = [
    ...skippedByName.values(),
    ...gapsAmong(combinationsCaveats(report).map(warning)),
    ...(left === 0 ? [] : [gap('unchecked-combination', text, { items })]),
  ];
  return withSubject({ claims, gaps }, subject);
}
