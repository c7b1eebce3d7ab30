/**
 * Generates the binding and the test that `bisim init --from` writes. The binding compiles, and
 * every function in it throws, so that the test cannot pass before the code is connected.
 */
import { propertyKey, quoteString } from '../../../checks/types/typeText.ts';
import { bindingTypeName, type SpecTypes } from '../../../checks/types/typesOf.ts';

export interface SkeletonPaths {
  /** The name of the binding's file and test, such as `twoPhase`. */
  readonly name: string;
  /** Relative to the project. */
  readonly spec: string;
  readonly cfg: string;
  /** The specifier by which the binding imports the generated types. */
  readonly typesImport: string;
}

/** Arguments are not destructured, because a TLA+ name may be a reserved word in JavaScript. */
function actionEntries({ actions }: SpecTypes, receiver: string): string {
  const entry = ({ name, args }: SpecTypes['actions'][number]): string => {
    const names = Object.keys(args);
    const comment = names.length === 0 ? '' : `    // args: { ${names.join(', ')} }\n`;
    const params = names.length === 0 ? receiver : `${receiver}, args`;
    return `${comment}    ${propertyKey(name)}: (${params}) => todo(${quoteString(name)}),\n`;
  };
  return actions
    .filter(({ isOptional }) => !isOptional)
    .map(entry)
    .join('');
}

const listed = (named: readonly { readonly name: string }[]): string =>
  named.map(({ name }) => `    //   ${name}\n`).join('');

const constantsComment = ({ constants }: SpecTypes): string =>
  `${constants.length > 0 ? ' The constants are:' : ''}\n${listed(constants)}`;

const header = ({ module }: SpecTypes): string => `/**
 * Maps your code to the spec ${module}. Replace each todo(…).
 * docs/bisim/reference/binding.md in the bisim package describes every field.
 */`;

const todoFunction = `function todo(name: string): never {
  throw new Error(\`\${name} is not connected to the code yet: replace its todo(…) in the binding\`);
}`;

const modelFields = ({ name, spec, cfg }: SkeletonPaths): string => `  name: ${quoteString(name)},
  spec: ${quoteString(spec)},
  model: ${quoteString(cfg)},`;

export function pureSkeleton(types: SpecTypes, paths: SkeletonPaths): string {
  const bindingType = bindingTypeName(types.module);
  return `${header(types)}
import { defineBinding } from 'bisim';
import type { ${bindingType}, State } from ${quoteString(paths.typesImport)};

/** The state of your code. Replace this with your own type, and convert it in \`view\`. */
type Code = State;

${todoFunction}

export const binding = defineBinding<Code, ${bindingType}<Code>>({
${modelFields(paths)}
  init: (constants) => {
    // Return the initial state, or an array of all initial states.${constantsComment(types)}    return todo('init');
  },
  view: (code) => {
    // Return these variables. List those that the code lacks in a field \`hidden\`.
${listed(types.variables)}    return code;
  },
  // An action returns the next state without changing \`code\`, or undefined if it is not enabled.
  // If it picks a value from the state, as in \\E m \\in msgs, list the candidates in a field
  // \`choices: { Receive: (code) => code.msgs }\`. The action gets each as its third parameter.
  actions: {
${actionEntries(types, 'code')}  },
});
`;
}

/** Names only suggest these declarations, so each is a comment until the user confirms it. */
const proposals = [
  {
    option: 'except',
    word: /^(crash|kill|shutdown|restart|reboot|recover)$/i,
    condition: 'each stops or replaces the instance, so that no call may overlap it',
  },
  {
    option: 'waits',
    word: /^(tick|wait|sleep|elapse|expire|advance)$/i,
    condition: 'each only passes time',
  },
];

function proposedOverlap({ actions }: SpecTypes): string {
  const lines = proposals.map(({ option, word, condition }) => {
    const names = actions
      .filter(({ name }) => name.split(/_|(?=[A-Z][a-z])/).some((part) => word.test(part)))
      .map(({ name }) => quoteString(name));
    return names.length === 0
      ? ''
      : `    // If ${condition}:\n    // ${option}: [${names.join(', ')}],\n`;
  });
  return lines.join('');
}

export function runningSkeleton(types: SpecTypes, paths: SkeletonPaths): string {
  const bindingType = `Running${bindingTypeName(types.module)}`;
  return `${header(types)}
import { defineRunningBinding, type Runtime } from 'bisim';
import type { ${bindingType} } from ${quoteString(paths.typesImport)};

/** What \`start\` creates for each path. Add the instance of your code. */
interface Subject {
  readonly runtime: Runtime;
}

${todoFunction}

export const binding = defineRunningBinding<Subject, ${bindingType}<Subject>>({
${modelFields(paths)}
  deterministic: true, // Timers use a virtual clock, which runtime.advance(ms) moves.
  // What the code promises. docs/bisim/reference/async.md describes these and further options.
  overlap: {
    caller: [], // Any two calls may overlap. If each c makes one call at a time, write 'c'.
    faults: 1, // In each schedule, one store call may fail. Write 0 if none can.
    recovers: true, // After a store call has failed, the code must serve the next call.
${proposedOverlap(types)}  },
  start: (constants, initial, runtime) => {
    // Create a new instance, and wrap each asynchronous dependency in runtime.interleave(…).
    // Return it with the runtime.${constantsComment(types)}    return todo('start');
  },
  // An action calls the code, and returns false if the code refused. Any other result is a step.
  actions: {
${actionEntries(types, 'subject')}  },
  observe: (subject) => {
    // Read these variables from the code. List those that it lacks in a field \`hidden\`.
${listed(types.variables)}    return todo('observe');
  },
});
`;
}

export const testSkeleton = (bindingPath: string, isGuided: boolean): string =>
  `/** Model-based test: the code must take every step that the model allows, and no other. */
import { conformanceSuite } from 'bisim/vitest';

conformanceSuite(${quoteString(bindingPath)}${isGuided ? ", { mode: 'guided' }" : ''});
`;
