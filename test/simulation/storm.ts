/**
 * Runs the simulation of one seed. It starts a region and its clients, injects faults, ends them
 * all, and then requires every key to be served within a time limit.
 *
 * Invariants:
 * - Whatever the faults were, no acknowledged write is lost and no consistent read is stale.
 * - The same seed gives the same digest.
 */
import { dayMs } from '../../src/services/scrub/scrubbing.ts';
import type { GroupScrub } from '../../src/services/scrub/scrubGroup.ts';
import { usualLimits } from '../../src/services/replica/limits.ts';
import { watchArchive } from './archiveWatch.ts';
import { isAtRest } from './atRest.ts';
import { BankWorkload } from './bankWorkload.ts';
import { BulkWorkload } from './bulkWorkload.ts';
import { Director } from './directed/director.ts';
import { directedLeaseMs, layoutOf } from './directed/layout.ts';
import type { Layout } from './directed/layout.ts';
import { constantsOf } from './directed/specValues.ts';
import { disasterStorm } from './disasters/disasters.ts';
import { stallItemStores } from './diskFaults.ts';
import { closeCalls } from './drills/closeCalls.ts';
import { drill } from './drills/drills.ts';
import { afterAmbushes, clientHosts, deeds, drawFaults } from './faults.ts';
import type { Fault, FaultKind } from './faults.ts';
import { holdSteps } from './heldSteps.ts';
import type { HeldSteps } from './heldSteps.ts';
import { InvariantWatch } from './invariantWatch.ts';
import { SeededRandom } from './seededRandom.ts';
import { drawBriskTimes, drawTimes, limitsOf } from './drawTimes.ts';
import { SimulatedRegion, spareNode, storageNodes } from './simulatedRegion.ts';
import type { RegionTimes } from './simulatedRegion.ts';
import { proceedWithout } from './operator.ts';
import { keysTable, PlacedKeys } from './placedKeys.ts';
import { readyUs, whyUnready } from './readiness.ts';
import { sayStates } from './sayStates.ts';
import { Scrubs } from './scrubs.ts';
import { splitNowAndThen } from './splits.ts';
import { StorageWatch } from './storage/storageWatch.ts';
import type { StormOptions, StormResult } from './stormOptions.ts';
import { TableWorkload } from './tableWorkload.ts';
import { TrafficWatch } from './traffic/trafficWatch.ts';
import { holdTransactions } from './transactionStep/holdTransactions.ts';
import { Workload } from './workload.ts';
import type { KeyClient, SimulatedClient } from './workload.ts';

const clientsCount = 10;
/** The mean pause between a client's calls in runs with splits. */
const busyUs = 5_000;
/** The approximate limit on each client's calls during the faults. */
const callsOfClient = 200;
/** After the faults end, all keys must be served within this time. */
const servedUs = 10_000_000;
/**
 * After the faults end, a requested scrub and each client's last call must finish within this time.
 */
const doneUs = 120_000_000;
/** How long a scrub runs while clients still write. It is enough to scrub a few keys. */
const scrubUs = 1_500_000;
/** How many times the final scrub is retried while replicas are still moving. */
const movesMax = 5;
/**
 * Triggered faults cause many retries. With so few idempotency tokens remembered, some retries
 * arrive after their token is evicted.
 */
const ambushTokens = 20;

function workloadOf({ transactions, tables, bulk }: StormOptions) {
  if (transactions === true) return BankWorkload;
  if (bulk === true) return BulkWorkload;
  return tables === true ? TableWorkload : undefined;
}

function timesOf(random: SeededRandom, o: StormOptions, layout: Layout | undefined): RegionTimes {
  const times = o.ambush ? drawBriskTimes(random) : drawTimes(random, layout && directedLeaseMs);
  if (o.briefUs === undefined && layout === undefined) return times;
  // Every join of more than one or a few entries is then logged in parts.
  const recordBytes = o.seed % 2 === 0 ? 1 : 500;
  const limits = { ...limitsOf(random), recordBytes, ...(o.ambush && { tokens: ambushTokens }) };
  if (layout === undefined) return { ...times, limits };
  // The models truncate single slots, and do so at once.
  const eager = { cutSlots: 1, archiveBytes: 1, floorMs: 100, commitMs: 50 };
  return { ...times, ...layout.times, limits: { ...limits, ...eager } };
}

class Storm {
  readonly #region: SimulatedRegion;
  readonly #workload: Workload;
  readonly #keys: readonly string[];
  readonly #clients: readonly SimulatedClient[];
  /** The key-value interface of each client, which goes through a table in runs with splits. */
  readonly #holders: readonly KeyClient[];
  readonly #placed: PlacedKeys | undefined;
  readonly #tables: TableWorkload | BankWorkload | BulkWorkload | undefined;
  /** The length of the fault phase. */
  readonly #faultsUs: number;
  readonly faults: readonly Fault[];
  readonly traffic: TrafficWatch | undefined;

  readonly #director: Director | undefined;
  readonly #isBrief: boolean;
  readonly #storage: StorageWatch | undefined;

  constructor(o: StormOptions, held: readonly HeldSteps[], layout: Layout | undefined) {
    const { seed, only, clients = clientsCount, splits = false, aimed = false, flew } = o;
    const Tables = workloadOf(o);
    this.#held = held;
    this.#seed = seed;
    this.#isAimed = aimed;
    const random = new SeededRandom(seed);
    const isPlaced = splits && Tables === undefined;
    const isWide = isPlaced || [...(layout?.nodes.values() ?? [])].includes(spareNode);
    const region = new SimulatedRegion(seed, timesOf(random, o, layout), isWide);
    this.#region = region;
    this.#isBrief = o.briefUs !== undefined;
    if (o.held === true) this.traffic = new TrafficWatch(region);
    if (o.held === true) this.#storage = new StorageWatch(region, seed);
    if (this.#isBrief && layout === undefined) stallItemStores(region);
    o.prepare?.(region);
    const { behaviour } = o;
    const until = this.#until.bind(this);
    this.#director =
      layout && behaviour && new Director({ region, behaviour, layout, seed, until });
    if (isPlaced)
      this.#placed = new PlacedKeys(region, this.#isBrief ? new SeededRandom(seed, 20) : undefined);
    const { events, network } = this.#region;
    if (flew !== undefined) {
      network.flew = (flight) => flew({ ...flight, arrivedUs: events.nowUs });
    }
    this.#keys = Array.from(
      { length: random.between(2, 12) * (isPlaced ? 4 : 1) },
      (_, i) => `k${i}`,
    );
    const drawn = drawFaults(new SeededRandom(seed, 6), o.briefUs, o.faultKinds);
    const { all, untilUs } = o.ambush
      ? afterAmbushes(new SeededRandom(seed, 21), o.ambush, drawn)
      : drawn;
    this.#faultsUs = untilUs;
    // A longer run has longer pauses between calls, so that its history stays small.
    const rests = this.#isBrief ? [30_000, 60_000, 150_000] : [50_000, 200_000, 1_000_000];
    const calmUs = Math.max(random.pick(rests), untilUs / callsOfClient);
    const restUs = o.restUs ?? (isPlaced && !this.#isBrief ? busyUs : calmUs);
    const own = new SeededRandom(seed, 5);
    this.#own = own;
    const repeats = random.chance(0.25);
    // Large values are torn when a disk write is cut short.
    const valueBytes = o.valueBytes ?? random.pick([0, 0, 200, 700, 2_000]);
    const values = { repeats, valueBytes, deletes: this.#isBrief ? 0.15 : 0 };
    const world = { events, random: own, rates: this.#region.times.rates };
    this.#workload = new Workload({ ...world, keys: this.#keys, restUs, ...values });
    this.#clients = Array.from({ length: clients }, (_, i) =>
      this.#region.clientOn(`c${i}`, random.pick([1_000, 5_000, 10_000])),
    );
    this.#holders = this.#clients.map(({ client }) => this.#placed?.clientOf(client) ?? client);
    this.#scrubs = new Scrubs(this.#region);
    this.#underWrites = new Scrubs(this.#region);
    this.#scrubsMs = random.pick([2_000, dayMs, dayMs]);
    // The endpoints run on the last client hosts, so faults cut them off like other clients.
    const hosts = clientHosts.slice(-2);
    this.#tables =
      Tables &&
      new Tables({
        region: this.#region,
        seed,
        splits,
        hosts,
        aimed,
        traffic: this.traffic,
        isImpatient: this.#isBrief,
      });
    this.faults = all.filter(({ place }) => only?.includes(place) !== false);
  }

  async run(): Promise<Omit<StormResult, 'seed' | 'faults' | 'held'>> {
    const region = this.#region;
    const { events } = region;
    const unhandled = (error: unknown): void => {
      this.#fail(`uncaught exception: ${error instanceof Error ? error.stack : String(error)}`);
    };
    process.on('unhandledRejection', unhandled);
    const watch = new InvariantWatch(region, {
      taken: ({ value }) => this.#workload.taken(value),
      chosen: ({ value }) => this.#workload.chosen(value),
      restarted: (crashed, after) => this.#held[0]?.restarted?.(crashed, after),
    });
    watchArchive(region);
    events.after = () =>
      this.#fail(
        region.wrong ??
          this.#workload.wrong ??
          this.#director?.clients.wrong ??
          this.#tables?.endpoints.wrong ??
          this.#held.find(({ wrong }) => wrong !== undefined)?.wrong ??
          watch.look() ??
          this.#storage?.look() ??
          this.traffic?.wrong,
      );
    try {
      for (const phase of this.#phases) if (this.#failure === undefined) this.#fail(await phase());
    } catch (error) {
      unhandled(error);
    } finally {
      region.end();
      // Both wrap the same method, so they are removed in the reverse order of their creation.
      this.#storage?.end();
      this.traffic?.end();
      process.off('unhandledRejection', unhandled);
    }
    const workloads = [this.#director?.clients, this.#workload, this.#tables];
    const history = workloads.flatMap((each) => each?.history ?? []);
    const simulatedMs = Math.round(events.nowUs / 1_000);
    const { digest, count } = events;
    const [failure, failedUs, happened] = [this.#failure, this.#failedUs, this.#happened];
    const { said } = region;
    const checks = this.#storage?.counts;
    const splits = region.controls.reduce((sum, control) => sum + control.splits, 0);
    const told = { digest, simulatedMs, events: count, happened, history, checks };
    const seen = { ...told, splits, ...watch.seen, deviation: this.#director?.deviation };
    return { failure, failedUs, said, ...seen, servedMs: this.#servedMs, readyMs: this.#readyMs };
  }

  /** Records a failure. Only the first one is kept. */
  #fail(why: string | undefined, atUs = this.#region.events.nowUs): void {
    if (why === undefined || this.#failure !== undefined) return;
    this.#failure = why;
    sayStates(this.#region);
    this.#failedUs = atUs;
  }

  /**
   * Advances the simulation for the given time, until the condition holds, or until the run has
   * failed.
   */
  #until(forUs: number, isOver: () => boolean = () => false): Promise<void> {
    const { events } = this.#region;
    return events.until(events.nowUs + forUs, () => this.#failure !== undefined || isOver());
  }

  /** The phases of a run, in order. Each returns a failure or undefined. */
  readonly #phases: readonly (() => Promise<string | undefined>)[] = [
    async () => {
      this.#region.startAll();
      await this.#director?.follow();
      this.#region.startHealers();
      this.#scrubs.begin(this.#scrubsMs);
      void this.#placed?.begin(clientHosts[0]!);
      if (this.#tables !== undefined && 'prepare' in this.#tables)
        await this.#awaited(this.#tables.prepare());
      await this.#until(doneUs, () => this.#placed?.isThere !== false);
      // After a behaviour the faults start at once, so that they hit the state in which it ended.
      return this.#director ? undefined : this.#served('the region does not start serving');
    },
    async () =>
      this.#isAimed ? closeCalls(this.#region, this.#seed, this.#until.bind(this)) : undefined,
    async () => {
      this.#clients.forEach((each, i) => void this.#workload.run(`c${i}`, this.#holders[i]!, each));
      this.#tables?.start();
      const [region, isOver] = [this.#region, (): boolean => this.#isMended];
      const splitting =
        this.#placed &&
        splitNowAndThen({
          region,
          seed: this.#seed,
          table: keysTable,
          isOver,
          isRapid: this.#isBrief,
        });
      for (const fault of this.faults) this.#plan(fault);
      await this.#until(this.#faultsUs);
      this.#mend();
      const wrong = await this.#served('not served after the faults');
      this.#servedMs = this.#sinceMs;
      if (splitting && !wrong) await this.#awaited(splitting, 'end of a split');
      return wrong;
    },
    async () => {
      // Scrubs while writes continue. A replica that is read at a different slot from the others
      // shows up as a false difference.
      void this.#underWrites.run();
      await this.#until(this.#isBrief ? scrubUs / 5 : scrubUs);
      this.#underWrites.end();
      this.#workload.end();
      const endpoints = this.#tables?.endpoints;
      endpoints?.end();
      const running = (): number => this.#workload.running + (endpoints?.running ?? 0);
      await this.#until(doneUs, () => running() === 0);
      return running() === 0 ? undefined : 'a client is not answered';
    },
    async () => {
      if (this.#director) await this.#awaited(this.#director.clients.readAll(), 'last read');
      return undefined;
    },
    async () => {
      this.#scrubs.end();
      const wrong = await this.#ready();
      this.#readyMs = this.#sinceMs;
      return wrong;
    },
    async () => (this.#isBrief ? undefined : this.#foundRotten()),
    () => this.#rebuilt(),
    () => this.#evenTables(),
    () => this.#scrubbed(),
    () => this.#atRest(),
    async () => (this.#isBrief ? undefined : this.#drilled()),
    async () => (this.#isBrief ? undefined : this.#withoutOne()),
    async () => this.#judge(),
  ];

  readonly #held: readonly HeldSteps[];
  readonly #seed: number;
  readonly #isAimed: boolean;
  readonly #own: SeededRandom;
  readonly #scrubs: Scrubs;
  readonly #scrubsMs: number;
  readonly #underWrites: Scrubs;
  readonly #ends: (() => void)[] = [];
  readonly #happened: FaultKind[] = [];
  #failure: string | undefined;
  #failedUs = 0;
  #isMended = false;
  #mendedUs = 0;
  #servedMs = 0;
  #readyMs = 0;

  get #sinceMs(): number {
    return Math.round((this.#region.events.nowUs - this.#mendedUs) / 1_000);
  }

  #plan(fault: Fault): void {
    const { events, network } = this.#region;
    const { atUs, node: whom, trigger } = fault;
    events.in(atUs, () => {
      const node = whom === 'leader' ? this.#region.leader : whom;
      if (trigger === undefined) return this.#befall(fault, node);
      const befall = (host: string): void => {
        if (!this.#isMended) this.#befall(fault, host);
      };
      // A fault must not interrupt a process in the middle of a callback, so one triggered by a
      // send is deferred.
      const spring = (_: string, host: string): void =>
        trigger.sends ? void events.in(0, () => befall(host)) : befall(host);
      const disarm = network.traps.arm({ ...trigger, node, spring });
      this.#ends.push(disarm);
    });
  }

  #befall({ forUs, kind, seed, trigger }: Fault, node: string): void {
    const { events } = this.#region;
    const at = trigger && ` as it ${trigger.sends ? 'sends' : 'gets'} '${trigger.type}'`;
    this.#region.say(`${kind} ${node} for ${Math.round(forUs / 1_000)} ms${at ?? ''}`);
    const random = new SeededRandom(seed);
    let end: (() => unknown) | undefined = deeds[kind](this.#region, random, node, forUs);
    const once = (): void => {
      if (end !== undefined && end() !== false) this.#happened.push(kind);
      end = undefined;
    };
    this.#ends.push(once);
    events.in(forUs, once);
  }

  #mend(): void {
    this.#region.say('all faults have ended');
    this.#mendedUs = this.#region.events.nowUs;
    this.#isMended = true;
    for (const end of this.#ends) end();
    this.#region.startAll();
    const { objects } = this.#region;
    objects.times = { ...objects.calm, failing: 0 };
  }

  /**
   * Writes and reads every key. Returns a failure that lists the keys that were not served in time.
   */
  async #served(what: string, withinUs = servedUs): Promise<string | undefined> {
    const open = new Set(this.#keys);
    const [client, { life }] = [this.#holders[0]!, this.#clients[0]!];
    const serve = async (key: string): Promise<void> => {
      for (let round = 0; ; round += 1) {
        const by = `${what} ${key} ${round}`;
        const { status } = await this.#workload.put(by, client, key);
        if (status === 'ok' && (await this.#workload.get(`${by}.`, client, key)).status === 'ok')
          break;
        await life.wait(100_000);
      }
      open.delete(key);
    };
    for (const key of this.#keys) void serve(key);
    await this.#until(withinUs, () => open.size === 0);
    // If one disk is lost and another's log is in doubt, the nodes cannot know that no data is
    // missing, so an operator must step in.
    const isLost = (node: string): boolean => this.#region.machine(node).harmed;
    if (open.size > 0 && proceedWithout(this.#region, isLost))
      await this.#until(withinUs, () => open.size === 0);
    return open.size === 0 ? undefined : `${what} in ${withinUs / 1e6} s: ${[...open].join(', ')}`;
  }

  #ready(): Promise<string | undefined> {
    return whyUnready(this.#region, this.#until.bind(this));
  }

  /**
   * Advances the simulation until `work` completes. If that takes too long, it fails the run and
   * returns undefined.
   */
  async #awaited<T>(work: Promise<T>, what = 'answer of an endpoint'): Promise<T | undefined> {
    let done: { readonly value: T } | undefined;
    void work.then((value) => (done = { value }));
    await this.#until(doneUs, () => done !== undefined);
    if (done === undefined) this.#fail(`no ${what} in ${doneUs / 1e6} s`);
    return done?.value;
  }

  #scrub(): Promise<readonly GroupScrub[] | undefined> {
    const scrubs = new Scrubs(this.#region);
    return this.#awaited(scrubs.run(), 'scrub').finally(() => scrubs.end());
  }

  async #evenTables(): Promise<string | undefined> {
    const tables = this.#tables;
    return tables && ((await this.#awaited(tables.checkConvergence())) ?? tables.judge());
  }

  /** Checks that all replicas are equal to each other and to the copy rebuilt from the archive. */
  async #scrubbed(): Promise<string | undefined> {
    const scrub = async (): Promise<GroupScrub | undefined> =>
      (await this.#scrub())?.find(({ verdict }) => verdict !== 'equal');
    let wrong = await scrub();
    // Replicas may still be moving to other nodes.
    for (let i = 0; this.#placed && wrong?.verdict === 'partial' && i < movesMax; i += 1) {
      await this.#until(readyUs);
      wrong = await scrub();
    }
    return wrong && `the scrub finds a difference: ${JSON.stringify(wrong)}`;
  }

  /**
   * Corrupts an item on one disk, and checks that a scrub detects it and that the replica is
   * rebuilt.
   */
  async #foundRotten(): Promise<string | undefined> {
    const node = storageNodes[this.#keys.length % storageNodes.length]!;
    // Waits for the latest writes to reach the disk, because they would overwrite the corruption.
    await this.#until(2 * usualLimits.commitMs * 1_000);
    // Some node may not be ready, because a replacement that was decided during its outage can take
    // effect late.
    if (!this.#region.mayHarm(node)) return undefined;
    const group = this.#region.machine(node).tables.rotItem(this.#own);
    if (group === undefined) return undefined;
    this.#region.say(`${node}: an item of group ${group} is corrupted on its disk`);
    const { damaged } = this.#region.machine(node);
    damaged.clear();
    const scrubbed = await this.#scrub();
    // Any damage report from the node counts, and not the scrub's result, for these reasons:
    // - The node may drop the replica before the scrub has read all copies at one slot.
    // - After a split, a group's items may be stored under another group's number.
    // - Just after a split, the corrupt item may have been rewritten or moved away with its
    //   replica.
    // The scrub runner checks that no intact replica is blamed.
    if (damaged.size > 0 || this.#placed !== undefined) return this.#ready();
    // The records of tables that are being created or deleted may be rewritten at any time, which
    // removes the corruption.
    await this.#until(2 * usualLimits.commitMs * 1_000);
    if (!this.#region.machine(node).tables.isRotten) return this.#ready();
    return `the scrub does not find the corrupted item: ${JSON.stringify(scrubbed)}`;
  }

  /**
   * Wipes a node's disk while the table is large, so that its replicas are copied in many chunks.
   */
  async #rebuilt(): Promise<string | undefined> {
    if (!(this.#tables instanceof BulkWorkload)) return undefined;
    const node = this.#own.pick(storageNodes);
    if (this.#region.mayHarm(node)) this.#region.replaceDisk(node);
    return this.#ready();
  }

  async #atRest(): Promise<string | undefined> {
    const { groups, machines } = this.#region;
    const rests = (group: number): boolean => isAtRest(group, [...machines.values()]);
    await this.#until(servedUs, () => groups.every(rests));
    const open = groups.find((group) => !rests(group));
    return open === undefined ? open : `group ${open} does not become quiescent`;
  }

  /** Drills know only the groups in the config, so runs with tables skip them. */
  async #drilled(): Promise<string | undefined> {
    if (this.#tables !== undefined || this.#placed !== undefined) return undefined;
    return drill(this.#region, this.#seed, this.#until.bind(this));
  }

  /** Checks that the region still serves after any one node is lost. */
  #withoutOne(): Promise<string | undefined> {
    const node = this.#own.pick(storageNodes);
    this.#region.powerOff(node);
    // The other nodes elect a leader, and do so again after the lost node has been replaced.
    const leasesUs = 5 * this.#region.config.leaseMs * 1_000;
    return this.#served(`not served without ${node}`, servedUs + leasesUs);
  }

  #judge(): undefined {
    const found = this.#director?.clients.judge() ?? this.#workload.judge();
    if (found !== undefined) this.#fail(found.why, found.lastUs);
  }
}

export async function storm(o: StormOptions): Promise<StormResult> {
  if (o.disasters === true) return disasterStorm(o.seed);
  const held: HeldSteps[] = [];
  try {
    if (o.held === true) held.push(await holdSteps());
    if (o.transactions === true) held.push(await holdTransactions());
    const layout = o.behaviour && layoutOf(constantsOf(o.behaviour));
    const fits = typeof layout !== 'string';
    const one = new Storm(o, held, fits ? layout : undefined);
    const seen = await one.run();
    return {
      seed: o.seed,
      faults: one.faults,
      ...seen,
      ...(!fits && { deviation: { step: 0, reason: layout } }),
      held: held.flatMap(({ counts }) => counts),
      traffic: one.traffic?.counts,
    };
  } finally {
    for (const each of held) each.end();
  }
}
