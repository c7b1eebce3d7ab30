/**
 * Runs transcripts on the releases, and writes their exit codes and failing gaps into them. It states
 * a refusal itself, because it has seen one. Every other difference needs a reason from a person.
 *
 * Usage: npm run transcripts:record -- [--all] [TRANSCRIPT or FOLDER...]
 *
 * Without `--all`, a transcript whose inputs and commands have not changed runs only on the releases
 * whose results it lacks.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { relative, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { exitCodes } from '../../../../conformance/base/verdict/exitCodes.ts';
import { testJar } from '../../tlcPresent.ts';
import { builtRelease } from './builtRelease.ts';
import { differencesFromReleases, isSameResult } from './compareReleases.ts';
import { formatTranscript, parseTranscript, releases } from './format.ts';
import type { Reason, Release, Step, Transcript } from './format.ts';
import { casesFolder, hashOfInputs, inputsOf, transcriptsUnder } from './inputs.ts';
import { Workspace, type StepResult } from './workspace.ts';

/** A stated reason stays only while it is about the same result. */
function reasonFor(step: Step, release: Release, result: StepResult): Reason | undefined {
  if (isSameResult(result, step.expected!)) return undefined;
  const before = step.released[release];
  if (before?.reason && isSameResult(before, result)) return before.reason;
  if (result.exitCode !== exitCodes.usage) return undefined;
  return { kind: 'refused', explanation: 'it did not accept this input' };
}

async function recordRelease(path: string, transcript: Transcript, release: Release) {
  const workspace = new Workspace(builtRelease(release), inputsOf(path, transcript));
  try {
    for (const step of transcript.steps) {
      const result = await workspace.run(step.command);
      if (step.expected === undefined) continue;
      const { exitCode, failingGaps, stdout, stderr } = result;
      step.released[release] = { exitCode, failingGaps, reason: reasonFor(step, release, result) };
      if (isSameResult(result, step.expected)) continue;
      // Whoever states the reason needs to know what the release said.
      const lines = `${stderr}${stdout}`.trimEnd().split('\n');
      const lastLines = lines.slice(-8).map((line) => line.slice(0, 200));
      console.log(`  ${release} differs in: ${step.command}\n    ${lastLines.join('\n    ')}`);
    }
  } finally {
    workspace.remove();
  }
}

const { values, positionals } = parseArgs({
  options: { all: { type: 'boolean' } },
  allowPositionals: true,
});
const targets = positionals.length > 0 ? positionals.map((each) => resolve(each)) : [casesFolder];
await testJar();
for (const path of targets.flatMap(transcriptsUnder)) {
  const name = relative('.', path);
  const transcript = parseTranscript(readFileSync(path, 'utf8'), name);
  const hash = hashOfInputs(path, transcript);
  const isMissing = (release: Release): boolean =>
    transcript.steps.some(({ expected, released }) => expected && !(release in released));
  const isOutdated = values.all === true || transcript.recordedInputs !== hash;
  const dueReleases = isOutdated ? releases : releases.filter(isMissing);
  if (dueReleases.length > 0) {
    console.log(name);
    for (const release of dueReleases) await recordRelease(path, transcript, release);
    transcript.recordedInputs = hash;
    writeFileSync(path, formatTranscript(transcript));
  }
  for (const { line, expected, released } of parseTranscript(formatTranscript(transcript), name)
    .steps) {
    for (const problem of expected ? differencesFromReleases(released, expected) : []) {
      console.error(`${name}:${line}: ${problem}`);
      process.exitCode = 1;
    }
  }
}
