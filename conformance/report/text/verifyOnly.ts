import { shellWord } from '../../base/text/shellWord.ts';

/**
 * The `bisim verify` command that reruns one model or mutant, with its name quoted for the shell.
 */
export const verifyOnlyCommand = (name: string): string => `bisim verify --only ${shellWord(name)}`;
