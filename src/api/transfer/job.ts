/**
 * What is kept of an export, an import or a bulk put, as JSON. What must hold: every later version reads what an
 * earlier one wrote.
 */
import type { Point } from '../../services/backup/tableHistory.ts';
import type { Context } from '../context.ts';
import type { Json } from '../errors.ts';
import type { JobName, Table } from '../table/table.ts';
import { arnOf } from '../table/tableArn.ts';

export type JobKind = JobName['kind'];

/** How far the files of an import or a bulk put have been written to its table. */
export interface Progress {
  /** The key of the file that is being read, and how many of its records are done. */
  readonly file: string;
  readonly records: number;
  readonly processed: number;
  readonly written: number;
  readonly failed: number;
  /** Of the items that were written. */
  readonly writtenBytes: number;
  /** Of the files that are done, and of all. */
  readonly readBytes: number;
  readonly totalBytes: number;
  readonly firstFault?: string;
}

export interface Failure {
  readonly code: string;
  readonly message: string;
}

export interface Job extends JobName {
  readonly table: { readonly name: string; readonly id: string };
  /** The parameters that it was begun with. */
  readonly request: Json;
  /** `NEW`: its table may not know of it yet, and no client does. */
  readonly status:
    | 'NEW'
    | 'IN_PROGRESS'
    | 'CANCELLING'
    | 'CANCELLED'
    | 'COMPLETED'
    | 'COMPLETED_WITH_ERRORS'
    | 'FAILED';
  readonly startMs: number;
  readonly endMs?: number;
  readonly failure?: Failure;
  /** Of an export. `fromMs`: it has the changes since then alone. */
  readonly source?: { readonly point: Point; readonly atMs: number; readonly fromMs?: number };
  readonly exported?: { readonly items: number; readonly bytes: number };
  readonly progress?: Progress;
  /** Of an import, from before its table takes no more items: whoever went on with it would lose them. */
  readonly ending?: Ending;
}

export const isOver = ({ status }: Job): boolean =>
  status !== 'NEW' && status !== 'IN_PROGRESS' && status !== 'CANCELLING';

export const jobArn = ({ table, kind, id }: Job): string => `${arnOf(table.name)}/${kind}/${id}`;

/** It ends the job that it is thrown in. */
export class JobFailed extends Error {
  override readonly name = 'JobFailed';
  readonly code: string;

  constructor(code: string, message: string) {
    super(message);
    this.code = code;
  }
}

/** What the work of a job is given. */
export interface JobRun {
  readonly context: Context;
  readonly job: Job;
  /** As it was when the work began. */
  readonly table: Table;
  readonly signal: AbortSignal;
}

export interface Ending {
  readonly status: Job['status'];
  readonly failure?: Failure;
}
