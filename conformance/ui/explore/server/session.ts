// Implements the explorer's API for the server. A session holds one model at a time, and replaces
// it when its files change or a scenario (a saved list of steps) needs another model. Each
// successful load is a numbered revision. A model that fails to load never replaces the one in use.

import type {
  Evaluation,
  ExplorerApi,
  NodeId,
  NodeView,
  Overview,
  ExplorerPath,
  Rerun,
  SearchResult,
} from '../api.ts';
import { Explorer } from '../model/explorer.ts';
import type { Scenario, Target } from '../results/target.ts';
import { errorText } from '../../../report/text/errorText.ts';
import { type ModelOptions, type OpenModel, openModel } from './openModel.ts';
import { rerunSchedule } from './rerunSchedule.ts';
import { savePath } from './savePath.ts';
import { WatchedFiles } from '../../../base/io/watchedFiles.ts';

type Request<M extends keyof ExplorerApi> = Parameters<ExplorerApi[M]>[0];

export interface SessionOptions extends Omit<ModelOptions, 'onFiles'> {
  readonly target: Target;
  readonly scenarios: readonly Scenario[];
  /** Called after each reload, with the error if it failed. */
  readonly onReload?: (error: string | undefined) => void;
}

interface Revision {
  readonly number: number;
  readonly model: OpenModel;
  readonly explorer: Explorer;
  readonly watched: WatchedFiles;
  /** The results of running the scenarios' schedules, by the index of the scenario. */
  readonly reruns: Map<number, Promise<Rerun>>;
  /** Stops those runs. */
  readonly stopReruns: AbortController;
  /** Settles once the previous revision has released its resources, and this one can be used. */
  ready: Promise<unknown>;
}

/**
 * A public node ID is `revision * idsPerRevision + local ID`, so that an ID from an old revision
 * can never name a node of a newer model.
 */
const idsPerRevision = 1e9;
const pollMs = 150;
const longPollMsMax = 20_000;
const staleRevisionMessage = 'The model was reloaded, so this step must be taken again.';

export const haveSameModel = (a: Scenario, b: Scenario | undefined): boolean =>
  JSON.stringify(a.target) === JSON.stringify(b?.target);

async function closeRevision({ model, reruns, stopReruns }: Revision): Promise<void> {
  stopReruns.abort();
  await Promise.all([model.close(), ...reruns.values()]);
}

export class Session implements ExplorerApi {
  #current!: Revision;
  #scenario: Scenario | undefined;
  #loadError: string | undefined;
  /** The tail of a promise chain that runs the loads one at a time. */
  #loadQueue: Promise<unknown> = Promise.resolve();
  #pollTimer: NodeJS.Timeout | undefined;
  readonly #longPollWaiters = new Set<() => void>();
  readonly #closeController = new AbortController();
  readonly #options: SessionOptions;

  private constructor(options: SessionOptions) {
    this.#options = options;
    this.#scenario = options.scenarios[0];
  }

  static async open(options: SessionOptions): Promise<Session> {
    const session = new Session(options);
    session.#current = await session.#load(0, session.#scenario, new WatchedFiles());
    session.#schedulePoll();
    return session;
  }

  async close(): Promise<void> {
    this.#closeController.abort();
    clearTimeout(this.#pollTimer);
    this.#wakeLongPolls();
    const revision = this.#current;
    await closeRevision(revision);
    await this.#loadQueue;
    if (this.#current !== revision) await closeRevision(this.#current);
  }

  async overview({ wait }: Request<'overview'>): Promise<Overview> {
    if (wait?.revision === this.#current.number && wait.error === this.#loadError)
      await this.#waitForChange();
    const [{ explorer, number }, error] = [this.#current, this.#loadError];
    const scenarios = this.#options.scenarios.map(({ title, description, schedule }) => ({
      title,
      description,
      schedule,
    }));
    const overview = await explorer.overview();
    const watches = [...new Set([...overview.watches, ...(this.#scenario?.watches ?? [])])];
    const scenario = this.#scenario && this.#options.scenarios.indexOf(this.#scenario);
    return { ...overview, revision: number, error, scenarios, scenario, watches };
  }

  async scenario({ index }: Request<'scenario'>): Promise<ExplorerPath> {
    const scenario = this.#options.scenarios[index];
    if (scenario === undefined) throw new Error(`There is no scenario ${index + 1}.`);
    return this.#enqueueLoad(async () => {
      if (!haveSameModel(scenario, this.#scenario))
        await this.#replaceRevision(scenario, new WatchedFiles());
      this.#scenario = scenario;
      return this.#publicPath(await this.#current.explorer.importPath(scenario));
    });
  }

  rerun({ index }: Request<'rerun'>): Promise<Rerun> {
    return this.#withRevision(async ({ explorer, model, reruns, stopReruns: { signal } }) => {
      const scenario = this.#options.scenarios[index];
      if (scenario?.schedule === undefined || !haveSameModel(scenario, this.#scenario))
        throw new Error(`Scenario ${index + 1} is not open, or has no schedule.`);
      if (model.binding === undefined) return explorer.rerun({ index });
      const { jar } = this.#options;
      if (!reruns.has(index))
        reruns.set(index, rerunSchedule(scenario.schedule, model, { signal, jar }));
      return reruns.get(index)!;
    });
  }

  async follow({ from, keys, limit }: Request<'follow'>): ReturnType<ExplorerApi['follow']> {
    const path = await this.#withRevision(async ({ explorer }) =>
      this.#publicPath(await explorer.follow({ from: this.#localId(from), keys })),
    );
    const node = path.steps.at(-1)?.node;
    if (limit === undefined || node === undefined) return path;
    return { ...path, view: await this.view({ node, limit }) };
  }

  view({ node: id, limit }: Request<'view'>): Promise<NodeView> {
    return this.#withRevision(async ({ explorer }) => {
      const node = this.#localId(id);
      const view = await explorer.view({ node });
      const actions = view.actions.map(async (action) => {
        if (limit === undefined || !action.isEnabled) return action;
        const page = explorer.successors({ node, action: action.name, offset: 0, limit });
        // An error is ignored here, because it recurs when the page requests the missing
        // successors.
        return { ...action, firstPage: await page.catch(() => undefined) };
      });
      return { ...view, actions: await Promise.all(actions) };
    });
  }

  successors(request: Request<'successors'>): ReturnType<ExplorerApi['successors']> {
    return this.#withRevision(({ explorer }) =>
      explorer.successors({ ...request, node: this.#localId(request.node) }),
    );
  }

  evaluate({ expression, nodes }: Request<'evaluate'>): Promise<readonly Evaluation[]> {
    return this.#withRevision(({ explorer }) =>
      explorer.evaluate({ expression, nodes: nodes.map((node) => this.#localId(node)) }),
    );
  }

  search(request: Request<'search'>): Promise<SearchResult> {
    return this.#withRevision(async ({ explorer }) => {
      const result = await explorer.search({ ...request, from: this.#localId(request.from) });
      return { ...result, path: result.path && this.#publicPath(result.path) };
    });
  }

  save(request: Request<'save'>): ReturnType<ExplorerApi['save']> {
    const { cwd } = this.#options;
    return this.#withRevision(({ explorer, model }) =>
      savePath({ ...request, node: this.#localId(request.node) }, { explorer, model, cwd }),
    );
  }

  /**
   * Runs `work` on the current revision. Discards the result if the model was reloaded meanwhile,
   * because a reload stops the code in the middle of a step.
   */
  async #withRevision<T>(work: (revision: Revision) => Promise<T>): Promise<T> {
    const revision = this.#current;
    const requireCurrent = (): void => {
      if (revision !== this.#current) throw new Error(staleRevisionMessage);
    };
    await revision.ready;
    requireCurrent();
    return work(revision).finally(requireCurrent);
  }

  #localId(node: NodeId): NodeId {
    if (node !== 0 && Math.floor(node / idsPerRevision) !== this.#current.number)
      throw new Error(staleRevisionMessage);
    return node % idsPerRevision;
  }

  #publicPath(path: ExplorerPath): ExplorerPath {
    const base = this.#current.number * idsPerRevision;
    return { ...path, steps: path.steps.map((step) => ({ ...step, node: base + step.node })) };
  }

  async #load(
    number: number,
    scenario: Scenario | undefined,
    watched: WatchedFiles,
  ): Promise<Revision> {
    const model = await openModel((scenario ?? this.#options).target, {
      ...this.#options,
      signal: AbortSignal.any([this.#options.signal, this.#closeController.signal]),
      onFiles: (files) => watched.add(files),
    });
    const scenarios = this.#options.scenarios.filter((each) => haveSameModel(each, scenario));
    const explorer = new Explorer({
      ...model.loaded,
      title: model.title,
      code: model.code,
      savedAs: model.savedAs,
      scenarios,
    });
    const [reruns, stopReruns] = [new Map<number, Promise<Rerun>>(), new AbortController()];
    return { number, model, explorer, watched, reruns, stopReruns, ready: Promise.resolve() };
  }

  async #replaceRevision(scenario: Scenario | undefined, watched: WatchedFiles): Promise<void> {
    const oldRevision = this.#current;
    this.#current = await this.#load(oldRevision.number + 1, scenario, watched);
    this.#scenario = scenario;
    this.#loadError = undefined;
    this.#current.ready = closeRevision(oldRevision);
    this.#wakeLongPolls();
    await this.#current.ready;
  }

  #schedulePoll(): void {
    if (this.#closeController.signal.aborted) return;
    const check = async (): Promise<void> => {
      if (this.#current.watched.poll()) await this.#reload();
      this.#schedulePoll();
    };
    this.#pollTimer = setTimeout(() => void this.#enqueueLoad(check), pollMs);
  }

  async #reload(): Promise<void> {
    const watched = new WatchedFiles();
    try {
      await this.#replaceRevision(this.#scenario, watched);
    } catch (error) {
      this.#current.watched.addFromFailedLoad(watched);
      if (this.#loadError === errorText(error)) return;
      this.#loadError = errorText(error);
      this.#wakeLongPolls();
    }
    if (!this.#closeController.signal.aborted) this.#options.onReload?.(this.#loadError);
  }

  #enqueueLoad<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#loadQueue.then(work);
    this.#loadQueue = result.catch(() => undefined);
    return result;
  }

  #waitForChange(): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        clearTimeout(timer);
        this.#longPollWaiters.delete(wake);
        resolve();
      };
      const timer = setTimeout(wake, longPollMsMax).unref();
      this.#longPollWaiters.add(wake);
    });
  }

  #wakeLongPolls(): void {
    for (const wake of this.#longPollWaiters) wake();
  }
}
