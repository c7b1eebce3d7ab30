// Saved by bisim replay.
import { replayTrace } from "bisim/vitest";
import { it } from "vitest";
import { loginCode as code } from "./codeBinding.ts";

const schedule = {
  "schema": "bisim.schedule.1",
  "binding": "loginCode",
  "description": "forbidden: Use and Use overlapped, and no order of them in the model gives these results",
  "seed": 1,
  "decisions": [
    { "take": "Use" },
    { "take": "Use", "insteadOf": "Use: after issuedAt#1" }
  ]
};

it("the code conforms to Code under a schedule that once failed", async () => {
  await replayTrace(code, schedule, {"model":"../specs/Code.cfg"});
}, 120_000);
