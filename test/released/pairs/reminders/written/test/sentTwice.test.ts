// Saved by bisim replay.
import { replayTrace } from "bisim/vitest";
import { it } from "vitest";
import { races as code } from "./races.ts";

const schedule = {
  "schema": "bisim.schedule.1",
  "binding": "reminders",
  "description": "forbidden: Remind(\"A\") and Remind(\"A\") overlapped, and Remind(\"A\") returned 'sent', unlike in a sequential run",
  "seed": 1,
  "decisions": [
    { "take": "Remind(\"A\")" },
    { "take": "Remind(\"A\")", "insteadOf": "Remind(\"A\"): after has#1" }
  ]
};

it("the code conforms to its own sequential runs under a schedule that once failed", async () => {
  await replayTrace(code, schedule, {});
}, 120_000);
