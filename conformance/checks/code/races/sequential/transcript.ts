/** What one run returned and left behind, in the form in which it is compared with other runs. */
import { performance } from 'node:perf_hooks';
import type { FieldDef } from 'pg';
import type { StoreCall } from '../../../../base/runtime/controller.ts';
import type { Decision } from '../../../../base/runtime/scheduler.ts';
import type { ScheduledCall } from '../callControl.ts';
import type { RunEvent } from '../callRunner.ts';
import type { RaceStep } from '../dependencies.ts';
import { thrownBy } from '../expectedOutcomes.ts';
import { namedId, type Provenance, type DataSample } from './likeness.ts';
import { dataText, errorSnapshot, fingerprint, type Data } from '../../drivers/running/snapshot.ts';

export interface StoredState extends DataSample {
  /** The tables of each adapter and the fields of `observe`, by name. */
  readonly data: Readonly<Record<string, Data>>;
  readonly keys: Map<string, readonly string[] | undefined>;
  /** Tells apart tables whose rows were inserted in another order. */
  readonly rowOrder: string;
}

export interface Reply extends DataSample, Pick<RaceStep, 'requests' | 'results'> {
  readonly threw: boolean;
  /** The kind of each store call, which shows the branch that the code took. */
  readonly steps: readonly string[];
}

/** The calls between two idle moments, and the retries of those that a fault left incomplete. */
export interface Segment {
  readonly calls: readonly ScheduledCall[];
  readonly incomplete: readonly ScheduledCall[];
  readonly retries: readonly ScheduledCall[];
  readonly stateBeforeRetries?: StoredState | undefined;
  readonly state?: StoredState | undefined;
  /** The virtual time for which a sequential run must wait before these calls. */
  readonly startMs?: number;
}

/** A call that has succeeded after the end of the schedule, once a virtual day had passed. */
export interface LateCall {
  readonly call: ScheduledCall;
  /** The call that it repeats, or else itself. */
  readonly first: ScheduledCall;
  readonly atMs: number;
}

export class Transcript implements Provenance {
  readonly startedAtMs: number = Date.now();
  slackMs = 0;
  /** The virtual time that its requests have taken. */
  requestsMs = 0;
  readonly ids: Set<string> = new Set();
  readonly segments: Segment[] = [];
  readonly late: (LateCall & { readonly segment: Segment })[] = [];
  initial: StoredState | undefined;
  readonly #replies = new Map<ScheduledCall, Reply>();
  readonly #createdAt = performance.now();

  constructor(
    readonly virtualStartMs: number,
    readonly decisions: readonly Decision[],
  ) {}

  get calls(): ScheduledCall[] {
    return this.segments.flatMap(({ calls, retries }) => [...calls, ...retries]);
  }

  /** Undefined if the call crashed. */
  replyOf(call: ScheduledCall): Reply | undefined {
    return this.#replies.get(call);
  }

  /** Describing requests is slow, and only the runs that teach dependencies need it. */
  add(segment: Segment, events: readonly RunEvent[], describesRequests: boolean): void {
    this.segments.push(segment);
    for (const call of [...segment.calls, ...segment.retries])
      this.#addReply(call, this, events, describesRequests);
    const sleptMs = this.calls.reduce((sum, call) => sum + call.sleptMs, 0);
    this.slackMs = performance.now() - this.#createdAt + sleptMs + this.requestsMs;
  }

  addLate(late: LateCall, state: StoredState, events: readonly RunEvent[]): void {
    const { call, atMs } = late;
    const { startedAtMs, virtualStartMs, ids } = this;
    // A call that has waited may have read the clock before, or after.
    const run = { startedAtMs, virtualStartMs, ids, slackMs: this.slackMs + atMs - call.beganAtMs };
    const calls = { calls: [call], incomplete: [], retries: [] };
    this.late.push({ ...late, segment: { ...calls, state: { ...state, run }, startMs: atMs } });
    this.#addReply(call, run, events, false);
  }

  #addReply(
    call: ScheduledCall,
    run: Provenance,
    events: readonly RunEvent[],
    describesRequests: boolean,
  ): void {
    const pauses = events.flatMap(({ call: caller, held }) =>
      caller === call && held?.pause.kind === 'before' ? { ...held, ...held.pause } : [],
    );
    const ownIds = pauses.flatMap(({ storeCall }) => idsFrom(storeCall));
    for (const id of ownIds) this.ids.add(id);
    if (call.result === undefined || call.fault === 'crash') return;
    const threw = 'error' in call.result;
    const data = replyDataOf(call);
    this.#replies.set(call, {
      run,
      data,
      threw,
      isId: typeof data !== 'object' && ownIds.includes(String(data)),
      unorderedCounts: unorderedCountsOf(pauses.map(({ storeCall }) => storeCall)),
      steps: pauses.map(({ storeCall, statement }) => `${storeCall.method} ${statement}`),
      requests: describesRequests ? pauses.map(({ storeCall }) => requestOf(storeCall)) : [],
      results: describesRequests ? pauses.map(({ storeCall }) => resultOf(storeCall)) : [],
    });
  }
}

/** What a call that has ended has thrown or returned. */
export const replyDataOf = (call: ScheduledCall): Data =>
  call.hasThrown ? errorSnapshot(thrownBy(call)) : (call.open!.snapshot ?? null);

/** `count()`, or `find(1)` of a handle, may be about any table. */
export const requestOf = ({ method, args, target }: StoreCall): string =>
  args.length > 0 && target !== 'handle' ? method + args.map((arg) => fingerprint(arg)).join() : '';

/** The id or position of a new row is left out, since it would connect all calls that append to a log. */
const resultOf = ({ method, args, result }: StoreCall): string =>
  /^(insert|create|append|push|log|audit|query\s*insert)/i.test(method + fingerprint(args[0]))
    ? fingerprint(result).replaceAll(/[1-9]\d*/g, '*')
    : fingerprint(result);

function statementOf({ args: [query] }: StoreCall): string {
  const { text = query } = Object(query) as { text?: unknown };
  return typeof text === 'string' ? text : '';
}

/** SQL leaves the order of rows open unless it is asked for one. */
function unorderedCountsOf(requests: readonly StoreCall[]): number[] {
  const queries = requests.filter((each) => /\b(select|returning)\s/i.test(statementOf(each)));
  if (queries.some((each) => /\border\s+by\b/i.test(statementOf(each)))) return [];
  return queries.flatMap(({ result }) => {
    const { value } = Object(result) as { value?: unknown };
    const { rows = value } = Object(value) as { rows?: unknown };
    return Array.isArray(rows) ? rows.length : [];
  });
}

/** The ids in the result of a store call: serial columns, the field `id`, or the result of an insertion. */
function idsFrom({ method, result, serialFields = [] }: StoreCall): string[] {
  if (result === undefined || 'error' in result) return [];
  const { value } = result;
  if (typeof value === 'number') return /insert|create|id$/i.test(method) ? [String(value)] : [];
  const { rows = value, fields } = Object(value) as { rows?: unknown; fields?: FieldDef[] };
  const columns: Partial<FieldDef>[] = Array.isArray(fields) ? fields : [{ name: 'id' }];
  return columns.flatMap(({ name, tableID, columnID }, i) => {
    if (name !== 'id' && !serialFields.includes(`${tableID}.${columnID}`)) return [];
    return [rows].flat().flatMap((row) => {
      const id: unknown = Reflect.get(Object(row), Array.isArray(row) && fields ? i : name!);
      return typeof id === 'number' || typeof id === 'string' ? [`${id}`, namedId(name!, id)] : [];
    });
  });
}

export function replyText(reply: Reply): string {
  const { message = dataText(reply.data) } = Object(reply.data) as { message?: string };
  if (reply.threw) return `threw: ${String(message).split('\n')[0]!}`;
  return reply.data === null ? 'returned' : `returned ${dataText(reply.data)}`;
}
