// The messages between the server and the process that hosts a binding.

import type { SpecFiles } from '../../model/specFiles.ts';
import type { Reply } from '../../model/workerJob.ts';
import type {
  Call,
  CodeResult,
  CodeStep,
  ModelSignature,
  OfferedCall,
  RunningTraits,
  PathNode,
} from '../model/codeUnderTest.ts';

export interface BindingSource {
  readonly path: string;
  readonly cfg?: string;
  readonly from: string;
  readonly seed: number;
}

export interface BindingInfo {
  readonly name: string;
  readonly exportName: string;
  readonly files: SpecFiles;
  readonly stepMs: number | undefined;
}

/** Nodes are numbered in the order in which they are sent. */
export interface SentPath {
  readonly added: readonly (Omit<PathNode, 'parent'> & { readonly parent: number | undefined })[];
  readonly node: number;
}

export interface Host {
  load(source: BindingSource): Promise<BindingInfo>;
  bind(signature: ModelSignature): RunningTraits | undefined;
  at(path: SentPath): Promise<CodeResult>;
  steps(
    request: SentPath & { readonly calls: readonly OfferedCall[] },
  ): Promise<readonly CodeStep[]>;
  close(request: undefined): Promise<void>;
}

export interface HostRequest {
  readonly id: number;
  readonly method: keyof Host;
  readonly argument: unknown;
}

/**
 * A message without an id is a heartbeat. Its `offer`, if any, is the call that is about to be
 * tried on the code.
 */
export type HostMessage = (Reply<unknown> & { readonly id: number }) | { readonly offer?: Call };

export const heartbeatMs = 250;
