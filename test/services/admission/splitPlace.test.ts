/**
 * Tests the key hash at which a hot partition is split, and the cases in which a split would not
 * help.
 */
import { expect, it } from 'vitest';
import { placeOf } from '../../../bench/lessons/keys.ts';
import { splitPlace } from '../../../src/services/admission/splitPlace.ts';

const places = Array.from({ length: 256 }, (_, key) => placeOf(key));

it('splits at the median key hash of the requests', () => {
  const at = splitPlace(places)!;
  expect(places.filter((place) => place < at)).toHaveLength(128);
  // Most requests are for key hashes in the upper half.
  const upper = places.filter((place) => place >= at);
  const skewed = places.flatMap((place, i) => [place, upper[i % upper.length]!]);
  expect(splitPlace(skewed)! > at).toBe(true);
});

it('splits next to a hot item if the other half gets enough traffic, and otherwise not at all', () => {
  const [hot = ''] = places;
  const warm = places.flatMap((place, i) => (i % 2 === 0 ? [place, hot] : [place]));
  const at = splitPlace(warm)!;
  const below = warm.filter((place) => place < at).length / warm.length;
  expect(Math.min(below, 1 - below)).toBeGreaterThanOrEqual(0.25);
  const single = places.map((place, i) => (i % 5 === 0 ? place : hot));
  expect(splitPlace(single)).toBeUndefined();
  expect(splitPlace(places.map(() => hot))).toBeUndefined();
});

it('does not split for a sequential scan, or after too few requests', () => {
  expect(splitPlace([...places].sort())).toBeUndefined();
  expect(splitPlace([...places].sort().reverse())).toBeUndefined();
  expect(splitPlace(places.slice(0, 20))).toBeUndefined();
});
