/** Compares what the functions of a binding answered with what the code did during each call. */
import { readFileSync } from 'node:fs';
import type { CallListener, CodeCall, CodeTap } from '../../../base/userCode/codeTap.ts';
import { gap, type Gap } from '../../../base/verdict/findings.ts';
import { isPromise } from '../running/callTimeLimit.ts';

/** What one function of the binding has done in all of its calls. */
interface Usage {
  /** A function of the code that it has called itself, in a call that took a step. */
  callee?: string | undefined;
  hasRunCode: boolean;
  hasRefused: boolean;
  hasRefusedInCode: boolean;
}

interface OpenCall {
  readonly name: string;
  readonly usage: Usage;
  callee?: string;
  hasRunCode: boolean;
  /** The code's latest result. */
  result?: unknown;
}

/** V8's messages for a crash. Code that refuses with a `TypeError` has its own words. */
const crashPattern =
  /^ReferenceError|^TypeError: (Cannot (read|set|destructure) |.* is not (a function|a constructor|iterable))/;

/** The functions of the binding must be called one at a time. */
export class CallAudit {
  /** The objects that the binding has passed to `runtime.interleave`. */
  readonly stores: WeakSet<object> = new WeakSet();
  readonly #usageByName = new Map<string, Usage>();
  readonly #gaps = new Map<string, Gap>();
  #open: OpenCall | undefined;
  /** The method of one of `stores` that has begun and not settled. */
  #storeMethod: string | undefined;

  constructor(private readonly isPure: boolean) {}

  /** Wraps `init` or an action. */
  watch(name: string, f: (...args: unknown[]) => unknown): (...args: unknown[]) => unknown {
    const usage: Usage = { hasRunCode: false, hasRefused: false, hasRefusedInCode: false };
    return (...args) => {
      this.#usageByName.set(name, usage);
      const open: OpenCall = (this.#open = { name, usage, hasRunCode: false });
      const answer = f(...args);
      if (this.isPure || !isPromise(answer)) return this.#end(open, answer);
      return answer.then((value) => this.#end(open, value));
    };
  }

  readonly onCodeCall: CallListener = (call, run) => {
    const open = this.#open;
    if (open === undefined) return run();
    open.hasRunCode = true;
    const { callee, hasRefusedInCode } = open.usage;
    const needsCallee = (callee ?? open.callee) === undefined && !hasRefusedInCode;
    if (needsCallee && call.isFromEntry()) open.callee = call.name;
    const onError = (error: unknown): void => {
      if (!(error instanceof Error) || !crashPattern.test(String(error))) return;
      const text = `${open.name}: ${call.name} threw "${String(error)}", which was swallowed`;
      this.#report(gap('discarded-result', text, { name: open.name }));
    };
    try {
      const result = (open.result = run());
      // A subclass may be a lazy query, which `catch` would start.
      if (result instanceof Promise && result.constructor === Promise)
        this.#followPromise(open, call, result.catch(onError));
      return result;
    } catch (error) {
      onError(error);
      throw error;
    }
  };

  /** What was seen to happen. */
  get observedGaps(): Gap[] {
    return [...this.#gaps.values()];
  }

  /** What never happened, which means something only after enough steps. */
  absenceGaps(tap: CodeTap): Gap[] {
    const usages = [...this.#usageByName];
    const guards = usages.flatMap(([name, { callee, hasRefused, hasRefusedInCode }]) => {
      if (callee === undefined || !hasRefused || hasRefusedInCode) return [];
      const text = `${name} calls ${callee} for its steps, but refused only without calling the code`;
      return gap('guard-in-binding', text, { name });
    });
    // A step of the environment rightly runs no code, but then no function is left over for it.
    const idle = usages.flatMap(([name, { hasRunCode }]) => (hasRunCode ? [] : name));
    const unused = (idle.length === 0 ? [] : unusedImports(tap)).map((name) => {
      const text = `the binding imports ${name} but never uses it, and no code was seen to run in ${idle.join(', ')}`;
      return gap('uncalled-code', text, { name });
    });
    return [...guards, ...unused];
  }

  #end(open: OpenCall, answer: unknown): unknown {
    const { name, usage, hasRunCode, result } = open;
    this.#open = undefined;
    const isRefusal = this.isPure
      ? [answer].flat().every((each) => each === undefined)
      : answer === false;
    usage.hasRunCode ||= hasRunCode;
    usage.hasRefused ||= isRefusal;
    usage.hasRefusedInCode ||= isRefusal && hasRunCode;
    if (!isRefusal) usage.callee ??= open.callee;
    if (this.isPure && isOneOfSeveral(answer, result)) {
      const text = `${name}: the code returned several states, and the binding passed on only one`;
      this.#report(gap('discarded-result', text, { name }));
    }
    return answer;
  }

  /** Only outermost calls arrive here, so one inside a store's method comes after an `await`. */
  #followPromise({ name }: OpenCall, call: CodeCall, settled: Promise<unknown>): void {
    const { receiver, args } = call;
    if (typeof receiver !== 'object' || receiver === null) return;
    if (this.stores.has(receiver)) {
      // A callback, such as the body of a transaction, may make store calls that do pause.
      if (args.some((arg) => typeof arg === 'function')) return;
      this.#storeMethod = call.name;
      void settled.then(() => (this.#storeMethod = undefined));
    } else if (this.#storeMethod !== undefined) {
      const text = `${name}: ${this.#storeMethod} is wrapped as one store call, but calls ${call.name} after an await`;
      const next = 'Wrap the store in `runtime.interleave`, instead of the code that uses it.';
      this.#report(gap('uncontrolled-await', text, { name, next }));
    }
  }

  #report(found: Gap): void {
    const key = `${found.id} ${found.name}`;
    if (!this.#gaps.has(key)) this.#gaps.set(key, found);
  }
}

/** The parts of a pair such as `[state, output]` have different fields. */
function isOneOfSeveral(answer: unknown, result: unknown): boolean {
  if (!answer || !Array.isArray(result) || !result.includes(answer)) return false;
  const fieldsOf = (state: unknown): string => Object.keys(Object(state) as object).join();
  const fields = fieldsOf(answer);
  return fields !== '' && result.some((other) => other !== answer && fieldsOf(other) === fields);
}

/** The functions of the code whose names occur in the binding only where it imports them. */
function unusedImports({ entry, names }: CodeTap): string[] {
  const source = readFileSync(entry, 'utf8');
  const words: string[] = source.match(/[\w$]+/g) ?? [];
  return [...source.matchAll(/^import\s*\{([^}]*)\}\s*from\s*['"]\./gm)]
    .flatMap(([, list]) => list!.split(',').map((name) => name.trim()))
    .filter((name) => names.has(name) && words.indexOf(name) === words.lastIndexOf(name));
}
