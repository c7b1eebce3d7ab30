/**
 * The error for text or a JavaScript value that is not a valid TLA+ value. `code` is stable and
 * meant for programs, the message is for people, and `next` tells the user what to do.
 */
import { shareClass } from './sharedClass.ts';

export type ValueErrorCode =
  'syntax' | 'depth' | 'duplicate-key' | 'infinite-set' | 'too-large' | 'not-a-value' | 'frozen';

export class ValueError extends Error {
  readonly code: ValueErrorCode;
  readonly next: string;

  constructor(code: ValueErrorCode, message: string, next: string) {
    super(message);
    this.name = 'ValueError';
    this.code = code;
    this.next = next;
  }
}
shareClass(ValueError, 'ValueError');
