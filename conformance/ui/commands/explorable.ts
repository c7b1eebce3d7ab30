/** Adds to a command's counterexamples what the explorer knows of them, and the commands that open them. */
import type { Outcome } from '../../report/outcomes/outcome.ts';
import type { Reporter } from '../reporters/reporters.ts';

interface Context {
  readonly cwd: string;
  readonly environment: NodeJS.ProcessEnv;
  readonly signal: AbortSignal;
}

interface Flags {
  readonly reporter?: readonly Reporter[] | undefined;
  readonly jar?: string | undefined;
}

export async function explorable(
  outcome: Outcome,
  flags: Flags,
  context: Context,
): Promise<Outcome> {
  const explained = await withDrawnSteps(outcome, flags, context);
  if (!explained.page?.counterexamples?.length) return explained;
  const { withExploreCommands } = await import('../explore/results/exploreCommands.ts');
  return withExploreCommands(explained, context);
}

/** Only the HTML report shows an account of each step, which takes a second or two for each model. */
async function withDrawnSteps(outcome: Outcome, flags: Flags, context: Context): Promise<Outcome> {
  const { reporter = [], jar } = flags;
  const { cwd, signal } = context;
  const isDrawn = reporter.some(({ kind }) => kind === 'html');
  if (outcome.page === undefined || !isDrawn || signal.aborted) return outcome;
  const { withAccounts } = await import('../explore/results/reportAccounts.ts');
  return { ...outcome, page: await withAccounts(outcome.page, { cwd, signal, jar }) };
}
