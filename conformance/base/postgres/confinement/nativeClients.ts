/** Watches for the add-ons that reach PostgreSQL without a socket of Node. */
import { wrapMethod } from '../../runtime/wrapMethod.ts';
import { databaseOf } from './childEnvironment.ts';
import type { Interceptor } from './use.ts';

/** What Prisma, up to version 6, gives to its query engine. */
interface EngineOptions {
  readonly datamodel?: string;
  readonly datasourceOverrides?: Readonly<Record<string, string>>;
  readonly env?: NodeJS.ProcessEnv;
}

type EngineClass = new (options: EngineOptions, log: unknown, adapter?: unknown) => object;

export function guardPrismaEngine(engineClass: EngineClass, intercept: Interceptor): EngineClass {
  return new Proxy(engineClass, {
    construct(target, args: ConstructorParameters<EngineClass>) {
      const engine = new target(...args);
      const [{ datamodel = '', datasourceOverrides = {}, env = {} }, , adapter] = args;
      // With a driver adapter, the engine leaves the connection to JavaScript.
      if (adapter || !/^[^/\n]*\bprovider\s*=\s*"postgres/m.test(datamodel)) return engine;
      const variable = /^[^/\n]*\burl\s*=\s*env\("(\w+)"/m.exec(datamodel)?.[1] ?? '';
      const url = Object.values(datasourceOverrides)[0] ?? env[variable] ?? '';
      const { hostname: host = '', port = '' } = URL.canParse(url) ? new URL(url) : {};
      const address = { host, port: Number(port || 5432), database: databaseOf(url) };
      const use = { address: () => address, text: '', socket: engine, isOpaque: true };
      for (const name of ['query', 'startTransaction'])
        wrapMethod(engine, name, (_, values, send) => intercept(use)?.refusal ?? send(...values));
      return engine;
    },
  });
}

/** `onUnguarded` gets the name of a client whose statements cannot be seen. */
export function interceptAddOns(intercept: Interceptor, onUnguarded: (name: string) => void): void {
  wrapMethod(process, 'dlopen', (_, args, load) => {
    load(...args);
    const [module, path] = args as [{ exports?: { QueryEngine?: EngineClass } }, string];
    const { exports } = module;
    if (exports?.QueryEngine !== undefined && /prisma|query.engine/.test(path))
      exports.QueryEngine = guardPrismaEngine(exports.QueryEngine, intercept);
    const name = /node_modules.*[\\/](libpq|odbc)[\\/]/.exec(path)?.[1];
    if (name !== undefined) onUnguarded(name);
  });
}
