/**
 * A flag model is a model that flags such as `--constant` have changed, or that has no cfg, or a
 * .launch file in place of one. `specFiles` turns it into a generated cfg, so that checks, threads and
 * cache keys treat it like any other. Whatever names a cfg to the user asks store.ts what it stands
 * for. If the model has expressions, its root module is generated too: see tla/modules/extendedCopy.ts.
 */

/** Overrides of a model's cfg, like the flags `--constant`, `--invariant`, `--property` and `--constraint`. */
export interface ModelFlags {
  /** Each is `NAME=EXPRESSION` or `NAME<-DEFINITION`. The last one for a name decides. */
  readonly constants?: readonly string[] | undefined;
  /** Replaces the cfg's invariants. Here and below, each entry is a name or an expression. */
  readonly invariants?: readonly string[] | undefined;
  /** Replaces the cfg's properties. */
  readonly properties?: readonly string[] | undefined;
  /** Replaces the cfg's state constraints. */
  readonly constraints?: readonly string[] | undefined;
  /** Reads no cfg, even if the spec has one. */
  readonly withoutCfg?: boolean | undefined;
}

/** The flags with the settings of the command. It is plain data, since some checks load their model in a thread. */
export interface FlagModelRequest extends ModelFlags {
  /** The absolute path at which to save the model for plain TLC. */
  readonly saveConfig?: string | undefined;
  readonly checkDeadlock?: boolean | undefined;
  /** Whether the command's verdict covers the model's invariants and properties. */
  readonly checksProperties?: boolean | undefined;
  /** Whether the command compares code, or a recording of it, with the model. */
  readonly checksCode?: boolean | undefined;
  /**
   * The names in the cfg that the command needs the spec to define: all, or only those after `<-`.
   * If the spec lacks one, the cfg's own root module takes its place. Default: none.
   */
  readonly needsNames?: 'all' | 'replacements' | undefined;
  readonly jar?: string | undefined;
  /** Literal values from the command's traces, by name. They serve the constants that the model lacks. */
  readonly traceValues?: Readonly<Record<string, string>> | undefined;
  /** The constants with which the command's traces were saved. They apply if the cfg has this name. */
  readonly savedConstants?:
    | { readonly cfgName: string; readonly entries: readonly string[] }
    | undefined;
  /** Whether the command will translate the PlusCal algorithms. */
  readonly translates?: boolean | undefined;
  /** Set for a spec of rules, which has no behaviour: the constants that the command sets itself. */
  readonly reservedConstants?: readonly string[] | undefined;
  /** The name of a BroadcastChannel, which receives each `FlagModel` for the command's report. */
  readonly channel?: string | undefined;
}

export interface SavedFiles {
  /** The root module: the spec, or a new module that extends it. */
  readonly module: string;
  readonly cfg: string;
  /** The further folders in which TLC must look for modules. */
  readonly libraries: readonly string[];
}

/** A setting of a .launch file that has no effect on Bisim, although it has one in the Toolbox. */
export interface IgnoredSetting {
  readonly key: string;
  readonly text: string;
  readonly next?: string | undefined;
}

export interface UnusedSettings {
  /** The invariants and properties that the file lists, but switches off. */
  readonly unticked: readonly string[];
  readonly ignored: readonly IgnoredSetting[];
}

/** What a result says about its flag model. */
export interface FlagModel {
  readonly spec: string;
  /** The cfg that the flags override. */
  readonly cfg?: string | undefined;
  readonly flags: ModelFlags;
  /** The entries that the flags have produced, such as `N = 3`. */
  readonly constants: readonly string[];
  /** The names in the flags' values that were taken for new model values. */
  readonly modelValues: readonly string[];
  /** The lines of a cfg that nobody gave, such as `SPECIFICATION Spec`. */
  readonly assumed: readonly string[];
  readonly invariants: readonly string[];
  readonly properties: readonly string[];
  /** Present if a flag or a .launch file gives some. */
  readonly constraints?: readonly string[] | undefined;
  /** The definitions that were generated for expressions, such as `Invariant1 == count < 3`. */
  readonly definitions?: readonly string[] | undefined;
  /** The cfg's invariants, properties and constraints that the flags have displaced. */
  readonly omitted: readonly string[];
  /** Present for a .launch file. */
  readonly unused?: UnusedSettings | undefined;
  readonly saved?: SavedFiles | undefined;
}

/** The flags as command-line arguments, not yet quoted. */
export function modelFlagArguments({
  constants = [],
  invariants = [],
  properties = [],
  constraints = [],
}: ModelFlags = {}): string[] {
  return [
    ...constants.flatMap((each) => ['--constant', each]),
    ...invariants.flatMap((each) => ['--invariant', each]),
    ...properties.flatMap((each) => ['--property', each]),
    ...constraints.flatMap((each) => ['--constraint', each]),
  ];
}

/** The arguments that select a model. */
export function modelArguments(cfg: string, flags?: ModelFlags): string[] {
  return [...(flags?.withoutCfg ? [] : ['--config', cfg]), ...modelFlagArguments(flags)];
}

/** The first flag that the user gave, if any. */
export const firstModelFlag = (request: FlagModelRequest | undefined): string | undefined =>
  modelFlagArguments(request)[0] ?? (request?.saveConfig && '--save-config');

/** Applies a command's flags on top of those of a saved result. */
export function overSavedFlags(
  saved: ModelFlags = {},
  given: FlagModelRequest = {},
): FlagModelRequest {
  return {
    ...given,
    constants: [...(saved.constants ?? []), ...(given.constants ?? [])],
    invariants: given.invariants ?? saved.invariants,
    properties: given.properties ?? saved.properties,
    constraints: given.constraints ?? saved.constraints,
    withoutCfg: saved.withoutCfg,
  };
}

/** The name in a value of `--constant`, such as `Max=3`. */
export const constantNameOf = (entry: string): string => /\w+/.exec(entry)?.[0] ?? '';
