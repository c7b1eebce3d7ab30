/**
 * Implements `bisim graph SPEC`, which computes, caches, summarizes and exports the state graph.
 */
import { relative, resolve } from 'node:path';
import { graphVerdict, type ModelResult } from '../../check/checkModel.ts';
import type { StateGraph } from '../../graph/graph.ts';
import { graphSummary, type GraphSummary } from '../../graph/graphSummary.ts';
import type { SpecFiles } from '../../model/specFiles.ts';
import { behaviourText } from '../../report/behaviourText.ts';
import { columns, grouped, seconds } from '../../report/columns.ts';
import { drawnGraph } from '../../report/drawnGraph.ts';
import type { Outcome } from '../../report/outcome.ts';
import { printedText, warningText } from '../../report/tlcOutputText.ts';
import type { GraphReport } from '../../report/schemas/graphReport.ts';
import { Cache } from '../../sources/cache.ts';
import type { CommandEnvironment } from '../command.ts';
import type { GraphFlags } from '../graph.ts';
import { checksProgress } from './checkProgress.ts';
import { checkWithFlags, counterexampleOf, exitCodeOf, filesOf, reportCase } from './oneModel.ts';
import { requireGraphFormat, writeGraphFile } from './graphFile.ts';

export async function runGraph(
  spec: string,
  flags: GraphFlags,
  around: CommandEnvironment,
): Promise<Outcome> {
  const { cwd, environment } = around;
  if (flags.out !== undefined) requireGraphFormat(flags.out);
  const files = await filesOf(spec, flags.config, flags, cwd);
  const progress = checksProgress({ sink: around.progress, environment, total: 1 });
  const run = progress.start(files.name);
  let found: ModelResult | undefined;
  try {
    found = await checkWithFlags(files, flags, around, {
      output: 'graph',
      onProgress: (reported) => run.report(reported),
      ...(flags.cache && { cache: new Cache() }),
    });
  } finally {
    run.end(found?.verdict ?? 'error');
    progress.end();
  }
  const graph = found.graph();
  const out = flags.out === undefined ? null : resolve(cwd, flags.out);
  if (out !== null && graph) await writeGraphFile(out, graph, found.key);
  return outcomeOf(found, graph, files, { cwd, out });
}

function outcomeOf(
  found: ModelResult,
  graph: StateGraph | undefined,
  files: SpecFiles,
  { cwd, out }: { cwd: string; out: string | null },
): Outcome {
  const { tlc, warnings, boundedLeaves = false } = found;
  const summary = graph ? graphSummary(graph) : undefined;
  const { verdict, kind, message } = graphVerdict(tlc, graph);
  const report: GraphReport = {
    schema: 'bisim.graph.1',
    verdict,
    kind,
    property: tlc.property ?? null,
    message,
    spec: relative(cwd, files.module),
    cfg: relative(cwd, files.cfg),
    summary: summary ? { ...summary, actions: [...summary.actions], boundedLeaves } : null,
    out: graph ? out : null,
    prints: [...tlc.prints],
    warnings: [...warnings],
    jar: tlc.jar,
    cached: found.cached,
    seconds: tlc.seconds,
  };
  const said = summary
    ? summaryText(report, summary)
    : `${report.cfg}: ${verdict}\n${behaviourText(counterexampleOf(found))}\n`;
  const text = `${said}${printedText(tlc.prints)}${warningText(warnings)}`;
  return {
    exitCode: exitCodeOf(verdict, found.kind),
    report,
    text,
    cases: [reportCase(report, text)],
    page: {
      title: `graph ${report.spec}`,
      verdict,
      facts: [],
      ...(graph ? { graphs: [drawnGraph(files.name, graph)] } : {}),
      ...(graph ? {} : { counterexamples: [counterexampleOf(found)] }),
    },
  };
}

function summaryText(report: GraphReport, s: GraphSummary): string {
  const leaves = report.summary?.boundedLeaves ? 'leaves or deadlocks' : 'deadlocks';
  const degree = ({ min, mean, max }: GraphSummary['out']): string =>
    `${min} to ${max}, mean ${mean}`;
  const rows = s.actions.map(({ action, edges }) => [action, grouped(edges)]);
  return [
    `${report.cfg}: ${grouped(s.states)} states, ${grouped(s.edges)} edges, depth ${s.depth}`,
    `  ${s.initial} initial, ${grouped(s.deadlocks)} ${leaves}, ${grouped(s.loops)} loops`,
    `  out-degree ${degree(s.out)}; in-degree ${degree(s.in)}`,
    `  ${seconds(report.seconds)} s${report.cached ? ' when it ran (cached)' : ''}`,
    '',
    ...columns([['action', 'edges'], ...rows], { right: [1] }),
    ...(report.message === null ? [] : ['', report.message]),
    ...(report.out === null ? [] : ['', `written: ${report.out}`]),
    '',
  ].join('\n');
}
