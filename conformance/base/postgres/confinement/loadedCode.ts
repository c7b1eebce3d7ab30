import type { StoreHost } from '../../runtime/storeHost.ts';
import { databaseOf, urlsIn } from './childEnvironment.ts';
import type { ChildRequest } from './childPlan.ts';
import type { Address } from './use.ts';

/** What the source files say before they have run. */
export interface SourceFacts {
  /** Whether they are certain to declare a scratch database. */
  readonly hasScratch: boolean;
  /** The files that wrap a client of PostgreSQL with `external: true`. */
  externalFiles(): readonly string[];
  /** The URLs of the database that the scratch one replaces. An import may still set their variables. */
  realUrls(): string[];
}

const noSources: SourceFacts = { hasScratch: false, externalFiles: () => [], realUrls: () => [] };

function isAddressOf(url: string, { database, port }: Address): boolean {
  const urlPort = /:(\d+)\/[^/@]*$/.exec(url)?.[1];
  const isOtherServer = urlPort !== undefined && port !== undefined && String(port) !== urlPort;
  const name = databaseOf(url);
  return !isOtherServer && (name === undefined || database === undefined || name === database);
}

export const isRealDatabase = (sources: SourceFacts, address: Address): boolean =>
  sources.realUrls().some((url) => isAddressOf(url, address));

/** Whether a child's command line names databases, and none of them is the real one. */
export function namesOnlyOtherDatabases(
  sources: SourceFacts,
  { args, env }: ChildRequest,
): boolean {
  const line = args.join(' ').replaceAll(/\$\{?(\w+)\}?/g, (_, name: string) => env[name] ?? '');
  const isOther = (url: string): boolean => !isRealDatabase(sources, { database: databaseOf(url) });
  const urls = urlsIn(line);
  return urls.length > 0 && urls.every(isOther);
}

/**
 * One import of a binding or a config, with the work that its modules began and the instances that they
 * serve. It keeps a refusal that no running instance can report.
 */
export class LoadedCode {
  isLoading = false;
  /** Whether the code is known to have a scratch database. */
  isDeclared = false;
  /** The first refusal. */
  error: Error | undefined;
  /** The first statement that was sent before the scratch database was known. */
  escaped: Error | undefined;
  onFail: ((error: Error) => void) | undefined;
  #latest: StoreHost | undefined;
  #hadExternalStore = false;
  #sources: SourceFacts | undefined;
  readonly #admittedDatabases = new Set<string | undefined>();
  readonly #unguarded = new Set<string>();

  /** `readSources` is called only if its answer matters. It is absent if no import is known. */
  constructor(private readonly readSources?: () => SourceFacts) {}

  get sources(): SourceFacts {
    return (this.#sources ??= this.readSources?.() ?? noSources);
  }

  get isGuarded(): boolean {
    return this.isDeclared || (this.isLoading && this.sources.hasScratch);
  }

  /** Whether its sources wrap an external store on PostgreSQL. */
  get wrapsPostgres(): boolean {
    return this.sources.externalFiles().length > 0;
  }

  get hasExternalStore(): boolean {
    return this.#hadExternalStore || this.#latest?.hasExternalStore === true;
  }

  get isServingActions(): boolean {
    return this.#latest?.isServingActions === true;
  }

  /**
   * Decides whether a statement of the import may be that of an external store, which only `start` will
   * wrap. The real database counts as one only if the file that wraps a store has sent to it itself.
   */
  admitAsExternal(address: Address, isSentBy: (file: string) => boolean): boolean {
    const externalFiles = this.sources.externalFiles();
    if (externalFiles.length === 0 || (this.isServingActions && !this.hasExternalStore))
      return false;
    if (!isRealDatabase(this.sources, address)) return true;
    if (externalFiles.some(isSentBy)) this.#admittedDatabases.add(address.database);
    return this.#admittedDatabases.has(address.database);
  }

  addInstance(host: StoreHost): void {
    this.#hadExternalStore = this.hasExternalStore;
    this.#latest = host;
    this.#noteGap();
  }

  /** A later run of the same code keeps only the refusals that come after this one. */
  endRun(): Error | undefined {
    const { error } = this;
    this.error = undefined;
    return error;
  }

  fail(error: Error): void {
    this.error ??= error;
    this.#latest?.fail(this.error);
    this.onFail?.(this.error);
  }

  /** `what` may reach another database unseen. */
  noteUnguarded(what: string): void {
    this.#unguarded.add(what);
    this.#noteGap();
  }

  #noteGap(): void {
    if (this.#unguarded.size === 0) return;
    const text = `statements may have bypassed the scratch database and the search, since Bisim cannot fully guard ${[...this.#unguarded].join(', or ')}`;
    this.#latest?.noteGap({ id: 'unguarded-connection', text });
  }
}
