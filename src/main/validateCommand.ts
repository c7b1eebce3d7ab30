/**
 * `triad validate`: whether what a region recorded is a behaviour of its spec. What must hold: the toolkit
 * is a program of its own here, and its exit codes are passed on.
 */
import { buildCommand } from '@stricli/core';
import type { CommandContext } from '@stricli/core';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { BadConfig } from '../services/region/regionConfig.ts';
import { text, until } from './command.ts';

/** Steps that only a region whose members change takes. */
const ofMembership = /"action":"(?:Reconfigure|Announce|Install|Copy)"/;
const interrupted = 130;

function recordingsIn(folder: string): string[] {
  const files = readdirSync(folder).filter((name) => name.endsWith('.ndjson'));
  if (files.length > 0) return files.sort().map((name) => join(folder, name));
  throw new BadConfig(
    `${folder} contains no recordings. Pass the folder given to triad dev --record`,
  );
}

async function validate(folder: string): Promise<void> {
  const files = recordingsIn(folder);
  const isChanged = files.some((file) => ofMembership.test(readFileSync(file, 'utf8')));
  const root = dirname(createRequire(import.meta.url).resolve('bisim/package.json'));
  const spec = isChanged ? 'membership' : 'replication';
  const recorded = fileURLToPath(new URL(`../recorded/${spec}.js`, import.meta.url));
  const program = join(root, 'dist/conformance/cli.js');
  const toolkit = spawn(process.execPath, [program, 'validate', recorded, ...files], {
    stdio: 'inherit',
  });
  const [exitCode] = (await once(toolkit, 'exit')) as [number | null];
  process.exitCode = exitCode ?? interrupted;
}

export const validateCommand = buildCommand<object, [string], CommandContext>({
  docs: {
    brief: "Check a region's recorded traces against its TLA+ spec",
    fullDescription:
      'Validates the traces written by triad dev --record against Replication.tla, or against ' +
      "Membership.tla if membership changed. Requires Java. Each group's trace, translated to " +
      "the spec's values, is saved next to the recordings.\n\n" +
      'Example: triad validate ./recorded',
  },
  parameters: {
    flags: {},
    positional: {
      kind: 'tuple',
      parameters: [
        { parse: text, brief: 'Folder that contains the .ndjson recordings', placeholder: 'DIR' },
      ],
    },
  },
  func: (_flags: object, folder: string) => until('validate', () => validate(folder)),
});
