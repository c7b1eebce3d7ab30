/** Returns at most `lengthMax` characters: the start of the text, and an ellipsis if there is more. */
export const shorten = (text: string, lengthMax: number): string =>
  text.length <= lengthMax ? text : `${text.slice(0, lengthMax - 1)}…`;
