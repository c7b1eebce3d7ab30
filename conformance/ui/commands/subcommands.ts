/**
 * The subcommands. Each is loaded only when it is invoked, because loading all of them adds about
 * 20 ms to a cold start.
 */
import type { Subcommand } from './command.ts';

const subcommands: Readonly<Record<string, () => Promise<Subcommand>>> = {
  check: async () => (await import('./check.ts')).checkCommand,
  eval: async () => (await import('./eval.ts')).evalCommand,
  prove: async () => (await import('./prove.ts')).proveCommand,
  simulate: async () => (await import('./simulate.ts')).simulateCommand,
  graph: async () => (await import('./graph.ts')).graphCommand,
  worker: async () => (await import('./worker.ts')).workerCommand,
  fetch: async () => (await import('./fetch.ts')).fetchCommand,
  types: async () => (await import('./types.ts')).typesCommand,
  mutate: async () => (await import('./mutate.ts')).mutateCommand,
  validate: async () => (await import('./validate.ts')).validateCommand,
  verify: async () => (await import('./verify.ts')).verifyCommand,
  replay: async () => (await import('./replay.ts')).replayCommand,
  fuzz: async () => (await import('./fuzz.ts')).fuzzCommand,
  explore: async () => (await import('./explore.ts')).exploreCommand,
  coverage: async () => (await import('./coverage.ts')).coverageCommand,
  linearize: async () => (await import('./linearize.ts')).linearizeCommand,
  explain: async () => (await import('./explain.ts')).explainCommand,
  schema: async () => (await import('./schema.ts')).schemaCommand,
  init: async () => (await import('./init.ts')).initCommand,
  doctor: async () => (await import('./doctor.ts')).doctorCommand,
  completion: async () => (await import('./completion.ts')).completionCommand,
};

/** The subcommand that `word` names, or all of them for help, completion and unknown words. */
export async function subcommandsFor(
  word: string | undefined,
): Promise<Record<string, Subcommand>> {
  const all = Object.entries(subcommands);
  const named = all.filter(([name]) => name === word);
  const wanted = named.length === 1 ? named : all;
  const loaded = wanted.map(async ([name, load]) => [name, await load()] as const);
  return Object.fromEntries(await Promise.all(loaded));
}
