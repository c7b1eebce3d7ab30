/**
 * An endpoint in a simulated world, without HTTP: a process that ends at any time and begins again. What
 * must hold: whoever asked one that has ended is not answered, and comes to know that.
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
  /** The name of an error; `gone`: there is no answer. */
  readonly error?: string;
  readonly json: Json;
}

/** Where it has groups for itself. */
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
  /** What should not have happened. */
  wrong: string | undefined;
  /** By so much its wall clock is wrong. */
  aheadMs = 0;
  /** What each process of it is given besides, from the next start on. */
  more: (
    life: ProcessLife,
  ) => Pick<TableServiceOptions, 'admission' | 'report' | 'kinesis' | 'regionMs'> = () => ({});
  /** How much later than it could a step of a transaction leaves for its item, from the next start on. */
  lateUs: ((step: ItemStep) => number) | undefined;
  /** For its next start. */
  regions: RegionWire | undefined;
  /** The time limit of its requests to the nodes, from the next start on. */
  timeoutMs = 5_000;
  /** Whether it runs the background workers, from the next start on. */
  hasWorkers = true;
  readonly #region: SimulatedRegion;
  readonly #host: string;
  /** Tables have groups for themselves. */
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

  /** Whatever it was doing stays as it is. */
  kill(): void {
    this.#region.say(`the endpoint ${this.#host} ends`);
    this.#life?.end(true);
  }

  /** Nothing happens in it until what this gives is called. */
  stop(): () => void {
    const life = this.#life;
    this.#region.say(`the endpoint ${this.#host} is stopped`);
    life?.stop();
    return () => life?.goOn();
  }

  get life(): ProcessLife {
    return this.#life!;
  }

  /** Of the process that runs now. */
  get context(): TableService['context'] {
    return this.#service!.context;
  }

  /** Gives it the report of a client; rejects where that is not taken. */
  pass(report: object): Promise<unknown> {
    return new Promise((done, failed) => {
      if (this.#life?.ended !== false) return failed(new Error('gone'));
      this.#service!.served!.pass(report as Json, undefined).then(done, failed);
    });
  }

  /** To another region; it rejects where the endpoint has ended. */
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
