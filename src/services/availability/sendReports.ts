/** Sends the reports of endpoints and canaries to the control plane. */
import { postPage } from '../region/fetchPage.ts';
import type { FetchOptions } from '../region/fetchPage.ts';
import type { RegionConfig } from '../region/regionConfig.ts';
import { reportsPage } from './report.ts';
import type { SentReport } from './report.ts';

/**
 * `warn` is called once per period in which delivery fails, because no alarm can be raised
 * meanwhile.
 */
export function sendReports(
  { control }: RegionConfig,
  o: FetchOptions,
  warn: (details: { readonly err: unknown }, message: string) => void,
): (report: SentReport) => Promise<void> {
  let isHeard = true;
  return async (report) => {
    try {
      await postPage(control, reportsPage, report, o);
      isHeard = true;
    } catch (err) {
      if (isHeard)
        warn({ err }, 'cannot send the availability report to the control plane; will retry');
      isHeard = false;
      throw err;
    }
  };
}
