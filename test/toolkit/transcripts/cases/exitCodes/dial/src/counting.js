// The binding's view omits `raises`, so no check detects its mutants.
export const raise = (s) =>
  s.level < 2 ? { level: s.level + 1, raises: s.raises + 1 } : undefined;
export const reset = (s, top) => (s.level === top ? { level: 0, raises: 0 } : undefined);
