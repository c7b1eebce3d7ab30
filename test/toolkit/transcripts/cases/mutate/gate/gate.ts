export const inc = (n: number, max: number): number | undefined => (n < max ? n + 1 : undefined);
export const reset = (n: number, max: number): number | undefined => (n === max ? 0 : undefined);
export const special = (extra: number): number | undefined => (extra === 1 ? 2 : undefined);
