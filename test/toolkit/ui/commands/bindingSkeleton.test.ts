import { expect, it } from 'vitest';
import type { SpecTypes } from '../../../../conformance/checks/types/typesOf.ts';
import { runningSkeleton } from '../../../../conformance/ui/commands/init/bindingSkeleton.ts';

it('proposes restarts and waits by their names, but only in comments', () => {
  const names = ['CrashNode', 'Restart', 'ClockTick', 'BuyTicket', 'ResetPassword'];
  const actions = names.map((name) => ({ name, args: {} }));
  const types = { module: 'Shop', constants: [], variables: [], actions } as unknown as SpecTypes;
  const paths = { name: 'shop', spec: 'Shop.tla', cfg: 'Shop.cfg', typesImport: './types.ts' };
  const skeleton = runningSkeleton(types, paths);
  expect(skeleton).toContain("// except: ['CrashNode', 'Restart'],");
  expect(skeleton).toContain("// waits: ['ClockTick'],");
});
