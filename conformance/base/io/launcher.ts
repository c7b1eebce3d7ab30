/** A project's own `bisim` is on the PATH only inside its package manager, and not in the user's shell. */

/** The command with which each package manager runs a binary of an installed package. */
export const launchers = { npm: 'npx', pnpm: 'pnpm exec', yarn: 'yarn', bun: 'bun run' } as const;

/** Makes a `bisim` command run through the package manager that started this process, if one did. */
export function withLauncher(command: string, environment: Readonly<NodeJS.ProcessEnv>): string {
  const agent = environment['npm_config_user_agent'] ?? '';
  const [, launcher] =
    Object.entries(launchers).find(([name]) => agent.startsWith(`${name}/`)) ?? [];
  return launcher !== undefined && command.startsWith('bisim ')
    ? `${launcher} ${command}`
    : command;
}
