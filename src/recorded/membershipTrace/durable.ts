/**
 * Tracks the images (ballots and log) that a replica's writes produce. After a crash, its disk must
 * hold one of them.
 */
export interface Image {
  readonly promised: number;
  readonly logBallot: number;
  readonly log: readonly string[];
}

const emptyImage: Image = { promised: 0, logBallot: 0, log: [] };

export function isSameImage(a: Image, b: Image): boolean {
  if (a.promised !== b.promised || a.logBallot !== b.logBallot) return false;
  return a.log.length === b.log.length && a.log.every((name, i) => name === b.log[i]);
}

export class ImageHistory {
  /** The durable image, followed by the image after each write that may not be durable yet. */
  #images: Image[] = [emptyImage];

  get image(): Image {
    return this.#images.at(-1)!;
  }

  write(image: Image): void {
    this.#images.push(image);
  }

  persisted(count: number): void {
    this.#images.splice(0, count);
  }

  /**
   * The number of unsynced writes that survived a crash, given the recovered image. Undefined if
   * the replica never wrote that image.
   */
  survivingWrites(recovered: Image): number | undefined {
    const at = this.#images.findLastIndex((image) => isSameImage(image, recovered));
    return at < 0 ? undefined : at;
  }

  restart(recovered: Image): void {
    this.#images = [recovered];
  }
}
