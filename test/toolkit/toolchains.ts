// Which compilers this machine has. Tests of adapters are skipped, by name, where theirs is missing.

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
