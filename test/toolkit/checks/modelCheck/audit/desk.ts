/** Searches and audits models of Desk.tla. */
import { fileURLToPath } from 'node:url';
import { Auditor } from '../../../../../conformance/checks/modelCheck/audit/auditor.ts';
import { auditSearch } from '../../../../../conformance/checks/modelCheck/audit/auditSearch.ts';
import type { Audit } from '../../../../../conformance/results/schemas/secondOpinion.ts';
import { explore } from '../../../../../conformance/tla/engine/explore.ts';
import { loadProgram } from '../../../../../conformance/tla/engine/loadProgram.ts';
import type {
  ExploreOptions,
  StoredSearch,
} from '../../../../../conformance/tla/engine/search/searchTypes.ts';

export interface Engine {
  readonly loadProgram: typeof loadProgram;
  readonly explore: typeof explore;
}

export const deskModule = fileURLToPath(new URL('Desk.tla', import.meta.url));
const limits = { timeoutMs: 170_000, memoryMb: 512, signal: new AbortController().signal };

export const deskCfg = (size: number, sections = '', specification = 'Spec'): string =>
  `SPECIFICATION ${specification} CONSTANTS Clients = {c, a, b} Size = ${size} CONSTRAINT Bounded ${sections}\n`;

/** Throws unless the engine passes the model. */
export async function searchDesk(
  cfgText: string,
  options: Partial<ExploreOptions> = {},
  engine: Engine = { loadProgram, explore },
): Promise<StoredSearch> {
  // The program of a faulty compiler must not be cached.
  const program = await engine.loadProgram({ module: deskModule, cfgText, isSingleUse: true });
  let stored: StoredSearch | undefined;
  const { verdict, property } = engine.explore(program, {
    ...options,
    checkDeadlock: false,
    onStart: (search) => (stored = search),
  });
  if (verdict !== 'ok') throw new Error(`the engine finds ${property} violated`);
  return stored!;
}

export async function auditDesk(search: StoredSearch, cfg: string): Promise<Audit> {
  const auditor = new Auditor({ module: deskModule, cfg, ...limits }, search.variables);
  const audit = await auditSearch(search, auditor, { ...limits, checksDeadlock: true });
  await auditor.close();
  return audit;
}
