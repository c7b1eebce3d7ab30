import { describe, expect, it } from 'vitest';
import { applyControlVerdicts } from '../../../../conformance/suites/mutate/judge/verdict.ts';

describe('a killed mutant', () => {
  it('is judged by its own control if another directory has one of the same id and file', () => {
    const row = { id: 'R1', file: 'specs/library/Shared.tla' };
    const names = ['MCFailing', 'MCPassing'];
    const project = { mutants: names.map((name) => ({ row, model: { name }, control: { name } })) };
    const reports = names.map((model) => ({ ...row, model, verdict: 'killed' }));
    const models = [
      { name: 'MCFailing', verdict: 'violation' },
      { name: 'MCPassing', verdict: 'ok' },
    ];
    const judged = applyControlVerdicts(reports as never, project as never, models as never);
    expect(judged.map(({ model, verdict }) => [model, verdict])).toEqual([
      ['MCFailing', 'error'],
      ['MCPassing', 'killed'],
    ]);
  });
});
