/** Groups the subcommands by what a user has. Only a request for help loads this file. */
import type { ProgramHelp } from './formatHelp.ts';

export const programHelp: ProgramHelp = {
  name: 'bisim',
  groups: {
    'A design': {
      check: {
        examples: [
          ['Check the model that Lock.cfg describes', 'bisim check specs/Lock.tla'],
          [
            'Search a model that is too large to enumerate',
            'bisim check specs/Lock.tla --config specs/Large.cfg --budget 60',
          ],
        ],
        common: ['config', 'constant', 'invariant', 'workers', 'budget', 'watch', 'save'],
        page: 'docs/bisim/design.md',
      },
      eval: {
        examples: [
          [
            'Print a value',
            'bisim eval specs/Lock.tla "SUBSET Clients" --constant "Clients={a, b}"',
          ],
          [
            'Open a prompt in the second state of a failure',
            'bisim eval specs/Lock.tla --trace result.json --state 2',
          ],
        ],
        common: ['config', 'constant', 'trace', 'state'],
        page: 'docs/bisim/reference/checkers.md',
      },
      explore: {
        examples: [
          [
            'Take steps by hand, and watch an expression',
            'bisim explore specs/Lock.tla --watch TypeOK',
          ],
          ['Open a failure that was saved with --json', 'bisim explore result.json'],
        ],
        common: ['config', 'watch', 'exec', 'out'],
        page: 'docs/bisim/reference/checkers.md',
      },
      prove: {
        examples: [
          [
            'Prove that Inv is inductive and implies Consistent',
            'bisim prove specs/TwoPhase.tla --invariant Inv --property Consistent',
          ],
          [
            'Search for the lemmas that an invariant lacks',
            'bisim prove specs/TwoPhase.tla --invariant TypeOK,Consistent --suggest',
          ],
        ],
        common: ['invariant', 'property', 'config', 'suggest'],
        page: 'docs/bisim/reference/prove.md',
      },
      simulate: {
        examples: [
          ['Print three behaviours as JSON Lines', 'bisim simulate specs/Lock.tla --num 3'],
          [
            'Write twenty behaviours as ITF files',
            'bisim simulate specs/Lock.tla --num 20 --depth 30 --out traces',
          ],
        ],
        common: ['config', 'num', 'depth', 'seed', 'out'],
        page: 'docs/bisim/reference/commands.md',
      },
      graph: {
        examples: [
          ['Count the states and transitions', 'bisim graph specs/Lock.tla'],
          ['Export the graph for Graphviz', 'bisim graph specs/Lock.tla --out lock.dot'],
        ],
        common: ['config', 'out'],
        page: 'docs/bisim/reference/commands.md',
      },
      worker: {
        examples: [
          ['Join the check that the machine build-1 coordinates', 'bisim worker build-1'],
          [
            'Contribute eight threads and a heap of 16 GB',
            'bisim worker build-1 --workers 8 --memory 16384',
          ],
        ],
        common: ['workers', 'port', 'memory'],
        page: 'docs/bisim/reference/checkers.md',
      },
    },
    Code: {
      types: {
        examples: [
          ['Write Lock.types.ts next to the spec', 'bisim types specs/Lock.tla'],
          ['Fail in CI if that file is out of date', 'bisim types specs/Lock.tla --check'],
        ],
        common: ['config', 'out', 'check'],
        page: 'docs/bisim/reference/binding.md',
      },
      replay: {
        usage: ['BINDING [FLAGS]', 'MODEL [FLAGS]', 'SPEC --exec COMMAND [FLAGS]'],
        examples: [
          [
            'Test TypeScript code, and save any failing trace',
            'bisim replay test/lockBinding.ts --save failures',
          ],
          [
            'Test code in another language through its adapter',
            'bisim replay specs/Lock.tla --exec "python3 adapter/main.py"',
          ],
        ],
        common: ['config', 'exec', 'steps', 'save', 'trace', 'verbose'],
        page: 'docs/bisim/code.md',
      },
      coverage: {
        examples: [
          ['Measure what a replay exercises', 'bisim coverage test/lockBinding.ts'],
          [
            'Measure what two recorded runs exercised',
            'bisim coverage test/lockBinding.ts --trace run1.ndjson --trace run2.ndjson',
          ],
        ],
        common: ['config', 'mode', 'trace'],
        page: 'docs/bisim/reference/commands.md',
      },
      mutate: {
        examples: [
          ['Run every mutant of the spec and the code', 'bisim mutate test/lockBinding.ts'],
          [
            'Run a sample of the mutants of the code',
            'bisim mutate test/lockBinding.ts --code --max 100',
          ],
        ],
        common: ['config', 'spec', 'code', 'max', 'only'],
        page: 'docs/bisim/reference/code-coverage.md',
      },
    },
    'A cluster': {
      fuzz: {
        usage: ['CLUSTER [FLAGS]', '--exec COMMAND [FLAGS]'],
        examples: [
          [
            'Search for a minute, and save a failing schedule',
            'bisim fuzz cluster.ts --budget 60 --save failures',
          ],
          [
            'Check a Raft implementation in another language',
            'bisim fuzz --exec "go run ./adapter" --rules raft',
          ],
        ],
        common: ['exec', 'rules', 'budget', 'save', 'trace'],
        page: 'docs/bisim/cluster.md',
      },
    },
    'A log': {
      validate: {
        examples: [
          [
            'Check recordings whose events are named after the actions',
            'bisim validate specs/Lock.tla runs/*.ndjson',
          ],
          [
            'Check the existing logs of three nodes as one run',
            'bisim validate specs/Raft.tla n1.log n2.log n3.log --map events.ts --merge',
          ],
        ],
        common: ['config', 'map', 'merge', 'silent', 'follow'],
        page: 'docs/bisim/logs.md',
      },
    },
    'A history': {
      linearize: {
        examples: [
          [
            'Check linearizability, and draw a timeline',
            'bisim linearize run.jsonl --timeout 10s --html run.html',
          ],
          [
            'Check the transactions of a Jepsen test',
            'bisim linearize history.edn --consistency snapshot-isolation',
          ],
        ],
        common: ['model', 'consistency', 'timeout', 'html', 'spec'],
        page: 'docs/bisim/history.md',
      },
    },
    'A project': {
      init: {
        examples: [
          ['Create a working example in a new directory', 'bisim init my-protocol'],
          ['Bind a class to a spec of your own', 'bisim init --from specs/Queue.tla --async'],
        ],
        common: ['from', 'language', 'async', 'postgres', 'fuzz', 'agents'],
        page: 'docs/bisim/ten-minutes.md',
      },
      verify: {
        examples: [
          ['Check the models whose name or directory contains Lock', 'bisim verify --only Lock'],
          [
            'Write reports for CI',
            'bisim verify --reporter html=report.html --reporter junit=junit.xml',
          ],
        ],
        common: ['only', 'tier', 'bail', 'baseline', 'reporter', 'verbose'],
        page: 'docs/bisim/ci.md',
      },
      doctor: {
        examples: [
          ['Check this machine and the project in this directory', 'bisim doctor'],
          ['Do so without downloading TLC', 'bisim doctor --offline'],
        ],
        common: ['offline', 'config'],
        page: 'docs/bisim/troubleshooting.md',
      },
      explain: {
        examples: [
          ['Describe a gap that a run reported', 'bisim explain unchecked-action'],
          ['Explain a result that was saved with --json', 'bisim explain result.json'],
        ],
        common: ['json'],
        page: 'docs/bisim/reference/commands.md',
      },
    },
    Tools: {
      fetch: {
        examples: [
          ['Download TLC now, to work offline later', 'bisim fetch'],
          ['Verify a jar that you already have', 'bisim fetch --jar tools/tla2tools.jar'],
        ],
        common: ['jar', 'jarSha256'],
        page: 'docs/bisim/troubleshooting.md',
      },
      schema: {
        examples: [
          [
            'Save the schema of the results of bisim check',
            'bisim schema check > check.schema.json',
          ],
          ['List the schemas', 'bisim schema --list'],
        ],
        common: ['list'],
        page: 'docs/bisim/reference/commands.md',
      },
      completion: {
        examples: [
          ['Enable completion in bash', 'eval "$(bisim completion bash)"'],
          ['Enable completion in fish', 'bisim completion fish | source'],
        ],
        common: [],
        page: 'docs/bisim/reference/commands.md',
      },
    },
  },
  footer: 'Exit: 0 ok, 1 failed, 2 input, 3 environment, 4 inconclusive, 130 interrupted',
};
