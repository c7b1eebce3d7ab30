/**
 * Turns transcripts into tests. CONTRIBUTING.md says how to write and update one.
 *
 * The outcome of each check is also printed by every reporter and explained, and all must agree on
 * the verdict, the counts and the first failure.
 */
import { readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { printWithEveryReporter } from '../../report/everyReporter.ts';
import { hasJava, testJar } from '../../tlcPresent.ts';
import { hasToolchain } from '../../toolchains.ts';
import { disagreements } from './agreement.ts';
import { expectationLines, formatTranscript, parseTranscript } from './format.ts';
import type { Step, Transcript } from './format.ts';
import { casesFolder, inputsOf, transcriptsUnder } from './inputs.ts';
import { maskedOutput } from './masks.ts';
import { Workspace, type StepResult } from './workspace.ts';

const build = join(import.meta.dirname, '../../../..');
const transcriptTimeoutMs = 600_000;

/** Asserts something about a step's JSON report, which a transcript does not show. */
type ReportCheck = (report: unknown) => void;

/** What an update of the output cannot repair. */
export function problemsOf(step: Step, result: StepResult): string[] {
  if (step.expected === undefined) {
    if (/(^|[\s;&|(])bisim( |$)/.test(step.command.split('\n')[0]!))
      return ['a call of bisim needs the lines "exit:" and "gaps:"'];
    return result.exitCode === 0 ? [] : [`exited with ${result.exitCode}: ${result.stderr}`];
  }
  const [expected, actual] = [step.expected, result].map((each) =>
    expectationLines(each).join('; '),
  );
  return expected === actual ? [] : [`expected "${expected}", but got "${actual}"`];
}

/** Only a checking command has a report, and a verdict on which reporters could disagree. */
async function reporterProblems({ report, outcome }: StepResult): Promise<string[]> {
  if (report === undefined) return [];
  if (outcome === undefined) return ['the command published no outcome'];
  return disagreements(outcome.exitCode, await printWithEveryReporter(outcome));
}

/** Runs every step, replaces its output, and returns the problems. */
async function run(
  path: string,
  transcript: Transcript,
  checkReport?: ReportCheck,
): Promise<string[]> {
  const name = relative(build, path);
  const problems: string[] = [];
  const workspace = new Workspace(build, inputsOf(path, transcript));
  try {
    for (const step of transcript.steps) {
      const result = await workspace.run(step.command);
      const place = `${name}:${step.line}: ${step.command.split('\n')[0]}`;
      const found = [...problemsOf(step, result), ...(await reporterProblems(result))];
      problems.push(...found.map((each) => `${place}: ${each}`));
      if (result.report !== undefined) checkReport?.(result.report);
      const { masks } = transcript;
      step.output = maskedOutput(step.command, result, { workspace, build, masks });
    }
  } finally {
    workspace.remove();
  }
  return problems;
}

/** Defines a test for each transcript under `cases/TOPIC`. */
export function testTranscripts(topic: string, checkReport?: ReportCheck): void {
  describe.skipIf(!hasJava)('the transcript', () => {
    beforeAll(async () => void (await testJar()));
    for (const path of transcriptsUnder(join(casesFolder, topic))) {
      const transcript = parseTranscript(readFileSync(path, 'utf8'), path);
      const options = { timeout: transcriptTimeoutMs, tags: [...transcript.tags] };
      it(relative(casesFolder, path), options, async ({ skip }) => {
        const needs = transcript.needs as Parameters<typeof hasToolchain>[0][];
        skip(!needs.every(hasToolchain), `needs ${needs.join(' and ')}`);
        expect.soft(await run(path, transcript, checkReport)).toEqual([]);
        await expect(formatTranscript(transcript)).toMatchFileSnapshot(path);
      });
    }
  });
}
