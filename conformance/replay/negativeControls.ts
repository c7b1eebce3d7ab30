/** A check that was shown something wrong, and whether it saw it. */
export interface NegativeControl {
  readonly check: string;
  readonly rejected: boolean;
  readonly what: string;
}
