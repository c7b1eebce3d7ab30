export const add = (n: number): number | undefined => (n < 2 ? n + 1 : undefined);
export const clear = (n: number): number | undefined => (n > 0 ? 0 : undefined);
