// Runs the shell commands of the manual's proof guide, and compares their output with the guide.

import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { createSpecFolder } from '../../tla/spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';
import { assertBuildIsFresh } from '../../toyProject.ts';

const repository = fileURLToPath(new URL('../../../..', import.meta.url));
const page = readFileSync(join(repository, 'docs/bisim/proofs.md'), 'utf8');
const { folder } = createSpecFolder();

const codeBlocks = (language: string): string[] =>
  [...page.matchAll(/^```(\w+)\n([^]*?)^```/gm)].filter((m) => m[1] === language).map((m) => m[2]!);

it.skipIf(!hasJava)(
  'the proof guide leads from a counterexample to a proof',
  () => {
    assertBuildIsFresh();
    // Replaces `npx bisim` with the local build, and prints each exit status.
    const npxStub =
      'npx() { local code=0; "$NODE" "$CLI" "${@:2}" || code=$?; echo "status $code"; return $code; }';
    const env = {
      ...process.env,
      NODE: process.execPath,
      CLI: join(repository, 'dist/conformance/cli.js'),
    };
    const script = [npxStub, ...codeBlocks('sh')].join('\n');
    const { stdout, stderr } = spawnSync('bash', ['-euc', script], {
      cwd: folder,
      env,
      encoding: 'utf8',
    });
    expect(stdout.match(/(?<=^status )\d+/gm), stdout + stderr).toEqual(['1', '1', '0']);
    // Compares each line only up to its first value, because the solver is free to choose other
    // values.
    for (const line of codeBlocks('text').join('').split('\n'))
      expect(stdout).toContain(line.split(/ = |\[[ab]\]/)[0]);
    expect(page).toContain(readFileSync(join(folder, 'Commit.tla'), 'utf8'));
  },
  180_000,
);
