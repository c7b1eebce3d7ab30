/**
 * Simulates a day of routine faults for alarms.test.ts, and prints one line of JSON for each
 * simulation. It is a separate program because compiled code runs faster than Vitest's modules.
 * Each simulation lasts an hour, because it keeps its disks and archive in memory and the alarms
 * look back only five minutes.
 */
import { usualTrouble } from './usualTrouble.ts';

let leftSeconds = 24 * 3_600;
for (let seed = 1; leftSeconds > 0; seed += 1) {
  const outcome = await usualTrouble({
    seed,
    minutes: Math.min(60, leftSeconds / 60),
    restSeconds: (random) => 300 + random.below(600),
  });
  leftSeconds -= outcome.seconds;
  const { userCPUTime, maxRSS } = process.resourceUsage();
  const used = { cpuSeconds: Math.round(userCPUTime / 1e6), megabytes: Math.round(maxRSS / 1_024) };
  process.stdout.write(`${JSON.stringify({ ...outcome, used })}\n`);
}
