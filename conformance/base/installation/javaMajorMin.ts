/**
 * The oldest Java that Bisim runs. Its own Java classes are compiled for this release. The kinds of
 * gap, which lie in a lower layer, repeat the number.
 */
export const javaMajorMin = 25;
