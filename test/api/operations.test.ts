/** The endpoint is held to the models in AWS's clients: a newer client shows here what it brings. */
import * as tables from '@aws-sdk/client-dynamodb';
import * as streams from '@aws-sdk/client-dynamodb-streams';
import { expect, it } from 'vitest';
import { inputs } from '../../src/api/input/inputs.ts';
import type { Shape } from '../../src/api/input/shape.ts';
import { operations } from '../../src/api/operations.ts';

/** A client's schema: its kind, namespace, name and traits, then what it is made of. */
type Schema = readonly [number, string, string, unknown, unknown, unknown];
const [list, map, structure] = [1, 2, 3];

const exported: Readonly<Record<string, unknown>> = { ...tables, ...streams };
const commands = Object.keys(exported).flatMap((name) => /^\w+(?=Command$)/.exec(name) ?? []);

/** A schema may be behind a function, or in a pair with the traits of its member. */
function schemaIn(given: unknown): Schema | undefined {
  if (typeof given === 'function') return schemaIn((given as () => unknown)());
  if (!Array.isArray(given)) return undefined;
  return given.length === 2 ? schemaIn(given[0]) : (given as unknown as Schema);
}

/** The members that a client may send, and that have no shape here. */
function unknownIn(given: unknown, own: Shape | undefined): readonly string[] {
  const [kind, , name, , first, second] = schemaIn(given) ?? [];
  if (kind === list || kind === map)
    return unknownIn(kind === list ? first : second, own && 'of' in own ? own.of : undefined);
  if (kind !== structure) return [];
  return (first as readonly string[]).flatMap((member, i) => {
    const known = own?.is === 'structure' ? own.members.get(member) : undefined;
    return known ? unknownIn((second as readonly unknown[])[i], known.shape) : `${name}.${member}`;
  });
}

it("has every operation of AWS's clients, and no other", () => {
  expect([...operations.keys()].sort()).toEqual(commands.sort());
});

it('knows every member of their requests, but those that are refused or mean nothing', () => {
  const unknown = commands.flatMap((name) =>
    unknownIn(schemaIn(exported[`${name}$`])![4], inputs.get(name)),
  );
  expect([...new Set(unknown)].sort()).toEqual([
    // Refused with the rest of their structure, unless that switches scaling off.
    'AutoScalingSettingsUpdate.AutoScalingRoleArn',
    'AutoScalingSettingsUpdate.ScalingPolicyUpdate',
    // Refused.
    'CreateTableInput.GlobalTableSettingsReplicationMode',
    'CreateTableInput.GlobalTableSourceArn',
    // Disabling a destination has the request of enabling one.
    'KinesisStreamingDestinationInput.EnableKinesisStreamingConfiguration',
    // Refused.
    'UpdateTableInput.GlobalTableSettingsReplicationMode',
  ]);
});
