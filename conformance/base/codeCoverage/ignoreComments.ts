/** Reads the comments by which coverage tools ignore code, such as `v8 ignore next 2 -- reason`. */
const directive =
  /\/[/*]+\s*(?:v8|c8|istanbul|node:coverage) (?:ignore )?(next|if|else|file|start|stop|disable|enable)\b(?: (\d+))?(.*?)(?:\*\/|$)/;
const mustRunComment = /\/[/*]\s*bisim-must-run\b/;

export type IfArm = 'if' | 'else';

/** The comments of one file. Lines count from 1. */
export class IgnoreComments {
  readonly #lines: readonly string[];
  readonly #fileReason: string | undefined;
  readonly #reasonByLine = new Map<number, string>();
  readonly #armReasons = { if: new Map<number, string>(), else: new Map<number, string>() };

  constructor(lines: readonly string[]) {
    this.#lines = lines;
    let rangeReason: string | undefined;
    for (const [index, text] of lines.entries()) {
      if (rangeReason !== undefined) this.#reasonByLine.set(index + 1, rangeReason);
      const [comment, kind, count = 1, rest = ''] = directive.exec(text) ?? [];
      if (comment === undefined) continue;
      const reason = rest.replace(/^[\s:-]+|@preserve/g, '').trim() || 'has an ignore comment';
      // A comment that shares its line with code applies to that line.
      const line = index + (text.trim() === comment.trim() ? 2 : 1);
      if (kind === 'file') this.#fileReason ??= reason;
      else if (kind === 'if' || kind === 'else') this.#armReasons[kind].set(line, reason);
      else if (kind === 'start' || kind === 'disable') rangeReason = reason;
      else if (kind === 'stop' || kind === 'enable') rangeReason = undefined;
      else {
        const lastLine = Math.min(line + Number(count) - 1, lines.length);
        for (let each = line; each <= lastLine; each += 1) this.#reasonByLine.set(each, reason);
      }
    }
  }

  /** Why the code that starts on this line, or the given arm of it, need not run. */
  ignoreReasonAt(line: number, arm?: IfArm): string | undefined {
    const armReason = arm === undefined ? undefined : this.#armReasons[arm].get(line);
    return this.#fileReason ?? this.#reasonByLine.get(line) ?? armReason;
  }

  /** Whether a comment on this line, or alone on the line above, says that its branch must run. */
  mustRun(line: number): boolean {
    const isBeside = mustRunComment.test(this.#lines[line - 1] ?? '');
    return isBeside || this.#lines[line - 2]?.trim().search(mustRunComment) === 0;
  }
}
