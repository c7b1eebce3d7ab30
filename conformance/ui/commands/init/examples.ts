/**
 * The template files of each example of `bisim init`, in the order in which they are listed to the
 * user. An example is small, because users read it once and then replace it. It must pass all
 * checks as written.
 */
import { filesOf, type TemplateFile } from './templates.ts';

/** An example in TypeScript, which becomes an npm project with tests and a workflow. */
export interface ProjectExample {
  readonly files: readonly TemplateFile[];
  readonly notes: readonly string[];
  /** The subcommands to run after the tests. */
  readonly bisimCommands: readonly string[];
  /** The packages that it needs besides the tools, with their ranges. */
  readonly packages?: Readonly<Record<string, string>>;
  /** Lines for the job of its workflow, which start the server that it needs. */
  readonly jobSettings?: string;
}

/** An example that needs no package.json. */
export interface StandaloneExample {
  readonly files: readonly TemplateFile[];
  /** Files that are written only if the project has none of that name. */
  readonly filesIfAbsent?: readonly TemplateFile[];
}

/** An example with an adapter. */
export interface AdapterExample extends StandaloneExample {
  /** The argument of `--exec`, run from the project's directory. */
  readonly command: string;
}

export type Language = 'go' | 'python' | 'rust' | 'java';
/** The example in C is also valid C++. */
export type ClusterLanguage = Language | 'c';

const lockSpec = filesOf('lock/spec', ['specs/Lock.tla', 'specs/Lock.cfg', 'specs/models.json']);

const lock = [
  ...lockSpec,
  ...filesOf('lock/typescript', [
    'specs/models.json',
    'specs/mutants.json',
    'src/lock.ts',
    'test/lockBinding.ts',
    'test/lock.test.ts',
    'bisim.config.ts',
  ]),
];

export const projectExamples = {
  pure: { files: lock, notes: [], bisimCommands: ['verify'] },
  pluscal: {
    files: [
      ...lock,
      ...filesOf('lock/pluscal', [
        'specs/Lock.tla',
        'specs/mutants.json',
        'src/lock.ts',
        'test/lockBinding.ts',
      ]),
    ],
    notes: [],
    bisimCommands: ['verify'],
  },
  async: {
    files: filesOf('lease/typescript', [
      'specs/Lease.tla',
      'specs/Lease.cfg',
      'specs/models.json',
      'specs/mutants.json',
      'src/lease.ts',
      'src/store.ts',
      'test/leaseBinding.ts',
      'test/lease.test.ts',
      'bisim.config.ts',
    ]),
    notes: [
      'To see a race, replace store.setIfVersion(seen.version, granted) with store.set(granted) in src/lease.ts.',
      'The tests then fail with a schedule in which two clients read a free lease, and both acquire it.',
      'The fix is the conditional write: it fails if the row has changed since it was read.',
    ],
    bisimCommands: ['replay test/leaseBinding.ts', 'verify'],
  },
  postgres: {
    files: filesOf('seats/typescript', [
      'specs/Seat.tla',
      'specs/Seat.cfg',
      'specs/models.json',
      'specs/mutants.json',
      'src/seats.ts',
      'test/seatsRaces.ts',
      'test/seatsBinding.ts',
      'test/seats.test.ts',
      'bisim.config.ts',
    ]),
    packages: { '@types/pg': '^8.11.0', pg: '^8.11.0' },
    jobSettings: `    services:
      postgres:
        image: postgres:17
        env:
          POSTGRES_PASSWORD: bisim
        ports: ['5432:5432']
        options: --health-cmd "pg_isready -h 127.0.0.1" --health-interval 2s --health-retries 30
    env:
      POSTGRES_URL: postgres://postgres:bisim@127.0.0.1/postgres
`,
    notes: [
      'The tests need a PostgreSQL server on which you may create databases. To start one: docker run -d -p 127.0.0.1:5432:5432 -e POSTGRES_PASSWORD=bisim postgres',
      'Name it in POSTGRES_URL, as in postgres://postgres:bisim@127.0.0.1/postgres.',
      'To see a race, replace IS NULL FOR UPDATE with IS NULL in src/seats.ts.',
      'The tests then fail with a schedule in which two clients find the seat free, and both book it.',
    ],
    bisimCommands: ['replay test/seatsRaces.ts', 'replay test/seatsBinding.ts', 'verify'],
  },
} satisfies Record<string, ProjectExample>;

const lockIn = (language: Language, paths: readonly string[]): TemplateFile[] => [
  ...lockSpec,
  ...filesOf(`lock/${language}`, [...paths, 'bisim.config.ts']),
];

/** The examples of `--language`. */
export const lockExamples: Readonly<Record<Language, AdapterExample>> = {
  go: {
    command: 'go run ./adapter',
    files: lockIn('go', [
      'adapter/main.go',
      'adapter/lock.go',
      'adapter/protocol.go',
      'adapter/clock.go',
    ]),
    filesIfAbsent: filesOf('lock/go', ['go.mod']),
  },
  python: {
    command: 'python3 adapter/main.py',
    files: lockIn('python', ['adapter/main.py', 'adapter/lock.py']),
    filesIfAbsent: filesOf('lock/python', ['.gitignore']),
  },
  rust: {
    command: 'cargo run --quiet --manifest-path adapter/Cargo.toml',
    files: lockIn('rust', [
      'adapter/Cargo.toml',
      'adapter/src/main.rs',
      'adapter/src/lock.rs',
      'adapter/.gitignore',
    ]),
  },
  java: { command: 'java adapter/Adapter.java', files: lockIn('java', ['adapter/Adapter.java']) },
};

/** The example of `--fuzz`. It imports only types, so it needs no node_modules. */
export const typescriptCluster: TemplateFile = {
  template: 'cluster/typescript',
  path: 'cluster.ts',
};

/** The examples of `--fuzz --language`. */
export const clusterExamples: Readonly<Record<ClusterLanguage, AdapterExample>> = {
  go: {
    command: 'go run ./adapter',
    files: filesOf('cluster/go', [
      'adapter/main.go',
      'adapter/bisim_cluster.go',
      'adapter/bisim_goroutines.go',
      'adapter/repeatable.go',
    ]),
    filesIfAbsent: filesOf('cluster/go', ['go.mod']),
  },
  python: {
    command: 'python3 adapter/main.py',
    files: filesOf('cluster/python', ['adapter/main.py', 'adapter/bisim_cluster.py']),
  },
  rust: {
    command: 'cargo run --quiet --manifest-path adapter/Cargo.toml',
    files: filesOf('cluster/rust', [
      'adapter/Cargo.toml',
      'adapter/src/bisim.rs',
      'adapter/src/main.rs',
      'adapter/.gitignore',
    ]),
  },
  java: {
    command: 'java adapter/Adapter.java',
    files: filesOf('cluster/java', ['adapter/Cluster.java', 'adapter/Adapter.java']),
  },
  c: {
    command: 'make -s -C adapter run',
    files: filesOf('cluster/c', [
      'adapter/main.c',
      'adapter/bisim_cluster.h',
      'adapter/Makefile',
      'adapter/.gitignore',
    ]),
  },
};
