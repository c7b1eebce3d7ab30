/** Implements `bisim fetch`: obtains the TLC jar, verifies it and prints its path. */
import { exitCodes } from '../../../base/verdict/exitCodes.ts';
import type { FetchReport } from '../../../results/schemas/fetchReport.ts';
import type { Outcome } from '../../../report/outcomes/outcome.ts';
import { featuresOf } from '../../../tla/tlc/features.ts';
import { getJar } from '../../../tla/tlc/jar.ts';

export async function runFetch(
  { jar: jarPath }: { readonly jar?: string },
  { signal }: { signal: AbortSignal },
): Promise<Outcome> {
  const jar = await getJar({ signal, ...(jarPath === undefined ? {} : { jar: jarPath }) });
  const { path, version, sha256, source } = jar;
  const features = Object.entries(featuresOf(jar))
    .filter(([, isSupported]) => isSupported)
    .map(([name]) => name);
  const notes = [...jar.notes];
  const report: FetchReport = {
    schema: 'bisim.fetch.1',
    verdict: 'ok',
    jar: path,
    version,
    sha256,
    source,
    features,
    notes,
  };
  const text = [
    path,
    `  TLC ${version}, from: ${source}`,
    `  SHA-256 ${sha256}`,
    ...notes.map((note) => `  note: ${note}`),
    '',
  ].join('\n');
  return { exitCode: exitCodes.ok, report, text, cases: [] };
}
