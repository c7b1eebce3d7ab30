/**
 * Points the real environment of the process at the scratch database. That confines the children
 * which no patch sees: those of an add-on, and the threads that inherit it from a `Worker` that was
 * imported before the run.
 *
 * The code itself keeps reading its own values, from a copy, because it may need them for an external
 * store or for `pg_dump`. Under Jest it has such a copy already.
 */
import { childEnvironment, type ScratchAddress } from './childEnvironment.ts';
import { Patches, realProcess } from './patches.ts';

type Variables = NodeJS.ProcessEnv;

/** Applies the differences between `from` and `to` to those variables of `env` that are as in `from`. */
function applyChanges(env: Variables, from: Variables, to: Variables): void {
  for (const name of Object.keys({ ...from, ...to })) {
    if (from[name] === to[name] || env[name] !== from[name]) continue;
    if (to[name] === undefined) delete env[name];
    else env[name] = to[name];
  }
}

export class RedirectedEnvironment {
  readonly #real = realProcess().env;
  readonly #original: Variables = { ...this.#real };
  readonly #copy: Variables = { ...this.#real };
  readonly #redirected: Variables;
  readonly #patches = new Patches();

  constructor(readonly address: ScratchAddress | undefined) {
    this.#redirected = childEnvironment(this.#original, '.', address);
    applyChanges(this.#real, this.#original, this.#redirected);
    if (process.env !== this.#real) return;
    this.#patches.replace(process, 'env', this.#copy);
    this.#patches.syncImports();
  }

  /** The environment that a child would have been given without the redirection. */
  withoutRedirection(env: Variables): Variables {
    if (env['PGOPTIONS'] !== this.#redirected['PGOPTIONS']) return env;
    const restored = { ...env };
    applyChanges(restored, this.#redirected, this.#original);
    return restored;
  }

  /** Keeps what the code has assigned meanwhile. */
  restore(): void {
    this.#patches.remove();
    applyChanges(this.#real, this.#redirected, this.#original);
    applyChanges(this.#real, this.#original, this.#copy);
  }
}
