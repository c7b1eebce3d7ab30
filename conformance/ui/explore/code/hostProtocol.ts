// The messages between the explorer's server and the child process that hosts a binding.

import type { SpecFiles } from '../../../project/config/specFiles.ts';
import type { Reply } from '../../../project/tasks/workerJob.ts';
import type {
  Call,
  CodeResult,
  CodeStep,
  ModelSignature,
  CandidateCall,
  RunningTraits,
  PathNode,
} from '../model/codeUnderTest.ts';
import type { FlagModelRequest } from '../../../project/config/flagModel/modelFlags.ts';

export interface BindingSource {
  readonly path: string;
  readonly cfg?: string;
  readonly modelFlags?: FlagModelRequest | undefined;
  /** The folder against which relative paths are resolved. */
  readonly from: string;
  readonly seed: number;
}

export interface BindingInfo {
  readonly exportName: string;
  readonly files: SpecFiles;
  /** The binding's time limit for one step, if it sets one. */
  readonly stepMs: number | undefined;
}

/**
 * A path of steps. `added` has the nodes that the child has not received yet, and `node` is the
 * number of the path's last node. Nodes are numbered in the order in which they are sent.
 */
export interface SentPath {
  readonly added: readonly (Omit<PathNode, 'parent'> & { readonly parent: number | undefined })[];
  readonly node: number;
}

/** The methods that the server calls in the child process. */
export interface Host {
  load(source: BindingSource): Promise<BindingInfo>;
  bind(signature: ModelSignature): RunningTraits | undefined;
  runTo(path: SentPath): Promise<CodeResult>;
  tryCalls(
    request: SentPath & { readonly calls: readonly CandidateCall[] },
  ): Promise<readonly CodeStep[]>;
  close(request: undefined): Promise<void>;
}

export interface HostRequest {
  readonly id: number;
  readonly method: keyof Host;
  readonly argument: unknown;
}

/**
 * A message without an id is a heartbeat. Its `nextCall`, if any, is the call that is about to be
 * tried on the code.
 */
export type HostMessage = (Reply<unknown> & { readonly id: number }) | { readonly nextCall?: Call };

export const heartbeatMs = 250;
