/** Shows a choice among models as a table, with the user's command completed for one of them. */
import { basename, relative } from 'node:path';
import { UsageError } from '../../base/errors/usageError.ts';
import { withLauncher } from '../../base/io/launcher.ts';
import { formatInteger } from '../../base/text/quantities.ts';
import { shellWord } from '../../base/text/shellWord.ts';
import { isReplayed, mustPassInFull } from '../../project/config/listedModels.ts';
import { ModelChoiceError, type ModelCandidate } from '../../project/config/modelNames.ts';
import { formatColumns } from '../../report/text/columns.ts';
import { cfgStem } from '../../tla/tlc/cfgText.ts';

const purposeLengthMax = 100;
const commandsThatNeedCode = new Set(['coverage', 'mutate', 'replay']);

/** `args` is the command line, from the subcommand on. Any other error is returned as it is. */
export function withChoiceTable(error: unknown, args: readonly string[], cwd: string): unknown {
  if (!(error instanceof ModelChoiceError)) return error;
  const { code, heading, word } = error;
  // The suggestions for a misspelt name are in the order of their likeness.
  const isMisspelt = code === 'no-file';
  const candidates = isMisspelt ? error.candidates : error.candidates.toSorted(bySize);
  const rows = [['model', 'states', 'purpose'], ...candidates.map(tableRow)];
  const table = formatColumns(rows, { rightAligned: [1] });
  const needsCode = commandsThatNeedCode.has(args[0] ?? '');
  const works = ({ row }: ModelCandidate): boolean =>
    row !== undefined && mustPassInFull(row) && (!needsCode || isReplayed(row));
  const { cfg } = (isMisspelt ? undefined : candidates.find(works)) ?? candidates[0]!;
  const words =
    word === undefined
      ? args.toSpliced(endOfFlags(args), 0, '--config', relative(cwd, cfg))
      : withName(args, word, cfgStem(cfg));
  const command = withLauncher(['bisim', ...words].map(shellWord).join(' '), process.env);
  return new UsageError(
    code,
    [`${heading}:`, ...table].join('\n'),
    `Choose one, as in: ${command}`,
  );
}

function withName(args: readonly string[], word: string, name: string): string[] {
  const index = args.findIndex((each, i) => i > 0 && [word, `--config=${word}`].includes(each));
  return args.map((each, i) => (i === index ? each.slice(0, -word.length) + name : each));
}

const endOfFlags = (args: readonly string[]): number =>
  args.includes('--') ? args.indexOf('--') : args.length;

const statesOf = ({ row }: ModelCandidate): number =>
  row?.expect.distinct ?? Number.MAX_SAFE_INTEGER;

function bySize(a: ModelCandidate, b: ModelCandidate): number {
  const unlistedLast = Number(a.row === undefined) - Number(b.row === undefined);
  return statesOf(a) - statesOf(b) || unlistedLast || (a.cfg < b.cfg ? -1 : 1);
}

function tableRow({ cfg, row }: ModelCandidate): string[] {
  if (row === undefined) return [basename(cfg), '?', 'not a model of models.json'];
  const { expect, mode, about } = row;
  const isSampled = mode !== 'check' && mode !== 'liveness';
  const unknownSize = isSampled ? 'sampled' : '?';
  const states = expect.distinct === undefined ? unknownSize : formatInteger(expect.distinct);
  const purpose = expect.verdict === 'violation' ? `(must fail) ${about}` : about;
  const isLong = purpose.length > purposeLengthMax;
  return [cfgStem(cfg), states, isLong ? `${purpose.slice(0, purposeLengthMax - 1)}…` : purpose];
}
