/**
 * The explorer and `bisim replay` must give the same diagnosis of a bug, however the code is
 * attached to the spec: by a binding of pure functions (`pure`), by a binding that starts stateful
 * code (`running`), or by a separate adapter program (`exec`).
 */
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import type { ExplorerApi } from '../../../../conformance/ui/explore/api.ts';
import type { ReplayReport } from '../../../../conformance/results/schemas/replayReport.ts';
import { runInProcess } from '../../runInProcess.ts';
import { mailCode, mailKinds, mailProject, walk } from './mailProject.ts';
import { startExplorer } from './server.ts';

type AttachmentKind = keyof typeof mailKinds;

/** Returns the mail implementation, with `statement` inserted at the start of `Send(1)`. */
const codeWithBugInSend1 = (statement: string): string =>
  mailCode({ onSend: `if (n === 1) ${statement}` });
const allKinds: readonly AttachmentKind[] = ['pure', 'running', 'exec'];

const bugs = [
  { bug: 'a refused step', code: codeWithBugInSend1('return undefined;'), kinds: allKinds },
  {
    bug: 'a missing guard',
    code: codeWithBugInSend1('if (s.sent.has(n)) return s;'),
    kinds: allKinds,
  },
  { bug: 'a wrong result', code: codeWithBugInSend1('s = { ...s, last: 7 };'), kinds: allKinds },
  { bug: 'a wrong initial state', code: mailCode().replace('last: 0', 'last: 7'), kinds: allKinds },
  {
    bug: 'a mutation',
    code: codeWithBugInSend1('if (s.sent.has(n)) s.last = 7;'),
    kinds: allKinds,
  },
  {
    bug: 'a step without effect',
    code: codeWithBugInSend1('if (!s.sent.has(n)) return s;'),
    kinds: allKinds,
  },
  {
    bug: 'an exception',
    code: codeWithBugInSend1('throw new Error("jam");'),
    kinds: ['pure', 'running'],
  },
  {
    bug: 'an invalid view',
    code: codeWithBugInSend1('return { ...s, last: NaN };'),
    kinds: ['pure', 'running'],
  },
] satisfies { bug: string; code: string; kinds: readonly AttachmentKind[] }[];

/**
 * Takes the step Send(1), and then each next step that only the code allows. Returns the problem,
 * if any, that the explorer reports for the initial state and for each of these steps.
 */
async function problemsAroundSend1(api: ExplorerApi): Promise<(string | undefined)[]> {
  const steps = [await walk(api), await walk(api, 'Send 1')];
  const from = steps[1]!.node;
  for (const { key } of (await api.view({ node: from })).codeOnly)
    steps.push(...(await api.follow({ from, keys: [key] })).steps);
  return steps.map(({ problem }) => problem);
}

const cases = bugs.flatMap(({ kinds, ...rest }, index) =>
  kinds.map((kind, at) => ({ kind, ...rest, isFirst: at === index % kinds.length })),
);
/** Each bug once, with the kinds of attachment in turn. */
export const firstCases = cases.filter(({ isFirst }) => isFirst);
export const furtherCases = cases.filter(({ isFirst }) => !isFirst);

export async function expectSameDiagnosis({ kind, code }: (typeof cases)[number]): Promise<void> {
  const project = mailProject();
  onTestFinished(() => project.remove());
  project.write({ 'mail.mjs': code, 'Mail.cfg': 'INIT Init NEXT Next CHECK_DEADLOCK FALSE' });
  const { file, exec } = mailKinds[kind];
  const args = ['replay', file, '--json', ...(exec ? ['--exec', exec] : [])];
  const { exitCode, stdout, stderr } = await runInProcess(project, args);
  expect(exitCode, stderr).toBe(1);
  const { api, close } = await startExplorer(join(project.root, file), { exec });
  onTestFinished(close);
  const { failures } = JSON.parse(stdout) as ReplayReport;
  expect((await problemsAroundSend1(api)).find(Boolean)).toContain(failures[0]!.summary);
}
