/** Runs the guided walks of a model with `specOnly`, and derives their claims and gaps. */
import { withDeadline } from '../../base/limits/deadline.ts';
import { conclude } from '../../base/verdict/conclude.ts';
import { gap, type Claim, type Findings } from '../../base/verdict/findings.ts';
import { boundsOf } from '../../checks/modelCheck/modelFindings.ts';
import { projectModelInputs } from '../../checks/modelCheck/modelGraph.ts';
import { failureView } from '../../checks/replay/failureView.ts';
import { prepareGoals } from '../../checks/replay/goals.ts';
import { loadGuidedModel, type GuidedModel } from '../../checks/replay/guided/guidedModel.ts';
import { walkSpec, type SpecWalks } from '../../checks/replay/guided/specWalks.ts';
import { timeoutAfterBudget, walkLimits } from '../../checks/replay/guided/walkLimits.ts';
import { replayVerdict } from '../../checks/replay/replay.ts';
import type { Model } from '../../project/config/project.ts';
import { verifyOnlyCommand } from '../../report/text/verifyOnly.ts';
import { parseCfg } from '../../tla/spec/cfg.ts';
import type { ModelReplayResult, ReplayTaskContext } from './replayTask.ts';

function findingsOf(model: Model, walks: SpecWalks, { specGaps, cfgText }: GuidedModel): Findings {
  const { coverage, goals, failure } = walks;
  const bounds = boundsOf(parseCfg(cfgText));
  const common = { subject: model.name, scope: 'sampled', bounds } as const;
  const claim = (kind: Claim['kind'], name: string, evidence: number): Claim => ({
    ...common,
    kind,
    name,
    evidence,
  });
  if (failure !== undefined) {
    const violated = { ...claim('property', model.row.cfg, 1), violation: failure.summary };
    return { claims: [violated], gaps: [] };
  }
  if (coverage.endedBy === 'interruption') {
    const text = 'the walks were stopped before their budget was spent';
    return { claims: [], gaps: [gap('unfinished', text)] };
  }
  const claims = [
    ...coverage.checked.map((name) => claim('property', name, coverage.states)),
    ...coverage.unchecked.map((name) => claim('property', name, 0)),
    ...goals.map(({ name, reached }) => claim('goal', name, Number(reached))),
  ];
  const unreached = goals
    .filter(({ reached }) => !reached)
    .map(({ name }) => gap('unreached-goal', `no guided walk reached ${name}`, { name }));
  const next = 'Raise the budget, or choose constants with which it is enabled.';
  const untaken = coverage.actions
    .filter(({ taken }) => taken === 0)
    .map(({ action: name }) =>
      gap('untaken-action', `no guided walk took ${name}`, { name, next }),
    );
  return {
    claims,
    gaps: [...unreached, ...untaken, ...specGaps.map((each) => ({ ...each, subject: model.name }))],
  };
}

export async function walkSpecOnly(taskContext: ReplayTaskContext): Promise<ModelReplayResult> {
  const { model, context, tools } = taskContext;
  const { name, row } = model;
  const startedMs = performance.now();
  const [files, settings] = projectModelInputs(taskContext);
  const guided = await loadGuidedModel(files, settings);
  const goals = await prepareGoals(files, row.reach, settings.jar);
  const limits = walkLimits(row.guided ?? {});
  const onProgress = (steps: number): void => tools.detail(`${steps} steps`);
  const timeoutMs = timeoutAfterBudget(limits, context.limits.timeoutMs);
  const walks = await withDeadline(tools.signal, timeoutMs, (signal) =>
    walkSpec(guided, { limits, seed: context.seed, goals, signal, onProgress }),
  );
  const findings = findingsOf(model, walks, guided);
  const failures = walks.failure === undefined ? [] : [walks.failure];
  const fatalGaps = findings.gaps.filter(({ isFatal }) => isFatal);
  const repeat = verifyOnlyCommand(name);
  return {
    verdict: replayVerdict(conclude(findings)),
    findings,
    guided: walks.coverage,
    ...(goals && { goals: [...walks.goals] }),
    // A problem also keeps the result out of the cache.
    problems: [...failures, ...fatalGaps].map(({ text }) => text),
    counterexamples: failures.map((failure) =>
      failureView(failure, { title: `${name}: ${failure.summary}`, repeat }),
    ),
    warnings: guided.facts.warnings ?? [],
    seconds: (performance.now() - startedMs) / 1_000,
    // No code was run.
    edges: 0,
    replayed: 0,
    paths: 0,
    histories: 0,
    actions: [],
    knownBad: [],
    timelines: [],
  };
}
