/**
 * A simulated endpoint (a stateless server of the DynamoDB API), without HTTP. Its process can be
 * killed at any time and started again.
 *
 * Invariant: A request to an endpoint that has exited gets no response, and its caller sees the
 * error `noResponse`.
 */
import { apiErrorOf } from '../../src/api/apiErrorOf.ts';
import { handleRegionCall } from '../../src/api/global/callHandlers.ts';
import { TableService } from '../../src/api/tableService.ts';
import type { TableServiceOptions } from '../../src/api/tableService.ts';
import type { RegionWire } from '../../src/services/global/regionWire.ts';
import type { RegionConfig } from '../../src/services/region/regionConfig.ts';
import type { StepClient } from '../../src/services/transactions/stepClient.ts';
import type { ItemStep } from '../../src/services/transactions/steps.ts';
import { memoryEngine } from '../../src/storage/items/memoryEngine.ts';
import type { Scratch } from '../../src/storage/items/scratchEngine.ts';
import { bucketsIn } from './buckets.ts';
import type { SimulatedProcess } from './simulatedProcess.ts';
import type { SimulatedRegion } from './simulatedRegion.ts';

type Json = Readonly<Record<string, unknown>>;

export interface EndpointResponse {
  /** The name of the error, or `noResponse` if there was no response. */
  readonly error?: string;
  readonly json: Json;
}

/** The initial number of partitions of a table with dedicated groups. */
const partitionsPerTable = 2;
const noResponse: EndpointResponse = { error: 'gone', json: {} };

async function createScratchStore(): Promise<Scratch> {
  const engine = await memoryEngine();
  return { engine, close: () => engine.close() };
}

function delaySteps(
  steps: StepClient,
  proc: SimulatedProcess,
  stepDelayUs: (step: ItemStep) => number,
): void {
  const sendItemStep = steps.sendItemStep.bind(steps);
  steps.sendItemStep = async (step) => {
    const us = stepDelayUs(step);
    if (us > 0) await proc.wait(us);
    return sendItemStep(step);
  };
}

export class SimulatedEndpoint {
  readonly host: string;
  /** The first unexpected error. */
  failure: string | undefined;
  /** The offset of the endpoint's wall clock. */
  aheadMs = 0;
  /** Extra service options for each process, from the next start on. */
  extraOptions: (
    proc: SimulatedProcess,
  ) => Pick<TableServiceOptions, 'admission' | 'report' | 'kinesis' | 'regionMs'> = () => ({});
  /** Returns the delay before a transaction step is sent to its item, from the next start on. */
  stepDelayUs: ((step: ItemStep) => number) | undefined;
  /** The connection to other regions, from the next start on. */
  regions: RegionWire | undefined;
  /** The timeout of requests to the nodes, from the next start on. */
  timeoutMs = 5_000;
  /** The endpoint's copy of the region's config, from the next start on. Undefined means the initial one. */
  config: RegionConfig | undefined;
  /** Whether the endpoint runs the background workers, from the next start on. */
  hasWorkers = true;
  readonly #region: SimulatedRegion;
  /** Whether each table gets replication groups of its own. */
  readonly #hasDedicatedGroups: boolean;
  #proc: SimulatedProcess | undefined;
  #service: TableService | undefined;

  constructor(region: SimulatedRegion, host: string, hasDedicatedGroups: boolean) {
    this.#region = region;
    this.#hasDedicatedGroups = hasDedicatedGroups;
    this.host = host;
  }

  start(): void {
    const { client, proc } = this.#region.clientOn(this.host, this.timeoutMs, this.config);
    const { clock } = proc;
    const nowMs = (): number => proc.wallMs() + this.aheadMs;
    const groups = this.#region.config.groups.length;
    const warn = (error: unknown, worker?: string): void => {
      if (proc.hasExited) return;
      const source = worker === undefined ? this.host : `${this.host} (${worker})`;
      this.failure ??= `${source}: ${error instanceof Error ? error.stack : String(error)}`;
    };
    this.#proc = proc;
    const wake = (): void => this.#region.requestPlacement(proc);
    const placement = this.#hasDedicatedGroups && {
      ownGroups: { onDemandGroupCount: partitionsPerTable, wake },
    };
    const store = this.#region.objects.storeOf(proc);
    this.#service = new TableService({
      client,
      groups,
      clock,
      nowMs,
      host: this.host,
      warn,
      archive: { store, buckets: bucketsIn(store), scratch: createScratchStore, days: 35 },
      ...this.extraOptions(proc),
      regions: this.regions,
      ...placement,
    });
    if (this.stepDelayUs !== undefined)
      delaySteps(this.context.transactions.steps, proc, this.stepDelayUs);
    if (this.hasWorkers) this.#service.start();
  }

  /** Kills the process, leaving its work unfinished. */
  kill(): void {
    this.#region.log(`the endpoint ${this.host} is killed`);
    this.#proc?.exit(true);
  }

  /** Pauses the process until the returned function is called. */
  pause(): () => void {
    const proc = this.#proc;
    this.#region.log(`the endpoint ${this.host} is paused`);
    proc?.pause();
    return () => proc?.resume();
  }

  get proc(): SimulatedProcess {
    return this.#proc!;
  }

  /** The context of the current process. */
  get context(): TableService['context'] {
    return this.#service!.context;
  }

  /** Forwards a client's availability report. Rejects if the endpoint does not accept it. */
  forwardReport(report: object): Promise<unknown> {
    return new Promise((resolve, reject) => {
      if (this.#proc?.hasExited !== false) return reject(new Error('gone'));
      this.#service!.availability!.forwardClientReport(report as Json, undefined).then(
        resolve,
        reject,
      );
    });
  }

  /** Handles a call from another region. Rejects if the endpoint has exited. */
  reply(call: string): Promise<string> {
    const [proc, service] = [this.#proc, this.#service];
    return new Promise((resolve, reject) => {
      const hangUp = (): void => reject(new Error('the endpoint has ended'));
      if (proc === undefined || service === undefined || proc.hasExited) return hangUp();
      const removeListener = proc.onExit(hangUp);
      void handleRegionCall(service.context, call)
        .then((reply) => resolve(JSON.stringify(reply)))
        .then(removeListener);
    });
  }

  ask(operation: string, request: object): Promise<EndpointResponse> {
    const [proc, service] = [this.#proc, this.#service];
    if (proc === undefined || service === undefined || proc.hasExited)
      return Promise.resolve(noResponse);
    return new Promise((resolve) => {
      const removeListener = proc.onExit(() => resolve(noResponse));
      void service
        .handleRequest(operation, request as Json)
        .then(
          (json) => resolve({ json }),
          (thrown: unknown) => {
            const { code, body } = apiErrorOf(thrown, (error) => {
              this.failure ??= `${operation}: ${error instanceof Error ? error.stack : String(error)}`;
            });
            resolve({ error: code, json: body });
          },
        )
        .then(removeListener);
    });
  }
}
