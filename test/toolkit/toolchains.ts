// Detects the installed compilers. An adapter's tests are reported as skipped if its compiler is
// missing.

import { spawnSync } from 'node:child_process';

const versionCommands = {
  go: ['go', 'version'],
  python: ['python3', '--version'],
  rust: ['cargo', '--version'],
  java: ['javac', '-version'],
  c: ['cc', '--version'],
  cpp: ['c++', '--version'],
} as const;

export function hasToolchain(language: keyof typeof versionCommands): boolean {
  const [program, argument] = versionCommands[language];
  return spawnSync(program, [argument], { stdio: 'ignore' }).status === 0;
}

/** The example adapters run too briefly to benefit from compiler optimization. */
export const noOptimizationEnvironment: Readonly<Record<string, string>> = {
  GOFLAGS: "'-gcflags=all=-N -l -dwarf=false'",
  JAVA_TOOL_OPTIONS: '-XX:TieredStopAtLevel=1 -XX:+UseSerialGC',
};
