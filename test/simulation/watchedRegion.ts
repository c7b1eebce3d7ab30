/**
 * A fault-free region with availability monitoring. Its endpoints send reports, a canary runs in
 * each zone, and a customer reports its own results. The canaries and the customer use one load
 * balancer, which a test can break.
 */
import type { Alarm } from '../../src/services/availability/alarms.ts';
import { Availability } from '../../src/services/availability/availability.ts';
import { Canary } from '../../src/services/availability/canary.ts';
import type { SentReport } from '../../src/services/availability/report.ts';
import { clientReportMs } from '../../src/services/availability/reportAvailability.ts';
import { Reporter } from '../../src/services/availability/reporter.ts';
import { subjectOf } from '../../src/services/availability/subject.ts';
import { zonesOf } from '../../src/services/region/regionFaults.ts';
import type { Calm } from './calmRegion.ts';
import type { ProcessLife } from './processLife.ts';
import { SeededRandom } from './seededRandom.ts';
import type { Answered, SimulatedEndpoint } from './simulatedEndpoint.ts';

export const customer = 'customer';
const lost: Answered = { error: 'gone', json: {} };
const failures = ['gone', 'InternalServerError', 'ServiceUnavailable'];

export class WatchedRegion {
  readonly availability: Availability;
  readonly raised: Alarm[] = [];
  /** The canary process of each zone. */
  readonly canaries = new Map<string, ProcessLife>();
  /** The number of responses that the customer got, by error name or `ok`. */
  readonly answers = new Map<string, number>();
  readonly random: SeededRandom;
  /**
   * Whether the load balancer drops the response to a request from this zone or from the customer.
   */
  loses: (from: string) => boolean = () => false;
  /** The endpoints to which the load balancer sends requests. */
  healthy: readonly SimulatedEndpoint[];
  readonly #calm: Calm;
  readonly #control: ProcessLife;
  readonly #reporter: Reporter;

  constructor(calm: Calm, seed = 1) {
    const { region, endpoints } = calm;
    const zones = zonesOf(region.config);
    this.random = new SeededRandom(41 + seed);
    this.#calm = calm;
    this.#control = region.lifeOn('control');
    this.healthy = endpoints.all;
    this.availability = new Availability({
      clock: this.#control.clock,
      nowMs: this.#control.wallMs,
      zones,
      canaries: zones,
      changed: (alarm) => void (alarm.untilMs === undefined && this.raised.push(alarm)),
    });
    for (const endpoint of endpoints.all) {
      endpoint.more = (life) => ({ admission: { isHeld: true }, report: this.#senderOf(life) });
      endpoint.kill();
      endpoint.start();
    }
    for (const zone of zones) this.startCanary(zone);
    this.#reporter = new Reporter({
      clock: region.lifeOn(customer).clock,
      everyMs: clientReportMs,
      send: async (report) => {
        await this.random.pick(this.healthy).pass(report);
        if (this.loses(customer)) throw new Error('the answer is lost');
      },
    });
  }

  get nowMs(): number {
    return this.#control.wallMs();
  }

  startCanary(zone: string): void {
    const life = this.#calm.region.lifeOn(zone);
    this.canaries.set(zone, life);
    new Canary({
      zone,
      clock: life.clock,
      ask: (operation, request) => this.#balanced(zone, operation, request),
      send: this.#senderOf(life),
      changed: () => undefined,
    });
  }

  #senderOf(life: ProcessLife): (report: SentReport) => Promise<void> {
    return async (report) => {
      await life.wait(1_000);
      this.availability.take(JSON.parse(JSON.stringify(report)));
    };
  }

  async #balanced(from: string, operation: string, request: object): Promise<Answered> {
    const answered = await this.random.pick(this.healthy).ask(operation, request);
    return this.loses(from) ? lost : answered;
  }

  /** Sends a request as the customer, without retries. */
  async ask(operation: string, request: object): Promise<void> {
    const { error = 'ok' } = await this.#balanced(customer, operation, request);
    this.answers.set(error, 1 + (this.answers.get(error) ?? 0));
    this.#reporter.count(subjectOf(operation, request)!, failures.includes(error));
  }
}
