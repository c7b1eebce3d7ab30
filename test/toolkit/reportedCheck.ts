/** Checks a model, and adds the fields of its report, so that one assertion can cover them all. */
import { warningsAmong } from '../../conformance/checks/modelCheck/caveats.ts';
import { checkModel } from '../../conformance/checks/modelCheck/checkModel.ts';
import type {
  ModelCheckOptions,
  ModelResult,
  SharedGap,
} from '../../conformance/checks/modelCheck/checkTypes.ts';
import type { ModelFiles } from '../../conformance/checks/modelCheck/modelInput.ts';
import { modelWarningText } from '../../conformance/results/model/modelWarning.ts';
import type { CheckRun } from '../../conformance/results/schemas/checkReport.ts';
import { toCheckRun } from '../../conformance/ui/commands/check/checkRun.ts';

export interface ReportedCheck
  extends ModelResult, Omit<CheckRun, keyof ModelResult | 'gaps' | 'tlc'> {
  readonly lints: NonNullable<CheckRun['lints']>;
  readonly sharedGaps: readonly SharedGap[];
}

/** The verdict is that of the search, before any gap, and `warnings` includes the notes. */
export async function reportedCheck(
  files: ModelFiles,
  options: ModelCheckOptions,
): Promise<ReportedCheck> {
  const result = await checkModel(files, options);
  const run = toCheckRun(result, options, { cwd: result.cwd, mode: 'check', expressions: false });
  const reported: Omit<CheckRun, keyof ModelResult> = run;
  const { verdict, kind = null } = result.search;
  const warnings = warningsAmong(result.caveats).map(modelWarningText);
  const sharedGaps = result.caveats.flatMap(({ shared }) => shared ?? []);
  return { ...reported, ...result, verdict, kind, warnings, sharedGaps, lints: run.lints ?? [] };
}
