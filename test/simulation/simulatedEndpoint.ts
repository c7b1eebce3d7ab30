/**
 * A simulated endpoint, without HTTP. Its process can be killed at any time and started again.
 *
 * Invariant: A request to an endpoint that has exited gets no response, and its caller sees the
 * error `gone`.
 */
import { apiErrorOf } from '../../src/api/apiErrorOf.ts';
import { replyTo } from '../../src/api/global/answers.ts';
import { TableService } from '../../src/api/tableService.ts';
import type { TableServiceOptions } from '../../src/api/tableService.ts';
import type { RegionWire } from '../../src/services/global/regionWire.ts';
import type { StepClient } from '../../src/services/transactions/stepClient.ts';
import type { ItemStep } from '../../src/services/transactions/steps.ts';
import { memoryEngine } from '../../src/storage/items/itemEngine.ts';
import type { Scratch } from '../../src/storage/items/scratchEngine.ts';
import { bucketsIn } from './buckets.ts';
import type { ProcessLife } from './processLife.ts';
import type { SimulatedRegion } from './simulatedRegion.ts';

type Json = Readonly<Record<string, unknown>>;

export interface Answered {
  /** The name of the error, or `gone` if there was no response. */
  readonly error?: string;
  readonly json: Json;
}

/** The initial number of partitions of a table with dedicated groups. */
const partsOfTable = 2;
const gone: Answered = { error: 'gone', json: {} };

async function scratch(): Promise<Scratch> {
  const engine = await memoryEngine();
  return { engine, close: () => engine.close() };
}

function holdUp(steps: StepClient, life: ProcessLife, lateUs: (step: ItemStep) => number): void {
  const ofItem = steps.ofItem.bind(steps);
  steps.ofItem = async (step) => {
    const us = lateUs(step);
    if (us > 0) await life.wait(us);
    return ofItem(step);
  };
}

export class SimulatedEndpoint {
  /** The first unexpected error. */
  wrong: string | undefined;
  /** The offset of the endpoint's wall clock. */
  aheadMs = 0;
  /** Extra service options for each process, from the next start on. */
  more: (
    life: ProcessLife,
  ) => Pick<TableServiceOptions, 'admission' | 'report' | 'kinesis' | 'regionMs'> = () => ({});
  /** Returns the delay before a transaction step is sent to its item, from the next start on. */
  lateUs: ((step: ItemStep) => number) | undefined;
  /** The connection to other regions, from the next start on. */
  regions: RegionWire | undefined;
  /** The timeout of requests to the nodes, from the next start on. */
  timeoutMs = 5_000;
  /** Whether the endpoint runs the background workers, from the next start on. */
  hasWorkers = true;
  readonly #region: SimulatedRegion;
  readonly #host: string;
  /** Whether tables get dedicated groups. */
  readonly #places: boolean;
  #life: ProcessLife | undefined;
  #service: TableService | undefined;

  constructor(region: SimulatedRegion, host: string, places: boolean) {
    this.#region = region;
    this.#places = places;
    this.#host = host;
  }

  start(): void {
    const { client, life } = this.#region.clientOn(this.#host, this.timeoutMs);
    const { clock } = life;
    const nowMs = (): number => life.wallMs() + this.aheadMs;
    const groups = this.#region.config.groups.length;
    const warn = (error: unknown, worker?: string): void => {
      if (life.ended) return;
      const source = worker === undefined ? this.#host : `${this.#host} (${worker})`;
      this.wrong ??= `${source}: ${error instanceof Error ? error.stack : String(error)}`;
    };
    this.#life = life;
    const wake = (): void => this.#region.wakePlacing(life);
    const own = this.#places && { ownGroups: { onDemand: partsOfTable, wake } };
    const store = this.#region.objects.storeOf(life);
    this.#service = new TableService({
      client,
      groups,
      clock,
      nowMs,
      host: this.#host,
      warn,
      archive: { store, buckets: bucketsIn(store), scratch, days: 35 },
      ...this.more(life),
      regions: this.regions,
      ...own,
    });
    if (this.lateUs !== undefined) holdUp(this.context.transactions.steps, life, this.lateUs);
    if (this.hasWorkers) this.#service.begin();
  }

  /** Kills the process, leaving its work unfinished. */
  kill(): void {
    this.#region.say(`the endpoint ${this.#host} is killed`);
    this.#life?.end(true);
  }

  /** Pauses the process until the returned function is called. */
  stop(): () => void {
    const life = this.#life;
    this.#region.say(`the endpoint ${this.#host} is paused`);
    life?.stop();
    return () => life?.goOn();
  }

  get life(): ProcessLife {
    return this.#life!;
  }

  /** The context of the current process. */
  get context(): TableService['context'] {
    return this.#service!.context;
  }

  /** Forwards a client's availability report. Rejects if the endpoint does not accept it. */
  pass(report: object): Promise<unknown> {
    return new Promise((done, failed) => {
      if (this.#life?.ended !== false) return failed(new Error('gone'));
      this.#service!.served!.pass(report as Json, undefined).then(done, failed);
    });
  }

  /** Handles a call from another region. Rejects if the endpoint has exited. */
  reply(call: string): Promise<string> {
    const [life, service] = [this.#life, this.#service];
    return new Promise((done, failed) => {
      const hangUp = (): void => failed(new Error('the endpoint has ended'));
      if (life === undefined || service === undefined || life.ended) return hangUp();
      const forget = life.atEnd(hangUp);
      void replyTo(service.context, call)
        .then((reply) => done(JSON.stringify(reply)))
        .then(forget);
    });
  }

  ask(operation: string, request: object): Promise<Answered> {
    const [life, service] = [this.#life, this.#service];
    if (life === undefined || service === undefined || life.ended) return Promise.resolve(gone);
    return new Promise((done) => {
      const forget = life.atEnd(() => done(gone));
      void service
        .answer(operation, request as Json)
        .then(
          (json) => done({ json }),
          (thrown: unknown) => {
            const { code, body } = apiErrorOf(thrown, (error) => {
              this.wrong ??= `${operation}: ${error instanceof Error ? error.stack : String(error)}`;
            });
            done({ error: code, json: body });
          },
        )
        .then(forget);
    });
  }
}
