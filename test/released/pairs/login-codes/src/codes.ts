export interface CodeStore {
  issuedAt(code: string): Promise<number | undefined>;
  remove(code: string): Promise<boolean>;
}

export const lifetimeMs = 60_000;

export async function useCode(store: CodeStore, code: string): Promise<boolean> {
  const issuedAt = await store.issuedAt(code);
  if (issuedAt === undefined || Date.now() >= issuedAt + lifetimeMs) return false;
  return store.remove(code);
}
