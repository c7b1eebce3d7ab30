// Saved by bisim replay.
import { replayTrace } from "bisim/vitest";
import { it } from "vitest";
import { failover as code } from "./failoverBinding.ts";

const trace = {"#meta":{"format":"ITF","format-description":"https://apalache-mc.org/docs/adr/015adr-trace.html","description":"forbidden: the code's Fail(\"west\") reaches a state that the model's does not","bisim":"{\"binding\":\"failover\",\"kind\":\"forbidden\",\"action\":\"Fail\",\"probe\":{\"label\":{\"action\":\"Fail\",\"args\":[\"\\\"west\\\"\"]},\"allowed\":[{\"active\":\"\\\"central\\\"\",\"down\":\"{\\\"east\\\", \\\"west\\\"}\"}]}}"},
 "vars":["active","down"],
 "states":[
  {"#meta":{"index":0},"active":"west","down":{"#set":[]}},
  {"#meta":{"index":1,"action":"Fail","args":{"r":"east"}},"active":"west","down":{"#set":["east"]}}
 ]};

it("the code conforms to Failover", async () => {
  await replayTrace(code, trace, {"model":"../specs/Failover.cfg","seed":1});
}, 120_000);
