// Saves the failures that a Bisim command found, and adds to its text, JSON and HTML output the
// `bisim explore` command line that opens each failure. A failure is saved as a scenario: a list of
// steps, together with the model (spec, cfg and settings) that they belong to.

import { readdirSync, rmSync, statSync } from 'node:fs';
import { basename, join, relative } from 'node:path';
import { attempt } from '../../../base/errors/attempt.ts';
import { writeAtomicallySync } from '../../../base/io/writeAtomically.ts';
import type { FailureOrigin } from '../../../results/failureOrigin.ts';
import type { Outcome } from '../../../report/outcomes/outcome.ts';
import type { BehaviourView } from '../../../report/views/reportPage.ts';
import type { SavedScenario } from '../../../results/schemas/scenario.ts';
import { cacheFolder } from '../../../base/cache/cacheFolder.ts';
import { hashParts } from '../../../base/cache/contentHash.ts';
import { makeFolder } from '../../../base/io/makeFolder.ts';
import { withLauncher } from '../../../base/io/launcher.ts';
import { shellWord } from '../../../base/text/shellWord.ts';
import { packSteps } from './savedSteps.ts';
import { cfgStem } from '../../../tla/tlc/cfgText.ts';

interface Context {
  readonly cwd: string;
  readonly environment: NodeJS.ProcessEnv;
}

type Failure = SavedScenario & { readonly command?: string };
type PrintedFailure = Pick<Failure, 'title' | 'command'>;

/**
 * The most failures that one command saves. It is well below `storedFailuresMax`, so that a command
 * never evicts its own failures.
 */
const savedFailuresMax = 50;
const printedCommandsMax = 10;

export function withExploreCommands(outcome: Outcome, context: Context): Outcome {
  const { page } = outcome;
  if (page?.counterexamples === undefined) return outcome;
  const failures: Failure[] = [];
  const clusterFailures: PrintedFailure[] = [];
  const counterexamples = page.counterexamples.map((behaviour): BehaviourView => {
    const { origin, modelSteps, fuzzReport, ...view } = behaviour;
    if (fuzzReport !== undefined) {
      const file = tryToStore(context, (folder) =>
        storeJson(folder, fuzzReport.cluster, fuzzReport),
      );
      const command = file && `bisim explore ${shellWord(file)}`;
      clusterFailures.push({ title: view.title, ...(command && { command }) });
      return { ...view, ...(command && { explore: command }) };
    }
    if (origin === undefined || (modelSteps ?? view.steps).length === 0) return view;
    const scenario = scenarioOf(behaviour, origin, context.cwd);
    const file =
      failures.length < savedFailuresMax
        ? tryToStore(context, (folder) => storeFailure(folder, scenario, context.cwd))
        : undefined;
    const command = file && commandFor(file, origin, context.cwd);
    failures.push({ ...scenario, ...(command && { command }) });
    return { ...view, ...(command && { explore: command }) };
  });
  const report = { ...outcome.report, ...(failures.length > 0 && { explore: failures }) };
  const chosen = failures.find(({ title }) => title === outcome.ending?.explored);
  const explore = formatCommands(chosen ? [chosen] : [...failures, ...clusterFailures], context);
  const ending = outcome.ending && { ending: { ...outcome.ending, explore } };
  return { ...outcome, report, ...ending, page: { ...page, counterexamples } };
}

function tryToStore(
  { environment }: Context,
  store: (folder: string) => string,
): string | undefined {
  // An unwritable cache does not change the verdict, and the JSON report still contains the
  // steps.
  return attempt(() => store(cacheFolder('failures', environment)));
}

/**
 * Converts a counterexample to a scenario. `modelSteps` is the path to explore, if that differs
 * from the steps that the report shows. `origin` names the model and the code that failed.
 */
function scenarioOf(view: BehaviourView, origin: FailureOrigin, cwd: string): SavedScenario {
  const { title, reason, lasso, schedule, modelSteps = view.steps } = view;
  const { exec: _, execDirectory: __, spec, cfg, libraries, binding, ...settings } = origin;
  const toRelativePath = (path: string): string => relative(cwd, path) || '.';
  const steps = packSteps(modelSteps);
  // The explorer still shows this text after the bug is fixed. The prefix distinguishes it from a
  // problem that the explorer has just found.
  const lastStep = steps.at(-1)!;
  lastStep.problem = `Saved failure: ${lastStep.problem ?? title}.`;
  const model = {
    spec: toRelativePath(spec),
    cfg: toRelativePath(cfg),
    libraries: libraries?.map(toRelativePath),
    binding: binding && toRelativePath(binding),
    ...settings,
  };
  return { title, description: reason, model, steps, lasso, ...(schedule && { schedule }) };
}

/**
 * Builds the `bisim explore` command line for a saved failure. It names the binding or adapter
 * explicitly because, for safety, the explorer does not run code that is named only inside a result
 * file.
 */
function commandFor(file: string, origin: FailureOrigin, cwd: string): string {
  const { spec, binding = spec, exec, execDirectory = cwd } = origin;
  const target = relative(execDirectory, binding).replace(/^-/, './-');
  const words = ['bisim', 'explore', target, file, ...(exec === undefined ? [] : ['--exec', exec])];
  const command = words.map(shellWord).join(' ');
  return execDirectory === cwd ? command : `(cd ${shellWord(execDirectory)} && ${command})`;
}

function formatCommands(failures: readonly PrintedFailure[], { environment }: Context): string {
  const printed = failures
    .filter(({ command }) => command !== undefined)
    .slice(0, printedCommandsMax);
  const lines = printed.flatMap(({ title, command }) => {
    const line = `explore: ${withLauncher(command!, environment)}`;
    return failures.length === 1 ? [line] : [title, `  ${line}`];
  });
  const omittedCount = failures.length - printed.length;
  if (omittedCount > 0) {
    const qualifier = printed.length > 0 ? `${omittedCount} more` : 'without a writable cache';
    lines.push(`To explore ${qualifier}, add --reporter json=FILE, then run bisim explore FILE.`);
  }
  return lines.join('\n');
}

/**
 * The number of recent failures that the cache retains. Failures are stored in the cache so that no
 * command writes into the user's project.
 */
export const storedFailuresMax = 200;
/** Matches the name of a stored failure, or of a temporary file that an interrupted write left. */
const storedFileName = /-[\da-f]{12}\.json(?:\.[\da-f-]{36})?$/;

/**
 * Writes a scenario to a new file in `folder`, and returns the file's path. The scenario's paths
 * are relative to `directory`.
 */
export function storeFailure(folder: string, scenario: SavedScenario, directory: string): string {
  const json = { schema: 'bisim.scenario.1', directory, ...scenario };
  return storeJson(folder, cfgStem(scenario.model.cfg), json);
}

function storeJson(folder: string, title: string, json: object): string {
  const text = `${JSON.stringify(json)}\n`;
  const name = title.replaceAll(/\W+/g, '-').slice(0, 60);
  const file = join(folder, `${name}-${hashParts([text]).slice(0, 12)}.json`);
  makeFolder(folder);
  writeAtomicallySync(file, text);
  evictOldest(folder, file);
  return file;
}

function evictOldest(folder: string, newest: string): void {
  const olderFiles = readdirSync(folder)
    .filter((name) => storedFileName.test(name) && name !== basename(newest))
    .map((name) => join(folder, name))
    .map((file) => ({ file, time: statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0 }))
    .sort((a, b) => b.time - a.time);
  for (const { file } of olderFiles.slice(storedFailuresMax - 1)) rmSync(file, { force: true });
}
