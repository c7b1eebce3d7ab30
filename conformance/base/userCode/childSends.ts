/** What a child sends cannot be seen, so it counts as a server itself, such as `process:curl` or `thread`. */
import { commandsOf } from '../postgres/confinement/commandLine.ts';
import type { Send } from '../runtime/watchSends.ts';

/** These words of the shell and programs for files send nothing, and start no other program. */
const localCommand = /^(cd|echo|printf|export|set|unset|exit|true|false|test|\[|fi|done|mkdir|rm)$/;

/** `args` is the command line of a child, which is empty for a thread. */
export function childSends(args: readonly string[]): Send[] {
  if (args.length === 0) return [{ host: 'thread' }];
  return commandsOf(args)
    .filter(({ program, words }) => program !== words[0] || !localCommand.test(program))
    // The compiler's helper, which loaders such as tsx start, only answers its parent.
    .filter(({ program }) => program !== 'esbuild')
    .map(({ program }) => ({ host: `process:${program || 'sh'}` }));
}
