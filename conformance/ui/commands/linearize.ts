/** Defines the flags and help of `bisim linearize`. */
import {
  consistencyNames,
  isolationLevels,
  sessionGuarantees,
} from '../../checks/linearize/consistency.ts';
import { formChoices } from '../../checks/linearize/file/form.ts';
import { defineCommand } from './command.ts';
import {
  argumentList,
  jarFlags,
  libraryFlags,
  parsed,
  repeatable,
  text,
  toggle,
  withDefault,
  modelFlags,
  withDetails,
} from './options.ts';

const parseThreads = (input: string): number => {
  if (/^[1-9]\d{0,2}$/.test(input)) return Number(input);
  throw new RangeError(`${input} is not a valid number of threads`);
};

const formsText = Object.entries(formChoices)
  .map(([name, values]) => `${name}=${values.join('|')}`)
  .join(', ');

const flags = {
  model: text(
    'MODEL',
    'Data type to check against: kv, register, set, queue, stack, counter, numbers, bank,' +
      ' mutex, etcd, or a file that exports `model` (default: inferred from the operations)',
  ),
  init: repeatable(
    text(
      'JSON',
      'Initial value of every key, or initial state of the model: 0, "", {"a":10}. KEY=JSON sets one key, ' +
        'and @FILE those of a JSON object (default: the model’s own; null for keys)',
    ),
  ),
  form: repeatable(
    text(
      'NAME=VALUE',
      'How to read the files: one of the forms in the command’s description (default: inferred)',
    ),
  ),
  field: repeatable(
    text(
      'ROLE=NAME',
      'Field or column that has a role, as in key=item_id (default: inferred from its name)',
    ),
  ),
  consistency: withDetails(
    withDefault(
      'linearizable',
      text(
        'NAME',
        'Consistency model or isolation level to check, such as sequential or serializable',
      ),
    ),
    'The command’s description lists them all',
  ),
  timeout: withDetails(
    text(
      'DURATION',
      'Time limit per file, such as 500ms, 10s or 2m (default: none; 10s for transactions and session guarantees)',
    ),
    'A plain number means seconds. Exceeding the limit makes the result inconclusive',
  ),
  recover: toggle(
    'Ignore a truncated last line instead of rejecting the file; pending operations get ' +
      'an unknown outcome',
    false,
  ),
  merge: toggle('Check all files as one history, such as those of the clients of one run', false),
  separate: toggle(
    'Treat each file as a run of its own (default: files that may be one run must also pass as one)',
    false,
  ),
  order: toggle(
    'Include the valid order of operations, if one is found, in the --json output',
    false,
  ),
  html: text(
    'FILE',
    'Write an HTML timeline of the first failing history (or the first history) to this file',
  ),
  faults: text(
    'FILE',
    'JSON Lines file of {from, to, label} intervals to highlight in the timeline',
  ),
  workers: parsed(
    'N',
    parseThreads,
    'Number of threads for checking several files (default: one per CPU core)',
  ),
  spec: text(
    'SPEC',
    'TLA+ spec to check against instead of --model; each operation is a step of the action with its name',
  ),
  config: text('FILE', 'The cfg of --spec (default: the spec with the extension .cfg)'),
  ...modelFlags,
  action: repeatable(
    text(
      'MAPPING',
      "Map an operation to an action of --spec, as in 'get=Read(key, result)' or 'pop=Pop -> VARIABLE' (default: inferred)",
    ),
  ),
  silent: repeatable(
    text('ACTION', 'Name of an action of --spec that may occur at any time without being recorded'),
  ),
  null: text(
    'VALUE',
    'Constant or TLA+ value that null stands for in --spec (default: the constant with a name such as Nil or None)',
  ),
  ...libraryFlags,
  ...jarFlags,
} as const;

export const linearizeCommand = defineCommand({
  name: 'linearize',
  brief: 'Check client histories against a consistency model',
  fullDescription:
    'Reads histories of client operations and decides whether some order of them is legal. ' +
    'The format is detected from the content: JSON Lines, CSV, Jepsen, Elle and Maelstrom (EDN, ' +
    'JSON, logs), Porcupine and etcd, optionally gzipped. Exit codes: 0 ok, 1 violation, ' +
    '2 bad input, 4 inconclusive.\n\n' +
    `Consistency models: ${consistencyNames.join(', ')}. The last ` +
    `${isolationLevels.length} and causal are transaction isolation levels. N is in the history’s time unit. ` +
    'GUARANTEE is one of ' +
    `${sessionGuarantees.join(', ')}.\n\n` +
    `Forms: ${formsText}.`,
  positional: argumentList('FILE', 'History files, or - for standard input', 1),
  flags,
  load: async () => {
    const { linearize } = await import('./runLinearize.ts');
    return (flagValues, { signal, cwd, modelFlags: request }, ...files) => {
      const hasHtmlReporter = flagValues.reporter?.some(({ kind }) => kind === 'html') ?? false;
      return linearize({
        ...flagValues,
        modelFlags: request,
        files,
        cwd,
        signal,
        rendersTimelines: hasHtmlReporter,
      });
    };
  },
});
