/** Reads the comments by which coverage tools ignore code, such as `v8 ignore next 2 -- reason`. */
const directive =
  /\/[/*]+\s*(?:v8|c8|istanbul|node:coverage) (?:ignore )?(next|if|else|file|start|stop|disable|enable)\b(?: (\d+))?(.*?)(?:\*\/|$)/;

/** Maps each ignored line to its reason. The key for one arm of an `if` is `12 if` or `12 else`. */
export function ignoredLines(lines: readonly string[]): Map<number | string, string> {
  const reasons = new Map<number | string, string>();
  let rangeReason: string | undefined;
  for (const [index, text] of lines.entries()) {
    if (rangeReason !== undefined) reasons.set(index + 1, rangeReason);
    const [comment, kind, count = 1, rest = ''] = directive.exec(text) ?? [];
    if (comment === undefined) continue;
    const reason = rest.replace(/^[\s:-]+|@preserve/g, '').trim() || 'has an ignore comment';
    // A comment that shares its line with code applies to that line.
    const line = index + (text.trim() === comment.trim() ? 2 : 1);
    if (kind === 'file') return new Map(lines.map((_, i) => [i + 1, reason]));
    if (kind === 'if' || kind === 'else') reasons.set(`${line} ${kind}`, reason);
    else if (kind !== 'next') rangeReason = /start|disable/.test(kind!) ? reason : undefined;
    else lines.slice(0, Number(count)).forEach((_, i) => reasons.set(line + i, reason));
  }
  return reasons;
}
