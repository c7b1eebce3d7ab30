/** Finds what TLC silently ignores in a spec and its cfg. Every check that reads a cfg reports this. */
import type { Gap } from '../../base/verdict/findings.ts';
import { ignoredSettingGaps } from '../../project/config/flagModel/ignoredSettingGaps.ts';
import type { Cfg } from '../../tla/spec/cfg.ts';
import type { Spec } from '../../tla/tlc/currentTranslation.ts';
import { findSourceGaps } from '../../tla/tlc/sourceGaps.ts';
import { unknownNameGaps } from './unknownNames.ts';

/** `source.cfg` is the path or the text from which `cfg` was read. */
export const findInputGaps = async (
  source: Spec & { readonly cfg: string },
  cfg: Cfg,
): Promise<Gap[]> => [
  ...(await findSourceGaps(source)),
  ...unknownNameGaps(cfg, source),
  ...ignoredSettingGaps(source.cfg),
];
