/** Implements `bisim explore`, which serves the explorer or writes its offline page. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { resolve } from 'node:path';
import { openCluster, openTargets } from '../../explore/results/openTargets.ts';
import { serveExplorer, type ExplorerServer } from '../../explore/server/httpServer.ts';
import { openModel } from '../../explore/server/openModel.ts';
import { haveSameModel, Session, type SessionOptions } from '../../explore/server/session.ts';
import { exitCodes } from '../../../base/verdict/exitCodes.ts';
import { makeProgress } from '../../../report/text/progress.ts';
import { writeReport } from '../../../base/io/reportFile.ts';
import { isolateConfigs } from '../../../project/config/projectSettings.ts';
import type { ExploreReport } from '../../../results/schemas/exploreReport.ts';
import type { FuzzReport } from '../../../results/schemas/fuzzReport.ts';
import { formatError } from '../../../report/text/formatError.ts';
import { UsageError } from '../../../base/errors/usageError.ts';
import type { CommandContext, CommandOutcome } from '../command.ts';
import type { ExploreFlags } from '../explore.ts';

export async function runExplore(
  paths: readonly string[],
  flags: ExploreFlags,
  context: CommandContext,
): Promise<CommandOutcome> {
  const { cwd, signal, environment, progress: sink } = context;
  const { out, jar, community, seed, watch: watches = [] } = flags;
  validateOutFlag(flags);
  if (out === undefined) isolateConfigs();
  const log = (text: string): void => void sink.write(text);
  const advice = 'Correct it and save; the previous model stays open.';
  const progress = makeProgress({ sink, environment, total: 1 });
  progress.started('loading the model');
  try {
    const cluster = openCluster(paths, cwd);
    if (cluster !== undefined) return await showCluster(cluster, flags, context);
    const options: SessionOptions = {
      ...(await openTargets(paths, { ...flags, cwd, modelFlags: context.modelFlags })),
      cwd,
      signal,
      jar,
      community,
      seed,
      watches,
      onOutput: flags.debug ? log : undefined,
      onReload: (message) =>
        log(message ? formatError({ message, next: advice }, false) : 'reloaded\n'),
    };
    return await (out === undefined ? serve(options, flags, context) : writePage(out, options));
  } finally {
    progress.end();
  }
}

function validateOutFlag({ out, exec, port }: ExploreFlags): void {
  if (out === undefined) return;
  if (exec !== undefined || port !== undefined) {
    const flag = exec === undefined ? '--port' : '--exec';
    throw new UsageError(
      'out',
      `${flag} needs a server, but --out writes an offline page`,
      'Omit one of them.',
    );
  }
  // Require an HTML name, so that a mistake such as `--out Spec.tla result.json` cannot overwrite
  // the spec.
  if (!/\.html?$/i.test(out))
    throw new UsageError('out', `--out ${out} is not an HTML file`, 'End its name in .html.');
}

async function serve(
  options: SessionOptions,
  flags: ExploreFlags,
  context: CommandContext,
): Promise<CommandOutcome> {
  const session = await Session.open(options);
  try {
    context.signal.throwIfAborted();
    const { title } = await session.overview({});
    const server = await serveExplorer(session, { port: flags.port ?? 0 });
    const close = async (): Promise<void> => {
      await server.close();
      await session.close();
    };
    return announce(title, { url: server.url, close }, flags, context);
  } catch (error) {
    await session.close();
    throw error;
  }
}

/** A cluster has no model in which to take other steps, so the page shows only the recorded run. */
async function showCluster(
  report: FuzzReport,
  flags: ExploreFlags,
  context: CommandContext,
): Promise<CommandOutcome> {
  const { out, port = 0 } = flags;
  const { fuzzOutcome } = await import('../../../report/outcomes/fuzzOutcome.ts');
  const { htmlReport } = await import('../../reporters/html/htmlReport.ts');
  const page = await htmlReport({ ...fuzzOutcome(report), cases: [] });
  if (out === undefined)
    return announce(report.cluster, await serveExplorer(page, { port }), flags, context);
  const file = resolve(context.cwd, out);
  writeReport(file, page);
  return buildOutcome({ model: report.cluster, url: null, file }, `Wrote ${out}\n`);
}

function announce(
  title: string,
  server: ExplorerServer,
  { open, json }: ExploreFlags,
  { signal, environment }: CommandContext,
): CommandOutcome {
  const { url } = server;
  if (open && !json && process.stdout.isTTY) openBrowser(url, environment);
  const keepRunning = async (): Promise<void> => {
    if (!signal.aborted) await once(signal, 'abort');
    await server.close();
  };
  const text = `Exploring ${title} at ${url}\nPress Ctrl-C to stop.\n`;
  return { ...buildOutcome({ model: title, url, file: null }, text), keepRunning };
}

async function writePage(out: string, options: SessionOptions): Promise<CommandOutcome> {
  const { target, scenarios, cwd } = options;
  if (scenarios.some((each) => !haveSameModel(each, scenarios[0]))) {
    const message = 'the results are of several models, but an offline page holds one';
    throw new UsageError('out', message, 'Write one page for each result.');
  }
  const watches = [...new Set([options, ...scenarios].flatMap((each) => each.watches))];
  const {
    loaded: loadedModel,
    title,
    savedAs,
    binding,
    code,
    close,
  } = await openModel(target, { ...options, watches });
  await close();
  // A page cannot run a live instance, but a recorded schedule is worth sharing without it.
  const isRecording = code?.running !== undefined && scenarios.some(({ schedule }) => schedule);
  const { offlinePage } = await import('../../explore/offline/offlinePage.ts');
  const file = resolve(cwd, out);
  writeReport(
    file,
    await offlinePage({
      loaded: loadedModel,
      title,
      savedAs,
      scenarios,
      ...(binding && !isRecording && { binding: target.path }),
    }),
  );
  const environment = (loadedModel.model.data.environment ?? []).map(([name]) => name);
  if (environment.length === 0)
    return buildOutcome({ model: title, url: null, file }, `Wrote ${out}\n`);
  const note = `The page contains the values of these environment variables: ${environment.join(', ')}`;
  return buildOutcome({ model: title, url: null, file, environment }, `Wrote ${out}\n${note}\n`);
}

function buildOutcome(
  fields: Omit<ExploreReport, 'schema' | 'verdict'>,
  text: string,
): CommandOutcome {
  const report: ExploreReport = { schema: 'bisim.explore.1', verdict: 'ok', ...fields };
  const cases = [{ group: 'explore', name: `${fields.model} opens`, verdict: 'passed' }] as const;
  return { exitCode: exitCodes.ok, report, text, cases };
}

const browserOpenerByPlatform: Partial<Record<NodeJS.Platform, string>> = {
  darwin: 'open',
  win32: 'explorer.exe',
};

/** Opens the URL in a browser. Failure is silent, because the address is printed too. */
function openBrowser(url: string, environment: Readonly<NodeJS.ProcessEnv>): void {
  const program =
    environment['BROWSER'] || (browserOpenerByPlatform[process.platform] ?? 'xdg-open');
  // Detached, so that Ctrl-C does not close the browser.
  spawn(program, [url], { detached: true, stdio: 'ignore' })
    .on('error', () => undefined)
    .unref();
}
