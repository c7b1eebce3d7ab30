export const raise = (level) => (level < 2 ? level + 1 : undefined);
export const reset = (level, top) => (level === top ? 0 : undefined);
