/**
 * A fault-free region with availability monitoring. Its endpoints send reports, a canary (a client
 * that continually writes and reads a test item) runs in each zone, and a customer reports its own
 * results. The canaries and the customer use one load balancer, which a test can break.
 */
import type { Alarm } from '../../src/services/availability/alarms.ts';
import { Availability } from '../../src/services/availability/availability.ts';
import { Canary } from '../../src/services/availability/canary.ts';
import type { SentReport } from '../../src/services/availability/report.ts';
import { clientReportMs } from '../../src/services/availability/report.ts';
import { Reporter } from '../../src/services/availability/reporter.ts';
import { subjectOf } from '../../src/services/availability/subject.ts';
import { zonesOf } from '../../src/services/region/configValidation.ts';
import type { RegionFixture } from './calmRegion.ts';
import type { SimulatedProcess } from './simulatedProcess.ts';
import { SeededRandom } from './seededRandom.ts';
import type { EndpointResponse, SimulatedEndpoint } from './simulatedEndpoint.ts';

export const customer = 'customer';
const noResponse: EndpointResponse = { error: 'gone', json: {} };
const serverErrors = ['gone', 'InternalServerError', 'ServiceUnavailable'];

export class MonitoredRegion {
  readonly availability: Availability;
  /** The alarms that have been raised so far. */
  readonly raised: Alarm[] = [];
  /** The canary process of each zone. */
  readonly canaries = new Map<string, SimulatedProcess>();
  /** The number of responses that the customer got, by error name or `ok`. */
  readonly answers = new Map<string, number>();
  readonly random: SeededRandom;
  /**
   * Whether the load balancer drops the response to a request from this zone or from the customer.
   */
  dropsResponseTo: (from: string) => boolean = () => false;
  /** The endpoints to which the load balancer sends requests. */
  healthyEndpoints: readonly SimulatedEndpoint[];
  readonly #fixture: RegionFixture;
  readonly #control: SimulatedProcess;
  readonly #reporter: Reporter;

  constructor(fixture: RegionFixture, seed = 1) {
    const { region, endpoints } = fixture;
    const zones = zonesOf(region.config);
    this.random = new SeededRandom(41 + seed);
    this.#fixture = fixture;
    this.#control = region.spawnProcess('control');
    this.healthyEndpoints = endpoints.all;
    this.availability = new Availability({
      clock: this.#control.clock,
      nowMs: this.#control.wallMs,
      zones,
      canaries: zones,
      onAlarmChange: (alarm) => void (alarm.untilMs === undefined && this.raised.push(alarm)),
    });
    for (const endpoint of endpoints.all) {
      endpoint.extraOptions = (proc) => ({
        admission: { isEnforced: true },
        report: this.#senderOf(proc),
      });
      endpoint.kill();
      endpoint.start();
    }
    for (const zone of zones) this.startCanary(zone);
    this.#reporter = new Reporter({
      clock: region.spawnProcess(customer).clock,
      everyMs: clientReportMs,
      send: async (report) => {
        await this.random.pick(this.healthyEndpoints).forwardReport(report);
        if (this.dropsResponseTo(customer)) throw new Error('the answer is lost');
      },
    });
  }

  get nowMs(): number {
    return this.#control.wallMs();
  }

  startCanary(zone: string): void {
    const proc = this.#fixture.region.spawnProcess(zone);
    this.canaries.set(zone, proc);
    new Canary({
      zone,
      clock: proc.clock,
      callApi: (operation, request) => this.#sendThroughBalancer(zone, operation, request),
      send: this.#senderOf(proc),
      onChange: () => undefined,
    });
  }

  #senderOf(proc: SimulatedProcess): (report: SentReport) => Promise<void> {
    return async (report) => {
      await proc.wait(1_000);
      this.availability.addReport(JSON.parse(JSON.stringify(report)));
    };
  }

  async #sendThroughBalancer(
    from: string,
    operation: string,
    request: object,
  ): Promise<EndpointResponse> {
    const response = await this.random.pick(this.healthyEndpoints).ask(operation, request);
    return this.dropsResponseTo(from) ? noResponse : response;
  }

  /** Sends a request as the customer, without retries. */
  async ask(operation: string, request: object): Promise<void> {
    const { error = 'ok' } = await this.#sendThroughBalancer(customer, operation, request);
    this.answers.set(error, 1 + (this.answers.get(error) ?? 0));
    this.#reporter.count(subjectOf(operation, request)!, serverErrors.includes(error));
  }
}
