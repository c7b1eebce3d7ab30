/** `bisim linearize` on the command line. */
import { buildCommand, type CommandContext } from '@stricli/core';
import { consistencyNames, isolationLevels, sessionGuarantees } from '../history/consistency.ts';
import type { SpecFlags } from '../linearize/specFlags.ts';
import { plainText, tlcFlags } from './tlcFlags.ts';
import { commandFlags, type CommandFlags } from './command.ts';

interface Flags extends CommandFlags, SpecFlags {
  readonly model?: string;
  readonly init?: string;
  readonly consistency: string;
  readonly limit?: string;
  readonly recover: boolean;
  readonly order: boolean;
  readonly html?: string;
  readonly faults?: string;
  readonly workers?: number;
}

const showsHtml = (reporters: CommandFlags['reporter'] = []): boolean =>
  reporters.some(({ kind }) => kind === 'html');

const text = (input: string): string => input;

const whole = (input: string): number => {
  if (/^[1-9]\d{0,2}$/.test(input)) return Number(input);
  throw new RangeError(`${input} is not a valid number of threads`);
};

const optionalText = { kind: 'parsed', parse: plainText, optional: true } as const;
const { library, community, jar, jarSha256 } = tlcFlags;

const specFlags = {
  spec: {
    ...optionalText,
    brief:
      'TLA+ spec to check against instead of --model; each operation is a step of the action with its name',
  },
  config: {
    ...optionalText,
    brief: 'Model configuration (.cfg) file of --spec (default: the spec with the extension .cfg)',
  },
  action: {
    ...optionalText,
    variadic: true,
    brief:
      "Map an operation to an action of --spec, as in 'get=Read(key, result)' or 'pop=Pop -> VARIABLE' (default: inferred). Repeatable",
  },
  silent: {
    ...optionalText,
    variadic: true,
    brief:
      'Name of an action of --spec that may occur at any time without being recorded. Repeatable',
  },
  null: {
    ...optionalText,
    brief:
      'Constant or TLA+ value that null stands for in --spec (default: the constant with a name such as Nil or None)',
  },
  library,
  community,
  jar,
  jarSha256,
} as const;

export const linearizeCommand = buildCommand<Flags, string[], CommandContext>({
  docs: {
    brief: 'Check client histories for linearizability or another consistency model',
    fullDescription:
      'Reads histories of client operations and decides whether some order of them is legal. ' +
      'The format is detected from the content: JSON Lines, CSV, Jepsen, Elle and Maelstrom (EDN, ' +
      'JSON, logs), Porcupine and etcd, optionally gzipped. Exit codes: 0 ok, 1 violation, ' +
      '2 bad input, 4 inconclusive.\n\n' +
      `Consistency models: ${consistencyNames.join(', ')}. The last ` +
      `${isolationLevels.length} and causal are transaction isolation levels. N is in the history’s time unit. ` +
      'GUARANTEE is one of ' +
      `${sessionGuarantees.join(', ')}.\n\n` +
      'Example: bisim linearize run.jsonl --limit 10s --html run.html',
  },
  parameters: {
    positional: {
      kind: 'array',
      parameter: {
        parse: text,
        brief: 'History files, or - for standard input',
        placeholder: 'FILE',
      },
      minimum: 1,
    },
    flags: {
      ...commandFlags,
      model: {
        kind: 'parsed',
        parse: text,
        brief:
          'Data type to check against: kv, register, set, queue, stack, counter, numbers, bank,' +
          ' mutex, etcd, or a file that exports `model` (default: inferred from the operations)',
        optional: true,
      },
      init: {
        kind: 'parsed',
        parse: text,
        brief:
          'Initial value of every key, or initial state of the model, as JSON: 0, "", {"a":10} ' +
          '(default: the model’s own; null for keys)',
        optional: true,
      },
      consistency: {
        kind: 'parsed',
        parse: text,
        brief: 'Consistency model or isolation level to check, from the list above',
        default: 'linearizable',
      },
      limit: {
        kind: 'parsed',
        parse: text,
        brief:
          'Time limit per file, such as 500ms, 10s or 2m; exceeding it makes the result ' +
          'inconclusive (default: none; 10s for transactions and session guarantees)',
        optional: true,
      },
      recover: {
        kind: 'boolean',
        brief:
          'Ignore a truncated last line instead of rejecting the file; pending operations get ' +
          'an unknown outcome',
        default: false,
      },
      order: {
        kind: 'boolean',
        brief: 'Include the valid order of operations, if one is found, in the --json output',
        default: false,
      },
      html: {
        kind: 'parsed',
        parse: text,
        brief:
          'Write an HTML timeline of the first failing history (or the first history) to this ' +
          'file',
        optional: true,
      },
      faults: {
        kind: 'parsed',
        parse: text,
        brief: 'JSON Lines file of {from, to, label} intervals to highlight in the timeline',
        optional: true,
      },
      workers: {
        kind: 'parsed',
        parse: whole,
        brief: 'Number of threads for checking several files (default: one per CPU core)',
        optional: true,
      },
      ...specFlags,
    },
  },
  loader: async () => {
    const { runCommand } = await import('./command.ts');
    const { linearize } = await import('../linearize/linearize.ts');
    return async ({ json, debug, reporter, ...flags }: Flags, ...files: string[]) => {
      const { jarSha256 } = flags;
      const shared = {
        json,
        debug,
        ...(jarSha256 && { jarSha256 }),
        ...(reporter === undefined ? {} : { reporter }),
      };
      await runCommand('linearize', shared, ({ signal, cwd }) =>
        linearize({ ...flags, files, cwd, signal, drawn: showsHtml(reporter) }),
      );
    };
  },
});
