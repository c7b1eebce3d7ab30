/**
 * The explorer and `bisim replay` must give the same diagnosis of a bug, whether the code is
 * attached by a pure binding, a running binding or an adapter program (`exec`).
 */
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { ExplorerApi } from '../../../conformance/explore/api.ts';
import type { ReplayReport } from '../../../conformance/report/schemas/replayReport.ts';
import { runInProcess } from '../runInProcess.ts';
import { hasJava } from '../tlcPresent.ts';
import { mailCode, mailKinds, mailProject, walk } from './mailProject.ts';
import { startExplorer } from './server.ts';

type Kind = keyof typeof mailKinds;

const onSendOne = (statement: string): string => mailCode({ onSend: `if (n === 1) ${statement}` });
const allKinds: readonly Kind[] = ['pure', 'running', 'exec'];

const bugs = [
  { bug: 'a refused step', code: onSendOne('return undefined;'), kinds: allKinds },
  { bug: 'a missing guard', code: onSendOne('if (s.sent.has(n)) return s;'), kinds: allKinds },
  { bug: 'a wrong result', code: onSendOne('s = { ...s, last: 7 };'), kinds: allKinds },
  { bug: 'a wrong initial state', code: mailCode().replace('last: 0', 'last: 7'), kinds: allKinds },
  { bug: 'a mutation', code: onSendOne('if (s.sent.has(n)) s.last = 7;'), kinds: allKinds },
  {
    bug: 'a step without effect',
    code: onSendOne('if (!s.sent.has(n)) return s;'),
    kinds: allKinds,
  },
  { bug: 'an exception', code: onSendOne('throw new Error("jam");'), kinds: ['pure', 'running'] },
  {
    bug: 'an invalid view',
    code: onSendOne('return { ...s, last: NaN };'),
    kinds: ['pure', 'running'],
  },
] satisfies { bug: string; code: string; kinds: readonly Kind[] }[];

/**
 * Returns the problems that the explorer reports on the path through Send(1), followed by those of
 * the next steps that the code allows but the model does not.
 */
async function problemsOf(api: ExplorerApi): Promise<(string | undefined)[]> {
  const steps = [await walk(api), await walk(api, 'Send 1')];
  const from = steps[1]!.node;
  for (const { key } of (await api.view({ node: from })).codeOnly)
    steps.push(...(await api.follow({ from, keys: [key] })).steps);
  return steps.map(({ problem }) => problem);
}

describe.skipIf(!hasJava)(
  'the explorer repeats the diagnosis of replay',
  { timeout: 60_000 },
  () => {
    const cases = bugs.flatMap(({ kinds, ...rest }) => kinds.map((kind) => ({ kind, ...rest })));

    it.each(cases)('$kind: $bug', async ({ kind, code }) => {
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
      expect((await problemsOf(api)).find(Boolean)).toContain(failures[0]!.summary);
    });
  },
);
