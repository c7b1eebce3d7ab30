/** Defines the flags and help of `bisim init`. */
import { UsageError } from '../../base/errors/usageError.ts';
import { defineCommand } from './command.ts';
import { argument, choice, libraryFlags, text, toggle, modelFlags } from './options.ts';
import { firstModelFlag } from '../../project/config/flagModel/modelFlags.ts';

const flags = {
  pluscal: toggle('Write the spec as a PlusCal algorithm and bind the code to its labels', false),
  async: toggle(
    'Write asynchronous code with a race to find. With --from: write a binding for code with state, promises or timers',
    false,
  ),
  postgres: toggle('With --async: write a service on PostgreSQL', false),
  fuzz: toggle('Write a small replicated protocol for bisim fuzz', false),
  language: choice(
    ['go', 'python', 'rust', 'java', 'c', 'cpp', 'c++'],
    'Write the code in this language, with an adapter for --exec (C and C++ need --fuzz)',
  ),
  from: text(
    'SPEC',
    'Write types, a binding skeleton, a test and a models.json row for this spec of yours',
  ),
  agents: toggle('Install instructions for coding agents, instead of an example', false),
  config: text('FILE', 'With --from: the .cfg file (default: the spec with the extension .cfg)'),
  ...modelFlags,
  ...libraryFlags,
} as const;

export const initCommand = defineCommand({
  name: 'init',
  brief: 'Create a project from an example or from your own spec',
  fullDescription:
    'Creates a working example of a lock to adapt: a TLA+ spec, TypeScript code, a ' +
    'binding, a vitest test, mutants, bisim.config.ts and a CI workflow. Existing files ' +
    'are never overwritten. With --from, it sets up your own spec instead of the lock.',
  positional: argument('DIR', 'Target directory (default: the current directory)', true),
  flags,
  load: async () => {
    const { init } = await import('./init/init.ts');
    const { packageVersion } = await import('../../base/installation/packageVersion.ts');
    return async (given, { cwd, signal, modelFlags: request }, folder = '.') => {
      const { pluscal, async, postgres, fuzz, language, from, config, library, community } = given;
      const exclusive = {
        from: from !== undefined,
        ...(fuzz ? { fuzz } : { language }),
        pluscal,
        async: async && from === undefined,
        agents: given.agents,
      };
      const givenFlags = Object.entries(exclusive).filter(([, value]) => value);
      if (givenFlags.length > 1) {
        const [first, ...others] = givenFlags.map(([name]) => `--${name}`);
        const message = `${first} cannot be combined with ${others.join(' or ')}`;
        throw new UsageError('init-flags', message, 'Keep only one of these flags.');
      }
      if (postgres && !async)
        throw new UsageError('init-flags', '--postgres needs --async', 'Add --async.');
      if (from !== undefined) {
        if (postgres) {
          const message = '--from cannot be combined with --postgres';
          throw new UsageError('init-flags', message, 'Keep only one of these flags.');
        }
        const { initFrom } = await import('./init/initFrom.ts');
        const source = {
          spec: from,
          cfg: config,
          modelFlags: request,
          libraries: library,
          community,
        };
        return initFrom({
          folder,
          cwd,
          version: packageVersion(),
          signal,
          isRunning: async,
          ...source,
        });
      }
      const [specFlag] = Object.entries({ config, library, community }).find(([, on]) => on) ?? [];
      const flag = specFlag === undefined ? firstModelFlag(request) : `--${specFlag}`;
      if (flag !== undefined)
        throw new UsageError('init-flags', `${flag} needs --from`, 'Add --from SPEC.');
      if (given.agents) {
        const { initAgents } = await import('./init/initAgents.ts');
        return initAgents({ folder, cwd });
      }
      const isC = language === 'c' || language === 'cpp' || language === 'c++';
      if (fuzz) {
        const { initFuzz } = await import('./init/initFuzz.ts');
        return initFuzz({ folder, cwd }, isC ? 'c' : language);
      }
      if (isC) {
        const next =
          'Add --fuzz. For bisim replay, docs/bisim/reference/binding.md#adapters describes the protocol.';
        throw new UsageError('init-flags', `--language ${language} needs --fuzz`, next);
      }
      if (language === undefined) {
        const kind = pluscal ? 'pluscal' : postgres ? 'postgres' : async ? 'async' : 'pure';
        return init({ folder, cwd, version: packageVersion(), kind });
      }
      const { initAdapter } = await import('./init/initAdapter.ts');
      return initAdapter({ folder, cwd, language });
    };
  },
});
