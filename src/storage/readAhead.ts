/**
 * The next one is read while its reader works on the one before: one computes while the other waits for a disk.
 * What must hold: nothing is under way any more once the reader has left, so that it may remove what was made.
 */
export async function* readAhead<T>(all: AsyncGenerator<T>): AsyncGenerator<T> {
  try {
    for (let read = await all.next(); read.done !== true;) {
      const next = all.next();
      // Told in its turn, or to nobody where the reader leaves before.
      next.catch(() => undefined);
      yield read.value;
      read = await next;
    }
  } finally {
    // A generator takes this up after what it was asked before.
    await all.return(undefined);
  }
}
