/**
 * Collects what a region restore found missing or could not prove, and refuses the restore if
 * necessary.
 */
import { ArchiveDamaged } from '../../storage/archive/archive.ts';
import { BadConfig } from '../region/regionConfig.ts';

/** The archive cannot supply a complete region for the requested time. Nothing was restored. */
export class RestoreRefused extends BadConfig {
  readonly missing: readonly string[];

  constructor(message: string, missing: readonly string[]) {
    super(message);
    this.missing = missing;
  }
}

const listedMax = 20;

export const formatTime = (atMs: number): string => new Date(atMs).toISOString();

/** Formats a list with one entry per line, and truncates a long one. */
export function formatList(all: readonly string[]): string {
  const more = all.length > listedMax ? [`and ${all.length - listedMax} more`] : [];
  return [...all.slice(0, listedMax), ...more].map((each) => `  - ${each}\n`).join('');
}

export class RestoreFindings {
  readonly #allowPartial: boolean;
  readonly #missing = new Set<string>();
  readonly #warnings = new Set<string>();
  #suggestedMs: number | undefined;

  constructor(allowPartial: boolean) {
    this.#allowPartial = allowPartial;
  }

  get missing(): readonly string[] {
    return [...this.#missing];
  }

  get warnings(): readonly string[] {
    return [...this.#warnings];
  }

  /** Records missing data. The description completes the sentence "the archive lacks ...". */
  addMissing(description: string): void {
    this.#missing.add(description);
  }

  /**
   * Records an ArchiveDamaged error, and refuses at once unless a partial restore is allowed.
   * Rethrows any other error.
   */
  addDamage(error: unknown): void {
    if (!(error instanceof ArchiveDamaged)) throw error;
    this.addMissing(`intact data: ${error.message}`);
    this.refuseIfMissing();
  }

  warn(warning: string): void {
    this.#warnings.add(warning);
  }

  warnEmpty(groups: readonly number[]): void {
    if (groups.length === 0) return;
    const more = groups.length > listedMax ? ` and ${groups.length - listedMax} more` : '';
    this.warn(
      'the archive has nothing of these groups, which were either never written to or are lost: ' +
        `${groups.slice(0, listedMax).join(', ')}${more}.`,
    );
  }

  /** Sets a time that the refusal suggests restoring to instead. */
  suggest(atMs: number | undefined): void {
    this.#suggestedMs = atMs;
  }

  refuseIfMissing(): void {
    if (this.#missing.size === 0 || this.#allowPartial) return;
    const advice =
      this.#suggestedMs === undefined
        ? 'Choose another time, bring back the missing objects'
        : `It is complete through ${formatTime(this.#suggestedMs)}. Restore to that time`;
    throw new RestoreRefused(
      `nothing was restored, because the archive lacks:\n${formatList(this.missing)}` +
        `${advice}, or pass --allow-partial to restore what there is.`,
      this.missing,
    );
  }
}
