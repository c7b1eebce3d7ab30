/**
 * Selects the test files of `npm test`: the unit tests, every subcommand once, and one region of
 * real processes. `npm run test:rest` runs the other files, except those of the long tier. A name
 * is a path under `test/`, without `.test.ts`.
 */

const endToEnd = ['toolkit/subcommands', 'triad/process/subcommands'];

/** Directories of unit tests, with their subdirectories. A new file in one of them joins the tier. */
const unitDirectories = [
  'toolkit/base',
  'toolkit/checks/linearize',
  'toolkit/tla/graph',
  'toolkit/tla/modules',
  'toolkit/tla/transitions',
  'toolkit/tla/value',
  'triad/item',
  'triad/platform',
  'triad/protocol',
  'triad/services',
  'triad/storage',
];

/** The unit tests of directories whose other files start regions, commands or TLC. */
const unitFiles = [
  'repository/closingLine',
  'toolkit/ui/library/anyRunner',
  'toolkit/checks/fuzz/copyView',
  'toolkit/checks/fuzz/search',
  'toolkit/checks/modelCheck/cfgWarnings',
  'toolkit/checks/modelCheck/lints',
  'toolkit/checks/modelCheck/modelFindings',
  'toolkit/checks/modelCheck/recordedGraph',
  'toolkit/checks/modelCheck/staticLints',
  'toolkit/checks/replay/behaviours',
  'toolkit/checks/replay/causes',
  'toolkit/checks/replay/disabledActions',
  'toolkit/checks/replay/failure',
  'toolkit/checks/replay/outcomes',
  'toolkit/checks/replay/pairs',
  'toolkit/checks/replay/replay',
  'toolkit/checks/replay/running',
  'toolkit/checks/replay/shrink',
  'toolkit/checks/replay/systematic',
  'toolkit/checks/replay/verdict',
  'toolkit/checks/validate/verdict',
  'toolkit/project/config',
  'toolkit/project/siblingBindings',
  'toolkit/project/taskError',
  'toolkit/project/workerJob',
  'toolkit/report/protocolTable',
  'toolkit/report/reporters',
  'toolkit/report/valueDiff',
  'toolkit/suites/combinations/covering',
  'toolkit/suites/mutate/confirmKill',
  'toolkit/suites/mutate/mutants',
  'toolkit/suites/verify/knownBad',
  'toolkit/suites/verify/plan',
  'toolkit/suites/verify/tiers',
  'toolkit/tla/engine/assumptions',
  'toolkit/tla/engine/findLasso',
  'toolkit/tla/engine/fromTla',
  'toolkit/tla/engine/keyIndexCache',
  'toolkit/tla/engine/modelValues',
  'toolkit/tla/spec/cfg',
  'toolkit/tla/spec/xml',
  'toolkit/tla/tlc/dump',
  'toolkit/tla/tlc/errorMessages',
  'toolkit/tla/tlc/frames',
  'toolkit/tla/tlc/outputParser',
  'triad/api/authorization',
  'triad/api/bodyReader',
  'triad/api/httpFraming',
  'triad/api/operations',
  'triad/api/quotas',
  'triad/api/segments',
  'triad/api/signature',
];

/** Files in `unitDirectories` that search many random cases, or start regions, TLC or a browser. */
const slowFiles = [
  'toolkit/checks/linearize/differential',
  'toolkit/checks/linearize/explanations',
  'toolkit/checks/linearize/guard',
  'toolkit/checks/linearize/isolation',
  'toolkit/checks/linearize/levels',
  'toolkit/checks/linearize/lists',
  'toolkit/checks/linearize/models',
  'toolkit/checks/linearize/order',
  'toolkit/checks/linearize/page',
  'toolkit/checks/linearize/spec',
  'toolkit/checks/linearize/timelineBrowser',
  'toolkit/checks/linearize/transactions',
  'toolkit/tla/graph/dot',
  'toolkit/tla/graph/savedGraph',
  'toolkit/tla/graph/traceFiles',
  'triad/protocol/globalAdmission',
  'triad/protocol/membership/schedules',
  'triad/protocol/partitionAdmission.schedules',
  'triad/protocol/replication/invariants',
  'triad/protocol/wal',
  'triad/services/admission/changingServers',
  'triad/services/admission/lessons',
  'triad/services/admission/tableTokens',
  'triad/services/availability/availability',
  'triad/services/backup/restoreTo',
  'triad/services/control/page/operatorsPage',
  'triad/services/gameday/traffic',
  'triad/services/local/damagedCopies',
  'triad/services/local/damagedStore',
  'triad/services/local/everyValue',
  'triad/services/local/inProcessRegion',
  'triad/services/local/lostMajority',
  'triad/services/local/newNode',
  'triad/services/local/repair',
  'triad/services/node/childReplicas',
  'triad/services/node/diskBackpressure',
  'triad/services/node/doubtTracker',
  'triad/services/region/certificateAuthority',
  'triad/services/region/keys',
  'triad/services/region/keysReplaced',
  'triad/services/replica/sharedLog',
  'triad/services/requests/burst',
  'triad/services/requests/client',
  'triad/storage/archive/archive',
  'triad/storage/archive/objectStore',
  'triad/storage/items/batchChain',
  'triad/storage/items/groupSize',
  'triad/storage/items/setAside',
  'triad/storage/items/tableCheck',
  'triad/storage/log/logCrashes',
  'triad/storage/log/logDamage',
  'triad/storage/log/logScrub',
  'triad/storage/log/plantedBugs',
];

/** Costly files that CI leaves to `npm run test:all`. Each comment names what CI runs in their place. */
const longFiles = [
  // `triad/process/gameday` and `triad/process/validated`
  'triad/process/gamedayRecord',
  // The simulator's variants for the same features
  'triad/process/lagging',
  'triad/process/splits',
  'triad/process/transactions',
  'triad/process/truncation',
  // `triad/api/globalTables`, `triad/api/transactions`, `triad/services/backup` and `triad/process/backup`
  'triad/scenarios/globalTables',
  'triad/scenarios/lateCoordinators',
  'triad/scenarios/regionRestore',
  // `toolkit/checks/modelCheck/checkers`, `toolkit/checks/modelCheck/decide`
  'toolkit/ui/commands/secondOpinion',
  // The other differential tests of the engine and of the SMT translation
  'toolkit/tla/engine/anyModule',
  'toolkit/tla/engine/longRun',
  'toolkit/tla/engine/memo',
  'toolkit/tla/engine/variants',
  'toolkit/tla/smt/openSets',
  'toolkit/tla/smt/successors',
  // `toolkit/ui/explore/page`, `toolkit/ui/explore/servedPage`
  'toolkit/ui/explore/offline',
  'toolkit/ui/explore/served',
  // The rows of `toolkit/parity` for goals, for running code and for code that never returns
  'toolkit/goals',
  'toolkit/checks/replay/blockedCode',
  'toolkit/checks/replay/runningProject',
  // `toolkit/checks/replay/schedules`, `toolkit/checks/replay/network`,
  // `toolkit/checks/replay/guided/guided` and the case study of a job queue
  'toolkit/checks/replay/guided/choicesAndBranches',
  'toolkit/checks/replay/networksPage',
  'toolkit/checks/replay/savedSchedules',
  'toolkit/checks/replay/stores',
];

const pathOf = (name: string): string => `test/${name}.test.ts`;

const included = [...endToEnd, ...unitFiles].map(pathOf);
const excluded = slowFiles.map(pathOf);

export const longTierFiles: readonly string[] = longFiles.map(pathOf);

/** Every file that this module names, so that a test can check that each exists. */
export const namedFiles: readonly string[] = [...included, ...excluded, ...longTierFiles];

/** `path` is relative to the repository. */
export function isFirstTier(path: string): boolean {
  const isUnit = unitDirectories.some((directory) => path.startsWith(`test/${directory}/`));
  return isUnit ? !excluded.includes(path) : included.includes(path);
}
