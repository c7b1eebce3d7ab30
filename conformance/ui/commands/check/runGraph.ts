/**
 * Implements `bisim graph SPEC`, which computes, caches, summarizes and exports the state graph.
 */
import { dirname, relative, resolve } from 'node:path';
import type { ModelResult } from '../../../checks/modelCheck/checkTypes.ts';
import { failureFindings } from '../../../checks/modelCheck/modelFindings.ts';
import type { StateGraph } from '../../../tla/graph/graph.ts';
import { graphSummary, type GraphSummary } from '../../../tla/graph/graphSummary.ts';
import { readConfiguredChecker } from '../../../project/config/projectSettings.ts';
import { readGapPolicy } from '../../../project/config/readGapPolicy.ts';
import type { SpecFiles } from '../../../project/config/specFiles.ts';
import { formatColumns } from '../../../report/text/columns.ts';
import { counted, formatInteger, formatSeconds } from '../../../base/text/quantities.ts';
import { toGraphView } from '../../../results/graphView.ts';
import type { Outcome } from '../../../report/outcomes/outcome.ts';
import { secondOpinionText } from '../../../results/model/secondOpinionText.ts';
import { printedText } from '../../../report/text/tlcOutputText.ts';
import type { GraphReport } from '../../../results/schemas/graphReport.ts';
import { Cache } from '../../../base/cache/cache.ts';
import type { GapPolicy } from '../../../base/verdict/gapPolicy.ts';
import type { CommandEnvironment } from '../command.ts';
import type { GraphFlags } from '../graph.ts';
import { createChecksProgress } from './checkProgress.ts';
import {
  checkWithFlags,
  concludeModel,
  modelEnding,
  resolveModelFiles,
  reportCase,
  failuresOf,
  warningLines,
} from './oneModel.ts';
import { requireGraphFormat, writeGraphFile } from './graphFile.ts';
import { warningsAmong } from '../../../checks/modelCheck/caveats.ts';
import { withoutGaps } from '../../../checks/modelCheck/collectCaveats.ts';
import { modelWarningText } from '../../../results/model/modelWarning.ts';
import { originOf } from '../../../results/failureOrigin.ts';
import { problemText } from '../../../report/text/problemText.ts';
import { counterexampleOf } from '../../../report/views/problemView.ts';
import { writtenCfg } from '../../../project/config/flagModel/store.ts';
import { writtenModule } from '../../../tla/modules/extendedCopy.ts';

export async function runGraph(
  spec: string,
  flags: GraphFlags,
  context: CommandEnvironment,
): Promise<Outcome> {
  const { cwd, environment } = context;
  if (flags.out !== undefined) requireGraphFormat(flags.out);
  const files = await resolveModelFiles(spec, flags.config, flags, context);
  const folders = [dirname(writtenModule(files.module)), dirname(writtenCfg(files.cfg))];
  const policy = await readGapPolicy(...folders);
  const checker = flags.checker ?? (await readConfiguredChecker(folders)) ?? 'auto';
  const progress = createChecksProgress({ sink: context.progress, environment, total: 1 });
  const run = progress.start(files.name);
  const result = await checkWithFlags(files, flags, context, {
    output: 'graph',
    checker,
    onProgress: (tlcProgress) => run.report(tlcProgress),
    ...(flags.cache && { cache: new Cache() }),
  }).finally(() => {
    run.end('search ended');
    progress.end();
  });
  const graph = result.graph();
  const out = flags.out === undefined ? null : resolve(cwd, flags.out);
  if (out !== null && graph) await writeGraphFile(out, graph, result.key);
  const judged = graph?.edgeCount === 0 ? withoutEdges(result) : result;
  return buildOutcome(judged, graph, files, { cwd, out, policy }, flags.verbose);
}

/** A graph without edges fails, because it cannot test anything. */
function withoutEdges(result: ModelResult): ModelResult {
  const message = 'The graph has no transition: nothing ever happens.';
  const failure = { verdict: 'violation', kind: 'empty' } as const;
  const search = { ...result.search, ...failure, message };
  const findings = failureFindings(search, result.findings.claims, result.model.cfg);
  return { ...result, search, findings, caveats: withoutGaps(result.caveats) };
}

function buildOutcome(
  result: ModelResult,
  graph: StateGraph | undefined,
  files: SpecFiles,
  { cwd, out, policy }: { cwd: string; out: string | null; policy: GapPolicy },
  verbose = false,
): Outcome {
  const { search } = result;
  const warnings = warningsAmong(result.caveats);
  const boundedLeaves = Boolean(result.boundedLeaves);
  const summary = graph ? graphSummary(graph) : undefined;
  const { exitCode, ...conclusion } = concludeModel(result, policy);
  const report: GraphReport = {
    schema: 'bisim.graph.1',
    ...conclusion,
    property: search.property ?? null,
    message: search.message ?? null,
    spec: relative(cwd, writtenModule(files.module)),
    cfg: relative(cwd, writtenCfg(files.cfg)),
    summary: summary ? { ...summary, actions: [...summary.actions], boundedLeaves } : null,
    out: graph ? out : null,
    prints: [...search.prints],
    warnings: warnings.map(modelWarningText),
    jar: result.jar.path,
    cached: result.cached,
    seconds: search.seconds,
  };
  const failures = failuresOf(report.spec, result, originOf(files));
  const resultText = summary
    ? summaryText(report, summary, verbose)
    : `${problemText(failures[0]!)}\n`;
  const opinion = result.secondOpinion ? `${secondOpinionText(result.secondOpinion)}\n` : '';
  const text = `${resultText}${opinion}${printedText(search.prints)}${warningLines(warnings)}`;
  return {
    exitCode,
    report,
    text,
    ending: modelEnding(
      report,
      failures[0],
      `built the state graph of ${report.cfg}; no code was run`,
    ),
    cases: [reportCase(report, [...failures, ...warnings])],
    page: {
      title: `graph ${report.spec}`,
      facts: [],
      ...(graph ? { graphs: [toGraphView(files.name, graph)] } : {}),
      counterexamples: failures.flatMap((each) => counterexampleOf(each) ?? []),
    },
  };
}

function summaryText(report: GraphReport, summary: GraphSummary, verbose: boolean): string {
  // Under an ACTION_CONSTRAINT (`boundedLeaves`), a state without edges may not be a deadlock.
  const leafLabel = report.summary?.boundedLeaves ? 'states without a next step' : 'deadlocks';
  const formatDegree = ({ min, mean, max }: GraphSummary['out']): string =>
    `${min} to ${max}, mean ${mean}`;
  const rows = summary.actions.map(({ action, edges }) => [action, formatInteger(edges)]);
  return [
    `${report.cfg}: ${formatInteger(summary.states)} states, ${formatInteger(summary.edges)} transitions, depth ${summary.depth}`,
    `  ${counted(summary.initial, 'initial state')}, ${formatInteger(summary.deadlocks)} ${leafLabel}, ${formatInteger(summary.loops)} transitions that change nothing`,
    `  transitions out of a state: ${formatDegree(summary.out)}; into a state: ${formatDegree(summary.in)}`,
    `  ${formatSeconds(report.seconds)} s${report.cached ? ' when it ran (cached)' : ''}`,
    ...(verbose ? formatColumns([['action', 'transitions'], ...rows], { rightAligned: [1] }) : []),
    ...(report.message === null ? [] : ['', report.message]),
    ...(report.out === null ? [] : ['', `written: ${report.out}`]),
    '',
  ].join('\n');
}
