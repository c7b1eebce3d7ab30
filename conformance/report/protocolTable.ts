/** The summary table of `bisim verify`: one row for each spec directory. */
import { columns, grouped } from './columns.ts';
import type { CombinationsReport } from './schemas/combinationsReport.ts';
import type {
  ModelReport,
  MutantReport,
  VerifiedProof,
  VerifyReport,
} from './schemas/verifyReport.ts';

export function protocolTable({
  models,
  mutants,
  proofs = [],
  combinations = [],
  titles = {},
}: VerifyReport): string {
  const rows = [['Protocol', 'models', 'states', 'edges replayed', 'mutants killed', 'verdict']];
  for (const directory of new Set(
    [...models, ...proofs, ...combinations].map(({ room }) => room),
  )) {
    const ownModels = models.filter(({ room }) => room === directory);
    const ownProofs = proofs.filter(({ room }) => room === directory);
    const ownCombinations = combinations.filter(({ room }) => room === directory);
    const names = new Set([...ownModels, ...ownProofs].map(({ name }) => name));
    const ownMutants = mutants.list.filter(({ model }) => names.has(model));
    const killed = ownMutants.filter(({ verdict }) => verdict === 'killed');
    const total = (field: 'distinct' | 'edges' | 'replayed'): number =>
      ownModels.reduce((sum, model) => sum + model[field], 0);
    rows.push([
      Object.hasOwn(titles, directory) ? titles[directory]! : directory || '.',
      grouped(ownModels.length),
      grouped(total('distinct')),
      share(total('replayed'), total('edges')),
      share(killed.length, ownMutants.length),
      verdictOf(ownModels, [...ownProofs, ...ownCombinations, ...ownMutants]),
    ]);
  }
  return columns(rows, { indent: '', right: [1, 2, 3, 4] }).join('\n');
}

function share(part: number, whole: number): string {
  if (whole === 0) return '-';
  return part === whole ? grouped(whole) : `${grouped(part)} of ${grouped(whole)}`;
}

/** The worst verdict wins, so that a summary never hides a failed or skipped check. */
function verdictOf(
  models: readonly ModelReport[],
  others: readonly (CombinationsReport | MutantReport | VerifiedProof)[],
): string {
  const verdicts = [...models, ...others].map(({ verdict }) => verdict);
  if (verdicts.includes('violation') || verdicts.includes('survived')) return 'violation';
  if (verdicts.includes('error')) return 'error';
  if (verdicts.includes('unknown')) return 'unknown';
  const skipped = verdicts.filter((verdict) => verdict === 'skipped').length;
  if (skipped === verdicts.length) return 'skipped';
  const isRecorded = models.some(({ source }) => source === 'recording');
  const isSampled = models.length > 0 && models.every(({ mode }) => mode === 'guided');
  const word = isRecorded ? 'replayed, not checked' : isSampled ? 'ok, sampled' : 'ok';
  if (skipped > 0) return `${word} (${skipped} skipped)`;
  return [...models, ...others].every(({ cached }) => cached) ? `${word} (cached)` : word;
}
