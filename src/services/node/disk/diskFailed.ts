import { StoreDamaged } from '../../../storage/items/storeFailure.ts';
import { FolderBehind } from './otherLogs.ts';

/**
 * A node whose disk has failed under it. What must hold: nobody starts it again on that disk of
 * himself; see decision 026 in docs/internals/decisions.
 */
export class DiskFailed extends Error {
  override readonly name = 'DiskFailed';

  constructor(folder: string, cause: Error) {
    super(`${cause.message}. ${nextOf(folder, cause)}`, { cause });
  }
}

function nextOf(folder: string, cause: Error): string {
  if (cause instanceof FolderBehind) {
    return (
      `If only this node was restored, wipe ${folder} and start it: its replicas will be ` +
      'rebuilt. If all nodes were, wipe none of them: restore the region from a single backup ' +
      'with triad restore.'
    );
  }
  return (
    'The node has stopped, and other nodes take over. Replace the disk or wipe ' +
    `${folder}, then start the node: its replicas will be rebuilt.`
  );
}

/** The process may open no more files: nothing is wrong with its disk, and it may start on it again. */
export class FilesShort extends Error {
  override readonly name = 'FilesShort';

  constructor(cause: Error) {
    super(
      'the open file limit was reached: raise it (ulimit -n, or LimitNOFILE in ' +
        `a systemd unit) and restart. ${cause.message}`,
      { cause },
    );
  }
}

/** Whether a failure, or what it comes from, is for want of file handles; LevelDB says it in words. */
export function isFilesShort(error: unknown): boolean {
  for (let at = error; at instanceof Error; at = at.cause) {
    const { code, message } = at as NodeJS.ErrnoException;
    if (code === 'EMFILE' || code === 'ENFILE' || /too many open files/i.test(message)) return true;
  }
  return false;
}

/** The item store is of no use, and the disk may be: the next start begins another one. */
export class ItemsSetAside extends Error {
  override readonly name = 'ItemsSetAside';

  constructor(cause: Error) {
    super(`${cause.message}. Restart the node: it will set that store aside and rebuild it`, {
      cause,
    });
  }
}

/** What a failure of the log, the items or the folder means for whoever starts the node. */
export function endOf(folder: string, error: Error): Error {
  if (error instanceof StoreDamaged) return new ItemsSetAside(error);
  return isFilesShort(error) ? new FilesShort(error) : new DiskFailed(folder, error);
}

/** The exit code that says so to whoever would start the process again. */
export const diskFailedCode = 5;
