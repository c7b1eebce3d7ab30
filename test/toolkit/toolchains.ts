// Detects the installed compilers. An adapter's tests are reported as skipped if its compiler is
// missing.

import { spawnSync } from 'node:child_process';

const versionCommands = {
  go: ['go', 'version'],
  python: ['python3', '--version'],
  rust: ['cargo', '--version'],
  java: ['javac', '-version'],
} as const;

export function hasToolchain(language: keyof typeof versionCommands): boolean {
  const [program, argument] = versionCommands[language];
  return spawnSync(program, [argument], { stdio: 'ignore' }).status === 0;
}
