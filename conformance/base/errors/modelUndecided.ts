/**
 * Thrown when a limit or an interrupt stops a check before it has explored all states. There is no
 * verdict, and it is not a usage error. `next` tells the user what to do.
 */
export class ModelUndecided extends Error {
  override readonly name = 'ModelUndecided';
  readonly next: string | undefined;

  constructor(message: string, next?: string) {
    super(message);
    this.next = next;
  }
}
