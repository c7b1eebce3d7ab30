/** Fails if a subcommand, one of its exit codes or a reporter has no transcript. */
import { expect, it } from 'vitest';
import { exitCodes } from '../../../conformance/base/verdict/exitCodes.ts';
import { subcommandsFor } from '../../../conformance/ui/commands/subcommands.ts';
import type { Reporter } from '../../../conformance/ui/reporters/reporters.ts';
import { storedCalls } from './runner/storedCalls.ts';

const { ok, violation, usage, environment, inconclusive, interrupted } = exitCodes;

/** The commands that cannot end in every way. Any other must have a transcript for each exit code. */
const limitedExitCodes: Readonly<Record<string, readonly number[]>> = {
  // It exits with 0 whatever the saved verdict is.
  explain: [ok, usage, environment, interrupted],
  completion: [ok, usage],
  doctor: [ok, violation, usage, environment, interrupted],
  eval: [ok, usage, environment, inconclusive, interrupted],
  explore: [ok, usage, environment, interrupted],
  fetch: [ok, usage, environment, interrupted],
  init: [ok, usage, environment, interrupted],
  schema: [ok, usage, environment, interrupted],
  types: [ok, violation, usage, environment, interrupted],
  worker: [ok, usage, environment, inconclusive, interrupted],
};

/** These depend on the machine's installation, or need a server. Add no others. */
const withoutTranscript = [
  'doctor 0',
  'doctor 1',
  'doctor 3',
  'fetch 0',
  'init 3',
  'worker 0',
  'worker 3',
  'worker 4',
  'worker 130',
];

/** The type checker demands a key for each kind. */
const reporterKinds = Object.keys({
  text: true,
  json: true,
  junit: true,
  github: true,
  html: true,
  editor: true,
  lcov: true,
} satisfies Record<Reporter['kind'], true>);

const calls = storedCalls().filter(({ words }) => !words.some((word) => word.startsWith('--help')));

it('has a transcript for each exit code of each subcommand', async () => {
  const shown = new Set(calls.map(({ subcommand, exitCode }) => `${subcommand} ${exitCode}`));
  const possible = Object.keys(await subcommandsFor(undefined)).flatMap((name) =>
    (limitedExitCodes[name] ?? Object.values(exitCodes)).map((code) => `${name} ${code}`),
  );
  expect(possible.filter((each) => !shown.has(each)).sort()).toEqual(withoutTranscript.toSorted());
});

it.each([ok, violation, inconclusive])(
  'has a transcript for each reporter with exit code %i',
  (code) => {
    const shown = calls.flatMap(({ exitCode, reporters }) => (exitCode === code ? reporters : []));
    expect(reporterKinds.filter((kind) => !shown.includes(kind))).toEqual([]);
  },
);
