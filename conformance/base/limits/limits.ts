/** The default resource limits, for the command line, the configuration and the library alike. */
export const defaultLimits = {
  /** For checking one model and replaying or validating it. */
  timeoutMs: 600_000,
  memoryMb: 2_048,
  /** For judging one generated mutant. */
  mutantTimeoutMs: 60_000,
  mutantMemoryMb: 1_024,
  /** For `graph`, `simulate` and `prove`. */
  longTimeoutMs: 3_600_000,
  /** For `check` and `worker`, whose searches may be left running overnight. */
  searchTimeoutMs: 86_400_000,
} as const;

/** The most tasks that `verify` runs at once. */
export const parallelMax = 64;
