/**
 * Sends generated traffic through the endpoints' admission clients and the token servers of one
 * table. No item is stored, so hours of traffic take milliseconds. The checks are those of
 * specs/admission/RouterAccount.tla, and use only the simulator's own costs and times:
 *
 * - An ideal bucket pays for whatever is served. No request is throttled unless it is nearly empty
 *   (`ServedInv`), and it is never overdrawn by more than the endpoints may owe (`OverdrawnInv`).
 * - Each endpoint draws the tokens that it charges, and at most `RefundMax` more (`NoLossInv`).
 * - A server grants what is wanted, as far as an ideal bucket of its own holds it.
 */
import type { Clock } from '../../src/platform/clock.ts';
import { AdmissionClient, Throttled } from '../../src/services/admission/admissionClient.ts';
import type { Payer, Payment } from '../../src/services/admission/admissionClient.ts';
import { TableBuckets } from '../../src/services/admission/tableBuckets.ts';
import type { TokenRequest, TokenResponse } from '../../src/services/admission/tableBuckets.ts';
import * as codec from '../../src/services/admission/tokenCodec.ts';
import * as limits from './capacityLimits.ts';
import { epsilonUnits, IdealBucket } from './capacityLimits.ts';
import { EventQueue } from './events.ts';
import type { SeededRandom } from './seededRandom.ts';

export const arrivalPatterns = ['even', 'random', 'bursty'] as const;
/** A put shows its cost at once, a read settles it, and an update draws on credit if it can. */
export const operations = ['put', 'read', 'update'] as const;
const faults = ['restart', 'failover', 'outage', 'disconnection'] as const;

export interface Traffic {
  /** The table's units per second. */
  readonly units: number;
  readonly isOnDemand?: boolean;
  readonly endpoints: number;
  readonly operation: (typeof operations)[number];
  /** In units. Each request has one of these costs. */
  readonly costs: readonly number[];
  readonly arrivals: (typeof arrivalPatterns)[number];
  /** The demand as a fraction of the table's rate. */
  readonly load: number;
  readonly requests: number;
  /** Whether the burst capacity is used up first, so that it cannot hide a loss. */
  readonly startsEmpty: boolean;
  /** The length of a pause after the first third of the requests. */
  readonly pauseSeconds?: number;
  /** The fraction of admitted requests that their partition refuses, and that are refunded. */
  readonly refused?: number;
  /**
   * Strikes the token servers in the middle third of the run. Tokens then also come from estimates,
   * which no message shows, so the run is judged by what it serves and not by its grants.
   */
  readonly fault?: (typeof faults)[number];
}

export interface TrafficResult {
  readonly failure: string | undefined;
  readonly throttled: number;
  /** By a bucket that admits a request if it holds one unit, or the whole of a lower cost. */
  readonly ideallyThrottled: number;
}

interface Endpoint {
  readonly client: AdmissionClient;
  /** In units, and net of returns. */
  drawn: number;
  charged: number;
  throttled: number;
  /** Whether its last request for tokens found every server down. */
  isCutOff: boolean;
  lastRequest?: { readonly number: number; readonly firstSentUs: number };
}

const servers = ['n1', 'n2', 'n3'];
const partitions = 4;
const delayUsMax = 1_000;
const refusalUsMax = 15_000;
const burstLengthMax = 20;
/** A server grants at least one unit, and at least the tokens of this time. */
const grantSecondsMin = 0.005;
const retryMsMin = 5;
/** The time limit counts pauses between attempts, but not the round trips that follow them. */
const waitUsMax = 1.5 * limits.waitSeconds * 1e6;

/** Consecutive indexes take turns through the kinds of run. */
export function generateTraffic(random: SeededRandom, index: number): Traffic {
  const operation = random.pick(operations);
  const sizes = operation === 'read' ? [0.5, 0.5, 1, 1.5, 12.5, 256] : [1, 1, 2, 7, 40, 400];
  const units = random.pick([1, 1, 2, 5, 100]);
  const traffic: Traffic = {
    units,
    endpoints: random.pick([1, 1, 2, 4]),
    operation,
    costs: [random.pick(sizes), random.pick(sizes)].map((cost) => Math.min(cost, 40 * units)),
    arrivals: random.pick(arrivalPatterns),
    load: random.pick([0.1, 0.75, 0.75, 3]),
    requests: 100,
    startsEmpty: random.chance(0.6),
  };
  const steady = { ...traffic, arrivals: 'even', costs: [1, 2] } as const;
  const refunded = { ...traffic, operation: 'put', startsEmpty: false, requests: 40 } as const;
  const kinds: readonly Traffic[] = [
    { ...steady, units: 40, load: 0.75, startsEmpty: false, refused: 0.5 },
    { ...traffic, units: 4_000, isOnDemand: true, costs: [40, 256], requests: 200 },
    { ...steady, units: 1, endpoints: 8, load: 3, startsEmpty: true, pauseSeconds: 60 },
    { ...steady, units: 5, endpoints: 1, operation: 'read', costs: [0.5, 1.5], load: 0.75 },
    ...faults.map((fault) => ({
      ...steady,
      units: 2,
      endpoints: 1,
      startsEmpty: true,
      fault,
      load: index % 32 < 16 ? 3 : 0.75,
      requests: 180,
      pauseSeconds: 10,
    })),
    // Each refund is worth many seconds of the rate. In bursts, other requests repay its debt first.
    { ...refunded, units: 1, costs: [40], load: 8, arrivals: 'even', refused: 0.9 },
    { ...refunded, units: 5, costs: [1, 40], load: 1, arrivals: 'bursty', refused: 0.7 },
  ];
  return kinds[index % 16] ?? traffic;
}

class TrafficRun {
  readonly #traffic: Traffic;
  readonly #random: SeededRandom;
  readonly #events = new EventQueue();
  readonly #payer: Payer;
  readonly #endpoints: readonly Endpoint[];
  readonly #servers = new Map<string, TableBuckets>();
  /** These pay for what is served, for what is granted, and for what they admit themselves. */
  readonly #ideal: Readonly<Record<'served' | 'granted' | 'offered', IdealBucket>>;
  /** Settlement's `CostMax + CreditMax`. Only updates use credit. */
  readonly #debtMax: number;
  #lastServer = '';
  #isDisconnected = false;
  #unitsInFlight = 0;
  /** Whether the request in flight has overlapped with no other. */
  #isAlone = true;
  #ideallyThrottled = 0;
  #failure: string | undefined;

  constructor(traffic: Traffic, random: SeededRandom) {
    const { units, isOnDemand = false, operation, costs } = (this.#traffic = traffic);
    this.#random = random;
    const kind = operation === 'read' ? 'read' : 'write';
    this.#payer = { id: 't', kind, partitions, units, isOnDemand };
    const credit = operation === 'update' ? units * limits.creditSeconds : 0;
    this.#debtMax = Math.max(...costs) + credit;
    const capacity = units * (isOnDemand ? limits.onDemandBurstSeconds : limits.burstSeconds);
    const bucket = (): IdealBucket => new IdealBucket(units, capacity, () => this.#nowMs() / 1_000);
    this.#ideal = { served: bucket(), granted: bucket(), offered: bucket() };
    const clock: Pick<Clock, 'nowMs' | 'after'> = {
      nowMs: this.#nowMs,
      after: (delayMs, run) => this.#events.schedule(delayMs * 1_000, run),
    };
    this.#endpoints = Array.from({ length: traffic.endpoints }, (_, i) => ({
      drawn: 0,
      charged: 0,
      throttled: 0,
      isCutOff: false,
      client: new AdmissionClient({
        clock: clock as Clock,
        router: `r${i}`,
        isEnforced: true,
        servers,
        requestFromServer: (server, request) => this.#ask(this.#endpoints[i]!, server, request),
      }),
    }));
    this.#startServers();
  }

  readonly #nowMs = (): number => Math.floor(this.#events.nowUs / 1_000);

  #wait(us = this.#random.between(100, delayUsMax)): Promise<void> {
    return new Promise((resolve) => void this.#events.schedule(us, resolve));
  }

  #fail(reason: string): void {
    this.#failure ??= `${reason}, after ${this.#nowMs()} ms of ${JSON.stringify(this.#traffic)}`;
  }

  #startServers(): void {
    const nowMs = this.#nowMs;
    for (const name of servers.filter((each) => !this.#servers.has(each)))
      this.#servers.set(name, new TableBuckets({ run: `${name} ${nowMs()}`, nowMs }));
  }

  async run(): Promise<TrafficResult> {
    let isOver = false;
    void this.#sendAll().then(() => (isOver = true));
    await this.#events.until(Infinity, () => isOver || this.#failure !== undefined);
    if (this.#unitsInFlight > 0) this.#fail('a request is not answered');
    if (this.#traffic.fault === undefined)
      for (const endpoint of this.#endpoints) this.#checkTotals(endpoint);
    const throttled = this.#endpoints.reduce((sum, each) => sum + each.throttled, 0);
    return { failure: this.#failure, throttled, ideallyThrottled: this.#ideallyThrottled };
  }

  async #sendAll(): Promise<void> {
    const { units, costs, load, requests, arrivals, startsEmpty, endpoints } = this.#traffic;
    const [random, { pauseSeconds = 0 }] = [this.#random, this.#traffic];
    if (startsEmpty) await this.#useUpBurst();
    const gapUs = (1e6 * costs.reduce((a, b) => a + b)) / costs.length / (units * load);
    for (let sent = 0; sent < requests;) {
      const length = arrivals === 'bursty' ? random.between(1, burstLengthMax) : 1;
      const burstGapUs = Math.min(gapUs, random.pick([0, 3_000, 20_000]));
      await this.#wait(
        arrivals === 'random'
          ? random.exponential(gapUs)
          : length * gapUs - (length - 1) * burstGapUs,
      );
      for (let i = 0; i < length && sent < requests; i += 1, sent += 1) {
        if (i > 0) await this.#wait(burstGapUs);
        if (sent === Math.floor(requests / 3) && pauseSeconds > 0)
          await this.#wait(pauseSeconds * 1e6);
        this.#injectFault(sent);
        const index = arrivals === 'even' ? sent % endpoints : random.below(endpoints);
        this.#send(this.#endpoints[index]!, random.pick(costs)).catch((error: unknown) =>
          this.#fail(String(error)),
        );
      }
    }
    // By then, the table has earned all that its endpoints can owe.
    await this.#wait(1e6 * (endpoints * (this.#debtMax / units + 2) + limits.tokenLifetimeSeconds));
  }

  async #useUpBurst(): Promise<void> {
    const [endpoint, units] = [this.#endpoints[0]!, this.#ideal.served.level];
    // The request that follows the charge makes the endpoint draw the tokens.
    endpoint.client.charge(this.#payer, units - 1);
    endpoint.charged += units - 1;
    this.#ideal.served.take(units - 1);
    this.#ideal.offered.take(units - 1);
    void this.#send(endpoint, 1);
    await this.#wait(10 * delayUsMax);
  }

  #injectFault(sent: number): void {
    const { fault, requests } = this.#traffic;
    const third = Math.floor(requests / 3);
    if (fault === undefined) return;
    if (fault === 'disconnection') this.#isDisconnected = sent >= third && sent < 2 * third;
    else if (sent === third && fault === 'outage') this.#servers.clear();
    else if (sent === third) this.#servers.delete(this.#lastServer);
    if (sent === 2 * third || fault === 'restart') this.#startServers();
  }

  async #ask(
    endpoint: Endpoint,
    name: string,
    request: TokenRequest,
  ): Promise<TokenResponse | undefined> {
    const server = this.#servers.get(name);
    if (this.#servers.size === 0 || this.#isDisconnected) endpoint.isCutOff = true;
    if (server === undefined || this.#isDisconnected) return undefined;
    this.#lastServer = name;
    if (endpoint.lastRequest?.number !== request.number)
      endpoint.lastRequest = { number: request.number, firstSentUs: this.#events.nowUs };
    endpoint.drawn -= (request.returned?.tokens ?? 0) / 1_000;
    await this.#wait();
    // The codec is slow, and only a change of servers needs all fields of a request.
    const hasFault = this.#traffic.fault !== undefined;
    const response = server.handleRequest(
      hasFault ? codec.decodeTokenRequest(codec.encodeTokenRequest(request))! : request,
    );
    if (!hasFault && request.returned === undefined) this.#checkGrant(request, response);
    // A return is delivered twice, and must count once.
    else if (!hasFault)
      this.#checkReturn(request.returned!.tokens / 1_000, server.handleRequest(request));
    await this.#wait();
    endpoint.isCutOff = false;
    // GlobalAdmission discards a grant that arrives after its request has expired.
    const ageMs = this.#nowMs() - Math.floor(endpoint.lastRequest.firstSentUs / 1_000);
    if (ageMs < limits.tokenLifetimeSeconds * 1_000) endpoint.drawn += response.tokens / 1_000;
    else this.#ideal.served.take(response.tokens / 1_000);
    return hasFault ? codec.decodeTokenResponse(JSON.stringify(response)) : response;
  }

  #checkReturn(units: number, { left }: TokenResponse): void {
    const { granted } = this.#ideal;
    const credited = left / 1_000 - granted.level;
    // Refills may have replaced some of the tokens while their request was in flight.
    const replacedMax = (this.#traffic.units * waitUsMax) / 1e6;
    if (!(credited >= units - replacedMax && credited <= units + epsilonUnits))
      this.#fail(`a server credits ${credited} units for a return of ${units}`);
    granted.take(-credited);
  }

  #checkGrant({ wanted }: TokenRequest, { tokens, left, laterMs = 0 }: TokenResponse): void {
    const { level } = this.#ideal.granted;
    const units = Math.max(1, this.#traffic.units * grantSecondsMin, Math.ceil(wanted / 1_000));
    const due = Math.min(units, Math.floor(level + epsilonUnits));
    this.#ideal.granted.take(due);
    const dueMs = due > 0 ? 0 : (1_000 * (1 - level)) / this.#traffic.units;
    if (Math.abs(laterMs - dueMs) > retryMsMin)
      this.#fail(`a server has a unit in ${dueMs} ms, but asks for a retry in ${laterMs} ms`);
    if (tokens !== due * 1_000 || left !== Math.round((level - due) * 1_000))
      this.#fail(
        `a server should grant ${due} of ${level} units, but granted ${tokens / 1_000} and kept ${left / 1_000}`,
      );
  }

  async #send(endpoint: Endpoint, cost: number): Promise<void> {
    const { offered } = this.#ideal;
    if (offered.holds(Math.min(1, cost))) offered.take(cost);
    else this.#ideallyThrottled += 1;
    const [{ client }, payer, { operation, refused = 0 }] = [endpoint, this.#payer, this.#traffic];
    const least = { put: cost, read: 0.5, update: 1 }[operation];
    let payment: Payment | undefined;
    this.#isAlone = this.#unitsInFlight === 0;
    this.#unitsInFlight += cost;
    try {
      const wasCutOff = endpoint.isCutOff;
      const { share } = await this.#inTime(client.take(payer, least));
      if (wasCutOff === endpoint.isCutOff) this.#checkShare(share / 1_000, wasCutOff);
      payment = { paid: least * 1_000, credit: 0 };
      if (operation === 'update') payment = client.reserve(payer, payment);
      if (operation === 'update' && this.#isAlone && payment.credit === 0)
        this.#fail('an update that runs alone gets no credit');
      await this.#wait();
      if (this.#random.chance(refused)) {
        // The refund may come before, while or after the endpoint draws the tokens.
        await this.#wait(this.#random.below(refusalUsMax));
        return client.complete(payer, payment, 0);
      }
      if (cost * 1_000 > payment.paid + payment.credit)
        payment = await this.#inTime(client.settle(payer, payment, cost));
      client.complete(payer, payment, cost);
      this.#checkServed(endpoint, cost);
    } catch (error) {
      if (!(error instanceof Throttled)) throw error;
      if (payment !== undefined) client.complete(payer, payment, 0);
      this.#checkThrottled(endpoint, cost);
    } finally {
      this.#unitsInFlight -= cost;
    }
  }

  async #inTime<T>(decision: T | Promise<T>): Promise<T> {
    const fromUs = this.#events.nowUs;
    try {
      return await decision;
    } finally {
      const waitedUs = this.#events.nowUs - fromUs;
      if (waitedUs > waitUsMax) this.#fail(`a request waited ${waitedUs / 1_000} ms for capacity`);
    }
  }

  #checkShare(share: number, isCutOff: boolean): void {
    const { units, kind } = this.#payer;
    const due = isCutOff ? units / partitions : limits.partitionUnits[kind];
    if (share !== due) this.#fail(`a partition is limited to ${share} units instead of ${due}`);
  }

  #checkServed(endpoint: Endpoint, cost: number): void {
    const [{ served }, { units, endpoints, fault }] = [this.#ideal, this.#traffic];
    endpoint.charged += cost;
    served.take(cost);
    const debt = endpoint.charged - endpoint.drawn;
    if (fault === undefined && debt > this.#debtMax + epsilonUnits)
      this.#fail(`DebtInv does not hold: an endpoint owes ${debt} units`);
    // Tokens are drawn up to one wait before their request is served.
    const keptMax = units * (limits.refundSeconds + limits.waitSeconds);
    if (!served.holds(-endpoints * (this.#debtMax + keptMax)))
      this.#fail(`OverdrawnInv does not hold: an ideal bucket would hold ${served.level} units`);
  }

  #checkThrottled(endpoint: Endpoint, cost: number): void {
    const { units, endpoints } = this.#traffic;
    endpoint.throttled += 1;
    // The other requests in flight may have been charged already.
    const level = this.#ideal.served.level - (this.#unitsInFlight - cost);
    const lost = this.#endpoints.reduce((sum, each) => sum + lossMax(each), 0);
    if (level > limits.throttlingLevelMax(units, endpoints) + lost)
      this.#fail(`ServedInv does not hold: a request is throttled with ${level} units unused`);
  }

  #checkTotals(endpoint: Endpoint): void {
    const { drawn, charged } = endpoint;
    const surplusMax = this.#traffic.units * limits.refundSeconds + lossMax(endpoint);
    if (drawn < charged - epsilonUnits || drawn > charged + surplusMax + epsilonUnits)
      this.#fail(`NoLossInv does not hold: an endpoint drew ${drawn} units and charged ${charged}`);
  }
}

/**
 * The stated loss. A unit that was requested for a throttled request may expire, but those must not
 * exceed 2 % of the charges. An endpoint that throttles nothing may lose nothing.
 */
const lossMax = ({ throttled, charged }: Endpoint): number =>
  Math.min(throttled, 1 + 0.02 * charged);

export const sendTraffic = (traffic: Traffic, random: SeededRandom): Promise<TrafficResult> =>
  new TrafficRun(traffic, random).run();
