import { isOfTransactions } from '../history/consistency.ts';
import { shellWord } from '../sources/shellWord.ts';
import { specArguments, type SpecFlags } from './specFlags.ts';

/** The command that repeats a check, as one can paste it into a shell. */
interface Repeated {
  readonly files: readonly string[];
  readonly model?: string;
  readonly specFlags?: SpecFlags;
  readonly init?: string;
  readonly consistency: string;
  readonly limit?: string;
  readonly recover: boolean;
}

export function repeatCommand(o: Repeated): string {
  const parts = ['bisim', 'linearize', ...o.files.map(shellWord)];
  if (o.model !== undefined && !isOfTransactions(o.consistency)) {
    parts.push('--model', shellWord(o.model));
  }
  parts.push(...specArguments(o.specFlags ?? {}).map(shellWord));
  if (o.init !== undefined) parts.push('--init', shellWord(o.init));
  if (o.consistency !== 'linearizable') parts.push('--consistency', shellWord(o.consistency));
  if (o.limit !== undefined) parts.push('--limit', shellWord(o.limit));
  if (o.recover) parts.push('--recover');
  return parts.join(' ');
}
