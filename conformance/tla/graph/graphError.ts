/**
 * The error thrown when a graph dump, a trace or a saved graph is invalid or incomplete. `code` is
 * stable and meant for programs, the message is meant for people, and `next` tells the user what to
 * do.
 */
import { shareClass } from '../../base/errors/sharedClass.ts';

export type GraphErrorCode =
  | 'cut-short'
  | 'not-a-dump'
  | 'bad-line'
  | 'bad-value'
  | 'bad-label'
  | 'variables'
  | 'duplicate-node'
  | 'duplicate-state'
  | 'undefined-node'
  | 'no-states'
  | 'no-initial'
  | 'no-edges'
  | 'wrong-count'
  | 'bad-recording'
  | 'other-spec'
  | 'bad-trace'
  | 'unreachable'
  | 'too-large'
  | 'cache';

export class GraphError extends Error {
  readonly code: GraphErrorCode;
  readonly next: string;

  constructor(code: GraphErrorCode, message: string, next: string, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause });
    this.name = 'GraphError';
    this.code = code;
    this.next = next;
  }
}
shareClass(GraphError, 'GraphError');
