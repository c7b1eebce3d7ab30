/** Prints one outcome with every reporter, and reads back what a user of each would see. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Outcome } from '../../../conformance/report/outcomes/outcome.ts';
import type { SavedProblem } from '../../../conformance/results/schemas/problem.ts';
import { runExplain } from '../../../conformance/ui/commands/explain/runExplain.ts';
import { printOutcome } from '../../../conformance/ui/reporters/reporters.ts';

const kinds = ['text', 'json', 'junit', 'github', 'editor', 'html'] as const;

export async function printWithEveryReporter(outcome: Outcome) {
  const folder = mkdtempSync(join(tmpdir(), 'bisim-reporters-'));
  const read = (name: string) => readFileSync(join(folder, name), 'utf8');
  try {
    const reporters = kinds.map((kind) => ({ kind, file: join(folder, kind) }));
    const environment = { GITHUB_STEP_SUMMARY: join(folder, 'summary') };
    const { stdout: _data, ...withoutData } = outcome;
    await printOutcome(withoutData, reporters, { stdout: { write: () => true }, environment });
    return {
      text: read('text'),
      json: JSON.parse(read('json')) as Outcome['report'] & { problemDetails?: SavedProblem[] },
      junit: read('junit'),
      github: read('github'),
      summary: read('summary'),
      editor: read('editor'),
      html: read('html'),
      explanation: await runExplain('json', { cwd: folder }),
    };
  } finally {
    rmSync(folder, { recursive: true });
  }
}

export type Printed = Awaited<ReturnType<typeof printWithEveryReporter>>;

/** The first group of every match. */
export function allMatches(text: string, pattern: RegExp): string[] {
  return [...text.matchAll(pattern)].map(([, group = '']) => group);
}

const entities: Record<string, string> = { amp: '&', lt: '<', gt: '>', quot: '"' };

export function unescapeMarkup(text: string): string {
  return text.replace(/&(?:#(\d+)|(\w+));/g, (whole, code?: string, name?: string) =>
    code === undefined ? (entities[name!] ?? whole) : String.fromCodePoint(Number(code)),
  );
}
