// Follows the counterexamples of an HTML report in the explorer's model, so that both pages give one
// account of each step: its messages, whether it is at fault, and its false guards. States alone
// cannot tell a message that a step receives from one that it drops. No code under test runs here.

import { specFiles } from '../../../project/config/specFiles.ts';
import type { BehaviourView, ReportPage, StepView } from '../../../report/views/reportPage.ts';
import type { FailureOrigin } from '../../../results/failureOrigin.ts';
import { isJavaPresent } from '../../../tla/tlc/java.ts';
import type { PathStep } from '../api.ts';
import { Explorer } from '../model/explorer.ts';
import { loadExplorerModel } from '../model/loadModel.ts';
import { overriddenCfgText } from './cfgOverrides.ts';

interface Context {
  readonly cwd: string;
  readonly signal: AbortSignal;
  readonly jar: string | undefined;
}

export async function withAccounts(page: ReportPage, context: Context): Promise<ReportPage> {
  const { overview } = page;
  const lists = [page, ...(overview?.protocols ?? []).map(({ sections }) => sections)];
  const views = lists.flatMap(({ counterexamples = [] }) => counterexamples).filter(isWholePath);
  if (views.length === 0 || !(await isJavaPresent())) return page;
  const explained = new Map<BehaviourView, BehaviourView>();
  for (const group of Map.groupBy(views, ({ origin }) => JSON.stringify(origin)).values()) {
    // The engine may not support the spec. Its failures stand, and are drawn from their states.
    try {
      const explorer = await explorerOf(group, context);
      for (const view of group) explained.set(view, await withAccount(view, explorer));
    } catch {
      continue;
    }
  }
  const replaced = <T extends Pick<ReportPage, 'counterexamples'>>(sections: T): T => ({
    ...sections,
    counterexamples: sections.counterexamples?.map((view) => explained.get(view) ?? view),
  });
  const protocols = overview?.protocols.map((it) => ({ ...it, sections: replaced(it.sections) }));
  return { ...replaced(page), ...(protocols && { overview: { ...overview!, protocols } }) };
}

/** Of a rejected recording, a report shows only the last steps, which it numbers itself. */
const isWholePath = ({ origin, steps: [first] }: BehaviourView): boolean =>
  origin !== undefined && first !== undefined && first.number === undefined;

async function explorerOf(views: readonly BehaviourView[], context: Context): Promise<Explorer> {
  const { cwd, signal, jar } = context;
  const origin: FailureOrigin = views[0]!.origin!;
  const { spec, cfg, flags, libraries = [], binding, exec } = origin;
  const modelFlags = { ...flags, jar };
  const files = await specFiles({ spec, cfg, libraries, modelFlags, from: cwd });
  // Next is split into the actions that the code implements, and the steps have their names.
  const actions = views.flatMap(({ steps }) => steps.flatMap(({ action }) => action ?? []));
  const loaded = await loadExplorerModel({
    ...files,
    cfgText: overriddenCfgText(files.cfg, origin),
    bound: (binding ?? exec) === undefined ? undefined : [...new Set(actions)],
    signal,
    ...(jar && { jar: { jar } }),
  });
  return new Explorer({ ...loaded, title: files.name });
}

async function withAccount(view: BehaviourView, explorer: Explorer): Promise<BehaviourView> {
  const { title, schedule, modelSteps = view.steps } = view;
  const path = await explorer.importPath({ steps: modelSteps, schedule });
  const steps = view.steps.map((step, i) =>
    path.steps[i] ? accounted(step, path.steps[i]) : step,
  );
  // No single step is at fault for a loop.
  if (view.lasso !== undefined) return { ...view, steps, modelSteps };
  const last = steps.at(-1)!;
  return {
    ...view,
    steps: steps.with(-1, { ...last, problem: last.problem ?? title }),
    modelSteps,
  };
}

function accounted(step: StepView, account: PathStep): StepView {
  const { process, sent, received, falseGuards, falseConstraints } = account;
  // A check has judged these steps. What the explorer cannot evaluate is no finding about them.
  const problem = account.isUndecided ? undefined : account.problem;
  return { ...step, process, sent, received, problem, falseGuards, falseConstraints };
}
