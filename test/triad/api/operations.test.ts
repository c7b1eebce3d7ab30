/**
 * Checks the endpoint against the API models in AWS's clients, so that an SDK upgrade reveals new
 * operations and parameters.
 */
import * as tables from '@aws-sdk/client-dynamodb';
import * as streams from '@aws-sdk/client-dynamodb-streams';
import { expect, it } from 'vitest';
import { inputs } from '../../../src/api/input/inputs.ts';
import type { Shape } from '../../../src/api/input/shape.ts';
import { operations } from '../../../src/api/operations.ts';

/** A schema of the SDK: its kind, namespace, name and traits, followed by its components. */
type Schema = readonly [number, string, string, unknown, unknown, unknown];
const [list, map, structure] = [1, 2, 3];

const exported: Readonly<Record<string, unknown>> = { ...tables, ...streams };
const commands = Object.keys(exported).flatMap((name) => /^\w+(?=Command$)/.exec(name) ?? []);

/** Unwraps a schema, which may be returned by a function or paired with its member's traits. */
function unwrapSchema(wrapped: unknown): Schema | undefined {
  if (typeof wrapped === 'function') return unwrapSchema((wrapped as () => unknown)());
  if (!Array.isArray(wrapped)) return undefined;
  return wrapped.length === 2 ? unwrapSchema(wrapped[0]) : (wrapped as unknown as Schema);
}

/** The members that the SDK may send but that triad's input shape lacks. */
function unknownMembers(wrapped: unknown, shape: Shape | undefined): readonly string[] {
  const [kind, , name, , memberNamesOrElement, memberSchemasOrValue] = unwrapSchema(wrapped) ?? [];
  if (kind === list || kind === map)
    return unknownMembers(
      kind === list ? memberNamesOrElement : memberSchemasOrValue,
      shape && 'element' in shape ? shape.element : undefined,
    );
  if (kind !== structure) return [];
  return (memberNamesOrElement as readonly string[]).flatMap((member, i) => {
    const knownMember = shape?.kind === 'structure' ? shape.members.get(member) : undefined;
    return knownMember
      ? unknownMembers((memberSchemasOrValue as readonly unknown[])[i], knownMember.shape)
      : `${name}.${member}`;
  });
}

it("implements exactly the operations of AWS's clients", () => {
  expect([...operations.keys()].sort()).toEqual(commands.sort());
});

it('knows every request member, except those that are rejected or have no effect', () => {
  const unknownNames = commands.flatMap((name) =>
    // Element 4 of an operation's schema is its input.
    unknownMembers(unwrapSchema(exported[`${name}$`])![4], inputs.get(name)),
  );
  expect([...new Set(unknownNames)].sort()).toEqual([
    // Rejected with the rest of their structure, unless it turns auto scaling off.
    'AutoScalingSettingsUpdate.AutoScalingRoleArn',
    'AutoScalingSettingsUpdate.ScalingPolicyUpdate',
    // Rejected.
    'CreateTableInput.GlobalTableSettingsReplicationMode',
    'CreateTableInput.GlobalTableSourceArn',
    // The operation that disables a destination shares its input type with the one that enables it.
    'KinesisStreamingDestinationInput.EnableKinesisStreamingConfiguration',
    // Rejected.
    'UpdateTableInput.GlobalTableSettingsReplicationMode',
  ]);
});
