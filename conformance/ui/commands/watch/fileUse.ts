/** What a watched run tells its watcher about the files that it uses. Each `FileUse` is a line of JSON. */
import type { FileStamp } from '../../../base/io/fileStamp.ts';

/** Any thread can write to it, and even one that then never yields is heard. */
export const fileUseDescriptor = 4;

export type FileUse =
  | { readonly kind: 'read'; readonly before: FileStamp }
  | { readonly kind: 'write' | 'remove'; readonly path: string }
  | { readonly kind: 'adapter'; readonly words: readonly string[]; readonly cwd: string };
