/**
 * The navigation state of the explorer's page: the branches (paths that the user has taken through
 * the model), the current step and the model's view of it. Operations run one at a time, and each
 * publishes a whole snapshot, so the page never mixes two states or two revisions of the model.
 */
import {
  messageOf,
  type ExplorerApi,
  type NodeId,
  type NodeView,
  type Overview,
  type ExplorerPath,
  type StepKey,
  type Successor,
} from '../api.ts';
import {
  BrowserHistory,
  parseFragment,
  type KnownBranch,
  type Place,
  type Route,
} from './browserHistory.ts';

export interface PathBranch extends ExplorerPath, Omit<KnownBranch, 'steps'> {
  /** How many leading steps come from the route's scenario. */
  readonly scenarioSteps: number;
}

export interface SuccessorPage {
  readonly items: readonly Successor[];
  readonly offset: number;
  readonly hasMore: boolean;
  readonly error?: string;
}

interface Position extends Place {
  readonly overview: Overview;
  readonly branch: PathBranch;
}

export interface Snapshot extends Position {
  readonly node: NodeId;
  readonly view: NodeView;
  readonly previous: NodeView | undefined;
  readonly successors: ReadonlyMap<string, SuccessorPage>;
}

export interface NavigationState {
  readonly snapshot?: Snapshot | undefined;
  readonly error?: string | undefined;
  readonly isBusy?: boolean;
  readonly isDisconnected?: boolean;
}

type SnapshotOperation = (snapshot: Snapshot) => Promise<void>;

const root = 0;
const firstPageSize = 5;
export const pageSize = 25;
const busyAfterMs = 300;
const retryMs = 2_000;

export const pause = (ms: number): Promise<void> =>
  new Promise((resolve) => setTimeout(resolve, ms));

const startsWith = (steps: KnownBranch['steps'], prefix: KnownBranch['steps']): boolean =>
  prefix.every(({ key }, index) => steps[index]?.key === key);

export class Navigation {
  readonly api: ExplorerApi;
  readonly #onChange: (state: NavigationState) => void;
  readonly #history = new BrowserHistory();
  #state: NavigationState = {};
  #queue = Promise.resolve();
  /** The step that queued moves lead to, so that holding a key skips the intermediate states. */
  #target: number | undefined;

  constructor(api: ExplorerApi, onChange: (state: NavigationState) => void) {
    this.api = api;
    this.#onChange = onChange;
  }

  /** Opens the browser's current entry, or else the first scenario, or else the start. */
  open(): void {
    const stored = this.#history.arrive();
    const linked = parseFragment(window.location.hash);
    this.#enqueue(async () => {
      const { scenarios } = await this.api.overview({});
      const { route, current } = linked ?? {
        route: { scenario: scenarios.length > 0 ? 0 : undefined, keys: [] },
        current: Infinity,
      };
      try {
        await this.#load(route, current, stored?.branch, stored?.branches);
      } catch (error) {
        if (this.#state.snapshot === undefined) await this.#load({ keys: [] }, Infinity);
        throw error;
      }
    });
  }

  openScenario(scenario: number): void {
    this.#undoable(() => this.#load({ scenario, keys: [] }, Infinity));
  }

  /** Follows the server's reloads for as long as the page is open. */
  async watch(): Promise<void> {
    let latestOverview: Overview | undefined;
    while (latestOverview?.isOffline !== true) {
      try {
        latestOverview = await this.api.overview(
          latestOverview
            ? { wait: { revision: latestOverview.revision, error: latestOverview.error } }
            : {},
        );
        if (this.#state.isDisconnected) this.#update({ isDisconnected: false });
        await this.#queue;
        const shownOverview = this.#state.snapshot?.overview;
        if (
          latestOverview.revision !== shownOverview?.revision ||
          latestOverview.error !== shownOverview.error
        )
          this.#reload();
      } catch {
        latestOverview = undefined;
        this.#update({ isDisconnected: true });
        await pause(retryMs);
      }
    }
  }

  readonly move = (distance: number): void => {
    const from = this.#target ?? this.#state.snapshot?.current ?? 0;
    this.goTo(distance === -1 ? from - 1 : Math.max(0, from + distance));
  };

  readonly goTo = (step: number): void => {
    const last = (this.#state.snapshot?.branch.steps.length ?? 0) - 1;
    const current = Math.max(-1, Math.min(last, step));
    this.#target = current;
    this.#withSnapshot(async (snapshot) => {
      if (this.#target !== current) return;
      try {
        if (current !== snapshot.current) await this.#show({ ...snapshot, current });
      } finally {
        if (this.#target === current) this.#target = undefined;
      }
    });
  };

  /** Takes a step. Ignored if the user has left `from` meanwhile. */
  take(from: NodeId, key: StepKey): void {
    this.#undoable(async (snapshot) => {
      if (snapshot.node === from) await this.#takeStep(snapshot, key);
    });
  }

  /** Opens the result of a search that began at `start`. */
  append(start: Snapshot, path: ExplorerPath): void {
    this.#undoable(async (snapshot) => {
      if (snapshot.overview.revision === start.overview.revision)
        await this.#extend(
          { ...start, overview: snapshot.overview, branches: snapshot.branches },
          path,
        );
    });
  }

  switchBranch(index: number): void {
    this.#undoable(async ({ branches }) => {
      const branch = branches[index];
      if (branch) await this.#load(branch.route, Infinity, branch);
    });
  }

  turnPage(action: string, offset: number): void {
    this.#withSnapshot(async (snapshot) => {
      const page = await this.#page(snapshot.node, action, offset, pageSize);
      this.#update({
        snapshot: { ...snapshot, successors: new Map(snapshot.successors).set(action, page) },
      });
    });
  }

  #update(change: NavigationState): void {
    this.#state = { ...this.#state, ...change };
    this.#onChange(this.#state);
  }

  #enqueue(operation: () => Promise<void>, entry: 'push' | 'replace' = 'replace'): void {
    this.#queue = this.#queue.then(async () => {
      const before = this.#state.snapshot;
      const timer = setTimeout(() => this.#update({ isBusy: true }), busyAfterMs);
      const error = await operation().then(() => undefined, messageOf);
      clearTimeout(timer);
      const after = this.#state.snapshot;
      if (after !== undefined && after !== before) this.#history[entry](after);
      this.#update({ isBusy: false, error });
    });
  }

  #withSnapshot(operation: SnapshotOperation, entry?: 'push'): void {
    this.#enqueue(async () => {
      if (this.#state.snapshot) await operation(this.#state.snapshot);
    }, entry);
  }

  /** Runs an operation that the browser's Back undoes. */
  #undoable(operation: SnapshotOperation): void {
    this.#withSnapshot(operation, 'push');
  }

  #reload(): void {
    if (this.#state.snapshot === undefined) return this.open();
    this.#withSnapshot(async (snapshot) => {
      const { branch, current } = snapshot;
      const overview = await this.api.overview({});
      // The server holds one model at a time. If this tab reopened its own scenario automatically,
      // two tabs would keep switching the model forever.
      if (overview.scenario !== snapshot.overview.scenario)
        throw new Error(
          'Another tab opened a different scenario. Reload this page to continue here.',
        );
      if (overview.revision === snapshot.overview.revision)
        this.#update({ snapshot: { ...snapshot, overview } });
      else
        await this.#load(
          branch.route,
          current === branch.steps.length - 1 ? Infinity : current,
          branch,
        );
    });
  }

  /** Resolves a route in the current model. The result replaces `outdated`, or is a new branch. */
  async #load(
    route: Route,
    current: number,
    outdated?: KnownBranch,
    knownBranches = this.#state.snapshot?.branches ?? [],
  ): Promise<void> {
    const { scenario: index, from, keys } = route;
    const scenario = index === undefined ? { steps: [] } : await this.api.scenario({ index });
    const overview = await this.api.overview({});
    const start = scenario.steps.slice(0, from);
    const continuation =
      keys.length === 0
        ? undefined
        : await this.api.follow({ from: start.at(-1)?.node ?? root, keys });
    const steps = [...start, ...(continuation?.steps ?? [])];
    const ending = continuation ?? (start.length === scenario.steps.length ? scenario : {});
    const branch: PathBranch = {
      ...ending,
      steps,
      route,
      scenarioSteps: start.length,
      forkIndex: outdated?.forkIndex ?? 0,
    };
    const replaced =
      outdated ??
      knownBranches.find(
        (other) => other.route.scenario === index && startsWith(steps, other.steps),
      );
    const branches = replaced
      ? knownBranches.with(knownBranches.indexOf(replaced), branch)
      : [...knownBranches, branch];
    const snapshot = await this.#show({ overview, branches, branch, current });
    // An empty path advances automatically if the model has only one initial state.
    if (index !== undefined || keys.length > 0) return;
    const [firstInitialState, secondInitialState] = [...snapshot.successors.values()].flatMap(
      ({ items }) => items,
    );
    if (firstInitialState && !secondInitialState)
      await this.#takeStep(snapshot, firstInitialState.key);
  }

  async #takeStep(snapshot: Snapshot, key: StepKey): Promise<void> {
    const { view, ...path } = await this.api.follow({
      from: snapshot.node,
      keys: [key],
      limit: firstPageSize,
    });
    if (path.steps.length === 0) throw new Error(path.note ?? 'This step is no longer possible.');
    await this.#extend(snapshot, path, view);
  }

  /**
   * Adds a path after the current step: along an existing branch, at the end of this one, or as a
   * new one.
   */
  async #extend(position: Position, path: ExplorerPath, view?: NodeView): Promise<void> {
    const { overview, branches, branch: oldBranch } = position;
    const prefixLength = position.current + 1;
    const steps = [...oldBranch.steps.slice(0, prefixLength), ...path.steps];
    const current = steps.length - 1;
    const { scenario } = oldBranch.route;
    const index = branches.indexOf(oldBranch);
    if (index >= 0 && startsWith(oldBranch.steps, steps)) {
      await this.#show({ ...position, current }, view);
      return;
    }
    const existingBranch = branches.find(
      (other) => other.route.scenario === scenario && startsWith(other.steps, steps),
    );
    if (existingBranch) return this.#load(existingBranch.route, current, existingBranch);

    const scenarioSteps = Math.min(prefixLength, oldBranch.scenarioSteps);
    const keys = steps.slice(scenarioSteps).map(({ key }) => key);
    const route = scenario === undefined ? { keys } : { scenario, from: scenarioSteps, keys };
    const isAtEnd = index >= 0 && prefixLength === oldBranch.steps.length;
    const branch: PathBranch = {
      steps,
      note: path.note,
      route,
      scenarioSteps,
      forkIndex: isAtEnd ? oldBranch.forkIndex : prefixLength,
    };
    await this.#show(
      {
        overview,
        branches: isAtEnd ? branches.with(index, branch) : [...branches, branch],
        branch,
        current,
      },
      view,
    );
  }

  async #show(position: Position, knownView?: NodeView): Promise<Snapshot> {
    const { overview, branch } = position;
    const current = Math.min(position.current, branch.steps.length - 1);
    const node = branch.steps[current]?.node ?? root;
    const parent = branch.steps[current - 1]?.node;
    // The parent is requested first, because going back would restart a live instance of the code.
    const previous = parent === undefined ? undefined : await this.#view(parent, overview);
    const view = knownView ?? (await this.#view(node, overview));
    const pages = view.actions
      .filter(({ isEnabled }) => isEnabled)
      .map(
        async ({ name, firstPage }) =>
          [
            name,
            firstPage
              ? { ...firstPage, offset: 0 }
              : await this.#page(node, name, 0, firstPageSize),
          ] as const,
      );
    const snapshot = {
      ...position,
      current,
      node,
      view,
      previous,
      successors: new Map(await Promise.all(pages)),
    };
    this.#update({ snapshot });
    return snapshot;
  }

  async #view(node: NodeId, { revision }: Overview): Promise<NodeView> {
    const shownSnapshot = this.#state.snapshot;
    if (shownSnapshot?.overview.revision === revision) {
      if (shownSnapshot.node === node) return shownSnapshot.view;
      if (
        shownSnapshot.previous &&
        shownSnapshot.branch.steps[shownSnapshot.current - 1]?.node === node
      )
        return shownSnapshot.previous;
    }
    return this.api.view({ node, limit: firstPageSize });
  }

  async #page(node: NodeId, action: string, offset: number, limit: number): Promise<SuccessorPage> {
    try {
      return { ...(await this.api.successors({ node, action, offset, limit })), offset };
    } catch (error) {
      return { items: [], hasMore: false, offset, error: messageOf(error) };
    }
  }
}
