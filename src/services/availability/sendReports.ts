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
  options: FetchOptions,
  warn: (details: { readonly err: unknown }, message: string) => void,
): (report: SentReport) => Promise<void> {
  let wasDelivered = true;
  return async (report) => {
    try {
      await postPage(control, reportsPage, report, options);
      wasDelivered = true;
    } catch (err) {
      if (wasDelivered)
        warn({ err }, 'cannot send the availability report to the control plane; will retry');
      wasDelivered = false;
      throw err;
    }
  };
}
