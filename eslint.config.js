// Rules that need types are in .oxlintrc.json: Oxlint checks them in a fraction of the time.
import tseslint from 'typescript-eslint';

const noOpSpread = {
  selector: 'ObjectExpression > SpreadElement > ObjectExpression, SpreadElement > ArrayExpression',
  message: 'Spreading a literal has no effect: write its members in place.',
};

const fromWorld = 'A simulated world has its own: take it from src/platform, or as an argument.';
const worldModules = ['child_process', 'dgram', 'http', 'https', 'net', 'timers', 'tls'];

/** Bans direct use of time, randomness, the network and processes, so a seed reproduces a run. */
const worldly = (modules) => ({
  'no-restricted-globals': [
    'error',
    ...['fetch', 'performance', 'setImmediate', 'setInterval', 'setTimeout'].map((name) => {
      return { name, message: fromWorld };
    }),
  ],
  'no-restricted-properties': [
    'error',
    { object: 'Date', property: 'now', message: fromWorld },
    { object: 'Math', property: 'random', message: fromWorld },
    { object: 'process', property: 'hrtime', message: fromWorld },
    { object: 'process', property: 'nextTick', message: fromWorld },
  ],
  'no-restricted-syntax': [
    'error',
    noOpSpread,
    { selector: "NewExpression[callee.name='Date'][arguments.length=0]", message: fromWorld },
  ],
  '@typescript-eslint/no-restricted-imports': [
    'error',
    {
      paths: [
        ...[...modules.map((name) => `node:${name}`), 'undici'].map((name) => {
          return { name, message: fromWorld, allowTypeImports: true };
        }),
        {
          name: 'node:crypto',
          importNames: ['randomBytes', 'randomInt', 'randomUUID'],
          message: fromWorld,
        },
      ],
    },
  ],
});

/** Exempt files: they manage real processes, or use HTTP where the simulator calls a function. */
const outsideOfWorld = [
  'src/services/local/**',
  'src/services/gameday/{endpointCalls,machines,ownDisks}.ts',
  'src/services/region/{fetchPage,httpServer,portCheck,regionKeys}.ts',
  'src/api/http/endpoint.ts',
  'src/services/availability/{reportAvailability,signedHttp}.ts',
];
const ofStore = ['src/{api,protocol,services,storage}/**/*.ts'];

export default tseslint.config(
  {
    ignores: [
      'dist/',
      'node_modules/',
      '**/.bisim/',
      'reports/',
      'coverage/',
      'test/released/program/',
    ],
  },
  ...tseslint.configs.recommended,
  {
    files: ['**/*.{ts,tsx}'],
    rules: {
      '@typescript-eslint/no-unused-vars': [
        'error',
        { argsIgnorePattern: '^_', varsIgnorePattern: '^_' },
      ],
      '@typescript-eslint/consistent-type-imports': 'error',
      'max-lines': ['error', { max: 600, skipBlankLines: true, skipComments: true }],
      'max-lines-per-function': ['error', { max: 100, skipBlankLines: true, skipComments: true }],
      eqeqeq: 'error',
      'no-console': 'error',
    },
  },
  {
    files: ['{src,conformance}/**/*.{ts,tsx}'],
    rules: { 'no-restricted-syntax': ['error', noOpSpread] },
  },
  {
    // The toolkit is compiled with DOM types, so these globals could hide an undeclared variable.
    files: ['conformance/**/*.{ts,tsx}'],
    rules: {
      'no-restricted-globals': [
        'error',
        ...'close event history length location name open origin parent self status stop top'.split(
          ' ',
        ),
      ],
    },
  },
  { files: ofStore, ignores: outsideOfWorld, rules: worldly(worldModules) },
  {
    files: ofStore,
    ignores: [
      ...outsideOfWorld,
      // Operator commands, which work on directories that the operator names.
      'src/services/backup/{backup,filledNode,parts,restore}.ts',
      'src/services/{deployment/survey,gameday/preflight,region/regionConfig}.ts',
      // The on-disk implementations of stores that the simulator keeps in memory.
      'src/storage/{archive/directoryStore,buckets/directoryBuckets,items/scratchEngine}.ts',
    ],
    rules: worldly([...worldModules, 'fs', 'fs/promises']),
  },
  {
    files: ['test/**/*.ts', 'bench/**/*.ts'],
    rules: { 'max-lines-per-function': 'off', 'no-console': 'off' },
  },
);
