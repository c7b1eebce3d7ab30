/** Why an item store takes nothing more, from what the embedded store says. */
/** The store takes nothing more; nothing is tried again. */
export class StoreStopped extends Error {
  override readonly name: string = 'StoreStopped';
}

/** The disk is full: what is applied can be read, and takes no more until the store is opened again. */
export class StoreFull extends StoreStopped {
  override readonly name = 'StoreFull';
}

/** Tables that it has to rewrite cannot be read: it takes nothing more, whenever it is opened. */
export class StoreDamaged extends StoreStopped {
  override readonly name = 'StoreDamaged';
}

const wordsOf = (cause: unknown): string =>
  cause instanceof Error ? cause.message : String(cause);

export const isDamage = (cause: unknown): boolean =>
  /^Corruption/.test(wordsOf(cause)) || (cause as { code?: string }).code === 'LEVEL_CORRUPTION';

export function failureOf(cause: unknown): StoreStopped {
  const why = wordsOf(cause);
  if (/No space left|quota exceeded/i.test(why)) {
    return new StoreFull('the disk of the item store is full', { cause });
  }
  if (isDamage(cause)) return new StoreDamaged(`the item store is damaged: ${why}`, { cause });
  return new StoreStopped(`the item store failed permanently: ${why}`, { cause });
}
